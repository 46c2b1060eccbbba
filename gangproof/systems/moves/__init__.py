"""The steps that start a gang by moving running pods, for ``compare``, ``review`` and ``what-if --moves``.

Kubernetes cannot move a pod. It can evict one, and a scheduler then chooses the node of the replacement. So the solver
only proposes which pods should leave. `batches` makes steps of that, `following` runs them through the transition
model, `search` picks the least harmful steps that work, and `commands` writes them for kubectl.
"""
