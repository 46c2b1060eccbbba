"""Each cohort as an instance of the kueue spec: would preemption for fair sharing come to rest with these workloads?"""

from __future__ import annotations

import itertools
import math
from fractions import Fraction

from gangproof.review.instances.abstraction import Abstraction, element_names, gang_row, other_gangs, other_resources
from gangproof.review.instances.scale import Fidelity, Scale
from gangproof.text.amounts import show_amount
from reference.cluster import PODS, Application, Cluster, Queue, QueueTree, Resources, RunningPod, TaskGroup, total
from specs.kueue import shares
from specs.loading import build_spec

MOST_QUEUES = 3
MOST_WORKLOADS = 6
MOST = 16
"""The spec's limit on a nominal quota and on a weight."""

_DROPPED = (
    "preemption settings: they are not read; the check assumes fair sharing with both strategies, and preemption "
    "within and between ClusterQueues. With preemption off, its violations cannot happen",
    "borrowingLimit, lendingLimit, cohorts inside the cohort: quota that is neither lent nor asked for is taken off; "
    "all other unused quota may be borrowed",
    "nodes, flavors, topology: only quota is counted",
    "partial admission: a workload has its minimum size",
    "time: workloads, running ones too, arrive in any order and never end",
)
_IF_ON = "the violation needs fair sharing and preemption on. Both are off by default, and the review reads neither"


def abstractions(cluster: Cluster) -> list[Abstraction]:
    """An instance for each cohort, or ClusterQueue without one, in which a workload waits and one fits the quota."""
    workloads = [*_running(cluster), *sorted(cluster.applications, key=lambda a: (a.submitted, a.name))]
    found = []
    for cohort in cluster.queues.root.children:
        names = {q.name for q in cohort.walk()}
        if any(a.queue in names for a in cluster.applications):
            found += _abstract(cluster.queues, cohort, [a for a in workloads if a.queue in names])
    return found


def _running(cluster: Cluster) -> list[Application]:
    """What runs, as workloads: these are who would be preempted."""
    owners: dict[tuple[str, str], list[RunningPod]] = {}
    for pod in cluster.running:
        owners.setdefault((pod.application or pod.name, pod.queue), []).append(pod)

    def group(pod: RunningPod) -> TaskGroup:
        return TaskGroup(pod.name, 1, Resources({r: n for r, n in pod.resources.items() if r != PODS}))

    return [Application(*owner, tuple(map(group, pods)), priority=pods[0].priority) for owner, pods in owners.items()]


def _abstract(tree: QueueTree, cohort: Queue, workloads: list[Application]) -> list[Abstraction]:
    fitting = [
        a
        for a in workloads
        if a.placeholder_ask.fits_in_limit(tree.effective_maximum(a.queue)) and _fits_beside_reserved(cohort, a)
    ]
    asked = {r: sum(a.placeholder_ask.amount(r) for a in fitting) for r in cohort.maximum}
    if not any(asked.values()):
        return []
    resource = max(asked, key=lambda r: Fraction(asked[r], max(1, cohort.maximum[r])))

    def ask(app: Application) -> int:
        return app.placeholder_ask.amount(resource)

    lines: dict[str, list[Application]] = {}
    for app in sorted(filter(ask, fitting), key=lambda a: -ask(a)):
        lines.setdefault(app.queue, []).append(app)
    queues = [q for q in cohort.walk() if q.name in list(lines)[:MOST_QUEUES]]
    names = [q.name for q in queues]
    in_turn = [app for turn in itertools.zip_longest(*(lines[name] for name in names)) for app in turn if app]
    gangs = [a for a in fitting if a in in_turn[:MOST_WORKLOADS]]
    # What a ClusterQueue neither lends nor asks for is of no use to anybody.
    idle = {
        q.name: max(0, q.reserved.amount(resource) - sum(map(ask, lines.get(q.name, ()))))
        for q in cohort.children
        if q.is_leaf
    }
    quotas = [max(0, q.deserved.amount(resource) - idle.get(q.name, 0)) for q in queues]
    weights = _small([q.weight for q in queues])
    if (rest := cohort.maximum[resource] - sum(idle.values()) - sum(quotas)) > 0:
        names, quotas, weights = [*names, "rest-of-cohort"], [*quotas, rest], (*weights, 1)
    nominal, scaled = _scale(quotas, [ask(a) for a in gangs])
    ranks = sorted({a.priority for a in gangs})
    machine = build_spec(
        "kueue",
        {
            "nominal": nominal,
            "weight": weights,
            "queue": tuple(names.index(a.queue) for a in gangs),
            "size": scaled.sizes,
            "priority": tuple(ranks.index(a.priority) for a in gangs),
        },
    )
    machine.rename(shares.Queue, element_names(names))
    machine.rename(shares.Workload, element_names(a.name for a in gangs))
    mapping = [
        (f"{gang_row(a, resource)}, priority {a.priority}", f"size {size}, priority {ranks.index(a.priority)}")
        for a, size in zip(gangs, scaled.sizes, strict=True)
    ]
    mapping += [
        (f"{name}: usable quota {resource} {show_amount(resource, quota)}", f"nominal {units}, weight {weight}")
        for name, quota, units, weight in zip(names, quotas, nominal, weights, strict=True)
    ]
    dropped = [
        *other_gangs(workloads, fitting, "larger than what their ClusterQueue has and can borrow"),
        *other_gangs(fitting, gangs, f"an instance holds the {MOST_WORKLOADS} largest, of {MOST_QUEUES} ClusterQueues"),
        *other_resources(gangs, resource),
        scaled.note(resource),
        *([f"weights: rounded to at most {MOST}"] if MOST in weights else []),
        *_DROPPED,
    ]
    title, subject = f"{cohort.name}, {resource}", "Kueue's preemption for fair sharing"
    covers, chosen = f"{len(gangs)} of {len(workloads)} workloads", tuple(a.name for a in gangs)
    return [Abstraction(title, subject, covers, chosen, machine, (*mapping,), (*dropped,), "repaired=true", _IF_ON)]


def _fits_beside_reserved(cohort: Queue, app: Application) -> bool:
    kept = total(q.reserved for q in cohort.children if q.is_leaf and q.name != app.queue)
    return (app.placeholder_ask + kept).fits_in_limit(cohort.maximum)


def _scale(quotas: list[int], asks: list[int]) -> tuple[tuple[int, ...], Scale]:
    common = math.gcd(*quotas, *asks)
    unit = max(Fraction(common), Fraction(max(quotas), MOST))
    nominal = tuple(round(quota / unit) for quota in quotas)
    sizes = tuple(min(max(1, round(ask / unit)), sum(nominal)) for ask in asks)
    return nominal, Scale(sizes, sum(nominal), unit, Fidelity.EXACT if unit == common else Fidelity.ROUNDED)


def _small(weights: list[int]) -> tuple[int, ...]:
    """In the same ratio as nearly as possible; only 0 becomes 0, which has a meaning of its own."""
    unit = max(Fraction(math.gcd(*weights) or 1), Fraction(max(weights), MOST))
    return tuple(math.ceil(weight / unit) for weight in weights)
