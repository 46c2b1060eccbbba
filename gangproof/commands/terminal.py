"""The terminal of a command: JSON, warnings and Ctrl-C."""

from __future__ import annotations

import codecs
import json
import os
import sys
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import click

from gangproof.commands.messages import echo, print_message
from gangproof.output.answer import Answer, to_json, without_warnings
from gangproof.output.diagnostics import faults_of, warnings_of
from gangproof.output.text import to_text
from gangproof.runtime.interrupts import Interrupts as Interrupts

if TYPE_CHECKING:
    from reference.cluster import Caveat


def print_answer(result: object, shown: str | None = None) -> None:
    """Print the JSON of a result. If standard output is not UTF-8, escape everything but ASCII."""
    answer = to_json(result, property=shown)
    utf8 = codecs.lookup(sys.stdout.encoding or "utf-8").name == "utf-8"
    echo(_indented(answer, ensure_ascii=not utf8))


def print_document(result: Answer, **options: Any) -> None:
    """Print the text of a result, without the warnings that it does not state itself."""
    click.echo(to_text(without_warnings(result, **options)))


def _indented(answer: object, *, ensure_ascii: bool) -> str:
    """msgspec indents several times faster. Only the large answers about clusters gain more than its import takes."""
    if msgspec := sys.modules.get("msgspec"):
        with suppress(msgspec.DecodeError, UnicodeError):  # such as a file name that is not valid UTF-8
            return str(msgspec.json.format(json.dumps(answer, ensure_ascii=ensure_ascii), indent=2))
    return json.dumps(answer, indent=2, ensure_ascii=ensure_ascii)


def _streams_are_merged() -> bool:
    """Return whether the output and the errors go to one file or pipe, as after ``2>&1``."""
    try:
        return os.path.sameopenfile(sys.stdout.fileno(), sys.stderr.fileno())
    except OSError, ValueError, AttributeError:  # a stream is closed, or is no file
        return False


def warn(warnings: Sequence[object], caveats: Iterable[Caveat] = ()) -> None:
    """Print each warning on stderr. Leave out the caveats that the answer shows, if both go to one reader."""
    shown = {each.text for each in caveats} if sys.stdout.isatty() or _streams_are_merged() else set()
    for each in warnings:
        if str(each) not in shown:
            print_message(f"warning: {each}")


def print_result(result: Answer, as_json: bool, *, warnings: Sequence[str] | None = None, **options: Any) -> None:
    """Print a result with its warnings, or with a shorter list of them. ``options`` are those of its text."""
    warn(warnings_of(result) if warnings is None else warnings, getattr(result, "caveats", ()))
    if as_json:
        print_answer(result, options.get("shown"))
    else:
        print_document(result, **options)
    for kind, fault in faults_of(result):
        print_message(f"{kind}: {fault}")
