# Divides the tests into two parts.  `make check` runs the quick part, and has to end within four minutes on
# two cores.  `make check-long` runs the other one.  A suite by itself, such as `make unit`, runs both,
# unless it gets PART=quick or PART=long.  TALLY_TIMES=1 shows what each test costs.

PART :=
$(if $(filter-out quick long,$(PART)),$(error PART is quick or long: not "$(PART)"))

# A test is quick unless it is listed here.  Those of backups mostly wait, so all but a few are long.
QUICK_BACKUPS := $(patsubst %,tests/backup/test_%.py,foreign_files mistakes page redpanda services)
LONG := $(BUILD)/tests/fault/test_alloc \
        $(addprefix $(BUILD)/tests/unit/,admin/migrate/test_copies admin/migrate/test_random \
            backup/points/test_cut backup/restore/test_late_settings backup/restore/test_slow_links \
            backup/test_points consumer/test_closing consumer/test_commit_model consumer/test_database_model \
            consumer/test_fixtures consumer/test_notes consumer/test_read_model consumer/test_slow consumer/test_teardown \
            consumer/test_work_model consumer/read/test_endings kafka/cluster/test_backoff kafka/cluster/test_scale \
            kafka/cluster/test_remote kafka/cluster/test_spread kafka/logdir/test_seek \
            migrate/compare/test_cleanup migrate/compare/test_cleanup_model \
            replay/group/test_member replay/test_new_outputs) \
        $(patsubst %,tests/cli/%.sh,decode files filters flags gaps growth guesses hostile https \
            releases sequences stop terminal) \
        $(patsubst %,tests/unit/python/test_%.py,all_groups backup_windows findings ordinary_copies saver sql_life sql_life_model times windows work_model) \
        tests/tooling/pip/quick.sh \
        $(filter-out $(QUICK_BACKUPS),$(wildcard tests/backup/test_*.py))

# $(call by_part,QUICK,LONG,BOTH) chooses a value, and $(call in_part,TESTS) chooses among tests.
by_part = $(if $(filter quick,$(PART)),$1,$(if $(PART),$2,$3))
in_part = $(filter-out $(WITHOUT),$(call by_part,$(filter-out $(LONG),$1),$(filter $(LONG),$1),$1))

in_release   = $(if $(filter release,$(VARIANT)),$1)
SPLIT_SUITES := unit command $(call in_release,python) backups lives simulate
QUICK_SUITES := check-programs layers documented header $(call in_release,hardening footprint) \
                examples $(SPLIT_SUITES)
LONG_SUITES  := $(call in_release,abi) model $(SPLIT_SUITES) corpora limits tooling faults

# Each suite ends with "N passed, N failed".  scripts/tally then prints their times and the sum.
suites_of   = $(foreach suite,$2,"$(MAKE) $(suite)$(if $(filter $(suite),check-programs $(SPLIT_SUITES)), PART=$1)")
RUN_SUITES := GNUMAKEFLAGS=--no-print-directory scripts/tally -t ""

.PHONY: check check-long check-all
check: ## the quick tests of all modules, the command, Python and the examples
	+@$(RUN_SUITES) $(call suites_of,quick,$(QUICK_SUITES))
check-long: ## what make check leaves out: slow tests, most seeds, fault injection and packaging
	+@$(RUN_SUITES) $(call suites_of,long,$(LONG_SUITES))
check-all: ## all tests that need no Java, network or root
	+@$(RUN_SUITES) $(call suites_of,quick,$(QUICK_SUITES)) $(call suites_of,long,$(LONG_SUITES))
