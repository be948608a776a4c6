#!/bin/sh
# make test MODULE=... has tests for each module, and unit tests are in the directory of their code.

me=tests/tooling/modules.sh
. tests/cli/common

untested() {
    make --no-print-directory untested-modules "$@"
}
same 'modules without tests, and stale entries of tests/modules.mk' '' "$(untested)"
same 'both are noticed' 'cmd/metrics cmd/metrics:cli/gone' "$(untested TESTS_cmd/metrics=cli/gone)"
same 'modules without quick tests' '' "$(untested PART=quick)"
same 'directories of sources that are no module' '' "$(
    modules=" $(make test MODULE=none 2>&1 | sed 's/.*one of: //; s/[.] *Stop.*//' | tr '\n' ' ') "
    find . -path ./build -prune -o -path ./tests -prune -o \( -name '*.c' -o -name '*.py' \) -print |
        sed 's#^[.]/##; s#^tools/##; s#/[^/]*$##' | sort -u |
        while read -r module; do case $modules in *" $module "*) ;; *) echo "$module" ;; esac; done
)"
same 'a module without tests fails' 'test: bench has no quick tests' "$(
    make test MODULE=bench 2>&1 >/dev/null | grep '^test:'
)"
same 'stale entries of tests/parts.mk' '' "$(make --no-print-directory stale-long-tests)"

tests_in() {
    make -n unit command python backups PART="$1" | sed -e ':a' -e '/\\$/ { N; s/\\\n//; ba }' | grep scripts/tally |
        grep -oE 'tests/[a-z0-9_/]*(/test_[a-z0-9_]*|\.sh)|bin/mypy'
}
all=$(tests_in '' | sort)
same 'the list of tests' 2 "$(echo "$all" | grep -cE 'cli/stop.sh|fault/test_alloc')"
same 'each test is in exactly one part' "$all" "$({ tests_in quick && tests_in long; } | sort)"

{ grep -hE 'SCENARIOS=|BROKER_RUN|check.py' .ci/run tests/tests.mk tests/slow.mk && make -s print-SLOW_SCENARIOS; } |
    grep -oE '[a-z-]+' >"$dir/named"
same 'scenarios with real brokers that nothing runs' '' "$(
    sed -n 's/^    "\([a-z-]*\)": .*/\1/p' tests/kafka/check.py | grep -vxFf "$dir/named"
)"

# These two have tests of migrate/match and backup/verify that scripts/unlinted.txt lists.
same 'directories of tests that are no module' 'admin/migrate admin/verify' "$(
    find tests/unit -name 'test_*.c' | sed 's#^tests/unit/##; s#/[^/]*$##' | sort -u |
        while read -r module; do [ -d "$module" ] || [ -d "tools/$module" ] || echo "$module"; done | xargs
)"
