# krc: libkrc and the command krc.
#
#   make                 build/release/krc, libkrc.a, libkrc.so
#   make core            only the consumer: build/release/libkrc-core.a
#   make check           the quick tests; VARIANT=release|asan|ubsan|tsan|cov
#   make help            what else is used often
#
# V=1 shows the commands; WERROR=1 makes warnings errors, as .ci/run does.

ifneq ($(filter 3.% 4.0 4.1,$(MAKE_VERSION)),)
$(error krc needs GNU make 4.2 or later; on macOS, run "brew install make" and then use gmake)
endif

# Without the built-in rules, make starts in a quarter of the time.
.SUFFIXES:
%:: %,v
%:: RCS/%,v
%:: RCS/%
%:: s.%
%:: SCCS/s.%

Q := $(if $(V),,@)
VARIANT ?= release
CC      ?= cc
BUILD   := build/$(VARIANT)
include scripts/options.mk
include scripts/target.mk
# The standard of the core, which programs embed, so it is also valid with C_STD=c11.  All else is C23.
C_STD   ?= c23
PKG     := $(if $(PKG_CONFIG_PATH),PKG_CONFIG_PATH=$(call quote,$(PKG_CONFIG_PATH)) )pkg-config

# The library, from its lowest layer up.  scripts/layers says what each module may use.
CORE    := base kafka offsets txnfilter store consumer
TOOLS   := $(addprefix tools/,util protocol internal_topics batches store_tables scan \
                              archive output replay admin backup migrate window scope)
LAYERS  := $(CORE) $(TOOLS)
LIB_SRC := $(sort $(wildcard $(foreach layer,$(LAYERS),$(layer)/*.c $(layer)/*/*.c $(layer)/*/*/*.c)))
CMD_SRC := $(sort $(wildcard cmd/*.c cmd/*/*.c))
LIB_OBJ := $(LIB_SRC:%.c=$(BUILD)/%.o)
CMD_OBJ := $(CMD_SRC:%.c=$(BUILD)/%.o)

REQUIRED := libuv sqlite3 libzstd liblz4 zlib openssl libpcre2-8
include scripts/deps.mk
include scripts/progress.mk

WARN   := -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
          -Wwrite-strings -Wcast-qual -Wpointer-arith -Wvla -Wformat=2 -Wundef \
          $(if $(WERROR),-Werror)
# The C library fortifies only optimised code, and sanitizers find the same faults.  A packager's
# own setting is kept.
NO_FORTIFY := $(filter -O0,$(lastword $(filter -O%,$(CFLAGS)))) $(filter -fsanitize=%,$(CFLAGS)) \
              $(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CFLAGS))
HARDEN     := -fstack-protector-strong \
              $(if $(strip $(NO_FORTIFY)),,-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
CFLAGS_release := -O2 -g $(HARDEN)
LDFLAGS_release := $(LINK_HARDENED)
CFLAGS_static  := $(CFLAGS_release) -DKRC_STATIC
LDFLAGS_static := $(LDFLAGS_release)
CFLAGS_asan    := -Og -g -fsanitize=address,undefined -fno-sanitize-recover=all \
                  -fno-omit-frame-pointer
CFLAGS_ubsan   := -O1 -g -fsanitize=undefined -fno-sanitize-recover=all
CFLAGS_tsan    := -Og -g -fsanitize=thread
CFLAGS_cov     := -O0 -g --coverage -fprofile-exclude-files=^tests/
CFLAGS_fuzz    := -gline-tables-only -fsanitize=fuzzer-no-link,address,undefined \
                  -fno-sanitize-recover=all
CFLAGS_mutants := -O0 -fsanitize=address
CHECKED        := $(if $(filter release static,$(VARIANT)),,-DKRC_CHECKED)
ifeq ($(CFLAGS_$(VARIANT)),)
$(error VARIANT is one of release, asan, ubsan, tsan, cov: not "$(VARIANT)")
endif
ALL_CFLAGS  := -std=c23 -D_GNU_SOURCE -Iinclude -I. -Itools -fPIC -fvisibility=hidden -pthread -MMD -MP \
               -pipe $(WARN) $(CFLAGS_$(VARIANT)) $(CHECKED) $(DEPS_CFLAGS) $(CPPFLAGS) $(CFLAGS)
# The same bytes in whatever folder krc is built.
ANY_FOLDER  := -fdebug-prefix-map="$$PWD"=.
# GCC spends a tenth of its time on following local variables through optimised code.  Types, lines and
# backtraces do not need that.  CFLAGS=-g brings it back.
LIGHT_DEBUG := $(if $(IS_CLANG)$(filter -g%,$(CFLAGS)),,-fno-var-tracking -gno-statement-frontiers)
ALL_LDFLAGS := $(CFLAGS_$(VARIANT)) $(LDFLAGS_$(VARIANT)) -pthread $(LDFLAGS)
LIBS        := $(DEPS_LIBS) -pthread

.DEFAULT_GOAL := all
.PHONY: all
all: $(BUILD)/krc $(BUILD)/libkrc.a $(BUILD)/$(SHARED) core ## the command and the libraries, in build/release/

STANDARD := c23
define COMPILE
@mkdir -p $(@D)
@$(PROGRESS)
$(Q)$(CC) $(ANY_FOLDER) $(subst -std=c23,-std=$(STANDARD),$(ALL_CFLAGS)) $(LIGHT_DEBUG) -c $< -o $@
endef

$(BUILD)/%.o: %.c $(OPTIONS)/COMPILING | deps
	$(COMPILE)

# Everything is optimised for speed.  These directories parse settings, wait for servers or print
# tables, so they get -O1, which compiles a third faster.  A level in CFLAGS holds for all files.
LESS_OPTIMISED := $(addprefix cmd/,common metrics offsets views) \
                  $(addprefix tools/,admin archive/s3 backup migrate/translate)
# Every consumer links these, and they do nothing for each record, so they are optimised for size.
SMALL := consumer/config kafka/security store
# So are these files, which run only when a run ends, stalls or meets a new broker.
SMALL_FILES := $(addprefix consumer/source/,cluster_blocked ending giving_up stuck stuck_log stuck_search) \
               $(addprefix kafka/cluster/,fetch/stalled metadata/cluster_ids metadata/txn_lookup)
ifeq ($(VARIANT)$(filter -O%,$(CFLAGS)),release)
$(LESS_OPTIMISED:%=$(BUILD)/%/%.o): ALL_CFLAGS += -O1
$(SMALL:%=$(BUILD)/%/%.o): ALL_CFLAGS += -Os
$(SMALL_FILES:%=$(BUILD)/%.o): ALL_CFLAGS += -Os
# This one copies every byte that arrives over TLS, and -Os would replace memcpy with a slower instruction.
$(BUILD)/kafka/security/openssl.o: ALL_CFLAGS += -O2
endif

$(BUILD)/crc32c_table.h: scripts/crc32c-table
	@mkdir -p $(@D)
	@$< > $@
$(BUILD)/base/crc32c.o: $(BUILD)/crc32c_table.h
$(BUILD)/base/crc32c.o: ALL_CFLAGS += -I$(BUILD)

# What is built again when an option changes.  Each program depends on one of the two libraries.
COMPILING := $(CC) $(filter-out -Werror,$(ALL_CFLAGS)) $(LIGHT_DEBUG) $(LESS_OPTIMISED) $(SMALL) $(SMALL_FILES)
LINKING   := $(AR) $(ALL_LDFLAGS) $(LIBS) $(LIB_SRC) $(CMD_SRC)
$(foreach name,COMPILING LINKING $(USER_OPTIONS),$(eval $(call remember,$(name))))
$(OPTIONS)/COMPILING: | $(USER_OPTIONS:%=$(OPTIONS)/%)

$(BUILD)/libkrc.a: $(LIB_OBJ) $(OPTIONS)/LINKING
	@rm -f $@
	$(Q)$(AR) rcs $@ $(LIB_OBJ)

$(BUILD)/$(SHARED): $(LIB_OBJ) $(OPTIONS)/LINKING
	$(Q)$(CC) $(ALL_LDFLAGS) $(LINK_SHARED) $(LIB_OBJ) -o $@ $(LIBS)
	@ln -sf $(SHARED) $(BUILD)/$(SONAME)

ifneq ($(VARIANT),static)
$(BUILD)/krc: $(CMD_OBJ) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $(LINK_PROGRAM) $^ -o $@ $(LIBS)
endif

include scripts/protobuf.mk
include packaging/core.mk
include packaging/install.mk
include packaging/static.mk

PIP_INSTALL := pip install -q --disable-pip-version-check $(addprefix -c ,$(wildcard tests/constraints.txt))
# A tree that only builds the library may lack these folders.
include $(wildcard tests/tests.mk python/python.mk bench/bench.mk tests/backup/backup.mk \
                   tests/lives/lives.mk tests/s3/s3.mk tests/upgrade/upgrade.mk)

# Objects with rules of their own.
$(MODEL_OBJ) $(COUNTED) $(MUTATED_SRC:.c=.o): $(OPTIONS)/COMPILING

.PHONY: demo
demo: $(BUILD)/krc ## a replay that is killed and continued, with its account
	@KRC=$(BUILD)/krc scripts/demo

# make check builds these together, so that no processor waits for one large file.
.PHONY: check-programs
check-programs: all $(TEST_TOOLS)/installed $(call in_release,$(PYTHON_NEEDS)) $(COMMAND_BIN) $(BUILD)/lives $(BUILD)/simulate $(UNIT)

# In "make demo check", the suites' makes must not build the same files as this one.
check: | $(filter all core demo,$(MAKECMDGOALS))

# What several parts of .ci/run need.
.PHONY: shared-programs downloads
shared-programs: all $(PYTHON_NEEDS) $(S3_CONSUMERS) $(filter $(BUILD)/%,$(S3_NEEDS))
downloads: brokers $(BROKERS)/streams/classes $(SPARK)/installed $(JUDGES)/ReadParquet.class $(S3_SERVERS) \
           $(WHEEL_TOOLS)/bin/hatchling $(TEST_TOOLS)/installed
	@scripts/format install && scripts/lint install && scripts/lint-new install

OFTEN := all core install demo static wheel check check-all check-fast test command python faults check-brokers check-s3 \
         check-formats check-upgrade check-slow format lint docs site bench help-all
list_targets = @for target in $1; do \
    sed -n "s/^\($$target\):.*\#\# \(.*\)/\1|\2/p" $(filter-out %.d,$(MAKEFILE_LIST)); done | \
    awk -F '|' '{ printf "  make %-17s %s\n", $$1, $$2 }'

.PHONY: help help-all
help: ## the targets that are used often
	$(call list_targets,$(OFTEN))
help-all: ## all targets
	$(call list_targets,'[a-z0-9-]*')

.PHONY: layers
layers: all ## check the dependencies of modules, and that files have no circles
	@scripts/layers $(BUILD)

.PHONY: format check-format
format: ## format all C files
	@scripts/format
check-format: ## fail if a C file is not formatted
	@scripts/format check

# As one file, the library is linted in a tenth of the time.  If that finds something, each file is
# linted, so that the places are named.
.PHONY: lint
lint: compile_commands.json $(BUILD)/crc32c_table.h $(TEST_TOOLS)/installed ## clang-tidy, ruff, mypy and shellcheck
	@mkdir -p $(BUILD)/lint && packaging/amalgamate $(BUILD)/lint/krc.c $(BUILD) $(LIB_SRC)
	@COMPILER_FLAGS="-std=c23 $(DEPS_CFLAGS) $(CHECKED)" scripts/lint $(BUILD)/lint/krc.c >/dev/null || \
	    scripts/lint $(LIB_SRC)
	@scripts/lint $(CMD_SRC)
	@COMPILER_FLAGS="$(PROTOBUF_FLAGS) $(PROTOBUF_REST)" ALSO='[.]cc$$' scripts/lint $(PROTOBUF_MAIN)
	@scripts/lint-new -std=c23 -D_GNU_SOURCE -Iinclude -I. -Itools $(DEPS_CFLAGS) $(CHECK_CFLAGS) $(LIBPQ_CFLAGS) -isystem $(PYTHON_INCLUDE)

# For editors and clang-tidy.
compile_commands.json: Makefile $(OPTIONS)/COMPILING $(LIB_SRC) $(CMD_SRC)
	@{ echo '['; for file in $(LIB_SRC) $(CMD_SRC); do \
	    printf '%s{"directory":"%s","file":"%s","command":"%s"}\n' "$$comma" '$(CURDIR)' $$file \
	        "$(CC) $(filter-out -MMD -MP,$(ALL_CFLAGS)) -I$(BUILD) -c $$file"; comma=,; done; \
	    echo ']'; } > $@

.PHONY: clean
clean:
	rm -rf build

-include $(LIB_OBJ:.o=.d) $(CMD_OBJ:.o=.d)
