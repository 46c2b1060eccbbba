"""Explains an action's guard in a state, conjunct by conjunct."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from model.errors import QueryError
from model.explain.calls import read_call
from model.explain.naming import Naming
from model.explain.reasons import Ordering, Reasoner
from model.explain.timers import timer_fact
from model.json_types import EnablingJson, PartJson
from model.language import Const, Expr, Guard, Ite, Machine, Op, Quantified, Read, Symbol
from model.language.printing.wording import Wording
from model.language.terms.definitions import Definition
from model.language.terms.expressions import Let
from model.language.terms.listed import argument_values, bound_values
from model.language.terms.walking import operands, walk
from model.semantics import Environment, Fault, Instance, Semantics, State
from model.trace import Value, named_state, show

_COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")
_MAX_PARTS = 12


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

    def closeness(instance: Instance) -> int:
        env = instance.environment()
        return sum(bool(semantics.evaluate(g.condition, state, env)) for g in instance.action.guards)

    chosen = enabled[0] if enabled else max(instances, key=closeness)
    teller = _Teller(machine, semantics, state)
    conjuncts = tuple(teller.conjuncts(chosen.action.guards, chosen.environment()))
    effect: dict[str, tuple[Value, Value]] = {}
    before, fault = named_state(machine, state), None
    if enabled:
        after = semantics.fire(chosen, state)
        if isinstance(after, Fault):
            fault = after.message
        else:
            effect = {n: (before[n], v) for n, v in named_state(machine, after).items() if v != before[n]}
    shown = semantics.call(chosen)
    return Enabling(shown, before, conjuncts, effect, fault, (len(enabled), len(instances)) if left_open else None)


def explain_guards(semantics: Semantics, instance: Instance, state: State, wording: Wording) -> list[Conjunct]:
    """Each guard of ``instance`` as it was written, with its value in ``state``."""
    teller, env = _Teller(semantics.machine, semantics, state, wording), instance.environment()
    parts = ((teller.part(each.condition, env), each.at) for each in instance.action.guards)
    return [Conjunct(part, bool(part.value), str(at)) for part, at in parts]


def explain_value(semantics: Semantics, expr: Expr, env: Environment, state: State) -> Part:
    """``expr`` with its value in ``state``, and the parts that determine it."""
    return _Teller(semantics.machine, semantics, state).part(expr, env)


def _instances(machine: Machine, semantics: Semantics, call: str) -> tuple[list[Instance], bool]:
    """The instances that ``call`` may mean, and whether choices were left open."""
    name, arguments = read_call(machine, call)
    (action,) = [a for a in machine.actions if a.name == name]
    needed, most = len(action.parameters), len(action.symbols)
    if not needed <= len(arguments) <= most or needed < len(arguments) < most:
        takes = ", ".join(s.name for s in action.parameters)
        takes += "".join(f", {s.name}" for s in action.choices) if action.choices else ""
        raise QueryError(f"{call!r}: {name} takes ({takes}), found {len(arguments)} arguments")
    for symbol, values, given in zip(action.symbols, argument_values(machine, action), arguments, strict=False):
        known = [machine.show(symbol.domain, v) for v in values]
        if given not in known:
            few = ", ".join(known[:20]) + (f" and {len(known) - 20} more" if len(known) > 20 else "")
            raise QueryError(f"{call!r}: {symbol.name} must be one of {few}, not {given}")
    found = [
        i
        for i in semantics.instances
        if i.action is action and tuple(v for _, v in semantics.arguments(i))[: len(arguments)] == arguments
    ]
    return found, len(arguments) < most


class _Teller:
    """Explains the values of expressions in one state."""

    def __init__(self, machine: Machine, semantics: Semantics, state: State, wording: Wording | None = None) -> None:
        self._machine: Final = machine
        self._semantics: Final = semantics
        self._state: Final = state
        self._wording: Final = wording or Wording(machine)
        self._explained: Final[set[tuple[Definition, tuple[int, ...]]]] = set()

    def conjuncts(self, guards: Sequence[Guard], env: Environment) -> Iterator[Conjunct]:
        """Each conjunct, those joined by & one by one."""
        for guard in guards:
            is_whole = isinstance(guard.condition, Ordering)
            for condition in [guard.condition] if is_whole else operands(guard.condition, "&"):
                part = self.part(condition, env)
                yield Conjunct(part, bool(part.value), str(guard.at))

    def part(self, expr: Expr, env: Environment) -> Part:
        """``expr`` with its value and the parts that determine it."""
        if isinstance(expr, Ordering):
            return self._ordering(expr, env)
        if isinstance(expr, Let) and expr.definition.stage is not None:
            return self._after_writes(expr, env)
        if isinstance(expr, Let) and expr.definition.is_encoding:
            return replace(self.part(expr.body, env), text=self._wording.text(expr, env))
        if (fact := timer_fact(self._semantics, self._wording, expr, self._state, env)) is not None:
            return Part(self._wording.text(expr, env), bool(self._raw(expr, env)), compared=fact)
        inside = [self.part(e, inner) for e, inner in self._below(expr, env)]
        shown = tuple(inside[:_MAX_PARTS])
        value = self._wording.value(expr, self._raw(expr, env))
        return Part(self._wording.text(expr, env), value, shown, len(inside) - len(shown), self._compared(expr, env))

    def _after_writes(self, guard: Let, env: Environment) -> Part:
        inner, text = guard.environment(env), self._wording.text(guard, env)
        state = self._semantics.state_of(guard.definition, self._state, inner)
        if state is None:
            return Part(text, True)
        teller = _Teller(self._machine, self._semantics, state, self._wording)
        return replace(teller.part(guard.definition.body, inner), text=text)

    def _ordering(self, expr: Ordering, env: Environment) -> Part:
        """Show shares and keys as the spec writes them, because their encoding is unreadable."""
        wording, value = Naming(self._semantics), bool(self._raw(expr, env))
        compared = Reasoner(self._semantics, wording, self._state).compared(expr, env)
        parts = () if value or compared else (self.part(expr.args[0], env),)
        return Part(wording.text(expr, env), value, parts, compared=compared)

    def _compared(self, expr: Expr, env: Environment) -> str | None:
        if not isinstance(expr, Op) or expr.op not in _COMPARISONS:
            return None
        values = [
            self._wording.text(x, env) if _is_plain(x) else show(self._wording.value(x, self._raw(x, env)))
            for x in expr.args
        ]
        return f"{values[0]} {expr.op} {values[1]}"

    def _raw(self, expr: Expr, env: Environment) -> int:
        return self._semantics.evaluate(expr, self._state, env)

    def _below(self, expr: Expr, env: Environment) -> list[tuple[Expr, Environment]]:
        """The non-trivial subexpressions that determine the value of ``expr``."""
        match expr:
            case Op(op="&" | "|" as op, args=args):
                parts = [x for a in args for x in operands(a, op)]
                decides = int(op == "|")
                deciding = [p for p in parts if self._raw(p, env) == decides]
                return [(p, env) for p in deciding or parts]
            case Op(op="=>", args=(premise, conclusion)):
                return [(premise, env), *([(conclusion, env)] if self._raw(premise, env) else [])]
            case Op(op="+"):
                return [(a, env) for a in operands(expr, "+") if not _is_plain(a) and self._raw(a, env)]
            case Op(args=args):
                return [(a, env) for a in args if not _is_plain(a)]
            case Ite(condition=c, then=t, otherwise=e):
                taken = t if self._raw(c, env) else e
                varies = any(isinstance(x, Read) for x in walk(c))
                return [*([(c, env)] if varies else []), *([] if _is_plain(taken) else [(taken, env)])]
            case Quantified(kind=kind, body=body):
                return self._elements(kind, expr, body, env)
            case Let(definition=definition):
                key = definition, tuple(expr.environment(env).values())
                if key not in self._explained:
                    self._explained.add(key)
                    return [(definition.body, expr.environment(env))]
        return []

    def _elements(self, kind: str, expr: Quantified, body: Expr, env: Environment) -> list[tuple[Expr, Environment]]:
        ranges = bound_values(self._machine, expr)
        uids = [s.uid for s in expr.symbols]
        inner = [{**env, **dict(zip(uids, values, strict=True))} for values in itertools.product(*ranges)]
        values = [self._raw(body, e) for e in inner]
        match kind:
            case "all" | "any":
                decides = int(kind == "any")
                deciding = [e for e, v in zip(inner, values, strict=True) if v == decides]
                # No single element explains a result that needs all of them.
                return [(body, e) for e in deciding or ([] if kind == "all" else inner)]
            case "sum" | "count":
                return [(body, e) for e, v in zip(inner, values, strict=True) if v]
            case _:
                best = self._raw(expr, env)
                return [(body, e) for e, v in zip(inner, values, strict=True) if v == best][:1]


def _is_plain(expr: Expr) -> bool:
    return isinstance(expr, (Const, Symbol))


__all__ = ["Conjunct", "Enabling", "Part", "explain_call", "explain_guards", "explain_value"]
