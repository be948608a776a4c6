# Mutation testing: see README.md.  Only the library has AddressSanitizer's checks, to save time.

WHOLE_MODULES   := offsets txnfilter kafka/records consumer/commit consumer/read tools/batches
# This loop needs a log or a cluster, so tests of whole consumers cover it.
NOT_MUTATED     := consumer/read/read.c
# Of the other modules, only the files below.  FILE chooses any other one.
MUTATED_MODULES := $(WHOLE_MODULES) consumer consumer/source kafka/cluster/fetch examples/saver_src \
                   $(addprefix tools/,admin/settings archive backup/points backup/prune backup/restore migrate migrate/compare)
MUTATED_FILES   := $(filter-out $(NOT_MUTATED),$(wildcard $(WHOLE_MODULES:=/*.c))) \
                   consumer/checkpoint.c consumer/checkpoint_text.c consumer/merge.c consumer/source/history_put.c \
                   tools/migrate/exactness.c tools/backup/restore/exactness.c \
                   $(patsubst %,tools/migrate/compare/%.c,cleanup keys policy retention) \
                   kafka/cluster/fetch/remote.c kafka/cluster/fetch/remote_size.c tools/admin/settings/retention.c \
                   $(patsubst %,tools/archive/%.c,carried commit descent expiry identity left_out manifest proof summary surplus) \
                   $(patsubst %,tools/backup/points/%.c,catalog cut damage judge needs late_losses) \
                   $(patsubst %,examples/saver_src/%.c,batches decoding loop records rows statements) \
                   $(patsubst %,tools/backup/prune/%.c,plan retention rows sweep)
# A module's own unit tests judge these files.  Where they are too many, too slow or too few, these do.
OWN_JUDGES_kafka/records := $(wildcard tests/unit/kafka/records/test_*.c tests/unit/batches/test_*.c)
OWN_JUDGES_tools/batches := $(wildcard tests/unit/batches/test_*.c) \
                            $(patsubst %,tests/unit/kafka/records/test_%.c,memory shortcuts)
OWN_JUDGES_consumer := $(patsubst %,tests/unit/consumer/test_checkpoint_%.c,rules text) \
                       $(patsubst %,tests/unit/consumer/test_%.c,merge merge_online)
OWN_JUDGES_examples/saver_src := tests/unit/examples/saver_src/test_saver.c
OWN_JUDGES_consumer/read := $(wildcard tests/unit/consumer/read/test_*_rules.c)
OWN_JUDGES_consumer/source := tests/unit/consumer/commit/test_writer.c tests/unit/consumer/source/test_history_put.c
OWN_JUDGES_tools/backup/restore := tests/unit/backup/restore/test_exactness.c
OWN_JUDGES_tools/migrate/compare := $(patsubst %,tests/unit/migrate/compare/test_%.c,attempts policy reviews)
# The further judges of a file that is not in the list.
JUDGES_kafka/cluster/fetch := tests/unit/kafka/cluster/test_remote.c
JUDGES_migrate/compare := tests/unit/migrate/compare/test_cleanup.c
JUDGES_archive       := $(patsubst %,tests/cli/%.sh,files prune stale verify)
JUDGES_backup/points := $(patsubst %,tests/unit/backup/test_%.c,backups points)
JUDGES_backup/prune  := tests/cli/prune.sh

MUTATED         := $(BUILD)/mutated
modules_of       = $(sort $(patsubst %/,%,$(dir $1)))
CHOSEN_MODULES  := $(or $(call modules_of,$(FILE)),$(if $(MODULE),$(wildcard tools/$(MODULE))),$(MODULE),$(call modules_of,$(MUTATED_FILES)))
files_of         = $(filter $(wildcard $1/*.c),$(or $(FILE),$(MUTATED_FILES)))
judges_of        = $(or $(OWN_JUDGES_$1),$(wildcard tests/unit/$(1:tools/%=%)/test_*.c)) \
                   $(if $(filter-out $(MUTATED_FILES),$(FILE)),$(JUDGES_$(1:tools/%=%)))
CHOSEN_JUDGES   := $(foreach module,$(CHOSEN_MODULES),$(call judges_of,$(module)))
programs_of      = $(patsubst %.c,$(MUTATED)/%,$(filter %.c,$1))
MUTATED_TESTS   := $(sort $(call programs_of,$(CHOSEN_JUDGES)))
# A judge has the sanitizers in all listed files of its module, so that FILE changes no result.
copies_of        = $(addprefix $(MUTATED)/,$(filter $(MUTATED_FILES) $(FILE),$(wildcard $1/*.c)))
MUTATED_SRC     := $(foreach module,$(CHOSEN_MODULES),$(call copies_of,$(module)))
# What is not mutated comes from the release build.
UNMUTATED       := build/release
# The one for which python3-clang-22 is installed.
CLANG_PYTHON  ?= /usr/bin/python3

.PHONY: mutants
ifneq ($(VARIANT),mutants)
mutants: all ## change each condition and constant, and expect a test to fail: MODULE=offsets, FILE=
	$(if $(filter-out $(MUTATED_MODULES),$(CHOSEN_MODULES)),$(error mutants: only in $(MUTATED_MODULES)))
	$(if $(call files_of,$(firstword $(CHOSEN_MODULES))),,$(error mutants: choose one of its files with FILE))
	+@$(MAKE) --no-print-directory mutants VARIANT=mutants
else
mutants: $(MUTATED_TESTS) $(if $(filter %.sh,$(CHOSEN_JUDGES)),$(MUTATED)/krc)
	@scripts/tally -t mutants $(foreach module,$(CHOSEN_MODULES), \
	    "python3 -B tests/tooling/mutation/run.py $(BUILD) $(module) $(or $(SAMPLE),1) \
	        $(call files_of,$(module)) $(call judges_of,$(module))")

$(MUTATED_SRC): $(MUTATED)/%: % tests/tooling/mutation/instrument.py | deps
	@mkdir -p $(@D)
	@echo "  mutate $<"
	$(Q)$(CLANG_PYTHON) tests/tooling/mutation/instrument.py $< $@ -std=c23 $(filter -D% -I%,$(ALL_CFLAGS))

$(MUTATED_SRC:.c=.o): %.o: %.c
	$(Q)$(CC) $(ALL_CFLAGS) -w -fsanitize=undefined -fsanitize-undefined-trap-on-error -c $< -o $@

$(BUILD)/tests/%.o: ALL_CFLAGS += -fno-sanitize=address
$(BUILD)/base/%.o $(BUILD)/tests/tooling/mutation/%.o: ALL_CFLAGS += -O1
# Each survivor runs all seeds.
$(BUILD)/tests/unit/backup/points/test_cut.o: ALL_CFLAGS += -DSEEDS=500

# The saver is not in the library, so its judge also needs the files that are not mutated.
$(MUTATED)/examples/%: ALL_CFLAGS += -DSAVER_SQLITE -Iexamples/saver_src
$(MUTATED)/tests/unit/examples/saver_src/test_saver: \
    $(patsubst %.c,$(BUILD)/%.o,$(filter-out $(MUTATED_FILES) $(FILE),$(wildcard examples/saver_src/*.c)))

$(MUTATED)/lib.a: $(filter $(BUILD)/base/%,$(LIB_OBJ)) $(SUPPORT_OBJ)
	@mkdir -p $(@D) && rm -f $@
	$(Q)$(AR) rcs $@ $^

# FILE changes the list of objects.
$(MUTATED)/krc: $(MUTATED_SRC:.c=.o) FORCE
$(foreach module,$(CHOSEN_MODULES),$(eval \
    $(call programs_of,$(call judges_of,$(module))): $(patsubst %.c,%.o,$(call copies_of,$(module))) FORCE))

$(MUTATED)/krc: $(BUILD)/tests/tooling/mutation/chooser.o $(MUTATED)/lib.a
	$(Q)$(CC) $(ALL_LDFLAGS) $(CMD_SRC:%.c=$(UNMUTATED)/%.o) $(filter %.o,$^) \
	    $(UNMUTATED)/libkrc.a -o $@ $(LIBS)

OF_LIBCHECK := _mark_point _tcase_add_test tcase_add_checked_fixture _ck_assert_failed \
               srunner_run_all
$(MUTATED_TESTS): $(MUTATED)/%: $(BUILD)/%.o $(BUILD)/tests/tooling/mutation/runner.o $(MUTATED)/lib.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OF_LIBCHECK:%=-Wl,--wrap=%) $(call fakes_of,$*.c) $(filter %.o,$^) \
	    -Wl,--start-group $(MUTATED)/lib.a $(UNMUTATED)/libkrc.a -Wl,--end-group -o $@ $(CHECK_LIBS) $(LIBS)

-include $(MUTATED_SRC:.c=.d)
endif
