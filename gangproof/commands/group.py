"""The click group of all commands, which imports a command's module only when it runs.

For example, ``gangproof what-if`` imports what_if_.py, and runs its ``command``. The group also lays out the help, and
words a usage error of the Python API for the command line: `time_limit` in its message becomes --time-limit.
"""

import contextlib
import importlib
import re
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import click

from gangproof.commands.catalogue import COMMANDS, SECTIONS
from gangproof.commands.guesses import no_such_command
from gangproof.runtime.errors import UsageError
from gangproof.runtime.streams import descriptor_of, redirected


def _verbatim(title: str, commands: list[str]) -> str:
    """Return a paragraph of commands that click does not rewrap."""
    return "\n".join(["\b", f"{title}:", *(f"  gangproof {command}" for command in commands)])


class _Formatter(click.HelpFormatter):
    """Never breaks a line at a hyphen, so that options and names stay whole."""

    _HYPHEN = "\N{NON-BREAKING HYPHEN}"

    def write_text(self, text: str) -> None:
        super().write_text(text.replace("-", self._HYPHEN))

    def write_dl(self, rows: Iterable[tuple[str, str]], col_max: int = 24, col_spacing: int = 2) -> None:
        super().write_dl([(term, text.replace("-", self._HYPHEN)) for term, text in rows], col_max, col_spacing)

    def getvalue(self) -> str:
        return super().getvalue().replace(self._HYPHEN, "-")


class _Context(click.Context):
    formatter_class = _Formatter

    def invoke(self, callback: Any, /, *arguments: Any, **options: Any) -> Any:
        """An output file that is standard output, as in ``--junit /dev/stdout``, has it alone."""
        is_taken = any(isinstance(value, Path) and descriptor_of(value) == 1 for value in options.values())
        with redirected("stdout", sys.stderr) if is_taken else contextlib.nullcontext():
            return super().invoke(callback, *arguments, **options)


class LazyGroup(click.Group):
    """Loads ``gangproof.commands.NAME_`` when the command is used."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in COMMANDS:
            return None
        module = importlib.import_module(f"gangproof.commands.{cmd_name.replace('-', '_')}_")
        command = module.command
        assert isinstance(command, click.Command)
        command.context_class = _Context
        command.epilog = _verbatim("Example", [f"{cmd_name} {words}" for words in COMMANDS[cmd_name].examples])
        return command

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in COMMANDS and not args[0].startswith("-") and not ctx.resilient_parsing:
            ctx.fail(no_such_command(args[0]))
        return super().resolve_command(ctx, args)

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command. In a usage error of the API, show argument names as options."""
        try:
            return super().invoke(ctx)
        except UsageError as error:
            name = ctx.invoked_subcommand or ""
            command = self.get_command(ctx, name)
            if command is None:
                raise
            options = [option for option in command.params if isinstance(option, click.Option)]
            flags = {option.name: max(option.opts, key=len) for option in options} | {"spec": "SPEC"}
            message = re.sub(r"`(\w+)`", lambda found: flags.get(found[1], found[0]), str(error))
            raise click.UsageError(message, click.Context(command, ctx, name)) from None

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands before the options, which are only --help and --version."""
        self.format_commands(ctx, formatter)
        click.Command.format_options(self, ctx, formatter)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, COMMANDS))
        for title, names in SECTIONS.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), COMMANDS[name].summary) for name in names])
