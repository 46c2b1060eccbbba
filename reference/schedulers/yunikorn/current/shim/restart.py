"""Restarts the scheduler. Core and shim are one process, so only the pods survive.

Source: apache/yunikorn-k8shim at 23b6b47f, pkg/cache/context.go (InitializeState). Nodes are added as drained, then
pods by age with the bound ones as allocations, and then the nodes become schedulable.
"""

from dataclasses import replace

from reference.schedulers.yunikorn.current.partition import Partition
from reference.schedulers.yunikorn.current.queue import ROOT
from reference.schedulers.yunikorn.current.shim.shim import Shim
from reference.schedulers.yunikorn.current.shim.states import TaskState
from reference.schedulers.yunikorn.current.shim.task import ShimApplication


def restart(old: Shim) -> Shim:
    """Return a new shim and partition, rebuilt from the pods.

    The placeholder timeout is not reset. It counts from the application's first pod.
    """
    pods = sorted(old.pods.there.values(), key=lambda task: task.created)
    partition, cordoned = anew(old.partition), old.partition.nodes.cordoned
    shim = Shim(partition, old.pods)
    for task in pods:
        app = old.applications[task.application]
        if app.id not in shim.applications:
            shim.add_application(_application(app, task.created))
    shim.schedule()
    shim.hear()
    shim.settle()
    for task in pods:
        node = task.node if task.state is TaskState.BOUND else ""
        copy = replace(task, state=TaskState.NEW, node=node)
        old.pods.there[task.key] = copy
        shim.add_pod(copy)
    for name in partition.nodes.index:
        if name not in cordoned:
            partition.drain_node(name, schedulable=True)
    shim.settle()
    return shim


def anew(before: Partition) -> Partition:
    """Return an empty partition with the same configuration and nodes, all drained."""
    from_nodes = before.options.root_maximum_from_nodes
    configs = [replace(q.config, maximum=None) if from_nodes and q.name == ROOT else q.config
               for q in before.queues.values()]  # fmt: skip
    partition = Partition(configs, before.options)
    partition.now, partition.steering.predicates = before.now, before.steering.predicates
    for i in before.nodes.index.values():
        partition.add_node(replace(before.nodes.nodes[i], schedulable=False))
    return partition


def _application(app: ShimApplication, created: int) -> ShimApplication:
    return ShimApplication(app.id, app.queue, app.task_groups, app.style, app.timeout_ms, app.user, app.groups, created)
