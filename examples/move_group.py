"""Moves a group to a cluster with copies of its topics.  Stop its consumers first."""
import sys

import krc

if len(sys.argv) != 4:
    sys.exit("usage: move_group.py GROUP SOURCE:9092 TARGET:9092")
old, new = ({"bootstrap.servers": server} for server in sys.argv[2:])
with krc.Admin(old) as source, krc.Admin(new) as target:
    plan = source.plan_migration(target, sys.argv[1])
    plan.apply()
for c in plan:
    print(c.topic, c.partition, c.new_offset, c.status.name, c.migration and c.migration.evidence)
sys.exit(0 if plan.is_complete else 3)  # 3: a partition was not moved, or its copy lacks records
