"""The bytecode of CPython 3.14 and 3.15 without its stack: each operation names those that give it its inputs."""

import builtins
import dis
import enum
import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CodeType
from typing import Any, Final

from model.language.python.bytecode import per_code


class Kind(enum.Enum):
    """What an operation does. The value matches the names of its instructions."""

    CONSTANT = "LOAD_(CONST|SMALL_INT|COMMON_CONSTANT|BUILD_CLASS|LOCALS)"
    LOAD = "LOAD_(FAST(_CHECK|_BORROW)?|DEREF|NAME|GLOBAL|FROM_DICT_OR_.*)"
    STORE = "STORE_(FAST|DEREF|NAME|GLOBAL)"
    IMPORT = "IMPORT_NAME"
    ATTRIBUTE = "LOAD_(ATTR|SUPER_ATTR|SPECIAL)|IMPORT_FROM"
    STORE_ATTRIBUTE = "STORE_ATTR"
    ITEM = "BINARY_SUBSCR"  # our name for the BINARY_OP of x[i]
    STORE_ITEM = "STORE_(SUBSCR|SLICE)"
    DELETE = "DELETE_(SUBSCR|ATTR)"
    PACK = "BUILD_(TUPLE|LIST|SET|MAP|SLICE)"
    APPEND = "LIST_APPEND|SET_ADD|MAP_ADD"
    EXTEND = "LIST_EXTEND|SET_UPDATE|DICT_UPDATE|DICT_MERGE"
    ITERATOR = "GET_ITER|GET_YIELD_FROM_ITER"
    NEXT = "FOR_ITER|SEND|UNPACK_SEQUENCE"
    UNPACK_REST = "UNPACK_EX"
    OPERATOR = "BINARY_(OP|SLICE)|UNARY_(NEGATIVE|INVERT)|CALL_INTRINSIC_."
    INSPECT = "(COMPARE|CONTAINS|IS)_OP|TO_BOOL|UNARY_NOT|FORMAT_.*|CONVERT_VALUE|BUILD_STRING"
    TEST = "POP_JUMP_IF_(TRUE|FALSE)|RAISE_VARARGS"
    FUNCTION = "MAKE_FUNCTION|SET_FUNCTION_ATTRIBUTE"
    CALL = "CALL|CALL_KW"
    CALL_WITH_STARS = "CALL_FUNCTION_EX"
    RETURN = "RETURN_VALUE"
    YIELD = "YIELD_VALUE"
    NOTHING = (
        "NOP|RESUME|EXTENDED_ARG|NOT_TAKEN|COPY|SWAP|(POP|PUSH|JUMP|END|DELETE)_.*|MAKE_CELL|"
        "COPY_FREE_VARS|RETURN_GENERATOR|RERAISE|CHECK_EXC_MATCH|WITH_EXCEPT_START|CLEANUP_THROW|LOAD_FAST_AND_CLEAR|"
        "SETUP_ANNOTATIONS"
    )
    UNKNOWN = ".*"


_WITHOUT_RESULT: Final = (
    *(Kind.STORE, Kind.STORE_ATTRIBUTE, Kind.STORE_ITEM, Kind.DELETE),
    *(Kind.APPEND, Kind.EXTEND, Kind.TEST, Kind.RETURN),
)
_WITHOUT_EFFECT: Final = (Kind.NOTHING, Kind.CONSTANT, Kind.LOAD, Kind.PACK)
_NO_NEXT: Final = re.compile("JUMP_(FORWARD|BACKWARD.*)|RETURN_VALUE|RAISE_VARARGS|RERAISE")
_DEFAULTS: Final = 0b11  # the flags of a new function for its positional and keyword defaults


@dataclass(eq=False)
class Operation:
    """One instruction. ``argument`` is its name, constant, operator or, for a call, the names of the keywords."""

    kind: Kind
    opname: str
    argument: Any
    end: int
    """The offset of its last byte. It has finished if the frame's ``f_lasti`` is greater."""
    line: int
    inputs: list[Slot] = field(default_factory=list)


type Slot = frozenset[Operation]
"""The operations whose result may be at one place of the stack. It is empty for the interpreter's own values."""
_EMPTY: Final[Slot] = frozenset()


@per_code
def operations(code: CodeType) -> list[Operation]:
    """Return the operations of ``code`` that can be reached."""
    listing = dis.Bytecode(code)
    instructions = {instruction.offset: instruction for instruction in listing}
    following = dict(zip(instructions, [*list(instructions)[1:], len(code.co_code)], strict=True))
    steps = {offset: list(_split(instructions[offset], after - 1)) for offset, after in following.items()}
    stacks: dict[int, list[Slot]] = {0: []}
    todo = [0]

    def arrive(offset: int, stack: list[Slot]) -> None:
        merged = [old | new for old, new in zip(stacks.get(offset, stack), stack, strict=True)]
        if merged != stacks.get(offset):
            stacks[offset] = merged
            todo.append(offset)

    while todo:
        offset = todo.pop()
        instruction = instructions[offset]
        stack = stacks[offset].copy()
        for handler in listing.exception_entries:  # type: ignore[attr-defined]
            if handler.start <= offset < handler.end:
                arrive(handler.target, _resized(stack[: handler.depth], handler.depth + handler.lasti + 1))
        if instruction.opcode in dis.hasjrel:
            effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=True)
            arrive(instruction.argval, _resized(stack, len(stack) + effect))
        for operation, effect in steps[offset]:
            _execute(operation, instruction.arg or 0, effect, stack)
        if not _NO_NEXT.fullmatch(instruction.opname):
            arrive(following[offset], stack)
    reached = (operation for offset in sorted(stacks) for operation, _ in steps[offset])
    return _without_unused(list(reached))


def _without_unused(reached: list[Operation]) -> list[Operation]:
    """Most instructions of a spec's function only collect the annotations and captured names of other functions."""
    todo = [operation for operation in reached if operation.kind not in _WITHOUT_EFFECT]
    used = set(todo)
    while todo:
        new = _EMPTY.union(*todo.pop().inputs) - used
        used |= new
        todo += new
    return [operation for operation in reached if operation in used]


@functools.cache
def _kind_of(opname: str) -> Kind:
    return next(kind for kind in Kind if re.fullmatch(kind.value, opname))


def _split(instruction: dis.Instruction, end: int) -> Iterator[tuple[Operation, int]]:
    """Yield the operations of ``instruction``, each with its change of the stack's height."""
    opname = "BINARY_SUBSCR" if instruction.argrepr == "[]" else instruction.opname
    line = (instruction.positions and instruction.positions.lineno) or 0
    if opname.count("_FAST") == 2:  # two instructions in one, such as STORE_FAST_LOAD_FAST
        for verb, name in zip(re.findall("LOAD|STORE", opname), instruction.argval, strict=True):
            yield Operation(Kind[verb], f"{verb}_FAST", name, end, line), 1 if verb == "LOAD" else -1
        return
    argument = instruction.argval
    effect = dis.stack_effect(instruction.opcode, instruction.arg, jump=False)
    match opname:
        case "BINARY_OP" | "LOAD_SPECIAL":
            argument = instruction.argrepr
        case "LOAD_BUILD_CLASS":
            argument = builtins.__build_class__
        case "CALL":  # only CALL_KW has keywords
            argument = ()
    yield Operation(_kind_of(opname), opname, argument, end, line), effect


def _resized(stack: list[Slot], height: int) -> list[Slot]:
    return stack[: max(height, 0)] + [_EMPTY] * (height - len(stack))


def _execute(operation: Operation, number: int, effect: int, stack: list[Slot]) -> None:
    """Change ``stack``, and give ``operation`` its inputs. ``number`` is the raw argument of its instruction."""
    height = len(stack) + effect
    result = frozenset([operation])
    if operation.opname == "COPY":
        stack.append(stack[-number])
    elif operation.opname == "SWAP":
        stack[-1], stack[-number] = stack[-number], stack[-1]
    elif operation.kind is Kind.NOTHING:
        stack[:] = _resized(stack, height)
    elif operation.kind in _WITHOUT_RESULT:
        container = [stack[height - number]] if operation.kind in (Kind.APPEND, Kind.EXTEND) else []
        operation.inputs = stack[-1:] if operation.opname == "RETURN_VALUE" else container + stack[height:]
        del stack[height:]
    elif operation.opname in ("FOR_ITER", "SEND", "IMPORT_FROM"):  # these leave their input on the stack
        operation.inputs = [stack[height - 2]]
        stack[height - 1 :] = [result]
    else:
        at_least = 0 if operation.kind in (Kind.CONSTANT, Kind.LOAD, Kind.PACK) else 1
        rest = max(0, min(height - 1, len(stack) - at_least))
        _set_inputs(operation, number, stack[rest:])
        # A function that is about to be called takes two places.
        padding = _EMPTY if operation.kind in (Kind.LOAD, Kind.ATTRIBUTE) else result
        stack[rest:] = [padding] * (height - rest - 1) + [result]
        del stack[height:]


def _set_inputs(operation: Operation, number: int, taken: list[Slot]) -> None:
    if operation.opname == "CALL_KW":
        (names,) = taken.pop()
        operation.argument = names.argument
    if operation.kind in (Kind.CALL, Kind.CALL_WITH_STARS):
        taken = [slot for slot in taken if slot]
    elif operation.kind is Kind.FUNCTION:  # annotations and captured names need no input
        taken = [taken[-1], *taken[: (number & _DEFAULTS).bit_count()]]
    operation.inputs = taken
