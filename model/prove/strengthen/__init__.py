"""Learns lemmas that make properties inductive.

Explored states only suggest lemmas; the solver proves each one initially and for every step. `equalities` comes
first, because short clauses cannot express conserved sums. `learn` then excludes each counterexample to induction,
`schema` generalises a lemma to all elements, and `shrink` keeps the part that each property needs.
"""
