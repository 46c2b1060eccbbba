"""Nodes, and which pods may run on them: labels, taints, selectors and required node affinity.

A pod's side of these rules is one `Constraints` value, which equal pods share, so that a scheduler can match it once
for each node. For example, a pod with the nodeSelector ``pool=gpu`` and no toleration is not admitted by a node with
that label and the taint ``nvidia.com/gpu:NoSchedule``. `Node.why_not` says so in words.

A `Node` also has its capacity, and knows how much of it is left for the *pods of the queues*, which are those that the
modelled scheduler manages. Other pods, such as those of another scheduler, only occupy room.

The rules are those of the Kubernetes scheduler's NodeResourcesFit, TaintToleration and NodeAffinity filters
(documentation: "Assigning Pods to Nodes", "Taints and Tolerations").
"""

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

    _repr_pretty_ = print_without_defaults  # for notebooks

    def tolerates(self, taint: Taint) -> bool:
        """Whether one of the tolerations matches ``taint``."""
        return any(toleration.tolerates(taint) for toleration in self.tolerations)

    def has_term_that_matches(self, labels: Mapping[str, str]) -> bool:
        """Whether a node with ``labels`` meets one of the ``affinity_terms``. An empty term matches no node."""
        return any(term and all(requirement.matches(labels) for requirement in term) for term in self.affinity_terms)

    def __hash__(self) -> int:
        """Compute the hash of the nested tuples only once. The class is frozen, so it is stored past that guard."""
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
"""What messages call the affinity that the user wrote, as opposed to one that a reader has derived."""


class _Rule(enum.Enum):
    """The rules that can keep a pod off a node, in the order in which they are checked."""

    CORDON = enum.auto()
    NODE_SELECTOR = enum.auto()
    AFFINITY = enum.auto()
    TAINT = enum.auto()


class _Available:
    """A slot that caches `Node.available`. It is no field, so it is neither compared nor stored."""

    __slots__ = ("_available",)
    _available: Resources


@dataclass(frozen=True, slots=True)
class Node(_Available):
    """A node. ``capacity`` is its ``status.allocatable``, and ``occupied`` the request of pods outside the queues.

    A node that is not ``schedulable`` is cordoned.
    """

    name: str
    capacity: Resources
    labels: Mapping[str, str] = field(default_factory=dict)
    taints: tuple[Taint, ...] = ()
    schedulable: bool = True
    occupied: Resources = NOTHING
    node_type: str = ""
    """The ``NodeType`` that an autoscaler has launched it from, if any."""
    devices: tuple[str, ...] = ()
    """The resources that are allocated by device, such as GPUs that pods share.

    A request below ``DEVICE`` must fit on one device, and a larger one takes whole devices. The input does not say
    which device a running pod has, so any arrangement in which they all fit counts.
    """

    _repr_pretty_ = print_without_defaults  # for notebooks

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
        return self._in_words(self._obstacle(constraints), constraints)

    def why_not_selected(self, constraints: Constraints) -> str | None:
        """Like ``why_not``, but check only nodeSelector and required node affinity."""
        return self._in_words(self._obstacle(constraints, ignores_taints=True), constraints)

    def admits(self, constraints: Constraints) -> bool:
        """Return whether the constraints allow this node. Resources are not checked."""
        return self._obstacle(constraints) is None

    def can_hold(self, request: Resources, constraints: Constraints) -> bool:
        """Return whether a pod would fit this node if the node were empty."""
        return self.admits(constraints) and self.counted(request).fits_in(self.capacity)

    def _obstacle(self, constraints: Constraints, ignores_taints: bool = False) -> _Rule | None:
        """Return the first rule that excludes the pod, or None if it may run here.

        ``ignores_taints`` skips the cordon too. The rule is not put into words here, because most callers need no text.
        """
        if not (ignores_taints or self.schedulable or constraints.tolerates(CORDON)):
            return _Rule.CORDON
        for key, value in constraints.node_selector:
            if self.labels.get(key) != value:
                return _Rule.NODE_SELECTOR
        if constraints.affinity_terms and not constraints.has_term_that_matches(self.labels):
            return _Rule.AFFINITY
        if self.taints and not ignores_taints and self._untolerated_taint(constraints):
            return _Rule.TAINT
        return None

    def _untolerated_taint(self, constraints: Constraints) -> Taint | None:
        for taint in self.taints:
            if taint.effect is not TaintEffect.PREFER_NO_SCHEDULE and not constraints.tolerates(taint):
                return taint
        return None

    def _in_words(self, rule: _Rule | None, constraints: Constraints) -> str | None:
        """Say how the constraints break the rule that `_obstacle` has found."""
        if rule is None:
            return None
        if rule is _Rule.CORDON:
            return "node is cordoned"
        if rule is _Rule.NODE_SELECTOR:
            key, value = next((key, value) for key, value in constraints.node_selector if self.labels.get(key) != value)
            if key == ASSIGNED_NODE:
                return f"not the node that Kueue assigned ({value})"
            return f"nodeSelector {key}={value} does not match"
        if rule is _Rule.AFFINITY:
            return f"{self.unmet_affinity(constraints)} does not match"
        taint = self._untolerated_taint(constraints)
        assert taint is not None
        return f"taint {taint_text(taint)} is not tolerated"

    def unmet_affinity(self, constraints: Constraints) -> str:
        """Name the rule to blame, for constraints whose affinity terms exclude this node.

        A requirement with an ``origin`` was not written by the user, but derived from something else, such as a volume
        claim. If some term fails only in those, the user's own affinity is met, and the first origin is to blame.
        """
        for term in constraints.affinity_terms:
            origins = [requirement.origin for requirement in term if not requirement.matches(self.labels)]
            if origins and all(origins):
                return origins[0]
        return OWN_AFFINITY
