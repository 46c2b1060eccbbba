"""Exact CP-SAT models of the counted problem, over single nodes or over patterns.

An objective is written once, for a window: the part of a packing that may change. The whole cluster gives the exact
model, pooled nodes the relaxation, and a few nodes a search step. Large clusters thus use the code that brute force
checks on small ones.
"""
