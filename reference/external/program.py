"""Runs ``exec:COMMAND``: a cluster on its standard input, and a placement on its standard output."""

from __future__ import annotations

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
_SHOWN_LINES: Final = 8
_POLL_SECONDS: Final = 0.1
_EXIT_SECONDS: Final = 1
_TIMES: Final = ("now_ms", "arrival_ms", "duration_ms", "start_ms")
_NOT_STARTED: Final = (126, 127)
"""The exit statuses with which a shell, env or the dynamic linker says that it cannot run a program."""
_NOT_FOUND: Final = re.compile(r"(?i)no such file|no module named|cannot find|could not find|unable to access")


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
            cause = "no such program"
            if os.path.exists(name):  # noqa: PTH110 - never raises
                cause = f"write ./{name} for a file in this folder" if os.sep not in name else "it is not executable"
            raise InputError(f"exec:{command}: cannot run {name}: {cause}", "")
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
                output, log = _read(process, seconds)
            finally:
                _kill(process, _children(process))
        self.check_status(process.returncode, log)
        sys.stderr.write(log.decode(errors="replace"))
        return from_json(cluster, output)

    def start(self, options: Mapping[str, object], stdin: IO[bytes] | int) -> subprocess.Popen[bytes]:
        """Start the program in a session of its own, which ends with this process. Raises InputError."""
        flags = [f"--{name}={str(v).lower() if isinstance(v, bool) else v}" for name, v in options.items()]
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
        if status:
            if status in _NOT_STARTED or self._lacks_file(log):
                cause = " ".join(_last_lines(log).split()) or f"it exited with status {status}"
                raise InputError(f"cannot run {shlex.join(self.arguments)}: {cause}", "")
            ending = f"exited with status {status}" if status > 0 else f"was killed by signal {-status}"
            raise BadOutput(ending + _last_lines(log), status)

    def _lacks_file(self, log: bytes) -> bool:
        """Return whether an interpreter says that the script in its arguments does not exist."""
        lines = list(filter(_NOT_FOUND.search, log.decode(errors="replace").splitlines()))
        absent = (each for each in self.arguments[1:] if each and not os.path.exists(each))  # noqa: PTH110 - never raises
        names = (re.escape(each.removeprefix("./")) for each in absent)
        return any(re.search(rf"(?<![\w.-]){name}(?![\w./-])", line) for name in names for line in lines)


class _Wake(msgspec.Struct):
    wake_at_ms: int | None = None


class ProgramProcess:
    """A program that stays alive, and answers each line of its input with one line."""

    def __init__(self, program: Program, options: Mapping[str, object]) -> None:
        # The reading end stays open here too, so that writing to a program that has exited raises no SIGPIPE.
        self._program, (self._unused, self._input) = program, os.pipe()
        os.set_blocking(self._input, False)
        try:
            self._process = program.start(options, self._unused)
        except InputError:
            os.close(self._unused)
            os.close(self._input)
            raise

    def ask(self, message: object, seconds: float) -> bytes:
        """Send a line of JSON, and return the answer. Raises as ``Program.run`` does."""
        request = _Request(self._input, memoryview(msgspec.json.encode(message) + b"\n"))
        output, log = _read(self._process, seconds, request)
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
            wake = msgspec.json.decode(output.removeprefix(b"\xef\xbb\xbf"), type=_Wake).wake_at_ms
        except msgspec.ValidationError as error:
            raise BadOutput(f"printed a bad time: {error}") from None
        if wake is not None:
            context.wake_at(wake)
        return placement

    def close(self) -> None:
        """Close its input, and kill it unless it then exits."""
        children = _children(self._process)  # once it has exited, nothing leads to them
        os.close(self._input)
        os.close(self._unused)
        with self._process, suppress(TimeoutError, BadOutput):
            try:
                sys.stderr.write(_read(self._process, _EXIT_SECONDS)[1].decode(errors="replace"))
            finally:
                _kill(self._process, children)


@dataclass(slots=True)
class _Request:
    """The rest of a line, to be written to the file descriptor ``pipe``."""

    pipe: int
    rest: memoryview


def _children(process: subprocess.Popen[bytes]) -> list[psutil.Process]:
    return descendants(process.pid) if process.poll() is None else []


def _kill(process: subprocess.Popen[bytes], children: list[psutil.Process]) -> None:
    kill_program(process.pid, children)
    WATCHDOG.forget(process.pid)


def _read(process: subprocess.Popen[bytes], seconds: float, request: _Request | None = None) -> tuple[bytes, bytes]:
    """Return standard output and the end of standard error, when the process has exited or has answered ``request``."""
    output, log = bytearray(), bytearray()
    timeout = Timeout(seconds)
    with selectors.DefaultSelector() as selector:
        for stream, buffer in ((process.stdout, output), (process.stderr, log)):
            assert stream is not None
            selector.register(stream, selectors.EVENT_READ, buffer)
        if request:
            selector.register(request.pipe, selectors.EVENT_WRITE, request)
        while selector.get_map():
            wait = timeout.next_wait(at_most=_POLL_SECONDS)
            has_exited = process.poll() is not None
            ready = selector.select(0 if has_exited else wait)
            if has_exited and not ready:
                break
            for key, _ in ready:
                if not _transfer(key):
                    selector.unregister(key.fileobj)
            del log[: -(1 << 20)]
            if len(output) > MAX_OUTPUT:
                raise BadOutput(f"printed more than {MAX_OUTPUT >> 20} MiB")
            if request and b"\n" in output.lstrip():
                return bytes(output), bytes(log)
    while process.poll() is None:
        with suppress(subprocess.TimeoutExpired):
            process.wait(timeout.next_wait(at_most=_POLL_SECONDS))
    return bytes(output), bytes(log)


def _transfer(key: selectors.SelectorKey) -> bool:
    """Read or write what is ready, and return whether more may follow."""
    if isinstance(request := key.data, _Request):
        request.rest = request.rest[os.write(key.fd, request.rest) :]
        return bool(request.rest)
    key.data.extend(chunk := os.read(key.fd, 1 << 16))
    return bool(chunk)


def _last_lines(log: bytes) -> str:
    lines = [line for line in log.decode(errors="replace").splitlines() if line.strip()]
    if len(lines) > _SHOWN_LINES:  # Go and Java name the error first, and Python last
        lines = [*lines[: _SHOWN_LINES // 2], "...", *lines[-_SHOWN_LINES // 2 :]]
    return "".join(f"\n  {shorten(one_line(line.expandtabs(4)), 200)}" for line in lines)
