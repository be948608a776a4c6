# Mutation testing: see README.md.  Only the library has AddressSanitizer's checks, to save time.

MUTATED_MODULES := offsets txnfilter kafka/records
# These need a log or a cluster, so the tests of consumer/ and the simulation cover them.
NOT_MUTATED     := txnfilter/batch_filter.c txnfilter/lookahead.c txnfilter/txn_fates.c
MUTATED         := $(BUILD)/mutated
MUTATED_SRC     := $(addprefix $(MUTATED)/,$(filter-out $(NOT_MUTATED),$(wildcard $(MUTATED_MODULES:=/*.c))))
MUTATED_TESTS   := $(patsubst %.c,$(MUTATED)/%,$(wildcard $(MUTATED_MODULES:%=tests/unit/%/test_*.c)))
CHOSEN_MODULES  := $(or $(sort $(patsubst %/,%,$(dir $(FILE)))),$(MODULE),$(MUTATED_MODULES))
# The one for which python3-clang is installed.
CLANG_PYTHON  ?= /usr/bin/python3

.PHONY: mutants
ifneq ($(VARIANT),mutants)
mutants: ## change each condition and constant, and expect a test to fail: MODULE=offsets, FILE=
	$(if $(filter-out $(MUTATED_MODULES),$(CHOSEN_MODULES)),$(error mutants: only in $(MUTATED_MODULES)))
	+@$(MAKE) --no-print-directory mutants VARIANT=mutants
else
mutants: $(filter $(CHOSEN_MODULES:%=$(MUTATED)/tests/unit/%/%),$(MUTATED_TESTS))
	@scripts/tally mutants $(foreach module,$(CHOSEN_MODULES), \
	    "python3 -B tests/tooling/mutation/run.py $(BUILD) $(module) $(filter $(module)/%,$(FILE))")

$(MUTATED_SRC): $(MUTATED)/%: % tests/tooling/mutation/instrument.py | deps
	@mkdir -p $(@D)
	@echo "  mutate $<"
	$(Q)$(CLANG_PYTHON) tests/tooling/mutation/instrument.py $< $@ $(filter -std% -D% -I%,$(ALL_CFLAGS))

$(MUTATED_SRC:.c=.o): %.o: %.c
	$(Q)$(CC) $(ALL_CFLAGS) -w -fsanitize=undefined -fsanitize-undefined-trap-on-error -c $< -o $@

$(BUILD)/tests/%.o: ALL_CFLAGS += -fno-sanitize=address
$(BUILD)/base/%.o $(BUILD)/tests/tooling/mutation/%.o: ALL_CFLAGS += -O1

$(MUTATED)/lib.a: $(MUTATED_SRC:.c=.o) $(filter $(BUILD)/base/%,$(LIB_OBJ)) \
                  $(patsubst %,$(BUILD)/tests/support/%.o,build expected mark_point)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^

OF_LIBCHECK := _mark_point _tcase_add_test tcase_add_checked_fixture _ck_assert_failed \
               srunner_run_all
$(MUTATED_TESTS): $(MUTATED)/%: $(BUILD)/%.o $(BUILD)/tests/tooling/mutation/runner.o $(MUTATED)/lib.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OF_LIBCHECK:%=-Wl,--wrap=%) $^ -o $@ $(CHECK_LIBS) $(LIBS)

-include $(MUTATED_SRC:.c=.d)
endif
