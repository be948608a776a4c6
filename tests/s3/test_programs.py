"""A program backs up into a bucket, and lists and verifies it."""

import subprocess
import sys

PROGRAM = """
import sys, krc
servers, archive = sys.argv[1:]
krc.run_backup({"bootstrap.servers": servers}, topic="program", to=archive, compress="none")
print(sum(file.records for file in krc.list_files(archive)), krc.verify_archive(archive).is_sound)
"""


def test_back_up_list_and_verify(cluster, prefix):
    where = cluster.bootstrap, prefix.url

    def run():
        return subprocess.check_output([sys.executable, "-c", PROGRAM, *where])

    cluster.helper("create", "program", 1)
    cluster.helper("send", "program", 0, 0, 50, 10)
    cluster.helper("commit", "readers", "program", 0, 23)
    assert run() == b"50 True\n" and b'"offset":23' in prefix.read("krc-topics/program.json")
    name = f"program-0/{0:020}.log"
    prefix.call("put_object", name, Body=prefix.read(name)[:-1] + b"?")
    assert run() == b"50 False\n"


def test_back_up_as_a_member(cluster, prefix):
    properties = {"bootstrap.servers": cluster.bootstrap, "group.id": "programs"}
    program = f"""import krc
krc.run_backup({properties}, topic="program-member", to="{prefix}", join=True)
print(krc.list_points("{prefix}")[-1].is_consistent)"""
    cluster.helper("create", "program-member", 1)
    assert subprocess.check_output([sys.executable, "-c", program]) == b"True\n"
