"""as_json.py DIR: prints the rows of all Parquet files as pyarrow reads them, bytes in base64."""
import base64
import json
import sys
from pathlib import Path

import pyarrow.parquet

for path in sorted(Path(sys.argv[1]).rglob("*.parquet"), key=lambda path: path.name):
    file = pyarrow.parquet.ParquetFile(path, page_checksum_verification=True)
    table, history = file.read(), int(file.metadata.metadata[b"krc.history"])
    for row in table.set_column(3, "timestamp", table["timestamp"].cast("int64")).to_pylist():
        row["history"] = history
        print(json.dumps(row, default=lambda b: base64.b64encode(b).decode()))
