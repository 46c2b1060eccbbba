"""One ground program for many sets of values. Each number of the box becomes a cell that no action writes."""

import functools
import itertools
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

from gangproof.runtime.deadline import Deadline
from model.explore.coverage.endless import Signs, must_reach_its_end
from model.language import Expr, Lookup, Machine, Op
from model.language.terms.open_values import DIVISIONS, Open, is_number, is_open, names_in_term, term_of
from model.language.terms.sizes import Names, Term
from model.language.terms.types import LARGEST
from model.language.terms.variables import Scalar, VariableBase
from model.lowering.ground import Graph, parts
from model.lowering.grounding import Environment, Grounder, applied
from model.lowering.intervals import Facts
from model.lowering.lower import Lowering, Write
from model.lowering.trivial import WithoutRanges
from model.parameters.family.regions import Region
from model.parameters.points import value_of
from model.parameters.ranges.box import UNBOUNDED, Box, Numbers, parameter_of
from model.results.node import Node

_DIVISOR: Final = "it is a divisor"
"""A ground program divides only by constants."""

VALUE_PREFIX: Final = "value of "
"""Begins the name of the variable that holds an open number, so that it differs from every name in a spec."""


class NeedsValues(Exception):
    """No one program stands for all values of ``numbers``, so those of their ``parameters`` must be built in turn.

    ``advice`` is the reason, if the user could remove it.
    """

    def __init__(self, numbers: Collection[str], advice: str | None = None) -> None:
        super().__init__(advice)
        self.parameters: Final = frozenset(map(parameter_of, numbers))
        self.advice: Final = advice


class OpenProgram:
    """The spec at those sets of ``box`` that are in ``region``, such as ``nearest``.

    It has the properties ``names``, or all. ``machine`` comes from a call on open numbers, and is changed. Its cells
    are then in three groups: the ordinary ones, those whose initial value is open (``starts``), and the numbers
    (``cells``).
    """

    def __init__(
        self, machine: Machine, box: Box, region: Region, nearest: Numbers, names: Sequence[str], deadline: Deadline
    ) -> None:
        self.box: Final = box
        self.region: Final = region
        self.nearest: Final = nearest
        self.required: Final = {claim.name for claim in machine.properties if claim.must_apply}
        """The properties that need a case, unless `by_size` excuses them in a set."""
        self.declared: Final = {claim.name for claim in machine.properties}
        """The properties that the spec declares at these sets."""
        self._must_end: Final = must_reach_its_end(machine)
        _check_is_closed(machine, box)
        for variable in machine.variables:
            _widen(variable, box)
        computed = [variable for variable in machine.variables if _starts_open(machine, variable)]
        choices = [one_of.values for variable in computed for _, one_of in machine.initial_choices(variable)]
        self.machine: Final = _with_numbers(machine, computed, box)
        if names:
            selected = self.machine.with_parts(names)
            self.machine.properties = [p for p in self.machine.properties if p.name in selected or p.is_generated]

        first_number = len(self.machine.cells()) - len(box.ranges)
        self.cells: Final = {number: first_number + place for place, number in enumerate(box.ranges)}
        self.starts: Final[dict[int, list[Term]]] = {
            cell: list(map(term_of, values)) for cell, values in enumerate(choices, first_number - len(choices))
        }
        """The terms of the values with which each of these cells may start."""
        self.grounder: Final = _OpenGrounder(self.machine, self.cells, Graph(has_64_bits=not box.is_unbounded))
        self.start_nodes: Final = {cell: list(map(self.grounder.term, terms)) for cell, terms in self.starts.items()}
        self.program: Final = _OpenLowering(self.machine, self.grounder, deadline).program()
        self.in_region: Final = self.program.graph.both(map(self.grounder.term, region))

    @functools.cached_property
    def deadlock_signs(self) -> Signs:
        """The signs that steps which go on for ever hide a deadlock."""
        return Signs(self.program, self.grounder, must_end=self._must_end)

    def contains(self, numbers: Numbers) -> bool:
        """Whether the set is in the region."""
        if not self.region:
            return True
        named = dict(zip(self.cells, numbers, strict=True))
        return all(value_of(comparison, named) for comparison in self.region)

    def ordinary_starts(self) -> list[Sequence[Any]]:
        """The values with which each cell of the first group may start."""
        machine = self.machine
        choices = [one_of.values for variable in machine.variables for _, one_of in machine.initial_choices(variable)]
        return list(choices[: len(choices) - len(self.starts) - len(self.cells)])

    def open_ends(self) -> dict[int, tuple[Node, Node]]:
        """The least and the greatest value of each cell whose range depends on the numbers."""
        ends = {}
        for number, cell in enumerate(self.grounder.cells):
            if cell.variable.is_open:
                least, greatest = (self.grounder.term(term_of(end)) for end in cell.variable.ends)
                ends[number] = least, greatest
        return ends

    def grounder_without_ranges(self) -> _OpenGrounder:
        """A grounder with a graph of its own, in which a variable may be any integer."""
        return _OpenWithoutRanges(self.machine, self.cells, Graph(has_64_bits=False))

    def initial_open_cells(self, numbers: Numbers) -> Iterator[tuple[int, ...]]:
        """Yield the values of the last two groups of cells in each initial state of one set."""
        named = dict(zip(self.cells, numbers, strict=True)) if self.starts else {}
        choices = ({value_of(term, named) for term in terms} for terms in self.starts.values())
        return ((*values, *numbers) for values in itertools.product(*choices))


def bounds_of(box: Box, term: Term) -> range:
    """A range that contains every value of ``term`` in ``box``. A comparison is 0 or 1."""
    graph = Graph(has_64_bits=False)
    numbers = {name: graph.cell(cell, box.ranges[name], False) for cell, name in enumerate(names_in_term(term))}
    try:
        node = _node(graph, numbers, term)
    except NeedsValues:  # lowering reports it, outside the spec's function
        return range(-UNBOUNDED, UNBOUNDED) if box.is_unbounded else range(-(2**63), 2**63)
    return range(node.low, node.high + 1)


def _node(graph: Graph, numbers: Mapping[str, Node], term: Term) -> Node:
    if not isinstance(term, tuple):
        return numbers[term] if isinstance(term, str) else graph.const(term)
    sign, left, right = term
    operands = [_node(graph, numbers, left), _node(graph, numbers, right)]
    if sign in ("max", "min"):
        return graph.greatest(*operands) if sign == "max" else graph.least(*operands)
    if sign in ("&", "|"):
        return graph.both(operands) if sign == "&" else graph.either(operands)
    if sign in DIVISIONS and operands[1].op != "const":
        raise NeedsValues(names_in_term(right), _DIVISOR)
    return applied(graph, sign, operands)


def _check_is_closed(machine: Machine, box: Box) -> None:
    """Raise NeedsValues if a part of ``machine`` is known only for the values that the open numbers carry."""

    def blamed(stand_in: Any) -> Collection[str]:
        if type(stand_in) is Open:
            return names_in_term(term_of(stand_in))
        # Its name is a phrase such as "a result of by_size, which depends on quota,".
        return [number for number in box.open_numbers if f" {number}," in stand_in._name] or box.open_numbers

    for sort in machine.sorts.values():
        if isinstance(sort.names, Names):
            raise NeedsValues(blamed(sort.names.size), "it is a size")
    for table in machine.tables:
        for entry in table.values.values():
            if not is_number(entry):
                raise NeedsValues(blamed(entry), f"by_size computes {table.name} from it")
            if is_open(entry) and _may_be_too_large(box, term_of(entry)):
                raise NeedsValues(blamed(entry), f"{table.name} may exceed 2**40")
    for variable in machine.variables:
        if variable.is_open and not all(map(is_number, variable.ends)):
            raise NeedsValues(blamed(variable._sized_range), f"by_size computes the range of {variable.name} from it")
        for _, one_of in machine.initial_choices(variable):
            for value in one_of.values:
                if isinstance(value, tuple | list):  # a stand-in for `[x] * n`
                    raise NeedsValues(blamed(value), f"by_size computes the start of {variable.name} from it")


def _may_be_too_large(box: Box, term: Term) -> bool:
    """Whether the language may refuse ``term`` as a constant in some set. Only a plain build reports that."""
    if box.is_unbounded:
        return False  # a proof may cover refused sets too, since it does not count them
    values = bounds_of(box, term)
    return max(-values.start, values.stop - 1) > LARGEST


def _widen(variable: VariableBase, box: Box) -> None:
    """Make an open range wide enough for every set. `_OpenLowering` checks its true ends."""
    if variable.is_open:
        low, high = (bounds_of(box, term_of(end)) for end in variable.ends)
        variable.domain = range(low.start, max(low.start + 1, high.stop))


def _starts_open(machine: Machine, variable: VariableBase) -> bool:
    return any(is_open(value) for _, one_of in machine.initial_choices(variable) for value in one_of.values)


def _with_numbers(machine: Machine, computed: list[VariableBase], box: Box) -> Machine:
    for variable in computed:
        variable.initial = machine.values(variable.domain).start  # `initial_open_cells` replaces it
    other = machine.without_slips()
    ordinary = [variable for variable in machine.variables if all(variable is not each for each in computed)]
    numbers = [_cell_for(number, values) for number, values in box.ranges.items()]
    other.variables = [*ordinary, *computed, *numbers]
    # Elements that are alike in one set differ in another.
    other.sorts = {sort: replace(declared, symmetric=False) for sort, declared in machine.sorts.items()}
    # An excuse may depend on the values, so only plain builds say which cases are needed.
    other.properties = [replace(claim, must_apply=False) for claim in (*machine.properties, *machine.omitted_goals)]
    return other


def _cell_for(number: str, values: range) -> Scalar:
    if values.stop != UNBOUNDED:
        return Scalar(VALUE_PREFIX + number, values, values.start)
    cell = Scalar(VALUE_PREFIX + number, range(1), values.start)
    cell.domain = values  # no spec could declare it
    return cell


class _OpenGrounder(Grounder):
    """Reads an open entry of a table as its term over the numbers, which are in ``cells``."""

    def __init__(self, machine: Machine, cells: Mapping[str, int], graph: Graph) -> None:
        super().__init__(machine, graph)
        self._numbers: Final = {number: Grounder.read(self, cell) for number, cell in cells.items()}

    def term(self, term: Term) -> Node:
        """Ground a term over the numbers."""
        return _node(self.graph, self._numbers, term)

    def _build(self, expr: Expr, env: Environment, after: bool) -> Node:
        if isinstance(expr, Op) and expr.op in DIVISIONS:
            divisor = set(parts([self.ground(expr.args[1], env, after)]))
            if numbers := [number for number, node in self._numbers.items() if node.op == "cell" and node in divisor]:
                raise NeedsValues(numbers, _DIVISOR)
        if not isinstance(expr, Lookup):
            return super()._build(expr, env, after)
        entry = self.term(term_of(expr.table.values[self.position(expr.indices, env)]))
        return self.graph.integer(entry) if entry.boolean else entry


class _OpenWithoutRanges(_OpenGrounder, WithoutRanges):
    """The numbers of the box keep their ranges."""


class _OpenLowering(Lowering):
    """A step is invalid if it leaves the range that the variable has in its own set."""

    def __init__(self, machine: Machine, grounder: _OpenGrounder, deadline: Deadline) -> None:
        super().__init__(machine, deadline.check)
        self.grounder, self.graph = grounder, grounder.graph
        self._term: Final = grounder.term

    def _range_fault(self, write: Write, facts: Facts) -> Node:
        variable, graph = self.grounder.cells[write.cell].variable, self.graph
        if not variable.is_open:
            return super()._range_fault(write, facts)
        low, high = (self._term(term_of(end)) for end in variable.ends)
        return graph.either([graph.less(write.value, low), graph.less(high, write.value)])
