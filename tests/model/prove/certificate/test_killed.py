"""cvc5 does not outlive the process that asked it."""

import itertools
import os
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

ASKS_AND_DIES = """
import os, sys
from model.prove.certificate.process import Solver
from model.parameters.smt.solving import Deadline

with Solver(sys.stdin.read()).started() as solver:
    print(solver.line(Deadline(None)), flush=True)
    os.kill(os.getpid(), 9)
"""


def pigeonhole(holes: int) -> str:
    """An easy check, then one that takes ages."""
    pigeons = [[f"p{p}h{h}" for h in range(holes)] for p in range(holes + 1)]
    lines = [f"(declare-const {each} Bool)" for row in pigeons for each in row]
    lines += [f"(assert (or {' '.join(row)}))" for row in pigeons]
    pairs = [pair for one, other in itertools.combinations(pigeons, 2) for pair in zip(one, other, strict=True)]
    lines += [f"(assert (not (and {a} {b})))" for a, b in pairs]
    return f"(set-logic QF_UF)(check-sat){' '.join(lines)}(check-sat)"


@pytest.mark.extended
def test_cvc5_ends_with_a_killed_caller() -> None:
    pipe, command = subprocess.PIPE, [sys.executable, "-c", ASKS_AND_DIES]
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True, start_new_session=True) as caller:
        try:
            # cvc5 inherits stderr, which is at its end only when both have ended.
            assert caller.communicate(pigeonhole(20), timeout=120) == ("sat\n", "")
        finally:
            with suppress(ProcessLookupError):
                os.killpg(caller.pid, signal.SIGKILL)
