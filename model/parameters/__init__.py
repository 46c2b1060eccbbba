"""Calls a spec's function with other values of its parameters.

A spec is a Python function that builds a *machine*: variables, actions and properties. A *set* is one value for each of
its parameters, such as ``nodes=3 capacity=2``. In the code, its type is `Point`. A *sort* is a kind of element, such as
``Node``, and a *size* is a parameter that says how many elements a sort has. A tuple may have an item for each element.

The checks of sampled sets (`draws`), the checks of every set in some `ranges`, and the proofs share these modules:

- `points` builds the machine of a set, and `tuples` keeps the length of a tuple in step with its sort.
- `shape` finds out which parameters are sizes, and how long each tuple is. It tries other values (`trials`),
  and for most of those it runs the function only as far as its first action or property (`declarations`).
- `building` gives a machine or the reason why there is none. `rejections` tells a spec that refuses a set on
  purpose from one that crashes on it.
- `budget` limits the work of a search, in the units of `cost`.

A proof trusts `points`, `tuples` and `rejections`, so a mistake in them can give a false HOLDS.
"""
