"""Finds slips that operator overloading cannot catch, in the bytecode of a body.

``state[a] is State.NEW`` is always False, and so is ``total == 3`` if ``total`` is an uncalled function. ``state =
State.NEW`` only sets a local name. An ``is`` whose operands are not certain is left to `identity`.
"""

import ast
import inspect
import itertools
from collections.abc import Collection, Iterator, Mapping
from types import CodeType, FunctionType

from gangproof.runtime.owners import owner_of
from model.language.data.base import Handle
from model.language.data.elements import ElementArray
from model.language.data.records import Record
from model.language.python import bytecode
from model.language.python.blocks import is_read
from model.language.python.errors import Location, SpecError, nodes_at
from model.language.python.redirection import code_of, original
from model.language.terms.expressions import Expr
from model.language.terms.identity import USE_EQUALITY, USE_IS_NONE
from model.language.terms.indexing import ComputedElement
from model.language.terms.variables import Table, VariableBase
from model.language.vocabulary.order import predecessor, successor

_NAMES = {"LOAD_LOCAL", "LOAD_GLOBAL"}


class Namespace:
    """An object whose attributes are computed, but without side effects, so that the checks may read them."""


def check_code(
    body: FunctionType, variables: Collection[str], scopes: Collection[CodeType] = ()
) -> list[tuple[CodeType, Mapping[str, object]]]:
    """Raise SpecError for a slip in ``body`` or its helpers. Return their code, with the values of its names.

    ``variables`` are the names of the machine's variables, and ``scopes`` the code that declares its parts.
    """
    if owner_of(body.__code__).is_shipped:
        return []
    for i in _assignments(body.__code__):
        instruction = bytecode.instructions(body.__code__)[i]
        if (name := instruction.argval) in variables:
            raise SpecError(
                f"this only sets a Python name, and does not change the variable {name} of the machine. Write "
                f"{name}.next in place of {name} if it holds a single value, or {name}[...] if it has an index. To "
                "change a set, use its add(), discard() or assign()",
                _location(instruction, body.__code__),
            )
    found = list(_codes(body, set(), None))
    for code, values in found:
        checked = _Code(code, values, scopes)
        checked.check()
        if checked.identity_test is not None:
            body.__gangproof_needs_translation__ = checked.identity_test  # type: ignore[attr-defined]
    return found


@bytecode.per_code
def _nested(code: CodeType) -> list[CodeType]:
    return [each for each in code.co_consts if isinstance(each, CodeType)]


@bytecode.per_code
def _names(code: CodeType) -> frozenset[str]:
    """The outer names that ``code`` or a function nested in it may read."""
    return frozenset(code.co_names + code.co_freevars).union(*map(_names, _nested(code)))


def _codes(function: FunctionType, seen: set[int], bound: object) -> Iterator[tuple[CodeType, Mapping[str, object]]]:
    """Yield the code of ``function``, its nested functions and its helpers, each with the values of its names.

    ``bound`` is the object whose method ``function`` is, or None.
    """
    top, outer = code_of(function), function.__globals__
    function.__gangproof_used__ = True  # type: ignore[attr-defined]
    values = {name: outer[name] for name in _names(top) if name in outer}
    for name, cell in zip(top.co_freevars, function.__closure__ or (), strict=True):
        try:
            values[name] = cell.cell_contents
        except ValueError:  # the name has no value yet
            values.pop(name, None)
    todo = [(top, values)]
    while todo:
        code, around = todo.pop()
        seen.add(id(code))
        visible = around.copy()
        for name in code.co_varnames + code.co_cellvars:
            visible.pop(name, None)
        if code is top and bound is not None and code.co_argcount:
            visible[code.co_varnames[0]] = bound
        yield code, visible
        todo += [(each, visible) for each in _nested(code)]
        for name, *attributes in _paths(code):
            owner, held = None, original(visible.get(name))
            for attribute in attributes:
                owner, held = held, static_attribute(held, attribute)
            if isinstance(held, FunctionType) and id(code_of(held)) not in seen and owner_of(held).is_users:
                yield from _codes(held, seen, owner)


@bytecode.per_code
def _paths(code: CodeType) -> list[tuple[str, ...]]:
    """Each ``name.attribute...`` that ``code`` reads."""
    paths: list[list[str]] = []
    is_open = False
    for each in bytecode.instructions(code):
        if each.opname in _NAMES:
            paths.append([])
        is_open = each.opname in _NAMES or (is_open and each.opname == "LOAD_ATTR")
        if is_open:
            paths[-1].append(each.argval)
    return list(dict.fromkeys(map(tuple, paths)))


def static_attribute(owner: object, name: str) -> object:
    """Return an attribute, or None, without running a property. `inspect.getattr_static` alone is slow."""
    if owner is None:
        return None
    if isinstance(owner, Namespace):
        return original(getattr(owner, name, None))
    if isinstance(owner, Record) and name in owner._variables:
        return owner._variables[name]
    if isinstance(owner, type):
        return inspect.getattr_static(owner, name, None)
    shared = next((vars(cls)[name] for cls in type(owner).__mro__ if name in cls.__dict__), None)
    if type(owner).__dictoffset__ and not hasattr(type(shared), "__set__"):
        return object.__getattribute__(owner, "__dict__").get(name, shared)
    return shared


@bytecode.per_code
def _assignments(code: CodeType) -> list[int]:
    """The indices of the assignments to local names, without the targets of loops."""
    pairs = enumerate(itertools.pairwise(bytecode.instructions(code)), 1)
    return [i for i, (before, each) in pairs if each.opname == "STORE_LOCAL" and before.opname != "FOR_ITER"]


@bytecode.per_code
def _suspects(code: CodeType) -> list[int]:
    """The indices of the instructions at which a trap can be."""
    kinds = {"IS_OP", "COMPARE_OP", "CONTAINS_OP", "TEST_NONE", "TEST_TRUTH", "POP_TOP"}
    return [i for i, each in enumerate(bytecode.instructions(code)) if each.opname in kinds]


def _is_always_an_element(name: str, scopes: Collection[CodeType]) -> bool:
    """Whether ``name = m.element(...)`` runs unconditionally and nothing else sets ``name``.

    Otherwise ``name is None`` may ask whether an optional variable was declared.
    """
    verdicts = []
    for scope in scopes:
        if name in scope.co_varnames[: scope.co_argcount + scope.co_kwonlyargcount]:
            return False
        found = bytecode.instructions(scope)
        for i, each in enumerate(found):
            if each.opname.startswith("STORE_") and each.argval == name:
                value = operand_before(found, operand_before(found, i).start if each.opname == "STORE_ATTR" else i)
                is_declared = any(found[k].opname == "LOAD_ATTR" and found[k].argval == "element" for k in value)
                verdicts.append(is_declared and all((earlier.target or 0) < i for earlier in found[:i]))
    return verdicts == [True]


class _Code:
    """The instructions of one function, and the known values of its names."""

    def __init__(self, code: CodeType, values: Mapping[str, object], scopes: Collection[CodeType]) -> None:
        self.code = code
        self.scopes = scopes
        self.values = values
        self.instructions = bytecode.instructions(code)
        self.parameters = code.co_varnames[: code.co_argcount]
        self.identity_test: tuple[str, Location] | None = None
        """An ``is`` on a value of the state. Only the translation of plain Python gives that a meaning."""

    def check(self) -> None:
        """SpecError for the first trap."""
        for i in _suspects(self.code):
            each = self.instructions[i]
            if each.opname == "IS_OP":
                right = operand_before(self.instructions, i)
                left = operand_before(self.instructions, right.start)
                if any(self._is_of_the_state(a, b) or self._is_element(a) for a, b in ((left, right), (right, left))):
                    self.identity_test = USE_EQUALITY, _location(each, self.code)
            elif (each.opname == "COMPARE_OP" and each.argval in ("==", "!=")) or each.opname == "CONTAINS_OP":
                right = operand_before(self.instructions, i)
                self._check_called(operand_before(self.instructions, right.start), each)
                self._check_called(right, each)
            elif each.opname == "TEST_NONE":
                if self._is_element(operand_before(self.instructions, i)):
                    self.identity_test = USE_IS_NONE, _location(each, self.code)
            elif each.opname == "TEST_TRUTH":
                self._check_called(operand_before(self.instructions, i), each)
            elif each.opname == "POP_TOP":
                self._check_statement(i)
        self._check_aliases()

    def _check_aliases(self) -> None:
        """Reject ``n = x[a]; n = n + 1`` if the new ``n`` is never read: it was meant as a write."""
        cells = set()
        if self.code.co_exceptiontable:  # `is_read` ignores handlers
            return
        for i in _assignments(self.code):
            each, value = self.instructions[i], operand_before(self.instructions, i)
            held, length = self._held(value)
            name = each.argval
            if name in cells and not is_read(self.code, each.offset, name) and not self._is_in(ast.Tuple, each):
                message = f"this only sets the Python name {name}, not the variable that {name} was read from"
                raise SpecError(
                    f"{message}. Assign to the variable itself, as in held[j] = ...", _location(each, self.code)
                )
            is_cell = length == len(value) or self.instructions[i - 1].opname == "BINARY_SUBSCR"
            if is_cell and isinstance(held, (VariableBase, ElementArray)) and name.isidentifier():  # not pytest's
                cells.add(name)

    def _check_statement(self, end: int) -> None:
        """Reject a bare name, annotation or generator. None builds an expression, so `discarded` cannot see it."""
        last = self.instructions[end - 1]
        if last.positions != self.instructions[end].positions:
            operand = operand_before(self.instructions, end)
            held, length = self._held(operand)
            is_variable = length == len(operand) and isinstance(held, (VariableBase, Handle))
            if not (is_variable and self._is_in(ast.AnnAssign, last)):
                return
            problem = f"':' annotates {last.argval}. Use = for a write"
        elif last.opname in _NAMES or last.opname == "LOAD_ATTR":
            problem = f"{last.argval} is not called, assigned, returned or passed to require()"
        elif last.opname == "CALL" and any(
            isinstance(each.argval, CodeType)
            and each.argval.co_name == "<genexpr>"
            and each.positions == last.positions
            for each in self.instructions[:end]
        ):
            problem = "the generator never runs. Use a for statement, or require(all(...))"
        else:
            return
        raise SpecError(f"this statement has no effect, because {problem}", _location(last, self.code))

    def _is_in(self, kind: type[ast.expr | ast.stmt], instruction: bytecode.Instruction) -> bool:
        """Whether the source has a ``kind`` on the instruction's line. It is slow, so ask only before an error."""
        return any(isinstance(node, kind) for node in nodes_at(_location(instruction, self.code)))

    def _check_called(self, operand: range, use: bytecode.Instruction) -> None:
        held, length = self._held(operand)
        if length == len(operand) and isinstance(held, FunctionType) and not hasattr(held, "__gangproof_action__"):
            name = self.instructions[operand.stop - 1].argval
            message = f"{name} is a function. Call it, as in {name}(...)"
            raise SpecError(message, _location(use, self.code))

    def _is_element(self, operand: range) -> bool:
        """Whether ``operand`` is certainly an element that depends on the state, which is never Python's None."""
        if not operand:
            return False
        (held, length), last = self._held(operand), self.instructions[operand.stop - 1]
        if last.opname == "BINARY_SUBSCR":
            return isinstance(held, ElementArray)
        if last.opname == "CALL":
            return held is successor or held is predecessor
        if isinstance(held, ComputedElement):
            owner = self._held(operand[:-1])[0] if len(operand) > 1 else None
            has_default = hasattr(type(owner), last.argval)
            return length == len(operand) and not has_default and _is_always_an_element(last.argval, self.scopes)
        if len(operand) > 1 or last.opname != "LOAD_LOCAL" or last.argval in self.parameters:
            return False
        stores = [i for i in _assignments(self.code) if self.instructions[i].argval == last.argval]
        is_single = len(stores) == 1 and stores[0] < operand.start
        is_certain = is_single and all(each.target != stores[0] for each in self.instructions)
        return is_certain and self._is_element(operand_before(self.instructions, stores[0]))

    def _is_of_the_state(self, operand: range, other: range) -> bool:
        """Whether ``operand is other`` certainly tests a value of the state, and does not look for a marker."""
        against = self.instructions[other.start]
        is_none = len(other) == 1 and against.opname == "LOAD_CONST" and against.argval is None
        held, length = self._held(operand)
        if isinstance(held, Handle):  # node[p] is None
            return True
        if isinstance(held, VariableBase) and self.instructions[operand.stop - 1].opname == "BINARY_SUBSCR":
            member, member_length = self._held(other)
            return member_length == len(other) and type(member) is held.domain  # phase[j] is Phase.DONE
        return not is_none and length == len(operand) and isinstance(held, (Expr, VariableBase, Table))

    def _held(self, operand: range) -> tuple[object, int]:
        """The value of the ``name.attribute...`` that starts ``operand``, and its number of instructions."""
        first = self.instructions[operand.start]
        if first.opname not in _NAMES:
            return None, 0
        held, length = self.values.get(first.argval), 1
        while length < len(operand) and self.instructions[operand.start + length].opname == "LOAD_ATTR":
            held = static_attribute(held, self.instructions[operand.start + length].argval)
            length += 1
        return held, length


def operand_before(instructions: list[bytecode.Instruction], stop: int) -> range:
    """The instructions that push the value on top of the stack just before ``stop``."""
    height, i = 0, stop
    while i > 0 and height < 1:
        i -= 1
        height += instructions[i].effect
    return range(i, stop)


def _location(instruction: bytecode.Instruction, code: CodeType) -> Location:
    return Location(code.co_filename, instruction.positions[0] or code.co_firstlineno)
