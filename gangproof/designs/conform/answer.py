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

_MAX_EXPECTED = 12
_MAX_DRAWN_RECORDS = 100


def conformance_blocks(machine: Machine, found: Conformance, *, show_run: bool = False) -> Iterator[Block]:
    """Yield the verdict, the violated properties, and the divergence with the run that leads to it."""
    yield Headline(_verdict(machine, found))
    divergence = found.divergence
    if divergence is not None and divergence.run is None:
        yield Lines([f"expected: {', '.join(divergence.expected)}"])
    if found.names and divergence is None:
        yield Lines([f"names: {', '.join(f'{name} = {element}' for name, element in found.names.items())}"])
    for broken in found.broken:
        yield Lines(
            [f"violates {broken.property} by {broken.where}, {broken.record}, in every run that explains the log"]
        )
    if found.inferred:
        yield Lines([f"inferred from the log: {' '.join(found.inferred)}"])
    yield Lines([f"not checked: {text}" for text in found.not_checked])
    if divergence is not None and divergence.run is not None:
        yield from _divergence(machine, divergence)
        yield Heading("a run that explains the earlier records")
        yield run_of(divergence.run, as_table=True)
    elif divergence is None and show_run and found.run is not None:
        yield Heading("a run that explains it")
        yield run_of(found.run, as_table=True)
        return
    if (run := found.run) is not None and found.matched <= _MAX_DRAWN_RECORDS:
        yield Details("The run as a diagram", lambda: [run_of(illustrated(machine, run))])


def _verdict(machine: Machine, found: Conformance) -> str:
    records, states = counted(found.records, "record"), counted(found.candidates, "state")
    match found.ending:
        case Ending.CONFORMS if not found.candidates:
            return f"CONFORMS to the life cycle and accounting rules of {machine.name}: {records}"
        case Ending.CONFORMS:
            return f"CONFORMS to {machine.name}: {records}; {machine.name} may be in {states} after them"
        case Ending.VACUOUS:
            return f"VACUOUS: the log has no record that {machine.name} could reject"
        case Ending.UNKNOWN:
            return f"UNKNOWN: {found.budget}, after {found.matched:,} of {records}"
    assert found.divergence is not None
    where = f"{found.divergence.where}, record {found.divergence.number:,} of {found.records:,}"
    return f"DIVERGES from {machine.name} at {where}: {found.divergence.record}"


def _divergence(machine: Machine, divergence: Divergence) -> Iterator[Block]:
    lines = [f"no run explains it; {machine.name} may be in {counted(divergence.states, 'state')} before it"]
    if divergence.tied > 1:
        lines.append(f"{divergence.tied} records share its timestamp and were tried in every order")
    if divergence.fault is not None:
        lines.append(f"a matching step is an error in the spec: {divergence.fault}")
    lines += [f"{cell} would be {' or '.join(values)}" for cell, values in divergence.seen.items()]
    some = ", ".join(divergence.expected[:_MAX_EXPECTED]) or "nothing"
    more = len(divergence.expected) - _MAX_EXPECTED
    yield Lines([*lines, f"expected: {some}{f' and {more} more' if more > 0 else ''}"])
    if divergence.nearest is not None and not divergence.seen:
        for call, state in (divergence.nearest, *divergence.alternatives):
            yield from guard_blocks(explain_call(machine, call, state), "in one of these states")
