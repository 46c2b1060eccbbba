"""The simulation adapters are shortcuts for the transition model, and start the same jobs at the same times."""

from dataclasses import replace
from random import Random

import pytest

import gangproof
from gangproof.analysis.profiles.registry import default_policy, scheduler_of
from reference.cluster import Application, Cluster, GangStyle, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.cluster.fewer_features import reduce_to
from reference.cluster.status import Lifetime
from reference.dynamics import Model
from reference.framework import get_policy
from reference.simulation import Job, Settings, Workload, make, simulate
from reference.simulation.schedulers import simulated_features
from reference.simulation.schedulers.dynamics import DynamicsScheduler
from tests.helpers.gangproof.small_clusters import snapshot

DELAY_MS = 45_000
"""The model has no clock for YuniKorn's preemption delay."""

OPTIONS = {"kubernetes": {"backoff_initial": 0, "backoff_max": 0}}
"""Nor has it one for backoff, whose end would decide which of two waiting gangs gets the freed room."""

OTHER_TIMES = {
    ("kubernetes", 196): "the model tries a waiting gang after every change, and kube-scheduler after some",
}


def runs(system, seed):
    random = Random(seed)
    cluster = snapshot(system, random.choice)
    policy, settings = default_policy(cluster), cluster.settings
    # After a Soft timeout, the resumed gang and the others race for the room.
    gangs = tuple(replace(each.definition, style=GangStyle.HARD) for each in cluster.gangs().values())
    cluster = replace(cluster, applications=gangs, statuses=(), running=())
    if system == "volcano":
        cluster = replace(cluster, settings=replace(settings, volcano=replace(settings.volcano, pod_groups=())))
    if system == "kubernetes":  # with maxima, `simulate` takes the model
        cluster = replace(cluster, queues=QueueTree(unlimited(cluster.queues.root)))
    cluster, _ = reduce_to(cluster, simulated_features(get_policy(policy)), policy)
    jobs = tuple(
        Job(app, 100_000 * i, (random.choice([150_011, 370_003, 2_000_017]),) * len(app.task_groups))
        for i, app in enumerate(cluster.applications)
    )
    empty = replace(cluster, applications=())
    adapter = make(policy, empty, options=OPTIONS.get(system))
    schedulers = adapter, DynamicsScheduler(Model(empty, scheduler_of(policy)))
    return [simulate(empty, Workload(jobs), each, Settings(attempts=1)).jobs for each in schedulers]


def unlimited(queue):
    return replace(queue, maximum=Resources(), children=tuple(map(unlimited, queue.children)))


def compare(system, seeds):
    evicted = 0
    for seed in seeds:
        for own, model in zip(*runs(system, seed), strict=True):
            assert (own.state, own.started is None) == (model.state, model.started is None), (seed, own.name)
            is_close = abs((own.started or 0) - (model.started or 0)) <= (DELAY_MS if system == "yunikorn" else 0)
            assert is_close or (system, seed) in OTHER_TIMES, (seed, own.name)
            evicted += own.state.value == "failed"
    assert evicted


@pytest.mark.parametrize(("system", "seed"), [("yunikorn", 104), ("volcano", 145), ("kubernetes", 1)])
def test_an_adapter_agrees_with_the_model(system, seed):
    compare(system, [seed, *range(5)])


@pytest.mark.slow
@pytest.mark.parametrize("system", ["yunikorn", "volcano", "kubernetes"])
def test_an_adapter_agrees_with_the_model_on_many_clusters(system):
    compare(system, range(300))


QUEUES = QueueTree(Queue("root", children=(Queue("root.default"),), is_parent=True))
CPU = Resources(vcore=1000)


def test_a_job_of_a_trace_evicts_a_service(tmp_path):
    web = RunningPod("web", "n", "root.default", CPU + Resources(pods=1), lifetime=Lifetime.SERVICE)
    cluster = Cluster((Node("n", Resources(vcore=1000, pods=9)),), QUEUES, (), (web,), system="kubernetes")
    (tmp_path / "trace.csv").write_text("name,arrival_ms,duration_ms,cpu,priority_value\nurgent,5,100,1000,9\n")
    (job,) = gangproof.simulate_cluster(cluster, "kubernetes", trace=tmp_path / "trace.csv").run.jobs
    assert (job.state.value, job.started) == ("finished", 5)


def test_running_work_ends_in_a_cluster_that_names_no_system():
    old = RunningPod("old", "n", "root.default", CPU + Resources(pods=1), "old")
    new = Application("new", "root.default", (TaskGroup("main", 1, CPU),))
    cluster = Cluster((Node("n", Resources(vcore=1000, pods=9)),), QUEUES, (new,), (old,))
    assert [each.outlook.value for each in gangproof.explain_pending(cluster).pending] == ["wait"]
    assert {job.state.value for job in gangproof.simulate_cluster(cluster, "first-fit").run.jobs} == {"finished"}


@pytest.mark.parametrize(
    ("policy", "flags", "expected"),
    [
        ("first-fit", {}, ["small", "medium", "large"]),
        ("first-fit", {"strict": True}, ["medium", "large", "small"]),
        ("first-fit", {"order": "size", "strict": True}, ["large", "medium", "small"]),
        ("yunikorn", {"strict": True}, ["medium", "large", "small"]),
    ],
)
def test_running_work_ends_under_every_flag(policy, flags, expected):
    old = RunningPod("old", "n", "root.default", CPU * 3 + Resources(pods=1), "old")
    sizes = {"medium": 3, "large": 4, "small": 1}
    groups = ((name, (TaskGroup("main", 1, CPU * cpus),)) for name, cpus in sizes.items())
    apps = tuple(Application(name, "root.default", own, i) for i, (name, own) in enumerate(groups))
    cluster = Cluster((Node("n", Resources(vcore=4000, pods=9)),), QUEUES, apps, (old,))
    jobs = gangproof.simulate_cluster(cluster, policy, **flags).run.jobs
    assert {job.state.value for job in jobs} == {"finished"}
    assert [job.name for job in sorted(jobs, key=lambda job: job.started) if job.name in sizes] == expected
