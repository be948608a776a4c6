# The conformance suite: each situation has one outcome in every way to run.  See README.md.

CONFORMANCE_DRIVER := $(BUILD)/tests/conformance/driver

# It has no rpath, because the suite names the library, which may be that of another build.
$(CONFORMANCE_DRIVER): tests/conformance/driver.c include/krc.h include/krc-admin.h | $(BUILD)/$(SHARED)
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -Iinclude $(WARN) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc

# The programs of the rows about commits, each with libkrc.so, with libkrc.a and with the single C
# file.  Those for another build are always linked again, because AGAINST may have changed.
CONFORMANCE_BUILD    := $(or $(AGAINST),$(BUILD))
CONFORMANCE_LINKED   := $(BUILD)/tests/conformance$(if $(AGAINST),/against)
CONFORMANCE_SINGLE   := $(if $(AGAINST),$(wildcard $(AGAINST)/packaging/krc.c),$(CONFORMANCE_LINKED)/krc.c)
CONFORMANCE_LINKINGS := $(or $(LINKINGS),shared static $(if $(CONFORMANCE_SINGLE),single))
CONFORMANCE_PROGRAMS := $(foreach linking,$(CONFORMANCE_LINKINGS), \
                            $(CONFORMANCE_LINKED)/puppet-$(linking) $(CONFORMANCE_LINKED)/onlooker-$(linking))
CONFORMANCE_LINK      = mkdir -p $(@D) && $(CC) -std=c23 -Iinclude $(DEPS_CFLAGS) $(WARN) $(ALL_LDFLAGS) \
                        $(filter %.c %.o %.a,$^) -o $@

$(CONFORMANCE_PROGRAMS): include/krc.h $(if $(AGAINST),FORCE)
$(CONFORMANCE_LINKED)/%-shared: tests/conformance/%.c | $(CONFORMANCE_BUILD)/$(SHARED)
	$(Q)$(CONFORMANCE_LINK) -L$(CONFORMANCE_BUILD) -lkrc $(LIBS)
$(CONFORMANCE_LINKED)/%-static: tests/conformance/%.c $(CONFORMANCE_BUILD)/libkrc.a
	$(Q)$(CONFORMANCE_LINK) $(LIBS)
$(CONFORMANCE_LINKED)/%-single: tests/conformance/%.c $(CONFORMANCE_LINKED)/krc.o
	$(Q)$(CONFORMANCE_LINK) $(LIBS) $(shell $(PKG) --libs openssl)

# The suite has its own copy, because "make amalgamation" rewrites its file each time.
$(BUILD)/tests/conformance/krc.c: packaging/amalgamate $(BUILD)/libkrc.a
	@mkdir -p $(@D) && $< $@ $(BUILD) $(LIB_SRC)
$(CONFORMANCE_LINKED)/krc.o: $(CONFORMANCE_SINGLE) $(if $(AGAINST),FORCE)
	$(Q)mkdir -p $(@D) && $(CC) -std=c23 -O0 -DNDEBUG -I$(<D) -pthread -c $< -o $@

CONFORMANCE_NEEDS := $(CONFORMANCE_DRIVER) $(CONFORMANCE_PROGRAMS) $(MINIO) $(JUDGES)/installed-s3 $(ARCHIVE) \
                     $(if $(AGAINST),,$(BUILD)/krc $(BUILD)/$(SHARED) $(BUILD)/python/krc/_lists.abi3.so)
CONFORMANCE = $(IN_MEMORY) BUILD=$(CONFORMANCE_BUILD) DRIVER=$(CONFORMANCE_DRIVER) BROKERS=$(BROKERS) \
              LINKED=$(CONFORMANCE_LINKED) LINKINGS='$(CONFORMANCE_LINKINGS)' \
              MINIO=$(MINIO) PYTHONPATH=tests/kafka:tests/s3 $(JUDGES)/bin/python -B \
              tests/conformance/check.py $(ROWS:%='%') --ways='$(WAYS)' $(ONLY)
shared-programs: $(CONFORMANCE_DRIVER)

.PHONY: check-conformance check-conformance-all
check-conformance: $(CONFORMANCE_NEEDS) ## each situation of the conformance table, in some ways to run: SEED=N
	@$(CONFORMANCE) --seed $(or $(SEED),1)
check-conformance-all: $(CONFORMANCE_NEEDS) ## all cells of that table: ROWS=NAME, WAYS=WORDS, LINKINGS=WORDS, AGAINST=BUILD
	@$(CONFORMANCE)
