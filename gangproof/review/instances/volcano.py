"""Volcano's queues and jobs as an instance of the volcano spec, in the edition of today's code.

The spec shares a cluster between at most two queues by weight, as the plugin ``proportion`` does. Queues that need the
plugin ``capacity`` (a hierarchy, deserved amounts), and more than two busy queues, are merged into one: giving them
shares that they do not have would report starvation that cannot happen.
"""

from __future__ import annotations

import math
import operator
from collections.abc import Iterator, Sequence

from gangproof.review.instances.abstraction import Abstraction, element_names, gang_row, other_gangs, other_resources
from gangproof.review.instances.contests import tightest
from gangproof.review.instances.scale import Fidelity, Scale, scale
from reference.cluster import Application, Cluster, Queue
from reference.cluster.features import Feature, reduce_to
from specs.loading import build_spec
from specs.volcano import state

MOST_JOBS = 4
MOST_UNITS = 8
MOST_WEIGHT = 1000


def abstractions(cluster: Cluster) -> list[Abstraction]:
    """One instance, of the tightest limit; none if no gang fits."""
    cluster, _ = reduce_to(cluster, frozenset(Feature) - {Feature.MIN_MEMBERS}, "the check")
    flat = all(q.is_leaf and not q.deserved for q in cluster.queues.root.children)
    contest = tightest(cluster, quotas=False)
    names = sorted({a.queue for a in contest.gangs}) if contest else []
    queues = [cluster.queues.path(name)[-1] for name in names] if flat and len(names) == 2 else []
    contest = contest if queues else tightest(cluster)
    if contest is None:
        return []
    lines = [[a for a in contest.gangs if a.queue == q.name] for q in queues] or [list(contest.gangs)]
    jobs = min(MOST_JOBS // len(lines), *map(len, lines))
    gangs = [app for line in lines for app in line[:jobs]]
    resource = contest.resource
    asks = [a.placeholder_ask.amount(resource) for a in gangs]
    pod = math.gcd(*(g.pod_resource.amount(resource) for a in gangs for g in a.task_groups))
    scaled = scale(asks, contest.limit, (min(max(asks) // pod, MOST_UNITS), *range(MOST_UNITS, 0, -1)))
    weights = _weights(queues, asks, contest.limit, scaled) if queues else ()
    machine = build_spec(
        "volcano",
        {
            "edition": "current",
            "queues": len(lines),
            "namespaces": 1,
            "jobs": jobs,
            "size": scaled.sizes,
            "minimum": max(scaled.sizes),
            "capacity": scaled.limit,
            "queue_weight": weights or 1,
        },
    )
    machine.rename(state.Namespace, ["ns"])
    if queues:
        machine.rename(state.Queue, element_names(q.name for q in queues))
    else:
        machine.rename(state.Job, element_names(a.name for a in gangs))
    mapping = [
        (gang_row(app, resource), f"size {size}" + (f", job{i % jobs + 1} of {app.queue}" if queues else ""))
        for i, (app, size) in enumerate(zip(gangs, scaled.sizes, strict=True))
    ]
    mapping.append((contest.row, f"capacity {scaled.limit}"))
    mapping += [(f"{q.name}: weight {q.weight}", f"queue_weight {w}") for q, w in zip(queues, weights, strict=True)]
    dropped = [
        *contest.notes,
        *other_gangs(contest.gangs, gangs, f"an instance holds at most {MOST_JOBS}, equally many of each queue"),
        *other_resources(gangs, resource),
        scaled.note(resource),
        *_dropped(gangs, queues, scaled.fidelity),
    ]
    covers, chosen = f"{len(gangs)} of {contest.of} gangs", tuple(a.name for a in gangs)
    subject = "Volcano's allocate action"
    return [Abstraction(contest.title, subject, covers, chosen, machine, (*mapping,), (*dropped,), "repaired=true")]


def _weights(queues: list[Queue], asks: list[int], limit: int, scaled: Scale) -> tuple[int, ...]:
    """Weights under which the same gangs fit their queue's share as in the cluster: the real ones, or the nearest.
    Else rounding would push a gang over its share, and it would starve in the instance only."""

    def fitting(sizes: Sequence[int], room: int, weights: Sequence[int]) -> list[bool]:
        return [size * sum(weights) <= room * weights[2 * i // len(sizes)] for i, size in enumerate(sizes)]

    real = tuple(max(1, q.weight) for q in queues)
    wanted = fitting(asks, limit, real)
    nearest = sorted(range(1, MOST_WEIGHT), key=lambda w: abs(w * sum(real) - real[0] * MOST_WEIGHT))
    tried = [real] * (max(real) <= MOST_WEIGHT) + [(w, MOST_WEIGHT - w) for w in nearest]
    return min(tried, key=lambda each: sum(map(operator.ne, fitting(scaled.sizes, scaled.limit, each), wanted)))


def _dropped(gangs: list[Application], queues: list[Queue], fidelity: Fidelity) -> Iterator[str]:
    if queues:
        yield "the scheduler's configuration: it is not read; queues share by weight, as under the plugin proportion"
        yield "capability, guarantee and priority of the queues"
        if all(q.weight == 1 for q in queues):
            yield "the greedy schedule on this page may use the plugin capacity, as these queues set no weights"
        if fidelity is not Fidelity.EXACT:
            yield "shares: weights are adjusted to the rounding, so that as far as possible the same gangs fit them"
    else:
        yield (
            "shares between queues: all gangs stand in one queue, so starvation by shares is not looked for (the spec "
            "has the plugin proportion for two flat queues, and not the plugin capacity)"
        )
    if any(g.most > g.min_member for a in gangs for g in a.task_groups):
        yield "elastic jobs: each has minAvailable tasks and no further replicas"
    yield "nodes, roles, selectors, taints, network topology: one pool of equal units"
    yield "priorities, preempt and reclaim (see gangproof check volcano_reclaim)"
    yield "failed binds, drains and scale-ups: off; add bind_failures=1, drains=1 or scale_ups=1 to the command"
