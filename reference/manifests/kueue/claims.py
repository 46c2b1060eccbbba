"""What Kueue makes of claims. It does not look at volumes, and charges quota for the devices of mapped classes."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from reference.cluster import Effect, Operator, Reason, ReasonCode, Requirement, Resources
from reference.cluster.settings.kueue import KueueSettings, Transformation
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.core.claimed import NO_CLAIMS, Claimed, Terms, matching
from reference.manifests.core.constraints import NODE_NAME
from reference.manifests.core.device_claims import SUBJECT, claim_sources, device_requests
from reference.manifests.core.devices import OF_CLASS
from reference.manifests.core.objects import whole_number
from reference.manifests.core.pod_reading import read_pod
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import KUEUE_HANDLES_DRA
from reference.manifests.core.templates import patched, section, text_at
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.configuration import Configuration
from reference.manifests.quantity import base_name, kubernetes_amount


def add_stand_ins(builder: ClusterBuilder) -> None:
    """Add a pod for each pod set of a Workload whose job is not in the input, so that its claims count."""
    workloads = [each for each in builder.index.of(GROUP, "Workload") if not each.has_condition("Finished")]
    owners = (
        {(p.namespace, *owner) for p in builder.pods for owner in (("Pod", p.name), *p.owners)} if workloads else ()
    )
    for each in workloads:
        if any((each.namespace, *owner) in owners for owner in each.owners()):
            continue
        for pod_set in each.spec.list_of("podSets"):
            spec, name = section(pod_set, "template", "spec"), text_at(pod_set, "name") or "main"
            if spec.mapping().get("volumes") or spec.mapping().get("resourceClaims"):
                metadata = {"name": f"{each.name}-{name}", "namespace": each.namespace}
                pod = read_pod(patched(section(pod_set, "template"), metadata=metadata), each.number)
                count = whole_number(pod_set.get("count"), 1)
                builder.stand_ins[each.full_name, name] = replace(pod, is_template=True, count=count)


def of_pod_set(pods: Sequence[Pod]) -> Claimed:
    """Return the claims that the pods of one pod set have in common."""
    own = [pod.claimed for pod in pods if pod.is_waiting] or [pod.claimed for pod in pods if pod.is_bound]
    if len({(each.request, each.terms, each.shared_volume, each.affinity) for each in own}) < 2:
        return own[0] if own else NO_CLAIMS
    least = {name: min(each.request.amount(name) for each in own) for name in own[0].request}
    common = Claimed(Resources({name: amount for name, amount in least.items() if amount}))
    if not any(pod.is_waiting for pod in pods):
        return common
    return common.with_caveat("spec.volumes", "the pods of one pod set differ in their claims, which is not modelled")


def apply_claims(
    builder: ClusterBuilder, managed: Collection[Pod], config: Configuration, settings: KueueSettings
) -> KueueSettings:
    """Adapt the claims of the managed pods. Return the settings with the quota that devices and attachments need."""
    pods = [pod for pod in (*managed, *builder.stand_ins.values()) if pod.claimed is not NO_CLAIMS]
    if not pods:
        return settings
    flavors = _Flavors(builder, settings)
    for pod in (each for each in pods if each.is_waiting):
        pod.claimed = flavors.adapted(pod.claimed)
        if pod.spec.mapping().get("resourceClaims"):
            _check_devices(pod, builder, config)
    names = sorted({name for pod in pods for name in pod.claimed.request})
    charges = tuple(_charge(name, config) for name in names)
    return replace(settings, transformations=(*settings.transformations, *charges))


class _Flavors:
    """Kueue compares a pod's affinity with the labels of a flavor, but does not see its volumes and devices."""

    def __init__(self, builder: ClusterBuilder, settings: KueueSettings) -> None:
        self._flavors, self._known = settings.flavors, dict[tuple[Terms, bool], tuple[Terms, str]]()
        self._nodes = [replace(node, labels={**node.labels, NODE_NAME: name}) for name, node in builder.nodes.items()]

    def adapted(self, claimed: Claimed) -> Claimed:
        """Return the claims with terms that no flavor can conflict with."""
        if (key := (claimed.terms, bool(claimed.request))) not in self._known:
            self._known[key] = self._adapt(*key)
        terms, topology_flavor = self._known[key]
        claimed = replace(claimed, terms=terms)
        if not topology_flavor:
            return claimed
        text = f"Kueue chooses the nodes of flavor {topology_flavor} without looking at volumes and devices"
        return replace(claimed, may_stray=True).with_caveat("topology", text, Effect.BLOCKS | Effect.MOVES_PODS)

    def _adapt(self, terms: Terms, has_request: bool) -> tuple[Terms, str]:
        """Return terms that use no label of a flavor, and a topology-aware flavor with a node that may not suit."""
        in_reach = {node.name for node in matching(terms, self._nodes)}
        others = [node for node in self._nodes if node.name not in in_reach]
        keys = {each.key for term in terms for each in term}
        if not all(terms) or any(key in keys for flavor in self._flavors for key, _ in flavor.node_labels):
            origins = " or ".join(sorted({requirement.origin for term in terms for requirement in term} - {""}))
            elsewhere = Requirement(NODE_NAME, Operator.NOT_IN, tuple(node.name for node in others), origin=origins)
            terms = ((elsewhere,),) if others else ()
        unsuited = self._nodes if has_request else others
        flavors = (
            f for f in self._flavors if f.levels and any(n.labels.items() >= set(f.node_labels) for n in unsuited)
        )
        return terms, next((each.name for each in flavors), "")


def _check_devices(pod: Pod, builder: ClusterBuilder, config: Configuration) -> None:
    if pod.is_scheduler_final and not pod.spec.list_of("schedulingGates"):
        return  # it has been admitted
    refusal, is_on = next(_refusals(pod, builder, config), ""), config.counts_devices
    if is_on is False and config.release in KUEUE_HANDLES_DRA:
        refusal = "its feature gate KueueDRAIntegration is off"
    elif is_on is False or not refusal:
        return
    if is_on is None:
        text = f"since release 0.18, Kueue refuses it because {refusal}; the input does not show the release"
        pod.claimed = pod.claimed.with_caveat(SUBJECT, text)
    else:
        hold = Reason(f"Kueue refuses its ResourceClaims because {refusal}", ReasonCode.REJECTED)
        pod.claimed, pod.hold = replace(pod.claimed, hold=hold), hold


def _refusals(pod: Pod, builder: ClusterBuilder, config: Configuration) -> Iterator[str]:
    for each in pod.spec.list_of("resourceClaims"):
        if isinstance(each.value, dict) and text_at(each, "resourceClaimName"):
            yield "it supports only ResourceClaimTemplates"
    for _, source in claim_sources(pod, builder.index):
        if not source:
            continue
        for request in device_requests(source):
            name, stated = text_at(request, "deviceClassName"), request.mapping()
            if stated.get("firstAvailable") or text_at(request, "allocationMode") == "All":
                yield "it supports only requests for an exact count"
            elif name not in config.device_classes and not stated.get("adminAccess"):
                yield f"DeviceClass {name} is not mapped in resources.deviceClassMappings"


def _charge(resource: str, config: Configuration) -> Transformation:
    """Return the quota that a resource of the nodes needs, which is none unless it counts a mapped class."""
    name = config.device_classes.get(resource.removeprefix(OF_CLASS)) if config.counts_devices else None
    outputs = ((base_name(name), kubernetes_amount("1", name), kubernetes_amount("1", resource)),) if name else ()
    return Transformation(resource, outputs, replaces=True)
