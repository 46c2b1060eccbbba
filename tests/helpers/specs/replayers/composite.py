"""Replays the runs of the composite spec on the reference scheduler."""

from collections.abc import Hashable, Mapping, Sequence
from typing import ClassVar

from model.language import Machine
from specs._support.walking import Call
from tests.helpers.specs.replayers.composite_binding import Subject
from tests.helpers.specs.replayers.kubernetes import CycleReplayer, Rerun


class CompositeReplayer(CycleReplayer[Subject]):
    """The scheduler does not report a failed intermediate composite. Its next placement reveals it."""

    excuses: ClassVar[Mapping[str, str]] = {
        "by_name": "the spec breaks ties between blocks or racks arbitrarily; the scheduler takes the first by name",
        "gate_at_once": "PreEnqueue is a step of the spec; the scheduler queues an eligible root at once",
    }
    steps: ClassVar[frozenset[str]] = frozenset(
        ("try_block", "place_child", "fail_child", "revert_group", "revert_block", "accept_block")
    )
    ends: ClassVar[frozenset[str]] = frozenset(("decide_success", "decide_unschedulable"))
    free: ClassVar[Mapping[str, str]] = dict.fromkeys(("try_block", "place_child", "decide_success"), "by_name")
    hidden: ClassVar[frozenset[str]] = frozenset(("outcome", "judged", "proposed"))

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine, Subject(machine), {"queue": ("reach_quorum", ())})

    def told(self, cycle: tuple[Call, ...], calls: Sequence[Call]) -> tuple[Call, ...]:
        """Omit rollbacks of composites."""
        return tuple(call for call in cycle if call[0] != "revert_group")

    def key(self, subject: Rerun[Subject]) -> Hashable:
        """A child's pods are interchangeable, and there is one root."""
        return subject.is_late


__all__ = ["CompositeReplayer"]
