"""Random messages of tests/data/decode/proto, made by Google's library."""
import importlib
import subprocess
import sys
import tempfile

from google.protobuf import json_format

PROTO = "tests/data/decode/proto"
NAMES = ["customer", "legacy", "order", "all"]
generated = tempfile.TemporaryDirectory()
DESCRIPTOR_SET = f"{generated.name}/all.desc"
subprocess.run([sys.executable, "-m", "grpc_tools.protoc", f"-I{PROTO}", "--include_imports",
                f"--python_out={generated.name}", f"-o{DESCRIPTOR_SET}",
                *(f"shop/{name}.proto" for name in NAMES)], check=True)
sys.path.append(generated.name)
_, legacy, order, everything = (importlib.import_module(f"shop.{name}_pb2") for name in NAMES)
All, Order = everything.All, order.Order


def scalar(rng, field):
    if field.enum_type:
        return rng.choice([*field.enum_type.values_by_number] + [77] * (field.name != "size"))
    if field.type == field.TYPE_BYTES:
        return rng.randbytes(rng.randrange(5))
    return rng.choice({
        field.CPPTYPE_INT32: [0, 7, -2**31], field.CPPTYPE_UINT32: [0, 2**32 - 1],
        field.CPPTYPE_INT64: [0, 7, -2**63], field.CPPTYPE_UINT64: [0, 2**64 - 1],
        field.CPPTYPE_FLOAT: [0, 0.1, float("-inf")], field.CPPTYPE_BOOL: [False, True],
        field.CPPTYPE_DOUBLE: [0, rng.random(), float("nan")],
        field.CPPTYPE_STRING: ["", "größe", 'a"\n\0']}[field.cpp_type])


def fill_field(rng, message, field):
    value, type = getattr(message, field.name), field.message_type
    if not field.is_repeated:
        return fill(rng, value) if type else setattr(message, field.name, scalar(rng, field))
    for _ in range(rng.randrange(4)):
        if not type:
            value.append(scalar(rng, field))
        elif not type.GetOptions().map_entry:
            fill(rng, value.add())
        elif type.fields[1].message_type:
            fill(rng, value[scalar(rng, type.fields[0])])
        else:
            value[scalar(rng, type.fields[0])] = scalar(rng, type.fields[1])


def fill(rng, message):
    message.SetInParent()
    match message.DESCRIPTOR.name:
        case "Timestamp" | "Duration":
            message.FromNanoseconds(rng.randint(-10**9, 10**9) * 1000**rng.randrange(4))
        case "Any":
            message.Pack(fill(rng, rng.choice([Order(), All().time, All().struct, All().empty])))
        case "FieldMask":
            message.paths.extend(["order_id", "customer.name"])
        case "Struct":
            message.update({"a": [1.5, None, {"b": True}, []], "": "text"})
        case name:
            if name == "Legacy":
                message.id, message.Extensions[legacy.urgent] = 0, True
            for field in message.DESCRIPTOR.fields:
                if rng.random() < 0.5:
                    fill_field(rng, message, field)
    return message


def canonical(message):
    return json_format.MessageToDict(message, preserving_proto_field_name=True)
