"""The validator's own matching of labels, taints and node affinity.

``reference/cluster/node.py`` has the same rules, and the schedulers and the solver use those. They are written a second
time here on purpose: a validator that shared them would accept any placement that a mistake in them allows.

The rules are those of Kubernetes. ``Constraints`` are a pod's nodeSelector, tolerations and node affinity. A node must
match one *term* of the affinity. A term is a list of requirements, such as "zone In (a, b)", which must all hold.

For example, for a pod with the nodeSelector ``pool=gpu`` and a node without that label, `why_not` returns "the node
lacks label pool=gpu of the nodeSelector".
"""

from collections.abc import Iterable, Mapping

from reference.cluster import Constraints, Node, Operator, Requirement, TaintEffect

_CORDON = "node.kubernetes.io/unschedulable"
"""A pod that tolerates the taint with this key may run on a cordoned node."""


def why_not(node: Node, constraints: Constraints) -> str | None:
    """Return why a pod with ``constraints`` may not run on ``node``, or None."""
    if not node.schedulable and not _tolerated(_CORDON, "", TaintEffect.NO_SCHEDULE, constraints):
        return "the node is cordoned"
    reason = off_by_labels(node, constraints)
    if reason:
        return reason
    for taint in node.taints:
        # PreferNoSchedule only makes a node less attractive.
        forbids = taint.effect is not TaintEffect.PREFER_NO_SCHEDULE
        if forbids and not _tolerated(taint.key, taint.value, taint.effect, constraints):
            return f"taint {taint.key}={taint.value}:{taint.effect.value} is not tolerated"
    return None


def off_by_labels(node: Node, constraints: Constraints) -> str | None:
    """Return why the nodeSelector or required node affinity rejects ``node``, or None."""
    wrong = [f"{key}={value}" for key, value in constraints.node_selector if node.labels.get(key) != value]
    if wrong:
        return f"the node lacks label {', '.join(wrong)} of the nodeSelector"
    if constraints.affinity_terms and not any(_matches_term(node.labels, term) for term in constraints.affinity_terms):
        return "no term of the required node affinity matches the node"
    return None


def matches(requirement: Requirement, labels: Mapping[str, str]) -> bool:
    """Return whether the labels of a node or pod meet one requirement."""
    return _holds(labels.get(requirement.key), requirement.operator, requirement.values)


def _matches_term(labels: Mapping[str, str], requirements: Iterable[Requirement]) -> bool:
    """A term needs all of its requirements; a term without any matches nothing."""
    results = [matches(requirement, labels) for requirement in requirements]
    return bool(results) and all(results)


def _holds(label: str | None, operator: Operator, values: tuple[str, ...]) -> bool:
    """Evaluate one requirement. ``label`` is the value of the label that it names, or None if that is missing."""
    if operator is Operator.EXISTS:
        return label is not None
    if operator is Operator.DOES_NOT_EXIST:
        return label is None
    if operator is Operator.IN:
        return label is not None and label in values
    if operator is Operator.NOT_IN:
        return label is None or label not in values
    # Gt and Lt remain. They compare the label with exactly one value, and both must be integers.
    if label is None or len(values) != 1:
        return False
    actual, bound = _parse_int64(label), _parse_int64(values[0])
    if actual is None or bound is None:
        return False
    return actual > bound if operator is Operator.GT else actual < bound


def _parse_int64(text: str) -> int | None:
    """Parse a 64-bit integer, or return None. Unlike Python, Kubernetes rejects ``1_000``."""
    digits = text[1:] if text[:1] in ("+", "-") else text
    is_decimal = bool(digits) and set(digits) <= set("0123456789")
    if not is_decimal or len(digits.lstrip("0")) > 19:  # 2**63 has 19 digits
        return None
    number = int(text)
    return number if -(2**63) <= number < 2**63 else None


def _tolerated(key: str, value: str, effect: TaintEffect, constraints: Constraints) -> bool:
    """Return whether one of the pod's tolerations covers the taint."""
    for toleration in constraints.tolerations:
        # A toleration without an effect covers every effect. ``exists`` is the operator Exists: it covers every value,
        # and with an empty key also every key.
        covers_effect = toleration.effect in (None, effect)
        covers_key = toleration.exists if toleration.key == "" else toleration.key == key
        covers_value = toleration.exists or toleration.value == value
        if covers_effect and covers_key and covers_value:
            return True
    return False
