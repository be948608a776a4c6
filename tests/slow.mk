# The tests that CI leaves out.  `make check-slow` takes a sample of the longest ones, and
# `make check-exhaustive` runs all of them.

UNSAMPLED := check-newest model-full mutants coverage check-prometheus check-minimal check-reproducible \
             check-fresh check-static check-cmake check-engines check-editions check-debezium check-pydantic \
             check-old-sqlite check-sanitized check-versions check-mirror check-translate check-pip \
             check-conformance-all check-site check-upgrade-lakehouse
# Each part is quoted, because it may have arguments.
SLOW_PARTS := $(UNSAMPLED:%='%') 'check-s3 ONLY=-mone_broker' 'check-s3 ONLY=-mthree_brokers' \
              'check-brokers OUTSIDE_CI=1'
EXHAUSTIVE_PARTS := $(SLOW_PARTS) 'soak' $(MACHINES:%='check-arch MACHINES=%')
sampled_parts = $(SLOW_PARTS) 'soak SEED=$1 MINUTES=5 SAMPLE=12' \
                'check-arch MACHINES=$(word $(shell expr $1 % $(words $(MACHINES)) + 1),$(MACHINES))'

# $(call run_parts,PARTS)
run_parts = set --; for part in $1; do set -- "$$@" "$(MAKE) --no-print-directory $$part"; done; \
            scripts/tally -t $@ "$$@"

.PHONY: check-slow check-exhaustive
check-slow: SLOW_SEED = $(or $(SEED),$(shell date +%Y%j))
check-slow: ## what CI leaves out, with a sample of the faults and processors; as root: SEED=N
	@echo 'check-slow: SEED=$(SLOW_SEED)'
	+@$(call run_parts,$(call sampled_parts,$(SLOW_SEED)))
check-exhaustive: ## the same with every fault at every call, and on all processors; as root
	+@$(call run_parts,$(EXHAUSTIVE_PARTS))

.PHONY: exhaustive-parts
exhaustive-parts: # for .github/workflows/slow.yml, which ends a job after six hours
	@printf '%s\n' $(EXHAUSTIVE_PARTS)
