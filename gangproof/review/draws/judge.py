"""Judges drawn workloads under one configuration, with the reader and the verifier of a plain review.

The verdicts of a review cover every order of arrival, so a workload needs no running state. What a review adds to them,
such as the optimum and the outlooks, is left out: it costs about ten times as much.
"""

import contextlib
import functools
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.doubt_kinds import doubt_from
from gangproof.analysis.editing.source import Source
from gangproof.analysis.eviction_loops import EvictionLoop, eviction_loops
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.verification import Question, Result, Verdict, Violation, verify
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import shared_limit, task_out_of_time, time_left
from gangproof.analysis.verification.runs import cause_of
from gangproof.review.draws.flaws import Flaw
from gangproof.review.draws.gangs import DrawnGang, Workload, gang_name
from gangproof.review.draws.manifests import Manifest, manifests_of
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.parallel import ParallelMap
from reference.cluster import Caveat, Cluster, GangStatus
from reference.manifests import System
from reference.parsing.roots import value_field

_WORKLOADS_AHEAD: Final = 4
"""They keep a worker busy while this process tests whether each gang of a new workload starts alone."""
_STATES: Final = 60
"""Enough for the likely runs, which find nearly all violations. 1,000 states cost up to six times as much."""
_STATES_PER_POD: Final = 3
"""Where a ResourceQuota refuses pods, the creation of each is a step of its own."""
_STATES_PER_GANG: Final = 15
"""A workload with more than four gangs has longer runs, since each gang arrives, is placed and finishes."""
_LONG_SEARCH_WORK: Final = 20_000
"""The states of a longer search, times its pods and nodes: a few seconds.

Three small gangs that preempt need about 1,000 states.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Summary:
    """A `Judgement` without its evidence. It is all that a tally needs, and a worker process can send it."""

    flaws: tuple[Flaw, ...] = ()
    unknown: tuple[Question, ...] = ()
    doubts: tuple[Diagnostic, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Judgement:
    """The verdicts of one workload."""

    cluster: Cluster
    results: Mapping[Question, Result]
    loops: tuple[EvictionLoop, ...]
    loop_doubts: tuple[Caveat, ...]
    """Why there may be further loops."""

    @property
    def doubts(self) -> list[Diagnostic]:
        """Why it may have further flaws."""
        reasons = [result.doubt for result in self.results.values() if result.doubt]
        return [*reasons, *map(doubt_from, self.loop_doubts)]

    @property
    def flaws(self) -> list[Flaw]:
        """What it shows, the worst first."""
        return [flaw for flaw in Flaw if (self.loops if flaw is Flaw.LOOP else self.violations(flaw))]

    @property
    def unknown(self) -> tuple[Question, ...]:
        """The questions that are left open."""
        return tuple(result.question for result in self.results.values() if result.verdict is Verdict.UNKNOWN)

    @property
    def summary(self) -> Summary:
        """The same without the evidence."""
        return Summary(flaws=tuple(self.flaws), unknown=self.unknown, doubts=tuple(self.doubts))

    def violations(self, flaw: Flaw) -> list[Violation]:
        """Return the violations that show this flaw."""
        question = flaw.question
        if question is None or question not in self.results:
            return []
        return [violation for violation in self.results[question].violations if Flaw.of(question, violation) is flaw]


class Judge:
    """Keeps its answers, because drawing and shrinking meet the same gangs again. It raises OutOfTime when late.

    ``source`` has no gangs but services. ``witnesses`` are the workloads that a changed configuration is meant to mend.
    They get the longer search, because a change that leaves them undecided counts for little.
    """

    def __init__(self, source: Source, witnesses: Collection[Workload] = ()) -> None:
        self.source, self._witnesses = source, witnesses
        self._searched_longer: set[Workload] = set()
        self._summaries: dict[Workload, Summary] = {}
        """Those that workers have sent. The evidence is computed again if somebody asks for it."""
        self.system = System(source.cluster.system)
        self._obstacles: dict[DrawnGang, str] = {}
        self._judgements: dict[Workload, Judgement] = {}
        # What is violated without any workload, such as guarantees above the nodes, is not a workload's doing.
        without_gangs = self._verified(self._analysis(()), list(Question))
        self.questions = [question for question, result in without_gangs.items() if not result.violations]

    def manifests(self, workload: Workload) -> list[Manifest]:
        """Return the objects that a user would submit."""
        return manifests_of(workload, self.system, self.source.collection.index)

    def source_with(self, workload: Workload) -> Source:
        """Read the configuration again, together with the manifests of the workload."""
        _check_time()
        source = self.source.changed((), more=map(value_field, self.manifests(workload)))
        cluster = replace(source.cluster, taken_at=None)  # the gangs are new, and have not waited since the snapshot
        return replace(source, cluster=cluster)

    def obstacle(self, gang: DrawnGang) -> str:
        """Return why the gang does not start when it is alone, or an empty string if it does."""
        if gang not in self._obstacles:
            self._obstacles[gang] = self._find_obstacle(gang)
        return self._obstacles[gang]

    def _find_obstacle(self, gang: DrawnGang) -> str:
        analysis = self._analysis((gang,))
        status = status_of(analysis.cluster, 0)
        if status is None:
            return "the scheduler does not take it for a gang"
        if status.hold:
            return str(status.hold)
        now = analysis.present()
        if status.name not in now.gangs or now.gangs[status.name].lacks_pods:
            return str(cause_of(now, status.name))
        result = self._verified(analysis, [Question.NEVER_STARTS])[Question.NEVER_STARTS]
        return result.summary if status.name in result.gangs else ""

    def each_starts_alone(self, workload: Workload) -> bool:
        """Return whether a violation by this workload would be the fault of the configuration."""
        return not any(map(self.obstacle, workload))

    def judgement(self, workload: Workload) -> Judgement:
        """Return the verdicts and the eviction loops of a workload."""
        if workload in self._judgements:
            return self._judgements[workload]
        if workload in self._witnesses or workload in self._searched_longer:
            return self.after_longer_search(workload)
        return self._judged(workload, _usual_states(workload))

    def summary(self, workload: Workload) -> Summary:
        """Return the summary of `judgement`."""
        if workload in self._summaries and workload not in self._judgements:
            return self._summaries[workload]
        return self.judgement(workload).summary

    @contextlib.contextmanager
    def summaries(
        self, workloads: Iterable[Workload], *, is_longer: bool = False
    ) -> Iterator[Iterator[tuple[Workload, Summary]]]:
        """Judge one workload after another, with a longer search if ``is_longer``. Workers may judge the next ones."""

        def judged(workload: Workload) -> Summary:
            return self.after_longer_search(workload).summary if is_longer else self.summary(workload)

        def in_order(sent: Iterable[tuple[Workload, Summary | None]]) -> Iterator[tuple[Workload, Summary]]:
            for workload, summary in sent:
                if summary is None:
                    yield workload, judged(workload)
                    continue
                self._summaries[workload] = summary
                if is_longer:
                    self._judgements.pop(workload, None)
                    self._searched_longer.add(workload)
                yield workload, summary

        in_worker = functools.partial(self._in_advance, judged)
        with ParallelMap(
            lambda _: None, workloads, in_worker=in_worker, ahead=_WORKLOADS_AHEAD, check=_check_time
        ) as sent:
            yield in_order(sent)

    def _in_advance(self, judged: Callable[[Workload], Summary], workload: Workload) -> Summary | None:
        """Return None if the parent must judge the workload itself."""
        if workload in self._witnesses:  # it will need the evidence
            return None
        total = shared_limit().total
        timeout = total and total.timeout
        summary = judged(workload)
        has_timed_out = not time_left() or timeout != (total and total.timeout)  # the answer must say so
        return None if has_timed_out else summary

    def after_longer_search(self, workload: Workload) -> Judgement:
        """Judge a workload with more states. That judgement takes the place of an earlier one."""
        cluster = self.source.cluster
        size = len(cluster.nodes) + len(cluster.running) + sum(gang.count for gang in workload)
        return self._judged(workload, max(_LONG_SEARCH_WORK // size, _usual_states(workload)))

    def _judged(self, workload: Workload, states: int) -> Judgement:
        analysis = self._analysis(workload)
        results = self._verified(analysis, self.questions, states)
        loops = eviction_loops(analysis, with_endings=False)
        self._judgements[workload] = Judgement(
            cluster=analysis.cluster, results=results, loops=loops, loop_doubts=analysis.loop_doubts
        )
        return self._judgements[workload]

    def _analysis(self, workload: Workload) -> Analysis:
        cluster = self.source_with(workload).cluster
        return Analysis.of_made_up_gangs(cluster, default_policy(cluster))

    @staticmethod
    def _verified(analysis: Analysis, questions: list[Question], states: int = _STATES) -> dict[Question, Result]:
        cluster = analysis.cluster
        if cluster.resource_quotas:
            states += _STATES_PER_POD * sum(gang.minimum for gang in cluster.gangs().values())
        found = verify(cluster, questions=questions, time_limit=time_left(), max_states=states, analysis=analysis)
        if found.timed_out and not any(result.verdict is Verdict.VIOLATED for result in found.results):
            raise task_out_of_time()
        return {result.question: result for result in found.results}


def _check_time() -> None:
    if not time_left():
        raise task_out_of_time()


def _usual_states(workload: Workload) -> int:
    return max(_STATES, _STATES_PER_GANG * len(workload))


def status_of(cluster: Cluster, position: int) -> GangStatus | None:
    """Return the gang at this index of the workload, as the scheduler sees it."""
    name = gang_name(position)
    return next((gang for gang in cluster.gangs().values() if gang.name.rpartition("/")[2] == name), None)
