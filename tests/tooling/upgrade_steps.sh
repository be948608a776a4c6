#!/bin/sh
# Only a new row of the changelog that has a step excuses a break: tests/upgrade/README.md.

me=tests/tooling/upgrade_steps.sh
. tests/cli/common

cat >"$dir/changelog" <<'END'
## 2.0.0 (not released yet)
- `krc_prose` is new.
| `krc_old`, `krc files --until` | Removed. Use of `krc_new` is faster. | Call `krc_new`. <!-- breaks a.md: ./old --> |
| `krc_stepless` | Removed. | <!-- breaks a.md: ./stepless --> |
| `krc_changed` | It waits longer. | Set a timeout. |
## 1.0.0
| `krc_ancient` | Removed. | Remove the call. <!-- breaks a.md: ./ancient --> |
END

# covers METHOD ARGUMENTS...
covers() {
    PYTHONPATH=tests/upgrade python3 -B -c 'import sys, steps
found = steps.Steps(sys.stdin.read(), "## 1.0.0 (not released yet)\n")
print(getattr(found, "cover_" + sys.argv[1])(*sys.argv[2:]))' "$@" <"$dir/changelog"
}

same 'a name' True "$(covers name krc_old)"
same 'a flag' True "$(covers name files --until)"
same 'that flag of another command' False "$(covers name read --until)"
for name in krc_ol krc_new krc_prose krc_stepless krc_changed krc_ancient; do
    same "the name $name" False "$(covers name $name)"
done
same 'a command' True "$(covers command a.md './old --flag')"
same 'that command on another page' False "$(covers command b.md ./old)"
for command in ./other ./stepless ./ancient; do
    same "the command $command" False "$(covers command a.md $command)"
done
