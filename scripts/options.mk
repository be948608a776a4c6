# What a build folder was built with.  $(OPTIONS)/NAME holds the value of the variable NAME, and is
# written only when that value changes: a file that depends on it is then built again.

OPTIONS      := $(BUILD)/options
USER_OPTIONS := CC C_STD AR CPPFLAGS CFLAGS LDFLAGS PKG_CONFIG_PATH LINK_OPENSSL LINK_PCRE2 WITHOUT_ISAL \
                WITHOUT_CURL WITHOUT_KERBEROS WITHOUT_PROTOBUF

quote  = '$(subst ','\'',$1)'
stored = $(strip $(file <$(OPTIONS)/$1))

# make install installs what was built, although sudo drops the environment: an option that is not
# given keeps its last value.
ifneq ($(filter install,$(MAKECMDGOALS)),)
$(foreach name,$(notdir $(wildcard $(USER_OPTIONS:%=$(OPTIONS)/%))), \
    $(if $(filter undefined default,$(origin $(name))),$(eval $(name) := $$(call stored,$(name)))))
endif

# $(eval $(call remember,NAME)), once NAME has its value.  Another make may be writing the same.
define remember
ifneq ($$(call stored,$1),$$(strip $$($1)))
$(OPTIONS)/$1: FORCE
endif
$(OPTIONS)/$1: VALUE := $$(strip $$($1))
$(OPTIONS)/$1:
	@mkdir -p $$(@D) && printf '%s\n' $$(call quote,$$(VALUE)) > $$@.$$$$$$$$ && \
	    if cmp -s $$@.$$$$$$$$ $$@; then rm $$@.$$$$$$$$; else mv -f $$@.$$$$$$$$ $$@; fi
endef

.PHONY: FORCE
FORCE:

# For other build systems: make -s print-LIBS
print-%: FORCE
	@printf '%s\n' $(call quote,$(strip $($*)))
