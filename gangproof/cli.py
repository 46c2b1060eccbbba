"""The command line: `main` prepares the process, and `run` runs one command and turns any failure into one message.

Scripts and CI read the exit status as a verdict, so a failure must never look like one, as Python's own status 1 would:

    0 holds or answered    2 bad input    4 vacuous           130 interrupted
    1 violated             3 unknown      70 internal error

For example, ``gangproof check missing.py`` prints one line that begins with "error:", and exits with 2.

Each command is a module of ``gangproof/commands``, such as ``check_.py``, and returns its own status. `LazyGroup`
imports it only when it runs, so ``--help`` is immediate.
"""

import errno
import gc
import io
import os
import signal
import sys
import traceback

import click

from gangproof.commands.group import LazyGroup
from gangproof.commands.guesses import in_one_line
from gangproof.commands.messages import print_message
from gangproof.runtime.errors import UserError, explain_platform
from gangproof.runtime.progress import on_terminal
from gangproof.runtime.streams import printable
from gangproof.runtime.user_files import isolating
from gangproof.runtime.version import __version__
from reference.parsing.pipes import pipes_read_once

BAD_INPUT = 2
UNKNOWN = 3
INTERNAL_ERROR = 70
INTERRUPTED = 130
_OUTPUT_IS_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG, errno.EIO)


@click.group(
    cls=LazyGroup,
    epilog="For the options and examples of a command, run: gangproof COMMAND --help",
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
)
@click.version_option(__version__)
def cli() -> None:
    """gangproof is a laboratory for gang schedulers. It has three main uses.

    \b
    1. Verify the invariants of a design, written in Python as a "spec":
         gangproof check reservation
    2. Compare a scheduler's greedy placements with the optimum:
         gangproof example busy-cluster busy && gangproof compare busy
    3. Review a change to a design, in a terminal or in a notebook:
         gangproof example notebooks
    """


def main(arguments: list[str] | None = None) -> None:
    """Run the command line in a process of its own, and exit with its status."""
    _reopen_closed_streams()
    _prepare_standard_output()
    gc.set_threshold(1_000_000)  # most objects live until the command ends, so frequent collections find little
    status = run(arguments)
    gc.freeze()  # spares the collections at exit
    sys.exit(status)


def _reopen_closed_streams() -> None:
    """If the caller has closed an output, as with ``>&-``, discard what we print. The exit status still counts."""
    for name, descriptor in (("stdout", 1), ("stderr", 2)):
        if getattr(sys, name) is None:
            os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
            setattr(sys, name, open(descriptor, "w", closefd=False))  # noqa: SIM115 - lives as long as the process


def _prepare_standard_output() -> None:
    if not isinstance(sys.stdout.buffer, io.BufferedIOBase):
        # With PYTHONUNBUFFERED it is a raw file, which would silently drop the rest of a partial write.
        encoding, errors = sys.stdout.encoding, sys.stdout.errors
        sys.stdout = open(1, "w", encoding=encoding, errors=errors, closefd=False)  # noqa: SIM115 - as above
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # do not fail on a name that the terminal cannot show
    if hasattr(signal, "SIGPIPE"):
        # When the reader closes the pipe (head, less), end by the signal. Its status, 141, is not that of a verdict.
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)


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
        sys.stdout.flush()  # so that a full disk is noticed here, and not at exit
        return status if isinstance(status, int) else 0
    except click.exceptions.NoArgsIsHelpError as error:
        error.show()
        return BAD_INPUT
    except click.ClickException as error:
        print_message(f"error: {in_one_line(error)}")
        return BAD_INPUT
    except click.Abort, KeyboardInterrupt:
        click.echo("interrupted", err=True)
        return INTERRUPTED
    except MemoryError:
        print_message("error: gangproof ran out of memory before it had an answer. Allow more, or use a smaller input.")
        return UNKNOWN
    except UserError as error:
        return _report_user_error(error)
    except Exception as error:  # noqa: BLE001 - nothing may end in a traceback and status 1
        return _report_unexpected(error)


def _report_user_error(error: UserError) -> int:
    from gangproof.inputs.example import missing_example

    # An error of a reader carries the warnings that came before it, which may explain it.
    for warning in getattr(error, "warnings", ()):
        print_message(f"warning: {warning}")
    print_message(f"error: {error}")
    if name := missing_example(str(error)):
        click.echo(f"To copy this example here, run: gangproof example {name} examples/{name}", err=True)
    return error.exit_status


def _report_unexpected(error: Exception) -> int:
    """Report one of Python's own exceptions. Two have a cause that the user can mend, and any other is our bug."""
    if isinstance(error, RecursionError) and _is_from_a_spec(error):
        print_message(
            "error: an expression in the spec is nested too deeply. "
            "If a loop builds it one term at a time, use sum, all or any instead."
        )
        return BAD_INPUT
    # An error without a file's name is about a stream that was open already.
    if isinstance(error, OSError) and error.filename is None and error.errno in _OUTPUT_IS_FULL:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # or its buffer would fail again at exit
        click.echo(f"error: the output cannot be written: {error.strerror}", err=True)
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
    """Return whether it passed through the package ``model``, which evaluates the designs (specs) that users write."""
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_tb(error.__traceback__))
    return any(name.startswith("model.") for name in modules)


if __name__ == "__main__":
    main()
