"""Runs a user's scheduler that is a program in any language, as in ``--policy exec:./my-scheduler``.

The program reads JSON on its standard input, and writes JSON on its standard output. There are two ways to run it:

    Program.run       starts it for one cluster, and reads a placement until it exits
    ProgramProcess    keeps it alive, and reads one line for each line that it gets

Its options become flags, as in ``--weight=2``. What it writes to standard error is its *log*. That is passed on after a
good answer, and is quoted in the message after a bad one. There are three kinds of error:

    InputError     it could not be started, which says nothing of the scheduler
    BadOutput      it has crashed, or its answer is wrong
    TimeoutError   it has not answered in time

We must never block on the program or die with it, whatever it does. So one loop, `_communicate`, serves all three
pipes. And it must not outlive us, so it is killed with all its children, if need be by the `watchdog`.
"""

import codecs
import os
import re
import selectors
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import IO, Final

import msgspec
import psutil

from gangproof.runtime.errors import require_posix
from gangproof.runtime.hangs import Timeout
from reference.cluster import Cluster, Placement
from reference.errors import InputError, one_line, shorten
from reference.external.results import BadOutput, from_json
from reference.external.watchdog import WATCHDOG, descendants, kill_program
from reference.framework.context import Context
from reference.manifests.native.write import to_native

MAX_OUTPUT: Final = 64 << 20
"""Far more bytes than a placement has. A program that prints in a loop must not fill our memory."""
_MAX_LOG: Final = 1 << 20
"""For the same reason, we keep only so many bytes of the end of its log."""
_READ_BYTES: Final = 1 << 16
"""The capacity of a pipe on Linux."""
_SHOWN_LINES: Final = 8
_SHOWN_CHARACTERS: Final = 200
"""A message quotes so many lines of the log, and so much of each. That has the error, and fits on a screen."""
_POLL_SECONDS: Final = 0.1
"""How often we look whether it has exited. Its pipes do not tell, because a child of it may keep them open."""
_EXIT_SECONDS: Final = 1
"""The time to write its last log after we have closed its input."""
_TIMES: Final = ("now_ms", "arrival_ms", "duration_ms", "start_ms")
"""The fields of a `Context` that a program gets."""
_NOT_STARTED: Final = (126, 127)
"""The exit statuses with which a shell, env or the dynamic linker says that it cannot run a program."""
_NOT_FOUND: Final = re.compile(r"(?i)no such file|no module named|cannot find|could not find|unable to access")
"""How Python, Node.js, Java and others say that their script is missing. They exit with an ordinary status."""


@dataclass(frozen=True, slots=True)
class Program:
    """A command that is started without a shell."""

    arguments: tuple[str, ...]

    @classmethod
    def parse(cls, command: str) -> Program:
        """Split ``command`` as a POSIX shell does. Raises InputError if it names no executable file."""
        require_posix("exec:COMMAND")
        try:
            arguments = shlex.split(command)
        except ValueError as error:
            raise InputError(f"exec:{command}: {error}", "") from None
        if not arguments:
            raise InputError("exec: needs a command, as in exec:./my-scheduler", "")
        name = os.path.expanduser(arguments[0])  # noqa: PTH111 - Path drops the ./
        if shutil.which(name) is None:
            raise InputError(f"exec:{command}: cannot run {name}: {_why_not_executable(name)}", "")
        return cls((name, *arguments[1:]))

    def run(self, cluster: Cluster, options: Mapping[str, object], seconds: float) -> Placement:
        """Start the program for one cluster. Raises TimeoutError, BadOutput, and InputError if it cannot be started."""
        # A file, not a pipe: writing to a program that has exited would raise SIGPIPE.
        with tempfile.TemporaryFile() as stdin:
            stdin.write(msgspec.json.encode(to_native(cluster)) + b"\n")
            stdin.seek(0)
            process = self.start(options, stdin)
        with process:
            try:
                output, log = _communicate(process, seconds)
            finally:
                _kill(process, _children(process))
        self.check_status(process.returncode, log)
        sys.stderr.write(log.decode(errors="replace"))
        return from_json(cluster, output)

    def start(self, options: Mapping[str, object], stdin: IO[bytes] | int) -> subprocess.Popen[bytes]:
        """Start the program in a session of its own, which ends with this process. Raises InputError."""
        flags = [_flag(name, value) for name, value in options.items()]
        pipe = subprocess.PIPE
        try:
            WATCHDOG.start()
            process = subprocess.Popen(
                [*self.arguments, *flags], stdin=stdin, stdout=pipe, stderr=pipe, start_new_session=True
            )
        except OSError as error:
            raise InputError(f"cannot run {self.arguments[0]}: {error.strerror}", "") from None
        WATCHDOG.watch(process.pid)
        return process

    def check_status(self, status: int, log: bytes) -> None:
        """Raise BadOutput for a failure, or InputError if the program has not started at all."""
        if not status:
            return
        if status in _NOT_STARTED or self._lacks_script(log):
            cause = " ".join(_last_lines(log).split()) or f"it exited with status {status}"
            raise InputError(f"cannot run {shlex.join(self.arguments)}: {cause}", "")
        ending = f"exited with status {status}" if status > 0 else f"was killed by signal {-status}"
        raise BadOutput(ending + _last_lines(log), status)

    def _lacks_script(self, log: bytes) -> bool:
        """Return whether an interpreter says that the script in its arguments does not exist."""
        complaints = [line for line in log.decode(errors="replace").splitlines() if _NOT_FOUND.search(line)]
        for argument in self.arguments[1:]:
            if argument and not os.path.exists(argument):  # noqa: PTH110 - never raises
                name = re.escape(argument.removeprefix("./"))
                whole_name = re.compile(rf"(?<![\w.-]){name}(?![\w./-])")  # not a part of another file's name
                if any(whole_name.search(line) for line in complaints):
                    return True
        return False


def _why_not_executable(name: str) -> str:
    if not os.path.exists(name):  # noqa: PTH110 - never raises
        return "no such program"
    return "it is not executable" if os.sep in name else f"write ./{name} for a file in this folder"


def _flag(name: str, value: object) -> str:
    return f"--{name}={str(value).lower() if isinstance(value, bool) else value}"


class _Wake(msgspec.Struct):
    """The key of an answer by which a program asks for a cycle."""

    wake_at_ms: int | None = None


class ProgramProcess:
    """A program that stays alive, and answers each line of its input with one line."""

    def __init__(self, program: Program, options: Mapping[str, object]) -> None:
        # The reading end stays open here too, so that writing to a program that has exited raises no SIGPIPE.
        self._reading_end, self._input = os.pipe()
        self._program = program
        os.set_blocking(self._input, False)
        try:
            self._process = program.start(options, self._reading_end)
        except InputError:
            os.close(self._reading_end)
            os.close(self._input)
            raise

    def ask(self, message: object, seconds: float) -> bytes:
        """Send a line of JSON, and return the answer. Raises as ``Program.run`` does."""
        request = _Request(self._input, memoryview(msgspec.json.encode(message) + b"\n"))
        output, log = _communicate(self._process, seconds, request)
        if not output.strip():
            self._program.check_status(self._process.returncode, log)
            raise BadOutput("exited without an answer; it must answer every line of its input" + _last_lines(log), 0)
        sys.stderr.write(log.decode(errors="replace"))
        return output

    def exchange(self, cluster: Cluster, context: Context, seconds: float) -> Placement:
        """Run one cycle. Raises as ``Program.run`` does."""
        message = {**to_native(cluster), "context": {name: getattr(context, name) for name in _TIMES}}
        output = self.ask(message, seconds)
        placement = from_json(cluster, output)
        try:
            wake = msgspec.json.decode(output.removeprefix(codecs.BOM_UTF8), type=_Wake).wake_at_ms
        except msgspec.ValidationError as error:
            raise BadOutput(f"printed a bad time: {error}") from None
        if wake is not None:
            context.wake_at(wake)
        return placement

    def close(self) -> None:
        """Close its input, and kill it unless it then exits."""
        children = _children(self._process)  # once it has exited, nothing leads to them
        os.close(self._input)
        os.close(self._reading_end)
        with self._process, suppress(TimeoutError, BadOutput):
            try:
                _, log = _communicate(self._process, _EXIT_SECONDS)
                sys.stderr.write(log.decode(errors="replace"))
            finally:
                _kill(self._process, children)


@dataclass(slots=True)
class _Request:
    """The rest of a line, to be written to the file descriptor ``pipe``."""

    pipe: int
    rest: memoryview

    def write_some(self) -> bool:
        """Write as much as the pipe takes, and return whether more is left."""
        written = os.write(self.pipe, self.rest)
        self.rest = self.rest[written:]
        return bool(self.rest)


def _children(process: subprocess.Popen[bytes]) -> list[psutil.Process]:
    return descendants(process.pid) if process.poll() is None else []


def _kill(process: subprocess.Popen[bytes], children: list[psutil.Process]) -> None:
    kill_program(process.pid, children)
    WATCHDOG.forget(process.pid)


def _communicate(
    process: subprocess.Popen[bytes], seconds: float, request: _Request | None = None
) -> tuple[bytes, bytes]:
    """Return standard output and the end of the log, once the process has exited or has answered ``request``.

    `Popen.communicate` would wait for the program's children too, and has no limit on the output.
    """
    output = bytearray()
    log = bytearray()
    timeout = Timeout(seconds)
    with selectors.DefaultSelector() as selector:
        # Each pipe has a function that serves it once, and returns whether it needs more.
        for stream, buffer in ((process.stdout, output), (process.stderr, log)):
            assert stream is not None
            selector.register(stream, selectors.EVENT_READ, partial(_read_some, stream.fileno(), buffer))
        if request:
            selector.register(request.pipe, selectors.EVENT_WRITE, request.write_some)

        while selector.get_map():
            wait = timeout.next_wait(at_most=_POLL_SECONDS)  # raises TimeoutError
            has_exited = process.poll() is not None
            ready = selector.select(0 if has_exited else wait)
            if has_exited and not ready:
                break
            for key, _ in ready:
                needs_more = key.data()
                if not needs_more:
                    selector.unregister(key.fileobj)
            del log[:-_MAX_LOG]
            if len(output) > MAX_OUTPUT:
                raise BadOutput(f"printed more than {MAX_OUTPUT >> 20} MiB")
            if request and b"\n" in output.lstrip():  # a whole line that is not blank
                return bytes(output), bytes(log)

    while process.poll() is None:  # it has closed its pipes, but still runs
        with suppress(subprocess.TimeoutExpired):
            process.wait(timeout.next_wait(at_most=_POLL_SECONDS))
    return bytes(output), bytes(log)


def _read_some(pipe: int, buffer: bytearray) -> bool:
    """Append what is ready to ``buffer``, and return whether the pipe is still open."""
    chunk = os.read(pipe, _READ_BYTES)
    buffer.extend(chunk)
    return bool(chunk)


def _last_lines(log: bytes) -> str:
    """Return the log for the end of a message, with each line indented."""
    lines = [line for line in log.decode(errors="replace").splitlines() if line.strip()]
    if len(lines) > _SHOWN_LINES:  # Go and Java name the error first, and Python last
        lines = [*lines[: _SHOWN_LINES // 2], "...", *lines[-_SHOWN_LINES // 2 :]]
    return "".join(f"\n  {shorten(one_line(line.expandtabs(4)), _SHOWN_CHARACTERS)}" for line in lines)
