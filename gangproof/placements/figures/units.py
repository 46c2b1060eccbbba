"""The unit in which a figure shows each resource."""

from gangproof.output.canvas import label
from reference.cluster import MEMORY, VCORE
from reference.cluster.amounts import resource_name
from reference.manifests.quantity import is_gpu


def unit_of(resource: str, system: str) -> tuple[str, int]:
    """Return the axis title of a resource, and the amount in one of its units."""
    name = label(resource_name(resource, system or "kubernetes"))
    if resource in (MEMORY, "ephemeral-storage"):
        return f"{name} (GiB)", 2**30
    return name, 1000 if resource == VCORE or is_gpu(resource) else 1
