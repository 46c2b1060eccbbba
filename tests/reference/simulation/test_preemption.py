"""Jobs that resume, the baselines that preempt, users' estimates, and the results for each job."""

import itertools
import json
from collections import Counter
from dataclasses import replace
from fractions import Fraction
from random import Random
from xml.etree import ElementTree

import pytest

import gangproof
from gangproof.placements.figures.gantt import Occupancy, gantt
from gangproof.placements.figures.timelines import history
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.cluster import Settings as ClusterSettings
from reference.cluster.settings import kueue
from reference.errors import InputError
from reference.simulation import Job, Settings, Workload, make, simulate
from reference.simulation.job_table import job_rows
from reference.simulation.settings_file import read_settings
from reference.simulation.workload import NodeChange

QUEUES = QueueTree(Queue("root", children=(Queue("root.default"),), is_parent=True))
CLUSTER = Cluster(tuple(Node(name, Resources(gpu=2000)) for name in "mn"), QUEUES, ())


def job(name, arrival, seconds, gpus, priority=0, requested=None):
    app = Application(name, "root.default", (TaskGroup("w", gpus, Resources(gpu=1000)),), priority=priority)
    return Job(app, arrival * 1000, (seconds * 1000,), requested_ms=requested and requested * 1000)


def run(policy, jobs, settings=None, cluster=CLUSTER, changes=(), **options):
    return simulate(cluster, Workload(tuple(jobs), changes), make(policy, cluster, options=options), settings)


def random_jobs(seed):
    draw = Random(seed).randint
    return [job(f"j{i}", i * 3, draw(1, 25), draw(1, 4), requested=draw(1, 60)) for i in range(15)]


INTERRUPTED = [job("train", 0, 1000, 4), *(job(f"urgent{i}", 100 * i, 20, 4, 10) for i in (1, 2, 3))]


def test_a_dropped_job_names_the_setting():
    train = run("kubernetes", INTERRUPTED).jobs[0]
    assert train.state.value == "failed"
    assert "failures.attempts" in train.reason


@pytest.mark.parametrize("policy", ["kubernetes", "shortest-remaining-time", "least-attained-service"])
def test_a_preempted_job_resumes_after_its_restart(policy):
    result = run(policy, INTERRUPTED, Settings(resume=policy == "kubernetes", restart_ms=7000, attempts=1))
    spans = result.jobs[0].running_spans(0)
    assert sum(end - start for start, end in spans) == 1_000_000 + 3 * 7000
    assert (result.metrics.finished, result.metrics.preemptions) == (4, 3)
    assert [each[2:] for each in history(result.log).spans if each[:2] == ("train", "running")] == spans


def test_a_victim_of_kueue_resumes(tmp_path):
    groups = (kueue.ResourceGroup(("gpu",), (kueue.FlavorQuota("f", Resources(gpu=4000)),)),)
    queue = kueue.QueueSpec("root.default", "", groups, within_cluster_queue=kueue.PreemptionPolicy.LOWER_PRIORITY)
    cluster = replace(CLUSTER, system="kueue", settings=ClusterSettings(kueue=kueue.KueueSettings(queues=(queue,))))
    (path := tmp_path / "s.json").write_text(json.dumps({"gangproof": "simulation/v1", "preemption": {"resume": True}}))
    result = gangproof.simulate_cluster(cluster, trace=Workload(tuple(INTERRUPTED)), settings=path).run
    assert [each.ended for each in result.jobs] == [1_060_000, 120_000, 220_000, 320_000]


def test_an_interrupted_restart_is_no_progress_and_no_debt():
    result = run("shortest-remaining-time", INTERRUPTED, Settings(restart_ms=90_000))
    assert result.jobs[0].ended == (320 + 90 + 900) * 1000


def test_a_lost_node_is_no_preemption():
    result = run("first-fit", [job("a", 0, 100, 2)], Settings(resume=True), changes=(NodeChange(40_000, "m"),))
    assert (result.jobs[0].ended, result.metrics.preemptions) == (140_000, 0)


def ends_second_by_second(jobs, order):
    """In each second, give the four GPUs to the jobs in order."""
    done, ends = Counter(), {}
    for now in itertools.takewhile(lambda _: len(ends) < len(jobs), itertools.count(0, 1000)):
        free = 4
        for each in sorted(jobs, key=lambda each: order(each, done[each.name])):
            if each.arrival <= now and each.name not in ends and each.application.members <= free:
                free -= each.application.members
                done[each.name] += 1000
                if done[each.name] == each.durations[0]:
                    ends[each.name] = now + 1000
    return ends


def level(*thresholds):
    return lambda job, done: sum(done * job.application.members >= each * 1000 for each in thresholds)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    ("policy", "options", "order"),
    [
        ("shortest-remaining-time", {}, lambda job, done: job.durations[0] - done),
        (
            "shortest-remaining-time",
            {"durations": "requested"},
            lambda j, done: max(j.requested_ms, *j.durations) - done,
        ),
        ("least-attained-service", {"threshold_seconds": 12}, level(12, 24, 48, 96)),
        ("least-attained-service", {"threshold_seconds": 24, "levels": 2}, level(24)),
    ],
)
def test_a_preemptive_baseline_agrees_with_its_definition(policy, options, order):
    for jobs in map(random_jobs, range(30)):
        assert {each.name: each.ended for each in run(policy, jobs, **options).jobs} == ends_second_by_second(
            jobs, order
        )


def test_easy_backfills_by_estimates_only_if_asked():
    jobs = job("a", 0, 100, 3), job("b", 1, 50, 4, requested=10), job("c", 2, 10, 1, requested=200)
    assert run("easy", jobs).jobs[2].started == 2000
    result = gangproof.simulate_cluster(CLUSTER, "easy", trace=Workload(jobs), options={"durations": "requested"})
    assert [each.ended for each in result.run.jobs] == [100_000, 150_000, 160_000]
    assert [each.subject for each in result.caveats] == ["durations"]


def test_easy_backfills_between_two_early_ends():
    running = job("a", 0, 10, 2, requested=100), job("b", 0, 10, 2, requested=100)
    result = run("easy", (*running, job("wide", 1, 5, 4), job("short", 2, 20, 2)), durations="requested")
    assert [each.started for each in result.jobs[2:]] == [30_000, 10_000]


@pytest.mark.extended
@pytest.mark.parametrize("durations", ["exact", "requested"])
def test_easy_is_the_same_on_one_node_and_on_several(durations):
    pool = replace(CLUSTER, nodes=(Node("pool", Resources(gpu=4000)),))
    for jobs in map(random_jobs, range(30)):
        one, two = (run("easy", jobs, cluster=each, durations=durations).jobs for each in (pool, CLUSTER))
        assert [each.started for each in one] == [each.started for each in two]


def test_a_slowdown_is_rounded():
    result = run("shortest-remaining-time", [job("a", 0, 20, 4), job("b", 0, 30, 4)])
    _, row = job_rows("srt", 0, result)
    assert str(row.bounded_slowdown) == "1.666667"


def test_slowdown_and_time_queued_by_hand():
    result = run(
        "shortest-remaining-time", [job("a", 0, 40, 4), job("b", 5, 2, 4), job("c", 6, 8, 4), job("d", 0, 1, 9)]
    )
    assert result.metrics.bounded_slowdown == (Fraction(50, 40) + 1 + 1) / 3
    assert (result.metrics.wait.largest, result.metrics.queued.largest) == (1000, 10_000)
    rows = list(job_rows("srt", 0, result))
    assert [row.queued_ms for row in rows] == [10_000, 0, 1000, 50_000]
    assert [row.bounded_slowdown for row in rows] == [1.25, 1, 1, None]


@pytest.mark.extended
def test_the_bars_of_a_gantt_chart_are_the_work_and_do_not_overlap():
    jobs = [*random_jobs(1), job("<b>$x$", 0, 300, 2)]
    result = run("shortest-remaining-time", jobs)
    bars, areas = Occupancy(result.log, "gpu", result.metrics.window[1]).bars, Counter()
    for bar in bars:
        areas[bar.job] += (bar.high - bar.low) * (bar.end - bar.start)
    assert areas == {each.name: each.application.members * 1000 * each.durations[0] for each in jobs}
    assert max(bar.high for bar in bars) == 2000
    for a, b in itertools.combinations(bars, 2):
        assert a.node != b.node or a.high <= b.low or b.high <= a.low or a.end <= b.start or b.end <= a.start
    assert "<b>$x$" in ElementTree.fromstring(gantt(result)).itertext()
    assert ElementTree.fromstring(gantt(run("easy", [job("too large", 0, 1, 9)]))).tag.endswith("svg")


def test_the_setting_is_read_and_checked(tmp_path):
    def read(value):
        (tmp_path / "s.json").write_text(json.dumps({"gangproof": "simulation/v1", "preemption": value}))
        return read_settings(tmp_path / "s.json", 0).settings

    assert read({"resume": True, "restart_ms": 5}) == Settings(resume=True, restart_ms=5)
    for bad in ({"restart_ms": 5}, {"resume": 7}, {"resume": True, "restart_ms": -1}, {"resumes": True}, True):
        with pytest.raises(InputError):
            read(bad)


@pytest.mark.parametrize(
    "options", [{"levels": 0}, {"threshold_seconds": "1h"}, {"backfill": "easy"}, {"workload": "x"}]
)
def test_a_bad_option_is_refused(options):
    with pytest.raises(InputError):
        make("least-attained-service", CLUSTER, options=options)
