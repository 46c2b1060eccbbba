"""Why a PodGroup stays Pending, in words."""

from reference.cluster import VCORE, Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.schedulers import schedule


def test_a_refusal_names_queue_resource_and_amounts() -> None:
    leaves = (Queue("root.p.a"), Queue("root.p.b"))
    queues = QueueTree(Queue("root", children=(Queue("root.p", Resources({VCORE: 5000}), children=leaves),)))
    gangs = tuple(Application(n, f"root.p.{n}", (TaskGroup("g", 3, Resources({VCORE: 1000})),)) for n in "ab")
    found = schedule(Cluster((Node("n", Resources({VCORE: 9000})),), queues, gangs), "volcano")
    assert dict(found.placement.pending) == {
        "b": "not enqueued: it needs 3 cpu and queue root.p is limited to 5 (its capability), with 3 in use"
    }
