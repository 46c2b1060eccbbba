"""Liveness of a spec whose runs need not end: what holds in the *tail* of a fair run, that is, from some point on.

Suppose that a fair run violates the property. Then some elements wait in all states of a tail. Each deduction adds a
fact about a later tail, and `stages` shows that no state has all the facts. If a gang backs off while the quota is
full, and retries without limit:

1. Settling: no gang leaves DONE, so in the end none enters it. Then the same is true of RUNNING.
2. Stopping: so `finish` and `start` take no more steps.
3. Disabling: `finish` is fair, so it is disabled. No gang runs.
4. Stopping: so the quota is not full, and `back_off` takes no more steps.
5. Likewise `retry` and `start` are disabled, which contradicts that a gang waits.

Sorts are finite, so what holds in a tail for each element holds in one tail for all. As in `liveness`, the invariant
must include every known end of a range.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from model.language import Action, After, Expr, Fairness, Machine, Property, Quantified, Sort, Symbol
from model.language.terms.types import BOOL
from model.language.terms.walking import free_symbols
from model.parameters.smt.terms import (
    FALSE,
    ZERO,
    all_of,
    both,
    either,
    elements,
    freshened,
    is_const,
    no,
    op_of,
    replaced,
    same,
    variables_in,
)
from model.prove.any_size.logic.consequences import Consequence, Consequences
from model.prove.any_size.logic.effects import Goal
from model.prove.any_size.logic.orders import holds_before, parameters_of, precedes, strictness
from model.prove.any_size.logic.stages import Stuck
from model.results.argument import Deduction, Disabling, ElementNaming, Order, Settling, Stopping


@dataclass(frozen=True, slots=True, eq=False)
class SideCondition:
    """``body`` holds for all its free elements, in each step of ``action``, or else in each state."""

    action: Action | None
    body: Expr

    @property
    def symbols(self) -> tuple[Sort, ...]:
        """The free elements, other than the arguments of the action."""
        arguments = frozenset(symbol.uid for symbol in self.action.symbols) if self.action else frozenset()
        return elements({symbol.uid: symbol for symbol in free_symbols(self.body, arguments)}.values())

    def consequence(self, logic: Consequences) -> Consequence:
        """What the invariant must imply."""
        if self.action is None:
            return logic.in_state(self.symbols, self.body)
        name = self.action.name
        return logic.in_step(name, Goal(self.symbols, logic.steps[name].across(freshened(self.body))))


Result = tuple["Tail", list[SideCondition]]
"""A later tail, which every violating run has if the conditions hold."""


@dataclass(frozen=True, slots=True, eq=False)
class Tail:
    """For some values of the ``named`` elements, each state has the ``facts`` and each step the ``settled`` ones.

    The ``stopped`` actions take no step, and the ``disabled`` ones are never enabled.
    """

    machine: Machine
    claim: Property
    named: tuple[Sort, ...]
    facts: tuple[Expr, ...]
    settled: tuple[Expr, ...] = ()
    stopped: frozenset[str] = frozenset()
    disabled: frozenset[str] = frozenset()

    @classmethod
    def of(cls, machine: Machine, claim: Property, waiting: Expr) -> Tail:
        """The tail after a trigger that gets no response; see `keeps_waiting`."""
        assert len(elements(claim.parameters)) == len(claim.parameters), "only elements can be named"
        return cls(machine, claim, elements(claim.parameters), (both(waiting, no(claim.condition)),))

    def stuck(self) -> Stuck:
        """What holds in each state."""
        return Stuck(self._no_guards(), (_over("any", self.named, all_of(self.facts)),))

    def after(self, deduction: Deduction) -> Result:
        """Apply the rule of ``deduction``."""
        match deduction:
            case Settling():
                self._check_scope(deduction.symbols, deduction.measures, deduction.order)
                return self._settle(deduction)
            case Stopping():
                return self._stop(deduction)
            case Disabling():
                self._check_scope(deduction.symbols, [deduction.selected], None)
                return self._disable(deduction)
            case ElementNaming():
                self._check_scope([deduction.element], [deduction.condition], deduction.order)
                return self._name(deduction)

    def _check_scope(self, symbols: Sequence[Sort], bodies: Sequence[Expr], order: Order | None) -> None:
        """A symbol that is used twice, here or by any action, would make two elements equal."""
        scope = frozenset(symbol.uid for symbol in (*self.named, *symbols))
        arguments = (symbol.uid for action in self.machine.actions for symbol in action.symbols)
        assert len(scope) == len(self.named) + len(symbols), "a symbol is used twice"
        assert scope.isdisjoint(arguments), "a symbol belongs to an action"
        assert not [symbol for body in bodies for symbol in free_symbols(body, scope)], "a symbol is not bound"
        assert order is None or not parameters_of(order), "the order depends on another element"

    # ---- the rules

    def _settle(self, settling: Settling) -> Result:
        """A natural number that never rises stops changing. Each measure may assume that the earlier ones have.

        Along a fixed strict order, it may also assume that all measures of the earlier elements have. For example, a
        gang is preempted no more once the gangs of a higher priority are at rest.
        """
        needed: list[SideCondition] = []
        assumed = []
        others = settling.symbols
        if (order := settling.order) is not None:
            element = settling.symbols[0]
            others = settling.symbols[1:]
            needed.append(_is_strict(order))
            needed += self._in_steps(_stays(precedes(order, type(element)("earlier"), element)))
            assumed = [holds_before(order, element, _over("all", others, _stays(m))) for m in settling.measures]
        for measure in settling.measures:
            needed.append(self._in_state(op_of(">=", BOOL, measure, ZERO)))
            needed += self._in_steps(op_of("<=", BOOL, After(measure), measure), assumed)
            assumed.append(_over("all", others, _stays(measure)))
        settled = (_over("all", settling.symbols, _stays(measure)) for measure in settling.measures)
        return replace(self, settled=(*self.settled, *settled)), needed

    def _stop(self, stopping: Stopping) -> Result:
        """An action takes no step if each would contradict the facts, as `finish` does once no gang enters DONE."""
        needed: list[SideCondition] = []
        needed += (self._in_step(action, FALSE) for action in self._live() if action.name == stopping.action)
        return replace(self, stopped=self.stopped | {stopping.action}), needed

    def _disable(self, disabling: Disabling) -> Result:
        """If fair actions take no step with some fixed arguments, then in the end they are disabled with those.

        Strong fairness says just that. Weak fairness says only that they are disabled at some time, so they must be
        shown to stay so: a `start` that others enable and disable in turn need never happen.

        Fairness ignores a step that changes nothing. But such a step would agree with all facts, so there is none.
        """
        fairness = self.claim.fairness[disabling.fairness]
        selected = disabling.selected
        is_off = is_disabled(fairness, disabling.symbols)
        needed: list[SideCondition] = []
        needed += self._in_steps(_stays(selected))
        for member in fairness.members():
            if member.action.name not in self.stopped:
                is_selected = _renamed(selected, disabling.symbols, member.parameters)
                needed.append(self._in_step(member.action, no(is_selected)))
        if not fairness.strong:
            needed += self._in_steps(either(no(both(selected, is_off)), After(is_off)))
        if is_const(selected, 1):
            names = {action.name for action in fairness.actions}
            return replace(self, stopped=self.stopped | names, disabled=self.disabled | names), needed
        fact = _over("all", disabling.symbols, either(no(selected), is_off))
        return replace(self, facts=(*self.facts, fact)), needed

    def _name(self, naming: ElementNaming) -> Result:
        """If some element has a condition, one is first in a strict order. If it stays first, it can have a name.

        An example is the head of a queue that nobody leaves.
        """
        fact = is_first(naming)
        needed: list[SideCondition] = []
        needed.append(_is_strict(naming.order))
        needed.append(self._in_state(_over("any", [naming.element], naming.condition)))
        needed += self._in_steps(either(no(fact), After(fact)))
        return replace(self, named=(*self.named, naming.element), facts=(*self.facts, fact)), needed

    # ---- side conditions, which may assume what is known of the tail

    def _no_guards(self) -> dict[str, Expr]:
        actions = (action for action in self.machine.actions if action.name in self.disabled)
        return {action.name: _over("all", action.symbols, no(action.guard)) for action in actions}

    def _live(self) -> Iterator[Action]:
        return (action for action in self.machine.actions if action.name not in self.stopped)

    def _in_state(self, goal: Expr) -> SideCondition:
        return SideCondition(None, either(no(all_of([*self.facts, *self._no_guards().values()])), goal))

    def _in_step(self, action: Action, goal: Expr, assumed: Sequence[Expr] = ()) -> SideCondition:
        before = [*self.facts, *self._no_guards().values()]
        across = [fact for fact in (*map(After, before), *self.settled, *assumed) if _affects(action, fact)]
        return SideCondition(action, either(no(all_of([*before, *across])), goal))

    def _in_steps(self, goal: Expr, assumed: Sequence[Expr] = ()) -> list[SideCondition]:
        """``goal`` must be true of any step that writes none of its variables."""
        return [self._in_step(action, goal, assumed) for action in self._live() if _affects(action, goal)]


def is_first(naming: ElementNaming) -> Expr:
    """The element of ``naming`` has its condition, and no earlier one does."""
    return both(naming.condition, holds_before(naming.order, naming.element, no(naming.condition)))


def is_disabled(fairness: Fairness, symbols: Sequence[Sort]) -> Expr:
    """No action of ``fairness`` is enabled with ``symbols`` as the arguments that it treats separately."""
    return all_of(
        _over("all", member.action.symbols, no(_renamed(member.action.guard, member.parameters, symbols)))
        for member in fairness.members()
    )


def _is_strict(order: Order) -> SideCondition:
    _, law = strictness(order)
    return SideCondition(None, law)


def _over(kind: Literal["all", "any"], symbols: Sequence[Symbol], body: Expr) -> Expr:
    """No domain is empty, so the symbols that ``body`` does not mention are left out."""
    free = {symbol.uid for symbol in free_symbols(body)}
    used = tuple(symbol for symbol in symbols if symbol.uid in free)
    return freshened(Quantified(kind, used, body) if used else body)


def _renamed(expr: Expr, old: Sequence[Symbol], new: Sequence[Symbol]) -> Expr:
    assert [symbol.type for symbol in old] == [symbol.type for symbol in new], "the symbols do not fit the fairness"
    return replaced(expr, {symbol.uid: other for symbol, other in zip(old, new, strict=True)})


def _stays(expr: Expr) -> Expr:
    return same(After(expr), expr)


def _affects(action: Action, expr: Expr) -> bool:
    return not variables_in(expr).isdisjoint(update.variable.name for update in action.updates)
