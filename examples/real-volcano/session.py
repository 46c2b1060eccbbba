"""Runs one real session, and writes Volcano's own objects for it."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from reference.external.real.objects import Object, metadata
from reference.external.real.program import ask

PROGRAM = str(Path(__file__).with_name("scheduler"))


class Step(NamedTuple):
    """What an action did to a pod. observer.go lists the kinds."""

    action: str
    kind: str
    pod: str
    node: str


@dataclass
class Turn:
    """One statement of the allocate action. ``end`` is its last action in the specs."""

    job: str
    steps: list[Step] = field(default_factory=list)
    end: str = "discard"


def run_session(program: str, actions: list[str], plugins: Iterable[str | Object], **objects: object) -> list[Step]:
    """Return the steps of a session. main.go lists the kinds of ``objects``."""
    options = [{"name": plugin} if isinstance(plugin, str) else plugin for plugin in plugins]
    return [Step(**step) for step in ask(program, actions=actions, plugins=options, **objects) or ()]


def turns(steps: list[Step]) -> Iterator[Turn]:
    """Group the steps of the allocate action. Each pod must be named ``JOB-...``."""
    turn = None
    for step in steps:
        if step.action != "allocate":
            continue
        job = step.pod.partition("-")[0]
        if turn and step.kind == "try" and (turn.job != job or turn.end != "discard"):
            yield turn
            turn = None
        turn = turn or Turn(job)
        turn.steps.append(step)
        if step.kind == "fail_bind":
            turn.end = "commit_fails"
        elif step.kind == "bind" and turn.end == "discard":
            turn.end = "commit"
    if turn:
        yield turn


def bindings(steps: list[Step]) -> dict[str, str]:
    """Return the node of each pod that was bound."""
    return {step.pod: step.node for step in steps if step.kind == "bind"}


def queue(name: str, **spec: object) -> Object:
    """Return an open Queue."""
    return {"metadata": {"name": name}, "spec": {"weight": 1, **spec}, "status": {"state": "Open"}}


def pod_group(name: str, queue: str, minimum: int, namespace: str = "default", priority: int = 0) -> Object:
    """Return a PodGroup that is enqueued already. A ``priority`` needs its `priority_class`."""
    spec = {"queue": queue, "minMember": minimum, "priorityClassName": f"priority{priority}"}
    return {"metadata": metadata(name, namespace), "spec": spec, "status": {"phase": "Inqueue"}}


def priority_class(priority: int) -> Object:
    """Return the PriorityClass with this value."""
    return {"metadata": {"name": f"priority{priority}"}, "value": priority}


def member(pod: Object, group: Object, role: str = "") -> Object:
    """Return the pod as one of a PodGroup."""
    annotations = {"scheduling.k8s.io/group-name": group["metadata"]["name"], "volcano.sh/preemptable": "true"}
    if role:
        annotations["volcano.sh/task-spec"] = role
    own = {"namespace": group["metadata"]["namespace"], "annotations": annotations}
    return pod | {"metadata": pod["metadata"] | own}
