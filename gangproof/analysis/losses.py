"""What the controllers make of evicted or moved pods."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from reference.cluster import Caveat, Cluster, Effect, Eviction, Reason, RunningPod
from reference.cluster.harm import reaction_to_move as reaction_to_move
from reference.cluster.loss_rules import PodLoss
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Event, Gang, Model, State
from reference.dynamics.recreated import recreated_name
from reference.errors import series


@dataclass(frozen=True, slots=True)
class Losses:
    """``pods`` end in all. The work in ``restarts`` loses further pods and returns, and that in ``lost`` does not."""

    pods: int = 0
    restarts: tuple[str, ...] = ()
    lost: tuple[str, ...] = ()


def losses(model: Model, victims: Collection[str], *, is_drain: bool) -> Losses:
    """Return what follows if these pods of the snapshot are evicted."""
    if not victims:
        return Losses()
    before = model.snapshot
    after = model.lose(before, victims, Reason("its pods are evicted"), is_drain=is_drain)
    remaining = {*after.pods, *(pod.name for pod in after.base.foreign)}
    gone = [pod for pod in (*before.pods.values(), *before.base.foreign) if pod.name not in remaining]
    returning = {name for name, gang in after.gangs.items() if gang.waiting or gang.uncreated}
    owners = {_owner(before, pod) for pod in gone}
    lost = {name for name in owners if returning.isdisjoint((name, recreated_name(name)))}
    restarts = {_owner(before, pod) for pod in gone if pod.name not in victims} - lost
    return Losses(len(gone), tuple(sorted(restarts)), tuple(sorted(lost)))


def racing_jobs(model: Model, lost: Collection[str]) -> tuple[frozenset[str], ...]:
    """Return the gangs and single pods of each job in ``lost`` whose operator may replace its pods instead."""
    if not lost:
        return ()
    jobs: dict[str, set[str]] = {}
    for name, (gangs, others) in model.snapshot.members.items():
        controllers = {g.name: g.status.controller for g in gangs} | {pod.name: pod.controller for pod in others}
        if any(each and each.losses.may_miss_loss for each in controllers.values()):
            jobs.setdefault(model.workloads[name].job or name, set()).update(controllers)
    return tuple(frozenset(jobs[name]) for name in sorted(jobs) if not jobs[name].isdisjoint(lost))


def uncertain_losses(model: Model, lost: Collection[str]) -> set[str]:
    """Return those of ``lost`` that belong to one of the ``racing_jobs``."""
    return {name for job in racing_jobs(model, lost) for name in job.intersection(lost)}


def lost_in(model: Model, state: State) -> set[str]:
    """Return the gangs and single pods that have failed or lost pods for good, in a run in which no work has ended."""

    def size(gang: Gang) -> int:
        return len(gang.pods) + sum(gang.waiting.values()) + sum(gang.uncreated.values())

    def is_lost(name: str, before: Gang) -> bool:
        if (gang := state.gangs.get(name)) is None:
            return name in evicted
        return gang.losses > 0 and size(gang) < size(before)

    evicted = {name for step in state.steps if step.event is Event.EVICT and step.nodes for name in step.gangs}
    outside_gangs = {*model.snapshot.others, *(pod.name for pod in model.snapshot.base.foreign)}
    single = outside_gangs.intersection(each.victim for each in state.evictions)
    gangs = {name for name, gang in model.snapshot.gangs.items() if is_lost(name, gang)}
    return gangs.union(losses(model, single, is_drain=False).lost)


def lost_work(model: Model, states: Sequence[State]) -> Iterator[Caveat]:
    """Name the running work that evictions end for good in any of these states, of which the first is the likeliest."""
    reported: set[str] = set()
    for state in (state for state in states if state.evictions):
        lost = lost_in(model, state) - reported
        yield from loss_caveats(model, lost, state.evictions, is_likeliest=state is states[0])
        reported |= lost


def loss_caveats(
    model: Model, lost: Collection[str], evictions: Iterable[Eviction], *, is_likeliest: bool = True
) -> Iterator[Caveat]:
    """Yield a caveat for each of the ``lost`` gangs and single pods that runs in the snapshot."""
    snapshot = model.snapshot
    owners = {pod.name: _owner(snapshot, pod) for pod in (*snapshot.pods.values(), *snapshot.base.foreign)}
    preemptors: dict[str, set[str]] = {}
    for eviction in evictions:
        if eviction.preemptor and eviction.victim in owners:
            preemptors.setdefault(owners[eviction.victim], set()).add(eviction.preemptor)
    for name in sorted(preemptors.keys() & set(lost)):
        text = f"{name} loses pods to {series(sorted(preemptors[name]), 3)}, and nothing creates them again"
        if not is_likeliest:
            text = f"in some orders of events, {text}"
        yield Caveat.of(CaveatCode.LOST_WORK, text, name, effects=Effect.NONE)


def _owner(state: State, pod: RunningPod) -> str:
    return pod.application if pod.application in state.gangs else pod.name


def with_fragile_pods_pinned(cluster: Cluster) -> Cluster:
    """Pin the pods whose controller does more than replace them."""
    gangs = cluster.gangs()

    def pinned(pod: RunningPod) -> RunningPod:
        reaction = reaction_to_move(pod, gangs)
        return pod if reaction in (None, PodLoss.REPLACE, PodLoss.RESTART_POD) else replace(pod, is_pinned=True)

    return replace(cluster, running=tuple(map(pinned, cluster.running)), foreign=tuple(map(pinned, cluster.foreign)))
