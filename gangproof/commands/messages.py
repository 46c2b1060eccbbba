"""Errors and warnings on stderr."""

from __future__ import annotations

import os
import sys

import click

from gangproof.output.text import WIDTH, paragraph


def print_message(text: str) -> None:
    """Print an error or a warning on stderr. It is wrapped only on a terminal, so that a script gets it in one line."""
    if sys.stderr.isatty():
        text = "\n".join(paragraph(line, _width(), indent="  ") for line in text.split("\n"))
    click.echo(text, err=True)


def _width() -> int:
    """``shutil.get_terminal_size`` asks stdout, which may be a pipe."""
    try:
        return os.get_terminal_size(sys.stderr.fileno()).columns or WIDTH
    except (OSError, ValueError):
        return WIDTH
