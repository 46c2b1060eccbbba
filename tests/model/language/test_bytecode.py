"""The parts that depend on CPython's instructions."""

import dis
import inspect
import itertools
import re
from collections.abc import Iterator
from types import CodeType

import pytest

from model.language import Machine, SpecError, when
from model.language.machine import traps
from model.language.python import bytecode
from model.language.terms import variables
from model.language.vocabulary import quantifiers

# Enough names, constants and arguments, and a jump long enough, for extended arguments.
LONG = "def f(x):\n for i in x:\n" + "".join(f"  v{i} = g{i}.a{i}({i + 1000}) == x\n" for i in range(300))


def codes(code: CodeType) -> Iterator[CodeType]:
    yield code
    for each in code.co_consts:
        if isinstance(each, CodeType):
            yield from codes(each)


@pytest.mark.parametrize("source", [quantifiers, traps, variables, LONG], ids=["quantifiers", "traps", "data", "long"])
def test_decoded_instructions_agree_with_dis(source: object) -> None:
    text = source if isinstance(source, str) else inspect.getsource(source)  # type: ignore[arg-type]
    for code in codes(compile(text, "spec.py", "exec")):
        expected = {each.offset: each for each in dis.get_instructions(code)}
        found = list(bytecode._normalised(code))
        for each in found:
            raw = expected[each.offset]
            assert each.positions == raw.positions
            assert (each.opname == "BINARY_SUBSCR") == (
                raw.opname == "BINARY_SLICE" or (raw.opname, raw.argrepr) == ("BINARY_OP", "[]")
            )
            if raw.opcode in dis.hasjrel:
                assert each.target == raw.argval
            elif raw.opname.count("_FAST") == 2:
                assert raw.argval == tuple(other.argval for other in found if other.offset == each.offset)
            elif re.fullmatch("(LOAD|STORE)_(LOCAL|GLOBAL|ATTR|CONST)|COMPARE_OP", each.opname):
                assert each.argval == raw.argval
        calls = [each for each in expected.values() if each.opname in ("CALL", "CALL_KW")]
        assert sum(each.opname == "CALL" for each in found) == len(calls)
        names = {each.offset for each in expected.values() if each.opcode in (*dis.hasname, *dis.haslocal)}
        assert names <= {each.offset for each in found}


@pytest.mark.parametrize("name", ["all", "any", "tuple"])
@pytest.mark.parametrize(
    "statement",
    [
        "y = NAME(a for a in x)",
        "g(1, NAME(a for a in x))",
        "if NAME(a for a in x): g()",
        "assert x is NAME(a for a in NAME(b for b in [c for c in x]))",
    ],
)
def test_an_inlined_call_is_read_as_a_call(name: str, statement: str) -> None:
    def compiled(callee: str) -> CodeType:
        source = f"def f(x):\n {statement.replace('NAME', callee)}\n g(x, x, x)"
        return list(codes(compile(source, "spec.py", "exec")))[1]

    def shape(code: CodeType) -> list[object]:  # without the handlers, which are compiled twice too
        found = itertools.takewhile(lambda each: each.opname != "RERAISE", bytecode.instructions(code))
        return [each.opname for each in found if each.opname != "PUSH_NULL"]

    inlined = compiled(name)
    assert shape(inlined) == shape(compiled(name.upper()))
    loops = [each for each in dis.get_instructions(inlined) if each.opname == "FOR_ITER"]
    running = [found[i].opname for found, i in (bytecode.at(inlined, each.offset) for each in loops)]
    assert running.count("CALL") == len(loops) - running.count("FOR_ITER") > 0


BLOCKS = """
m = Machine("blocks")
x, y = m.scalar("x", range(3), init=0), m.scalar("y", range(9), init=0)
@m.action
def act():
    {outer}
        with {items}:
            x.next += 1
            {last}
        {rest}
    {end}
"""


@pytest.mark.parametrize("items", ["when(True)", "when(True), when(False)"])
@pytest.mark.parametrize("outer", ["for k in (1, 2):", "with when(y < 5):", "if m:"])
def test_leaving_a_when_block_is_found_without_source(outer: str, items: str) -> None:
    def build(last: str, rest: str, end: str) -> None:
        source = BLOCKS.format(outer=outer, items=items, last=last, rest=rest, end=end)
        exec(compile(source, "<stdin>", "exec"), {"Machine": Machine, "when": when})  # noqa: S102

    for rest, end in itertools.product(("pass", "y.next += 1", "if m: y.next += 1"), ("pass", "y.next += 2")):
        for last in ("pass", "if not m: return", "for _ in (1, 2): break"):
            build(last, rest, end)
        for last in ("return", "if m: return", *(("break", "continue") if outer.startswith("for") else ())):
            if rest != "pass" or (end != "pass" and "return" in last):
                with pytest.raises(SpecError, match=r"<stdin>:7: .* inside a when block"):
                    build(last, rest, end)
