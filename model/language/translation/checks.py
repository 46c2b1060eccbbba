"""Makes the needs that `demands` has noted a part of the body, so that ``NAME_is_well_defined`` covers them.

A need usually adds nothing, because the next guard or write uses the value, and so is undefined in the same states.
Any other need becomes a guard, or inside a scheduling cycle a write of a local variable.

Words of the core keep their documented meaning: in ``implies(a, b)``, ``a & b`` and ``require(a, b)``, the operand
``b`` counts only where ``a`` holds. So the needs of such an operand are `attached` to its value.
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

from model.language.python.errors import SpecError, standing_at
from model.language.python.origins import reading_in
from model.language.terms.expressions import Const, Expr, Ite, lift
from model.language.terms.partial import Demand, Partial
from model.language.terms.tracing import Guard, Recording, Stage, Update
from model.language.terms.types import BOOL
from model.language.terms.variables import local_variable
from model.language.terms.walking import walk
from model.language.translation.conditions import Condition, both, either, for_all, mentions, negation
from model.language.translation.demands import Need
from model.language.translation.facts import Facts
from model.language.translation.fusing import may_clash
from model.language.translation.items import Item, is_earliest
from model.language.translation.reading import current
from model.language.translation.values import Either, defined_if, is_tuple, sort_of, tuple_like, type_of


class Mark(NamedTuple):
    """A point in a run of the body, by the lengths of these lists of the `Reading`."""

    needs: int = 0
    path: int = 0
    premises: int = 0
    binders: int = 0


def mark() -> Mark:
    """Return the present point."""
    reading = current()
    return Mark(len(reading.needs), len(reading.recording.conditions), len(reading.premises), len(reading.binders))


def needs_since(start: Mark) -> list[Need]:
    """Return the needs that were noted after the point ``start``."""
    return current().needs[start.needs :]


def stop_at_first(needs: Sequence[Need], deciding: Sequence[Item]) -> None:
    """Python goes through some items only up to the first that is ``deciding``, so it may not come to ``needs``."""
    for need in needs:
        ranks, need.ranks = need.ranks, ()
        symbols = [symbol.uid for item in deciding for symbol in item.symbols]
        is_for_each = any(mentions(expr, symbols) for expr in need.expressions)
        if len(deciding) == 1 and symbols and not is_for_each:  # so the first element decides it
            continue
        try:
            is_reached = is_earliest(Item(None, ranks), deciding)
        except SpecError:  # without an order, any element may come first
            continue
        if is_reached is not True:
            need.premises += ((lift(is_reached), True),)
        if is_for_each:
            _leave_to(need, [item.is_present for item in deciding])


def _leave_to(need: Need, conditions: Sequence[Condition]) -> None:
    """Let ``need`` alone say where ``conditions`` are undefined, since a quantifier evaluates them for all elements."""
    shapes = current().shapes
    for part in walk(*map(lift, conditions)):
        if type(part) is Partial and Facts(shapes, [(part.condition, True)]).holds(need.condition):
            part.__class__ = Ite  # type: ignore[assignment]  # in place, because the caller already holds it


def _is_met(need: Need, since: Mark) -> Expr:
    """Return whether ``need`` is met, given that Python has come to the point ``since``."""
    with standing_at(need.at), reading_in(need.stage or current().recording.stages[0]):
        premises = (part if truth else negation(part) for part, truth in need.premises[since.premises :])
        is_reached = both(*need.path[since.path :], *premises)
        return lift(for_all(need.symbols[since.binders :], either(negation(is_reached), need.condition)))


def _loops(stage: Stage | None) -> list[int]:
    return [symbol.uid for symbol in stage.symbols] if stage else []


# ---- operands of core words, and results


def attached(since: Mark, value: Any) -> Any:
    """Return ``value``, made undefined where one of the needs after the point ``since`` is not met.

    Those needs are then settled, except if ``value`` is of a kind that cannot be undefined.
    """
    reading = current()
    if len(reading.needs) == since.needs:
        return value
    if is_tuple(value) and value:  # such as the two conditions of leads_to
        return tuple_like(value, [attached(since, value[0]), *value[1:]])
    if not (type_of(value) or sort_of(value) or isinstance(value, Either)):
        return value
    recording = reading.recording
    present = len(recording.guards), _loops(recording.stage)
    own = [need for need in reading.needs[since.needs :] if (need.guards, _loops(need.stage)) == present]
    reading.needs[since.needs :] = [need for need in reading.needs[since.needs :] if need not in own]
    are_met = [_is_met(need, since) for need in own if not (isinstance(value, Expr) and _is_used_by(value, need))]
    if not are_met:
        return value
    with standing_at(getattr(value, "at", own[0].at)):
        check = Demand(lift(both(*are_met)), Const(True), Const(True))  # which changes no value
        return check & value if type_of(value) == BOOL else defined_if(check, value)


def _is_used_by(root: Expr, need: Need) -> bool:
    reading = current()
    return Facts(reading.shapes, need.literals).evaluation_needs(root, need.condition, reading.definedness)


# ---- actions


def add_checks(recording: Recording) -> None:
    """Add a guard or a write to a finished action for each need that it does not imply."""
    reading = current()
    for need in reversed([need for need in reading.needs if not _is_implied(need, recording)]):
        with standing_at(need.at), reading_in(need.stage or recording.stages[0]):
            check = Demand(_is_met(need, Mark()), Const(True), Const(False))
        is_before_guard = any(guard.stage is need.stage for guard in recording.guards[need.guards :])
        if reading.has_sequence and need.stage is not None and not is_before_guard:
            # A loop has no guards, and one after it would repeat its work.
            variable = local_variable(recording.unique("checked"), (), BOOL)
            object.__setattr__(variable, "is_generated", True)  # past the rule that a body sets no attribute
            update = Update(variable, (), False, check, (), Const(True), need.at, need.site, need.stage)
            recording.updates.insert(need.updates, update)
        else:
            recording.guards.insert(need.guards, Guard(check, need.at, origin=need.site, stage=need.stage))


def _is_implied(need: Need, recording: Recording) -> bool:
    """Whether the next guard, or a write before that guard, is undefined wherever ``need`` is not met."""
    reading = current()
    guard = next(iter(recording.guards[need.guards :]), None)
    if guard is not None and not _loops(need.stage) and _is_used_by(guard.condition, need):
        return True
    if guard is not None and not reading.has_sequence:  # in a single stage, a false guard hides every write
        return False
    facts = Facts(reading.shapes, need.literals)
    updates = recording.updates[need.updates :]
    for position, update in enumerate(updates, 1):
        if guard is not None and _number(recording, update.stage) >= _number(recording, guard.stage):
            break
        if _loops(update.stage) != _loops(need.stage) or update.variable.may_be_undefined:
            continue
        if not reading.has_sequence and any(may_clash(update, later) for later in updates[position:]):
            continue  # a single stage computes only the last value
        roots = [update.condition, *([update.value] if facts.holds(update.condition) else [])]
        if any(facts.evaluation_needs(root, need.condition, reading.definedness) for root in roots):
            return True
    return False


def _number(recording: Recording, stage: Stage | None) -> int:
    return 0 if stage is None else recording.stages.index(stage)
