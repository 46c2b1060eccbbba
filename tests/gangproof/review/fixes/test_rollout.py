"""The steps of a fix are actions of the model, and what is not proved is only likely."""

import json

import pytest

from gangproof.analysis.diagnosis import Outlook
from gangproof.analysis.editing.edits import assign
from gangproof.analysis.verification import Question, Verdict
from gangproof.analysis.verification.budget import Exhausted
from gangproof.review.fixes.forecast import Prospect
from gangproof.review.fixes.goals import Goal
from gangproof.review.fixes.report import describe, write_fixes
from gangproof.review.fixes.rollout import Rollout
from gangproof.review.whatif.api import what_if
from gangproof.systems.remedies.setting import Risk, SettingChange
from gangproof.systems.volcano.dynamics import VolcanoScheduler
from reference.dynamics import Action, Event
from tests.gangproof.review.fixes.test_steps import more_nodes, trials_of, two_cluster_queues
from tests.helpers.gangproof.answers import fixes_json
from tests.helpers.gangproof.fix_objects import (
    VOLCANO,
    job,
    kueue_job,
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

NO_QUOTAS = volcano_conf("allocate", "priority", "gang", "predicates")
PLAIN = volcano_conf("enqueue, allocate", "priority", "gang", "predicates", "proportion")


def bound(state):
    return {name: sorted(pod.node for pod in gang.pods) for name, gang in state.gangs.items() if gang.pods}


def test_a_version_inherits_the_pods_that_were_bound_in_the_earlier_ones(tmp_path):
    objects = [
        node(2),
        volcano_queue("default"),
        NO_QUOTAS,
        volcano_job("big", 2, cpu=2),
        volcano_job("small", 1, cpu=2),
    ]
    running = stored(job("running", 1, cpu=2))
    trials, scope = trials_of(tmp_path, [*objects, running, *pods_of(running, ["n1"])])
    after = trials.run([more_nodes(scope.source, 2)]).after
    states, is_complete = after.landings
    first = after.cluster.nodes[1].name
    assert is_complete
    assert {json.dumps(bound(each)) for each in states} == {"{}", json.dumps({"default/small": [first]})}


def test_a_service_that_starts_between_the_steps_can_block_a_gang_for_good(tmp_path):
    """With both nodes at once, the gang goes first. With one, the service does, and the gang never starts."""
    marks = {"labels": {"app": "web"}}
    template = job("web", 1, marks, cpu=2, schedulerName="volcano")["spec"]["template"]
    template["spec"]["restartPolicy"] = "Always"
    service = obj("apps/v1", "Deployment", "web", spec={"replicas": 1, "template": template})
    holder = stored(job("holder", 1, cpu=2))
    (pod,) = pods_of(holder, ["n1"])
    pod["metadata"]["ownerReferences"][0] |= {"kind": "StatefulSet", "apiVersion": "apps/v1"}
    high = obj("scheduling.k8s.io/v1", "PriorityClass", "high", value=10)
    group = obj(VOLCANO, "PodGroup", "big", spec={"minMember": 2, "queue": "default", "priorityClassName": "high"})
    big = job("big", 2, {"annotations": {"scheduling.k8s.io/group-name": "big"}}, cpu=2, schedulerName="volcano")
    objects = [node(2), volcano_queue("default"), NO_QUOTAS, pod, high, group, big, service]
    trials, scope = trials_of(tmp_path, objects)
    two, three = (trials.run([more_nodes(scope.source, count)]) for count in (2, 3))
    assert two.after.present.has_started("default/big")
    assert two.after.diagnosis("default/big").depends_on_order
    assert trials.obstacle(Goal(gang="default/big"), two)
    assert trials.obstacle(Goal(gang="default/big"), three) is None


def test_proofs_are_not_used_if_the_scheduler_acts_before_a_rule_is_tightened(tmp_path):
    queues = [stored(volcano_queue(name, capability={"cpu": cpus})) for name, cpus in (("a", "1"), ("b", "9"))]
    trials, scope = trials_of(tmp_path, [node(8), PLAIN, *queues, volcano_job("x", 2, "a")])
    a, b = (each for each in scope.source.objects() if each.kind == "Queue")

    def uses_proofs(cpus):
        first = SettingChange(
            f"a {cpus}", Risk.LIMIT, (assign(a.spec, ("capability", "cpu"), cpus),), only_relaxes=True
        )
        second = SettingChange("b", Risk.LIMIT, (assign(b.spec, ("capability", "cpu"), "1"),))
        return trials.run([first, second]).after.analysis.proofs.has_known_races

    assert uses_proofs("1500m")
    assert not uses_proofs("2")


@pytest.mark.extended
def test_a_fix_that_ends_with_an_uncordon_keeps_the_proofs(tmp_path, monkeypatch):
    kept, check = [], Rollout.stays_within_last_rules
    monkeypatch.setattr(Rollout, "stays_within_last_rules", lambda self: kept.append(check(self)) or kept[-1])
    nodes, queue = [node(2), node(2, "n2", unschedulable=True)], volcano_queue("a", capability={"cpu": "2"})
    path = saved(tmp_path, [*nodes, queue, volcano_job("small", 1, "a"), volcano_job("large", 4, "a")])
    fix = find_fixes(path, quick=True).problems[0].fixes[0]
    assert "uncordon node n2" in fix.changes
    assert set(kept) == {True}


def test_a_job_that_backs_off_can_be_overtaken(tmp_path):
    owner, other = stored(job("x", 2)), job("y", 2)
    failed = [each | {"status": {"phase": "Failed"}} for each in pods_of(owner, ["", ""])]
    trials, _ = trials_of(tmp_path, [node(2), owner | {"status": {"failed": 2}}, *failed, other])
    after = trials.run([SettingChange("change nothing", Risk.CAUSE)]).after
    assert any(state.gangs["default/x"].uncreated for state in after.landings[0])
    assert after.rivals("default/x") == {"default/y"}


@pytest.mark.extended
def test_a_race_that_only_the_model_knows_is_respected(tmp_path, monkeypatch):
    objects = [node(2), volcano_queue("default", state="Closed"), PLAIN, volcano_job("x", 2), volcano_job("y", 2)]
    patch = tmp_path / "open.json"
    patch.write_text(json.dumps({"status": {"state": "Open"}}))

    def starts_now():
        trials, scope = trials_of(tmp_path, objects)
        queue = next(each for each in scope.source.objects() if each.kind == "Queue")
        trial = trials.run([SettingChange("open", Risk.CAUSE, (assign(queue.status, "state", "Open"),))])
        answer = what_if(tmp_path / "cluster.json", patches=[f"queue/default={patch}"], gangs=["x"])
        return trials.obstacle(Goal(gang="default/x", prospect=Prospect.RUNS), trial) is None, answer.gangs[0].starts

    def any_gang_first(self, model, state):
        return (Action(Event.CYCLE, (name,)) for name, gang in state.gangs.items() if gang.left)

    assert starts_now() == (True, True)
    monkeypatch.setattr(VolcanoScheduler, "actions", any_gang_first)
    assert starts_now() == (False, False)


@pytest.mark.extended
@pytest.mark.parametrize(("may_wait", "is_acceptable"), [(False, None), (True, True)])
def test_what_if_does_not_know_which_queue_gets_new_quota_first(tmp_path, may_wait, is_acceptable):
    queues = two_cluster_queues(cohortName="all")
    queues[3]["spec"]["queueingStrategy"] = "StrictFIFO"
    path = saved(tmp_path, [node(8), *queues, kueue_job("x", 2), kueue_job("y", 3, "other")])
    found = what_if(path, add_nodes={"n1": 1}, gangs=["x"], may_wait=may_wait)
    assert (found.gangs[0].starts, found.gangs[0].diagnosis.outlook) == (False, Outlook.WAIT)
    assert found.is_acceptable() is is_acceptable


@pytest.mark.extended
def test_a_fix_whose_steps_cannot_be_followed_is_only_likely(tmp_path, monkeypatch):
    def too_many(self):
        raise Exhausted("there are too many states")

    queue = volcano_queue("default", capability={"cpu": "2"})
    path = saved(tmp_path, [node(8), queue, PLAIN, volcano_job("x", 3)])
    assert find_fixes(path, quick=True).problems[0].fixes
    monkeypatch.setattr(Rollout, "landings", too_many)
    monkeypatch.setattr(Rollout, "stays_within_last_rules", too_many)
    found = find_fixes(path, quick=True)
    (problem,) = found.problems
    (fix,) = problem.likely
    assert not problem.fixes
    assert (fix.gains, fix.unblocks, fix.likely_starts) == ((), (), ("default/x",))
    assert fix.likely_holds == (Question.NEVER_STARTS,)
    assert Verdict.HOLDS not in (after for *_, after in fix.verdicts)
    (folder := tmp_path / "fixes").mkdir()
    write_fixes(found, folder)
    for text in (describe(fix), (folder / "README.txt").read_text()):
        assert "Not proved" in text
        assert "Verified" not in text
        assert "No gang is worse off" not in text
    (written,) = fixes_json(found)
    assert written["alternatives"] == []
    assert written["likely_alternatives"][0]["orders_tried"] == fix.orders_tried > 0
