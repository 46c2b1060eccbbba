"""What the search for a proof has tried so far. `induction` adds to it, and `explanation` reads it."""

from dataclasses import dataclass, field

from model.prove.any_size.search.progress import ProgressSearch
from model.prove.any_size.search.support import Support
from model.prove.any_size.search.tries import Tries


@dataclass(frozen=True, slots=True)
class History:
    """An *attempt* tries all open properties with one list of candidate lemmas. A *try* is its part for one of them."""

    tries: Tries
    """Gives each try a share of the budget of work, and resumes those that have used theirs."""
    supports: list[Support] = field(default_factory=list)
    """For each attempt, the selection from its candidates, with the steps that have broken some."""
    staged: dict[str, ProgressSearch] = field(default_factory=dict)
    """The search for each property that is proved in stages, such as deadlock freedom."""
