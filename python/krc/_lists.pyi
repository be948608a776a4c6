def copies(data: bytes, rows: bytes, field: int, width: int, /) -> list[bytes | None]:
    """Each row has `width` numbers of 64 bits, and at number `field` a struct krc_span of `data`."""
