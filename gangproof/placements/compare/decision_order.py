"""Reads from a policy's run in which order it decided about the gangs, and when it tried each in vain.

Only the scheduler that wrote a log is imported, so that a review loads no other.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import Assignment, Reason, ReasonCode
from reference.framework import PolicyRun
from reference.framework.registry import is_external
from reference.framework.result import LogEntry
from reference.schedulers import heuristics
from reference.schedulers.packing.heuristic import Order
from solver_placement.comparison.turns import DecisionOrder, TurnRecorder, order_of_submission, with_turns

_TRIED: Final = "the order in which the scheduler tried the gangs"


def decision_order(
    run: PolicyRun, options: Mapping[str, object] | None = None, *, follows_priority: bool = False
) -> DecisionOrder:
    """Return the policy's own order if it is known. The gangs that it never tries come last.

    ``follows_priority`` says whether a policy of unknown order declares priorities.
    """
    if not is_external(run.policy):
        if follow := _FOLLOWERS.get(run.policy):
            return follow(run, TurnRecorder(run.cluster, run.placement))
        if run.policy in heuristics.HEURISTICS:
            return _of_heuristic(run, is_strict=bool((options or {}).get("strict")))
        if run.policy == "fgd" or run.policy.startswith("gpu-"):
            return replace(order_of_submission(run.cluster), is_assumed=False)
    priorities = {gang.name: gang.priority if follows_priority else 0 for gang in run.cluster.applications}
    # Equal gangs stay as they are listed, which is how a plain loop takes them.
    gangs = sorted(run.cluster.applications, key=lambda gang: (-priorities[gang.name], gang.submitted))
    keys = "priority and submission" if len(set(priorities.values())) > 1 else "submission"
    return DecisionOrder(
        tuple(gang.name for gang in gangs),
        f"the order of {keys}, because the policy's own order is not known",
        is_assumed=True,
    )


def _of_heuristic(run: PolicyRun, *, is_strict: bool) -> DecisionOrder:
    key = run.policy.partition("-by-")[2]
    gangs = heuristics.order_of_gangs(run.cluster, Order(key or "fifo"))
    order = DecisionOrder(gangs, f"the order by {key}") if key else order_of_submission(run.cluster)
    pending = [gang for gang in gangs if gang in run.placement.pending]
    return with_turns(replace(order, is_assumed=False), run.cluster, run.placement, pending[1:] if is_strict else ())


def _of_volcano(run: PolicyRun, recorder: TurnRecorder) -> DecisionOrder:
    """The first commit of a job has its minimum, and each later one another pod."""
    from reference.schedulers.volcano.statement import SessionStep, SessionStepKind

    gangs = {gang.name: gang for gang in run.cluster.applications}
    pending = run.placement.pending
    committed: set[str] = set()
    preempted_for = defaultdict[str, list[str]](list)
    # A job whose quota is held is in no step. It would have been tried before the next job of its queue.
    rank = {name: (-gang.priority, gang.submitted, name) for name, gang in gangs.items()}
    not_enqueued = defaultdict[str, deque[str]](deque)
    for name in sorted(gangs.keys() & pending.keys(), key=rank.__getitem__):
        if Reason.of(pending[name]).code is ReasonCode.QUOTA_HELD:
            not_enqueued[gangs[name].queue].append(name)
    for step in run.log:
        if not isinstance(step, SessionStep) or step.job not in gangs or step.kind is SessionStepKind.ENQUEUE:
            continue
        skipped = not_enqueued[gangs[step.job].queue]
        while skipped and rank[skipped[0]] < rank[step.job]:
            recorder.refuse(skipped.popleft())
        if step.kind is SessionStepKind.DISCARD:
            recorder.refuse(step.job)
        elif step.job not in pending:
            recorder.start(step.job)
            if step.job in committed:
                recorder.grow(step.job)
            for victim in preempted_for.pop(step.job, ()):
                recorder.place(victim)
        elif (reason := Reason.of(pending[step.job])).code is not ReasonCode.PREEMPTED:
            recorder.place(step.job)
        elif step.job not in committed:
            preempted_for[str(reason.details.get("holder"))].append(step.job)
            for group in gangs[step.job].task_groups:
                recorder.hold(Assignment(step.job, group.name, "", group.min_member))
        if step.kind is SessionStepKind.COMMIT:
            committed.add(step.job)
    order = recorder.finish(_TRIED, retried=run.placement.pending)
    return replace(order, unused_shares=run.obstacles.unused_shares) if run.obstacles else order


def _cycles(run: PolicyRun) -> Iterator[tuple[str, bool]]:
    """Yield the gang of each cycle of kube-scheduler, and whether it found nodes."""
    from reference.schedulers.kubernetes.events import EventName, Record

    gangs = {gang.name for gang in run.cluster.applications}
    for record in run.log:
        if isinstance(record, Record) and record.event is EventName.CYCLE:
            name = record.name
            while name and name not in gangs:  # a group or a pod extends the name of its gang
                name = name.rpartition("|")[0]
            if name:
                yield name, bool(record.assumed)


def _of_kubernetes(run: PolicyRun, recorder: TurnRecorder) -> DecisionOrder:
    preemptors = {eviction.preemptor for eviction in run.placement.evictions}
    for gang, has_nodes in _cycles(run):
        recorder.refuse(gang)
        if has_nodes or gang in preemptors:  # nominated pods keep their room
            recorder.place(gang)
    return recorder.finish(_TRIED, retried=run.placement.pending)


def _of_kueue(run: PolicyRun, recorder: TurnRecorder) -> DecisionOrder:
    """A Workload without quota has its turn once all that got quota before it have had theirs on the nodes."""
    from reference.schedulers.kueue.admission import Changes

    assert isinstance(run.state, Changes)
    cycles = list(_cycles(run))
    first_cycle = {gang: number for number, (gang, _) in reversed(list(enumerate(cycles)))}
    cycles_needed = [0]
    for gang in run.state.admitted:
        cycles_needed.append(max(cycles_needed[-1], first_cycle.get(gang, -1) + 1))
    refused_before = defaultdict[int, list[str]](list)
    if run.obstacles:
        for admissions, gang in run.obstacles.refusals:
            refused_before[cycles_needed[admissions]].append(gang)
    for gang, cycle in _withdrawn(run, first_cycle, len(cycles)):
        refused_before[cycle].append(gang)
    for number, (gang, _) in enumerate(cycles):
        for refused in refused_before[number]:
            recorder.refuse(refused)
        recorder.refuse(gang)
        if number == first_cycle[gang]:
            recorder.place(gang)
            recorder.reserve_quota(gang)
    for refused in refused_before[len(cycles)]:
        recorder.refuse(refused)
    kueue = run.cluster.settings.kueue
    strict = {queue.name for queue in (kueue.queues if kueue else ()) if queue.strict_fifo}
    tried = set(first_cycle).union(*refused_before.values())
    blocked = (gang.name for gang in run.cluster.applications if gang.queue in strict and gang.name not in tried)
    return recorder.finish(_TRIED, blocked=blocked)


def _withdrawn(run: PolicyRun, first_cycle: Mapping[str, int], end: int) -> Iterator[tuple[str, int]]:
    """Yield each Workload for which kube-scheduler found no domain, with the cycle of the next one in its queue.

    The run was repeated without it, so it is in no log.
    """
    gangs = sorted(run.cluster.applications, key=lambda gang: (-gang.priority, gang.submitted, gang.name))
    next_cycle: dict[str, int] = {}
    for gang in reversed(gangs):
        reason = Reason.of(run.placement.pending.get(gang.name, ""))
        if gang.name in first_cycle:
            next_cycle[gang.queue] = first_cycle[gang.name]
        elif reason.code is ReasonCode.NO_TOPOLOGY_DOMAIN and not reason.details:
            yield gang.name, next_cycle.get(gang.queue, end)


def _between_refusals(run: PolicyRun, refuse: Callable[[str], None]) -> Iterator[LogEntry]:
    """Yield YuniKorn's log, and report the attempts that are not in it."""
    # Of the equal pods of one application, the core tries only the first.
    keys = {gang.name: (gang.counts_as, gang.task_groups) for gang in run.cluster.applications}
    equal = defaultdict[object, list[str]](list)
    for name, key in keys.items():
        if name in run.placement.pending:
            equal[key].append(name)
    stands_for = {name: equal[key] for name, key in keys.items()}
    refused_before = defaultdict[int, list[str]](list)
    if run.obstacles:
        for position, name in run.obstacles.refusals:
            refused_before[position] += stands_for.get(name, ())
    for position in range(len(run.log) + 1):
        for name in refused_before.get(position, ()):
            refuse(name)
        yield from run.log[position : position + 1]


def _of_yunikorn_design(run: PolicyRun, recorder: TurnRecorder) -> DecisionOrder:
    from reference.schedulers.yunikorn.events import EventName, Outcome, Record

    for record in _between_refusals(run, recorder.refuse):
        assert isinstance(record, Record)
        event = record.event
        if event.name is EventName.PLACEHOLDER_TIMEOUT:
            recorder.refuse(event.application)
            recorder.place(event.application)
        elif record.outcome is Outcome.DONE and event.name in (EventName.ALLOCATE_PLACEHOLDER, EventName.ALLOCATE_REAL):
            if event.application in run.placement.pending:
                recorder.hold(Assignment(event.application, event.task_group, event.node, 1))
            else:
                recorder.place(event.application)
    return recorder.finish(_TRIED)


def _of_yunikorn(run: PolicyRun, recorder: TurnRecorder) -> DecisionOrder:
    """A gang has one turn between two timeouts. What a preemption frees in between is kept for the preemptor."""
    from reference.schedulers.yunikorn.current.steps import GangStep, GangStepKind

    gangs = {gang.name: gang for gang in run.cluster.applications}
    # A preemptor only holds pods until its victims have gone and its reservation is done.
    preemptors = {eviction.preemptor for eviction in run.placement.evictions}
    waiting = set(run.placement.pending)
    tried: set[str] = set()
    real_pods = Counter[str]()

    def refuse(gang: str) -> None:
        if gang not in tried:
            tried.add(gang)
            recorder.refuse(gang)

    for step in _between_refusals(run, refuse):
        assert isinstance(step, GangStep)
        name = step.application
        if step.kind is GangStepKind.TIMEOUT:
            recorder.refuse(name)
        elif step.kind in (GangStepKind.RESUMED, GangStepKind.FAILED):
            recorder.evict_for(name)
            tried.clear()
            if step.kind is GangStepKind.FAILED:
                waiting.discard(name)
        elif step.pod is None or name not in gangs:
            continue
        elif name in run.placement.pending or (name in preemptors and step.pod.placeholder and not real_pods[name]):
            change = 1 if step.kind is GangStepKind.ALLOCATION else -1
            recorder.hold(Assignment(name, step.pod.task_group, step.pod.node, change))
        elif step.kind is GangStepKind.ALLOCATION:
            recorder.start(name)
            real_pods[name] += not step.pod.placeholder
            if real_pods[name] > gangs[name].members:
                recorder.grow(name)
    return recorder.finish(_TRIED, retried=waiting)


_FOLLOWERS: Final[Mapping[str, Callable[[PolicyRun, TurnRecorder], DecisionOrder]]] = {
    "volcano": _of_volcano,
    "kubernetes": _of_kubernetes,
    "kueue": _of_kueue,
    "yunikorn": _of_yunikorn_design,
    "yunikorn-current": _of_yunikorn,
}
