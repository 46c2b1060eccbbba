"""Volcano's scheduler as of August 2026, and two earlier designs (``Edition``). Start at `scheduler` and `session`.

Upstream copies the state for each session. Here statements change the state in place, so the tests can check that a
discarded statement leaves no trace. Plugins use exact fractions where upstream uses floats. ``NodeChooser.best_of`` is
the rule for choosing a node, and `index` computes the same answer incrementally.
"""
