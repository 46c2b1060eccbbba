"""The first sentence of the answer of ``check``: the outcome, its reason, and how large the search was.

    VIOLATED: quota_is_kept. Step 4 breaks it.
    HOLDS: every property. 144 states (0.05 s).
    HOLDS: every property. 144 distinct states, 408 transitions, depth 9 (0.01 s, compiled in 0.04 s).    verbose

`gangproof.designs.verdict_text` words the reason. This file adds the figures.
"""

from typing import Final

from gangproof.designs.verdict_text import finding_text, told_violation
from gangproof.output.document import Duration, Headline, Timed
from gangproof.runtime.english import counted
from model.results.verdict import Verdict

_STATES_FOR_BYTES: Final = 10_000
"""With fewer states the hash table is mostly empty, so bytes per state are misleading."""


def headline(verdict: Verdict) -> str:
    """Return `headline_block` as one line, for a test report."""
    block = headline_block(verdict)
    whole = block.block(has_duration=True) if isinstance(block, Timed) else block
    return whole.text if isinstance(whole, Headline) else whole


def headline_block(verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> Headline | Timed:
    """Return the outcome with its reason, which is about the property ``shown`` if that is violated.

    Without a violation, the number of states and the time follow. ``verbose`` always adds all statistics.
    """
    coverage = verdict.coverage
    finding = f"{verdict.outcome.name}: {finding_text(verdict, shown)}"
    if told_violation(verdict) is not None and not verbose:
        return Headline(f"{finding}.")
    total = Duration(coverage.seconds + coverage.compile_seconds)
    if verdict.has_chosen_sets:  # the reason has counted the sets of the draws or ranges, in place of states
        return Timed(Headline(finding), total, ".")
    up_to = f" up to symmetry of {coverage.symmetry}" if coverage.symmetry else ""
    in_scopes = f" in {counted(len(verdict.scopes), 'scope')}" if verdict.scopes else ""
    if not verbose:
        states = counted(coverage.distinct_states, "state")
        return Timed(Headline(f"{finding}. {states}{up_to}{in_scopes}"), total, ".")
    states = counted(coverage.distinct_states, "distinct state")
    extent = in_scopes or f", {counted(coverage.transitions, 'transition')}, depth {coverage.depth}"
    remarks = [f"compiled in {coverage.compile_seconds:.2f} s"]
    if coverage.distinct_states >= _STATES_FOR_BYTES:
        remarks.append(f"{coverage.bytes_per_state:.0f} bytes per state")
    return Timed(Headline(f"{finding}. {states}{up_to}{extent}"), Duration(coverage.seconds, remarks=remarks), ".")
