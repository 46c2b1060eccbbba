"""``prove --any --certificate`` and ``verify-certificate``, on right, tampered and malformed files."""

from pathlib import Path

import pytest
import z3

import gangproof
from gangproof.cli import run
from gangproof.runtime.errors import UsageError
from model.prove.any_size.logic.query import Query
from model.prove.any_size.search.refutation import Refuter
from model.prove.certificate.check import Answer
from tests.helpers.gangproof.command_line import answer

pytestmark = pytest.mark.extended

SOURCE = """
from model.language import Machine, Sort, by_size, require, sum_

class Job(Sort):
    pass

def pool(jobs: int = 2, quota: int = 3, step: int = 1):
    m = Machine("pool")
    m.sort(Job, jobs)
    held = m.variable("held", Job, by_size(lambda: range(quota + 1)), init=0)
    used = m.scalar("used", by_size(lambda: range(quota + 1)), init=0)

    @m.action
    def take(j: Job):
        require(used + step <= quota)
        held[j] += step
        used.next += step

    @m.action
    def release(j: Job):
        used.next -= held[j]
        held[j] = 0

    @m.always
    def within_quota():
        return sum_(held[j] for j in Job) <= quota

    return m
"""
FAULTY = SOURCE.replace("used + step <= quota", "(used + step <= quota) | (used == 500)")
CLAIM = '(set-info :claim "within_quota")'
RELEASE = f':release "{gangproof.__version__}"'


def spec_in(folder: Path, source: str = SOURCE) -> str:
    (folder / "pool.py").write_text(source)
    return f"{folder}/pool.py:pool"


@pytest.fixture(scope="module")
def text(tmp_path_factory: pytest.TempPathFactory) -> str:
    folder = tmp_path_factory.mktemp("pool")
    file = folder / "pool.smt2"
    assert run(["prove", spec_in(folder), "--any", "quota", "--only", "within_quota", "--certificate", str(file)]) == 0
    return file.read_text()


def command(folder: Path, text: str, source: str = SOURCE) -> list[str]:
    (folder / "pool.smt2").write_text(text)
    return ["verify-certificate", str(folder / "pool.smt2"), spec_in(folder, source)]


def test_the_answer_says_what_is_open_and_what_is_fixed(capsys, tmp_path: Path, text: str) -> None:
    status, told, _ = answer(capsys, *command(tmp_path, text), "jobs=3", "quota=7")
    assert (status, told["claims"], told["passed"]) == (0, ["within_quota"], text.count("(check-sat)"))
    assert told["any_size"]["sorts"] == {"Job": ["jobs"]}
    assert run([*command(tmp_path, text), "--junit", str(tmp_path / "report.xml")]) == 0
    for shown in (" ".join(capsys.readouterr().out.split()), (tmp_path / "report.xml").read_text()):
        assert all(part in shown.lower() for part in ("any number of job", "every quota", "step=1 fixed"))
    assert run([*command(tmp_path, text), "step=2"]) == 1


def test_another_solver_reads_the_file(text: str) -> None:
    context = z3.Context()
    assert z3.Z3_eval_smtlib2_string(context.ref(), text).split() == ["unsat"] * text.count("(check-sat)")


@pytest.mark.extended(cases=5)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("(push 1)", "(push 1) (assert false)"),
        ("(check-sat)", ""),
        (CLAIM, ""),
        (CLAIM, CLAIM + '(set-info :claim "deadlock_free")'),
        (CLAIM, CLAIM + '(set-info :claim "other")'),
        (CLAIM, CLAIM + '(set-info :lemma "False")'),
        (CLAIM, CLAIM + '(set-info :any "step")'),
        ("step=1", "step=2"),
        (':spec "pool"', ':spec "other"'),
    ],
)
def test_a_changed_file_is_refused(tmp_path: Path, text: str, old: str, new: str) -> None:
    assert run(command(tmp_path, text.replace(old, new, 1))) == 1


def test_of_another_release_only_the_lemmas_count(capsys, tmp_path: Path, text: str) -> None:
    earlier = text.replace(RELEASE, ':release "0.0.1"').replace("(push 1)", "(push 1) (assert false)")
    assert run(command(tmp_path, earlier)) == 0
    assert "another release" in " ".join(capsys.readouterr().err.split())
    assert run(command(tmp_path, earlier, FAULTY)) in (1, 3)
    assert run(command(tmp_path, earlier.replace(CLAIM, CLAIM + '(set-info :lemma "False")'))) == 1


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize(
    "entry",
    [
        ":lemma \"open('evaluated', 'w')\"",
        ':lemma "used +"',
        ':lemma "used"',
        ':lemma "held >= 0"',
        ':lemma "held[j] >= 0"',
        ':lemma "held[used] >= 0"',
        ':lemma "used >= 0.5"',
        ':lemma "True < False"',
        ':lemma "all(held[j] > 0 for j in Job if False)"',
        ':lemma "all(True for j in range(used, 2))"',
        ':lemma "used.__class__ == 0"',
        ':lemma "\0"',
        pytest.param(f':lemma "{"not " * 100_000}True"', id="deep"),
        pytest.param(f':lemma "used < 0x{"f" * 9_000}"', id="large"),
        ":lemma (true)",
        ':stage "False"',
        ':proof-of "within_quota") (set-info :condition "0"',
        ':any "nothing"',
    ],
)
def test_a_malformed_entry_is_bad_input(capsys, monkeypatch, tmp_path: Path, text: str, entry: str) -> None:
    monkeypatch.chdir(tmp_path)
    line = text.splitlines().index(CLAIM) + 1
    assert run(command(tmp_path, text.replace(CLAIM, f"{CLAIM} (set-info {entry})"))) == 2
    assert f"pool.smt2:{line}:" in "".join(capsys.readouterr().err.split())
    assert not (tmp_path / "evaluated").exists()


def test_what_exceeds_a_limit_is_unknown(tmp_path: Path, text: str) -> None:
    assert run([*command(tmp_path, text), "--time-limit", "0.001"]) == 3
    lemma = f'(set-info :lemma "all(used != -1 - i for i in range(0, {10**30}))")'
    assert run(command(tmp_path, text.replace(CLAIM, CLAIM + lemma))) == 3


def test_a_false_proof_gets_no_certificate(monkeypatch, tmp_path: Path) -> None:
    monkeypatch.setattr(Query, "core", lambda *_, **__: [])
    monkeypatch.setattr(Refuter, "search_fixed_ranges", lambda _: None)
    file = tmp_path / "false.smt2"
    proof = gangproof.prove(spec_in(tmp_path, FAULTY), any_values=["quota"], only="within_quota", certificate=file)
    assert (proof.outcome.value, proof.certified, file.exists()) == ("unknown", 0, False)
    assert "take keeps within_quota" in proof.not_certified
    assert "is not written" in " ".join(str(proof).split())


@pytest.mark.slow
def test_python_gives_the_fixed_parameters_as_keywords(tmp_path: Path) -> None:
    spec, file = spec_in(tmp_path), tmp_path / "pool.smt2"
    assert gangproof.prove(spec, any_size=True, step=2, certificate=file).certified == 3
    assert gangproof.verify_certificate(file, spec, step=2).answer is Answer.VERIFIED
    assert gangproof.verify_certificate(file, spec).answer is Answer.REFUSED
    with pytest.raises(UsageError):
        gangproof.verify_certificate(file, gangproof.machine(spec, step=2))


@pytest.mark.slow
def test_the_theorem_about_yunikorn_is_verified(capsys, tmp_path: Path) -> None:
    claims = {"no_partial_gang_runs", "quota_never_exceeded", "deadlock_free", "every_accepted_application_ends"}
    file = str(tmp_path / "yunikorn.smt2")
    assert (
        run(["prove", "yunikorn", "--any", "quota,size,capacity", "--only", ",".join(claims), "--certificate", file])
        == 0
    )
    capsys.readouterr()
    status, told, _ = answer(capsys, "verify-certificate", file)
    assert status == 0
    assert claims <= set(told["claims"])
