"""One instance of an action as a ``d_step``: guard, faults, new values, claims on steps."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from model.export.promela import terms
from model.export.promela.ground import Environment, Grounder
from model.export.promela.terms import Term
from model.export.promela.writes import Scratch, effect
from model.language import Action, Expr, Machine, Property
from model.language.terms.definitions import uses_in
from model.language.terms.listed import argument_values


@dataclass(frozen=True, slots=True)
class Flags:
    """The hidden variables whose assertion says which claim is violated."""

    write: str
    range: str
    steps: Sequence[tuple[Property, str]]


class OptionWriter:
    """Writes the options of the loop. ``temporary`` is the prefix of the helper variables.

    With ``tests_inside``, an option computes its named conditions in statements, and does nothing if one is false.
    Spin then sees no deadlock, so `deadlock` asserts that there is none.
    """

    def __init__(self, machine: Machine, grounder: Grounder, flags: Flags, temporary: str, tests_inside: bool) -> None:
        self.tests_inside = tests_inside
        self.machine = machine
        self.grounder = grounder
        self.flags = flags
        self.temporary = temporary
        self._with_names = [claim for claim, _ in flags.steps if uses_in([claim.condition])]
        self.most = 0
        self.used: set[str] = set()

    def step(self, action: Action, env: Environment, note: Callable[[Term], str] | None = None) -> list[str] | None:
        """The statements of an instance, the guard first; None if it can never fire.

        ``note`` makes one more statement from the condition that the step changes the state.
        """
        scratch = Scratch(self.temporary)
        grounder = self.grounder.using(scratch)
        guard, test = self._conditions(grounder, [each.condition for each in action.guards], env)
        if 0 in (guard.constant, test.constant):
            return None
        values, clash = effect(grounder, scratch, action.updates, env)
        lines = self._assert(self.flags.write, terms.negation(clash)) if clash.constant != 0 else []
        changed = self._changed(values)
        if note is not None:
            lines.append(note(self._moves(changed)))
        return self._option(guard, test, [*lines, *self._changes(grounder, scratch, changed)], scratch)

    def can_move(self, action: Action, env: Environment, scratch: Scratch) -> Term:
        """Whether an instance is enabled, and would change the state."""
        grounder = self.grounder.using(scratch)
        guard = terms.both([grounder.ground(each.condition, env) for each in action.guards])
        values, _ = effect(grounder, scratch, action.updates, env)
        return terms.both([guard, self._moves(self._changed(values))])

    def unguarded(self, statements: list[str], scratch: Scratch) -> list[str]:
        """The statements of an option that is always enabled."""
        self.most = max(self.most, len(scratch.names))
        return ["0 == 0", *scratch.around(statements)]

    def _changed(self, values: Mapping[int, Term]) -> dict[int, Term]:
        """Those of ``values`` that belong to the state, and may be new."""
        cells = self.grounder.cells
        return {n: value for n, value in values.items() if n < len(cells) and value.text != cells[n].text}

    def _moves(self, changed: Mapping[int, Term]) -> Term:
        return terms.either([terms.different(value, self.grounder.cells[n]) for n, value in changed.items()])

    def failure(self, condition: Expr, flag: str) -> list[str] | None:
        """The statements of an option that fails where ``condition`` holds; None if it never does."""
        scratch = Scratch(self.temporary)
        guard, test = self._conditions(self.grounder.using(scratch), [condition], {})
        if 0 in (guard.constant, test.constant):
            return None
        return self._option(guard, test, [f"{flag} = false", f"assert({flag})"], scratch)

    def deadlock(self, flag: str) -> list[str]:
        """The statements of an option that fails where no action is enabled, unless the state is terminal."""
        scratch = Scratch(self.temporary)
        grounder = self.grounder.using(scratch)
        ways = [grounder.ground(each.condition, {}) for each in self.machine.terminals]
        for action in self.machine.actions:
            for env in grounder.bindings(action.symbols, {}, argument_values(grounder.machine, action)):
                ways.append(terms.both([grounder.ground(each.condition, env) for each in action.guards]))
        return self.unguarded(self._assert(flag, terms.either(ways)), scratch)

    def _conditions(self, grounder: Grounder, conditions: list[Expr], env: Environment) -> tuple[Term, Term]:
        """Divide ``conditions`` into the guard of an option and the test inside it."""
        outside, inside = [], []
        for each in conditions:
            if self.tests_inside and uses_in([each]):
                inside.append(grounder.ground(each, env))
            else:
                outside.append(self.grounder.ground(each, env))
        return terms.both(outside), terms.both(inside)

    def _option(self, guard: Term, test: Term, statements: list[str], scratch: Scratch) -> list[str]:
        self.most = max(self.most, len(scratch.names))
        if test.constant is None:
            statements = [f"if :: {test.text} -> {'; '.join(statements)} :: else -> skip fi", "skip"]
        # Spin rejects an option that begins with the constant true and returns to the loop.
        first = "0 == 0" if self.tests_inside and guard.constant == 1 else guard.text
        return [first, *scratch.around(statements)]

    def _changes(self, grounder: Grounder, scratch: Scratch, values: Mapping[int, Term]) -> Iterator[str]:
        """Check and store the new values. Those that cannot be stored at once go through ``scratch``."""
        new: dict[int, Term] = {}
        checks: list[str] = []
        claimed = list(self._claims(values))
        # A single write without step properties can be direct. Several must all read the old values.
        needs_names = bool(claimed) or len(values) > 1
        for cell, value in values.items():
            before = self.grounder.cells[cell]
            inside = before.low <= value.low and value.high <= before.high
            if value.constant is not None:
                new[cell] = self.grounder.value_in(cell, value.low) if inside else value
            elif not inside or (needs_names and (claimed or value.cells & (values.keys() - {cell}))):
                new[cell] = scratch.keep(value)
            else:
                new[cell] = value
            if not inside:
                low, high = terms.number(before.low), terms.number(before.high)
                holds = terms.both([terms.at_most(low, new[cell]), terms.at_most(new[cell], high)])
                checks += self._assert(self.flags.range, holds)
        yield from checks
        for claim, flag in self.flags.steps:
            holds = self._after(claim, grounder, new)
            if holds.constant != 1:
                yield from self._assert(flag, holds)
        for cell, value in new.items():
            yield f"{self.grounder.cells[cell].text} = {value.text}"
        if not values:
            yield "skip"

    def _claims(self, values: Mapping[int, Term]) -> Iterator[str]:
        """The step properties that are not trivially true of this step."""
        for claim, flag in self.flags.steps:
            if self._after(claim, self.grounder.using(Scratch(self.temporary)), values).constant != 1:
                yield flag

    def _after(self, claim: Property, grounder: Grounder, values: Mapping[int, Term]) -> Term:
        # Without named values, all instances can share the terms of the state before the step.
        return (grounder if claim in self._with_names else self.grounder).after(claim.condition, {}, values)

    def _assert(self, flag: str, holds: Term) -> list[str]:
        self.used.add(flag)
        return [f"{flag} = {holds.text}", f"assert({flag})"]
