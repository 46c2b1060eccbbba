"""The pools from which a node autoscaler may add nodes, and which pods such a node may take.

Karpenter's rules are those of its ``Requirements.Compatible``, ``NodeClaim.CanAdd`` and ``filterByRemainingResources``.
"""

import re
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from reference.cluster.gang import TaskGroup
from reference.cluster.node import Constraints, Operator, Requirement, Taint, TaintEffect
from reference.cluster.resources import NOTHING, Resources, total

NODES: Final = "nodes"
"""In limits, the number of nodes."""
_PROVIDED: Final = re.compile(
    r"(beta\.|topology\.|failure-domain\.beta\.|node\.)?kubernetes\.io/.*|karpenter\.(sh|k8s\.\w+)/.*"
    r"|([\w.-]+\.)?(k8s\.aws|aws\.com|amazonaws\.com|azure\.com|gke\.io|google\.com)/.*"
)
"""The labels that the cloud provider sets, so that a pod can ask for them although no pool lists them."""
_FROM_DRIVERS: Final = ("attachable-volumes-csi-", "deviceclass.resource.kubernetes.io/")
"""The drivers of a new node publish these later, so its size does not list them."""
_UNIQUE: Final = ("kubernetes.io/hostname", "gangproof.dev/node-name")
_UNNAMED: Final = "new"


@dataclass(frozen=True, slots=True)
class NodePool:
    """Nodes that ``autoscaler`` may add. No scheduler uses them. If they may help a gang, its answer is UNKNOWN.

    What the input does not show is left open, so a pool with only its names may add any node.
    """

    autoscaler: str
    kind: str = ""
    """NodePool, NodeClaim or node group. Empty if the input shows only that there is an autoscaler."""
    name: str = ""
    requirements: tuple[Requirement, ...] | None = None
    """What the labels of a new node meet. It has no other labels but the cloud provider's. None if unknown."""
    provider: str = ""
    """Another domain of labels that the cloud provider sets."""
    taints: tuple[Taint, ...] = ()
    size: Resources | None = None
    """The most that a new node offers, if known."""
    lacks: tuple[str, ...] = ()
    """The resources that no new node has."""
    limits: Resources = NOTHING
    used: Resources = NOTHING
    """What counts against ``limits``."""
    members: Mapping[str, Resources] = field(default_factory=dict)
    """Its nodes, each with the part of ``used`` that becomes free if the autoscaler replaces it."""
    is_launching: bool = False
    """Whether the nodes come without any pod asking for them."""
    is_stopped: bool = False
    remark: str = ""
    """Its state, if that is unusual. It continues a sentence that starts with ``title``."""

    @property
    def title(self) -> str:
        """Its kind and name."""
        return f"{self.kind} {self.name}"

    def closest(self, constraints: Constraints) -> list[Requirement]:
        """Return a pod's node selector, with the affinity term that a new node comes closest to."""
        selector = [Requirement(key, Operator.IN, (value,)) for key, value in constraints.node_selector]
        options = ([*selector, *term] for term in constraints.affinity_terms or [()])
        return min(options, key=lambda asked: sum(self.labels(asked, each.key) is None for each in asked))

    def unmet(self, constraints: Constraints) -> list[Requirement]:
        """Return the labels that a pod asks for in vain."""
        asked = self.closest(constraints)
        return [each for each in asked if self.labels(asked, each.key) is None]

    def labels(self, asked: Sequence[Requirement], key: str) -> dict[str, str] | None:
        """Return a label of a new node that meets ``asked`` for one key, or {} if it needs none. None if none does."""
        own = [each for each in self.requirements or () if each.key == key]
        rules = [*own, *(each for each in asked if each.key == key)]
        is_provided = _PROVIDED.fullmatch(key) or key.partition("/")[0] == self.provider
        options: list[dict[str, str]] = [{}]
        if key in _UNIQUE and not own:
            options = [{key: _UNNAMED}]
        elif own or is_provided or self.requirements is None:
            options += ({key: value} for value in _candidates(rules))
        return next((each for each in options if all(rule.matches(each) for rule in rules)), None)

    def untolerated(self, constraints: Constraints) -> list[Taint]:
        """Return the taints that keep a pod off the new nodes."""
        hard = (each for each in self.taints if each.effect is not TaintEffect.PREFER_NO_SCHEDULE)
        return [taint for taint in hard if not any(each.tolerates(taint) for each in constraints.tolerations)]

    def too_small(self, request: Resources) -> list[str]:
        """Return the resources of which a pod asks more than any new node has."""
        asked = ((name, amount) for name, amount in request.without_pods().items() if amount > 0)
        asked = (each for each in asked if not each[0].startswith(_FROM_DRIVERS))
        return [n for n, amount in asked if n in self.lacks or (self.size is not None and amount > self.size.amount(n))]

    def slots(self, group: TaskGroup, idle: Collection[str] = ()) -> int:
        """Return at most how many of a group's pods new nodes can take."""
        rules, request = group.constraints, group.pod_resource
        is_closed = self.is_stopped or self.unmet(rules) or self.untolerated(rules) or self.too_small(request)
        return 0 if is_closed else self.within_limits(request, idle)[0]

    def within_limits(self, request: Resources, idle: Collection[str] = ()) -> tuple[int, str]:
        """Return at most how many such pods the limits leave room for, and the tightest limit.

        The request must not be ``too_small``. The ``idle`` nodes are assumed to be removed.
        """
        freed = total(amounts for name, amounts in self.members.items() if name in idle)
        sizes = (self.size.amount(name) // n for name, n in request.items() if self.size and name in self.size and n)
        per_node, found = min(sizes, default=sys.maxsize), [(sys.maxsize, "")]
        for name, limit in self.limits.items():
            left = max(limit - self.used.amount(name) + freed.amount(name), 0)
            if name == NODES:
                found.append((left * per_node, name))
            elif request.amount(name) > 0:
                found.append((left // request.amount(name), name))
            elif not left and name in ("vcore", "memory"):  # every node has some
                found.append((0, name))
        return min(found)


def _candidates(rules: Sequence[Requirement]) -> Iterator[str]:
    """If any value meets all rules, one of these does."""
    stated = [value for each in rules for value in each.values]
    yield from stated
    for each in rules:
        if each.operator in (Operator.GT, Operator.LT) and re.fullmatch(r"-?[0-9]{1,19}", "".join(each.values[:1])):
            step = 1 if each.operator is Operator.GT else -1
            yield from (str(int(each.values[0]) + step * distance) for distance in range(1, len(stated) + 1))
    yield "x".join(["any", *stated])
