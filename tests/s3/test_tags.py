"""A repair stores a file of records as the backup has."""

from backups import back_up, fill, orders, segments
from logs import krc


def test_a_file_from_its_commit_has_its_tags(cluster, prefix, tmp_path):
    tags = "-X", "s3.tags=kind=records"
    fill(cluster, tmp_path, {"tagged-0": orders(3)})
    back_up(cluster, "tagged", prefix, *tags)
    (name,) = segments(prefix)
    prefix.call("put_object", name, Body=b"damaged")
    assert b"from the copy in its commit" in krc("repair", prefix, "--execute", *tags).stderr
    assert prefix.call("get_object_tagging", name)["TagSet"] == [
        {"Key": "kind", "Value": "records"}
    ]
    krc("verify", "-d", prefix)
