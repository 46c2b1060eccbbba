"""The budget of the tests that run real schedulers. The scheduled workflow raises it, and chooses another seed."""

import os
import sys
from pathlib import Path

import pytest

import gangproof

SCALE = int(os.environ.get("UPSTREAM_SCALE", "1"))
SEED = int(os.environ.get("UPSTREAM_SEED", "0"))
SELECTED = os.environ.get("REAL", "kubernetes volcano volcano-1.7").split()
"""The programs that `make test-external ONLY=upstream` has built."""


def program_options(name):
    """Return the options of a driver or policy. The first answer includes the program's start, on a busy machine."""
    if name not in SELECTED:
        pytest.skip(f"REAL does not select {name}")
    return {"program": str(Path(sys.prefix, "upstream", name)), "timeout": 120}


def replayed(spec, driver, program, run, **keywords):
    """Replay a saved run at the parameters that it stores."""
    return gangproof.fuzz_driver(spec, driver, replay=run, options=program_options(program), **keywords)
