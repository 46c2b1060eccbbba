"""Divides identical pods into equal slices: Volcano's partitions and sub-groups, and Kueue's pod set slices.

Each slice is a task group, and a composite group states how many are required.
"""

from dataclasses import dataclass

from reference.cluster.gang import CompositeGroup
from reference.cluster.topology import TopologyConstraint
from reference.manifests.assembly.gangs import Part
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field

MAX_SLICES = 10_000


@dataclass(frozen=True, slots=True)
class Slices:
    """Slices of ``size`` pods, of which ``least`` must be complete. ``near`` applies to each slice."""

    size: int
    least: int
    near: tuple[TopologyConstraint, ...] = ()


def slice_part(part: Part, slices: Slices, diagnostics: Diagnostics, place: Field) -> tuple[list[Part], CompositeGroup]:
    """Return the slices, and their composite group, which has the name and topology of ``part``."""
    count = part.size // slices.size
    if count > MAX_SLICES:
        raise place.invalid(f"{count:,} slices exceed the limit of {MAX_SLICES:,}")
    if part.least < slices.least * slices.size:
        text = f"the required slices raise the minimum of {part.name!r} to {slices.least * slices.size} pods"
        diagnostics.add(place, text, "slices above minimum")
    least = max(slices.least, -(-part.least // slices.size))
    width = len(str(count - 1))
    size = slices.size
    # Controllers fill slices by the index at the end of a pod's name.
    pods = [pod for pod in sorted(part.pods, key=lambda p: (len(p.name), p.name)) if not pod.is_template]
    inner = [
        Part(f"{part.name}-{i:0{width}}", size, size, part.shape, slices.near, tuple(pods[i * size : (i + 1) * size]))
        for i in range(count)
    ]
    return inner, CompositeGroup(part.name, tuple(each.name for each in inner), least, part.topology)
