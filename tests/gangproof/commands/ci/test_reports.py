"""JUnit XML and SARIF: a report passes exactly if the command does, and points at the line.

``make test-external`` also validates each report against the published schemas, and the workflow by actionlint.
"""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import jsonschema
import pytest
from junitparser import JUnitXml

from gangproof.cli import run
from gangproof.commands.ci.cases import Case, ReportedPlace, Status, Suite
from gangproof.commands.ci.options import Reports
from tests.helpers.gangproof.command_line import EXAMPLE, TOY

pytestmark = pytest.mark.extended

SCHEMAS = os.environ.get("GANGPROOF_REPORT_SCHEMAS")
MUTANTS = """
from specs.mutant import Mutant
MUTANTS = (
    Mutant("leaks", "a test", "slots_suffice", toy, changed={"leak": True}),
    Mutant("harmless", "a test", "slots_suffice", toy, changed={"jobs": 3}),
)
"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("examples").symlink_to(EXAMPLE.parent)
    Path("toy.py").write_text(TOY + MUTANTS)
    Path("two.jsonl").write_text('{"action": "start"}\n{"action": "start", "time": 2}\n')


def results() -> list[dict[str, Any]]:
    """Those of the SARIF file, which have to be the failures and errors of the JUnit file."""
    sarif = json.loads(Path("out.sarif").read_text())
    if SCHEMAS:
        import xmlschema

        schema = json.loads(Path(SCHEMAS, "sarif.json").read_text())
        jsonschema.validate(sarif, schema, format_checker=jsonschema.FormatChecker())
        xmlschema.validate("out.xml", str(Path(SCHEMAS, "junit.xsd")))
    (suite,), (one,) = JUnitXml.fromfile("out.xml"), sarif["runs"]
    assert suite.tests == len({case.name for case in suite}) > 0
    assert suite.failures + suite.errors == sum(not case.is_passed for case in suite) == len(one["results"])
    assert {r["ruleId"] for r in one["results"]} <= {rule["id"] for rule in one["tool"]["driver"]["rules"]}
    assert all(r["level"] == "error" for r in one["results"])
    return one["results"]


def reported(line: str) -> tuple[int, list[dict[str, Any]]]:
    return run([*line.split(), "--junit=out.xml", "--sarif=out.sarif"]), results()


def text_at(location: dict[str, Any]) -> str:
    """That line and the next: a function begins with its decorator."""
    physical = location["physicalLocation"]
    lines = Path(unquote(physical["artifactLocation"]["uri"])).read_text().splitlines()
    return "\n".join(lines[physical["region"]["startLine"] - 1 :][:2])


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    "line",
    [
        "check toy.py",
        "prove toy.py",
        "prove toy.py --any-size",
        "sweep toy.py jobs=2,3 --workers=1",
        "mutants toy.py --mutant=leaks --workers=1",
        "conform toy.py slots=2 two.jsonl",
        "lint examples/raycluster",
    ],
)
def test_a_passed_case_has_no_result(line: str) -> None:
    assert reported(line) == (0, [])


@pytest.mark.extended(cases=4)
@pytest.mark.parametrize(
    ("line", "status", "rule", "there"),
    [
        ("check toy.py leak=true", 1, "slots_suffice", "def slots_suffice"),
        ("check toy.py jobs=9 --max-states=2", 3, "state-space", "m.variable"),
        ("check toy.py slots=0", 1, "state-space", "def start"),
        ("prove toy.py leak=true", 1, "slots_suffice", "def slots_suffice"),
        ("sweep toy.py leak=false,true --workers=1", 1, "sweep-point", "def toy"),
        ("mutants toy.py --workers=1", 1, "mutant", "def slots_suffice"),
        ("conform gang examples/gang-log/lost-line.jsonl", 1, "conformance", "finish"),
        ("conform toy.py leak=true two.jsonl", 1, "slots_suffice", '"time": 2'),
        ("lint examples/spark-gangs", 1, "leaves-starve-each-other", "spark"),
        ("scenario examples/scenarios/yunikorn.json", 1, "scenario", "given up too early"),
    ],
)
def test_a_failed_case_points_to_its_line(line: str, status: int, rule: str, there: str) -> None:
    found, told = reported(line)
    assert found == status
    assert there in text_at(next(r for r in told if r["ruleId"] == rule)["locations"][0])


def assumptions() -> list[str]:
    """Those of the SARIF run, which have to be those of the JUnit suite and of each passed case."""
    (suite,), (one,) = JUnitXml.fromfile("out.xml"), json.loads(Path("out.sarif").read_text())["runs"]
    found: list[str] = one["properties"]["assumptions"]
    assert [note["message"]["text"] for note in one["invocations"][0]["toolExecutionNotifications"]] == found
    assert [each.value for each in suite.properties()] == found
    assert all(case.system_out.splitlines()[1:] == found for case in suite if case.is_passed)
    return found


@pytest.mark.parametrize(
    ("line", "stated", "absent"),
    [
        ("prove toy.py jobs=3", ["jobs=3"], ["values_in_range", "any number"]),
        ("prove toy.py --only=slots_suffice", ["slots="], ["assumes", "not proved"]),
        ("prove toy.py --any-size", ["any number of Job", "slots="], ["jobs="]),
    ],
)
def test_a_proof_states_its_assumptions(line: str, stated: list[str], absent: list[str]) -> None:
    assert reported(line) == (0, [])
    text = " ".join(assumptions())
    assert [each for each in [*stated, *absent] if each in text] == stated


@pytest.mark.slow
@pytest.mark.no_cover
def test_the_regressions_of_a_change() -> None:
    before, after = "examples/volcano-weights/before", "examples/volcano-weights/after"
    assert reported(f"review {after} {before} --fail-on-regression") == (0, [])
    status, told = reported(f"review {before} {after} --fail-on-regression")
    assert (status, [r["ruleId"] for r in told]) == (1, ["gang-regression"] * 2 + ["property-regression"])
    assert told[0]["message"]["text"].startswith("gang ml/pretrain: admitted -> pending: queue root.training")
    assert "kind: Job" in text_at(told[0]["locations"][0])
    assert told[0]["locations"][0]["physicalLocation"]["region"] == {"startLine": 11}


@pytest.mark.extended(cases=3)
@pytest.mark.parametrize(
    ("inputs", "rules"),
    [
        ("before", []),
        ("after", ["every_gang_can_start"]),
        ("after before", []),
        ("before after", ["every_gang_can_start"]),
        ("after after", ["every_gang_can_start"]),
    ],
)
def test_a_review_fails_if_its_last_input_has_a_violation(inputs: str, rules: list[str]) -> None:
    status, told = reported("review --json " + " ".join(f"examples/volcano-weights/{name}" for name in inputs.split()))
    assert (status, [r["ruleId"] for r in told]) == (1 if rules else 0, rules)
    assert all("kind: Job" in text_at(r["locations"][0]) for r in told)


@pytest.mark.extended
def test_an_old_violation_is_no_regression() -> None:
    after = "examples/volcano-weights/after"
    assert reported(f"review {after} {after} --fail-on-regression") == (0, [])


@pytest.mark.extended
def test_a_drawn_violation_is_reported() -> None:
    status, told = reported("review --json examples/no-jobs-yet --draws 6")
    assert status == 1
    assert "no_deadlock" in {r["ruleId"] for r in told}


def test_a_tighter_limit_of_a_group_is_a_regression() -> None:
    queues = shutil.copytree("examples/user-limits", Path("looser")) / "queues.yaml"
    queues.write_text(queues.read_text().replace("vcore: 4", "vcore: 40"))
    status, told = reported("review looser examples/user-limits --fail-on-regression")
    # Under the tighter limit two gangs of the group can deadlock. Both then wait for a timeout, and one runs short.
    assert (status, [r["ruleId"] for r in told]) == (1, ["gang-regression", *["property-regression"] * 3])
    assert "exceeds the limit of group interns" in told[0]["message"]["text"]
    assert reported("review examples/user-limits looser --fail-on-regression") == (0, [])


def test_a_run_without_an_answer_leaves_no_earlier_pass() -> None:
    assert reported("check toy.py") == (0, [])
    Path("toy.py").write_text("(")
    assert run(["check", "toy.py", "--junit=out.xml", "--sarif=out.sarif"]) == 2
    assert not list(Path().glob("out.*"))


def test_a_certificate() -> None:
    assert run(["prove", "toy.py", "--certificate=proof.smt2"]) == 0
    assert reported("verify-certificate proof.smt2 toy.py") == (0, [])
    status, (result,) = reported("verify-certificate proof.smt2 toy.py leak=true")
    assert (status, result["ruleId"]) == (1, "certificate")


def test_a_counterexample_is_a_code_flow() -> None:
    _, (result,) = reported("check toy.py leak=true")
    steps = [each["location"] for each in result["codeFlows"][0]["threadFlows"][0]["locations"]]
    assert sorted(s["message"]["text"] for s in steps) == [f"start(job{n}): running[job{n}] = true" for n in (1, 2)]
    assert all("def start" in text_at(step) for step in steps)
    assert "start(job2)" in Path("out.xml").read_text()


def test_any_name_stays_text() -> None:
    name = '<a>&"]]>\x00\x1b\ud800 {0} [x](y)'
    Path("a b#ü.yaml").write_text("here")
    case = Case(
        name, "rule", name, Status.FAILED, name, (ReportedPlace("a b#ü.yaml"), ReportedPlace(__file__, 3)), name
    )
    Reports("lint", Path("out.xml"), Path("out.sarif")).write(lambda: Suite(name, (case, case)))
    first, _ = results()
    assert text_at(first["locations"][0]) == "here"
    assert first["message"]["text"].endswith("{{0}} [x] (y)")


@pytest.mark.parametrize("options", ["--sarif toy.py", "--junit toy.py", "--junit a --sarif a", "--junit no/a"])
def test_a_report_replaces_nothing_else(options: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["check", "toy.py", *options.split()]) == 2
    assert capsys.readouterr().out == ""
    assert Path("toy.py").read_text() == TOY + MUTANTS


def workflow() -> str:
    (text,) = re.findall(r"```yaml\n(.*?)```", (EXAMPLE.parents[1] / "docs" / "specs" / "ci.md").read_text(), re.DOTALL)
    return text


def test_the_commands_of_the_workflow_write_reports() -> None:
    Path("design.py").write_text(TOY + MUTANTS)
    Path("manifests").symlink_to(EXAMPLE)
    Path("reports").mkdir()
    assert [run(line.split()) for line in re.findall(r"run: gangproof (.*)", workflow())] == [0, 1, 1]
    assert len(list(Path("reports").iterdir())) == 6


@pytest.mark.skipif(not SCHEMAS and not shutil.which("actionlint"), reason="actionlint is not installed")
def test_actionlint_accepts_the_workflow() -> None:
    for text, status in ((workflow(), 0), (workflow().replace("submodules", "submodule"), 1)):
        assert subprocess.run(["actionlint", "-"], input=text, text=True, check=False).returncode == status
