"""Commands, run in this process, and a spec as a user writes it."""

import json
from functools import cache
from importlib.resources import files
from typing import Any

import jsonschema
import pytest

from gangproof.cli import run
from tests.helpers.paths import ROOT

EXAMPLE = ROOT / "examples" / "spark-gangs"

TOY = """
from model.language import Expr, Machine, Sort, count_, require


class Job(Sort):
    "A job."


def toy(jobs: int = 2, slots: int = 1, leak: bool = False) -> Machine:
    "Jobs take slots."
    m = Machine("toy")
    m.sort(Job, jobs, symmetric=True)
    running = m.variable("running", Job, bool, init=False)

    @m.action
    def start(j: Job) -> None:
        require(~running[j], count_(running[k] for k in Job) < slots + leak)
        running[j] = True

    @m.action
    def stop(j: Job) -> None:
        require(running[j])
        running[j] = False

    @m.always
    def slots_suffice() -> Expr:
        return count_(running[j] for j in Job) <= slots

    return m
"""


@cache
def validator(name: str) -> jsonschema.Draft202012Validator:
    """Unlike ``jsonschema.validate``, this does not check the schema itself each time. test_cli.py does that once."""
    return jsonschema.Draft202012Validator(json.loads((files("gangproof") / "schemas" / f"{name}.json").read_text()))


def answer(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, Any, str]:
    """Run a command with ``--json``, validate its answer, and return the status, the answer and stderr."""
    status = run([*arguments, "--json"])
    out = capsys.readouterr()
    parsed = json.loads(out.out)
    validator(arguments[0]).validate(parsed)
    return status, parsed, out.err
