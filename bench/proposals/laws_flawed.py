"""YuniKorn's laws of preemption, for pods of replica sets on one node, in a tree of queues with two resources.

A guarantee of 0 is one that is not set. Each preemption has one victim. Fences and the delay are left out.
"""

from model.language import Expr, Machine, Sort, all_, any_, by_size, implies, ite, require, sum_


class Pod(Sort):
    """A pod of a replica set: if it is preempted, it is created again."""


class Queue(Sort):
    """A leaf queue."""


class Tenant(Sort):
    """A parent queue."""


def laws(
    pods: int = 4,
    queues: int = 3,
    tenants: int = 2,
    priority: int | tuple[int, ...] = (0, 0, 0, 1),
    cpu: int | tuple[int, ...] = 1,
    gpu: int | tuple[int, ...] = (0, 0, 0, 1),
    queue_cpu: int | tuple[int, ...] = 1,
    queue_gpu: int | tuple[int, ...] = 0,
    tenant_cpu: int | tuple[int, ...] = (2, 1),
    tenant_gpu: int | tuple[int, ...] = 0,
    node_cpu: int = 3,
    node_gpu: int = 1,
    repaired: bool = False,
) -> Machine:
    """A queue without a guarantee uses that of its parent. With `repaired`, it never preempts a sibling."""
    m = Machine("laws")
    m.sort(Pod, pods)
    m.sort(Queue, queues)
    m.sort(Tenant, tenants)
    queue_of = m.mapping("queue_of", Pod, Queue, by_size(lambda: [p % queues for p in range(pods)]))
    parent_of = m.mapping("parent_of", Queue, Tenant, by_size(lambda: [q // 2 % tenants for q in range(queues)]))
    prio = m.constant("priority", Pod, priority)
    resources = [
        (
            m.constant("cpu", Pod, cpu),
            m.constant("queue_cpu", Queue, queue_cpu),
            m.constant("tenant_cpu", Tenant, tenant_cpu),
            node_cpu,
        ),
        (
            m.constant("gpu", Pod, gpu),
            m.constant("queue_gpu", Queue, queue_gpu),
            m.constant("tenant_gpu", Tenant, tenant_gpu),
            node_gpu,
        ),
    ]
    running = m.variable("running", Pod, bool, init=False)

    def tenant_of(p: Pod):
        return parent_of[queue_of[p]]

    def on_node(request) -> Expr:
        return sum_(ite(running[o], request[o], 0) for o in Pod)

    def in_queue(request, p: Pod) -> Expr:
        return sum_(ite(running[o] & (queue_of[o] == queue_of[p]), request[o], 0) for o in Pod)

    def in_tenant(request, p: Pod) -> Expr:
        return sum_(ite(running[o] & (tenant_of(o) == tenant_of(p)), request[o], 0) for o in Pod)

    def fits(p: Pod) -> Expr:
        return all_([on_node(request) + request[p] <= room for request, _, _, room in resources])

    def has_guarantee(p: Pod) -> Expr:
        return any_([own[queue_of[p]] > 0 for _, own, _, _ in resources])

    def is_under(p: Pod) -> Expr:
        leaf = any_([(request[p] > 0) & (in_queue(request, p) < own[queue_of[p]]) for request, own, _, _ in resources])
        parent = any_(
            [(request[p] > 0) & (in_tenant(request, p) < up[tenant_of(p)]) for request, _, up, _ in resources]
        )
        return ite(has_guarantee(p), leaf, parent)

    def keeps_guarantees(v: Pod, p: Pod) -> Expr:
        leaf = all_(
            [
                implies(request[v] > 0, in_queue(request, v) - request[v] >= own[queue_of[v]])
                for request, own, _, _ in resources
            ]
        )
        parent = all_(
            [
                implies(request[v] > 0, in_tenant(request, v) - request[v] >= up[tenant_of(v)])
                for request, _, up, _ in resources
            ]
        )
        return leaf & ((tenant_of(v) == tenant_of(p)) | parent)

    @m.action
    def schedule(p: Pod) -> None:
        require(~running[p], fits(p))
        running[p] = True

    @m.action
    def preempt(p: Pod, v: Pod) -> None:
        """The node is reserved for p, so the victim v cannot slip back before it."""
        require(~running[p], running[v], ~fits(p))
        require(
            makes_room=all_([on_node(request) - request[v] + request[p] <= room for request, _, _, room in resources])
        )
        require(law2=keeps_guarantees(v, p), law3=queue_of[v] != queue_of[p], law4=is_under(p), law6=prio[v] <= prio[p])
        if repaired:
            require(spares_siblings=has_guarantee(p) | (tenant_of(v) != tenant_of(p)))
        running[v] = False
        running[p] = True

    @m.terminal
    def settled() -> Expr:
        return ~m.any_enabled()

    @m.always
    def node_is_not_overfull() -> Expr:
        """Running pods fit the node."""
        return all_([on_node(request) <= room for request, _, _, room in resources])

    @m.eventually(fairness=[m.progress()])
    def no_preemption_loop() -> Expr:
        """Without new pods, preemption stops. The design claims that the laws ensure this."""
        return ~m.any_enabled()

    return m
