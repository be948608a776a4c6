# What other people's programs read from krc's files.  They come from PyPI and Maven Central.

JUDGES := build/judges
WRITER := $(BUILD)/krc

$(JUDGES)/installed: tests/formats/requirements.txt | java
	@python3 -m venv $(@D) && $(@D)/bin/$(PIP_INSTALL) --no-compile --only-binary :all: -r $<
	@$(@D)/bin/python -m compileall -q -x /tests/ $(@D)/lib
	@touch $@

$(JUDGES)/ReadParquet.class: tests/formats/ReadParquet.java $(BROKERS)/parquet/libs
	@javac $(QUICK_JVM) -proc:none -cp '$(BROKERS)/parquet/libs/*' -d $(@D) $<

# Spark 4; Spark 3.5 with the other engines; and pydantic.  pip makes a wheel of Spark, and need not
# compress its jars for that.
SPARK   := build/spark
ENGINES := build/engines
PYDANTIC := build/pydantic
$(SPARK)/installed $(ENGINES)/installed $(PYDANTIC)/installed: build/%/installed: tests/formats/requirements-%.txt | java
	@python3 -m venv $(@D) && printf '[bdist_wheel]\ncompression = stored\n' > $(@D)/wheel.cfg
	@DIST_EXTRA_CONFIG=$(abspath $(@D))/wheel.cfg $(@D)/bin/$(PIP_INSTALL) --no-compile -r $<
	@touch $@

PYTEST_FORMATS = KRC=$(WRITER) BUILD=$(abspath $(BUILD)) PYTHONPATH=$(abspath $(BUILD)/python) \
    CLASSPATH='$(JUDGES):$(BROKERS)/parquet/libs/*' $(JUDGES)/bin/python -B -m pytest

.PHONY: judges check-formats check-engines
judges: $(JUDGES)/installed
check-formats: all $(BUILD)/python/krc/_lists.abi3.so $(BUILD)/tests/backup/cluster judges $(JUDGES)/ReadParquet.class $(SPARK)/installed ## let pyarrow, DuckDB, Polars and Spark read krc's files
	@$(PYTEST_FORMATS) tests/formats $(ONLY)
	@PATH="$(abspath $(JUDGES))/bin:$$PATH" PYTHONPATH=$(abspath $(BUILD)/python) python3 -B tests/tooling/docs.py $(BUILD)/krc \
	    docs/archive/query.md docs/archive/pandas.md

# Spark 3.5 needs Java 17, which Debian 12 has.
check-engines: export JAVA_HOME := /usr/lib/jvm/default-java
check-engines: all $(BUILD)/python/krc/_lists.abi3.so judges $(ENGINES)/installed ## the same for Spark 3.5, Iceberg, Delta, DataFusion and fastparquet
	@ENGINES='spark3 iceberg delta datafusion fastparquet' $(PYTEST_FORMATS) tests/formats/test_engines.py $(ONLY)
	@PATH="$(abspath $(ENGINES))/bin:$$PATH" python3 -B tests/tooling/docs.py $(BUILD)/krc docs/archive/lakehouse.md

.PHONY: check-debezium check-pydantic
check-debezium: all $(BUILD)/python/krc/_lists.abi3.so judges $(SPARK)/installed $(ARCHIVE) $(BROKERS)/debezium/libs ## alter tables of PostgreSQL under Debezium, and compare SELECT with DuckDB and Spark
	@scripts/setup debezium
	@BROKERS=$(BROKERS) $(PYTEST_FORMATS) tests/formats/debezium.py $(ONLY)

check-pydantic: all $(BUILD)/python/krc/_lists.abi3.so judges $(PYDANTIC)/installed ## decode what pydantic writes by the schemas that it generates
	@$(PYDANTIC)/bin/python -B tests/formats/models.py > $(PYDANTIC)/models.json
	@MODELS=$(PYDANTIC)/models.json $(PYTEST_FORMATS) tests/formats/test_json_schema.py -k pydantic

# The command finds the module beside itself, so only that is built again.
NEW_PROTOBUF := $(abspath build/libprotobuf)
build/libprotobuf/lib/libprotobuf.so:
	@micromamba create -q -y -p $(NEW_PROTOBUF) -c conda-forge 'libprotobuf=7.35' zlib

.PHONY: check-editions
check-editions: WRITER := build/editions/krc
check-editions: all $(BUILD)/python/krc/_lists.abi3.so judges build/libprotobuf/lib/libprotobuf.so ## decode with a libprotobuf that knows editions; needs micromamba
	+@$(MAKE) -s BUILD=build/editions PKG_CONFIG_PATH=$(NEW_PROTOBUF)/lib/pkgconfig \
	    LDFLAGS=-Wl,-rpath,$(NEW_PROTOBUF)/lib build/editions/krc-protobuf.so
	@cp $(BUILD)/krc $(WRITER)
	@$(PYTEST_FORMATS) tests/formats/editions.py tests/formats/test_protobuf.py tests/formats/test_tables.py \
	    -k 'editions or canonical or shortcut or extension or import'
