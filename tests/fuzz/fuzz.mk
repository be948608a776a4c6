# The fuzz targets: tests/fuzz/README.md.

FUZZ_NAMES   := $(patsubst tests/fuzz/fuzz_%.c,%,$(sort $(wildcard tests/fuzz/fuzz_*.c)))
FUZZ_TARGETS ?= $(FUZZ_NAMES)
FUZZ_SECONDS ?= 60
FUZZ_FOUND   ?= build/fuzz/found
FUZZ_KIND    ?= plain
FUZZ_BUILD   := build/fuzz/$(FUZZ_KIND)

# Tracing comparisons helps libFuzzer to guess numbers, but takes up to three quarters of the time.
# AddressSanitizer takes up to two thirds of the rest.
FUZZ_FLAGS_deep  := -O1
FUZZ_FLAGS_plain := -O2 -fno-sanitize-coverage=trace-cmp,stack-depth,indirect-calls
FUZZ_FLAGS_light := $(FUZZ_FLAGS_plain) -fno-sanitize=address
FUZZ_FLAGS        = $(or $(FUZZ_FLAGS_$(FUZZ_KIND)),$(error FUZZ_KIND is plain, deep or light))

# The functions that a target replaces (WRAP in fuzz.h).
WRAP_columns := krc_http_send
WRAP_command := cmd_run migrate_run migrate_undo krc_read_text
WRAP_config  := krc_nearest_consider
WRAP_decode  := krc_http_send
WRAP_log     := krc_reader_open krc_crc32_powers krc_crc32c_powers
WRAP_scram   := krc_pbkdf2 krc_hmac
WRAP_token   := krc_http_send
WRAP_session := $(addprefix krc_wire_,bool i16 i32 i64 i32_since i64_since uuid string \
                  nullable_string bytes nullable_bytes array nullable_array rows)

$(BUILD)/tests/fuzz/shared.a: $(filter-out %/main.o,$(CMD_OBJ)) \
    $(patsubst %,$(BUILD)/tests/%.o,fuzz/fuzz fuzz/client support/build support/frames)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^

FUZZ_BIN := $(FUZZ_NAMES:%=$(BUILD)/tests/fuzz/%)
$(FUZZ_BIN): $(BUILD)/tests/fuzz/%: $(BUILD)/tests/fuzz/fuzz_%.o $(BUILD)/tests/fuzz/shared.a \
             $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $(WRAP_$*:%=-Wl,--wrap=%) $^ -o $@ \
	    -Wl,--as-needed $(CHECK_LIBS) $(LIBS)

# krc looks for the module beside the program.
$(BUILD)/tests/fuzz/columns: | $(if $(PROTOBUF),$(BUILD)/tests/fuzz/krc-protobuf.so)
$(BUILD)/tests/fuzz/krc-protobuf.so: $(PROTOBUF)
	@mkdir -p $(@D) && ln -sf ../../$(@F) $@

# main is libFuzzer's, or one that only runs a corpus.
ifeq ($(VARIANT),fuzz)
$(FUZZ_BIN): ALL_LDFLAGS += -fsanitize=fuzzer
else
$(FUZZ_BIN): $(BUILD)/tests/fuzz/replay.o
endif

.PHONY: corpora fuzzers fuzz fuzz-minimise
corpora: $(FUZZ_BIN) ## run each fuzz target with its corpus
	@scripts/tally -j corpora \
	    $(foreach name,$(FUZZ_NAMES),"$(BUILD)/tests/fuzz/$(name) tests/fuzz/corpus/$(name)")

fuzzers:
	+@$(MAKE) -s VARIANT=fuzz BUILD=$(FUZZ_BUILD) CC=clang-22 CFLAGS="$(FUZZ_FLAGS)" \
	    CXX=clang++-22 CXXFLAGS="$(FUZZ_FLAGS) -fno-sanitize=vptr,function" \
	    LDFLAGS="$(FUZZ_FLAGS)" $(FUZZ_TARGETS:%=$(FUZZ_BUILD)/tests/fuzz/%)

fuzz: fuzzers ## run libFuzzer, FUZZ_SECONDS=60 for each of FUZZ_TARGETS
	@python3 tests/fuzz/run.py $(FUZZ_KIND) $(FUZZ_SECONDS) $(FUZZ_FOUND) $(FUZZ_TARGETS)

fuzz-minimise: fuzzers ## merge what make fuzz has found into the corpora, and minimise them
	@python3 tests/fuzz/minimise.py $(FUZZ_BUILD) $(FUZZ_FOUND) $(FUZZ_TARGETS)

-include $(wildcard $(BUILD)/tests/fuzz/*.d)
