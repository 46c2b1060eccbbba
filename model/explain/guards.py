"""Explains the guards of one call in one state, for `explain`, `why_not`, `diff`, `replay`, `conform` and `fuzz`.

The lines are those that `check` prints for a blocked call. A `Part` has the same facts as data, for the JSON.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from model.explain.blocked import false_guards, obstacle_lines, stopped
from model.explain.calls import instances_of, read_call
from model.explain.comparisons import OPPOSITE, Ordering
from model.explain.facts import Fact, Kind, leaves
from model.explain.naming import Naming
from model.explain.reasons import Reasoner
from model.explain.terms import terms_of
from model.language import Action, Const, Expr, Machine, Op, Symbol
from model.language.printing.wording import Wording
from model.language.terms.definitions import as_written, stage_of
from model.language.terms.walking import operands
from model.results.errors import QueryError
from model.results.json_types.guards import EnablingJson, PartJson
from model.results.story import Reason
from model.results.trace import Value, named_state, show
from model.semantics import Environment, Fault, Instance, Semantics, State

_MAX_PARTS: Final = 12


@dataclass(frozen=True, slots=True)
class Part:
    """An expression, its value, and the ``parts`` that determine it, such as the nonzero terms of a sum. ``left_out``
    counts further parts. ``compared`` shows a comparison's values, as in ``2 < 2``."""

    text: str
    value: Value
    parts: tuple[Part, ...] = ()
    left_out: int = 0
    compared: str | None = None

    def to_json(self) -> PartJson:
        """The same as JSON, nested."""
        return {
            "text": self.text,
            "value": self.value,
            "compared": self.compared,
            "parts": [p.to_json() for p in self.parts],
            "left_out": self.left_out,
        }


@dataclass(frozen=True, slots=True)
class Conjunct:
    """A conjunct of a guard in one state; ``at`` is its line in the spec."""

    part: Part
    holds: bool
    at: str
    requirement: str = field(default="", kw_only=True, repr=False)
    """For a whole guard, its condition. If that is false, it has the values of the parameters."""
    lines: tuple[Reason, ...] = field(default=(), kw_only=True, repr=False)
    """For a whole guard that is false, why it is."""


@dataclass(frozen=True, slots=True)
class Enabling:
    """Whether ``call`` is enabled in ``state``, by conjunct.

    If it is, ``effect`` has the old and new values of the changed cells, and ``fault`` any fault. ``choices`` counts
    the enabled and the total values of the choices that the call leaves open.
    """

    call: str
    state: Mapping[str, Value]
    conjuncts: tuple[Conjunct, ...]
    effect: Mapping[str, tuple[Value, Value]]
    fault: str | None
    choices: tuple[int, int] | None
    guards: tuple[Conjunct, ...] = field(default=(), kw_only=True, repr=False)
    """The guards as they were written, where ``conjuncts`` has each operand of ``&``."""

    @property
    def enabled(self) -> bool:
        """Whether all conjuncts hold."""
        return all(c.holds for c in self.conjuncts)

    def to_json(self) -> EnablingJson:
        """The same as JSON."""
        return {
            "call": self.call,
            "enabled": self.enabled,
            "state": dict(self.state),
            "guards": [{"holds": c.holds, "at": c.at, **c.part.to_json()} for c in self.conjuncts],
            "changes": {name: {"from": old, "to": new} for name, (old, new) in self.effect.items()},
            "fault": self.fault,
            "choices": None if self.choices is None else {"enabled": self.choices[0], "of": self.choices[1]},
        }


def explain_call(machine: Machine, call: str, state: State) -> Enabling:
    """Why ``call``, as in ``allocate(app1, node2)``, is enabled in ``state`` or not.

    Values of its choices may be left out: then an enabled one is taken, or one with the most conjuncts that hold.
    QueryError where the machine has no such action or element.
    """
    semantics = Semantics(machine)
    instances, left_open = _instances(machine, semantics, call)
    enabled = [i for i in instances if semantics.is_enabled(i, state)]
    reasoner, wording = Reasoner(semantics, Naming(semantics), state, is_thorough=True), Wording(machine)
    chosen = min(instances, key=lambda instance: len(false_guards(instance, reasoner)))
    conjuncts = []
    for guard in chosen.action.guards:
        for condition in [guard.condition] if isinstance(guard.condition, Ordering) else operands(guard.condition, "&"):
            part = _part_of_condition(reasoner, wording, condition, chosen.environment())
            conjuncts.append(Conjunct(part, bool(part.value), str(guard.at)))
    effect: dict[str, tuple[Value, Value]] = {}
    before, fault = named_state(machine, state), None
    if enabled:
        after = semantics.fire(chosen, state)
        if isinstance(after, Fault):
            fault = after.message
        else:
            effect = {n: (before[n], v) for n, v in named_state(machine, after).items() if v != before[n]}
    choices = (len(enabled), len(instances)) if left_open else None
    guards = explain_guards(reasoner, chosen, wording)
    return Enabling(semantics.call(chosen), before, tuple(conjuncts), effect, fault, choices, guards=guards)


def explain_guards(reasoner: Reasoner, instance: Instance, wording: Wording) -> tuple[Conjunct, ...]:
    """Each guard of ``instance`` as it was written, with its value. ``wording`` is for the texts of its parts."""
    env, found = instance.environment(), []
    for guard in instance.action.guards:
        part = _part_of_condition(reasoner, wording, guard.condition, env)
        lines = () if part.value else tuple(obstacle_lines(stopped(instance, reasoner, [guard])))
        # The lines name the parameters, but lack the value of one inside a side, as in ``held + slack = 5 > 4``.
        text = (reasoner.naming.short if part.value else reasoner.naming.with_numbers)(guard.condition, env)
        requirement = f"{guard.name}: {text}" if guard.name else text
        found.append(Conjunct(part, bool(part.value), str(guard.at), requirement=requirement, lines=lines))
    return tuple(found)


def blocking_amount(machine: Machine, action: Action, conditions: Sequence[Expr]) -> str:
    """Return a sentence on the first comparison of numbers that makes one of these guards false at the start."""
    semantics = Semantics(machine)
    instance = next(each for each in semantics.instances if each.action is action)
    reasoner = Reasoner(semantics, Naming(semantics), semantics.initial_states()[0])
    for condition in conditions:
        facts = [] if stage_of(condition) else leaves(reasoner.facts(condition, instance.environment()))
        if amounts := [fact for fact in facts if fact.kind is Kind.AMOUNT and not fact.is_premise]:
            return f"At the start, for example, {semantics.call(instance)} is blocked because {amounts[0].text}."
    return ""


def _instances(machine: Machine, semantics: Semantics, call: str) -> tuple[list[Instance], bool]:
    """The instances that ``call`` may mean, and whether choices were left open."""
    name, arguments = read_call(machine, call)
    (action,) = [a for a in machine.actions if a.name == name]
    needed, most = len(action.parameters), len(action.symbols)
    if not needed <= len(arguments) <= most or needed < len(arguments) < most:
        takes = ", ".join(s.name for s in action.parameters)
        takes += "".join(f", {s.name}" for s in action.choices) if action.choices else ""
        raise QueryError(f"{call!r}: {name} takes ({takes}), found {len(arguments)} arguments")
    return instances_of(semantics, action, arguments), len(arguments) < most


def _part_of_condition(reasoner: Reasoner, wording: Wording, condition: Expr, env: Environment) -> Part:
    facts = reasoner.facts(condition, env)
    if len(facts) == 1 and facts[0].expr is condition:
        return _part_of_fact(facts[0], wording)
    if len(facts) == 1 and facts[0].expr is as_written(condition):  # it follows a loop or ``then()``
        return replace(_part_of_fact(facts[0], wording), text=wording.text(condition, env))
    whole = Fact(Kind.HELPER, condition, env, bool(reasoner.value(condition, env)), reasoner, below=tuple(facts))
    return _part_of_fact(whole, wording)


def _part_of_fact(fact: Fact, wording: Wording) -> Part:
    reasoner, expr, env = fact.reasoner, fact.expr, fact.env
    if len(fact.below) == 1 and fact.below[0].expr is expr:  # a helper that is one comparison
        return _part_of_fact(fact.below[0], wording)
    if isinstance(expr, Ordering):  # its encoding is unreadable
        return Part(reasoner.naming.text(expr, env), fact.holds, compared=None if fact.below else fact.text)
    part = _part(reasoner, wording, expr, env, [_part_of_fact(each, wording) for each in fact.below])
    if (timer := reasoner.timer_text(expr, env)) is not None:
        return replace(part, compared=timer)
    if not (isinstance(expr, Op) and expr.op in OPPOSITE):
        return part
    computed, values = [], []
    for side in expr.args:
        if isinstance(side, Const | Symbol):  # the value of an element would be a bare number
            values.append(wording.text(side, env))
            continue
        terms = [_part(reasoner, wording, *term, []) for term in terms_of(reasoner, side, env) if term[0] is not side]
        computed.append(_part(reasoner, wording, side, env, terms))
        values.append(show(computed[-1].value))
    return replace(part, parts=tuple(computed), compared=f" {expr.op} ".join(values))


def _part(reasoner: Reasoner, wording: Wording, expr: Expr, env: Environment, parts: list[Part]) -> Part:
    value = wording.value(expr, reasoner.value(expr, env))
    return Part(wording.text(expr, env), value, tuple(parts[:_MAX_PARTS]), left_out=len(parts[_MAX_PARTS:]))
