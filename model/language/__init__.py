"""The spec language. Start at `machine`.

A spec body runs once, on symbols, and leaves quantified data that engines unroll, print, mutate or export.
`model.semantics` defines its meaning.

The modules form four layers, each of which imports only those before it: terms (`expressions`, `variables`), the
machine (`machine`, `checks`, `data`), printing (`printing`, `describe`), and variations (`variation`, `mutation`).

Ordinary Python could silently mean something else: a loop over a sort would run once, and ``x is y`` cannot be
overloaded. `sorts`, `refused`, `blocks`, `traps` and `checks` reject such code. They read bytecode because, unlike
source text, it is also available under ``exec`` and for standard input. `bytecode` hides the differences between
Python versions. `slips` finds code that is only probably a mistake.
"""

from model.language.data import Delivery, Message, Order, Record, RecordType, record
from model.language.data.subsets import choose_subset
from model.language.errors import Location, SpecError
from model.language.expressions import (
    After,
    Const,
    Expr,
    Ite,
    Lookup,
    Op,
    Operand,
    Quantified,
    Read,
    Symbol,
    among,
    implies,
    ite,
)
from model.language.fairness import Fairness, each, strong, weak
from model.language.machine import Action, Cell, Machine, SortDeclaration, describe_domain
from model.language.order import predecessor, successor
from model.language.parameters import checked_parameters
from model.language.properties import Property, PropertyKind
from model.language.quantifiers import all_, any_, count_, first, max_, min_, sum_
from model.language.ranking import argmax, argmin, is_argmax, is_argmin
from model.language.shares import Share, dominant, share
from model.language.sized import by_size
from model.language.sorts import Sort
from model.language.stages import in_order, then
from model.language.statements import after, choose, require, when
from model.language.tracing import Guard, Update
from model.language.values import let, local
from model.language.variables import Scalar, Table, Variable, VariableBase, one_of
from model.language.variations.combining import combine
from model.language.variations.variation import Variation

__all__ = [
    "Action",
    "After",
    "Cell",
    "Const",
    "Delivery",
    "Expr",
    "Fairness",
    "Guard",
    "Ite",
    "Location",
    "Lookup",
    "Machine",
    "Message",
    "Op",
    "Operand",
    "Order",
    "Property",
    "PropertyKind",
    "Quantified",
    "Read",
    "Record",
    "RecordType",
    "Scalar",
    "Share",
    "Sort",
    "SortDeclaration",
    "SpecError",
    "Symbol",
    "Table",
    "Update",
    "Variable",
    "VariableBase",
    "Variation",
    "after",
    "all_",
    "among",
    "any_",
    "argmax",
    "argmin",
    "by_size",
    "checked_parameters",
    "choose",
    "choose_subset",
    "combine",
    "count_",
    "describe_domain",
    "dominant",
    "each",
    "first",
    "implies",
    "in_order",
    "is_argmax",
    "is_argmin",
    "ite",
    "let",
    "local",
    "max_",
    "min_",
    "one_of",
    "predecessor",
    "record",
    "require",
    "share",
    "strong",
    "successor",
    "sum_",
    "then",
    "weak",
    "when",
]
