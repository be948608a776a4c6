# Required and optional libraries.  The build reports missing optional ones, and what krc then
# lacks.  WITHOUT_ISAL=1, WITHOUT_CURL=1 and WITHOUT_KERBEROS=1 leave them out.

# A static program loads no library, and Debian has no static ISA-L.
ifeq ($(VARIANT),static)
$(foreach name,LINK_OPENSSL LINK_PCRE2 WITHOUT_ISAL WITHOUT_CURL WITHOUT_KERBEROS,$(eval override $(name) := 1))
REQUIRED := $(patsubst libuv,$(shell $(PKG) --exists libuv-static && echo libuv-static || echo libuv),$(REQUIRED))
PKG      += --static
endif

MISSING := $(strip $(foreach p,$(REQUIRED),$(if $(shell $(PKG) --exists $(p) 2>/dev/null && echo y),,$(p))))
DEPS_CFLAGS := $(shell $(PKG) --cflags $(REQUIRED) 2>/dev/null)

# Files beyond 2 GiB on 32-bit systems.
DEPS_CFLAGS += $(if $(FOR_32_BITS),-D_FILE_OFFSET_BITS=64)

# On Linux, OpenSSL and PCRE2 are loaded at their first use.  LINK_OPENSSL=1 and LINK_PCRE2=1 link
# them instead.
LINK_OPENSSL ?= $(if $(FOR_LINUX),,1)
LINK_PCRE2   ?= $(if $(FOR_LINUX),,1)
LINKED      := $(filter-out $(if $(LINK_OPENSSL),,openssl) $(if $(LINK_PCRE2),,libpcre2-8),$(REQUIRED))
DEPS_CFLAGS += $(if $(LINK_OPENSSL),,-DKRC_LOAD_OPENSSL) $(if $(LINK_PCRE2),-DKRC_LINK_PCRE2)
REQUIRED_LIBS := $(shell $(PKG) --libs $(LINKED) 2>/dev/null)
# Where GNU libiconv lies beside those libraries, as in conda's environments, its header is used.
GNU_ICONV     := $(wildcard $(patsubst -L%,%/libiconv.so,$(filter -L%,$(REQUIRED_LIBS) $(LDFLAGS))))
SYSTEM_LIBS   := -ldl $(if $(FOR_MACOS)$(GNU_ICONV),-liconv)
REQUIRED_LIBS += $(SYSTEM_LIBS)
DEPS_LIBS   := $(REQUIRED_LIBS)

HAVE_ISAL := $(if $(WITHOUT_ISAL),,$(shell $(PKG) --exists libisal 2>/dev/null && echo y))
ifeq ($(HAVE_ISAL),y)
DEPS_CFLAGS += -DKRC_WITH_ISAL
DEPS_LIBS   += $(shell $(PKG) --libs libisal)
else
LOST += "note: built without ISA-L (libisal-dev): gzip and checksums take two to six times as long"
endif

# Only its header is used, and not by the core.  Before 0.8, XXH3 was experimental.
MISSING += $(if $(filter core,$(MAKECMDGOALS))$(shell $(PKG) --exists 'libxxhash >= 0.8' 2>/dev/null && echo y),,libxxhash)
$(BUILD)/tools/migrate/match/hash.o: ALL_CFLAGS += $(shell $(PKG) --cflags libxxhash 2>/dev/null)

# libcurl is not linked, but loaded by base/curl.c.
HAVE_CURL := $(if $(WITHOUT_CURL),,$(shell $(PKG) --exists libcurl 2>/dev/null && echo y))
ifeq ($(HAVE_CURL),y)
DEPS_CFLAGS += -DKRC_WITH_CURL $(shell $(PKG) --cflags libcurl)
else
LOST += "note: built without libcurl (libcurl4-openssl-dev): no tokens or schemas by HTTP"
endif

# The same for MIT Kerberos and kafka/security/kerberos.c.
HAVE_KERBEROS := $(if $(WITHOUT_KERBEROS),,$(shell $(PKG) --exists mit-krb5-gssapi 2>/dev/null && echo y))
ifeq ($(HAVE_KERBEROS),y)
DEPS_CFLAGS += -DKRC_WITH_KERBEROS $(shell $(PKG) --cflags mit-krb5-gssapi)
else
LOST += "note: built without MIT Kerberos (libkrb5-dev): no GSSAPI"
endif

# A compiler without C23 can build only the core, and only in another standard.
ONLY_CORE = $(if $(filter-out core core-amalgamation $(BUILD)/libkrc-core.a,$(or $(MAKECMDGOALS),all)),,1)
NEEDS_C23 = $(if $(ONLY_CORE),$(filter c23,$(C_STD)),1)

.PHONY: deps
deps:
	@for tool in $(firstword $(CC)) pkg-config; do command -v $$tool >/dev/null || \
	    { echo "missing program: $$tool" >&2; scripts/setup show >&2; exit 1; }; done
	@$(if $(NEEDS_C23),scripts/check-compiler $(CC))
ifneq ($(strip $(MISSING)),)
	@echo "missing libraries (pkg-config does not find them): $(strip $(MISSING))" >&2
	@scripts/setup show >&2
	@exit 1
endif
	@$(PKG) --atleast-version=3.34 sqlite3 || { echo "krc needs SQLite 3.34, but this system has" \
	    "$$($(PKG) --modversion sqlite3); set PKG_CONFIG_PATH to a newer one, or use the Containerfile" >&2; exit 1; }
	@for line in $(LOST); do echo "$$line"; done
