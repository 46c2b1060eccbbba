"""Compares greedy policies with the optimum, and says why one falls short.

A *policy* is a function from a cluster to a placement. That it admits 2 gangs where the solver admits 3 does not tell
its author what to change. So we ask the solver further questions, each with more of the policy's decisions kept, and
then shrink the input for as long as the loss remains.

For example, a policy spreads two pods of 4 GPUs over two nodes of 8, and a pod of 8 GPUs then waits. The optimum admits
all three, so the *gap* is 1/3. It still does with the first pod's node kept, but not with the second's as well. That
decision is the *regret*. A smallest part of the input on which the policy still loses is the *witness*.

Read ``compare.py`` first. It takes these steps:

    baseline, optima    the fair question to the solver for each policy, and its answer
    measuring           a policy's run, and its gap
    studies             why it loses: by its packing (losses), one decision (regrets), the pods that already run
                        (stranding, moves), or chance (ties)
    witness, shrink     the smallest input with the same loss

``worst_case.py`` searches instead for the workload on which a policy loses most. README.md defines the measures.
"""
