"""Reads the rules that decide which nodes a pod may use: nodeSelector, tolerations and node affinity.

All become one ``Constraints`` value about labels and taints. For example, ``matchFields`` on ``metadata.name`` becomes
a requirement on the label ``NODE_NAME``. A rule that core/v1 refuses, such as ``In`` without values, is an error.

A ``Field`` is a value of the input with its place in a file. Its ``get`` gives None for an absent member, and its
``need`` raises an error for one. ``error`` takes what was expected there, and ``invalid`` takes a whole message.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from reference.cluster import Node
from reference.cluster.node import Constraints, Operator, Requirement, TaintEffect, Toleration, interned
from reference.manifests.core.objects import as_sent
from reference.manifests.notices import Notices
from reference.parsing.document import Field

NODE_NAME: Final = "gangproof.dev/node-name"
"""The label that stands for ``matchFields: metadata.name``. Nodes get it if some pod selects them by name."""
_EFFECTS: Final = {effect.value: effect for effect in TaintEffect}
_OPERATORS: Final = {operator.value: operator for operator in Operator}
_MOST_DIGITS: Final = 18
"""For Gt and Lt, Kubernetes compares 64-bit integers. Every number with at most this many digits fits in one."""


def read_constraints(owner: Field, notices: Notices, get: dict[str, Field] | None = None) -> Constraints:
    """Read the constraints of a pod spec, or of a task group in YuniKorn's annotation.

    If the caller has looked up the members of ``owner`` itself, it passes them by name in ``get``.
    """
    members = owner if get is None else get
    selector = members.get("nodeSelector")
    tolerations = members.get("tolerations")
    affinity = members.get("affinity")
    nodes = affinity.get("nodeAffinity") if affinity else None
    preferred = nodes.list_of("preferredDuringSchedulingIgnoredDuringExecution") if nodes else ()
    found = Constraints(
        node_selector=tuple(sorted(selector.string_map().items())) if selector else (),
        tolerations=tuple(map(read_toleration, tolerations.elements())) if tolerations else (),
        affinity_terms=_required_terms(nodes) if nodes else (),
        preferred_terms=tuple((read_weight(term), term.optional("preference", _term, ())) for term in preferred),
    )
    return interned(found)  # equal constraints share one object, which makes lookups by them faster


def with_name_label(node: Node) -> Node:
    """Return the node with the label that stands for its name in node affinity."""
    return replace(node, labels={**node.labels, NODE_NAME: node.name})


def on_node(name: str) -> tuple[tuple[Requirement, ...], ...]:
    """Return the affinity terms that allow only this node."""
    return ((Requirement(NODE_NAME, Operator.IN, (name,)),),)


def read_effect(field: Field) -> TaintEffect:
    """Read a taint effect."""
    text = field.string()
    if text not in _EFFECTS:
        raise field.error("NoSchedule, PreferNoSchedule or NoExecute")
    return _EFFECTS[text]


def read_toleration(field: Field) -> Toleration:
    """Read one element of ``tolerations``."""
    key = field.get("key")
    value = field.get("value")
    effect = field.get("effect")
    operator = field.get("operator")
    kind = operator.string() if operator else ""
    if operator and kind not in ("", "Equal", "Exists"):
        raise operator.error("Equal or Exists")
    name = key.string() if key else ""
    if not name and kind != "Exists":
        raise field.invalid("a toleration without a key must have the operator Exists")
    text = value.string() if value else ""
    if kind == "Exists" and value and text:
        raise value.error("no value with the operator Exists")
    # An empty key matches every taint key, and the effect None matches every effect.
    return Toleration(
        key=name,
        exists=kind == "Exists",
        value=text,
        effect=read_effect(effect) if effect and effect.value != "" else None,
    )


def read_weight(term: Field) -> int:
    """Read the weight of a preferred term."""
    # kubectl sends 2.0 as 2, so `as_sent` accepts that spelling too.
    return as_sent(term.need("weight", "a weight from 1 to 100")).integer(1, 100)


def _required_terms(node_affinity: Field) -> tuple[tuple[Requirement, ...], ...]:
    """Read the required node affinity. A node must meet all requirements of at least one term."""
    required = node_affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    return () if required is None else read_node_selector(required)


def read_node_selector(required: Field) -> tuple[tuple[Requirement, ...], ...]:
    """Read the terms of a NodeSelector."""
    terms = required.need("nodeSelectorTerms", "a list of at least one term")
    if not terms.elements():
        raise terms.error("a list of at least one term")
    return tuple(map(_term, terms.elements()))


def _term(term: Field) -> tuple[Requirement, ...]:
    """Read one term. A rule in ``matchFields`` is about the node's name, so it gets the key ``NODE_NAME``."""
    by_name = (replace(read_requirement(rule), key=NODE_NAME) for rule in term.list_of("matchFields"))
    return (*map(read_requirement, term.list_of("matchExpressions")), *by_name)


def read_requirement(field: Field) -> Requirement:
    """Read one element of ``matchExpressions``."""
    key = field.need("key", "a label").name("a label")
    operator = field.need("operator", "In, NotIn, Exists, DoesNotExist, Gt or Lt")
    kind = _OPERATORS.get(operator.string())
    if kind is None:
        raise operator.error("In, NotIn, Exists, DoesNotExist, Gt or Lt")
    values = tuple(value.string() for value in field.list_of("values"))
    listed = field.get("values") or field
    match kind:
        case Operator.IN | Operator.NOT_IN if not values:
            raise listed.invalid(f"the operator {kind.value} needs at least one value")
        case Operator.EXISTS | Operator.DOES_NOT_EXIST if values:
            raise listed.error(f"no values for {kind.value}")
        case Operator.GT | Operator.LT if len(values) != 1 or not _is_integer(values[0]):
            raise listed.error(f"one whole number for {kind.value}")
    return Requirement(key, kind, values)


def _is_integer(text: str) -> bool:
    digits = text.removeprefix("-")
    return digits.isascii() and digits.isdigit() and len(digits) <= _MOST_DIGITS
