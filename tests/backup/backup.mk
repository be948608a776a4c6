# The life of a backup against scripted brokers: a seeded model, and single cases.
BACKUP_CLUSTER := $(BUILD)/tests/backup/cluster

$(BACKUP_CLUSTER): $(BACKUP_CLUSTER).o $(SUPPORT_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--wrap=_mark_point,--wrap=_ck_assert_failed $^ -o $@ \
	    $(CHECK_LIBS) $(LIBS)

check-formats: $(BACKUP_CLUSTER)

.PHONY: backups
backups: $(BUILD)/krc $(BUILD)/tests/fault/shim.so $(BACKUP_CLUSTER) $(TEST_TOOLS)/installed
	@KRC=$(BUILD)/krc $(IN_MEMORY) scripts/tally -j backups \
	    $(patsubst %,"$(PYTEST) %",$(call in_part,$(wildcard tests/backup/test_*.py)))

-include $(BACKUP_CLUSTER).d
