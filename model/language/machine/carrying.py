"""Gives each expression of an action the value that it had where it was written.

Engines evaluate an expression in the stage that uses it. If it was built in an earlier stage, and reads a variable that
has changed since, that stage saves the variable in a local one, and the expression reads the copy.
"""

import copy
from dataclasses import replace

from model.language.data.base import TRUE, fresh
from model.language.python.errors import Location, SpecError, standing_at
from model.language.terms.definitions import Definition
from model.language.terms.expressions import Expr, Let, Read
from model.language.terms.tracing import Recording, Stage, Update
from model.language.terms.types import domain_type
from model.language.terms.variables import VariableBase, local_variable
from model.language.terms.walking import children, walk, with_children


def carry_values(recording: Recording) -> None:
    """Rewrite the guards, writes and blocks of a finished action."""
    if len(recording.stages) > 1:
        _Carrier(recording).run()


class _Carrier:
    """Stages are numbered in the order of the source. ``source`` builds an expression, and ``target`` uses it."""

    def __init__(self, recording: Recording) -> None:
        self._recording, self._stages = recording, recording.stages
        self._numbers: dict[Stage | None, int] = {each: number for number, each in enumerate(self._stages)}
        self._writes = {(id(each.variable), self._number(each.stage)) for each in recording.updates}
        self._copies: dict[tuple[int, int], Update] = {}
        self._done: dict[tuple[int, int, int], tuple[Expr, Expr]] = {}
        self._definitions: dict[tuple[Definition, int], Definition] = {}
        self._at = self._stages[0].at

    def _number(self, stage: Stage | None) -> int:
        return self._numbers.get(stage, 0)

    def run(self) -> None:
        recording, used = self._recording, self._used
        recording.guards = [replace(g, condition=used(g.condition, g.stage, g.at)) for g in recording.guards]
        updates = [
            replace(u, condition=used(u.condition, u.stage, u.at), value=used(u.value, u.stage, u.at))
            for u in recording.updates
        ]
        recording.blocks = [
            replace(block, conditions=tuple(used(each, block.stage, block.at) for each in block.conditions))
            for block in recording.blocks
        ]
        for site, update in {each.origin: each for each in updates if each.origin}.items():  # listings show these
            site.conditions = tuple(used(each, update.stage, update.at) for each in site.conditions)
        recording.updates = sorted([*self._copies.values(), *updates], key=lambda each: self._number(each.stage))

    def _used(self, expr: Expr, stage: Stage | None, at: Location) -> Expr:
        self._at = at
        return self._carried(expr, self._number(stage), self._number(stage))

    def _carried(self, expr: Expr, around: int, target: int) -> Expr:
        # An expression from outside the action is read where the expression around it was built.
        source = self._numbers.get(expr.stage, around)
        key = id(expr), source, target
        if key not in self._done:
            self._done[key] = expr, self._rebuilt(expr, source, target)
        return self._done[key][1]

    def _rebuilt(self, expr: Expr, source: int, target: int) -> Expr:
        if expr.stands_for is not None:
            # A variation computes it again from the guard, and would lose the copies.
            if self._first_changed(expr, source, target) is not None:
                raise self._error(
                    "the result of enabled() is used after writes that change it. Keep its earlier value, as in was "
                    "= local(m.enabled(...))"
                )
            return expr
        if expr.stage is not None and expr.stage not in self._numbers:
            # Another body built it, so nothing says at which point of this one it is meant.
            if (name := self._first_changed(expr, 0, target)) is not None:
                raise self._error(
                    f"this value of {name} was read by another action or property. Read {name} again here"
                )
            return expr
        if isinstance(expr, Read):
            if not self._changes(expr.variable, source, target):
                return expr
            other = copy.copy(expr)
            other.variable = self._copy(expr.variable, source, target)
            return other
        if isinstance(expr, Let):
            old, body = expr.definition, self._carried(expr.definition.body, source, target)
            if body is old.body:
                return expr
            return expr.with_definition(self._definitions.setdefault((old, id(body)), replace(old, body=body)))
        return with_children(expr, [self._carried(each, source, target) for each in children(expr)], is_plain=True)

    def _first_changed(self, expr: Expr, source: int, target: int) -> str | None:
        read = (each.variable for each in walk(expr) if isinstance(each, Read))
        return next((each.label for each in read if self._changes(each, source, target)), None)

    def _changes(self, variable: VariableBase, source: int, target: int) -> bool:
        """Return whether a write of ``variable`` can come between the last pass of ``source`` and one of ``target``."""
        entered = _loops(self._stages[target]) - _loops(self._stages[source])
        between = (n for n, each in enumerate(self._stages) if source <= n < target or entered & _loops(each))
        return any((id(variable), number) in self._writes for number in between)

    def _copy(self, variable: VariableBase, source: int, target: int) -> VariableBase:
        stage = self._stages[source]
        if not set(stage.picks) <= set(self._stages[target].picks):
            raise self._error(
                f"this uses a value of {variable.label} from inside a loop that may never run. Keep the value in a "
                "local() that you declare before the loop"
            )
        if (id(variable), source) not in self._copies:
            with standing_at(self._at):
                name, symbols = self._recording.unique(f"old_{variable.name}"), fresh(variable.sorts)
                saved = local_variable(name, variable.sorts, domain_type(variable.domain))
                saved.is_generated = True
                update = Update(saved, symbols, False, Read(variable, symbols), symbols, TRUE, self._at)
            self._copies[id(variable), source] = replace(update, stage=stage) if source else update
        return self._copies[id(variable), source].variable

    def _error(self, problem: str) -> SpecError:
        return SpecError(f"{self._recording.name}: {problem}", self._at)


def _loops(stage: Stage) -> set[int]:
    return {each.uid for each in stage.symbols}
