"""A machine whose numbers may be terms over open parameters."""

import copy
import functools
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any, Final

from model.language import Const, Expr, Lookup, Machine, Op, Sort
from model.language.data.mappings import MappingTable
from model.language.data.named import NamingTable
from model.language.machine.relinking import Relinker
from model.language.terms.open_values import OpenRange, is_open, names_in_term, term_of
from model.language.terms.sizes import Names, Opaque, Term
from model.language.terms.types import INT
from model.language.terms.variables import OneOf, Parameter, Table, VariableBase
from model.parameters.family.sizes import MappingLine, VariableLine, behaviour_text, kind_of, resized, uniform_start
from model.parameters.family.terms import as_expression
from model.parameters.points import Point, sizes_of, value_of
from model.parameters.smt.signature import Ends, Known
from model.parameters.smt.terms import Unreadable, op_of
from model.parameters.tuples import items_of

type EndTerms = Mapping[str, tuple[Term | None, ...]]
"""For each variable with an open range, its first and last value, or None for one that is unknown."""


class Form:
    """The result of one call of a spec function. It takes the stand-ins out of ``machine``, and keeps their terms.

    ``constants`` has the values that each constant's entries may have, or None if they are unknown. ``starts`` has the
    open initial values, ``ends`` the known ends of the open ranges, and ``sizes`` the size of each sort that is open.
    ``from_tuples`` names the variables whose range is computed from a tuple.
    """

    def __init__(self, machine: Machine) -> None:
        self.machine: Final = machine
        self.constants: Final = {table.name: _entries(table) for table in machine.tables}
        self.starts: Final[dict[str, Term]] = {}
        self.ends: Final[dict[str, tuple[Term | None, ...]]] = {}
        self.from_tuples: Final[set[str]] = set()
        self._texts: Final[list[tuple[Point, list[str]]]] = []
        self.sizes: Final = {
            sort: term_of(declared.names.size)
            for sort, declared in machine.sorts.items()
            if isinstance(declared.names, Names)
        }
        for table in machine.tables:
            if any(is_open(entry) or _is_unknown(entry) for entry in table.values.values()):
                table.is_open = True
                table.values = dict.fromkeys(table.values, 0)
        for variable in machine.variables:
            self._take_start(variable)
            if variable.is_open:
                self.ends[variable.name] = tuple(None if end is None else term_of(end) for end in variable.ends)
            if type(variable._sized_range) is OpenRange and variable._sized_range._reads_tuple:
                self.from_tuples.add(variable.name)

    def _take_start(self, variable: VariableBase) -> None:
        values = [value for _, one_of in self.machine.initial_choices(variable) for value in one_of.values]
        if not any(map(is_open, values)):
            return
        if not all(map(is_open, values)) or len(set(map(term_of, values))) > 1:
            raise Unreadable(f"elements have different initial values of {variable.label}", variable.at)
        self.starts[variable.name] = term_of(values[0])
        variable.initial = 0

    def filled_by(self, name: str) -> list[tuple[type[Sort], ...]]:
        """The sorts of each constant and variable that takes its values from the parameter ``name``."""
        tables = [table.sorts for table in self.machine.tables if name in (self.constants[table.name] or ())]
        return tables + [v.sorts for v in self.machine.variables if self.starts.get(v.name) == name]

    def numbers(self) -> frozenset[str]:
        """The parameters that constants, initial values and the ends of ranges are known to depend on."""
        entries = [term for terms in self.constants.values() for term in terms or ()]
        ends = [term for terms in self.ends.values() for term in terms if term is not None]
        return frozenset().union(*map(names_in_term, [*entries, *ends, *self.starts.values()]))

    def size_of(self, sort: type[Sort]) -> Term:
        """The size of the sort with the name of ``sort``. Another call may have a class of its own."""
        (own,) = (own for own in self.machine.sorts if own.__name__ == sort.__name__)
        return self.sizes.get(own, self.machine.sorts[own].size)

    def size_at(self, sort: type[Sort], point: Point) -> int:
        """The number of elements of ``sort`` at ``point``."""
        size: int = value_of(self.size_of(sort), point)
        return size

    # ---- texts

    def text(self) -> tuple[str, ...]:
        """All that a proof relies on, except for the numbers of elements and the ends of open ranges."""
        tables: dict[str, Parameter] = {}

        def shared(lookup: Lookup) -> Expr:
            table = lookup.table
            return Lookup(tables.setdefault(table.name, table), ()) if isinstance(table, Parameter) else lookup

        return (*self._declarations(self, lambda term: [term]), *behaviour_text(_rewritten(self.machine, shared)))

    def texts_at(self, point: Point, plain: Machine, ends: EndTerms) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """The text of this form with ``ends`` at ``point``, and that of the machine which is built there."""
        read: dict[str, int] = {}

        def value(lookup: Lookup) -> Expr:
            if not isinstance(lookup.table, Parameter):
                return lookup
            return Const(read.setdefault(lookup.table.label, value_of(lookup.table.label, point)))

        def values(term: Term) -> Iterable[int]:
            return items_of(value_of(term, point))

        mine, theirs = list(self._declarations(self, values)), list(Form(plain)._declarations(self, values))
        for variable in plain.variables:
            for end, term in zip((0, -1), ends.get(variable.name, ()), strict=False):
                if term is not None and isinstance(variable.domain, range):
                    mine.append(f"the range of {variable.name} has the end {value_of(term, point)}")
                    theirs.append(f"the range of {variable.name} has the end {variable.domain[end]}")
        # Printing is slow, and many points differ only in parameters that no expression reads.
        known = next((text for used, text in self._texts if used.items() <= point.items()), None)
        if known is None:
            known = behaviour_text(_rewritten(self.machine, value))
            self._texts.append((dict(read), known))
        mine += known
        theirs += behaviour_text(_rewritten(plain, value))
        return tuple(mine), tuple(theirs)

    def _declarations(self, opened: Form, values: Callable[[Term], Iterable[object]]) -> Iterator[str]:
        """It leaves out what is unknown in ``opened``."""

        def listed(terms: Iterable[Term]) -> list[str]:
            return sorted({str(value) for term in terms for value in values(term)})

        machine = self.machine
        yield from (f"sort {sort.__name__} ordered={declared.ordered}" for sort, declared in machine.sorts.items())
        for table in machine.tables:
            is_unknown = opened.constants.get(table.name, ()) is None
            entries = "by size" if is_unknown else listed(self.constants[table.name] or ())
            line = f"{kind_of(table)} {table.name}: {_names(table.sorts)} {entries}"
            yield MappingLine(line) if isinstance(table, MappingTable) else line
        for variable in machine.variables:
            if variable.name in self.starts:
                start = listed([self.starts[variable.name]])
            elif variable.name in opened.starts:
                start = sorted({str(v) for _, one_of in machine.initial_choices(variable) for v in one_of.values})
            else:
                start = sorted(map(str, uniform_start(machine, variable).values))
            domain = "by size" if variable.name in opened.ends else variable.domain
            yield VariableLine(f"{variable.name}: {_names(variable.sorts)} {domain} from {start}")

    # ---- the machine for the prover

    def opened(
        self, names: Collection[str], each: Mapping[str, type[Sort]], ends: EndTerms, optional: Collection[str]
    ) -> tuple[Machine, frozenset[str], Known]:
        """The machine in which every open number is read from a `Parameter`, the names of what is open in it, and what
        is known about its ranges, constants and initial values. Those in ``each`` have a value for each element.
        The computed ``ends`` of the variables in ``optional`` become `Known.optional_ends`."""
        tables = {name: Parameter(name, (each[name],) if name in each else (), {}) for name in names}

        def expression(term: Term, indices: tuple[Expr, ...] = ()) -> Expr:
            return as_expression(term, tables, {sort: index for sort in each.values() for index in indices})

        def bound(name: str, end: Term | None, wants_optional: bool) -> Expr | None:
            is_optional = name in optional and not isinstance(end, int)
            return expression(end) if end is not None and is_optional == wants_optional else None

        def known_ends(name: str, *, are_optional: bool) -> Ends:
            low, high = ends[name]
            return bound(name, low, are_optional), bound(name, high, are_optional)

        def inlined(lookup: Lookup) -> Expr:
            if isinstance(lookup.table, Parameter):
                return expression(lookup.table.label)
            terms = self.constants[lookup.table.name]
            return expression(next(iter(terms)), lookup.indices) if terms and len(terms) == 1 else lookup

        sizes = sizes_of(self.machine)
        machine = resized(_rewritten(self.machine, inlined), sizes)
        for variable in machine.variables:
            variable.initial = OneOf(uniform_start(machine, variable).values)
        open_constants = {table.name: self.constants[table.name] for table in machine.tables if table.is_open}
        mixed = {name: sorted(terms, key=str) for name, terms in open_constants.items() if terms and len(terms) > 1}
        known = Known(
            parameters=tables,
            entries={name: tuple(map(expression, terms)) for name, terms in mixed.items()},
            starts={name: functools.partial(expression, term) for name, term in self.starts.items()},
            ends={name: known_ends(name, are_optional=False) for name in ends},
            optional_ends={name: known_ends(name, are_optional=True) for name in ends if name in optional},
        )
        return machine, frozenset([*open_constants, *self.ends, *(table.name for table in tables.values())]), known


def _is_unknown(entry: object) -> bool:
    return type(entry) is Opaque


def _entries(table: Table[Any]) -> frozenset[Term] | None:
    if isinstance(table, NamingTable):
        return frozenset((0, 1))  # even if this call has no other element
    entries = list(table.values.values())
    return None if any(map(_is_unknown, entries)) else frozenset(map(term_of, entries))


def _names(sorts: Iterable[type[Sort]]) -> list[str]:
    return [sort.__name__ for sort in sorts]


class _Rewriter(Relinker):
    """Replaces the entries of constants. It also folds arithmetic, as Python does for ordinary numbers."""

    def __init__(self, machine: Machine, entry: Callable[[Lookup], Expr]) -> None:
        super().__init__(machine, {}, frozenset(action.name for action in machine.actions))
        self._entry: Final = entry

    def _enabled(self, expr: Expr) -> Expr:
        return self._rebuilt(expr)

    def _rebuilt(self, expr: Expr) -> Expr:
        found = self._entry(expr) if isinstance(expr, Lookup) else super()._rebuilt(expr)
        if isinstance(found, Op) and found.type == INT and any(isinstance(part, Const) for part in found.args):
            return op_of(found.op, INT, *found.args)
        return found


def _rewritten(machine: Machine, entry: Callable[[Lookup], Expr]) -> Machine:
    rewriter, other = _Rewriter(machine, entry), copy.copy(machine)
    other.actions = [rewriter.action(action.name) for action in machine.actions]
    for field in ("properties", "terminals", "initial_constraints"):
        setattr(other, field, [rewriter.property(claim) for claim in getattr(machine, field)])
    return other
