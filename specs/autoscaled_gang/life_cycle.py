"""The life cycle of a cloud instance, reduced to the case in which only launches fail.

States and transitions are a subset of `specs.ray.life_cycle` for Ray 2.48. Ray never crashes, only the autoscaler
drains it, and only stopped instances are terminated, so each state of the shutdown has one predecessor. Failed launches
(REQUESTED to QUEUED or ALLOCATION_FAILED) appear in Ray's table but not in its design document. No action is derived
from the table.
"""

from collections.abc import Mapping
from typing import Final

from model.language import Expr, Machine, Sort, Variable, after, all_, among, implies
from specs._support.reachability import reachable_if
from specs.ray.life_cycle import HAS_CLOUD_INSTANCE, Status, published
from specs.ray.parameters import Edition


class Instance(Sort):
    """A row of the instance manager; once Ray runs there, a node."""


_S = Status

GONE: Final = (_S.ABSENT, _S.TERMINATED, _S.ALLOCATION_FAILED)
"""States of a row without an instance. Such a row can be reused under a new instance ID."""

ACCEPTS_PLACEHOLDERS: Final = (_S.RAY_RUNNING, _S.RAY_STOP_REQUESTED)
"""Ray runs, and no drain request was accepted yet."""

ON_THE_WAY: Final = (_S.QUEUED, _S.REQUESTED, _S.ALLOCATED, _S.RAY_INSTALLING)
"""Launched for demand, not yet usable."""

_LEFT_OUT: Final = (_S.ALLOCATION_TIMEOUT, _S.RAY_INSTALL_FAILED, _S.TERMINATION_FAILED)

_REACHED_FROM: Final = {
    _S.RAY_STOPPING: _S.RAY_STOP_REQUESTED,
    _S.RAY_STOPPED: _S.RAY_STOPPING,
    _S.TERMINATING: _S.RAY_STOPPED,
    _S.TERMINATED: _S.TERMINATING,
}
"""The shutdown sequence, if no instance is lost."""

TRANSITIONS: Final[Mapping[Status, tuple[Status, ...]]] = {
    # Reuse of a row: the old record stays TERMINATED or ALLOCATION_FAILED, and a new one is QUEUED.
    **{state: (_S.QUEUED,) for state in GONE},
    **{
        state: tuple(t for t in targets if t not in _LEFT_OUT and _REACHED_FROM.get(t, state) is state)
        for state, targets in published(Edition.DESIGN).items()
        if state not in _LEFT_OUT and state not in GONE
    },
}
"""The successors of each state, if no instance is lost."""

IN_THE_CLOUD: Final = tuple(state for state in HAS_CLOUD_INSTANCE if state not in _LEFT_OUT)
"""States in which the cloud has the instance. If it is lost, the next state is TERMINATED."""


def successors(state: Status, *, kuberay: bool, retries: int, vanish: bool, again: bool) -> tuple[Status, ...]:
    """Return the successors of ``state``, or none if it is final or unreachable with these parameters.

    KubeRay's images include Ray, so nothing is installed. Without retries, a failed launch is final. ``again``: an
    instance can be needed after one has terminated.
    """
    allowed = list(TRANSITIONS[state])
    if (kuberay and state is _S.RAY_INSTALLING) or (state is _S.TERMINATED and not again):
        return ()
    if state is _S.ALLOCATED:
        allowed.remove(_S.RAY_INSTALLING if kuberay else _S.RAY_RUNNING)
    if state is _S.REQUESTED and not retries:
        allowed.remove(_S.QUEUED)
    if vanish and state in IN_THE_CLOUD and _S.TERMINATED not in allowed:
        allowed.append(_S.TERMINATED)
    return tuple(allowed)


def declare_transitions(
    m: Machine, instance: Variable[Instance], *, kuberay: bool, retries: int, vanish: bool, again: bool
) -> None:
    """Declare one step property per source state. A single property would hide a state that is never left."""
    for state in TRANSITIONS:
        allowed = successors(state, kuberay=kuberay, retries=retries, vanish=vanish, again=True)
        if allowed:
            with reachable_if(m, again or state is not _S.TERMINATED):
                _declare(m, instance, state, allowed)


def _declare(m: Machine, instance: Variable[Instance], source: Status, allowed: tuple[Status, ...]) -> None:
    def legal() -> Expr:
        return all_(
            implies((instance[i] == source) & (after(instance[i]) != source), among(after(instance[i]), *allowed))
            for i in Instance
        )

    legal.__name__ = f"{source.name.lower()}_is_left_as_allowed"
    targets = " or ".join(each.name for each in allowed)
    legal.__doc__ = f"{source.name} is followed only by {targets}.\n\nDesign rule: R11."
    m.step(legal)
