"""Tenants share one ClusterQueue, and the one that has used least goes first (after Kueue's KEP-4136)."""

import enum

from model.language import (
    Expr,
    Machine,
    Sort,
    after,
    all_,
    any_,
    each,
    implies,
    is_argmin,
    ite,
    require,
    share,
    sum_,
    weak,
)

SCALE = 4  # usage is recorded in quarters


class Workload(Sort):
    """A gang that is admitted as a whole. It is submitted again after it ends."""


class Tenant(Sort):
    """A LocalQueue."""


class Resource(Sort):
    """A resource."""


class Phase(enum.Enum):
    IDLE = 0
    PENDING = 1
    RUNNING = 2


def usage(
    tenant: tuple[int, ...] = (0, 0, 1),
    cpu: tuple[int, ...] = (1, 1, 1),
    gpu: tuple[int, ...] = (1, 0, 1),
    priority: tuple[int, ...] = (0, 0, 0),
    weight: tuple[int, ...] = (1, 1),
    cpu_quota: int = 2,
    gpu_quota: int = 2,
    gpu_price: int = 2,
    sampling: int = 2,
    half_life: int = 2,
) -> Machine:
    """One StrictFIFO ClusterQueue. Usage is sampled every ``sampling`` units of time, and decays with ``half_life``."""
    if max(cpu) > cpu_quota or max(gpu) > gpu_quota:
        raise ValueError("each workload must fit the quota")
    alpha = round(SCALE * (1 - 0.5 ** (sampling / half_life)))
    m = Machine("usage")
    m.sort(Tenant, len(weight))
    m.sort(Workload, len(tenant))
    m.sort(Resource, names=["cpu", "gpu"])
    owner = m.mapping("owner", Workload, Tenant, tenant)
    request = m.constant("request", (Workload, Resource), list(zip(cpu, gpu)))
    quota = m.constant("quota", Resource, [cpu_quota, gpu_quota])
    price = m.constant("price", Resource, [1, gpu_price])
    importance = m.constant("importance", Tenant, weight)
    prio = m.constant("prio", Workload, priority)
    phase = m.variable("phase", Workload, Phase, init=Phase.IDLE)
    by_age = m.queue("by_age", Workload)
    consumed = m.variable("consumed", (Tenant, Resource), range(SCALE * max(cpu_quota, gpu_quota) + 1), init=0)
    served = m.variable("served", Tenant, bool, init=False)  # only for the properties
    interval = m.timer("interval", most=sampling)
    tick = m.clock(interval)

    def used(t, r):
        return sum_(ite((phase[w] == Phase.RUNNING) & (owner[w] == t), request[w, r], 0) for w in Workload)

    def score(t):
        return share(sum_(consumed[t, r] * price[r] for r in Resource), importance[t])

    @m.action
    def submit(w: Workload) -> None:
        require(phase[w] == Phase.IDLE)
        phase[w] = Phase.PENDING
        by_age.append(w)

    @m.action
    def admit(w: Workload) -> None:
        """Admit the first by usage, priority and age, if it fits."""
        require(
            is_argmin(
                w, lambda v: (score(owner[v]), -prio[v], by_age.position(v)), where=lambda v: phase[v] == Phase.PENDING
            )
        )
        require(all_(sum_(used(t, r) for t in Tenant) + request[w, r] <= quota[r] for r in Resource))
        phase[w] = Phase.RUNNING
        served[owner[w]] = True
        by_age.remove(w)

    @m.action
    def finish(w: Workload) -> None:
        require(phase[w] == Phase.RUNNING)
        phase[w] = Phase.IDLE

    @m.action
    def sample() -> None:
        """Blend the present usage into each tenant's record."""
        require(~interval.running())
        interval.start()
        for t in Tenant:
            for r in Resource:
                consumed[t, r] = (SCALE - alpha) * consumed[t, r] // SCALE + alpha * used(t, r)

    @m.always
    def quota_holds() -> Expr:
        """Running workloads stay within the quota."""
        return all_(sum_(used(t, r) for t in Tenant) <= quota[r] for r in Resource)

    @m.step
    def lighter_tenant_goes_first() -> Expr:
        """A tenant that already runs something does not overtake one that has never run anything."""
        return all_(
            implies(
                (phase[w] == Phase.PENDING)
                & (after(phase[w]) == Phase.RUNNING)
                & (phase[v] == Phase.PENDING)
                & ~served[owner[v]],
                all_(used(owner[w], r) == 0 for r in Resource),
            )
            for w in Workload
            for v in Workload
        )

    @m.leads_to(fairness=[weak(admit), weak(each(finish)), weak(sample), weak(tick)])
    def no_tenant_starves(t: Tenant) -> tuple[Expr, Expr]:
        """A tenant that waits with a workload of the top priority gets to run something."""
        # Rounding makes unequal usage equal, and then priority decides. So lower priorities are left out.
        waits = any_(
            (phase[w] == Phase.PENDING) & (owner[w] == t) & all_(prio[v] <= prio[w] for v in Workload) for w in Workload
        )
        return waits, any_(used(t, r) > 0 for r in Resource)

    m.main(quota_holds, lighter_tenant_goes_first, no_tenant_starves)
    return m
