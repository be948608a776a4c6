# The tests that CI leaves out.  `make check-slow` takes a sample of the longest ones, and
# `make check-exhaustive` runs all of them.

# The scenarios with real brokers that neither .ci/run nor another target names.
SLOW_SCENARIOS := years frameworks disasters standby restore-kills stress cluster elections \
                  truncations tiered stalls groups restore restore-policy changing gaps lookups metrics \
                  refused secure kerberos pool advice help-examples views offsets decode segments takeover

# Each part is quoted, because it may have arguments.  The longest ones come first.
UNSAMPLED := 'check-s3 ONLY=-mone_broker' 'check-s3 ONLY=-mthree_brokers' check-mirror \
             check-versions check-translate check-pip check-engines \
             $(SLOW_SCENARIOS:%='check-brokers SCENARIOS=%') check-upgrade-lakehouse check-debezium \
             check-static check-cmake check-newest model-full check-editions \
             check-site check-old-sqlite check-pydantic check-prometheus
# Kafka Streams purges its topics by the clock, so this part runs last, with nothing beside it.
ALONE := 'check-brokers SCENARIOS=nights'
EXHAUSTIVE_PARTS := soak coverage check-fresh mutants mutants-sql check-minimal check-reproducible \
                    check-sanitized check-conformance-all \
                    $(MACHINES:%='check-arch MACHINES=%') $(UNSAMPLED)

# $(call one_of,WORDS) chooses a word by the seed.
SLOW_SEED = $(or $(SEED),$(shell date +%Y%j))
one_of    = $(word $(shell expr $(SLOW_SEED) % $(words $1) + 1),$1)
SAMPLED_PARTS = 'check-sanitized PART=quick' 'soak SEED=$(SLOW_SEED) SAMPLE=4 MINUTES=5' \
                'check-conformance SEED=$(SLOW_SEED)' \
                $(patsubst %,'% SEED=$(SLOW_SEED) SAMPLE=5',mutants mutants-sql) \
                'check-arch MACHINES=$(call one_of,$(MACHINES)) PART=quick' \
                '$(call one_of,check-minimal check-reproducible) PART=quick' \
                'check-fresh RELEASES=$(call one_of,forky trixie bookworm) PARTS="demo check packages installed image"' \
                $(UNSAMPLED)

# Parts run side by side, but two makes must not build the same file, and apt runs only once at a time.
.PHONY: slow-setup slow-programs
slow-setup:
	@scripts/setup && for use in brokers arch debezium fresh newest pictures; do scripts/setup $$use || exit; done
slow-programs: shared-programs downloads $(CONFORMANCE_DRIVER) $(ENGINES)/installed $(BROKERS)/mirror/libs \
               $(BROKERS)/connect/libs

# $(call run_parts,PARTS).  Most parts wait at times, so one more runs than there are processors.
define run_parts
+@$(MAKE) --no-print-directory slow-programs
+@set --; for part in $1; do set -- "$$@" "$(MAKE) --no-print-directory $$part"; done; \
    TALLY_JOBS=$$(($$(nproc) + 1)) CK_TIMEOUT_MULTIPLIER=3 scripts/tally -t -j $@ "$$@" \
    -- "$(MAKE) --no-print-directory "$(ALONE)
endef

.PHONY: check-slow check-exhaustive
check-slow: slow-setup ## what CI leaves out, with a sample of the faults, mutants and systems; as root: SEED=N
	@echo 'check-slow: SEED=$(SLOW_SEED)'
	$(call run_parts,$(SAMPLED_PARTS))
check-exhaustive: slow-setup ## the same without sampling, and with the coverage; as root
	$(call run_parts,$(EXHAUSTIVE_PARTS))

.PHONY: exhaustive-parts
exhaustive-parts: # for .github/workflows/slow.yml, which ends a job after six hours
	@printf '%s\n' $(EXHAUSTIVE_PARTS) $(ALONE)
