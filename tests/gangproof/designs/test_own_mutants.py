"""`gangproof mutants FILE.py:FUNCTION`: the faults that a user's file lists."""

from collections.abc import Callable
from pathlib import Path

import pytest

from gangproof.cli import run
from gangproof.testing import assert_caught, mutants_of

SPEC = """
from model.language import Machine, Sort, count_, require
from model.language.mutation import drop_guard
from specs.mutant import Mutant

class App(Sort):
    "An application."

def toy(apps: int = 2) -> Machine:
    m = Machine("toy")
    m.sort(App, apps)
    running = m.variable("running", App, bool, init=False)

    @m.action
    def start(a: App) -> None:
        require(~running[a], count_(running[b] for b in App) < 1)
        running[a] = True

    @m.action
    def end(a: App) -> None:
        require(running[a])
        running[a] = False

    @m.always
    def one_at_a_time():
        return count_(running[a] for a in App) <= 1
    return m

def other(apps: int = 2) -> Machine:
    return toy(apps)

TWO = Mutant("two", "nobody counts", "one_at_a_time", toy, (drop_guard("start", "< 1"),))
TWICE = Mutant("twice", "a runner starts", "one_at_a_time", toy, (drop_guard("start", "~running[a]"),))
"""


def written(folder: Path, end: str) -> str:
    path = folder / "mine.py"
    path.write_text(SPEC + end, encoding="utf-8")
    return f"{path}:toy"


Asked = Callable[..., tuple[int, str]]


@pytest.fixture
def asked(capfd: pytest.CaptureFixture[str]) -> Asked:
    def ask(*arguments: str) -> tuple[int, str]:
        status = run(["mutants", *arguments])
        said = capfd.readouterr()
        return status, said.out + said.err

    return ask


@pytest.mark.extended
def test_a_caught_fault_and_one_that_survives(tmp_path: Path, asked: Asked) -> None:
    code, text = asked(written(tmp_path, "MUTANTS = (TWO, TWICE)"))
    assert code == 1
    assert "The properties catch 1 of 2 mutants" in text
    assert "they are not caught: twice" in " ".join(text.split())
    assert asked(written(tmp_path, "MUTANTS = [TWO]"))[0] == 0


def test_they_are_cases_for_pytest(tmp_path: Path) -> None:
    caught, survives = mutants_of(written(tmp_path, "MUTANTS = (TWO, TWICE)"))
    assert_caught(caught)
    with pytest.raises(AssertionError, match="one_at_a_time holds with the fault"):
        assert_caught(survives)


@pytest.mark.parametrize(
    ("end", "message"),
    [
        ("", "mine.py lists no mutants"),
        ("MUTANTS = TWO", "mine.py: MUTANTS must be a tuple of specs.mutant.Mutant, not Mutant"),
        ("MUTANTS = (TWO, 7)", "mine.py: MUTANTS[1] is of type int: expected a specs.mutant.Mutant"),
        ("MUTANTS = (TWO, TWO)", "mine.py: MUTANTS has two entries named 'two'"),
        (
            "MUTANTS = (Mutant('x', '', 'one_at_a_time', other, ()),)",
            "mine.py: no entry of MUTANTS builds toy",
        ),
        (
            "MUTANTS = (Mutant('x', '', 'nothing', toy, ()),)",
            "mutant x names the property 'nothing': expected one of one_at_a_time",
        ),
        (
            "MUTANTS = (Mutant('x', '', 'one_at_a_time', toy, (drop_guard('start', '< 9'),)),)",
            "no guard of start matches '< 9'. It has: ~running[a]; count_",
        ),
        (
            "MUTANTS = (Mutant('x', '', 'one_at_a_time', toy, (), {'pods': 3}),)",
            "mine.py: mutant x: there is no parameter 'pods'. The parameters are apps",
        ),
    ],
)
def test_a_mistake_in_the_list_is_reported(tmp_path: Path, asked: Asked, end: str, message: str) -> None:
    code, text = asked(written(tmp_path, end))
    assert code == 2
    assert message in text, text
    assert "Traceback" not in text


def test_a_bundled_design_points_to_the_mutants_that_exist(asked: Asked) -> None:
    code, text = asked("ray:design")
    assert code == 2
    assert "--generated" in text
