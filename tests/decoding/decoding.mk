# Decoded values of consumers.  fastavro and Google's library for Protobuf are the judges.

# Python itself has no sanitizer, and ASan can only intercept the exceptions of a C++ library that is loaded.
SANITIZED_PYTHON = PYTHONMALLOC=malloc \
    LD_PRELOAD="$$($(CC) -print-file-name=libasan.so) $$($(CC) -print-file-name=libstdc++.so)" \
    ASAN_OPTIONS=$$ASAN_OPTIONS:detect_leaks=0
ifeq ($(VARIANT),asan)
$(addprefix $(BUILD)/,krc examples/json_database tests/fuzz/columns): \
    private ALL_LDFLAGS += -Wl,--push-state,--no-as-needed -lstdc++ -Wl,--pop-state
endif

.PHONY: check-decoding
check-decoding: $(BUILD)/python/krc/_lists.abi3.so $(BUILD)/examples/json_database judges
check-decoding: ## decoded_values() and krc_decode_value, against fastavro: SEEDS=300, VARIANT=asan
	@$(if $(filter asan,$(VARIANT)),$(SANITIZED_PYTHON)) $(PYTEST_FORMATS) tests/decoding $(ONLY)

check-brokers: $(if $(filter registry,$(or $(SCENARIOS),registry)), \
                    judges $(BUILD)/python/krc/_lists.abi3.so $(BROKERS)/apicurio/runner.jar)
