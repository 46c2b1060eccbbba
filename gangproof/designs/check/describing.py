"""Adds to a verdict what its answer says beside the results of the search.

The engine knows only states and properties. The answer also says what the spec models, as in "(the design document)",
lists its *main* properties with a sentence each, and shows last the violations that a user's changed spec has merely
*inherited* from the original.
"""

from collections.abc import Sequence
from dataclasses import replace

from gangproof.designs.selection import inherited_violations
from model.language import Machine
from model.results.leading import MainProperty
from model.results.main_properties import main_properties
from model.results.verdict import Outcome, Verdict
from specs._support.subjects import remark_on_code, subject_of, untested_limits


def described(verdict: Verdict, built: Machine, names: Sequence[str], assumption: str) -> Verdict:
    """Return ``verdict`` with those facts about ``built``. ``names`` are the properties that the user has selected."""
    background = replace(
        verdict.background,
        about=subject_of(built),
        main=_main_properties(verdict, built, names),
        see_also=remark_on_code(built),
    )
    inherited = replace(verdict.inherited, violations=inherited_violations(built, verdict))
    return replace(verdict, background=background, inherited=inherited, assumption=assumption)


def _main_properties(verdict: Verdict, built: Machine, names: Sequence[str]) -> tuple[MainProperty, ...]:
    machines = [built, *(part.machine for part in verdict.scopes)]
    main = {claim.name: claim for owner in machines for claim in main_properties(owner, names)}
    # At one set of sizes, a limit may hold only because no scheduler could exceed it. Its sentence then says so.
    if not verdict.scopes:
        for name, why in untested_limits(built).items():
            if name in main and verdict[name].outcome is Outcome.HOLDS:
                main[name] = replace(main[name], sentence=f"{main[name].sentence} {why}")
    return tuple(main.values())
