"""Turns a machine into a *ground* program: one without quantifiers or symbols, which an engine can run quickly.

A *machine* is what a spec builds: variables, actions and properties. A *symbol*, such as ``j``, stands for any job. A
*cell* is one entry of a variable, such as ``held[job1]``, and the program refers to it by number.

With two jobs, the action ``take(j)`` and its guard ``sum_(held[k] for k in Job) < 3`` become two *instances*::

    take(job1)   if cell0 + cell1 < 3 then cell0 += 1
    take(job2)   if cell0 + cell1 < 3 then cell1 += 1

A property becomes *events*: conditions whose first occurrence a search reports. One is that the property is
violated. Another is that its *premise* is true: the condition under which the property demands anything.

Start at `lower`. It has `grounding` unroll each expression, and `effects` combine the writes of an instance. The
results are nodes of one graph, in `ground`, where equal expressions are one node. Stored certificates depend on the
order in which those nodes are made.
"""
