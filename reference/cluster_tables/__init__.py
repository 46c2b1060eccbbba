"""Reads a cluster as it is now from a table of nodes and a table of jobs, or from Slurm's commands.

    nodes, slurm_nodes    what each node has, and what the table says is in use; both give a ``node_table``
    jobs, slurm_jobs      the waiting jobs, and the running ones with their nodes
    running               binds the running jobs, and keeps the rest of each node's use as a total
    slurm_doubts          finds the jobs about which Slurm's outputs say too little
    table_doubts          finds the unread columns of nodes, unknown capacities, and text in an assumed encoding
    assembly              calls these in turn

Both tables may describe the same use, which must count once. Use that neither states is unknown, and not idle.
What a reader leaves out is an error, an ``Omission`` that puts gangs in doubt, or a warning if it changes no answer.
"""
