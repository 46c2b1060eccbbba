"""Finds the parts of a changed spec that no step runs, so that a diff does not pass a change that it has not tested.

Suppose that a change adds an action ``preempt``, whose guard is never true at these sizes. Every property then still
holds, but that says nothing of the change. `never_run` yields "preempt", and the diff becomes VACUOUS.

The same goes for a new ``when`` block, which is a conditional part of an action. Only what the change has added or
edited is reported. An old action that never fires is the business of `check`.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from model.difference.evidence import Edited
from model.difference.same_values import is_same_scope
from model.language import Action, Location, Machine
from model.language.printing.helpers import HelperWording
from model.language.terms.walking import walk
from model.results.verdict import Verdict

type _BlockText = frozenset[tuple[str, ...]]
"""The conditions and the writes of a ``when`` block, as they are listed."""


def never_run(old: Machine, new: Machine, edits: Sequence[Edited], verdict: Verdict) -> Iterator[str]:
    """Yield the new and changed actions that never fire, and their new ``when`` blocks that no step enters.

    ``verdict`` is that of the new spec.
    """
    if not verdict.coverage.complete:  # the search may just have missed them
        return
    times_fired = verdict.coverage.actions
    has_same_parameters = is_same_scope(old, new)
    change_of = {edit.name: edit.change for edit in edits if edit.kind == "action"}
    edited = [action for action in new.actions if action.name in change_of]
    has_any_fired = any(times_fired[action.name] for action in edited)
    for action in edited:
        # Other sizes change the text of an action too, although nobody has edited it.
        is_part_of_change = has_same_parameters or change_of[action.name] == "added"
        # The spec may excuse an action. That does not count if the whole change would then be untested.
        is_excused = not action.must_fire and (has_any_fired or not has_same_parameters)
        if is_part_of_change and not is_excused and not times_fired[action.name]:
            yield action.name
    if verdict.audit.never_entered:
        added = _added_blocks(old, new, edited)
        yield from (f"the when block at {at}" for at in verdict.audit.never_entered if at in added)


def _added_blocks(old: Machine, new: Machine, edited: Sequence[Action]) -> set[Location]:
    """Return where ``edited`` have ``when`` blocks that ``old`` lacks. An edited copy has its blocks on other lines."""
    old_blocks = _block_texts(old, old.actions)
    old_texts = set(old_blocks.values())
    return {at for at, text in _block_texts(new, edited).items() if at not in old_blocks and text not in old_texts}


def _block_texts(machine: Machine, actions: Sequence[Action]) -> dict[Location, _BlockText]:
    wording = HelperWording(machine, constructs=True)
    texts: dict[Location, set[tuple[str, ...]]] = defaultdict(set)
    for action in actions:
        for block in action.blocks:
            texts[block.at].add((action.name, *(wording.text(condition, {}) for condition in block.conditions)))
            innermost_condition = block.conditions[-1]
            for update in action.updates:
                is_in_block = any(part is innermost_condition for part in walk(update.condition, update.value))
                if is_in_block:
                    operands = (wording.text(part, {}) for part in (*update.indices, update.value))
                    texts[block.at].add((update.variable.name, "+=" if update.adds else "=", *operands))
    return {at: frozenset(lines) for at, lines in texts.items()}
