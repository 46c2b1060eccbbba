"""A nondeterministic subset of a sort, lowered to one boolean choice per element."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from model.language.data.sets import SetValue
from model.language.machine.state_declarations import check_name_is_free
from model.language.python.errors import SpecError, where
from model.language.terms.expressions import Lookup
from model.language.terms.sizes import Names
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import Kind, recording
from model.language.terms.variables import Table
from model.language.terms.walking import disjunction
from model.language.vocabulary.statements import choose

if TYPE_CHECKING:
    from model.language.machine.machine import Machine


def choose_subset[S: Sort](sort: type[S], name: str = "subset") -> SetValue[S]:
    """Try every subset of the jobs or nodes.

    Use `choose_subset` if an event may affect any group of jobs, such as the victims of a preemption.
    `choose_subset(Job)` returns a set of jobs, and gangproof tries every possible set, including the empty one. The
    output shows the chosen set as true or false for each job.

    Choosing a subset of the jobs has two drawbacks. A proof then covers only a fixed number of jobs, such as 3, and not
    every number. And the option `--symmetry`, which speeds up a check by treating identical jobs as interchangeable, no
    longer does so for the jobs.

    Args:
        sort: A type such as `Job`.
        name: The name under which the output shows the subset.

    Example:
        victims = choose_subset(Job, "victims")
        require(len(victims) >= 1, j not in victims)
    """
    machine = recording("choose_subset()", Kind.ACTION).machine
    if machine is None or not is_sort(sort) or sort not in machine.sorts:
        raise SpecError(f"choose_subset() takes a sort that m.sort has declared, but got {sort!r}", where())
    elements = machine.sorts[sort].names
    if isinstance(elements, Names):
        elements.size._used("is enumerated by choose_subset()")
    labels = [f"{name}_{element}" for element in elements]
    chosen = [choose(bool, label if label.isidentifier() else f"{name}_{i}") for i, label in enumerate(labels, 1)]
    position = _positions(machine, sort)
    return SetValue(
        name, (sort,), lambda at: disjunction([(Lookup(position, at) == i) & each for i, each in enumerate(chosen)])
    )


def _positions(machine: Machine, sort: type[Sort]) -> Table[Any]:
    """Return a table that numbers the elements of ``sort``, and add one if the machine has none."""
    values: dict[tuple[int, ...], int] = {(i,): i for i in range(machine.sorts[sort].size)}
    for table in machine.tables:
        if table.sorts == (sort,) and table.values == values:
            return table
    name = f"position_in_{sort.__name__}"
    check_name_is_free(machine, name)
    machine.tables.append(Table(name, (sort,), values))
    return machine.tables[-1]
