"""Policies that users supply: a function, ``FILE.py:NAME``, ``exec:COMMAND`` or a registered module.

``get_policy`` wraps each of them in a ``Guard``, so no caller needs to handle a crash, a hang or an invalid placement.
"""
