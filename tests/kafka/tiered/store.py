"""Remote storage for a real broker, which can be slow, flaky or down."""

import subprocess
from pathlib import Path

from kafka import Helper
from processes import BROKERS, NEWEST, PATIENCE, wait_until

PROPERTIES = """\
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=DirectoryStore
remote.log.storage.manager.class.path={folder}/classes/
remote.log.metadata.manager.listener.name=PLAINTEXT
remote.log.manager.task.interval.ms=2000
rsm.config.directory={folder}
rlmm.config.remote.log.metadata.topic.replication.factor=1
rlmm.config.remote.log.metadata.topic.num.partitions=1
rlmm.config.remote.log.metadata.topic.min.isr=1
log.initial.task.delay.ms=500
log.retention.check.interval.ms=500
"""


class Store:
    def __init__(self, folder: str) -> None:
        self.folder, self.properties = Path(folder), PROPERTIES.format(folder=folder)
        source = Path(__file__).with_name("DirectoryStore.java")
        javac = "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", f"{folder}/classes"
        subprocess.run([*javac, "-cp", f"{BROKERS}/{NEWEST}/libs/*", source], check=True)
        self.behave()

    def behave(self, read_ms: int = 0, failing: float = 0, late: float = 0) -> None:
        (self.folder / "next").write_text(f"{read_ms} {failing} {late}")
        (self.folder / "next").replace(self.folder / "manner")


def tier(helper: Helper, logs: str, *topics: str) -> None:
    """Moves all records of these topics to remote storage."""

    def has_moved() -> bool:
        try:
            files = (file for topic in topics for file in Path(logs).glob(f"{topic}-*/*.log"))
            return not any(file.stat().st_size for file in files)
        except FileNotFoundError:
            return False

    for topic in topics:
        helper("config", topic, "remote.storage.enable", "true")
        helper("config", topic, "local.retention.ms", 1)
    wait_until("the move to remote storage", has_moved, 3 * PATIENCE)
