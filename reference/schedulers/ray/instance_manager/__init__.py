"""Ray's instance manager: the instance life cycle, the reconciler and its subscribers.

Start at ``reconciler.py`` (one loop), then ``life_cycle.py`` (transitions), ``sync.py`` (observed changes),
``stuck.py``, ``scale.py`` and ``step.py`` (actions).
"""
