"""Outputs survive a repeated command and a signal, and users' text does not control the terminal."""

import inspect
import json
import signal
import subprocess
import sys
import time
from xml.etree import ElementTree

import psutil
import pytest

import gangproof
from gangproof import cli
from model.language import Machine, Sort, max_, min_, sum_
from tests.helpers.gangproof import pool

pytestmark = pytest.mark.extended
GANGPROOF = [sys.executable, "-m", "gangproof"]


def test_a_shorter_search_keeps_the_checkpoint_of_a_longer_one(tmp_path):
    file = tmp_path / "run.checkpoint"
    sizes = {"jobs": 18, "limit": 17}
    gangproof.check(pool.pool, **sizes, checkpoint=file, max_states=80_000)
    longer = file.read_bytes()
    shorter = gangproof.check(pool.pool, **sizes, checkpoint=file, max_states=100)
    assert (file.read_bytes(), shorter.checkpoint) == (longer, None)
    assert any(str(file) in warning for warning in shorter.warnings)
    assert gangproof.check(pool.pool, **sizes, checkpoint=file, max_states=200_000).checkpoint == file
    assert file.stat().st_size > len(longer)


class Job(Sort):
    """A gang."""


def drift(step):
    m = Machine("drift")
    m.sort(Job, 4)
    held = m.variable("held", Job, range(13), init=0)

    @m.action
    def take(j: Job):
        held[j] = min_(held[j] + step, 12)

    @m.action
    def give(j: Job):
        held[j] = max_(held[j] - 1, 0)

    @m.always
    def below():
        return sum_(held[j] for j in Job) < 48

    return m


def test_the_memory_limit_covers_the_pairs_of_states():
    found = gangproof.diff(drift(1), drift(2), max_memory="30M")
    assert (found.old.coverage.complete, found.new.coverage.complete, found.exit_status) == (True, True, 3)
    assert "memory" in found["below"].failures.limit


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("mode", ["w", "a"])
def test_a_report_may_be_the_file_of_standard_output(tmp_path, mode):
    file = tmp_path / "out"
    file.write_text("<!-- earlier -->")
    with file.open(mode) as output:
        command = [*GANGPROOF, "check", f"{pool.__file__}:pool", "jobs=3", "slack=1", "--junit", "/dev/stdout"]
        done = subprocess.run(command, stdout=output, stderr=subprocess.PIPE, text=True, check=False)
    earlier, _, report = file.read_text().rpartition("<!-- earlier -->")
    assert (done.returncode, earlier, "earlier" in file.read_text()) == (1, "", mode == "a")
    assert ElementTree.fromstring(report).get("failures") == "1"
    assert "VIOLATED" in done.stderr


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_a_migration_that_a_signal_ends_leaves_nothing_behind(tmp_path, number):
    folder, python, started = tmp_path / "work", tmp_path / "python", tmp_path / "started"
    folder.mkdir()
    (folder / "run.checkpoint").write_text("old")
    python.write_text(f"#!/bin/sh\nsleep 60 &\necho $! > {started}.part\nmv {started}.part {started}\nwait\n")
    python.chmod(0o755)
    command = [*GANGPROOF, "migrate", "run.checkpoint", "gang", "--old-python", str(python)]
    with subprocess.Popen(command, cwd=folder, preexec_fn=lambda: signal.signal(number, signal.SIG_DFL)) as process:
        while not started.exists():
            assert process.poll() is None
            time.sleep(0.02)
        grandchild = psutil.Process(int(started.read_text()))
        process.send_signal(number)
    assert (process.returncode, [file.name for file in folder.iterdir()]) == (-number, ["run.checkpoint"])
    assert not grandchild.is_running() or grandchild.status() == psutil.STATUS_ZOMBIE


@pytest.mark.parametrize(
    "words",
    ["check --html page.html --sarif a.sarif", "check --json", "check --trace-format markdown", "export --to tla"],
)
def test_control_characters_and_surrogates_in_a_spec_are_escaped(tmp_path, monkeypatch, capsys, words):
    monkeypatch.chdir(tmp_path)
    # Python cannot compile a docstring with a lone surrogate, so the text is assigned.
    described = '    limit_is_kept.__doc__ = "a\\x07\\x9b\\ud800"\n    m.always(limit_is_kept)\n    m.scope('
    source = inspect.getsource(pool).replace("    @m.always\n", "").replace("    m.scope(", described)
    (tmp_path / "odd\x07.py").write_text(source)
    command, *options = words.split()
    assert cli.run([command, "odd\x07.py:pool", "jobs=3", "slack=1", *options]) == int(command == "check")
    output, errors = capsys.readouterr()
    assert (output + errors).replace("\n", "").isprintable()
    if "--json" in options:
        assert json.loads(output)["verdict"] == "violated"
        assert "ud800" in output
