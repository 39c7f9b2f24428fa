"""Reads a Parquet file from memory."""

import io
from typing import Any


def parquet_rows(body: bytes) -> list[dict[str, Any]]:
    import pyarrow.parquet

    # The threads of `read_table` can release a Python file while Python exits, which aborts it (Arrow's issue 33975).
    return pyarrow.parquet.ParquetFile(io.BytesIO(body), pre_buffer=False).read(use_threads=False).to_pylist()
