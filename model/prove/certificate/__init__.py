"""SMT-LIB 2 proof certificates, and their check with cvc5.

A certificate is written from the ground program over integers, independently of the prover's encoding. Only its
lemmas are read back: `check` regenerates the rest from the spec and compares. `run_cvc5` runs in a separate process
that imports nothing of this project.
"""
