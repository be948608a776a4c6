# The last release's manual and examples, against today's build: tests/upgrade/README.md.

LAST_RELEASE := 55b9e1be

UPGRADE_NEEDS := all $(PACKAGE)/_lists.abi3.so $(BACKUP_CLUSTER) brokers $(DRIVERS)/installed
UPGRADE_RUN    = KRC=$(abspath $(BUILD)/krc) BUILD=$(abspath $(BUILD)) BROKERS=$(BROKERS) \
                 PYTHONPATH=tests/kafka:tests/backup:tests/tooling \
                 $(DRIVERS)/bin/python -B tests/upgrade/check.py $(LAST_RELEASE)

.PHONY: check-upgrade check-upgrade-lakehouse
check-upgrade: $(UPGRADE_NEEDS) ## the last release's manual and examples, with today's build: PARTS=names
	@$(UPGRADE_RUN) $(PARTS)
check-upgrade-lakehouse: $(UPGRADE_NEEDS) $(ENGINES)/installed
	@$(UPGRADE_RUN) lakehouse
