"""`Ending`, which says why a counterexample violates its property, and the tools with which each kind is written.

An ending is made of `Reason`s: printed lines, each with the depth of its indentation. Most state a `Fact`, which is a
part of a condition with its value in one state. A `Narrator` adds to a fact what only the whole run can tell:

    phase[app1] = WAITING                    the fact
    phase[app1] = WAITING, since step 3      with its history

States are numbered like steps: state 3 is the one after step 3, and state 0 is the initial one. A *cell* is one entry
of a variable, such as ``phase[app1]``, and a *call* is an action with arguments.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from model.explain.blocked import Blocked, Elements, blocked, blocked_lines
from model.explain.facts import Fact, Kind, leaves, reasons
from model.explain.notes import section
from model.explain.replayed import Replayed, involved, quantities
from model.language import Const, Op, Property, PropertyKind, Read
from model.language.printing.statements import doc_summary
from model.language.terms.enabling import Enabled
from model.results.story import Reason
from model.results.trace import Evidence
from model.semantics import Environment, Instance

MAX_REASONS: Final = 16
"""Lines of the evidence, which is mostly read by programs."""
MAX_LINES: Final = 8
"""Of those, the lines that a person is shown."""
_MAX_LOOP_STATES: Final = 20
"""In a longer loop, nothing is said to be blocked: that would need the guards of all its states."""


@dataclass(frozen=True, slots=True)
class Ending:
    """Why a run violates its property, in two forms."""

    evidence: Evidence
    """For the JSON, the charts and the pictures."""
    lines: tuple[Reason, ...]
    """For a person. They follow the steps of the run."""
    key_steps: frozenset[int] = frozenset()
    """The steps that ``lines`` refer to."""
    is_stuck: bool = False
    """Whether the trouble is that the run cannot go on, so that no step is at fault."""


type StepNames = Callable[[int], str]
"""Returns what a sentence calls the step with this number."""


def by_number(step: int) -> str:
    """The usual `StepNames`."""
    return f"step {step}"


class Heading(NamedTuple):
    """The first sentence of the evidence, for a reader who sees the numbers of the steps and for one who does not."""

    with_numbers: str
    with_calls: str

    def evidence(self, claim: str, reasons: tuple[Reason, ...] = ()) -> Evidence:
        """Return the ``reasons`` under this heading. ``claim`` is the description of the property."""
        return Evidence(claim, self.with_numbers, reasons, heading_with_calls=self.with_calls)


class Narrator:
    """Turns facts about the states of ``run`` into lines, and remembers which steps those name."""

    def __init__(self, run: Replayed) -> None:
        self.run: Final = run
        self.key_steps: Final[set[int]] = set()

    def heading(self, sentence: Callable[[StepNames], str]) -> Heading:
        """Write ``sentence`` twice: with "step 3", and with the call of that step, such as "admit(app1)"."""
        steps = self.run.trace.steps
        return Heading(with_numbers=sentence(by_number), with_calls=sentence(lambda step: steps[step - 1].call))

    def evidence(self, claim: Property, heading: Heading, facts: list[Fact], cases: list[Environment]) -> Evidence:
        """Return ``facts`` for the JSON, with the amounts to chart and the elements to mark in a picture.

        ``cases`` are the values of its parameters for which ``claim`` is violated: ``[{}]`` if it has none. ``facts``
        explain only the first violation, but a picture marks all of them, such as a second gang.
        """
        run = self.run
        machine = run.semantics.machine
        is_step = claim.kind is PropertyKind.STEP
        lines = [line for line, _ in reasons(facts)]
        if not lines and cases:
            lines = [Reason(0, f"{run.naming.text(claim.condition, cases[0])} is false")]
        at_fault = involved(machine, facts)
        if machine.picture_function is not None:
            reasoner = run.reasoner(run.last - 1 if is_step else run.last, is_thorough=True)
            all_facts = [fact for case in cases for fact in reasoner.facts(claim.condition, case)]
            at_fault |= involved(machine, all_facts)
        evidence = heading.evidence(doc_summary(claim.doc), first_few(lines, MAX_REASONS))
        return replace(evidence, quantities=quantities(run, facts, is_step=is_step), involved=at_fault)

    def with_history(self, facts: list[Fact], without: Enabled | None = None) -> tuple[Reason, ...]:
        """Return the lines for ``facts``, with "since step N". ``without`` is an ``any_enabled`` to leave out."""
        lines: dict[object, Reason] = {}
        for line, fact in reasons(facts):
            if without is None or fact.expr.stands_for is not without:
                cell = _tested_cell(fact)
                # Of several tests of one cell, the first says what its value is, and that is enough.
                subject = line if cell is None else self.run.naming.text(cell, fact.env)
                lines.setdefault(subject, replace(line, text=line.text + self._since(fact)))
        return first_few(lines.values(), MAX_LINES)

    def _since(self, fact: Fact) -> str:
        """If a fact tests a cell, name the last step that has changed that, and note it as a key step."""
        cell = _tested_cell(fact)
        if cell is None:
            return ""
        states = self.run.states
        now = next(step for step in range(self.run.last, -1, -1) if states[step] is fact.reasoner.state)
        values = [self.run.semantics.evaluate(cell, state, fact.env) for state in states[: now + 1]]
        last_change = next((step for step in range(now, 0, -1) if values[step - 1] != values[step]), 0)
        self.key_steps.add(last_change)
        return f", since step {last_change}" if last_change else ""

    def states_from(self, start: int) -> Sequence[int]:
        """Return the numbers of the states of the loop that begins in ``start``, or just that if it is the last state.

        The result is empty if the loop is too long, or the guards are too large, to evaluate them in each state.
        """
        steps = range(start, max(self.run.last, start + 1))
        return steps if self.run.reads_guards and len(steps) <= _MAX_LOOP_STATES else []

    def blocked_calls(self, calls: Sequence[Instance], start: int, blamed: Elements) -> list[Blocked]:
        """Of the ``calls`` that no state from ``start`` on enables, return those that come closest to firing.

        Calls for the ``blamed`` elements, those for which the property fails, count as closer than any others.
        """
        reasoners = [self.run.reasoner(step, is_thorough=True) for step in self.states_from(start)]
        return blocked(calls, reasoners, blamed) if reasoners else []

    def what_blocks(self, calls: list[Blocked]) -> list[Reason]:
        """Return the lines "admit(app1) cannot happen, because ...", with "since step N"."""
        return list(blocked_lines(calls, history=self._since))


def _tested_cell(fact: Fact) -> Read | None:
    """Return the cell of a fact such as ``runs[job1]`` or ``phase[job1] == NEW``, if it is about a state of the run."""
    is_plain_test = fact.kind is Kind.PRECONDITION
    is_after_or_within_a_step = fact.reasoner.is_later or fact.reasoner.start is not None
    if not is_plain_test or is_after_or_within_a_step:
        return None
    match fact.expr:
        case Read() as cell:
            return cell
        case Op(args=(Read() as cell, Const())):
            return cell
    return None


def elements_of(facts: Iterable[Fact]) -> Elements:
    """Return the jobs, nodes and other elements that ``facts`` are about."""
    return {element for fact in leaves(facts) for element in fact.elements}


def place_of(state: int, names: StepNames = by_number) -> str:
    """Return the words for the state with this number."""
    return f"after {names(state)}" if state else "in the initial state"


def block(heading: str, lines: Sequence[Reason] = ()) -> tuple[Reason, ...]:
    """Return ``lines`` below ``heading``, which without any is a sentence of its own."""
    return section(heading + (":" if lines else "."), lines)


def first_few(lines: Iterable[Reason], most: int) -> tuple[Reason, ...]:
    """Return at most ``most`` distinct lines, and the number of the others."""
    distinct = tuple(dict.fromkeys(lines))
    if len(distinct) <= most:
        return distinct
    return (*distinct[:most], Reason(0, f"and {len(distinct) - most} more"))
