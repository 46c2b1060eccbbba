"""A cohort of ClusterQueues in which a workload that must borrow may preempt (after Kueue's KEP-1337)."""

import enum

from model.language import (
    Expr,
    Machine,
    Sort,
    after,
    all_,
    among,
    any_,
    each,
    implies,
    in_order,
    is_argmin,
    ite,
    let,
    local,
    require,
    sum_,
    then,
    weak,
    when,
)


class Workload(Sort):
    """A gang that is admitted as a whole."""


class Queue(Sort):
    """A ClusterQueue of the one cohort."""


class Resource(Sort):
    """A resource of the one flavor."""


class Phase(enum.Enum):
    NEW = 0
    PENDING = 1
    PARKED = 2  # inadmissible until quota is released
    ADMITTED = 3
    EVICTING = 4
    DONE = 5


def borrow(
    cpu_quota: tuple[int, ...] = (0, 0, 4),
    gpu_quota: tuple[int, ...] = (0, 0, 2),
    limit: tuple[int, ...] = (4, 4, 0),
    queue: tuple[int, ...] = (0, 1, 1),
    cpu: tuple[int, ...] = (3, 2, 1),
    gpu: tuple[int, ...] = (1, 1, 1),
    priority: tuple[int, ...] = (2, 0, 1),
    threshold: int = 1,
    priority_sorting: bool = True,
) -> Machine:
    """The defaults are the proposal's story: a standard and a best-effort queue borrow all they use from a shared one."""
    m = Machine("borrow")
    m.sort(Queue, len(cpu_quota))
    m.sort(Workload, len(queue), ordered=True)
    m.sort(Resource, names=["cpu", "gpu"])
    home = m.mapping("home", Workload, Queue, queue)
    nominal = m.constant("nominal", (Queue, Resource), list(zip(cpu_quota, gpu_quota)))
    may_borrow = m.constant("may_borrow", Queue, limit)
    request = m.constant("request", (Workload, Resource), list(zip(cpu, gpu)))
    prio = m.constant("prio", Workload, priority)
    phase = m.variable("phase", Workload, Phase, init=Phase.NEW)
    sticky = m.variable("sticky", Workload, bool, init=False)
    by_age = m.queue("by_age", Workload)
    by_admission = m.queue("by_admission", Workload)

    def holds_quota(w):
        return among(phase[w], Phase.ADMITTED, Phase.EVICTING)

    def used(q, r, present=holds_quota):
        return sum_(ite(present(w) & (home[w] == q), request[w, r], 0) for w in Workload)

    def unused(r, present=holds_quota):
        return sum_(nominal[q, r] - used(q, r, present) for q in Queue)

    def has_room(w, r, present=holds_quota):
        q = home[w]
        return (request[w, r] <= unused(r, present)) & (
            used(q, r, present) + request[w, r] <= nominal[q, r] + may_borrow[q]
        )

    def within_nominal(w, present=holds_quota):
        return all_(used(home[w], r, present) + request[w, r] <= nominal[home[w], r] for r in Resource)

    def queue_order(w):
        return ~sticky[w], -prio[w], by_age.position(w)

    def is_head(w):
        return is_argmin(w, queue_order, where=lambda v: (phase[v] == Phase.PENDING) & (home[v] == home[w]))

    def entry_order(w):
        return ~within_nominal(w), -prio[w] if priority_sorting else 0, by_age.position(w)

    def evict(c, while_borrowing):
        phase[c] = Phase.EVICTING

    def find_victims(w):
        """Remove candidates until w fits, then put back those that need not go."""
        victim = local(False, over=Workload)
        borrowing_allowed = local(True)

        def stays(v):
            return holds_quota(v) & ~victim[v]

        def lacks(r):
            return ~has_room(w, r)

        def fits():
            return all_(has_room(w, r, stays) for r in Resource) & (borrowing_allowed | within_nominal(w, stays))

        def is_low(c):
            return (prio[c] < prio[w]) & (prio[c] <= threshold)

        def is_candidate(c):
            under_nominal = all_(implies(lacks(r), used(home[w], r) < nominal[home[w], r]) for r in Resource)
            useful = any_(lacks(r) & (request[c, r] > 0) for r in Resource)
            return holds_quota(c) & useful & ite(home[c] == home[w], prio[c] < prio[w], under_nominal | is_low(c))

        def victim_order(c):
            return phase[c] != Phase.EVICTING, home[c] == home[w], prio[c], -by_admission.position(c)

        def reverse_order(c):
            return phase[c] == Phase.EVICTING, home[c] != home[w], -prio[c], by_admission.position(c)

        for c in in_order(Workload, key=victim_order, where=is_candidate):
            borrows = any_(lacks(r) & (used(home[c], r, stays) > nominal[home[c], r]) for r in Resource)
            with when(~fits() & ((home[c] == home[w]) | borrows)):
                victim[c] = True
                with when((home[c] != home[w]) & ~is_low(c)):
                    borrowing_allowed.next = False
        found = let(fits())
        for c in in_order(Workload, key=reverse_order, where=lambda c: victim[c]):
            victim[c] = False
            then()
            with when(found & ~fits()):
                victim[c] = True
        return victim, found, is_low

    @m.action
    def cycle() -> None:
        """Take the head of each queue, sort the heads, and admit them or preempt for them."""
        before = let(phase)
        claimed = local(0, over=Resource)
        acted = local(False)

        def held(v):
            return among(before[v], Phase.ADMITTED, Phase.EVICTING)

        for w in in_order(Workload, key=entry_order, where=is_head):
            fit = let(all_(has_room(w, r, held) for r in Resource))
            with when(fit & all_(claimed[r] + request[w, r] <= unused(r, held) for r in Resource)):
                phase[w] = Phase.ADMITTED
                sticky[w] = False
                by_admission.append(w)
                acted.next = True
                for r in Resource:
                    claimed[r] += request[w, r]
            then()
            with when(~fit & ~acted):
                victim, found, is_low = find_victims(w)
                with when(found):
                    acted.next = True
                    for r in Resource:
                        claimed[r] += request[w, r]
                    for v in Workload:  # a preemptor stays the head of its queue, since Kueue 0.14.1 (kueue#7157)
                        sticky[v] = ite(home[v] == home[w], v == w, sticky[v])
                    for c in in_order(Workload, where=lambda c: victim[c]):
                        evict(c, (home[c] != home[w]) & is_low(c))
                with when(~found):
                    phase[w] = Phase.PARKED
        require(any_(phase[w] != before[w] for w in Workload))

    def release(w, then_phase):
        by_admission.remove(w)
        for v in Workload:
            phase[v] = ite(v == w, then_phase, ite(phase[v] == Phase.PARKED, Phase.PENDING, phase[v]))

    @m.action
    def submit(w: Workload) -> None:
        require(phase[w] == Phase.NEW)
        phase[w] = Phase.PENDING
        by_age.append(w)

    @m.action
    def pods_gone(w: Workload) -> None:
        """An evicted workload gives its quota back, and waits again."""
        require(phase[w] == Phase.EVICTING)
        release(w, Phase.PENDING)

    @m.action
    def finish(w: Workload) -> None:
        require(phase[w] == Phase.ADMITTED)
        release(w, Phase.DONE)
        by_age.remove(w)

    @m.always
    def quota_holds() -> Expr:
        """The cohort stays within its quota, and each queue within its borrowing limit."""
        return all_((unused(r) >= 0) & (used(q, r) <= nominal[q, r] + may_borrow[q]) for q in Queue for r in Resource)

    @m.step
    def only_borrowers_lose_to_other_queues() -> Expr:
        """A victim's queue borrows, or has a waiting workload of higher priority."""
        return all_(
            implies(
                (phase[c] == Phase.ADMITTED) & (after(phase[c]) == Phase.EVICTING),
                any_(used(home[c], r) > nominal[home[c], r] for r in Resource)
                | any_((phase[w] == Phase.PENDING) & (home[w] == home[c]) & (prio[w] > prio[c]) for w in Workload),
            )
            for c in Workload
        )

    @m.leads_to(fairness=[weak(cycle), weak(each(pods_gone))])
    def no_flopping() -> tuple[Expr, Expr]:
        """Preemption comes to rest, even if no workload finishes."""
        evicting = any_(phase[w] == Phase.EVICTING for w in Workload)
        return evicting, ~evicting & ~m.enabled(cycle)

    @m.terminal
    def nothing_to_do() -> Expr:
        return all_(among(phase[w], Phase.DONE, Phase.PARKED) for w in Workload)

    m.main(quota_holds, only_borrowers_lose_to_other_queues, no_flopping)
    return m
