"""Applies the inputs of the spec `ray` to the cluster, and runs a real loop for each `begin_loop`."""

from __future__ import annotations

import clock
from autoscaler import RealAutoscaler
from cluster import Cloud, Gcs, Installer
from due import with_due_steps
from ray.autoscaler.v2.instance_manager.node_provider import LaunchNodeError, TerminateNodeError
from records import Record, Records
from settings import DAY, HEAD, LOOP_SECONDS, ConfigReader, Settings
from steps import Step, Translator

_USERS = ("submit_job", "place_job", "finish_job")
_CLOUD = ("launch_instance", "fail_launch", "terminate_instance", "fail_termination")
_NODES = ("start_ray", "fail_install", "accept_drain", "refuse_drain", "stop_ray")
_UPDATES_BEFORE_ERROR = (1, 2, 3)
"""Few loops have more updates."""


class Driver:
    """One run. Each input and each event is a method."""

    def __init__(self, settings: Settings) -> None:
        clock.move_to()
        self.settings = settings
        self.config = ConfigReader(settings)
        self.cloud = Cloud()
        self.gcs = Gcs()
        self.installer = Installer(self.gcs)
        self.records = Records(settings)
        self.translator = Translator(settings, self.records, self.gcs)
        self._start_autoscaler()

    def inputs(self) -> list[str]:
        """Return the actions of the environment that the spec has with these parameters."""
        settings = self.settings
        optional = {
            "request_resources": settings.request_resources,
            "change_max_workers": settings.reconfigure,
            "lose_order": settings.timers != "off",
            "launch_late": settings.late_launches,
            "start_ray_late": settings.late_start,
            "lose_instance": settings.vanish,
            "kill_ray": settings.crash,
            "forget_node": settings.forget,
            "drain_unasked": settings.drains,
            "crash_autoscaler": settings.autoscaler_crashes,
            "restart_autoscaler": settings.autoscaler_crashes and settings.kuberay,
        }
        return ["begin_loop", *_USERS, *_CLOUD, *_NODES, *(name for name, exists in optional.items() if exists)]

    def events(self) -> list[Step]:
        """Return the possible inputs for which the spec has no action."""
        events: list[Step] = []
        if self._may_wait():
            events.append(("wait_for_timeout",))
        if self.settings.errors and self._is_alive:
            events += [("fail_loop", updates) for updates in _UPDATES_BEFORE_ERROR]
        return events

    def is_ambiguous(self, action: str, *arguments: str | int) -> bool:
        """Return whether the input is an error that Ray may give to another record, with other retries left."""
        if action != "fail_launch":
            return False
        return len({record.launches for record in self.records.of_same_request(self.records[arguments[0]])}) > 1

    def perform(self, action: str, *arguments: str | int) -> list[Step]:
        """Apply an input, and return the steps that Ray then took."""
        values = [self.records[each] if isinstance(each, str) else each for each in arguments]
        return getattr(self, action)(*values) or []

    def observed(self) -> dict[str, object]:
        """Return cells of the spec. The statuses are those in Ray's storage."""
        cells = {"loop": "REST", "pending": self.gcs.pending, "extra": len(self.unclaimed_machines())}
        for record in self.records:
            cells[f"status[{record.name}]"] = self._stored.get(record.id, "ABSENT")
            cells[f"order[{record.name}]"] = record.order
            cells[f"cloud[{record.name}]"] = record.machine in self.cloud.instances
            cells[f"node[{record.name}]"] = self.gcs.status(record.machine)
        return cells

    def unclaimed_machines(self) -> set[str]:
        return self.cloud.instances.keys() - {HEAD, *(record.machine for record in self.records)}

    # ---- the autoscaler

    def begin_loop(self) -> list[Step | dict[str, str]]:
        self._prepare_loop()
        self.autoscaler.run_loop()
        return with_due_steps(self._read_loop(), self.settings, self.records, self.gcs)

    def fail_loop(self, updates: int) -> list[Step]:
        self._prepare_loop()
        has_finished = self.autoscaler.run_loop(fails_after=updates)
        steps = [("begin_loop",), *self._read_loop()]
        return steps if has_finished else [*steps, ("abort_loop",)]

    def crash_autoscaler(self) -> None:
        self._is_alive = False

    def restart_autoscaler(self, late_launches: int = 0) -> None:
        self.translator.late_launches += late_launches
        self.cloud.errors.clear()
        for record in self.records:
            record.clear()
        self._start_autoscaler()

    def _start_autoscaler(self) -> None:
        self.autoscaler = RealAutoscaler(self.config, self.cloud, self.gcs, self.installer)
        self._is_alive = True
        self._stored: dict[str, str] = {}

    def _prepare_loop(self) -> None:
        clock.move_to(clock.now() + LOOP_SECONDS)
        for record in self.records.having("TERMINATED", "ALLOCATION_FAILED"):
            record.clear()
        for record in self.records.having("ABSENT"):
            if record.machine not in self.cloud.instances:
                record.machine = ""

    def _read_loop(self) -> list[Step]:
        steps = [step for update in self.autoscaler.updates for step in self.translator.steps(update)]
        if steps:
            self._stored = self.autoscaler.stored_statuses()
        self._read_orders(steps)
        return steps

    def _read_orders(self, steps: list[Step]) -> None:
        """Note what Ray's subscribers have asked for. The spec says what they should have."""
        for step in steps:
            record = self.records[step[1]]
            launch = (record.launch_request, record.group)
            if step[0] == "launch" and launch in self.cloud.launches:
                self.cloud.launches.remove(launch)
                record.order = "ASKED"
        assert not self.cloud.launches, "Ray has launched more instances than it has records for"
        while self.cloud.terminations:
            machine = self.cloud.terminations.pop()
            (record,) = (each for each in self.records if each.machine == machine)
            record.order = "ASKED"
        while self.autoscaler.tasks:
            task = self.autoscaler.tasks.pop()
            record = self.records.with_id(task.record_id)
            record.task = task.run
            record.order = "FORCED" if ("drain_over_maximum", record.name) in steps else "ASKED"

    # ---- time

    def wait_for_timeout(self) -> None:
        clock.move_to(self._next_deadline())

    def _next_deadline(self) -> int | None:
        deadlines = (record.deadline for record in self.records if record.deadline)
        return min((each for each in deadlines if each > clock.now()), default=None)

    def _may_wait(self) -> bool:
        deadline = self._next_deadline()
        if self.settings.timers == "off" or deadline is None:
            return False
        if self.settings.timers == "free":
            return True
        # A slow timer expires only if no answer can come. The margin is for the loops that follow.
        due = [record for record in self.records if record.deadline and record.deadline < deadline + DAY]
        return all(record.order == "NONE" and record.status != "ALLOCATED" for record in due)

    # ---- users and jobs

    def submit_job(self) -> None:
        self.gcs.pending += 1

    def place_job(self, record: Record) -> None:
        self.gcs.pending -= 1
        self.gcs.set_status(record.machine, "BUSY")

    def finish_job(self, record: Record) -> None:
        self.gcs.set_status(record.machine, "IDLE")

    def request_resources(self, size: int) -> None:
        self.gcs.requested_nodes = size

    def change_max_workers(self, to: int) -> None:
        self.config.max_workers = to

    # ---- the cloud

    def launch_instance(self, record: Record) -> None:
        record.order = "NONE"
        self.cloud.create(record.group)

    def launch_late(self) -> None:
        self.translator.late_launches -= 1
        self.cloud.create(self.settings.groups[0])

    def fail_launch(self, record: Record) -> None:
        record.order = "FAILED"
        self.cloud.errors.append(LaunchNodeError(record.group, 1, record.launch_request, timestamp_ns=0))

    def terminate_instance(self, record: Record) -> None:
        record.order = "NONE"
        del self.cloud.instances[record.machine]
        self.gcs.take_down(record.machine, "NONE")

    lose_instance = terminate_instance

    def fail_termination(self, record: Record) -> None:
        record.order = "FAILED"
        self.cloud.errors.append(TerminateNodeError(record.machine, request_id="", timestamp_ns=0))

    def lose_order(self, record: Record) -> None:
        record.order = "NONE"

    # ---- Ray's nodes

    def start_ray(self, record: Record) -> None:
        if self.settings.kuberay:
            self.gcs.start(record.machine, record.group)
        else:
            self._run_task(record)

    def start_ray_late(self, record: Record) -> None:
        self.gcs.start(record.machine, record.group)

    def fail_install(self, record: Record) -> None:
        self.installer.is_failing = True
        self._run_task(record)
        self.installer.is_failing = False

    def accept_drain(self, record: Record) -> None:
        self._run_task(record)

    refuse_drain = accept_drain  # the node decides, and the observed cells show whether it did as the spec says

    def drain_unasked(self, record: Record) -> None:
        self.gcs.take_down(record.machine, "DRAINING")

    def stop_ray(self, record: Record) -> None:
        self.gcs.take_down(record.machine, "DEAD")

    kill_ray = stop_ray

    def forget_node(self, record: Record) -> None:
        self.gcs.take_down(record.machine, "NONE")

    def _run_task(self, record: Record) -> None:
        errors = self.autoscaler.unread_errors()
        record.task()
        record.order = "FAILED" if self.autoscaler.unread_errors() > errors else "NONE"
