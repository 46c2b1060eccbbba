"""The rule for a whole object of each kind."""

import re
from typing import Any, Final

from gangproof.review.snapshots.kept import claims, jobs, kueue, policies, queues, workloads
from gangproof.review.snapshots.kept.metadata import METADATA, UNLABELLED_METADATA, conditions
from gangproof.review.snapshots.kept.placement import LABELS, SELECTOR, TAINT, TOLERATION
from gangproof.review.snapshots.kept.pods import POD_SPEC, POD_STATUS, TEMPLATE
from gangproof.review.snapshots.newer_keys import restore_newer_keys
from gangproof.review.snapshots.rules import (
    AMOUNTS,
    API_VERSION,
    GROUP,
    KEY,
    NAME,
    PRESENCE,
    TAG,
    Custom,
    FieldRule,
    Map,
    Names,
    Scalar,
    Selected,
    Struct,
    each_of,
    fields,
    only,
)
from reference.manifests.core.objects import BUDGET, CORE

_HEADER: Final = only("kind", apiVersion=API_VERSION, metadata=UNLABELLED_METADATA)
_LABELLED: Final = _HEADER.plus(metadata=METADATA)
_OTHER: Final = _LABELLED.plus(spec=fields())
_PRIORITY_CLASS: Final = _HEADER.plus("value globalDefault preemptionPolicy")
_RELEASE_LABELS: Final = only(**{"app.kubernetes.io/name": NAME, "app.kubernetes.io/version": TAG})
_PATH: Final = Scalar(lambda text, names: re.sub(r"[^.\[\]]+", lambda key: names.field(key[0]), text))
_COMPONENT: Final = fields(podSets=fields("replicas", path=_PATH), template=_OTHER)


_NEW_NODE: Final = only(
    requirements=only("operator", key=KEY, values=NAME),
    taints=TAINT,
    nodeClassRef=only(group=GROUP, apiVersion=API_VERSION),
)


def rule_of(obj: dict[str, Any]) -> Struct:
    """Return the rule for an object. One of an unknown kind keeps its metadata and the names in its spec."""
    return KINDS.get((str(obj.get("apiVersion")).rpartition("/")[0], str(obj.get("kind"))), _OTHER)


def _component(component: Any, names: Names) -> Any:
    """An AppWrapper can hold any object. Of an unknown kind, only the pod templates that it declares are kept."""
    match component:
        case {"template": dict(template)} if rule_of(template) is not _OTHER:
            kept = _COMPONENT.plus(template=rule_of(template)).apply(component, names)
            restore_newer_keys(template, kept["template"], names)
            return kept
        case {"podSets": list(declared)}:
            paths = (str(each.get("path")) for each in declared if type(each) is dict)
            steps = [re.sub(r"\[[0-9]*\]", "", path).split(".")[1:] for path in paths]
            return _COMPONENT.plus(template=_along(steps, _LABELLED)).apply(component, names)
    return _COMPONENT.apply(component, names)


def _along(paths: list[list[str]], base: Struct) -> FieldRule:
    if [] in paths:
        return base.plus(**TEMPLATE.members)
    below = {key: [path[1:] for path in paths if path[0] == key] for key, *_ in paths}
    members = {**base.members, **{key: _along(rest, only()) for key, rest in below.items()}}
    return Selected(members.get, rename=lambda key, names: names.field(key))


KINDS: Final[dict[tuple[str, str], Struct]] = {
    (CORE, "Pod"): _LABELLED.plus(spec=POD_SPEC, status=POD_STATUS),
    (CORE, "Node"): _LABELLED.plus(
        spec=only("unschedulable", taints=TAINT),
        status=only(
            allocatable=AMOUNTS,
            capacity=AMOUNTS,
            conditions=conditions(),
            nodeInfo=only(kubeletVersion=TAG, bootID=PRESENCE),
        ),
    ),
    (CORE, "Service"): _HEADER.plus(spec=only(selector=LABELS)),
    (CORE, "Namespace"): _LABELLED.plus(status=only("phase")),
    # See ``configuration`` for its data.
    (CORE, "ConfigMap"): _HEADER.plus(metadata=UNLABELLED_METADATA.plus(labels=_RELEASE_LABELS)),
    (CORE, "ResourceQuota"): _HEADER.plus(
        spec=fields(
            "scopes", hard=AMOUNTS, scopeSelector=fields(matchExpressions=fields("scopeName operator", values=NAME))
        ),
        status=only(used=AMOUNTS),
    ),
    (CORE, "LimitRange"): _HEADER.plus(
        spec=fields(limits=fields("type", **each_of("min max default defaultRequest maxLimitRequestRatio", AMOUNTS)))
    ),
    ("node.k8s.io", "RuntimeClass"): _HEADER.plus(
        overhead=fields(podFixed=AMOUNTS), scheduling=fields(nodeSelector=LABELS, tolerations=TOLERATION)
    ),
    **{kind: _HEADER.plus(**rule.members) for kind, rule in claims.KINDS.items()},
    BUDGET: _HEADER.plus(
        spec=fields("minAvailable maxUnavailable unhealthyPodEvictionPolicy", selector=SELECTOR),
        status=only(
            "disruptionsAllowed currentHealthy desiredHealthy expectedPods observedGeneration",
            disruptedPods=Map(NAME, PRESENCE),
            conditions=conditions(),
        ),
    ),
    **{kind: _HEADER.plus(spec=spec) for kind, spec in policies.SPECS.items()},
    ("karpenter.sh", "NodePool"): _HEADER.plus(
        spec=only("replicas", limits=AMOUNTS, template=only(metadata=only(labels=LABELS), spec=_NEW_NODE)),
        status=only(resources=AMOUNTS, conditions=conditions()),
    ),
    ("cloud.google.com", "ComputeClass"): _HEADER.plus(
        spec=only(nodePoolAutoCreation=only("enabled"), autopilot=only("enabled"))
    ),
    ("karpenter.sh", "NodeClaim"): _LABELLED.plus(
        spec=_NEW_NODE, status=only(nodeName=NAME, allocatable=AMOUNTS, conditions=conditions())
    ),
    ("scheduling.k8s.io", "PriorityClass"): _PRIORITY_CLASS,
    ("kueue.x-k8s.io", "WorkloadPriorityClass"): _PRIORITY_CLASS,
    ("workload.codeflare.dev", "AppWrapper"): _LABELLED.plus(
        spec=jobs.DEADLINES.plus("suspend", managedBy=KEY, components=Custom(_component, _COMPONENT.member)),
        status=workloads.STATUS,
    ),
    **{
        kind: _LABELLED.plus(spec=jobs.DEADLINES.plus(**spec.members), status=workloads.STATUS)
        for kind, spec in workloads.SPECS.items()
    },
    **{kind: _LABELLED.plus(**rule.members) for kind, rule in (queues.KINDS | kueue.KINDS).items()},
}
