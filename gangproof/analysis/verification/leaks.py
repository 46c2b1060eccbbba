"""Finds the gangs that a PodGroup without pods may keep from being enqueued.

Since KubeRay 1.5 the RayJob owns its PodGroup, which therefore outlives the pods. 1.5 never cleans it up. 1.6.1 to 1.7
empty it, but do not retry an update that conflicts with one of Volcano. Volcano then enqueues it again. It takes no
node, so only the limits of ``enqueue`` count it.

The model lets a Pending PodGroup whose pods are unknown finish once it is enqueued. If they never come, it leaks too.
"""

from collections.abc import Callable, Collection, Iterator, Mapping
from fractions import Fraction

from gangproof.analysis.conditions import EMPTY_GROUPS_FINISH, RAYJOBS_DELETED, Condition
from gangproof.analysis.proofs.prover import Prover
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.inventory import may_stay
from reference.cluster import NOTHING, Caveat, Cluster, Effect, GangState, GangStatus, Queue, Resources, total
from reference.cluster.reasons import CaveatCode
from reference.cluster.settings.volcano import DEFAULT_OVERCOMMIT_FACTOR, VolcanoSettings
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.errors import sample

_DOUBTS = {
    RAYJOBS_DELETED: "KubeRay may leave the PodGroup of {} holding quota until the RayJob is deleted",
    EMPTY_GROUPS_FINISH: "nothing in the input creates the missing pods of {}, which may hold quota for ever",
}


def possible_leaks(model: Model) -> dict[str, Condition]:
    """Return the gangs whose PodGroup may keep its quota without pods, each with the condition that rules this out."""
    found = {}
    for gang in model.cluster.statuses:
        if gang.state is GangState.FINISHED:
            continue
        own = model.snapshot.gangs.get(gang.name)
        if gang.controller is not None and gang.controller.leftovers.may_leak_group:
            found[gang.name] = RAYJOBS_DELETED
        elif own and model.workloads[own.workload].awaits_admission:
            found[gang.name] = EMPTY_GROUPS_FINISH
    return found


def leak_caveats(model: Model, counting: Callable[[], Prover | None]) -> Iterator[Caveat]:
    """Name the gangs that may find no quota beside the leaks and the work that ``counting`` does not prove to end."""
    cluster, settings = model.cluster, model.cluster.settings.volcano
    gangs = [each for each in cluster.statuses if each.state is not GangState.FINISHED]
    if settings is None or "enqueue" not in settings.actions or not (leaks := possible_leaks(model)):
        return
    prover, blockers = counting(), dict[str, set[str]]()
    while True:  # a blocked gang still counts for the shares of queues, which can leave further gangs enqueued
        kept = _kept_for_good(model, gangs, leaks, prover, {*blockers})
        found = blockers | _blockers(cluster, settings, gangs, leaks, kept)
        if found.keys() == blockers.keys():
            break
        blockers = found
    for name, jobs in sorted(found.items()):
        for condition, doubt in _DOUBTS.items():
            if own := sorted(job for job in jobs if leaks[job] is condition):
                yield Caveat.of(CaveatCode.LEAKED_GROUP, doubt.format(sample(own)), name, effects=Effect.BLOCKS_LATER)


def _blockers(
    cluster: Cluster,
    settings: VolcanoSettings,
    gangs: list[GangStatus],
    leaks: Collection[str],
    kept: Mapping[str, Resources],
) -> dict[str, set[str]]:
    """Return the gangs that exceed a limit beside what the others keep, each with the ``leaks`` among those."""
    exposed, found = _may_need_enqueue(cluster, settings), dict[str, set[str]]()
    for queues, limit in _limits(cluster, settings):
        members = [each for each in gangs if each.definition.queue in queues]
        taken = total(kept[each.name] for each in members)
        for name, most in limit.items():
            asking = [each for each in members if _reservation(each).amount(name)]
            jobs = {each.name for each in asking if each.name in leaks}
            for gang in (each for each in asking if each.name in exposed):
                if _reservation(gang).amount(name) + taken.amount(name) - kept[gang.name].amount(name) > most:
                    found.setdefault(gang.name, set()).update(jobs - {gang.name})
    return {name: jobs for name, jobs in found.items() if jobs}


def _kept_for_good(
    model: Model, gangs: list[GangStatus], leaks: Collection[str], prover: Prover | None, blocked: set[str]
) -> dict[str, Resources]:
    """Return the quota that each gang may never give back, because it leaks, does not end or does not start."""
    state, unused = model.snapshot, Budget(0, 0)  # only the solver spends a budget
    waiting = prover.may_wait(unused, blocked=blocked) if prover else state.gangs
    holding = set(prover.may_hold(unused) if prover else state.members)
    staying = {name for name, gang in state.gangs.items() if gang.workload in holding or may_stay(model, gang.workload)}

    def kept(gang: GangStatus) -> Resources:
        least = _reservation(gang)
        if gang.name in staying:
            size = total(group.pod_resource * group.max_pods for group in gang.definition.task_groups)
            return Resources({name: max(least.amount(name), size.amount(name)) for name in (*least, *size)})
        return least if gang.hold or gang.name in leaks or gang.name in waiting else NOTHING

    return {each.name: kept(each) for each in gangs}


def _reservation(gang: GangStatus) -> Resources:
    return gang.definition.min_resources or NOTHING


def _may_need_enqueue(cluster: Cluster, settings: VolcanoSettings) -> set[str]:
    """An Inqueue PodGroup stays so until it runs. A running one is Pending again once it is below its minimum."""
    if cluster.applications and {"preempt", "reclaim"}.intersection(settings.actions):
        gang = settings.plugin("gang")
        is_protected = gang in settings.tiers[0] if settings.tiers else False
        if gang is None or gang.disabled or not is_protected:
            return {each.name for each in cluster.statuses}
    enqueued = {each.name for each in settings.pod_groups if each.phase == "Inqueue"}
    return {each.name for each in cluster.statuses if each.state is not GangState.RUNNING} - enqueued


def _limits(cluster: Cluster, settings: VolcanoSettings) -> Iterator[tuple[set[str], Mapping[str, int]]]:
    """Yield each limit of ``enqueue``, with the queues that share it."""
    capacity = total(node.capacity for node in cluster.nodes if node.schedulable)
    if plugin := settings.plugin("overcommit"):
        stated = Fraction(dict(plugin.arguments).get("overcommit-factor", 0))
        factor = stated if stated >= 1 else Fraction(DEFAULT_OVERCOMMIT_FACTOR)
        foreign = total(pod.resources for pod in cluster.foreign if pod.lifetime is not Lifetime.BATCH)
        budget = {name: int(amount * factor) - foreign.amount(name) for name, amount in capacity.items()}
        yield {each.name for each in cluster.queues}, budget
    if plugin := settings.plugin("capacity") or settings.plugin("proportion"):
        for queue, limit in _capabilities(cluster.queues.root, capacity):
            if queue.is_leaf or plugin.hierarchy:
                yield {each.name for each in queue.walk()}, limit


def _capabilities(queue: Queue, offered: Mapping[str, int]) -> Iterator[tuple[Queue, Mapping[str, int]]]:
    """A queue cannot use what is guaranteed to its siblings."""
    own = {name: min(amount, queue.maximum.get(name, amount)) for name, amount in offered.items()}
    yield queue, own
    guaranteed = total(child.guaranteed for child in queue.children)
    for child in queue.children:
        left = {name: max(n - guaranteed.amount(name), 0) + child.guaranteed.amount(name) for name, n in own.items()}
        yield from _capabilities(child, left)
