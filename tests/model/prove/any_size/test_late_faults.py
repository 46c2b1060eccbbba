"""Proofs against the explorer, on generated specs whose faults need more elements than the prover samples."""

import enum
import random
from collections import Counter
from collections.abc import Callable

import pytest

from model.explore import Exploration
from model.language import Expr, Machine, Sort, after, all_, among, any_, by_size, count_, implies, ite, require
from model.parameters.draws.counterexamples import Finder
from model.prove.any_size import prove_any_size
from model.results.verdict import Outcome

pytestmark = pytest.mark.no_cover

SAMPLED = (1, 2, 3)
LARGER = (4, 5, 6)


class Job(Sort):
    """A job."""


class Phase(enum.Enum):
    """Where a job is."""

    WAITING = 0
    STARTING = 1
    RUNNING = 2


def generated(seed: int) -> Callable[..., Machine]:
    """Jobs start under random guards, which may or may not keep them within a limit of three or four."""

    def build(jobs: int = 2) -> Machine:
        chance = random.Random(seed)
        limit = chance.choice((3, 4))
        enforced = limit + chance.choice((0, 0, 1))
        m = Machine("generated")
        m.sort(Job, jobs, ordered=True)
        rank = m.constant("rank", Job, by_size(lambda: [max(limit, place + 1) for place in range(jobs)]))
        phase = m.variable("phase", Job, Phase, init=Phase.WAITING)
        used = m.scalar("used", by_size(lambda: range(max(jobs, limit) + 1)), init=0)

        def is_active(j: Job) -> Expr:
            return phase[j] != Phase.WAITING

        def active() -> Expr:
            return count_(among(phase[j], Phase.RUNNING, Phase.STARTING) for j in Job)

        guards: list[Callable[[Job], Expr]] = [
            lambda j: used < enforced,
            lambda j: count_(is_active(k) for k in Job) < enforced,
            lambda j: count_(phase[k] == Phase.RUNNING for k in Job) < enforced,
            lambda j: used * used < enforced * enforced,
            lambda j: (used < enforced) | (used * used > 1),
            lambda j: ~((used >= enforced) & (used * used < 1)),
            lambda j: rank[j] <= enforced,
            lambda j: count_(k < j for k in Job) < enforced,
            lambda j: all_(implies(k < j, is_active(k)) for k in Job),
            lambda j: (used < enforced) | ~any_((k > j) & is_active(k) for k in Job),
            lambda j: all_(implies(is_active(k), any_((i > k) & ~is_active(i) for i in Job)) for k in Job),
        ]
        first, second = chance.sample(guards, 2)

        @m.action
        def start(j: Job) -> None:
            require(~is_active(j), first(j) & second(j))
            phase[j] = Phase.STARTING
            used.next = used + 1

        @m.action
        def run_all() -> None:
            require(any_(phase[j] == Phase.STARTING for j in Job))
            for j in Job:
                phase[j] = ite(phase[j] == Phase.STARTING, Phase.RUNNING, phase[j])

        @m.action
        def stop(j: Job) -> None:
            require(phase[j] == Phase.RUNNING, used * used <= limit * limit)
            phase[j] = Phase.WAITING
            used.next = used - 1

        claims: list[Callable[[], Expr]] = [
            lambda: active() <= limit,
            lambda: used <= limit,
            lambda: all_(implies(is_active(j), rank[j] <= limit) for j in Job),
            lambda: all_(implies(is_active(j), count_(k < j for k in Job) < limit) for j in Job),
            lambda: all_(implies(phase[j] == Phase.RUNNING, m.enabled(stop, j)) for j in Job),
            lambda: implies(m.enabled(start), active() < limit),
        ]
        claim = chance.choice(claims)

        @m.always
        def invariant() -> Expr:
            return claim()

        @m.always
        def books_are_true() -> Expr:
            return used == active()

        @m.step
        def grows_within_limit() -> Expr:
            return implies(after(used) > used, after(active()) <= limit)

        return m

    return build


def violated_at(build: Callable[..., Machine], sizes: tuple[int, ...]) -> set[str]:
    verdicts = (verdict for jobs in sizes for verdict in Exploration(build(jobs)).verdict.properties)
    return {verdict.name for verdict in verdicts if verdict.outcome is Outcome.VIOLATED}


def compare(seeds: range, searches: bool) -> Counter[str]:
    """Assert that no answer contradicts the explorer, and count the kinds of cases."""
    cases: Counter[str] = Counter()
    for seed in seeds:
        build = generated(seed)
        early = violated_at(build, SAMPLED)
        late = violated_at(build, LARGER)
        found = early | late if searches else early
        proof = prove_any_size(build, {"jobs": 2}, properties=("invariant", "grows_within_limit", "deadlock_free"))
        assert proof.any_size is not None
        for verdict in proof.properties:
            assert (verdict.outcome is Outcome.VIOLATED) == (verdict.name in found), (seed, verdict)
            if verdict.name in late - early:
                assert verdict.outcome is not Outcome.HOLDS, (seed, verdict)
                cases["late fault"] += 1
            else:
                cases[verdict.outcome.value] += 1
    return cases


@pytest.mark.extended
@pytest.mark.subset(0)
@pytest.mark.parametrize(
    "seeds", [pytest.param(range(3), marks=pytest.mark.extended), pytest.param(range(3, 30), marks=pytest.mark.slow)]
)
@pytest.mark.parametrize("searches", [False, True], ids=["by induction alone", "with the search"])
def test_a_fault_of_four_or_five_elements_is_never_proved(
    seeds: range, searches: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The search finds each of them before the later attempts, so those are tested without it."""
    if not searches:
        monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))
    cases = compare(seeds, searches)
    assert cases["late fault"] >= len(seeds) // 2
    assert cases["holds"] >= len(seeds) // 2
