"""Exports of ranges of time that are complete, although they look like ones that lack records."""

import time

from common import krc, same


def now():
    """Returns a time that no record shares."""
    time.sleep(0.002)
    ms = int(time.time() * 1000)
    time.sleep(0.002)
    return f"@{ms}"


def export_ranges(story):
    cluster, helper, folder = story.cluster, story.cluster.helper, story.folder
    back_up = "backup", "-b", cluster.address, "-t^range-", "--to", folder / "ranges"
    grown = "replay {old} -t range-busy --to {dir}/range-grown --strict"

    def export(name, line, records):
        story.run_commands(line, name)
        same(name, records, int(krc("read", "-qd", folder / name, "--count")))

    def export_range(name):
        line = f"replay -d {{dir}}/ranges --to {{dir}}/{name} -o {start} --until {end} --strict"
        export(name, line, 3)

    for topic in "range-busy", "range-idle", "range-gone":
        helper("create", topic, 1)
        cluster.send(topic, 0, "a", days=1)
    krc(*back_up)
    helper("delete", "range-gone")
    start = now()
    cluster.send("range-busy", 0, "abc")
    end = now()
    krc(*back_up)
    export_range("range-beside-a-deleted-topic")

    cluster.shop.begin_transaction()
    cluster.send("range-idle", 0, "t", producer=cluster.shop)
    cluster.shop.abort_transaction()
    cluster.send("range-idle", 0, "a")
    krc(*back_up)
    export_range("range-beside-a-deleted-topic")

    helper("delete", "range-busy")
    krc("restore", "-d", folder / "ranges", "-trange-busy", "-b", cluster.address, "--execute")
    krc(*back_up)
    # This export rightly warns that the topic has a newer log, but it lacks nothing.
    before = folder / "range-before-a-restore"
    krc("replay", "-d", folder / "ranges", "--to", before, "-o", start, "--until", end, "--strict")
    same(before.name, 3, int(krc("read", "-qd", before, "--count")))

    export("range-grown", grown, 4)
    helper("partitions", "range-busy", 2)
    cluster.plain.list_topics("range-busy")
    cluster.send("range-busy", 1, "ab", days=1)
    export("range-grown", f"{grown} -o @-1h", 6)
