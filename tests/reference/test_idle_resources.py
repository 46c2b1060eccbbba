"""Idle resources are those that a gang could have used."""

from dataclasses import replace

import pytest

from reference.cluster import Constraints, Taint, TaintEffect, Toleration
from reference.placement_metrics import idle_resources
from reference.schedulers import schedule
from tests.helpers.reference.tiny_clusters import cluster, gang, leaf, tree, units


@pytest.mark.parametrize(("tolerations", "idle"), [((), 1), ((Toleration("control-plane", exists=True),), 5)])
def test_a_tainted_node_is_idle_only_if_a_gang_tolerates_it(tolerations: tuple[Toleration, ...], idle: int) -> None:
    app = gang("a", "root.a", 2)
    app = replace(app, task_groups=(replace(app.task_groups[0], constraints=Constraints(tolerations=tolerations)),))
    question = cluster([3, 4], tree(leaf("root.a")), app)
    tainted = replace(question.nodes[1], taints=(Taint("control-plane", "", TaintEffect.NO_SCHEDULE),))
    question = replace(question, nodes=(question.nodes[0], tainted))
    assert idle_resources(question, schedule(question, "first-fit").placement) == units(idle)
