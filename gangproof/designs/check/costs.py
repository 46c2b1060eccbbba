"""The costs in the answer of ``check``: a table of their greatest totals, and the loop of one that has no limit."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from gangproof.output.document import Block, Hint, Lines, Table
from model.results.costs import Total
from model.results.display.runs import run_of
from model.results.wording import listed, listed_briefly

_MAX_CALLS: Final = 10
"""Of a run that is told in one sentence."""
_MAX_SENTENCES: Final = 2
"""More costs get a table."""


def figure_text(most: int | None) -> str:
    """Return the greatest total of a cost, for a table."""
    return "no limit" if most is None else f"{most:,}"


def calls_text(calls: Sequence[str]) -> str:
    """Return some steps for a sentence, without the middle ones if they are many."""
    half = _MAX_CALLS // 2
    return ", ".join(calls if len(calls) <= _MAX_CALLS else [*calls[:half], "...", *calls[-half:]])


def cost_blocks(costs: Mapping[str, Total], shown: str | None, *, verbose: bool = False) -> Iterator[Block]:
    """Yield the totals, and all steps of the run for the cost ``shown``. ``verbose`` adds the calls of each loop."""
    rows = [(total.cell if total.most != 0 else name, figure_text(total.most)) for name, total in costs.items()]
    if len(rows) > _MAX_SENTENCES:
        yield Table(("what the spec counts", "highest total in one run"), rows)
    else:  # a total without a limit has its own sentence below
        yield Lines([_total_text(name, total) for name, total in costs.items() if total.most is not None or shown])
    if shown is not None:
        yield from _whole_run(costs[shown])
        return
    by_loop: dict[frozenset[str], list[str]] = {}
    for name, total in costs.items():
        if total.trace is not None and total.most is None:
            loop = frozenset(step.call for step in total.trace.steps[total.trace.loop_start :])
            by_loop.setdefault(loop, []).append(name)
    for name, *others in by_loop.values():
        also = f" The loop also adds to {listed(others)}." if others else ""
        how = Hint(
            "A total is for your information, and does not affect the verdict",
            command=f"To see the loop, add --property {name}",
            python=f"The loop is in costs[{name!r}].trace",
        )
        yield Lines([f"{_loop_text(costs[name], verbose=verbose)}{also} {_fairness_text(costs[name])}", how])


def _total_text(name: str, total: Total) -> str:
    if total.most is None:
        return f"The count {total.cell} has no limit."
    if total.most == 0:
        return f"The count {name} stays at 0 in every run."
    return f"The count {total.cell} reaches at most {total.most:,} in one run."


def _whole_run(total: Total) -> Iterator[Block]:
    if total.trace is None:
        yield f"No step adds to {total.cell}."
        return
    additions = listed_briefly([f"{amount:,} at step {step}" for step, amount in total.additions.items()])
    if total.most is None:
        lead = (
            f"{total.cell} has no limit. This run adds {additions}, and then repeats its loop. {_fairness_text(total)}"
        )
    else:
        lead = f"In this run, {total.cell} reaches {total.most:,}. It adds {additions}."
    yield run_of(total.trace, title=f"The costliest run for {total.cell}", introduction=[lead])


def _loop_text(total: Total, *, verbose: bool) -> str:
    assert total.trace is not None
    assert total.trace.loop_start is not None
    calls, start = [step.call for step in total.trace.steps], total.trace.loop_start
    added = sum(amount for step, amount in total.additions.items() if step > start)
    if not verbose:
        actions = listed_briefly(list(dict.fromkeys(step.action for step in total.trace.steps[start:])))
        return (
            f"{total.cell} has no limit, because each round of a loop adds {added:,}. The loop consists of {actions}."
        )
    when = f"After {calls_text(calls[:start])}" if start else "From the start"
    return f"{total.cell} has no limit. {when}, this loop adds {added:,} each time: {calls_text(calls[start:])}."


def _fairness_text(total: Total) -> str:
    if total.is_fair:
        return "The spec allows this loop to repeat for ever."
    verb = "is" if len(total.delayed) == 1 else "are"
    return f"The loop goes on only as long as {listed(total.delayed)} {verb} delayed."
