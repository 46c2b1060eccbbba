"""A certificate that is not written is reported, and one that is written outlasts editors, solvers and releases."""

import codecs
import json
import re
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

import gangproof
import model.prove
from gangproof.cli import run
from gangproof.designs.prove import rechecking
from model.language import Machine
from model.prove.any_size.certificate import check
from model.prove.certificate.check import Answer
from model.prove.certificate.process import Solver
from model.results.verdict import Outcome

pytestmark = pytest.mark.extended

POOL = """
from model.language import Machine, Sort, count_, require

class Job(Sort):
    pass

def pool(jobs: int = 3):
    m = Machine("pool")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(count_(runs[k] for k in Job) < 2)
        runs[j] = True

    @m.always
    def within_quota():
        return count_(runs[j] for j in Job) <= 2

    return m
"""
FILE = Path("pool.smt2")


@pytest.fixture(autouse=True)
def _specs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("right.py").write_text(POOL)
    Path("faulty.py").write_text(POOL.replace("< 2", "< 3"))
    Path("reworded.py").write_text(POOL.replace("require(", "require(~runs[j], "))


def prove(spec: str = "right.py", **options):
    return gangproof.prove(spec, only="within_quota", certificate=FILE, **options)


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("extent", [[], ["--any-size"]])
@pytest.mark.parametrize("has_older_file", [False, True])
def test_each_output_says_that_none_is_written(capsys, extent: list[str], has_older_file: bool) -> None:
    if has_older_file:
        assert prove().to_json()["certificate"]["claims"] == ["within_quota"]
    words = ["prove", "faulty.py", *extent, "--only", "within_quota", "--certificate", str(FILE)]
    run([*words, "--json", "--junit", "report.xml"])
    status = json.loads(capsys.readouterr().out)["certificate"]
    assert (status["written"], status["older_file_remains"], FILE.exists()) == (False, has_older_file, has_older_file)
    (error,) = ElementTree.parse("report.xml").findall(".//testcase[@name='certificate']/*[@message]")
    run(words)
    for text in (error.get("message"), " ".join(capsys.readouterr().out.split())):
        assert status["problem"] in text
        assert ("older file" in text) == has_older_file


def test_a_scheduler_that_starts_nothing_gets_none() -> None:
    Path("idle.py").write_text(POOL.replace("< 2", "< 0"))
    assert (prove("idle.py", any_size=True).outcome, FILE.exists()) == (Outcome.VACUOUS, False)


def test_a_false_proof_at_one_size_is_withdrawn(monkeypatch: pytest.MonkeyPatch) -> None:
    proof = model.prove.prove(gangproof.machine("right.py"))
    holding = tuple(claimed for claimed in proof.claimed if claimed.verdict.outcome is Outcome.HOLDS)
    monkeypatch.setattr(model.prove, "prove", lambda *_, **__: replace(proof, claimed=holding))
    withdrawn = prove("faulty.py")
    assert (withdrawn.outcome, FILE.exists()) == (Outcome.UNKNOWN, False)
    assert "bug" in str(withdrawn)


@pytest.mark.slow
def test_a_slower_solver_keeps_the_verdict_and_the_certificate(monkeypatch: pytest.MonkeyPatch) -> None:
    assert prove(any_size=True).certified == 1
    ask = Solver.ask

    def ask_slower_solver(solver, script, deadline):
        work = int(re.search(r":rlimit-per (\d+)", script)[1])
        return ask(solver, script, deadline) if work >= 10 * check._BUDGETS[-1] else "unknown"

    monkeypatch.setattr(Solver, "ask", ask_slower_solver)
    again = prove(any_size=True)
    assert (again.outcome, again.certified) == (Outcome.HOLDS, 0)
    assert gangproof.verify_certificate(FILE, "right.py").answer is Answer.VERIFIED


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("any_size", [False, True])
def test_a_file_with_a_byte_order_mark_is_verified_with_progress(any_size: bool) -> None:
    prove(any_size=any_size)
    FILE.write_bytes(codecs.BOM_UTF8 + FILE.read_bytes().replace(b"\n", b"\r\n"))
    lines: list[str] = []
    checked = rechecking.verify_certificate(FILE, "right.py", {}, time_limit=None, progress=lines.append)
    assert (checked.answer, len(lines)) == (Answer.VERIFIED, checked.checks)


def test_a_spec_may_have_a_parameter_named_progress() -> None:
    def counter(progress: int = 1) -> Machine:
        m = Machine("counter")
        done = m.scalar("done", range(4), init=0)

        @m.action
        def work() -> None:
            done.next = progress

        @m.always
        def bounded():
            return done <= progress

        return m

    gangproof.prove(counter, progress=2, only="bounded", certificate=FILE)
    assert gangproof.verify_certificate(FILE, counter, progress=2).answer is Answer.VERIFIED


def test_other_checks_of_another_release_are_made_again() -> None:
    prove()
    assert gangproof.verify_certificate(FILE, "reworded.py").answer is Answer.REFUSED
    FILE.write_text(FILE.read_text().replace(gangproof.__version__, "0.6.1"))
    renewed = gangproof.verify_certificate(FILE, "reworded.py")
    assert (renewed.answer, len(renewed.warnings)) == (Answer.VERIFIED, 1)
    assert gangproof.verify_certificate(FILE, "faulty.py").answer is Answer.REFUSED
    assert gangproof.verify_certificate(FILE, "right.py", jobs=2).answer is Answer.REFUSED


@pytest.mark.extended(only=["< 3"])
@pytest.mark.parametrize(
    ("guard", "answer"),
    [
        ("~runs[j], count_(runs[k] for k in Job) < 2", Answer.VERIFIED),
        ("count_(runs[k] for k in Job) < 3", Answer.REFUSED),
        ("(count_(runs[k] for k in Job) < 2) | (count_(~runs[k] for k in Job) > 500)", Answer.REFUSED),
    ],
)
def test_another_release_gets_its_answer_for_any_size_before_the_large_budgets(
    monkeypatch: pytest.MonkeyPatch, guard: str, answer: Answer
) -> None:
    prove(any_size=True)
    FILE.write_text(FILE.read_text().replace(gangproof.__version__, "0.6.0"))
    Path("edited.py").write_text(POOL.replace("count_(runs[k] for k in Job) < 2", guard))
    ask = Solver.ask

    def ask_briefly(solver, script, deadline):
        assert int(re.search(r":rlimit-per (\d+)", script)[1]) < check._BUDGETS[-1]
        return ask(solver, script, deadline)

    monkeypatch.setattr(Solver, "ask", ask_briefly)
    checked = gangproof.verify_certificate(FILE, "edited.py")
    assert (checked.answer, len(checked.warnings)) == (answer, 1)
