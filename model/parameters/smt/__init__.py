"""The calls of z3 and the terms that the family of a spec shares with the prover."""
