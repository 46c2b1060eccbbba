"""Fairness assumptions, which select the runs that a liveness property is about.

A run may stop at any moment and stay in its state forever, unless a fairness forbids it: a spec says what can happen,
fairness says what must. Without any fairness no progress can be claimed, as in TLA+.

    weak(finish)                  finish, with some arguments, is taken again and again, unless it is disabled again
                                  and again
    strong(finish)                finish is taken again and again if it is enabled again and again
    weak(each(finish))            the same for every combination of arguments separately: no application starves
    strong(each(allocate, "a"))   for every a separately, with some n
    weak(each(ask), each(enter))  a group: for every argument separately, one of the two is taken
    m.progress()                  some action is taken as long as any is enabled: a run stops only where it must

Weak fairness is for what stays enabled until it happens (a timer, a worker that comes to its task); strong fairness for
what others can disable in between (a place on a node that somebody else may take). A step that changes nothing counts
neither as enabled nor as taken. An invalid step has no state after it, so a run that needs one is not judged.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from model.language.python.errors import Location, SpecError, where
from model.language.terms.expressions import Symbol

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Each:
    """An action whose fairness applies to each combination of arguments separately; see `each`."""

    action: Action
    parameters: tuple[Symbol, ...]

    def __repr__(self) -> str:
        some = self.parameters if len(self.parameters) < len(self.action.parameters) else ()
        names = [self.action.name, *(f'"{p.name}"' for p in some)]
        return f"each({', '.join(names)})"


@dataclass(frozen=True, slots=True, eq=False, repr=False)
class Fairness:
    """A fairness assumption about ``actions``, for each combination of values of ``apart``.

    ``apart`` are parameters of the first action. An action is taken infinitely often if it is enabled infinitely often
    (``strong``), or continuously from some point on (weak).
    """

    strong: bool
    actions: tuple[Action, ...]
    apart: tuple[Symbol, ...]
    at: Location
    progress: bool = False
    also_apart: tuple[tuple[Symbol, ...], ...] = ()
    """For each further action of a group, the parameters that take the values of ``apart``."""

    def members(self) -> list[Each]:
        """Return each action with its parameters that correspond to ``apart``."""
        others = self.also_apart or ((),) * (len(self.actions) - 1)
        return [Each(*pair) for pair in zip(self.actions, (self.apart, *others), strict=True)]

    def __repr__(self) -> str:
        if self.progress:
            return f"progress of {', '.join(a.name for a in self.actions)}"
        inside = ", ".join(repr(one) if self.apart else one.action.name for one in self.members())
        return f"{'strong' if self.strong else 'weak'}({inside})"


def weak(action: Callable[..., Any] | Action | Each, *others: Callable[..., Any] | Action | Each) -> Fairness:
    """Assume that an action happens if it stays possible.

    Use `weak` for an event that nothing can prevent, such as the end of a running job. `weak(finish)` assumes that if
    the action `finish` stays possible without interruption, it happens in the end. It promises nothing about an action
    that is possible only now and then.

    If you know only that one of several events will happen, pass them together. For example, `weak(finish, fail)`
    assumes that as long as some job can finish or fail, one of the two happens in the end. It does not say which.

    Suppose that a job ends through one of two actions, `finish(j)` and `fail(j)`. To assume that every running job ends
    in one way or the other, write `weak(each(finish), each(fail))`. Here `each` makes the assumption for every job `j`
    separately, so that no job is left out.

    Args:
        action: An action's function, or `each(action)`.
        others: More actions, of which any one may happen instead. With `each`, their parameters are paired by name,
            or else by position.

    Example:
        @m.eventually(fairness=[weak(start, finish)])
        def the_work_ends():
            return all(phase[j] is Phase.DONE for j in Job)
    """
    return _fairness("weak()", False, (action, *others))


def strong(action: Callable[..., Any] | Action | Each, *others: Callable[..., Any] | Action | Each) -> Fairness:
    """Assume that an action happens if it keeps becoming possible.

    Use `strong` for an event that other events block from time to time. For example, a waiting job can start whenever a
    slot is free, but other jobs may take the slot first. `strong(start)` assumes that if the action `start` becomes
    possible again and again, it also happens again and again.

    Args:
        action: An action's function, or `each(action)`.
        others: More actions, of which any one may happen instead.

    Example:
        @m.eventually(fairness=[strong(each(start)), weak(finish)])
        def no_job_starves(j: Job):
            return phase[j] is Phase.RUNNING
    """
    return _fairness("strong()", True, (action, *others))


def each(action: Callable[..., Any] | Action, *parameters: str) -> Each:
    """Make an assumption for every job separately.

    The assumption `weak(finish)` says only that some job finishes in the end, so one job could run for ever while the
    others come and go. To assume that every running job finishes, write `weak(each(finish))`.

    Assuming that an action happens says nothing about its outcome. For example, if the action `launch` uses `choose` to
    pick success or failure, then `weak(each(launch))` assumes that every job is launched, but each launch may still
    fail.

    Args:
        action: An action's function.
        parameters: The names of the action's parameters to treat separately, such as `"j"`. By default, all.

    Example:
        @m.leads_to(fairness=[weak(each(finish, "j"))])
        def running_jobs_end(j: Job):
            return phase[j] is Phase.RUNNING, phase[j] is Phase.DONE
    """
    found = _declared("each()", action)
    if not found.parameters:
        raise SpecError(
            f"{found.name} has no parameters, so each({found.name}) has no meaning. Leave each() out", where()
        )
    by_name = {p.name: p for p in found.parameters}
    for name in parameters:
        if name not in by_name or parameters.count(name) > 1:
            raise SpecError(
                f"each({found.name}, ...) takes names of parameters of {found.name}, each once "
                f"({', '.join(map(repr, by_name))}), but got {name!r}",
                where(),
            )
    kept = [p for p in found.parameters if not parameters or p.name in parameters]
    return Each(found, tuple(kept))


def _fairness(use: str, is_strong: bool, given: Sequence[object]) -> Fairness:
    first, *others = (one if isinstance(one, Each) else Each(_declared(use, one), ()) for one in given)
    actions = tuple(one.action for one in (first, *others))
    if len(set(actions)) < len(actions):
        raise SpecError(f"{use} names an action twice", where())
    paired = tuple(_paired(use, first, other) for other in others)
    return Fairness(is_strong, actions, first.parameters, where(), also_apart=paired)


def _paired(use: str, first: Each, other: Each) -> tuple[Symbol, ...]:
    """Return the parameters of ``other`` in the order of those of ``first``."""
    names, by_name = [p.name for p in first.parameters], {p.name: p for p in other.parameters}
    paired = tuple(by_name[name] for name in names) if by_name.keys() == set(names) else other.parameters
    if [p.type for p in paired] != [p.type for p in first.parameters]:
        raise SpecError(
            f"in {use}, {first.action.name} and {other.action.name} need each() over the same sorts, or no each()",
            where(),
        )
    return paired


def declared_action(function: object) -> Action | None:
    """Return the action that ``function`` is or has declared, if any."""
    from model.language.terms.components import Action

    found = function if isinstance(function, Action) else getattr(function, "__gangproof_action__", None)
    return found if isinstance(found, Action) else None


def _declared(use: str, function: object) -> Action:
    if (found := declared_action(function)) is None:
        raise SpecError(f"{use} takes an action that @m.action has declared above it, but got {function!r}", where())
    return found


def check_fairness(given: object, actions: Sequence[Action] | Machine, use: str, at: Location) -> tuple[Fairness, ...]:
    """Validate ``given`` as fairness over ``actions``, or a machine's. Raises a SpecError that names ``use``."""
    example = f"@m.{use}(fairness=[weak(finish)])"
    if given is None or callable(given):
        raise SpecError(
            f"@m.{use} needs a fairness assumption, which names the actions that must happen in the end if they can, "
            f"as in {example}. With fairness=[], a run may stop anywhere",
            at,
        )
    if not isinstance(given, (list, tuple)):
        raise SpecError(f"the fairness of @m.{use} must be a list, as in {example}, not {given!r}", at)
    for one in given:
        if not isinstance(one, Fairness):
            raise SpecError(
                f"each item in the fairness of @m.{use} must come from weak(), strong() or m.progress(), as in "
                f"{example}, but one is {getattr(one, '__name__', repr(one))}",
                at,
            )
        if not all(map(actions.__contains__ if isinstance(actions, Sequence) else actions._has_action, one.actions)):
            raise SpecError(f"in @m.{use}, {one} belongs to another machine", one.at)
    return tuple(given)
