"""The first sentence of the answer of ``check``: the outcome and its reason.

`gangproof.designs.verdict_text` words the reason. With ``verbose``, this file adds the statistics of the search::

    VIOLATED: quota_is_kept does not hold. ... Searched: 144 distinct states, 408 transitions, depth 9 (0.01 s).
"""

from typing import Final

from gangproof.designs.verdict_text import finding_text
from gangproof.output.document import Duration, Headline, Timed
from gangproof.runtime.english import counted
from model.results.covered import in_sets
from model.results.verdict import Verdict

_STATES_FOR_BYTES: Final = 10_000
"""With fewer states the hash table is mostly empty, so bytes per state are misleading."""


def headline(verdict: Verdict) -> str:
    """Return the outcome and its reason as one line, for a test report."""
    return f"{verdict.outcome.name}: {finding_text(verdict)}."


def headline_block(verdict: Verdict, shown: str | None = None, *, verbose: bool = False) -> Headline | Timed:
    """Return the outcome with its reason, which is about the property ``shown`` if that is violated.

    ``verbose`` adds the statistics.
    """
    coverage = verdict.coverage
    finding = f"{verdict.outcome.name}: {finding_text(verdict, shown)}"
    if not verbose:
        return Headline(f"{finding}.")
    if verdict.has_chosen_sets:  # the reason has counted the sets of the draws or ranges, in place of states
        return Timed(Headline(finding), Duration(coverage.seconds + coverage.compile_seconds), ".")
    up_to = f" up to symmetry of {coverage.symmetry}" if coverage.symmetry else ""
    in_scopes = f" in {in_sets(len(verdict.scopes))}" if verdict.scopes else ""
    states = counted(coverage.distinct_states, "distinct state")
    extent = in_scopes or f", {counted(coverage.transitions, 'transition')}, depth {coverage.depth}"
    remarks = [f"compiled in {coverage.compile_seconds:.2f} s"]
    if coverage.distinct_states >= _STATES_FOR_BYTES:
        remarks.append(f"{coverage.bytes_per_state:.0f} bytes per state")
    text = f"{finding}. Searched: {states}{up_to}{extent}"
    return Timed(Headline(text), Duration(coverage.seconds, remarks=remarks), ".")
