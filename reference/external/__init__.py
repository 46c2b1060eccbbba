"""Policies that users supply: a function, ``FILE.py:NAME``, ``exec:COMMAND`` or a registered module.

``get_policy`` wraps each of them in a ``Guard``, so no caller needs to handle a crash, a hang or an invalid placement.
For a command and for ``fuzz``, a file runs in a process of its own (`files`, `host`), where the same classes guard it.
Other Python callers import it themselves (`imports`), so that they can share objects with their policy.
"""
