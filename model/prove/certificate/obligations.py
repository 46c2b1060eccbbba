"""The checks of a certificate, which together are a proof by k-induction.

Each check asks for a counterexample, so the solver must answer unsat. The checks use only the names that
`definitions` gives to the initial states, the steps, the invariant and the claims.
"""

from collections.abc import Iterator, Mapping, Sequence

from model.prove.certificate.contents import FilePart, disjunction, in_state
from model.prove.certificate.syntax import SExpr
from model.prove.claims import Claim


def proof_obligations(
    claims: Sequence[Claim], calls_by_action: Mapping[str, Sequence[str]], k: int
) -> Iterator[FilePart]:
    """Yield the checks that prove ``claims`` at the induction depth ``k``."""
    state_claims = [claim.name for claim in claims if not claim.of_steps]
    step_claims = [claim.name for claim in claims if claim.of_steps]
    yield from _base_case(step_claims, k)

    # The inductive step leads from the last state of the hypothesis to state k. One check for each action lets a
    # failure name its action.
    hypothesis = _induction_hypothesis(step_claims, k)
    last = k - 1
    for action, calls in calls_by_action.items():
        takes_action = disjunction([in_state(f"step {call}", last) for call in calls])
        breaks_invariant = ("not", in_state("the invariant", k))
        yield from _check(f"{action} preserves the invariant", [*hypothesis, takes_action, breaks_invariant])

    for name in state_claims:
        violation = ("not", in_state(f"claim {name}", 0))
        yield from _check(f"the invariant implies {name}", [in_state("the invariant", 0), violation])
    for name in step_claims:
        bad_step = in_state(f"violates {name}", last)
        yield from _check(f"no step violates {name} where the invariant holds", [*hypothesis, bad_step])


def _base_case(step_claims: Sequence[str], k: int) -> Iterator[FilePart]:
    """Check that the first ``k`` states of every run meet the induction hypothesis."""
    run: list[SExpr] = [in_state("the start", 0)]
    for state in range(k):
        when = f"in every run of {state} steps" if state else "initially"
        yield from _check(f"the invariant holds {when}", [*run, ("not", in_state("the invariant", state))])
        if state < k - 1:
            for name in step_claims:
                bad_step = in_state(f"violates {name}", state)
                yield from _check(f"{name} is not violated by step {state + 1} of a run", [*run, bad_step])
        run.append(in_state("some step", state))


def _induction_hypothesis(step_claims: Sequence[str], k: int) -> list[SExpr]:
    """Return that ``k`` states satisfy the invariant, and are joined by steps that violate no claim."""
    hypothesis: list[SExpr] = [in_state("the invariant", state) for state in range(k)]
    for state in range(k - 1):
        hypothesis.append(in_state("some step", state))
        hypothesis += [("not", in_state(f"violates {name}", state)) for name in step_claims]
    return hypothesis


def _check(name: str, counterexample: Sequence[SExpr]) -> Iterator[FilePart]:
    what = f"the check that {name}"
    yield FilePart(what, ("push", "1"), (f"Check (expected: unsat): {name}.",))
    for condition in counterexample:
        yield FilePart(what, ("assert", condition))
    yield FilePart(what, ("check-sat",), check=name)
    yield FilePart(what, ("pop", "1"))
