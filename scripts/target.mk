# What depends on the compiler, and on the system for which it builds.  The compiler is asked instead of
# uname, so that a cross compiler gets the right flags, too.

TARGET_FACTS := $(shell echo apple=__APPLE__ on_linux=__linux__ clang=__clang__ long=__SIZEOF_LONG__ | \
                        $(CC) $(CPPFLAGS) $(CFLAGS) -E -P -x c - 2>/dev/null)
FOR_MACOS   := $(filter apple=1,$(TARGET_FACTS))
FOR_LINUX   := $(filter on_linux=1,$(TARGET_FACTS))
FOR_32_BITS := $(filter long=4,$(TARGET_FACTS))
IS_CLANG    := $(filter clang=1,$(TARGET_FACTS))

VERSION := $(shell sed -n 's/^.define KRC_VERSION "\(.*\)"/\1/p' include/krc.h)

# The shared library has three names: for the linker, for the loader, and of the installed file.
# WITH_ARCHIVES lets a static program read archives, unless it defines KRC_WITHOUT_ARCHIVES.
ifdef FOR_MACOS
SHARED         := libkrc.dylib
SONAME         := libkrc.1.dylib
SHARED_FILE    := libkrc.$(VERSION).dylib
LINK_HARDENED  :=
LINK_PROGRAM   :=
LINK_SHARED    := -dynamiclib -Wl,-install_name,@rpath/$(SONAME) -Wl,-headerpad_max_install_names
LINK_EXTENSION := -shared -Wl,-undefined,dynamic_lookup
WITH_ARCHIVES  := -Wl,-u,_krc_default_archives
ORIGIN         := @loader_path
STRIP_FLAGS    := -x
else
SHARED         := libkrc.so
SONAME         := libkrc.so.1
SHARED_FILE    := libkrc.so.$(VERSION)
LINK_HARDENED  := -Wl,-z,relro,-z,now
LINK_PROGRAM   := -pie
LINK_SHARED    := -shared -Wl,-soname,$(SONAME)
LINK_EXTENSION := -shared
WITH_ARCHIVES  := -Wl,-u,krc_default_archives
ORIGIN         := $$ORIGIN
STRIP_FLAGS    := --strip-unneeded
endif
