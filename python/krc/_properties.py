"""Reads properties as a consumer does, without opening one."""

import os
from collections.abc import Iterable

from ._calls import Config, Path, Properties, text
from ._native import lib


def resolve_properties(
    properties: Properties, names: Iterable[str], *, config_file: Path | None = None
) -> dict[str, str]:
    """The values that a Consumer with these arguments would use for `names`, after the file, other
    spellings and defaults.  A name without a value is left out, and a secret is "[hidden]"."""
    if isinstance(names, str):
        raise TypeError(f"names must be a list, such as [{names!r}]")
    config = Config(properties, config_file, None)
    values = {name: lib.krc_config_get(config.pointer, text(name)) for name in names}
    return {name: os.fsdecode(value) for name, value in values.items() if value}
