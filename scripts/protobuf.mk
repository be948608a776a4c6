# The optional module that decodes Protobuf: tools/output/decode/protobuf_module.h.  WITHOUT_PROTOBUF=1 leaves
# it out.  It needs libprotobuf 3.21, as in Debian 12 and 13 (the parser's header is in libprotoc-dev),
# or 27 or later, which know editions.

PROTOBUF_SRC := $(sort $(wildcard tools/output/decode/protobuf/*.cc))
HAVE_PROTOBUF := $(if $(WITHOUT_PROTOBUF)$(filter static,$(VARIANT)),,$(shell \
    command -v $(firstword $(CXX)) >/dev/null && \
    { $(PKG) --exists 'protobuf >= 3.21 protobuf < 3.22' || $(PKG) --exists 'protobuf >= 27'; } 2>/dev/null && \
    test -e "$$($(PKG) --variable=includedir protobuf)/google/protobuf/compiler/parser.h" && echo y))
PROTOBUF := $(and $(HAVE_PROTOBUF),$(PROTOBUF_SRC),$(BUILD)/krc-protobuf.so)
ifeq ($(HAVE_PROTOBUF),)
LOST += "note: built without libprotobuf 3.21 (libprotobuf-dev, libprotoc-dev, g++): Protobuf is not decoded"
endif

PROTOBUF_FLAGS = -std=c++23 -Iinclude -I. -Itools $(patsubst -I%,-isystem %,$(shell $(PKG) --cflags protobuf))

# All files are compiled as one, because the library's headers take most of the time.
PROTOBUF_MAIN := tools/output/decode/protobuf/module.cc
PROTOBUF_REST := $(addprefix -include ,$(filter-out $(PROTOBUF_MAIN),$(PROTOBUF_SRC)))
PROTOBUF_OBJ  := $(BUILD)/$(PROTOBUF_MAIN:.cc=.o)

$(PROTOBUF_OBJ): $(PROTOBUF_SRC) $(OPTIONS)/COMPILING | deps
	@mkdir -p $(@D)
	@echo "  compiling the module for Protobuf"
	$(Q)$(CXX) $(ANY_FOLDER) $(PROTOBUF_FLAGS) -DNDEBUG -fPIC -fvisibility=hidden -MMD -MP -Wall -Wextra \
	    $(if $(WERROR),-Werror) $(CFLAGS_$(VARIANT)) -g1 $(CPPFLAGS) $(CXXFLAGS) $(PROTOBUF_REST) -c $(PROTOBUF_MAIN) -o $@

$(BUILD)/krc-protobuf.so $(BUILD)/for-wheel/krc-protobuf.so: $(PROTOBUF_OBJ) $(OPTIONS)/LINKING
	@mkdir -p $(@D)
	$(Q)$(CXX) $(ALL_LDFLAGS) -shared $(filter %.o,$^) -o $@ $(shell $(PKG) --libs protobuf)

all: $(PROTOBUF)
-include $(PROTOBUF_OBJ:.o=.d)
