#!/bin/sh
# Lets SPIN visit all states of each model: its law must hold, and must break with each mistake that
# the model names.

me=tests/models/spin/check.sh
. tests/cli/common

# verdict MODEL [-DMISTAKE]: "holds", "broken", or what went wrong
verdict() (
    cp "$1" "$dir/model.pml" && cd "$dir" || exit
    { spin $2 -a model.pml && cc -O1 -w -DSAFETY -DNOREDUCE pan.c -o pan && ./pan -m1000000; } >out 2>&1
    if grep -q '^pan:.*assertion violated' out && ! grep -q 'invalid array index' out; then
        echo broken
    elif grep -q 'errors: 0' out && ! grep -Eq 'not completed|too small' out; then
        echo holds
    else
        cat out
    fi
)

for model in tests/models/spin/*.pml; do
    same "$model" holds "$(verdict "$model")"
    echo "$model: $(awk '/states, stored/ { print $1 }' "$dir/out") states"
    for mistake in $(sed -n 's/^ \* MISTAKES: //p' "$model"); do
        same "$model with $mistake" broken "$(verdict "$model" "-D$mistake")"
    done
done
