"""Reads the rules that decide which nodes a pod may use: nodeSelector, tolerations and node affinity.

All three become one ``Constraints`` value, which speaks only of a node's labels and taints:

    nodeSelector: {pool: gpu}                   node_selector=(("pool", "gpu"),)
    tolerations: [{key: spot, value: "yes"}]    tolerations=(Toleration(key="spot", value="yes", ...),)
    affinity: {nodeAffinity: ...}               affinity_terms if it is required, and else preferred_terms

Node affinity consists of *terms*. A node matches a term if it meets all its requirements, such as ``zone In [a, b]``.
A rule that the API server refuses, such as ``In`` without values, raises ManifestError.

A ``Field`` is a value of the input with its place in a file. Its ``get`` gives None for an absent member, and its
``need`` raises an error for one. ``error`` takes what was expected there, and ``invalid`` takes a whole message.
"""

from dataclasses import replace
from typing import Final

from reference.cluster import Node
from reference.cluster.node import Constraints, Operator, Requirement, TaintEffect, Toleration, interned
from reference.manifests.core.objects import as_sent
from reference.parsing.document import Field

NODE_NAME: Final = "gangproof.dev/node-name"
"""Affinity can select a node by its name, with ``matchFields``. We turn that into a rule about this made-up label, so
that schedulers need to know only labels. Nodes get the label if some pod selects them by name."""
Term = tuple[Requirement, ...]
_EFFECTS: Final = {effect.value: effect for effect in TaintEffect}
_OPERATORS: Final = {operator.value: operator for operator in Operator}
_MOST_DIGITS: Final = 18
"""For Gt and Lt, Kubernetes compares 64-bit integers. Every number with at most this many digits fits in one."""


def read_constraints(spec: Field | dict[str, Field]) -> Constraints:
    """Read the constraints of a pod spec. A YuniKorn task group has the same members, and passes them by name."""
    selector = spec.get("nodeSelector")
    tolerations = spec.get("tolerations")
    affinity = spec.get("affinity")
    node_affinity = affinity.get("nodeAffinity") if affinity else None
    constraints = Constraints(
        node_selector=tuple(sorted(selector.string_map().items())) if selector else (),
        tolerations=tuple(map(read_toleration, tolerations.elements())) if tolerations else (),
        affinity_terms=_required_terms(node_affinity) if node_affinity else (),
        preferred_terms=_preferred_terms(node_affinity) if node_affinity else (),
    )
    return interned(constraints)  # equal constraints share one object, which makes lookups by them faster


def with_name_label(node: Node) -> Node:
    """Return the node with the label that stands for its name in node affinity."""
    return replace(node, labels={**node.labels, NODE_NAME: node.name})


def on_node(name: str) -> tuple[Term, ...]:
    """Return the affinity terms that allow only this node."""
    return ((Requirement(NODE_NAME, Operator.IN, (name,)),),)


def read_effect(field: Field) -> TaintEffect:
    """Read a taint effect."""
    text = field.string()
    if text not in _EFFECTS:
        raise field.error("NoSchedule, PreferNoSchedule or NoExecute")
    return _EFFECTS[text]


def read_toleration(field: Field) -> Toleration:
    """Read one element of ``tolerations``. An empty key matches every taint's key, and no effect every effect."""
    operator = field.optional("operator", _toleration_operator, "Equal")
    key = field.optional("key", Field.string, "")
    if not key and operator != "Exists":
        raise field.invalid("a toleration without a key must have the operator Exists")
    value = field.optional("value", Field.string, "")
    if value and operator == "Exists":
        raise field.child("value", value).error("no value with the operator Exists")
    effect = field.get("effect")
    return Toleration(
        key=key,
        exists=operator == "Exists",
        value=value,
        effect=read_effect(effect) if effect and effect.value != "" else None,
    )


def _toleration_operator(field: Field) -> str:
    operator = field.string() or "Equal"
    if operator not in ("Equal", "Exists"):
        raise field.error("Equal or Exists")
    return operator


def read_weight(term: Field) -> int:
    """Read the weight of a preferred term."""
    weight = term.need("weight", "a weight from 1 to 100")
    return as_sent(weight).integer(1, 100)  # ``as_sent`` turns 2.0 into 2, as kubectl does


def _preferred_terms(node_affinity: Field) -> tuple[tuple[int, Term], ...]:
    """Read the preferred node affinity as pairs of a weight and a term. It only scores nodes, and excludes none."""
    preferred = node_affinity.list_of("preferredDuringSchedulingIgnoredDuringExecution")
    return tuple((read_weight(entry), entry.optional("preference", _read_term, ())) for entry in preferred)


def _required_terms(node_affinity: Field) -> tuple[Term, ...]:
    """Read the required node affinity. A node must match at least one of its terms."""
    required = node_affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    return () if required is None else read_node_selector(required)


def read_node_selector(selector: Field) -> tuple[Term, ...]:
    """Read a mapping with ``nodeSelectorTerms``, which Kubernetes calls a NodeSelector."""
    terms = selector.need("nodeSelectorTerms", "a list of at least one term")
    if not terms.elements():
        raise terms.error("a list of at least one term")
    return tuple(map(_read_term, terms.elements()))


def _read_term(term: Field) -> Term:
    about_labels = [read_requirement(rule) for rule in term.list_of("matchExpressions")]
    # ``metadata.name`` is the only field that ``matchFields`` may name.
    about_name = [replace(read_requirement(rule), key=NODE_NAME) for rule in term.list_of("matchFields")]
    return (*about_labels, *about_name)


def read_requirement(field: Field) -> Requirement:
    """Read one element of ``matchExpressions``, such as ``{key: zone, operator: In, values: [a, b]}``."""
    key = field.need("key", "a label").name("a label")
    operator_field = field.need("operator", "In, NotIn, Exists, DoesNotExist, Gt or Lt")
    operator = _OPERATORS.get(operator_field.string())
    if operator is None:
        raise operator_field.error("In, NotIn, Exists, DoesNotExist, Gt or Lt")
    values = tuple(value.string() for value in field.list_of("values"))
    place = field.get("values") or field  # where an error points
    match operator:
        case Operator.IN | Operator.NOT_IN if not values:
            raise place.invalid(f"the operator {operator.value} needs at least one value")
        case Operator.EXISTS | Operator.DOES_NOT_EXIST if values:
            raise place.error(f"no values for {operator.value}")
        case Operator.GT | Operator.LT if len(values) != 1 or not _is_integer(values[0]):
            raise place.error(f"one whole number for {operator.value}")
    return Requirement(key, operator, values)


def _is_integer(text: str) -> bool:
    digits = text.removeprefix("-")
    return digits.isascii() and digits.isdigit() and len(digits) <= _MOST_DIGITS
