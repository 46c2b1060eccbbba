"""The command line in processes of its own."""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import psutil

from tests.helpers.paths import ROOT


def start(folder: Path, script: str, *, mounts: bool = False) -> psutil.Popen:
    """A shell script in ``folder``, in which $GP is gangproof; with ``mounts`` in a mount namespace of its own."""
    own = {"GP": f"{sys.executable} -m gangproof", "PYTHONPATH": str(ROOT), "GANGPROOF_CACHE": str(folder / "cache")}
    return psutil.Popen(
        [*["unshare", "--map-root-user", "--mount"] * mounts, "bash", "-ec", script],
        cwd=folder,
        env=os.environ | own | {"EXAMPLE": str(ROOT / "examples" / "spark-gangs")},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def finish(process: psutil.Popen) -> tuple[int, str, str]:
    """Exit status, output and errors, of which none is a traceback."""
    out, err = process.communicate()
    assert "Traceback" not in err, err
    assert "internal error" not in err, err
    return process.returncode, out, err


def steady_answer(text: str) -> Any:
    """Parse a JSON answer, without its times and sizes."""
    costs = ("seconds", "compile_seconds", "bytes_per_state", "checkpoint", "reused")
    return json.loads(text, object_hook=lambda found: {k: v for k, v in found.items() if k not in costs})
