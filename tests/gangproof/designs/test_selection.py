"""``--only`` means the same in every command, and no option that says what to check is silently dropped."""

import json
import shlex

import pytest

import gangproof
from gangproof.cli import run
from tests.helpers.paths import ROOT

pytestmark = pytest.mark.extended

COUNTER = """
from model.language import Machine

def counter(top: int = 3, only: int = 0):
    m = Machine("counter")
    n = m.scalar("n", range(9), init=0)

    @m.action
    def step():
        n.next = (n + 1) % (top + only + 1)

    @m.always
    def low():
        return n <= 2

    @m.always
    def high():
        return n <= 5

    return m
"""


@pytest.fixture
def spec(tmp_path):
    file = tmp_path / "counter.py"
    file.write_text(COUNTER.replace(", only: int = 0", "").replace(" + only", ""))
    return f"{file}:counter"


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["check", "prove", "sweep top=3", "diff --old top=2"])
def test_selections_add_up(spec, command):
    verb, *rest = command.split()

    def status(options):
        return run([verb, spec, *rest, *shlex.split(options)])

    assert status("--only high") == 0
    assert status("--only low --only high") == 1
    assert status("--only high,low") == 1
    assert status("--only missing --only high") == 2
    assert status("--only ''") == 2
    if verb not in ("sweep", "prove"):
        assert status("--only high --property low --property high") == 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize(
    "command",
    [
        "fuzz --policy first-fit --policy best-fit",
        "fuzz --spec gang --spec ray --driver reference",
        "fuzz --spec gang --driver reference --driver other",
    ],
)
def test_a_second_subject_is_refused(command, capsys):
    assert run(command.split()) == 2
    assert "takes one value" in capsys.readouterr().err


@pytest.mark.extended
@pytest.mark.parametrize(
    ("command", "first", "last", "key"),
    [
        ("place --objective", "nodes", "admission", "phases"),
        ("schedule --policy", "first-fit", "best-fit", "policy"),
        ("schedule --system", "volcano", "yunikorn", "policy"),
    ],
)
def test_the_last_choice_wins_with_a_warning(command, first, last, key, capsys):
    verb, option = command.split()
    words = [verb, str(ROOT / "examples/spark-gangs"), "--json"]
    run([*words, option, last])
    expected = json.loads(capsys.readouterr().out)
    run([*words, option, first, option, last])
    repeated = capsys.readouterr()
    assert json.loads(repeated.out)[key] == expected[key]
    assert f"replaces {first}" in repeated.err


def test_the_last_limit_wins(spec):
    assert run(["check", spec, "top=2", "--max-states", "1", "--max-states", "100"]) == 0


def test_a_sweep_reuses_only_verdicts_of_the_same_selection(spec, tmp_path):
    def swept(only):
        found = gangproof.sweep(spec, top=[3], only=only, results=tmp_path / "results.jsonl")
        return found.worst.verdict, found.reused

    selections = ["high", None, "low"]
    assert list(map(swept, selections)) == [("holds", 0), ("violated", 0), ("violated", 0)]
    assert list(map(swept, selections)) == [("holds", 1), ("violated", 1), ("violated", 1)]


def test_a_parameter_named_only_still_goes_to_the_spec(tmp_path):
    (tmp_path / "own.py").write_text(COUNTER)
    spec = f"{tmp_path}/own.py:counter"
    assert [p.verdict for p in gangproof.sweep(spec, top=2, only=[0, 1], workers=1).points] == ["holds", "violated"]
    assert run(["diff", spec, "only=1", "--old", "top=1", "--new", "top=2"]) == 1


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("command", ["check", "sweep", "check --only quota_never_exceeded"])
def test_the_answer_begins_with_how_little_was_checked(command, capsys):
    assert run([*command.split(), "yunikorn", "quota=2"]) == 0
    opening = " ".join(capsys.readouterr().out.partition("\n\n")[0].split())
    assert "HOLDS" in opening
    assert "Little was checked" in opening
