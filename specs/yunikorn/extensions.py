"""The parts of the document that design.py omits. Each is a spec of its own, with the parameters of `design`."""

# The names in `Variation.state` have no static types.
# mypy: warn-return-any=False

from collections.abc import Callable
from typing import Any, Final

from model.language import Expr, Machine, Variation, after, all_, any_, choose, implies, ite, require, sum_
from model.language.mutation import Body, drop_guard, rewritten, without_update
from specs.mutant import Mutant
from specs.yunikorn.design import App, AppState, Node, Policy, design


def task_groups(**sizes: Any) -> Machine:
    """Each gang has two task groups: one driver, and workers whose placeholder asks reach the core later (Y15)."""
    new = Variation(design(**sizes))
    s = new.state
    knows_workers = new.variable("knows_workers", App, bool, init=False)
    # The driver's part of placeholders, replacing and real_asks.
    driver_placeholder = new.variable("driver_placeholder", (App, Node), range(2), init=0)
    driver_parked = new.variable("driver_parked", (App, Node), range(2), init=0)
    driver_ask = new.variable("driver_ask", App, range(2), init=0)

    def in_group(driver: Expr, part: Expr, total: Expr) -> Expr:
        """How many of ``total`` belong to the driver if ``driver`` is 1, and to the workers if it is 0."""
        return ite(driver == 1, part, total - part)

    def unused_by_driver(a: App) -> Expr:
        return sum_(driver_placeholder[a, n] for n in Node)

    def park(a: App, n: Node, driver: Expr) -> None:
        taken = choose(range(2), "takes_drivers_placeholder")
        require(group_has_placeholder=in_group(taken, driver_placeholder[a, n], s.placeholders[a, n]) > 0)
        require(same_group=taken == driver)  # Y16
        driver_placeholder[a, n] -= taken
        driver_parked[a, n] += driver

    def unpark(a: App, n: Node) -> Expr:
        driver = choose(range(2), "driver")
        require(group_is_parked=in_group(driver, driver_parked[a, n], s.replacing[a, n]) > 0)
        driver_parked[a, n] -= driver
        return driver

    def take_ask(a: App) -> Expr:
        driver = choose(range(2), "driver")
        require(group_has_ask=in_group(driver, driver_ask[a], s.real_asks[a]) > 0)
        driver_ask[a] -= driver
        return driver

    @new.action(must_fire=_has_gang_of(new, 2))
    def send_worker_asks(a: App) -> None:
        """The workers' asks reach the core. Until now, it knew only from the placeholderAsk that they exist (Y15)."""
        require(is_missing=~knows_workers[a] & (s.asks[a] > 0))
        knows_workers[a] = True

    @new.extend("allocate_placeholder")
    def driver_comes_first(a: App, n: Node) -> None:
        is_driver = s.asks[a] == s.size[a]
        require(is_known=is_driver | knows_workers[a])
        driver_placeholder[a, n] += ite(is_driver, 1, 0)

    @new.extend("replace")
    def ask_in_group(a: App, n: Node) -> None:
        park(a, n, choose(range(2), "driver"))

    @new.extend("replace_pending")
    def replace_in_group(a: App, n: Node) -> None:
        park(a, n, take_ask(a))

    @new.extend("confirm_unschedulable")
    def pending_in_group(a: App, n: Node) -> None:
        driver_ask[a] += unpark(a, n)

    def confirm_in_group(a: App, n: Node) -> None:
        unpark(a, n)

    new.extend("confirm_on_same_node")(confirm_in_group)
    new.extend("confirm_on_other_node")(confirm_in_group)
    new.drop_guard("allocate_real", "no_placeholder")

    @new.extend("allocate_real")
    def allocate_in_group(a: App) -> None:
        require(no_placeholder=in_group(take_ask(a), unused_by_driver(a), s.unreleased(a)) == 0)  # Y16

    @new.replace_helper("mark_for_release")
    def mark_both_groups(a: App, old: Callable[[App], None]) -> None:
        old(a)
        for n in Node:
            driver_placeholder[a, n] = 0

    @new.step
    def replacement_stays_in_its_group() -> Expr:
        """The driver replaces only its own placeholder, and no worker replaces that one (Y15, Y16)."""
        return all_(
            implies(s.grows(s.replacing[a, n]), s.grows(driver_parked[a, n]) == s.shrinks(driver_placeholder[a, n]))
            for a in App
            for n in Node
        )

    def workers_have_none(a: App) -> Expr:
        return s.unused_placeholders(a) == unused_by_driver(a)

    def only_the_other_group_has_one(a: App) -> Expr:
        own_group_has_none = ite(s.shrinks(driver_ask[a]), unused_by_driver(a) == 0, workers_have_none(a))
        return own_group_has_none & (s.unused_placeholders(a) > 0)

    def pending_asks_have_none(a: App) -> Expr:
        return (s.real_asks[a] > 0) & (workers_have_none(a) | (s.real_asks[a] == driver_ask[a]))

    new.weaken("placeholders_are_used_first", unless=only_the_other_group_has_one)
    new.weaken("placeholders_can_be_replaced", unless=pending_asks_have_none)
    new.excuse("replace_pending", unless=_has_gang_of(new, 3))  # it takes two workers
    return new.excuse(replacement_stays_in_its_group, unless=_has_gang_of(new, 1))


def growth(**sizes: Any) -> Machine:
    """A running application may ask for one pod beyond its gang (Y9)."""
    new = Variation(design(**sizes))
    s = new.state
    has_grown = new.variable("has_grown", App, bool, init=False)
    for name in ("real_asks", "reals"):
        new.change_variable(name, domain=range(max(s.sizes) + 2))

    @new.action(must_fire=_has_gang_of(new, 1))
    def ask_for_more(a: App) -> None:
        """An application whose whole gang runs asks for another pod, which has no placeholder (Y9)."""
        require(whole_gang_runs=s.running(a) == s.size[a])
        require(is_first=~has_grown[a])
        has_grown[a] = True
        s.real_asks[a] += 1

    @new.always
    def gang_is_no_maximum() -> Expr:
        """An ask beyond the gang can be allocated exactly if a node and the quota have room (Y9)."""
        return all_(
            implies(
                (s.real_asks[a] > 0) & (s.held(a) >= s.size[a]),
                new.enabled(s.allocate_real, a, n) == ((s.load(n) < s.capacity[n]) & (s.free_quota(a) > 0)),
            )
            for a in App
            for n in Node
        )

    return new.excuse(gang_is_no_maximum, unless=_has_gang_of(new, 1))


def recovery(**sizes: Any) -> Machine:
    """The core restarts once, and the shim reports the pods on each node as existing allocations (Y29).

    The document does not say how states, pending asks and timers come back. Here they are as before.
    """
    new = Variation(design(**sizes))
    s = new.state
    has_restarted = new.scalar("has_restarted", bool, init=False)

    @new.action
    def recover() -> None:
        """The core copies the placeholder flag of each allocation. A parked ask is pending again (Y29)."""
        has_flag = choose(bool, "has_flag")
        require(is_first=~has_restarted)
        require(flag_is_copied=has_flag)  # Y29
        has_restarted.next = True
        for a in App:
            s.real_asks[a] += s.parked(a)
            for n in Node:
                reported = s.placeholders[a, n] + s.replacing[a, n]
                s.placeholders[a, n] = ite(has_flag, reported, 0)
                s.reals[a, n] += ite(has_flag, 0, reported)
                s.replacing[a, n] = 0

    new.add_guard("replace", lambda a: s.real_asks[a] + s.parked(a) + s.running(a) < s.size[a])  # Y10

    @new.step
    def recovery_keeps_placeholders() -> Expr:
        """A restart loses no allocation, and turns no placeholder into a regular one (Y29)."""

        def is_kept(a: App, n: Node) -> Expr:
            return (after(s.units(a, n)) == s.units(a, n)) & (after(s.reals[a, n]) == s.reals[a, n])

        return implies(after(has_restarted) != has_restarted, all_(is_kept(a, n) for a in App for n in Node))

    return new


def without_gang(**sizes: Any) -> Machine:
    """The queue also has an application without a placeholderAsk, which asks for one ordinary pod (Y4, Y9)."""
    new = Variation(design(**sizes))
    s = new.state
    plain_ask = new.scalar("plain_ask", bool, init=True)  # no policy or quota rejects this application
    plain_pods = new.variable("plain_pods", Node, range(2), init=0)

    new.replace_helper("used", lambda old, n: old(n) + plain_pods[n])
    new.replace_helper("whole_gang_fits", lambda a: s.fits_quota(s.size[a]))
    new.replace_helper("load", lambda old, n: old(n) + plain_pods[n])
    new.replace_helper("free_quota", lambda old, a: old(a) - sum_(plain_pods[n] for n in Node))

    @new.action
    def allocate_plain(n: Node) -> None:
        """The core allocates the pod without a reservation, unless a gang has the turn (Y7, Y9)."""
        require(has_ask=plain_ask)
        require(node_has_room=s.has_room(n))
        require(queue_has_room=s.fits_quota(1))
        require(no_gang_has_turn=~any_(s.has_turn(a) for a in App))  # Y7
        plain_ask.next = False
        plain_pods[n] += 1

    @new.action
    def finish_plain(n: Node) -> None:
        """The pod finishes (Y20)."""
        require(has_pod=plain_pods[n] > 0)
        plain_pods[n] -= 1

    @new.always
    def quota_never_exceeded() -> Expr:
        """Gangs and ordinary pods together never exceed the quota (Y3)."""
        return sum_(s.load(n) for n in Node) <= s.quota

    @new.always
    def gate_blocks_no_ordinary_pod() -> Expr:
        """An ordinary pod that fits can be allocated, although gangs wait for quota or the policy is FAIR (Y6, Y9)."""
        is_free = all_((s.free_quota(a) > 0) & ~s.has_begun(a) for a in App)
        return all_(
            implies(plain_ask & is_free & (s.load(n) < s.capacity[n]), new.enabled(allocate_plain, n)) for n in Node
        )

    return new


def resubmission(**sizes: Any) -> Machine:
    """The ID of the last application is submitted again (Y28). Another ID would need a new place in the order."""
    new = Variation(design(**sizes))
    s = new.state
    is_reused = new.variable("is_reused", App, bool, init=False)

    @new.action
    def reuse_id(a: App) -> None:
        """The shim creates an application with the ID of a completed one (Y28)."""
        require(is_completed=s.state[a] == AppState.COMPLETED)
        require(is_last=all_(b <= a for b in App))
        require(is_first_reuse=~is_reused[a])
        is_reused[a] = True
        s.state[a] = AppState.NEW
        s.released[a] = 0

    @new.leads_to(fairness=[new.progress()])
    def reused_id_is_accepted(a: App) -> tuple[Expr, Expr]:
        """A completed application does not prevent a new one with its ID, which reserves a whole gang again (Y28)."""
        is_submitted = is_reused[a] & (s.released[a] == 0) & (s.asks[a] + s.held(a) == 0)
        return is_submitted, (s.state[a] == AppState.ACCEPTED) & (s.asks[a] == s.size[a])

    new.weaken("ends_are_final", unless=lambda a: after(is_reused[a]) != is_reused[a])
    return new.excuse(reuse_id, reused_id_is_accepted, unless=s.policy is not Policy.FAIR and s.sizes[-1] <= s.quota)


def _has_gang_of(new: Variation, members: int) -> bool:
    """Return whether the queue accepts a gang of at least this size."""
    s = new.state
    return s.policy is not Policy.FAIR and any(members <= size <= s.quota for size in s.sizes)


def _capped_at_the_gang(m: Machine) -> Body:
    s = Variation(m).state

    def allocate_real(a: App, n: Node) -> None:
        require(s.real_asks[a] > 0, s.unreleased(a) == 0, s.has_room(n), s.fits_quota(1), s.claimed(a) < s.size[a])
        s.real_asks[a] -= 1
        s.reals[a, n] += 1
        s.state[a] = AppState.RUNNING

    return allocate_real


def _behind_every_gang(m: Machine) -> Body:
    s = Variation(m).state

    def allocate_plain(n: Node) -> None:
        require(s.plain_ask, s.has_room(n), s.fits_quota(1), all_(s.asks[a] == 0 for a in App))
        s.plain_ask.next = False
        s.plain_pods[n] += 1

    return allocate_plain


MUTANTS: Final = (
    Mutant(
        "any_group",
        "Y15, Y16: a real ask takes a placeholder of another task group",
        "replacement_stays_in_its_group",
        task_groups,
        (drop_guard("replace", "same_group"),),
    ),
    Mutant(
        "gang_is_the_maximum",
        "Y9: an application gets no more than its gang",
        "gang_is_no_maximum",
        growth,
        (rewritten("allocate_real", _capped_at_the_gang, "the normal cycle stops at the size of the gang"),),
    ),
    Mutant(
        "flag_is_lost",
        "Y29: a recovered placeholder is taken for a regular allocation",
        "recovery_keeps_placeholders",
        recovery,
        (drop_guard("recover", "flag_is_copied"),),
    ),
    Mutant(
        "gate_blocks_ordinary_pods",
        "Y9: a gang that waits for quota stops an application without a gang",
        "gate_blocks_no_ordinary_pod",
        without_gang,
        (rewritten("allocate_plain", _behind_every_gang, "an ordinary pod waits while any placeholder is pending"),),
    ),
    Mutant(
        "id_stays_completed",
        "Y28: the core takes the new application for the completed one",
        "reused_id_is_accepted",
        resubmission,
        (without_update("reuse_id", "state"),),
    ),
)
