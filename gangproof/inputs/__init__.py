"""Turns the arguments of a function about a cluster into a ``Cluster``.

``compare("jobs.csv", nodes="8:gpu=8")`` and ``review_cluster([node, job])`` get inputs in many forms, but there is
only one reader for each format, and it reads text. So whatever is in memory is first written as text:

    kinds               decides which part of the arguments is a cluster, and which a table of jobs
    in_memory, objects  write a DataFrame as CSV, and Kubernetes objects or a Cluster as JSON
    loading             reads files into a cluster
    job_table           reads a table of jobs with its nodes, which ``node_reading`` finds
    simulation_input    does the same for a trace and the settings of a simulation
    setups              gives each policy the input with its own configuration
"""
