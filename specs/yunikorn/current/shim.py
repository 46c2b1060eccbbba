"""Actions of the shim: it submits applications and pods, and handles the core's messages."""

from model.language import Expr, Machine, Operand, all_, among, any_, count_, implies, ite, require, when
from specs._support.reachability import require_of_parameters
from specs.yunikorn.current.moves import by_run, move
from specs.yunikorn.current.parameters import Style
from specs.yunikorn.current.state import App, Core, Member, Placeholder, Reason, Shim, State, Task


def declare_submission(m: Machine, s: State) -> None:
    """From the first pod to the core's answer."""
    scope = s.scope

    @m.action
    def submit_application(a: App) -> None:
        """The shim sees the first pod with task groups, and submits the application with its placeholderAsk.

        Design rules: Y1, Y2, Y4.
        """
        require(s.shim[a] == Shim.NEW, all_(implies(b < a, s.shim[b] != Shim.NEW) for b in App))
        s.shim[a] = Shim.SUBMITTED

    @m.action(must_fire=scope.oversized)
    def reject_application(a: App) -> None:
        """The core rejects the application, because its placeholderAsk exceeds a maximum on its queue path.

        Design rule: Y5.
        """
        require(s.shim[a] == Shim.SUBMITTED, s.core[a] == Core.NEW)
        require_of_parameters(exceeds_maximum=scope.oversized)
        s.core[a] = Core.REJECTED
        s.shim[a] = Shim.REJECTED

    @m.action(must_fire=scope.oversized)
    def fail_rejected_application(a: App) -> None:
        """The pods of a rejected application fail.

        Design rule: Y5.
        """
        require(s.shim[a] == Shim.REJECTED)
        s.shim[a] = Shim.FAILED
        s.ended[a] += s.unsubmitted[a]
        s.unsubmitted[a] = 0

    @m.action(must_fire=not scope.oversized)
    def accept_application(a: App) -> None:
        """The core adds the application to its queue and notifies the shim.

        Design rule: Y5.
        """
        require(s.shim[a] == Shim.SUBMITTED)
        require_of_parameters(fits_maximum=not scope.oversized)
        s.shim[a] = Shim.ACCEPTED


def runs_with_an_ask(s: State, a: App, taken: Operand = True) -> None:
    """Deliver an ask. If it is ``taken``, a New application becomes Accepted and a Completing one runs again."""
    state = s.core[a]
    move(s, a, ite(among(state, Core.NEW, Core.COMPLETING) & taken, by_run(state), state))


def declare_reservation(m: Machine, s: State) -> None:
    """Declare the creation, request and binding of placeholders, and the submission of real pods."""
    scope = s.scope

    @m.action
    def try_reserve(a: App) -> None:
        """The shim creates the missing placeholder pods, because no real pod has been submitted yet.

        Design rule: Y12.
        """
        require(s.shim[a] == Shim.ACCEPTED)
        s.shim[a] = Shim.RESERVING
        for p in Member:
            s.task[a, p] = ite(s.task[a, p] == Task.NEW, Task.PENDING, s.task[a, p])

    @m.action
    def ask_for_placeholders(a: App) -> None:
        """While reserving, the shim submits all its placeholders and no real pod. The first ask makes the application
        Accepted.

        Design rules: Y12, Y13, Y30.
        """
        require(s.shim[a] == Shim.RESERVING, any_(s.task[a, p] == Task.PENDING for p in Member), ~s.over(a))
        if not scope.async_asks:
            for g in s.groups.each():
                s.count[a, g] += count_(s.groups.within(g, p, s.task[a, p] == Task.PENDING) for p in Member)
            runs_with_an_ask(s, a)
        for p in Member:
            with when(s.task[a, p] == Task.PENDING):
                if scope.async_asks:
                    s.asked[a, p] = True
                else:
                    s.placeholder[a, p] = Placeholder.PENDING
                s.task[a, p] = Task.SCHEDULING

    if scope.async_asks:

        @m.action
        def take_ask(a: App, p: Member) -> None:
            """A placeholder's ask reaches the core. A New or Completing application moves on; a terminated one refuses
            the ask, and the task fails.

            Design rules: Y12, Y13, Y21.
            """
            require(s.asked[a, p], ~s.removing())
            # accepting asks after the timeout is a finding
            refused = s.over(a) | s.late[a] if scope.repaired else s.over(a)
            s.asked[a, p] = False
            s.placeholder[a, p] = ite(refused, s.placeholder[a, p], Placeholder.PENDING)
            s.count.add(a, p, ite(refused, 0, 1))
            s.task[a, p] = ite(refused & (s.task[a, p] == Task.SCHEDULING), Task.FAILED, s.task[a, p])
            runs_with_an_ask(s, a, ~refused)

    @m.action
    def hear_allocation(a: App, p: Member) -> None:
        """The shim learns that a placeholder was allocated, and releases the allocation if the pod is already gone
        (YUNIKORN-677)."""
        require(s.told[a, p])
        s.told[a, p] = False
        gone = among(s.task[a, p], Task.COMPLETED, Task.FAILED)
        s.confirm[a, p] = ite(gone & (s.confirm[a, p] == Reason.NONE), Reason.STOPPED, s.confirm[a, p])
        s.task[a, p] = ite(s.task[a, p] == Task.SCHEDULING, Task.ALLOCATED, s.task[a, p])

    @m.action
    def bind_placeholder(a: App, p: Member) -> None:
        """A placeholder's pod is bound to its node.

        Design rule: Y3.
        """
        require(s.task[a, p] == Task.ALLOCATED)
        s.task[a, p] = Task.BOUND

    @m.action
    def reservation_done(a: App) -> None:
        """Every task group has all its placeholders bound, so the application runs in the shim.

        Design rules: Y1, Y15.
        """
        require(s.shim[a] == Shim.RESERVING, all_(s.task[a, p] == Task.BOUND for p in Member))
        s.shim[a] = Shim.RUNNING

    @m.action
    def ask_for_real_pod(a: App) -> None:
        """A running application submits a real pod. A Completing application returns to Running.

        Design rules: Y1, Y14, Y21, Y30.
        """
        g = s.groups.chosen()
        require(s.shim[a] == Shim.RUNNING, s.unsubmitted[a, g] > 0, s.updates[a].is_empty(), ~s.over(a))
        if s.groups.several:
            # asks do not overtake confirmations; with one group its counters hold the ask back as long
            require(all_(s.confirm[a, p] == Reason.NONE for p in Member))
        s.unsubmitted[a, g] -= 1
        s.real_asks[a, g] += 1
        runs_with_an_ask(s, a)


def declare_messages(m: Machine, s: State) -> None:
    """Declare the shim's handling of the core's messages."""
    scope = s.scope

    def heard(a: App) -> Expr:
        """Application updates and releases share one queue, with updates first, unless ``reordered``."""
        return s.updates[a].is_empty()

    @m.action
    def hear_release(a: App, p: Member) -> None:
        """The shim receives a placeholder's release, deletes the pod and then confirms. A reservation that loses a
        placeholder stops waiting for the rest.

        Design rules: Y17, Y24, Y25.
        """
        require(s.release[a, p] != Reason.NONE, ~s.told[a, p])
        if not scope.reordered:
            require(heard(a))
        has_pod = ~among(s.task[a, p], Task.COMPLETED, Task.FAILED)
        s.confirm[a, p] = ite(has_pod, s.release[a, p], s.confirm[a, p])
        s.task[a, p] = ite(has_pod, Task.COMPLETED, s.task[a, p])
        s.release[a, p] = Reason.NONE
        s.shim[a] = ite(among(s.shim[a], Shim.ACCEPTED, Shim.RESERVING), Shim.RUNNING, s.shim[a])

    @m.action(must_fire=scope.can_time_out and scope.style is Style.SOFT)
    def hear_resuming(a: App) -> None:
        """The shim learns of a Soft placeholder timeout and abandons the reservation.

        Design rule: Y23.
        """
        s.updates[a].receive(state=Core.RESUMING)
        s.shim[a] = ite(s.shim[a] == Shim.RESERVING, Shim.RESUMING, s.shim[a])

    @m.action(must_fire=scope.can_time_out and scope.style is Style.SOFT)
    def resumed(a: App) -> None:
        """All placeholder pods are gone, so the real pods can be submitted.

        Design rule: Y23.
        """
        require(s.shim[a] == Shim.RESUMING)
        require(all_(among(s.task[a, p], Task.COMPLETED, Task.FAILED) for p in Member))
        s.shim[a] = Shim.RUNNING

    @m.action(must_fire=scope.can_time_out and scope.style is Style.HARD)
    def hear_failed(a: App) -> None:
        """The shim learns that the application is Failing, then Failed. Unsubmitted pods fail, and the remaining
        placeholder pods are deleted.

        Design rules: Y23, Y27.
        """
        message = s.updates[a].receive()
        require(among(message.state, Core.FAILING, Core.FAILED))
        active = among(s.shim[a], Shim.SUBMITTED, Shim.ACCEPTED, Shim.RESERVING, Shim.RUNNING)
        clean_up(s, a, s.shim[a] == Shim.FAILING)
        s.shim[a] = ite(active, Shim.FAILING, ite(s.shim[a] == Shim.FAILING, Shim.FAILED, s.shim[a]))
        s.ended[a] += s.unsubmitted[a]
        s.unsubmitted[a] = 0

    @m.action
    def hear_completed(a: App) -> None:
        """The shim learns that the application is Completed and deletes the remaining placeholder pods. A later pod
        belongs to a new application.

        Design rules: Y21, Y26, Y27, Y28.
        """
        s.updates[a].receive(state=Core.COMPLETED)
        clean_up(s, a, s.shim[a] == Shim.RUNNING)
        s.shim[a] = ite(s.shim[a] == Shim.RUNNING, Shim.COMPLETED, s.shim[a])
        s.ended[a] += s.unsubmitted[a]
        s.unsubmitted[a] = 0

    if scope.duplicates:
        declare_duplicates(m, s)


def clean_up(s: State, a: App, ends: Expr) -> None:
    """Delete the remaining placeholder pods if the application ``ends``. The core has already dropped them."""
    for p in Member:
        there = ~among(s.task[a, p], Task.NEW, Task.COMPLETED, Task.FAILED)
        s.task[a, p] = ite(ends & there, Task.COMPLETED, s.task[a, p])


def declare_duplicates(m: Machine, s: State) -> None:
    """Declare duplicate messages. Copies in flight merge, so only one that arrives after the first matters."""

    @m.action
    def confirm_again(a: App, p: Member) -> None:
        """The shim sends a confirmation twice: when the pod terminates and when it is deleted (YUNIKORN-528)."""
        require(s.duplicates > 0, s.task[a, p] == Task.COMPLETED, s.confirm[a, p] == Reason.NONE)
        require(s.placeholder[a, p] == Placeholder.GONE)
        s.duplicates.next -= 1
        s.confirm[a, p] = Reason.REPLACED

    @m.action
    def release_again(a: App, p: Member) -> None:
        """The core sends a release twice, because the placeholder timeout also covers placeholders that are already
        released.

        Design rule: Y24.
        """
        require(s.duplicates > 0, s.placeholder[a, p] == Placeholder.ALLOCATED, s.mark[a, p] != Reason.NONE)
        require(s.release[a, p] == Reason.NONE)
        s.duplicates.next -= 1
        s.release[a, p] = s.mark[a, p]

    @m.action
    def tell_again(a: App, p: Member) -> None:
        """The core reports an allocation twice, because it also reports allocations that it recovered from the shim.

        Design rule: Y29.
        """
        require(s.duplicates > 0, s.placeholder[a, p] == Placeholder.ALLOCATED, ~s.told[a, p])
        s.duplicates.next -= 1
        s.told[a, p] = True
