"""Hypothesis strategies for testing schedulers and the solver.

`boundaries` draws the clusters of ``fuzz --policy``, and `histories` its traces of jobs. `small` lists all tiny
clusters, and `contended` draws gangs that compete for room.
"""

GPU = "nvidia.com/gpu"
"""The resource that generated clusters have beside CPU and memory. Some nodes lack it."""
