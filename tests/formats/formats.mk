# What other people's programs read from krc's files.  They come from PyPI and Maven Central.

JUDGES := build/judges
WRITER := $(BUILD)/krc

$(JUDGES)/installed: tests/formats/requirements.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/pip install -q --disable-pip-version-check --only-binary :all: -r $<
	@touch $@

$(JUDGES)/ReadParquet.class: tests/formats/ReadParquet.java $(BROKERS)/parquet/libs
	@javac -proc:none -cp '$(BROKERS)/parquet/libs/*' -d $(@D) $<

.PHONY: judges check-formats
judges: $(JUDGES)/installed
check-formats: all $(BUILD)/python/krc/_lists.abi3.so judges $(JUDGES)/ReadParquet.class ## let pyarrow, DuckDB, Polars and parquet-java read krc's files
	@KRC=$(WRITER) PYTHONPATH=$(abspath $(BUILD)/python) CLASSPATH='$(JUDGES):$(BROKERS)/parquet/libs/*' \
	    $(JUDGES)/bin/python -B -m pytest -q -p no:cacheprovider tests/formats $(ONLY)
	@PATH="$(abspath $(JUDGES))/bin:$$PATH" python3 -B tests/tooling/docs.py $(BUILD)/krc docs/archive/query.md
