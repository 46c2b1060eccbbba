"""Names the workloads that hold what a pending gang lacks."""

import functools
from collections import Counter
from dataclasses import dataclass
from fractions import Fraction
from typing import Final

from reference.cluster import MEMORY, PODS, VCORE, Constraints, Reason, ReasonCode, User
from reference.cluster.amounts import show
from reference.dynamics import Gang, State

MAX_HOLDERS: Final = 5
_QUOTAS: Final = (ReasonCode.QUOTA, ReasonCode.QUOTA_HELD, ReasonCode.USER_LIMIT, ReasonCode.MAX_APPLICATIONS)
_NODES: Final = (
    ReasonCode.FAIR_SHARE, ReasonCode.NO_NODE_FITS, ReasonCode.NO_TOPOLOGY_DOMAIN, ReasonCode.NODE_RESERVED,
    ReasonCode.OVERCOMMIT,
)  # fmt: skip
_Identity = tuple[str, str]


@dataclass(frozen=True, slots=True)
class Holder:
    """A workload that holds ``amount`` of ``resource``, in the units of ``Resources``.

    That is in the queue whose limit stops the gang, or else on the nodes that the gang may use.
    """

    workload: str
    resource: str
    amount: int


def in_words(resource: str, amount: int) -> str:
    """Return an amount with its unit, such as ``4 CPUs``."""
    number = show(resource, amount)
    if resource in (VCORE, PODS):
        return f"{number} {'CPU' if resource == VCORE else 'pod'}{'' if number == '1' else 's'}"
    return f"{number} of {resource}" if resource == MEMORY else f"{number} {resource}"


def _identities(user: User) -> list[_Identity]:
    """Return the user and the user's groups, as items of a reason's details."""
    return [("user", user.name), *(("group", group) for group in user.groups)]


def _limited(user: User, reason: Reason) -> _Identity | None:
    """Return the user or group whose limit is the cause, or None for the group ``*``, which all may share."""
    return next((who for who in _identities(user) if who in reason.details.items()), None)


class Holders:
    """The holders in one state."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._owners = {pod.name: name for name in state.members for pod in state.pods_of(name)}
        self._ranked = functools.cache(self._rank)
        self._nodes, self._loads = functools.cache(self._admitting), functools.cache(self._load)

    def of(self, gang: Gang, reason: Reason) -> list[Holder]:
        """Return the other workloads that hold the resource in ``reason``, largest first."""
        app = gang.left or gang.definition
        resource, queue = str(reason.details.get("resource", "")), str(reason.details.get("queue", ""))
        constraints: frozenset[Constraints] = frozenset()
        if reason.code in _NODES:
            groups = [group for group in app.task_groups if group.name == reason.details.get("task_group")]
            constraints, queue = frozenset(group.constraints for group in groups or app.task_groups), ""
        elif reason.code not in _QUOTAS or "quota" in reason.details:
            return []
        elif not self._state.base.queues.find(queue):
            queue = app.queue
        asked = app.placeholder_ask
        if not any(asked.values()) and app.task_groups:
            asked = app.task_groups[0].pod_resource
        if resource not in asked:
            resource = PODS if reason.code is ReasonCode.MAX_APPLICATIONS else self._scarcest(dict(asked), constraints)
        who = _limited(app.user, reason) if reason.code is ReasonCode.USER_LIMIT else None
        return [each for each in self._ranked(resource, queue, who, constraints) if each.workload != gang.workload]

    def _admitting(self, constraints: frozenset[Constraints]) -> frozenset[str]:
        return frozenset(n.name for n in self._state.base.nodes if not constraints or any(map(n.admits, constraints)))

    def _scarcest(self, asked: dict[str, int], constraints: frozenset[Constraints]) -> str:
        def pressure(name: str) -> Fraction:
            used, capacity = self._loads(name, constraints)
            return Fraction(used + asked[name], max(capacity, 1))

        return max((name for name in asked if name != PODS and asked[name]), key=pressure, default=PODS)

    def _load(self, resource: str, constraints: frozenset[Constraints]) -> tuple[int, int]:
        names, used = self._nodes(constraints), self._ranked(resource, "", None, constraints)
        nodes = (node for node in self._state.base.nodes if node.name in names)
        return sum(each.amount for each in used), sum(node.capacity.amount(resource) for node in nodes)

    def _rank(
        self, resource: str, queue: str, who: _Identity | None, constraints: frozenset[Constraints]
    ) -> list[Holder]:
        state, amounts, nodes = self._state, Counter[str](), self._nodes(constraints)
        for pod in (*state.pods.values(), *state.base.foreign):
            is_counted = not who or who in _identities(pod.user)
            is_in_queue = not queue or f"{pod.queue}.".startswith(f"{queue}.")
            if pod.node in nodes and is_in_queue and is_counted:
                amounts[self._owners.get(pod.name) or f"pod {pod.name}"] += pod.resources.amount(resource)
        ranked = sorted(amounts.items(), key=lambda pair: (-pair[1], pair[0]))
        return [Holder(name, resource, amount) for name, amount in ranked if amount]
