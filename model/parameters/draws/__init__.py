"""Looks for a fault in other sets of sizes and values, for ``check --draws`` and before a proof. Start at `campaign`.

Every reported violation comes from a search of the fully built spec, so a mistake here can miss a fault, but cannot
invent one.

- `space` says which parameters may change, and to what, given their `model.parameters.shape`.
- `nearby` draws small sets with one more element. `examples` lists sets that often show a fault, such as the spec's
  `thresholds`, and `strategies` has Hypothesis draw large or related numbers.
- `search` builds the spec at a set, and `counterexamples` explores it.
- `nearby_batches` covers `batches` of sets around each nearby one, with one compiled `batch_search`.
- `small_values` covers every small value, and is the only part that an answer of HOLDS trusts. `sampling` searches
  its box without a build for each set, and `parts` has the smaller boxes to which it falls back.
- `faults` marks the stuck runs that are poor examples, and `findings` keeps the best one of each property.
  `shrinking` has Hypothesis simplify a failing set, and `coverage` counts the others.
"""
