"""Finds the workload that breaks a configuration, for those who have queues and nodes but no jobs yet.

A review judges the gangs that it is given. Here we make the gangs up: two to four at a time, as large as the nodes,
quotas and shares allow. Each of them starts when it is alone, so if they deadlock together, the configuration is at
fault. For example, two queues under a parent with a maximum of 4 GPUs each get a gang of 4 GPUs, and each gang can
reserve half of that maximum.

| Module | Job |
|---|---|
| gangs, manifests | A drawn gang, and the objects that a user would submit for it |
| tenants, pools | Who may submit gangs, and which pods fit their nodes and limits |
| drawing | The workloads to try |
| flaws | What a workload can show, the worst first |
| judge | The verdicts of one workload, from the same reader and verifier as a plain review |
| search | Tries the workloads, and shrinks the worst |
| settings | Tries the usual remedies against new draws |
| ordinary | Plays a service, small jobs and gangs before and after a remedy |
| api, results, answer | Joins the result with the review of the input |

This is a test. It finds no flaw that needs other gangs than these, so it never gives HOLDS.
"""
