"""One job, done in three ways: by the command, by a C program (jobs.c), and by the package.

Each way returns the names of its findings, and its status.
"""

import contextlib
import json
import subprocess
import tempfile
from dataclasses import dataclass, field

import krc
from logs import BUILD
from logs import krc as command


@dataclass
class Job:
    verb: str
    first: object
    second: object = ""
    properties: dict = field(default_factory=dict)


def words_of(job):
    first, second = str(job.first), str(job.second)
    option, _, value = second.partition("=")
    return {
        "read": [
            "read",
            "-t",
            first,
            "-e",
            "-o",
            "earliest" if second == str(krc.EARLIEST) else second,
        ],
        "moment": ["read", "-t", first, "-o", f"@{second}", "--until", f"@{second[:-1]}1"],
        "jsonl": ["replay", "-t", first, "--to", second],
        "parquet": ["replay", "-t", first, "--to", second, "--format", "parquet"],
        "backup": ["backup", "-t", first, "--to", second],
        "status": ["status", first, "--max-age", f"{second[:-3]}s"],
        "repair": ["repair", first],
        "verify": ["verify", "-d", first],
        "files": ["files", first],
        "points": ["points", first],
        "prune": ["prune", first, "--before", f"@{second}", "--execute"],
        "restore": ["restore", "-d", first, f"--{option}", value],
        "compare": ["compare", "-t", first, "--to-log-dir", second],
        "translate": ["offsets", "translate", "--from-file", first, "--to-log-dir", second],
    }[job.verb]


def by_command(job):
    flags = {"bootstrap.servers": "-b", "log.dirs": "-d"}
    words = [*words_of(job), "--log-format", "json"]
    for name, value in job.properties.items():
        words += [flags[name], str(value)] if name in flags else ["-X", f"{name}={value}"]
    if job.verb == "verify":
        words.append("-J")
    done = command(*words, status=None, timeout=60)
    lines = done.stdout if job.verb == "verify" else done.stderr
    return {json.loads(line).get("finding") for line in lines.splitlines()} - {
        None
    }, done.returncode


def by_c(job):
    properties = [f"{name}={value}" for name, value in job.properties.items()]
    words = [
        BUILD / "tests/unit/python/jobs",
        job.verb,
        str(job.first),
        str(job.second),
        *properties,
    ]
    done = subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)
    return set(done.stdout.split()), done.returncode


def read(job, findings):
    with krc.Consumer(job.properties, findings=findings) as consumer:
        for place in consumer.partitions(job.first):
            consumer.assign(*place, start=job.second, until=krc.PRESENT_END)
        while not consumer.ended:
            with contextlib.suppress(krc.Error):
                consumer.poll(0.1)


def administer(job, findings):
    with krc.Admin(job.properties, findings=findings) as admin:
        if job.verb == "restore":
            option, value = job.second.split("=", 1)
            value = int(value) if value.isdigit() else value
            value = dict([value.split("=")]) if option == "map-topic" else value
            return admin.plan_restore(log_dir=job.first, **{option.replace("-", "_"): value})
        with krc.Admin({"log.dirs": job.second}, findings=findings) as copy:
            if job.verb == "compare":
                return admin.compare(copy, [job.first])
            return admin.translate_offsets(copy, from_file=job.first)


def by_python(job):
    findings = krc.Findings()
    how = {"properties": job.properties, "findings": findings}
    with contextlib.suppress(krc.Error):
        match job.verb:
            case "read":
                read(job, findings)
            case "moment":  # a range of one millisecond, from a time that ends with 0
                start, until = krc.until_time(job.second), krc.until_time(job.second + 1)
                with tempfile.TemporaryDirectory() as to:
                    bounds = {"start": start, "until": until}
                    krc.replay(job.properties, job.first, to=to, findings=findings, **bounds)
            case "jsonl" | "parquet":
                krc.replay(
                    job.properties, job.first, to=job.second, format=job.verb, findings=findings
                )
            case "backup":
                krc.run_backup(job.properties, topic=job.first, to=job.second, findings=findings)
            case "status":
                krc.check_backup(job.first, max_age_ms=job.second, **how)
            case "repair":
                krc.repair(job.first, **how)
            case "verify":
                krc.verify_archive(job.first, **how)
            case "files":
                krc.list_files(job.first, **how)
            case "points":
                krc.list_points(job.first, **how)
            case "prune":
                krc.prune(job.first, before_ms=job.second, execute=True, **how)
            case _:
                administer(job, findings)
    return {one.name for one in findings}, findings.verdict(strict="strict" in job.properties)
