"""A Volcano task with ``dependsOn`` waits for the minimum of the tasks that it names, and for no other pods."""

import pytest

import gangproof
from gangproof.analysis.profiles.registry import scheduler_of
from reference.dynamics.model import Model
from tests.helpers.gangproof.review_objects import node, obj, pod, queue, volcano_job, written


def containers(cpu):
    return [{"name": "c", "resources": {"requests": {"cpu": str(cpu)}}}]


def task(name, replicas, cpu, after=(), iteration=None, **more):
    template = {"spec": {"containers": containers(cpu), "restartPolicy": "Never"}}
    order = {"dependsOn": {"name": list(after)} | ({"iteration": iteration} if iteration else {})} if after else {}
    return {"name": name, "replicas": replicas, "template": template, **order, **more}


def training(*tasks):
    return obj("batch.volcano.sh/v1alpha1", "Job", "train", spec={"queue": "a", "minAvailable": 1, "tasks": tasks})


def bound_tasks(folder, *tasks):
    """Return the tasks that have a bound pod on a node of 10 CPUs, once nothing more happens."""
    cluster = gangproof.load(written(folder / "c.json", [node(10), queue("a"), training(*tasks)])).cluster
    model = Model(cluster, scheduler_of("volcano"))
    *_, last = model.cycles(model.initial)
    return {each.task_group for each in last.gangs["default/train"].pods}


@pytest.mark.parametrize(("minimum", "is_created"), [(1, True), (2, True), (3, False), (None, False)])
def test_a_task_waits_only_for_the_minimum_of_the_earlier_one(tmp_path, minimum, is_created):
    two_fit = task("w", 4, 4, minAvailable=minimum)
    assert ("master" in bound_tasks(tmp_path, two_fit, task("master", 1, 1, ["w"]))) == is_created


@pytest.mark.parametrize(
    ("after", "iteration", "is_created"),
    [
        (["small"], None, True),
        (["large"], "any", False),
        (["small", "large"], "any", True),
        (["small", "large"], "all", False),
        (["small", "large"], None, False),
    ],
)
def test_a_task_waits_for_any_or_all_of_those_that_it_names(tmp_path, after, iteration, is_created):
    tasks = task("small", 1, 1), task("large", 3, 4), task("master", 1, 1, after, iteration)
    assert ("master" in bound_tasks(tmp_path, *tasks)) == is_created


@pytest.mark.parametrize(("cpu", "bound"), [(4, {"first", "second", "third"}), (5, {"first", "second"})])
def test_a_task_waits_for_one_that_is_late_itself(tmp_path, cpu, bound):
    tasks = task("first", 1, 1), task("second", 2, cpu, ["first"]), task("third", 1, 1, ["second"])
    assert bound_tasks(tmp_path, *tasks) == bound


@pytest.mark.parametrize(("minimum", "outlook"), [(2, "unknown"), (3, "wait")])
def test_a_late_task_takes_the_room_that_another_gang_waits_for(tmp_path, minimum, outlook):
    """Two workers fit. The three CPUs beside them become free only if the master is not created."""
    train = training(task("w", 4, 4, minAvailable=minimum), task("master", 1, 2, ["w"]))
    train["spec"]["minAvailable"] = 2
    other = volcano_job("waiting", 1, containers=containers(3))
    path = written(tmp_path / "c.json", [node(11), queue("a"), pod("busy", "Job", nodeName="n1"), train, other])
    outlooks = {each.gang: each.outlook.value for each in gangproof.explain_pending(path).pending}
    assert outlooks["default/waiting"] == outlook
