"""`Cost`: an amount that steps add to, such as the pods that they evict. It is not part of the state.

    evicted = m.cost("evicted_pods")

    @m.action
    def evict(victim: Job) -> None:
        phase[victim] = Phase.PENDING
        evicted.add(size[victim])

While a body runs, ``add`` is recorded like a write to a local variable, so it obeys ``when`` blocks, loops and stages.
Afterwards, `priced` moves those writes from the action's ``updates`` to its ``charges``. Listings, digests, provers and
exports read only the updates, so a cost can change nothing that they say.

A *limit* is different, because every engine must decide it. It is an ordinary invariant about an ordinary variable, the
*counter*, which follows the total until that has passed the limit.
"""

import functools
import itertools
import operator
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from model.language.data.base import TRUE, Derived, Handle, fresh, sorts_of
from model.language.machine.state_declarations import declare_variable
from model.language.python.errors import SpecError, standing_at, where
from model.language.terms.components import Action
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Const, Expr, Operand, Quantified, Read, Symbol, ite
from model.language.terms.indexing import Selection
from model.language.terms.open_values import is_open
from model.language.terms.operators import integer
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Block, Kind, Update, closed, recording
from model.language.terms.types import LARGEST
from model.language.terms.variables import VariableBase, check_indices
from model.language.terms.walking import conjunction, walk

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

_MAX_SORTS = 3
"""As for a variable."""


class CostCells(VariableBase):
    """The local variable that receives what one step adds to a cost."""

    def __init__(self, name: str, sorts: tuple[type[Sort], ...]) -> None:
        super().__init__(name, sorts, range(LARGEST), 0)
        self.is_local = True


class Cost(Derived):
    """What `Machine.cost` returns. In an action, write ``cost.add(amount)``, or with an index ``cost[j].add()``."""

    _hint = ". A cost can only be added to"

    def __init__(self, machine: Machine, cells: VariableBase) -> None:
        super().__init__(machine, cells.name)
        self._cells = cells

    def __getitem__(self, index: object) -> CostOfElement:
        return CostOfElement(self._cells, index)

    def add(self, amount: Operand = 1) -> None:
        """Add ``amount``, which must not be negative, if the step reaches this statement."""
        CostOfElement(self._cells, ()).add(amount)


class CostOfElement(Handle):
    """``cost[j]``."""

    def __init__(self, cells: VariableBase, index: object) -> None:
        self.name = cells.name
        self._cells = cells
        self._index = index

    def __repr__(self) -> str:
        return f"{self.name}[...]"

    def add(self, amount: Operand = 1) -> None:
        """See `Cost.add`."""
        current = recording(f"{self.name}.add()", Kind.ACTION)
        if current.machine is not None and all(cells is not self._cells for cells in current.machine.costs):
            raise SpecError(f"the cost {self.name} belongs to another machine", where())
        value = integer(amount, f"{self.name}.add()")
        if isinstance(value, Const) and value.raw < 0:
            raise SpecError(f"{self.name}.add() takes no negative amount, because a cost never falls", where())
        selection = Selection(self._index)
        with selection.writing(self.name):
            current.write(self._cells, check_indices(self.name, self._cells.sorts, selection.indices), True, value)


def declare_cost(machine: Machine, name: str, index: Any, at_most: int | None) -> Cost:
    """See `Machine.cost`."""
    closed("a cost")
    machine._note_scope()
    if not name.isidentifier():
        raise SpecError(f"a name must be a Python identifier, not {name!r}", where())
    sorts = sorts_of(machine, name, index, _MAX_SORTS)
    cells = next((known for known in machine.costs if known.name == name), None)
    with machine._transaction():
        if cells is None:
            cells = CostCells(name, sorts)
            machine.costs.append(cells)
        elif not machine._CAN_REPLACE:
            raise SpecError(f"two costs are named {name}", where())
        elif index is not None and sorts != cells.sorts:
            raise SpecError(
                f"the cost {name} has another index in the spec that this one varies. Use the same index, or another "
                "name",
                where(),
            )
        if at_most is not None:
            _declare_limit(machine, cells, at_most)
    return Cost(machine, cells)


def _declare_limit(machine: Machine, cells: VariableBase, at_most: int) -> None:
    if not (is_open(at_most) or type(at_most) is int) or at_most < 0:
        raise SpecError(f"the limit at_most of {cells.name} must be an integer, 0 or more, not {at_most!r}", where())
    if _counter(machine, cells) is not None:
        raise SpecError(f"the cost {cells.name} has a limit already", where())
    values = range(at_most + 2)  # the last one stands for every total above the limit
    name = _counter_name(cells)
    counter = (
        declare_variable(machine, name, cells.sorts, values, 0) if cells.sorts else machine.scalar(name, values, 0)
    )
    symbols = fresh(cells.sorts)
    is_within = Read(counter, symbols) < values[-1]
    doc = f"In each run, {cells.name} adds up to at most {values[-2]}."
    condition = Quantified("all", symbols, is_within) if symbols else is_within
    claim = Property(f"{cells.name}_within_limit", doc, PropertyKind.ALWAYS, condition, (), where())
    machine.properties.append(claim)
    machine._record_declaration("property", claim.name)
    machine._count_in_earlier_actions(cells)


def _counter_name(cells: VariableBase) -> str:
    return f"{cells.name}_so_far"


def _counter(machine: Machine, cells: VariableBase) -> VariableBase | None:
    """The variable of the limit, if the cost has one."""
    if all(claim.name != f"{cells.name}_within_limit" for claim in machine.properties):
        return None
    return next((variable for variable in machine.variables if variable.name == _counter_name(cells)), None)


def adds_to(action: Action, cells: VariableBase) -> bool:
    """Return whether ``action`` has a statement that adds to this cost."""
    return any(charge.variable is cells for charge in action.charges)


def with_charges(action: Action) -> tuple[Update, ...]:
    """Return the updates and the charges of ``action`` together, stage by stage."""
    stages = [None, *action.later_stages]
    return tuple(sorted((*action.updates, *action.charges), key=lambda update: stages.index(update.stage)))


def priced(machine: Machine | None, action: Action) -> Action:
    """Return ``action`` with all that only its costs need among its ``charges``, and with a write of each counter."""
    writes = with_charges(action) if action.charges else action.updates
    charges = [write for write in writes if isinstance(write.variable, CostCells)]
    if not charges:
        return action
    counting = [] if machine is None else list(_counting(machine, charges))
    counters = {id(write.variable) for write in counting}
    # A counter may have earlier writes, from before an extension added further charges.
    others = [w for w in writes if not isinstance(w.variable, CostCells) and id(w.variable) not in counters]
    blocks = _blocks_with_effect(action.blocks, others, charges)

    roots = [*expressions_of([*others, *counting]), *(guard.condition for guard in action.guards)]
    roots += [condition for block in blocks for condition in block.conditions]
    only_charged = _variables_read(expressions_of(charges)) - _variables_read(roots)
    copies = {id(write): write for write in others if write.is_copy and id(write.variable) in only_charged}
    kept = replace(action, updates=tuple(write for write in others if id(write) not in copies), charges=tuple(counting))
    return replace(action, updates=with_charges(kept), charges=(*copies.values(), *charges), blocks=blocks)


def _counting(machine: Machine, charges: list[Update]) -> Iterator[Update]:
    """Yield one write for each counter and stage. It stops at the counter's last value, so it needs the whole sum."""
    for cells in machine.costs:
        if (counter := _counter(machine, cells)) is None:
            continue
        own = [charge for charge in charges if charge.variable is cells]
        for stage, group in itertools.groupby(own, lambda charge: charge.stage):
            first, *others = group
            last = machine.values(counter.domain)[-1]
            with standing_at(first.at):
                if others or first.binders:
                    symbols = fresh(cells.sorts)
                    amount = functools.reduce(operator.add, (_amount_at(symbols, one) for one in (first, *others)))
                    first = Update(cells, symbols, True, amount, symbols, TRUE, first.at, stage=stage)
                total = Read(counter, first.indices) + first.value
                value = ite(total < last, total, last)
            yield replace(first, variable=counter, adds=False, value=value, origin=None)


def _amount_at(symbols: tuple[Symbol, ...], charge: Update) -> Expr:
    """Return what ``charge`` adds to the cell at ``symbols``."""
    is_same_cell = [symbol == index for symbol, index in zip(symbols, charge.indices, strict=True)]
    amount = ite(conjunction((charge.condition, *is_same_cell)), charge.value, 0)
    return Quantified("sum", charge.binders, amount) if charge.binders else amount


def _blocks_with_effect(blocks: tuple[Block, ...], updates: list[Update], charges: list[Update]) -> tuple[Block, ...]:
    """Leave out the ``when`` blocks that only add to costs. One that is never entered would make a verdict VACUOUS."""

    def lines_around(writes: list[Update]) -> set[object]:
        parts = {id(part) for root in expressions_of(writes) for part in walk(root)}
        return {block.at for block in blocks if id(block.conditions[-1]) in parts}

    only_charging = lines_around(charges) - lines_around(updates)
    return tuple(block for block in blocks if block.at not in only_charging)


def _variables_read(roots: Iterable[Expr]) -> set[int]:
    return {id(part.variable) for root in roots for part in walk(root) if isinstance(part, Read)}
