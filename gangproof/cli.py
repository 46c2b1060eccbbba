"""The command line: ``gangproof COMMAND``. It finds the command, runs it, and turns any failure into one message.

Each command is a module of ``gangproof/commands``, such as ``check_.py`` for ``gangproof check``. It is imported only
when it runs, so ``--help`` is immediate; that is why the summaries and examples are listed here, in ``SECTIONS``.
``gangproof/schemas`` describes the output of ``--json``.

Exit status: 0 holds or answered, 1 violated or failed validation, 2 bad input, 3 unknown, 4 vacuous, 70 internal error.
"""

from __future__ import annotations

import contextlib
import errno
import gc
import importlib
import io
import os
import re
import signal
import sys
import traceback
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

import click

from gangproof.commands.messages import print_message
from gangproof.runtime.errors import UsageError, UserError, explain_platform
from gangproof.runtime.progress import on_terminal
from gangproof.runtime.streams import descriptor_of, printable, redirected
from gangproof.runtime.user_files import isolating
from gangproof.runtime.version import __version__
from reference.parsing.pipes import pipes_read_once

BAD_INPUT = 2
UNKNOWN = 3
INTERNAL_ERROR = 70
INTERRUPTED = 130


class _Help(NamedTuple):
    summary: str
    examples: list[str]
    """The arguments of each example."""


SECTIONS = {
    "Verify invariants": {
        "list": _Help("List the bundled specs, or explain one", ["yunikorn"]),
        "check": _Help(
            "Check a spec in every reachable state",
            [
                "reservation quota=5",
                "reservation size=1..3 quota=1..6 --assume 'sum(size) > 3'",
                "yunikorn queues=two_leaves --trace-format itf --trace t.json",
            ],
        ),
        "show": _Help("Print a spec as it is built for its parameters", ["volcano_reclaim minimum=2"]),
        "explain": _Help("Explain a reachable state or a disabled action", ["gang --state 'state[app1] == RUNNING'"]),
        "sweep": _Help("Check a spec over a grid of parameters", ["gang quota=2..4"]),
        "mutants": _Help("Check that properties catch injected faults", ["gang", "gang quota=2 --generated"]),
        "prove": _Help("Prove properties, also for every size", ["reservation --any", "gang --certificate gang.smt2"]),
        "verify-certificate": _Help("Verify a proof certificate with a second solver", ["gang.smt2"]),
        "slice": _Help("Check that a spec refines its abstraction", ["yunikorn apps=1"]),
        "export": _Help("Export a spec as a diagram, or for TLC or Spin", ["gang --to mermaid"]),
    },
    "Compare greedy with optimal": {
        "compare": _Help("Compare schedulers with the optimum", ["cluster.json --policy first-fit"]),
        "place": _Help("Compute the optimal placement", ["cluster.json --objective priority,nodes"]),
        "schedule": _Help("Predict which gangs start and which pods are evicted", ["cluster.json"]),
        "fuzz": _Help("Test a scheduler on random clusters, or against a spec", ["--policy first-fit --clusters 200"]),
        "simulate": _Help(
            "Simulate jobs on a cluster, or random runs of a spec",
            ["cluster.json --policy first-fit", "gang apps=4 --walks 100"],
        ),
        "scenario": _Help("Run test scenarios against the reference schedulers", ["scenarios/"]),
    },
    "Review a design, also in a notebook": {
        "example": _Help("Copy the notebooks or an example, or list them", ["reservation", "notebooks"]),
        "diff": _Help("Compare a changed spec with the original", ["gang gang --new quota=2"]),
        "conform": _Help("Validate a log; report the first divergence", ["gang gang-log/queue.jsonl"]),
        "replay": _Help("Check that an ITF trace is a run of a spec", ["yunikorn queues=two_leaves --trace t.json"]),
        "migrate": _Help("Rewrite a stored file of an early release", ["old.checkpoint yunikorn apps=3"]),
    },
    "Review a cluster": {
        "snapshot": _Help("Collect a live cluster into one file with kubectl", ["-o cluster.json"]),
        "review": _Help("Verify a cluster and write an HTML report", ["cluster.json -o report.html"]),
        "explain-pending": _Help("Explain why gangs are pending", ["cluster.json"]),
        "what-if": _Help(
            "Try a manifest, a patch or other nodes on a snapshot",
            [
                "cluster.json --submit job.yaml",
                "cluster.json --drain worker-1",
                "cluster.json --gang churn-features --moves",
            ],
        ),
        "lint": _Help("Find gangs that cannot be admitted or can deadlock", ["cluster.json"]),
    },
}
_COMMANDS = {name: entry for section in SECTIONS.values() for name, entry in section.items()}
_FIRST = ("example", "check", "prove", "diff", "compare", "review")
"""The commands that the README uses. ``--help`` lists them before the sections."""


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


class _Lazy(click.Group):
    """Loads ``gangproof.commands.NAME`` when the command is used."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(_COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in _COMMANDS:
            return None
        module = importlib.import_module(f"gangproof.commands.{cmd_name.replace('-', '_')}_")
        command = module.command
        assert isinstance(command, click.Command)
        command.context_class = _Context
        command.epilog = _verbatim("Example", [f"{cmd_name} {words}" for words in _COMMANDS[cmd_name].examples])
        return command

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in _COMMANDS and not args[0].startswith("-") and not ctx.resilient_parsing:
            from difflib import get_close_matches

            synonym = _COMMAND_SYNONYMS.get(args[0])
            meant = [synonym] if synonym else get_close_matches(args[0], _COMMANDS, 1, 0.7)
            hint = "".join(f" (did you mean {name}?)" for name in meant)
            ctx.fail(f"No such command {args[0]!r}{hint}")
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

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, _COMMANDS))
        others = {title: [name for name in names if name not in _FIRST] for title, names in SECTIONS.items()}
        for title, names in {"Main commands": _FIRST, **others}.items():
            with formatter.section(title):
                formatter.write_dl([(name.ljust(width), _COMMANDS[name].summary) for name in names])


@click.group(
    cls=_Lazy,
    epilog=_verbatim(
        "Get started",
        [
            "example reservation",
            "check reservation/design.py --draws 100",
            "prove reservation --any",
            "example busy-cluster busy",
            "compare busy/jobs.csv --nodes busy/nodes.csv --policy kubernetes",
            "example notebooks",
            "COMMAND --help",
        ],
    ),
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
)
@click.version_option(__version__)
def cli() -> None:
    """Verify invariants of gang schedulers, compare greedy with optimal placements, and review designs."""


def main(arguments: list[str] | None = None) -> None:
    """Run the command line and exit with its status."""
    for name, number in (("stdout", 1), ("stderr", 2)):
        if getattr(sys, name) is None:  # closed by the caller: the output is lost, but not the exit status
            os.dup2(os.open(os.devnull, os.O_WRONLY), number)
            setattr(sys, name, open(number, "w", closefd=False))  # noqa: SIM115 - lives as long as the process
    if not isinstance(sys.stdout.buffer, io.BufferedIOBase):
        # PYTHONUNBUFFERED: a raw file would silently drop the rest of a partial write
        encoding, errors = sys.stdout.encoding, sys.stdout.errors
        sys.stdout = open(1, "w", encoding=encoding, errors=errors, closefd=False)  # noqa: SIM115 - as above
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # do not fail on a name that the terminal cannot show
    if hasattr(signal, "SIGPIPE"):
        # When the reader closes the pipe (head, less), end by the signal. Its status, 141, is not that of a verdict.
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    gc.set_threshold(1_000_000)  # most objects live until the command ends, so frequent collections find little
    status = run(arguments)
    gc.freeze()  # spares the collections at exit
    sys.exit(status)


def run(arguments: list[str] | None = None) -> int:
    """Run the command line and return the exit status. Bad input is reported in one line, without a traceback."""
    try:
        with (
            explain_platform("this command"),  # on Windows, a missing POSIX module gets a message, not a traceback
            isolating(),  # the file of a user's policy or property runs in a process of its own
            pipes_read_once(),  # a command may read an input twice, but a pipe gives its content only once
            on_terminal(),  # progress bars are for commands; a script that calls the API gets none
        ):
            status = cli.main(args=arguments, prog_name="gangproof", standalone_mode=False)
        sys.stdout.flush()
        return status if isinstance(status, int) else 0
    except click.exceptions.NoArgsIsHelpError as error:
        error.show()
        return BAD_INPUT
    except click.ClickException as error:
        print_message(f"error: {_in_one_line(error)}")
        return BAD_INPUT
    except (click.Abort, KeyboardInterrupt):
        click.echo("interrupted", err=True)
        return INTERRUPTED
    except MemoryError:
        print_message("error: out of memory, so the answer is unknown; allow more, or use a smaller input")
        return UNKNOWN
    except Exception as error:  # noqa: BLE001 - anything but a user error is reported as a bug
        if isinstance(error, UserError):
            from gangproof.inputs.example import missing_example_hint

            for warning in getattr(error, "warnings", ()):
                print_message(f"warning: {warning}")
            print_message(f"error: {error}{missing_example_hint(str(error))}")
            return error.exit_status
        if isinstance(error, RecursionError) and _is_from_a_spec(error):
            print_message("error: the spec nests expressions too deeply; combine values with sum_, all_ or any_")
            return BAD_INPUT
        if isinstance(error, OSError) and error.filename is None and error.errno in _OUTPUT_IS_FULL:
            _report_output_error(f"error: the output cannot be written: {error.strerror}")
            return BAD_INPUT
        if os.environ.get("GANGPROOF_DEBUG"):
            sys.excepthook(type(error), error, error.__traceback__)
        else:
            click.echo(
                f"internal error: {type(error).__name__}: {printable(str(error))}\n"
                "This is a bug in gangproof. Set GANGPROOF_DEBUG=1 for a traceback.",
                err=True,
            )
        return INTERNAL_ERROR


def _is_from_a_spec(error: Exception) -> bool:
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_tb(error.__traceback__))
    return any(name.startswith("model.") for name in modules)


def _in_one_line(error: click.ClickException) -> str:
    """Return click's message with a pointer to the command's help."""
    message = " ".join(error.format_message().split())
    if isinstance(error, click.NoSuchOption):
        advice = _instead_of_option(error)
        message = f"No such option {error.option_name!r}; {advice}" if advice else message
    where = error.ctx.command_path if isinstance(error, click.UsageError) and error.ctx is not None else None
    return message if where is None else f"{message.rstrip('.')}; see {where} --help"


_COMMAND_SYNONYMS = {
    "verify": "check or prove",
    "specs": "list",
    "policies": "schedule --help",
    **dict.fromkeys(("init", "new"), "example"),
    **dict.fromkeys(("solve", "optimize"), "place"),
}
_SYNONYMS = {
    # What kubectl, TLC and test runners call our options.
    **dict.fromkeys(("--format", "-o", "--output"), ("--to FORMAT", "--json", "--html FILE")),
    **dict.fromkeys(("--invariant", "--properties", "-k"), ("--only PROPERTY",)),
    **dict.fromkeys(("--runs", "--iterations", "--examples", "-n"), ("--clusters N", "--inputs N", "--walks N")),
    **dict.fromkeys(("--skip", "--exclude"), ("--only PROPERTY,... with those that you want",)),
    "--scheduler": ("--policy POLICY",),
    "--timeout": ("--time-limit SECONDS",),
}


def _instead_of_option(error: click.NoSuchOption) -> str:
    """Return advice for a guess that is no misspelling, which click would notice."""
    known = {word for parameter in error.ctx.command.params for word in parameter.opts} if error.ctx else set()
    meant = [spelling for spelling in _SYNONYMS.get(error.option_name, ()) if spelling.split()[0] in known]
    if meant:
        return f"write {' or '.join(meant)}"
    if error.option_name in ("-f", "--file", "--filename") and "paths" in known:
        return "give the files without an option"
    if known & {"spec", "words"} and error.option_name.startswith("--") and not error.possibilities:
        return f"for a parameter of the spec, write {error.option_name[2:].replace('-', '_')}=VALUE"
    return ""


_OUTPUT_IS_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO)


def _report_output_error(text: str) -> None:
    """Print ``text`` on stderr, and discard the buffer of stdout so that it does not fail again at exit."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    click.echo(text, err=True)


if __name__ == "__main__":
    main()
