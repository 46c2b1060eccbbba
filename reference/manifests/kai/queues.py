"""Reads KAI's Queues (scheduling.run.ai/v2).

A queue has a ``limit``, a ``quota`` that it may reclaim, and an ``overQuotaWeight`` for each of cpu (millicores),
memory (MB) and gpu (devices). -1 is unlimited, and a limit that is not set is 0.
"""

from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Final

from reference.cluster.node import DEVICE
from reference.cluster.queue import Queue
from reference.cluster.resources import MEMORY, VCORE, Resources
from reference.manifests.assembly.queue_tree import Declared, NamedQueues, assumed_queue, plant
from reference.manifests.core.objects import Object, by_name
from reference.manifests.core.priorities import number
from reference.manifests.core.templates import at
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.field_caveats import object_caveats
from reference.manifests.quantity import INT64_MAX
from reference.manifests.yunikorn.queues import ROOT
from reference.parsing.document import Field

GPU: Final = "nvidia.com/gpu"
UNLIMITED: Final = -1
_UNITS: Final = {"gpu": (GPU, DEVICE), "cpu": (VCORE, 1), "memory": (MEMORY, 10**6)}
_LARGEST_WEIGHT: Final = 2**31 - 1


def read_kai_queues(objects: Iterable[Object], named: Mapping[str, Field], diagnostics: Diagnostics) -> NamedQueues:
    """Return the tree. Without any Queue object, the queues ``named`` by gangs are assumed to have no limits."""
    declared = {name: _declared(each, diagnostics) for name, each in by_name(objects, namespaced=False).items()}
    if not declared:
        declared = {name: assumed_queue(name, place, diagnostics) for name, place in named.items()}
    return plant(declared, Queue(ROOT), diagnostics)


def _declared(each: Object, diagnostics: Diagnostics) -> Declared:
    spec = each.spec
    for caveat in object_caveats(each):
        diagnostics.caveat(each.field, caveat)
    parent = spec.get("parentQueue")
    maximum, deserved = dict[str, int](), dict[str, int]()
    weights: dict[str, int] = {}
    resources = spec.get("resources")
    if resources:
        for kind, field in resources.members():
            if kind not in _UNITS:
                raise field.invalid(f"unknown resource {kind!r}; use one of {', '.join(sorted(_UNITS))}", of_key=True)
            name, unit = _UNITS[kind]
            if (most := _amount(field.get("limit"), unit)) is not None:
                maximum[name] = most
            if (own := _amount(field.get("quota"), unit)) is not None:
                deserved[name] = own
            weights[kind] = _weight(field.get("overQuotaWeight"), diagnostics)
    if unset := [kind for kind in _UNITS if at(spec, "resources", kind, "limit") is None]:
        maximum |= {_UNITS[kind][0]: 0 for kind in unset}
        text = f"queue {each.name} sets no limit for {', '.join(unset)}: KAI treats that as 0 (-1 is unlimited)"
        diagnostics.add(spec, text, "unset limit")
    deserved = {name: min(amount, maximum.get(name, amount)) for name, amount in deserved.items()}
    weight = next((weights[kind] for kind in _UNITS if kind in weights), 1)
    if len(set(weights.values())) > 1 and resources is not None:
        text = f"overQuotaWeight differs by resource: using {weight} for all resources"
        diagnostics.add(resources, text, "weights by resource")
    return Declared(
        each.name,
        Queue(
            each.name,
            Resources(maximum),
            deserved=Resources(deserved),
            weight=weight,
            priority=spec.optional("priority", number, 0),
        ),
        parent.string() if parent and parent.value else None,
        each.field,
        parent,
    )


def _amount(field: Field | None, unit: int) -> int | None:
    """Return an amount in base units, or None if it is unlimited or absent."""
    if field is None or field.value == UNLIMITED:
        return None
    value = field.value
    expected = "a number, 0 or more, or -1 for no limit"
    if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value * unit <= INT64_MAX:
        raise field.error(expected)
    return int(Decimal(value) * unit)  # requests are whole base units, so a fraction of one admits nothing more


def _weight(field: Field | None, diagnostics: Diagnostics) -> int:
    if field is None:
        return 1
    value = field.value
    if (type(value) is not int and not isinstance(value, Decimal)) or not 0 <= value <= _LARGEST_WEIGHT:
        raise field.error("a weight, 0 or more")
    if value != int(value):
        diagnostics.add(field, f"rounding the weight {value} down", "broken weight")
    return int(value)
