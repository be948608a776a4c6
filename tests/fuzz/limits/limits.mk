# The costs in docs/reference/limits.md: tests/fuzz/limits/README.md.

# These are compiled again, with a call in each basic block.
COUNTED := $(patsubst %.c,$(BUILD)/counted/%.o,$(wildcard kafka/records/codec*.c kafka/groups/assign*.c) \
    kafka/groups/subscription.c kafka/logdir/files.c kafka/protocol/wire.c kafka/records/legacy.c \
    kafka/records/records.c kafka/records/snappy_block.c base/json.c \
    tools/admin/committed.c tools/admin/groups/text/committed_read.c)

$(COUNTED): $(BUILD)/counted/%.o: %.c | deps
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) -fsanitize-coverage=trace-pc -c $< -o $@

$(BUILD)/limits: $(BUILD)/tests/fuzz/limits/limits.o $(BUILD)/tests/support/build.o $(COUNTED) \
                 $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(CHECK_LIBS) $(LIBS) \
	    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strdup,--wrap=strndup

.PHONY: limits
limits: $(BUILD)/limits ## check what hostile inputs cost: docs/reference/limits.md
	@scripts/tally limits $< "sh tests/fuzz/limits/named.sh"

-include $(COUNTED:.o=.d) $(BUILD)/tests/fuzz/limits/limits.d
