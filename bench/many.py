"""Writes a broker's data folder with many small partitions.

    many.py FOLDER COUNT
"""
import os
import struct
import sys

TIME = 1_700_000_000_000
TRANSACTIONAL, CONTROL = 0x10, 0x20
SEGMENT = f"{0:020}.log"
GROUP = "bench"
END = 5  # the log end offset of each partition


def crc_of_byte(value):
    for _ in range(8):
        value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return value


CRC_TABLE = [crc_of_byte(byte) for byte in range(256)]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def sized(data):
    return varint(2 * len(data)) + data


def string(text):
    return struct.pack(">h", len(text)) + text.encode()


def batch(offset, pairs, attributes=0, producer=-1):
    """A batch of at most 64 keys and values."""
    records = b"".join(sized(bytes([0, 0, 2 * i]) + sized(key) + sized(value) + b"\0")
                       for i, (key, value) in enumerate(pairs))
    epoch = sequence = min(producer, 0)
    checked = struct.pack(">hiqqqhii", attributes, len(pairs) - 1, TIME, TIME, producer, epoch,
                          sequence, len(pairs)) + records
    return struct.pack(">qiibI", offset, len(checked) + 9, 0, 2, crc32c(checked)) + checked


def small_log():
    """A record, a gap left by compaction, a committed transaction and an open one."""
    record, commit = [(b"key", b"value")], [(struct.pack(">hh", 0, 1), bytes(6))]
    return (batch(0, record) + batch(2, record, TRANSACTIONAL, 1) +
            batch(3, commit, TRANSACTIONAL | CONTROL, 1) + batch(4, record, TRANSACTIONAL, 2))


def group_metadata(partitions):
    """Key and value of a stable group whose only member has all partitions."""
    assignment = (struct.pack(">hi", 0, len(partitions)) +
                  b"".join(string(topic) + struct.pack(">ii", 1, number) for topic, number in partitions) +
                  struct.pack(">i", -1))
    member = (string("member") + string("client") + string("/host") +
              struct.pack(">iii", 45000, 0, len(assignment)) + assignment)
    return (b"\0\2" + string(GROUP), b"\0\0" + string("consumer") + struct.pack(">i", 1) +
            string("range") + string("member") + struct.pack(">i", 1) + member)


def group_log(partitions):
    """GROUP has committed offset 0 of each partition."""
    value = struct.pack(">hqihq", 3, 0, -1, 0, TIME)
    pairs = [(b"\0\1" + string(GROUP) + string(topic) + struct.pack(">i", number), value)
             for topic, number in partitions] + [group_metadata(partitions)]
    return b"".join(batch(at, pairs[at:at + 64]) for at in range(0, len(pairs), 64))


def write_file(path, data):
    with open(path, "wb") as file:
        file.write(data)


def write_log(folder, data):
    os.mkdir(folder)
    write_file(f"{folder}/{SEGMENT}", data)


def mixed(count):
    """Half of the partitions belong to one topic; each of the others is a topic of its own."""
    return [pair for i in range(count // 2) for pair in (("t", i), (f"t{i}", 0))]


def write_folder(folder, partitions):
    """`partitions`: pairs of topic and number.  A tenth as many are being deleted."""
    os.mkdir(folder)
    log = small_log()
    for topic, number in partitions:
        write_log(f"{folder}/{topic}-{number}", log)
    write_log(f"{folder}/__consumer_offsets-0", group_log(partitions))
    deleted = [("deleted", number) for number in range(len(partitions) // 10)]
    for topic, number in deleted:
        os.mkdir(f"{folder}/{topic}-{number}.{0:032}-delete")
    listed = partitions + deleted
    for name, offset in ("log-start", 0), ("cleaner", 2), ("replication", END), ("recovery-point", END):
        lines = "".join(f"{topic} {number} {offset}\n" for topic, number in listed)
        write_file(f"{folder}/{name}-offset-checkpoint", f"0\n{len(listed)}\n{lines}".encode())


if __name__ == "__main__":
    write_folder(sys.argv[1], mixed(int(sys.argv[2])))
