# The package for Python: its tests without a broker, and its wheel.

.PHONY: python
python: $(BUILD)/libkrc.so $(BUILD)/krc ## the tests of the package for Python, and its types
	@KRC=$(BUILD)/krc LD_LIBRARY_PATH=$(abspath $(BUILD)) PYTHONPATH=$(abspath python) \
	    scripts/tally -j python "pytest-3 tests/python --ignore tests/python/test_cluster.py" \
	    "mypy --strict --cache-dir $(BUILD)/mypy python/krc examples/read.py"

WHEELS      := build/wheel
WHEEL_TOOLS := build/wheel-tools

$(WHEEL_TOOLS)/bin/auditwheel:
	@python3 -m venv $(WHEEL_TOOLS) || { echo "make wheel needs: scripts/setup wheel" >&2; exit 1; }
	@$(@D)/pip install -q --disable-pip-version-check 'setuptools>=77' wheel patchelf auditwheel

.PHONY: wheel
wheel: $(BUILD)/libkrc.so $(WHEEL_TOOLS)/bin/auditwheel ## build/wheel/*.whl, with the library inside
	@PATH="$(abspath $(WHEEL_TOOLS))/bin:$$PATH" python/make-wheel $< $(VERSION) $(WHEELS)

check-brokers: $(if $(filter python,$(or $(SCENARIOS),python)),wheel)
