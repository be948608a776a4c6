# The package for Python: its tests without a broker, and its wheel.  pip builds it through
# pyproject.toml and python/hatch_build.py.

PACKAGE := $(BUILD)/python/krc
HEADERS_OF := python3
PYTHON_INCLUDE = $(shell $(HEADERS_OF) -c 'import sysconfig; print(sysconfig.get_path("include"))')

EXTENSION := $(BUILD)/extension/_lists.abi3.so
# Most users have a newer Python than .python-version names.  The scenario "python" tests with it.
export NEWEST_PYTHON    := python3.15
export NEWEST_EXTENSION := $(BUILD)/extension/newest/_lists.abi3.so
$(NEWEST_EXTENSION): private HEADERS_OF := $(NEWEST_PYTHON)
$(EXTENSION) $(NEWEST_EXTENSION): CHECKS = $(if $(filter asan,$(VARIANT)),$(CFLAGS_asan),$(HARDEN))
$(EXTENSION) $(NEWEST_EXTENSION): $(wildcard python/*.[ch]) $(BUILD)/$(SHARED)
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -O2 -fPIC $(LINK_EXTENSION) $(CHECKS) $(CPPFLAGS) $(WARN) -Wno-missing-prototypes \
	    -fvisibility=hidden -Iinclude -I. -Itools -isystem "$(PYTHON_INCLUDE)" $(filter %.c,$^) -o $@

# The package loads the library by its path, so that has the same name on all systems.
$(PACKAGE)/_lists.abi3.so: $(wildcard python/krc/* python/krc/*/*.py python/krc/*/*/*.py) $(BUILD)/krc $(EXTENSION) $(PROTOBUF)
	@rm -rf $(@D) && mkdir -p $(@D) && cp -r python/krc/. $(@D)
	@strip $(STRIP_FLAGS) -o $(@D)/libkrc.so.1 $(BUILD)/$(SHARED)
	@$(if $(PROTOBUF),strip $(STRIP_FLAGS) -o $(@D)/$(notdir $(PROTOBUF)) $(PROTOBUF))
	@strip -o $(@D)/_command $(BUILD)/krc
	@strip $(STRIP_FLAGS) -o $@ $(EXTENSION)

# The declarations for ctypes are generated, but committed, so that only make docs needs libclang.
BINDINGS := $(addprefix python/krc/,_native.py _admin_native.py)
$(BUILD)/bindings/_native.py: $(addprefix docs/generate/,bindings.py headers.py) $(wildcard include/*.h) \
                              $(filter-out $(BINDINGS),$(wildcard python/krc/*.py python/krc/*/*.py python/krc/*/*/*.py))
	@mkdir -p $(@D) && $(CLANG_PYTHON) -B $< $(@D)
documented: $(BUILD)/bindings/_native.py
docs: $(BINDINGS)
ifneq ($(filter docs,$(MAKECMDGOALS)),)
$(BINDINGS): $(BUILD)/bindings/_native.py
	@cmp -s $(<D)/$(@F) $@ || cp $(<D)/$(@F) $@
endif

JOBS := $(BUILD)/tests/unit/python/jobs
$(JOBS): $(JOBS).o $(BUILD)/$(SHARED)
	$(Q)$(CC) $(ALL_LDFLAGS) $< -o $@ -L$(BUILD) -lkrc -Wl,-rpath,$(abspath $(BUILD))
-include $(JOBS).d

PYTHON_NEEDS := $(PACKAGE)/_lists.abi3.so $(EXAMPLES) $(JOBS) $(BUILD)/tests/backup/cluster \
                $(BUILD)/tests/fault/cluster

PYTHON_TESTS := $(filter-out %/test_cluster.py,$(sort $(wildcard tests/unit/python/test_*.py)))

.PHONY: python
python: $(PYTHON_NEEDS) $(TEST_TOOLS)/installed ## the tests of the package for Python, and its types
	@KRC=$(BUILD)/krc PYTHONPATH=$(abspath $(BUILD)/python) \
	    scripts/tally -j python \
	    $(if $(call in_part,mypy),"$(TEST_TOOLS)/bin/mypy --strict --cache-dir $(BUILD)/mypy python/krc $(wildcard examples/*.py)") \
	    $(if $(call in_part,mypy),"$(TEST_TOOLS)/bin/python -B tests/tooling/typed_manual.py $(BUILD)/typed-manual") \
	    $(patsubst %,"$(PYTEST) %",$(call in_part,$(PYTHON_TESTS))) \
	    $(if $(call in_part,tests/tooling/pip/quick.sh),"KRC_PACKAGE=$(PACKAGE) sh tests/tooling/pip/quick.sh")

WHEELS      := build/wheel
WHEEL_TOOLS := build/wheel-tools

$(WHEEL_TOOLS)/bin/hatchling:
	@python3 -m venv $(WHEEL_TOOLS) || { echo "make wheel needs: scripts/setup wheel" >&2; exit 1; }
	@$(@D)/$(PIP_INSTALL) hatchling wheel patchelf auditwheel

# The machine that installs the wheel may have an older C++ library than the compiler has.
WHEEL_PROTOBUF := $(if $(PROTOBUF),$(BUILD)/for-wheel/krc-protobuf.so)
$(BUILD)/for-wheel/krc-protobuf.so: private ALL_LDFLAGS += -s -static-libstdc++ -Wl,--exclude-libs,ALL

.PHONY: wheel
wheel: $(PACKAGE)/_lists.abi3.so $(WHEEL_PROTOBUF) $(WHEEL_TOOLS)/bin/hatchling ## build/wheel/*.whl, with the library and the command
	@PATH="$(abspath $(WHEEL_TOOLS))/bin:$$PATH" python/make-wheel $(PACKAGE) $(VERSION) $(WHEELS) $(WHEEL_PROTOBUF)

.PHONY: check-pip
check-pip: wheel ## install with pip, uv and pipx: from a checkout, git, the sdist and the wheel
	@KRC=$(BUILD)/krc sh tests/tooling/pip/slow.sh $(WHEELS)/*.whl

check-brokers: $(if $(filter python,$(or $(SCENARIOS),python)),wheel $(PYTHON_NEEDS) $(NEWEST_EXTENSION))
check-brokers: $(if $(filter migrate,$(SCENARIOS)),$(PACKAGE)/_lists.abi3.so)
