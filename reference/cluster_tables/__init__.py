"""Reads a cluster as it is now from a table of nodes and a table of jobs, or from Slurm's commands.

Commands such as `compare` and `review` then answer which of the waiting jobs can start there. The main modules:

    nodes, slurm_nodes    what each node has, and what the table says is in use; both give a ``node_table``
    jobs, slurm_jobs      the waiting jobs, and the running ones with their nodes
    running               puts the running jobs on their nodes, and keeps the rest of each node's use as a total
    slurm_doubts          finds the jobs about which Slurm's outputs say too little
    table_doubts          finds the unread columns of nodes, unknown capacities, and text in an assumed encoding
    assembly              calls these in turn

A node's *use* is the amount of its resources that is taken. Both tables may describe the same use, which must count
once. If neither states it, it is unknown, and the node is not taken to be idle.

Nothing in the input is skipped silently. It causes an error, or a warning if it changes no answer, or an ``Omission``.
That is a record of what the cluster lacks, and puts the answers about the affected jobs in doubt.
"""
