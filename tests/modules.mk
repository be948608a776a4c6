# make test MODULE=DIRECTORY runs the programs below tests/unit/DIRECTORY, and what this table adds for
# that module and those inside it.  An entry is one of these:
#
#   unit/PATTERN   unit tests of another module      cli/NAME   tests/cli/NAME.sh
#   backup/NAME    tests/backup/test_NAME.py         python     make python

TESTS_admin/groups             := unit/admin/test_group_% cli/offsets
TESTS_admin/groups/text        := unit/admin/test_committed cli/groups
TESTS_admin/lag                := unit/admin/test_lag
TESTS_admin/transactions       := unit/admin/test_transactions unit/admin/test_txn_% cli/txns
TESTS_archive/local            := unit/archive/test_directory unit/archive/test_storage
TESTS_archive/reading          := cli/files cli/stale
TESTS_archive/s3               := unit/archive/test_addresses
TESTS_archive/source           := cli/files cli/stale
TESTS_backup/repair            := backup/repair backup/foreign_files backup/mistakes
TESTS_backup/restore           := backup/following backup/standby backup/restore_choices backup/services
TESTS_backup/run               := backup/runs backup/page
TESTS_backup/verify            := unit/admin/verify/% cli/verify
TESTS_base/findings            := unit/base/test_findings
TESTS_cmd                      := cli/read cli/replay cli/guesses
TESTS_cmd/common               := cli/help cli/flags cli/repeats cli/terminal
TESTS_cmd/metrics              := cli/metrics
TESTS_cmd/offsets              := cli/offsets cli/groups
TESTS_cmd/views                := unit/cmd/test_views cli/views
TESTS_consumer/commit          := $(addprefix unit/consumer/test_,commit_% online_commits store_commits)
TESTS_consumer/group           := $(addprefix unit/consumer/test_,group rebalance)
TESTS_consumer/read            := unit/consumer/test_read_model
TESTS_consumer/driver          := $(addprefix unit/consumer/test_,addresses embedded socket)
TESTS_consumer/source          := $(addprefix unit/consumer/test_,corrupt fixtures online resets) unit/consumer/commit/test_writer
TESTS_kafka/cluster/broker     := $(addprefix unit/kafka/cluster/test_,authentication connections frames)
TESTS_kafka/cluster/fetch      := $(addprefix unit/kafka/cluster/test_,flow gaps lanes remote sessions sizing stalls until window)
TESTS_kafka/cluster/membership := unit/kafka/cluster/test_group_%
TESTS_kafka/cluster/metadata   := $(addprefix unit/kafka/cluster/test_,leaders names scale)
TESTS_kafka/cluster/trace      := unit/consumer/test_trace
TESTS_kafka/security/aws       := cli/config
TESTS_migrate                  := cli/migrate cli/migrate_groups
TESTS_migrate/match            := unit/admin/migrate/%
TESTS_migrate/translate        := python
TESTS_output/arrow             := unit/consumer/test_success
TESTS_output/columns           := cli/replay cli/releases
TESTS_output/journal           := backup/runs backup/page
TESTS_output/parquet           := cli/replay cli/releases
TESTS_output/schema            := cli/replay cli/releases
TESTS_python                   := python
TESTS_replay/journal           := backup/runs backup/page
TESTS_window                   := python

# Most tests of these modules need servers or engines that are downloaded, so `make test` only names them.
$(foreach m,archive/s3 kafka/security/aws output/journal replay/journal,$(eval MORE_$m := check-s3))
$(foreach m,arrow columns decode parquet schema,$(eval MORE_output/$m := check-formats))
MORE_output/decode += check-decoding

ALL_MODULES := $(sort $(patsubst %/,%,$(dir $(LIB_SRC:tools/%=%) $(CMD_SRC))) python)
modules_in   = $(filter $1 $1/%,$(ALL_MODULES))
files_of_entry = $(filter $(BUILD)/tests/$1,$(UNIT_BIN)) $(filter python,$1) \
                 $(wildcard tests/$1.sh $(patsubst backup/%,tests/backup/test_%.py,$(filter backup/%,$1)))
tests_of     = $(sort $(foreach entry,unit/$1/% $(foreach m,$(call modules_in,$1),$(TESTS_$m)), \
                   $(call files_of_entry,$(entry))))

# The last part of a module's name is enough: MODULE=cluster.
MODULE       ?= $(ROOM)
NAMED_MODULE := $(patsubst tools/%,%,$(MODULE:%/=%))
TESTED       := $(if $(call modules_in,$(NAMED_MODULE)),$(NAMED_MODULE),$(filter %/$(NAMED_MODULE),$(ALL_MODULES)))
MODULE_TESTS := $(sort $(foreach m,$(TESTED),$(call tests_of,$m)))
MORE_TESTS   := $(sort $(foreach m,$(foreach t,$(TESTED),$(call modules_in,$t)),$(MORE_$m)))

.PHONY: test
test: $(if $(filter %.sh,$(MODULE_TESTS)),$(COMMAND_BIN))
test: $(if $(filter %.py,$(MODULE_TESTS)),$(BUILD)/krc $(BUILD)/tests/backup/cluster)
test: $(filter-out %.sh %.py,$(MODULE_TESTS)) ## the tests of one module: MODULE=kafka/cluster
	$(if $(MODULE_TESTS),,$(error test: which module? MODULE=..., one of: $(ALL_MODULES)))
	$(if $(MORE_TESTS),@echo "test: $(MODULE) has more tests in: make $(MORE_TESTS)")
	$(if $(filter-out python,$(MODULE_TESTS)),@$(COMMAND_ENV) scripts/tally -j $(MODULE) $(filter $(UNIT_BIN),$(MODULE_TESTS)) \
	    $(patsubst %,"sh %",$(filter %.sh,$(MODULE_TESTS))) $(patsubst %,"pytest-3 %",$(filter %.py,$(MODULE_TESTS))))

# For tests/tooling/modules.sh.
.PHONY: untested-modules
untested-modules:
	@echo $(foreach m,$(ALL_MODULES),$(if $(call in_part,$(call tests_of,$m)),,$m) \
	    $(foreach entry,$(TESTS_$m),$(if $(strip $(call files_of_entry,$(entry))),,$m:$(entry))))

.PHONY: stale-long-tests
stale-long-tests:
	@echo $(filter-out $(UNIT_BIN) $(wildcard $(filter tests/%,$(LONG) $(QUICK_BACKUPS))),$(LONG) $(QUICK_BACKUPS))
