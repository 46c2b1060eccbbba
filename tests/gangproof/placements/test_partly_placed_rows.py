"""The row of a partly placed gang accounts for its minimum."""

from dataclasses import replace

import pytest

from gangproof import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from gangproof.output.text import to_text
from gangproof.placements.wording.placement import incomplete_gangs
from reference.cluster import GangState, GangStatus, Placement, RunningPod

CPU = Resources(vcore=1000)


@pytest.mark.parametrize(
    ("minimum", "succeeded", "pod", "note"),
    [
        (1, 0, {"is_terminating": True}, "(1 pod terminating), and lacks 1 pod"),
        (1, 0, {"is_placeholder": True}, "(1 placeholder), and lacks 1 pod"),
        (4, 2, {}, "; 2 pods already succeeded"),
        (3, 0, {}, ", 1 not created"),
    ],
)
def test_one_bound_and_one_waiting_pod(minimum, succeeded, pod, note):
    gang = Application("gang", "root", (TaskGroup("worker", 1, CPU),))
    cluster = Cluster(
        (Node("node", CPU),),
        QueueTree(Queue("root")),
        (gang,),
        running=(replace(RunningPod("pod", "node", "root", CPU, "gang", "worker"), **pod),),
        statuses=(GangStatus(gang, GangState.PARTLY_PLACED, minimum, succeeded),),
    )
    assert note in " ".join(to_text(incomplete_gangs(cluster, Placement((), ()))).split())
