"""Certificates of proofs for any size and value: a second translation of the spec, with quantifiers, for cvc5.

A bug in the prover's logic could give a false proof. So this package states each proof again, with code of its own, for
another solver. From the prover it takes only the guesses: lemmas, stages, ranks and `deductions`. For the property
``sum_(held[j] for j in Job) <= quota``, one *obligation* is that ``take(j)`` preserves it. The sum becomes a *counter*,
a function of the state with laws such as "it changes by what ``held[j]`` changes by", and cvc5 must find no exception.

A *lemma* is a further invariant that a proof needs. *Stages* are a chain of facts that ends in a contradiction, such as
for a deadlocked state. A *rank* is a number that the steps lower, so that a wait must end. If runs can loop, each
*deduction* adds a fact that holds from some point of a run on, in its *tail*.

The prover and this package share `model.parameters.family`. A mistake there, or in these modules, can give a false
VERIFIED:

- `formulas` has the terms, and `translation` turns the machine into them.
- `obligations` lists what makes the claims true, and `tails` has the rules for liveness with loops.
- `counters` replaces sums by functions, and `laws` says what holds of those.
- `products` does the same for multiplication, and `orders` has the rule that some element is first.
- `queries` prints an obligation as SMT-LIB, and `check` has cvc5 refute each.

`notation` and `file` print and read what is not trusted.
"""
