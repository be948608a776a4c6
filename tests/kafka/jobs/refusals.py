"""A refusal names the permission that the job needs, once, with the group or the topic."""

from common import same
from workplace import expect_line

# Each job, and what it needs on its topic and on its group.  None: it does not use a group.
JOBS = {
    "read -e -t {topic}": ("Read", None),
    "read --count -t {topic} -g {group}": ("Read", "Describe"),
    "read -e -t {topic} -g {group} --commit": ("Read", "Read"),
    "replay -t {topic} --to {dir}/refused": ("Read", None),
    "replay -t {topic} -g {group} --join --to {dir}/refused-{topic}-{group}": ("Read", "Read"),
    "txns -t {topic}": ("Read", None),
    "topics -t {topic}": ("Describe", None),
    "offsets list -t {topic} -g {group}": (None, "Describe"),
    "offsets reset -t {topic} -g {group} --to-earliest --execute": ("Read", "Read"),
    "offsets import -g {group} {dir}/{topic}.csv": ("Read", "Read"),
    "offsets delete -g {group} --execute": (None, "Delete"),
}


def expect_refusal(place, job, needed, name, **words):
    quiet = " -q" * job.startswith(("read", "replay"))
    done = place.run(job + quiet + " {app}", **words)
    expect_line(done, 1, name, f"grant {needed} on it")
    if "--count" in job:
        same(f"{done.line}, the count", b"", done.out)


def each_refusal_names_what_the_job_needs(place):
    """The user may do nothing with the topic and the group "secret", and only describe "seen"."""
    for topic in "app-open", "secret", "seen":
        place.helper("create", topic, 3)
        (place.folder / f"{topic}.csv").write_text("".join(f"{topic},{p},1\n" for p in range(3)))
        for partition in range(3):
            place.send(topic, "ab", partition)
    for group in "app-open", "secret", "seen":
        place.helper("commit", group, "app-open", 0, 0)
    place.helper("acls", "app,ALLOW,Describe,TOPIC,seen", "app,ALLOW,Describe,GROUP,seen")
    for job, (on_topic, on_group) in JOBS.items():
        for name in "secret", "seen":
            if on_topic and (name, on_topic) != ("seen", "Describe"):
                expect_refusal(place, job, on_topic, name, topic=name, group="app-open")
            if on_group and (name, on_group) != ("seen", "Describe"):
                expect_refusal(place, job, on_group, f"group {name}", topic="app-open", group=name)


PARTS = (each_refusal_names_what_the_job_needs,)
