"""Users' names for gangs, task groups and pods never collide inside a reference scheduler."""

import pytest

from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, RunningPod, TaskGroup
from reference.schedulers import POLICIES, schedule
from reference.validate import validate

ONE = Resources(vcore=1)


def gang(name: str, group: str) -> Application:
    return Application(name, "root.q", (TaskGroup(group, 1, ONE),))


@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize(
    ("gangs", "running"),
    [
        ([("a/b", "c"), ("a", "b/c")], []),
        ([("a|b", "c"), ("a", "b|c")], []),
        ([("a", "b~1c"), ("a/b", "c"), ("a|b", "c")], []),
        ([("running", "p")], ["p|0", "p"]),
        ([("pods of default that run in root.q", "g"), ("pods of default that run in root.q.", "g")], ["p"]),
    ],
)
def test_names_that_look_alike(policy: str, gangs: list[tuple[str, str]], running: list[str]) -> None:
    cluster = Cluster(
        (Node("n", Resources(vcore=9)),),
        QueueTree(Queue("root", children=(Queue("root.q"),))),
        tuple(gang(*names) for names in gangs),
        tuple(RunningPod(name, "n", "root.q", ONE) for name in running),
    )
    assert cluster.problems() == []
    placement = schedule(cluster, policy).placement
    assert list(placement.admitted) == sorted(name for name, _ in gangs)
    assert validate(cluster, placement) == []
