"""Why an action is enabled in a state, or blocked, as blocks of a document."""

from collections.abc import Iterator

from gangproof.output.document import Block, Fact, Facts, Lines, Section
from model.explain.guards import Enabling
from model.results.trace import show, summary


def guard_blocks(enabling: Enabling, place: str) -> Iterator[Block]:
    """Yield the guards that fail and those that hold in the state at ``place``, and the effect of the step."""
    failing = []
    for guard in enabling.guards:
        if not guard.holds:
            failing += [Fact(line.depth, line.text) for line in guard.lines]
            failing.append(Fact(1, f"({guard.at} requires {guard.requirement})"))
    verdict = f"enabled {place}." if enabling.enabled else f"blocked {place} by"
    first_lines: list[Block] = [Section(f"{enabling.call} is {verdict}", [Facts(failing)])]
    if enabling.choices is not None:
        able, of = enabling.choices
        first_lines.append(f"It is enabled for {able or 'none'} of the {of} values of its choices.")
    yield Lines(first_lines)
    if holding := [Fact(0, guard.requirement) for guard in enabling.guards if guard.holds]:
        yield Section("Guards that hold:", [Facts(holding)])
    yield Lines([f"State: {'; '.join(summary(enabling.state))}"])
    if enabling.fault is not None:
        yield f"The step is an error in the spec: {enabling.fault}"
    elif enabling.enabled:
        changes = [f"{name}: {show(before)} -> {show(after)}" for name, (before, after) in enabling.effect.items()]
        yield Section("Changes:", [Lines(changes or ["nothing"])])
