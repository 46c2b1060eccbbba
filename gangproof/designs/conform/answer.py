"""The answer of ``conform``."""

from collections.abc import Iterator

from gangproof.designs.guards import guard_blocks
from gangproof.output.document import Block, Details, Heading, Headline, Lines
from gangproof.runtime.english import counted
from model.conform import Conformance, Divergence, Ending
from model.explain.guards import explain_call
from model.explain.scenes import illustrated
from model.language import Machine
from model.results.display.runs import run_of
from model.results.wording import listed

_MAX_EXPECTED = 12
_MAX_DRAWN_RECORDS = 100


def conformance_blocks(
    machine: Machine, found: Conformance, *, show_run: bool = False, verbose: bool = False
) -> Iterator[Block]:
    """Yield the verdict, the violated properties, and the divergence with the run that leads to it."""
    yield Headline(_verdict(machine, found))
    divergence = found.divergence
    if divergence is not None and divergence.run is None:
        yield Lines([f"The spec expects {' or '.join(divergence.expected)}."])
    for broken in found.broken:
        yield Lines([f"The log violates {broken.property}, at the latest at {broken.where}: {broken.record}"])
    if found.names:
        names = listed([f"{name} is {element}" for name, element in found.names.items()])
        yield Lines([f"In the names of the spec, {names}."])
    if found.inferred:
        yield Lines([f"These parameters were inferred from the log: {' '.join(found.inferred)}"])
    yield Lines([f"not checked: {text}" for text in found.not_checked])
    if verbose:
        yield Lines(list(_statistics(machine, found)))
    if divergence is not None and divergence.run is not None:
        yield from _divergence(machine, divergence, verbose=verbose)
        yield Heading("A run of the spec that explains the earlier records")
        yield run_of(divergence.run, as_table=True)
    elif divergence is None and show_run and found.run is not None:
        yield Heading("A run of the spec that explains the log")
        yield run_of(found.run, as_table=True)
        return
    if (run := found.run) is not None and found.matched <= _MAX_DRAWN_RECORDS:
        yield Details("The run as a diagram", lambda: [run_of(illustrated(machine, run))])


def _verdict(machine: Machine, found: Conformance) -> str:
    records = counted(found.records, "record")
    match found.ending:
        case Ending.CONFORMS if not found.candidates:
            return (
                f"CONFORMS to the life cycle and accounting rules of {machine.name}: no rule is broken in {records}. "
                "The scheduler's decisions were not checked."
            )
        case Ending.CONFORMS:
            return f"CONFORMS to {machine.name}: a run of the spec explains the log's {records}."
        case Ending.VACUOUS:
            return f"VACUOUS: the log has no record that {machine.name} could reject, so nothing was checked."
        case Ending.UNKNOWN:
            return f"UNKNOWN: {found.budget}. The spec allows the first {found.matched:,} of {records}."
    assert found.divergence is not None
    where = f"{found.divergence.where}, record {found.divergence.number:,} of {found.records:,}"
    return f"DIVERGES from {machine.name} at {where}: the spec does not allow {found.divergence.record}"


def _statistics(machine: Machine, found: Conformance) -> Iterator[str]:
    if found.divergence is not None and found.divergence.run is not None:
        yield f"{machine.name} may be in {counted(found.divergence.states, 'state')} before that record."
    elif found.candidates:
        yield f"{machine.name} may be in {counted(found.candidates, 'state')} after these records."


def _divergence(machine: Machine, divergence: Divergence, *, verbose: bool) -> Iterator[Block]:
    lines = []
    if divergence.tied > 1:
        lines.append(f"{divergence.tied} records share its timestamp, and gangproof tried them in every order.")
    if divergence.fault is not None:
        lines.append(f"A step that matches the record is an error in the spec: {divergence.fault}.")
    lines += [f"In the spec, {cell} would be {' or '.join(values)}." for cell, values in divergence.seen.items()]
    allowed = list(divergence.expected[:_MAX_EXPECTED])
    if (more := len(divergence.expected) - _MAX_EXPECTED) > 0:
        allowed.append(f"{more} more")
    yield Lines(lines)
    if divergence.nearest is not None and not divergence.seen:
        for call, state in (divergence.nearest, *divergence.alternatives):
            cause, *details = guard_blocks(explain_call(machine, call, state), "there")
            yield from (cause, *details) if verbose else (cause,)
    yield Lines([f"After the earlier records, the spec allows {listed(allowed) or 'no step'}."])
