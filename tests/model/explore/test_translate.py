"""Kernels mean what the same functions mean in Python, on any processor."""

import itertools
import platform
import subprocess
import sys

import numpy as np
import pytest

from model.explore.codegen.jit import compile_kernels
from model.explore.codegen.translate import translate
from model.explore.kernels.primitives import I8, I64, U8, U32, unrolled

LIMIT = 3


def control_flow(a: int, b: int) -> int:
    total = 0
    for i in range(a, b):
        if i & 1 and i > LIMIT:
            continue
        elif i == 8:
            break
        total += i * i
    for i in range(b, a, -2):
        total, a = total - i, total
    while b > 0 and not b & 8:
        b -= 3
    for k in unrolled(LIMIT):
        total ^= k << k
    match a & 3:
        case 0:
            return -total
        case 1:
            total = ~total
        case _:
            total += larger(a, b) if a <= b else min(a, b)
    return total + b


def larger(a: int, b: int) -> int:
    return max(a, b)


def pointers(address: int, out: I64) -> None:
    out[0], out[1] = I8(address)[1], U8(address)[1]
    words = U32(address) + 1
    words[0] += 0x1_0000_0001
    out[2] = words - address


def unsupported(a: int) -> int:
    return a % 2


def test_control_flow_and_arithmetic() -> None:
    compiled = compile_kernels([control_flow]).kernel(control_flow)
    for a, b in itertools.product(range(-4, 12), repeat=2):
        assert compiled(a, b) == control_flow(a, b)


def test_pointers_have_the_width_and_sign_of_their_type() -> None:
    memory, out = np.array([0xFE00, 7, 9], np.uint32), np.zeros(3, np.int64)
    compile_kernels([pointers]).kernel(pointers)(memory.ctypes.data, out.ctypes.data)
    assert (out.tolist(), memory.tolist()) == ([-2, 254, 4], [0xFE00, 8, 9])


def test_what_is_not_supported_is_refused_with_its_line() -> None:
    line = unsupported.__code__.co_firstlineno + 1
    with pytest.raises(SyntaxError, match=rf"test_translate\.py:{line}: .*a % 2"):
        translate([unsupported], {})


@pytest.mark.slow
@pytest.mark.skipif(platform.machine() != "x86_64", reason="names processors of x86-64")
@pytest.mark.parametrize("processor", ["x86-64", "x86-64-v2"])
def test_processors_with_narrower_vectors(processor: str) -> None:
    script = f"""
from model.explore import explore
from model.explore.codegen import jit
from specs.ray import ray

def answer():
    verdict = explore(ray(), coverage=True)
    return verdict.properties, verdict.coverage.actions, verdict.audit.unseen

from model.explore.codegen import native
expected = answer()
jit._processor = lambda: ({processor!r}, "")
for cached in (native.kernels, native._analyses, native.analysis_kernel):
    cached.cache_clear()
assert answer() == expected
"""
    subprocess.run([sys.executable, "-c", script], check=True)
