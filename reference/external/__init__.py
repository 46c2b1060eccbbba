"""Policies that users supply: a function, ``FILE.py:NAME``, ``exec:COMMAND`` or a registered module.

A policy is a scheduler: it maps a cluster to a placement. ``reference.framework.registry.get_policy`` wraps each user's
policy in a ``Guard`` (guard.py), which turns a crash, a hang or an invalid placement into one error, ``PolicyError``.

For the command line and for the function ``fuzz``, a user's file runs in a process of its own (files.py, host.py),
where the same classes guard it. Other Python callers import the file into their own process (imports.py), so that they
can share objects with their policy.
"""
