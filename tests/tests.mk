# The tests: tests/README.md.

CHECK_CFLAGS := $(shell $(PKG) --cflags check 2>/dev/null)
CHECK_LIBS   := $(shell $(PKG) --libs check openssl 2>/dev/null) -lsnappy

# pytest, mypy, and what the tests of the package import.
TEST_TOOLS := build/test-tools
PYTEST     := $(TEST_TOOLS)/bin/pytest
$(TEST_TOOLS)/installed: tests/requirements.txt
	@python3 -m venv $(@D) && $(@D)/bin/$(PIP_INSTALL) --only-binary :all: -r $<
	@touch $@

# Up to gcc 13, LeakSanitizer guesses the bounds of a loaded library's thread-local memory, and crashes at
# some addresses.  Without the guess, it still finds that memory, because the loader has allocated it.
export LSAN_OPTIONS ?= intercept_tls_get_addr=0

UNIT_SRC    := $(sort $(wildcard tests/unit/*/test_*.c tests/unit/*/*/test_*.c \
                                 tests/unit/*/*/*/test_*.c tests/fault/test_*.c))
UNIT_BIN    := $(UNIT_SRC:%.c=$(BUILD)/%)
SUPPORT_OBJ := $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/support/*.c))
EXAMPLE_SRC := $(filter-out $(if $(FOR_LINUX),,examples/daemon.c) %_postgres.c,$(sort $(wildcard examples/*.c)))
EXAMPLES    := $(EXAMPLE_SRC:%.c=$(BUILD)/%) $(BUILD)/examples/raii

$(BUILD)/tests/%.o: ALL_CFLAGS += $(CHECK_CFLAGS)
# Optimising the tests' own code takes longer than running it.
$(UNIT_BIN:=.o): ALL_CFLAGS += -O0 -U_FORTIFY_SOURCE $(UNIT_CFLAGS)
# gold links them in a third of the time.  Another compiler may build for a system that it does not know.
ifeq ($(CC) $(origin UNIT_LDFLAGS),cc undefined)
UNIT_LDFLAGS := $(if $(shell command -v ld.gold),-fuse-ld=gold)
endif
$(UNIT_BIN): ALL_LDFLAGS += $(UNIT_LDFLAGS)
# The functions that a test replaces: tests/support/fake.h.
fakes_of = $$(sed -n 's/^FAKE[^,]*, \([a-z_]*\),.*/-Wl,--wrap=\1/p' $1)
$(UNIT_BIN): $(BUILD)/tests/%: $(BUILD)/tests/%.o $(BUILD)/tests/support.a $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $(call fakes_of,tests/$*.c) $(filter %.o,$^) $(filter %.a,$^) -o $@ $(CHECK_LIBS) $(LIBS)

# An archive, so that a test links only what it uses.
$(BUILD)/tests/support.a: $(SUPPORT_OBJ)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^

$(UNIT_BIN): ALL_LDFLAGS += $(if $(MARK_POINTS),,-Xlinker --wrap=_mark_point)

$(BUILD)/tests/unit/cmd/test_times: $(BUILD)/cmd/common/times.o
$(BUILD)/tests/unit/cmd/test_views: $(BUILD)/cmd/views/snapshot.o $(BUILD)/cmd/views/past.o

# The saver's parts, compiled one by one for SQLite.
SAVER_SRC := $(wildcard examples/saver_src/*.c)
$(BUILD)/examples/saver_src/%.o: ALL_CFLAGS += -DSAVER_SQLITE
$(BUILD)/tests/unit/examples/saver_src/test_saver: $(SAVER_SRC:%.c=$(BUILD)/%.o)
-include $(SAVER_SRC:%.c=$(BUILD)/%.d) $(wildcard $(BUILD)/examples/*.d)

# Makes allocations fail.
$(BUILD)/tests/fault/test_alloc: ALL_LDFLAGS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc \
                                                -Wl,--wrap=strdup,--wrap=strndup

# The same with tests/support/no_memory.h, and in the compression libraries.
NO_MEMORY := %/txnfilter/test_markers %/txnfilter/test_lookahead %/records/test_finder %/records/test_memory \
             %/consumer/test_merge %/output/test_conditions
$(NO_MEMORY): ALL_LDFLAGS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
%/records/test_memory: ALL_LDFLAGS += -Wl,--wrap=ZSTD_createDCtx,--wrap=ZSTD_createCCtx \
    -Wl,--wrap=ZSTD_compressCCtx,--wrap=LZ4F_createDecompressionContext,--wrap=deflateInit2_ \
    -Wl,--wrap=LZ4F_decompress,--wrap=inflate,--wrap=deflate,--wrap=isal_deflate

%/store/test_sqlite_version: ALL_LDFLAGS += -Wl,--wrap=sqlite3_libversion_number

# Selects a format and a target of its own.
%/archive/test_storage: ALL_LDFLAGS += -Wl,--wrap=krc_next_entry
%/replay/test_new_outputs: ALL_LDFLAGS += -Wl,--wrap=krc_output_kind_of

# Moves the client's clock.
%/replay/group/test_member: private ALL_LDFLAGS += -Wl,--wrap=uv_hrtime

# Counts the bytes that memmove moves.
$(BUILD)/tests/unit/kafka/cluster/test_scale $(BUILD)/tests/unit/admin/test_committed: \
    ALL_LDFLAGS += -Wl,--wrap=memmove

include tests/parts.mk

.PHONY: unit
UNIT := $(call in_part,$(UNIT_BIN))
WAITS := %/fault/test_alloc %/replay/group/test_member # the longest start first
unit: $(UNIT) ## all unit tests
	@scripts/tally -j unit $(filter $(WAITS),$(UNIT)) $(filter-out $(WAITS),$(UNIT))

.PHONY: check-fast
check-fast: ## what a change breaks most often, within a minute
	+@scripts/tally -j "" $(patsubst %,"$(MAKE) --no-print-directory %",layers documented header model) \
	    "$(MAKE) --no-print-directory unit PART=quick"

# What runs on several threads: --jobs, asynchronous commits, and the metrics' server.
THREADED_NAMES := %/test_workers %/test_unpacker %/test_committer %/test_replay %/test_follow \
                  %/test_live %/test_closing %/test_embedded %/test_stats %/backup/test_archives \
                  %/backup/test_points %/test_between_polls %/test_commit_model %/test_store_commits \
                  %/test_turns %/test_storage %/test_finished %/test_slow %/test_progress %/replay/group/test_member
THREADED := $(filter $(THREADED_NAMES),$(UNIT_BIN))

.PHONY: check-threads threaded threaded-programs
check-threads: ## the tests with several threads, under ThreadSanitizer
	+@$(MAKE) --no-print-directory threaded threaded-s3 VARIANT=tsan
threaded-programs: $(THREADED) $(BUILD)/krc $(BUILD)/bench/generate $(BUILD)/tests/fault/shim.so
threaded: threaded-programs $(TEST_TOOLS)/installed
	$(foreach name,$(THREADED_NAMES),$(if $(filter $(name),$(UNIT_BIN)),,$(error no test matches $(name))))
	@$(FAULT_RUN) $(IN_MEMORY) TSAN_OPTIONS=die_after_fork=0:suppressions=$(CURDIR)/tests/support/tsan.supp \
	    scripts/tally -j threads "RECORDS=24000 sh tests/fault/sharing.sh" "sh tests/cli/replay.sh" \
	    "sh tests/cli/metrics.sh" "sh tests/cli/verify.sh" $(THREADED)

# A broker that sends invalid responses.
HOSTILE := $(BUILD)/tests/cli/hostile
$(HOSTILE): $(HOSTILE).o $(SUPPORT_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(CHECK_LIBS) $(LIBS)

# For tests/cli/growth.sh.
ASSIGN      := $(BUILD)/bench/assign
COMPARISONS := $(BUILD)/tests/cli/comparisons.so
$(COMPARISONS): tests/cli/comparisons.c
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -fPIC -O2 $(WARN) -shared $< -o $@

COMMAND_BIN := $(BUILD)/krc $(HOSTILE) $(ASSIGN) $(COMPARISONS) $(BUILD)/tests/fault/cluster
COMMAND_ENV := KRC=$(BUILD)/krc HOSTILE=$(HOSTILE) ASSIGN=$(ASSIGN) COMPARISONS=$(COMPARISONS) \
               CLUSTER=$(BUILD)/tests/fault/cluster

include tests/modules.mk

.PHONY: command
command: $(COMMAND_BIN) $(TEST_TOOLS)/installed ## the tests of the command: tests/cli/*.sh
	@$(COMMAND_ENV) scripts/tally -j command \
	    $(patsubst %,"sh %",$(call in_part,$(filter-out tests/cli/stop.sh,$(sort $(wildcard tests/cli/*.sh))))) \
	    $(if $(call in_part,tests/cli/stop.sh),-- "sh tests/cli/stop.sh")

.PHONY: check-prometheus
check-prometheus: $(BUILD)/krc ## let promtool check the metrics, the alert rules and the dashboard
	@KRC=$< sh tests/cli/metrics/prometheus.sh

.PHONY: tooling
tooling: all $(EXAMPLES) $(COMMAND_BIN) ## the tests of scripts/ and make install
	+@HOSTILE=$(HOSTILE) BUILD=$(BUILD) TEST_CFLAGS="$(CFLAGS_$(VARIANT))" scripts/tally tooling $(patsubst %,"sh %",$(sort $(wildcard tests/tooling/*.sh)))

# ---- The state machine ---------------------------------------------------------------------------

MODEL_SRC := $(wildcard tests/models/offsets/*.c offsets/*.c)
MODEL_OBJ := $(MODEL_SRC:%.c=$(BUILD)/model.d/%.o)

# With room for two epochs only, so that some have to be merged.
$(MODEL_OBJ): $(BUILD)/model.d/%.o: %.c | deps
	@mkdir -p $(@D)
	$(Q)$(CC) $(ALL_CFLAGS) -DKRC_EPOCHS_MAX=2 -c $< -o $@

$(BUILD)/model: $(MODEL_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(LIBS)

.PHONY: model
model: $(BUILD)/model ## visits every state of the offset-tracking machine
	@$<

.PHONY: model-full
model-full: model ## also lets SPIN check models of a replay with crashes, and of a group of replays
	@sh tests/models/spin/check.sh

# ---- Simulation ----------------------------------------------------------------------------------

SIMULATION_OBJ := $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/simulation/*.c \
                  $(patsubst %,tests/support/%.c,broker* coordinator* world build frames)))
FIRST_SEED ?= $(call by_part,1,51,1)
SEEDS      ?= $(call by_part,50,1200,1250)

$(BUILD)/simulate: $(SIMULATION_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ -lsnappy $(LIBS)

.PHONY: simulate
simulate: $(BUILD)/simulate ## readers and restores in a simulated cluster with faults: SEEDS=1250 FIRST_SEED=1
	@$(IN_MEMORY) $< $(FIRST_SEED) $(SEEDS)

-include $(SIMULATION_OBJ:.o=.d)

# ---- Generated pages, public header --------------------------------------------------------------

GENERATED := $(patsubst %,docs/reference/%.md,findings gaps commits properties options metrics krc krc-admin krc-bindings) \
             $(addprefix docs/reference/,krc krc-admin krc-bindings commands) \
             $(if $(filter release,$(VARIANT)),docs/reference/python) \
             docs/internals/states.md examples/saver/saver.c
GENERATOR := $(BUILD)/docs/generate
.SECONDARY: $(patsubst %.c,$(BUILD)/%.o,$(wildcard docs/generate/*.c))
-include $(wildcard $(GENERATOR)/*.d)

$(GENERATOR)/%.md: $(GENERATOR)/%.o $(BUILD)/libkrc.a
	@$(CC) $(ALL_LDFLAGS) $^ -o $(GENERATOR)/$* $(LIBS)
	@$(GENERATOR)/$* > $@

REFERENCE := $(BUILD)/docs/reference
C_REFERENCE := $(patsubst include/%.h,$(REFERENCE)/%,$(wildcard include/*.h))
$(C_REFERENCE:=.md): $(REFERENCE)/%.md: include/%.h $(wildcard include/*.h consumer/config/*_list.h) \
                                        docs/generate/headers.py docs/generate/comments.py
	@rm -rf $(REFERENCE)/$* && $(CLANG_PYTHON) -B docs/generate/headers.py $< $(REFERENCE)
$(C_REFERENCE): %: %.md ;

$(patsubst %,$(REFERENCE)/%.md,findings gaps properties options metrics): $(REFERENCE)/%: $(GENERATOR)/%
	@mkdir -p $(@D) && cp $< $@

# Only the lines between two comments are generated.
$(REFERENCE)/commits.md: $(GENERATOR)/commits.md docs/reference/commits.md
	@mkdir -p $(@D) && sed -e '/<!-- tables -->/r $<' -e '/<!-- tables -->/,/<!-- end -->/{/<!--/!d}' $(word 2,$^) > $@

# Each machine's page becomes a section.
$(BUILD)/docs/internals/states.md: $(GENERATOR)/offsets.md $(GENERATOR)/groups.md
	@mkdir -p $(@D) && awk 'BEGIN { print "# State tables" } FNR == 1 { print "" } { sub(/^#/, "##"); print }' $^ > $@

$(BUILD)/examples/saver/saver.c: packaging/amalgamate-saver $(wildcard examples/saver_src/*)
	@mkdir -p $(@D) && $< > $@

$(GENERATOR)/commands: $(GENERATOR)/commands.o $(filter-out %/main.o,$(CMD_OBJ)) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(LIBS)
$(REFERENCE)/commands: $(GENERATOR)/commands
	@rm -rf $@ && mkdir -p $@ && $< $@ || { rm -r $@; false; }
$(REFERENCE)/python: docs/generate/package.py $(wildcard include/*.h) $(BUILD)/python/krc/_lists.abi3.so
	@rm -rf $@ && mkdir -p $@ && PYTHONPATH=$(BUILD)/python python3 -B $< $@ || { rm -r $@; false; }

.PHONY: docs
docs: $(GENERATED:%=$(BUILD)/%) ## write the generated pages
	@for page in $(GENERATED); do rm -rf $$page && cp -r $(BUILD)/$$page $$page; done

.PHONY: documented
documented: $(GENERATED:%=$(BUILD)/%) ## check that the generated pages match the code
	@scripts/tally documented $(foreach page,$(GENERATED),"diff -rq $(BUILD)/$(page) $(page) || \
	    { echo '$(page) is not what the code says: make docs'; exit 1; }") \
	    $(foreach module,$(BINDINGS),"diff -q $(BUILD)/bindings/$(notdir $(module)) $(module) || \
	    { echo '$(module) is not what the headers say: make docs'; exit 1; }")

SITE_TOOLS := build/site-tools
$(SITE_TOOLS)/installed: docs/site/requirements.txt
	@python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check -r $<
	@touch $@

.PHONY: site
site: $(SITE_TOOLS)/installed ## the manual as a web site, in build/site/; a broken link fails it
	@rm -rf build/site build/site-source && python3 -B docs/site/collect.py build/site-source
	@$(SITE_TOOLS)/bin/python -B -m sphinx -q -W -c docs/site -d build/site-source/.cache \
	    -D html_title='krc $(VERSION)' build/site-source build/site
	@! grep -rE --include='*.html' --include='*.css' -l '(src=|<link [^>]*href=|url\()"?(https?:)?//' build/site || \
	    { echo 'site: these files load something from another host' >&2; false; }
	@echo 'site: open build/site/index.html'

.PHONY: check-site
check-site: site ## try searches, and look for clipped tables and programs, in Chromium
	@python3 -B tests/tooling/site/check.py build/site

HEADER_FLAGS := -Wall -Wextra -Wpedantic -Werror -Iinclude -fsyntax-only

.PHONY: header
header: ## compile each public header as C11 and C++17, which are the oldest standards for programs
	@scripts/tally header $(foreach h,$(notdir $(wildcard include/*.h)), \
	    $(foreach cc,gcc clang,"$(cc) -std=c11 $(HEADER_FLAGS) -x c include/$(h)") \
	    $(foreach cxx,g++ clang++,"$(cxx) -std=c++17 $(HEADER_FLAGS) -x c++ include/$(h)"))

.PHONY: hardening
hardening: all ## check the protections of a release build
	@scripts/tally hardening $(foreach file,krc libkrc.so libkrc.a,"scripts/hardening $(BUILD)/$(file)")

# A consumer that only polls, and README.md's program, linked statically.  The first reads $BROKERS.
$(BUILD)/readme/reader.c: README.md
	@mkdir -p $(@D)
	@sed -n '/^```c$$/,/^```$$/p' $< | sed '/^```/d' >$@
$(BUILD)/readme/plain: tests/tooling/plain_consumer.c $(BUILD)/libkrc.a
$(BUILD)/readme/reader: $(BUILD)/readme/reader.c $(BUILD)/libkrc.a
$(BUILD)/readme/plain $(BUILD)/readme/reader:
	@mkdir -p $(@D)
	$(Q)$(CC) -O2 $(LDFLAGS) -DKRC_WITHOUT_ARCHIVES -include stdlib.h -Iinclude $^ -o $@ $(LIBS) $(WITH_ARCHIVES)

.PHONY: footprint
footprint: $(BUILD)/readme/plain ## check that a plain consumer links no code of tools
	@tests/tooling/footprint $(BUILD) $(LIB_OBJ)

.PHONY: check-size
check-size: $(BUILD)/readme/plain $(BUILD)/readme/reader core ## check the size of a plain consumer, and the sizes on the design page
	@tests/tooling/size $(BUILD)

$(BUILD)/examples/raii.o: examples/raii.cc
	@mkdir -p $(@D)
	$(Q)$(CXX) -std=c++17 -Wall -Wextra -Werror -Iinclude $(CFLAGS_$(VARIANT)) -c $< -o $@
$(BUILD)/examples/raii: CC := $(CXX)
$(EXAMPLES): $(BUILD)/examples/%: $(BUILD)/examples/%.o $(BUILD)/$(SHARED)
	$(Q)$(CC) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc -Wl,-rpath,'$(ORIGIN)/..' \
	    $(if $(findstring embedded,$@),$(shell $(PKG) --libs libuv)) \
	    $(if $(filter %_database %/daemon,$@),$(shell $(PKG) --libs sqlite3))

.PHONY: examples
examples: $(EXAMPLES) $(HOSTILE) ## build the examples, and run them with a real log
	@EXAMPLES=$(BUILD)/examples HOSTILE=$(HOSTILE) scripts/tally examples "sh tests/tooling/examples/check.sh"

# ---- Fuzzing -------------------------------------------------------------------------------------

include tests/fuzz/fuzz.mk
include tests/fuzz/limits/limits.mk
include tests/tooling/mutation/mutation.mk

.PHONY: test-programs
test-programs: $(UNIT_BIN) $(COMMAND_BIN) $(FUZZ_BIN) ## only build what make unit, command and corpora run

# ---- Real brokers --------------------------------------------------------------------------------

BROKERS := build/brokers
NEWEST  := 4.3.1
LATEST  := 4.4.0
CLIENT  := 3.9.1
OLDER   := 0.11.0.3 1.1.1 2.8.2
QUICK_JVM  := -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC
BROKER_RUN := BROKERS=$(BROKERS) KRC=$(BUILD)/krc python3 -B tests/kafka/check.py

.PHONY: java
java:
	@scripts/setup brokers

# Two runs of Maven must not write to its repository at once.
.PRECIOUS: $(BROKERS)/%/libs
$(BROKERS)/%/libs: tests/kafka/poms/%.xml | java
	@rm -rf $@
	@mkdir -p $(@D) && flock tests/kafka/poms mvn -q -B -f $< dependency:copy-dependencies -DoutputDirectory=$(abspath $@)
	@touch $@

$(BROKERS)/%/classes: $(BROKERS)/%/libs $(wildcard tests/kafka/java/*.java)
	@rm -rf $@
	@javac $(QUICK_JVM) -Xlint:all -Werror -cp '$</*' -d $@ tests/kafka/java/*.java

$(BROKERS)/streams/classes: $(BROKERS)/streams/libs tests/kafka/applications/Payments.java
	@rm -rf $@
	@javac $(QUICK_JVM) -Xlint:all -Werror -cp '$</*' -d $@ $(lastword $^)

$(BROKERS)/parquet-avro/classes: $(BROKERS)/parquet-avro/libs tests/kafka/applications/AvroToParquet.java
	@rm -rf $@
	@javac $(QUICK_JVM) -proc:none -cp '$</*' -d $@ $(lastword $^)

$(BROKERS)/lag/agent.jar: $(BROKERS)/lag/libs tests/kafka/lag/Lag.java tests/kafka/lag/manifest
	@javac $(QUICK_JVM) -Xlint:all -Werror -cp '$</*' -d $(@D) tests/kafka/lag/Lag.java
	@jar cfm $@ tests/kafka/lag/manifest -C $(@D) Lag.class
brokers check-s3: $(if $(LAG_MS),$(BROKERS)/lag/agent.jar)

ARCHIVE := $(BROKERS)/$(NEWEST)/classes.jsa
$(ARCHIVE): $(BROKERS)/$(NEWEST)/libs | $(BROKERS)/$(NEWEST)/classes
	@rm -f $@
	@LAG_MS= BROKERS=$(BROKERS) python3 -B tests/kafka/archive.py $@.$$$$ && mv -f $@.$$$$ $@

$(BROKERS)/kfake: $(wildcard tests/kafka/kfake/*) | java
	@command -v go >/dev/null || { echo "kfake needs Go 1.27 or later" >&2; exit 1; }
	@cd tests/kafka/kfake && go build -o $(abspath $@)

.PHONY: brokers check-brokers
brokers: judges $(ARCHIVE) $(BROKERS)/avro/libs
check-brokers: brokers $(BUILD)/krc $(PROTOBUF) $(EXAMPLES) ## with Kafka's broker, clients and tools: SCENARIOS=NAME
	@$(BROKER_RUN) $(SCENARIOS)

check-brokers: $(if $(filter service reading migrate confluent sound jobs truncations,$(or $(SCENARIOS),service)),$(BUILD)/python/krc/_lists.abi3.so)

check-brokers: $(if $(filter drill,$(or $(SCENARIOS),drill)),$(BROKERS)/streams/classes)

# They need different versions of confluent-kafka.
FRAMEWORKS := build/arroyo/installed build/quixstreams/installed build/unchanged/installed
$(FRAMEWORKS): build/%/installed: tests/kafka/frameworks/requirements-%.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/$(PIP_INSTALL) --only-binary :all: -r $<
	@touch $@
check-brokers: $(if $(filter frameworks,$(or $(SCENARIOS),frameworks)),$(FRAMEWORKS) $(BUILD)/python/krc/_lists.abi3.so)

.PHONY: pictures
pictures: $(BUILD)/krc $(ARCHIVE) ## make docs/pictures/ with a real broker and a browser
	@scripts/setup pictures
	@BROKERS=$(BROKERS) KRC=$(BUILD)/krc scripts/pictures

# The newest clients do not support brokers before 2.1.
.PHONY: check-versions
check-versions: $(BROKERS)/$(CLIENT)/classes $(BROKERS)/$(NEWEST)/classes $(BROKERS)/kfake
check-versions: $(BROKERS)/$(LATEST)/classes
check-versions: $(BUILD)/krc $(OLDER:%=$(BROKERS)/%/libs) ## test with Kafka 0.11 to 4.4, and with kfake
	@$(BROKER_RUN) versions restore-settings
check-brokers: $(if $(filter restore-settings,$(SCENARIOS)),$(BROKERS)/$(CLIENT)/classes)

.PHONY: check-mirror
check-mirror: judges $(BUILD)/krc $(ARCHIVE) $(BROKERS)/mirror/libs ## migrate groups to copies by MirrorMaker 2
	@$(BROKER_RUN) mirror rolling cutover mature
check-brokers: $(if $(filter cutover mature rolling,$(SCENARIOS)),$(BROKERS)/mirror/libs)

include tests/old_sqlite/old_sqlite.mk
include tests/formats/formats.mk
include tests/decoding/decoding.mk
include tests/confluent/confluent.mk
include tests/sql/sql.mk

TRANSLATE_NEEDS := $(SPARK)/installed $(patsubst %,$(BROKERS)/%/libs,mirror connect spark)
RESUMED_NEEDS   := $(patsubst %,$(BROKERS)/%/libs,flink parallel)
.PHONY: check-translate
check-translate: $(BUILD)/krc $(ARCHIVE) $(TRANSLATE_NEEDS) $(RESUMED_NEEDS) ## resume Spark, Connect, Flink and Parallel Consumer in copies
	@$(BROKER_RUN) translate resumed
check-brokers: $(if $(filter resumed,$(SCENARIOS)),$(RESUMED_NEEDS))
check-brokers: $(if $(filter translate,$(SCENARIOS)),$(TRANSLATE_NEEDS))
check-brokers: $(if $(filter takeover,$(SCENARIOS)),$(SPARK)/installed $(BROKERS)/connect/libs $(BROKERS)/parquet-avro/classes)

# ---- Other machines ------------------------------------------------------------------------------

MACHINES ?= s390x armhf arm64 i386 musl macos freebsd

.PHONY: check-arch objects portable
check-arch: ## build for other processors and systems, and test under qemu: MACHINES="s390x musl"
	@scripts/setup && scripts/setup arch
	+@scripts/tally check-arch $(MACHINES:%="sh tests/tooling/arch/check.sh %")

objects: $(LIB_OBJ) $(CMD_OBJ)

# The tests that need no other program of the same machine.
PORTABLE_COMMANDS := read verify txns migrate
PORTABLE_CORPORA  := $(filter-out command,$(FUZZ_NAMES)) # it assigns to stdout, which musl forbids
portable: $(UNIT) $(BUILD)/krc $(PORTABLE_CORPORA:%=$(BUILD)/tests/fuzz/%)
	@printf '#!/bin/sh\nexec $(EMULATOR) "$(abspath $(BUILD)/krc)" "$$@"\n' > $(BUILD)/run-krc
	@chmod +x $(BUILD)/run-krc
	@KRC=$(BUILD)/run-krc scripts/tally -j $(notdir $(BUILD)) $(UNIT:%="$(EMULATOR) %") \
	    $(PORTABLE_COMMANDS:%="sh tests/cli/%.sh") \
	    $(foreach name,$(PORTABLE_CORPORA),"$(EMULATOR) $(BUILD)/tests/fuzz/$(name) tests/fuzz/corpus/$(name)")

# ---- A fresh machine -----------------------------------------------------------------------------

.PHONY: check-fresh
check-fresh: ## run README.md's commands in new roots of Debian 12, 13 and testing; as root: RELEASES=trixie
	@scripts/check-fresh $(RELEASES)

.PHONY: check-static check-cmake
check-static: static $(ARCHIVE) ## the static command in an empty root, also with a real broker; as root
	@KRC=build/static/krc BROKERS=$(BROKERS) scripts/tally check-static \
	    "sh tests/tooling/install/static.sh" "python3 -B tests/kafka/check.py static"
check-cmake: ## build the last commit in another project, with CMake's FetchContent
	@scripts/tally check-cmake "sh tests/tooling/install/cmake.sh"

include tests/slow.mk

.PHONY: check-minimal
check-minimal: ## the unit tests of a build without ISA-L, libcurl and Kerberos, and with OpenSSL and PCRE2 linked
	+@$(MAKE) --no-print-directory unit WITHOUT_ISAL=1 WITHOUT_CURL=1 WITHOUT_KERBEROS=1 LINK_OPENSSL=1 LINK_PCRE2=1 BUILD=build/plain

# CI runs the other unit tests with the sanitizers.
SLOW_WITH_ASAN := $(addprefix build/asan/tests/unit/,admin/migrate/test_random kafka/cluster/test_backoff)

.PHONY: check-sanitized
check-sanitized: ## the command, formats, the simulation and real brokers, with ASan and UBSan
	+@scripts/tally check-sanitized \
	    $(patsubst %,"$(MAKE) --no-print-directory VARIANT=asan %",all command) \
	    "$(MAKE) --no-print-directory VARIANT=asan unit PART= UNIT='$(SLOW_WITH_ASAN)'" \
	    "$(MAKE) --no-print-directory check-formats WRITER=build/asan/krc" \
	    "$(MAKE) --no-print-directory VARIANT=asan simulate SEEDS=200 FIRST_SEED=1001" \
	    "$(MAKE) --no-print-directory VARIANT=asan check-brokers SCENARIOS='online secure offsets'"

.PHONY: check-reproducible
check-reproducible: ## build in two folders, and compare what is installed
	+@scripts/check-reproducible

# ---- Faults --------------------------------------------------------------------------------------

FAULT_RUN := KRC=$(BUILD)/krc SHIM=$(BUILD)/tests/fault/shim.so GENERATE=$(BUILD)/bench/generate \
             POWERCUT=$(BUILD)/tests/fault/powercut CLUSTER=$(BUILD)/tests/fault/cluster \
             ASAN_OPTIONS=verify_asan_link_order=0
FAULT_DEPS := $(BUILD)/krc $(BUILD)/tests/fault/shim.so $(BUILD)/tests/fault/powercut \
              $(BUILD)/tests/fault/cluster $(BUILD)/bench/generate
# Power cuts are simulated from a trace, so no real disk is needed.
IN_MEMORY := $(if $(wildcard /dev/shm/.),TMPDIR=/dev/shm)

$(BUILD)/tests/fault/shim.so: $(wildcard tests/fault/shim/*)
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -D_GNU_SOURCE -fPIC -O2 $(WARN) -U_FORTIFY_SOURCE -ftls-model=initial-exec \
	    -shared $(filter %.c,$^) -o $@ -pthread $(shell $(PKG) --cflags --libs sqlite3)
$(BUILD)/tests/fault/cluster: $(BUILD)/tests/fault/cluster.o $(SUPPORT_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--wrap=_mark_point,--wrap=_ck_assert_failed $^ -o $@ \
	    $(CHECK_LIBS) $(LIBS)
$(BUILD)/tests/fault/powercut: tests/fault/powercut.c
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -D_GNU_SOURCE -O2 $(WARN) $< -o $@

.PHONY: faults
faults: $(FAULT_DEPS) ## a sample of failing calls, signals and power cuts
	@$(FAULT_RUN) scripts/tally faults \
	    "$(IN_MEMORY) python3 -B tests/fault/faults.py --sample 2" \
	    "python3 -B tests/fault/orphans.py" \
	    "$(IN_MEMORY) sh tests/fault/limits.sh" \
	    "$(IN_MEMORY) sh tests/fault/sharing.sh" \
	    "$(IN_MEMORY) sh tests/fault/reading.sh" \
	    "$(IN_MEMORY) sh tests/fault/translate.sh" \
	    "KILLS=16 RECORDS=200000 sh tests/fault/kill.sh"

.PHONY: faults-full
faults-full: $(FAULT_DEPS) ## every fault at every call, with a table; ONLY='-c COMMAND -f FAULT'
	@$(FAULT_RUN) $(IN_MEMORY) python3 -B tests/fault/faults.py $(ONLY)

.PHONY: soak
soak: judges $(ARCHIVE)
soak: $(FAULT_DEPS) ## the same, 200 kills in 200 MB, and the ledger: MINUTES=30, SEED, SAMPLE
	@$(FAULT_RUN) scripts/tally soak \
	    "MINUTES=$(or $(MINUTES),30) $(BROKER_RUN) ledger" \
	    "$(IN_MEMORY) python3 -B tests/fault/faults.py $(if $(SAMPLE),--sample $(SAMPLE) --seed=$(SEED))" \
	    "$(IN_MEMORY) sh tests/fault/limits.sh" \
	    "KILLS=200 RECORDS=2000000 sh tests/fault/kill.sh"

# ---- Coverage ------------------------------------------------------------------------------------

include tests/tooling/coverage/coverage.mk

# ---- valgrind ------------------------------------------------------------------------------------

.PHONY: valgrind
valgrind: $(UNIT_BIN) ## run the unit tests under valgrind
	@for t in $(UNIT_BIN); do CK_TIMEOUT_MULTIPLIER=60 valgrind -q --leak-check=full \
	    --errors-for-leak-kinds=definite --error-exitcode=9 $$t || exit 1; done

-include $(UNIT_SRC:%.c=$(BUILD)/%.d) $(SUPPORT_OBJ:.o=.d) $(MODEL_OBJ:.o=.d) $(HOSTILE:=.d) \
         $(BUILD)/tests/fault/cluster.d
