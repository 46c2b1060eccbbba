"""Turns Volcano's HyperNodes (topology.volcano.sh/v1alpha1) into node labels, one for each tier.

The label of tier n names the node's highest HyperNode of tier n or lower. So "one HyperNode of at most tier n" becomes
"one value of that label".
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster.neighbours import matches_all
from reference.cluster.node import Node
from reference.cluster.reasons import Caveat
from reference.cluster.settings.volcano import TIER_LABEL
from reference.cluster.topology import Topology, TopologyConstraint
from reference.manifests.core.constraints import read_requirement
from reference.manifests.core.objects import Object, by_name, whole_number
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.field_caveats import object_caveats
from reference.parsing.document import Field

_MAX_PATTERN: Final = 200


@dataclass(frozen=True, slots=True)
class HyperNodes:
    """The tiers, lowest first, their names, and the labels that each node gets."""

    tiers: tuple[int, ...] = ()
    names: Mapping[str, int] | None = None
    labels: Mapping[str, Mapping[str, str]] | None = None
    is_enforced: bool = True
    """False if the network-topology-aware plugin is not configured."""

    def labelled(self, node: Node) -> Node:
        """Return ``node`` with the labels of its HyperNodes."""
        more = (self.labels or {}).get(node.name)
        return replace(node, labels={**node.labels, **more}) if more else node

    def topology(self) -> tuple[Topology, ...]:
        """Return the levels, widest first, if there are HyperNodes."""
        levels = tuple(f"{TIER_LABEL}{tier}" for tier in reversed(self.tiers))
        return (Topology("hypernodes", levels),) if levels else ()

    def constraint(self, field: Field | None, diagnostics: Diagnostics) -> tuple[TopologyConstraint, ...]:
        """Read a ``networkTopology``."""
        if field is None:
            return ()
        mode, tier, name = field.get("mode"), field.get("highestTierAllowed"), field.get("highestTierName")
        if mode is not None and mode.string() not in ("hard", "soft"):
            raise mode.error("hard or soft")
        required = mode is None or mode.string() == "hard"
        if not self.is_enforced:
            text = "Volcano ignores networkTopology: the network-topology-aware plugin is not configured"
            diagnostics.add(field, text, text)
            return ()
        if not self.tiers:
            text = "networkTopology is not applied: the input has no HyperNodes"
            diagnostics.caveat(field, Caveat("networkTopology", text, is_about_input=True))
            return ()
        if tier is None and name is None:
            return self._without_tier(mode or field, required, diagnostics)
        if tier is not None and name is not None:
            raise name.invalid("set only one of highestTierAllowed and highestTierName")
        highest = 0 if tier is None else whole_number(tier, 0)
        if name is not None:
            known = self.names or {}
            if name.string() not in known:
                expected = f"the tierName of a HyperNode ({', '.join(sorted(known)) or 'there is none'})"
                raise name.error(expected)
            highest = known[name.string()]
        if highest > self.tiers[-1]:
            # The whole cluster is the tier above the highest HyperNode, and lower tiers are still tried first.
            required = False
        below = [each for each in self.tiers if each <= highest]
        if not below:
            raise (tier or field).invalid(f"no HyperNode has tier {highest} or lower; the lowest is {self.tiers[0]}")
        return (TopologyConstraint((f"{TIER_LABEL}{below[-1]}",), required),)

    def _without_tier(self, place: Field, required: bool, diagnostics: Diagnostics) -> tuple[TopologyConstraint, ...]:
        """Volcano ignores the hard mode without a tier. The soft mode prefers the lowest tier."""
        if required:
            diagnostics.add(place, "Volcano ignores a hard networkTopology without highestTierAllowed", "no tier")
            return ()
        return (TopologyConstraint((f"{TIER_LABEL}{self.tiers[0]}",), False),)


def read_hypernodes(objects: Iterable[Object], nodes: Mapping[str, Node], diagnostics: Diagnostics) -> HyperNodes:
    """Read the HyperNodes above ``nodes``. Raise ManifestError if they do not form a tree."""
    named = by_name(objects, namespaced=False)
    tiers = {name: whole_number(each.spec.need("tier", "a number"), 0) for name, each in named.items()}
    parent: dict[tuple[bool, str], str] = {}
    tier_names: dict[str, int] = {}
    for name, each in sorted(named.items()):
        for caveat in object_caveats(each):
            diagnostics.caveat(each.field, caveat)
        label = each.spec.get("tierName")
        if label is not None and tier_names.setdefault(label.name(), tiers[name]) != tiers[name]:
            raise label.invalid(
                f"tierName {label.value!r} is used for both tier {tier_names[label.name()]} and tier {tiers[name]}"
            )
        for member in each.spec.list_of("members"):
            kind = member.need("type", "Node or HyperNode").string()
            if kind not in ("Node", "HyperNode"):
                raise member.need("type", "a kind").error("Node or HyperNode")
            for inner in _selected(member, nodes if kind == "Node" else named, kind, diagnostics):
                key = (kind == "Node", inner)
                if kind == "HyperNode" and tiers[inner] >= tiers[name]:
                    raise member.invalid(
                        f"member {inner!r} must have a lower tier than HyperNode {name!r} (tier {tiers[name]})"
                    )
                if parent.setdefault(key, name) != name:
                    raise member.invalid(f"{kind} {inner!r} is a member of both {parent[key]!r} and {name!r}")
    levels = tuple(sorted(set(tiers.values())))
    labels: dict[str, dict[str, str]] = {}
    for node in nodes:
        above = parent.get((True, node))
        own: dict[str, str] = {}
        while above is not None:
            own.update({f"{TIER_LABEL}{tier}": above for tier in levels if tier >= tiers[above]})
            above = parent.get((False, above))
        if own:
            labels[node] = own
    return HyperNodes(levels, tier_names, labels)


def _selected(member: Field, among: Mapping[str, Node | Object], kind: str, diagnostics: Diagnostics) -> list[str]:
    """Return the names that a member's selector matches."""
    selector = member.need("selector", "a selector")
    exact, pattern, label = (selector.get(key) for key in ("exactMatch", "regexMatch", "labelMatch"))
    if exact is not None:
        name = exact.need("name", "a name")
        if name.name() not in among:
            diagnostics.add(name, f"skipping the member {kind} {name.value!r}, which is not in the input", kind)
            return []
        return [name.name()]
    if pattern is not None:
        text = pattern.need("pattern", "a regular expression")
        return [name for name in sorted(among) if _matches(text, name)]
    if label is not None and kind == "Node":
        wanted = label.get("matchLabels")
        pairs = wanted.string_map().items() if wanted else ()
        expressions = [read_requirement(each) for each in label.list_of("matchExpressions")]
        return [
            name
            for name, node in sorted(among.items())
            if isinstance(node, Node)
            and all(node.labels.get(key) == value for key, value in pairs)
            and matches_all(expressions, node.labels)
        ]
    raise selector.error("one of exactMatch, regexMatch" + (", labelMatch" if kind == "Node" else ""))


def _matches(text: Field, name: str) -> bool:
    pattern = text.string()
    if len(pattern) > _MAX_PATTERN:
        raise text.invalid(f"the pattern is longer than {_MAX_PATTERN} characters")
    try:
        return re.search(pattern, name) is not None
    except re.error, OverflowError, RecursionError:
        raise text.error("a regular expression") from None
