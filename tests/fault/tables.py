"""The commands and the faults.  Each command meets each fault, at each call that the fault fits."""
from collections import namedtuple
from pathlib import Path
from signal import SIGABRT, SIGSEGV

from results import decompressed, exact, joined, migrated, pruned, repaired, restored, saved

# line    the arguments of krc, and then its limit of open files, if any; it writes below disk/
# result  what is compared (results.py)
# mode    of the cluster (cluster.c)
# before  a command that prepares disk and group
# crash   that command is killed at its last call of this kind that leaves work for `line`
# done    the error of a second run if the first has done the work
# changes false: it only reads, and what it prints is compared
# past    `before` runs once in each of these modes, and not in `mode`; "pause" lets a second pass
# damaged after `before`, the files of these patterns below disk/to lose their second half
Command = namedtuple("Command", "line result mode before crash done changes past damaged",
                     defaults=(exact, "classic", None, None, None, True, "", ""))

ONLINE = "-b BROKER -F ../quick"
REPLAY = f"replay {ONLINE} -t t --to disk/to -X commit.interval.bytes=1500"
SMALL = "-X commit.interval.bytes=300"
TABLE = f"replay {ONLINE} -t t --to sqlite:disk/to.db {SMALL}"
FOLLOW = f"{REPLAY} --follow -c 40"  # all records
JOIN = f"{REPLAY} -g g --join"
JOIN_CONSUMER = f"{JOIN} -X group.protocol=consumer"
JOIN_TABLE = f"{TABLE} -g g --join"
FOLDER = "replay -d logs -t txns:0 -t trimmed --to disk/to -X commit.interval.bytes=30000"
FEW_FDS = "NOFILE=34"  # the partitions share one descriptor
NEVER_STUCK = f"-Xtransaction.stuck.ms={2**62}"
READ = f"read {ONLINE} -t t -e -J -g g"
STORE = "--store disk/krc.db"
IMPORT = f"offsets import {ONLINE} -g g ../offsets.csv"
RESET = f"offsets reset {ONLINE} -g g -t t --to-offset 4 --execute"
MIGRATE = (f"offsets migrate {ONLINE} -g g -t t --map-topic t=copy --to-bootstrap-server BROKER "
           "--to-command-config ../quick --execute")
BACKUP = f"{REPLAY} --format segment --with-groups"
SAVE = f"backup {ONLINE} -t t --to disk/to"  # it compresses
REPAIR = f"repair disk/to {ONLINE} --execute"
SMALL_FILES = f"--rotate 300 {SMALL}"
BY_VALUE = "--partition-by text=value,year,month,day --until 4"
PRUNE = "prune disk/to --before @now --not-compacted --execute"  # all that is finished
RESTORE = f"restore {ONLINE} --map-topic t=new --execute -q"
FIXTURE = Path("tests/data/fixtures/kafka-4.3.1").resolve()
TYPED = Path("tests/data/decode").resolve()
AVRO = f"-d {TYPED}/logs -t orders --decode key=q,value=avro:{TYPED}/order.avsc"
FLAT = "--columns offset,value.*,again=value.item,value_error --drop key,value.price"
TLS = "-X security.protocol=SSL -X ssl.truststore.location=../cert.pem"
SCRAM = ("-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-256 "
         "-X sasl.username=user -X sasl.password=pencil")

INPUTS = {
    "quick": b"reconnect.backoff.ms=1\nretry.backoff.ms=1\n"
             b"request.timeout.ms=600000\ndefault.api.timeout.ms=600000\n",  # no way out of a hang
    "offsets.csv": b"t,0,13\nt,1,18\n",
}

COMMANDS = {
    "jsonl-commit": Command(f"{REPLAY} -g g --commit"),
    "jsonl-gzip": Command(f"{REPLAY} --compress gzip"),
    "jsonl-zstd": Command(f"{REPLAY} --compress zstd"),
    "raw-gzip": Command(f"{REPLAY} --format raw --compress gzip:6"),
    "raw-zstd": Command(f"{REPLAY} --format raw --compress zstd"),
    "segment": Command(f"{REPLAY} --format segment {SMALL}"),
    "sqlite": Command(TABLE),
    "parquet": Command(f"{REPLAY} --format parquet {SMALL}"),
    "parquet-avro": Command(f"replay {AVRO} --to disk/to --format parquet --compress gzip"),
    "flat-parquet": Command(f"replay {AVRO} --to disk/to --format parquet {FLAT}"),
    "flat-lines": Command(f"replay {AVRO} --to disk/to {FLAT}"),
    "parquet-spool": Command(f"{FOLDER} --format parquet --jobs 2 -X spool.memory.bytes=0"),
    "filter": Command(f"{REPLAY} --grep 1 {SMALL}"),
    "hours": Command(f"{REPLAY} --partition-by hour --compress zstd {SMALL}"),
    "levels": Command(f"{REPLAY} --format parquet {BY_VALUE}"),
    "join-days": Command(f"{JOIN} --partition-by day {SMALL}", joined),
    "resume": Command(f"{REPLAY} --rotate 1h", before=f"{REPLAY} --rotate 1h", crash="create"),
    "follow-jsonl": Command(f"{FOLLOW} --rotate 1KiB", mode="growing"),
    "follow-raw": Command(f"{FOLLOW} --rotate 1h --format raw", mode="growing"),
    "follow-gzip": Command(f"{FOLLOW} --rotate 1h --compress gzip", decompressed, "growing"),
    "follow-segment": Command(f"{FOLLOW} --rotate 1h --format segment", mode="growing"),
    "follow-sqlite": Command(f"{TABLE} --follow -c 40", mode="growing"),
    "join-classic": Command(JOIN, joined),
    "join-consumer": Command(JOIN_CONSUMER, joined, "consumer"),
    "join-sqlite": Command(JOIN_TABLE, joined),
    "join-gzip": Command(f"{JOIN} --compress gzip", joined),
    "recover-cut": Command(f"{JOIN} --recover", joined, before=JOIN, crash="send"),
    "recover-keep": Command(f"{JOIN} --recover", joined, before=JOIN, crash="receive"),
    "recover-consumer": Command(f"{JOIN_CONSUMER} --recover", joined, "consumer",
                                before=JOIN_CONSUMER, crash="receive"),
    "recover-sqlite": Command(f"{JOIN_TABLE} --recover", joined, before=JOIN_TABLE, crash="send"),
    "few-fds-gzip": Command(f"{REPLAY} --compress gzip {FEW_FDS}"),
    "few-fds-segment": Command(f"{FOLLOW} --format segment {FEW_FDS}", mode="growing"),
    "few-fds-join": Command(f"{JOIN} {FEW_FDS}", joined),
    "folder-jobs": Command(f"{FOLDER} --jobs 3 --rotate 8KiB"),
    "folder-segment": Command(f"{FOLDER} -t txns-open {NEVER_STUCK} --format segment {STORE}"),
    "decode": Command(f"replay {AVRO} --to sqlite:disk/to.db"),
    "read-store": Command(f"{READ} {STORE}"),
    "read-commit": Command(f"{READ} --commit"),
    "import-store": Command(f"{IMPORT} {STORE}"),
    "import-group": Command(IMPORT),
    "import-tls": Command(f"{IMPORT} {TLS}", mode="tls"),
    "import-scram": Command(f"{IMPORT} {SCRAM}", mode="scram"),
    "reset-store": Command(f"{RESET} {STORE}", before=f"{READ} {STORE}"),
    "reset-group": Command(RESET, before=IMPORT),
    "delete-store": Command(f"offsets delete {STORE} -g g --execute", before=f"{READ} {STORE}",
                            done="nothing to delete"),
    "delete-group": Command(f"offsets delete {ONLINE} -g g -t t --execute", before=IMPORT,
                            done="has no committed offset"),
    "migrate-store": Command(f"{MIGRATE} --to-store disk/krc.db --same-offsets", before=IMPORT),
    "migrate-undo": Command("offsets migrate --undo disk/report --to-store disk/krc.db --execute",
                            migrated, before=f"offsets migrate -d {FIXTURE} -g billing -g behind "
                            "--same-offsets --to-store disk/krc.db --report disk/report --execute"),
    "migrate-group": Command(f"{MIGRATE} --report disk/report", migrated, before=IMPORT),
    "with-groups": Command(BACKUP, before=IMPORT),
    "restore": Command(f"{RESTORE} -d disk/to {STORE}", restored, before=f"{BACKUP} -g g --commit"),
    "restore-jsonl": Command(f"{RESTORE} --jsonl disk/to", restored,
                             before=f"{REPLAY} --compress zstd --rotate 1h"),
    "restore-point": Command(f"{RESTORE} -d disk/to --point latest", restored,
                             before=f"{BACKUP} -g g --commit"),
    "prune": Command(PRUNE, pruned, before=f"{REPLAY} {SMALL_FILES}"),
    "prune-levels": Command(PRUNE, pruned, before=f"{REPLAY} {BY_VALUE}"),
    "prune-points": Command(PRUNE, pruned, before=f"{BACKUP} {SMALL_FILES}"),
    "backup": Command(SAVE, saved, before=IMPORT),
    "backup-keep": Command(f"{SAVE} --keep 1s", saved, "trimmed", SAVE, past="young emptied pause"),
    "prune-keep": Command("prune disk/to --keep 1s --execute", pruned, before=SAVE,
                          past="young emptied pause trimmed"),
    "repair": Command(REPAIR, repaired, before=SAVE, past="young classic",
                      damaged="t-0/*0.log.zst _krc/commits/t-1/*/* _krc/settings"),
    "repair-store": Command(REPAIR, repaired, before=f"{BACKUP} {SMALL_FILES}",
                            damaged="t-0/*00.log krc.db"),
    "status": Command("status disk/to -J", before=SAVE, past="young classic", changes=False),
    "read-archive": Command("read -d disk/to -J", before=f"{BACKUP} {SMALL_FILES}", changes=False),
    "verify": Command("verify -d disk/to", before=f"{BACKUP} {SMALL_FILES}", changes=False),
    "files": Command("files disk/to", before=f"{REPLAY} {SMALL_FILES}", changes=False),
    "points": Command("points disk/to", before=BACKUP, changes=False),
}

# Each run of these commands takes long.  In a sample of all commands, they get half as many calls
# for the main faults, and a quarter as many for the others.
MAIN_FAULTS = {"malloc", "eio", "kill"}
COSTLY = {"backup", "backup-keep", "prune-keep", "repair", "repair-store", "status"}

# action  of the shim, at the calls of `kinds` (shim/shim.h)
# reason  what the message of a failed run must have; None: the run must not fail
# power   what a power cut after the run loses of all that was not flushed; each is tried
# twice   before the power cut, a second run uses what the first has not flushed, and is killed
Fault = namedtuple("Fault", "action kinds reason power twice",
                   defaults=(None, "nothing some", False))

CHANGES = "create write truncate flush rename remove"
SOCKETS = "connect send receive"
FILES = f"{CHANGES} open read stat fcntl list map print"
CALLS = f"{FILES} {SOCKETS}"
SPACE = "create write flush rename print"

MEMORY = "out of memory|not enough memory|Cannot allocate memory|shared object descriptor"
IO = "Input/output error|disk I/O error"
FULL = "No space left on device|disk space|disk is full"
NETWORK = "connection|no response"

FAULTS = {
    "malloc": Fault("fail", "malloc", MEMORY),
    "sqlite": Fault("fail", "sqlite", MEMORY),
    "codec": Fault("fail", "codec", MEMORY),
    "libuv": Fault("fail", "libuv", MEMORY),
    "openssl": Fault("fail", "openssl", f"{MEMORY}|TLS|OpenSSL|certificate"),
    "eio": Fault("fail", FILES, IO, "nothing some all"),
    "socket": Fault("fail", SOCKETS, NETWORK),
    "short": Fault("short", "read write print send receive"),
    "eintr": Fault("eintr", CALLS, "Interrupted system call|disk I/O error"),
    "full": Fault("full", SPACE, FULL),
    "kill": Fault("kill", CALLS, power="nothing some all"),
    "torn": Fault("half", "write"),
    "stop": Fault("stop", CALLS, f"{NETWORK}|is writing to"),
    "int": Fault("int", CALLS, "interrupted|stopped|did not end in time"),
    "kill-twice": Fault("kill", CHANGES, power="all", twice=True),
    "torn-twice": Fault("half", "write", power="some", twice=True),
}

# SQLite does not pass on why these calls have failed, but what it concludes.
SQLITE_REASONS = {
    "create": "cannot create a file next to it",
    "open": "no write permission",
    "stat": "no write permission",
    "read": "is damaged",
    "fcntl": "locking protocol|locked by another process",
}

# These libraries do not survive the failure of some of their own allocations.
LIBRARY_CRASHES = {("libuv", "libuv", SIGABRT), ("openssl", "libcrypto", SIGSEGV),
                   ("openssl", "libssl", SIGSEGV)}

ALWAYS = [line.split() for line in Path(__file__).with_name("always.txt").read_text().splitlines()]
