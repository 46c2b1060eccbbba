"""Finds the interchangeable elements of a machine, and rejects specs that break their declared symmetry.

A spec cannot name single elements, so it can distinguish them in only two ways. Ordering or computing with them is an
error. Different constants in a table split the sort into classes.
"""

import itertools
import math
from collections.abc import Iterator, Mapping, Sequence

from model.explore.symmetry.group import Class, Symmetry
from model.language import Const, Expr, Machine, Op, PropertyKind, Sort, SpecError
from model.language.terms.types import SortType, Type, domain_type
from model.language.terms.walking import walk

MAX_PERMUTATIONS = 5_040
"""The most permutations tried per state."""

_EQUALITY = ("==", "!=")
_Table = tuple[str, tuple[type[Sort], ...], Mapping[tuple[int, ...], object]]


def symmetry_of(machine: Machine) -> Symmetry:
    """The symmetry of ``machine``.

    Raises SpecError if there is none, it is broken, or it needs too many permutations.
    """
    sorts = [s for s, declared in machine.sorts.items() if declared.symmetric]
    if not sorts:
        names = ", ".join(s.__name__ for s in machine.sorts) or "it has no sorts"
        at = next((declared.at for declared in machine.sorts.values()), machine.variables[0].at)
        raise SpecError(
            f"--symmetry needs elements that are interchangeable, but {machine.name} declares none ({names}). "
            "Check without --symmetry, or add symmetric=True to an m.sort",
            at,
        )
    _check(machine, sorts)
    classes = [c for s in sorts for c in _classes(machine, s)]
    if not classes:
        raise SpecError(
            f"{machine.name} has no two elements to exchange: "
            + "; ".join(_why_none(machine, s) for s in sorts)
            + ". Check without --symmetry",
            machine.sorts[sorts[0]].at,
        )
    return _arranged(machine, classes)


def _check(machine: Machine, sorts: Sequence[type[Sort]]) -> None:
    """Reject variables and expressions that distinguish elements of ``sorts``."""
    symmetric: dict[Type, str] = {SortType(s): s.__name__ for s in sorts}
    for variable in machine.variables:
        kind = domain_type(variable.domain)
        if kind in symmetric:
            raise SpecError(
                f"{variable.name} holds {kind}, which is symmetric: symmetry reduction does not support such variables",
                variable.at,
            )
    for owner, expr in _expressions(machine):
        for each in walk(expr):
            if isinstance(each, Op) and each.op not in _EQUALITY:
                for name in [symmetric[arg.type] for arg in each.args if arg.type in symmetric]:
                    raise SpecError(
                        f"{owner} breaks the symmetry of {name}: {each!r} does more than compare its elements "
                        "for equality. Declare the sort without symmetric=True, or check without --symmetry",
                        each.at,
                    )


def _expressions(machine: Machine) -> Iterator[tuple[str, Expr]]:
    """The expressions of all actions and properties except liveness, each with a label for its owner."""
    for action in machine.actions:
        owner = f"action {action.name}"
        for guard in action.guards:
            yield owner, guard.condition
        for update in action.updates:
            yield owner, update.condition
            yield owner, update.value
            yield from ((owner, index) for index in update.indices)
    for p in (*machine.properties, *machine.terminals):
        if not p.kind.is_liveness:
            yield f"{'terminal' if p.kind is PropertyKind.TERMINAL else 'property'} {p.name}", p.condition


def _classes(machine: Machine, sort: type[Sort]) -> list[Class]:
    return [Class(sort, tuple(g)) for g in alike(machine, sort) if len(g) > 1]


def alike(machine: Machine, sort: type[Sort], *, initially: bool = False) -> list[list[int]]:
    """Group the elements of a symmetric ``sort`` that have the same constants in every table.

    With ``initially`` they must also have the same initial values.
    """
    tables = _tables(machine)
    if initially:
        for v in (v for v in machine.variables if sort in v.sorts):
            choices = {at: {Const(x).raw for x in one_of.values} for at, one_of in machine.initial_choices(v)}
            tables.append((v.name, v.sorts, choices))
    groups: list[list[int]] = []
    for element in range(machine.sorts[sort].size):
        like = next((g for g in groups if not _differing(tables, sort, g[0], element)), None)
        if like is None:
            groups.append([element])
        else:
            like.append(element)
    return groups


def _tables(machine: Machine) -> list[_Table]:
    return [(table.name, table.sorts, table.values) for table in machine.tables]


def _differing(tables: Sequence[_Table], sort: type[Sort], one: int, other: int) -> str:
    """The name of a table that changes when ``one`` and ``other`` are swapped, or an empty string."""
    exchange = {one: other, other: one}
    for name, sorts, values in tables:
        if sort in sorts:
            for position, value in values.items():
                image = tuple(exchange.get(e, e) if s is sort else e for s, e in zip(sorts, position, strict=True))
                if values[image] != value:
                    return name
    return ""


def _why_none(machine: Machine, sort: type[Sort]) -> str:
    size = machine.sorts[sort].size
    if size < 2:
        return f"{sort.__name__} has {size}"
    tables = _tables(machine)
    names = {_differing(tables, sort, a, b) for a, b in itertools.combinations(range(size), 2)}
    return f"those of {sort.__name__} differ in {', '.join(sorted(names))}"


def _arranged(machine: Machine, classes: Sequence[Class]) -> Symmetry:
    """Divide ``classes`` into sorted and permuted ones, minimising the permutations to try."""
    sorts = list(dict.fromkeys(c.sort for c in classes))

    def order(chosen: Sequence[type[Sort]]) -> int:
        return math.prod(c.order for c in classes if c.sort in chosen)

    best = max(
        (s for n in range(len(sorts) + 1) for s in itertools.combinations(sorts, n) if _independent(machine, s)),
        key=order,
    )
    found = Symmetry(
        tuple(c for c in classes if c.sort in best),
        tuple(c for c in classes if c.sort not in best),
    )
    tried = math.prod(c.order for c in found.permuted)
    if tried > MAX_PERMUTATIONS:
        owner = Symmetry((), found.permuted).describe(machine)
        raise SpecError(
            f"{machine.name}: {tried:,} permutations of {owner} would be tried for each state; "
            f"at most {MAX_PERMUTATIONS:,} are. Declare one of these sorts without symmetric=True",
            machine.sorts[found.permuted[-1].sort].at,
        )
    return found


def _independent(machine: Machine, sorts: Sequence[type[Sort]]) -> bool:
    """Whether no variable is indexed by two elements of ``sorts``."""
    return all(sum(s in sorts for s in v.sorts) <= 1 for v in machine.variables)
