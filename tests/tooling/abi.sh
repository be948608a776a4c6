#!/bin/sh
# packaging/check-abi accepts additions to the public headers, and nothing else.

me=tests/tooling/abi.sh
. tests/cli/common

mkdir "$dir/include" "$dir/packaging"
cp packaging/check-abi packaging/libkrc.abi "$dir/packaging"

# build EDIT: a library of empty functions, from the headers after a sed script on $header
build() {
    cp include/*.h "$dir/include"
    sed "$1" "include/$header" >"$dir/include/$header"
    [ -z "$1" ] || ! cmp -s "include/$header" "$dir/include/$header" || same "$1" "an edit" "none"
    awk 'BEGIN { print "#include <krc-admin.h>\n#include <krc-bindings.h>" } /^KRC_API/ { open = 1 }
        open { sub(/ KRC_MUST_USE/, ""); open = !sub(/;.*/, " {}"); print }' \
        "$dir"/include/*.h >"$dir/empty.c"
    # The library also exports this function for the Python package, so the dump has it.
    echo 'const void *krc_private_decoder_binding(void) {}' >>"$dir/empty.c"
    (cd "$dir" && ${CC:-cc} -w -g -fPIC -shared -Wl,-soname,libkrc.so.1 -Iinclude empty.c -o empty.so)
}

# check EDIT ERR
check() {
    build "$1" && (cd "$dir" && packaging/check-abi empty.so) >"$dir/out" 2>&1
    same "exit status after $1" "$((${#2} > 0))" $?
    same "error after $1" "$2" "$(sed -n 's/^check-abi: \(.*\); see .*/\1/p' "$dir/out")"
}

header=krc.h
type='a function or type has changed'
check 's/^KRC_API void krc_close.*/&\nKRC_API void krc_more(krc *krc);/
       s/KRC_STATS_OPENMETRICS }/KRC_STATS_OPENMETRICS, KRC_STATS_MORE }/' ''
check 's/^} krc_replay_options;/    int more;\n&/' "$type"
check 's/^    bool base64;/& bool in_padding;/' "$type"
check 's/(\*wants)(void \*arg, /&int more, /' "$type"
check '/^KRC_API void krc_wakeup/d' "$type"
check 's|^    /\* may grow|    int more;\n&|' ''

# ---- rows may gain fields at their ends, and nothing else
header=krc-admin.h
check 's|^    /\* may grow|    bool more; const struct krc_lag *other;\n&|' ''
check 's/^    int64_t wanted_offset;/& int more;/' "$type"
check 's/^    bool is_upper_bound;/& bool in_padding;/' "$type"
check 's/^    int64_t wanted_offset;/    int32_t wanted_offset;/; s|^    /\* may grow|    int more;\n&|' "$type"
check '/^    bool lacks_group;/d' "$type"
check '/^struct krc_owned/,/^}/s/^};/    int more;\n&/' "$type"
check 's/^    KRC_CHANGE_APPLIED,/    KRC_CHANGE_MORE,\n&/' "$type"
check '/^KRC_API void krc_restore_free/d' "$type"
