"""Runs the read-only kubectl commands of a snapshot: ``config current-context``, ``api-resources`` and ``get``."""

import contextlib
import os
import re
import subprocess
import sys
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, Final

from reference.errors import InputError, shorten
from reference.parsing.json_stream import json_documents
from reference.parsing.progress import Progress

_RESOURCE: Final = re.compile(
    r"^(?P<plural>[a-z0-9][a-z0-9-]*) +(?:\S+ +)?(?:(?P<group>\S+)/)?(?P<version>\S+) +(?:true|false) +(?P<kind>\w+)\s",
    re.MULTILINE,
)
_POLL_SECONDS: Final = 0.5
_STATUS_REASON: Final = re.compile(r"Error from server \((\w+)\)")


class KubectlError(InputError):
    """kubectl failed."""

    @property
    def reason(self) -> str:
        """The API server's StatusReason, such as Forbidden. Unlike the message, it names no user or host."""
        found = _STATUS_REASON.search(self.found)
        return found[1] if found else "Failed"


@dataclass(frozen=True, slots=True)
class Kubectl:
    """kubectl for one context. ``timeout`` is in seconds, for each call."""

    context: str | None
    kubeconfig: Path | str | None
    timeout: float

    def current_context(self) -> str:
        """Return the name of the current context. There is none inside a pod."""
        done = self._run("config", "current-context")
        name = done.stdout.decode(errors="replace").strip()
        return name if done.returncode == 0 and name.isprintable() else ""

    def resources(self) -> tuple[dict[tuple[str, str], str], set[str]]:
        """Return the name of each listable resource by API group and kind, and the groups whose discovery failed."""
        done = self._run("api-resources", "--verbs=list", "--no-headers")
        found = {
            (row["group"] or "", row["kind"]): ".".join(filter(None, row.group("plural", "group")))
            for row in _RESOURCE.finditer(done.stdout.decode(errors="replace"))
        }
        # One broken aggregated API, often metrics-server, makes kubectl fail after it has printed all the others.
        if not found:
            raise _failure(done)
        broken = re.findall(r"([a-z0-9.-]+)/v\d\w*:", done.stderr.decode(errors="replace")) if done.returncode else ()
        return found, set(broken)

    def objects(self, resource: str, progress: Progress, namespace: str | None = None) -> list[dict[str, Any]]:
        """Return the objects of a resource in one namespace, or in all of them."""
        scope = "--all-namespaces" if namespace is None else f"--namespace={namespace}"
        done = self._run("get", resource, scope, "--output=json")
        if done.returncode or not done.stdout.strip():
            raise _failure(done)
        roots = json_documents(done.stdout, f"kubectl get {resource}", progress)
        return [item.mapping() for root in roots for item in root.list_of("items")]

    def _run(self, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        options = {"context": self.context, "kubeconfig": self.kubeconfig}
        command = ["kubectl", *arguments, *(f"--{name}={value}" for name, value in options.items() if value)]
        try:
            process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        except FileNotFoundError:
            raise KubectlError("kubectl is not on the PATH", "") from None
        except OSError as error:
            raise KubectlError(f"cannot run kubectl: {error.strerror}", "") from None
        output, errors = _Pipe(process.stdout), _Pipe(process.stderr)
        deadline, has_prompted = time.monotonic() + self.timeout, False
        try:
            while not _has_ended(process, output, min(_POLL_SECONDS, deadline - time.monotonic())):
                # A credential plugin asks for a sign-in on standard error, and kubectl itself on standard output.
                has_prompted |= errors.relay() | (output.is_prompt() and output.relay())
                if time.monotonic() >= deadline:
                    advice = "respond to its message above, or raise --timeout" if has_prompted else "raise --timeout"
                    raise KubectlError(f"kubectl {arguments[0]} took more than {self.timeout:g} s; {advice}", "")
        finally:
            process.kill()
            process.wait()
        errors.join(_POLL_SECONDS)  # a browser that a plugin has opened keeps the pipe open
        return subprocess.CompletedProcess(command, process.returncode, output.content(), errors.content())


class _Pipe(threading.Thread):
    """Reads the output of a process as it arrives."""

    def __init__(self, stream: IO[bytes] | None) -> None:
        super().__init__(daemon=True)
        assert stream is not None
        self._stream, self._chunks, self._relayed = stream, list[bytes](), 0
        self.start()

    def run(self) -> None:
        with self._stream:
            while chunk := os.read(self._stream.fileno(), 2**20):
                self._chunks.append(chunk)

    def is_prompt(self) -> bool:
        """Return whether all output so far is kubectl's request for a user name and a password."""
        return all(chunk.lstrip().startswith(b"Please enter") for chunk in self._chunks)

    def relay(self) -> bool:
        """Copy new output to standard error. Return whether there was any."""
        new = self._chunks[self._relayed :]
        self._relayed += len(new)
        sys.stderr.write(b"".join(new).decode(errors="replace"))
        sys.stderr.flush()
        return bool(new)

    def content(self) -> bytes:
        """Return all output so far."""
        return b"".join(self._chunks)


def _has_ended(process: subprocess.Popen[bytes], output: _Pipe, seconds: float) -> bool:
    output.join(max(seconds, 0))
    with contextlib.suppress(subprocess.TimeoutExpired):
        return not output.is_alive() and process.wait(max(seconds, 0)) is not None
    return False


def _failure(done: subprocess.CompletedProcess[bytes]) -> KubectlError:
    lines = done.stderr.decode(errors="replace").strip().splitlines() or [f"no output, exit status {done.returncode}"]
    return KubectlError(f"kubectl: {shorten(lines[-1].removeprefix('error: '), 400)}", "")
