"""Compare the verdicts and outlooks of small clusters with an exhaustive search, and print every false answer.

python -m tests.helpers.gangproof.false_answers volcano --count 1000
"""

import contextlib
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import Protocol

import click

from gangproof.analysis.diagnosis import Diagnosis, Outlook, prospects
from gangproof.analysis.verification import Question, Result, Verdict, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget
from reference.cluster import Cluster
from tests.helpers.gangproof.exhaustive_runs import QUOTA, Findings, TooLargeError
from tests.helpers.gangproof.kueue_runs import World
from tests.helpers.gangproof.placeholder_runs import Placeholders
from tests.helpers.gangproof.session_runs import Kubernetes, Volcano
from tests.helpers.gangproof.small_clusters import FAMILIES
from tests.helpers.gangproof.step_clock import step_clock

SEARCHES = {"yunikorn": Placeholders, "volcano": Volcano, "kubernetes": Kubernetes}
MIXES = dict.fromkeys(SEARCHES, ("plain", "controllers", "plain", "evictions", "controllers"))
MIXES["volcano"] = MIXES["kubernetes"] = (*MIXES["yunikorn"], "priorities", "wide")
MIXES["kueue"] = ("plain", "controllers", "plain", "plain", "controllers", "plain", "oversold", "cohort", "cohort")
"""The family of each seed, in turn."""
TIME_LIMIT = 30
"""Seconds of the step clock for each question, as `verify` has by default."""


class Search(Protocol):
    cluster: Cluster
    started: set[str]
    may_exceed_quota: bool
    """If not, only the snapshot itself can violate `quotas_honoured`, and that needs no search."""

    def as_observed(self) -> Findings: ...

    def in_any_order(self, *, is_free: bool) -> Iterator[Findings]: ...


class Oracle:
    """Says why an answer is false, or returns "". It searches only as far as the answer needs."""

    def __init__(self, search: Search) -> None:
        self._started, self._observed = search.started, search.as_observed()
        self._searches = {each: search.in_any_order(is_free=each) for each in (False, True)}
        self._settled = set() if search.may_exceed_quota else {QUOTA}
        self._found, self._too_large = {False: Findings(), True: Findings()}, set[bool]()

    def verdict(self, result: Result) -> str:
        if result.verdict is Verdict.HOLDS and self.is_required("violated", result.question.value):
            return "a run violates it"
        if result.verdict is Verdict.VIOLATED and not self.is_permitted("violated", result.question.value):
            return f"no run violates it ({result.summary})"
        return ""

    def start(self, gang: str) -> str:
        return "it stays pending in some run" if gang in self._observed.pending - self._started else ""

    def start_now(self, gang: str) -> str:
        """This answer does not say what happens after other work has ended. `every_gang_can_start` does."""
        return "" if gang in self._observed.looping_later else self.start(gang)

    def outlook(self, answer: Diagnosis) -> str:
        gang, found = answer.gang, self._observed
        if gang in self._started:  # the search does not follow how a gang grows beyond its minimum
            return "its last pods never start in some run" * (answer.outlook is Outlook.WAIT and gang in found.stranded)
        if answer.outlook is Outlook.WAIT:
            return "" if answer.after_timeouts else self.start(gang)  # Kueue's search has no timeouts
        if answer.outlook is not Outlook.UNKNOWN:
            is_undone = gang in found.looping or (answer.outlook is Outlook.STUCK and gang in found.evicted_for_good)
            return "it starts in some run" if gang in found.starting and not is_undone else ""
        if answer.depends_on_order and not self.is_permitted("starting", gang):
            return "it starts in no run"
        return "it starts in every run" if answer.depends_on_order and not self.is_permitted("pending", gang) else ""

    def start_provided(self, gang: str) -> str:
        return "it stays pending in a run that meets them" if gang in self._observed.pending_after_evictions else ""

    def is_required(self, kind: str, name: str) -> bool:
        """Return whether a required run puts ``name`` into that set of the findings."""
        return name in getattr(self._observed, kind) or self._reaches(kind, name, is_free=False)

    def is_permitted(self, kind: str, name: str) -> bool:
        with contextlib.suppress(TooLargeError):
            if self.is_required(kind, name):
                return True
        return self._reaches(kind, name, is_free=True) or self.is_required(kind, name)  # which may raise again

    def _reaches(self, kind: str, name: str, *, is_free: bool) -> bool:
        if name in self._settled:
            return False
        while name not in getattr(self._found[is_free], kind):
            if is_free in self._too_large:
                raise TooLargeError
            try:
                self._found[is_free] = next(self._searches[is_free])
            except StopIteration:
                return False
            except TooLargeError:
                self._too_large.add(is_free)
        return True


@dataclass
class Comparison:
    verdicts: dict[Question, Verdict] = field(default_factory=dict)
    outlooks: list[str] = field(default_factory=list)
    false: list[str] = field(default_factory=list)
    unchecked: list[str] = field(default_factory=list)
    """The answers for which the search was too large."""


def compare(search: Search, time_limit: float = TIME_LIMIT, questions: Iterable[Question] = Question) -> Comparison:
    try:
        oracle = Oracle(search)
    except TooLargeError:
        return Comparison(unchecked=["all answers"])
    with step_clock():
        verified = verify(search.cluster, questions=questions, time_limit=time_limit)
        expected = prospects(search.cluster, verified.policy, time_limit=time_limit)
    outlooks = ["depends on order" if each.depends_on_order else each.outlook.value for each in expected.pending]
    answers: list[tuple[str, Callable[[], str]]] = [
        *((f"{each.question.value} {each.verdict.name}", partial(oracle.verdict, each)) for each in verified.results),
        *((f"{gang} starts now", partial(oracle.start_now, gang)) for gang in expected.placement.admitted),
        *(
            (f"{d.gang}: {text}", partial(oracle.outlook, d))
            for d, text in zip(expected.pending, outlooks, strict=True)
        ),
    ]
    # The search decides clusters of this size, so their outlooks rarely show a conditional proof.
    analysis = Analysis(search.cluster, verified.policy)
    for gang in analysis.proofs.starts_provided(Budget(600, 0), analysis.waiting()):
        answers.append((f"{gang} starts under conditions", partial(oracle.start_provided, gang)))
    found = Comparison({each.question: each.verdict for each in verified.results}, outlooks)
    for text, objection in answers:
        try:
            found.false += [f"{text}, but {why}"] if (why := objection()) else []
        except TooLargeError:
            found.unchecked.append(text)
    return found


def search_of(system: str, family: str, seed: int) -> Search:
    if system == "kueue":
        return World(
            seed,
            is_oversold=family == "oversold",
            has_resource_quota=family == "controllers",
            reclaims=family == "cohort",
        )
    return SEARCHES[system](FAMILIES[family](system, seed))


def drawn(system: str, seeds: Iterable[int], family: str | None = None) -> Iterator[tuple[str, int]]:
    return ((family or MIXES[system][seed % len(MIXES[system])], seed) for seed in seeds)


def checked(
    system: str, seeds: Iterable[int], family: str | None = None, time_limit: float = TIME_LIMIT
) -> list[Comparison]:
    """Return the comparisons of these seeds, after asserting that none has a false answer."""
    found = {each: compare(search_of(system, *each), time_limit) for each in drawn(system, seeds, family)}
    false = {seed: each.false for seed, each in found.items() if each.false}
    assert not false, false
    return list(found.values())


@click.command()
@click.argument("system", type=click.Choice(list(MIXES)))
@click.option("--count", default=1000, help="The number of clusters.")
@click.option("--first", default=0, help="The first seed.")
@click.option("--family", help="Draw only this kind of cluster.")
@click.option("--time-limit", default=float(TIME_LIMIT), help="Seconds of the step clock for each question.")
def main(system: str, count: int, first: int, family: str | None, time_limit: float) -> None:
    """Print the false answers about COUNT clusters. Exit with 1 if there are any, or if one raises an error."""
    if family and family not in MIXES[system]:
        raise click.BadParameter(f"choose from {', '.join(sorted(set(MIXES[system])))}", param_hint="--family")
    counts = Counter[str]()
    for own, seed in drawn(system, range(first, first + count), family):
        try:
            found = compare(search_of(system, own, seed), time_limit)
        except Exception as error:  # noqa: BLE001
            found = Comparison(false=[f"raises {error!r}"])
        for kind, texts in (("false", found.false), ("unchecked", found.unchecked)):
            counts.update({kind: len(texts)})
            for text in texts:
                print(f"{kind}: {system} {own} {seed}: {text}", flush=True)
        counts.update([*(each.name for each in found.verdicts.values()), *found.outlooks])
    print(f"{system}: {count} clusters in {time.process_time():.0f} CPU seconds:", dict(sorted(counts.items())))
    sys.exit(counts["false"] > 0)


if __name__ == "__main__":
    main()
