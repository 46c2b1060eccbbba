"""Slips in a cluster that is built in Python, and paths that exist only in a clone."""

from dataclasses import replace

import pytest

import gangproof
from gangproof.cli import run
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.errors import InputError

CPU = Resources(vcore=1000)
GANG = Application("train", "root.a", (TaskGroup("w", 1, CPU),))
CLUSTER = Cluster((Node("n", CPU * 4),), QueueTree(Queue("root", children=(Queue("root.a"),))), (GANG,))
SLIPS = {
    "root.typo": replace(CLUSTER, applications=(replace(GANG, queue="root.typo"),)),
    "absent": replace(CLUSTER, running=(RunningPod("p", "absent", "root.a", CPU),)),
}


@pytest.mark.parametrize("name", SLIPS)
@pytest.mark.parametrize("function", ["schedule", "compare", "explain_pending"])
def test_a_missing_queue_or_node_is_named(function, name):
    with pytest.raises(InputError, match=name):
        getattr(gangproof, function)(SLIPS[name])


def test_a_scheduler_that_rejects_such_a_gang_still_answers():
    result = gangproof.schedule(SLIPS["root.typo"], "yunikorn-current")
    assert not result.placement.admitted
    assert any("root.typo" in each for each in result.warnings)


@pytest.mark.parametrize("policy", ["yunikorn", "yunikorn-current", "volcano", "kubernetes"])
def test_a_gang_that_is_far_larger_than_the_cluster_is_refused(policy):
    huge = replace(GANG, task_groups=(TaskGroup("w", 1_999_999, CPU),))
    with pytest.raises(InputError, match="1,999,999"):
        gangproof.schedule(replace(CLUSTER, applications=(huge,)), policy)


@pytest.mark.extended
@pytest.mark.parametrize(
    "command", ["lint examples/stuck-gangs", "fuzz --clusters 1 --policy examples/own-scheduler/scheduler.py:leaf_only"]
)
def test_the_suggested_command_provides_a_missing_example(command, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert run(command.split()) == 2
    assert run(capsys.readouterr().err.rpartition("gangproof")[2].split()) == 0
    assert run(command.split()) in (0, 1)
