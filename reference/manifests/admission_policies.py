"""Admission policies are not evaluated, so each puts in doubt the gangs whose objects it may refuse or change."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, GangState, GangStatus
from reference.manifests.core.devices import DEVICE_CLASS, OF_CLASS
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import NAMESPACE_NAME, read_label_selector
from reference.manifests.core.objects import CORE
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section, text_at
from reference.manifests.workloads import ADAPTERS
from reference.parsing.document import Field, ManifestError

_MUTATING: Final = "MutatingAdmissionPolicy"
_POLICIES: Final = ("ValidatingAdmissionPolicy", _MUTATING)
POLICY_KINDS: Final = (*_POLICIES, *(f"{kind}Binding" for kind in _POLICIES))
POLICY_GROUP: Final = "admissionregistration.k8s.io"
_PLURALS: Final = {
    "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": "validatingadmissionpolicybindings",
    "MutatingAdmissionPolicy": "mutatingadmissionpolicies",
    "MutatingAdmissionPolicyBinding": "mutatingadmissionpolicybindings",
}
POLICY_RESOURCES: Final = {f"{name}.{POLICY_GROUP}": kind for kind in POLICY_KINDS for name in (kind, _PLURALS[kind])}
"""Each kind by the names under which a snapshot records that it could not discover or list it."""
_WORST: Final = Effect.BLOCKS | Effect.EVICTS
"""One refused binding leaves a gang below its minimum."""
# Controllers create these kinds for other workloads, so they matter even if the input has none.
_CREATED: Final = (("batch", "Job"), ("jobset.x-k8s.io", "JobSet"), ("ray.io", "RayCluster"))
_BETWEEN: Final = {
    ("apps", "Deployment"): ("apps", "ReplicaSet"),
    ("leaderworkerset.x-k8s.io", "LeaderWorkerSet"): ("apps", "StatefulSet"),
    ("batch.volcano.sh", "CronJob"): ("batch.volcano.sh", "Job"),
    ("ray.io", "RayCronJob"): ("ray.io", "RayJob"),
    ("sparkoperator.k8s.io", "ScheduledSparkApplication"): ("sparkoperator.k8s.io", "SparkApplication"),
}
"""By kind of workload, the kind through which its controller creates the pods."""
_GROUPS: Final = (
    ("kueue.x-k8s.io", "workloads"),
    *((group, "podgroups") for group in ("scheduling.k8s.io", "scheduling.volcano.sh", "scheduling.x-k8s.io")),
)


@dataclass(frozen=True, slots=True)
class _Request:
    """A request to the API server that a gang may depend on, and what follows if it is refused."""

    operation: str
    group: str
    resource: str
    effects: Effect = Effect.BLOCKS


def policy_caveats(
    objects: Sequence[tuple[Field, str]], cluster: Cluster, members: Mapping[str, Sequence[Pod]], index: Index
) -> Iterator[tuple[Field, Caveat]]:
    """Yield the caveats of the policies among ``objects``, each of which comes with its kind."""
    gangs = [gang for gang in cluster.statuses if gang.state is not GangState.FINISHED] if objects else []
    alike: dict[tuple[str, tuple[_Request, ...]], list[str]] = {}
    for gang in gangs:
        requests = tuple(_requests(gang, members.get(gang.name, ()), cluster.system, index))
        alike.setdefault((gang.definition.namespace, requests), []).append(gang.name)
    for policy, kind in objects:
        if kind not in _POLICIES:
            continue
        bindings = [binding for binding, other in objects if other == f"{kind}Binding"]
        effects: dict[str, Effect] = {}
        for (namespace, requests), names in alike.items():
            effects |= dict.fromkeys(names, _effects(policy, bindings, namespace, requests, index))
        yield from ((policy, caveat) for caveat in _caveats(policy, kind, effects))


def unlisted_policy_caveats(objects: Sequence[tuple[Field, str]], unlisted: Collection[str]) -> Iterator[Caveat]:
    """Yield the caveats of the kinds that a snapshot could not list. It takes a policy and a binding to do harm."""
    possible = {*unlisted, *(kind for _, kind in objects)}
    for kind in _POLICIES:
        pair = {kind, f"{kind}Binding"}
        if pair <= possible and not pair.isdisjoint(unlisted):
            text = f"a {kind} may apply to workloads: the snapshot could not list the policies or their bindings"
            effects = _WORST | Effect.PROTECTS_VICTIMS
            yield Caveat(kind, text, effects=effects | Effect.ADMITS if kind == _MUTATING else effects)


def _caveats(policy: Field, kind: str, effects: Mapping[str, Effect]) -> Iterator[Caveat]:
    """``effects`` are by gang. One caveat is enough if they are the same for all."""
    caveat = Caveat(kind, f"{kind} {text_at(policy, 'metadata', 'name')} may apply to workloads, and is not evaluated")
    if kind == _MUTATING and any(effects.values()):  # a changed pod may take the room of any gang, or leave it some
        combined = Effect.BLOCKS | Effect.ADMITS
        for own in effects.values():
            combined |= own
        effects = {"": combined}
    elif len(distinct := set(effects.values())) == 1:
        effects = {"": distinct.pop()}
    return (replace(caveat, gang=gang, effects=own) for gang, own in effects.items() if own)


def _requests(gang: GangStatus, pods: Sequence[Pod], system: str, index: Index) -> Iterator[_Request]:
    yield _Request("CREATE", CORE, "pods")
    yield _Request("CREATE", CORE, "pods/binding", _WORST)
    yield _Request("CREATE", CORE, "bindings", _WORST)
    yield _Request("CREATE", CORE, "pods/eviction", Effect.PROTECTS_VICTIMS)
    # YuniKorn deletes a placeholder before it binds the pod, and Kueue's victims end when their pods are deleted.
    needs_deletion = system in ("yunikorn", "kueue")
    yield _Request("DELETE", CORE, "pods", Effect.BLOCKS if needs_deletion else Effect.PROTECTS_VICTIMS)
    if system == "kueue":  # it removes the scheduling gates of pods, and resumes their jobs
        yield _Request("UPDATE", CORE, "pods")
    workloads = [each for each in index.kinds() if each in ADAPTERS]
    for group, kind in (*_CREATED, *workloads, *(_BETWEEN[each] for each in workloads if each in _BETWEEN)):
        for operation in ("CREATE", "UPDATE") if system == "kueue" else ("CREATE",):
            yield _Request(operation, group, f"{kind.lower()}s")
    for group, resource in _GROUPS:
        yield from _written(group, resource)
    if _may_claim_devices(gang, pods, index):
        yield from _written("resource.k8s.io", "resourceclaims")
        yield _Request("CREATE", "resource.k8s.io", "resourceclaimtemplates")
    if any(pod.claimed.has_volumes for pod in pods):
        yield from _written(CORE, "persistentvolumeclaims")


def _written(group: str, resource: str) -> Iterator[_Request]:
    """Yield the requests for an object that is created for a gang, and in which the scheduler records its decision."""
    yield _Request("CREATE", group, resource)
    yield _Request("UPDATE", group, resource)
    yield _Request("UPDATE", group, f"{resource}/status")


def _may_claim_devices(gang: GangStatus, pods: Sequence[Pod], index: Index) -> bool:
    """The scheduler also creates a claim for an extended resource that DRA supplies."""
    supplied = {text_at(each.spec, "extendedResourceName") for each in index.of(*DEVICE_CLASS)}
    asked = {name for group in gang.definition.task_groups for name in group.min_resource}
    is_supplied = any(name in supplied or name.startswith(OF_CLASS) for name in asked)
    return is_supplied or any(pod.spec.mapping().get("resourceClaims") for pod in pods)


def _effects(
    policy: Field, bindings: Sequence[Field], namespace: str, requests: Sequence[_Request], index: Index
) -> Effect:
    """A policy applies to the requests that match both its own constraints and those of one of its bindings."""
    effects = Effect.NONE
    try:
        constraints = section(policy, "spec", "matchConstraints")
        for binding in (section(each, "spec") for each in bindings):
            if text_at(binding, "policyName") != text_at(policy, "metadata", "name"):
                continue
            if _only_reports(binding) and not _may_fail_closed(section(policy, "spec")):
                continue
            narrowed = section(binding, "matchResources")
            if not (_may_select(constraints, namespace, index) and _may_select(narrowed, namespace, index)):
                continue
            for request in requests:
                is_bound = not narrowed.list_of("resourceRules") or _has_rule_for(narrowed, request)
                if is_bound and _has_rule_for(constraints, request):
                    effects |= request.effects
    except ManifestError:  # for example, a template with variables
        return _WORST
    return effects


def _only_reports(binding: Field) -> bool:
    actions = _strings(binding, "validationActions")
    return bool(actions) and "Deny" not in actions


def _may_fail_closed(spec: Field) -> bool:
    """Missing parameters and an error in an audit annotation deny a request, whatever the binding's actions."""
    may_fail = spec.get("paramKind") is not None or bool(spec.list_of("auditAnnotations"))
    return may_fail and text_at(spec, "failurePolicy") != "Ignore"


def _may_select(constraints: Field, namespace: str, index: Index) -> bool:
    """Without its Namespace object, only the label with the name of a namespace is known."""
    if (selector := constraints.get("namespaceSelector")) is None:
        return True
    known = index.find(CORE, "Namespace", namespace)
    labels = {**(known.labels().raw if known else {}), NAMESPACE_NAME: namespace}
    return all(rule.matches(labels) for rule in read_label_selector(selector) if known or rule.key == NAMESPACE_NAME)


def _has_rule_for(constraints: Field, request: _Request) -> bool:
    resource, _, subresource = request.resource.partition("/")
    # `*` is every resource but no subresource, and `pods/*` also matches pods themselves.
    spellings = {request.resource, f"{resource}/*", "*/*", f"*/{subresource}" if subresource else "*"}
    return any(
        _strings(rule, "apiGroups") & {request.group, "*"}
        and (_strings(rule, "operations") or {"*"}) & {request.operation, "*"}
        and _strings(rule, "resources") & spellings
        for rule in constraints.list_of("resourceRules")
    )


def _strings(parent: Field, key: str) -> set[str]:
    return {each.string() for each in parent.list_of(key)}
