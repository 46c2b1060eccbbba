"""Recognises a step that may be the end of a workload, by its effect.

A spec does not say whose step an action is. If the driver neither sends nor reports one, the scheduler may have omitted
it, or the driver may just never end its workloads. Such an end takes no resource, and nothing waits for it.
"""

from __future__ import annotations

from gangproof.api.drivers.vocabulary import Vocabulary
from model.conform.tracking import least_state
from model.language.types import INT, domain_type


def may_end_workload(words: Vocabulary, source: int, target: int, taken: set[str], *, is_promised: bool) -> bool:
    """Judge the step from ``source`` to ``target``, whose action is not among those that the runs have ``taken``.

    If a liveness property waits only for this step, it ``is_promised``, and needs more evidence.
    """
    tracker = words.tracker
    amounts = list(zip(_amounts(words, source), _amounts(words, target), strict=True))
    if any(after > before for before, after in amounts):
        return False
    opened = tracker.targets(target).keys() - tracker.targets(source).keys()
    waiting = {tracker.semantics.instances[instance].action.name for instance in opened} - taken
    has_scheduled = not taken.issubset(words.inputs)
    if any(after < before for before, after in amounts):  # it frees something, and a clean-up may follow
        return waiting.isdisjoint(words.inputs) and (has_scheduled or not is_promised)
    # A mere change of status is an end only if it comes last, after the scheduler has done its part.
    return not waiting and has_scheduled and not is_promised


def _amounts(words: Vocabulary, state: int) -> list[int]:
    """Return how far each number is from its initial value, because a spec may count used or free resources."""
    tracker = words.tracker
    start = tracker.unpacked(least_state(tracker.initial))
    cells = zip(tracker.semantics.cells, start, tracker.unpacked(state), strict=True)
    return [abs(value - initial) for cell, initial, value in cells if domain_type(cell.variable.domain) == INT]
