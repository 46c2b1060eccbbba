"""Compiles ground expressions to the bytecode of `model.explore.kernels.opcodes`."""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.translate import signed
from model.explore.kernels import opcodes as op
from model.explore.layout import Layout
from model.explore.packing import PackedProgram
from model.lowering.ground import fixed_cells
from model.lowering.lower import LoweredInstance
from model.results.node import Node

# The kinds of registers, as their sizes in bytes.
_MASK, _NARROW, _WIDE = op.LANES // 8, op.LANES, 8 * op.LANES
# Values are numbered in steps of two, so the lowest bit can negate a mask. Value 0 is the mask VALID.
_TRUE, _FALSE = 0, 1
_ARITHMETIC: Final = {"+": op.ADD, "-": op.SUBTRACT, "*": op.MULTIPLY, "min": op.MIN, "max": op.MAX}
_DEADLOCK, _RANGE, _WRITE = 0, 1, 2
_Occurrence = tuple[int, int, int, Node]
"""An event, the instance or -1, and the mask and the condition that must both hold."""


@dataclass(frozen=True, slots=True)
class Bytecode:
    """A program, and the bytes of workspace that it needs."""

    words: NDArray[np.int64]
    workspace: int


def successors_code(program: PackedProgram) -> Bytecode:
    """The program that writes the successors of states, counts the actions that fire, and logs events."""
    code = _Assembler(program.layout)
    guards = [code.both([code.value(each) for each in i.conjuncts]) for i in program.instances]
    for guard in guards:
        code.effect(op.TOTAL, (guard,))
    code.effect(op.CUT)
    sound = []
    for instance, guard in zip(program.instances, guards, strict=True):
        sound.append(code.both([guard, code.value(instance.write_fault) ^ 1, code.value(instance.range_fault) ^ 1]))
        code.step(instance, sound[-1])
    # A step may overflow a buffer and start the tile again, so counting and logging come after all steps.
    for instance, guard in zip(program.instances, guards, strict=True):
        code.effect(op.COUNT, (guard,), instance.action)
    code.effect(op.QUIET, (), len(program.events) // 64)
    violation = [event.is_violation for event in program.events]
    expected: dict[int, list[_Occurrence]] = {}
    steps = [(i.number, mask, i.events) for i, mask in zip(program.instances, sound, strict=True)]
    for number, mask, conditions in [(-1, _TRUE, program.state_events), *steps]:
        code.events([(event, number, mask, node) for event, node in conditions if violation[event]])
        for event, node in conditions:
            if not violation[event]:
                expected.setdefault(event, []).append((event, number, mask, node))
    for instance, guard in zip(program.instances, guards, strict=True):
        code.events([(_WRITE, instance.number, guard, instance.write_fault)])
        if instance.range_fault is not program.graph.false:
            no_clash = code.both([guard, code.value(instance.write_fault) ^ 1])
            code.events([(_RANGE, instance.number, no_clash, instance.range_fault)])
    code.events([(_DEADLOCK, -1, code.both([guard ^ 1 for guard in guards]), program.graph.no(program.terminal))])
    # Goals and premises are usually seen early, and need no evaluation from then on.
    for event, occurrences in expected.items():
        with code.unless_seen(event):
            code.events(occurrences)
    return code.finish()


def conditions_code(layout: Layout, bits: Sequence[Node], counted: Sequence[tuple[int, Node]] = ()) -> Bytecode:
    """The program that outputs up to 64 conditions as the ``bits`` of a word for each state.

    For each pair in ``counted`` it adds the number of states that satisfy the condition to the counter.
    """
    code = _Assembler(layout)
    for counter, condition in counted:
        code.effect(op.COUNT, (code.value(condition),), counter)
    word = code.constant(0, _WIDE)
    for bit, condition in enumerate(bits):
        word = code.compute(op.SET_BIT, _WIDE, (word, None, code.positive(code.value(condition))), signed(1 << bit))
    code.effect(op.STORE, (word,))
    return code.finish()


def _always_moves(instance: LoweredInstance) -> bool:
    """Whether some write is certain to change its cell."""
    known = fixed_cells(instance.conjuncts)
    for write in instance.writes:
        new, old = (write.value, known.get(write.cell)) if write.delta is None else (write.delta, 0)
        if old is not None and not new.low <= old <= new.high:
            return True
    return False


def _kind(*nodes: Node) -> int:
    """The smallest register that holds the values of all ``nodes``."""
    for node in nodes:
        if node.low < -128 or node.high > 127:
            return _WIDE
    return _NARROW


Operands = tuple[int | None, ...]
"""The values that an instruction reads; None leaves the place to a number."""


class _Assembler:
    """Collects instructions over numbered values. Each value is computed once; `finish` assigns registers."""

    def __init__(self, layout: Layout) -> None:
        self._layout: Final = layout
        self._instructions: Final[list[tuple[int, int, Operands, tuple[int, ...]]]] = []
        self._kinds: Final = [_MASK]
        self._computed: Final[dict[tuple[int, Operands, tuple[int, ...]], int]] = {}
        self._values: Final[dict[int, int]] = {}
        self._constants: Final[list[int]] = []

    def effect(self, opcode: int, operands: Operands = (), *numbers: int) -> None:
        """Append an instruction without a result. ``numbers`` take the places that ``operands`` leave."""
        self._instructions.append((opcode, 0, operands, numbers))

    def compute(self, opcode: int, kind: int, operands: Operands, *numbers: int) -> int:
        """The result of an instruction, which is appended unless it is there already."""
        key = (opcode, operands, numbers)
        found = self._computed.get(key)
        if found is None:
            found = self._computed[key] = 2 * len(self._kinds)
            self._kinds.append(kind)
            self._instructions.append((opcode, found, operands, numbers))
        return found

    def _sized(self, opcode: int, kind: int, operands: Operands, *numbers: int) -> int:
        result = _MASK if opcode in (op.EQUAL, op.LESS) else kind
        return self.compute(opcode + (op.WIDE if kind == _WIDE else 0), result, operands, *numbers)

    def constant(self, number: int, kind: int) -> int:
        """A register with ``number`` in every lane."""
        return self._sized(op.CONSTANT, kind, (), signed(number))

    # ---- masks

    def both(self, masks: Sequence[int]) -> int:
        """The conjunction of ``masks``."""
        left = [mask for mask in masks if mask != _TRUE]
        if _FALSE in left or not left:
            return _FALSE if left else _TRUE
        result = left[0]
        for first in range(1, len(left), 2):
            result = self.compute(op.AND, _MASK, (result, left[first], left[min(first + 1, len(left) - 1)]))
        return result

    def positive(self, mask: int) -> int:
        """``mask`` as an operand that is not negated."""
        return self.compute(op.AND, _MASK, (mask, mask, mask)) if mask & 1 else mask

    def _choice(self, condition: int, then: int, otherwise: int) -> int:
        return self.both([self.both([condition, then]) ^ 1, self.both([condition ^ 1, otherwise]) ^ 1]) ^ 1

    def events(self, occurrences: Sequence[_Occurrence]) -> None:
        """Log events where they occur."""
        values = [self.value(condition) for _, _, _, condition in occurrences]
        for (event, instance, mask, _), value in zip(occurrences, values, strict=True):
            if value != _FALSE:
                self.effect(op.EVENT, (mask, value), event, instance)

    @contextlib.contextmanager
    def unless_seen(self, event: int) -> Iterator[None]:
        """Skip what is appended inside once ``event`` was seen. Only more such sections may follow."""
        sizes = len(self._computed), len(self._values)
        self.effect(op.SKIP, (), event, 0)
        yield
        while len(self._computed) > sizes[0]:
            self._computed.popitem()
        while len(self._values) > sizes[1]:
            self._values.popitem()

    # ---- expressions

    def value(self, root: Node) -> int:
        """The value of a node: a mask if it is boolean, else a register of its `_kind`."""
        values = self._values
        pending = [root]
        while pending:
            node = pending[-1]
            if node.number in values:
                pending.pop()
            elif missing := [each for each in node.args if each.number not in values and each.op != "const"]:
                pending += missing
            else:
                values[node.number] = self._build(node)
        return values[root.number]

    def _operand(self, node: Node, kind: int) -> int:
        if node.op == "const":
            return self.constant(node.value, kind) if kind != _MASK else 1 - node.value
        return self._convert(self._values[node.number], kind)

    def _convert(self, value: int, kind: int) -> int:
        if self._kinds[value >> 1] == kind:
            return value
        return self.compute(op.WIDEN, kind, (value,)) if kind == _WIDE else self.compute(op.BYTE, kind, (value,), 0)

    def _select(self, mask: int, then: int, otherwise: int, kind: int) -> int:
        return self._sized(op.SELECT, kind, (otherwise, then, mask ^ 1) if mask & 1 else (then, otherwise, mask))

    def _integer(self, mask: int) -> int:
        return self._select(mask, self.constant(1, _NARROW), self.constant(0, _NARROW), _NARROW)

    def _build(self, node: Node) -> int:
        args = node.args
        match node.op:
            case "and":
                return self.both([self._values[each.number] for each in args])
            case "or":
                return self.both([self._values[each.number] ^ 1 for each in args]) ^ 1
            case "not":
                return self._values[args[0].number] ^ 1
            case "==" | "<":
                kind = _kind(*args)
                operands = self._operand(args[0], kind), self._operand(args[1], kind)
                return self._sized(op.EQUAL if node.op == "==" else op.LESS, kind, operands)
            case "const":
                return self._operand(node, _MASK if node.boolean else _kind(node))
            case "cell":
                return self._cell(node)
            case "int":
                return self._integer(self._values[args[0].number])
            case "same":
                first, second = (self._values[each.number] for each in args)
                return self._choice(first, second, second ^ 1)
            case "ite":
                kind = _MASK if node.boolean else _kind(node)
                mask, then, otherwise = self._values[args[0].number], *(self._operand(x, kind) for x in args[1:])
                return (
                    self._choice(mask, then, otherwise) if node.boolean else self._select(mask, then, otherwise, kind)
                )
            case "//" | "%":
                return self._convert(self._divide(node), _kind(node))
        kind = _kind(node, *args)
        result = self._sized(_ARITHMETIC[node.op], kind, (self._operand(args[0], kind), self._operand(args[1], kind)))
        return self._convert(result, _kind(node))

    def _cell(self, node: Node) -> int:
        field, kind = self._layout.fields[node.value], _kind(node)
        word, ones = self.compute(op.WORD, _WIDE, (), field.word), (1 << field.bits) - 1
        if kind == _WIDE:
            raw = self.compute(op.WIDE_FIELD, kind, (word,), 0, field.shift, ones)
        else:
            # Cells share the bytes of a word, which are the slow part to extract.
            ends = (field.shift, field.shift + field.bits - 1)
            low, high = (self.compute(op.BYTE, kind, (word,), bit & ~7) for bit in ends)
            raw = self.compute(op.FIELD, kind, (low, high), field.shift & 7, ones)
        if node.boolean:
            return self._sized(op.EQUAL, kind, (raw, self.constant(1, kind)))
        return self._sized(op.ADD, kind, (raw, self.constant(field.start, kind))) if field.start else raw

    def _divide(self, node: Node) -> int:
        dividend, by = node.args[0], node.value
        value = self._operand(dividend, _WIDE)
        if dividend.low >= 0 and dividend.high < 2**31 and by < 2**31:
            # Multiplying by the rounded-up reciprocal is exact in this range, and does not overflow.
            shift = dividend.high.bit_length() + by.bit_length()
            product = self._sized(op.MULTIPLY, _WIDE, (value, self.constant(-(-(1 << shift) // by), _WIDE)))
            quotient = self.compute(op.WIDE_FIELD, _WIDE, (product,), 0, shift, -1)
        else:
            quotient = self.compute(op.DIVIDE, _WIDE, (value,), signed(by))
        if node.op == "//":
            return quotient
        multiple = self._sized(op.MULTIPLY, _WIDE, (quotient, self.constant(by, _WIDE)))
        return self._sized(op.SUBTRACT, _WIDE, (value, multiple))

    # ---- steps

    def step(self, instance: LoweredInstance, mask: int) -> None:
        """Write the successors that ``instance`` gives the states of ``mask``."""
        keep, add = [-1] * self._layout.words, [0] * self._layout.words
        patches = []
        for write in instance.writes:
            field = self._layout.fields[write.cell]
            if not field.bits:
                continue
            node = write.delta or write.value
            if write.delta is None:
                keep[field.word] &= ~field.mask
                add[field.word] -= field.start << field.shift
            if node.op == "const":
                add[field.word] += node.value << field.shift
            else:
                patches.append((self._integer(self.value(node)) if node.boolean else self.value(node), field))
        self.effect(op.STEP, (mask,), len(self._constants))
        self._constants.extend(map(signed, keep + add))
        for value, field in patches:
            opcode = op.WIDE_PATCH if self._kinds[value >> 1] == _WIDE else op.PATCH
            self.effect(opcode, (value,), field.word, field.shift)
        self.effect(op.ROUTE, (), instance.number, not _always_moves(instance))

    def finish(self) -> Bytecode:
        """Assign registers, backwards: one is free before the instruction that writes it."""
        self.effect(op.STOP)
        end = op.SUCCESSORS + self._layout.words * _WIDE
        free: dict[int, list[int]] = {_MASK: [], _NARROW: [], _WIDE: []}
        kinds, places = self._kinds, {0: op.VALID}
        after_code = op.HEADER + op.SIZE * len(self._instructions)
        words = [0] * after_code + self._constants
        at, section_end = after_code, after_code - op.SIZE
        for opcode, result, operands, numbers in reversed(self._instructions):
            if result and result >> 1 not in places:
                continue
            at -= op.SIZE
            row = [opcode, places[result >> 1]]
            if result:
                # Each lane is read before it is written, so an operand may share the register.
                free[kinds[result >> 1]].append(row[1])
            for operand in operands:
                if operand is None:
                    row.append(numbers[0])
                    numbers = numbers[1:]
                    continue
                place = places.get(operand >> 1)
                if place is None:
                    kind = kinds[operand >> 1]
                    if not free[kind]:
                        free[kind].append(end)
                        end += kind
                    place = places[operand >> 1] = free[kind].pop()
                row.append(place | operand & 1)
            row += numbers
            if opcode == op.STEP:
                # Relative to the instruction, as unused instructions are left out.
                row[3] += after_code - at
            elif opcode == op.SKIP:
                row[3], section_end = section_end - at, at
            words[at : at + len(row)] = row
        return Bytecode(np.array(words[at - op.HEADER :], np.int64), end)
