# What the scenario "sql" needs: the database drivers, MySQL, the wheel, and the example that links libpq.

DRIVERS := build/sql
$(DRIVERS)/installed: tests/sql/requirements.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check --only-binary :all: \
	    --no-binary mysqlclient -r $<
	@touch $@

export MYSQLD := $(abspath build/mysql/bin/mysqld)
$(MYSQLD):
	@scripts/setup mysql
downloads: $(DRIVERS)/installed $(MYSQLD)

LIBPQ_CFLAGS = $(patsubst -I%,-isystem %,$(shell $(PKG) --cflags libpq))
$(BUILD)/examples/member_postgres: examples/member_postgres.c $(wildcard examples/*.h) $(BUILD)/$(SHARED) | java
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) $(LIBPQ_CFLAGS) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc -lpq \
	    -Wl,-rpath,'$(ORIGIN)/..'

check-brokers: $(if $(filter sql,$(or $(SCENARIOS),sql)),wheel $(DRIVERS)/installed $(MYSQLD) $(BUILD)/examples/member_postgres)
