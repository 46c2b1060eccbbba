"""A gang that starts in only some orders of YuniKorn's tied queues is uncertain, as it is in a review."""

import pytest

import gangproof as gp
from gangproof.placements import queue_ties


def cluster_of(cpus, *sizes, system="yunikorn"):
    """Return one node, and for each size a queue with a gang of one pod."""
    names = "abcd"[: len(sizes)]
    gangs = [
        gp.Application(name, f"root.{name}", [gp.TaskGroup("w", 1, gp.Resources(vcore=1000 * size))], number)
        for number, (name, size) in enumerate(zip(names, sizes, strict=True))
    ]
    queues = gp.Queue("root", children=[gp.Queue(f"root.{name}") for name in names])
    return gp.Cluster([gp.Node("n", gp.Resources(vcore=1000 * cpus))], queues, gangs, system=system)


@pytest.mark.parametrize(
    ("cpus", "sizes", "uncertain"),
    [
        (4, (4, 4), {"a", "b"}),
        (8, (4, 4), set()),
        (4, (4, 3), set()),  # the queue with more pending goes first
        (5, (4, 4, 1), {"a", "b"}),
    ],
)
def test_schedule_is_unknown_for_the_gangs_that_a_tie_decides(cpus, sizes, uncertain):
    result = gp.schedule(cluster_of(cpus, *sizes))
    assert (set(result.doubts), result.exit_status) == (uncertain, 3 if uncertain else 0)


@pytest.mark.extended
def test_compare_names_the_same_gangs():
    (result,) = gp.compare(cluster_of(4, 4, 4), witness=False).comparison.policies
    assert set(result.doubts) == {"a", "b"}


def test_a_note_says_that_orders_were_left_out(monkeypatch):
    monkeypatch.setattr(queue_ties, "_MAX_PODS", 1)
    assert "tied queues" in {caveat.subject for caveat in gp.schedule(cluster_of(4, 4, 4)).caveats}
