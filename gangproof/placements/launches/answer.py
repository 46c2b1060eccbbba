"""The nodes that Ray's autoscaler and the optimum launch."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from typing import TYPE_CHECKING, Final, NamedTuple

from gangproof.output.document import Block, Headline, Hint, Lines, Table
from gangproof.output.text import percent
from gangproof.placements.launches.record import LaunchRecord
from gangproof.placements.place.record import PlaceRecord
from gangproof.placements.wording.placement import caveat_list, release_line, validation_line
from gangproof.runtime.english import counted
from reference.cluster import MEMORY, VCORE, Caveat
from reference.cluster.amounts import show
from reference.errors import sample

if TYPE_CHECKING:
    from gangproof.placements.compare.new_nodes import Launches
    from reference.cluster import Placement

_SIZES: Final = {"gpu": "GPUs", VCORE: "CPUs", MEMORY: "memory"}


def launches_document(result: LaunchRecord) -> Iterator[Block]:
    """Yield the difference in words, a row for Ray and one for the optimum, and their resources."""
    for row in result.comparisons:
        opening = f"Under {row.name}: " if result.others else ""
        yield f"{opening}{summary(row, 'Ray')} {basis(row)}"
    yield _side_table(result)
    for row in result.comparisons:
        if result.others:
            yield f"Under {row.name}:"
        yield _resource_table(_sides(row))
    if any(row.placement.pending for row in result.comparisons):
        yield Hint(
            command="To see why demand is pending, run gangproof explain-pending",
            python="To see why demand is pending, call gangproof.explain_pending",
        )
    yield Lines(_notes(result))
    yield caveat_list(result.caveats)
    yield validation_line(result.has_unapplied_manifests)
    yield release_line(result.release)


def _notes(result: LaunchRecord) -> list[str]:
    """Return the doubts that no caveat states, and the cautions."""
    notes = []
    for row in result.comparisons:
        own = [*doubt_notes(row.doubts, result.caveats), *(f"caution: {text}" for text in row.cautions)]
        notes += [f"{note} (under {row.name})" if result.others else note for note in own]
    return notes


def doubt_notes(doubts: Mapping[str, str], caveats: Sequence[Caveat]) -> list[str]:
    """Return a note for each doubt that no caveat states."""
    stated = {caveat.text for caveat in caveats}
    return [f"The answer is unknown for {subject}: {why}" for subject, why in doubts.items() if why not in stated]


def _sides(result: LaunchRecord) -> dict[str, Launches]:
    """Return the launches under the names of their rows."""
    return {
        "ray": result.launches,
        "optimal" if result.proven and not result.doubts else "best found": result.best_launches,
    }


class Side(NamedTuple):
    """Ray's decision or the best one, among ``gangs`` that wait."""

    name: str
    launches: Launches
    placement: Placement
    gangs: int


def all_sides(result: LaunchRecord) -> Iterator[Side]:
    """Yield each policy, followed by its optimum."""
    for row in result.comparisons:
        _, best = _sides(row)
        gangs = len(row.cluster.applications)
        yield Side(row.name, row.launches, row.placement, gangs)
        yield Side(
            best if row is result else f"{best} for {row.name}", row.best_launches, row.solution.placement, gangs
        )


def _side_table(result: LaunchRecord) -> Table:
    """Return the admitted gangs, the cost and the new nodes of each side."""
    has_costs = any(row.launches.cost is not None for row in result.comparisons)
    rows = []
    for side in all_sides(result):
        gangs = f"{len(side.placement.admitted):,} of {side.gangs:,}"
        cost = "-" if side.launches.cost is None else _number(side.launches.cost)
        rows.append([side.name, gangs, *[cost] * has_costs, _nodes(side.launches) or "none"])
    return Table(["policy", "gangs", *["cost"] * has_costs, "new nodes"], rows)


def _resource_table(launches: Mapping[str, Launches]) -> Table:
    """Return the launched and the idle amount of each resource, for each side."""
    head = ["resource", *(f"{side} {column}".strip() for side in launches for column in ("launched", "idle"))]
    rows = []
    for name in dict.fromkeys(name for own in launches.values() for name in own.resources):
        amounts = (part.get(name, Fraction(0)) for own in launches.values() for part in (own.resources, own.idle))
        rows.append([name, *(_amount(name, amount) for amount in amounts)])
    return Table(head, rows)


def best_launches_summary(result: PlaceRecord, launches: Launches) -> Iterator[Block]:
    """Yield how the answer of ``place`` begins: what is admitted, the new nodes and their resources."""
    status = "UNKNOWN" if result.doubts else result.status.value
    found = "" if result.status.value == "OPTIMAL" else " found"
    gangs = counted(len(result.cluster.applications), "waiting gang")
    admitted = f"the best placement{found} starts {len(result.placement.admitted):,} of {gangs}."
    if not result.weight_proven:
        admitted += f" Another placement may start up to {result.bound:,}."
    lines = [f"New nodes to launch: {nodes_by_type(launches.nodes) or 'none'}"]
    if launches.cost is not None:
        lines.append(f"Cost: {_number(launches.cost)}")
    if unproved := [phase.name for phase in result.phases if not phase.proven]:
        lines.append(f"A better placement may exist for these objectives: {', '.join(unproved)}")
    yield Lines([Headline(f"{status}: {admitted}"), *lines])
    yield _resource_table({"": launches})


def summary(result: LaunchRecord, who: str) -> str:
    """Say what ``who``, a name for Ray, admits and launches, and whether a placement does better."""
    gangs = counted(len(result.cluster.applications), "gang")
    text = f"{who} admits {len(result.placement.admitted):,} of {gangs}"
    if result.launches.nodes:
        text += f" and launches {_described(result.launches)}"
    unsure = f", {proviso(result)}" if result.doubts else ""
    if result.shortfall is None:
        if result.doubts:
            return f"{text}. No placement is known to do better{unsure}."
        return (
            f"{text}. No placement does better."
            if result.proven
            else f"{text}. No better placement was found, but one may exist."
        )
    best = f"{'The best' if result.proven else 'A better'} placement admits {len(result.solution.placement.admitted):,}"
    return f"{text}. {best} and launches {_described(result.best_launches)}{unsure}."


def basis(result: LaunchRecord) -> str:
    """Name the objective in which Ray falls short, or else how launches are compared."""
    if result.shortfall is not None:
        return f"Ray {shortfall_text(result)}."
    if result.launches.cost is not None:
        return "New nodes are compared by their prices."
    return "The input has no prices, so fewer new GPUs count as better, then fewer CPUs, less memory and fewer nodes."


def shortfall_text(result: LaunchRecord) -> str:
    """Return by how much Ray falls short, as a predicate such as "launches 60.0 % more CPUs"."""
    assert result.shortfall is not None
    own = result.shortfall.ray
    best = result.shortfall.best
    if result.shortfall.objective == "admission":
        return f"admits {percent(Fraction(best - own, best))} fewer gangs"
    more = f"{percent(Fraction(own - best, best))} more" if best else "more"
    if result.shortfall.objective == "cost":
        return f"costs {more} than needed"
    resource = result.shortfall.objective.removeprefix("launched ")
    return f"launches {more} {_SIZES.get(resource, resource)} than needed"


def proviso(result: LaunchRecord) -> str:
    """Return why the comparison is in doubt, as a clause. It is empty if there is no doubt."""
    return f"but the input says too little about {sample(list(result.doubts), 2)}" if result.doubts else ""


def _described(launches: Launches) -> str:
    """Return the nodes with their accelerators and CPUs, or with whatever else they have."""
    if not launches.nodes:
        return "no node"
    names = [name for name in launches.resources if name in ("GPU", "TPU", "CPU")] or list(launches.resources)
    amounts = [
        f"{_amount(name, launches.resources[name])} {name} ({_amount(name, launches.idle[name])} idle)"
        for name in names
    ]
    text = counted(sum(launches.nodes.values()), "node")
    if amounts:
        text += f" with {' and '.join(amounts)}"
    return text if launches.cost is None else f"{text} for {_number(launches.cost)}"


def nodes_by_type(counts: Mapping[str, int]) -> str:
    """Count new nodes. A type is often named after a resource, so "2 gpu" alone would read as an amount."""
    return ", ".join(f"{count:,} of type {name}" for name, count in counts.items())


def _nodes(launches: Launches) -> str:
    return ", ".join(f"{count:,} {name}" for name, count in launches.nodes.items())


def _amount(name: str, amount: Fraction) -> str:
    return show(MEMORY, int(amount)) if name.endswith("memory") else _number(amount)


def _number(value: Fraction) -> str:
    return f"{(Decimal(value.numerator) / value.denominator).normalize():,f}"
