"""The advised plan of moves, in words."""

from collections.abc import Iterator
from typing import Final

from gangproof.output.document import Block, Code, Lines, Section, Table
from gangproof.runtime.english import counted
from gangproof.systems.moves.results import AdvisedPlan
from reference.errors import series

MOVE_COLUMNS: Final = ("pod to evict", "from", "likely new node")
_MAX_NAMES: Final = 2
HOW_TO_RUN: Final = "Paste this block as a whole. After a failed step or Ctrl-C, it stops and uncordons the nodes."


def plan_text(plan: AdvisedPlan, *, brief: bool = False) -> str:
    """Return the steps, their effect and their harm, or why there are no steps. ``brief`` saves lines."""
    if not plan.turns:
        opening = f"Moving pods would make room for {plan.gang}, but gangproof" if plan.has_room else "gangproof"
        return f"{opening} found no steps that start {plan.gang}{': ' * bool(plan.obstacle)}{plan.obstacle}."
    steps = _brief_steps(plan) if brief else _steps(plan)
    return " ".join([steps, *_effect(plan, brief), *_harm(plan, brief)])


def move_rows(plan: AdvisedPlan | None) -> list[tuple[str, str, str]]:
    """Return the rows for ``MOVE_COLUMNS``."""
    return [(move.pod, move.source, move.target or "does not return") for move in plan.moves] if plan else []


def plan_details(plan: AdvisedPlan | None, *, with_commands: bool = True) -> Iterator[Block]:
    """Yield the table of pods and the commands, as far as there are any."""
    if rows := move_rows(plan):
        yield Table(MOVE_COLUMNS, rows)
    if batches := _batch_sentences(plan):
        yield Lines(batches)
    if plan and plan.commands and with_commands:
        yield Section(HOW_TO_RUN, [Code(plan.script)])


def _batch_sentences(plan: AdvisedPlan | None) -> list[str]:
    """Return every cordon and eviction, unless the commands or `plan_text` have them."""
    if plan is None or plan.commands or (len(plan.turns) <= 1 and len(plan.cordoned) <= _MAX_NAMES):
        return []
    return [
        f"Batch {number}: with only {', '.join(batch.cordoned) or 'no node'} cordoned, evict {', '.join(batch.pods)}."
        for number, batch in enumerate(plan.turns, 1)
    ]


def _harm(plan: AdvisedPlan, brief: bool) -> Iterator[str]:
    shown = 1 if brief else 3
    harm = plan.harm
    effects = (
        ("ends {} for good", harm.ends),
        ("may fail {}", harm.may_end),
        ("leaves {} without a ready pod", harm.outages),
        ("evicts a critical pod of {}", harm.critical),
        ("interrupts {}", harm.interrupts),
        ("deletes emptyDir data of {}", harm.loses_local_data),
        ("restarts the work of {}", harm.loses_progress),
    )
    if clauses := [text.format(series(works, shown)) for text, works in effects if works]:
        opening = "The eviction" if brief or not any(harm.weight) else "No harmless plan was found. This plan"
        if len(clauses) > 1:
            clauses[-1] = f"and {clauses[-1]}"
        yield f"{opening} {', '.join(clauses)}."
    if harm.unknown_owners:
        yield f"The input does not show whether {series(harm.unknown_owners, shown)} can survive an eviction."


def _brief_steps(plan: AdvisedPlan) -> str:
    batches = " in batches" * (len(plan.turns) > 1) + " within the disruption budget" * bool(plan.budgets)
    nodes = counted(len(plan.cordoned), "node")
    return f"Cordon {nodes}, evict {counted(len(plan.moves), 'pod')}{batches}, wait, and uncordon."


def _steps(plan: AdvisedPlan) -> str:
    pods = [move.pod for move in plan.moves]
    cordoned = plan.cordoned
    nodes = series(cordoned) if len(cordoned) <= _MAX_NAMES else counted(len(cordoned), "node")
    if len({batch.cordoned for batch in plan.turns}) > 1:
        nodes = f"all but one of {counted(len(cordoned), 'node')} in each batch"
    evicted = series(pods) if len(pods) <= _MAX_NAMES else counted(len(pods), "pod")
    if len(plan.turns) > 1:
        evicted += f" in {len(plan.turns):,} batches"
    if plan.budgets:
        evicted += f" to respect the disruption budget {series(plan.budgets, 1)}"
    awaited = "the pods are gone" if len(pods) > 1 else "the pod is gone"
    awaited += " and replaced" * any(move.target for move in plan.moves)
    return f"Cordon {nodes}, evict {evicted}, wait{' each time' * (len(plan.turns) > 1)} until {awaited}, and uncordon."


def _effect(plan: AdvisedPlan, brief: bool) -> Iterator[str]:
    if plan.risk and brief:
        yield f"Ties or timing decide whether {plan.gang} then starts."
    elif plan.risk:
        yield f"{plan.gang} may then start, but with other ties or timing, {plan.risk}."
    elif not plan.all_orders_tried:
        yield (
            f"{plan.gang} then probably "
            f"starts{'' if brief else ', but not every timing and tie between nodes was tried'}."
        )
    elif plan.doubts:
        yield f"{plan.gang} then starts in gangproof's model of the scheduler."
    else:
        yield f"{plan.gang} then starts."
    if plan.doubts:
        yield "The real cluster may differ." if brief else f"However, {plan.doubts[0]}."
