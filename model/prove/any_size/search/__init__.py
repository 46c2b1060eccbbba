"""Guesses lemmas and counterexamples. Every guess is checked elsewhere, so a mistake here gives only UNKNOWN.

- `guesses` suggests `relations` and `clauses` over a spec's own `phrases` that hold in random `walks`.
  `entries` and `admission` add what remains true of a guard.
- `candidates` fills a few templates from small instances, which is faster for a large spec.
- `attempts` orders both kinds, the cheapest first. `weights` chooses the sums that a query compares.
- `support` searches them for an inductive invariant. Guessing, its `evaluation` and all `tries` share one `budget`.
- `progress` guesses `stages` and `ranks`, or takes the `stated_rank`. Its `obstacles` tell the user what to write.
- For loops, `tails` follows `plans` of `deductions`, which are made of `measures` and tested on `waiting_steps`.
- If that fails, `counterexamples` searches for a real one at the `points` that the smallest `failures` suggest.
"""
