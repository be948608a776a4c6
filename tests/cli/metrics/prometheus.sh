#!/bin/sh
# What promtool says about the metrics, the alert rules and the queries of the dashboard.

me=tests/cli/metrics/prometheus.sh
. tests/cli/common

accepts() {
    scripts/promtool "$@" >"$dir/said" 2>&1
    accepted=$?
    same "promtool $*: $(cat "$dir/said")" 0 $accepted
}

run 3 replay -d "$LOGS" -o 0 --to "$dir/to" --metrics-file "$dir/krc.prom"
accepts check metrics <"$dir/krc.prom"
accepts test rules tests/cli/metrics/alerts.yml
same 'each alert has a test' "$(grep -o 'Krc[A-Za-z]*' examples/alerts.yml | sort -u)" \
    "$(grep -o 'Krc[A-Za-z]*' tests/cli/metrics/alerts.yml | sort -u)"

sed 's/$__rate_interval/1m/' examples/dashboard.json |
    jq '{groups: [{name: "dashboard", rules: [.panels[].targets[].expr] | to_entries |
        map({record: "query\(.key)", expr: .value})}]}' >"$dir/queries.yml"
same 'the dashboard is JSON' 0 $?
accepts check rules "$dir/queries.yml"

for name in $(grep -oh 'krc_[a-z_]*' examples/alerts.yml examples/dashboard.json | sort -u); do
    same "$name exists" 1 "$(grep -c "^# TYPE $name " "$dir/krc.prom")"
done
