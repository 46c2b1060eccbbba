"""Finds the parts of a goal that can no longer be reached from a state."""

import itertools
from typing import Final

from model.language import Expr, Op, Quantified
from model.language.terms.expressions import Let
from model.language.terms.listed import bound_values
from model.semantics import Environment, Fault, Semantics, State

_MAX_TRIES: Final = 200_000
"""Pairs of a state and an action instance. The interpreter tries that many in a second or two."""

type Part = tuple[Expr, Environment, bool]
"""A condition, the values of its symbols, and the truth value that the goal needs."""


def unreachable_parts(semantics: Semantics, goal: Expr, state: State) -> list[Part] | None:
    """Return the smallest parts of ``goal`` that never get the needed value in any run from ``state``.

    ``goal`` itself must be unreachable. The list is empty if each part can be reached, but not all together. The answer
    is None if too many states follow to tell.
    """
    whole: Part = (goal, {}, True)
    if not _parts(semantics, whole):
        return [whole]
    future = _future(semantics, state)
    if future is None:
        return None

    def is_reachable(part: Part) -> bool:
        condition, env, needed = part
        return any(bool(semantics.evaluate(condition, later, env)) == needed for later in future)

    def is_met(part: Part) -> bool:
        condition, env, needed = part
        return bool(semantics.evaluate(condition, state, env)) == needed

    def narrowed(part: Part) -> list[Part]:
        lacking = [inner for inner in _parts(semantics, part) if not is_met(inner)]
        found = [narrowed(inner) if not is_reachable(inner) else [] for inner in lacking]
        # If all that lacks is to blame, the whole part explains it best: it keeps the name of its helper.
        if all(len(blamed) == 1 and blamed[0] is inner for blamed, inner in zip(found, lacking, strict=True)):
            return [part]
        return list(itertools.chain.from_iterable(found))

    return narrowed(whole)


def _parts(semantics: Semantics, part: Part) -> list[Part]:
    condition, env, needed = part
    match condition:
        case Op(op="&" | "|", args=operands):
            return [(operand, env, needed) for operand in operands]
        case Op(op="~", args=(operand,)):
            return [(operand, env, not needed)]
        case Op(op="=>", args=(premise, conclusion)):
            return [(premise, env, not needed), (conclusion, env, needed)]
        case Quantified(kind="all" | "any", symbols=symbols, body=body):
            cases = itertools.product(*bound_values(semantics.machine, condition))
            uids = [symbol.uid for symbol in symbols]
            return [(body, {**env, **dict(zip(uids, case, strict=True))}, needed) for case in cases]
        case Let():
            return [(condition.body, env, needed)]
    return []


def _future(semantics: Semantics, start: State) -> list[State] | None:
    """The states that runs from ``start`` reach, or None if there are too many."""
    states = [start]
    seen = {start}
    for state in states:
        if len(states) * len(semantics.instances) > _MAX_TRIES:
            return None
        for instance in semantics.instances:
            if semantics.is_enabled(instance, state):
                following = semantics.fire(instance, state)
                if not isinstance(following, Fault) and following not in seen:
                    seen.add(following)
                    states.append(following)
    return states
