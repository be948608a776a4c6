# The costs in docs/limits.md: tests/limits/README.md.

# These are compiled again, with a call in each basic block.
COUNTED := $(patsubst %.c,$(BUILD)/counted/%.o,$(wildcard records/codec*.c groups/assign*.c) \
    base/pattern.c groups/subscription.c logdir/files.c protocol/wire.c records/legacy.c \
    records/records.c records/snappy_block.c base/json_value.c security/json.c \
    decode/document.c store/committed.c store/committed_read.c)

$(COUNTED): $(BUILD)/counted/%.o: %.c | deps
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) -fsanitize-coverage=trace-pc -c $< -o $@

$(BUILD)/limits: $(BUILD)/tests/limits/limits.o $(BUILD)/tests/support/build.o $(COUNTED) \
                 $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(CHECK_LIBS) $(LIBS) \
	    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup,--wrap=strndup

.PHONY: limits
limits: $(BUILD)/limits ## check what hostile inputs cost: docs/limits.md
	@scripts/tally limits $< "sh tests/limits/named.sh"

-include $(COUNTED:.o=.d) $(BUILD)/tests/limits/limits.d
