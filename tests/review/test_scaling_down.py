"""A verdict is about the user's input: scaling down neither makes up a violation nor hides a plain one."""

from __future__ import annotations

from dataclasses import replace

import pytest
from test_review_systems import EXAMPLES, cohort, workload

import gangproof
from gangproof.review import review
from gangproof.review.build import abstractions, build
from gangproof.review.subject import Subject, read
from gangproof.review.summary import answers, review_json
from model.verdict import Outcome
from reference.cluster import (
    Application,
    Cluster,
    CompositeGroup,
    Node,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
    TopologyConstraint,
)
from reference.manifests import System

pytestmark = pytest.mark.no_cover

QUEUES = QueueTree(Queue("root", children=(Queue("root.a", weight=2), Queue("root.b", weight=2))))


def group(name: str, pods: int, cores: int = 1, size: int | None = None) -> TaskGroup:
    return TaskGroup(name, pods, Resources(vcore=1000 * cores), size=size)


def verdict(system: System, cores: int, claim: str, *gangs: Application) -> Outcome:
    cluster = Cluster((Node("n", Resources(vcore=1000 * cores), {"rack": "r"}),), QUEUES, gangs)
    *_, instance = abstractions(Subject(cluster, "", system))
    return gangproof.check(instance.machine)[claim].outcome


@pytest.mark.parametrize(
    ("groups", "cores", "outcome"),
    [
        pytest.param([group("a", 1, 6), group("b", 2)], 8, Outcome.HOLDS, id="a large leader"),
        pytest.param([group("a", 1), group("b", 8)], 8, Outcome.VIOLATED, id="a small leader"),
        pytest.param([group(n, 8, size=9) for n in "ab"], 18, Outcome.HOLDS, id="room for the spare pods"),
        pytest.param([group(n, 8, size=9) for n in "ab"], 16, Outcome.VIOLATED, id="stealing"),
        pytest.param([group(n, 1) for n in "abcd"], 3, Outcome.VIOLATED, id="the fourth group"),
    ],
)
def test_a_gang_fits_its_instance_if_it_fits_its_rack(groups: list, cores: int, outcome: Outcome) -> None:
    root = CompositeGroup("all", tuple(g.name for g in groups), len(groups), (TopologyConstraint(("rack",)),))
    gang = Application("x", "root.a", tuple(groups), composites=(root,))
    assert verdict(System.KUBERNETES, cores, "the_root_can_finish", gang) is outcome


@pytest.mark.parametrize(("pods", "outcome"), [(50, Outcome.HOLDS), (51, Outcome.VIOLATED)])
def test_rounding_moves_no_gang_across_the_share_of_its_queue(pods: int, outcome: Outcome) -> None:
    gangs = Application("x", "root.a", (group("g", pods),)), Application("y", "root.b", (group("g", 61),))
    assert verdict(System.VOLCANO, 100, "all_jobs_can_end", *gangs) is outcome


@pytest.mark.parametrize(("kept", "answer"), [(0, "VACUOUS"), (2, "HOLDS")])
def test_quota_that_is_not_lent_makes_workloads_compete(kept: int, answer: str) -> None:
    row = next(answers(build(Subject(cohort(workload("a", 4, 1), workload("a", 2), kept=kept), "", System.KUEUE))))
    assert row.answer == answer
    assert ("never happens here: a workload is to be preempted" in row.more) == (answer == "VACUOUS")


def test_a_rule_without_a_case_is_counted_and_the_rest_holds() -> None:
    found = review(EXAMPLES / "podgroup-topology")
    assert [each["verdict"] for each in review_json(found)["checks"]] == ["holds", "holds"]
    assert "1 more not applicable" in list(answers(found))[1].more


def test_without_an_idle_timeout_no_ray_group_drains_below_its_minimum() -> None:
    subject = read([str(EXAMPLES / "raycluster")])
    groups = {name: replace(each, idle_timeout_s=None) for name, each in subject.question.node_types.items()}
    cpu, _ = abstractions(replace(subject, question=replace(subject.question, idle_timeout_s=None, node_types=groups)))
    assert gangproof.check(cpu.machine).outcome is Outcome.HOLDS
