"""Runs the schedulers that users write, which may crash, hang or return nonsense.

A *policy* is a scheduler: it maps a cluster to a placement. A user supplies one as a Python function, as
``FILE.py:NAME``, as ``exec:COMMAND`` for a program in any language, or as a registered module.

``reference.framework.registry.get_policy`` wraps each in a ``Guard`` (guard.py), which turns a crash, a hang or an
invalid placement into one error, ``PolicyError``. So if ``mine.py:place`` overfills a node, the user is told that, and
gets no comparison in which it beats the optimum.

A user's file is loaded in one of two ways:

- The command line and the function ``fuzz`` run it in a process of its own (files.py, host.py), with the same guard.
- Other Python callers import it into their own process (imports.py), so that they can share objects with it.

A call goes through these modules:

    loading    finds the policy, and wraps it in a Guard
    guard      reads the options, and checks the answer (evictions, properties)
    session    is the run that the call belongs to: one decision, or a whole simulation (runs, monitor)
    instance   keeps the policy's state, and calls it here (calls), in its file's process (files), or as a program
    results    converts what it returns

`drivers` does the same for a *driver*, the user's adapter between a scheduler and a spec.
"""
