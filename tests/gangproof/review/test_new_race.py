"""A race that is added to the model alone changes verdicts, outlooks, fixes and what-if."""

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from gangproof.systems.volcano.dynamics import VolcanoScheduler
from reference.dynamics import Action, Event
from reference.manifests import load
from tests.helpers.gangproof.review_objects import node, queue, volcano_conf, volcano_group, written
from tests.helpers.gangproof.shortcuts import find_fixes


def add_race(monkeypatch):
    """A session may miss all waiting jobs but one."""

    def actions(self, model, state):
        return (Action(Event.CYCLE, (name,)) for name, gang in state.gangs.items() if gang.left)

    monkeypatch.setattr(VolcanoScheduler, "actions", actions)
    monkeypatch.setattr(VolcanoScheduler, "races", VolcanoScheduler.races | {"missed jobs"})


def objects():
    """A gang and a younger service are enqueued, and each needs the whole node."""

    def group(name, phase, owner, **more):
        first, *pods = volcano_group(name, 2, 2, owner=owner, **more)
        return [first | {"status": {"phase": phase}}, *pods]

    groups = group("old", "Running", "Job", nodeName="n1"), group("train", "Inqueue", "Job")
    return [node(2), queue("a"), volcano_conf("enqueue, allocate"), *groups, group("web", "Inqueue", "ReplicaSet")]


@pytest.mark.extended
@pytest.mark.parametrize("has_race", [False, True])
def test_every_answer_follows_the_model(tmp_path, monkeypatch, has_race):
    path = written(tmp_path / "cluster.json", objects())
    if has_race:
        add_race(monkeypatch)
    pending = {each.gang: each for each in gangproof.explain_pending(path).pending}
    assert (pending["default/train"].outlook.value, pending["default/train"].depends_on_order) == (
        ("unknown", True) if has_race else ("wait", False)
    )
    assert gangproof.what_if(path, gangs=["train"], may_wait=True).is_acceptable() is (None if has_race else True)
    assert verify(load(path).cluster)[Question.NEVER_STARTS].verdict is (
        Verdict.VIOLATED if has_race else Verdict.HOLDS
    )
    problems = [each for each in find_fixes(path, quick=True).problems if each.question]
    assert [each.question for each in problems] == [Question.NEVER_STARTS] * has_race
    assert all("default/train" in (*fix.gains, *fix.unblocks) for each in problems for fix in each.fixes)
