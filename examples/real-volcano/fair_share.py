"""Tests Volcano against the spec `volcano`."""

import itertools

from session import PROGRAM, Step, bindings, member, pod_group, queue, run_session, turns

from reference.cluster import Node, Resources
from reference.external.real import objects
from reference.external.real.program import require_defaults

_PREEMPTION = ("pop_preemptor", "choose_victim", "take_place", "commit_preemption", "discard_preemption")


def _numbered(noun: str, count: int) -> list[str]:
    return [f"{noun}{number + 1}" for number in range(count)]


def _by_name(names: list[str], values: int | list[int]) -> dict[str, int]:
    return dict.fromkeys(names, values) if isinstance(values, int) else dict(zip(names, values, strict=True))


class Driver:
    """A job is named ``QUEUE.NAMESPACE.JOB``. Of the preempt action, only the result is compared."""

    urgent = ("pop_job",)

    def __init__(
        self,
        queues: int,
        namespaces: int,
        jobs: int,
        size: int | list[int],
        minimum: int,
        capacity: int,
        queue_weight: int | list[int],
        namespace_weight: int | list[int],
        quota_changes: int,
        bind_failures: int = 0,
        preempt: bool = True,
        program: str = PROGRAM,
        **others: object,
    ) -> None:
        require_defaults(others, layout="grid", memory_capacity=0, drains=0, scale_ups=0, slow_ends=0)
        self.inputs = ["open_session", "submit", "finish", *(["change_quota"] if quota_changes else [])]
        self.unobserved = _PREEMPTION if preempt else ()
        self._program = program
        self._actions = ["allocate", "preempt"] if preempt else ["allocate"]
        self._minimum = minimum
        self._failures_left = bind_failures
        self._failing_bind = 0
        # In v1.14 a queue is overused only if it also has its share of pods. In v1.7 a node that has all its pods is
        # no candidate for preemption.
        self._node = objects.node(Node("node", Resources(vcore=1000 * capacity, pods=capacity + preempt)))
        self._queues = _by_name(_numbered("queue", queues), queue_weight)
        weights = _by_name(_numbered("namespace", namespaces), namespace_weight)
        self._quotas = {(namespace, "quota1"): weight for namespace, weight in weights.items()}
        places = itertools.product(self._queues, weights, _numbered("job", jobs))
        self._sizes = _by_name([".".join(place) for place in places], size)
        self._groups: dict[str, objects.Object] = {}
        self._bound: set[str] = set()

    def events(self) -> list[tuple[str, int]]:
        """Offer to fail one of the bindings of the next session."""
        may_fail = self._failures_left and not self._failing_bind
        return [("fail_bind", number + 1) for number in range(2 * self._minimum)] if may_fail else []

    def perform(self, action: str, *arguments: str | int) -> list[tuple[str, ...]] | None:
        """Each input and event is a method."""
        return getattr(self, action)(*arguments)

    def submit(self, queue: str, namespace: str, number: str) -> None:
        job = f"{queue}.{namespace}.{number}"
        self._groups[job] = pod_group(job, queue, min(self._minimum, self._sizes[job]), namespace)

    def finish(self, *place: str) -> None:
        del self._groups[".".join(place)]

    def change_quota(self, namespace: str, quota: str, weight: int) -> None:
        self._quotas[namespace, quota] = weight

    def fail_bind(self, number: int) -> None:
        self._failing_bind = number

    def open_session(self) -> list[tuple[str, ...]]:
        steps = self._run_session()
        self._failing_bind = 0
        self._bound |= bindings(steps).keys()
        self._complete_preemptions(steps)
        reports: list[tuple[str, ...]] = []
        discarded = set()
        for turn in turns(steps):
            place = turn.job.split(".")
            allocations = [("allocate", *place) for step in turn.steps if step.kind == "allocate"]
            # Volcano comes back to a ready job for each untried task. The spec leaves out these turns without effect.
            if allocations or turn.job not in discarded:
                reports += [("pop_job", *place), *allocations, (turn.end, *place)]
            if turn.end == "discard":
                discarded.add(turn.job)
            self._failures_left -= turn.end == "commit_fails"
        return [*reports, ("close_session",)]

    def observed(self) -> dict[str, int]:
        """Return the number of bound pods of each job."""
        return {f"bound[{job.replace('.', ', ')}]": len(self._bound & self._pods_of(job)) for job in self._groups}

    def _pods_of(self, job: str) -> set[str]:
        return {f"{job}-{index}" for index in range(self._sizes[job])}

    def _run_session(self) -> list[Step]:
        quotas = [
            {"metadata": objects.metadata(name, namespace), "spec": {"hard": {"volcano.sh/namespace.weight": weight}}}
            for (namespace, name), weight in self._quotas.items()
        ]
        pods = [
            member(objects.pod(name, Resources(vcore=1000), node="node" if name in self._bound else ""), group)
            for job, group in self._groups.items()
            for name in sorted(self._pods_of(job))
        ]
        return run_session(
            self._program,
            self._actions,
            ["gang", "drf", "predicates", "proportion"],
            nodes=[self._node],
            queues=[queue(name, weight=weight) for name, weight in self._queues.items()],
            quotas=quotas,
            groups=list(self._groups.values()),
            pods=pods,
            failBind=self._failing_bind,
        )

    def _complete_preemptions(self, steps: list[Step]) -> None:
        """As in the spec, victims leave at once, and the tasks that wait for their room are bound."""
        last_steps = {step.pod: step.kind for step in steps if step.kind != "try"}
        self._bound -= {pod for pod, kind in last_steps.items() if kind == "evict"}
        self._bound |= {pod for pod, kind in last_steps.items() if kind == "pipeline"}
