# The package for Python: its tests without a broker, and its wheel.

PACKAGE := $(BUILD)/python/krc
PYTHON_INCLUDE = $(shell python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')

$(PACKAGE)/_lists.abi3.so: python/lists.c $(wildcard python/krc/*) $(BUILD)/libkrc.so
	@rm -rf $(@D) && mkdir -p $(@D) && cp -r python/krc/. $(@D)
	@strip --strip-unneeded -o $(@D)/$(SONAME) $(BUILD)/libkrc.so
	$(Q)$(CC) -std=c11 -O2 -s -fPIC -shared $(HARDEN) $(WARN) -Wno-missing-prototypes \
	    -isystem $(PYTHON_INCLUDE) $< -o $@

.PHONY: python
python: $(PACKAGE)/_lists.abi3.so $(BUILD)/krc ## the tests of the package for Python, and its types
	@KRC=$(BUILD)/krc PYTHONPATH=$(abspath $(BUILD)/python) \
	    scripts/tally -j python "pytest-3 tests/python --ignore tests/python/test_cluster.py" \
	    "mypy --strict --cache-dir $(BUILD)/mypy python/krc examples/read.py"

WHEELS      := build/wheel
WHEEL_TOOLS := build/wheel-tools

$(WHEEL_TOOLS)/bin/auditwheel:
	@python3 -m venv $(WHEEL_TOOLS) || { echo "make wheel needs: scripts/setup wheel" >&2; exit 1; }
	@$(@D)/pip install -q --disable-pip-version-check 'setuptools>=77' wheel patchelf auditwheel

.PHONY: wheel
wheel: $(PACKAGE)/_lists.abi3.so $(WHEEL_TOOLS)/bin/auditwheel ## build/wheel/*.whl, with the library inside
	@PATH="$(abspath $(WHEEL_TOOLS))/bin:$$PATH" python/make-wheel $(PACKAGE) $(VERSION) $(WHEELS)

check-brokers: $(if $(filter python,$(or $(SCENARIOS),python)),wheel)
