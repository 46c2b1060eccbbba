"""Volcano's preempt and reclaim: every run of the reference is one of the spec, every run of the spec is one of the
reference, and a fault of either side is found."""

import copy
import functools
import random
from collections.abc import Callable

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from model.language import Machine
from reference.schedulers.volcano.api import Job, Task, TaskStatus
from reference.schedulers.volcano.events import Record
from reference.schedulers.volcano.plugins.plugin import Key
from reference.schedulers.volcano.ties import Ties
from specs._support.loading import load_spec
from specs._support.walking import Divergence
from specs.volcano.reclaim.mutants import MUTANTS
from tests.helpers.model.mutated import mutated
from tests.helpers.samples import example_count
from tests.helpers.specs.replayers.replaying import Replayed, replay
from tests.helpers.specs.replayers.volcano_reclaim import Follower, SpecReplayer, subject_for
from tests.helpers.specs.volcano_faults import FAULTS

pytestmark = pytest.mark.extended

RECLAIM = "size=2 nodes=1 room=2"
PREEMPT = "queues=1 jobs=2 size=2 nodes=1 room=2 preempt=true"
GANGS = "nodes=1 room=4 minimum=2 size=4"
SECOND_PASS = "queues=1 jobs=2 size=2 minimum=2 nodes=1 room=3 preempt=true"
ODD = "nodes=1 room=3"
WIDE = "gang=false width=2,1 room=2 nodes=1 size=1"
SMALL = (RECLAIM, PREEMPT, WIDE)
LARGER = ("", GANGS, SECOND_PASS)
LARGEST = (
    "nodes=4 minimum=2",
    "size=4 nodes=2 room=2 minimum=2",
    "size=3 nodes=2 room=2 minimum=2 gang=false",
    "size=4 nodes=2 room=2 width=2,1",
    "size=3 nodes=2 room=3 width=3,1 minimum=2 gang=false",
    "size=3 nodes=1 room=5 queues=3",
    "size=2 nodes=1 room=3 jobs=2",
    "size=2 nodes=1 room=3 jobs=2 preempt=true",
    "size=2 nodes=1 room=4 jobs=2 minimum=2 gang=false",
    "queues=1 jobs=3 size=2 nodes=1 room=4 preempt=true",
    "queues=1 jobs=3 size=3 minimum=3 nodes=1 room=5 preempt=true",
    "queues=1 jobs=2 size=3 minimum=2 nodes=2 room=2 preempt=true gang=false",
)
NO_LIMIT = 1000
"""A depth at which these scopes have long run out of new states."""
SCOPES = [
    *SMALL,
    *(pytest.param(scope, marks=pytest.mark.slow) for scope in LARGER),
    *(pytest.param(scope, marks=[pytest.mark.slow, pytest.mark.subset(0)]) for scope in LARGEST),
]


@functools.cache
def machine_for(scope: str) -> Machine:
    return load_spec("volcano_reclaim", scope.split())


# ---- the reference goes first


class Lots(Ties):
    """An order by lot, the same throughout a run."""

    def __init__(self, seed: int) -> None:
        self._lot = functools.cache(lambda name: (random.Random(f"{seed} {name}").random(), name))

    def job(self, job: Job) -> Key:
        return self._lot(job.name)

    def task(self, task: Task) -> Key:
        return self._lot(task.name)

    def queue(self, queue: str) -> Key:
        return self._lot(queue)

    def node(self, task: Task, node: str) -> Key:
        return self._lot(task.name + node)


def follower_of(machine: Machine, scope: str) -> Follower:
    subject = subject_for(machine_for(scope))
    return Follower(machine, subject, subject.scheduler())


def events(follower: Follower) -> list[Callable[[], Record]]:
    """What can happen next, by the state of the reference: the spec is not asked."""
    s = follower.scheduler
    submitted = {"/".join(place) for action, place in follower.taken if action == "submit"}
    ending = [
        name
        for name, job in s.jobs.items()
        if job.counts[TaskStatus.RUNNING] >= job.min_available and not job.counts[TaskStatus.RELEASING]
    ]
    return [
        *(functools.partial(s.add_job, job) for name, job in follower.subject.jobs.items() if name not in submitted),
        *(functools.partial(s.task_ended, n) for n, task in s.tasks.items() if task.status is TaskStatus.RELEASING),
        s.run_session,
        *(functools.partial(s.delete_job, name) for name in ending),
    ]


def follow_all(machine: Machine, scope: str) -> set[str]:
    """Every event in every state of the spec that the reference leads to; the actions that were taken."""
    seen, taken = set[object](), set[str]()
    waiting = [follower_of(machine, scope)]
    while waiting:
        before = waiting.pop(0)
        shared = before.subject.shared(before.scheduler, machine, before.walked, before.state, *before.taken)
        for number in range(len(events(before))):
            follower = copy.deepcopy(before, dict(shared))
            follower.follow(events(follower)[number]())
            taken |= {action for action, _ in follower.taken}
            if follower.state not in seen:
                seen.add(follower.state)
                waiting.append(follower)
    return taken


@pytest.mark.parametrize("scope", SCOPES)
def test_every_event_of_the_reference_is_a_step_of_the_spec(scope: str) -> None:
    assert follow_all(machine_for(scope), scope) & {"evict", "preempt", "pipeline_alone"}


@st.composite
def scopes(draw: st.DrawFn) -> str:
    """Any that is bound, with jobs large enough to fill the cluster."""
    queues, nodes, room = draw(st.integers(1, 3)), draw(st.integers(1, 3)), draw(st.integers(1, 4))
    jobs = draw(st.integers(2 if queues == 1 else 1, 2 if queues == 3 else 3))
    size = draw(st.integers(max(nodes * room // 3, 1), min(nodes * room, 8)))
    preempt = queues == 1 or (jobs > 1 and draw(st.booleans()))
    width = ",".join(str(draw(st.integers(1, room))) for _ in range(2)) if (queues, jobs) == (2, 1) else 1
    minimum, gang = draw(st.integers(1, min(size, 3))), draw(st.booleans())
    return f"{queues=} {jobs=} {nodes=} {room=} {size=} {minimum=} {gang=} {preempt=} width={width}".lower()


def _run(scope: str, data: st.DataObject) -> None:
    follower = follower_of(machine_for(scope), scope)
    follower.scheduler.ties = data.draw(st.builds(Ties) | st.builds(Lots, st.integers(0, 99)))
    for _ in range(6):
        for _ in range(data.draw(st.integers(1, 2))):
            possible = events(follower)
            follower.follow(possible[data.draw(st.integers(0, len(possible) - 1))]())
        follower.follow(follower.scheduler.run_session())
        assert follower.scheduler.check_invariants() == []


@settings(max_examples=example_count(12))
@given(st.sampled_from(["", GANGS, SECOND_PASS, PREEMPT]), st.data())
def test_a_random_run_is_a_run_of_the_spec(scope: str, data: st.DataObject) -> None:
    _run(scope, data)


@pytest.mark.slow
@pytest.mark.timeout(1200)
@settings(max_examples=example_count(10, full=180))
@given(scopes(), st.data())
def test_random_runs_of_any_scope_are_runs_of_the_spec(scope: str, data: st.DataObject) -> None:
    for _ in range(3):
        _run(scope, data)


# ---- the spec goes first


def replay_all(machine: Machine, scope: str) -> Replayed:
    """To the end: no run of eight steps gets as far as an eviction."""
    return replay(machine, SpecReplayer(subject_for(machine_for(scope))), NO_LIMIT)


@pytest.mark.extended(cases=1)
@pytest.mark.timeout(1200)
@pytest.mark.parametrize("scope", SCOPES)
def test_every_run_of_the_spec_is_one_of_the_reference(scope: str) -> None:
    done = replay_all(machine_for(scope), scope)
    parameters = machine_for(scope).parameters
    assert bool(done.excused) == (parameters["queues"] > 1 and parameters["jobs"] > 1)  # only the order of enqueue
    assert done.made.keys() & {"evict", "preempt", "pipeline_alone"}
    if scope in SMALL:
        assert done.made.keys() == {action.name for action in machine_for(scope).actions if action.must_fire}


# ---- faults


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize("direction", [follow_all, pytest.param(replay_all, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("fault", "scope"),
    [
        ("gang_gives_all", "width=2,1 room=2 nodes=1 size=1"),
        ("capacity_gives_all", "queues=3 size=1 nodes=2 room=3 width=2 gang=false"),
        ("priority_gives_all", PREEMPT),
        ("claims_beyond", "size=1 nodes=1 gang=false"),
        ("always_starving", ODD),
        ("always_pipelined", SECOND_PASS),
    ],
)
def test_a_fault_of_the_reference_is_found(
    fault: str, scope: str, direction: Callable[[Machine, str], object], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(*FAULTS[fault])
    if fault.endswith("_gives_all"):  # the plugin's cheap filters would hide the fault
        monkeypatch.setattr(FAULTS[fault][0], "spare_tasks", lambda self, tasks: tasks)
        monkeypatch.setattr(FAULTS[fault][0], "preemptable_jobs", lambda self, priority, jobs: jobs)
    with pytest.raises(Divergence):
        direction(machine_for(scope), scope)


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    ("name", "scope", "direction"),
    [
        pytest.param("gang_not_asked", "jobs=2 size=1 nodes=1 room=2", replay_all, marks=pytest.mark.slow),
        ("priority_not_asked", PREEMPT, replay_all),
        ("pending_tasks_reclaim", RECLAIM, replay_all),
        ("full_cluster_bars_enqueue", RECLAIM, replay_all),
        ("evicts_without_statement", RECLAIM, replay_all),
        ("room_promised_twice", RECLAIM, replay_all),
        ("pipelined_rolled_back", RECLAIM, follow_all),
        ("nothing_evicted", RECLAIM, follow_all),
        ("never_terminated", RECLAIM, follow_all),
    ],
)
def test_a_mutant_of_the_spec_is_found(name: str, scope: str, direction: Callable[[Machine, str], object]) -> None:
    (mutant,) = [each for each in MUTANTS if each.name == name]
    faulty = mutated(lambda: load_spec("volcano_reclaim", scope.split()), *mutant.edits)
    with pytest.raises(Divergence):
        direction(faulty, scope)


def test_gang_and_capacity_agree_on_the_one_victim_that_each_gives() -> None:
    """Regression: gang chose the oldest task and capacity the youngest, so nothing was ever reclaimed."""
    subject = subject_for(machine_for(RECLAIM))
    scheduler = subject.scheduler()
    scheduler.add_job(subject.jobs["queue1/job1"])
    scheduler.run_session()
    scheduler.add_job(subject.jobs["queue2/job1"])
    assert scheduler.run_session().evicted == ("queue1/job1/1",)


@pytest.mark.parametrize(
    ("scope", "message"),
    [
        ("claims=until", "the binding requires claims=within, not until"),
        ("needs=pending", "requires needs=starving"),
        ("repaired=true", "requires repaired="),
        ("jobs=2 room=2 width=2,1", "requires queues=2 jobs=1, not queues=2 jobs=2"),
    ],
)
def test_unbound_parameters_are_rejected(scope: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        subject_for(machine_for(scope))
