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
    about = f"{about}\nEach example goes inside an action with `j: Job, n: Node`, and needs this declaration:".strip()
    return Chapter(title, about, words, kind, f"{setup.split()[0]}.", setup, in_action=True)


CORE: Final = """\
gangproof translates plain Python into a small core language, which you can also write directly. You need these words
only to compute with the state outside an action or a property, or to read a listing, an export or an older spec.

The core's operators are `+ - *`, `//` and `%` by a positive constant, `== != < <= > >=`, and `& | ~` for conditions.
Words such as `sum_` take a generator over sorts, or over up to 1,000 values of a range, an enum or a list.

gangproof reads each action or property in one of two ways. It reads the code as plain Python if the code tests a
variable with Python (as in `if held[j] > 0:`), applies a built-in function such as `sum` to a sort, or reads a variable
after writing it. It takes any other code to be written in the core language already. The core language differs from
Python in these ways:

- Assignments do not take effect one by one. They take effect together at the end of the step, or earlier at a call of
  `then()` or `local()`, or between two iterations of `in_order`. If two assignments that take effect together write the
  same value, the spec violates `one_write_per_cell`. An example is `held[a] = 1` with `held[b] = 2`, where `a` and `b`
  are the same job.
- Every iteration of `for j in Job:` reads the state as it was before the loop. If Python would give another result,
  gangproof reports a [likely mistake](#likely-mistakes). It stays silent if you evidently meant the core language: the
  loop uses a core word, and nothing in the file is read as plain Python.
- `left = free` does not copy the variable `free`, and `[local(0)] * 2` holds the same variable twice. gangproof reports
  a likely mistake where that matters. Write `left = let(free)` to keep a value, and `left = local(free)` for a copy
  that you can change.
- If `x` is a variable that holds a job or None, `x is None` does not test its value. It tests only whether the Python
  name `x` was given a variable or an argument, so gangproof reports a likely mistake. To test the value, write
  `x.is_none()`.
- If `take()` itself adds to `free`, then `free.next += take()` keeps both additions, whereas Python would lose the one
  inside `take()`. gangproof reports a likely mistake.

If you change a spec with `gangproof.vary`, your code may use plain Python while the original uses core words, or the
other way round.

Inside your own actions and properties, you can call any helper function of the original spec, as in `new.state.used()`.
You can call most helpers outside them too, for example to define `busy = new.state.used() > 0` once and use it in
several places. That is an error for a helper that returns a list, may return None, or reads a variable after it has
assigned it. If one of your actions calls such a helper, gangproof reads that whole action as plain Python.

`with when(condition):` is the core language's `if`. If its condition is never true, the block has gone untested, so
`check` answers VACUOUS. If that is deliberate, end the `with` line with `# intended`. You need no comment if a
parameter switches the block off, as in `when(preempts & ...)` with `preempts=False`.

Python does not let a library redefine `is`, so gangproof uses Python's tracing to notice where you apply `is` to a
variable of the spec. If a debugger or a profiler prevents that tracing, the answer is UNKNOWN."""

CHAPTERS: Final = (
    Chapter(
        "Parameters",
        "You can set a parameter of the spec's function on the command line, as in\n"
        "`gangproof check spec.py quota=4`. Each parameter needs a default, and must be an `int`, a `bool`, an enum\n"
        "or a tuple of those. Parameters are ordinary Python values. So you can write `if preempts:` around an\n"
        "action, and get a design with or without that action.",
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
        "A spec's actions say what can happen, but nothing forces them to happen. So a property such as \"every job\n"
        'ends" would always fail, because the system could stop at any time, or neglect one job for ever. A\n'
        "*fairness* assumption rules that out, by naming the actions that the real system takes in the end.\n"
        "gangproof then checks the property only in the *fair* runs, which are the sequences of steps that meet\n"
        "your assumptions.\n\n"
        "If you assume that an action happens in the end, only a step that changes the state meets that assumption.\n\n"
        "The system stops at an error in the spec, such as a value out of range. gangproof does not count that stop\n"
        'as a violation of a property such as "every job ends". But it cannot tell what would have happened next,\n'
        "so the property's verdict is UNKNOWN, unless gangproof finds a real violation.",
        ("weak", "strong", "each"),
    ),
    of_machine("Progress", "", "progress"),
    of_machine("Small sizes", "", "excuse", "expect"),
    of_machine(
        "Main properties and known violations",
        "`m.main` marks the properties that matter most, and `m.known_violation` marks those that you expect to\n"
        "fail. Both change how gangproof presents its answers. You can add them, like a [picture](#pictures),\n"
        "without making your saved counterexamples and proofs invalid. They are not part of the spec's digest,\n"
        "which is the hash that ties a saved file to its spec.",
        *("main", "known_violation"),
    ),
    of_machine(
        "Declared configurations",
        "A configuration is one choice of values for the spec's parameters, such as `jobs=3 quota=2`. A spec can\n"
        "list the configurations that are worth checking besides its defaults.",
        "scope",
    ),
    of_machine("Pictures", "See [a complete picture](python.md#draw-a-spec-as-a-cluster).", "picture"),
    Chapter(
        "Variations",
        "A variation is a spec that loads another spec with `gangproof.vary`, and changes it. You can then [compare\n"
        "the two](../specs/changing-a-spec.md). The object that `vary` returns, here called `new`, has all the\n"
        "methods of a `Machine`, and also those below. If you declare an action or a property on `new`, it replaces\n"
        "the original's one of the same name. `new.state` gives you the original's variables, helper functions,\n"
        "sorts, enums and actions. The examples use this variation:",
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
        "These methods declare variables that have more structure than a number, such as sets, queues and timers.\n"
        "When gangproof prints a step, it shows each such variable as one value.",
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
        about="If one action changes a queue several times, the changes apply in the order of your code.",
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
        about=(
            "With `duplicates=True`, a message may arrive again. A run then shows for each received message whether "
            "it left\nthe channel (`Delivery.TAKEN`) or stayed in it (`Delivery.KEPT`)."
        ),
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
