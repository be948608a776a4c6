"""CRC-64/XZ by another implementation than krc's."""

import lzma


def crc64(data):
    """In an .xz file, a block's check is before the index, whose size the footer has."""
    packed = lzma.compress(data, check=lzma.CHECK_CRC64, preset=0)
    index = len(packed) - 12 - 4 * (int.from_bytes(packed[-8:-4], "little") + 1)
    return packed[index - 8 : index][::-1].hex() if data else "0" * 16
