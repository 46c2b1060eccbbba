"""``gangproof prove --any-size``: its text and JSON."""

import pytest

from gangproof.cli import run
from gangproof.designs.prove.any_size import without_slice
from model.parameters.draws.counterexamples import Finder
from model.parameters.smt.solving import OutOfTime
from model.prove.any_size import prove_any_size
from model.results.verdict import Outcome
from specs._support.families import SpecFamily
from specs.volcano.slice import volcano_slice
from tests.helpers.gangproof.command_line import answer

pytestmark = pytest.mark.extended


def test_a_spec_of_ones_own_is_proved_for_any_size(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    status, told, _ = answer(capsys, "prove", toy, "--any-size")
    assert (status, told["verdict"], told["slice"]) == (0, "holds", None)
    assert told["any_size"]["sorts"] == {"Job": ["jobs"]}
    assert told["any_size"]["counters"] == 1
    assert {p["method"] for p in told["properties"]} == {"induction for any size"}
    assert run(["prove", toy, "--any-size"]) == 0
    text = capsys.readouterr().out
    assert "one_write_per_cell are proved for any number of jobs." in " ".join(text.split())
    assert "tracked" not in text
    assert run(["prove", toy, "--any-size", "--verbose"]) == 0
    assert "1 sum is tracked" in " ".join(capsys.readouterr().out.split())


def test_the_answer_names_the_open_values(capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ("prove", "gang", "--any", "quota", "--any", "size", "--only", "quota_never_exceeded")
    status, told, _ = answer(capsys, *arguments)
    assert (status, told["assumes"]) == (0, ["values_in_range"])
    assert [(value["name"], value["least"]) for value in told["any_size"]["values"]] == [("quota", 1), ("size", 1)]
    assert run(list(arguments)) == 0
    claim = " ".join(capsys.readouterr().out.split("\n\n")[0].split())
    assert all(part in claim for part in ("every quota", "only with capacity=2"))
    assert "assuming" not in claim


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("gang --any nothing", "no parameter 'nothing'"),
        ("gang --any ,", "no parameter ''"),
        ("yunikorn --any-size --certificate proof.txt", "a certificate cannot show that yunikorn refines it"),
        ("yunikorn --any policy", "policy is not a number"),
        ("yunikorn --any quota restarts=1", "it belongs to edition=current"),
    ],
)
def test_what_cannot_be_open_is_bad_input(capsys: pytest.CaptureFixture[str], arguments: str, message: str) -> None:
    assert run(["prove", *arguments.split()]) == 2
    assert message in " ".join(capsys.readouterr().err.split())


def test_a_fault_is_violated_with_a_trace(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    status, told, _ = answer(capsys, "prove", toy, "leak=true", "--any-size", "--only", "slots_suffice")
    assert (status, told["verdict"], told["trace_property"]) == (1, "violated", "slots_suffice")
    assert len(told["trace"]) == 3


def test_a_property_that_is_not_inductive_is_unknown_with_a_state(
    capsys: pytest.CaptureFixture[str], toy: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Finder, "visit", lambda *_: iter(()))
    arguments = ("prove", toy, "leak=true", "--any-size", "--only", "slots_suffice", "--samples", "1")
    status, told, _ = answer(capsys, *arguments)
    assert (status, told["verdict"]) == (3, "unknown")
    assert told["properties"][0]["blocked_by"]["call"] == "start(j)"
    assert run([*arguments]) == 3
    assert "The proof of slots_suffice fails" in capsys.readouterr().out


def test_options_of_longer_inductions_are_refused(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    assert run(["prove", toy, "--any-size", "--k", "2"]) == 2
    assert "--k cannot be combined with --any-size" in capsys.readouterr().err
    assert run(["prove", toy, "--any-size", "--only", "nothing"]) == 2
    assert run(["prove", toy, "--any-size", "jobs=many"]) == 2
    assert run(["prove", "yunikorn", "--any-size", "edition=current"]) == 2
    assert run(["prove", "kubernetes", "--any-size", "pods=2", "nodes=2", "misfits=0", "late=true"]) == 2


@pytest.mark.slow
def test_a_spec_with_a_slice_is_proved_through_it(capsys: pytest.CaptureFixture[str]) -> None:
    status, told, _ = answer(capsys, "prove", "volcano", "--any-size", "capacity=3")
    assert (status, told["verdict"], told["slice"]["of"], told["slice"]["steps"]) == (0, "holds", "volcano", 2439)
    assert "tried" in told["slice"]["removed"]
    status, told, _ = answer(capsys, "prove", "volcano", "--any-size", "edition=current", "bind_failures=1")
    assert (status, told["verdict"], told["slice"]["is_slice"]) == (3, "unknown", False)
    assert run(["prove", "volcano", "--any-size", "capacity=3"]) == 0
    text = " ".join(capsys.readouterr().out.split())
    assert "about a slice of volcano" in text
    assert "HOLDS for the slice of volcano: 6 properties are proved for any number of queues and jobs" in " ".join(
        text.split()
    )
    assert "behaves like its slice is checked only at the sizes below" in " ".join(text.split())


def test_the_time_limit_is_for_the_comparison_too(capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ("prove", "volcano", "--any-size", "jobs=2", "drains=2", "--time-limit", "0.05")
    status, told, _ = answer(capsys, *arguments)
    assert (status, told["verdict"], told["slice"]["is_slice"], told["slice"]["states"]) == (3, "unknown", None, None)
    assert told["seconds"] >= 0.05
    assert {p["how"] for p in told["properties"]} == {"time limit of 0.05 s ran out"}
    assert run([*arguments]) == 3
    assert "Time ran out before gangproof could check that volcano" in capsys.readouterr().out


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("why", ["interrupted", "z3 gave up after 0.1 s: unknown"])
def test_without_a_whole_comparison_nothing_is_shown(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, why: str
) -> None:
    def compare(*_: object) -> None:
        raise OutOfTime(why)

    monkeypatch.setattr(SpecFamily, "compare", compare)
    arguments = ("prove", "volcano", "--any-size", "queues=1", "jobs=1", "--only", "jobs_do_not_grow")
    status, told, _ = answer(capsys, *arguments)
    assert (status, told["verdict"], told["slice"]["is_slice"]) == (3, "unknown", None)
    assert told["properties"][0]["how"].endswith(why)


def test_nothing_is_proved_through_an_invalid_slice() -> None:
    proof = prove_any_size(volcano_slice, {"queues": 1, "jobs": 1}, properties=("jobs_do_not_grow",))
    assert proof.outcome is Outcome.HOLDS
    assert without_slice(proof).outcome is Outcome.UNKNOWN
