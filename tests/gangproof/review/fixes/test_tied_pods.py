"""Volcano orders ``master-0`` and ``worker-0`` by UID, and repeats that order in every session."""

import pytest

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from reference.manifests import load
from tests.helpers.gangproof.fix_objects import node, saved, volcano_conf, volcano_job, volcano_queue


@pytest.mark.extended
@pytest.mark.parametrize("sizes", [(1, 4), (4, 1)])
@pytest.mark.parametrize(("largest", "depends"), [(4, [True]), (5, [])])
def test_a_small_pod_that_comes_first_can_take_the_only_large_node(tmp_path, sizes, largest, depends):
    tasks = [volcano_job("", 1, cpu=cpu)["spec"]["tasks"][0] | {"name": f"t{i}"} for i, cpu in enumerate(sizes)]
    check(tmp_path, [node(largest), node(1, "n2")], tasks, 2, depends)


@pytest.mark.parametrize("minima", [(1, 2), (2, 1)])
@pytest.mark.parametrize(("cpu", "depends"), [(3, [True]), (4, [])])
def test_a_spare_pod_can_take_the_room_of_an_equal_pod_of_another_role(tmp_path, minima, cpu, depends):
    tasks = [
        volcano_job("", 2)["spec"]["tasks"][0] | {"name": f"t{i}", "minAvailable": n} for i, n in enumerate(minima)
    ]
    check(tmp_path, [node(cpu)], tasks, 3, depends)


def check(tmp_path, nodes, tasks, minimum, depends):
    config = volcano_conf("enqueue, allocate", "gang", "predicates", "nodeorder")
    train = volcano_job("train", minimum, job_spec={"tasks": tasks})
    path = saved(tmp_path, [*nodes, volcano_queue("default"), config, train])
    assert [each.depends_on_order for each in gangproof.explain_pending(path).pending] == depends
    (result,) = verify(load(path).cluster, questions=[Question.NEVER_STARTS]).results
    assert result.verdict is (Verdict.VIOLATED if depends else Verdict.HOLDS)
