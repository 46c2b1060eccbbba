"""Collects the jobs that ask for a queue or a gang and do not get it, so that each is reported once."""

import enum

from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics
from reference.parsing.document import Field


class Request(enum.Enum):
    """What a job can ask a scheduler for."""

    QUEUE = enum.auto()
    GANG = enum.auto()


class Unenforced:
    """The first cause for a job is kept. The readers come first, and know more than the general check."""

    def __init__(self) -> None:
        self._found: dict[tuple[Request, str], tuple[Field, str]] = {}

    def add(self, request: Request, pod: Pod, stated: Field, cause: str) -> None:
        """Record why the pod's job does not get what is ``stated``. An empty cause means that it does."""
        if cause:
            self._found.setdefault((request, _job_of(pod)), (stated, cause))

    def has(self, request: Request, pod: Pod) -> bool:
        """Return whether the pod's job is known not to get this."""
        return (request, _job_of(pod)) in self._found

    def report(self, diagnostics: Diagnostics) -> None:
        """Make one finding of all jobs with the same cause."""
        for (request, job), (stated, cause) in self._found.items():
            if request is Request.QUEUE:
                text = f"{job} names queue {stated.value}, but does not run in it: {cause}"
            else:
                text = f"{job} asks for a gang, but its pods are bound one by one: {cause}"
            diagnostics.finding(stated, text, f"{request} {cause}")


def _job_of(pod: Pod) -> str:
    kind, name = pod.job
    return f"{kind} {pod.namespace}/{name}"
