"""Turns a machine into a *ground* program: one without quantifiers or symbols, which an engine can run quickly.

With two jobs, the action ``take(j)`` and its guard ``sum_(held[k] for k in Job) < 3`` become two *instances*::

    take(job1)   if cell0 + cell1 < 3 then cell0 += 1
    take(job2)   if cell0 + cell1 < 3 then cell1 += 1

A property becomes *events*: conditions whose first occurrence a search reports, such as a violation or a premise.

Start at `lower`. It has `grounding` unroll each expression, and `effects` combine the writes of an instance. The
results are nodes of one graph, in `ground`, where equal expressions are one node. Stored certificates depend on the
order in which those nodes are made.
"""
