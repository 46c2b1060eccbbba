"""What the controllers do when nodes are drained."""

import math
import sys
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from gangproof.analysis.deletions import with_deleted_pods, with_late_pods
from gangproof.analysis.editing.source import Source
from gangproof.analysis.losses import racing_jobs
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from gangproof.analysis.reductions import Immediate
from gangproof.analysis.regions import effort
from gangproof.analysis.search import Search
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Caveat, Cluster, Effect, Operator, RunningPod
from reference.cluster.reasons import CaveatCode
from reference.dynamics import Action, Event, Model, State, Transitions
from reference.dynamics.recreated import recreated_name
from reference.errors import sample
from reference.manifests.core.constraints import NODE_NAME, read_constraints
from reference.manifests.core.pods import Pod


@dataclass(frozen=True, slots=True)
class Drain:
    """The cluster without the nodes. The work in ``requeued`` gets its pods back, and that in ``lost`` does not."""

    cluster: Cluster
    requeued: tuple[str, ...]
    lost: tuple[str, ...]
    racing: tuple[frozenset[str], ...] = ()
    """The gangs and single pods of each lost job whose operator may replace its pods instead."""


def drain_nodes(source: Source, nodes: Sequence[str], submitted: Sequence[str]) -> Drain:
    """Remove nodes before the ``submitted`` gangs arrive. DaemonSet pods go with their node."""
    cluster = source.cluster
    daemons = source.daemons | {pod.full_name for pod in source.collection.derived.daemon_pods}
    model = Model(cluster, scheduler_of(default_policy(cluster), None))
    state = model.snapshot
    for name in nodes:
        state = model.leave(state, name)
    state = state.without_workloads({f"pod {name}" for name in daemons}.intersection(state.members))
    unbound = _unbound_daemons(source, nodes)
    tied = {name for name, pods in source.collection.derived.members.items() if pods and unbound.issuperset(pods)}
    state = replace(state, gangs={name: gang for name, gang in state.gangs.items() if name not in tied})
    state = model.controllers.create(state)
    gangs = cluster.gangs()
    gone = [pod for pod in (*cluster.running, *cluster.foreign) if pod.node in nodes and not pod.is_terminating]
    owners = {pod.application if pod.application in gangs else pod.name for pod in gone if pod.name not in daemons}
    refused = {pod.application if pod.application in gangs else pod.name for pod in gone if pod.refusal}
    requeued = _returning(state, owners - refused)
    if submitted:
        state = _before_submission(model, state, submitted)
    lost = tuple(sorted(owners - requeued))
    return Drain(_cluster_after(model, state, gone), tuple(sorted(requeued)), lost, racing_jobs(model, lost))


def _unbound_daemons(source: Source, nodes: Sequence[str]) -> set[Pod]:
    """Return the DaemonSet pods that wait for one of the nodes. Their controller deletes them with it."""
    found = set()
    for pod in source.collection.derived.pods:
        if pod.is_daemon and pod.is_waiting:
            terms = read_constraints(pod.spec).affinity_terms
            rules = (rule for term in terms for rule in term if rule.key == NODE_NAME and rule.operator is Operator.IN)
            wanted = {name for rule in rules for name in rule.values}
            if wanted and wanted.issubset(nodes):
                found.add(pod)
    return found


def _returning(state: State, owners: set[str]) -> set[str]:
    waiting = {name for name, gang in state.gangs.items() if gang.left} | {pod.name for pod in state.base.foreign}
    return {name for name in owners if not waiting.isdisjoint((name, recreated_name(name)))}


def _cluster_after(model: Model, state: State, gone: Sequence[RunningPod]) -> Cluster:
    """A driver that is drained creates none of the pods that were expected of it."""
    names = {pod.name for pod in gone}
    expected = tuple(each for each in model.cluster.expected if each.application_id not in names)
    caveats = tuple(each for each in model.cluster.caveats if expected or each.code is not CaveatCode.EXPECTED_PODS)
    caveats += tuple(each for each in model.caveats if each not in caveats)
    return replace(model.cluster_of(state), caveats=(*caveats, *_refusals(gone)), expected=expected)


def _refusals(gone: Sequence[RunningPod]) -> Iterator[Caveat]:
    for refusal in sorted({pod.refusal for pod in gone if pod.refusal}):
        names = sample([pod.name for pod in gone if pod.refusal == refusal])
        yield Caveat(
            "refused replacement", f"{names} would not be created again, because {refusal}", effects=Effect.NONE
        )


def _before_submission(model: Model, state: State, submitted: Sequence[str]) -> State:
    """The drain comes first, so the new gangs are the youngest.

    Replacement pods are bound here if they get the same nodes in every order. Otherwise the analysis orders them.
    """
    hit = [gang for gang in state.gangs.values() if gang.losses and gang.left and model.scheduler.places_singly(gang)]
    if workloads := tuple(dict.fromkeys(gang.workload for gang in hit)):
        bound = model.controllers.create(model.next_state(state, Action(Event.BIND, workloads, sys.maxsize)))
        absent = {state.gangs[name].workload for name in submitted if name in state.gangs}
        if _is_only_placement(model, state.with_absent(absent), bound, {gang.name for gang in hit}):
            state = bound
    new = sorted((state.gangs[name] for name in submitted if name in state.gangs), key=lambda g: g.definition.submitted)
    return state.with_gangs(gang.submitted_as(number) for number, gang in enumerate(new, state.next_submitted))


def _is_only_placement(model: Model, start: State, bound: State, gangs: Collection[str]) -> bool:
    """Return whether every run from ``start`` gives the gangs the nodes that they have in ``bound``."""

    def placement(state: State) -> Counter[tuple[str, str, str]]:
        present = (state.gangs[name] for name in gangs if name in state.gangs)
        return Counter((gang.name, pod.task_group, pod.node) for gang in present for pod in gang.pods)

    def is_before_submission(state: State, action: Action) -> bool:
        return action.event is not Event.OBSERVE

    returning = [name for name, gang in start.gangs.items() if gang.losses]
    start = with_late_pods(model, with_deleted_pods(model.snapshot, start), returning)
    runs, expected = Immediate(Transitions(model, replace(start, is_settling=True))), placement(bound)
    try:
        for found in Search(runs).explore(is_before_submission, Budget(math.inf, 4 * effort(model, start)).step):
            has_ended = not any(is_before_submission(found.state, each) for each in runs.actions(found.state))
            if placement(found.state) - expected or (has_ended and placement(found.state) != expected):
                return False
    except Exhausted:
        return False
    return True
