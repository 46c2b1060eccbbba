"""Checks of declarations, beyond the type checks in expressions."""

from __future__ import annotations

import enum
import inspect
import math
import re
import typing
from collections.abc import Sequence
from types import FrameType, FunctionType
from typing import TYPE_CHECKING, Any

from gangproof.runtime.signatures import signature_of
from model.language.data.base import Handle
from model.language.python.errors import Location, SpecError, definition, user_frame, where
from model.language.terms.expressions import Const, Expr, Let, Lookup, Op, Quantified, Read, Symbol, lift
from model.language.terms.listed import argument_values
from model.language.terms.open_values import Open, OpenItems, is_open
from model.language.terms.parameters import annotated_types
from model.language.terms.properties import BUILT_IN
from model.language.terms.sizes import Opaque, Size, names_of, within
from model.language.terms.sorts import Sort, is_sort
from model.language.terms.tracing import Update, closed
from model.language.terms.types import BOOL, INT, LARGEST, SortType, describe_domain, domain_type
from model.language.terms.variables import Parameter, Table, VariableBase
from model.language.terms.walking import children, free_symbols

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action

MAX_ELEMENTS = 1_000
MAX_CELLS = 10_000
MAX_INSTANCES = 1_000_000
MAX_INITIAL = 10_000_000
MAX_LEVELS = 200
_OTHER_ARGUMENTS = (
    ". For a number, a boolean or an enum, remove the parameter and call choose() in the action, as in "
    "n = choose(range(3))"
)
_OPEN_START = (
    "a proof must know the initial value, so it cannot come from by_size. Write the formula itself, as in "
    "init=quota // 2, and prove with --any. Or put the value in an m.constant, and count from 0"
)
_COUNTED = re.compile(r" x\d+$")


def element_names(sort: type[Sort], size: object, names: Sequence[object] | None) -> tuple[str, ...]:
    """The names of a sort's elements. They must be distinct, and unambiguous inside the name of a cell."""
    if names is None:
        if type(size) not in (int, Size, Open) or not within((size,), 1, MAX_ELEMENTS):
            raise SpecError(
                f"the size of {sort.__name__} must be an integer from 1 to {MAX_ELEMENTS}, not {size!r}", where()
            )
        return names_of(sort.__name__.lower(), size)
    if isinstance(names, str) or not 1 <= len(names) <= MAX_ELEMENTS:
        raise SpecError(
            f"the names of {sort.__name__} must be a list of 1 to {MAX_ELEMENTS} names, not {names!r}", where()
        )
    if (size is not None and size != len(names)) or len(set(names)) != len(names):
        raise SpecError(f"the names of {sort.__name__} must be distinct, one per element, not {list(names)!r}", where())
    checked: list[str] = []
    for name in names:
        if (
            not isinstance(name, str)
            or not name.isprintable()
            or name != name.strip()
            or not name
            or set(name) & set(",[]{}()")
        ):
            raise SpecError(
                f"the name of an element of {sort.__name__} must be a string without , [ ] {{ }} ( ), not {name!r}",
                where(),
            )
        if name == "none" or _COUNTED.search(name):
            meaning = "no element" if name == "none" else "several messages of one kind"
            raise SpecError(
                f"an element of {sort.__name__} cannot be named {name!r}, because that would mean {meaning} in a "
                "trace. Give it another name",
                where(),
            )
        checked.append(name)
    return tuple(checked)


def is_function(body: object, use: str) -> FunctionType:
    """Return ``body`` if it is an ordinary named function, or raise SpecError."""
    if not isinstance(body, FunctionType) or not body.__name__.isidentifier():
        raise SpecError(f"{use} must be declared by a named function, not {body!r}. Write it with def", where())
    if inspect.isgeneratorfunction(body) or inspect.iscoroutinefunction(body) or inspect.isasyncgenfunction(body):
        message = f"{body.__name__} is {use}, so it must be an ordinary function, without yield or async"
        raise SpecError(message, definition(body.__code__))
    return body


def handles(machine: Machine, frame: FrameType) -> set[str]:
    """The names of the machine's variables, and the caller's Python names for them."""
    caller = user_frame(frame).f_locals
    known = {name for name, value in caller.items() if _is_handle_of(machine, value)}
    return known | {v.name for v in machine.variables}


def _is_handle_of(machine: Machine, value: object) -> bool:
    """A notebook also has the variables of other machines."""
    if isinstance(value, VariableBase):
        return machine._owns(value)
    if isinstance(value, Table):
        return any(value is each for each in machine.tables)
    if isinstance(value, Handle):
        owner = getattr(value, "__dict__", {}).get("machine")
        return owner is None or any(map(machine._owns, owner.variables))
    return False


def parameters(
    machine: Machine, body: FunctionType, frame: FrameType, at: Location, kind: str = "action"
) -> tuple[Symbol, ...]:
    """One symbol per parameter of an action or, as ``kind`` says, of a property.

    Annotations may name sorts that are local to the spec function. A parameter that has a default and no sort keeps its
    default. That is how Python binds a loop's variable in a function that the loop defines.
    """
    sorts = {each.__name__: each for each in machine.sorts if each.__name__ not in body.__globals__}
    try:
        hints = annotated_types(body, {**sorts, **user_frame(frame).f_locals})
    except (NameError, TypeError, SyntaxError) as error:
        raise SpecError(f"{kind} {body.__name__}: {error}", at) from None
    symbols: list[Symbol] = []
    with_default: str | None = None
    for name, parameter in signature_of(body).parameters.items():
        sort: Any = hints.get(name)
        while isinstance(sort, typing.TypeAliasType):
            sort = sort.__value__
        if parameter.default is not parameter.empty and not is_sort(sort):
            with_default = name
            continue
        if with_default is not None:
            raise SpecError(
                f"parameter {name} of {kind} {body.__name__} must come before {with_default}, which has a default", at
            )
        if parameter.kind is parameter.KEYWORD_ONLY:
            raise SpecError(f"parameter {name} of {kind} {body.__name__} must be positional. Remove the '*'", at)
        if not is_sort(sort) or parameter.kind is not parameter.POSITIONAL_OR_KEYWORD:
            found = "no annotation" if sort is None else f"the annotation {getattr(sort, '__name__', repr(sort))}"
            example = next((each.__name__ for each in machine.sorts), "Job")
            hint = _OTHER_ARGUMENTS if kind == "action" else ""
            raise SpecError(
                f"parameter {name} of {kind} {body.__name__} must be annotated with a subclass of Sort, as in "
                f"'{name}: {example}', but it has {found}{hint}",
                at,
            )
        if sort not in machine.sorts:
            raise SpecError(
                f"{kind} {body.__name__} uses {sort.__name__}, which has no size yet. Declare the sort first, as in "
                f"m.sort({sort.__name__}, 2)",
                at,
            )
        symbols.append(sort(name))
    return tuple(symbols)


def check_action(machine: Machine, action: Action) -> None:
    """Check an action's expressions, writes and number of instances."""
    for symbol in action.choices:
        _check_sort(machine, action.name, symbol, symbol.at)
    count = math.prod(map(len, argument_values(machine, action)))
    if count > MAX_INSTANCES:
        raise SpecError(
            f"action {action.name} has {count:,} combinations of arguments and choices, and the limit is "
            f"{MAX_INSTANCES:,}. Use smaller sizes, or split the action",
            action.at,
        )
    bound = frozenset(s.uid for s in action.symbols)
    for guard in action.guards:
        check_expression(machine, action.name, guard.condition, bound, guard.at, action.updates)
    for update in action.updates:
        for symbol in update.binders:
            _check_sort(machine, action.name, symbol, update.at)
        if not machine._owns(update.variable):
            raise SpecError(f"{action.name} writes {update.variable.name}, which belongs to another machine", update.at)
        inside = bound | {s.uid for s in (*update.binders, *(update.stage.bound if update.stage else ()))}
        for expr in (update.value, update.condition, *update.indices):
            check_expression(machine, action.name, expr, inside, update.at, action.updates)


def check_expression(
    machine: Machine, owner: str, expr: Expr, bound: frozenset[int], at: Location, updates: Sequence[Update] = ()
) -> None:
    """Check nesting and that symbols are bound, sorts are declared, variables are this machine's, and ``<`` is used
    only on ordered sorts. It may read the local variables of ``updates``."""
    if isinstance(expr, Symbol) and expr.uid in bound:  # most indices
        return
    known: dict[int, tuple[int, frozenset[int]]] = {}
    parts: list[Expr] = []
    nothing: frozenset[int] = frozenset()

    def visit(part: Expr, room: int) -> tuple[int, frozenset[int]]:
        """Return the depth of ``part`` and the uids of its free symbols."""
        found = known.get(id(part))
        if found is None and room:
            parts.append(part)
            deepest = 0
            free = frozenset((part.uid,)) if isinstance(part, Symbol) else nothing
            for child in children(part):
                depth, below = visit(child, room - 1)
                deepest = depth if depth > deepest else deepest
                if not below <= free:
                    free = free | below if free else below
            if isinstance(part, Quantified):
                free -= {s.uid for s in part.symbols}
            elif isinstance(part, Let):
                free = frozenset(s.uid for s in part.arguments if isinstance(s, Symbol))
            found = known[id(part)] = deepest + 1, free
        if found is None or found[0] > room:
            raise SpecError(
                f"an expression in {owner} is nested too deeply. Combine many values with sum, all or any, and not "
                "one at a time",
                at,
            )
        return found

    if not visit(expr, MAX_LEVELS)[1] <= bound:
        symbol = next(free_symbols(expr, bound))
        used_at = at if isinstance(expr, Symbol) else expr.at
        raise SpecError(
            f"in {owner}, {symbol!r} is used outside the generator, loop or action that defines it", used_at
        )
    for part in parts:
        if isinstance(part, Op):
            kind = part.args[0].type
            if isinstance(kind, SortType) and part.op not in ("==", "!=") and not machine.sorts[kind.sort].ordered:
                compares = f"{part!r} compares elements of {kind.sort.__name__}"
                raise SpecError(
                    f"in {owner}, {compares}, which is not declared ordered=True. Add that option to m.sort, or "
                    "compare with == or !=",
                    part.at,
                )
        elif isinstance(part, Read):
            if part.variable.is_local and not any(each.variable is part.variable for each in updates):
                raise SpecError(f"{owner} reads {part.variable.name}, which is local to another action", at)
            if not machine._owns(part.variable):
                raise SpecError(f"{owner} reads {part.variable.name}, which belongs to another machine", part.at)
        elif isinstance(part, Let):
            definition = part.definition
            updates = (*updates, *definition.updates)  # parents come first
            if definition.stage is not None:
                inside = frozenset(s.uid for s in definition.parameters)
                check_expression(machine, owner, definition.body, inside, at, updates)
        elif isinstance(part, Const):
            if isinstance(part.value, int) and abs(part.value) > LARGEST:
                raise SpecError(
                    f"an integer in {owner} must be within -2**40..2**40, not {part.value}. Count in a larger unit",
                    part.at,
                )
        elif isinstance(part, Quantified):
            for symbol in part.symbols:
                _check_sort(machine, owner, symbol, part.at)
        elif isinstance(part, Lookup) and not isinstance(part.table, Parameter):
            if id(part.table) not in map(id, machine.tables):
                raise SpecError(f"{owner} reads {part.table.name}, which belongs to another machine", part.at)


def _check_sort(machine: Machine, owner: str, symbol: Symbol, at: Location) -> None:
    if isinstance(symbol, Sort) and type(symbol) not in machine.sorts:
        raise SpecError(
            f"{owner} uses {type(symbol).__name__}, which is not declared in this machine. Declare it with m.sort", at
        )


def property_function(machine: Machine, body: object) -> tuple[FunctionType, Location]:
    """Check that ``body`` can be a new property of ``machine``. Return it and its location."""
    function = is_function(body, "a property")
    name, at = function.__name__, definition(function.__code__)
    closed(f"property {name}")
    if name in [p.name for p in machine._claims()]:
        raise SpecError(f"two properties are named {name}. Rename one of them", at)
    if name in BUILT_IN:
        raise SpecError(f"{name} is a built-in property. Choose another name", at)
    return function, at


def claim(machine: Machine, name: str, result: object, bound: frozenset[int], at: Location) -> Expr:
    """The result of property ``name`` as a boolean expression. ``bound`` has the uids of its parameters."""
    if result is None:
        raise SpecError(
            f"the property {name} returns nothing. End it with 'return CONDITION', where the condition is true or "
            "false in each state",
            at,
        )
    if not isinstance(result, (Expr, bool, int, enum.Enum)) or (expr := lift(result)).type != BOOL:
        raise SpecError(
            f"the property {name} must return a condition that is true or false, but it returns {result!r}", at
        )
    check_expression(machine, name, expr, bound, at)
    return expr


def check_whole(machine: Machine) -> None:
    """The checks that need the whole machine."""
    if not machine.variables:
        raise SpecError(
            f"the spec {machine.name} needs at least one variable. Declare one with m.variable or m.scalar", None
        )
    if not machine.actions:
        raise SpecError(
            f"the spec {machine.name} needs at least one action. Put @m.action above a function that changes a "
            "variable",
            None,
        )
    for name, at in machine.timers_without_clock.items():
        raise SpecError(f"timer {name} belongs to no clock, so it would never expire. Declare m.clock({name})", at)
    combinations = 1
    for variable in machine.variables:
        for _, one_of in machine.initial_choices(variable):
            combinations *= len({Const(v).raw for v in one_of.values}) if len(one_of.values) > 1 else 1
            if combinations > MAX_INITIAL:
                counted = f"combinations of initial values, counted up to {variable.name}"
                raise SpecError(
                    f"the spec {machine.name} has more than {MAX_INITIAL:,} {counted}. Give one_of fewer values, or "
                    "let a first action choose them",
                    variable.at,
                )


def check_initial(machine: Machine, variable: VariableBase) -> None:
    """Every initial value is of the variable's domain."""
    for _, choice in machine.initial_choices(variable):
        for value in choice.values:
            if type(typing.cast(object, value)) is Opaque:
                raise SpecError(f"{variable.name}: {_OPEN_START}", where())
            if not _is_in_domain(value, variable):
                domain = describe_domain(variable.domain)
                raise SpecError(
                    f"the initial value {value!r} of {variable.name} is not in {domain}. Change init, or the values "
                    f"that {variable.name} can hold",
                    where(),
                )


def _is_in_domain(value: Any, variable: VariableBase) -> bool:
    domain = variable.domain
    if is_open(value):
        kind: object = INT
    else:
        kind = Const(value).type if isinstance(value, (bool, int, enum.Enum)) else None
    if kind != domain_type(domain) or not isinstance(domain, range):
        return kind == domain_type(domain)
    low, high = variable.ends if variable.is_open else (domain.start, domain.stop - 1)
    if type(value) is OpenItems:
        return True  # a proof may cover more values than the spec accepts
    if any(map(is_open, (value, low, high))):
        return within([value], value if low is None else low, value if high is None else high)
    return value in domain


def check_cells(machine: Machine, name: str, sorts: tuple[type[Sort], ...]) -> None:
    """Check that a new variable over ``sorts`` keeps the state within `MAX_CELLS`."""
    cells = sum(_size(machine, v.sorts) for v in machine.variables) + _size(machine, sorts)
    if cells > MAX_CELLS:
        raise SpecError(
            f"with {name}, a state has {cells:,} values, and the limit is {MAX_CELLS:,}. Use smaller sizes", where()
        )


def _size(machine: Machine, sorts: tuple[type[Sort], ...]) -> int:
    size = 1
    for sort in sorts:
        size *= machine.sorts[sort].size
    return size
