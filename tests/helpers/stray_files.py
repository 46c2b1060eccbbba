"""A pytest plugin that fails a run which leaves a new file in the checkout. Tests must write below `tmp_path`."""

import subprocess

import pytest

_BEFORE = pytest.StashKey[set]()


def _untracked(config):
    """Outside a git checkout, as in an unpacked source archive, the set is empty."""
    command = ["git", "ls-files", "--others", "--exclude-standard"]
    return set(subprocess.run(command, cwd=config.rootpath, capture_output=True, text=True).stdout.splitlines())


def pytest_sessionstart(session):
    if not hasattr(session.config, "workerinput"):
        session.config.stash[_BEFORE] = _untracked(session.config)


def pytest_sessionfinish(session):
    config = session.config
    if _BEFORE not in config.stash:
        return
    stray = sorted(_untracked(config) - config.stash[_BEFORE])
    if stray:
        config.get_terminal_writer().line(f"\nThe tests left files in the checkout: {', '.join(stray)}", red=True)
        session.exitstatus = session.exitstatus or pytest.ExitCode.TESTS_FAILED
