# The tests that docs/reference/limits.md names must exist.
set -eu
named=$(sed -n 's/.*| `\([a-z_/.]*\)`: `\([a-z_]*\)` |$/\1:\2/p' docs/reference/limits.md)
[ -n "$named" ]
for test in $named; do
    grep -q -e "START_TEST(${test#*:})" -e "def ${test#*:}(" "tests/${test%:*}" ||
        { echo "no test $test"; exit 1; }
done
