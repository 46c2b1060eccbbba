"""What ``gangproof check`` does so that an interrupted search is not lost.

A search may take hours. Even if the user has asked for no *checkpoint*, which is a file with the states found so far,
Ctrl-C writes one, and the command ends with how to go on:

    checkpoint of 81,920 bytes: gang-1a2b3c4d.checkpoint
    to resume: gangproof check gang apps=6 --resume gang-1a2b3c4d.checkpoint
"""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import TYPE_CHECKING

import click

from gangproof.commands.messages import echo
from gangproof.commands.terminal import warn

if TYPE_CHECKING:
    from gangproof.designs.check.result import Checked
    from model.explore import Saving


_OMITTED_ON_RESUME = ("resume", "checkpoint", "max_states", "max_memory", "time_limit")
"""The suggested command has its own checkpoint, and should not stop at the same limit again."""


def saving_on_interrupt(spec_name: str, resumed: Path | None) -> Saving:
    """Return where to save if the user has asked for no checkpoint: in the one that is ``resumed``, or in a new one."""
    from model.explore import Saving

    return Saving(
        resumed or Path(f"{spec_name}.checkpoint"),
        always=False,  # only on an interrupt, and not at a limit
        required=False,  # an unusable path is only a warning
        own_name=resumed is None,  # a digest of the spec goes into the name
        warn=lambda text: warn([text]),
    )


def print_how_to_resume(verdict: Checked, *, was_asked_for: bool) -> None:
    """Give the command that continues an unfinished search, or say that an expected checkpoint is missing."""
    from gangproof.runtime.deadline import StopReason
    from model.results.verdict import Outcome

    # `coverage.complete` says that every state was visited. Otherwise `coverage.budget` says what ended the search.
    is_complete = verdict.coverage.complete
    unfinished = not is_complete or any(result.outcome is Outcome.UNKNOWN for result in verdict.properties)
    is_stopped = verdict.coverage.stop_reason is StopReason.INTERRUPTED or (was_asked_for and not is_complete)
    saved = verdict.checkpoint
    if saved and unfinished:
        # --manifests needs an empty directory, so the next run must go without it once the files are written.
        done = ["manifests"] if verdict.manifests and verdict.manifests.files else []
        again = _resume_command(saved, *done)
        echo(f"The search was saved in {saved} ({saved.stat().st_size:,} bytes).\nto resume: {again}", err=True)
    elif is_stopped and not verdict.ranges:
        echo("there is no checkpoint of this run", err=True)


def _resume_command(checkpoint: Path, *done: str) -> str:
    """Return this command with ``--resume``, and without its limits and the options that are ``done``."""
    context = click.get_current_context()
    words = ["gangproof", "check", context.params["spec"], *context.params["parameters"]]
    for option in context.command.params:
        value = context.params.get(option.name or "")
        if not isinstance(option, click.Option) or option.name in (*_OMITTED_ON_RESUME, *done):
            continue
        if value in (None, False, ()):
            continue
        repeated = value if isinstance(value, tuple) else [value]
        for given in repeated:
            words += [option.opts[0]] if option.is_flag else [option.opts[0], str(given)]
    return shlex.join([*words, "--resume", str(checkpoint)])
