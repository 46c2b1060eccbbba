"""What a snapshot keeps of the metadata and the conditions of any object.

Annotations may hold whole manifests with their credentials, so only those listed here are kept.

A *snapshot* is a copy of a cluster's objects with only the fields that an analysis needs. Each constant here is a
*rule*, which has the shape of the value that it keeps:

    only("generation", name=NAME)    turns {name: a, generation: 2, finalizers: [x]} into {name: a, generation: 2}

``fields`` keeps the keys in its first argument as they are, and each keyword by its own rule. Any other key stays
without its value, so that the analysis can warn that it ignores it. ``only`` drops the other keys instead. ``plus``
adds keys to a rule, and the rule of a list applies to each element.

``VALUE`` keeps a scalar, and ``PRESENCE`` only whether a value is set. ``NAME``, ``KEY`` and the like keep a text too,
and say how ``--anonymize`` replaces it. ``AMOUNTS`` maps resources to quantities. ``in_json`` applies a rule to the
JSON within a text, and ``Selected`` asks a function for the rule of each key.
"""

import re
from dataclasses import replace
from typing import Any, Final

from gangproof.review.snapshots.kept.placement import LABELS, PLACEMENT
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    API_VERSION,
    CONDITION,
    KEY,
    MESSAGE,
    NAME,
    NAMESPACE,
    PRESENCE,
    USER,
    VALUE,
    FieldRule,
    Names,
    Scalar,
    Selected,
    Struct,
    each_of,
    fields,
    in_json,
    only,
)
from reference.manifests.fields import ANNOTATIONS as UNMODELLED_ANNOTATIONS
from reference.manifests.yunikorn.task_groups import POLICY_PARAMETERS


def _ignoring_case(rule: Struct) -> FieldRule:
    """Match keys in any case, as YuniKorn's Go code does when it reads JSON. An unknown field keeps only its key."""
    members = {key.lower(): member for key, member in rule.members.items()}
    return Selected(
        select=lambda key: members.get(key.lower(), PRESENCE),
        rename=lambda key, names: key if key.lower() in members else names.field(key),
    )


def _policy_parameters(text: str, names: Names) -> str:
    """Rename the parts that YuniKorn skips, such as the second in ``gangSchedulingStyle=Hard owner=alice``."""

    def rename(part: re.Match[str]) -> str:
        key, sign, value = part[0].partition("=")
        return key + sign + names.constant(value) if key in POLICY_PARAMETERS else names.name(part[0])

    return re.sub(r"\S+", rename, text)


def _label_pairs(text: str, names: Names) -> str:
    """Rename the parts of a selector such as ``zone=a,disk=ssd``."""
    pairs = (pair.partition("=") for pair in text.split(","))
    return ",".join(f"{names.key(key.strip())}{sign}{names.name(value)}" for key, sign, value in pairs)


def _under(domain: str, keys: str, rule: FieldRule) -> dict[str, FieldRule]:
    """Give one rule to the annotations ``domain/KEY``."""
    return {f"{domain}/{key}": rule for key in keys.split()}


# One entry of the JSON list in YuniKorn's annotation task-groups.
_TASK_GROUP: Final = fields("minMember", name=NAME, minResource=AMOUNTS, labels=LABELS, annotations=only(), **PLACEMENT)
_ANNOTATIONS: Final[dict[str, FieldRule]] = {
    **_under("gangproof.dev", "weight", VALUE),
    **each_of("karpenter.sh/do-not-disrupt cluster-autoscaler.kubernetes.io/safe-to-evict", VALUE),
    **_under("scheduling.k8s.io", "group-name", NAME),
    **_under("scheduler.alpha.kubernetes.io", "defaultTolerations", PRESENCE),
    **each_of("scheduler.alpha.kubernetes.io/node-selector openshift.io/node-selector", Scalar(_label_pairs)),
    **each_of("sidecar.istio.io/inject linkerd.io/inject istio.io/rev istio-injection", NAME),
    **_under("yunikorn.apache.org", "app-id queue parentqueue task-group-name", NAME),
    **_under("yunikorn.apache.org", "schedulingPolicyParameters", Scalar(_policy_parameters)),
    **_under("yunikorn.apache.org", "allow-preemption placeholder", VALUE),
    **_under("yunikorn.apache.org", "namespace.maxApps namespace.max.cpu namespace.max.memory", VALUE),
    **_under("yunikorn.apache.org", "namespace.enableYuniKorn", VALUE),
    **_under("yunikorn.apache.org", "namespace.quota namespace.guaranteed", in_json(AMOUNTS)),
    **_under("yunikorn.apache.org", "task-groups", in_json(_ignoring_case(_TASK_GROUP))),
    **_under("yunikorn.apache.org", "user.info", in_json(_ignoring_case(fields(user=USER, groups=USER)))),
    **_under("internal.yunikorn.apache.org", "placeholder", VALUE),
    **_under("scheduling.volcano.sh", "group-name queue-name", NAME),
    **_under("scheduling.volcano.sh", "group-min-member", VALUE),
    **_under("scheduling.k8s.io", "group-template-name", NAME),
    **_under("volcano.sh", "task-spec job-name queue-name hierarchy", NAME),
    **_under("volcano.sh", "preemptable hierarchy-weights network-topology-mode network-topology-highest-tier", VALUE),
    **_under("volcano.sh", "task-index job-retry-count job-version closed-by-parent", VALUE),
    **_under("kueue.x-k8s.io", "workload prebuilt-workload-name pod-group-name role-hash podset-group-name", NAME),
    **_under("kueue.x-k8s.io", "job-min-parallelism pod-group-total-count podset-slice-size", VALUE),
    **_under("kueue.x-k8s.io", "podset-unconstrained-topology pod-group-serving", VALUE),
    **_under("kueue.x-k8s.io", "podset-required-topology podset-preferred-topology", KEY),
    **_under("kueue.x-k8s.io", "podset-slice-required-topology", KEY),
    **_under("kueue.x-k8s.io", "admission-gated-by", NAME),
    **_under("kai.scheduler", "topology-required-placement topology-preferred-placement", KEY),
    **_under("kai.scheduler", "batch-min-member", VALUE),
    **each_of("kai.scheduler/topology pod-group-name", NAME),
    **_under("alpha.jobset.sigs.k8s.io", "exclusive-topology", KEY),
    **_under("leaderworkerset.sigs.k8s.io", "exclusive-topology", KEY),
    **_under("leaderworkerset.sigs.k8s.io", "experimental-recreate-group-after-start", PRESENCE),
    **_under("batch.kubernetes.io", "job-completion-index", VALUE),
}


def _annotation(key: str) -> FieldRule | None:
    """Return the rule for one annotation, or None to drop it. One that only causes a caveat keeps just its key."""
    is_caveat = key in UNMODELLED_ANNOTATIONS or key.startswith("volcano.sh/oversubscription-")
    return _ANNOTATIONS.get(key, PRESENCE if is_caveat else None)


def annotation_key(key: str, names: Names) -> str:
    """Rename an annotation that is kept for the beginning of its key. The others are listed exactly."""
    return key if key in _ANNOTATIONS or key in UNMODELLED_ANNOTATIONS else names.key(key)


ANNOTATIONS: Final = Selected(_annotation, annotation_key)
UNLABELLED_METADATA: Final = only(
    "resourceVersion generation creationTimestamp deletionTimestamp deletionGracePeriodSeconds",
    **each_of("name generateName uid", NAME),
    namespace=NAMESPACE,
    annotations=ANNOTATIONS,
    ownerReferences=only("kind controller", apiVersion=API_VERSION, name=NAME, uid=NAME),
)
METADATA: Final = UNLABELLED_METADATA.plus(labels=LABELS)


def conditions(with_message: str = "") -> Struct:
    """Return the rule for the conditions of a status. ``with_message`` lists types, separated by spaces.

    Only those types keep their message, because the others can quote logs and commands.
    """
    types = with_message.split()

    def finish(condition: dict[str, Any], kept: dict[str, Any]) -> dict[str, Any]:
        # If --anonymize has replaced the type, it is a private one, and its reasons are private too.
        if kept.get("type") != condition.get("type"):
            kept.pop("reason", None)
        return kept if condition.get("type") in types else {key: kept[key] for key in kept if key != "message"}

    return replace(only("status reason lastTransitionTime", type=CONDITION, message=MESSAGE), finish=finish)
