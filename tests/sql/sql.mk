# What the scenario "sql" needs: the database drivers, MySQL, the wheel, and the example that links libpq.

DRIVERS := build/sql
$(DRIVERS)/installed: tests/sql/requirements.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/$(PIP_INSTALL) --prefer-binary -r $<
	@touch $@

export MYSQLD := build/mysql/bin/mysqld
$(MYSQLD):
	@scripts/setup mysql
downloads: $(BROKERS)/mirror/libs $(DRIVERS)/installed $(MYSQLD)

LIBPQ_CFLAGS = $(patsubst -I%,-isystem %,$(shell $(PKG) --cflags libpq))
$(BUILD)/examples/member_postgres: examples/member_postgres.c $(wildcard examples/*.h examples/saver/*) $(BUILD)/$(SHARED) | java
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) $(LIBPQ_CFLAGS) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc -lpq \
	    -Wl,-rpath,'$(ORIGIN)/..'

# The member in C, for each database.
SAVERS := $(BUILD)/tests/sql/POSTGRES $(BUILD)/tests/sql/SQLITE
$(SAVERS): tests/sql/member.c $(wildcard examples/saver/*) $(BUILD)/$(SHARED) | java
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) $(LIBPQ_CFLAGS) $(ALL_LDFLAGS) -DSAVER_$(@F) $(filter %.c,$^) -o $@ \
	    -fsanitize=address,undefined -fno-sanitize-recover=all -L$(BUILD) -lkrc -lpq -lsqlite3 -Wl,-rpath,$(abspath $(BUILD))

# The program of the saver's guide, for each database.
GUIDES_SAVER := $(BUILD)/tests/sql/service
$(GUIDES_SAVER)-%: docs/consume/service-c.md $(wildcard examples/saver/*) $(BUILD)/$(SHARED)
	@mkdir -p $(@D) && sed -n '/^\*\*`service.c`/,/^```$$/p' $< | sed '1,/^```c$$/d; /^```/d' >$@.c
	$(Q)$(CC) -O2 -Iinclude -Iexamples/saver $(LIBPQ_CFLAGS) $(ALL_LDFLAGS) -DSAVER_$* $@.c examples/saver/saver.c -o $@ \
	    -L$(BUILD) -lkrc $(if $(filter SQLITE,$*),-lsqlite3,-lpq) -Wl,-rpath,$(abspath $(BUILD))
# For the benchmark: the same program saves each value as it is.
$(GUIDES_SAVER)-unchecked: $(GUIDES_SAVER)-SQLITE
	@sed '/saver_decode_value/d; s/saver_string(json)/saver_text(record->value)/' $<.c >$@.c
	$(Q)$(CC) -O2 -Iinclude -Iexamples/saver $(ALL_LDFLAGS) -DSAVER_SQLITE $@.c examples/saver/saver.c -o $@ \
	    -L$(BUILD) -lkrc -lsqlite3 -Wl,-rpath,$(abspath $(BUILD))
bench-sql: $(GUIDES_SAVER)-unchecked

check-brokers: $(if $(filter sql,$(or $(SCENARIOS),sql)),$(SAVERS) $(GUIDES_SAVER)-POSTGRES $(BROKERS)/mirror/libs)

check-brokers: $(if $(filter sql,$(or $(SCENARIOS),sql)),wheel $(DRIVERS)/installed $(MYSQLD) $(BUILD)/examples/member_postgres)

.PHONY: mutants-sql
mutants-sql: $(BUILD)/python/krc/_lists.abi3.so $(TEST_TOOLS)/installed ## the same for the Python of krc.sql
	@PYTHONPATH=$(BUILD)/python PYTHONPYCACHEPREFIX=$(abspath $(BUILD))/pycache PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
	    $(TEST_TOOLS)/bin/python tests/tooling/mutation/python.py
