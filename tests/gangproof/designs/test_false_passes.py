"""Ways in which a spec that is wrong could seem to hold."""

import json
import os
import py_compile
import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from gangproof.cli import run
from gangproof.testing import assert_holds, state_machine
from tests.helpers.gangproof.command_line import TOY

WITH_NEIGHBOUR = "from toy_limits.slots import SPARE\n" + TOY.replace("<= slots", "<= slots - SPARE")
OVERFLOW = """
from model.language import Expr, Machine

def counter() -> Machine:
    m = Machine("counter")
    x = m.scalar("x", range(3), init=0)

    @m.action
    def up() -> None:
        x.next = x + 1

    @m.always
    def small() -> Expr:  # intended
        return x < 3

    return m
"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("counter.py").write_text(OVERFLOW)
    for folder, spare in (("good", 0), ("bad", 1)):
        Path(folder, "toy_limits").mkdir(parents=True)
        Path(folder, "toy.py").write_text(WITH_NEIGHBOUR)
        Path(folder, "toy_limits/slots.py").write_text(f"SPARE = {spare}")


@pytest.mark.parametrize("command", ["check good/toy.py", "sweep good/toy.py jobs=2 --results=kept"])
@pytest.mark.parametrize(("name", "old", "new"), [("toy.py", "<=", "=="), ("toy_limits/slots.py", "0", "1")])
def test_an_edit_within_the_same_second(command: str, name: str, old: str, new: str) -> None:
    file = Path("good", name)
    before = file.stat()
    py_compile.compile(str(file))
    assert run(command.split()) == 0
    file.write_text(file.read_text().replace(old, new))
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert run(command.split()) == 1


def test_two_specs_with_neighbours_of_one_name() -> None:
    assert_holds("good/toy.py")
    with pytest.raises(AssertionError, match="slots_suffice violated"):
        assert_holds("bad/toy.py")


def test_only_does_not_hide_a_faulty_step() -> None:
    with pytest.raises(AssertionError, match="x becomes 3"):
        assert_holds("counter.py", only=["small"])


@pytest.mark.extended
def test_a_proof_of_one_property_does_not_hide_a_faulty_step(capsys: pytest.CaptureFixture[str]) -> None:
    for option in ("--any-size", "--certificate=proof"):
        assert run(["prove", "counter.py", "--only=small", option]) == 1
        assert "x becomes 3" in " ".join(capsys.readouterr().out.split())
    assert not Path("proof").exists()
    assert run(["prove", "good/toy.py", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["assumes"] == []


def test_a_stateful_test_that_can_take_no_step() -> None:
    with pytest.raises(ValueError, match="nothing is tested"):
        state_machine("good/toy.py", lambda: SimpleNamespace(observed=dict), actions=["stop"])()


@pytest.mark.parametrize(
    "command",
    [
        "check forgot.py",
        "prove forgot.py",
        "prove forgot.py --any-size",
        "simulate forgot.py --walks=1",
        "export forgot.py --to=tla",
        "conform forgot.py log.jsonl",
        "sweep forgot.py jobs=2 --workers=1",
    ],
)
def test_a_forgotten_decorator_gives_a_warning(command: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path("forgot.py").write_text(TOY.replace("    @m.always\n", ""))
    Path("log.jsonl").write_text('{"action": "start", "args": {"j": "job1"}}')
    run(command.split())
    assert re.search(r"warning:\s+\S*forgot.py:\d+:\s+slots_suffice", "".join(capsys.readouterr()))


def test_a_forgotten_decorator_fails_in_pytest() -> None:
    Path("forgot.py").write_text(TOY.replace("    @m.always\n", ""))
    with pytest.warns(UserWarning, match="slots_suffice"), pytest.raises(AssertionError, match=r"forgot\.py:25"):
        assert_holds("forgot.py")
