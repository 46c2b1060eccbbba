"""Reads the parsed input as a ``Cluster``, as one scheduler sees it.

With two waiting Volcano Jobs and a running Deployment, the steps are these:

1. Find all pods: those that exist, and those that the controllers of the Jobs will create.
2. Choose the scheduler, here Volcano. Each has a ``QueueSystem``, which recognises and reads its objects.
3. Let that read its gangs and queues into a ``ClusterBuilder``.
4. Add the pods of other schedulers, here those of the Deployment, as load.
5. Add what depends on all gangs.

One unreadable object of a live cluster must not hide the rest. It is reported, and the steps run again without it.

A *stored* or *live* object comes from an API server, unlike a manifest that was never applied. A *hold* is the reason
why a waiting pod cannot be scheduled yet. ``diagnostics`` collects the warnings, and why an answer may be wrong.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from reference.cluster import Application, Cluster
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.claims import Claims
from reference.manifests.assembly.ownership import link_workloads
from reference.manifests.assembly.peers import link_peers
from reference.manifests.assembly.queue_system import System
from reference.manifests.assembly.unread import has_ended
from reference.manifests.core.leftovers import Leftovers
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.existing_pods import existing_pods
from reference.manifests.kubernetes.configuration import default_spread_keys
from reference.manifests.kubernetes.resource_quotas import note_executor_quota
from reference.manifests.kubernetes.system import KUBERNETES, is_coscheduled
from reference.manifests.kueue.claims import add_stand_ins
from reference.manifests.kueue.system import KUEUE
from reference.manifests.last_steps import finish_cluster
from reference.manifests.other_schedulers import foreign_pods
from reference.manifests.scheduler_names import check_scheduler_names
from reference.manifests.schemas.mistakes import object_mistakes
from reference.manifests.systems import QUEUE_SYSTEMS, choose_scheduler, pods_by_scheduler
from reference.manifests.workloads import Workload
from reference.manifests.yunikorn.system import YUNIKORN
from reference.parsing.document import ManifestError, VariableError

if TYPE_CHECKING:
    from reference.manifests.contents import Contents

_MAX_SKIPPED: Final = 30
"""The most live objects that are skipped as unreadable. Each costs another pass over the input, hence the limit."""


def read_cluster(collection: Contents, system: System | None = None) -> Cluster:
    """Read the snapshot for ``system``, or by default for the scheduler with waiting gangs. Raises ManifestError.

    If an object of a live cluster causes an error, it becomes a finding and the cluster is read again without it.
    So does a manifest with a variable such as ``${REPLICAS}``, unless the user has named its file and not only its
    directory. Any other error is raised.
    """
    skipped = 0
    while skipped < _MAX_SKIPPED:
        saved = collection.diagnostics.save()
        try:
            return _read_once(collection, system)
        except ManifestError as error:
            culprit = collection.index.object_at(error)
            is_template = isinstance(error, VariableError) and error.file not in collection.named_files
            # A ConfigMap may configure the scheduler. Without it, or without a Node, the answer would be about
            # another cluster.
            if culprit is None or culprit.kind in ("ConfigMap", "Node"):
                raise
            if not is_template and not is_stored(culprit.field):
                _warn_of_unknown_keys(collection, culprit)
                raise
            if not is_template:
                skipped += 1
            collection.diagnostics.restore(saved)
            _skip(collection, culprit, error, is_template=is_template)
    return _read_once(collection, system)


def _warn_of_unknown_keys(collection: Contents, culprit: Object) -> None:
    """An error about one field may be caused by a slip in another, as when ``replica`` leaves a task without pods."""
    for mistake in object_mistakes(culprit.field, culprit.group, culprit.kind):
        if mistake.is_unknown_key:
            collection.diagnostics.finding(mistake.field, mistake.text, of_key=True)


def _skip(collection: Contents, culprit: Object, error: ManifestError, *, is_template: bool) -> None:
    """Remove an unreadable object, and report what it may hold or wait for.

    ``is_template`` says that it is unreadable because it has a variable that nobody has filled in.
    """
    collection.index.remove(culprit)
    field = culprit.field
    is_bound = field.peek("spec", "nodeName") and field.peek("status", "phase") not in ("Succeeded", "Failed")
    is_work = culprit.kind in ("Pod", "PodGroup", "Workload") or culprit.kind.endswith("Job")
    may_wait = is_work and not (is_template or is_bound or has_ended(culprit))
    text = collection.diagnostics.skipped(
        field,
        f"{culprit.kind} {culprit.display_name}",
        error,
        kind=culprit.kind,
        is_in_use=bool(is_bound or field.peek("status", "admission")),
        waiting=None if may_wait else (),  # None: its waiting pods are unknown. (): it has none.
    )
    collection.derived.unreadable[culprit.name] = text
    collection.derived.unreadable[culprit.display_name] = text


def _read_once(collection: Contents, system: System | None) -> Cluster:
    pods, workloads = _all_pods(collection)

    # Two values of ``System`` have no ``QueueSystem`` of their own, and are read as Kubernetes:
    # coscheduling is a plugin of kube-scheduler, and KubeRay's pods are placed by it.
    named = next((known for known in QUEUE_SYSTEMS if known.system is system), KUBERNETES) if system else None
    by_scheduler = pods_by_scheduler(collection, pods, named)
    detected = named or choose_scheduler(collection, by_scheduler)
    chosen = detected or YUNIKORN  # its reader also serves an input that points to no scheduler
    if chosen is KUBERNETES:
        check_scheduler_names(collection, pods, of_gang_scheduler=list(filter(is_coscheduled, pods)))
    else:
        check_scheduler_names(collection, pods, of_gang_scheduler=[] if chosen is KUEUE else by_scheduler[chosen])

    builder = ClusterBuilder(collection, pods, detected.system.value if detected else "")
    if chosen is KUEUE:
        add_stand_ins(builder)  # pods for the Workloads whose jobs are not in the input, so that their volumes count
    claims = Claims(builder)  # applies the pods' claims of volumes and devices
    finished = (job for job in workloads if job.finished)
    builder.gangs.finished_workloads = {(job.source.namespace, job.source.kind, job.name) for job in finished}
    _read_namespace_weights(builder)
    note_executor_quota(builder)  # Spark's executors may exceed a ResourceQuota

    # The scheduler places the pods that ask for it, and may adopt some that ask for none.
    placed = {*by_scheduler[chosen], *filter(chosen.adopts(collection), by_scheduler[None])}
    if chosen is KUEUE:
        placed.update(by_scheduler[KUBERNETES])  # the model of Kueue includes kube-scheduler
    chosen.read(builder, [pod for pod in pods if pod in placed])
    _add_held_without_pods(builder, workloads)
    foreign = foreign_pods(builder, chosen, by_scheduler, placed)
    if system is not None:
        builder.setup.system = system.value  # the reader may have guessed another, such as coscheduling
    return finish_cluster(builder, claims, foreign)


def _all_pods(collection: Contents) -> tuple[Sequence[Pod], Sequence[Workload]]:
    """Return the pods that exist or will be created, and the jobs and services that they belong to."""
    existing = existing_pods(collection)
    now = collection.snapshots.taken_at or collection.times.newest_creation(existing)
    pods, workloads = link_workloads(collection.index, existing, now)
    collection.derived.pods = pods
    link_peers(collection, pods, default_spread_keys(collection))  # for kube-scheduler's default spreading
    collection.derived.leftovers = Leftovers(collection.times, collection.diagnostics)
    collection.derived.leftovers.find(pods)  # the pods that should have been removed long ago
    return pods, workloads


def _read_namespace_weights(builder: ClusterBuilder) -> None:
    """Read Volcano's namespace weights from ResourceQuotas. The fairness objective uses them under any scheduler."""
    for quota in builder.index.of(CORE, "ResourceQuota"):
        from reference.manifests.volcano.queues import namespace_weight

        weight = namespace_weight(quota.field, builder.diagnostics)
        if weight is not None:
            builder.setup.namespace_weights[quota.namespace] = max(
                builder.setup.namespace_weights.get(quota.namespace, 1), weight
            )


def _add_held_without_pods(builder: ClusterBuilder, workloads: Sequence[Workload]) -> None:
    """A workload whose pods are unknown, such as one with a missing runtime, is still a gang with a cause."""
    for workload in workloads:
        if (
            workload.hold is not None
            and not workload.pod_sets
            and not any(pod.workload is workload for pod in builder.pods)
        ):
            builder.add(workload.source, Application(workload.full_name, "", ()), [], [], hold=workload.hold)
