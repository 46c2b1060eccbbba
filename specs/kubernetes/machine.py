"""The full spec `kubernetes`, which combines design.py with its variations.

`specs.kubernetes.unequal_pods` is a machine of its own, because it has a state for each pod.
"""

from functools import partial

from model.language import Machine, Variation
from specs._support.bundling import bundled
from specs._support.parameters import check_each, check_size
from specs.kubernetes.current import current
from specs.kubernetes.design import design
from specs.kubernetes.faults import failed_bindings, late_losses
from specs.kubernetes.parameters import CheckedParameters, Cycle, Edition, Scoring, check_parameters, requests_of
from specs.kubernetes.picture import picture, picture_of_unequal_pods
from specs.kubernetes.settings import pod_by_pod, with_memory
from specs.kubernetes.unequal_pods import Pods, declare_unequal_pods


@bundled
def kubernetes(
    groups: int = 2,
    pods: int = 3,
    min_count: int = 2,
    nodes: int = 3,
    capacity: int = 1,
    failures: int = 1,
    misfits: int = 1,
    ranked: bool = True,
    late: bool = False,
    cycle: Cycle = Cycle.POD_GROUP,
    edition: Edition = Edition.CURRENT,
    memory: int = 0,
    needs: int | tuple[int, ...] = 1,
    requests: int | tuple[int, ...] = 0,
    scoring: Scoring = Scoring.LEAST_ALLOCATED,
) -> Machine:
    """Kubernetes' PodGroup scheduling cycle: queueing, gang placement, binding, preemption and status.

    ``groups`` gangs have ``pods`` pods each, of which ``min_count`` must be placed, on ``nodes`` nodes that hold
    ``capacity`` pods each. ``failures``: bindings that may fail. ``misfits``: pods whose schedulerName or priority
    differs from their group's. ``ranked``: each group has a higher priority than the earlier ones and may preempt them.
    ``late``: a group may lose pods during its own cycle, by a failed binding or an eviction. ``memory``: each node's
    units of a second resource, or 0 for none; a pod takes its group's ``needs`` (one number, or one per group).
    ``requests``: the units that each pod of a group takes, on the node that ``scoring`` prefers, or 0 for identical
    pods on any node. Raises ValueError for invalid sizes.
    """
    checked = check_parameters(
        groups, pods, min_count, nodes, capacity, failures, misfits, ranked, late, cycle, edition, memory, needs
    )
    if requests:
        return _unequal_pods(checked, requests, scoring)
    if scoring is not Scoring.LEAST_ALLOCATED:
        raise ValueError("scoring requires requests: identical pods may take any node")
    document = design(groups, pods, min_count, nodes, capacity, misfits, ranked)
    m = _with_settings(document, cycle, memory, checked.needs)
    m = _with_faults(m, failures, late, checked.has_permit)
    if checked.permit:
        m.expect("permit_times_out")
    full = Variation(m)
    full.base = document
    full.picture(partial(picture, checked))
    return full


def with_variations(
    document: Machine,
    groups: int,
    edition: Edition = Edition.DESIGN,
    cycle: Cycle = Cycle.POD_GROUP,
    memory: int = 0,
    needs: int | tuple[int, ...] = 1,
    failures: int = 0,
    late: bool = False,
) -> Machine:
    """Apply the variations that the parameters select. The defaults select none."""
    check_size("failures", failures, least=0)
    by_group: tuple[int, ...] = ()
    if memory or needs != 1:
        by_group = (needs,) * groups if isinstance(needs, int) else needs
        check_each("needs", by_group, groups, "group", most=memory or 1)
    m = _with_settings(document, cycle, memory, by_group)
    has_permit = edition is Edition.CURRENT and cycle is Cycle.POD_GROUP
    return _with_faults(m, failures, late, has_permit) if failures or late or has_permit else m


def _with_settings(m: Machine, cycle: Cycle, memory: int, needs: tuple[int, ...]) -> Machine:
    if cycle is Cycle.POD_BY_POD:
        m = pod_by_pod(m)
    return with_memory(m, memory, needs) if memory else m


def _with_faults(m: Machine, failures: int, late: bool, has_permit: bool) -> Machine:
    m = failed_bindings(m, failures)
    if late:
        m = late_losses(m)
    # The lemmas of stored certificates name this variable, so both names stay.
    return current(m, "waiting" if late else "waiting_at_permit") if has_permit else m


def _unequal_pods(checked: CheckedParameters, requests: int | tuple[int, ...], scoring: Scoring) -> Machine:
    m = Machine("kubernetes", doc="Kubernetes PodGroup scheduling, mid 2026")
    m.attach(pods := Pods(m, checked, requests_of(checked, requests), scoring))
    m.picture(partial(picture_of_unequal_pods, checked))
    declare_unequal_pods(m, pods)
    m.main("decision_is_atomic", "node_capacity", "deadlock_free", "every_group_can_finish")
    return m
