"""Deleted and drained pods end one by one, and a drained node stays cordoned."""

import json

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.review.whatif.api import what_if
from gangproof.review.whatif.cordons import CORDONED_NODE
from gangproof.systems.remedies.setting import Risk, SettingChange
from tests.gangproof.review.fixes.test_rollout import NO_QUOTAS, PLAIN
from tests.gangproof.review.fixes.test_steps import trials_of
from tests.helpers.gangproof.fix_objects import (
    VOLCANO,
    job,
    node,
    obj,
    pods_of,
    saved,
    stored,
    volcano_job,
    volcano_queue,
)

pytestmark = pytest.mark.extended


def running(name, nodes, **more):
    group = obj(VOLCANO, "PodGroup", name, spec={"minMember": 1, "queue": "default"}, status={"phase": "Running"})
    marks = {"annotations": {"scheduling.k8s.io/group-name": name}}
    owner = stored(job(name, len(nodes), marks, schedulerName="volcano", **more))
    return [group, owner, *pods_of(owner, nodes)]


def contended(size):
    """Freed at once, the room goes to the first gang. Freed pod by pod, it can go to the smaller one."""
    gangs = [volcano_job("first", size), volcano_job("second", 1)]
    return [node(size), volcano_queue("default"), NO_QUOTAS, *running("old", ["n1"] * size), *gangs]


@pytest.mark.parametrize(("size", "rivals"), [(1, set()), (2, {"default/second"}), (20, {"default/second"})])
def test_a_small_gang_can_take_the_room_of_the_first_deleted_pod(tmp_path, size, rivals):
    trials, scope = trials_of(tmp_path, contended(size))
    effects = tuple(scope.work("default/old").deleted())
    after = trials.run([SettingChange("delete", Risk.EVICTION, effects=effects, deletes=("default/old",))]).after
    assert after.present.has_started("default/first")
    assert after.rivals("default/first") == rivals


@pytest.mark.parametrize(("size", "starts"), [(1, True), (2, False)])
def test_the_pods_of_a_suspended_job_end_one_by_one(tmp_path, size, starts):
    (patch := tmp_path / "patch.json").write_text(json.dumps({"spec": {"suspend": True}}))
    found = what_if(saved(tmp_path, contended(size)), patches=[f"job/old={patch}"], gangs=["first"])
    assert found.gangs[0].starts is starts


@pytest.mark.parametrize(("room", "starts"), [(1, False), (2, True)])
def test_drained_pods_return_in_any_order(tmp_path, room, starts):
    objects = [
        node(2),
        node(room, "n2"),
        volcano_queue("default"),
        NO_QUOTAS,
        *running("a", ["n1"]),
        *running("b", ["n1"]),
    ]
    found = what_if(saved(tmp_path, objects), drain=["n1"], gangs=["a", "b"])
    assert [each.starts for each in found.gangs] == [starts] * 2
    assert {each.name for each in found.comparison.regressions} == (set() if starts else {"default/a", "default/b"})


@pytest.mark.parametrize(("pods", "outlook"), [(6, Outlook.UNKNOWN), (4, Outlook.WAIT)])
def test_a_cordoned_node_still_counts_for_the_shares_of_queues(tmp_path, pods, outlook):
    queues = [volcano_queue(name) for name in ("default", "a", "b")]
    objects = [*(node(4, f"n{i}") for i in range(3)), *queues, PLAIN, *running("old", ["n1", "n2"], cpu=4)]
    for name in "ab":
        objects.append(obj(VOLCANO, "PodGroup", name, spec={"minMember": pods, "queue": name}))
        objects.append(
            job(name, pods, {"annotations": {"scheduling.k8s.io/group-name": name}}, schedulerName="volcano")
        )
    found = what_if(saved(tmp_path, objects), drain=["n0"], gangs=["a", "b"])
    assert [each.diagnosis.outlook for each in found.gangs] == [outlook] * 2
    assert any(each.subject == CORDONED_NODE for each in found.caveats) is (outlook is Outlook.UNKNOWN)
