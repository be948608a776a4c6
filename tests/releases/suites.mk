# Runs in the tree of a release (run.sh).  The command, the library and the Python package are those in
# $(TODAY); the tests, their headers and their scripted brokers are the release's.

WEEKLY   := $(if $(filter $(NEWEST_RELEASE),$(RELEASE)),all,command c python examples backups sql)
is_wanted = $(filter $1 all,$(SUITES:weekly=$(WEEKLY)))
chosen    = $(if $(call is_wanted,$1),$(filter $(or $(ONLY),%),$(sort $2)))

# ---- Programs ------------------------------------------------------------------------------------

# Scripted brokers are made of the release's own lower layers, and tests look into stores with them.
OWN_LAYERS := base/% kafka/protocol/% kafka/records/% kafka/groups/% offsets/% store/%
SOURCES    := $(wildcard */*.c */*/*.c)
OWN_OBJ    := $(patsubst %.c,$(BUILD)/%.o,$(filter $(OWN_LAYERS) tests/support/%,$(SOURCES)))
COMPILE    := $(CC) -std=c11 -D_GNU_SOURCE -Iinclude -I. -Itools -I$(BUILD) -w -pipe $(FLAGS)
TODAYS     := -L$(TODAY) -Wl,--no-as-needed -lkrc -Wl,-rpath,$(TODAY)

# A test with any other private header relies on the library's insides.  Arrow's ABI is not krc's.
# With base/metrics/, a test would read the library's own metrics by the release's private layout.
headers_of      = $(filter %.h,$(shell $(COMPILE) -MM $1))
private_among   = $(filter-out $(OWN_LAYERS) tests/% include/% %output/arrow/abi.h,$1) \
                  $(filter base/metrics/stats.h,$1)
private_headers = $(strip $(call private_among,$(call headers_of,$1)))
API_TESTS := $(wildcard $(patsubst %,tests/unit/%/test_*.c,consumer replay replay/group admin/api \
                 admin/groups admin/transactions backup backup/restore migrate/compare))
C_TESTS   := $(foreach test,$(call chosen,c,$(API_TESTS)),$(if $(call private_headers,$(test)),,$(test)))
C_BIN     := $(C_TESTS:%.c=$(BUILD)/%)
BROKERS   := $(BUILD)/tests/cli/hostile $(BUILD)/tests/fault/cluster
POSTGRES  := $(BUILD)/examples/member_postgres
EXAMPLES  := $(filter-out $(POSTGRES),$(patsubst %,$(BUILD)/%,$(basename $(wildcard examples/*.c examples/*.cc))))
JOBS      := $(patsubst %.c,$(BUILD)/%,$(wildcard tests/unit/python/jobs.c))
LIVES     := $(patsubst %.c,$(BUILD)/%,$(wildcard tests/backup/cluster.c))
CONSUMERS := $(if $(wildcard tests/s3/consumer.c),$(BUILD)/tests/s3/consumer $(BUILD)/tests/s3/plain_consumer)

$(BUILD)/%.o: %.c
	@mkdir -p $(@D)
	@$(COMPILE) $(GO_ON) -c $< -o $@
$(BUILD)/%.o: %.cc
	@mkdir -p $(@D)
	@$(CXX) -std=c++17 -Iinclude -c $< -o $@

TEST_OBJ := $(C_BIN:=.o) $(filter $(BUILD)/tests/%,$(OWN_OBJ))
$(TEST_OBJ): GO_ON := -include $(HARNESS)/go_on.h
$(TEST_OBJ): $(HARNESS)/go_on.h

$(OWN_OBJ): | $(BUILD)/crc32c_table.h
$(BUILD)/crc32c_table.h:
	@scripts/crc32c-table > $@

# Without the public functions of those layers, so that tests call today's.
$(BUILD)/own.a: $(OWN_OBJ)
	@rm -f $@ && $(AR) rcs $@ $^
	@objcopy $$(nm -DP --defined-only $(TODAY)/libkrc.so | sed 's/ .*//; s/^/-L/') $@

$(C_BIN) $(BROKERS) $(EXAMPLES) $(JOBS) $(LIVES): %: %.o $(BUILD)/own.a
	@$(CXX) $< $(TODAYS) $(BUILD)/own.a -Wl,--wrap=_mark_point $(WRAP) -o $@ $(LIBS)
$(BUILD)/tests/fault/cluster $(LIVES): WRAP := -Wl,--wrap=_ck_assert_failed

$(POSTGRES): examples/member_postgres.c
	@mkdir -p $(@D)
	@$(COMPILE) $< -o $@ $(TODAYS) $$(pkg-config --cflags --libs libpq)

SAVERS := $(if $(wildcard tests/sql/member.c),$(BUILD)/tests/sql/POSTGRES $(BUILD)/tests/sql/SQLITE)
$(SAVERS): tests/sql/member.c examples/saver/saver.c
	@mkdir -p $(@D)
	@$(COMPILE) -DSAVER_$(@F) $^ -o $@ $(TODAYS) $$(pkg-config --cflags --libs libpq sqlite3)

# The program of the saver's guide.
SERVICE := $(if $(shell grep -ls GUIDES_SAVER tests/sql/sql.mk),$(BUILD)/tests/sql/service-POSTGRES)
$(SERVICE): docs/consume/saver.md examples/saver/saver.c
	@mkdir -p $(@D) && sed -n '/^```c$$/,/^```$$/p' $< | sed '/^```/d' >$@.c
	@$(COMPILE) -Iexamples/saver -DSAVER_POSTGRES $@.c examples/saver/saver.c -o $@ $(TODAYS) $$(pkg-config --cflags --libs libpq)

$(CONSUMERS): tests/s3/consumer.c $(TODAY)/libkrc.a
	@mkdir -p $(@D)
	@$(COMPILE) $(if $(filter consumer,$(@F)),-DUSE_ARCHIVES) $^ -o $@ $(LIBS)

# ---- Suites --------------------------------------------------------------------------------------

SCRIPTS  := $(call chosen,command,$(wildcard tests/cli/*.sh)) \
            $(call chosen,examples,tests/tooling/examples/check.sh)
PYTHON   := $(call chosen,python,$(filter-out %/test_cluster.py,$(wildcard tests/unit/python/test_*.py)))
TYPED    := $(call chosen,examples,$(wildcard examples/*.py))
FORMATS  := $(call chosen,formats,$(wildcard tests/formats/test_*.py))
BUCKETS  := $(call chosen,s3,$(wildcard tests/s3/test_*.py))
SQL      := $(call chosen,sql,$(wildcard tests/sql/test_*.py))
BACKUPS  := $(call chosen,backups,$(filter-out %/test_life.py,$(wildcard tests/backup/test_*.py)))
ALONE    := tests/cli/stop.sh

# A scenario with real brokers is chosen, and its differences are listed, by its file.
file_of   = $(or $(wildcard tests/kafka/$1/scenario.py),tests/kafka/$(subst -,_,$(1:online=broker)).py)
NAMED     := $(shell sed -n '/^SCENARIOS = /,/^}/s/^ *"\([a-z-]*\)":.*/\1/p' tests/kafka/check.py)
# This one fails when the broker closes an idle connection of the test's own client.  The next release has
# the same checks without that race.
RACY_c7e29447 := years
SCENARIOS := $(strip $(foreach name,$(filter-out static versions sql python $(RACY_$(RELEASE)),$(NAMED)), \
                 $(if $(call chosen,brokers,$(call file_of,$(name))),$(name))))
# In the part replaced_leader, Java's clients may wait for a suspended broker before krc has run.
# Today's scenario has the same checks without that race.
ifneq ($(filter $(RELEASE),a43ab9e3 6632b9bf c7e29447 414b8e9b c47c2c46 81b824fe),)
WITH_elections := PARTS=two_unclean\ hidden_abort\ asleep
endif
# The scenario "python" repeats the suite "python", and adds only this file.
CLUSTER   := $(call chosen,brokers,tests/unit/python/test_cluster.py)

export HARNESS BUILD
export KRC      := $(BUILD)/krc
export HOSTILE  := $(BUILD)/tests/cli/hostile
export PYTHONDONTWRITEBYTECODE := 1
export PYTHONPATH := $(TODAY)/python:$(HARNESS)
# Whatever names a bucket stays on this machine, also in tests from before krc could read one.
export AWS_EC2_METADATA_DISABLED := true
export AWS_ENDPOINT_URL := http://127.0.0.1:0

# $(call judged,FILES,COMMAND)
judged = $(if $(strip $1),"python3 $(HARNESS)/judge.py $(RELEASE) . '$(strip $2)' $1")
script = $(call judged,$1,EXAMPLES=$(BUILD)/examples sh $1)
scenario = $(call judged,$(call file_of,$1),$(WITH_$1) BROKERS=build/brokers python3 $(HARNESS)/scenario.py $1)
JUDGES := build/judges/bin/python -m pytest -q -p no:cacheprovider -p go_on
IN_FORMATS := CLASSPATH=build/judges:build/brokers/parquet/libs/\*
IN_BUCKETS := BROKERS=build/brokers MINIO=build/minio/bin/minio WEED=build/seaweedfs/bin/weed \
              PYTHONPATH=$(HARNESS):tests/s3:tests/formats:tests/kafka:tests/fault

.DEFAULT_GOAL := check
.DELETE_ON_ERROR:
.PHONY: check
check: $(C_BIN) $(BROKERS) $(JOBS) $(LIVES) $(if $(filter %/check.sh,$(SCRIPTS))$(SCENARIOS),$(EXAMPLES)) \
       $(if $(BUCKETS),$(CONSUMERS)) $(if $(SQL),$(POSTGRES) $(SAVERS) $(SERVICE))
	@TALLY_MAY_BE_EMPTY=$(RELEASE) $(HARNESS)/../../scripts/tally -j $(RELEASE) \
	    $(call judged,$(BUCKETS),$(IN_BUCKETS) $(JUDGES) $(BUCKETS)) \
	    $(call judged,$(FORMATS),$(IN_FORMATS) $(JUDGES) $(FORMATS)) \
	    $(call judged,$(SQL),BROKERS=build/brokers $(CURDIR)/build/sql/bin/python -m pytest -p go_on $(SQL)) \
	    $(call judged,$(PYTHON),pytest-3 -p go_on $(PYTHON)) \
	    $(call judged,$(BACKUPS),pytest-3 -p go_on $(BACKUPS)) \
	    $(foreach test,$(C_TESTS),$(call judged,$(test),$(BUILD)/$(test:.c=))) \
	    $(foreach test,$(filter-out $(ALONE),$(SCRIPTS)),$(call script,$(test))) \
	    $(call judged,$(TYPED),mypy --strict --cache-dir $(BUILD)/mypy $(TYPED)) \
	    $(if $(filter $(ALONE),$(SCRIPTS))$(CLUSTER)$(SCENARIOS),--) \
	    $(call judged,$(CLUSTER),BROKERS=build/brokers PYTHONPATH=$(PYTHONPATH):tests/kafka pytest-3 -p go_on $(CLUSTER)) \
	    $(foreach test,$(filter $(ALONE),$(SCRIPTS)),$(call script,$(test))) \
	    $(foreach name,$(SCENARIOS),$(call scenario,$(name)))
