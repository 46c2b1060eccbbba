"""The gangs that a pod with a zonal volume can keep from a node.

The shim skips the volume plugins when it checks a reservation (pkg/plugin/predicates/predicate_manager.go). So such a
pod, while it waits, may reserve a node that its volume cannot reach, even an empty one. The model never does that.
"""

from collections.abc import Iterator
from dataclasses import replace

from reference.cluster import Caveat, Cluster, Effect, total
from reference.cluster.settings.yunikorn import ZonalPods
from reference.errors import sample


def reservation_caveats(cluster: Cluster) -> Iterator[Caveat]:
    """Name the gangs that may lack a node if each such pod that may have to wait takes a whole one."""
    settings = cluster.settings.yunikorn
    if settings is None or not settings.zonal_pods:
        return
    from gangproof.analysis.verification.bounds import Room  # slow to import
    from gangproof.analysis.verification.claims import Claim, Shape
    from gangproof.analysis.verification.inventory import Inventory

    room = Room(Inventory(cluster), busy=True)
    claims = {name: room.claim(name) for name in room.inventory.left}
    waiting = room.short_of_nodes(claims.values(), list(claims.values()))
    unbound = {name for name, hold in cluster.on_hold().items() if hold.details.get("kind") == "PersistentVolumeClaim"}

    def may_stray(pods: ZonalPods) -> bool:
        if pods.binds is None:
            return pods.gang in claims or pods.gang in unbound
        return pods.gang in waiting and bool(room.filters.eligible(pods.reserves) - room.filters.eligible(pods.binds))

    zonal = list(filter(may_stray, settings.zonal_pods))
    if not zonal:
        return
    everything = total(node.capacity for node in cluster.nodes)
    for each in zonal:
        own = claims.get(each.gang) or Claim(each.gang, [], (), ())
        claims[each.gang] = replace(own, held=(*own.held, (Shape(everything, each.reserves, None), each.count)))
    culprits: dict[str, set[str]] = {}
    for name in room.short_of_nodes([claims[name] for name in room.inventory.left], list(claims.values())):
        for shape, _ in claims[name].asks:
            nodes = room.filters.eligible(shape.constraints)
            for each in zonal:
                is_own = each.gang == name and len(claims[name].asks) == 1
                if not is_own and not nodes.isdisjoint(room.filters.eligible(each.reserves)):
                    for gang in {name, each.gang} - unbound:  # without a useful reservation, it may lose its turn
                        culprits.setdefault(gang, set()).add(each.gang)
    for name, own_culprits in sorted(culprits.items()):
        text = f"YuniKorn may reserve a node for {sample(sorted(own_culprits), 3)} that its volume cannot reach"
        yield Caveat("volume reservation", text, name, effects=Effect.BLOCKS | Effect.MOVES_PODS)
