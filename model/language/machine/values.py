"""``let`` names a value, and ``local`` declares a variable that lasts for one step."""

import ast
import sys
from dataclasses import replace
from types import FrameType
from typing import Any, cast, overload

from model.language.data.base import Handle, fresh, sorts_of, write
from model.language.data.elements import ElementArray
from model.language.data.sets import SetValue
from model.language.machine.stages import begin_stage, sequential
from model.language.python import bytecode
from model.language.python.errors import SpecError, where
from model.language.python.origins import current_site, note_built
from model.language.python.redirection import is_translated_code
from model.language.python.source import source_of
from model.language.terms.definitions import define
from model.language.terms.expressions import Const, Expr, Operand, Symbol, lift
from model.language.terms.indexing import ComputedElement, DefinedElement, Selection, bound_symbol
from model.language.terms.per_element import refuse_text
from model.language.terms.refused import NoPythonValue
from model.language.terms.sorts import Sort
from model.language.terms.tracing import OPEN
from model.language.terms.types import SortType
from model.language.terms.variables import Scalar, Variable, VariableBase, check_indices, local_variable
from model.language.terms.walking import conjunction
from model.language.vocabulary.shares import Share


class Cells[I, V](NoPythonValue):
    """The values that the cells of a variable had at one point of an action."""

    _hint = ". Give it its index"

    def __init__(self, name: str, variable: VariableBase, *, holds_elements: bool = False) -> None:
        symbols = fresh(variable.sorts)
        self._name, self._sorts, self._holds_elements = name, variable.sorts, holds_elements
        self._definition = define(name, variable._read(symbols), *symbols)

    def __repr__(self) -> str:
        refuse_text(self._name)
        return self._name

    def __getitem__(self, index: I | ComputedElement[I]) -> V:
        selection = Selection(index)
        if not self._holds_elements:
            indices = check_indices(self._name, self._sorts, selection.indices)
            return cast(V, selection.read(self._definition(*indices)))
        indices, held = check_indices(self._name, self._sorts[:-1], selection.indices), bound_symbol(self._sorts[-1])
        is_held = define(self._name, selection.read(self._definition(*indices, held)), held)
        return cast(V, DefinedElement(f"{self._name}[{', '.join(map(repr, selection.given))}]", is_held, True))

    def __eq__(self, other: object) -> bool:
        raise SpecError(f"{self._name} is compared without its index. Write {self._name}[...]", where())

    __hash__ = NoPythonValue.__hash__


@overload
def let[S: Sort](value: S) -> S: ...
@overload
def let(value: Operand) -> Expr: ...
@overload
def let(value: Share) -> Share: ...
@overload
def let[I](value: ComputedElement[I]) -> ComputedElement[I]: ...
@overload
def let[I](value: SetValue[I]) -> SetValue[I]: ...
@overload
def let[I](value: Variable[I]) -> Cells[I, Expr]: ...
@overload
def let[I, S: Sort](value: ElementArray[I, S]) -> Cells[I, ComputedElement[S]]: ...
def let(value: Any) -> Any:
    """Keep a value from before an assignment.

    In the core language, which is gangproof's lower-level notation for specs, `before = free` only gives the variable
    `free` a second name. To keep the value that `free` has now, write `before = let(free)`. Later assignments to `free`
    do not change `before`, and gangproof's output and exports show the value under that name.

    Args:
        value: What to keep: an expression, a share, a job or node, a set or a whole variable.

    Example:
        before = let(free)
        free.next = 0
        then()
        require(size[j] <= before)
    """
    name = _assigned_name(sys._getframe(1)) or "value"
    if isinstance(value, Share):
        return value.shared(name)
    if isinstance(value, ComputedElement):
        symbol = bound_symbol(value._sort)
        return DefinedElement(name, define(name, value._holds(symbol), symbol), value._may_be_none)
    if isinstance(value, SetValue):
        symbols = fresh(value._sorts)
        is_member = define(name, value._holds(symbols), *symbols)
        return _built(SetValue(name, value._sorts, lambda indices: is_member(*indices)))
    if isinstance(value, Variable):
        return _built(Cells(name, value))
    if isinstance(value, ElementArray):
        return _built(Cells(name, value.variable, holds_elements=True))
    if isinstance(value, Handle):
        raise SpecError(f"let() cannot keep all of {value!r}. Keep one of its values, such as its length", where())
    expr = lift(value)
    if isinstance(expr, Const | Symbol):
        return expr
    if (site := current_site()) is not None and OPEN.recording is not None:
        site.conditions = tuple(OPEN.recording.conditions)
    definition = define(OPEN.recording.unique(name) if OPEN.recording else name, expr, is_encoding=False)
    return replace(definition, origin=site, label=_label(sys._getframe(1), definition.name))()


def _built(value: object) -> object:
    note_built(value)
    return value


@overload
def local(init: Operand) -> Scalar: ...
@overload
def local[S: Sort](init: Operand, *, over: type[S]) -> Variable[S]: ...
@overload
def local(init: Operand, *, over: tuple[type[Sort], ...]) -> Variable[Any]: ...
def local(init: Operand, *, over: Any = None) -> Any:
    """Declare a temporary variable in the core language.

    Use `local` for a value that an action needs only while it runs, such as a running total of the jobs' sizes.
    `needed = local(0)` creates such a variable, and `needed.next += size[j]` adds to it. The variable is forgotten when
    the action ends.

    Calling `local` has a side effect: the action's earlier assignments take effect at that point, and not at the end of
    the action. For example, after `free.next = 0` and a call of `local`, the next statement reads `free` as 0.

    Args:
        init: The initial value: an integer, a boolean or an enum member.
        over: A type such as `Job`, to have one temporary value for each job.

    Example:
        needed = local(0)
        for k in in_order(Job):
            needed.next += size[k]
        require(needed <= free)
    """
    current, frame, value = sequential("local()"), sys._getframe(1), lift(init)
    if isinstance(value.type, SortType):
        raise SpecError("local() cannot hold an element. Mark it, as in local(False, over=Job)", where())
    assert current.machine is not None
    sorts = sorts_of(current.machine, "local()", over, 3)
    name = current.unique(_assigned_name(frame) or "local")
    variable = local_variable(name, sorts, value.type, label=_label(frame, name))
    symbols, condition = fresh(sorts), conjunction(tuple(current.conditions))
    write(current, variable, symbols, value, binders=symbols, condition=condition, origin=current_site())
    begin_stage(current, frame, current.stage)
    return variable


def _assigned_name(frame: FrameType) -> str | None:
    """Return the Python name that gets the result of the running call."""
    if is_translated_code(frame.f_code):  # other calls stand between that and the name
        source = source_of(frame.f_code)
        call = None if source is None else source.expression(frame.f_code, frame.f_lasti)
        match source and call and source.parents[call]:
            case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
                return name
        return None
    instructions, i = bytecode.executing(frame)
    store = instructions[i + 1]
    is_name = store.opname in ("STORE_LOCAL", "STORE_NAME") and store.argval.isidentifier()
    return str(store.argval) if is_name else None


def _label(frame: FrameType, name: str) -> str:
    """Return what a reader sees in place of ``name``: ``free`` for the first call in ``free, n = local(4), local(0)``.

    Only the source shows that. ``name`` itself is part of the digest, which must be the same without source.
    """
    source = source_of(frame.f_code)
    call = None if source is None else source.expression(frame.f_code, frame.f_lasti)
    if source is None or call is None or OPEN.recording is None:
        return name
    match source.parents[source.parents[call]]:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)) if call in values and len(values) == len(targets):
            target = targets[values.index(call)]
            if isinstance(target, ast.Name) and _assigned_name(frame) != target.id:
                return OPEN.recording.unique_label(target.id)
    return name
