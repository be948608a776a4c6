# What the scenario "sql" needs: the database drivers, the wheel, and the example that links libpq.

DRIVERS := build/sql
$(DRIVERS)/installed: tests/sql/requirements.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check --only-binary :all: -r $<
	@touch $@
downloads: $(DRIVERS)/installed

LIBPQ_CFLAGS = $(patsubst -I%,-isystem %,$(shell $(PKG) --cflags libpq))
$(BUILD)/examples/member_postgres: examples/member_postgres.c $(wildcard examples/*.h) $(BUILD)/$(SHARED) | java
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) $(LIBPQ_CFLAGS) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc -lpq \
	    -Wl,-rpath,'$(ORIGIN)/..'

check-brokers: $(if $(filter sql,$(or $(SCENARIOS),sql)),wheel $(DRIVERS)/installed $(BUILD)/examples/member_postgres)
