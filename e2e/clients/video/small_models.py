"""Writes ONNX models of a few hundred bytes.

small_models.py FOLDER
"""

import struct
import sys
from pathlib import Path

FLOAT, INT64 = 1, 7


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def message(*fields: tuple[int, int | str | bytes]) -> bytes:
    """Encodes fields of Protocol Buffers. Their numbers are those of onnx.proto."""
    encoded = b""
    for number, value in fields:
        if isinstance(value, int):
            encoded += varint(number << 3) + varint(value)
        else:
            content = value.encode() if isinstance(value, str) else value
            encoded += varint(number << 3 | 2) + varint(len(content)) + content
    return encoded


def node(operator: str, inputs: list[str], output: str) -> bytes:
    return message(*[(1, name) for name in inputs], (2, output), (4, operator))


def declared(name: str, shape: list[int]) -> bytes:
    dimensions = message(*[(1, message((1, size))) for size in shape])
    return message((1, name), (2, message((1, message((1, FLOAT), (2, dimensions))))))


def constant(name: str, kind: int, values: list[int]) -> bytes:
    elements = struct.pack(f"<{len(values)}{'f' if kind == FLOAT else 'q'}", *values)
    return message((1, len(values)), (2, kind), (8, name), (9, elements))


def model(copies: int = 1) -> bytes:
    """Sees a person in the middle of each picture, with the brightest value as confidence.

    On the way, the model holds this many copies of the input.
    """
    nodes = [
        node("Tile", ["images", "copies"], "tiled"),
        node("ReduceMax", ["tiled"], "corner"),
        node("Reshape", ["corner", "shape"], "brightest"),
        node("Mul", ["brightest", "score"], "scores"),
        node("Add", ["scores", "box"], "rows"),
    ]
    constants = [
        constant("copies", INT64, [copies, 1, 1, 1]),
        constant("shape", INT64, [1, 1, 1]),
        constant("score", FLOAT, [0, 0, 0, 0, 1, 0]),
        constant("box", FLOAT, [16, 23, 48, 41, 0, 0]),
    ]
    graph = message(
        *[(1, it) for it in nodes],
        (2, "bright"),
        *[(5, it) for it in constants],
        (11, declared("images", [1, 3, 64, 64])),
        (12, declared("rows", [1, 1, 6])),
    )
    return message((1, 8), (8, message((2, 17))), (7, graph), (14, message((1, "names"), (2, "{0: 'person'}"))))


if __name__ == "__main__":
    Path(sys.argv[1], "model.onnx").write_bytes(model())
