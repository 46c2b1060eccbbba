"""The commands that apply a change to a running cluster."""

import enum
import hashlib
import shlex
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import Any, Final

from gangproof.analysis.editing.shell import KubectlLine
from gangproof.analysis.editing.text import as_json, as_yaml
from reference.manifests.core.objects import Object

FILE: Final = "\0"
"""In a word of a command, the path of the step's attachment. No real argument can contain this character."""
INTO: Final = "\0>"
"""The word that redirects a command's output."""


class ApplyPhase(enum.IntEnum):
    """The order of the steps of a fix.

    The scheduler's new rules are in force before any room is added, or gangs would take it under the old ones. All
    workloads stop before any starts again, so that none overtakes another.
    """

    CREATE = enum.auto()
    CONFIGURE = enum.auto()
    RESTART = enum.auto()
    PATCH = enum.auto()
    RELOAD = enum.auto()
    GROW = enum.auto()
    ADMIT = enum.auto()
    """A quota that admits work whether or not it has nodes."""
    STOP = enum.auto()
    WAIT = enum.auto()
    START = enum.auto()


@dataclass(frozen=True, slots=True)
class Attachment:
    """A file that a command reads. Its suffix is not that of an input, as the fixes may be inside the input."""

    suffix: str
    content: str
    about: str = ""
    """Tells apart the files of different objects that have the same content."""


@dataclass(frozen=True, slots=True)
class ApplyStep:
    """A command, or without ``words`` something to do by hand."""

    phase: ApplyPhase
    words: tuple[str, ...] = ()
    attachment: Attachment | None = None
    by_hand: str = ""

    def in_context(self, context: str) -> ApplyStep:
        """Return the step for this context of kubectl."""
        if self.words[:1] != ("kubectl",):
            return self
        end = self.words.index(INTO) if INTO in self.words else len(self.words)
        return replace(self, words=(*self.words[:end], *KubectlLine(context).options, *self.words[end:]))

    def command(self, file: str) -> str:
        """Return the shell command, given the path of the attachment."""
        return " ".join(">" if word == INTO else shlex.quote(word.replace(FILE, file)) for word in self.words)


def kubectl(phase: ApplyPhase, *words: str, attachment: Attachment | None = None) -> ApplyStep:
    """Return a step that runs kubectl."""
    return ApplyStep(phase, ("kubectl", *words), attachment)


def create(phase: ApplyPhase, manifest: dict[str, Any]) -> ApplyStep:
    """Return the step that creates an object."""
    return kubectl(phase, "create", "-f", FILE, attachment=Attachment(".manifest", as_yaml(manifest)))


def merge(phase: ApplyPhase, obj: Object, patch: dict[str, Any]) -> ApplyStep:
    """Return the step that applies a short merge patch."""
    return kubectl(phase, "patch", *target(obj), "--type=merge", f"--patch={as_json(patch)}")


def restart(deployment: str, namespace: str) -> tuple[ApplyStep, ...]:
    """Return the steps that make a program read its configuration."""
    words = (f"deployment/{deployment}", f"--namespace={namespace}")
    return tuple(kubectl(ApplyPhase.RESTART, "rollout", verb, *words) for verb in ("restart", "status"))


def retries(objects: Iterable[Object], about: str) -> list[ApplyStep]:
    """Return the steps that make controllers look at their objects again. ``about`` makes the annotation new."""
    mark = f"gangproof-retry={hashlib.sha256(about.encode()).hexdigest()[:8]}"
    steps = [kubectl(ApplyPhase.RELOAD, "annotate", *target(each), "--overwrite", mark) for each in objects]
    # The change must have reached the controller's cache, and its reaction takes a moment too.
    return (
        [ApplyStep(ApplyPhase.RELOAD, ("sleep", "2")), *steps, ApplyStep(ApplyPhase.RELOAD, ("sleep", "3"))]
        if steps
        else []
    )


def target(obj: Object) -> tuple[str, ...]:
    """Return the arguments that name an object for kubectl."""
    namespace = [f"--namespace={obj.namespace}"] if obj.display_name != obj.name else []
    kind = f"{obj.kind.lower()}.{obj.group}" if obj.group else obj.kind.lower()
    return (f"{kind}/{obj.name}", *namespace)


def operations(old: Any, new: Any, pointer: str = "") -> Iterator[dict[str, object]]:
    """Yield a JSON patch (RFC 6902). It touches only what differs, because a snapshot leaves fields out."""
    if old is new:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key in {**old, **new}:
            below = f"{pointer}/{key.replace('~', '~0').replace('/', '~1')}"
            if key not in new:
                yield {"op": "remove", "path": below}
            else:
                yield from operations(old.get(key), new[key], below)
    elif isinstance(old, list) and isinstance(new, list) and 0 < len(old) <= len(new) and isinstance(old[0], dict):
        for i, each in enumerate(new):
            if i < len(old):
                below = f"{pointer}/{i}"  # an add at an index would insert
                yield from (
                    {**o, "op": "replace"} if o["path"] == below else o for o in operations(old[i], each, below)
                )
            else:
                yield {"op": "add", "path": f"{pointer}/-", "value": each}
    elif old != new:
        yield {"op": "add", "path": pointer, "value": new}
