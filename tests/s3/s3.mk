# Buckets, AWS credentials and MSK IAM, against MinIO, SeaweedFS and mocks on loopback.

MINIO := build/minio/bin/minio
WEED  := build/seaweedfs/bin/weed
S3_PYTHON = KRC=$(BUILD)/krc BUILD=$(BUILD) BROKERS=$(BROKERS) MINIO=$(MINIO) WEED=$(WEED) \
            PYTHONPATH=tests/s3:tests/formats:tests/kafka $(JUDGES)/bin/python -B

$(MINIO):
	@scripts/setup s3
$(WEED): | $(MINIO)
	@scripts/setup s3

$(JUDGES)/installed-s3: tests/s3/requirements.txt $(JUDGES)/installed
	@$(@D)/bin/$(PIP_INSTALL) --only-binary :all: -r $<
	@touch $@

S3_NEEDS := $(BUILD)/krc $(BUILD)/tests/backup/cluster $(BUILD)/tests/unit/archive/test_storage $(MINIO) $(WEED) $(JUDGES)/installed-s3
S3_SERVERS := $(MINIO) $(WEED) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes $(BROKERS)/apicurio/runner.jar
S3_TESTS = work=$$($(IN_MEMORY) mktemp -d) && trap 'rm -rf "$$work"' EXIT && \
           $(S3_PYTHON) -m pytest --basetemp "$$work"

.PHONY: check-s3 threaded-s3 bench-s3 bench-age bench-backup bench-recipes
check-s3: all $(PACKAGE)/_lists.abi3.so $(S3_NEEDS) $(S3_SERVERS) ## buckets of MinIO and SeaweedFS, AWS credentials, MSK IAM
	@$(S3_TESTS) tests/s3 $(ONLY)

$(BROKERS)/apicurio/runner.jar: $(BROKERS)/apicurio/libs
	@tar xmzf $</*.tar.gz -C $(@D) && mv $(@D)/*-runner.jar $@

# From its second kill on, the drill has members that write to a bucket.
check-brokers: $(if $(filter-out 1,$(KILLS)),$(MINIO) $(JUDGES)/installed-s3)

# Part of check-threads.
threaded-s3: $(S3_NEEDS)
	@export TSAN_OPTIONS=suppressions=$(CURDIR)/tests/support/tsan.supp && $(S3_TESTS) tests/s3/test_servers.py

bench-s3: $(addprefix $(BUILD)/,krc bench/generate bench/measure bench/delay) $(MINIO) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes ## a replay into MinIO, beside one to disk and boto3
	@$(S3_PYTHON) bench/buckets.py $(BENCH_OUT)

.PHONY: record-buckets
record-buckets: $(BUILD)/tests/fault/shim.so $(MINIO) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes # see tests/data/releases/README.md
	@$(subst KRC=$(BUILD)/krc,KRC=$(ITS_KRC),$(S3_PYTHON)) tests/s3/recordings.py $(COMMIT)
	@$(subst KRC=$(BUILD)/krc,KRC=$(ITS_KRC),$(S3_PYTHON)) tests/formats/released.py $(COMMIT)
	@$(subst KRC=$(BUILD)/krc,KRC=$(ITS_KRC),$(S3_PYTHON)) tests/s3/released_time_fields.py $(COMMIT)

bench-backup: $(addprefix $(BUILD)/,krc bench/generate bench/measure bench/delay) $(MINIO) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes ## compression, and a backup and a restore of 2,000 partitions
	@$(S3_PYTHON) bench/backups.py $(BENCH_OUT)

bench-recipes: $(BUILD)/krc $(MINIO) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes ## the files and requests of the backup guide's recipes in a month
	@$(IN_MEMORY) $(S3_PYTHON) bench/recipes.py $(BENCH_OUT)

bench-age: $(addprefix $(BUILD)/,krc bench/measure) $(MINIO) $(JUDGES)/installed-s3 $(BROKERS)/$(NEWEST)/classes ## requests and memory for a bucket after a day and after a year
	@$(IN_MEMORY) $(S3_PYTHON) bench/age.py $(BENCH_OUT)

# A consumer of archives, and one that has not asked for their code.
S3_CONSUMERS := $(BUILD)/tests/s3/consumer $(BUILD)/tests/s3/plain_consumer
check-s3: $(S3_CONSUMERS)
$(S3_CONSUMERS): tests/s3/consumer.c $(BUILD)/libkrc.a
	@mkdir -p $(@D)
	$(Q)$(CC) -std=c23 -Iinclude $(WARN) $(if $(filter consumer,$(@F)),-DUSE_ARCHIVES) $(ALL_LDFLAGS) $^ -o $@ $(LIBS)

check-brokers: $(if $(filter years lookups takeover,$(or $(SCENARIOS),years)),$(MINIO) $(JUDGES)/installed-s3)

# It needs MinIO and boto3, too.
include tests/conformance/conformance.mk
