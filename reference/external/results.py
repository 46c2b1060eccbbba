"""Converts what a policy returns to a ``Placement``. Whether that is valid is the validator's decision."""

from __future__ import annotations

import operator
import reprlib
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from difflib import get_close_matches
from typing import Any, Final

import msgspec

from reference.cluster import (
    Application,
    Assignment,
    Cluster,
    Eviction,
    Move,
    Node,
    Placement,
    Reason,
    TaskGroup,
)
from reference.cluster.placement import FlavorAssignment
from reference.framework.quotas import Quotas
from reference.schedulers.result import ScheduleResult
from reference.validate.gangs import whole_gang

_COUNTS: Final = "{(gang, task_group, node): count}"
_JSON: Final = '{"placements": [{"application": ..., "task_group": ..., "node": ..., "count": ...}]}'


class BadOutput(Exception):
    """The output of a policy is not a placement. The message continues a sentence about the policy."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status
        """If a program has exited without an answer, its exit status, which is negative for a signal."""


def to_result(policy: str, cluster: Cluster, returned: object) -> ScheduleResult:
    """Convert a mapping of counts, a ``Placement`` or a ``ScheduleResult``, in any order. Raises BadOutput."""
    if isinstance(returned, ScheduleResult):
        return replace(returned, placement=to_result(policy, cluster, returned.placement).placement)
    if isinstance(returned, Placement):
        return ScheduleResult(policy, _checked(returned))
    if isinstance(returned, Mapping):
        counts: Counter[tuple[str, str, str]] = Counter()
        for key, count in returned.items():
            counts[_cell(key)] += _count(key, count)
        return ScheduleResult(policy, from_counts(cluster, counts))
    hint = " (is `return` missing?)" if returned is None else ""
    raise BadOutput(f"returned {reprlib.repr(returned)}, expected {_COUNTS} or a Placement{hint}")


def _cell(key: object) -> tuple[str, str, str]:
    if isinstance(key, tuple) and len(key) == 3:
        gang, group, node = (each.name if isinstance(each, Application | TaskGroup | Node) else each for each in key)
        if isinstance(gang, str) and isinstance(group, str) and isinstance(node, str):
            return gang, group, node
    raise BadOutput(f"returned the key {reprlib.repr(key)}, expected three names: (gang, task_group, node)")


def _count(key: object, count: Any) -> int:
    if isinstance(count, bool) or not hasattr(count, "__index__") or operator.index(count) < 0:
        raise BadOutput(f"returned the count {reprlib.repr(count)} for {key!r}, expected an integer of at least 0")
    return operator.index(count)


def _checked(placement: Placement) -> Placement:
    try:
        checked = msgspec.convert(_fields(placement), _Fields, from_attributes=True)
    except (msgspec.ValidationError, TypeError, ValueError) as error:
        raise BadOutput(f"returned a malformed Placement: {error}") from None
    return replace(
        placement,
        assignments=checked.assignments,
        admitted=checked.admitted,
        pending=dict(placement.pending),
        moves=checked.moves,
        evictions=checked.evictions,
        partial=checked.partial,
    )


class _Fields(msgspec.Struct):
    assignments: tuple[Assignment, ...]
    admitted: tuple[str, ...]
    pending: dict[str, str]
    moves: tuple[Move, ...]
    evictions: tuple[Eviction, ...]
    partial: tuple[Assignment, ...]


def _fields(placement: Placement) -> object:
    """Return plain values, because msgspec does not look inside an object that already has the right class."""
    return msgspec.to_builtins({name: getattr(placement, name) for name in _Fields.__struct_fields__}, enc_hook=_plain)


def _plain(value: Any) -> object:
    if isinstance(value, str):
        return str.__str__(value)
    return dict(value) if isinstance(value, Mapping) else operator.index(value)


def from_counts(cluster: Cluster, counts: Mapping[tuple[str, str, str], int]) -> Placement:
    """Return the placement that admits each gang with a pod in ``counts``."""
    assignments = tuple(Assignment(*cell, count) for cell, count in sorted(counts.items()) if count)
    placed, running = {each.application for each in assignments}, {pod.application for pod in cluster.running}
    admitted = {
        app.name: app
        for app in cluster.applications
        if app.name in placed or (app.name in running and not any(whole_gang(app, Counter())))
    }
    waiting = sorted((app for app in cluster.applications if app.name not in admitted), key=lambda app: app.name)
    if not waiting:
        return Placement(assignments, tuple(sorted(admitted)))
    quotas = Quotas(cluster)
    requests = {(app.name, group.name): group.pod_resource for app in admitted.values() for group in app.task_groups}
    for app in admitted.values():
        quotas.count(app)
    for each in assignments:
        if request := requests.get((each.application, each.task_group)):
            quotas.charge(admitted[each.application].queue, request * each.count)
    # The minimum of a composite gang is less than the sum of its groups.
    reasons = {app.name: None if app.composites else quotas.why_not(app) for app in waiting}
    unplaced = Reason("the policy did not place it")
    pending = {name: reason or unplaced for name, reason in reasons.items()}
    return Placement(assignments, tuple(sorted(admitted)), pending)


class _Pending(msgspec.Struct):
    gang: str
    reason: str


class _Output(msgspec.Struct):
    """The keys are those of ``schedule --json``. Go writes an empty slice as null."""

    placements: list[Assignment] | None
    pending: list[_Pending] | None = None
    evictions: list[Eviction] | None = None
    moves: list[Move] | None = None
    partial: list[Assignment] | None = None
    flavors: list[FlavorAssignment] | None = None
    released: list[str] | None = None


def from_json(cluster: Cluster, output: bytes) -> Placement:
    """Read the standard output of a program. Raises BadOutput."""
    if not output.strip():
        raise BadOutput(f"printed nothing, expected {_JSON}")
    try:
        read = msgspec.json.decode(output.removeprefix(b"\xef\xbb\xbf"), type=_Output)
    except msgspec.ValidationError as error:
        raise BadOutput(f"printed JSON that is not a placement: {error}; expected {_JSON}") from None
    except (ValueError, RecursionError, msgspec.DecodeError) as error:
        start = output[:60].decode(errors="replace")
        raise BadOutput(f"printed {start!r}: {error}; write logs to standard error") from None
    for key in msgspec.json.decode(output.removeprefix(b"\xef\xbb\xbf"), type=dict[str, msgspec.Raw]):
        meant = get_close_matches(key, _Output.__struct_fields__, 1, 0.8)
        if meant and meant != [key]:  # other keys are allowed, so that the output of `schedule --json` is accepted
            raise BadOutput(f"printed the unknown key {key!r}; did you mean {meant[0]!r}?")
    counts: Counter[tuple[str, str, str]] = Counter()
    for each in read.placements or ():
        cell = (each.application, each.task_group, each.node)
        counts[cell] += _count(cell, each.count)
    placement = from_counts(cluster, counts)
    reasons = {each.gang: Reason(each.reason) for each in read.pending or () if each.reason.strip()}
    if both := sorted(reasons.keys() & set(placement.admitted)):
        raise BadOutput(f"printed both placements and a pending reason for {both[0]!r}")
    return replace(
        placement,
        pending=dict(sorted({**placement.pending, **reasons}.items())),
        evictions=tuple(read.evictions or ()),
        moves=tuple(read.moves or ()),
        partial=tuple(read.partial or ()),
        flavors=tuple(read.flavors or ()),
        released=tuple(read.released or ()),
    )
