"""Enumerate all small clusters ("worlds") up to renaming, to find where a policy misses a gang that fits.

``scopes.py`` defines the worlds, ``truth.py`` solves them exhaustively, ``play.py`` runs the policies and ``table.py``
counts. ``python -m solver_placement.small_scope`` regenerates ``results.json``.
"""
