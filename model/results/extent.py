"""The sizes and values that a proof covers, in words. Answers and certificates share them."""

import re

from model.results.proof_extent import AnySize, FixedSizes, OpenValue
from model.results.wording import elements, format_values, listed, noun_of, plural_of


def covered_text(found: AnySize) -> str:
    """Return what a proof covers, such as "for any number of apps, and for every quota >= 1"."""
    values = _values_text(found)
    if found.at_sizes:
        parts = [", but ".join(filter(None, [f"for {values} that the spec accepts", at_sizes_text(found)]))]
    else:
        parts = [", and ".join(filter(None, [sizes_text(found), values and f"for {values}"]))]
        if others := [condition for condition in found.conditions if condition not in _limits_of_sizes(found)]:
            parts.append(f"provided that {listed(others)}")
    if found.derived:
        parts.append(f"where {listed([_derived_text(name, formula) for name, formula in found.derived.items()])}")
    return ", ".join(filter(None, parts))


def _values_text(found: AnySize) -> str:
    """Such as "every cpu and quota >= 0". Each element has a value of its own, unless this says otherwise."""
    groups: dict[str, list[str]] = {}
    for value in found.values:
        groups.setdefault(_bounds_text(value) + _caveat(value), []).append(value.name)
    return listed([f"every {listed(names)} {bounds}" for bounds, names in groups.items()])


def _caveat(value: OpenValue) -> str:
    if value.is_unused and value.each is None:
        return " (but the spec seems not to use it)"
    return " (the same for all)" if value.is_shared else ""


def at_sizes_text(found: AnySize) -> str:
    """Such as "only with 2 jobs and 2 queues (any queue), or with 3 jobs and 3 queues (queue=0,1,2)"."""
    layouts = ", or with ".join(filter(None, map(layout_text, found.at_sizes)))
    return layouts and f"only with {layouts}"


def layout_text(layout: FixedSizes) -> str:
    """Such as "2 jobs and 2 queues (queue=0,1)"."""
    sizes = listed([elements(count, sort) for sort, count in layout.sorts.items()])
    any_maps = f"any {listed(layout.open)}" if layout.open else ""
    parameters = ", ".join(filter(None, [format_values(layout.fixed), any_maps]))
    return f"{sizes} ({parameters})" if sizes and parameters else sizes or parameters


def _bounds_text(value: OpenValue) -> str:
    return f">= {value.least}" if value.most is None else f"from {value.least} to {value.most}"


def _derived_text(name: str, formula: str | None) -> str:
    return f"{name} = {formula}" if formula else f"the spec computes {name} from these parameters"


def own_values_advice(found: AnySize) -> str | None:
    """If elements share a value because the spec takes no tuple, then say how to give each its own."""
    shared = [value for value in found.values if value.shared_by and not value.why_shared]
    if not shared:
        return None
    first = shared[0]
    return (
        f"To give each {noun_of(first.shared_by or '')} its own {first.name}, declare `{first.name}: tuple[int, ...]`. "
        f"Read it through its m.constant, and write max({first.name}) in a range or a limit."
    )


def sizes_text(found: AnySize) -> str:
    """Return the part of `covered_text` that is about sorts."""
    sorts = [plural_of(sort) for sort, names in found.sorts.items() if names]
    if limits := _limits_of_sizes(found):
        return f"for all numbers of {listed(sorts)} such that {listed(limits)}"
    return f"for any number of {listed(sorts)}" if sorts else ""


def _limits_of_sizes(found: AnySize) -> list[str]:
    """The conditions that read only numbers of elements. "Any number" would contradict them."""
    sizes = {name for names in found.sorts.values() for name in names}
    reads = {condition: set(re.findall(r"[^\W\d]\w*", condition)) for condition in found.conditions}
    return [condition for condition, names in reads.items() if names and names <= sizes]
