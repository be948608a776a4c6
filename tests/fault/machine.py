"""A disk, a cluster, and krc between them.  Each process has one, in its working directory."""
import glob
import os
import shutil
import signal
import subprocess
from collections import namedtuple

from scripted import Scripted

KRC, SHIM, POWERCUT, CLUSTER = (os.path.abspath(os.environ[name])
                                for name in ("KRC", "SHIM", "POWERCUT", "CLUSTER"))
LOGS = os.path.abspath("tests/data/fixtures/kafka-4.3.1")
ENVIRONMENT = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
HANG_S = int(os.environ.get("HANG_S", 120))  # for a run of some milliseconds

# files: (path, bytes) for all below disk/, with None for a folder; offsets: see cluster.c
State = namedtuple("State", "files offsets")
EMPTY = State((), "-1,-1,;" * 4)
# status: negative for a signal; calls: what the shim has logged
Run = namedtuple("Run", "status out err calls")


class Wrong(Exception):
    """krc has broken a rule."""


def read(path):
    with open(path, "rb", buffering=0) as file:
        return file.read()


def write(path, data):
    with open(path, "wb") as file:
        file.write(data)


def files_below(folder):
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        yield entry.path, None if entry.is_dir() else read(entry.path)
        if entry.is_dir():
            yield from files_below(entry.path)


def clear(folder):
    for entry in list(os.scandir(folder)):
        if entry.is_dir():
            clear(entry.path)
        (os.rmdir if entry.is_dir() else os.unlink)(entry.path)


def put_files(state, folder):
    """Replaces the disk/ of that folder."""
    os.makedirs(f"{folder}/disk", exist_ok=True)
    clear(f"{folder}/disk")
    for path, data in state.files:
        os.mkdir(f"{folder}/{path}") if data is None else write(f"{folder}/{path}", data)


def on_alarm(*_):
    raise Wrong(f"no end within {HANG_S} s")


def wait(pid, while_stopped):
    try:
        while True:
            signal.alarm(HANG_S)
            status = os.waitpid(pid, os.WUNTRACED)[1]
            if not os.WIFSTOPPED(status):
                return os.waitstatus_to_exitcode(status)
            while_stopped()
            os.kill(pid, signal.SIGCONT)
    except BaseException:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        raise
    finally:
        signal.alarm(0)


def start_guard():
    """It leads the process group of all runs, and kills that group once this process has ended.

    posix_spawn is faster than fork, but cannot ask the kernel to end a child with its parent.
    The guard ignores SIGHUP, which the whole group gets if a run is suspended at that moment.
    """
    return subprocess.Popen(["/bin/sh", "-c", "read -r _; kill -KILL 0"], stdin=subprocess.PIPE,
                            process_group=0,
                            preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN))


class Machine:
    def __init__(self):
        os.mkdir("disk")
        os.mkdir("tmp")
        os.symlink(LOGS, "logs")
        signal.signal(signal.SIGALRM, on_alarm)
        self.guard = start_guard()
        cluster = Scripted(CLUSTER, "../cert.pem", "../key.pem")
        self.address, self.ask = cluster.address, cluster.tell

    def restore(self, mode, state, trace):
        put_files(state, ".")
        write("trace", trace)
        self.begin(mode, state.offsets)

    def begin(self, mode, offsets):
        self.ask(f"begin {mode} {offsets}")

    @staticmethod
    def damage(pattern):
        """The files lose their second half, also after a power cut."""
        for path in glob.glob(pattern) or [pattern]:
            length, name = os.path.getsize(path) // 2, path.removeprefix("disk/")
            os.truncate(path, length)
            write("trace", read("trace") + f"cut {length} {name}\nflush {name}\n".encode())

    def state(self):
        """Also ends all connections and sessions, so that the state cannot change later."""
        return State(tuple(files_below("disk")), self.ask("expire"))

    def run(self, line, fault=None, while_stopped=None, name="run", moment=0):
        """With a fault, the changes on the disk are appended to the trace."""
        environment = dict(ENVIRONMENT, TMPDIR="tmp")
        if fault:
            environment.update(LD_PRELOAD=SHIM, KRC_FAULT=fault, KRC_FAULT_BELOW="disk",
                               KRC_FAULT_LOG=f"{name}.calls", KRC_FAULT_TRACE="trace",
                               KRC_FAULT_MOMENT=str(moment))
            write(f"{name}.calls", b"")
        streams = [(os.POSIX_SPAWN_OPEN, fd, f"{name}.{fd}", os.O_RDWR | os.O_CREAT | os.O_TRUNC,
                    0o600) for fd in range(3)]
        words = line.replace("BROKER", self.address).split()
        if words[-1].startswith("NOFILE="):  # `env`, so that only krc has the shim
            limit = words.pop().removeprefix("NOFILE=")
            start = ["/bin/sh", "-c", f'ulimit -n {limit} && exec env "$@"', "sh",
                     *(f"{name}={value}" for name, value in environment.items()), KRC]
            environment = {}
        else:
            start = [KRC]
        pid = os.posix_spawn(start[0], [*start, *words], environment, file_actions=streams,
                             setpgroup=self.guard.pid, setsigdef=[signal.SIGINT])
        return Run(wait(pid, while_stopped), read(f"{name}.1"),
                   read(f"{name}.2").decode(errors="replace"),
                   read(f"{name}.calls").decode().split() if fault else [])

    @staticmethod
    def cut_power(seed):
        shutil.rmtree("disk")
        subprocess.run([POWERCUT, "trace", str(seed), "disk"], check=True)
