"""Runs the two read-only kubectl commands that a snapshot needs: ``api-resources`` and ``get``."""

from __future__ import annotations

import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from reference.errors import InputError, shorten
from reference.parsing.json_stream import json_documents
from reference.parsing.progress import Progress

_RESOURCE: Final = re.compile(
    r"^(?P<plural>[a-z0-9][a-z0-9-]*) +(?:\S+ +)?(?:(?P<group>\S+)/)?(?P<version>\S+) +(?:true|false) +(?P<kind>\w+)\s",
    re.MULTILINE,
)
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
            return subprocess.run(command, capture_output=True, timeout=self.timeout, check=False)
        except FileNotFoundError:
            raise KubectlError("kubectl is not on the PATH", "") from None
        except OSError as error:
            raise KubectlError(f"cannot run kubectl: {error.strerror}", "") from None
        except subprocess.TimeoutExpired:
            raise KubectlError(
                f"kubectl {arguments[0]} took more than {self.timeout:g} s; raise --timeout", ""
            ) from None


def _failure(done: subprocess.CompletedProcess[bytes]) -> KubectlError:
    lines = done.stderr.decode(errors="replace").strip().splitlines() or [f"no output, exit status {done.returncode}"]
    return KubectlError(f"kubectl: {shorten(lines[-1].removeprefix('error: '), 400)}", "")
