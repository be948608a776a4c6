# The life of a backup in virtual time; README.md has the rules.
LIVES_OBJ := $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/lives/*.c \
             $(patsubst %,tests/support/%.c,broker* coordinator* world build frames)))
LIVES_WRAPPED = pthread_self krc_fd_pool_init $(shell sed -n 's/^WRAP.\([a-z0-9_]*\),.*/\1/p' tests/lives/system.c)
FIRST_LIFE ?= $(call by_part,1,3,1)
LIVES      ?= $(call by_part,2,58,60)
# SQLite allocates and frees many small blocks at once.
LIVES_MALLOC := glibc.malloc.tcache_count=2000:glibc.malloc.trim_threshold=100000000:glibc.malloc.mmap_threshold=30000000

$(BUILD)/lives: $(LIVES_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $(LIVES_WRAPPED:%=-Wl,--wrap=%) $^ -o $@ -lsnappy $(LIBS)

.PHONY: lives
lives: $(BUILD)/lives ## backups, repairs and disasters in a simulated cluster: LIVES=60 FIRST_LIFE=1
	@$(IN_MEMORY) env GLIBC_TUNABLES=$(LIVES_MALLOC) $< $(FIRST_LIFE) $(LIVES)

-include $(LIVES_OBJ:.o=.d)
