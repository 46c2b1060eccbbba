"""Fetches release 0.11.0, and runs the script of the migration with it."""

import contextlib
import importlib.metadata
import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

import psutil

from gangproof.runtime.errors import FileError, UserError

COMMIT: Final = "7cef6b2cc46721ef91df3dc7fcd5f0b4be2d3706"
"""Release 0.11.0 in the project's history."""
_SCRIPT: Final = Path(__file__).with_name("scripts") / "in_old_release.py"
_OF_A_REPOSITORY: Final = ("GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_OBJECT_DIRECTORY")


def rewrite(file: Path, target: Path, arguments: Sequence[str], old_python: str | None) -> str:
    """Have the old release write the migrated ``file`` as ``target``, if it needs that. Return what it reports.

    The folder of ``target`` is for temporary files. ``arguments`` are SPEC and its parameters, or ``--run`` and a
    program.
    """
    report = target.with_name("report")
    environment = dict(os.environ)
    if old_python is None:
        # This interpreter has the libraries that the old release needs for specs.
        paths = [str(fetched(target.with_name("release"))), environment.get("PYTHONPATH")]
        environment["PYTHONPATH"] = os.pathsep.join(filter(None, paths))
    python = old_python or sys.executable
    version = _run([python, "-P", "-c", "import gangproof; print(gangproof.__version__)"], environment).stdout
    if version.strip() != b"0.11.0":
        raise UserError(f"{python} does not have gangproof 0.11.0")
    done = _run([python, "-P", _SCRIPT, file, target, report, *arguments], environment)
    told = report.read_text("utf-8") if report.exists() else f"release 0.11.0 has failed: {_lines(done.stderr)[-1]}"
    if done.returncode or not report.exists():
        raise FileError(f"{file} was not migrated, and is unchanged: {told}")
    return told


def _run(command: Sequence[str | Path], environment: Mapping[str, str]) -> subprocess.CompletedProcess[bytes]:
    """If this is interrupted, nothing goes on writing into the temporary folder, not even a child of git."""
    pipe = subprocess.PIPE
    try:
        process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe)
    except OSError as error:
        raise UserError(f"{command[0]} cannot be run: {error.strerror}") from None
    with process:
        try:
            output, errors = process.communicate()
        finally:
            if process.poll() is None:
                _kill_with_descendants(psutil.Process(process.pid))
    return subprocess.CompletedProcess(command, process.returncode, output, errors)


def _kill_with_descendants(parent: psutil.Process) -> None:
    family = [parent, *parent.children(recursive=True)]
    for process in family:
        with contextlib.suppress(psutil.NoSuchProcess):
            process.kill()
    psutil.wait_procs(family, timeout=1)


def fetched(folder: Path) -> Path:
    """Check the old release out into ``folder``, from the clone or the git URL that gangproof was installed from."""
    origin = json.loads(importlib.metadata.distribution("gangproof").read_text("direct_url.json") or "{}")
    if "vcs_info" not in origin and "dir_info" not in origin:
        raise _not_fetched("gangproof was not installed from a clone or a git URL")
    folder.mkdir()
    # In a hook of git, these variables would direct the commands at the user's repository.
    environment = {name: value for name, value in os.environ.items() if name not in _OF_A_REPOSITORY}
    for arguments in (["init"], ["fetch", "--depth=1", origin["url"], COMMIT], ["checkout", "FETCH_HEAD"]):
        if (done := _run(["git", "-C", folder, *arguments], environment)).returncode:
            raise _not_fetched(f"git cannot get it from {origin['url']}: {_lines(done.stderr)[0]}")
    return folder


def _not_fetched(cause: str) -> UserError:
    return UserError(
        f"a migration needs release 0.11.0, but {cause}. Install that release, which is commit {COMMIT[:8]}, into "
        "another virtual environment, and give its interpreter as --old-python"
    )


def _lines(output: bytes) -> list[str]:
    return output.decode(errors="replace").strip().split("\n")
