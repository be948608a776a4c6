# The command as one file that needs no library: VARIANT=static.

.PHONY: static
ifneq ($(VARIANT),static)
static: ## build/static/krc: one file that runs on any Linux
	+@$(MAKE) --no-print-directory static VARIANT=static
else
static: $(BUILD)/krc

# The linker warns of each function of glibc that could load a library.  static.c prevents that.
STATIC_WRAPS := dlopen getaddrinfo EVP_rc2_40_cbc X509_get_default_cert_file
$(BUILD)/krc: $(CMD_OBJ) $(BUILD)/packaging/static.o $(BUILD)/libkrc.a
	$(Q)$(CC) $(ALL_LDFLAGS) -static-pie -s -Wl,--gc-sections $(STATIC_WRAPS:%=-Wl,--wrap=%) $^ \
	    -o $@ $(LIBS) 2>$@.log || { cat $@.log >&2; \
	    echo "make static needs static libraries; on Debian: scripts/setup static" >&2; exit 1; }
	@sed '/: in function /d; /in statically linked applications/d' $@.log >&2
endif
