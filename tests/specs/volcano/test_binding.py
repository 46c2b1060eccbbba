"""Every event and session step of Volcano's reference is a step of the spec, and the states agree."""

import pytest

from gangproof.designs.drivers.reference.volcano import VolcanoDriver
from reference.schedulers.volcano.api import TaskStatus
from specs._support.walking import Divergence
from tests.helpers.samples import example_count
from tests.helpers.specs.driving import covered, fuzz
from tests.helpers.specs.volcano_faults import FAULTS
from tests.helpers.specs.volcano_walk import Parameters, Walk, machine_for

pytestmark = pytest.mark.extended

EDITIONS = ("design", "shipped", "current")


def scope(**values: object) -> Parameters:
    return tuple(sorted(values.items()))


SCOPES = [
    *(scope(edition=e) for e in EDITIONS),
    *(scope(edition=e, capacity=3, jobs=2) for e in EDITIONS),
    *(scope(edition=e, queues=1, jobs=2, size=2, capacity=3, drains=1) for e in EDITIONS),
    *(scope(edition=e, queue_weight=(1, 3), capacity=5) for e in EDITIONS),
    *(scope(edition=e, namespace_weight=(2, 1), jobs=2, queues=1) for e in ("design", "shipped")),
    *(scope(edition=e, quota_changes=2) for e in ("design", "shipped")),
    *(scope(edition=e, scale_ups=1, capacity=5) for e in EDITIONS),
    *(scope(edition=e, scale_ups=1, size=2) for e in EDITIONS),
    scope(quota_changes=1, namespace_weight=(3, 1), queues=1, minimum=1),
    *(scope(edition=e, bind_failures=2, jobs=2, namespaces=1, size=2) for e in EDITIONS),
    *(scope(edition=e, bind_failures=2, queues=1) for e in EDITIONS),
]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("every", "inputs"), [(4, 50), pytest.param(1, example_count(60, full=500), marks=pytest.mark.slow)]
)
def test_a_run_is_a_run_of_the_spec(every, inputs):
    for seed, given_scope in enumerate(SCOPES[::every]):
        covered(machine_for(given_scope), VolcanoDriver, inputs, seed)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("layout", "edition"),
    [
        *(pytest.param(layout, "design") for layout in ("case2", "case3_blank", "example")),
        pytest.param("case3", "shipped"),
        pytest.param("motivation", "current"),
        *(pytest.param(layout, "design", marks=pytest.mark.slow) for layout in ("case1", "case3", "motivation")),
        *(pytest.param(layout, "shipped", marks=pytest.mark.slow) for layout in ("case1", "case2", "motivation")),
        *(pytest.param(layout, "current", marks=pytest.mark.slow) for layout in ("case1", "example")),
    ],
)
def test_the_one_session_of_a_layout_is_one_of_the_spec(layout: str, edition: str) -> None:
    walk = Walk(scope(layout=layout, edition=edition))
    walk.session()
    assert walk.follower.taken[0] == ("open_session", ())
    assert walk.follower.taken[-1] == ("close_session", ())


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("edition", EDITIONS)
def test_the_reference_performs_every_action_between_sessions(edition: str) -> None:
    """All runs of five events in the smallest scope. Where the spec has an action, the reference has the event; a
    session it can always run."""
    given_scope = scope(edition=edition, queues=1, size=2, capacity=2, drains=1)
    seen: set[object] = set()
    frontier: list[list[int]] = [[]]
    for _ in range(5):
        deeper = []
        for run in frontier:
            walk = _replayed(given_scope, run)
            if walk.follower.state in seen:
                continue
            seen.add(walk.follower.state)
            offered = {call for call, _ in walk.moves()}
            assert walk.follower.enabled() - {("open_session", ())} == offered
            deeper += [[*run, i] for i in range(len(offered) + 1)]
        frontier = deeper
    assert len(seen) == 20


def _replayed(given_scope: Parameters, run: list[int]) -> Walk:
    """A walk along the events of these numbers; the last number is a session."""
    walk = Walk(given_scope)
    for number in run:
        moves = {call: (call, event) for call, event in reversed(walk.moves())}
        ordered = sorted(moves)
        if number == len(ordered):
            walk.session()
        else:
            walk.take(moves[ordered[number]])
    return walk


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("fault", "given_scope"),
    [
        ("overused", scope(edition="design", layout="case2")),
        ("namespaces", scope(edition="design", layout="case2")),
        ("ready", scope(edition="current", layout="example")),
        ("shares", scope(edition="current", layout="motivation")),
        ("allocatable", scope(edition="current", capacity=3)),
    ],
)
def test_a_fault_of_the_reference_diverges(
    fault: str, given_scope: Parameters, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each of these breaks one rule of the reference; the spec does not go along."""
    monkeypatch.setattr(*FAULTS[fault])
    walk = Walk(given_scope)
    for move in walk.moves():
        walk.take(move)
    with pytest.raises(Divergence):
        walk.session()
    assert fuzz(walk.machine, VolcanoDriver, 1000).failure.kind.name in ("STEP", "STATE")


def test_unbound_parameters_are_rejected() -> None:
    with pytest.raises(ValueError, match="the binding requires slow_ends=0, not 1"):
        Walk(scope(slow_ends=1))


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("edition", "size", "running"),
    [("design", 2, 2), ("shipped", 2, 2), ("current", 2, 1), ("design", 3, 3), ("current", 3, 2)],
)
def test_a_failed_bind_in_a_session(edition: str, size: int, running: int) -> None:
    """minAvailable is 2. The current code loses the task until the next session. The design retries the gang."""
    walk = Walk(scope(edition=edition, queues=1, namespaces=1, size=size, bind_failures=1))
    walk.take(walk.moves()[0])
    walk.scheduler.failing_binds.add("queue1/namespace1/job1/0")
    walk.session()
    assert "commit_fails" in [action for action, _ in walk.follower.taken]
    (job,) = walk.scheduler.jobs.values()
    assert job.counts[TaskStatus.RUNNING] == running
    walk.session()
    assert job.counts[TaskStatus.RUNNING] == size
