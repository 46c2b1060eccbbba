"""Looks for a fault at drawn sizes and values, for ``check --draws`` and before a proof. Start at `campaign`.

A *point* is a value for each parameter of a spec. Every reported violation comes from a search of the fully built spec,
so a mistake here can miss a fault, but cannot invent one.

- `space` finds out, by `trials`, which parameters are sizes, values, tuples and switches.
- `examples` lists points that often show a fault, such as the spec's `thresholds`.
  `strategies` has Hypothesis draw others, and `uniform` draws those at the given sizes.
- `search` builds the spec at a point, and `counterexamples` explores it, within a budget in units of `parameters.cost`.
- `screening` covers many more points with one compiled `screen`, from the spec's `declarations` alone.
- `small_values` covers every small value, and is the only part that an answer of HOLDS trusts.
- `faults` decides which stuck runs count, and `shrinking` has Hypothesis simplify a failing point.
"""
