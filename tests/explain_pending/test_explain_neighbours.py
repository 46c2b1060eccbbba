"""Pods that look at other pods, in words; test_explain_pending.py holds them against all subsets."""

from __future__ import annotations

from dataclasses import replace

from test_explain_pending import PLAIN

from reference.cluster import (
    Application,
    Assignment,
    Neighbours,
    Operator,
    Placement,
    PodAffinityTerm,
    Requirement,
    Resources,
    TaskGroup,
)
from solver_placement.explain import Status, explain_pending, settled


def test_a_gang_that_was_placed_first_keeps_another_out_of_its_rack() -> None:
    term = PodAffinityTerm("rack", (Requirement("app", Operator.IN, ("train",)),))
    db = Application("db", "root.web", (TaskGroup("g", 1, Resources(), neighbours=Neighbours(anti_affinity=(term,))),))
    own = Neighbours((("app", "train"),), anti_affinity=(term,))
    train = Application(
        "train", "root.ml", tuple(TaskGroup(g, 1, Resources(), neighbours=own) for g in ("ps", "worker"))
    )
    cluster = replace(PLAIN, applications=(db, train))
    assert explain_pending(cluster, "train").status is Status.FITS
    answer = explain_pending(settled(cluster, Placement((Assignment("db", "g", "n0", 1),), ("db",)), "train"), "train")
    assert [each.text for each in answer.blocking] == [
        "pod anti-affinity of train/ps,worker: pods app=train by rack",
        "pod anti-affinity of running db/g@n0/0: pods app=train by rack",
        "1 running pod of gang db",
    ]
    assert [each.constraints for each in answer.corrections] == [(each,) for each in answer.blocking]
