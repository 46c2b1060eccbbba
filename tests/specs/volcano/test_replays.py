"""The reference replays every run of the volcano spec."""

from collections import Counter
from dataclasses import replace

import pytest

from reference.schedulers.volcano.session import Session
from specs._support.walking import Divergence
from specs.volcano.conformance.binding import subject_for
from specs.volcano.mutants import MUTANTS
from tests.helpers.specs.replayers.replaying import Replayed, replay
from tests.helpers.specs.replayers.volcano import SpecReplayer
from tests.helpers.specs.volcano_faults import FAULTS
from tests.helpers.specs.volcano_walk import Parameters, machine_for

pytestmark = pytest.mark.extended

EDITIONS = ("design", "shipped", "current")
DEPTH = 8


def scope(**values: object) -> Parameters:
    return tuple(sorted(values.items()))


SMALL = [
    (*sizes, ("edition", edition))
    for edition in EDITIONS
    for sizes in (
        scope(queues=1, namespaces=1, jobs=2, size=2, capacity=3, bind_failures=2),
        scope(queues=1, size=2, capacity=2, drains=1),
        scope(queues=1, namespaces=1, scale_ups=1, capacity=5),
        scope(queues=2, namespaces=1, size=2, minimum=1, capacity=3),
        scope(layout="case1"),
    )
]
LARGER = [
    *((*sizes, ("edition", e)) for e in EDITIONS for sizes in (scope(), scope(jobs=2, capacity=3, namespaces=1))),
    *(scope(edition=e, queues=1, size=1, minimum=1, quota_changes=1) for e in ("design", "shipped")),
    *(scope(edition=e, layout=layout) for e in EDITIONS for layout in ("case2", "case3", "example", "motivation")),
    *(scope(edition=e, namespace_weight=(2, 1), queue_weight=(1, 3), capacity=5) for e in ("design", "shipped")),
]


def replayer(given: Parameters) -> SpecReplayer:
    return SpecReplayer(subject_for(machine_for(given)))


def replayed(given: Parameters, depth: int = DEPTH) -> Replayed:
    """Replay all runs, and assert that no step is excused."""
    done = replay(machine_for(given), replayer(given), depth)
    assert done.excused == Counter()
    assert done.unused == done.never_made == frozenset()
    return done


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("given", SMALL, ids=str)
@pytest.mark.no_cover
def test_every_run_of_eight_steps_is_one_of_the_reference(given: Parameters) -> None:
    assert sum(replayed(given).made.values()) > 20


@pytest.mark.extended(cases=1)
@pytest.mark.subset(8)
@pytest.mark.parametrize("given", [*SMALL, *LARGER], ids=str)
def test_every_run_of_larger_scopes_is_one_of_the_reference(given: Parameters) -> None:
    replayed(given, 14)


@pytest.mark.extended(cases=1)
@pytest.mark.subset(4)
@pytest.mark.parametrize("given", [each for each in SMALL if "layout" not in dict(each)], ids=str)
def test_every_run_to_its_end_is_one_of_the_reference(given: Parameters) -> None:
    """No run of a small scope has more than 60 steps before it comes back to where it was."""
    assert replayed(given, 60).pairs == replayed(given, 61).pairs


def test_all_that_a_small_scope_can_do_is_done() -> None:
    given = scope(edition="current", queues=1, namespaces=1, jobs=2, size=2, capacity=3, bind_failures=1)
    done = replayed(given, 14)
    assert set(done.made) == {action.name for action in machine_for(given).actions if action.must_fire}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("name", "given"),
    [
        ("commits_early", {"namespaces": 1, "queues": 1}),
        ("closes_early", {"namespaces": 1, "queues": 1}),
        ("no_room_looked_at", {"queues": 1, "namespaces": 1, "jobs": 2, "size": 2, "capacity": 3}),
        ("no_job_order", {"queues": 1, "namespaces": 1, "jobs": 2, "size": 2, "minimum": 1, "capacity": 3}),
        ("no_namespace_order", {"queues": 1, "size": 2, "minimum": 1}),
        ("no_queue_order", {"namespaces": 1, "size": 2, "minimum": 1}),
        ("usage_not_given_back", {"queues": 1, "size": 2, "capacity": 3}),
        ("overused_queue_popped", {"namespaces": 1, "minimum": 1, "capacity": 3}),
        ("tried_for_ever", {"queues": 1, "namespaces": 1, "jobs": 2, "size": 2, "capacity": 3}),
    ],
)
def test_a_fault_of_the_spec_is_a_run_that_the_reference_does_not_make(name: str, given: dict[str, object]) -> None:
    (mutant,) = [each for each in MUTANTS if each.name == name]
    with pytest.raises(Divergence):
        replay(replace(mutant, parameters=given).make(), replayer(scope(**given)), 40)


def test_a_step_that_the_reference_does_not_make_is_named_with_the_run_into_it() -> None:
    (mutant,) = [each for each in MUTANTS if each.name == "commits_early"]
    given = {"namespaces": 1, "queues": 1}
    with pytest.raises(Divergence) as told:
        replay(replace(mutant, parameters=given).make(), replayer(scope(**given)), DEPTH)
    assert str(told.value) == (
        "submit(queue1, namespace1, job1); open_session(); pop_job(queue1, namespace1, job1); "
        "commit(queue1, namespace1, job1): the reference scheduler's next step is allocate(queue1, namespace1, job1)"
    )


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("fault", "given"),
    [
        ("overused", scope(edition="design", namespaces=1, minimum=1, capacity=3)),
        ("namespaces", scope(edition="design", queues=1, namespace_weight=(2, 1), size=2, minimum=1)),
        ("ready", scope(edition="current", layout="example")),
        ("shares", scope(edition="current", layout="motivation")),
        ("allocatable", scope(edition="current", queues=2, namespaces=1, size=3, capacity=3)),
        ("whole", scope(edition="current", queues=1, namespaces=1, size=2, capacity=3, bind_failures=1)),
    ],
)
def test_a_fault_of_the_reference_is_found_by_runs_of_the_spec(
    fault: str, given: Parameters, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(*FAULTS[fault])
    with pytest.raises(Divergence):
        replayed(given, 60)


def test_a_failed_bind_depends_on_the_edition(monkeypatch: pytest.MonkeyPatch) -> None:
    """The design's commit, which undoes all of it, is no run of today's code."""
    monkeypatch.setattr(Session, "follows_the_design", lambda self: True)
    given = scope(edition="current", queues=1, namespaces=1, size=2, capacity=3, bind_failures=1)
    with pytest.raises(Divergence):
        replayed(given, DEPTH + 2)
