"""Adds to a verdict what its answer says beside the results of the search.

The engine knows only states and properties. The answer also says what the spec models, as in "(the design document)",
lists its *main* properties with a sentence each, and shows last the violations that a user's changed spec has merely
*inherited* from the original.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from gangproof.designs.selection import inherited_violations
from model.explore.coverage.blocked import conjuncts_of
from model.language import Machine
from model.results.leading import MainProperty
from model.results.main_properties import main_properties
from model.results.verdict import Outcome, Verdict
from specs._support.subjects import is_own, remark_on_code, subject_of, untested_limits

_MAX_STATES: Final = 100_000
"""A larger spec may have too many initial states to list."""


def described(verdict: Verdict, built: Machine, names: Sequence[str], assumption: str) -> Verdict:
    """Return ``verdict`` with those facts about ``built``. ``names`` are the properties that the user has selected."""
    background = replace(
        verdict.background,
        about=subject_of(built),
        is_own=is_own(built),
        obstacle=_obstacle(verdict, built),
        main=_main_properties(verdict, built, names),
        see_also=remark_on_code(built),
    )
    inherited = replace(verdict.inherited, violations=inherited_violations(built, verdict))
    return replace(verdict, background=background, inherited=inherited, assumption=assumption)


def _obstacle(verdict: Verdict, built: Machine) -> str:
    """A condition that is never true is false at the start too, so that state can supply its numbers."""
    unseen = verdict.audit.unseen
    if verdict.outcome is not Outcome.VACUOUS or verdict.scopes or unseen is None:
        return ""
    blocked = next((each for each in unseen.blocked if each.action in verdict.never_fired[:1]), None)
    if blocked is None or verdict.coverage.distinct_states > _MAX_STATES:
        return ""
    from model.explain.guards import blocking_amount  # slow to load, and most verdicts need no explanation

    action = next(action for action in built.actions if action.name == blocked.action)
    conjuncts = conjuncts_of(action)
    never_true = [conjuncts[numbers[0]] for numbers in blocked.never_together if len(numbers) == 1]
    return blocking_amount(built, action, never_true) if never_true else ""


def _main_properties(verdict: Verdict, built: Machine, names: Sequence[str]) -> tuple[MainProperty, ...]:
    machines = [built, *(part.machine for part in verdict.scopes)]
    main = {claim.name: claim for owner in machines for claim in main_properties(owner, names)}
    # At one set of sizes, a limit may hold only because no scheduler could exceed it. Its sentence then says so.
    if not verdict.scopes:
        for name, why in untested_limits(built).items():
            if name in main and verdict[name].outcome is Outcome.HOLDS:
                main[name] = replace(main[name], sentence=f"{main[name].sentence} {why}")
    return tuple(main.values())
