"""Whether the passes of a loop can happen at once, with the result that they would have one after the other."""

from collections.abc import Sequence

from model.language.terms.expressions import Read, Symbol
from model.language.terms.tracing import Update


def are_independent(symbols: Sequence[Symbol], updates: Sequence[Update], reads: Sequence[Read]) -> bool:
    """Return whether no pass of a loop over ``symbols`` reads or assigns a cell that another pass writes."""
    for variable in {id(update.variable): update.variable for update in updates}.values():
        writes = [update for update in updates if update.variable is variable]
        uses = [read.indices for read in reads if read.variable is variable]
        if variable.is_local and not uses:
            continue
        if uses or not all(update.adds for update in writes):
            uses += [update.indices for update in writes]
            columns = list(zip(*uses, strict=True))
            if not all(any(all(index is symbol for index in column) for column in columns) for symbol in symbols):
                return False
    return True
