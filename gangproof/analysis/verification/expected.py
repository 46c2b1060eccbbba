"""The gangs that the pods of ``Cluster.expected`` can affect.

No run has those pods. They may come at any time, take any node that admits them, and stay. So the proof by counting is
repeated with them as waiting services.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from typing import Final, Protocol

from gangproof.analysis.profiles.profile import Profile
from gangproof.analysis.proofs.snapshot_proofs import Proofs
from gangproof.analysis.support import EXPECTED_PREEMPTOR, EXPECTED_RIVAL
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.headroom import Headroom, reachable_nodes
from gangproof.analysis.verification.inventory import at_worst
from gangproof.analysis.verification.rules import Rules, full_size
from gangproof.analysis.verification.suspects import Counting
from reference.cluster import (
    NOTHING,
    PODS,
    Application,
    Caveat,
    Cluster,
    Effect,
    GangState,
    GangStatus,
    Resources,
    TaskGroup,
)
from reference.cluster.cluster import FOREIGN_PREEMPTOR, FOREIGN_SERVICE, TIED_PREEMPTOR
from reference.cluster.job_labels import COPY_LABEL
from reference.cluster.reasons import CaveatCode
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.framework.neighbourhood import selects

_PREEMPTORS: Final = (FOREIGN_PREEMPTOR, TIED_PREEMPTOR)
_CAVEAT_OF_KIND: Final = {
    FOREIGN_SERVICE: CaveatCode.FOREIGN_SERVICE,
    **dict.fromkeys(_PREEMPTORS, CaveatCode.FOREIGN_PREEMPTOR),
}


class _Facts(Protocol):
    cluster: Cluster
    model: Model
    profile: Profile
    proofs: Proofs


def input_caveats(cluster: Cluster) -> Iterator[Caveat]:
    """Yield the caveats of the input. Those that ``expected_caveats`` replaces have no effect."""
    replaced = {_CAVEAT_OF_KIND.get(_kind(app)) for app in cluster.expected}
    return (replace(each, effects=Effect.NONE) if each.code in replaced else each for each in cluster.caveats)


def expected_caveats(analysis: _Facts) -> Iterator[Caveat]:
    """Name the gangs whose room the expected pods may take, and one whose pods they may evict."""
    cluster = analysis.cluster
    expected = [
        _as_own_workload(app, n) for n, app in enumerate(cluster.expected) if app.queue or _fits_a_node(app, cluster)
    ]
    staying = [app for app in expected if _kind(app) not in _PREEMPTORS]
    if staying:
        yield from _lost_room(analysis, staying)
    if analysis.proofs.rules is None:
        for app in (app for app in expected if _kind(app) in _PREEMPTORS):
            yield Caveat(EXPECTED_PREEMPTOR, f"{app.name} may evict a gang's pods", effects=Effect.EVICTS)
    elif any(app.can_preempt for app in expected):
        expected = list({app.name: app for app in expected}.values())  # a service can be a preemptor too
        if threat := next(_threats(_with_services(analysis, expected)[1], expected), None):
            preemptor, victim = threat
            # What is left of the victim may then keep its room for good, on any of its nodes.
            stays = any(_kind(app) == FOREIGN_SERVICE for app in staying)
            effects = Effect.EVICTS | Effect.BLOCKS_LATER if stays else Effect.EVICTS
            yield Caveat(EXPECTED_PREEMPTOR, f"{preemptor} may evict pods of {victim}", effects=effects)


def _lost_room(analysis: _Facts, expected: Sequence[Application]) -> Iterator[Caveat]:
    expected = sorted(expected, key=lambda app: _kind(app) != FOREIGN_SERVICE)
    if analysis.proofs.rules is None:
        yield from (_rival_caveat(expected[0], app.name) for app in analysis.cluster.applications)
        return
    model, rules = _with_services(analysis, expected)
    now, rivals = rules.inventory, _Rivals(Room(rules.inventory), expected)
    if analysis.proofs.rules.gap():
        suspects = set(now.left)
    else:
        suspects = set((analysis.profile.counting or Counting)(rules, model, lambda name: False).suspects().gangs)
        suspects |= rivals.room.blockable([rivals.room.claim(name) for name in now.left.keys() - now.waiting.keys()])
    for name in sorted(suspects - {app.name for app in expected}):
        if rival := rivals.of(now.left[name]):
            yield _rival_caveat(rival, name)
    if waiting := [app for app in expected if _kind(app) == FOREIGN_SERVICE]:
        yield from _delays(rules, waiting)


def _delays(rules: Rules, waiting: Sequence[Application]) -> Iterator[Caveat]:
    """A gang that is sure to start in the end can still lose the room that is free now."""
    now, room = rules.inventory, Room(rules.inventory, busy=True)
    claims, rivals = [room.claim(name) for name in now.left], _Rivals(room, waiting)
    contended = rules.contended if _has_flavors(rules) else room.blockable(claims, claims)
    for name in sorted(contended - {app.name for app in waiting}):
        if rival := rivals.of(now.left[name]):
            text = f"{rival.name} may take the free room before {name} does"
            yield Caveat.of(CaveatCode.WAITING_RIVAL, text, name, effects=Effect.NONE)


def _has_flavors(rules: Rules) -> bool:
    """``Room`` does not know that a flavor can change the nodes of a pod."""
    kueue = rules.inventory.cluster.settings.kueue
    return kueue is not None and any(flavor.tolerations or flavor.node_labels for flavor in kueue.flavors)


def _rival_caveat(rival: Application, gang: str) -> Caveat:
    """A pod that waits already can also overtake a gang that starts at once."""
    effects = Effect.BLOCKS if _kind(rival) == FOREIGN_SERVICE else Effect.BLOCKS_LATER
    return Caveat(EXPECTED_RIVAL, f"{rival.name} may take the room that {gang} needs", gang, effects=effects)


def _with_services(analysis: _Facts, expected: Sequence[Application]) -> tuple[Model, Rules]:
    cluster = analysis.cluster
    services = (GangStatus(app, GangState.WAITING, app.members, lifetime=Lifetime.SERVICE) for app in expected)
    after = replace(cluster, applications=(*cluster.applications, *expected), statuses=(*cluster.statuses, *services))
    model = Model(after, analysis.model.scheduler)
    model.workloads.update(analysis.model.workloads)
    rules = analysis.proofs.rules_for(at_worst(model))
    # They are rivals only: nothing needs to be proved about them.
    own = {model.snapshot.gangs[app.name].workload for app in expected}
    model.snapshot = replace(model.snapshot, running=model.snapshot.running | own)
    return model, rules


def _kind(app: Application) -> str:
    return app.task_groups[0].name


def _fits_a_node(app: Application, cluster: Cluster) -> bool:
    (pods,) = app.task_groups
    return any(node.can_hold(pods.pod_resource, pods.constraints) for node in cluster.nodes)


def _as_own_workload(app: Application, number: int) -> Application:
    """Keep the pods out of the workload whose labels they have."""
    (group,) = app.task_groups
    labels = tuple(sorted({**group.neighbours.label_map, COPY_LABEL: f" expected {number}"}.items()))
    group = replace(group, neighbours=replace(group.neighbours, labels=labels))
    return replace(app, task_groups=(group,), application_id="")


class _Rivals:
    """Counting may fail for other reasons, so a gang is doubted only if it competes with an expected pod."""

    def __init__(self, room: Room, expected: Sequence[Application]) -> None:
        self.room, self._expected = room, expected
        self._coming: dict[str, Resources] = {}
        for app in map(room.inventory.left.__getitem__, room.inventory.coming):
            size = full_size(app)
            for node in {node for group in app.task_groups for node in reachable_nodes(room, app, group)}:
                self._coming[node] = self._coming.get(node, NOTHING) + size
        self._scarce = cache(self._scarce_on)

    def of(self, app: Application) -> Application | None:
        """Return expected pods that can take something which the gang may lack."""
        room, size = self.room, full_size(app)
        quotas = set(room.quotas.of(app.queue, app.user))
        nodes = frozenset().union(*(reachable_nodes(room, app, group) for group in app.task_groups))
        requests = frozenset(group.pod_resource for group in app.task_groups)
        for other in self._expected:
            (pods,) = other.task_groups
            shared = {name for name, amount in pods.pod_resource.items() if amount and size.amount(name)}
            for quota in quotas.intersection(room.quotas.of(other.queue, other.user)):
                if quota.applications is not None or not shared.isdisjoint(quota.maximum):
                    return other
            theirs = room.filters.eligible(pods.constraints)
            keys = {key for group in app.task_groups for key in _keys_of_conflicts(pods, group)}
            if any(self._domains(key, nodes) & self._domains(key, theirs) for key in keys):
                return other
            if both := nodes & theirs:
                if keys or (pods.neighbours.host_ports and any(g.neighbours.host_ports for g in app.task_groups)):
                    return other
                if any(not shared.isdisjoint(self._scarce(node, requests)) for node in both):
                    return other
        return None

    def _domains(self, key: str, names: frozenset[str]) -> set[str]:
        nodes = self.room.inventory.cluster.nodes
        return {node.labels[key] for node in nodes if node.name in names and key in node.labels}

    def _scarce_on(self, node: str, requests: frozenset[Resources]) -> set[str]:
        """Return the resources that may limit such pods on a node once the waiting services are there."""
        free, taken = self.room.nodes.free[node], self._coming[node]
        names = {
            name for each in requests for name, amount in each.items() if amount and (name != PODS or name in free)
        }
        limits = [name for name in names if all(each.amount(name) for each in requests)]

        def is_ample(name: str, limit: str) -> bool:
            left = free.get(name, 0) - taken.amount(name)
            return all(each.amount(name) * free.get(limit, 0) <= left * each.amount(limit) for each in requests)

        return {name for name in names if not any(is_ample(name, limit) for limit in limits)}


def _keys_of_conflicts(one: TaskGroup, other: TaskGroup) -> set[str]:
    """Return the topology keys of the rules that can keep these pods apart, which reach beyond one node."""
    a, b = one.neighbours, other.neighbours
    terms = (term for own, pod in ((a, b), (b, a)) for term in own.anti_affinity if selects(term.selector, pod))
    return {term.topology_key for term in terms} | {rule.topology_key for rule in b.spread if selects(rule.selector, a)}


def _threats(rules: Rules, expected: Sequence[Application]) -> Iterator[tuple[str, str]]:
    """kube-scheduler evicts by priority for a pod outside the queues, and does not know the gangs."""
    now, room = rules.inventory, Room(rules.inventory, busy=True)
    claims = {name: room.claim(name) for name in now.left}
    short = room.blockable([claims[app.name] for app in expected], list(claims.values()))
    if _has_flavors(rules):
        short = {app.name for app in expected}
    headroom = Headroom(room)
    short -= {app.name for app in expected if app.name in short and not app.queue and headroom.holds(claims[app.name])}
    short.update(app.name for app in expected if _kind(app) == TIED_PREEMPTOR)
    gangs = [name for name, gang in now.gangs.items() if gang.definition.is_gang and rules.is_divisible(name)]
    held: Mapping[str, set[str]] = {name: {pod.node for pod in now.pods.get(name, ())} for name in gangs}
    for app in (each for each in expected if each.name in short and each.can_preempt):
        nodes = room.filters.eligible(app.task_groups[0].constraints)
        for name in gangs:
            left = now.left.get(name)
            wanted = [reachable_nodes(room, left, group) for group in left.task_groups] if left else []
            if any(not nodes.isdisjoint(own) for own in (held[name], *wanted)):
                is_lower = min(rules.priorities(name)) < app.priority
                if (rules.evicts() and rules.threatens(app, name)) if app.queue else is_lower:
                    yield app.name, name
