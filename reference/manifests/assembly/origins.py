"""Reads what a plan of evictions must know about a bound pod, and about a waiting gang."""

import itertools
from collections import Counter
from collections.abc import Sequence

from reference.cluster import Reason
from reference.cluster.owners import GangOrigin, PodOrigin
from reference.manifests.core.admission import rejection, with_default_amounts
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod, PodState
from reference.manifests.core.quota_limits import QuotaLimits
from reference.manifests.core.requests import effective_request
from reference.manifests.core.templates import section, text_at
from reference.parsing.document import Field, ManifestError

DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict"


class Origins:
    """The pods of one owner share their record."""

    def __init__(self, pods: Sequence[Pod], index: Index) -> None:
        self._index = index
        owned = (pod for pod in pods if pod.owners and not (pod.is_daemon or pod.is_terminating))
        unready = (pod for pod in owned if pod.is_waiting or (pod.is_bound and not is_ready(pod)))
        self._unsteady = {(pod.namespace, pod.owners[0]) for pod in unready}
        succeeded = (pod for pod in pods if pod.state is PodState.SUCCEEDED and pod.owners and not pod.is_template)
        self._succeeded = Counter((pod.namespace, pod.owners[0]) for pod in succeeded)
        self._refusals: dict[object, str] = {}
        self._known: dict[object, PodOrigin] = {}

    def of(self, pod: Pod) -> PodOrigin:
        """Return the origin of a bound pod."""
        kind, name = owner = pod.owners[0] if pod.owners else ("", "")
        protection = _protection(pod)
        is_steady = (pod.namespace, owner) not in self._unsteady
        obstacle = local_data(pod) or _obstacle(pod, kind, is_steady)
        grace = pod.spec.mapping().get("terminationGracePeriodSeconds")
        grace = grace if isinstance(grace, int) else 0
        is_pod_ready = (is_steady and bool(name)) or is_ready(pod)
        has_empty_dir = _has_volume(pod, "emptyDir")
        key = pod.namespace, owner, pod.scheduler, protection, obstacle, grace, is_pod_ready, has_empty_dir
        if key not in self._known:
            references = section(pod.source, "metadata").mappings_of("ownerReferences")
            version = next((str(own.get("apiVersion")) for own in references if own.get("name") == name), "")
            self._known[key] = PodOrigin(
                pod.scheduler or DEFAULT_SCHEDULER,
                group=version.rpartition("/")[0],
                kind=kind,
                name=name,
                is_steady=is_steady,
                protection=protection,
                obstacle=obstacle,
                has_workload=pod.workload is not None,
                grace_seconds=grace,
                is_ready=is_pod_ready,
                has_empty_dir=has_empty_dir,
                succeeded=self._succeeded[pod.namespace, owner],
            )
        return self._known[key]

    def refusal(self, pod: Pod) -> str:
        """Return why the API server would refuse the replacement of a bound pod, or the empty string."""
        if not pod.owners or pod.is_daemon or pod.is_terminating:
            return ""
        pod_sets = pod.workload.pod_sets if pod.workload else ()
        # The pod itself may have the defaults of an earlier LimitRange.
        template = next((pod_set.template for pod_set in pod_sets if pod_set.name == pod.role), pod.source)
        key = id(template)
        if key not in self._refusals:
            try:
                spec = with_default_amounts(section(template, "spec"), pod.namespace, self._index)
                reason = rejection(spec, pod.namespace, self._index) or self._omission(pod)
            except ManifestError:
                reason = None  # the pod runs, and its room counts, whatever is wrong with its template
            self._refusals[key] = str(reason or "")
        return self._refusals[key]

    def _omission(self, pod: Pod) -> Reason | None:
        """A later ResourceQuota may demand an amount. Only the pod shows those that its operator adds."""
        quotas = map(QuotaLimits, self._index.in_namespace(CORE, "ResourceQuota", pod.namespace))
        spec = with_default_amounts(pod.spec, pod.namespace, self._index)
        omissions = (quota.omission(spec, key) for quota in quotas if quota.covers(pod) for key in quota.hard)
        return next(filter(None, omissions), None)


def gang_origin(source: Object | Pod, pods: Sequence[Pod]) -> GangOrigin | None:
    """Return the origin of a waiting gang, or None if it has yet to be submitted."""
    if waiting := sorted(pod.name for pod in pods if pod.is_waiting and pod.is_live):
        return GangOrigin(tuple(waiting))
    obj = source if isinstance(source, Object) else source.workload.source if source.workload else None
    if obj is None or not is_stored(obj.field):
        return None
    if obj.group == "kueue.x-k8s.io":
        state = text_at(obj.status, "admission", "clusterQueue") + str(obj.spec.mapping().get("active", "")).lower()
    else:
        state = text_at(obj.status, "phase")
    return GangOrigin(resource=f"{obj.kind.lower()}.{obj.group}", name=obj.name, state=state)


def local_data(pod: Pod) -> str:
    """Return which volume keeps a pod on its node, as a clause, or the empty string."""
    if pod.claimed.is_unlocated:
        return "the input does not show which nodes its claims can reach"
    if pod.claimed.shared_volume:
        return "it shares a volume that only one node can mount"
    return "it has a hostPath volume" if _has_volume(pod, "hostPath") else ""


def _has_volume(pod: Pod, source: str) -> bool:
    return source in itertools.chain.from_iterable(pod.spec.mappings_of("volumes"))  # the keys of all volumes


def is_ready(pod: Pod) -> bool:
    """Hand-written pods have no conditions, so a bound pod is ready unless its status says otherwise."""
    conditions = section(pod.source, "status").mappings_of("conditions")
    readiness = (condition.get("status") for condition in conditions if condition.get("type") == "Ready")
    return next(readiness, "True") in ("True", True) and not is_unstarted(pod)


def is_unstarted(pod: Pod) -> bool:
    """Return whether the pod is in the phase Pending."""
    return text_at(pod.source, "status", "phase") == "Pending"


def _obstacle(pod: Pod, kind: str, is_steady: bool) -> str:
    if pod.named_node:
        return "its template names its node"
    if pod.troubles.rollout:
        return "its workload is rolling out"
    if any("resourceClaimName" in claim for claim in pod.spec.mappings_of("resourceClaims")):
        return "its ResourceClaim may stay allocated on its node"
    if kind != "StatefulSet":
        return ""
    pod_set = pod.workload.pod_sets[0] if pod.workload and pod.workload.source.kind == kind else None
    if not is_steady and (pod_set is None or pod_set.in_order):
        return "its StatefulSet waits for a pod that is not ready"
    if pod_set and _asks_for_more(section(pod_set.template, "spec"), pod.spec):
        return "the template of its StatefulSet has changed"
    return ""


def _asks_for_more(template: Field, spec: Field) -> bool:
    """Admission may have added to the pod, so only what the template adds shows a change."""
    wanted, present = (section(own, "nodeSelector").mapping() for own in (template, spec))
    try:
        fits = effective_request(template, None).fits_in(effective_request(spec, None))
    except ManifestError:
        return True
    return not fits or any(present.get(key) != value for key, value in wanted.items())


def _protection(pod: Pod) -> str:
    annotations = pod.annotations.raw
    if str(annotations.get(DO_NOT_DISRUPT, "false")).lower() != "false":
        return "do-not-disrupt"
    return 'safe-to-evict: "false"' if str(annotations.get(SAFE_TO_EVICT)).lower() == "false" else ""
