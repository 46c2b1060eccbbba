"""The kinds of doubt that make a verdict UNKNOWN.

A doubt is a sentence that names gangs and nodes, so two doubts of one kind rarely have the same text::

    ml/a has a pod on node-1, whose taint node.kubernetes.io/unreachable may evict it
    ml/b has a pod on node-7, whose taint node.kubernetes.io/not-ready may evict it

Every doubt is a `Diagnostic`, here with the code LOST_NODE. An answer that counts doubts groups them by `kind_of`.
"""

import enum
from collections.abc import Hashable

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat


class DoubtCode(enum.StrEnum):
    """Why the runs of the model do not decide a question. A search that stops early has a `StopReason` instead."""

    CAVEAT = enum.auto()
    """Something is not modelled. The details ``subject``, ``effects`` and ``gang`` are those of the caveat."""
    UNSUPPORTED_GANG = enum.auto()
    UNCERTAIN_END = enum.auto()
    """A gang starts only after work that may never end."""
    SOFT_TIMEOUT = enum.auto()
    SEPARATE_JOBS = enum.auto()
    ON_HOLD = enum.auto()
    """The scheduler does not consider a gang yet, or not all of its pods."""
    BEHIND_HOLD = enum.auto()
    """A gang waits for another one that is on hold."""
    MISSING_EXECUTORS = enum.auto()
    AFFINITY = enum.auto()
    LOST_NODE = enum.auto()
    NEW_NODES = enum.auto()
    """An autoscaler may add nodes."""
    MISSING_OBJECT = enum.auto()
    """The cluster may have an object that the input lacks."""
    CONTRADICTION = enum.auto()
    """The cluster has left a gang pending that starts in the model."""
    VGPU = enum.auto()
    BEHIND_UNSURE = enum.auto()
    """A gang may wait for another one that is in doubt."""
    RAY_DEMAND = enum.auto()
    """The export of a Ray cluster does not decide what becomes of some demand."""
    TOO_MANY_ORDERS = enum.auto()
    """The question holds in every order of events that was tried, but those were not all."""
    FUTURE_GANGS = enum.auto()
    """Nothing proves or refutes that a verdict still holds when more gangs arrive."""
    NOT_PROVED = enum.auto()
    """There was no gang to judge, or only random workloads were tried."""


def doubt_from(caveat: Caveat, text: str = "") -> Diagnostic:
    """Return the doubt that a caveat raises. It has the text of the caveat, unless another is given."""
    return Diagnostic(
        DoubtCode.CAVEAT, text or caveat.text, subject=caveat.subject, effects=caveat.effects, gang=caveat.gang
    )


def kind_of(doubt: Diagnostic) -> Hashable:
    """Return what the doubts of one kind have in common."""
    return doubt.code, doubt.details.get("subject"), doubt.details.get("effects")
