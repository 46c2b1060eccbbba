"""Faults injected into the Kubernetes reference, each with its expected error message."""

from collections.abc import Callable

import pytest

from reference.schedulers.kubernetes import Scheduler, algorithm, preemptor
from reference.schedulers.kubernetes.algorithm import Algorithm, Code
from reference.schedulers.kubernetes.cycle_endings import CycleEndings
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Edition as CodeEdition
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.queue import SchedulingQueue
from reference.schedulers.kubernetes.snapshot import Snapshot
from reference.schedulers.kubernetes.victims import Candidates
from specs._support.walking import Divergence

Fault = Callable[[pytest.MonkeyPatch], None]


def assert_is_found(fault: Fault, message: str, patch: pytest.MonkeyPatch, runs: Callable[[], object]) -> None:
    """Assert that ``runs`` fail with ``message`` once the fault is injected."""
    fault(patch)
    with pytest.raises(Divergence, match=message):
        runs()


def fault_name(value: object) -> str:
    """The id of a fault, and of its message none."""
    return "" if isinstance(value, str) else getattr(value, "__name__", str(value))


def binds_half_a_gang(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(algorithm, "placement_feasible", lambda least, remaining, scheduled: Code.SUCCESS)


def forgets_nothing_when_a_binding_fails(patch: pytest.MonkeyPatch) -> None:
    whole = Scheduler.bind_failed
    patch.setattr(Scheduler, "bind_failed", lambda self, name: (whole(self, name), self.queue.drop(name[:9]))[0])


def evicts_while_victims_leave(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(preemptor, "why_not_eligible", lambda registry, snapshot, root, options: None)
    patch.setattr(Candidates, "is_settled", lambda self, unit: True)


def backs_off_not_at_all(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(SchedulingQueue, "back_off", lambda self, entry: self.activate(entry, entry.shape))


def overfills_nodes(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(NodeInfo, "has_room", lambda self, spec: True)


def gate_is_open(patch: pytest.MonkeyPatch) -> None:
    start = Scheduler.__init__
    patch.setattr(
        Scheduler, "__init__", lambda self, options: start(self, Options(CodeEdition.DESIGN, backoff_initial=0))
    )


def condition_is_no_latch(patch: pytest.MonkeyPatch) -> None:
    set_condition = CycleEndings.set_condition

    def forgetful(self: CycleEndings, group: str, reason: object) -> None:
        self._conditions.pop(group, None)
        set_condition(self, group, reason)  # type: ignore[arg-type]

    patch.setattr(CycleEndings, "set_condition", forgetful)


FAULTS = [
    (binds_half_a_gang, "took fail_pod"),
    (forgets_nothing_when_a_binding_fails, "OUTSIDE in the scheduler but BACKOFF"),
    (evicts_while_victims_leave, "took post_filter"),
    (backs_off_not_at_all, "ACTIVE in the scheduler but BACKOFF"),
    (overfills_nodes, "took place_pod"),
    (gate_is_open, "took pre_enqueue"),
    (condition_is_no_latch, "UNSCHEDULABLE in the scheduler but SCHEDULED"),
]


# ---- of hierarchies


def one_is_enough(patch: pytest.MonkeyPatch) -> None:
    whole = algorithm.placement_feasible
    patch.setattr(algorithm, "placement_feasible", lambda least, remaining, scheduled: whole(1, remaining, scheduled))


def the_first_domain_wins(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(Algorithm, "_score", lambda self, group, candidates: None)


def scheduled_pods_fix_nothing(patch: pytest.MonkeyPatch) -> None:
    patch.setattr(Snapshot, "scheduled_of", lambda self, group: {})


FAULTS_OF_HIERARCHIES = [
    (one_is_enough, "does not enable"),
    (the_first_domain_wins, "does not enable (place_child|decide_success)"),
    (scheduled_pods_fix_nothing, "does not enable"),
]
