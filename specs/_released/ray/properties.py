"""Safety properties and reachability checks of the ray spec."""

from __future__ import annotations

from model.language import Expr, Machine, after, all_, among, any_, count_, implies
from specs._released.ray.classes import Instance, Loop, Node, Order, Status, Timers
from specs._released.ray.life_cycle import HAS_CLOUD_INSTANCE, STARTS, TO_TERMINATE, published
from specs._released.ray.parameters import Scope
from specs._released.ray.state import State
from specs._released.support import reachable_if

ACTIVE = (Status.REQUESTED, Status.RAY_INSTALLING, Status.RAY_STOP_REQUESTED, Status.TERMINATING)
"""States whose entry sends an order to a subscriber."""


def declare_properties(m: Machine, s: State) -> None:
    """Declare all properties."""
    for source, targets in published(s.scope.edition).items():
        with reachable_if(m, can_be(s.scope, source)):
            _is_left_as_published(m, source, s, tuple(t for t in targets if can_be(s.scope, t)))
    _rows(m, s)
    _loop(m, s)
    _limits(m, s)
    _nodes(m, s)
    _reachable(m, s)


def can_be(scope: Scope, status: Status) -> bool:
    """Whether rows of this scope can be in a state."""
    if status in (Status.RAY_INSTALLING, Status.RAY_INSTALL_FAILED):
        return not scope.kuberay
    return status is not Status.ALLOCATION_TIMEOUT or scope.timers is Timers.FREE


def _is_left_as_published(m: Machine, source: Status, s: State, targets: tuple[Status, ...]) -> None:
    allowed = targets or (Status.ABSENT,)

    def legal() -> Expr:
        return all_(
            implies(
                (s.status[i] == source) & (after(s.status[i]) != source),
                _or_restart(s, among(after(s.status[i]), *allowed)),
            )
            for i in Instance
        )

    legal.__name__ = f"{source.name.lower()}_is_left_as_published"
    names = " or ".join(each.name for each in allowed)
    legal.__doc__ = f"{source.name} is followed only by {names}.\n\nDesign rule: R11."
    m.step(legal)


def _or_restart(s: State, condition: Expr) -> Expr:
    """Whether ``condition`` holds, or the step is a restart, which clears all rows."""
    return condition | (~s.alive & after(s.alive)) if s.scope.restarts else condition


def _enters(s: State, i: Instance, *statuses: Status) -> Expr:
    return ~among(s.status[i], *statuses) & among(after(s.status[i]), *statuses)


def _rows(m: Machine, s: State) -> None:
    @m.step
    def new_rows_begin_as_published() -> Expr:
        """A new instance record starts as ALLOCATED, QUEUED or TERMINATING.

        Design rule: R10.
        """
        return all_(
            implies(
                (s.status[i] == Status.ABSENT) & (after(s.status[i]) != Status.ABSENT),
                among(after(s.status[i]), *STARTS),
            )
            for i in Instance
        )

    @m.step
    def subscribers_are_told() -> Expr:
        """When a record enters a state that needs a subscriber to act, the subscriber is notified in the same step.

        Design rules: R5, R11.
        """
        told = (Order.ASKED, Order.FORCED)
        return all_(implies(_enters_active(s, i), among(after(s.order[i]), *told)) for i in Instance)

    @m.always
    def instances_belong_to_rows() -> Expr:
        """A record has a cloud instance only in the states that allow one.

        Design rule: R16.
        """
        return all_(implies(s.cloud[i], s.or_forgotten(i, among(s.status[i], *HAS_CLOUD_INSTANCE))) for i in Instance)


def _enters_active(s: State, i: Instance) -> Expr:
    """Whether the row enters an ACTIVE state."""
    entered = _enters(s, i, ACTIVE[0])
    for status in ACTIVE[1:]:
        entered = entered | _enters(s, i, status)
    return entered


def _loop(m: Machine, s: State) -> None:
    @m.step
    def sync_is_passive() -> Expr:
        """The sync phase sends no requests.

        Design rules: R4, R5.
        """
        asked = (Order.ASKED, Order.FORCED)
        return implies(
            s.loop == Loop.SYNC,
            all_(implies(among(after(s.order[i]), *asked), after(s.order[i]) == s.order[i]) for i in Instance),
        )

    if not s.scope.split:

        @m.step
        def only_loops_move_rows() -> Expr:
            """No record changes state between loops. The next sync observes what happened.

            Design rule: R15.
            """
            return implies(
                (s.loop == Loop.REST) & (after(s.loop) == Loop.REST),
                _or_restart(s, all_(after(s.status[i]) == s.status[i] for i in Instance)),
            )

    if s.scope.split:

        @m.always
        def snapshot_is_of_one_age() -> Expr:
            """The running and pending jobs in the snapshot do not exceed the total number of jobs.

            Design rules: R4, R18.
            """
            return s.seen_pending + count_(s.seen_node[i] == Node.BUSY for i in Instance) <= s.scope.jobs

        if not (s.scope.min_workers or s.scope.request_resources):
            with reachable_if(m, s.scope.jobs < s.scope.all_nodes):

                @m.step
                def queued_for_a_job_that_may_be() -> Expr:
                    """No instance is queued when there is already one for every possible job, in any snapshot.

                    Design rules: R5, R18.
                    """
                    return all_(
                        implies(
                            (s.status[i] == Status.ABSENT) & (after(s.status[i]) == Status.QUEUED),
                            s.counted() < s.scope.jobs,
                        )
                        for i in Instance
                    )

    @m.always
    def releases_before_launches() -> Expr:
        """Termination of all stopped and failed instances is requested before launches are decided (ray#63766)."""
        return implies(s.loop == Loop.LAUNCH, all_(~among(s.status[i], *TO_TERMINATE) for i in Instance))


def _limits(m: Machine, s: State) -> None:
    @m.step
    def queued_within_maximum() -> Expr:
        """An instance is queued only while its worker group is below its maximum.

        Design rules: R1, R9.
        """
        return all_(
            implies((s.status[i] == Status.ABSENT) & (after(s.status[i]) == Status.QUEUED), s.counted_of(i) < s.most)
            for i in Instance
        )

    if s.scope.types > 1:

        @m.step
        def queued_within_maximum_of_all() -> Expr:
            """An instance is queued only while the cluster is below its maximum.

            Design rule: R9.
            """
            return all_(
                implies(
                    (s.status[i] == Status.ABSENT) & (after(s.status[i]) == Status.QUEUED),
                    s.counted() < s.scope.all_nodes,
                )
                for i in Instance
            )

    @m.step
    def queued_for_a_need() -> Expr:
        """An instance is queued only if jobs, min_workers or request_resources need more instances.

        Design rule: R5.
        """
        return all_(
            implies(
                (s.status[i] == Status.ABSENT) & (after(s.status[i]) == Status.QUEUED),
                (s.counted() < s.needed()) | (s.counted_of(i) < s.scope.min_workers),
            )
            for i in Instance
        )

    @m.always
    def launches_within_concurrency() -> Expr:
        """The launches in progress do not exceed max_concurrent_launches.

        Design rule: R13.
        """
        return s.requested() <= s.scope.max_concurrent_launches

    @m.always
    def launches_within_speed() -> Expr:
        """One loop launches no more instances than upscaling_speed allows.

        Design rule: R13.
        """
        return implies(s.loop == Loop.LAUNCH, all_(s.chosen_of(i) <= s.launch_limit(i) for i in Instance))


def _nodes(m: Machine, s: State) -> None:
    @m.always
    def running_rows_have_a_node() -> Expr:
        """The scheduler finds a Ray node for every RAY_RUNNING record (ray#63424)."""
        return implies(
            s.loop == Loop.SCALE,
            all_(implies(s.status[i] == Status.RAY_RUNNING, s.seen_node[i] != Node.NONE) for i in Instance),
        )

    @m.step
    def needed_nodes_are_not_idle() -> Expr:
        """An idle drain is requested only for an idle node that jobs, min_workers and request_resources do not need.

        Design rule: R5.
        """
        return all_(
            implies(
                _enters(s, i, Status.RAY_STOP_REQUESTED) & (after(s.order[i]) == Order.ASKED),
                (s.seen_node[i] == Node.IDLE) & (s.needed() < s.counted() - s.chosen),
            )
            for i in Instance
        )

    @m.always
    def terminated_instances_are_idle() -> Expr:
        """No job runs on an instance whose termination was requested (ray#34019)."""
        return all_(implies(s.status[i] == Status.TERMINATING, s.node[i] != Node.BUSY) for i in Instance)

    if not s.scope.repaired:

        @m.step
        def every_choice_moves_a_row() -> Expr:
            """Every node that the scheduler chooses to drain enters RAY_STOP_REQUESTED from another state.

            Design rules: R5, R11.
            """
            chosen = (s.loop == Loop.SCALE) & (after(s.chosen) > s.chosen)
            return implies(chosen, any_(_enters(s, i, Status.RAY_STOP_REQUESTED) for i in Instance))

    if s.scope.min_workers:

        @m.step
        def idle_termination_keeps_minimum() -> Expr:
            """After an idle drain is requested, at least min_workers instances remain that are not leaving.

            Design rules: R1, R5.
            """
            return all_(
                implies(
                    _enters(s, i, Status.RAY_STOP_REQUESTED) & (after(s.order[i]) == Order.ASKED),
                    after(s.staying_of(i)) >= s.scope.min_workers,
                )
                for i in Instance
            )


def _reachable(m: Machine, s: State) -> None:
    @m.possible
    def everything_can_end() -> Expr:
        """From every reachable state, the cluster can still become empty with no pending jobs.

        Design rule: R5.
        """
        return (s.pending == 0) & all_(s.status[i] == Status.ABSENT for i in Instance) & (s.extra == 0)

    @m.sometimes
    def the_maximum_runs() -> Expr:
        """In some run, the cluster scales up as far as the configuration allows and the jobs need, and runs a job.

        Design rule: R9.
        """
        return (s.running() == min(s.scope.all_nodes, s.scope.jobs)) & (s.busy() >= 1)

    @m.sometimes
    def a_drain_finds_a_job() -> Expr:
        """In some run, a job reaches a node before the drain request does.

        Design rule: R14.
        """
        return any_(
            (s.order[i] == Order.ASKED) & (s.status[i] == Status.RAY_STOP_REQUESTED) & (s.node[i] == Node.BUSY)
            for i in Instance
        )

    if s.scope.timeouts and s.scope.retries:

        @m.sometimes
        def a_launch_is_tried_again() -> Expr:
            """In some run, a launch that timed out is retried.

            Design rule: R11.
            """
            return any_((s.status[i] == Status.REQUESTED) & (s.tries[i] > 0) for i in Instance)

    if s.scope.request_resources:

        @m.sometimes
        def a_request_is_granted() -> Expr:
            """In some run, all nodes asked for by request_resources are running while there are no jobs.

            Design rule: R19.
            """
            return (
                (s.constraint > s.scope.types * s.scope.min_workers)
                & (s.running() >= s.constraint)
                & (s.pending + s.busy() == 0)
            )
