# Measurements of whole processes, in rotation: minimum, median and ratios.  None can fail a test.

B := $(BUILD)/bench
PEERS := $(BUILD)/peers
BENCH_BIN := $(addprefix $B/,generate wall measure delay wire krc_reader krc_records assign)
WHEEL := confluent-kafka==2.16.2
JARS  := $(BROKERS)/$(NEWEST)/libs

$B/generate: $B/generate.o $(BUILD)/tests/support/build.o $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(CHECK_LIBS) $(LIBS)
$B/wall: $B/wall.o $B/decode.o $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(LIBS) -lssl -lcrypto
$B/krc_reader $B/krc_records $B/assign $B/replay: $B/%: $B/%.o $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(LIBS)
$B/krc_reader-core: $B/krc_reader.o $(BUILD)/libkrc-core.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(CORE_LIBS)
$B/krc-unchecked: $B/no_checksum.o $(CMD_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) -pie -Wl,--wrap=krc_crc64 $^ -o $@ $(LIBS)
$B/measure $B/delay $B/wire: %: %.o
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@

# The other clients.  Each may be missing if its library, its language or the network is.
RDKAFKA = $(CC) -std=c23 -D_GNU_SOURCE -I. -O2 $(WARN) bench/peers/rdkafka.c -pthread
RDKAFKA_NEEDS := bench/peers/rdkafka.c bench/arrival.h bench/checksum.h
$(PEERS)/wheel/$(subst =,-,$(WHEEL)):
	@rm -rf $(PEERS)/wheel
	@python3 -m pip install -q --root-user-action=ignore --no-deps --only-binary :all: \
	    --target $(PEERS)/wheel $(WHEEL)
	@touch $@
$(PEERS)/rdkafka-wheel: $(RDKAFKA_NEEDS) $(PEERS)/wheel/$(subst =,-,$(WHEEL))
	$(Q)$(RDKAFKA) -o $@ $(PEERS)/wheel/*.libs/librdkafka-*.so.1 \
	    -Wl,-rpath,'$$ORIGIN/wheel/confluent_kafka.libs'
$(PEERS)/usual-loop: bench/peers/usual_loop.c $(PEERS)/rdkafka-wheel
	$(Q)$(CC) -std=c23 -D_GNU_SOURCE -I. -O2 $(WARN) $< -pthread -lsqlite3 -o $@ \
	    $(PEERS)/wheel/*.libs/librdkafka-*.so.1 -Wl,-rpath,'$$ORIGIN/wheel/confluent_kafka.libs'
$(PEERS)/rdkafka-sqlite: bench/peers/rdkafka_sqlite.c $(PEERS)/wheel/$(subst =,-,$(WHEEL))
	$(Q)$(CC) -std=c23 -D_GNU_SOURCE -O2 $(WARN) $< -lsqlite3 -o $@ \
	    $(PEERS)/wheel/*.libs/librdkafka-*.so.1 -Wl,-rpath,'$$ORIGIN/wheel/confluent_kafka.libs'
$(PEERS)/franz: $(wildcard bench/peers/franz/*)
	@cd bench/peers/franz && go build -o $(abspath $@)
$(PEERS)/%.class: bench/peers/%.java $(JARS)
	@javac -Xlint:all -Werror -cp '$(JARS)/*' -d $(PEERS) $<

.PHONY: bench-peers
bench-peers: $(addprefix $(PEERS)/,rdkafka-wheel franz JavaReader.class Committer.class)

# BENCH_BEFORE=DIR names the build folder of another commit.  Its library gets today's reader.
BEFORE_READER := $(if $(BENCH_BEFORE),$B/krc_reader-before)
.PHONY: $B/krc_reader-before
$B/krc_reader-before: $B/krc_reader.o
	$(Q)$(CC) $(ALL_LDFLAGS) $< $(BENCH_BEFORE)/libkrc.a -o $@ $(LIBS)

# Each target bench-NAME prints its results.  RESULTS.md has those of the jobs that users compare, which
# are listed here; such a target appends its sections to BENCH_APPEND.  The manual cites the others.
BENCH_PARTS := headlines programs workers size sql bad-records decoding calls habits latency distance tiered connect archives files fields lakes interfaces restore backup waiting
BENCH_OUT = $(if $(BENCH_APPEND),>>$(BENCH_APPEND))
BENCH_PYTHON = BUILD=$(BUILD) BROKERS=$(BROKERS) PYTHONPATH=$(BUILD)/python:$(PEERS)/wheel:tests/kafka \
               PYTHONPYCACHEPREFIX=$(abspath $B)/pycache python3 -B
BENCH_NEEDS = $(BENCH_BIN) $(BUILD)/krc $(PACKAGE)/_lists.abi3.so $(BROKERS)/$(NEWEST)/classes

.PHONY: bench
bench: $(BUILD)/krc $B/measure ## measures bench/RESULTS.md anew, as root; BENCH_PARTS="headlines size" only those
	$(if $(filter file,$(origin BENCH_PARTS)),@scripts/setup bench)
	@failed=; for part in $(BENCH_PARTS); do began=$$(date +%s); rm -f $B/$$part.md; \
	    $(MAKE) -s bench-$$part BENCH_APPEND=$B/$$part.md && \
	        $(BENCH_PYTHON) bench/results.py $B/$$part.md || failed="$$failed $$part"; \
	    echo "bench-$$part: $$(($$(date +%s) - began)) s"; \
	done; test -z "$$failed" || { echo "bench: failed:$$failed" >&2; exit 1; }

# What the headlines need is built once, so that the machine has to be quiet only while they are measured.
READERS_NEED := $(BENCH_NEEDS) $(BEFORE_READER) $(PEERS)/rdkafka-wheel $(PEERS)/franz
LOGS_MADE    := $B/logs.made$(BENCH_RECORDS)
$(LOGS_MADE): $(addprefix bench/,headlines.py builds.py production.py traffic.py generate.c) | $(READERS_NEED)
	@rm -rf $B/logs* && mkdir $B/logs && $(BENCH_PYTHON) bench/headlines.py prepare && touch $@
$B/wheel/bin/krc: $(PACKAGE)/_lists.abi3.so
	+@$(MAKE) -s wheel >&2
	@python3 -m venv --clear $B/wheel && $(@D)/pip install -q --no-index $(WHEELS)/*.whl

# The version of OpenSSL in librdkafka's wheel, without the other libraries of its package.
$B/openssl/libssl.so.3:
	@scripts/setup openssl && mkdir -p $(@D) && cp -L build/openssl/lib/libssl.so.3 build/openssl/lib/libcrypto.so.3 $(@D)

.PHONY: $(addprefix bench-,prepare headlines production distance first latency regressions)
bench-prepare bench-production: $(READERS_NEED) $(LOGS_MADE) $B/openssl/libssl.so.3
bench-prepare: $B/krc_reader-core $B/wheel/bin/krc $(PEERS)/JavaReader.class ## the programs and the data of bench-headlines
	+@$(MAKE) -s static BUILD=build/static >&2
bench-headlines: bench-prepare ## production traffic, full and small batches, the core, the wheel and the static command
	@$(BENCH_PYTHON) bench/headlines.py all $(BENCH_OUT)
bench-production: ## only its production traffic, with the README's table; BENCH_BEFORE=DIR compares two builds
	@$(BENCH_PYTHON) bench/headlines.py production $(BENCH_OUT)
bench-distance: $(READERS_NEED) ## a broker that is 40 ms away, as root
	@$(if $(BENCH_APPEND),env -u BENCH_BEFORE) $(BENCH_PYTHON) bench/distance.py $(BENCH_OUT)

.PHONY: bench-programs
bench-programs: $(BENCH_NEEDS) $(EXAMPLES) $(PEERS)/usual-loop judges ## the manual's programs on single records, beside the usual loop
	@$(if $(BENCH_APPEND),env -u BENCH_BEFORE) BUILD=$(BUILD) BROKERS=$(BROKERS) PYTHONPATH=tests/kafka:tests/formats \
	    $(JUDGES)/bin/python -B bench/programs.py $(BENCH_OUT)

.PHONY: bench-workers
bench-workers: $(EXAMPLES) $(PACKAGE)/_lists.abi3.so brokers ## the manual's pools with slow records: the time to stop, and repeats
	@$(BENCH_PYTHON) bench/workers.py $(BENCH_OUT)

.PHONY: bench-tiered
bench-tiered: $(READERS_NEED) $(PEERS)/JavaReader.class ## remote storage that takes 100 ms for each read
	@$(if $(BENCH_APPEND),env -u BENCH_BEFORE) $(BENCH_PYTHON) bench/remote_storage.py $(BENCH_OUT)

.PHONY: bench-habits
bench-habits: $(BENCH_NEEDS) $(PEERS)/rdkafka-wheel ## programs that sleep or commit often, on krc.confluent and confluent-kafka
	@$(BENCH_PYTHON) bench/habits.py $(BENCH_OUT)

bench-first: $(READERS_NEED) ## round trips until the first record, and of some commands
	@$(BENCH_PYTHON) bench/peers.py first
bench-latency: $(READERS_NEED) $(PEERS)/Committer.class ## the time from a commit to the reader
	@$(BENCH_PYTHON) bench/peers.py latency $(BENCH_OUT)

bench-regressions: $(BENCH_NEEDS) $(BEFORE_READER) ## the change of 20 jobs' times since the build in BENCH_BEFORE=DIR
	$(if $(BENCH_BEFORE),,$(error name the build folder of another commit with BENCH_BEFORE=DIR))
	@$(BENCH_PYTHON) bench/regressions.py

.PHONY: bench-sql
bench-sql: $B/measure $(PACKAGE)/_lists.abi3.so $(BROKERS)/$(NEWEST)/classes $(DRIVERS)/installed \
           $(PEERS)/wheel/$(subst =,-,$(WHEEL))
bench-sql: $B/delay $(PEERS)/rdkafka-sqlite $(addprefix $(BUILD)/tests/sql/service-,POSTGRES SQLITE)
bench-sql: ## krc.sql and the saver in C, beside the usual loops on confluent-kafka and librdkafka
	@PATH="$(abspath $(DRIVERS))/bin:$$PATH" $(BENCH_PYTHON) bench/saving.py $(BENCH_OUT)

.PHONY: bench-bad-records
bench-bad-records: $(PACKAGE)/_lists.abi3.so $(DRIVERS)/installed ## what on_bad costs in krc.sql
	@PATH="$(abspath $(DRIVERS))/bin:$$PATH" $(BENCH_PYTHON) bench/bad_records.py $(BENCH_OUT)

.PHONY: bench-decoding
bench-decoding: $(PACKAGE)/_lists.abi3.so $(BROKERS)/$(NEWEST)/classes $(DRIVERS)/installed judges
bench-decoding: ## Avro, Protobuf and JSON in Python, beside the usual deserializers
	@KRC=$(BUILD)/krc BUILD=$(BUILD) BROKERS=$(BROKERS) \
	    PYTHONPATH=$(BUILD)/python:tests/kafka:tests/formats:$$(echo $(DRIVERS)/lib/*/site-packages) \
	    $(JUDGES)/bin/python -B bench/decoding.py $(BENCH_OUT)

.PHONY: bench-calls
bench-calls: all $B/measure $B/krc_reader $(PEERS)/rdkafka-wheel $(PACKAGE)/_lists.abi3.so $(BROKERS)/$(NEWEST)/classes judges
bench-calls: ## lookups, live traffic and Protobuf, each beside a reference
	@KRC=$(BUILD)/krc BUILD=$(BUILD) BROKERS=$(BROKERS) PYTHONPATH=$(BUILD)/python:tests/kafka:tests/formats \
	    $(JUDGES)/bin/python -B bench/cluster_jobs.py $(BENCH_OUT)

.PHONY: bench-rebalances
bench-rebalances: $B/measure $(BUILD)/krc ## 1,000 and 10,000 partitions of a cluster, also in a group
	@BUILD=$(BUILD) python3 -B bench/rebalances.py $(BENCH_OUT)

.PHONY: bench-growth
bench-growth: $B/measure $B/assign $(BUILD)/krc ## the cost of a partition, from 10 to 100,000; fails if it grows
	@BUILD=$(BUILD) python3 -B bench/growth.py $(BENCH_OUT)

.PHONY: bench-size
bench-size: $(BUILD)/readme/plain $(BUILD)/readme/reader $(BROKERS)/$(NEWEST)/classes ## the code and memory of a plain consumer
	@BUILD=$(BUILD) BROKERS=$(BROKERS) python3 -B bench/size.py $(BENCH_OUT)

.PHONY: bench-compacted
bench-compacted: $B/measure $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes judges ## the memory of krc compare for ten million keys
	@BUILD=$(BUILD) BROKERS=$(BROKERS) $(JUDGES)/bin/python -B bench/compacted.py $(BENCH_OUT)

.PHONY: bench-fields
bench-fields: $B/measure $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes judges ## --where and --columns, beside kcat, jq and DuckDB
	@BUILD=$(BUILD) BROKERS=$(BROKERS) $(JUDGES)/bin/python -B bench/fields.py $(BENCH_OUT)

.PHONY: bench-lakes
bench-lakes: $B/measure $(BUILD)/krc judges ## what --columns, --drop and --partition-by add to Parquet
	@BUILD=$(BUILD) $(JUDGES)/bin/python -B bench/lakes.py $(BENCH_OUT)

.PHONY: bench-interfaces
bench-interfaces: $B/measure $B/replay $(BUILD)/krc $(PACKAGE)/_lists.abi3.so judges ## options for fields, in the command, C and Python
	@BUILD=$(BUILD) PYTHONPATH=$(BUILD)/python PYTHONPYCACHEPREFIX=$(abspath $B)/pycache PYTHONDONTWRITEBYTECODE= \
	    $(JUDGES)/bin/python bench/interfaces.py $(BENCH_OUT)

.PHONY: bench-unread
bench-unread: $B/measure $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes judges ## a migration with ten million unread records
	@BUILD=$(BUILD) BROKERS=$(BROKERS) $(JUDGES)/bin/python -B bench/unread.py $(BENCH_OUT)

.PHONY: bench-archives
bench-archives: all $B/measure $B/generate $(PACKAGE)/_lists.abi3.so judges $(BROKERS)/$(NEWEST)/classes ## Parquet, Arrow, typed values and filters
	@BUILD=$(BUILD) BROKERS=$(BROKERS) python3 -B bench/archives.py $(BENCH_OUT)

.PHONY: bench-files
bench-files: $B/measure $B/generate $(BUILD)/krc $(PACKAGE)/_lists.abi3.so judges $(BROKERS)/$(NEWEST)/classes
bench-files: ## overlapping files, --csv, --tail and other jobs on files, each beside a reference
	@BUILD=$(BUILD) BROKERS=$(BROKERS) PYTHONPATH=$(BUILD)/python:tests/kafka $(JUDGES)/bin/python -B bench/file_jobs.py $(BENCH_OUT)

.PHONY: bench-checksums
bench-checksums: $B/measure $B/generate $B/krc-unchecked $(BUILD)/krc ## what checksums add to a replay's CPU time
	@BUILD=$(BUILD) PYTHONPATH=tests/kafka python3 -B bench/checksums.py $(BENCH_OUT)

.PHONY: bench-restore
bench-restore: $B/measure $B/generate $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes ## restoring a compressed archive, beside kcat -P
	@BUILD=$(BUILD) BROKERS=$(BROKERS) python3 -B bench/restoring.py $(BENCH_OUT)

.PHONY: bench-waiting
bench-waiting: $B/measure $B/generate $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes ## restores, threads, seeks, flushes and growth
	@BUILD=$(BUILD) BROKERS=$(BROKERS) python3 -B bench/waiting.py $(BENCH_OUT)

.PHONY: bench-connect
bench-connect: $B/measure $(BUILD)/krc $(BROKERS)/$(NEWEST)/classes $(BROKERS)/connect/libs ## a replay, beside Kafka Connect's file sink
	@BUILD=$(BUILD) BROKERS=$(BROKERS) PYTHONPATH=tests/kafka python3 -B bench/file_sink.py $(BENCH_OUT)

-include $(wildcard $B/*.d)
