"""The language reference, from the docstrings of `model.language`; as a script it writes it anew."""

import inspect
import itertools
import re
import textwrap
from collections.abc import Callable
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
MARK: Final = "<!-- tests/helpers/model/language_page.py generates the sections below from docstrings. -->\n"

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
    """A heading, an introduction, and the words below it: functions, or methods of ``of`` as ``shown``.

    The examples use what ``setup`` declares. With ``in_action``, those without a decorator stand inside an action.
    """

    title: str
    about: str
    words: tuple[str, ...]
    of: Any = language
    shown: str = ""
    setup: str = ""
    in_action: bool = False


def of_machine(title: str, about: str, *words: str) -> Chapter:
    return Chapter(title, about, words, Machine, "m.")


def of_data(title: str, kind: type, setup: str, *words: str, about: str = "") -> Chapter:
    about = f"{about}\nThe examples stand in an action `(j: Job, n: Node)`, after this declaration:".strip()
    return Chapter(title, about, words, kind, f"{setup.split()[0]}.", setup, in_action=True)


CORE: Final = """\
gangproof translates plain Python into a small core language, which you can also write directly. You need these words
only to compute with the state outside an action or a property, or to read a listing, an export or an older spec.

The core's operators are `+ - *`, `//` and `%` by a positive constant, `== != < <= > >=`, and `& | ~` for conditions.
Words such as `sum_` take a generator over sorts, or over up to 1,000 values of a range, an enum or a list.

gangproof translates an action or a property only if it needs to. It needs to if the code tests the state with Python,
applies a built-in function to a sort, or reads a variable after writing it. Other code is read as core words, whose
meaning differs from Python's in these ways:

- Writes take effect together, at the end of the step. They also take effect at `then()`, at `local()`, and between the
  passes of `in_order`. Two writes to the same value in between violate `one_write_per_cell`. An example is
  `held[a] = 1` with `held[b] = 2`, where `a` and `b` are the same job.
- All passes of `for j in Job:` read the state before the loop. If that changes the result, gangproof reports a
  [likely mistake](#likely-mistakes). It does not if the loop uses a core word and the file has no translated code.
- `left = free` makes no copy, and `[local(0)] * 2` holds one variable twice. gangproof reports a likely mistake where
  that matters. Write `left = let(free)` to keep a value, and `left = local(free)` for a working copy.
- `x is None` on an optional element asks whether the spec has declared that variable, or has passed that argument.
  gangproof reports a likely mistake. To ask whether the variable holds None in this state, write `x.is_none()`.
- `free.next += take()` keeps what `take()` itself adds to `free`, which Python would lose. gangproof reports a likely
  mistake.

A variation and its base are read separately, so one may use core words while the other is plain Python. A helper of
the base, reached through `new.state` or as `old`, returns an expression that core words can use even outside an action,
as in `busy = s.used() > 0`. That does not work for a helper that reads what it has written, returns a list, or may
return None. Call such a helper only in an action or a property, which gangproof then translates as a whole.

If no step enters a `with when(...)` block, `check` answers VACUOUS. If that is deliberate, end the `with` line with
`# intended`. A block that a parameter switches off, as in `when(preempts & ...)`, needs no comment.

gangproof uses Python's tracing to notice an `is` that tests the state. If a debugger or a profiler prevents that, the
answer is UNKNOWN."""

CHAPTERS: Final = (
    Chapter(
        "Parameters",
        "You can set a parameter of the spec's function on the command line, as in `gangproof check spec.py quota=4`.\n"
        "Each needs a default, and must be an `int`, a `bool`, an enum or a tuple of those. They are ordinary Python\n"
        "values, so an `if` around an action can select a design.",
        ("checked_parameters", "by_size"),
    ),
    of_machine(
        "Sorts",
        "A sort is a kind of thing of which the system has a fixed number, such as jobs or nodes. Define it as a\n"
        "subclass of `Sort`, and then tell the machine its size.",
        *("sort", "rename"),
    ),
    of_machine(
        "Variables and constants",
        "gangproof visits every state, so each variable must say which values it can hold. Keep the ranges small.",
        *("variable", "scalar", "constant", "mapping", "named_element", "initially", "cost"),
    ),
    Chapter("Initial values", "", ("one_of",)),
    of_machine(
        "Actions",
        "An action is a function in [plain Python](#plain-python) that describes one event.",
        *("action", "terminal", "enabled", "any_enabled"),
    ),
    Chapter(
        "Inside an action",
        "The examples in this section and the next two stand in an action with the parameter `j: Job`.",
        ("require", "choose", "choose_subset"),
        in_action=True,
    ),
    Chapter("Expressions", "", ("implies", "successor", "predecessor"), in_action=True),
    Chapter(
        "Orders and shares",
        "These functions state which job or queue a scheduler serves first. For a complete spec, see\n"
        "[Volcano's order of queues and jobs](../../examples/volcano-order/README.md).",
        ("is_argmin", "is_argmax", "share", "dominant"),
        in_action=True,
    ),
    of_machine(
        "Properties",
        "A property is a decorated function that returns a condition. Its name and its docstring appear in answers.\n"
        "`eventually`, `leads_to` and `finitely_often` are *liveness* properties: something must happen\n"
        "or stop in the end. They need a [fairness](#fairness) assumption.",
        *("always", "step", "sometimes", "possible", "eventually", "leads_to", "finitely_often", "auxiliary"),
    ),
    Chapter("In a step property", "", ("after",)),
    Chapter(
        "Fairness",
        "Actions say what can happen, and not what must. A run may stop at any time, or neglect a job for ever.\n"
        "A *fairness* assumption names the actions that the real system takes in the end. A liveness property must\n"
        "hold only in the *fair* runs, which are those that meet its assumptions.\n\n"
        "A step that changes nothing does not count for fairness. A run that stops at an error in the spec, such as a\n"
        "value out of range, is no counterexample to a liveness property. If the property has no other\n"
        "counterexample, its verdict is UNKNOWN.",
        ("weak", "strong", "each"),
    ),
    of_machine("Progress", "", "progress"),
    of_machine("Small sizes", "", "excuse", "expect"),
    of_machine(
        "Main properties and known violations",
        "These marks change how answers present the properties. Like [pictures](#pictures), they are not part of the\n"
        "spec's digest, which is the hash by which stored traces and certificates notice that a spec has changed.",
        *("main", "known_violation"),
    ),
    of_machine(
        "Declared configurations",
        "A configuration is a value for each parameter of the spec.",
        "scope",
    ),
    of_machine("Pictures", "See [a complete picture](python.md#draw-a-spec-as-a-cluster).", "picture"),
    Chapter(
        "Variations",
        "A variation is a changed copy of a spec, which you can [compare with it](../specs/changing-a-spec.md).\n"
        "It has all the methods of a machine, and those below. If you declare an action or a property on it, that\n"
        "replaces the one of the same name. `new.state` has the original's variables, helpers, sorts, enums and\n"
        "actions. The examples use this variation:",
        (
            *("drop_guard", "replace_guard", "add_guard", "drop_write", "replace_write", "extend", "replace_helper"),
            *("weaken", "add_fairness", "replace_fairness"),
            *("add_members", "change_variable", "break_symmetry", "remove", "apply"),
        ),
        language.Variation,
        "new.",
        setup="new = gangproof.vary(m)\ns = new.state",
    ),
    Chapter("Several variations", "", ("combine",)),
    of_machine(
        "Data",
        "These methods declare state that has more structure than a number. A run shows each as one value.",
        *("set", "element", "queue", "record", "channel", "timer", "clock"),
    ),
    Chapter("Fields of records and messages", "", ("record",)),
    of_data(
        "Set methods",
        BoundedSet,
        'waiting = m.set("waiting", Job)',
        *("add", "discard", "assign", "clear", "contains", "is_empty", "size"),
    ),
    of_data("Element methods", ElementScalar, 'holder = m.element("holder", Job)', "is_", "is_none"),
    of_data(
        "Queue methods",
        ElementQueue,
        'pending = m.queue("pending", Job)',
        *("append", "remove", "contains", "position", "head", "length", "is_empty"),
        about="Several changes in one action apply in the order of the code.",
    ),
    of_data(
        "Record methods",
        Record,
        'pod = m.record("pod", Job, record(is_bound=bool, node=Node), init={"is_bound": False})',
        "assign",
    ),
    of_data(
        "Channel methods",
        Channel,
        'line = m.channel("line", record(job=Job, pods=range(3)), capacity=2)',
        *("send", "receive", "has", "count", "length", "is_empty", "is_full", "consistent"),
        about="With `duplicates=True`, a run shows whether a received message was `Delivery.TAKEN` or `Delivery.KEPT`.",
    ),
    of_data(
        "Timer methods",
        Timer,
        'timeout = m.timer("timeout", Job, most=3)\nm.clock(timeout)',
        *("start", "stop", "expire", "running", "expired", "off", "left"),
    ),
    Chapter(
        "Core words",
        CORE,
        (
            *("ite", "among", "first", "all_", "any_", "sum_", "count_", "min_", "max_", "argmin", "argmax"),
            *("when", "in_order", "then", "let", "local"),
        ),
        in_action=True,
    ),
)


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


def page() -> str:
    """The whole reference, as Markdown. What precedes `MARK` is written by hand, and stays."""
    blocks = [PAGE.read_text(encoding="utf-8").partition(MARK)[0] + MARK.rstrip()]
    for chapter in CHAPTERS:
        blocks += [f"## {chapter.title}", chapter.about, _code(chapter.setup)]
        for name in chapter.words:
            word = getattr(chapter.of, name)
            entry = Entry.of(word)
            parameters = (
                f"- `{name}`: {text}".replace("\n        ", "\n  ") for name, text in entry.parameters.items()
            )
            blocks += [f"### `{chapter.shown}{name}{_signature(word)}`"]
            blocks += [entry.text.replace("``", "`"), "\n".join(parameters).replace("``", "`"), _code(entry.example)]
    return "\n\n".join(filter(None, blocks)) + "\n"


def _code(text: str) -> str:
    return f"```python\n{text}\n```" if text else ""


def left_out() -> set[str]:
    """Public words of the language that no chapter names: none, or the page is incomplete."""
    functions = {word for chapter in CHAPTERS if chapter.of is language for word in chapter.words}
    methods = {word for chapter in CHAPTERS if chapter.of is Machine for word in chapter.words}
    public = set(language.__all__) - PARTS - {Sort.__name__, "Order", "Delivery"} - functions
    declared = {name for name, _ in inspect.getmembers(Machine, inspect.isfunction) if not name.startswith("_")}
    return public | {f"Machine.{name}" for name in declared - methods - ENGINES}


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
