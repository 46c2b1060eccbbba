"""The search for a counterexample after a failed proof for any size, as text."""

from gangproof.output.document import Block, Code, Lines, Section
from model.results.claimed import SearchElsewhere
from model.results.proof import Proof
from model.results.verdict import Outcome
from model.results.wording import assignment

_EXTENTS = ("All states", "Some states", "Some states, and random runs", "Too large to search")
_MAX_LISTED = 5
"""The draws give dozens of points. The largest say most, and the JSON has all."""


def command_block(proof: Proof) -> Block:
    """Return the command that repeats the leading violation."""
    violated = proof.leading_violation
    if violated is not None and (command := proof[violated.name].command):
        return Section("To repeat this run:", [Code(command)])
    return ""


def searches_block(proof: Proof) -> Block:
    """Return where the properties that stay unknown were searched in vain, beyond the small instances."""
    if not proof.searched.elsewhere or all(verdict.outcome is not Outcome.UNKNOWN for verdict in proof.properties):
        return ""
    by_extent: dict[str, list[str]] = {}
    for search in sorted(proof.searched.elsewhere, key=lambda search: search.magnitude):
        point = " ".join(assignment(name, value) for name, value in search.parameters.items())
        by_extent.setdefault(_extent(search), []).append(point or "the given parameters")
    lines = []
    for extent, points in sorted(by_extent.items(), key=lambda item: _EXTENTS.index(item[0])):
        distinct = list(dict.fromkeys(points))
        more = f"; and {len(distinct) - _MAX_LISTED} smaller" if len(distinct) > _MAX_LISTED else ""
        lines.append(f"{extent}: {'; '.join(distinct[-_MAX_LISTED:])}{more}.")
    return Section("The prover searched these other configurations, and found no violation:", [Lines(lines)])


def _extent(search: SearchElsewhere) -> str:
    everything, some, with_walks, nothing = _EXTENTS
    if search.is_complete:
        return everything
    if search.walks:
        return with_walks
    return some if search.states else nothing
