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
            failing.append(Fact(1, f"(the guard at {guard.at} is {guard.requirement})"))
    verdict = f"can happen {place}." if enabling.enabled else f"cannot happen {place}, because:"
    first_lines: list[Block] = [Section(f"{enabling.call} {verdict}", [Facts(failing)])]
    if enabling.choices is not None:
        able, of = enabling.choices
        first_lines.append(
            f"The action leaves some arguments open. It can happen for {able or 'none'} of their {of} values."
        )
    yield Lines(first_lines)
    if holding := [Fact(0, guard.requirement) for guard in enabling.guards if guard.holds]:
        yield Section("These conditions of the step are met:", [Facts(holding)])
    yield Lines([f"The state at that point: {'; '.join(summary(enabling.state))}"])
    if enabling.fault is not None:
        yield f"The step is an error in the spec: {enabling.fault}"
    elif enabling.enabled:
        changes = [f"{name}: {show(before)} -> {show(after)}" for name, (before, after) in enabling.effect.items()]
        yield Section("The step would change:", [Lines(changes or ["nothing"])])
