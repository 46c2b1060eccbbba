"""The spec language: ordinary Python, in which a user states a scheduler's design as a state machine.

    m = Machine("jobs")
    m.sort(Job, 2)                                    # a *sort* is a finite set: job1 and job2
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job) -> None:
        require(not runs[j])
        runs[j] = True

A model checker, a prover and an exporter must all read such a spec, and none of them could read Python. So the function
of an action or a property runs only once, on symbols in place of values: ``j`` stands for any job. That leaves
expression trees, which those engines work on. `model.semantics` defines their meaning.

Python cannot overload ``not``, ``if`` or ``is``, and a loop over a sort runs once. So the *core* has words for
those, such as ``~`` and ``when``, and much of this package notices code that the core would misread. It reads bytecode
for that because, unlike source text, bytecode is also available under ``exec`` and for standard input. Such code is
then translated into the core.

Start at machine/machine.py. The folders are layers, each of which imports only those above it here:

    python                  reads the spec's own Python: its bytecode, its source and its lines
    terms                   expressions, and the recording of a function that builds them
    vocabulary              the words that such a function calls: require, sum_, argmin, ...
    machine, data, slips    `Machine`; its sets, queues and channels; the search for likely mistakes
    translation             plain Python, as the core's words
    printing                a machine as text
    storage                 a machine in a stored file
    variations, mutation    changed copies of a spec, and the edits that make them

This file only gathers the public names.
"""

from model.language.data.channels import Message, Order
from model.language.data.records import Record, RecordType, record
from model.language.data.store import Delivery
from model.language.data.subsets import choose_subset
from model.language.machine.machine import Machine
from model.language.machine.stages import in_order, then
from model.language.machine.values import let, local
from model.language.python.errors import Location, SpecError
from model.language.terms.components import Action, Cell, SortDeclaration
from model.language.terms.expressions import (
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
from model.language.terms.fairness import Fairness, each, strong, weak
from model.language.terms.parameters import checked_parameters
from model.language.terms.properties import Property, PropertyKind
from model.language.terms.sized import by_size
from model.language.terms.sorts import Sort
from model.language.terms.tracing import Guard, Update
from model.language.terms.types import describe_domain
from model.language.terms.variables import Scalar, Table, Variable, VariableBase, one_of
from model.language.variations.combining import combine
from model.language.variations.variation import Variation
from model.language.vocabulary.order import predecessor, successor
from model.language.vocabulary.quantifiers import all_, any_, count_, first, max_, min_, sum_
from model.language.vocabulary.ranking import argmax, argmin, is_argmax, is_argmin
from model.language.vocabulary.shares import Share, dominant, share
from model.language.vocabulary.statements import after, choose, require, when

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
