"""Proofs with Z3 for runs of any length. Start at `prover`.

- `encoding`, `arithmetic` and `claims` turn a ground program into formulas over sufficiently wide machine words.
- `unrolling` and `bounded` search for shortest counterexamples, which are replayed in the interpreter.
- `induction`, `strengthen` and `horn` are k-induction, lemma learning and Spacer.
- `certificate` writes a proof for another solver to check, and `any_size` proves properties for all sizes.
- `any_value` proves those of a scheduling cycle for all values, at fixed sizes.

Budgets inside a proof count work instead of seconds, so that the result does not depend on load.
"""

from model.prove.any_size import prove_any_size
from model.prove.prover import prove

__all__ = ["prove", "prove_any_size"]
