"""A rejected group waits for its own backoff, as in kube-scheduler 1.37.2."""

import pytest

from reference.cluster import Node, Resources
from reference.schedulers.kubernetes import Pod, PodGroup, PodSpec, Scheduler
from reference.schedulers.kubernetes.events import Outcome
from reference.schedulers.kubernetes.options import Edition, Options


def reject(scheduler, name, pods, priority=0):
    scheduler.create_pod_group(PodGroup(name, pods, priority))
    for index in range(pods):
        scheduler.create_pod(Pod(f"{name}-{index}", PodSpec(Resources(vcore=1), priority=priority), name))
    assert scheduler.cycle().outcome is Outcome.UNSCHEDULABLE


def first_start(scheduler):
    """Add a node, and return the first group to get it, and when."""
    scheduler.add_node(Node("node", Resources(vcore=9)))
    while (record := scheduler.cycle()) is None:
        scheduler.advance(scheduler.queue.next_backoff() - scheduler.queue.now)
    return record.name, scheduler.queue.now


@pytest.mark.parametrize(
    ("pods", "freed", "start"),
    [(1, 0, 1), (1, 4, 7), (1, 7, 7), (1, 16, 25), (1, 100, 105), (9, 16, 31), (9, 100, 121)],
)
def test_the_backoff_doubles_up_to_ten_seconds_times_the_root_of_the_pods(pods, freed, start):
    scheduler = Scheduler()
    reject(scheduler, "gang", pods)
    scheduler.advance(freed)
    assert first_start(scheduler) == ("gang", start)


@pytest.mark.parametrize(("edition", "first"), [(Edition.CURRENT, "low"), (Edition.DESIGN, "high")])
def test_a_lower_priority_can_take_freed_room_first(edition, first):
    scheduler = Scheduler(Options(edition=edition))
    reject(scheduler, "high", 9, priority=2)
    scheduler.advance(16)
    reject(scheduler, "low", 9, priority=1)
    scheduler.advance(2)
    assert first_start(scheduler)[0] == first
