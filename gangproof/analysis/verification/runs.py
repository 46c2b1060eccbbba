"""Single runs with the default at every choice. They describe and illustrate, and prove nothing about other orders."""

from collections import Counter
from collections.abc import Collection, Hashable, Iterator
from typing import Final

from gangproof.analysis import strategies
from gangproof.analysis.search import Search
from gangproof.analysis.verification.budget import Budget, Exhausted
from reference.cluster import Reason
from reference.cluster.status import Lifetime
from reference.dynamics import Action, Event, Model, State, Transitions, variants

_MAX_REPEATS: Final = 64


class DefaultRuns:
    """Runs of one model that share a budget. Methods raise Exhausted when that is spent."""

    def __init__(self, model: Model, budget: Budget) -> None:
        self.model, self.budget = model, budget

    def step(self, state: State, action: Action) -> State:
        """Return the state after an action."""
        with self.budget.charged():
            return self.model.next_state(state, action)

    def settle(self, state: State) -> State:
        """Let the controllers and the scheduler run until nothing changes."""
        repeats: Counter[Hashable] = Counter()
        while True:
            if names := self.model.controllers.retrying(state):
                state = self.step(state, Action(Event.RETRY, tuple(names)))
            elif names := self.model.controllers.competing(state):
                state = self.step(state, Action(Event.CREATE, (names[0],)))
            elif state.is_idle:
                return state
            else:
                before, state = state, self.step(state, Action(Event.CYCLE))
                # The model does not see a loop that passes through a race for a ResourceQuota.
                if len(state.evictions) > len(before.evictions):
                    placement = frozenset((pod.name, pod.node) for pod in state.pods.values())
                    repeats[placement] += 1
                    if repeats[placement] > _MAX_REPEATS:
                        raise Exhausted("evicted pods keep returning and evicting others")

    def play(self, state: State, strategy: strategies.Phase = strategies.default) -> Iterator[State]:
        """Yield the idle states of one run. By default all work ends at once, in rounds, until the timeouts."""
        search = Search(Transitions(self.model, state, any_arrival=True))
        return (node.state for node in search.follow(strategy, self.budget.charged) if node.state.is_idle)

    def alone(self, state: State, workload: str, staying: Collection[str] = ()) -> State:
        """Schedule one workload beside nothing but the bound pods of services, and those of ``staying``."""
        return self.past_stages(self.beside_services(state, workload, staying), workload)

    def past_stages(self, state: State, workload: str, *, only_certain: bool = False) -> State:
        """Settle a state, and let the workload complete its stages until no later one waits for that."""
        state = self.settle(state)
        while stage := self.model.controllers.progress.stage(state, workload):
            if only_certain and not (stage.is_whole and self.model.workloads[workload].lifetime is Lifetime.BATCH):
                break
            state = self.settle(self.step(state, Action(Event.FINISH, (workload,))))
        return state

    def beside_services(self, state: State, workload: str, staying: Collection[str] = ()) -> State:
        """Return the state in which ``alone`` starts."""
        return variants.beside(self.model, state, workload, {*variants.services(self.model, state), *staying})


def cause_of(state: State, gang: str) -> Reason:
    """Return why a gang lacks pods in an idle state."""
    hold = state.gangs[gang].status.hold if gang in state.gangs else None
    return state.failed.get(gang) or state.causes.get(gang) or hold or Reason("its workload waits for other pods")
