"""The certificate's own rules for liveness without a rank. It shares no code with those of the prover.

A fair run that violates the claim has a tail in which it waits for ever. Each deduction cuts off a finite part of that
tail, and adds a fact about the rest. Sorts are finite, so one cut serves all elements.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

from model.language import Action, Expr, Property, Sort
from model.language.terms.fairness import Each
from model.prove.any_size.certificate import formulas as f
from model.prove.any_size.certificate.formulas import Term
from model.prove.any_size.certificate.orders import is_strict, precedes
from model.prove.any_size.certificate.translation import CertificateTerms, Env, State, bind
from model.results.argument import Deduction, Disabling, ElementNaming, Settling, Stopping

Fact = Callable[[State], Term]
"""A fact about a state, or about the step from the current state to that one."""


class Check(NamedTuple):
    """The ``premises`` imply the ``goal``, in a step of ``action`` or else in a state."""

    goal: Term
    premises: tuple[Term, ...] = ()
    action: str | None = None


class Tail:
    """What is known of a run that violates ``claim``, for some values of the ``named`` elements."""

    def __init__(self, translation: CertificateTerms, claim: Property, waiting: Expr) -> None:
        self.named: Final = bind(claim.parameters)
        self.of_states: Final[list[Fact]] = [
            lambda state: f.and_(self._term(waiting, {}, state), f.not_(self._term(claim.condition, {}, state)))
        ]
        self.of_steps: Final[list[Fact]] = []
        self.live: Final = {action.name: action for action in translation.machine.actions}
        """The actions that may still take steps."""
        self.disabled: Final[dict[str, Action]] = {}
        self._translation: Final = translation
        self._now: Final = translation.current
        self._claim: Final = claim

    def condition(self) -> Term:
        """What holds in each state, besides that the ``disabled`` actions are."""
        return f.over("exists", self.named.values(), f.and_(*(fact(self._now) for fact in self.of_states)))

    def deduce(self, deduction: Deduction) -> list[Check]:
        """Add the fact of ``deduction``, and return what must be valid for it."""
        match deduction:
            case Settling():
                return list(self._settle(deduction))
            case Stopping():
                return list(self._stop(deduction))
            case Disabling():
                return list(self._disable(deduction))
            case ElementNaming():
                return list(self._name(deduction))

    def _settle(self, settling: Settling) -> Iterator[Check]:
        """A natural number that never rises becomes constant. If the measures of some element never did, then by a
        constant strict order there would be a first such element, and a first such measure."""
        order = settling.order
        measures = settling.measures
        env = bind(settling.symbols)
        others = settling.symbols if order is None else settling.symbols[1:]
        assumed: list[Fact] = []
        if order is not None:
            uid = settling.symbols[0].uid
            earlier = f.Variable(env[uid].sort)
            is_earlier = precedes(self._translation, order, earlier, env[uid], {})
            pair = {order.earlier.uid: earlier, order.later.uid: env[uid]}
            yield Check(is_strict(self._translation, order, {}))
            yield from self._in_steps(self._constant([order.precedes], pair))
            is_at_rest = self._constant(measures, {uid: earlier}, others)
            assumed.append(lambda after: f.forall([earlier], f.implies(is_earlier, is_at_rest(after))))
        for measure in measures:
            yield self._in_state(f.at_most(f.ZERO, self._term(measure, env, self._now)))
            yield from self._in_steps(self._does_not_rise(measure, env), assumed)
            assumed.append(self._constant([measure], env, others))
        self.of_steps.append(self._constant(measures, {}, settling.symbols))

    def _stop(self, stopping: Stopping) -> Iterator[Check]:
        """No step of the action agrees with the facts."""
        if (action := self.live.pop(stopping.action, None)) is not None:
            yield self._in_step(action, bind(action.symbols), f.FALSE)

    def _disable(self, disabling: Disabling) -> Iterator[Check]:
        """The selected arguments stay the same, and have no step, not even one that changes nothing. By strong
        fairness they are then enabled finitely often. By weak fairness they are disabled once, which must last."""
        fairness = self._claim.fairness[disabling.fairness]
        env = bind(disabling.symbols)

        def is_off(state: State) -> Term:
            guards = (self._is_disabled(member, list(env.values()), state) for member in fairness.members())
            return f.implies(self._term(disabling.selected, env, state), f.and_(*guards))

        yield from self._in_steps(self._constant([disabling.selected], env))
        for member in fairness.members():
            if member.action.name in self.live:
                arguments = bind(member.action.symbols)
                chosen = dict(zip(env, (arguments[symbol.uid] for symbol in member.parameters), strict=True))
                is_selected = self._term(disabling.selected, chosen, self._now)
                yield self._in_step(member.action, arguments, f.not_(is_selected))
        if not fairness.strong:
            yield from self._lasts(is_off)
        if self._term(disabling.selected, env, self._now) != f.TRUE:
            self.of_states.append(lambda state: f.forall(env.values(), is_off(state)))
            return
        for action in fairness.actions:
            self.disabled[action.name] = action
            self.live.pop(action.name, None)

    def _name(self, naming: ElementNaming) -> Iterator[Check]:
        """Some element has the condition, so in a strict order one is first. The same one must be in all states."""
        order = naming.order
        uid = naming.element.uid
        env = bind([naming.element])
        rival = f.Variable(env[uid].sort)

        def is_first(state: State) -> Term:
            is_earlier = self._term(order.precedes, {order.earlier.uid: rival, order.later.uid: env[uid]}, state)
            wins = f.and_(is_earlier, self._term(naming.condition, {uid: rival}, state))
            return f.and_(self._term(naming.condition, env, state), f.forall([rival], f.not_(wins)))

        yield Check(is_strict(self._translation, order, {}))
        yield self._in_state(f.over("exists", env.values(), self._term(naming.condition, env, self._now)))
        yield from self._lasts(is_first)
        self.named.update(env)
        self.of_states.append(is_first)

    # ---- formulas

    def _term(self, expr: Expr, env: Env, state: State) -> Term:
        return self._translation.term(expr, {**self.named, **env}, state)

    def _constant(self, exprs: Sequence[Expr], env: Env, for_all: Sequence[Sort] = ()) -> Fact:
        bound = bind(for_all)
        inner = {**env, **bound}

        def stays(after: State) -> Term:
            equations = (f.equal(self._term(expr, inner, after), self._term(expr, inner, self._now)) for expr in exprs)
            return f.and_(*(f.forall(bound.values(), equation) for equation in equations))

        return stays

    def _does_not_rise(self, measure: Expr, env: Env) -> Fact:
        return lambda after: f.at_most(self._term(measure, env, after), self._term(measure, env, self._now))

    def _is_disabled(self, member: Each, values: Sequence[Term], state: State) -> Term:
        given = {symbol.uid: value for symbol, value in zip(member.parameters, values, strict=True)}
        others = [symbol for symbol in member.action.symbols if symbol.uid not in given]
        guard = member.action.guard
        return self._translation.over("forall", others, lambda own: f.not_(self._term(guard, {**given, **own}, state)))

    def _known(self, state: State) -> list[Term]:
        disabled = (self._is_disabled(Each(action, ()), (), state) for action in self.disabled.values())
        return [*(fact(state) for fact in self.of_states), *disabled]

    def _in_state(self, goal: Term) -> Check:
        return Check(goal, tuple(self._known(self._now)))

    def _in_step(self, action: Action, arguments: Env, goal: Term, assumed: Sequence[Fact] = ()) -> Check:
        after = self._translation.after(action, arguments)
        premises = [self._translation.guard(action, arguments), *self._known(self._now), *self._known(after)]
        premises += [fact(after) for fact in (*self.of_steps, *assumed)]
        return Check(goal, tuple(premises), action.name)

    def _in_steps(self, goal: Fact, assumed: Sequence[Fact] = ()) -> Iterator[Check]:
        for action in self.live.values():
            arguments = bind(action.symbols)
            yield self._in_step(action, arguments, goal(self._translation.after(action, arguments)), assumed)

    def _lasts(self, fact: Fact) -> Iterator[Check]:
        return self._in_steps(fact, [lambda _: fact(self._now)])
