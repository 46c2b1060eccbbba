"""The tables of actions and properties in each spec's reference.md. Run this file to rewrite them."""

from __future__ import annotations

import contextlib
import importlib
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from edition_pages import NAMES
from tables import rows

from model.language import Machine
from specs._support.editions import editions
from specs._support.loading import SpecLoadError, load_spec
from specs.registry import SHIPPED, spec_function

BEGIN: Final = "<!-- written by tests/specs/readme_tables.py -->"
END: Final = "<!-- end -->"
SECTION: Final = re.compile(re.escape(BEGIN) + r"\n.*?" + re.escape(END) + r"\n", re.DOTALL)


def readmes(spec: str) -> Iterator[tuple[Path, tuple[str, ...]]]:
    """The reference pages that tell of ``spec``, each with the editions that it tells of."""
    folder = Path(str(importlib.import_module(SHIPPED[spec]).__file__)).parent
    names = editions(spec_function(spec))
    own = [(folder / each / "reference.md", (each,)) for each in names if (folder / each / "reference.md").exists()]
    yield from own or [(folder / "reference.md", names or ("",))]


def machines(spec: str, readme: Path, names: Iterable[str]) -> Iterator[Machine]:
    """The machines that the page has figures of, and those that have what no figure is of."""
    scopes = [row.split() if row != "(default)" else [] for row in rows(_figures(readme))]
    for edition in names:
        chosen = [f"edition={edition}"] if edition else []
        yield load_spec(spec, chosen)
        yield from (load_spec(spec, [*chosen, *more.split()]) for more in NAMES.get((spec, edition), ()))
        for scope in scopes:
            named = [each for each in scope if each.startswith("edition=")]
            if not named or named == chosen:
                # A page may have figures of two specs, or of one edition only; other tests hold them.
                with contextlib.suppress(SpecLoadError):
                    yield load_spec(spec, scope if named else [*chosen, *scope])


def _figures(readme: Path) -> str:
    """The page with the figures: that of the system, if this one has none."""
    text, above = readme.read_text(encoding="utf-8"), readme.parent.parent / "reference.md"
    return above.read_text(encoding="utf-8") if not rows(text) and above.exists() else text


Docs = dict[str, tuple[str, str]]
"""Of each action or property its kind, empty for an action, and its docstring."""


def documented(spec: str, readme: Path, names: Iterable[str]) -> tuple[Docs, Docs]:
    """The actions and the properties."""
    actions: Docs = {}
    properties: Docs = {}
    for machine in machines(spec, readme, names):
        for action in machine.actions:
            actions.setdefault(action.name, ("", action.doc))
        for p in machine.properties:
            properties.setdefault(p.name, (p.kind.value, p.doc))
    return actions, properties


def written(readme: Path, actions: Docs, properties: Docs) -> str:
    """The tables, with the comments around them."""
    lines = ["## Actions", "", "| action | meaning |", "|---|---|"]
    lines += [f"| `{name}` | {_first(doc)} |" for name, (_, doc) in actions.items()]
    lines += ["", "## Properties", "", "| property | kind | meaning |", "|---|---|---|"]
    lines += [f"| `{name}` | {kind} | {_first(doc)} |" for name, (kind, doc) in properties.items()]
    return "\n".join([BEGIN, *lines, END]) + "\n"


def _first(doc: str) -> str:
    """The first paragraph on one line."""
    return " ".join(doc.partition("\n\n")[0].split()).replace("|", "\\|")


if __name__ == "__main__":
    for each in SHIPPED:
        for file, those in readmes(each):
            text = file.read_text(encoding="utf-8")
            assert SECTION.search(text), f"{file} has no place for its tables"
            table = written(file, *documented(each, file, those))
            file.write_text(SECTION.sub(lambda _, table=table: table, text), encoding="utf-8")
