"""Searches the transition model of the written files for the fault of the counterexample."""

from collections import Counter
from collections.abc import Hashable, Iterator
from typing import Final, NamedTuple

from gangproof.analysis.facts import Facts
from gangproof.analysis.profiles.registry import default_policy
from gangproof.analysis.search import Node, Search
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import cause_of
from gangproof.designs.reproduction.plan import Plan, Symptoms
from gangproof.designs.reproduction.result import Status
from gangproof.designs.reproduction.translation import NAMESPACE
from reference.cluster import Cluster, ReasonCode
from reference.dynamics import Action, Event, Model, State, Transitions

_UNKNOWN: Final = "UNKNOWN whether the fault appears"
_NEXT_ROUND: Final = Action(Event.ARRIVE)
type _Point = tuple[int, State]
"""How many rounds have been applied, and the state."""


class _Planned:
    """The runs in which work arrives and ends only as planned, and no timeout passes."""

    def __init__(self, model: Model, plan: Plan) -> None:
        self._model, self._plan = model, plan
        self._transitions = Transitions(model, any_arrival=True, staying=model.workloads)
        self._workloads = {_short(name): gang.workload for name, gang in model.initial.gangs.items()}

    def initial_states(self) -> Iterator[_Point]:
        yield from self.successors((0, self._model.unsubmitted()), _NEXT_ROUND)

    def actions(self, point: _Point) -> list[Action]:
        done, state = point
        own = [each for each in self._transitions.actions(state) if each.event not in (Event.ARRIVE, Event.TIMEOUT)]
        return own if own or done == len(self._plan.rounds) else [_NEXT_ROUND]

    def successors(self, point: _Point, action: Action) -> Iterator[_Point]:
        done, state = point
        if action != _NEXT_ROUND:
            yield from ((done, each) for each in self._transitions.successors(state, action))
            return
        inputs = self._plan.rounds[done]
        state = state.without_workloads([self._workloads[gang] for gang in inputs.finished])
        arrival = Action(Event.ARRIVE, tuple(self._workloads[gang] for gang in inputs.submitted))
        yield done + 1, self._model.next_state(state, arrival)

    def key(self, point: _Point) -> Hashable:
        done, state = point
        return done, self._transitions.key(state), frozenset(self._evicted(state).items())

    def symptoms(self, state: State) -> Symptoms:
        """A gang that the scheduler rejects does not wait."""
        waiting = {
            _short(name): len(gang.pods)
            for name, gang in state.gangs.items()
            if len(gang.pods) < self._plan.run.minimum[_short(name)]
            and gang.lacks_pods
            and name not in state.looping
            and cause_of(state, name).code not in (ReasonCode.REJECTED, ReasonCode.MISSING_QUEUE)
        }
        return Symptoms(waiting, frozenset(map(_short, state.looping)), self._evicted(state))

    def _evicted(self, state: State) -> Counter[str]:
        """Evictions count only if they are the fault."""
        if not (self._plan.fault and self._plan.fault.evicted):
            return Counter()
        return +Counter({_short(name): gang.losses for name, gang in state.gangs.items()})


def _short(gang: str) -> str:
    return gang.removeprefix(f"{NAMESPACE}/")


class Trial(NamedTuple):
    """``needs_race``: the fault needs the pods of gangs to reach the scheduler interleaved."""

    status: Status
    summary: str
    needs_race: bool = False


def tried(cluster: Cluster, plan: Plan, budget: Budget) -> Trial:
    """Return whether some run of gangproof's model of the scheduler ends in the plan's fault."""
    if plan.fault is None:
        text = "Only waiting gangs and evictions are compared, and they do not show this violation"
        return Trial("unknown", f"{_UNKNOWN}. {text}. The files have the run's objects, but not its timing.")
    facts = Facts(cluster, default_policy(cluster))
    planned = _Planned(facts.model, plan)
    ends, limit = dict[bool, Node[_Point, Action]](), ""  # the likeliest with the fault, and without it
    try:
        for node in Search(planned).explore(lambda _, __: True, budget.step):
            if not planned.actions(node.state):
                ends.setdefault(planned.symptoms(node.state[1]) == plan.fault, node)
            if len(ends) == 2:
                break
    except Exhausted as error:
        limit = str(error)
    fault, same = plan.fault.text(plan.run.minimum), ends.get(True)
    if not ends or (limit and not same):
        return Trial("unknown", f"{_UNKNOWN}: {limit or 'no run ends'}. In the spec, {fault}.")
    _, end = (same or ends[False]).state
    if doubt := _doubt(facts, end):
        return Trial("unknown", f"{_UNKNOWN}: {doubt}. In the spec, {fault}.")
    if not same:
        instead = planned.symptoms(end).text(plan.run.minimum)
        text = f"The fault does NOT appear in any run of gangproof's model of the scheduler. In the spec, {fault}."
        return Trial("not_reproduced", f"{text} In the model's likeliest run, {instead}.")
    if next(iter(ends)):
        runs = "the likeliest run" if limit or False in ends else "every run"
        return Trial("reproduced", f"The same fault appears in {runs} of gangproof's model of the scheduler: {fault}.")
    text = f"The same fault appears in some runs of gangproof's model of the scheduler: {fault}."
    text += " It depends on a race or a tie, which a real cluster may rarely hit."
    return Trial("reproduced", text, any(each.event is Event.BIND for each in same.path()[1]))


def _doubt(facts: Facts, state: State) -> str:
    support = facts.support
    doubts = (
        support.against_refusal(name, cause_of(state, name)) if gang.left else support.against_start(name)
        for name, gang in state.gangs.items()
    )
    return next(filter(None, doubts), "")
