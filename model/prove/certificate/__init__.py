"""SMT-LIB 2 proof certificates, and their check with cvc5.

A certificate is written from the ground program over integers, independently of the prover's encoding. Only its
lemmas are read back: `check` regenerates the rest from the spec and compares. `run_cvc5` runs in a separate process
that imports nothing of this project.

The entries of a file:

- `(set-info :spec ...)`, `:parameter`, `:claim`, `:k`: the spec, its parameters, the proved properties and the
  induction depth.
- `|reals[app1, node1]|`: a cell of the state. A prime marks the next state.
- `|can allocate(app1, node2)|`, `|step ...|`, `|lemma 1|`: the guard of an action, its step, and a lemma.
"""
