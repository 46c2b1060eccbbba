"""Plays a situation to its end and records what happened. Nothing here depends on gangproof's answers."""

import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from random import Random

from bench.live.client import Object, collection
from bench.live.cluster import LiveCluster
from bench.live.kubelet import SUBMITTER
from bench.live.quiet import QuietClock
from bench.live.situation import Situation, Work

PERSISTENT = 4
"""A state must last this many seconds to count, since pods are bound and deleted one at a time."""
TIMER_MARGIN = 2
TIMEOUT_ROUNDS = 4
LONGEST_BACKOFF = 45
LONGEST_UNREST = 45
LONGEST_RUN = 300


class UnusableError(Exception):
    """The run cannot test an answer."""


class Run:
    """One order of events. Batch work finishes in a random order, each workload once its minimum runs."""

    def __init__(self, cluster: LiveCluster, situation: Situation, rng: Random) -> None:
        self.cluster, self.situation, self._rng = cluster, situation, rng
        self._kubelet, self._begin = cluster.kubelet, time.monotonic()
        self._works: dict[str, Work] = {}
        self._since: dict[tuple[str, str], float] = {}
        self._submitted: dict[str, float] = {}
        self._ages: dict[str, float] = {}
        """By workload, its age when a paused YuniKorn first saw it. The core takes that off the timeout."""
        self._counts: dict[str, tuple[int, int, int]] = {}
        self._stage = "before"
        self._clock = QuietClock()
        self._searched = 0.0
        self._has_expired = False
        self._is_early = False
        self._stuck: list[str] | None = None
        self.started: dict[str, str] = {}
        """By workload, the stage in which it started: before the snapshot, now, after work, or after a timeout."""
        self.seen: dict[str, set[str]] = {"below_minimum": set(), "over_quota": set(), "timed_out": set()}
        self.is_restless = False
        self.log: list[str] = []

    def submit(self) -> None:
        """Submit the waves, and wait for the state that the snapshot is to show."""
        waves = sorted({work.wave for work in self.situation.works})
        for wave in waves:
            if wave == waves[-1] and self.situation.is_paused:
                self.cluster.pause(paused=True)
            for work in self.situation.works:
                if work.wave == wave:
                    self.submit_one(work)
            self._rest(self.cluster.quiet, lambda: not self.waiting())
        if self.situation.snapshot_after_timeout and self.cluster.timers():
            self._wait_for_timeout()
        if not self.situation.is_paused and not self.situation.timeout:
            self._rest(self.cluster.patience(self.situation), lambda: not self.waiting())

    def snapshot(self) -> Object:
        """Take a snapshot during which no pod changes."""
        for _ in range(10):
            changed = self._kubelet.changed
            self._observe()
            snapshot = self.cluster.snapshot()
            if changed == self._kubelet.changed:
                break
            self._rest(1)
        else:
            raise UnusableError("the pods never stopped changing")
        for work in self.waiting():
            work.is_scored &= not has_failed(work, snapshot["items"])
        self._stage = "now"
        self._note("snapshot")
        if self.situation.is_paused:
            self.cluster.pause(paused=False)
            last, now = max(work.wave for work in self.situation.works), time.monotonic()
            self._ages = {name: now - at for name, at in self._submitted.items() if self._works[name].wave == last}
        return snapshot

    def require_waiting(self) -> None:
        if not any(work.is_scored for work in self.waiting()):
            raise UnusableError("no gang waits")

    def forget(self, work: Work) -> None:
        """Expect nothing more of a workload that has been stopped."""
        work.is_scored = False
        del self._works[work.name]

    def settle(self, *, is_thorough: bool = False) -> None:
        """Let the system react to a change from outside. With `is_thorough`, wait even if every gang has started."""
        self._kubelet.changed = time.monotonic()
        self._rest(self.cluster.patience(self.situation), lambda: not is_thorough and not self.waiting())

    def adopt_changes(self) -> None:
        """Follow a fix, which may have changed limits and minimums or deleted workloads."""
        items = self.cluster.snapshot()["items"]
        self.situation.limits.clear()
        for name, work in list(self._works.items()):
            if any(name in (obj["metadata"]["name"], obj["metadata"].get("labels", {}).get("app")) for obj in items):
                work.minimum = self.cluster.minimum(work, items)
            else:
                self.forget(work)
        self._searched = time.monotonic() - self._begin
        self.settle()
        self._since.clear()
        for names in self.seen.values():
            names.clear()

    def play(self) -> None:
        """Finish work and wait for timeouts until nothing more starts."""
        if self.situation.is_paused:
            self.settle()
        rounds = 0
        while self.waiting():
            if time.monotonic() - self._begin > LONGEST_RUN + self._searched:
                raise UnusableError("the cluster did not come to rest")
            if ready := self._can_finish():
                name = self._rng.choice(ready)
                self._stage = "work" if self._stage == "now" else self._stage
                self._note(f"{name} finishes")
                self._kubelet.finish(name)
                self._rest(self.cluster.quiet, lambda: not self.waiting())
                continue
            self._rest(self._final_patience(), lambda: bool(self._can_finish()) or not self.waiting())
            if self._can_finish():
                self._rest(self.cluster.quiet, lambda: not self.waiting())
                continue
            if self._is_backing_off():
                if time.monotonic() - self._kubelet.changed > LONGEST_BACKOFF:
                    raise UnusableError("a Job's back-off is too long to wait for")
                continue
            self._note_stuck()
            if not (self.situation.timeout and self.cluster.timers() and rounds < TIMEOUT_ROUNDS):
                break
            rounds += 1
            self._wait_for_timeout()
        self._rest(PERSISTENT + 1, lambda: all(kind == "timed_out" for kind, _ in self._since))
        if self._is_early:
            raise UnusableError("a timeout fired before the cluster had come to rest")

    def deadlock(self) -> list[str]:
        """Return the gangs that were left partly placed, if there are several and each starts without the others."""
        stuck = [self._works[name] for name in self._stuck or ()]
        if len(stuck) < 2:
            return []
        outcome = dict(self.started), {key: set(names) for key, names in self.seen.items()}
        for work in [
            work for work in self._works.values() if work in stuck or self.started.get(work.name) in (None, "timeout")
        ]:
            self._delete(work)
        alone = []
        for work in stuck:
            self.submit_one(copy := replace(work, name=f"{work.name}-alone"))
            self._rest(self.cluster.patience(self.situation), lambda: not self.waiting())
            alone.append(copy.name in self.started)
            self._delete(copy)
        self.started, self.seen = outcome
        return [work.name for work in stuck] if all(alone) else []

    def submit_one(self, work: Work) -> None:
        self._note(f"{work.name} is submitted")
        self._works[work.name], self._submitted[work.name] = work, time.monotonic()
        self.cluster.submit(work)
        self._kubelet.changed = time.monotonic()

    def _delete(self, work: Work) -> None:
        self._note(f"{work.name} is deleted")
        self.cluster.delete(self.cluster.manifests(self._works.pop(work.name)))
        self._kubelet.changed = time.monotonic()
        self._rest(self.cluster.quiet, lambda: all(pod.work != work.name for pod in self._kubelet.pods.copy().values()))

    def waiting(self) -> list[Work]:
        return [work for work in self._works.values() if work.name not in self.started]

    def _can_finish(self) -> list[str]:
        return [
            name
            for name, work in self._works.items()
            if not work.is_service and name not in self._kubelet.finishing and self._count(name)[0] >= work.minimum
        ]

    def _count(self, name: str) -> tuple[int, int, int]:
        """Return the numbers of running pods, bound placeholders and pending pods."""
        return self._counts.get(name, (0, 0, 0))

    def _short_of_pods(self) -> set[str]:
        return {
            name
            for name, work in self._works.items()
            if name not in self._kubelet.finishing and self._count(name)[0] + self._count(name)[2] < work.minimum
        }

    def _is_backing_off(self) -> bool:
        """Return whether the Job controller is waiting to replace failed pods."""
        short, jobs = self._short_of_pods(), self.cluster.client.list(collection("batch/v1", "Job"))
        return not self.situation.has_resource_quota and any(
            job["spec"]["template"]["metadata"]["labels"].get("app") in short
            and job["status"].get("failed")
            and all(each["status"] != "True" for each in job["status"].get("conditions", ()))
            for job in jobs
        )

    def _final_patience(self) -> float:
        """A controller backs off after a pod has failed or a ResourceQuota has refused one."""
        patience = self.cluster.patience(self.situation)
        if self._short_of_pods() and self.situation.has_resource_quota:
            return max(patience, min(LONGEST_BACKOFF, time.monotonic() - self._begin))
        return LONGEST_BACKOFF if self._is_backing_off() else patience

    def _wait_for_timeout(self) -> None:
        self._has_expired = False
        self._kubelet.changed = time.monotonic()
        self._rest(self.situation.timeout, lambda: self._has_expired)
        time.sleep(TIMER_MARGIN)
        self._kubelet.changed = time.monotonic()
        self._rest(self.cluster.patience(self.situation))

    def _rest(self, quiet: float, is_done: Callable[[], bool] = lambda: False) -> None:
        """Wait until no pod has changed for `quiet` seconds."""
        deadline = time.monotonic() + quiet + LONGEST_UNREST
        while True:
            self._observe()
            if is_done() or self._clock.since(self._kubelet.changed) > quiet:
                break
            if self._kubelet.changed > deadline:
                self.is_restless = True
                break
            time.sleep(0.2)
        self.cluster.plane.check_running()
        if not self._kubelet.thread.is_alive():
            raise RuntimeError("the stand-in kubelet has stopped")

    def _observe(self) -> None:
        pods = [pod for pod in self._kubelet.pods.copy().values() if pod.is_active]
        members = [pod for pod in pods if not pod.is_placeholder and pod.role != SUBMITTER]
        running = Counter(pod.work for pod in members if pod.phase == "Running")
        reserved = Counter(pod.work for pod in pods if pod.is_bound and pod.is_placeholder)
        pending = Counter(pod.work for pod in members if pod.phase == "Pending")
        states = {("timed_out", name) for name in self.cluster.timers()} if self.situation.timeout else set()
        for name, work in self._works.items():
            counts = running[name], reserved[name], pending[name]
            if counts != self._count(name):
                self._counts[name] = counts
                self._note(f"{name}: {counts[0]} running, {counts[1]} placeholders, {counts[2]} pending")
            if running[name] >= work.minimum:
                self.started.setdefault(name, self._stage)
            elif running[name] and name not in self._kubelet.finishing:
                states.add(("below_minimum", name))
        for limit in self.situation.limits:
            works = {w.name for w in self._works.values() if w.queue in limit.queues and limit.user in ("", w.user)}
            if sum(pod.gpus for pod in pods if pod.is_bound and pod.work in works) > limit.gpus:
                states.add(("over_quota", limit.name))
        now = time.monotonic()
        for kind, name in states - self._since.keys():
            self._since[kind, name] = now - (self._ages.pop(name, 0) if kind == "timed_out" else 0)
        self._since = {state: self._since[state] for state in states}
        is_at_rest = self._clock.since(self._kubelet.changed) > 1.5
        for (kind, name), since in self._since.items():
            if kind == "timed_out":
                if now - since < self.situation.timeout - TIMER_MARGIN:
                    continue
                self._expire(name, is_at_rest=is_at_rest)
            elif now - since < PERSISTENT or not is_at_rest:
                continue
            if self._stage != "before":
                self.seen[kind].add(name)

    def _expire(self, name: str, *, is_at_rest: bool) -> None:
        self._has_expired = True
        if self._stage in ("now", "work"):
            self._note(f"the timeout of {name} is due")
            self._is_early = bool(self._can_finish()) or not is_at_rest or self._is_backing_off()
            self._note_stuck()
            self._stage = "timeout"

    def _note_stuck(self) -> None:
        if self._stuck is None:
            self._stuck = [w.name for w in self.waiting() if w.minimum > 1 and any(self._count(w.name)[:2])]

    def _note(self, text: str) -> None:
        self.log.append(f"{time.monotonic() - self._begin:.1f} {text}")


def has_failed(work: Work, items: list[Object]) -> bool:
    """Return whether a workload has failed for good, so that nothing of it waits."""
    if work.kind == "Pods":
        pods = (o for o in items if o["kind"] == "Pod" and o["metadata"]["name"].startswith(f"{work.name}-"))
        return all(pod["status"]["phase"] == "Failed" for pod in pods)
    statuses = [o.get("status", {}) for o in items if o["kind"] == work.kind and o["metadata"]["name"] == work.name]
    conditions = {each["type"] for status in statuses for each in status.get("conditions", ())}
    states = {status.get("jobDeploymentStatus") for status in statuses}
    return not {"Failed", "FailureTarget"}.isdisjoint(conditions | states)


def recording(run: Run, snapshot: Object, *, tests_deadlock: bool = True) -> Object:
    """Return what a finished run has shown, by the names that the system gives to its gangs."""
    situation = run.situation
    names = {work.name: run.cluster.gang_name(work, snapshot["items"]) for work in situation.works}
    stages = {names[w.name]: run.started.get(w.name, "never") for w in situation.works if w.is_scored}
    outcomes = {"now": "starts-now", "never": "never-starts"}
    seen = {kind: sorted(names.get(name, name) for name in found) for kind, found in run.seen.items()}
    return {
        "note": situation.theme + (", paused" if situation.is_paused else ""),
        "timeouts_waited": bool(seen["timed_out"]),
        "gangs": {gang: outcomes.get(stage, "starts-later") for gang, stage in stages.items() if stage != "before"},
        "after_timeout": [gang for gang, stage in stages.items() if stage == "timeout"],
        "restless": run.is_restless,
        "deadlock": [names[name] for name in run.deadlock()] if tests_deadlock else [],
        "workloads": {work.name: {"gang": names[work.name], "kind": work.kind} for work in situation.works},
        **seen,
        "log": run.log,
        "snapshot": snapshot,
    }
