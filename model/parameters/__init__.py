"""Calls a spec's function with other values of its parameters. The draws, the ranges and the proofs share this.

A *set* has a value for each parameter. In the code, its type is `Point`.

- `points` builds the machine of a set, and `tuples` keeps the length of a tuple in step with its sort.
- `shape` finds out which parameters are sizes, and how long each tuple is. Its `trials` mostly need only the spec's
  `declarations`.
- `building` gives a machine or the reason why there is none. `rejections` tells a rejection from a crash.
- `budget` limits the work of a search, in the units of `cost`.

A proof trusts `points`, `tuples` and `rejections`, so a mistake in them can give a false HOLDS.
"""
