# make install and uninstall, the manual, completions, the ABI, packages, and the library as one file.

PREFIX     ?= /usr/local
BINDIR     ?= $(PREFIX)/bin
LIBDIR     ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
DATADIR    ?= $(PREFIX)/share
ZSHDIR     ?= $(DATADIR)/zsh/site-functions

# ---- What is made from the tables of commands and the headers ------------------------------------

P := $(BUILD)/packaging
$P/manual $P/completions: $P/%: $P/%.o $(filter-out %/main.o,$(CMD_OBJ)) $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) $^ -o $@ $(LIBS)
$P/man/krc.1: $P/manual
	@mkdir -p $(@D) && $< $(@D)
PUBLIC_HEADERS := $(notdir $(wildcard include/*.h))
HEADER_PAGES   := $(PUBLIC_HEADERS:%.h=lib%.3)
$P/man/lib%.3: include/%.h packaging/reference.awk
	@mkdir -p $(@D) && awk -f packaging/reference.awk $(filter %.h,$^) > $@
$P/krc.bash $P/krc.zsh $P/krc.fish: $P/krc.%: $P/completions packaging/krc.%
	@{ cat packaging/krc.$*; echo; $< $*; } > $@
-include $(wildcard $P/*.d)

# ---- Files, and where they go --------------------------------------------------------------------

# For pkg-config and CMake: those with a pkg-config file, and the others.
PACKAGES := $(LINKED) $(if $(HAVE_ISAL),libisal)
OTHER_LIBS := $(SYSTEM_LIBS) -pthread $(WITH_ARCHIVES)
SUBST = sed -e 's|@PREFIX@|$(PREFIX)|' -e 's|@LIBDIR@|$(LIBDIR:$(PREFIX)/%=$${prefix}/%)|' \
            -e 's|@INCLUDEDIR@|$(INCLUDEDIR:$(PREFIX)/%=$${prefix}/%)|' -e 's|@VERSION@|$(VERSION)|' \
            -e 's|@SHARED@|$(SHARED)|' -e 's|@CORE_PACKAGES@|$(LINKED)|' \
            -e "s|@SYSTEM_LIB_LIST@|$$(echo $(SYSTEM_LIBS) | tr " " ";")|" \
            -e 's|@PACKAGES@|$(PACKAGES)|' -e "s|@LIBS@|$(strip $(OTHER_LIBS))|" -e "s|@LIB_LIST@|$$(echo $(OTHER_LIBS) | tr " " ";")|"

$P/krc.pc: packaging/krc.pc.in FORCE
	@mkdir -p $(@D) && $(SUBST) $< > $@
$P/krcConfig.cmake $P/krcConfigVersion.cmake: $P/%: packaging/%.in FORCE
	@mkdir -p $(@D) && $(SUBST) $< > $@

DOCS := README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md bench/RESULTS.md \
        $(wildcard docs/*.md docs/*/*.md docs/*/*/*.md docs/pictures/* examples/*.* examples/*/*) \
        packaging/krc-replay@.service
PUT  := install -m 644
# The command and the library each find their module, because they are packaged apart.
MODULE_DIRS = $(dir $(BINDIR))libexec/krc $(LIBDIR)/krc
ROOT := $(DESTDIR)
FOLDERS = $(BINDIR) $(LIBDIR)/pkgconfig $(LIBDIR)/cmake/krc $(INCLUDEDIR) $(DATADIR)/man/man1 \
          $(DATADIR)/man/man3 $(DATADIR)/bash-completion/completions $(ZSHDIR) \
          $(DATADIR)/fish/vendor_completions.d $(DATADIR)/doc/krc/examples

.PHONY: install
install: ## into PREFIX (/usr/local); LIBDIR, DESTDIR, ...
install: all $P/man/krc.1 $(HEADER_PAGES:%=$P/man/%) $P/krc.bash $P/krc.zsh $P/krc.fish \
         $P/krc.pc $P/krcConfig.cmake $P/krcConfigVersion.cmake
	@install -d $(FOLDERS:%=$(ROOT)%)
	@install -m 755 $(BUILD)/krc $(ROOT)$(BINDIR)/krc
	@$(PUT) include/*.h $(ROOT)$(INCLUDEDIR)
	@$(PUT) $(BUILD)/libkrc.a $(BUILD)/libkrc-core.a $(ROOT)$(LIBDIR)
	@$(PUT) $(BUILD)/$(SHARED) $(ROOT)$(LIBDIR)/$(SHARED_FILE)
	@$(if $(FOR_MACOS),install_name_tool -id $(LIBDIR)/$(SONAME) $(ROOT)$(LIBDIR)/$(SHARED_FILE))
	@ln -sf $(SHARED_FILE) $(ROOT)$(LIBDIR)/$(SONAME)
	@ln -sf $(SONAME) $(ROOT)$(LIBDIR)/$(SHARED)
	@for to in $(if $(PROTOBUF),$(MODULE_DIRS)); do install -d $(ROOT)$$to && $(PUT) $(PROTOBUF) $(ROOT)$$to || exit 1; done
	@$(PUT) $P/krc.pc $(ROOT)$(LIBDIR)/pkgconfig/krc.pc
	@$(PUT) $P/krcConfig.cmake $P/krcConfigVersion.cmake $(ROOT)$(LIBDIR)/cmake/krc
	@$(PUT) $P/man/*.1 $(ROOT)$(DATADIR)/man/man1
	@$(PUT) $P/man/*.3 $(ROOT)$(DATADIR)/man/man3
	@$(PUT) $P/krc.bash $(ROOT)$(DATADIR)/bash-completion/completions/krc
	@$(PUT) $P/krc.zsh $(ROOT)$(ZSHDIR)/_krc
	@$(PUT) $P/krc.fish $(ROOT)$(DATADIR)/fish/vendor_completions.d/krc.fish
	@tar -c $(DOCS) | tar -xo -C $(ROOT)$(DATADIR)/doc/krc
	@rm -rf $(ROOT)$(DATADIR)/doc/krc/examples/logs
	@cp -R tests/data/fixtures/kafka-4.3.1 $(ROOT)$(DATADIR)/doc/krc/examples/logs
	@$(if $(DESTDIR)$(FOR_MACOS),,packaging/loader $(LIBDIR))

.PHONY: uninstall
uninstall: ## what make install has installed, with the same PREFIX
	@rm -f $(ROOT)$(BINDIR)/krc $(ROOT)$(LIBDIR)/libkrc.* \
	    $(PUBLIC_HEADERS:%=$(ROOT)$(INCLUDEDIR)/%) $(HEADER_PAGES:%=$(ROOT)$(DATADIR)/man/man3/%) \
	    $(ROOT)$(LIBDIR)/pkgconfig/krc.pc $(ROOT)$(DATADIR)/man/man1/krc.1 \
	    $(ROOT)$(DATADIR)/man/man1/krc-*.1 \
	    $(ROOT)$(DATADIR)/bash-completion/completions/krc $(ROOT)$(ZSHDIR)/_krc \
	    $(ROOT)$(DATADIR)/fish/vendor_completions.d/krc.fish
	@rm -f $(ROOT)$(LIBDIR)/libkrc-core.a $(MODULE_DIRS:%=$(ROOT)%/krc-protobuf.so)
	@rm -rf $(ROOT)$(LIBDIR)/cmake/krc $(ROOT)$(DATADIR)/doc/krc

# ---- The library as one file ---------------------------------------------------------------------

.PHONY: amalgamation
amalgamation: $P/krc.c ## build/release/packaging/krc.c and its headers, to keep in a tree of one's own
$P/krc.c: packaging/amalgamate $(BUILD)/crc32c_table.h FORCE
	@mkdir -p $(@D) && $< $@ $(BUILD) $(LIB_SRC)

# ---- The ABI -------------------------------------------------------------------------------------

.PHONY: abi abi-dump
abi: $(BUILD)/$(SHARED) ## fails if a function or type of packaging/libkrc.abi has changed
	@packaging/check-abi $<
abi-dump: $(BUILD)/$(SHARED) ## rewrite packaging/libkrc.abi
	@packaging/check-abi $< --write

# ---- Debian's packages ---------------------------------------------------------------------------

.PHONY: deb
deb: deps ## build/deb/*.deb: krc, libkrc1 and libkrc-dev
	@command -v dpkg-buildpackage >/dev/null || { echo "make deb needs: scripts/setup deb" >&2; exit 1; }
	@rm -rf build/deb && mkdir -p build/deb/krc
	@tar -c --exclude=./build --exclude=./.git . | tar -x -C build/deb/krc
	@cp -r packaging/debian build/deb/krc/debian
	@sed -e 's/@VERSION@/$(VERSION)/' -e "s/@DATE@/$$(date -R -u $${SOURCE_DATE_EPOCH:+-d @$$SOURCE_DATE_EPOCH})/" \
	    packaging/debian/changelog.in > build/deb/krc/debian/changelog
	@cd build/deb/krc && env -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -b -us -uc -j2 > ../build.log 2>&1 || \
	    { tail -n 30 ../build.log; exit 1; }
	@rm -rf build/deb/krc && ls build/deb/*.deb
