"""Explanations of inter-pod rules. test_explain_pending.py compares them with brute force."""

import random
import time
from dataclasses import replace

import pytest

from reference.cluster import (
    Application,
    Assignment,
    Constraints,
    InterPodConstraints,
    Node,
    Operator,
    Placement,
    PodAffinityTerm,
    Requirement,
    Resources,
    RunningPod,
    SpreadConstraint,
    TaskGroup,
)
from solver_placement.effort import Effort
from solver_placement.explain import Status, explain_pending, settled
from solver_placement.explain.constraints import constraints
from solver_placement.explain.fit import Fit, decide
from solver_placement.explain.fit_model import solve_counts
from solver_placement.explain.ground import Ground
from tests.solver_placement.explain.test_explain_pending import PLAIN


def test_a_gang_that_was_placed_first_keeps_another_out_of_its_rack() -> None:
    term = PodAffinityTerm("rack", (Requirement("app", Operator.IN, ("train",)),))
    db = Application(
        "db", "root.web", (TaskGroup("g", 1, Resources(), neighbours=InterPodConstraints(anti_affinity=(term,))),)
    )
    own = InterPodConstraints((("app", "train"),), anti_affinity=(term,))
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


@pytest.mark.extended
def test_counting_over_domains_agrees_with_the_solver() -> None:
    draw = random.Random(0).randint
    mine, labels = (Requirement("job", Operator.EXISTS),), (("job", "this"),)

    def group(name: str) -> TaskGroup:
        own = InterPodConstraints(labels, spread=(SpreadConstraint("rack", draw(1, 2), mine),) * draw(0, 1))
        where = Constraints(node_selector=(("disk", "1"),) * draw(0, 1))
        least = draw(1, 5)
        return TaskGroup(name, least, Resources({"x": draw(1, 3)}), where, size=least + draw(0, 3), neighbours=own)

    seen = set()
    for _ in range(400):
        nodes = tuple(
            Node(f"n{n}", Resources({"x": draw(0, 12)}), {"rack": str(draw(0, 2)), "disk": str(draw(0, 1))})
            for n in range(5)
        )
        running = tuple(
            RunningPod(f"p{p}", f"n{draw(0, 4)}", "root.web", Resources(), neighbours=InterPodConstraints(labels))
            for p in range(draw(0, 5))
        )
        app = Application("train", "root.ml", (group("ps"), group("worker")))
        cluster = replace(PLAIN, nodes=nodes, applications=(app,), running=running)
        question = Ground(cluster, app, constraints(cluster, app)).question(frozenset())
        effort = Effort(time.monotonic() + 600, workers=1, seed=0)
        fits, _ = solve_counts(question, effort)
        assert decide(question, effort).fit is (Fit.YES if fits else Fit.NO), cluster
        seen.add(fits)
    assert seen == {True, False}
