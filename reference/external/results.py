"""Converts what a user's scheduling policy returns to a `Placement`.

A policy may answer in three forms:

    {("train", "worker", "node-1"): 2}          counts of pods by gang, task group and node: `from_counts`
    Placement(...) or ScheduleResult(...)       our own records, which can also evict and move pods
    {"placements": [{"application": ...}]}      the JSON that a program prints: `from_json`

Only the shape is checked here. A wrong one raises BadOutput, whose message tells the author what was expected. Whether
the pods fit, and even whether the names exist, is the validator's decision. So nothing here may fail on an unknown
name.
"""

import codecs
import operator
import reprlib
from collections import Counter
from collections.abc import Iterable, Mapping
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
_LIKENESS: Final = 0.8
"""From this ratio of `difflib` on, an unknown key is taken for a typing error, as ``eviction`` is."""
_SHOWN_BYTES: Final = 60
"""So much of a bad output identifies it, and leaves room for the rest of the message."""

type _Slot = tuple[str, str, str]
"""The names of a gang, one of its task groups, and a node."""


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
        counts: Counter[_Slot] = Counter()
        for key, count in returned.items():
            counts[_slot(key)] += _count(key, count)
        return ScheduleResult(policy, from_counts(cluster, counts))
    hint = " (is `return` missing?)" if returned is None else ""
    raise BadOutput(f"returned {reprlib.repr(returned)}, expected {_COUNTS} or a Placement{hint}")


def _slot(key: object) -> _Slot:
    """Each part of a key may be a name, or the object that has the name."""
    if isinstance(key, tuple) and len(key) == 3:
        gang, group, node = (part.name if isinstance(part, Application | TaskGroup | Node) else part for part in key)
        if isinstance(gang, str) and isinstance(group, str) and isinstance(node, str):
            return gang, group, node
    raise BadOutput(f"returned the key {reprlib.repr(key)}, expected three names: (gang, task_group, node)")


def _count(key: object, count: Any) -> int:
    """Accept any kind of integer, such as NumPy's, but no Boolean and no float."""
    if isinstance(count, bool) or not hasattr(count, "__index__") or operator.index(count) < 0:
        raise BadOutput(f"returned the count {reprlib.repr(count)} for {key!r}, expected an integer of at least 0")
    return operator.index(count)


def _checked(placement: Placement) -> Placement:
    """Return ``placement`` with fields of the declared types. A dataclass does not check those itself."""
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
    """The fields of a `Placement` whose types are checked."""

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
    """Convert what msgspec does not know: a subclass of `str` such as `Reason`, a mapping, or NumPy's integers."""
    if isinstance(value, str):
        return str.__str__(value)
    return dict(value) if isinstance(value, Mapping) else operator.index(value)


def from_counts(cluster: Cluster, counts: Mapping[_Slot, int]) -> Placement:
    """Return the placement that admits each gang with a pod in ``counts``, and has a reason for each other gang."""
    assignments = tuple(
        Assignment(gang, group, node, count) for (gang, group, node), count in sorted(counts.items()) if count
    )
    placed = {assignment.application for assignment in assignments}
    running = {pod.application for pod in cluster.running}
    admitted = {
        gang.name: gang
        for gang in cluster.applications
        if gang.name in placed or (gang.name in running and _needs_no_pod(gang))
    }
    waiting = sorted((gang for gang in cluster.applications if gang.name not in admitted), key=lambda gang: gang.name)
    if not waiting:
        return Placement(assignments, tuple(sorted(admitted)))

    # Counts give no reasons. So blame a queue's limit where that explains the wait, and otherwise the policy.
    quotas = _quotas_after(cluster, admitted, assignments)
    unplaced = Reason("the policy did not place it")
    pending = {}
    for gang in waiting:
        # The minimum of a composite gang is less than the sum of its groups, which `why_not` would charge.
        by_queue = None if gang.composites else quotas.why_not(gang)
        pending[gang.name] = by_queue or unplaced
    return Placement(assignments, tuple(sorted(admitted)), pending)


def _needs_no_pod(gang: Application) -> bool:
    """Whether the validator takes the gang to be whole without any new pod."""
    violations = whole_gang(gang, Counter())
    return not any(violations)


def _quotas_after(cluster: Cluster, admitted: Mapping[str, Application], assignments: Iterable[Assignment]) -> Quotas:
    quotas = Quotas(cluster)
    requests = {(gang.name, group.name): group.pod_resource for gang in admitted.values() for group in gang.task_groups}
    for gang in admitted.values():
        quotas.count(gang)
    for assignment in assignments:
        if request := requests.get((assignment.application, assignment.task_group)):
            quotas.charge(admitted[assignment.application].queue, request * assignment.count)
    return quotas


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
    answer = _decoded(output)
    counts: Counter[_Slot] = Counter()
    for assignment in answer.placements or ():
        slot = (assignment.application, assignment.task_group, assignment.node)
        counts[slot] += _count(slot, assignment.count)
    placement = from_counts(cluster, counts)

    reasons = {pending.gang: Reason(pending.reason) for pending in answer.pending or () if pending.reason.strip()}
    contradictory = reasons.keys() & set(placement.admitted)
    if contradictory:
        raise BadOutput(f"printed both placements and a pending reason for {min(contradictory)!r}")
    return replace(
        placement,
        pending=dict(sorted({**placement.pending, **reasons}.items())),
        evictions=tuple(answer.evictions or ()),
        moves=tuple(answer.moves or ()),
        partial=tuple(answer.partial or ()),
        flavors=tuple(answer.flavors or ()),
        released=tuple(answer.released or ()),
    )


def _decoded(output: bytes) -> _Output:
    if not output.strip():
        raise BadOutput(f"printed nothing, expected {_JSON}")
    document = output.removeprefix(codecs.BOM_UTF8)
    try:
        answer = msgspec.json.decode(document, type=_Output)
    except msgspec.ValidationError as error:
        raise BadOutput(f"printed JSON that is not a placement: {error}; expected {_JSON}") from None
    except (ValueError, RecursionError, msgspec.DecodeError) as error:
        start = output[:_SHOWN_BYTES].decode(errors="replace")
        raise BadOutput(f"printed {start!r}: {error}; write logs to standard error") from None

    # Other keys are allowed, so that the output of `schedule --json` is accepted. But a misspelt one would be lost.
    for key in msgspec.json.decode(document, type=dict[str, msgspec.Raw]):
        meant = get_close_matches(key, _Output.__struct_fields__, n=1, cutoff=_LIKENESS)
        if meant and meant != [key]:
            raise BadOutput(f"printed the unknown key {key!r}; did you mean {meant[0]!r}?")
    return answer
