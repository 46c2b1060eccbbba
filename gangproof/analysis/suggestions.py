"""The strategies that most often leave gangs waiting. The complete search would find the same runs, only later."""

import itertools
from collections.abc import Collection, Iterator, Sequence
from random import Random
from typing import Final

from gangproof.analysis import strategies as run
from gangproof.analysis.facts import Facts
from gangproof.analysis.reductions import MAX_EXPLORED_GANGS
from gangproof.analysis.regions import Region
from gangproof.analysis.strategies import Phase
from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.claims import Claim
from reference.cluster.status import Lifetime
from reference.dynamics import Gang

_RANDOM_RUNS: Final = 12
Counts = dict[tuple[str, str], int]


def first_run(gangs: Sequence[str]) -> Phase:
    """All work ends at once, in rounds. If the order of arrival is open, these gangs come to the emptied cluster."""
    return run.in_turn(run.drain(), run.waves(gangs), run.finish(run.together))


def likely_runs(facts: Facts, region: Region, gangs: Sequence[str], blockers: Collection[str]) -> Iterator[Phase]:
    """Yield runs in which room becomes free bit by bit, or in which several gangs get all but one of their pods."""
    known, rounds = facts.model.initial.gangs, run.finish(run.together)
    if not region.transitions.any_arrival:
        yield run.finish(run.oldest_first, is_gradual=True)
        yield run.finish(run.newest_first)
        yield run.in_turn(run.place(_all_but_one([known[name] for name in gangs if name in known])), rounds)
        return
    workloads = facts.model.workloads
    services = [n for n in sorted(region.gangs) if workloads[known[n].workload].lifetime is Lifetime.SERVICE]
    for first in filter(None, (services, sorted(region.gangs.intersection(blockers)))):
        yield run.in_turn(run.drain(), run.waves(first, gangs), rounds)
    for names in _rivals(facts, gangs):
        for takes_turns, largest_first in itertools.product((True, False), (False, True)):
            counts = _all_but_one([known[name] for name in names], largest_first)
            placed = run.place(counts, takes_turns=takes_turns)
            yield run.in_turn(run.drain(), run.waves(services), run.submit(names), placed, rounds)
    if len(gangs) > 1:
        for name in gangs[:MAX_EXPLORED_GANGS]:
            yield run.in_turn(run.drain(), run.waves([name], gangs), rounds)


def guided_runs(facts: Facts, region: Region) -> Iterator[Phase]:
    """Yield runs towards the states that the solver could not rule out."""
    known = facts.model.initial.gangs
    for hint in (each for each in facts.proofs.hints if not region.workloads.isdisjoint(each.lacking)):
        names = [name for name, gang in known.items() if gang.workload in hint.lacking]
        for variant in (0, 1):
            if region.transitions.any_arrival:
                placed = run.place(hint.held, takes_turns=bool(variant))
                yield run.in_turn(run.drain(), run.submit(names), placed, run.finish(run.together))
            else:
                yield run.finish(run.shuffled(variant, last=hint.lacking))


def random_runs(facts: Facts, region: Region, gangs: Sequence[str]) -> Iterator[Phase]:
    """Yield seeded random orders of arrival, of single pods and of endings."""
    known = facts.model.initial.gangs
    for seed in range(_RANDOM_RUNS):
        random = Random(seed)
        names = random.sample(own := [name for name in gangs if name in known], len(own))
        counts = {pod: n + (random.randrange(3) == 0) for pod, n in _all_but_one([known[n] for n in names]).items()}
        arrival = (run.drain(), run.submit(names), run.place(counts)) if region.transitions.any_arrival else ()
        yield run.in_turn(*arrival, run.finish(run.shuffled(seed), is_gradual=region.is_small))


def _all_but_one(gangs: Sequence[Gang], largest_first: bool = False) -> Counts:
    """Return the pods that each gang needs, apart from the last one."""
    counts: Counts = {}
    for gang in gangs:
        groups = [each for each in gang.definition.task_groups if each.name in (*gang.waiting, *gang.uncreated)]
        groups.sort(key=lambda group: sum(group.pod_resource.values()), reverse=largest_first)
        for group in groups:
            missing = gang.waiting.get(group.name, 0) + gang.uncreated.get(group.name, 0)
            spare = group.max_pods - group.min_member if gang.definition.is_gang and group.min_member else 0
            counts[gang.name, group.name] = max(missing - spare - (group is groups[-1]), 0)
    return counts


def _rivals(facts: Facts, gangs: Collection[str]) -> Iterator[tuple[str, ...]]:
    """Yield ever more of the gangs that oversubscribe one resource, largest first, and at last all of them."""
    if len(gangs) < 2 or facts.proofs.rules is None:
        return
    room = Room(facts.proofs.rules.inventory)
    claims = [room.claim(name) for name in gangs if name in room.inventory.left]
    lines = [list(_growing(sizes, limit)) for sizes, limit in _oversubscribed(room, claims)]
    rounds = itertools.chain.from_iterable(itertools.zip_longest(*lines))
    yield from dict.fromkeys((*filter(None, rounds), tuple(claim.name for claim in claims)))


def _oversubscribed(room: Room, claims: Sequence[Claim]) -> Iterator[tuple[dict[str, tuple[int, int]], int]]:
    """Yield, for each scarce resource of a quota or of nodes, the gangs' demands and largest pods, and the limit."""
    quotas = dict.fromkeys(quota for claim in claims for quota in claim.quotas)
    pools = [(room.left_of(quota), [claim for claim in claims if quota in claim.quotas]) for quota in quotas]
    users: dict[frozenset[str], dict[Claim, None]] = {}
    for claim in claims:
        for shape, _ in claim.asks:
            users.setdefault(room.filters.eligible(shape.constraints), {})[claim] = None
    for nodes, own in users.items():
        names = sorted({name for claim in own for name in claim.size})
        pools.append(({name: sum(room.nodes.free[n].get(name, 0) for n in nodes) for name in names}, list(own)))
    for limits, members in pools:
        for resource, limit in limits.items():
            sizes = {
                claim.name: (size, max((shape.request.amount(resource) for shape, _ in claim.asks), default=0))
                for claim in members
                if (size := claim.size.amount(resource))
            }
            if (
                sum(size - pod for size, pod in sizes.values()) + max((p for _, p in sizes.values()), default=0)
                > limit
                > 0
            ):
                yield sizes, limit


def _growing(sizes: dict[str, tuple[int, int]], limit: int) -> Iterator[tuple[str, ...]]:
    names = sorted(sizes, key=lambda name: sizes[name][0] - sizes[name][1], reverse=True)
    held = itertools.accumulate(sizes[name][0] - sizes[name][1] for name in names)
    count = max(next((i for i, n in enumerate(held, 1) if n + sizes[names[0]][1] > limit), len(names)), 2)
    while count < len(names):
        yield tuple(names[:count])
        count += count // 2
    yield tuple(names)
