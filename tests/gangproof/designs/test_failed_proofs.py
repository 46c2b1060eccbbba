"""A proof for any size or value that fails looks for the counterexample, and says how to find it again."""

import shlex
from pathlib import Path

import pytest

import gangproof
from gangproof import Outcome
from gangproof.cli import run
from gangproof.output.text import to_text
from model import language
from model.language import Machine, Sort, all_, by_size, count_, implies, require
from model.results.progress_lines import Notice
from tests.helpers.gangproof.command_line import answer

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


class Job(Sort):
    """A job."""


def unchecked(jobs: int = 2, quota: int = 4) -> Machine:
    m = Machine("unchecked")
    m.sort(Job, jobs)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def start(j: Job):
        require(~runs[j])
        runs[j] = True

    @m.action
    def finish(j: Job):
        require(runs[j])
        runs[j] = False

    @m.always
    def quota_never_exceeded():
        return count_(runs[j] for j in Job) <= quota

    return m


def gangs(jobs, size, is_enough, held_range=None) -> Machine:
    m = Machine("gangs")
    m.sort(Job, jobs)
    needs = m.constant("needs", Job, size)
    largest = by_size(lambda: range(max(size if isinstance(size, tuple) else (size,)) + 1))
    held = m.variable("held", Job, largest if held_range is None else held_range, init=0)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def take(j: Job):
        require(~runs[j], held[j] < needs[j])
        held[j] += 1

    @m.action
    def start(j: Job):
        require(~runs[j], (held[j] == needs[j]) | is_enough(held, needs, j))
        runs[j] = True

    @m.always
    def gangs_are_whole():
        return all_(implies(runs[j], held[j] == needs[j]) for j in Job)

    return m


def forty_are_enough(jobs: int = 2, size: int = 3) -> Machine:
    return gangs(jobs, size, lambda held, needs, j: held[j] >= 40)


def a_computed_threshold(jobs: int = 2, size: int = 3) -> Machine:
    """No number in the spec is near the threshold, which only the counterexample to induction shows."""
    return gangs(jobs, size, lambda held, needs, j: held[j] - 20 >= 20 + 20 - held[j])


def copies_a_much_smaller_gang(jobs: int = 2, size: int | tuple[int, ...] = 3) -> Machine:
    def is_enough(held, needs, j):
        return language.any_((held[j] == needs[k]) & (needs[k] + 2 < needs[j]) for k in Job)

    return gangs(jobs, size, is_enough)


def a_fixed_range(jobs: int = 2, size: int = 3) -> Machine:
    return gangs(jobs, size, lambda held, needs, j: held[j] > needs[j], held_range=range(30))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "options", "verb"),
    [
        ("unchecked", "--any-size", "check"),
        ("unchecked", "jobs=12 --any-size --samples 2000", "check"),
        ("unchecked", "quota=20 --any-size --samples 2000", "simulate"),
        ("forty_are_enough", "--any size", "check"),
        ("a_computed_threshold", "--any size", "check"),
        ("copies_a_much_smaller_gang", "--any size", "check"),
        ("a_fixed_range", "--any size", "check"),
    ],
)
def test_the_command_of_a_violation_repeats_its_run(capsys, spec, options, verb):
    name = "quota_never_exceeded" if spec == "unchecked" else "gangs_are_whole"
    status, proof, _ = answer(capsys, "prove", f"{Path(__file__)}:{spec}", *options.split(), "--only", name)
    assert status == 1
    (violated,) = (each for each in proof["properties"] if each["verdict"] == "violated")
    assert violated["name"] == ("values_in_range" if spec == "a_fixed_range" else name)
    _, *words = shlex.split(violated["command"])
    assert words[0] == verb
    status, again, _ = answer(capsys, *words)
    assert (status, again["trace"]) == (1, proof["trace"])


@pytest.mark.slow
def test_the_smallest_size_and_value_are_found():
    assert gangproof.prove(unchecked, any_size=True)["quota_never_exceeded"].found_by.parameters == {"jobs": 5}
    proof = gangproof.prove(a_computed_threshold, any_values=["size"], only=["gangs_are_whole"])
    assert proof["gangs_are_whole"].found_by.parameters == {"jobs": 1, "size": 31}


def test_a_function_gets_a_call_in_python():
    claimed = gangproof.prove(unchecked, any_size=True, quota=5)["quota_never_exceeded"]
    assert eval(claimed.command).trace == claimed.verdict.trace  # noqa: S307 - the product's own text


def test_any_size_alone_varies_no_value():
    proof = gangproof.prove(forty_are_enough, any_size=True, only=["gangs_are_whole"])
    assert (proof.outcome, proof.searched.elsewhere) == (Outcome.HOLDS, ())


@pytest.mark.slow
def test_an_unknown_has_its_searches_and_its_state_as_conditions():
    name = "quota_never_exceeded"
    proof = gangproof.prove(unchecked, any_size=True, only=[name], quota=5000, samples=500)
    assert proof.outcome is Outcome.UNKNOWN
    assert {key for search in proof.searched.elsewhere for key in search.parameters} == {"jobs"}
    blocked = proof[name].blocked
    assert blocked.sizes == {"jobs": 5001}
    witnesses = ("runs[job2]", "~runs[job3]")
    assert blocked.conditions == ("~runs[job1]", "count_(runs[j] for j in Job) == 5000", *witnesses)
    assert all(text in to_text(proof.document(verbose=True)) for text in ("jobs=5001", "jobs=4", blocked.conditions[1]))


def test_the_text_and_the_reports_have_the_command(capsys, tmp_path):
    report = tmp_path / "report.xml"
    assert run(["prove", f"{Path(__file__)}:unchecked", "--any-size", "--junit", str(report)]) == 1
    for text in (capsys.readouterr().out, report.read_text()):
        assert "jobs=5 --property quota_never_exceeded" in text


def counts_its_jobs(jobs: int = 2, quota: int = 4) -> Machine:
    """The property is true, but the prover does not know that ``most`` is at least ``jobs``."""
    m = unchecked(jobs, quota)
    most = m.constant("most", Job, by_size(lambda: [2**jobs] * jobs))
    (runs,) = m.variables

    @m.always
    def no_more_than_there_are():
        return all_(count_(runs[j] for j in Job) <= most[k] for k in Job)

    return m


@pytest.mark.slow
def test_no_invariant_is_advised_against_a_state_that_cannot_exist():
    proof = gangproof.prove(counts_its_jobs, any_values=["quota"], only=["no_more_than_there_are"], samples=200)
    assert not proof["no_more_than_there_are"].blocked.is_real
    assert "auxiliary" not in str(proof)


def locks_late(jobs: int = 2, size: int = 3) -> Machine:
    m = Machine("locks_late")
    m.sort(Job, jobs)
    holder = m.element("holder", Job)
    uses = m.scalar("uses", by_size(lambda: range(size + 1)), init=0)

    @m.action
    def lock(j: Job):
        require(uses < size)
        holder.next = j
        uses.next += 1

    @m.always
    def is_rarely_used():
        return uses < 90_000

    return m


@pytest.mark.slow
def test_a_real_state_is_shown_in_the_terms_of_the_spec():
    proof = gangproof.prove(locks_late, any_values=["size"], only=["is_rarely_used"], samples=200)
    blocked = proof["is_rarely_used"].blocked
    assert blocked.is_real
    assert blocked.parameters["size"] == 90_000
    holder, uses = sorted(blocked.conditions)
    assert uses == "uses == 89999"
    assert holder in ("holder == none", "holder == job1", "holder == job2")  # each of them is a counterexample


@pytest.mark.slow
def test_a_parameter_that_cannot_be_opened_is_reported_before_the_search():
    told = []
    gangproof.prove("volcano", any_values=["size"], progress=told.append, stop=lambda: Notice in map(type, told))
    (notice,) = (line for line in told if isinstance(line, Notice))
    assert "must stay fixed" in notice
    assert not any("looking for a counterexample" in line for line in told)
