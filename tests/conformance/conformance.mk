# The conformance suite: each situation has one outcome in every way to run.  See README.md.

CONFORMANCE_DRIVER := $(BUILD)/tests/conformance/driver

# It has no rpath, because the suite names the library, which may be that of another build.
$(CONFORMANCE_DRIVER): tests/conformance/driver.c include/krc.h include/krc-admin.h | $(BUILD)/$(SHARED)
	@mkdir -p $(@D)
	$(Q)$(CC) -std=$(C_STD) -Iinclude $(WARN) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc

CONFORMANCE_NEEDS := $(CONFORMANCE_DRIVER) $(MINIO) $(JUDGES)/installed-s3 $(ARCHIVE) \
                     $(if $(AGAINST),,$(BUILD)/krc $(BUILD)/$(SHARED) $(BUILD)/python/krc/_lists.abi3.so)
CONFORMANCE = $(IN_MEMORY) BUILD=$(or $(AGAINST),$(BUILD)) DRIVER=$(CONFORMANCE_DRIVER) BROKERS=$(BROKERS) \
              MINIO=$(MINIO) PYTHONPATH=tests/kafka:tests/s3 $(JUDGES)/bin/python -B \
              tests/conformance/check.py $(ROWS:%='%') --ways='$(WAYS)' $(ONLY)
shared-programs: $(CONFORMANCE_DRIVER)

.PHONY: check-conformance check-conformance-all
check-conformance: $(CONFORMANCE_NEEDS) ## each situation of the conformance table, in some ways to run: SEED=N
	@$(CONFORMANCE) --seed $(or $(SEED),1)
check-conformance-all: $(CONFORMANCE_NEEDS) ## all cells of that table: ROWS=NAME, WAYS=WORDS, AGAINST=BUILD
	@$(CONFORMANCE)
