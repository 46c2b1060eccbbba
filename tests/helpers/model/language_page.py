"""Fills the marked parts of the language reference from the docstrings of `model.language`.

    <!-- sections from docstrings: m.sort m.rename -->      a section for each word
    <!-- table from docstrings: waiting.add -->             a row for each word, with its summary and its example

Each part ends at `<!-- end -->`. The rest of the page is written by hand. A section's heading is the summary line.
"""

import inspect
import itertools
import re
import textwrap
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Final

import model.language as language
from model.language import Machine, Sort
from model.language.data.channels import Channel
from model.language.data.elements import ElementScalar
from model.language.data.queues import ElementQueue
from model.language.data.records import Record
from model.language.data.sets import BoundedSet
from model.language.data.timers import Timer
from tests.helpers.paths import ROOT

PAGE: Final = ROOT / "docs" / "reference" / "language.md"
MARKED: Final = re.compile(r"(<!-- (sections|table) from docstrings: ([^>]*) -->\n).*?(<!-- end -->)", re.DOTALL)

OWNERS: Final = {
    "": language,
    "m": Machine,
    "new": language.Variation,
    "waiting": BoundedSet,
    "holder": ElementScalar,
    "pending": ElementQueue,
    "pod": Record,
    "line": Channel,
    "timeout": Timer,
}
"""What the name before the dot stands for, in a word such as `m.sort`."""

ENGINES: Final = frozenset(
    """attach attached cells environment_action finish initial_choices note_spec reserve show show_cell values
    with_auxiliary with_parts without_slips""".split()
)
"""Methods of a machine that engines call, and specs do not."""

PARTS: Final = frozenset(
    """Action After Cell Const Expr Fairness Guard Ite Location Lookup Message Op Operand Property PropertyKind
    Quantified Read Record RecordType Scalar Share SortDeclaration SpecError Symbol Table Update Variable VariableBase
    Variation    describe_domain Machine""".split()
)
"""What a spec is made of when it has been read: types that a spec may name, but does not make."""


@dataclass(frozen=True)
class Entry:
    """The sections of a word's docstring."""

    text: str
    parameters: dict[str, str]
    example: str

    @classmethod
    def of(cls, word: object) -> Entry:
        rest, _, example = (inspect.getdoc(word) or "").partition("\n\nExample:\n")
        text, _, arguments = rest.partition("\n\nArgs:")
        names_and_texts = re.split(r"\n    (\w+): ", arguments)[1:]
        return cls(text, dict(itertools.batched(names_and_texts, 2, strict=True)), textwrap.dedent(example))


def word_named(name: str) -> Any:
    owner, _, attribute = name.rpartition(".")
    return getattr(OWNERS[owner], attribute)


def words() -> list[str]:
    """The words that the page describes."""
    return [name for part in MARKED.finditer(PAGE.read_text(encoding="utf-8")) for name in part[3].split()]


def page() -> str:
    """The whole reference, as Markdown."""

    def filled(part: re.Match[str]) -> str:
        names = part[3].split()
        text = _methods(names) if part[2] == "table" else "\n\n".join(map(_section, names))
        return f"{part[1]}\n{text}\n\n{part[4]}"

    return MARKED.sub(filled, PAGE.read_text(encoding="utf-8"))


def _section(name: str) -> str:
    entry = Entry.of(word_named(name))
    summary, _, text = entry.text.partition("\n\n")
    blocks = [f"### {summary.removesuffix('.')}: `{name}`", _call(name), text, f"```python\n{entry.example}\n```"]
    if entry.parameters:
        rows = [(f"`{parameter}`", meaning) for parameter, meaning in entry.parameters.items()]
        blocks.append(_table(("Argument", "Meaning"), rows))
    return "\n\n".join(filter(None, blocks))


def _methods(names: list[str]) -> str:
    entries = {name: Entry.of(word_named(name)) for name in names}
    rows = [(_call(name), entry.text, f"`{entry.example}`") for name, entry in entries.items()]
    return _table(("Call", "What it does", "Example"), rows)


def _table(header: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    head, *body = (f"| {' | '.join(' '.join(cell.split()) for cell in row)} |" for row in (header, *rows))
    return "\n".join([head, "|---" * len(header) + "|", *body])


def _call(name: str) -> str:
    return f"`{name}{_signature(word_named(name))}`"


def left_out() -> set[str]:
    """Public words of the language that the page does not name: none, or it is incomplete."""
    public = set(language.__all__) - PARTS - {Sort.__name__, "Order", "Delivery"}
    declared = {name for name, _ in inspect.getmembers(Machine, inspect.isfunction) if not name.startswith("_")}
    return (public | {f"m.{name}" for name in declared - ENGINES}) - set(words())


def _signature(word: Callable[..., Any]) -> str:
    """The parameters as a reader needs them: names and defaults."""
    shown = []
    starred = False
    for parameter in inspect.signature(word).parameters.values():
        if parameter.name == "self":
            continue
        if parameter.kind is inspect.Parameter.KEYWORD_ONLY and not starred:
            shown.append("*")
            starred = True
        prefix = {inspect.Parameter.VAR_POSITIONAL: "*", inspect.Parameter.VAR_KEYWORD: "**"}.get(parameter.kind, "")
        starred = starred or prefix == "*"
        default = "" if parameter.default is inspect.Parameter.empty else f"={_default(parameter.default)}"
        shown.append(f"{prefix}{parameter.name}{default}")
    return f"({', '.join(shown)})"


def _default(value: object) -> str:
    return str(value) if hasattr(value, "name") else repr(value)
