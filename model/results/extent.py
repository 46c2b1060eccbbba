"""The sizes and values that a proof covers, in words. Answers and certificates share them."""

from model.results.proof_extent import AnySize, FixedSizes, OpenValue
from model.results.wording import format_values, listed


def covered_text(found: AnySize) -> str:
    """Return the sizes and values that a proof covers, such as "for any number of App (apps), for every quota >= 1"."""
    if found.at_sizes:
        parts = [_accepted_values_text(found), at_sizes_text(found)]
    else:
        values = listed([_value_text(value) for value in found.values])
        parts = [sizes_text(found), values and f"for {values}"]
        if found.conditions:
            parts.append(f"provided that {listed(found.conditions)}")
    if found.derived:
        parts.append(f"where {listed([_derived_text(name, formula) for name, formula in found.derived.items()])}")
    return ", ".join(filter(None, parts))


def _accepted_values_text(found: AnySize) -> str:
    """Such as "for every cpu and quota >= 0 that the spec accepts"."""
    by_bounds: dict[str, list[str]] = {}
    for value in found.values:
        by_bounds.setdefault(_bounds_text(value), []).append(value.name)
    groups = [f"every {listed(names)} {bounds}" for bounds, names in by_bounds.items()]
    shared = [value.name for value in found.values if value.is_shared]
    caveat = f" (the same {listed(shared)} for all)" if shared else ""
    return f"for {listed(groups)} that the spec accepts{caveat}"


def at_sizes_text(found: AnySize) -> str:
    """Such as "only with 2 Job and 2 Queue (any queue), or with 3 Job and 3 Queue (queue=0,1,2)"."""
    layouts = ", or with ".join(filter(None, map(layout_text, found.at_sizes)))
    return layouts and f"only with {layouts}"


def layout_text(layout: FixedSizes) -> str:
    """Such as "2 Job and 2 Queue (queue=0,1)"."""
    elements = listed([f"{count} {sort}" for sort, count in layout.sorts.items()])
    any_maps = f"any {listed(layout.open)}" if layout.open else ""
    parameters = ", ".join(filter(None, [format_values(layout.fixed), any_maps]))
    return f"{elements} ({parameters})" if elements and parameters else elements or parameters


def _bounds_text(value: OpenValue) -> str:
    return f">= {value.least}" if value.most is None else f"from {value.least} to {value.most}"


def _derived_text(name: str, formula: str | None) -> str:
    return f"{name} = {formula}" if formula else f"the spec computes {name} from those"


def own_values_advice(found: AnySize) -> str | None:
    """If elements share a value because the spec takes no tuple, then say how to give each its own."""
    shared = [value for value in found.values if value.shared_by and not value.why_shared]
    if not shared:
        return None
    first = shared[0]
    return (
        f"To give each {first.shared_by} its own {first.name}, declare `{first.name}: tuple[int, ...]` with an item for"
        f" each. Read it through its m.constant, and write max({first.name}) in a range or a limit."
    )


def _value_text(value: OpenValue) -> str:
    bounds = _bounds_text(value)
    if value.each is not None:
        return f"any {value.name} {bounds} for each {value.each}"
    if value.is_unused:
        return f"every {value.name} {bounds} (but the spec seems not to use it)"
    return f"every {value.name} {bounds}" + (" (the same for all)" if value.is_shared else "")


def sizes_text(found: AnySize) -> str:
    """Return the part of `covered_text` that is about sorts."""
    sorts = [f"{sort} ({', '.join(names)})" for sort, names in found.sorts.items() if names]
    return f"for any number of {listed(sorts)}" if sorts else ""
