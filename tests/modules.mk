# make test MODULE=DIRECTORY runs the programs below tests/unit/DIRECTORY, and what this table adds for
# that module and those inside it.  It leaves the long ones (parts.mk) to PART=long.  An entry is one of these:
#
#   unit/PATTERN   unit tests of another module      cli/NAME   tests/cli/NAME.sh
#   backup/NAME    tests/backup/test_NAME.py         py/PATTERN tests/unit/python/test_PATTERN.py
#   make/TARGET    a suite of its own

TESTS_admin/groups             := unit/admin/test_group_% cli/offsets
TESTS_admin/groups/text        := unit/admin/test_committed cli/groups
TESTS_admin/lag                := unit/admin/test_lag
TESTS_admin/transactions       := unit/admin/test_transactions unit/admin/test_txn_% cli/txns
TESTS_archive/local            := unit/archive/test_directory unit/archive/test_storage
TESTS_archive/reading          := unit/archive/test_line_reader backup/lines cli/files cli/stale
TESTS_archive/s3               := unit/archive/test_addresses
TESTS_archive/source           := cli/files cli/stale
TESTS_backup/repair            := backup/repair backup/foreign_files backup/mistakes
TESTS_backup/restore           := backup/following backup/standby backup/restore_choices backup/services
TESTS_backup/run               := backup/runs backup/page
TESTS_backup/verify            := unit/admin/verify/% cli/verify
TESTS_base/findings            := unit/base/test_findings
TESTS_batches                  := $(addprefix unit/kafka/records/test_,memory shortcuts)
TESTS_cmd                      := cli/read cli/replay cli/guesses
TESTS_cmd/common               := unit/cmd/test_times cli/help cli/flags cli/repeats cli/terminal
TESTS_cmd/metrics              := cli/metrics
TESTS_cmd/offsets              := cli/offsets cli/groups
TESTS_cmd/views                := unit/cmd/test_views cli/views
TESTS_consumer/commit          := $(addprefix unit/consumer/test_,commit_% online_commits store_commits)
TESTS_consumer/group           := $(addprefix unit/consumer/test_,group rebalance)
TESTS_consumer/read            := unit/consumer/test_read_model
TESTS_consumer/driver          := $(addprefix unit/consumer/test_,addresses embedded socket)
TESTS_consumer/source          := $(addprefix unit/consumer/test_,corrupt fixtures merge% online resets) unit/consumer/commit/test_writer
TESTS_docs/generate            := make/documented
TESTS_examples                 := make/examples py/examples py/stopping
TESTS_examples/saver           := py/saver unit/examples/%
TESTS_examples/saver_src       := py/saver
TESTS_include                  := make/header py/header
TESTS_kafka/cluster/broker     := $(addprefix unit/kafka/cluster/test_,authentication connections frames)
TESTS_kafka/cluster/fetch      := $(addprefix unit/kafka/cluster/test_,flow gaps lanes remote sessions sizing stalls until window)
TESTS_kafka/cluster/membership := unit/kafka/cluster/test_group_%
TESTS_kafka/cluster/metadata   := $(addprefix unit/kafka/cluster/test_,leaders names scale)
TESTS_kafka/cluster/trace      := unit/consumer/test_trace
TESTS_kafka/security/aws       := cli/config
TESTS_migrate                  := cli/migrate cli/migrate_groups
TESTS_migrate/match            := unit/admin/migrate/%
TESTS_migrate/translate        := py/translate py/cutover py/ordinary_copies py/moved_producers
TESTS_output/arrow             := unit/consumer/test_success
TESTS_output/columns           := cli/replay cli/releases
TESTS_output/fields            := cli/replay py/slips
TESTS_output/journal           := backup/runs backup/page
TESTS_output/parquet           := cli/replay cli/releases
TESTS_output/schema            := cli/replay cli/releases
TESTS_protocol                 := $(addprefix unit/kafka/protocol/test_,golden messages)
TESTS_python                   := make/python
TESTS_python/krc               := make/python
TESTS_python/krc/sql           := py/sql%
TESTS_python/krc/sql/stacks    := py/sql py/sql_fence py/sql_transaction
TESTS_replay/journal           := backup/runs backup/page
TESTS_scan                     := cli/offsets cli/migrate
TESTS_scope                    := py/ranges py/scope py/starts cli/read
TESTS_store_tables             := unit/archive/test_commit unit/archive/test_manifest
TESTS_txnfilter                := $(addprefix unit/consumer/test_,cases corrupt fixtures merge% missing online) \
                                  unit/kafka/cluster/test_fates
TESTS_util                     := $(addprefix unit/base/test_,base json%) unit/util/% cli/offsets
TESTS_window                   := py/%windows py/bounds py/times py/starts

# Most tests of these modules need servers or engines that are downloaded, so `make test` only names them.
$(foreach m,archive/s3 kafka/security/aws output/journal replay/journal,$(eval MORE_$m := check-s3))
$(foreach m,arrow columns decode fields parquet schema,$(eval MORE_output/$m := check-formats))
MORE_output/decode += check-decoding
MORE_python/krc/confluent  := check-confluent
MORE_python/krc/sql/stacks := check-brokers SCENARIOS=sql

# These have no quick tests.
UNTESTED_MODULES := bench bench/peers docs/site packaging python/krc/confluent scripts
MORE_bench       := bench-production
MORE_bench/peers := bench-peers
MORE_docs/site   := site
MORE_packaging   := tooling
MORE_scripts     := tooling

OTHER_SRC   := $(wildcard include/*.h docs/generate/*.c $(foreach d,/ /*/ /*/*/ /*/*/*/,python$d*.py examples$d*.c))
ALL_MODULES := $(sort $(patsubst %/,%,$(dir $(LIB_SRC:tools/%=%) $(CMD_SRC) $(OTHER_SRC))) python $(UNTESTED_MODULES))
modules_in   = $(filter $1 $1/%,$(ALL_MODULES))
files_of_entry = $(filter $(BUILD)/tests/$1,$(UNIT_BIN)) $(filter make/%,$1) \
                 $(filter $(patsubst py/%,tests/unit/python/test_%.py,$(filter py/%,$1)),$(PYTHON_FILES)) \
                 $(wildcard tests/$1.sh $(patsubst backup/%,tests/backup/test_%.py,$(filter backup/%,$1)))
PYTHON_FILES := $(wildcard tests/unit/python/test_*.py)
tests_of     = $(sort $(foreach entry,unit/$1/% $(foreach m,$(call modules_in,$1),$(TESTS_$m)), \
                   $(call files_of_entry,$(entry))))

# The last part of a module's name is enough: MODULE=cluster.
MODULE       ?= $(ROOM)
NAMED_MODULE := $(patsubst tools/%,%,$(MODULE:%/=%))
TESTED       := $(if $(call modules_in,$(NAMED_MODULE)),$(NAMED_MODULE),$(filter %/$(NAMED_MODULE),$(ALL_MODULES)))
TESTED_PART  := $(or $(PART),quick)
BOTH_PARTS   := $(sort $(foreach m,$(TESTED),$(call tests_of,$m)))
OWN_SUITES   := $(patsubst make/%,%,$(filter make/%,$(BOTH_PARTS)))
MODULE_TESTS := $(filter-out make/% $(if $(filter python,$(OWN_SUITES)),$(PYTHON_FILES)),$(BOTH_PARTS))
MODULE_TESTS := $(if $(filter long,$(PART)),$(filter $(LONG),$(MODULE_TESTS)),$(filter-out $(LONG),$(MODULE_TESTS)))
MORE_TESTS   := $(foreach m,$(foreach t,$(TESTED),$(call modules_in,$t)),$(if $(MORE_$m),"make $(MORE_$m)")) \
                $(if $(PART),,$(if $(filter $(LONG),$(BOTH_PARTS)),"make test MODULE=$(MODULE) PART=long"))

.PHONY: test
test: $(if $(filter %.sh,$(MODULE_TESTS)),$(COMMAND_BIN))
test: $(if $(filter %.py %/metrics.sh,$(MODULE_TESTS)),$(TEST_TOOLS)/installed)
test: $(if $(filter tests/backup/%,$(MODULE_TESTS)),$(BUILD)/krc $(BUILD)/tests/backup/cluster)
test: $(filter-out %.sh %.py,$(MODULE_TESTS)) ## the quick tests of one directory of sources: MODULE=kafka/cluster
	$(if $(TESTED),,$(error test: $(if $(MODULE),there is no module $(MODULE); )set MODULE to one of: $(ALL_MODULES)))
	$(if $(strip $(MORE_TESTS)),@printf 'test: more tests are in: %s\n' $(MORE_TESTS) | sort -u)
	$(if $(strip $(MODULE_TESTS) $(OWN_SUITES)),,@echo 'test: $(MODULE) has no $(TESTED_PART) tests' >&2; false)
	$(if $(filter $(PYTHON_FILES),$(MODULE_TESTS)),+@$(MAKE) -s $(BUILD)/krc $(PYTHON_NEEDS))
	$(if $(MODULE_TESTS),@$(COMMAND_ENV) PYTHONPATH=$(abspath $(BUILD)/python) scripts/tally -j $(MODULE) \
	    $(filter $(UNIT_BIN),$(MODULE_TESTS)) $(patsubst %,"sh %",$(filter %.sh,$(MODULE_TESTS))) \
	    $(patsubst %,"$(PYTEST) %",$(filter %.py,$(MODULE_TESTS))))
	$(if $(OWN_SUITES),+@$(MAKE) --no-print-directory $(OWN_SUITES) PART=$(TESTED_PART))

# For tests/tooling/modules.sh.
.PHONY: untested-modules
untested-modules:
	@echo $(foreach m,$(filter-out $(UNTESTED_MODULES),$(ALL_MODULES)),$(if $(call in_part,$(call tests_of,$m)),,$m) \
	    $(foreach entry,$(TESTS_$m),$(if $(strip $(call files_of_entry,$(entry))),,$m:$(entry))))

.PHONY: stale-long-tests
stale-long-tests:
	@echo $(filter-out $(UNIT_BIN) $(wildcard $(filter tests/%,$(LONG) $(QUICK_BACKUPS))),$(LONG) $(QUICK_BACKUPS))
