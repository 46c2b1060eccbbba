"""Explains why a Workload has no quota at the end of a run."""

from collections.abc import Sequence

from reference.cluster import Reason, ReasonCode
from reference.cluster.amounts import resource_name, show
from reference.cluster.reasons import clauses, prefixed
from reference.cluster.settings.kueue import KueueChange, PreemptionPolicy, Workload
from reference.errors import sample, series
from reference.schedulers.kueue.admission import Admission
from reference.schedulers.kueue.assignment import Nomination
from reference.schedulers.kueue.preemption import may_evict
from reference.schedulers.kueue.state import WorkloadState


def why_evicted(run: Admission, victim: WorkloadState) -> Reason:
    """Return the reason of a Workload that loses its quota."""
    preemptor = run.preemptors[victim]
    text = f"it is preempted for {preemptor.name}" if preemptor else "it is being evicted, or its queue is drained"
    if victim.admission:
        text += f", and restarts in flavor {', '.join(sorted({flavor for flavor, _ in victim.usage}))}"
    return Reason(text, ReasonCode.PREEMPTED, preemptor=preemptor.name if preemptor else "")


def why_backing_off(workload: Workload) -> Reason:
    """Return the reason of a Workload that is not back in its queue after an eviction."""
    return Reason(
        f"it was evicted and is not requeued before {workload.backoff}", ReasonCode.SUSPENDED, until=workload.backoff
    )


def why_looping(loop: list[str]) -> Reason:
    """Return the reason of a Workload in a preemption loop."""
    text = f"preemption loop of {sample(loop)}: Kueue keeps admitting and preempting Workloads without making progress"
    return Reason(text, ReasonCode.PREEMPTED, loop=",".join(loop))


def why_no_quota(run: Admission, workload: WorkloadState, unready: Sequence[str] = ()) -> Reason:
    """Return what keeps the smallest size of a waiting Workload out. The ``unready`` Workloads block admission."""
    spec, line = workload.queue.spec, run.lines[workload.queue]
    queue = spec.name
    if not (spec.active and workload.spec.is_queued and workload.spec.namespace_matches):
        return Reason(f"{queue} does not accept it", ReasonCode.QUEUE_CLOSED, queue=queue)
    found = run.smallest_attempt(workload)
    if found.is_viable:
        if unready:
            text = f"waitForPodsReady.blockAdmission holds every queue until the pods of {sample([*unready])} are ready"
            return Reason(text, ReasonCode.QUEUE_ORDER, queue=queue, blocker=unready[0], setting="blockAdmission")
        if loop := run.loops.get(workload.queue.path()[-1]):
            text = f"the quota is taken by a preemption loop of {sample(loop)}"
            return Reason(text, ReasonCode.QUOTA_HELD, queue=queue, holder=loop[0])
        root = workload.queue.path()[-1]
        if stuck := [each.name for each in run.state.holders() if each.is_evicted and each.queue.path()[-1] is root]:
            text = f"Kueue waits for the quota of {sample(stuck)}, whose job does not stop when it is preempted"
            return Reason(text, ReasonCode.QUOTA_HELD, queue=queue, holder=stuck[0])
        if spec.strict_fifo and line and (head := line[0]) is not workload:
            text = f"it waits behind {head.name} in {queue}, which is StrictFIFO"
            return Reason(text, ReasonCode.QUEUE_ORDER, queue=queue, blocker=head.name)
        others = [run.lines[q][0].name for q in workload.queue.path()[-1].walk() if run.lines[q] and q.spec is not spec]
        text = "it did not fit in its turn, and Kueue retries it only when quota is released"
        if others and line:
            text = f"the free quota is kept for the head of another queue of the cohort ({sample(others)})"
        return Reason(text, ReasonCode.QUEUE_ORDER, queue=queue)
    if found.uncovered:
        text = f"insufficient quota in {queue}: no resource group covers {resource_name(found.uncovered)}"
        return Reason(text, ReasonCode.QUOTA, queue=queue, resource=found.uncovered, available=0)
    if found.no_domain:
        return found.no_domain
    if found.shortages:
        return _shortage(run, workload, found)
    mismatches = clauses(*found.mismatches) if found.mismatches else ""
    return Reason(prefixed(f"no flavor of {queue} is eligible: ", mismatches), ReasonCode.REJECTED, queue=queue)


def _shortage(run: Admission, workload: WorkloadState, found: Nomination) -> Reason:
    queue = workload.queue
    # For each flavor, name a resource of which it can never have enough, if there is one.
    by_flavor = {s.key[0]: s for s in sorted(found.shortages, key=lambda s: s.needed > queue.capacity(s.key))}
    parts, held = [], []
    for (flavor, resource), needed, available in by_flavor.values():
        text = f"it needs {show(resource, needed)} {resource_name(resource)}" + (
            f" of flavor {flavor}" if flavor else ""
        )
        if needed > (most := queue.capacity((flavor, resource))):
            parts.append(f"{text}, but can get at most {show(resource, most)}")
        else:
            text += f", with only {show(resource, available)} available"
            if len(by_flavor) == 1 and 0 < (own := queue.nominal[flavor, resource]) < most:
                text += f" (the queue has {show(resource, own)}, and may borrow {show(resource, most - own)} more)"
            parts.append(text)
            held.append(flavor)
    key, needed, available = by_flavor[next(iter(held or by_flavor))]
    details: dict[str, int | str] = {"resource": key[1], "flavor": key[0], "needed": needed, "available": available}
    if held:
        limit = next((q for q in queue.path() if key in q.ceiling and q.usage[key] + needed > q.ceiling[key]), queue)
        if holders := [each for each in run.state.holding(limit, key) if each.usage[key]]:
            details["holder"] = holders[0].name
            parts += [
                f"that quota is held by {series([each.name for each in holders], 3)}",
                _why_no_victims(workload, holders, run.state.settings.changes),
            ]
    if found.passed_over:
        details["passed_over"] = found.passed_over[0]
        parts.append(
            f"flavor {found.passed_over[0]} fits by borrowing, but flavorFungibility.preference "
            "PreemptionOverBorrowing passes it over (fixed in Kueue 0.18.5 and 0.19.1)"
        )
    text = prefixed(f"insufficient quota in {queue.spec.name}: ", clauses(*parts, *found.mismatches))
    return Reason(text, ReasonCode.QUOTA_HELD if held else ReasonCode.QUOTA, queue=queue.spec.name, **details)


def _why_no_victims(workload: WorkloadState, holders: list[WorkloadState], changes: tuple[KueueChange, ...]) -> str:
    spec = workload.queue.spec
    preempts = not (spec.within_cluster_queue is spec.reclaim_within_cohort is PreemptionPolicy.NEVER)
    if preempts and any(may_evict(workload, each) for each in holders):
        if all(each.queue is workload.queue for each in holders):
            may_borrow = KueueChange.PREEMPTS_IN_QUEUE_TO_BORROW in changes
            return "preemption would not free enough" + ("" if may_borrow else " within the nominal quota")
        return "preemption would not free enough: only borrowed quota is reclaimed, within the limits on borrowing"
    policies = {
        True: ("withinClusterQueue", spec.within_cluster_queue),
        False: ("reclaimWithinCohort", spec.reclaim_within_cohort),
    }
    causes = (
        f"{name} is {policy}" + ("" if policy is PreemptionPolicy.NEVER else " and no holder qualifies")
        for name, policy in sorted({policies[queue is workload.queue] for queue in {each.queue for each in holders}})
    )
    return f"it cannot preempt, because {', and '.join(causes)}"
