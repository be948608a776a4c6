#!/bin/sh
# make test MODULE=... has tests for each module, and unit tests are in the directory of their code.

me=tests/tooling/modules.sh
. tests/cli/common

untested() {
    make --no-print-directory untested-modules "$@"
}
same 'modules without tests, and stale entries of tests/modules.mk' '' "$(untested)"
same 'both are noticed' 'cmd/metrics cmd/metrics:cli/gone' "$(untested TESTS_cmd/metrics=cli/gone)"

# These two have tests of migrate/match and backup/verify that scripts/unlinted.txt lists.
same 'directories of tests that are no module' 'admin/migrate admin/verify' "$(
    find tests/unit -name 'test_*.c' | sed 's#^tests/unit/##; s#/[^/]*$##' | sort -u |
        while read -r module; do [ -d "$module" ] || [ -d "tools/$module" ] || echo "$module"; done | xargs
)"
