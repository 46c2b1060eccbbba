"""The language reference, from the docstrings of `model.language`; as a script it writes it anew."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

import model.language as language
from model.language import Machine, Sort
from model.language import data as data_words
from model.language.data import BoundedSet, Channel, ElementScalar, Record, Timer
from tests.helpers.paths import ROOT

PAGE: Final = ROOT / "docs" / "reference" / "language.md"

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
class Chapter:
    """A heading, a sentence, and the words below it: functions, or methods of ``of`` as ``shown``."""

    title: str
    about: str
    words: tuple[str, ...]
    of: Any = language
    shown: str = ""


CHAPTERS: Final = (
    Chapter(
        "Parameters",
        "A parameter of a spec function has a default, and is an `int`, a `bool`, an enum or a tuple of those.",
        ("checked_parameters", "by_size"),
    ),
    Chapter(
        "Sorts",
        "A sort is a finite set of things, declared as a subclass of `Sort`.",
        ("sort", "rename"),
        Machine,
        "m.",
    ),
    Chapter(
        "Variables and constants",
        "A domain is `bool`, an enum, or a `range` of integers.",
        ("variable", "scalar", "constant", "mapping", "named_element", "initially"),
        Machine,
        "m.",
    ),
    Chapter("Initial values", "", ("one_of",)),
    Chapter(
        "Scopes", "See [how to check them](../specs/verifying.md#check-several-scopes).", ("scope",), Machine, "m."
    ),
    Chapter("Pictures", "See [the example](notebooks.md#draw-a-spec-as-a-cluster).", ("picture",), Machine, "m."),
    Chapter(
        "Actions",
        "A function whose parameters are sorts. Reads see the state before the step, and all writes happen at once.",
        ("action", "terminal", "enabled", "any_enabled"),
        Machine,
        "m.",
    ),
    Chapter("Inside an action", "", ("require", "when", "choose", "choose_subset", "in_order", "then", "let", "local")),
    Chapter(
        "Expressions",
        "`+ - *`, `//` and `%` by a positive constant, `== != < <= > >=`, `& | ~`; and these.",
        ("ite", "implies", "among", "first", "successor", "predecessor"),
    ),
    Chapter(
        "Quantifiers",
        "Over all elements of one or more sorts: `sum_(held[j] for j in Job)`. A generator may also take up to 1,000\n"
        "values of a range, an enum or a list. A list of expressions works too.",
        ("all_", "any_", "sum_", "count_", "min_", "max_"),
    ),
    Chapter(
        "Orders and shares",
        "See [Volcano's order of queues and jobs](../../examples/volcano-order/README.md) for a complete spec.",
        ("is_argmin", "is_argmax", "argmin", "argmax", "share", "dominant"),
    ),
    Chapter(
        "Properties",
        "A decorated function that returns the condition; its name and docstring appear in the results.",
        ("always", "step", "sometimes", "possible", "eventually", "leads_to", "finitely_often", "auxiliary"),
        Machine,
        "m.",
    ),
    Chapter("Small sizes", "", ("excuse", "expect"), Machine, "m."),
    Chapter("Main properties and known violations", "", ("main", "known_violation"), Machine, "m."),
    Chapter("In a step property", "", ("after",)),
    Chapter("Fairness", "Each liveness property states the fairness that it assumes.", ("weak", "strong", "each")),
    Chapter("Progress", "", ("progress",), Machine, "m."),
    Chapter(
        "Variations",
        "`new = gangproof.vary(SPEC)` is a machine that copies SPEC; see [the how-to](../specs/changing-a-spec.md).\n"
        "It has these methods too. An action or property that it declares replaces the one of the same name.",
        (
            *("drop_guard", "replace_guard", "add_guard", "drop_write", "replace_write", "extend", "replace_helper"),
            *("weaken", "add_fairness", "replace_fairness"),
            *("add_members", "change_variable", "break_symmetry", "remove", "apply"),
        ),
        language.Variation,
        "new.",
    ),
    Chapter("Several variations", "", ("combine",)),
    Chapter(
        "Data",
        "These are built from plain variables, and a trace shows each as one value.",
        ("set", "element", "queue", "record", "channel", "timer", "clock"),
        Machine,
        "m.",
    ),
    Chapter("Fields of records and messages", "", ("record",)),
    Chapter(
        "Set methods", "", ("add", "discard", "assign", "clear", "contains", "is_empty", "size"), BoundedSet, "waiting."
    ),
    Chapter("Element methods", "", ("is_", "is_none"), ElementScalar, "holder."),
    Chapter(
        "Queue methods",
        "Several changes in one action apply in the order of the code.",
        ("append", "remove", "contains", "position", "head", "length", "is_empty"),
        data_words.ElementQueue,
        "pending.",
    ),
    Chapter("Record methods", "", ("assign",), Record, "pod."),
    Chapter(
        "Channel methods",
        "",
        ("send", "receive", "has", "count", "length", "is_empty", "is_full", "consistent"),
        Channel,
        "line.",
    ),
    Chapter("Timer methods", "", ("start", "stop", "expire", "running", "expired", "off", "left"), Timer, "timeout."),
)


def page() -> str:
    """The whole reference, as Markdown."""
    text = ["# Spec language reference", "", _preface(), ""]
    for chapter in CHAPTERS:
        text += [f"## {chapter.title}", ""]
        if chapter.about:
            text += [chapter.about, ""]
        for word in chapter.words:
            text += [f"### `{chapter.shown}{word}{_signature(getattr(chapter.of, word))}`", ""]
            text += [_described(getattr(chapter.of, word)), ""]
    text += ["## Enums", "", "| name | values | |", "|---|---|---|"]
    for kind in (data_words.Order, data_words.Delivery):
        values = ", ".join(f"`{kind.__name__}.{member.name}`" for member in kind)
        text.append(f"| `{kind.__name__}` | {values} | {_first_line(kind)} |")
    return "\n".join(text) + "\n"


def left_out() -> set[str]:
    """Public words of the language that no chapter names: none, or the page is incomplete."""
    functions = {word for chapter in CHAPTERS if chapter.of is language for word in chapter.words}
    methods = {word for chapter in CHAPTERS if chapter.of is Machine for word in chapter.words}
    public = set(language.__all__) - PARTS - {Sort.__name__, "Order", "Delivery"} - functions
    declared = {name for name, _ in inspect.getmembers(Machine, inspect.isfunction) if not name.startswith("_")}
    return public | {f"Machine.{name}" for name in declared - methods - ENGINES}


def _preface() -> str:
    return """Start with [Write a spec](../specs/writing-a-spec.md). This page is generated from the docstrings of
[model/language](../../model/language/__init__.py), and [the interpreter](../../model/semantics/__init__.py)
defines the semantics. Below, `m` is a `Machine`. An integer, a boolean or an enum member
works wherever an expression does."""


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


def _described(word: object) -> str:
    """The docstring, with its double backquotes and indented examples in Markdown."""
    text = inspect.getdoc(word)
    assert text, f"{word!r} has no docstring"
    paragraphs = [_paragraph(part) for part in re.split(r"\n\s*\n", text)]
    return "\n\n".join(paragraphs)


def _paragraph(text: str) -> str:
    lines = text.splitlines()
    if all(line.startswith("    ") for line in lines) or lines[0].startswith("@"):
        return "```python\n" + inspect.cleandoc("\n" + text) + "\n```"
    plain = re.sub(r"`+([^`]+)`+", r"`\1`", "\n".join(lines))
    plain = re.sub(r"`(data)\.(\w+)`", r"[\1.\2](../../model/language/\1/\2.py)", plain)
    return plain.replace("see `fairness`", "see [fairness](../../model/language/terms/fairness.py)")


def _first_line(word: object) -> str:
    return (inspect.getdoc(word) or "").splitlines()[0]
