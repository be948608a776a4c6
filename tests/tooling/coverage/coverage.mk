# What the tests run of the code: tests/tooling/coverage/README.md.

COVERING := unit model command corpora limits faults simulate
COVERING_TOOLS := python backups lives check-formats check-decoding check-s3
COVERING_SCENARIOS := kerberos lookups restore
COUNTING = $(MAKE) --no-print-directory VARIANT=cov
COVERAGE := build/cov/report
GCOV     ?= gcov

.PHONY: coverage coverage-report
coverage: ## run the tests with counters; a table of modules, and the lines that are left
	@mkdir -p build/cov && find build/cov -name '*.gcda' -delete
	+@scripts/tally "" $(COVERING:%="$(COUNTING) SEEDS=100 %") $(COVERING_TOOLS:%="$(COUNTING) %") \
	    "$(COUNTING) check-brokers SCENARIOS='$(COVERING_SCENARIOS)'" "$(COUNTING) coverage-report"

# gcov names each file without counters: it has only tables, or all its lines are left.
coverage-report: ## the same report from the counters so far
	@rm -rf $(COVERAGE) && mkdir -p $(COVERAGE)
	@$(GCOV) --json-format --stdout --branch-probabilities >$(COVERAGE)/gcov.json \
	    $(patsubst $(BUILD)/%,build/cov/%,$(LIB_OBJ) $(CMD_OBJ) $(MODEL_OBJ) $(COUNTED))
	@python3 tests/tooling/coverage/report.py $(COVERAGE) tests/tooling/coverage/reasons.txt <$(COVERAGE)/gcov.json; \
	    status=$$?; genhtml -q --branch-coverage --no-function-coverage -t krc -p "$(CURDIR)" \
	    -o $(COVERAGE) $(COVERAGE)/lcov.info && exit $$status
