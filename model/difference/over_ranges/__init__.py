"""Judges a change at every set of some ranges, as in ``gangproof diff old.py new.py quota=1..6``. Start at `judging`.

What a change does at one set is a collection of `model.difference.facts`, such as "reclaim_stops has healed". Two
routes lead to them. `plain` reads them from a plain diff of that set. `symbolic` searches both specs with one set of
binary decision diagrams, so that "healed" is ``violated_before & ~violated_now`` for all sets at once. It compares
their `runs`, their `failures` and their costs. A `Census` chooses between the two routes, compares them at a
few sets, and takes plainly the sets that the diagrams leave in doubt.
`model.parameters.ranges.cover` says what a *box* is, and how it *opens*.

The answer follows from the `Tally` of all sets. Each run in it comes from a plain diff, so a mistake in `symbolic` can
give a wrong count or a false HOLDS, but no false VIOLATED.
"""
