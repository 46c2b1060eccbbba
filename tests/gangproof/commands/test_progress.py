"""The progress of a command. Each verdict of a proof appears when it is known."""

import io
import queue
from contextlib import redirect_stderr

import pytest

import gangproof
from gangproof.cli import run
from gangproof.runtime import progress
from gangproof.runtime.progress import Status, on_terminal, showing
from model.language import all_
from model.results.progress_lines import EarlyVerdict
from reference.parsing.progress import shown_progress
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

    def wait_for(self, text):
        while text not in self.writes.get(timeout=30):
            pass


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


@pytest.mark.slow
def test_each_selected_verdict_is_told_once_and_a_violation_before_any_proof():
    told = []
    gangproof.prove(with_false_claims, any_values=True, only="selected,within_quota", progress=told.append)
    violated, holds = (line for line in told if isinstance(line, EarlyVerdict))
    assert (violated, holds) == ("selected: VIOLATED", "within_quota: holds")
    assert not any("within_quota" in line for line in told[: told.index(violated)])


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setattr(progress, "_QUIET_SECONDS", 0.001)
    monkeypatch.setattr(progress, "_REFRESH_SECONDS", 0.001)
    return Terminal()


def test_a_terminal_keeps_the_verdicts_while_it_redraws_the_status_and_ends_empty(terminal):
    with redirect_stderr(terminal), on_terminal(), showing("prove") as bar:
        bar.update(Status("safe: holds", stays=True))
        bar.update(Status("first"))
        terminal.wait_for("first")
        bar.update(Status("second", 1, 4))
        terminal.wait_for("second")
        terminal.wait_for("safe: holds")
    assert terminal.getvalue().count("\n") == terminal.getvalue().count("\x1b[A")
    assert terminal.getvalue().split("\r")[-2].isspace()


def test_a_load_names_its_file_on_the_bar_of_the_command(terminal):
    with redirect_stderr(terminal), on_terminal(), showing("lint"), shown_progress() as load:
        load.stage("Reading pods.json")
        load.advance()
        terminal.wait_for("lint  Reading pods.json: 1 objects")


def test_a_script_gets_no_progress(terminal):
    with redirect_stderr(terminal):
        gangproof.check("gang")
    assert not terminal.getvalue()


@pytest.mark.usefixtures("terminal")
def test_a_pipe_gets_no_progress(capsys):
    assert run(["check", "gang"]) == 0
    assert not capsys.readouterr().err
