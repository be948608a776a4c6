"""run.py KIND SECONDS FOUND TARGET...: fuzzes each target; inputs, findings and logs go to FOUND."""
import os
import re
import subprocess
import sys
from pathlib import Path

# Stacks of allocations are slow, and a finding shows them when it is run alone.
ASAN = "malloc_context_size=0:quarantine_size_mb=16:allocator_release_to_os_interval_ms=-1"
FLAGS = ["-timeout=60", "-rss_limit_mb=2048", "-print_final_stats=1", "-reload=0",
         "-entropic_scale_per_exec_time=1"]
KIND, SECONDS, FOUND, *TARGETS = sys.argv[1:]
# With thousands of edges in each run, the entropic schedule takes half of the time.
# Without detect_leaks, leaks are still reported at the end.
FASTER = {} if KIND == "deep" else {
    "cluster": ["-entropic=0", "-use_counters=0"],
    "session": ["-entropic=0", "-use_counters=0"],
    "log": ["-entropic=0", "-use_counters=0", "-max_len=512"],
    "tls": ["-use_counters=0", "-detect_leaks=0"],
}


def last(pattern, text):
    return (re.findall(pattern, text) or ["0"])[-1]


def fuzz(target, seconds, found):
    (found / target).mkdir(parents=True, exist_ok=True)
    command = [f"build/fuzz/{KIND}/tests/fuzz/{target}", *FLAGS, *FASTER.get(target, []),
               f"-max_total_time={seconds}", f"-artifact_prefix={found}/{target}-",
               found / target, f"tests/fuzz/corpus/{target}"]
    before = os.times()
    run = subprocess.run(command, env={"ASAN_OPTIONS": ASAN, **os.environ}, stderr=subprocess.PIPE,
                         errors="replace")
    _, _, user, system, wall = (now - then for now, then in zip(os.times(), before))
    (found / f"{target}.log").write_text(run.stderr)
    runs, edges = last(r"executed_units: (\d+)", run.stderr), last(r"cov: (\d+)", run.stderr)
    failed = run.returncode != 0
    if failed:
        print(re.split(r"^#\d+\t.*\n", run.stderr, flags=re.M)[-1], file=sys.stderr)
    print(f"{target} {KIND} wall={wall:.0f} cpu={user + system:.1f} executions={runs} "
          f"findings={failed:d} edges={edges}", flush=True)
    return failed


sys.exit(sum(fuzz(target, SECONDS, Path(FOUND)) for target in TARGETS))
