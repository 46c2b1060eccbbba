"""Applies the API server's admission plugins to a new pod: LimitRanges, RuntimeClasses, selectors, tolerations."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from reference.cluster import Caveat, Effect, Node, Operator, Reason, ReasonCode, Taint, TaintEffect
from reference.manifests.core.amounts import amount_of, kubernetes_resources
from reference.manifests.core.constraints import read_constraints, read_toleration
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored, texts
from reference.manifests.core.requests import effective_limits, effective_request
from reference.manifests.core.templates import extended, merged, patched, section, text_at
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

_CONTAINERS: Final = ("containers", "initContainers")
_PROVIDERS: Final = {
    "cloud.google.com/gke-": "GKE",
    "eks.amazonaws.com/": "EKS",
    "alpha.eksctl.io/": "EKS",
    "kubernetes.azure.com/": "AKS",
}
"""By the prefix of a node label. All three enable ExtendedResourceToleration, and AKS also PodNodeSelector.

Sources: "Amazon EKS platform versions" in the EKS user guide, and the list of admission controllers in the AKS FAQ.
"""
_PREFIXES: Final = tuple(_PROVIDERS)
_NODE_SELECTOR: Final = "scheduler.alpha.kubernetes.io/node-selector"
_PROJECT_SELECTOR: Final = "openshift.io/node-selector"
_NAMESPACE_PLUGINS: Final = {
    _NODE_SELECTOR: "PodNodeSelector",
    "scheduler.alpha.kubernetes.io/defaultTolerations": "PodTolerationRestriction",
}
_PRIORITY_CLASS: Final = ("scheduling.k8s.io", "PriorityClass")
_RUNTIME_CLASS: Final = ("node.k8s.io", "RuntimeClass")


def note_node(node: Node, index: Index) -> None:
    """Record the cluster's provider, and the taints that ExtendedResourceToleration can tolerate."""
    if not index.provider and (label := next((key for key in node.labels if key.startswith(_PREFIXES)), None)):
        index.provider = next(name for prefix, name in _PROVIDERS.items() if label.startswith(prefix))
    note_taints(node.taints, index)


def note_taints(taints: Iterable[Taint], index: Index) -> None:
    """Record those taints of present or future nodes whose key may be an extended resource."""
    for taint in taints:
        if "/" in taint.key and "kubernetes.io/" not in taint.key and taint.effect is TaintEffect.NO_SCHEDULE:
            index.extended_taints.add(taint)


def admitted(template: Field, namespace: str, index: Index) -> Field:
    """Return a pod or a template as the API server would store it."""
    original = template.need("spec", "the pod's spec")
    spec = with_default_amounts(original, namespace, index)
    if (runtime := index.find(*_RUNTIME_CLASS, text_at(spec, "runtimeClassName"))) is not None:
        overhead, scheduling = section(runtime.field, "overhead", "podFixed"), section(runtime.field, "scheduling")
        kubernetes_resources(overhead)  # an error points to the class, not to the pod
        spec = merged(spec, {"overhead": overhead.value, "nodeSelector": texts(scheduling, "nodeSelector").raw})
        spec = extended(spec, ["tolerations"], [each.value for each in scheduling.list_of("tolerations")])
    if selector := _namespace_selector(namespace, index):
        spec = patched(spec, nodeSelector=selector | texts(spec, "nodeSelector").raw)
    keys = [key for key in _untolerated(spec, index) if not _is_checked_first(key, index)] if index.provider else []
    spec = extended(spec, ["tolerations"], [{"key": key, "operator": "Exists", "effect": "NoSchedule"} for key in keys])
    if index.provider == "GKE":
        spec = extended(spec, ["tolerations"], list(_gke_tolerations(spec, index)))
    return template if spec is original else patched(template, spec=spec.value)


def rejection(spec: Field, namespace: str, index: Index) -> Reason | None:
    """Return why the API server refuses to create a pod. ``spec`` has been through ``admitted``."""
    if (home := index.find(CORE, "Namespace", namespace)) and text_at(home.status, "phase") == "Terminating":
        return Reason(f"namespace {namespace} is being deleted and accepts no pods", ReasonCode.REJECTED)
    for key, value in _namespace_selector(namespace, index).items():
        if texts(spec, "nodeSelector").raw.get(key, value) != value:
            return Reason(
                f"its nodeSelector conflicts with {key}={value} of namespace {namespace}", ReasonCode.REJECTED
            )
    name = _missing_priority_class(spec, index)
    if name and _has_live_priority_classes(index):
        return Reason(
            f"PriorityClass {name} does not exist", ReasonCode.MISSING_OBJECT, kind="PriorityClass", name=name
        )
    for limit_range, rule in _rules(namespace, index, "Container", "Pod"):
        subjects = {"the pod": patched(spec, overhead=None)}
        if text_at(rule, "type") == "Container":
            subjects = {
                f"container {text_at(each, 'name')}": Field(each.document, each.path, {"containers": [each.value]})
                for key in _CONTAINERS
                for each in spec.list_of(key)
            }
        for subject, own in subjects.items():
            for resource, problem in _violations(own, rule):
                text = f"LimitRange {limit_range.full_name} rejects {subject}: its {resource} {problem}"
                return Reason(text, ReasonCode.REJECTED, name=limit_range.full_name, resource=resource)
    return None


def _missing_priority_class(spec: Field, index: Index) -> str:
    """Return the class that a pod names, if it is neither built in nor in the input."""
    name = text_at(spec, "priorityClassName")
    is_known = name.startswith("system-") or index.find(*_PRIORITY_CLASS, name) is not None
    return "" if is_known else name


def _has_live_priority_classes(index: Index) -> bool:
    return any(is_stored(each.field) for each in index.of(*_PRIORITY_CLASS))


def manifest_caveats(spec: Field, index: Index) -> Iterator[Caveat]:
    """Yield the reasons for which the API server may refuse the pods of a manifest that is not applied yet."""
    name = _missing_priority_class(spec, index)
    # Only an API server that has the class fills in `priority`. Beside live classes, `rejection` knows the answer.
    if name and spec.get("priority") is None and not _has_live_priority_classes(index):
        text = f"PriorityClass {name} is not in the input: its pods are refused unless that class exists"
        yield Caveat("spec.priorityClassName", text)


def admission_caveats(spec: Field, index: Index) -> Iterator[Caveat]:
    """Yield a caveat if the input lacks what ``admitted`` needs for a new pod."""
    if (name := text_at(spec, "runtimeClassName")) and index.find(*_RUNTIME_CLASS, name) is None:
        text = f"RuntimeClass {name} is not in the input: its overhead and node selector are not applied"
        yield Caveat("spec.runtimeClassName", text, is_about_input=True)
    for key in _untolerated(spec, index):
        text = f"its pods do not tolerate the taint {key}, unless the API server runs ExtendedResourceToleration"
        yield Caveat("ExtendedResourceToleration", text, effects=Effect.ASSUMES)


def namespace_caveats(namespace: str, marks: Mapping[str, str], index: Index) -> Iterator[Caveat]:
    """Yield the webhooks and plugins that may change a new pod. ``marks`` are its labels and annotations."""
    own = index.find(CORE, "Namespace", namespace)
    marks = {**own.labels().raw, **own.annotations().raw, **marks} if own else marks
    is_meshed = marks.get("istio-injection") == "enabled" or "istio.io/rev" in marks
    if marks.get("sidecar.istio.io/inject", str(is_meshed).lower()) == "true":
        yield Caveat(
            "sidecar injection",
            "Istio adds a sidecar to its pods, whose requests are not counted",
            effects=Effect.HIDES_USAGE,
        )
    if marks.get("linkerd.io/inject") == "enabled":
        yield Caveat(
            "sidecar injection",
            "Linkerd adds a sidecar to its pods, whose requests are not counted",
            effects=Effect.HIDES_USAGE,
        )
    for key, plugin in _NAMESPACE_PLUGINS.items():
        if marks.get(key) and (key, index.provider) != (_NODE_SELECTOR, "AKS"):
            text = f"the namespace's annotation {key} is not applied: it needs the plugin {plugin}"
            yield Caveat(plugin, text, is_about_input=True)


def _namespace_selector(namespace: str, index: Index) -> dict[str, str]:
    own = index.find(CORE, "Namespace", namespace)
    key = _NODE_SELECTOR if index.provider == "AKS" else _PROJECT_SELECTOR
    pairs = (each.partition("=") for each in own.annotations().raw.get(key, "").split(",") if each) if own else ()
    return {key.strip(): value.strip() for key, _, value in pairs}


def _untolerated(spec: Field, index: Index) -> list[str]:
    """Return the extended resources that a pod requests and that are the key of a taint that it does not tolerate."""
    if not index.extended_taints:
        return []
    tolerations = [read_toleration(each) for each in spec.list_of("tolerations")]
    keys = {taint.key for taint in index.extended_taints if not any(each.tolerates(taint) for each in tolerations)}
    return [name for name in effective_request(spec) if name in keys] if keys else []


def _gke_tolerations(spec: Field, index: Index) -> Iterator[dict[str, str]]:
    """GKE taints Arm nodes and those of a compute class, and adds the toleration to a pod that selects them."""
    rules = read_constraints(spec)
    listed = (each for term in rules.affinity_terms for each in term if each.operator is Operator.IN)
    required = [(each.key, value) for each in listed for value in each.values]
    for key, value in dict.fromkeys((*rules.node_selector, *required)):
        is_tainted = key == "cloud.google.com/compute-class" or (key, value) == ("kubernetes.io/arch", "arm64")
        if is_tainted and not _is_checked_first(key, index):
            yield {"key": key, "value": value, "effect": "NoSchedule"}


def _is_checked_first(key: str, index: Index) -> bool:
    """Return whether Kueue checks this taint against the template, before the API server sees a pod."""
    flavors = (each.spec for each in index.of("kueue.x-k8s.io", "ResourceFlavor"))
    return any(
        spec.get("topologyName") or any(text_at(taint, "key") == key for taint in spec.list_of("nodeTaints"))
        for spec in flavors
    )


def _rules(namespace: str, index: Index, *types: str) -> Iterator[tuple[Object, Field]]:
    for each in index.in_namespace(CORE, "LimitRange", namespace):
        yield from ((each, rule) for rule in each.spec.list_of("limits") if text_at(rule, "type") in types)


def _quantities(holder: Field, *keys: str) -> dict[str, str]:
    """Merge resource lists. Each takes precedence over those before it."""
    for key in keys:
        kubernetes_resources(holder.get(key))  # an error points to the original
    return {name: amount.scalar() for key in keys for name, amount in section(holder, key).members()}


def with_default_amounts(spec: Field, namespace: str, index: Index) -> Field:
    """Return a pod spec with the requests and limits that LimitRanges add."""
    for _, rule in _rules(namespace, index, "Container"):
        spec = _with_defaults(spec, rule)
    return spec


def _with_defaults(spec: Field, rule: Field) -> Field:
    limits, requests = _quantities(rule, "max", "default"), _quantities(rule, "min", "max", "default", "defaultRequest")

    def fill(container: Field) -> object:
        own = section(container, "resources")
        filled = patched(
            own, limits=limits | _quantities(own, "limits"), requests=requests | _quantities(own, "limits", "requests")
        )
        return patched(container, resources=filled.value).value

    return patched(spec, **{key: [fill(each) for each in spec.list_of(key)] for key in _CONTAINERS if spec.get(key)})


def _violations(spec: Field, rule: Field) -> Iterator[tuple[str, str]]:
    requests, limits = effective_request(spec), effective_limits(spec)
    for key in ("min", "max", "default", "maxLimitRequestRatio"):
        for name, bound in section(rule, key).members():
            request, limit = requests.amount(base_name(name)), limits.amount(base_name(name))
            if key == "min":
                if request < amount_of(bound, name):
                    yield name, f"request is below the minimum of {bound.scalar()}"
            elif key == "default":
                if request > limit == amount_of(bound, name):
                    yield name, f"request exceeds the default limit of {bound.scalar()}"
            elif base_name(name) not in limits:
                yield name, "limit is not set"
            elif key == "max":
                if max(request, limit) > amount_of(bound, name):
                    yield name, f"exceeds the maximum of {bound.scalar()}"
            elif limit * 1000 > request * amount_of(bound, "cpu"):  # the ratio in thousandths
                yield name, f"limit is more than {bound.scalar()} times its request"
