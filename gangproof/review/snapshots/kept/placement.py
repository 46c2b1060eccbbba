"""What a snapshot keeps of labels, selectors, taints and affinity: all of them, with their names marked.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    fields("operator", key=KEY, values=NAME)    keeps all of {key: zone, operator: In, values: [a, b]}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``KEY``, ``NAME`` and the like keep a text, and say as what ``--anonymize`` replaces it. ``Map`` is for a mapping whose
keys the user chooses, and ``each_of`` gives several keys the same rule.
"""

from typing import Final

from gangproof.review.snapshots.rules import (
    KEY,
    NAME,
    NAMESPACE,
    TAG,
    USER,
    FieldRule,
    Map,
    each_of,
    fields,
    only,
)

LABELS: Final = Map(
    keys=KEY, values=NAME, special={"yunikorn.apache.org/username": USER, "app.kubernetes.io/version": TAG}
)
_REQUIREMENT: Final = fields("operator", key=KEY, values=NAME)
SELECTOR: Final = fields(matchLabels=LABELS, matchExpressions=_REQUIREMENT)
NODE_TERM: Final = fields(matchExpressions=_REQUIREMENT, matchFields=_REQUIREMENT)
NODE_SELECTOR: Final = fields(nodeSelectorTerms=NODE_TERM)
TAINT: Final = only("effect timeAdded", key=KEY, value=NAME)
TOLERATION: Final = fields("effect operator tolerationSeconds", key=KEY, value=NAME)
_POD_TERM: Final = fields(
    labelSelector=SELECTOR,
    namespaceSelector=SELECTOR,
    namespaces=NAMESPACE,
    **each_of("topologyKey matchLabelKeys mismatchLabelKeys", KEY),
)
_POD_AFFINITY: Final = fields(
    requiredDuringSchedulingIgnoredDuringExecution=_POD_TERM,
    preferredDuringSchedulingIgnoredDuringExecution=fields("weight", podAffinityTerm=_POD_TERM),
)
PLACEMENT: Final[dict[str, FieldRule]] = {
    "nodeSelector": LABELS,
    "tolerations": TOLERATION,
    "topologySpreadConstraints": _POD_TERM.plus(
        "maxSkew minDomains whenUnsatisfiable nodeAffinityPolicy nodeTaintsPolicy"
    ),
    "affinity": fields(
        nodeAffinity=fields(
            requiredDuringSchedulingIgnoredDuringExecution=NODE_SELECTOR,
            preferredDuringSchedulingIgnoredDuringExecution=fields("weight", preference=NODE_TERM),
        ),
        podAffinity=_POD_AFFINITY,
        podAntiAffinity=_POD_AFFINITY,
    ),
}
"""The fields of a pod spec, or of a task group of YuniKorn, that choose its node."""
