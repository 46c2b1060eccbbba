"""The z3 code that `model.parameters.family` shares with the provers.

- `solving` runs a query within a time limit, and `ctrl_c` ends a running one on request.
- `arithmetic` builds z3 formulas about numbers.
- `signature` declares the z3 sorts and functions that stand for a machine's elements and variables.
- `terms` simplifies, substitutes and names the spec's own expressions, before they become formulas.
"""
