"""What becomes of each waiting gang: whether it has started in every end of the runs, in some, or in none."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace

from gangproof.analysis.facts import Facts
from gangproof.analysis.impasse import ImpasseProof
from gangproof.analysis.inquiry import Inquiry
from gangproof.analysis.regions import Found, Region, before_timeouts
from gangproof.analysis.search import Node
from gangproof.analysis.verification.budget import Budget
from reference.dynamics import Action, State


class Fates(Inquiry):
    """For each gang, the first state of each kind. ``has_started`` can be replaced by another goal."""

    def __init__(
        self,
        facts: Facts,
        regions: Sequence[Region],
        has_started: Callable[[State, str], bool] = State.has_started,
    ) -> None:
        super().__init__(facts, regions)
        self._has_started = has_started
        self.good: dict[str, State] = {}
        """It has started."""
        self.bad: dict[str, Found] = {}
        """It has not, and nothing more happens before a timeout."""
        self.doubtful: dict[str, State] = {}
        """It has not, and it is not known whether the remaining work ends."""
        self.delayed: dict[str, State] = {}
        """It has not, and a harmless timeout has yet to pass."""
        self.decided: set[str] = set()
        """The gangs for which more runs cannot change the answer."""
        self._asked: dict[Region, list[str]] = {}

    def ask(self, names: Collection[str]) -> None:
        """Set the gangs that the next attempts are about."""
        self._asked = {region: [name for name in names if name in region.gangs] for region in self.regions}

    def orders(self, name: str) -> int:
        """Return how many orders have been tried for a gang."""
        return sum(region.orders for region in self.regions if name in region.gangs)

    def has_samples(self, name: str) -> bool:
        """Return whether enough of those orders end one job at a time to call their result probable."""
        return any(region.is_sampled for region in self.regions if name in region.gangs)

    def open_gangs(self, region: Region) -> list[str]:
        return [name for name in self._asked.get(region, ()) if name not in self.decided]

    def read(self, region: Region, found: Found, budget: Budget) -> None:
        state = found.state
        if state.timed_out or (region.transitions.may_evict and not state.is_idle):
            return
        waiting = []
        for name in region.gangs:
            if self._has_started(state, name):
                self.good.setdefault(name, state)
            else:
                waiting.append(name)
        if waiting and not state.absent and (rest := region.transitions.rest(state)):
            for name in sorted(waiting):
                if rest.harmless or rest.optional:
                    (self.delayed if rest.harmless else self.doubtful).setdefault(name, state)
                else:
                    self.bad.setdefault(name, found)
        # Only a verdict asks about other orders of arrival, and one bad run decides that.
        self.decided |= self.bad.keys() if region.transitions.any_arrival else self.good.keys() & self.bad.keys()

    def is_relevant(self, region: Region, state: State, action: Action) -> bool:
        """A gang that has started still counts as waiting if it ends up in an eviction loop."""
        if not before_timeouts(state, action):
            return False
        names = self.open_gangs(region)
        if not all(self._has_started(state, name) for name in names):
            return True
        if not region.transitions.may_evict or (state.is_idle and state.gangs.keys().isdisjoint(names)):
            return False
        return not state.is_idle or bool(state.absent) or any(gang.lacks_pods for gang in state.gangs.values())

    def completed(self, region: Region) -> None:
        """A run can also end in a cycle that nothing leaves."""
        nodes, names = region.search.nodes, self.open_gangs(region)
        ends = region.search.reaching([n for n in nodes if not n.edges or region.transitions.rest(n.state)])
        for node in (each for each in nodes if each not in ends and not each.state.timed_out):
            self.bad.update((n, node) for n in names if n not in self.bad and not self._has_started(node.state, n))
        self.decided.update(names)


class Starts(Fates):
    """The fates of the snapshot's gangs, which a proof can decide too."""

    def __init__(self, facts: Facts, regions: Sequence[Region], impasse: ImpasseProof) -> None:
        super().__init__(facts, regions)
        self._impasse = impasse
        self.hopeless: set[str] = set()
        """The gangs that start in no run that was tried, and not on their own either."""
        self.blocked: set[str] = set()
        """The gangs that are proved to start in no run."""
        self._examined: set[str] = set()

    def prove(self, budget: Budget, *, with_solver: bool) -> None:
        facts, names = self.facts, [name for region in self.regions for name in self.open_gangs(region)]
        hopeful = [name for name in names if name not in self.bad and name not in self.doubtful]
        self.decided |= set(hopeful) - facts.proofs.may_wait(budget, solve=hopeful if with_solver else ()).keys()
        self.rule_out(budget)
        if facts.cluster.release:
            for name in names:
                if (good := self.good.get(name)) and any(each.preemptor == name for each in good.evictions):
                    facts.alone(name, budget)  # adds the caveats of the release, if the gang needs those evictions

    def rule_out(self, budget: Budget) -> None:
        """Try to prove that the gangs which have started in no run so far cannot. Raises Exhausted."""
        regions = (region for region in self.regions if not region.transitions.any_arrival)
        names = [name for region in regions for name in self.open_gangs(region)]
        for name in (name for name in names if name not in self.good and name not in self._examined):
            if name not in self.bad and (name in self.doubtful or self._impasse.fits_alone(name)):
                continue
            if not self.facts.alone(name, budget).has_started(name):
                self.hopeless.add(name)
            final = self.bad[name].state if name in self.bad else None
            if blocked := self._impasse.blocks(name, final, budget):
                self.bad.setdefault(name, Node(replace(blocked, steps=()), None, 0))
                self.blocked.add(name)
                self.decided.add(name)
            self._examined.add(name)

    def is_hopeless(self, name: str) -> bool:
        """Return whether a gang has started neither in a run nor on its own."""
        return name in self.hopeless and name not in self.good
