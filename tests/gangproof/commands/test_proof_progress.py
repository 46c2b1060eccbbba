"""Each verdict of a proof appears when it is known."""

import io
import queue
import sys

import pytest

import gangproof
from gangproof.commands import proof_progress
from model.language import all_
from model.results.proof import EarlyVerdict
from tests.helpers.model.pools import Job, pool


class Terminal(io.StringIO):
    def __init__(self):
        super().__init__()
        self.writes = queue.Queue()

    def isatty(self):
        return True

    def write(self, text):
        self.writes.put(text)
        return super().write(text)


def with_false_claims(jobs=2, size=2, quota=3):
    m = pool(jobs, size, quota)
    (held,) = m.variables

    @m.always
    def selected():
        return all_(held[j] < 2 for j in Job)

    @m.always
    def unselected():
        return all_(held[j] < 1 for j in Job)

    return m


@pytest.mark.extended
def test_each_selected_verdict_is_told_once_and_a_violation_before_any_proof():
    told = []
    gangproof.prove(with_false_claims, any_values=True, only="selected,within_quota", progress=told.append)
    violated, holds = (line for line in told if isinstance(line, EarlyVerdict))
    assert (violated, holds) == ("selected: VIOLATED", "within_quota: holds")
    assert not any("within_quota" in line for line in told[: told.index(violated)])


def test_a_terminal_keeps_the_verdicts_while_it_redraws_the_status_and_ends_empty(monkeypatch):
    monkeypatch.setattr(sys, "stderr", terminal := Terminal())
    monkeypatch.setattr(proof_progress, "_REFRESH_SECONDS", 0.001)
    with proof_progress.ProofProgress().shown() as progress:
        progress.tell(EarlyVerdict("safe: holds"))
        progress.tell("long " * 40)
        while "long" not in (frame := terminal.writes.get(timeout=30)):
            pass
    verdict, status = frame.splitlines()
    assert verdict == "safe: holds"
    assert len(status) < 80
    assert terminal.getvalue().count("\n") == terminal.getvalue().count("\x1b[A")
    assert terminal.getvalue().endswith("\r\x1b[K")


def test_a_pipe_gets_no_progress(capsys):
    with proof_progress.ProofProgress().shown() as progress:
        progress.tell(EarlyVerdict("safe: holds"))
    assert capsys.readouterr() == ("", "")
