"""Prints errors, warnings and other text that may have a user's words in it."""

import os
import sys

import click

from gangproof.output.text import WIDTH, paragraph
from gangproof.runtime.progress import without_bars
from gangproof.runtime.streams import printable


def echo(text: str, *, err: bool = False, nl: bool = True) -> None:
    """Print as `click.echo` does, but without control characters."""
    click.echo(printable(text), err=err, nl=nl)


def print_message(text: str) -> None:
    """Print an error or a warning on stderr. It is wrapped only on a terminal, so that a script gets it in one line."""
    text = printable(text)
    if sys.stderr.isatty():
        text = "\n".join(map(_wrapped, text.split("\n")))
    with without_bars():
        click.echo(text, err=True)


def _wrapped(line: str) -> str:
    """A command stays whole, so that it can be pasted."""
    return line if line.startswith("To migrate it: ") else paragraph(line, _width(), indent="  ")


def _width() -> int:
    """``shutil.get_terminal_size`` asks stdout, which may be a pipe."""
    try:
        return os.get_terminal_size(sys.stderr.fileno()).columns or WIDTH
    except OSError, ValueError:
        return WIDTH
