"""Nodes, and which pods may run on them: labels, taints, selectors and required node affinity.

A pod's side of these rules is one `Constraints` value, which equal pods share, so that a scheduler can match it once
for each node. For example, a pod with the nodeSelector ``pool=gpu`` and no toleration is not admitted by a node with
that label and the taint ``nvidia.com/gpu:NoSchedule``. `Node.why_not` says so in words.

A `Node` also has its capacity, and knows how much of it is left for the *pods of the queues*, which are those that the
modelled scheduler manages. Other pods, such as those of another scheduler, only occupy room.

The rules are those of the Kubernetes scheduler's NodeResourcesFit, TaintToleration and NodeAffinity filters
(documentation: "Assigning Pods to Nodes", "Taints and Tolerations").
"""

from __future__ import annotations

import enum
import functools
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from reference.cluster.printing import print_without_defaults
from reference.cluster.resources import NOTHING, PODS, Resources

_INTEGER: Final = re.compile(r"[+-]?0*[0-9]{1,19}", re.ASCII)
DEVICE: Final = 1000
"""The amount that is one whole device, such as a GPU. Devices are counted in thousandths."""


NODE_LOSS: Final = ("node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")
"""The keys of the taints of a node whose kubelet does not work."""


class TaintEffect(enum.Enum):
    """The effect of a taint on a pod that does not tolerate it. PreferNoSchedule never excludes a node."""

    NO_SCHEDULE = "NoSchedule"
    PREFER_NO_SCHEDULE = "PreferNoSchedule"
    NO_EXECUTE = "NoExecute"

    __hash__ = object.__hash__  # Enum's hash is slow Python code, and constraints are hashed often


@dataclass(frozen=True, slots=True)
class Taint:
    """A taint, ``key=value:effect``."""

    key: str
    value: str
    effect: TaintEffect


def taint_text(taint: Taint) -> str:
    """Format a taint as ``key=value:effect``, like ``kubectl``."""
    return f"{taint.key}={taint.value}:{taint.effect.value}" if taint.value else f"{taint.key}:{taint.effect.value}"


@dataclass(frozen=True, slots=True)
class Toleration:
    """A toleration. An empty ``key`` with ``exists`` matches every key, and ``effect=None`` every effect."""

    key: str
    exists: bool
    value: str = ""
    effect: TaintEffect | None = None

    def tolerates(self, taint: Taint) -> bool:
        """Whether this toleration matches ``taint``."""
        if self.effect is not None and self.effect is not taint.effect:
            return False
        if self.key == "":
            return self.exists
        return self.key == taint.key and (self.exists or self.value == taint.value)


class Operator(enum.Enum):
    """Operators of a node selector requirement."""

    IN = "In"
    NOT_IN = "NotIn"
    EXISTS = "Exists"
    DOES_NOT_EXIST = "DoesNotExist"
    GT = "Gt"
    LT = "Lt"


def _is_integer(text: str) -> bool:
    """Return whether Go's ParseInt accepts the text. Python's int() also accepts ``1_000``."""
    return bool(_INTEGER.fullmatch(text)) and -(2**63) <= int(text) < 2**63


@dataclass(frozen=True, slots=True)
class Requirement:
    """One entry of ``matchExpressions``. NotIn matches an absent label. Gt and Lt match only integers."""

    key: str
    operator: Operator
    values: tuple[str, ...] = ()
    origin: str = field(default="", kw_only=True)
    """Empty if the user has written it as node affinity. Otherwise it names the rule from which it was derived.

    For example, a volume or a device selector that limits a pod to some nodes becomes a requirement.
    """

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Whether a node with ``labels`` satisfies the requirement."""
        present = self.key in labels
        match self.operator:
            case Operator.EXISTS:
                return present
            case Operator.DOES_NOT_EXIST:
                return not present
            case Operator.IN:
                return present and labels[self.key] in self.values
            case Operator.NOT_IN:
                return not present or labels[self.key] not in self.values
            case Operator.GT | Operator.LT:
                # These need exactly one value, and both it and the node's label must be integers.
                texts = [labels.get(self.key, ""), *self.values]
                if len(texts) != 2 or not all(map(_is_integer, texts)):
                    return False
                have, want = map(int, texts)
                return have > want if self.operator is Operator.GT else have < want


class _Hashed:
    """A slot for a cached hash. It is no field, so it is neither compared nor stored."""

    __slots__ = ("_hash",)
    _hash: int


@dataclass(frozen=True, slots=True)
class Constraints(_Hashed):
    """A pod's nodeSelector, tolerations and node affinity.

    If there are ``affinity_terms``, a node must meet all requirements of at least one.
    """

    node_selector: tuple[tuple[str, str], ...] = ()
    tolerations: tuple[Toleration, ...] = ()
    affinity_terms: tuple[tuple[Requirement, ...], ...] = ()
    preferred_terms: tuple[tuple[int, tuple[Requirement, ...]], ...] = ()
    """Preferred node affinity, as weight and requirements."""

    _repr_pretty_ = print_without_defaults

    def __hash__(self) -> int:
        try:
            return self._hash
        except AttributeError:
            value = hash((self.node_selector, self.tolerations, self.affinity_terms, self.preferred_terms))
            object.__setattr__(self, "_hash", value)
            return value


@functools.lru_cache(maxsize=1024)
def interned(constraints: Constraints) -> Constraints:
    """Return the first equal value that the cache still has, so that equal constraints are one object.

    Dictionaries are keyed by constraints, and identical keys are found faster than equal ones.
    """
    return constraints


ASSIGNED_NODE: Final = "gangproof.dev/host"
"""A label of our own, by which a pod's nodeSelector names the node that Kueue has assigned to it.

The hostname label cannot serve: a node may lack it, and a spread or an affinity would notice if we added it.
"""
ANYWHERE = interned(Constraints())
CORDON: Final = Taint("node.kubernetes.io/unschedulable", "", TaintEffect.NO_SCHEDULE)
"""A pod that tolerates this taint may run on a cordoned node."""
OWN_AFFINITY: Final = "required node affinity"
_Obstacle = str | tuple[str, str] | Constraints | Taint | None
"""What keeps a pod off a node, or None if nothing does.

It is the sentence for a cordoned node, the key and value of a nodeSelector that the node lacks, the constraints whose
affinity terms all fail, or a taint that is not tolerated.
"""


class _Available:
    """A slot that caches `Node.available`. It is no field, so it is neither compared nor stored."""

    __slots__ = ("_available",)
    _available: Resources


@dataclass(frozen=True, slots=True)
class Node(_Available):
    """A node. ``capacity`` is its ``status.allocatable``, and ``occupied`` the request of pods outside the queues.

    ``node_type`` names the ``NodeType`` that it was launched from, if any. ``devices`` are the resources that are
    allocated by device: a request below 1000 must fit on one device, and a larger one takes whole devices. The device
    of a running pod is unknown, so any feasible arrangement counts.
    """

    name: str
    capacity: Resources
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: tuple[Taint, ...] = ()
    schedulable: bool = True
    occupied: Resources = NOTHING
    node_type: str = ""
    devices: tuple[str, ...] = ()

    _repr_pretty_ = print_without_defaults

    def counted(self, amounts: Resources) -> Resources:
        """Return the part of ``amounts`` that counts against this node.

        A resource that a node does not list is unavailable, except ``pods``: traces and hand-written clusters often
        omit it, and it is then unlimited. ``available`` and ``Cluster.free`` already apply this rule.
        """
        if PODS in self.capacity or PODS not in amounts:
            return amounts
        return amounts.without_pods()

    @property
    def available(self) -> Resources:
        """The capacity that is left for the pods of the queues."""
        if not hasattr(self, "_available"):
            object.__setattr__(self, "_available", self.capacity - self.counted(self.occupied))
        return self._available

    def why_not(self, constraints: Constraints) -> str | None:
        """Return the first rule that excludes this node for a pod, if any. Resources are not checked."""
        return self._in_words(self._obstacle(constraints))

    def why_not_selected(self, constraints: Constraints) -> str | None:
        """Like ``why_not``, but check only nodeSelector and required node affinity."""
        return self._in_words(self._obstacle(constraints, ignores_taints=True))

    def admits(self, constraints: Constraints) -> bool:
        """Return whether the constraints allow this node. Resources are not checked."""
        return self._obstacle(constraints) is None

    def can_hold(self, request: Resources, constraints: Constraints) -> bool:
        """Return whether a pod would fit this node if the node were empty."""
        return self.admits(constraints) and self.counted(request).fits_in(self.capacity)

    def _obstacle(self, constraints: Constraints, ignores_taints: bool = False) -> _Obstacle:
        """Return the first rule that excludes the pod: the cordon, its nodeSelector, its node affinity, or a taint.

        ``ignores_taints`` skips the cordon too. The rule is not put into words here, because most callers need no text.
        """
        if not (
            self.schedulable
            or ignores_taints
            or any(toleration.tolerates(CORDON) for toleration in constraints.tolerations)
        ):
            return "node is cordoned"
        for label in constraints.node_selector:
            if self.labels.get(label[0]) != label[1]:
                return label
        terms = constraints.affinity_terms
        # an empty term matches no node (Kubernetes: "empty or null term matches no objects")
        if terms and not any(term and all(requirement.matches(self.labels) for requirement in term) for term in terms):
            return constraints
        if ignores_taints:
            return None
        for taint in self.taints:
            if taint.effect is TaintEffect.PREFER_NO_SCHEDULE:
                continue
            if not any(toleration.tolerates(taint) for toleration in constraints.tolerations):
                return taint
        return None

    def _in_words(self, obstacle: _Obstacle) -> str | None:
        if isinstance(obstacle, Constraints):
            return f"{self.unmet_affinity(obstacle)} does not match"
        if isinstance(obstacle, tuple):
            key, value = obstacle
            if key == ASSIGNED_NODE:
                return f"not the node that Kueue assigned ({value})"
            return f"nodeSelector {key}={value} does not match"
        return f"taint {taint_text(obstacle)} is not tolerated" if isinstance(obstacle, Taint) else obstacle

    def unmet_affinity(self, constraints: Constraints) -> str:
        """Name the rule to blame, for constraints whose affinity terms exclude this node.

        If some term fails only in derived requirements, the affinity that the user wrote is met. The answer is then the
        ``origin`` of the first of them, such as a volume claim. Otherwise it is the pod's own affinity.
        """
        for term in constraints.affinity_terms:
            origins = [requirement.origin for requirement in term if not requirement.matches(self.labels)]
            if origins and all(origins):
                return origins[0]
        return OWN_AFFINITY
