"""During and after a run of CP-SAT, Ctrl-C is a KeyboardInterrupt, as a notebook's kernel needs it."""

import subprocess
import sys

import pytest

SCRIPT = """
import os, signal, time
from ortools.sat.python import cp_model
from gangproof.analysis.proofs.program import Program
from gangproof.analysis.verification.budget import Budget
from solver_placement.effort import Effort, Watch
from solver_placement.attempts import run

def ctrl_c(*_):
    os.kill(os.getpid(), signal.SIGINT)

signal.signal(signal.SIGINT, signal.default_int_handler)
model = cp_model.CpModel()
model.maximize(model.new_bool_var("x"))
try:
    run(model, Effort(time.monotonic() + 60, watch=Watch(ctrl_c)), maximise=True, watched=1)
except KeyboardInterrupt:
    print("during")
proof = Program(work=1)
assert proof.solve([proof.flag()], Budget(60, 0))
try:
    ctrl_c()
    time.sleep(60)
except KeyboardInterrupt:
    print("after")
"""


@pytest.mark.slow
def test_ctrl_c_is_neither_swallowed_nor_deadly() -> None:
    done = subprocess.run([sys.executable, "-c", SCRIPT], capture_output=True, text=True, timeout=120, check=False)
    assert (done.returncode, done.stdout.split()) == (0, ["during", "after"])
