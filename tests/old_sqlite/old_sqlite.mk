# Tests with SQLite 3.34, the version of RHEL 9.  The programs are those of the usual build, and load
# the old library instead of the system's.  The files that use SQLite are also compiled with its header.

OLD_SQLITE       := build/sqlite-3.34
OLD_SQLITE_TESTS := $(filter $(BUILD)/tests/unit/store/% $(addprefix %/consumer/test_,attach rollback \
                        database_model) %/replay/test_replay,$(UNIT_BIN))

WITH_OLD_SQLITE  := LD_LIBRARY_PATH=$(abspath $(OLD_SQLITE))/alone PATH=$(abspath $(OLD_SQLITE))/bin:\$$PATH

# The directory has only SQLite, so that no other library is replaced.
$(OLD_SQLITE)/alone/libsqlite3.so.0:
	@scripts/setup old-sqlite
	@mkdir -p $(@D) && cp $(OLD_SQLITE)/lib/$(@F) $@

.PHONY: check-old-sqlite
check-old-sqlite: $(OLD_SQLITE)/alone/libsqlite3.so.0 $(OLD_SQLITE_TESTS) $(BUILD)/krc $(EXAMPLES) ## the store's tests with SQLite 3.34
	@scripts/tally -j check-old-sqlite $(OLD_SQLITE_TESTS:%="$(WITH_OLD_SQLITE) %") \
	    "OLD_LIBRARY=$(abspath $(<D)) BUILD=$(BUILD) sh tests/old_sqlite/check.sh" \
	    "$(CC) -std=c23 -D_GNU_SOURCE -Werror -fsyntax-only -I$(OLD_SQLITE)/include -Iinclude -I. -Itools \
	        $(wildcard store/*.c examples/*_database.c) examples/daemon.c tools/output/table_sink.c"
