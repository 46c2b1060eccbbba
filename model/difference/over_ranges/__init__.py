"""Judges a change at every set of some ranges, as in ``gangproof diff old.py new.py quota=1..6``. Start at `judging`.

What a change does at one set is a collection of `facts`, such as "reclaim_stops has healed" or "a run is lost". Two
routes lead to them. `plain` reads them from a plain diff of that set. `symbolic` searches both specs with one set of
binary decision diagrams, so that "healed" is ``violated_before & ~violated_now`` for all sets at once. A `Census`
chooses between the two, and compares them at a few sets.
`model.parameters.ranges.cover` says what a *box* is, and how it *opens*.

Diagrams only count. The verdict and each run come from plain diffs, which are merged like those of several scopes.
Every fact that can change the verdict gets such a diff. So a mistake in `symbolic` can give a wrong count or a false
HOLDS, but no false VIOLATED.
"""
