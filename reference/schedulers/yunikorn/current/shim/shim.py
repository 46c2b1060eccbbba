"""The shim, which submits applications and pods to a partition and applies its decisions.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/cache (application.go, task.go, context.go, scheduler_callback.go). The
dispatcher is a queue of events: ``step`` handles one, and ``settle`` all. The caller runs ``schedule`` (once a second
upstream) and ``hear`` (the core's messages).

Not modelled: volumes, restarts of pods whose bind failed, and operators that end an application.
"""

from collections import deque
from collections.abc import Callable, Iterable

from reference.cluster import GangStyle
from reference.schedulers.yunikorn.current.messages import (
    AcceptedApplication,
    AddApplication,
    Allocation,
    AllocationRelease,
    AllocationResponse,
    Message,
    RejectedAllocation,
    RejectedApplication,
    TerminationType,
    UpdatedApplication,
)
from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.shim.pods import PlaceholderManager, Pods
from reference.schedulers.yunikorn.current.shim.states import TERMINATED, ShimEvent, ShimState, TaskEvent, TaskState
from reference.schedulers.yunikorn.current.shim.task import ShimApplication, Task
from reference.schedulers.yunikorn.current.states import ApplicationState

_E, _S, _V, _T = ShimEvent, ShimState, TaskEvent, TaskState
_ENDED = (_S.COMPLETED, _S.FAILED, _S.KILLED)


class Shim:
    """The shim of one partition."""

    def __init__(self, partition: Partition, pods: Pods | None = None) -> None:
        self.partition = partition
        self.pods = pods or Pods()
        self.applications: dict[str, ShimApplication] = {}
        self.manager = PlaceholderManager(self.pods, self.pod_gone)
        self._queue: deque[Callable[[], None]] = deque()

    # --- from the API server ---

    def add_application(self, app: ShimApplication) -> None:
        """Add an application, as defined by its first pod. A name that is in use is ignored."""
        known = self.applications.get(app.id)
        if known is None or known.state in _ENDED:
            self.applications[app.id] = app

    def add_pod(self, task: Task) -> bool:
        """Add a pod. A bound one is recovered. Return False for an unknown application or a known pod."""
        app = self.applications.get(task.application)
        if app is None or task.key in app.tasks:
            return False
        self.pods.there.setdefault(task.key, task)
        app.tasks[task.key] = task
        if task.node:
            task.state = _T.BOUND
            self._tell_core(task)
            if task.placeholder:
                self._dispatch(app, _E.UPDATE_RESERVATION)
        return True

    def pod_gone(self, key: str) -> None:
        """Complete the task of a pod that has ended or was deleted."""
        self.pods.there.pop(key, None)
        task = self._task(key)
        if task is not None:
            self._queue.append(lambda: self._complete(task))

    def kill(self, name: str) -> None:
        """Delete an application and its pods, here and in the core."""
        app = self.applications[name]
        if app.handle(_E.KILL) is None:
            return
        for task in app.tasks.values():
            if task.state not in TERMINATED and self.pods.delete(task.key):
                task.state = _T.COMPLETED
        self.partition.remove_application(name)
        app.handle(_E.KILLED)

    # --- once a second ---

    def schedule(self) -> None:
        """Advance each application. It submits only placeholders while Reserving, and only real pods while Running."""
        for app in list(self.applications.values()):
            if app.state is _S.NEW:
                self._submit(app)
            elif app.state is _S.ACCEPTED:
                self._dispatch(app, _E.RUN if app.skips_reservation() else _E.RESERVE)
            elif app.state in (_S.RESERVING, _S.RUNNING):
                for task in list(app.tasks.values()):
                    if task.state is _T.NEW and task.placeholder == (app.state is _S.RESERVING):
                        task.handle(_V.INIT)
                        task.handle(_V.SUBMIT)
                        self._tell_core(task)

    def _submit(self, app: ShimApplication) -> None:
        app.handle(_E.SUBMIT)
        ask, timeout, groups = app.placeholder_ask, app.timeout_ms, app.groups
        message = AddApplication(app.id, app.queue, ask, app.style, timeout, app.user, groups, app.created)
        self.partition.add_application(message)

    def _tell_core(self, task: Task) -> None:
        self.partition.update_allocation(
            Allocation(
                task.key,
                task.application,
                task.resources,
                task.node,
                task.task_group,
                task.placeholder,
                created=task.created,
                constraints=task.constraints,
            )
        )

    # --- from the core ---

    def hear(self, messages: Iterable[Message] | None = None) -> None:
        """Queue the events for ``messages``, by default the core's outbox."""
        for message in self.partition.drain_outbox() if messages is None else messages:
            match message:
                case AcceptedApplication(name):
                    self._dispatch_to(name, _E.ACCEPT)
                case RejectedApplication(name):
                    self._dispatch_to(name, _E.REJECT)
                case UpdatedApplication(name, state):
                    self._hear_state(name, state)
                case RejectedAllocation(_, key):
                    self._queue.append(lambda key=key: self._rejected(key))  # type: ignore[misc]  # bound now
                case AllocationResponse(new, released):
                    for allocation in new:
                        self._queue.append(lambda a=allocation: self._allocated(a))  # type: ignore[misc]
                    for release in released:
                        # STOPPED_BY_RM only echoes the shim's own release.
                        if release.type is not TerminationType.STOPPED_BY_RM:
                            self._queue.append(lambda r=release: self._release(r))  # type: ignore[misc]

    def _hear_state(self, name: str, state: ApplicationState) -> None:
        app = self.applications.get(name)
        if app is None:
            return
        if state is ApplicationState.COMPLETED:
            self._dispatch(app, _E.COMPLETE)
        elif state is ApplicationState.RESUMING and app.state is _S.RESERVING:
            self._dispatch(app, _E.RESUME)
        elif state in (ApplicationState.FAILING, ApplicationState.FAILED):
            self._dispatch(app, _E.FAIL)

    def _allocated(self, allocation: Allocation) -> None:
        """Bind a pod to its node. If it is gone by now, release the allocation."""
        task = self._task(allocation.key)
        if task is None:
            return
        gone = task.state is _T.COMPLETED
        if not task.handle(_V.ALLOCATED):
            return
        task.node = allocation.node
        if gone:
            self._tell_gone(task)
        elif task.key in self.pods.unbindable:
            self._fail(task)
        else:
            self._queue.append(lambda: self._bound(task))

    def _bound(self, task: Task) -> None:
        if task.handle(_V.BOUND) and task.placeholder:
            self._dispatch_to(task.application, _E.UPDATE_RESERVATION)

    def _release(self, release: AllocationRelease) -> None:
        """Delete a pod that the core wants released. A Reserving application then runs without its full gang."""
        app = self.applications.get(release.application)
        if app is None or app.handle(_E.RELEASE) is None:
            return
        task = app.tasks.get(release.key)
        if task is not None and task.state not in TERMINATED:
            task.termination = release.type
            if self.pods.delete(task.key):
                self.pod_gone(task.key)

    def _rejected(self, key: str) -> None:
        task = self._task(key)
        if task is not None and task.handle(_V.REJECTED):
            self._fail(task)

    def _fail(self, task: Task) -> None:
        """Fail a pod that cannot be scheduled or bound, and release it in the core."""
        if task.handle(_V.FAIL):
            self.pods.there.pop(task.key, None)
            self._tell_gone(task)

    # --- events ---

    def step(self) -> bool:
        """Handle the next event. Return False if there is none."""
        if not self._queue:
            return False
        self._queue.popleft()()
        return True

    def settle(self) -> None:
        """Handle events until none is left."""
        while self.step():
            pass

    def run(self, most: int = 10_000) -> None:
        """Alternate between shim and core until both are idle. Timers do not fire."""
        for _ in range(most):
            self.schedule()
            self.hear()
            self.settle()
            if self.partition.schedule() is None and not self.partition.outbox and not self._has_work():
                return

    def _has_work(self) -> bool:
        return bool(self._queue) or any(
            app.state in (_S.NEW, _S.ACCEPTED)
            or any(
                t.state is _T.NEW and app.state is (_S.RESERVING if t.placeholder else _S.RUNNING)
                for t in app.tasks.values()
            )
            for app in self.applications.values()
        )

    def _dispatch(self, app: ShimApplication, event: ShimEvent) -> None:
        self._queue.append(lambda: self._happen(app, event))

    def _dispatch_to(self, name: str, event: ShimEvent) -> None:
        app = self.applications.get(name)
        if app is not None:
            self._dispatch(app, event)

    def _happen(self, app: ShimApplication, event: ShimEvent) -> None:
        """Apply an application event and the side effects of its transition."""
        old = app.handle(event)
        if old is None:
            return
        match event:
            case ShimEvent.ACCEPT:
                self._flush(app)
            case ShimEvent.RESERVE:
                self._reserve(app)
            case ShimEvent.UPDATE_RESERVATION if app.is_reserved():
                self._dispatch(app, _E.RUN)
            case ShimEvent.REJECT:
                app.late.clear()
                self._dispatch(app, _E.FAIL)
            case ShimEvent.TASK_COMPLETED if all(t.state is _T.COMPLETED for t in app.placeholders()):
                self._dispatch(app, _E.RUN)
            case ShimEvent.COMPLETE:
                self.manager.clean_up(app)
            case ShimEvent.FAIL:
                self.manager.clean_up(app)
                app.late.clear()
                for task in app.tasks.values():
                    if task.state in (_T.NEW, _T.PENDING, _T.SCHEDULING) and not task.placeholder:
                        self.pods.there.pop(task.key, None)
                        self._queue.append(lambda task=task: self._complete(task))  # type: ignore[misc]

    def _reserve(self, app: ShimApplication) -> None:
        """Create the missing placeholders, unless their timeout passed before a restart.

        If one cannot be created, all are deleted and the application runs without a reservation.
        """
        if app.placeholders():
            self._dispatch(app, _E.UPDATE_RESERVATION)
        elif app.created is not None and 0 < app.timeout_ms <= self.partition.now - app.created:
            self._dispatch(app, _E.FAIL if app.style is GangStyle.HARD else _E.RUN)
            return
        if not self.manager.create(app, self.partition.now, lambda task: app.tasks.setdefault(task.key, task)):
            self.manager.clean_up(app)
            self._dispatch(app, _E.RUN)

    def _complete(self, task: Task) -> None:
        """Complete a task and notify the core, or defer that until the core has accepted the application."""
        app = self.applications.get(task.application)
        again = task.state is _T.COMPLETED
        if app is None or not task.handle(_V.COMPLETE):
            return
        if app.state in (_S.NEW, _S.SUBMITTED):
            app.late += [task.key] if task.key not in app.late else []
        else:
            self._tell_gone(task)
        if app.state is _S.RESUMING and not again:
            self._dispatch(app, _E.TASK_COMPLETED)

    def _flush(self, app: ShimApplication) -> None:
        """Send the deferred releases, or remove the application if no task is left."""
        late = [app.tasks[key] for key in app.late]
        app.late.clear()
        if late and all(task.state in TERMINATED for task in app.tasks.values()):
            self.partition.remove_application(app.id)
            del self.applications[app.id]
            return
        for task in late:
            self._tell_gone(task)

    def _tell_gone(self, task: Task) -> None:
        self.partition.release(AllocationRelease(task.application, task.key, task.termination))

    def _task(self, key: str) -> Task | None:
        return next((app.tasks[key] for app in self.applications.values() if key in app.tasks), None)
