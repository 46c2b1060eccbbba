"""Simulates the transition model: the clock chooses one order of its events. Any policy can be run this way."""

from collections import Counter
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, Node, Reason, ReasonCode, RunningPod
from reference.cluster.features import Feature
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, Scheduler, State, Timer
from reference.dynamics.pod_loss import PAST_DEADLINE
from reference.dynamics.recreated import original_name
from reference.dynamics.scheduler import TimerKind
from reference.dynamics.stages import after_success
from reference.dynamics.workloads import group_name
from reference.framework import Policy
from reference.framework.seeded_ties import SeededTies
from reference.framework.serial_numbers import serial_numbers
from reference.simulation.clock import MS_PER_SECOND
from reference.simulation.model import SimulatedModel
from reference.simulation.needed_pods import as_job
from reference.simulation.scheduler import Bound, Change, Closed, Ending, Released
from reference.simulation.templates import Templates
from reference.simulation.workload import Job

Members = Mapping[str, tuple[str, Mapping[str, str]]]
"""For each job that the snapshot has already: its workload, and the task group of each bound pod."""


def without_work(cluster: Cluster, policy: Policy, options: Mapping[str, object]) -> Model:
    """Return the model of a cluster whose gangs are not submitted, and whose running pods stay."""
    running = tuple(replace(pod, lifetime=Lifetime.SERVICE, is_terminating=False) for pod in cluster.running)
    return Model(replace(cluster, applications=(), statuses=(), running=running), Scheduler(policy, options))


def _time_left(model: Model) -> dict[str, int]:
    """Return the milliseconds until each active deadline of the snapshot. Bound pods show when its clock started."""
    state, found = model.initial, {}
    times = (max(pod.started, pod.created) for pod in (*model.cluster.running, *model.cluster.foreign))
    now = model.cluster.taken_at or max(times, default=0)
    for name, seconds in model.active_deadlines(state).items():
        began = min(filter(None, (pod.created or pod.started for pod in state.pods_of(name))), default=now)
        found[name] = max(seconds * MS_PER_SECOND - max(now - began, 0) // 1000, 0)
    return found


class DynamicsScheduler:
    """An ``OnlineScheduler``. The workloads in ``ends`` are no jobs of the simulation, and end at the given times.

    ``stages`` says how long each stage of a workload lasts that a later one waits for.
    """

    def __init__(
        self,
        model: Model,
        members: Members | None = None,
        ends: Mapping[str, int] | None = None,
        stages: Mapping[str, int] | None = None,
        templates: Templates | None = None,
    ) -> None:
        policy = model.scheduler.policy
        self.name, self.knows = policy.name, policy.supported(model.scheduler.options) - {Feature.COMPOSITE}
        self._templates = templates or Templates(replace(model.cluster, applications=()))
        self._model = SimulatedModel(model, self._templates)
        self._state, self.cards = self._model.initial, self._model.cards
        self._jobs: dict[str, Job] = {}
        """The jobs that arrive, with their gangs as the scheduler sees them."""
        self._members, self._ends = dict(members or {}), dict(ends or {})
        self._stages, self._stage_ends, self._completed = dict(stages or {}), dict[str, int](), set[str]()
        self._workloads: dict[str, str] = {}
        """The workload of each job that the simulation has submitted."""
        self._open: dict[str, set[str]] = {}
        self._reported: dict[tuple[str, str, bool], tuple[str, int]] = {}
        """The job and the number of each pod, by its name, its node and whether it is a placeholder."""
        self._numbers, self._withdrawn = serial_numbers(1), set[str]()
        self._finished: set[int] = set()
        self._deadlines: dict[str, int] = {}
        self._limits = _time_left(model)
        """When each workload's active deadline passes."""
        self._expired: set[str] = set()
        self._cycles: Iterator[State] | None = None

    def _change(self, state: State) -> None:
        # The history would grow with every event. A scheduler reads only the counted timeouts of its gangs.
        steps = (step for step in state.steps if step.event is Event.TIMEOUT and step.count)
        kept = tuple(step for step in steps if step.gangs[0] in state.gangs)
        self._state, self._cycles = replace(state, steps=kept, evictions=()), None

    def follow_controller(self, job: Job) -> Job:
        """The copy of a workload starts when it has the pods that its work needs, as the original does."""
        if job.name in self._members:
            return job
        self._jobs[job.name] = job
        if not (template := self._templates.workload(job)):
            return replace(job, has_controller=True) if self._templates.is_volcano_job(job) else job
        state, name = self._model.submit(self._state, job)
        app = as_job(state, self._model.workloads[name])[0] or job.application
        given = {group.name: each for group, each in zip(job.application.task_groups, job.durations, strict=True)}
        if template.has_stages:
            self._stages[name] = max(job.durations)
        durations = tuple(self._stages.get(name, given[group.name]) for group in app.task_groups)
        return replace(job, application=replace(app, name=job.name), durations=durations, has_controller=True)

    def draw_ties(self, ties: SeededTies) -> None:
        self._model.scheduler.choices = ties

    def why_waiting(self, application: str) -> str:
        gangs, _ = self._state.members.get(self._workloads.get(application, ""), ([], []))
        causes = self._state.causes
        return next((str(causes[gang.name]) for gang in gangs if gang.name in causes), "")

    def add_node(self, node: Node, now: int) -> None:
        if all(each.name != node.name for each in self._state.base.nodes):
            self._change(self._model.join(self._state, node))

    def remove_node(self, node: str, now: int) -> None:
        self._change(self._model.leave(self._state, node))

    def submit(self, application: Application, now: int) -> None:
        name = application.name
        unfinished, self._open[name] = self._open.get(name), {group.name for group in application.task_groups}
        is_back = name in self._withdrawn and self._workloads[name] in self._state.members
        self._withdrawn.discard(name)
        if is_back and unfinished == self._open[name]:
            return  # its controller has created the pods again
        if name in self._members:
            self._workloads[name] = self._members[name][0]
            return
        state = self._state.without_workloads([self._workloads[name]]) if is_back else self._state
        job = self._jobs.get(name) or Job(application, now, ())
        if not self._templates.workload(job):  # after a preemption, it has only the task groups that remain
            job = replace(job, application=application)
        state, self._workloads[name] = self._model.submit(state, job)
        self._change(state)

    def withdraw(self, application: str, now: int) -> None:
        self._withdrawn.add(application)
        self._reported = {key: each for key, each in self._reported.items() if each[0] != application}
        pods = {pod.name for pod in self._state.pods_of(self._workloads[application])}
        self._change(self._model.lose(self._state, pods, Reason("it has lost a pod")))

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        """``group_ended`` follows, and removes the pod."""
        self._finished.add(pod)

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        self._reported = {key: each for key, each in self._reported.items() if each[1] not in self._finished}
        self._finished.clear()
        state, workload = self._state, self._workloads[application]
        self._open[application].discard(task_group)
        if not self._open[application] and workload in state.members:
            del self._workloads[application]
            self._change(self._model.next_state(state, Action(Event.FINISH, (workload,))))
            return
        gangs, others = state.members.get(workload, ([], []))
        state = state.without_pods({p.name for p in others if self._group(application, "", p) == task_group})
        count = len(self._model.workloads[workload].gangs)
        for gang in gangs:
            names = {g.name for g in gang.definition.task_groups if group_name(count, gang.name, g.name) == task_group}
            pods = tuple(pod for pod in gang.pods if self._group(application, gang.name, pod) != task_group)
            state = state.with_gangs([after_success(gang, names, pods, self._model.labels)])
            state = self._model.scheduler.after_stage(state, [(gang.name, name) for name in names])
        self._change(state.changed())

    def wake(self) -> None:
        """Run the policy in the next cycle, although nothing has changed."""
        self._change(self._state.changed())

    def next_timer(self) -> int | None:
        timers = (self._deadlines, self._ends, self._limits, self._stage_ends)
        return min((time for each in timers for time in each.values()), default=None)

    def cycle(self, now: int) -> Sequence[Change]:
        """Report one step at a time, because the simulation restarts a job of a trace as soon as it loses a pod."""
        if not self._members.keys() <= self._open.keys():
            return []  # the jobs of the snapshot come first, so that the log has what happens to their pods
        if self._withdrawn:
            gone = [self._workloads.pop(name) for name in self._withdrawn]
            self._withdrawn.clear()
            self._change(self._state.without_workloads(gone).changed())
        while not (changes := list(self._differences())):
            if ended := [name for name, time in self._ends.items() if time <= now]:
                self._ends = {name: time for name, time in self._ends.items() if time > now}
                self._change(self._state.without_workloads(ended).changed())
            elif name := self._stage_over(now):
                before = {pod.name for pod in self._state.pods_of(name)}
                self._change(self._model.next_state(self._state, Action(Event.FINISH, (name,))))
                self._completed |= before - {pod.name for pod in self._state.pods_of(name)}
                del self._stage_ends[name]
            elif overdue := self._overdue(now):
                self._expired.add(overdue)
                self._change(self._model.controllers.losses.give_up(self._state, overdue, overdue))
            elif timer := self._due(now):
                if timer.kind is TimerKind.DEADLINE:
                    self._expired.add(self._state.gangs[timer.gang].workload)
                self._change(self._model.expire(self._state, timer))
            elif not self._state.is_idle or self._model.controllers.competing(self._state):
                self._advance()
            else:
                break
        return changes

    def _advance(self) -> None:
        if names := self._model.controllers.competing(self._state):
            self._change(self._model.next_state(self._state, Action(Event.CREATE, (names[0],))))
        else:
            self._cycles = self._cycles or self._model.cycles(self._state)
            self._state = next(self._cycles)

    def _stage_over(self, now: int) -> str:
        """Return a workload whose present stage has run for its time, with all its pods."""
        present = self._state.members if self._stages else ()
        stages = (
            (name, self._model.controllers.progress.stage(self._state, name))
            for name in self._stages
            if name in present
        )
        running = [name for name, stage in stages if stage and stage.is_whole]
        self._stage_ends = {name: self._stage_ends.get(name, now + self._stages[name]) for name in running}
        return next((name for name, time in self._stage_ends.items() if time <= now), "")

    def _overdue(self, now: int) -> str:
        """Return a workload that has passed its active deadline. A suspension resets that clock."""
        active = sorted(self._model.active_deadlines(self._state).items())
        self._limits = {name: self._limits.get(name, now + seconds * MS_PER_SECOND) for name, seconds in active}
        return next((name for name, time in self._limits.items() if time <= now), "")

    def _due(self, now: int) -> Timer | None:
        """Timers start in an idle state. Those of one instant all fire before the scheduler runs again."""
        if not self._state.is_idle and all(time > now for time in self._deadlines.values()):
            return None
        timers = {each.gang: each for each in self._model.timers(self._state)}
        self._deadlines = {n: self._deadlines.get(n, now + t.remaining * MS_PER_SECOND) for n, t in timers.items()}
        return next((timers[name] for name, time in sorted(self._deadlines.items()) if time <= now), None)

    def _group(self, job: str, gang: str, pod: RunningPod) -> str:
        known = self._members[job][1] if job in self._members else {}
        gangs = len(self._model.workloads[self._workloads[job]].gangs)
        return known.get(pod.name) or known.get(original_name(gang)) or group_name(gangs, gang, pod.task_group)

    def _differences(self) -> Iterator[Change]:
        present, lost = self._open_pods(), Counter[str]()
        yield from self._releases(present, lost)
        for key, (job, group) in present.items():
            if key not in self._reported and not lost[job]:
                self._reported[key] = job, (number := next(self._numbers))
                yield Bound(job, group, number, key[1], key[2])
        for job in [job for job, own in self._workloads.items() if own not in self._state.members and not lost[job]]:
            yield self._close(job)

    def _open_pods(self) -> dict[tuple[str, str, bool], tuple[str, str]]:
        """Return the job and task group of each bound pod, by its name, its node and whether it is a placeholder."""
        members, present = self._state.members, dict[tuple[str, str, bool], tuple[str, str]]()
        holding = {gang.workload for gang in self._state.gangs.values() if gang.pods}
        holding.update(workload for workload, _ in self._state.others.values())
        for job in [job for job, workload in self._workloads.items() if workload in holding]:
            gangs, others = members[self._workloads[job]]
            for gang, pods in (("", others), *[(each.name, each.pods) for each in gangs]):
                for pod in pods:
                    group = self._group(job, gang, pod) if job in self._members else pod.task_group
                    if group in self._open[job]:
                        present[pod.name, pod.node, pod.is_placeholder] = job, group
        return present

    def _releases(self, present: Container[tuple[str, str, bool]], lost: Counter[str]) -> Iterator[Released]:
        """Yield the reported pods that are gone, and count in ``lost`` those that were no placeholders."""
        state = self._state
        for key in [key for key in self._reported if key not in present]:
            job, number = self._reported.pop(key)
            if self._workloads.get(job) in self._expired:
                continue  # its pods go when it is closed
            lost[job] += not key[2]
            is_removed = all(node.name != key[1] for node in state.base.nodes)
            reason = "its node was removed" if is_removed else "released" if key[2] else "evicted"
            reason = "its stage has completed" if key[0] in self._completed else reason
            yield Released(job, number, reason, is_tolerated=self._workloads.get(job) in state.running)

    def _close(self, job: str) -> Closed:
        ended, failed = self._model.workloads[self._workloads.pop(job)], self._state.failed
        cause = PAST_DEADLINE if ended.name in self._expired else Reason("its controller gave it up")
        cause = next((failed[name] for name in ended.gangs if name in failed), cause)
        return Closed(job, Ending.REJECTED if cause.code is ReasonCode.REJECTED else Ending.KILLED, cause)
