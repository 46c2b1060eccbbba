"""Looks for a fault at drawn sizes and values, for ``check --draws`` and before a proof. Start at `search`.

A *point* is a value for each parameter of a spec.

- `space` finds out, by trial builds, which parameters are sizes, values and tuples.
- `examples` lists points that often show a fault, and `strategies` has Hypothesis draw others.
- `shrinking` has Hypothesis make a failing point smaller.
"""
