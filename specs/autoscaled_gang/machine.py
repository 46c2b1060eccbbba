"""Gang reservation on autoscaled nodes: does the queue's order survive the autoscaler?

Applications and placeholders follow YuniKorn's gang scheduling design: an application stays Accepted until all its
placeholders are allocated. Nodes follow the life cycle of Ray's autoscaler v2 (`life_cycle`): they are launched for
pending placeholders, and drained and terminated when idle. There is one queue, one placeholder size and one instance
type. Real pods take their placeholders' places at once; the ``yunikorn`` spec models the replacement.

Applications are numbered in the order of submission.
"""

from functools import partial

from model.language import Machine, by_size
from specs._support.bundling import bundled
from specs._support.parameters import check_member, check_product, check_size
from specs.autoscaled_gang import actions, properties
from specs.autoscaled_gang.life_cycle import Instance, declare_transitions
from specs.autoscaled_gang.picture import picture
from specs.autoscaled_gang.state import App, AppState, Policy, State

__all__ = ["MOST", "App", "AppState", "Policy", "autoscaled_gang"]

MOST = 100


@bundled
def autoscaled_gang(
    apps: int = 2,
    size: int = 3,
    instances: int = 2,
    capacity: int = 2,
    policy: Policy = Policy.FIFO,
    vanish: bool = False,
    retries: int = 1,
    max_concurrent_launches: int = 1,
    kuberay: bool = False,
    spare_rows: int = 1,
) -> Machine:
    """A gang queue on autoscaled instances. Its order survives failed launches and refused drains, not lost instances.

    ``apps`` gangs of ``size`` placeholders run on at most ``instances`` instances that hold ``capacity`` placeholders
    each. ``vanish``: an instance may be lost, and its placeholders become pending again. ``retries``: how often a
    failed launch returns to QUEUED. ``max_concurrent_launches``: instances that may be REQUESTED at once. ``kuberay``:
    Ray comes with the image and is not installed. ``spare_rows``: extra instance records for TERMINATED instances, so
    that the autoscaler enforces the maximum and not the size of the sort. Raises ValueError for invalid sizes.
    """
    for name, value in (("apps", apps), ("size", size), ("instances", instances)):
        check_size(name, value, most=MOST)
    check_size("capacity", capacity)
    check_size("retries", retries, least=0, most=9)
    check_size("max_concurrent_launches", max_concurrent_launches, most=MOST)
    check_size("spare_rows", spare_rows, least=0, most=MOST)
    check_product({"apps": apps, "(instances + spare_rows)": instances + spare_rows}, MOST)
    check_member("policy", policy, Policy)
    m = Machine("autoscaled_gang")
    m.sort(App, apps, ordered=True)
    m.sort(Instance, instances + spare_rows, symmetric=True)
    s = State(m, apps, size, instances, capacity, policy, retries, max_concurrent_launches, kuberay)
    m.attach(s)
    m.picture(partial(picture, size, capacity))
    actions.declare_queue(m, s)
    actions.declare_launches(m, s)
    actions.declare_drains(m, s)
    unasked = [actions.declare_loss(m, s)] if vanish else []
    properties.declare_queue_properties(m, s, unasked)
    properties.declare_instance_properties(m, s)
    declare_transitions(m, s.instance, kuberay=kuberay, retries=retries, vanish=vanish, again=apps > 1 or vanish)
    properties.declare_goals(m, s)
    m.main("no_partial_gang_runs", "instance_capacity", "instances_within_maximum")
    m.main("deadlock_free", "every_gang_can_finish", prove=False)
    by_size(lambda: _expect_no_start(m, size, instances * capacity))
    return m


def _expect_no_start(m: Machine, size: int, room: int) -> None:
    """The queue accepts a gang that is larger than all instances together. That gang waits for ever."""
    if size > room:
        m.known_violation("deadlock_free", "every_gang_can_finish", "waiting_applications_are_not_stuck")
