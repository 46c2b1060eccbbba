"""ResourceQuota admission. The API server checks a quota when a pod is created, and a pod counts until it ends."""

from collections.abc import Iterable

from reference.cluster import NOTHING, Reason, ReasonCode, Resources, total
from reference.cluster.resource_quota import ResourceQuota
from reference.dynamics.state import Gang, State


class Admission:
    """The ResourceQuotas of a run. In ``first``, exactly the pods of the snapshot exist."""

    def __init__(self, quotas: Iterable[ResourceQuota], first: State) -> None:
        self._quotas = {quota.name: quota for quota in quotas}
        self._charges = {
            name: {(each.gang, each.task_group): each.amounts for each in quota.charges}
            for name, quota in self._quotas.items()
        }
        charges = (each for quota in self._quotas.values() for each in quota.charges if each.gang in first.gangs)
        self._unseen = {
            (each.gang, each.task_group): max(each.pending - first.gangs[each.gang].waiting.get(each.task_group, 0), 0)
            for each in charges
        }
        """The pending pods that a gang does not ask nodes for, such as gated ones. They count until it ends."""
        self._fixed = {name: quota.used - self._usage(quota, first) for name, quota in self._quotas.items()}

    def quotas_of(self, gang: str) -> list[str]:
        """Return the quotas that a gang's pods count against."""
        return [name for name, charges in self._charges.items() if any(own == gang for own, _ in charges)]

    def charge_like(self, pod: str, gang: str, group: str) -> bool:
        """Let a new task group count as a bound pod of the snapshot does. Return whether a quota covers it."""
        found = [(name, size) for name, quota in self._quotas.items() for own, size in quota.pods if own == pod]
        for name, size in found:
            self._charges[name][gang, group] = size
        return bool(found)

    def charge_copy(self, original: str, gang: str) -> bool:
        """Let a new gang count as one of the snapshot does. Return whether a quota covers it."""
        found = [(name, each) for name, q in self._quotas.items() for each in q.charges if each.gang == original]
        for name, each in found:
            self._charges[name][gang, each.task_group] = each.amounts
        return bool(found)

    def room(self, state: State) -> dict[str, Resources]:
        """Return what each quota has left."""
        return {name: q.hard - self._fixed[name] - self._usage(q, state) for name, q in self._quotas.items()}

    def take(self, room: dict[str, Resources], gang: str, group: str, count: int) -> int:
        """Charge up to ``count`` new pods to ``room``. Return how many it admits."""
        charges = {name: own[gang, group] for name, own in self._charges.items() if (gang, group) in own}
        for name, amounts in charges.items():
            count = min([count, *(max(room[name][key], 0) // amount for key, amount in amounts.items() if amount)])
        room.update((name, room[name] - amounts * count) for name, amounts in charges.items())
        return count

    def refusal(self, room: dict[str, Resources], gang: Gang) -> Reason | None:
        """Return why a gang's next pods cannot be created, if a quota is the cause."""
        for name, charges in self._charges.items():
            needed = total(charges.get((gang.name, group), NOTHING) * n for group, n in gang.uncreated.items())
            for key, amount in needed.items():
                if amount > (left := max(room[name][key], 0)):
                    count, limit = sum(gang.uncreated.values()), self._quotas[name].hard[key]
                    text = f"ResourceQuota {name} has no room in {key} for {count} of its pods"
                    figures = {"needed": amount, "available": left, "limit": limit}
                    return Reason(text, ReasonCode.QUOTA, quota=name, resource=key, **figures)
        return None

    def _usage(self, quota: ResourceQuota, state: State) -> Resources:
        amounts = [size for name, size in quota.pods if name in state.others or name in state.pods]
        for (name, group), size in self._charges[quota.name].items():
            if gang := state.gangs.get(name):
                count = sum(pod.task_group == group for pod in gang.pods) + gang.waiting.get(group, 0)
                count += self._unseen.get((name, group), 0)
            else:
                count = sum((pod.application, pod.task_group) == (name, group) for pods in state.ending for pod in pods)
            amounts.append(size * count)
        return total(amounts)
