"""Runs ``exec:COMMAND``: a cluster on its standard input, and a placement on its standard output."""

from __future__ import annotations

import os
import re
import selectors
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

import msgspec

from reference.cluster import Cluster, Placement
from reference.errors import InputError, one_line, shorten
from reference.external.results import BadOutput, from_json
from reference.manifests.native.write import to_native

MAX_OUTPUT: Final = 64 << 20
_SHOWN_LINES: Final = 8
_POLL_SECONDS: Final = 0.1
_NOT_STARTED: Final = (126, 127)
"""The exit statuses with which a shell, env or the dynamic linker says that it cannot run a program."""
_NOT_FOUND: Final = re.compile(r"(?i)no such file|no module named|cannot find|could not find|unable to access")


@dataclass(frozen=True, slots=True)
class Program:
    """A command that is started once for each cluster, without a shell."""

    arguments: tuple[str, ...]

    @classmethod
    def parse(cls, command: str) -> Program:
        """Split ``command`` as a POSIX shell does. Raises InputError if it names no executable file."""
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
        """Return the program's placement. Raises TimeoutError, BadOutput, and InputError if it cannot be started."""
        flags = [f"--{name}={str(v).lower() if isinstance(v, bool) else v}" for name, v in options.items()]
        # A file, not a pipe: writing to a program that has exited would raise SIGPIPE.
        with tempfile.TemporaryFile() as stdin:
            stdin.write(msgspec.json.encode(to_native(cluster)) + b"\n")
            stdin.seek(0)
            try:
                process = subprocess.Popen(
                    [*self.arguments, *flags],
                    stdin=stdin,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    start_new_session=True,
                )
            except OSError as error:
                raise InputError(f"cannot run {self.arguments[0]}: {error.strerror}", "") from None
        with process:
            try:
                output, log = _read(process, time.monotonic() + seconds)
            finally:
                with suppress(ProcessLookupError, PermissionError):
                    os.killpg(process.pid, signal.SIGKILL)  # also the children that it left behind
        if status := process.returncode:
            if status in _NOT_STARTED or self._lacks_file(log):
                cause = " ".join(_last_lines(log).split()) or f"it exited with status {status}"
                raise InputError(f"cannot run {shlex.join(self.arguments)}: {cause}", "")
            ending = f"exited with status {status}" if status > 0 else f"was killed by signal {-status}"
            raise BadOutput(ending + _last_lines(log))
        sys.stderr.write(log.decode(errors="replace"))
        return from_json(cluster, output)

    def _lacks_file(self, log: bytes) -> bool:
        """Return whether an interpreter says that the script in its arguments does not exist."""
        lines = list(filter(_NOT_FOUND.search, log.decode(errors="replace").splitlines()))
        absent = (each for each in self.arguments[1:] if each and not os.path.exists(each))  # noqa: PTH110 - never raises
        names = (re.escape(each.removeprefix("./")) for each in absent)
        return any(re.search(rf"(?<![\w.-]){name}(?![\w./-])", line) for name in names for line in lines)


def _read(process: subprocess.Popen[bytes], deadline: float) -> tuple[bytes, bytes]:
    """Return standard output and the end of standard error, when the process has exited."""
    output, log = bytearray(), bytearray()
    with selectors.DefaultSelector() as selector:
        for stream, buffer in ((process.stdout, output), (process.stderr, log)):
            assert stream is not None
            selector.register(stream, selectors.EVENT_READ, buffer)
        while selector.get_map():
            if time.monotonic() > deadline:
                raise TimeoutError
            has_exited = process.poll() is not None
            ready = selector.select(0 if has_exited else _POLL_SECONDS)
            if has_exited and not ready:
                break
            for key, _ in ready:
                if chunk := os.read(key.fd, 1 << 16):
                    key.data.extend(chunk)
                else:
                    selector.unregister(key.fileobj)
            del log[: -(1 << 20)]
            if len(output) > MAX_OUTPUT:
                raise BadOutput(f"printed more than {MAX_OUTPUT >> 20} MiB")
    try:
        process.wait(min(max(deadline - time.monotonic(), _POLL_SECONDS), 1e6))
    except subprocess.TimeoutExpired:
        raise TimeoutError from None
    return bytes(output), bytes(log)


def _last_lines(log: bytes) -> str:
    lines = [line for line in log.decode(errors="replace").splitlines() if line.strip()]
    if len(lines) > _SHOWN_LINES:  # Go and Java name the error first, and Python last
        lines = [*lines[: _SHOWN_LINES // 2], "...", *lines[-_SHOWN_LINES // 2 :]]
    return "".join(f"\n  {shorten(one_line(line.expandtabs(4)), 200)}" for line in lines)
