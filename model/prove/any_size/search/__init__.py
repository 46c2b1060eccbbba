"""Guesses lemmas and counterexamples. Every guess is checked elsewhere, so a mistake here gives only UNKNOWN.

- `candidates` suggests lemmas from small instances, and `attempts` orders them, the cheapest first.
- `support` searches them for an inductive invariant.
- If that fails, `counterexamples` searches for a real one at the `points` that the smallest `failures` suggest.
"""
