"""The instructions that work on whole registers, as LLVM vector code. LLVM adapts it to the processor."""

from collections.abc import Iterator, Mapping

from model.explore.kernels import opcodes as op
from model.explore.kernels.primitives import inline, llvm

_GROUPS = op.LANES // 64
_MASK = f"<{_GROUPS} x i64>"


class _Loop:
    """One instruction: a loop over the tile, ``lanes`` states at a time. Names in its text start with ``$``."""

    def __init__(self, opcode: int, lanes: int) -> None:
        self.opcode, self._lanes = opcode, lanes
        self._before: list[str] = []
        self._body: list[str] = []

    def type(self, bits: int) -> str:
        return f"<{self._lanes} x i{bits}>"

    def let(self, instruction: str) -> str:
        name = f"%$.{len(self._body)}"
        self._body.append(f"{name} = {instruction}")
        return name

    def _operand(self, name: str) -> str:
        number = f"%$.{len(self._before)}.{name}"
        self._before += [
            f"{number}.p = getelementptr i64, ptr %at, i64 {'.rabcd'.index(name)}",
            f"{number} = load i64, ptr {number}.p",
        ]
        return number

    def number(self, name: str, bits: int, less: int = 0) -> str:
        """The operand ``name``, or ``less`` minus it, in every lane."""
        value, kind = self._operand(name), self.type(bits)
        self._before += [
            f"{value}.s = sub i64 {less}, {value}" if less else f"{value}.s = add i64 {value}, 0",
            f"{value}.t = {'trunc' if bits < 64 else 'bitcast'} i64 {value}.s to i{bits}",
            f"{value}.i = insertelement {kind} poison, i{bits} {value}.t, i64 0",
            f"{value}.v = shufflevector {kind} {value}.i, {kind} poison, {self.type(32)} zeroinitializer",
        ]
        return f"{value}.v"

    def _address(self, name: str, bits: int) -> str:
        register = self._operand(name)
        self._before.append(f"{register}.r = getelementptr i8, ptr %registers, i64 {register}")
        return self.let(f"getelementptr [{self._lanes * bits // 8} x i8], ptr {register}.r, i64 %$.i")

    def load(self, name: str, bits: int) -> str:
        if bits > 1:
            return self.let(f"load {self.type(bits)}, ptr {self._address(name, bits)}, align 8")
        mask = self.let(f"load i{self._lanes}, ptr {self._address(name, 1)}")
        return self.let(f"bitcast i{self._lanes} {mask} to {self.type(1)}")

    def result(self, instruction: str, bits: int) -> str:
        """The text of the instruction, which stores the value of ``instruction``."""
        value, kind = self.let(instruction), self.type(bits)
        if bits == 1:
            value, kind = self.let(f"bitcast {kind} {value} to i{self._lanes}"), f"i{self._lanes}"
        store = f"store {kind} {value}, ptr {self._address('r', bits)}, align 1"
        lines = [
            "$:",
            *self._before,
            "br label %$.loop",
            "$.loop:",
            "%$.i = phi i64 [ 0, %$ ], [ %$.next, %$.loop ]",
            *self._body,
            store,
            "%$.next = add i64 %$.i, 1",
            f"%$.more = icmp ult i64 %$.next, %rounds{self._lanes}",
            "br i1 %$.more, label %$.loop, label %next",
        ]
        return "\n".join(lines).replace("$", f"op{self.opcode}")


def _arithmetic(offset: int, bits: int, lanes: int) -> Iterator[tuple[int, str]]:
    loop = _Loop(op.CONSTANT + offset, lanes)
    kind = loop.type(bits)
    yield loop.opcode, loop.result(f"or {kind} {loop.number('a', bits)}, zeroinitializer", bits)
    for opcode, template in {
        op.ADD: "add {kind} {a}, {b}",
        op.SUBTRACT: "sub {kind} {a}, {b}",
        op.MULTIPLY: "mul {kind} {a}, {b}",
        op.MIN: "call {kind} @llvm.smin.{suffix}({kind} {a}, {kind} {b})",
        op.MAX: "call {kind} @llvm.smax.{suffix}({kind} {a}, {kind} {b})",
        op.EQUAL: "icmp eq {kind} {a}, {b}",
        op.LESS: "icmp slt {kind} {a}, {b}",
        op.SELECT: "select {mask} {c}, {kind} {a}, {kind} {b}",
    }.items():
        loop = _Loop(opcode + offset, lanes)
        a, b, c = loop.load("a", bits), loop.load("b", bits), loop.load("c", 1) if opcode == op.SELECT else ""
        text = template.format(kind=kind, mask=loop.type(1), suffix=f"v{lanes}i{bits}", a=a, b=b, c=c)
        yield loop.opcode, loop.result(text, 1 if opcode in (op.EQUAL, op.LESS) else bits)


def _conversions() -> Iterator[tuple[int, str]]:
    loop = _Loop(op.BYTE, 8)
    narrow, wide = loop.type(8), loop.type(64)
    shifted = loop.let(f"lshr {wide} {loop.load('a', 64)}, {loop.number('b', 64)}")
    yield loop.opcode, loop.result(f"trunc {wide} {shifted} to {narrow}", 8)

    loop = _Loop(op.WIDEN, 8)
    yield loop.opcode, loop.result(f"sext {narrow} {loop.load('a', 8)} to {wide}", 64)

    loop = _Loop(op.WIDE_FIELD, 8)
    shifted = loop.let(f"lshr {wide} {loop.load('a', 64)}, {loop.number('c', 64)}")
    yield loop.opcode, loop.result(f"and {wide} {shifted}, {loop.number('d', 64)}", 64)

    loop = _Loop(op.SET_BIT, 8)
    old = loop.load("a", 64)
    new = loop.let(f"or {wide} {old}, {loop.number('b', 64)}")
    yield loop.opcode, loop.result(f"select {loop.type(1)} {loop.load('c', 1)}, {wide} {new}, {wide} {old}", 64)

    loop = _Loop(op.FIELD, 64)
    narrow = loop.type(8)
    low = loop.let(f"lshr {narrow} {loop.load('a', 8)}, {loop.number('c', 8)}")
    # In two steps: a shift by all 8 bits is undefined.
    high = loop.load("b", 8)
    high = loop.let(f"shl {narrow} {loop.let(f'add {narrow} {high}, {high}')}, {loop.number('c', 8, less=7)}")
    yield loop.opcode, loop.result(f"and {narrow} {loop.let(f'or {narrow} {low}, {high}')}, {loop.number('d', 8)}", 8)


def _mask(name: str) -> str:
    """Text that loads as ``%name`` the mask whose operand is ``%name.n``."""
    return f"""%{name}.o = and i64 %{name}.n, -2
%{name}.r = getelementptr i8, ptr %registers, i64 %{name}.o
%{name}.b = and i64 %{name}.n, 1
%{name}.f = sub i64 0, %{name}.b
%{name}.i = insertelement {_MASK} poison, i64 %{name}.f, i64 0
%{name}.s = shufflevector {_MASK} %{name}.i, {_MASK} poison, <{_GROUPS} x i32> zeroinitializer
%{name}.v = load {_MASK}, ptr %{name}.r, align 64
%{name} = xor {_MASK} %{name}.v, %{name}.s"""


def _and() -> str:
    lines = [f"op{op.AND}:"]
    for number, name in enumerate("rabc", 1):
        lines += [f"%{name}.p = getelementptr i64, ptr %at, i64 {number}", f"%{name}.n = load i64, ptr %{name}.p"]
    lines += [*map(_mask, "abc"), f"%ab = and {_MASK} %a, %b", f"%abc = and {_MASK} %ab, %c"]
    lines += ["%r = getelementptr i8, ptr %registers, i64 %r.n", f"store {_MASK} %abc, ptr %r, align 64"]
    return "\n".join([*lines, "br label %next"])


def _text(constants: Mapping[str, int]) -> str:
    cases = dict([*_arithmetic(0, 8, 64), *_arithmetic(op.WIDE, 64, 8), *_conversions(), (op.AND, _and())])
    targets = " ".join(f"i64 {opcode}, label %op{opcode}" for opcode in cases)
    return f"""entry:
%registers = inttoptr i64 %workspace to ptr
%start = inttoptr i64 %instruction to ptr
%up = add i64 %lanes, 63
%rounds64 = lshr i64 %up, 6
%up8 = add i64 %lanes, 7
%rounds8 = lshr i64 %up8, 3
br label %dispatch
dispatch:
%at = phi ptr [ %start, %entry ], [ %following, %next ]
%opcode = load i64, ptr %at
switch i64 %opcode, label %exit [ {targets} ]
next:
%following = getelementptr i64, ptr %at, i64 {op.SIZE}
br label %dispatch
exit:
%end = ptrtoint ptr %at to i64
ret i64 %end
""" + "\n".join(cases.values())


@llvm(_text)
def run_columns(instruction: int, workspace: int, lanes: int) -> int:
    """Run instructions up to the first that is not one of these, and return its address.

    Lanes beyond ``lanes`` hold arbitrary values afterwards.
    """
    raise NotImplementedError


_VALID_LANES = f"""%registers = inttoptr i64 %workspace to ptr
%a.n = add i64 %mask, 0
%b.n = add i64 %other, 0
%c.n = add i64 {op.VALID}, 0
{_mask("a")}
{_mask("b")}
{_mask("c")}
%ab = and {_MASK} %a, %b
%lanes = and {_MASK} %ab, %c"""


@inline
@llvm(f"""{_VALID_LANES}
%counts = call {_MASK} @llvm.ctpop.v{_GROUPS}i64({_MASK} %lanes)
%total = call i64 @llvm.vector.reduce.add.v{_GROUPS}i64({_MASK} %counts)
ret i64 %total""")
def count_lanes(workspace: int, mask: int, other: int) -> int:
    """The number of states that two mask operands have in common."""
    raise NotImplementedError


@inline
@llvm(f"""{_VALID_LANES}
%some = icmp ne {_MASK} %lanes, zeroinitializer
%bits = bitcast <{_GROUPS} x i1> %some to i{_GROUPS}
%result = zext i{_GROUPS} %bits to i64
ret i64 %result""")
def occupied_groups(workspace: int, mask: int, other: int) -> int:
    """A bit for each group of 64 lanes in which two mask operands have a state in common."""
    raise NotImplementedError
