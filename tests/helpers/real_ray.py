"""Starts the driver in examples/real-ray with the Ray releases that `make peer-ray` installs."""

import enum
import functools
import json
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

import gangproof
from tests.helpers.paths import ROOT

EXAMPLE = ROOT / "examples" / "real-ray"
RAY_2_60 = (str(ROOT / ".venv/peer-ray/bin/python"), "-B", str(EXAMPLE / "main.py"))
RAY_2_48 = (str(ROOT / ".venv/peer-ray-2.48/bin/python"), "-B", str(EXAMPLE / "main.py"))


def driver(command: Sequence[str]) -> str:
    return f"exec:{shlex.join(command)}"


def replayed(command: Sequence[str], run: Path, **parameters):
    """Replay a saved run. A replay would start Ray 30 times, so Ray answers once, and a class repeats its answers."""
    saved = json.loads(run.read_text(encoding="utf-8"))
    inputs = [json.dumps({"action": action, "arguments": arguments}) for action, *arguments in saved["inputs"]]

    @functools.cache
    def answer(start: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, input="\n".join([start, *inputs]), capture_output=True, text=True, check=False)

    class Recorded:
        def __init__(self, **parameters):
            plain = {key: value.value if isinstance(value, enum.Enum) else value for key, value in parameters.items()}
            self._process = answer(json.dumps({"start": plain}))
            self._lines = iter(self._process.stdout.splitlines())
            self._inputs = iter(saved["inputs"])
            self._read()

        def _read(self):
            line = next(self._lines, None)
            if line is None:
                raise RuntimeError(self._process.stderr.splitlines()[-1])
            vars(self).update(json.loads(line))

        def perform(self, *call):
            assert list(call) == next(self._inputs), "the replay has left the saved run"
            self.declined = False
            self._read()
            return NotImplemented if self.declined else self.steps

    return gangproof.fuzz_driver("ray", Recorded, replay=run, **saved["parameters"] | parameters)
