"""Writes the classes that a broker loads to a file, with which each JVM starts faster."""
import sys
import tempfile

from kafka import Broker, Helper

with tempfile.TemporaryDirectory() as folder:
    broker = Broker(folder)
    broker.node.command.insert(1, f"-XX:ArchiveClassesAtExit={sys.argv[1]}")
    with broker, Helper(broker.bootstrap, folder) as helper:
        helper("create", "topic", 1)
        helper("abort-twice", "topic", 0)
        helper("commit", "group", "topic", 0, 0)
        broker.node.process.terminate()
        broker.node.process.wait()
