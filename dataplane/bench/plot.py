"""Draws the figures of a benchmark as bars in an SVG file, for the manual."""

from html import escape
from pathlib import Path
from typing import NamedTuple

LABEL_WIDTH, BAR_WIDTH, COLUMN_WIDTH = 215, 85, 150
HEAD_HEIGHT, ROW_HEIGHT = 44, 19
BETTER, WORSE = "#2f6fb3", "#c8631c"


class Column(NamedTuple):
    # Up to two lines.
    title: str
    number_format: str
    # A smaller figure is a ratio in which Leat loses.
    parity: float = 0


def text(x: float, y: float, content: str, weight: str = "normal") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" font-weight="{weight}">{escape(content)}</text>'


def write_bars(path: Path, columns: list[Column], rows: dict[str, list[float | None]]) -> None:
    """Each column has its own scale, which begins at zero. A row has a figure or None for each column."""
    width, height = LABEL_WIDTH + COLUMN_WIDTH * len(columns), HEAD_HEIGHT + ROW_HEIGHT * len(rows) + 6
    tops = range(HEAD_HEIGHT, height, ROW_HEIGHT)
    parts = [text(8, top + 11, label) for top, label in zip(tops, rows, strict=False)]
    for at, column in enumerate(columns):
        left = LABEL_WIDTH + COLUMN_WIDTH * at
        parts += [text(left, 18 + 15 * line, words, "bold") for line, words in enumerate(column.title.splitlines())]
        figures = {top: figure for top, row in zip(tops, rows.values(), strict=False) if (figure := row[at])}
        for top, figure in figures.items():
            length, colour = BAR_WIDTH * figure / max(figures.values()), WORSE if figure < column.parity else BETTER
            parts.append(f'<rect x="{left}" y="{top}" width="{length:.1f}" height="13" fill="{colour}"/>')
            parts.append(text(left + length + 4, top + 11, format(figure, column.number_format)))
    start = f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"'
    start += ' font-family="sans-serif" font-size="12">\n<rect width="100%" height="100%" fill="white"/>'
    path.write_text("\n".join([start, *parts, "</svg>\n"]))
