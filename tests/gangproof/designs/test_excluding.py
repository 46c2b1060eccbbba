"""The line that a proof suggests for leaving out a configuration in which no gang fits."""

import pytest

import gangproof
from gangproof.runtime.deadline import OutOfTime
from model.prove.any_size.search.refutation import Refuter

SPEC = """
from model.language import Machine, Sort, require

class Job(Sort):
    pass

def design(weight=2, jobs=2, size=2, quota=4):
    if min(weight, size, quota) < 1:
        raise ValueError
    m = Machine("design")
    m.sort(Job, jobs)
    phase = m.variable("phase", Job, range(3), init=0)

    def used():
        return sum(size for job in Job if phase[job] == 1)

    @m.action
    def start(job: Job):
        require(phase[job] == 0 and used() + size <= quota)
        phase[job] = 1

    @m.action
    def finish(job: Job):
        require(phase[job] == 1)
        phase[job] = 2

    @m.always
    def within_quota():
        return used() + weight <= quota + weight

    @m.terminal
    def all_done():
        return all(phase[job] == 2 for job in Job)

    return m
"""


@pytest.mark.extended
def test_the_line_does_not_blame_a_parameter_that_is_only_as_large_as_the_cause(tmp_path):
    path = tmp_path / "design.py"
    path.write_text(SPEC)
    result = gangproof.prove(str(path), any_size=True, any_values=True)
    assert result.exclusion.line == "if size > quota: raise ValueError"
    assert not result.exclusion.is_guess


@pytest.mark.extended
def test_the_line_is_called_a_guess_if_time_runs_out_before_it_is_tested(tmp_path, monkeypatch):
    def run_out_of_time(*_):
        raise OutOfTime("the time limit was reached")

    monkeypatch.setattr(Refuter, "_neighbours", run_out_of_time)
    path = tmp_path / "design.py"
    path.write_text(SPEC)
    result = gangproof.prove(str(path), any_size=True, any_values=True)
    assert result.outcome is gangproof.Outcome.VIOLATED
    assert result.exclusion.is_guess
    assert "guess" in str(result)
