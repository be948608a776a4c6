# Mutation testing: see README.md.  Only the library has AddressSanitizer's checks, to save time.

MUTATED_ROOMS := offsets txnfilter records
MUTATED       := $(BUILD)/mutated
MUTATED_SRC   := $(patsubst %,$(MUTATED)/%,$(wildcard $(MUTATED_ROOMS:=/*.c)))
MUTATED_TESTS := $(patsubst %.c,$(MUTATED)/%,$(wildcard $(MUTATED_ROOMS:%=tests/%/test_*.c)))
CHOSEN_ROOMS  := $(or $(sort $(patsubst %/,%,$(dir $(FILE)))),$(ROOM),$(MUTATED_ROOMS))
# The one for which python3-clang is installed.
CLANG_PYTHON  ?= /usr/bin/python3

.PHONY: mutants
ifneq ($(VARIANT),mutants)
mutants: ## change each condition and constant, and expect a test to fail: ROOM=offsets, FILE=
	$(if $(filter-out $(MUTATED_ROOMS),$(CHOSEN_ROOMS)),$(error mutants: only in $(MUTATED_ROOMS)))
	+@$(MAKE) --no-print-directory mutants VARIANT=mutants
else
mutants: $(filter $(CHOSEN_ROOMS:%=$(MUTATED)/tests/%/%),$(MUTATED_TESTS))
	@scripts/tally mutants $(foreach room,$(CHOSEN_ROOMS), \
	    "python3 -B tests/mutation/run.py $(BUILD) $(room) $(filter $(room)/%,$(FILE))")

$(MUTATED_SRC): $(MUTATED)/%: % tests/mutation/instrument.py | deps
	@mkdir -p $(@D)
	@echo "  mutate $<"
	$(Q)$(CLANG_PYTHON) tests/mutation/instrument.py $< $@ $(filter -std% -D% -I%,$(ALL_CFLAGS))

$(MUTATED_SRC:.c=.o): %.o: %.c
	$(Q)$(CC) $(ALL_CFLAGS) -w -fsanitize=undefined -fsanitize-undefined-trap-on-error -c $< -o $@

$(BUILD)/tests/%.o: ALL_CFLAGS += -fno-sanitize=address
$(BUILD)/base/%.o $(BUILD)/tests/mutation/%.o: ALL_CFLAGS += -O1

$(MUTATED)/lib.a: $(MUTATED_SRC:.c=.o) $(filter $(BUILD)/base/%,$(LIB_OBJ)) \
                  $(patsubst %,$(BUILD)/tests/support/%.o,build expected mark_point)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^

OF_LIBCHECK := _mark_point _tcase_add_test tcase_add_checked_fixture _ck_assert_failed \
               srunner_run_all
$(MUTATED_TESTS): $(MUTATED)/%: $(BUILD)/%.o $(BUILD)/tests/mutation/runner.o $(MUTATED)/lib.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OF_LIBCHECK:%=-Wl,--wrap=%) $^ -o $@ $(CHECK_LIBS) $(LIBS)

-include $(MUTATED_SRC:.c=.d)
endif
