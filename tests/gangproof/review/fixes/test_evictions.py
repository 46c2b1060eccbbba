"""A gang that should evict others, and does not, gets the settings that are in its way and no others."""

import pytest

from gangproof.systems.remedies.setting import Risk
from tests.helpers.gangproof.fix_objects import (
    VOLCANO,
    job,
    kueue_job,
    kueue_queues,
    node,
    obj,
    pods_of,
    saved,
    stored,
    volcano_conf,
    volcano_job,
    volcano_queue,
)
from tests.helpers.gangproof.shortcuts import find_fixes

pytestmark = pytest.mark.extended

HIGH = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=1000)
URGENT = [HIGH, volcano_job("x", 2, "a", job_spec={"priorityClassName": "high"})]


def running(queue, minimum):
    one = stored(job("low", 4, {"annotations": {"scheduling.k8s.io/group-name": "low"}}, schedulerName="volcano"))
    spec = {"minMember": minimum, "queue": queue}
    return [obj(VOLCANO, "PodGroup", "low", spec=spec, status={"phase": "Running"}), one, *pods_of(one, ["n1"] * 4)]


def reclaiming(*plugins, minimum=1, a=None, b=None):
    queues = [volcano_queue("a", **a or {}), volcano_queue("b", **b or {})]
    return [volcano_conf("allocate, reclaim", *plugins, "predicates"), *queues, *running("b", minimum), *URGENT]


CASES = {
    "unreclaimable queue": (reclaiming("gang", "proportion", b={"reclaimable": False}), ["reclaimable of queue b"]),
    "no deserved resources": (reclaiming("gang", "capacity"), ["deserved of queue a to cpu 2"]),
    "gang veto": (reclaiming("gang", "proportion", minimum=4), ["enableReclaimable of the gang plugin to false"]),
    "nothing is starving": (
        [
            volcano_conf("allocate, preempt", {"name": "priority", "enableJobStarving": False}, "predicates"),
            volcano_queue("a"),
            *running("a", 1),
            *URGENT,
        ],
        ["enableJobStarving"],
    ),
    "stock configuration": (
        [volcano_queue("a"), volcano_queue("b"), *running("b", 1), *URGENT],
        ["add the reclaim action and remove the enqueue action"],
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_volcano(case, tmp_path):
    objects, words = CASES[case]
    problems = find_fixes(saved(tmp_path, [node(4), *objects]), gangs=["x"], skip_waiting=True).problems
    fixes = next(each for each in problems if each.question is None).fixes
    fix = next(each for each in fixes if each.risk is Risk.EVICTION)
    assert (fix.gains, fix.loses) == (("default/x",), ("default/low",))
    assert len(fix.changes) == len(words)
    assert all(word in change for word, change in zip(words, fix.changes, strict=True))
    assert sum(step.words[1] == "patch" for step in fix.steps) == 1


def test_a_topology_keeps_kueue_from_admitting_what_fits_only_in_total(tmp_path):
    hosts = [node(3, name, {"os": "linux", "kubernetes.io/hostname": name}) for name in ("n1", "n2", "n3")]
    queues = kueue_queues(9, flavor={"nodeLabels": {"os": "linux"}})
    path = saved(tmp_path, [*hosts, *queues, kueue_job("x", 2, cpu=2), kueue_job("y", 2, cpu=2)])
    fixes = find_fixes(path, skip_waiting=True).problems[0].fixes
    (fix,) = (each for each in fixes if "topology-aware" in each.changes[0])
    assert [step.words[1] for step in fix.steps] == ["create", "patch"]
