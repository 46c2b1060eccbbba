"""Reads what the parameters of a bundled spec mean from the tables in its README."""

import importlib.resources
import re
from collections.abc import Iterator
from importlib.resources.abc import Traversable

from specs._support.parameters import parameters_of
from specs.registry import SHIPPED, spec_function


def meanings(spec: str) -> Iterator[tuple[list[str], str]]:
    """Yield the names of parameters that are explained together, and their meaning."""
    folder = importlib.resources.files(SHIPPED[spec])
    rows = list(_rows(folder / "README.md"))
    if not any("edition" in names for names, _ in rows):
        rows.insert(0, (["edition"], "whether to model the design document or the code"))
    rows += _rows(folder / "current" / "README.md")  # an edition that is a spec of its own
    left = {parameter.name for parameter in parameters_of(spec_function(spec))}
    for names, meaning in rows:
        if unexplained := [name for name in names if name in left]:
            left.difference_update(unexplained)
            yield unexplained, meaning


def _rows(readme: Traversable) -> Iterator[tuple[list[str], str]]:
    text = readme.read_text("utf-8") if readme.is_file() else ""
    for table in re.findall(r"^\|.*\| Meaning \|\n\|[-|]+\n((?:\|.*\n)+)", text, re.MULTILINE):
        for row in table.splitlines():
            names, *_, meaning = row.strip("| ").split(" | ")
            plain = re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", meaning).replace("`", "")
            yield [name.strip("` ") for name in names.split(",")], plain
