# The core by itself: the consumer of krc.h, without anything of tools/, cmd/ or python/.

CORE_SRC := $(filter $(CORE:=/%),$(LIB_SRC))

# The core shares its objects with libkrc, except for the few files that test one of these macros.
# It never uses ISA-L, so that a program links it with the same libraries on every machine.
CORE_OWN_SRC  := $(shell grep -lE 'KRC_CORE|KRC_WITH_ISAL' $(CORE_SRC) /dev/null)
CORE_OWN_OBJ  := $(CORE_OWN_SRC:%.c=$(BUILD)/core/%.o)
CORE_OBJ      := $(patsubst %.c,$(BUILD)/%.o,$(filter-out $(CORE_OWN_SRC),$(CORE_SRC))) $(CORE_OWN_OBJ)
CORE_LIBS     := $(REQUIRED_LIBS) -pthread

$(CORE_OBJ) $(CORE_OWN_SRC:%.c=$(BUILD)/%.o): STANDARD := $(C_STD)
$(CORE_OBJ) $(CORE_OWN_SRC:%.c=$(BUILD)/%.o): $(OPTIONS)/C_STD

$(CORE_OWN_OBJ): ALL_CFLAGS += -DKRC_CORE -UKRC_WITH_ISAL
$(CORE_OWN_OBJ): $(BUILD)/core/%.o: %.c $(OPTIONS)/COMPILING | deps
	$(COMPILE)

.PHONY: core
core: $(BUILD)/libkrc-core.a ## only the consumer, without the tools: build/release/libkrc-core.a
$(BUILD)/libkrc-core.a: $(CORE_OBJ) $(OPTIONS)/LINKING
	@rm -f $@
	$(Q)$(AR) rcs $@ $(CORE_OBJ)

.PHONY: core-amalgamation
core-amalgamation: $(BUILD)/crc32c_table.h ## the same as one source file: build/amalgamation/krc-core.c
	@mkdir -p build/amalgamation
	@packaging/amalgamate build/amalgamation/krc-core.c $(BUILD) $(CORE_SRC)

.PHONY: check-newest
check-newest: core-amalgamation $(BUILD)/tests/fault/cluster ## the core over TLS with the newest OpenSSL, gcc and clang, and static with musl; as root
	$(if $(NEWEST_SYSTEM),,@scripts/setup newest)
	@BUILD=$(BUILD) scripts/tally check-newest "sh tests/tooling/hosts/newest.sh" "sh tests/tooling/hosts/musl.sh"

-include $(CORE_OWN_OBJ:.o=.d)
