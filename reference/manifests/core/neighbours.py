"""Reads the rules between pods: affinity, anti-affinity, topology spread and host ports.

A pod's namespace is stored as one more label, so that one selector can express both.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from reference.cluster.neighbours import (
    NAMESPACE,
    HostPort,
    InterPodConstraints,
    PodAffinityTerm,
    Selector,
    SpreadConstraint,
    matches_all,
)
from reference.cluster.node import Operator, Requirement
from reference.manifests.core.constraints import read_requirement, read_weight
from reference.manifests.core.objects import texts, whole_number
from reference.parsing.document import Field

NAMESPACE_NAME: Final = "kubernetes.io/metadata.name"
Namespaces = Mapping[str, Mapping[str, str]]
"""The labels of each namespace."""

_KEY_LISTS: Final = {"matchLabelKeys": Operator.IN, "mismatchLabelKeys": Operator.NOT_IN}
_NOBODY: Final = Requirement(NAMESPACE, Operator.IN, ())


def read_neighbours(
    members: Mapping[str, Field], labels: Mapping[str, str], namespace: str, namespaces: Namespaces | None = None
) -> InterPodConstraints:
    """Read the ``members`` of a pod spec or a task group. Host ports are read by ``read_host_ports``."""
    own = {**labels, NAMESPACE: namespace}
    if not members:
        return InterPodConstraints(tuple(sorted(own.items())))
    known = namespaces or {namespace: {NAMESPACE_NAME: namespace}}
    affinity, spread = members.get("affinity"), members.get("topologySpreadConstraints")
    required: dict[int, list[PodAffinityTerm]] = {1: [], -1: []}
    preferred: list[tuple[int, PodAffinityTerm]] = []
    for key, sign in (("podAffinity", 1), ("podAntiAffinity", -1)):
        if affinity is None or (rules := affinity.get(key)) is None:
            continue
        for each in rules.list_of("requiredDuringSchedulingIgnoredDuringExecution"):
            required[sign].append(_term(each, own, known))
        for each in rules.list_of("preferredDuringSchedulingIgnoredDuringExecution"):
            preferred.append((sign * read_weight(each), _term(each.need("podAffinityTerm", "a term"), own, known)))
    hard, soft = list[SpreadConstraint](), list[SpreadConstraint]()
    if spread:
        for each in spread.elements():
            is_soft = each.optional("whenUnsatisfiable", Field.string, "") == "ScheduleAnyway"
            (soft if is_soft else hard).append(_spread(each, own))
    return InterPodConstraints(
        tuple(sorted(own.items())),
        tuple(required[1]),
        tuple(required[-1]),
        tuple(hard),
        preferred=tuple(preferred),
        preferred_spread=tuple(soft),
    )


def read_host_ports(spec: Field) -> tuple[HostPort, ...]:
    """Return the ports that a pod's containers and sidecars take on their node."""
    on_host = spec.optional("hostNetwork", Field.boolean, False)
    sidecars = [each for each in spec.list_of("initContainers") if each.mapping().get("restartPolicy") == "Always"]
    found: set[HostPort] = set()
    for port in (port for each in (*spec.list_of("containers"), *sidecars) for port in each.list_of("ports")):
        number = whole_number(port.get("hostPort"), 0) or (on_host and whole_number(port.get("containerPort"), 0))
        if number:
            protocol, address = (port.optional(key, Field.string, "") for key in ("protocol", "hostIP"))
            found.add(HostPort(number, protocol or "TCP", address or "0.0.0.0"))
    return tuple(sorted(found))


def read_label_selector(selector: Field | None) -> Selector:
    """Read a LabelSelector. An absent one matches nothing, and an empty one matches everything."""
    if selector is None:
        return (_NOBODY,)
    pairs = sorted(texts(selector, "matchLabels").raw.items())
    equal = (Requirement(key, Operator.IN, (value,)) for key, value in pairs)
    return (*equal, *map(read_requirement, selector.list_of("matchExpressions")))


def selected_keys(rules: InterPodConstraints) -> Iterator[str]:
    """Yield the label keys that the selectors of ``rules`` read."""
    terms = (*rules.affinity, *rules.anti_affinity, *(term for _, term in rules.preferred))
    selectors = [each.selector for each in terms] + [each.selector for each in (*rules.spread, *rules.preferred_spread)]
    return (requirement.key for selector in selectors for requirement in selector)


def _term(term: Field, own: Mapping[str, str], namespaces: Namespaces) -> PodAffinityTerm:
    named = {each.string() for each in term.list_of("namespaces")}
    chosen = term.get("namespaceSelector")
    if chosen is None:
        named = named or {own[NAMESPACE]}
    elif selector := read_label_selector(chosen):
        named |= {name for name, labels in namespaces.items() if matches_all(selector, labels)}
    else:
        return PodAffinityTerm(_topology_key(term), _selector(term, own, None))
    return PodAffinityTerm(_topology_key(term), _selector(term, own, tuple(sorted(named))))


def _spread(constraint: Field, own: Mapping[str, str]) -> SpreadConstraint:
    return SpreadConstraint(
        _topology_key(constraint),
        whole_number(constraint.need("maxSkew", "a whole number, 1 or more"), 1, 1),
        _selector(constraint, own, (own[NAMESPACE],)),
        whole_number(constraint.get("minDomains"), 1, 1),
    )


def _topology_key(term: Field) -> str:
    return term.need("topologyKey", "a node label").name("a node label")


def _selector(term: Field, own: Mapping[str, str], namespaces: tuple[str, ...] | None) -> Selector:
    found = list(read_label_selector(term.get("labelSelector")))
    if _NOBODY in found:
        return (_NOBODY,)
    for keys, operator in _KEY_LISTS.items():
        names = (each.name("a label") for each in term.list_of(keys))
        found += [Requirement(name, operator, (own[name],)) for name in names if name in own]
    return (*found, *([Requirement(NAMESPACE, Operator.IN, namespaces)] if namespaces is not None else ()))
