"""Builders of Jobs and Deployments with requests and priorities, and the outlooks that gangproof gives them."""

from gangproof import explain_pending
from tests.helpers.gangproof.review_objects import obj

CLASSES = [
    obj("scheduling.k8s.io/v1", "PriorityClass", name, value=n) for name, n in (("hi", 9), ("mid", 5), ("lo", 1))
]


def spec(cpu=1, priority="", name="c", **more):
    """The spec of a pod with one container. ``priority`` names a class, such as one of `CLASSES`."""
    containers = [{"name": name, "resources": {"requests": {"cpu": str(cpu)}}}]
    return {"containers": containers, **({"priorityClassName": priority} if priority else {}), **more}


def job(name, pods, cpu=1, priority="", metadata=None, pod=None, **more):
    """A Job with ``cpu`` for each of its ``pods``. ``pod`` has further fields of their spec."""
    template = {"metadata": metadata or {}, "spec": spec(cpu, priority, restartPolicy="Never", **(pod or {}))}
    return obj("batch/v1", "Job", name, spec={"parallelism": pods, "completions": pods, "template": template, **more})


def service(name, cpu, priority):
    """A Deployment of one pod, which never ends."""
    labels = {"app": name}
    template = {"metadata": {"labels": labels}, "spec": spec(cpu, priority)}
    return obj("apps/v1", "Deployment", name, spec={"selector": {"matchLabels": labels}, "template": template})


def queued(owner):
    """Give ``owner`` to Kueue's queue ``a``."""
    owner["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": "a"}
    return owner


def outlooks(path):
    """The outlook of each pending gang in the manifests at ``path``."""
    return {each.gang.removeprefix("default/"): each.outlook.value for each in explain_pending(path).pending}
