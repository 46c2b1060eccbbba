"""Breadth-first search over packed states, in shards, with budgets, checkpoints and spilling to disk.

Threads expand a round of states, then merge the results shard by shard in a fixed order. Counts and traces therefore
do not depend on the number of threads, and a search can stop between two rounds. A checkpoint stores only data that
cannot be recomputed, and identifies its spec by digest.
"""
