"""What a table of nodes was read as."""


def free_gpus(result):
    """Return the GPUs that new pods may take, by node."""
    cluster = result.snapshot
    free = cluster.free_by_node()
    return {node.name: free[node.name].amount("gpu") / 1000 for node in cluster.nodes if node.schedulable}
