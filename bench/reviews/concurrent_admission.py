"""A reading of Kueue's KEP-8691 (first revision): a workload has one variant for each flavor, and migrates to better flavors."""

from __future__ import annotations

import enum

from model.language import (
    Expr,
    Machine,
    Sort,
    after,
    all_,
    among,
    any_,
    by_size,
    count_,
    each,
    implies,
    ite,
    require,
    sum_,
    weak,
    when,
)


class Job(Sort):
    """A parent workload."""


class Flavor(Sort):
    """A ResourceFlavor; the first is the most preferred."""


class Variant(enum.Enum):
    ABSENT = 0
    PENDING = 1
    RESERVED = 2  # it has quota, and waits for its admission check
    ADMITTED = 3
    EVICTED = 4  # it still has quota


def concurrent_admission(
    jobs: int = 1,
    flavors: int = 3,
    size: int | tuple[int, ...] = 1,
    quota: int | tuple[int, ...] = 1,
    has_check: int | tuple[int, ...] = 0,
    may_migrate_to: int | tuple[int, ...] = 1,
    preemptions: int = 1,
) -> Machine:
    """`may_migrate_to` is 1 for the flavors down to minPreferredFlavorName."""
    m = Machine("concurrent_admission")
    m.sort(Job, jobs)
    m.sort(Flavor, flavors, ordered=True)
    need, limit = m.constant("need", Job, size), m.constant("limit", Flavor, quota)
    checked, target = m.constant("checked", Flavor, has_check), m.constant("target", Flavor, may_migrate_to)
    variant = m.variable("variant", (Job, Flavor), Variant, init=Variant.ABSENT)
    active = m.variable("active", (Job, Flavor), bool, init=True)
    for_sibling = m.variable("for_sibling", (Job, Flavor), bool, init=False)  # the reason of an eviction
    runs_on = m.element("runs_on", Flavor, over=Job)  # the parent's admission
    done = m.variable("done", Job, bool, init=False)
    taken = m.variable("taken", Flavor, bool, init=False)  # by a regular workload of a higher priority
    preempted = m.scalar("preempted", by_size(lambda: range(preemptions + 1)), init=0)

    def holds_quota(j, f):
        return among(variant[j, f], Variant.RESERVED, Variant.ADMITTED, Variant.EVICTED)

    def admitted(j, f):
        return variant[j, f] == Variant.ADMITTED

    def fits(j, f):
        used = sum_(ite(holds_quota(k, f), need[k], 0) for k in Job)
        return (variant[j, f] == Variant.PENDING) & active[j, f] & ~taken[f] & (used + need[j] <= limit[f])

    def evict_worse_siblings(j, f):
        for g in Flavor:
            with when((g > f) & admitted(j, g)):
                variant[j, g] = Variant.EVICTED
                for_sibling[j, g] = True

    def unwanted(j, g):
        """The policy has no more use for this variant."""
        return any_(admitted(j, f) & (g != f) & ((g > f) | (target[g] == 0)) for f in Flavor)

    # The scheduler, and the controller of workloads.
    @m.action
    def schedule(j: Job, f: Flavor):
        """Siblings are tried in the order of their flavors."""
        require(fits=fits(j, f), in_order=all_(implies(g < f, ~fits(j, g)) for g in Flavor))
        with when(checked[f] == 0):
            evict_worse_siblings(j, f)
        variant[j, f] = ite(checked[f] > 0, Variant.RESERVED, Variant.ADMITTED)

    @m.action(must_fire=False)
    def check_ready(j: Job, f: Flavor):
        require(variant[j, f] == Variant.RESERVED, active[j, f])
        evict_worse_siblings(j, f)
        variant[j, f] = Variant.ADMITTED

    @m.action(must_fire=False)
    def evict_inactive(j: Job, f: Flavor):
        require(among(variant[j, f], Variant.RESERVED, Variant.ADMITTED), ~active[j, f])
        variant[j, f] = Variant.EVICTED
        for_sibling[j, f] = True

    # The controller of variants.
    @m.action
    def create(j: Job):
        require(~done[j], all_(variant[j, f] == Variant.ABSENT for f in Flavor))
        for f in Flavor:
            variant[j, f] = Variant.PENDING

    @m.action
    def admit_parent(j: Job, f: Flavor):
        require(admitted(j, f), runs_on[j].is_none())
        runs_on[j] = f

    @m.action
    def deactivate(j: Job, g: Flavor):
        require(active[j, g], unwanted(j, g))
        active[j, g] = False

    @m.action
    def stop(j: Job, f: Flavor):
        """The job is suspended. After a preemption all variants are active again; after a migration the old one is not."""
        require(variant[j, f] == Variant.EVICTED)
        variant[j, f] = Variant.PENDING
        with when(runs_on[j].is_(f)):
            runs_on[j] = None
        for g in Flavor:
            active[j, g] = ite(for_sibling[j, f], active[j, g] & (g != f), True)
        for_sibling[j, f] = False

    @m.action
    def finish(j: Job, f: Flavor):
        require(runs_on[j].is_(f), admitted(j, f))
        done[j] = True
        runs_on[j] = None
        for g in Flavor:
            variant[j, g] = Variant.ABSENT
            active[j, g] = True
            for_sibling[j, g] = False

    # Other workloads.
    @m.action
    def other_starts(f: Flavor):
        require(~taken[f], preempted < preemptions)
        taken[f] = True
        preempted.next += 1
        for j in Job:
            with when(among(variant[j, f], Variant.RESERVED, Variant.ADMITTED)):
                variant[j, f] = Variant.EVICTED

    @m.action
    def other_ends(f: Flavor):
        require(taken[f])
        taken[f] = False

    @m.always
    def one_variant_is_admitted() -> Expr:
        """At any time, at most one variant of a parent is admitted."""
        return all_(count_(admitted(j, f) for f in Flavor) <= 1 for j in Job)

    @m.step
    def migrates_only_to_targets() -> Expr:
        """A sibling ends the admission of a variant only if its flavor is better, and not below the minimum."""
        return all_(
            implies(
                admitted(j, g) & after(for_sibling[j, g]),
                any_(after(admitted(j, f)) & (f < g) & (target[f] > 0) for f in Flavor),
            )
            for j in Job
            for g in Flavor
        )

    controllers = (schedule, check_ready, evict_inactive, create, admit_parent, deactivate, stop)

    @m.always
    def starts_on_any_free_flavor() -> Expr:
        """When all controllers rest, a job runs if any flavor has room for it."""
        rest = ~m.any_enabled(but=(finish, other_starts, other_ends))
        return all_(
            implies(
                rest
                & ~done[j]
                & ~taken[f]
                & (sum_(ite(holds_quota(k, f), need[k], 0) for k in Job) + need[j] <= limit[f]),
                ~runs_on[j].is_none(),
            )
            for j in Job
            for f in Flavor
        )

    @m.finitely_often(fairness=[weak(each(action)) for action in controllers])
    def evictions_stop():
        """Jobs do not migrate for ever."""
        return stop

    @m.terminal
    def nothing_to_do() -> Expr:
        return all_(done[j] | all_(need[j] > limit[f] for f in Flavor) for j in Job)

    m.main(one_variant_is_admitted, migrates_only_to_targets, starts_on_any_free_flavor, evictions_stop)
    return m
