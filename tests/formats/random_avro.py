"""Random Avro schemas, each with a function that returns the bytes of a random value.

fastavro's writer would never choose some branches of a union, nor split an array into blocks.
"""

import struct
import uuid

from logs import sized, zigzag
from topics import array, logical, record

FIRST_DAY, END_DAY, DAY = -719162, 2932897, 86400
INTEGERS = [
    ("int", -(2**31), 2**31),
    ("long", -(2**63), 2**63),
    (logical("int", "date"), FIRST_DAY, END_DAY),
    (logical("int", "time-millis"), 0, DAY * 10**3),
    (logical("long", "time-micros"), 0, DAY * 10**6),
    (logical("int", "timestamp-millis"), -5, 5),  # a logical type on the wrong type is ignored
    (logical("long", "unheard-of"), -5, 5),
]
for zone in "", "local-":
    INTEGERS.append((logical("long", f"{zone}timestamp-nanos"), -(2**63), 2**63))
    for unit, ticks in ("millis", DAY * 10**3), ("micros", DAY * 10**6):
        type = logical("long", f"{zone}timestamp-{unit}")
        INTEGERS.append((type, FIRST_DAY * ticks, END_DAY * ticks))


def branch_name(schema):
    return schema if isinstance(schema, str) else schema.get("name", schema["type"])


class Schemas:
    def __init__(self, rng):
        self.rng, self.names = rng, (f"shop.N{i}" for i in range(10**6))

    def any(self, depth, is_branch=False):
        if depth == 0 or self.rng.random() < 0.4:
            return self.rng.choice([self.integer, self.integer, self.decimal, *[self.other] * 3])()
        kinds = [self.record, self.array, self.map, self.chain] + [self.union] * (not is_branch)
        return self.rng.choice(kinds)(depth - 1)

    def number(self, low, end):
        some = self.rng.randrange(low, end)
        return self.rng.choice([low, end - 1, 0, some, some, some >> self.rng.randrange(64)])

    def text(self):
        letters = self.rng.choices('ab"\\\0\nß€😀', k=self.rng.choice([0, 1, 5, 70]))
        return sized("".join(letters).encode())

    def uuid(self):
        one = uuid.UUID(int=self.number(0, 2**128))
        return sized(self.rng.choice([str(one), str(one).upper(), one.hex, one.urn]).encode())

    def fixed(self, size, **more):
        return {"type": "fixed", "name": next(self.names), "size": size, **more}

    def integer(self):
        schema, low, end = self.rng.choice(INTEGERS)
        return schema, lambda: zigzag(self.number(low, end))

    def decimal(self):
        digits = self.rng.choice([1, 9, 18, 19, 38, 200])
        how = {"logicalType": "decimal", "precision": digits, "scale": self.rng.randint(0, digits)}
        size = digits // 2 + 1

        def unscaled(size=0):
            number = self.number(1 - 10**digits, 10**digits)
            return number.to_bytes(size or number.bit_length() // 8 + 1, "big", signed=True)

        if self.rng.random() < 0.5:
            return self.fixed(size, **how), lambda: unscaled(size)
        return {"type": "bytes", **how}, lambda: sized(unscaled())

    def real(self, form):
        special = struct.pack(form, float(self.rng.choice(["nan", "-inf", "-0", "1", "0.1"])))
        return self.rng.choice([special, self.rng.randbytes(len(special))])

    def duration(self):
        return struct.pack("<III", *(self.number(0, 2**bits) for bits in (20, 28, 32)))

    def other(self):
        rng = self.rng
        enum = {"type": "enum", "name": next(self.names), "symbols": [f"S{i}" for i in range(70)]}
        kinds = [
            ("null", bytes),
            ("boolean", lambda: rng.choice([b"\0", b"\1"])),
            ("float", lambda: self.real("<f")),
            ("double", lambda: self.real("<d")),
            ("string", self.text),
            ("bytes", lambda: sized(rng.randbytes(rng.randrange(4)))),
            (enum, lambda: zigzag(rng.randrange(70))),
            (logical("string", "uuid"), self.uuid),
            (logical("bytes", "big-decimal"), lambda: sized(sized(rng.randbytes(3)) + b"\4")),
            (self.fixed(3), lambda: rng.randbytes(3)),
            (self.fixed(16, logicalType="uuid"), lambda: rng.randbytes(16)),
            (self.fixed(12, logicalType="duration"), self.duration),
        ]
        return rng.choice(kinds)

    def record(self, depth):
        fields = [self.any(depth) for _ in range(self.rng.randrange(7))]
        types = {f"{self.rng.choice('abc')}{i}": schema for i, (schema, _) in enumerate(fields)}
        return record(next(self.names), **types), lambda: b"".join(make() for _, make in fields)

    def blocks(self, make):
        data = b""
        for count in self.rng.choices([1, 2], k=self.rng.randrange(3)):
            items = b"".join(make() for _ in range(count))
            data += self.rng.choice([zigzag(count) + items, zigzag(-count) + sized(items)])
        return data + b"\0"

    def array(self, depth):
        schema, make = self.any(depth)
        return array(schema), lambda: self.blocks(make)

    def map(self, depth):
        schema, make = self.any(depth)
        return {"type": "map", "values": schema}, lambda: self.blocks(lambda: self.text() + make())

    def chain(self, depth):
        """A record that contains itself."""
        name, (schema, make) = next(self.names), self.any(depth)

        def links():
            return b"\2".join(make() for _ in range(self.rng.randint(1, 3))) + b"\0"

        return record(name, value=schema, next=["null", name]), links

    def union(self, depth):
        some = [self.any(depth, is_branch=True) for _ in range(self.rng.randint(1, 4))]
        some += [("null", bytes)] * self.rng.randrange(2)
        branches = list({branch_name(branch[0]): branch for branch in some}.values())
        self.rng.shuffle(branches)

        def make():
            index = self.rng.randrange(len(branches))
            return zigzag(index) + branches[index][1]()

        return [schema for schema, _ in branches], make
