"""Reads the ElasticQuotas of scheduler-plugins as one queue for each namespace.

A namespace may use up to ``max``, and all together up to the sum of their ``min``. A resource that is missing from
``min`` is 0. So is one that is missing from ``max``, unless it is an extended resource.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from reference.cluster.queue import Queue, QueueTree
from reference.cluster.resources import MEMORY, VCORE, Resources, total
from reference.manifests.assembly.queue_tree import segment
from reference.manifests.core.amounts import kubernetes_resources
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.pods import Pod
from reference.manifests.core.requests import effective_request
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.field_caveats import object_caveats
from reference.manifests.yunikorn.queues import DEFAULT_QUEUE, ROOT

PARENT: Final = f"{ROOT}.elastic"
_NATIVE: Final = frozenset({VCORE, MEMORY, "ephemeral-storage"})


def read_quotas(
    objects: Iterable[Object], diagnostics: Diagnostics, pods: Sequence[Pod] = ()
) -> tuple[QueueTree, Mapping[str, str]]:
    """Return the tree, and the queue of each namespace that has a quota. Raises ManifestError."""
    quotas: dict[str, Object] = {}
    for each in objects:
        if quotas.setdefault(each.namespace, each) is not each:
            raise each.name_field().invalid(f"namespace {each.namespace!r} already has an ElasticQuota")
        for caveat in object_caveats(each):
            diagnostics.caveat(each.field, caveat)
    requested: set[str] = set()
    for pod in pods:
        if pod.is_active and pod.namespace in quotas:
            requested.update(name for name, amount in effective_request(pod.spec).items() if amount)
    minima, queues = list[Resources](), dict[str, Queue]()
    for namespace, each in sorted(quotas.items()):
        least, most = (kubernetes_resources(each.spec.get(key), is_limit=True) for key in ("min", "max"))
        if not least.fits_in_limit(most) and not is_stored(each.field):
            raise each.spec.need("min", "amounts").invalid("min exceeds max")
        if each.spec.get("max") is not None:
            most = Resources({**dict.fromkeys(sorted(requested & _NATIVE), 0), **most})
        minima.append(least)
        deserved = Resources({name: min(amount, most.get(name, amount)) for name, amount in least.items()})
        queues[namespace] = Queue(f"{PARENT}.{segment(namespace)}", most, deserved=deserved)
    shared = Resources({**dict.fromkeys(sorted(requested), 0), **total(minima)})
    together = Queue(PARENT, shared, children=tuple(queues.values()), is_parent=True)
    root = Queue(ROOT, children=(Queue(DEFAULT_QUEUE), together), is_parent=True)
    return QueueTree(root), {namespace: queue.name for namespace, queue in queues.items()}
