"""Reads the rules between pods: affinity, anti-affinity, topology spread and host ports.

A rule selects other pods by their labels and their namespaces, and has a *topology key*, the node label whose values
say what counts as the same place. A pod's namespace is stored as one more label, so that one selector can express both.
For a pod in the namespace ``ml``,

    podAffinity: {labelSelector: {matchLabels: {app: db}}, topologyKey: zone}

becomes "in the same zone as a pod with app in (db), and namespace in (ml)". A `Selector` is such a tuple of
requirements, all of which must hold. Below, ``own`` holds the labels of the pod that has the rule, with its namespace.

A ``Field`` is a value of the input with its place in a file. Its ``get`` gives None for an absent member, and its
``need`` raises an error for one.
"""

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
"""The label with its own name that every namespace has."""
Namespaces = Mapping[str, Mapping[str, str]]
"""The labels of each namespace."""

_KEY_LISTS: Final = {"matchLabelKeys": Operator.IN, "mismatchLabelKeys": Operator.NOT_IN}
"""These list label keys. The other pod's value must equal that of the rule's own pod, or differ from it."""
_NOBODY: Final = Requirement(NAMESPACE, Operator.IN, ())
"""No pod meets this."""


def read_neighbours(
    members: Mapping[str, Field],
    labels: Mapping[str, str],
    namespace: str,
    namespaces: Namespaces | None = None,
    *,
    counts_empty_spread: bool = False,
) -> InterPodConstraints:
    """Read the rules in ``members``, which are the fields of a pod spec or a task group, by key.

    Without ``namespaces``, only the pod's own is known. Host ports are read by ``read_host_ports``. A spread
    rule with an empty selector counts all pods of the namespace with ``counts_empty_spread``, and otherwise none.
    """
    own = {**labels, NAMESPACE: namespace}
    if not members:
        return InterPodConstraints(tuple(sorted(own.items())))
    known = namespaces or {namespace: {NAMESPACE_NAME: namespace}}
    near, preferred_near = _affinity_terms(members.get("affinity"), "podAffinity", own, known)
    apart, preferred_apart = _affinity_terms(members.get("affinity"), "podAntiAffinity", own, known)
    required_spread, preferred_spread = _spread_constraints(
        members.get("topologySpreadConstraints"), own, counts_empty_spread
    )
    return InterPodConstraints(
        labels=tuple(sorted(own.items())),
        affinity=tuple(near),
        anti_affinity=tuple(apart),
        spread=tuple(required_spread),
        # Preferences only add to a node's score, so anti-affinity is affinity with a negative weight.
        preferred=(*preferred_near, *((-weight, term) for weight, term in preferred_apart)),
        preferred_spread=tuple(preferred_spread),
    )


def has_empty_spread_selector(spec: Field, labels: Mapping[str, str]) -> bool:
    """Return whether a required spread rule of a pod has a selector without any requirement."""
    return any(
        constraint.peek("whenUnsatisfiable") != "ScheduleAnyway" and not _selector(constraint, labels, namespaces=None)
        for constraint in spec.list_of("topologySpreadConstraints")
    )


def _spread_constraints(
    stated: Field | None, own: Mapping[str, str], counts_empty: bool
) -> tuple[list[SpreadConstraint], list[SpreadConstraint]]:
    """Return the required constraints, and the preferred ones."""
    required: list[SpreadConstraint] = []
    preferred: list[SpreadConstraint] = []
    if stated is None:
        return required, preferred
    for constraint in stated.elements():
        is_preferred = constraint.optional("whenUnsatisfiable", Field.string, "") == "ScheduleAnyway"
        (preferred if is_preferred else required).append(_spread(constraint, own, counts_empty))
    return required, preferred


def _affinity_terms(
    affinity: Field | None, key: str, own: Mapping[str, str], namespaces: Namespaces
) -> tuple[list[PodAffinityTerm], list[tuple[int, PodAffinityTerm]]]:
    """Return the required terms under ``key``, and the preferred ones with their weights."""
    rules = affinity.get(key) if affinity else None
    if rules is None:
        return [], []
    required = [
        _term(term, own, namespaces) for term in rules.list_of("requiredDuringSchedulingIgnoredDuringExecution")
    ]
    preferred = [
        (read_weight(weighted), _term(weighted.need("podAffinityTerm", "a term"), own, namespaces))
        for weighted in rules.list_of("preferredDuringSchedulingIgnoredDuringExecution")
    ]
    return required, preferred


def read_host_ports(spec: Field) -> tuple[HostPort, ...]:
    """Return the ports that a pod's containers and sidecars take on their node."""
    on_host = spec.optional("hostNetwork", Field.boolean, False)
    # A sidecar is an init container that keeps running.
    sidecars = [
        container
        for container in spec.list_of("initContainers")
        if container.mapping().get("restartPolicy") == "Always"
    ]
    found: set[HostPort] = set()
    for container in (*spec.list_of("containers"), *sidecars):
        for port in container.list_of("ports"):
            number = whole_number(port.get("hostPort"), default=0)
            if not number and on_host:  # on the host's network, every port of a container is one of the node
                number = whole_number(port.get("containerPort"), default=0)
            if number:
                protocol = port.optional("protocol", Field.string, "") or "TCP"
                address = port.optional("hostIP", Field.string, "") or "0.0.0.0"
                found.add(HostPort(number, protocol, address))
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
    selectors = [rule.selector for rule in terms] + [rule.selector for rule in (*rules.spread, *rules.preferred_spread)]
    return (requirement.key for selector in selectors for requirement in selector)


def _term(term: Field, own: Mapping[str, str], namespaces: Namespaces) -> PodAffinityTerm:
    searched = _searched_namespaces(term, own[NAMESPACE], namespaces)
    return PodAffinityTerm(_topology_key(term), _selector(term, own, searched))


def _searched_namespaces(term: Field, own_namespace: str, namespaces: Namespaces) -> tuple[str, ...] | None:
    """Return the namespaces in which a term looks for pods, or None for all of them."""
    listed = {name.string() for name in term.list_of("namespaces")}
    stated_selector = term.get("namespaceSelector")
    if stated_selector is None:
        return tuple(sorted(listed or {own_namespace}))
    selector = read_label_selector(stated_selector)
    if not selector:  # ``namespaceSelector: {}`` also matches those that the input does not show
        return None
    selected = {name for name, labels in namespaces.items() if matches_all(selector, labels)}
    return tuple(sorted(listed | selected))


def _spread(constraint: Field, own: Mapping[str, str], counts_empty: bool) -> SpreadConstraint:
    topology_key = _topology_key(constraint)
    max_skew = whole_number(constraint.need("maxSkew", "a whole number, 1 or more"), default=1, least=1)
    selector = _selector(constraint, own, namespaces=(own[NAMESPACE],))  # only pods of the same namespace count
    if not counts_empty and not _selector(constraint, own, namespaces=None):
        selector = (_NOBODY,)
    min_domains = whole_number(constraint.get("minDomains"), default=1, least=1)
    return SpreadConstraint(topology_key, max_skew, selector, min_domains)


def _topology_key(term: Field) -> str:
    return term.need("topologyKey", "a node label").name("a node label")


def _selector(term: Field, own: Mapping[str, str], namespaces: tuple[str, ...] | None) -> Selector:
    """Return the selector of a rule, limited to ``namespaces``. With None, it matches pods in any namespace."""
    found = list(read_label_selector(term.get("labelSelector")))
    if _NOBODY in found:
        return (_NOBODY,)
    for member, operator in _KEY_LISTS.items():
        keys = (key.name("a label") for key in term.list_of(member))
        found += [Requirement(key, operator, (own[key],)) for key in keys if key in own]  # others are ignored
    if namespaces is not None:
        found.append(Requirement(NAMESPACE, Operator.IN, namespaces))
    return tuple(found)
