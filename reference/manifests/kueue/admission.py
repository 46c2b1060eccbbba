"""Reads ``status.admission`` of a Workload."""

from collections.abc import Iterator, Mapping

from reference.cluster import Resources
from reference.cluster.settings.kueue import Domain, PodSetAssignment
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.objects import whole_number
from reference.manifests.core.templates import section
from reference.manifests.quantity import base_name
from reference.parsing.document import Field

MAX_DOMAINS = 100_000


def read_assignment(stated: Field, count: int, request: Mapping[str, int]) -> PodSetAssignment:
    """Read the assignment of a pod set of which ``count`` pods still hold quota."""
    flavors = {base_name(name): flavor for name, flavor in section(stated, "flavors").string_map().items()}
    admitted = whole_number(stated.get("count"), count) or 1
    usage = {name: amount * count for name, amount in request.items()}
    for name, amount in section(stated, "resourceUsage").members():
        usage[base_name(name)] = amount_of(amount, name) * count // admitted
    domains = tuple(_domains(section(stated, "topologyAssignment")))
    name = stated.optional("name", Field.string, "main")
    return PodSetAssignment(name, count, tuple(sorted(flavors.items())), Resources(usage), domains)


def _domains(assignment: Field) -> Iterator[Domain]:
    levels = [each.name() for each in assignment.list_of("levels")]
    for each in assignment.list_of("domains"):  # v1beta1
        values = (value.string() for value in each.list_of("values"))
        yield Domain(tuple(zip(levels, values, strict=False)), whole_number(each.get("count"), 0))
    for each in assignment.list_of("slices"):
        size, stated = each.need("domainCount", "a count").integer(1, MAX_DOMAINS), section(each, "podCounts")
        counts = stated.list_of("individual") or [stated.need("universal", "a count")] * size
        columns = [_values(level, size) for level in each.list_of("valuesPerLevel")]
        if len(columns) != len(levels) or {len(counts), *map(len, columns)} != {size}:
            raise each.invalid("a slice needs one value for each level and domain, and one count for each domain")
        for count, row in zip(counts, zip(*columns, strict=True), strict=False):
            yield Domain(tuple(zip(levels, row, strict=True)), whole_number(count, 0))


def _values(level: Field, size: int) -> list[str]:
    individual = level.get("individual")
    if individual is None:
        return [level.need("universal", "a label value").string()] * size
    prefix, suffix = (individual.optional(key, Field.string, "") for key in ("prefix", "suffix"))
    return [prefix + root.string() + suffix for root in individual.list_of("roots")]
