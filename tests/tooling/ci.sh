#!/bin/sh
# .ci/run, with a make that only notes when it runs: all parts run, in a safe order, and none fails unseen.

me=tests/tooling/ci.sh
. tests/cli/common
mkdir "$dir/.ci" "$dir/scripts" "$dir/bin"
cp .ci/run "$dir/.ci"
printf '#!/bin/sh\n' >"$dir/scripts/setup"
cat >"$dir/bin/make" <<'END'
#!/bin/sh
echo "begin $*" >>calls
case "$*" in *-programs* | *downloads) sleep 0.1 ;; esac
echo "end $*" >>calls
echo "said by $*" >&2
case "$*" in
*"$FAILS"*) exit 2 ;;
*"$IS_KILLED"*) kill -9 $$ ;;
esac
END
chmod +x "$dir/scripts/setup" "$dir/bin/"*

# ci FAILS IS_KILLED
ci() {
    : >"$dir/calls"
    PATH=$dir/bin:$PATH FAILS=$1 IS_KILLED=$2 bash "$dir/.ci/run" >"$dir/out" 2>"$dir/err"
    status=$?
    parts=$(grep -c ^end "$dir/calls")
}

# precedes FIRST SECOND
precedes() {
    same "$1 ends before $2 begins" end \
        "$(grep -E -m 1 "^end.*$1|^begin.*$2" "$dir/calls" | cut -d ' ' -f 1)"
}

ci nothing nothing
all=$parts
same 'all pass' "0 ci: $all passed, 0 failed" "$status $(tail -n 1 "$dir/out")"
same 'errors' '' "$(cat "$dir/err")"
same 'each is timed, at once and in the table' $((2 * all)) "$(grep -c ' s  CPU ' "$dir/out")"
precedes downloads check-
precedes shared-programs check
precedes test-programs 'corpora VARIANT=asan'
precedes threaded-programs check-threads

ci check-formats test-programs
same 'the others still run' "$all" "$parts"
same 'two fail' "1 ci: $((all - 2)) passed, 2 failed" "$status $(tail -n 1 "$dir/out")"
same 'they end the table' 2 "$(tail -n 3 "$dir/out" | grep -cE 'FAILED.*(check-formats|test-programs)')"
same 'their last lines precede the table' 'check-formats test-programs' \
    "$(tail -n $((all + 6)) "$dir/out" | grep '^said by' | grep -oE 'check-formats|test-programs' | sort | xargs)"
