"""A backup of any age, as docs/reference/archive.md describes it.  Its objects are computed when
they are asked for, from a commit that krc has written."""

import bisect
import collections
import heapq
import itertools
import json
import zlib
from urllib.parse import parse_qsl, unquote, urlsplit

from logs import TIME, Record, batch, crc64, krc
from servers import BUCKET, error

COMMIT_MS, RECORDS = 8 * 60 * 1000, 10
DAY = 24 * 3600 * 1000 // COMMIT_MS  # in commits
COMMITS, LAST = "_krc/commits/", 999_999_999_999


def time_of(file):
    return TIME + file * COMMIT_MS


def segment(file):
    offsets = range(file * RECORDS, (file + 1) * RECORDS)
    return batch(offsets[0], [Record(b"%08d" % i, timestamp=time_of(file)) for i in offsets])


def log_with(directory, partitions, file):
    for partition in range(partitions):
        (directory / f"t-{partition}").mkdir(parents=True)
        (directory / f"t-{partition}/{file * RECORDS:020}.log").write_bytes(segment(file))
    return directory


def summary(files):
    first = 0
    for count in (1 << bit for bit in reversed(range(32)) if files >> bit & 1):
        end = first + count
        offsets = [first * RECORDS, end * RECORDS]
        yield [count, 2 * end + 1, 1, *offsets, time_of(first), time_of(end - 1), 0]
        first = end


def commit_name(stem, number):
    return "{}{}/{:09}/{:03}".format(COMMITS, stem, *divmod(LAST - number, 1000))


def line(value):
    return json.dumps(value, separators=(",", ":")).encode() + b"\n"


class Backup:
    """The sorted names of its commits and files.  `answer` serves it as the whole of a bucket."""

    url = f"s3://{BUCKET}"

    def __init__(self, sample, work, partitions, files):
        """`sample` is an empty prefix."""
        krc("replay", "-d", log_with(work / "first", 1, 0), "--to", sample, "--format", "segment")
        self.sample = sample.read(commit_name("t-0", 3))
        self.written = {"_krc/settings": sample.read("_krc/settings")}
        self.source = log_with(work / "last", partitions, files - 1)
        self.stems, self.files = sorted(f"t-{p}" for p in range(partitions)), files
        self.size, self.requests = len(segment(0)), collections.Counter()

    def __len__(self):
        return len(self.stems) * (3 * self.files + 1)

    def __getitem__(self, i):
        commits = 2 * self.files + 1
        if i < len(self.stems) * commits:
            return commit_name(self.stems[i // commits], commits - i % commits)
        stem, file = divmod(i - len(self.stems) * commits, self.files)
        return f"{self.stems[stem]}/{file * RECORDS:020}.log"

    def commit(self, stem, number):
        head, (row,), state = map(json.loads, self.sample.splitlines())
        file = max(number // 2 - 1, 0)
        first, end, name = file * RECORDS, (file + 1) * RECORDS, f"{stem}/{file * RECORDS:020}.log"
        del head["crc32"]
        head.update(number=number, published=number - 1 | 1, name=commit_name(stem, number))
        head.update(summary=[*summary(file)])
        row.update(firstOffset=first, lastOffset=end - 1, name=name, checksum=crc64(segment(file)))
        row.update(minTime=time_of(file), maxTime=time_of(file))
        state["offsets"][0].update(offset=end)
        state["histories"][0].update(to_offset=end, delivered=end)
        state["sinks"][0].update(file_offset=first)
        state["files"][0].update(first_offset=first, last_offset=end - 1, name=name)
        head, rest = line(head)[:-2], line([row]) + line(state) if number > 1 else b"[]\n{}\n"
        return b'%s,"crc32":%d}\n%s' % (head, zlib.crc32(head + rest), rest)

    def names_after(self, name):
        own = (self[i] for i in range(bisect.bisect_right(self, name), len(self)))
        return heapq.merge(own, sorted(n for n in [*self.written] if n > name))

    def read(self, name):
        if name in self.written or self[bisect.bisect_left(self, name) % len(self)] != name:
            return self.written.get(name)
        stem, *parts = name.removeprefix(COMMITS).removesuffix(".log").split("/")
        number = int("".join(parts))
        return self.commit(stem, LAST - number) if COMMITS in name else segment(number // RECORDS)

    def listing(self, query):
        prefix, most = query.get("prefix", ""), int(query.get("max-keys", 1000))
        if "delimiter" in query:
            entry = "<CommonPrefixes><Prefix>{}{}/</Prefix></CommonPrefixes>"
            return "".join(entry.format(COMMITS, stem) for stem in self.stems if prefix == COMMITS)
        after = max(prefix, query.get("continuation-token") or query.get("start-after", ""))
        page = itertools.islice(self.names_after(after), most + 1)
        names = [name for name in page if name.startswith(prefix)]
        entry = "<Contents><Key>{}</Key><Size>{}</Size></Contents>"
        more = "<IsTruncated>true</IsTruncated><NextContinuationToken>{}</NextContinuationToken>"
        text = "".join(entry.format(name, self.size) for name in names[:most])
        return text + (more.format(names[-2]) if len(names) > most else "")

    def answer(self, request):
        self.requests[request.kind] += 1
        url = urlsplit(request.path)
        name = unquote(url.path)[len(BUCKET) + 2 :]
        if request.kind == "list":
            entries = self.listing(dict(parse_qsl(url.query)))
            return 200, {}, f"{entries}</ListBucketResult>".encode()
        if name == "":
            return 200, {}, b"</ListMultipartUploadsResult>"
        data = self.read(name)
        if request.command != "PUT":
            return (200, {"Content-Length": len(data)}, data) if data else error(404, "NoSuchKey")
        if data and "If-None-Match" in request.headers:
            return error(412, "PreconditionFailed")
        self.written[name] = request.body
        return 200, {}, b""
