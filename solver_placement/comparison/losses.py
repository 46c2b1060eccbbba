"""The losses that a policy could avoid by a better choice of nodes, without another order or other shares.

The optimum often beats a policy just by ignoring its order or its fair shares, which is no fault of the policy. So we
keep the gangs that it starts, let the solver move their pods, and ask about the pending gangs:

- The *packing loss* is the most that fits beside all started gangs.
- A gang is *passed over* if it would have fitted at a *turn*, a moment at which the policy tried it, beside the gangs
  started until then. A gang that was tried again has several turns, and one that waits behind another may have none.
- A gang is *held back* if the nodes have room, but a rule keeps it out, such as a quota or a strict order.

For example, two nodes have 8 GPUs each, and a policy puts two gangs of 4 on different nodes. A gang of 8 then waits: it
is passed over, and the packing loss is 8 GPUs. If a fourth gang of 4 starts afterwards, the gang of 8 is still passed
over, but there is no packing loss, since it does not fit beside all three.

A *regret* (regrets.py) is a decision of the policy that lowers what can still be reached: here, the choice of nodes for
the second gang. A *refusal* is the kind of regret in which the policy leaves pending a gang that should start.

If we do not know in which order a policy decides, we use the order of submission. This *assumed order* may give a gang
a turn earlier than it had, so what rests on it is tested by running the policy again without the later gangs.

turns.py records the turns, held_back.py knows the rules, and fitting.py asks the solver what has room. The `Baseline`
has the policy's placement, and the cluster as the policy had it. An `Allowance` limits the calls of the solver.
"""

# float: seconds only
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import PODS, Cluster, Placement, ReasonCode
from reference.errors import sample
from reference.placement_metrics import idle_resources
from solver_placement.answer import Solution
from solver_placement.comparison.allowance import Allowance
from solver_placement.comparison.baseline import Baseline
from solver_placement.comparison.fitting import Fitting
from solver_placement.comparison.held_back import LIMITS, NO_ROOM, Rules, cause_of
from solver_placement.comparison.order_price import OrderPrice, order_price
from solver_placement.comparison.regrets import Mistake, Regret, regrets_within, with_cards, with_holders
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.room import Room
from solver_placement.comparison.scarce_resource import amount_of, needed_by, scarce_resource
from solver_placement.comparison.shrink import with_gangs
from solver_placement.comparison.turns import DecisionOrder, with_turns

HELD_BY_PENDING_GANG: Final = "held_by_pending_gang"
_MAX_EXPLAINED: Final = 3
"""Each gang takes a bisection, and the text shows no more."""
_CALLS_FOR_THE_FIRST: Final = 6
"""However large the input, the search for the first gang passed over gets this many calls of the solver."""


@dataclass(frozen=True, slots=True)
class PackingLoss:
    """``gangs``, which need ``value`` of ``resource``, fit beside all started gangs. At most ``bound`` does."""

    resource: str
    value: int = 0
    bound: int = 0
    gangs: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class HeldBack:
    """A ``rule`` keeps out a gang that needs ``value`` of the resource. ``holders`` are pending gangs in its way."""

    gang: str
    rule: str
    reason: str
    value: int
    holders: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Losses:
    """``passed_over`` would have fitted at a turn, and for ``undecided`` that is not known. Both are in order."""

    packing: PackingLoss
    passed_over: tuple[str, ...] = ()
    undecided: tuple[str, ...] = ()
    order: str = ""
    """The policy's order of decisions, in words."""
    is_order_assumed: bool = False
    """Whether that order is our guess, because the policy's own is not known."""
    unknown_reasons: tuple[str, ...] = ()
    """The gangs passed over for which the policy gives no cause, so that a rule of its own may hold them back."""
    held_back: tuple[HeldBack, ...] = ()
    held_back_loss: PackingLoss | None = None
    """What the gangs that are held back could use beside those that start."""
    order_price: OrderPrice | None = None
    """What the optimum gains by ignoring that order."""
    decisions: Mapping[str, Regret] = field(default_factory=dict)
    """For the first gangs passed over, the decision after which they no longer fit."""
    repacked: Placement | None = field(default=None, repr=False)
    """The placement that shows the packing loss, or else the first gang passed over at its turn."""

    @property
    def has_loss(self) -> bool:
        """Whether either loss is proved."""
        return bool(self.packing.value or self.passed_over)

    @property
    def may_have_loss(self) -> bool:
        """Whether either loss is not ruled out."""
        return bool(self.packing.bound or self.passed_over or self.undecided)


class LossSearch:
    """The losses of the placement of ``baseline``. The gangs in ``hopeless`` do not fit even alone."""

    def __init__(
        self, baseline: Baseline, order: DecisionOrder, resource: str | None = None, hopeless: Collection[str] = ()
    ) -> None:
        self._baseline = baseline
        self._order = with_turns(order, baseline.snapshot, baseline.placement)
        self._resource = resource or scarce_resource(baseline.cluster, baseline.placement)
        repacking = Repacking(baseline, self._order)
        self.repacking = repacking
        """The started and pending gangs, and the solver's question for each turn."""
        self.room = Room(repacking, baseline.snapshot)
        self._fitting = Fitting(repacking, self.room)
        self.rules = Rules(repacking, self._order, self.room)
        self._placeable = [gang for gang in repacking.pending if gang not in hopeless]
        self._candidates = [gang for gang in self._placeable if not self.rules.holds_back(gang)]
        """The pending gangs that may have been passed over."""

    def losses(
        self, best: Solution, policy: Callable[[Cluster], Placement], allowance: Allowance, *, explains: bool
    ) -> Losses:
        """Return all answers. With ``explains``, also find the decisions to blame.

        Each answer gets its own copy of the calls in ``allowance``, but the packing loss gets as many as it needs.
        """
        packing, repacked = self.packing_loss(Allowance(allowance.deadline))
        was_passed_over = self.passed_over(policy, packing.gangs, replace(allowance))
        passed_over = tuple(gang for gang, answer in was_passed_over.items() if answer)
        undecided = tuple(gang for gang, answer in was_passed_over.items() if answer is None)
        price = order_price(self._baseline, best, self.repacking, self._fitting, replace(allowance))

        decisions = dict(self._decisions(passed_over[:_MAX_EXPLAINED], replace(allowance))) if explains else {}
        decisions = {gang: regret for gang, regret in decisions.items() if not self.contradicts_order(regret, policy)}
        if repacked is None and passed_over and passed_over[0] in self._fitting.proofs:
            turn, solution = self._fitting.proofs[passed_over[0]]
            repacked = self.repacking.as_whole(solution.placement, turn, passed_over[:1])

        not_passed_over = [gang for gang in self._placeable if was_passed_over.get(gang, False) is False]
        for_held_back = replace(allowance, calls=allowance.calls - 1)
        findings = [self._held_back(gang, for_held_back) for gang in not_passed_over]
        held_back = tuple(finding for finding in findings if finding is not None)
        without_cause = (gang for gang in passed_over if self.rules.reason(gang).code is ReasonCode.OTHER)
        return Losses(
            packing=packing,
            passed_over=passed_over,
            undecided=undecided,
            order=self._order.text,
            is_order_assumed=self._order.is_assumed,
            unknown_reasons=tuple(without_cause) if self._order.is_assumed else (),
            held_back=held_back,
            held_back_loss=self._held_back_loss(held_back, replace(allowance)) if held_back else None,
            order_price=price,
            decisions=decisions,
            repacked=repacked,
        )

    def packing_loss(self, allowance: Allowance) -> tuple[PackingLoss, Placement | None]:
        """Return the loss, and a placement that avoids it.

        The solver may use the room of pending gangs. A gang that lacked that room at its turn is held back, so it is
        taken out, and the solver chooses again.
        """
        fitting = self._fitting
        while True:
            hopeful = (gang for gang in self._candidates if fitting.known(gang, self.rules.turns(gang)) is not False)
            amounts = {gang: self._needed_by(gang) for gang in hopeful}
            addition = fitting.most(amounts, allowance)
            answers = {gang: fitting.fits(gang, self.rules.turns(gang), allowance) for gang in addition.gangs}
            if all(answer is not False for answer in answers.values()):  # None means not known
                break
        gangs = tuple(gang for gang, answer in answers.items() if answer)
        loss = self._loss(gangs, addition.bound)
        if not (gangs and addition.placement):
            return loss, None
        return loss, self.repacking.as_whole(addition.placement, self.repacking.end, gangs)

    def passed_over(
        self, policy: Callable[[Cluster], Placement], certain: Collection[str], allowance: Allowance
    ) -> dict[str, bool | None]:
        """Return, in order, whether each gang that no rule holds back was passed over, or None if that is not known.

        The ``certain`` ones fit beside all started gangs, so they need no test of an assumed order.
        """
        answers: dict[str, bool | None] = dict.fromkeys(self._candidates)
        for_the_first = replace(allowance, calls=max(allowance.calls, _CALLS_FOR_THE_FIRST))
        for_the_others = replace(allowance, calls=allowance.calls - 1)
        has_first = False
        # A gang that ends over a quota has seldom been passed over.
        for gang in sorted(answers, key=lambda gang: cause_of(self.rules.reason(gang)) in LIMITS):
            own = for_the_others if has_first else for_the_first
            answers[gang] = self._fitting.fits(gang, self.rules.turns(gang), own)
            if answers[gang] and self._order.is_assumed and gang not in certain:
                answers[gang] = None if allowance.is_late else self._fails_without_later_gangs(policy, gang)
            has_first = has_first or bool(answers[gang])
        return answers

    def contradicts_order(self, regret: Regret, policy: Callable[[Cluster], Placement]) -> bool:
        """Return whether ``regret`` is a refusal that we see only because we have assumed the wrong order.

        That is so if the policy starts the gang once the later gangs are left out.
        """
        if not (self._order.is_assumed and regret.kind is Mistake.REFUSAL):
            return False
        return bool(self.rules.turns(regret.gang)) and not self._fails_without_later_gangs(policy, regret.gang)

    def with_obstacles(self, regret: Regret, holders: tuple[str, ...]) -> Regret:
        """Add to a refusal what is in the policy's way, but not in the solver's: ``holders``, and shares of GPUs."""
        placement = self._baseline.placement
        return with_cards(with_holders(regret, placement, holders), self._baseline.cluster, placement)

    def _fails_without_later_gangs(self, policy: Callable[[Cluster], Placement], gang: str) -> bool:
        """Test an assumed order: run the policy on ``gang`` and the gangs that started before its first turn.

        If it now starts them all, it had only preferred a later gang, and its choice of nodes is not to blame.
        """
        names = {gang, *self.repacking.started[: self.rules.turns(gang)[0].started]}
        snapshot = self._baseline.snapshot
        if len(names) > len(self.repacking.started):
            return True  # no gang started later
        part = with_gangs(snapshot, tuple(app for app in snapshot.applications if app.name in names))
        return not names <= set(policy(part).admitted)

    def _decisions(self, gangs: Collection[str], allowance: Allowance) -> Iterator[tuple[str, Regret]]:
        """Yield for each gang the decision after which it no longer fits.

        We cut the cluster down to the gang and those that had pods at its turn. The solver starts all of them there,
        and the policy all but this one. The gap is one gang, so the search for regrets finds at most one decision.
        """
        fitting = self._fitting
        for gang in gangs:
            if allowance.calls < len(self.repacking.started).bit_length():
                return  # too few calls for a bisection of the started gangs
            turns = self.rules.turns(gang)
            is_proved = gang in fitting.proofs or any(fitting.solve_at(gang, turn, allowance) for turn in turns)
            if not is_proved:
                continue
            turn, best = fitting.proofs[gang]
            cluster, start = self.repacking.question(turn, {gang: 1}, kept_weight=1)
            if start is None:
                continue
            # In the smaller cluster, the gang is the last to be decided.
            others = [name for name in self._order.gangs if name != gang]
            order = DecisionOrder(gangs=(*others, gang), text=self._order.text)
            regrets = regrets_within(Baseline(cluster, start, ("admission",)), best, order, allowance)
            for regret in regrets:
                # Express it in terms of the whole cluster again.
                position = self._order.gangs.index(regret.gang) + 1
                outcome = regret.outcome and self.repacking.as_whole(regret.outcome, turn, [gang])
                yield gang, replace(self.with_obstacles(regret, ()), position=position, outcome=outcome)

    def _held_back(self, gang: str, allowance: Allowance) -> HeldBack | None:
        """Return the rule that keeps a gang out, or None if the nodes had no room for it even without a rule."""
        rules, pending = self.rules, self._baseline.placement.pending
        # A gang that had no turn is judged at the end of the run.
        turns = [turn.without_holders(pending) for turn in rules.turns(gang)] or [self.repacking.end]
        turns = [turn for turn in turns if self.room.has_nodes(gang, turn)]
        if not turns:
            return None
        # First, the policy's own reason.
        reason = rules.reason(gang)
        cause = cause_of(reason)
        holders = rules.holders(gang)
        held = HeldBack(gang=gang, rule=cause.value, reason=str(reason), value=self._needed_by(gang), holders=holders)
        is_quota_held = cause is ReasonCode.QUOTA_HELD and (holders or reason.code is cause)
        if rules.holds_back(gang) or cause is ReasonCode.USER_LIMIT or is_quota_held:
            return None if cause in NO_ROOM else held
        # Then a queue's maximum, and then its fair share.
        if limit := self.room.why_no_quota(gang, turns[0], keeps_shares=False):
            return replace(held, rule=limit.code.value, reason=str(limit), holders=())
        if self.room.why_no_quota(gang, turns[0]):
            text = f"it exceeds the share of queue {self.repacking.gangs[gang].queue}"
            return replace(held, rule=ReasonCode.FAIR_SHARE.value, reason=text, holders=())
        # Last, what pending gangs hold. Their pods on other nodes can block it too, because
        # the earlier gangs cannot move there.
        holding = {assignment.application for turn in rules.turns(gang) for assignment in turn.held_pods}
        holders = holders or tuple(sorted(holding.intersection(self.repacking.pending)))
        is_blocked = holders and self._fitting.known(gang, rules.turns(gang)) is False
        if is_blocked and self._fitting.fits(gang, turns, allowance) is not False:
            text = f"pods or placeholders of {sample(list(holders), 3)} held the room when the scheduler tried it"
            return replace(held, rule=HELD_BY_PENDING_GANG, reason=text, holders=holders)
        return None

    def _held_back_loss(self, held_back: Collection[HeldBack], allowance: Allowance) -> PackingLoss:
        addition = self._fitting.most({held.gang: held.value for held in held_back}, allowance, keeps_shares=False)
        return self._loss(addition.gangs, addition.bound)

    def _loss(self, gangs: tuple[str, ...], bound: int) -> PackingLoss:
        """Return the loss of ``gangs``. No more can be lost than is idle, which may improve the solver's ``bound``."""
        value = sum(map(self._needed_by, gangs))
        if bound > value:
            idle = idle_resources(self._baseline.cluster, Placement(self._baseline.placement.assignments, ()))
            if self._resource != PODS:  # a node need not list it
                bound = min(bound, amount_of(self._resource, idle))
        return PackingLoss(resource=self._resource, value=value, bound=bound, gangs=gangs)

    def _needed_by(self, gang: str) -> int:
        return needed_by(self.repacking.gangs[gang], self._resource)
