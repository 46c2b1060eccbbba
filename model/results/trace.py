"""A run in the spec's names, as a table or JSON."""

from __future__ import annotations

import itertools
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from model.results.displayed import displayed
from model.results.json_types.traces import AssumptionsJson, EvidenceJson, StepJson
from model.results.story import Reason, Story

if TYPE_CHECKING:  # the review of a cluster has traces, but needs no spec language
    from model.language import Machine
    from model.scene import Illustration

type Value = int | bool | str
type NamedState = Mapping[str, Value]
"""Cell name (``placeholders[app1, node2]``) to value; enum members by name."""


def named_state(machine: Machine, raw: Sequence[int]) -> NamedState:
    """Convert a raw state, in the order of ``machine.cells()``, to names.

    A set or channel becomes one value, such as ``{app1, app2}``, at the position of its first cell.
    """
    from model.language.terms.types import BOOL, INT, domain_type

    cells = machine.cells()
    named: dict[str, Value] = {}
    views = {id(variable): view for view in machine.views for variable in view.variables}
    values = {(c.variable.name, c.indices): v for c, v in zip(cells, raw, strict=True)} if views else {}
    shown: set[int] = set()
    for cell, value in zip(cells, raw, strict=True):
        view = views.get(id(cell.variable))
        if view is None:
            kind = domain_type(domain := cell.variable.domain)
            plain = bool(value) if kind == BOOL else value if kind == INT else machine.show(domain, value)
            named[machine.show_cell(cell)] = plain
        elif id(view) not in shown:
            shown.add(id(view))
            named.update(view.show(values))
    return named


_MAX_CALLS = 6  # a line or two


@dataclass(frozen=True, slots=True)
class Step:
    """One action instance and the state after it. A faulty step has no state after it: ``state`` is the one before."""

    action: str
    arguments: tuple[tuple[str, str], ...]
    state: NamedState
    fault: str | None = None

    @property
    def call(self) -> str:
        """``allocate(app1, node2)``."""
        return f"{self.action}({', '.join(value for _, value in self.arguments)})"


@dataclass(frozen=True, slots=True)
class Quantity:
    """An integer and its ``bound`` in each state of a run. The violation has ``text relation bound``."""

    text: str
    values: tuple[int, ...]
    relation: str
    bound: str
    bounds: tuple[int, ...]
    violated_at: int = -1
    """The state in which ``relation`` holds: the last, or -2 if a step property has read the state before its step."""


@dataclass(frozen=True, slots=True)
class Assumptions:
    """The ``fairness`` of a lasso, and the calls that its loop never takes although all or some states enable them."""

    fairness: tuple[str, ...]
    always_enabled: tuple[str, ...] = ()
    sometimes_enabled: tuple[str, ...] = ()
    exits: tuple[str, ...] | None = field(default=None, kw_only=True)
    """The calls that could leave the loop, or None if it is too large to tell."""
    is_standstill: bool = field(default=False, kw_only=True)
    """Whether the loop has no steps."""

    @property
    def text(self) -> str:
        """Whether the system could get out of the loop, in sentences."""
        place = "this state" if self.is_standstill else "the loop"
        if self.exits is None:
            return f"The spec is too large to tell whether any step could leave {place}."
        if not self.exits:
            return f"No step can leave {place}."
        others = [call for call in self.exits if call in (*self.always_enabled, *self.sometimes_enabled)]
        if not others:
            return f"The system could leave {place} if {_few_calls(self.exits)} happened at another moment."
        sentences = []
        if fleeting := [call for call in others if call not in self.always_enabled]:
            sentences.append(
                f"{_few_calls(fleeting)} could leave {place}, but is possible only at times, "
                "and another step can always come first."
            )
        if neglected := [call for call in others if call in self.always_enabled]:
            sentences.append(
                f"{_few_calls(neglected)} could leave {place} at any time, but the spec does not promise that step. "
                "If the real system is sure to take it, add it to the property's `fairness`."
            )
        return " ".join(sentences)

    def to_json(self) -> AssumptionsJson:
        """The same as JSON."""
        return {
            "fairness": list(self.fairness),
            "always_enabled": list(self.always_enabled),
            "sometimes_enabled": list(self.sometimes_enabled),
            "exits": None if self.exits is None else list(self.exits),
        }


def _few_calls(calls: Sequence[str]) -> str:
    """Of many calls, name only their actions, so that none is hidden."""
    *others, last = calls if len(calls) <= _MAX_CALLS else dict.fromkeys(call.partition("(")[0] for call in calls)
    return f"{', '.join(others)} or {last}" if others else last


@dataclass(frozen=True, slots=True)
class Evidence:
    """Why a run violates a property. ``claim`` is the property's description."""

    claim: str
    heading: str
    reasons: tuple[Reason, ...]
    quantities: tuple[Quantity, ...] = ()
    involved: frozenset[frozenset[str]] = field(default=frozenset(), compare=False, repr=False, kw_only=True)
    """The indices of the cells and helpers that violate the property, also in the cases that ``reasons`` omits."""
    heading_with_calls: str = field(default="", compare=False, repr=False, kw_only=True)
    """The heading for a reader who sees no numbers of steps: "after admit(app1)" in place of "after step 7"."""
    place: str = field(default="", compare=False, repr=False, kw_only=True)
    """Such as "After step 7", if ``heading`` says only where the property is violated."""
    summary: str = field(default="", compare=False, repr=False, kw_only=True)
    """The heading as a sentence of its own, if ``heading`` ends with words that lead to the ``reasons``."""
    assumptions: Assumptions | None = field(default=None, compare=False, repr=False, kw_only=True)
    """Only a lasso has them."""
    story: Story | None = field(default=None, compare=False, repr=False, kw_only=True)
    """The whole run, with the constants, the decisions of its steps, and what is blocked at its end."""

    def to_json(self) -> EvidenceJson:
        """The same as JSON."""
        return {
            "heading": self.heading,
            "reasons": [reason.to_json() for reason in self.reasons],
            "quantities": [
                {
                    "text": q.text,
                    "values": list(q.values),
                    "relation": q.relation,
                    "bound": q.bound,
                    "bounds": list(q.bounds),
                }
                for q in self.quantities
            ],
            "assumptions": None if self.assumptions is None else self.assumptions.to_json(),
            "story": None if self.story is None else self.story.to_json(),
        }


@dataclass(frozen=True, slots=True, repr=False)
class Trace:
    """A run from an initial state. Its length is its number of steps.

    With ``loop_start`` it is a lasso: the last state equals the one after step ``loop_start`` (0 is the initial state).
    If that is the last step, the run stutters forever. A counterexample names the ``violated`` property, and may
    have ``evidence``.
    """

    initial: NamedState
    steps: tuple[Step, ...]
    loop_start: int | None = None
    evidence: Evidence | None = field(default=None, compare=False, repr=False, kw_only=True)
    illustration: Illustration | None = field(default=None, compare=False, repr=False, kw_only=True)
    violated: str = field(default="", compare=False, repr=False, kw_only=True)

    def __len__(self) -> int:
        return len(self.steps)

    def __bool__(self) -> bool:
        return True  # a trace without steps is a trace: the initial state is the evidence

    def __repr__(self) -> str:
        return f"<Trace of {in_steps(len(self))}{f' that violates {self.violated}' if self.violated else ''}>"

    def __str__(self) -> str:
        return displayed("runs:as_text", self)

    def _repr_html_(self) -> str:
        return displayed("runs:as_html", self)

    @property
    def violation_sentence(self) -> str:
        """Which property the run violates, and what that expects. It is empty if the run is no counterexample."""
        if not self.violated:
            return ""
        return f"This run violates {self.violated}" + (f", which says: {self.claim}" if self.claim else ".")

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        printer.text(str(self))

    @property
    def claim(self) -> str:
        """The sentence that describes the violated property, if there is one."""
        return self.evidence.claim if self.evidence else ""

    @property
    def story(self) -> Story | None:
        """A counterexample as it is told to a reader. One that is too large to interpret has none."""
        return self.evidence.story if self.evidence else None

    def explained(self) -> str:
        """The story of a counterexample as text, or else its evidence and all steps."""
        return displayed("runs:explanation_text", self)

    @property
    def has_picture(self) -> bool:
        """Whether each state can be drawn as a cluster."""
        return self.illustration is not None and len(self.illustration.scenes) == len(self) + 1

    def svg(self, *, with_claim: bool = True) -> str:
        """The run as a strip of pictures. Raises ValueError if it has none; see `Machine.picture`.

        ``with_claim`` puts the violated property and its sentence above the pictures.
        """
        if not self.has_picture:
            raise ValueError((self.illustration and self.illustration.error) or "this run has no picture")
        return displayed("strips:strip", self, with_claim=with_claim)

    @property
    def last(self) -> NamedState:
        """The state at the end."""
        return self.steps[-1].state if self.steps else self.initial

    def sound(self) -> Trace:
        """The run without its last step if that is a faulty one."""
        faulty = bool(self.steps) and self.steps[-1].fault is not None
        return replace(self, steps=self.steps[:-1], evidence=None, illustration=None, violated="") if faulty else self

    def changes(self) -> list[dict[str, tuple[Value, Value]]]:
        """For each step the cells that changed, with the value before and after."""
        states = [self.initial, *(s.state for s in self.steps)]
        return [
            {name: (before[name], value) for name, value in after.items() if before[name] != value}
            for before, after in itertools.pairwise(states)
        ]

    def to_json(self) -> list[StepJson]:
        """One object per state: step, action, arguments, changed, state; the first has no action. Sets and channels are
        lists, messages are objects."""
        rows: list[StepJson] = [
            {"step": 0, "action": None, "arguments": {}, "changed": {}, "state": _json(self.initial)}
        ]
        for number, (step, changed) in enumerate(zip(self.steps, self.changes(), strict=True), 1):
            row: StepJson = {
                "step": number,
                "action": step.action,
                "arguments": dict(step.arguments),
                "changed": _json({name: after for name, (_, after) in changed.items()}),
                "state": _json(step.state),
            }
            if step.fault is not None:
                row["fault"] = step.fault
            rows.append(row)
        return rows

    def table(self, width: int | None = None) -> str:
        """The initial state, and each step with all that it has changed, within ``width`` columns."""
        return displayed("runs:all_steps_text", self, width)


def in_steps(count: int) -> str:
    """``1 step``, ``7 steps``."""
    return "1 step" if count == 1 else f"{count} steps"


def show(value: Value) -> str:
    """``value`` as it is written in a spec's text: ``true``, ``3``, ``RUNNING``."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def is_generated(cell: str) -> bool:
    """Whether the language has added the variable, which answers then leave out; see `model.language.terms.partial`."""
    return cell.endswith("_used_none")


def summary(state: NamedState) -> list[str]:
    """The state variable by variable; a variable whose cells are all equal takes one entry."""
    by_variable: dict[str, dict[str, Value]] = {}
    for name, value in state.items():
        if not is_generated(name):
            by_variable.setdefault(name.split("[")[0], {})[name] = value
    entries: list[str] = []
    for variable, cells in by_variable.items():
        values = set(map(show, cells.values()))
        if len(values) == 1:
            entries.append(f"{variable} = {values.pop()}")
        else:
            entries += [f"{name} = {show(value)}" for name, value in cells.items()]
    return entries


def _json(state: NamedState) -> dict[str, Any]:
    if all(type(value) in (int, bool, str) for value in state.values()):
        return dict(state)
    from model.language.data.shown import in_json

    return {name: in_json(value) for name, value in state.items()}
