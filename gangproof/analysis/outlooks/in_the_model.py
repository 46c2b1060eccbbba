"""The outlook of a gang in the model, from what the proofs and the searches have found.

A search keeps up to three examples for each gang: a good run in which it starts, a bad one in which it waits for ever,
and a doubtful one in which it waits behind work that may or may not end.

| Examples | Outlook |
|---|---|
| A good and a bad run | ``unknown``, because it depends on the order of events |
| Only bad runs | ``never`` if the gang cannot even start alone, and otherwise ``stuck`` |
| A doubtful run | ``unknown``, with the work that must end |
| Only good runs, or a proof | ``wait`` |

If the search was not complete, ``wait``, ``never`` and ``stuck`` are only likely.
"""

from dataclasses import replace

from gangproof.analysis import advice, growth
from gangproof.analysis.blockers import Blockers
from gangproof.analysis.deadlocks import holders
from gangproof.analysis.outlook_results import Outlook, OutlookAnswer
from gangproof.analysis.outlooks.examination import Examination
from gangproof.analysis.outlooks.present import Present
from gangproof.analysis.slots import occupants, room
from gangproof.analysis.support import exceeds_limit
from gangproof.analysis.verification.analysis import Analysis
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.analysis.verification.runs import cause_of
from gangproof.runtime.english import capitalised
from reference.cluster import Reason, ReasonCode, Resources
from reference.cluster.edits import is_expected_to_finish
from reference.dynamics import Event, State, Timer
from reference.errors import sample


class ModelOutlooks:
    """Answers for the gangs of one `Examination`. Its methods raise Exhausted."""

    def __init__(self, analysis: Analysis, present: Present, found: Examination, budget: Budget) -> None:
        self._analysis = analysis
        self._model = analysis.model
        self._present = present
        self._found = found
        self._budget = budget
        self._blockers = Blockers(analysis, budget)

    def answer(self, name: str, cause: Reason, *, is_waiting: bool) -> OutlookAnswer:
        """Return the outlook of a gang. It ``is_waiting`` if it had not started in the snapshot."""
        state = self._present.state
        if name in state.looping and not is_waiting:
            return growth.leaves_loop(self._analysis, name, self._budget)
        if is_waiting and (not state.has_started(name) or name in self._found.racing):
            answer = self._whether_it_starts(name, cause)
            if answer.outlook is not Outlook.WAIT or not self._wants_more(name):
                return answer
        if self._present.is_given_up(name):
            return OutlookAnswer(Outlook.NEVER, "No. Its controller gives it up, so it must be submitted again.")
        return growth.grows(self._analysis, name, cause, self._budget)

    def _wants_more(self, name: str) -> bool:
        """Return whether it has started at once, but with fewer pods than it asks for."""
        state = self._present.state
        has_lost_pods = name in state.gangs and state.gangs[name].losses > 0
        is_short = state.has_started(name) and not self._present.starts_now(name)
        return is_short and (has_lost_pods or name not in self._found.overtaken)

    def _whether_it_starts(self, name: str, cause: Reason) -> OutlookAnswer:
        found = self._found
        if name in found.proved and not self._present.timers:
            return self._waiting_helps(name, cause, None)
        starts = self._analysis.starts
        good, bad, doubtful = starts.good.get(name), starts.bad.get(name), starts.doubtful.get(name)
        if good and bad:
            if self._blockers.is_own_obstacle(name, bad.state):
                text = advice.depends_on_own_pods(cause_of(bad.state, name))
            elif bad.state.looping and name in self._analysis.victim_races:
                text = "That depends on the order in which the victims stop."
            else:
                text = advice.depends_on_order(good, bad.state, self._blockers.in_words(name, bad.state, cause))
            return OutlookAnswer(Outlook.UNKNOWN, text, depends_on_order=True)
        if bad:
            return self._starts_in_no_run(name, cause, bad.state)
        if doubtful:
            return OutlookAnswer(Outlook.UNKNOWN, f"Only if {advice.condition(self._model, doubtful, name)}.")
        if name in found.proved or name in starts.decided:
            return self._waiting_helps(name, cause, starts.delayed.get(name))

        orders = starts.orders(name) if good else 0
        provided = found.conditional.get(name)
        if provided:
            likely = Outlook.WAIT if orders else None
            return OutlookAnswer(Outlook.UNKNOWN, "It starts.", likely=likely, orders=orders, provided=provided)
        if not orders:
            raise Exhausted(found.limit)
        is_at_once = self._present.starts_now(name) and name not in found.overtaken
        return self._only_likely(name, Outlook.WAIT, "It starts now." if is_at_once else advice.AFTER_OTHERS)

    def _only_likely(self, name: str, outlook: Outlook, text: str) -> OutlookAnswer:
        starts = self._analysis.starts
        orders = max(starts.orders(name), 1)
        is_probable = starts.has_samples(name)
        text = advice.probably(text, orders, self._found.limit, starts=outlook is Outlook.WAIT, is_probable=is_probable)
        return OutlookAnswer(Outlook.UNKNOWN, text, likely=outlook, orders=orders, is_probable=is_probable)

    def _waiting_helps(self, name: str, cause: Reason, delayed: State | None) -> OutlookAnswer:
        """Answer for a gang that starts in every run. In the state ``delayed``, it waits for another's timeout."""
        timers = [timer for timer in self._model.timers(delayed) if timer.is_harmless] if delayed else []
        if timers:
            text = f"Yes, {advice.after_harmless(timers)}"
            return OutlookAnswer(Outlook.WAIT, text, after_timeouts=tuple(timer.gang for timer in timers))
        if "after" in cause.details:
            return OutlookAnswer(
                Outlook.WAIT, "Yes. It starts after the earlier jobs of its JobSet, and when there is room."
            )
        rivals = self._ahead_of(name)
        if rivals:
            text = f"Yes. It starts now, or after other gangs finish if the scheduler sees {rivals[0]} first."
            return OutlookAnswer(Outlook.WAIT, text)
        gang = self._present.as_read[name]
        if growth.is_independent(self._model, gang) and self._model.scheduler.may_create(self._present.state, gang):
            return OutlookAnswer(Outlook.WAIT, f"Yes. {advice.ONE_BY_ONE}", is_one_by_one=True)
        return OutlookAnswer(Outlook.WAIT, f"Yes. {advice.AFTER_OTHERS}")

    def _ahead_of(self, name: str) -> list[str]:
        """Return the gangs that are served in a run in which this one is overtaken."""
        overtaken = self._found.overtaken.get(name)
        serving = [step for step in overtaken.steps if step.event in (Event.BIND, Event.ENQUEUE)] if overtaken else []
        return [gang for step in serving for gang in step.gangs if gang != name]

    def _starts_in_no_run(self, name: str, cause: Reason, bad: State) -> OutlookAnswer:
        """Answer for a gang that starts in no run that was tried."""
        if self._present.is_given_up(name):
            return self._refused(name, Outlook.NEVER, "Its controller gives it up, so it must be submitted again.")
        alone = self._analysis.alone(name, self._budget)
        is_hopeless = not alone.has_started(name)
        external_step = self._external_step(name, cause, bad) if is_hopeless else ""
        if external_step:
            return OutlookAnswer(Outlook.EXTERNAL, external_step)
        timeouts = self._blockers.timeouts(name, bad)
        if is_hopeless and not timeouts:
            lasting_cause = cause_of(alone, name)
            text = advice.never("It stays", cause, lasting_cause) + self._assumed_to_stay(name, lasting_cause)
            return self._refused(name, Outlook.NEVER, text)
        gates = self._blockers.awaited_gates(name)
        if gates:
            return OutlookAnswer(Outlook.EXTERNAL, gates)
        loop = self._blockers.awaited_loop(name, bad)
        if loop:
            return OutlookAnswer(Outlook.UNKNOWN, loop)
        return self._stuck(name, cause, bad, timeouts)

    def _stuck(self, name: str, cause: Reason, bad: State, timeouts: tuple[str, ...]) -> OutlookAnswer:
        """Answer for a gang that others block. ``timeouts`` are the gangs whose timeout is known to free it."""
        timers = {timer.gang: timer for timer in self._model.timers(bad)}
        if not timeouts and name in timers and len(holders(self._model, bad)) > 1:  # a timeout ends the deadlock
            earliest = min(timers.values(), key=lambda timer: (timer.remaining, timer.gang))
            timeouts = (earliest.gang,)
        timeouts = timeouts or self._blockers.timeouts_if_served_first(name, bad)
        if self._model.overdue.intersection(timeouts):
            timeouts = ()
        text = f"{self._blockers.in_words(name, bad, cause)}."
        if name in bad.gangs and name not in bad.looping:  # otherwise it is a bare cause, which may begin with a name
            text = capitalised(text)
        if not timeouts or name not in self._analysis.starts.decided:
            return replace(self._refused(name, Outlook.STUCK, text), after_timeouts=timeouts)
        awaited = []
        for gang in dict.fromkeys(timeouts):
            seconds = self._present.as_read[gang].definition.placeholder_timeout_seconds
            awaited.append(timers.get(gang) or Timer(gang, seconds=seconds, remaining=seconds))
        return OutlookAnswer(Outlook.STUCK, f"Not before {advice.timeouts(awaited)}. {text}", after_timeouts=timeouts)

    def _assumed_to_stay(self, name: str, lasting_cause: Reason) -> str:
        """Name the pods in the gang's way that are no gang's, and are not expected to finish."""
        if lasting_cause.code is not ReasonCode.NO_NODE_FITS:
            return ""
        cluster = self._analysis.cluster
        staying = {pod.name for pod in cluster.foreign if not is_expected_to_finish(pod)}
        emptied = [replace(node, occupied=Resources()) for node in cluster.nodes]
        groups = self._present.as_read[name].definition.task_groups
        if any(room(emptied, group) < group.min_member for group in groups):
            return ""  # they are not the cause
        pods = [pod for pod in occupants(cluster, groups) if pod in staying]
        return f" This assumes that {sample(pods)} will keep running." if pods else ""

    def _refused(self, name: str, outlook: Outlook, text: str) -> OutlookAnswer:
        if name in self._analysis.starts.decided:
            return OutlookAnswer(outlook, f"No. {text}")
        return self._only_likely(name, outlook, text)

    def _external_step(self, name: str, cause: Reason, bad: State) -> str:
        """Say what someone must do for a gang that does not start on its own, if the nodes are not the cause."""
        unhealthy = self._blockers.awaited_nodes(self._present.as_read[name])
        if unhealthy:
            return f"Only if nodes recover: {sample(unhealthy)}."
        if cause.code is ReasonCode.PREEMPTED and not bad.looping:
            return "Only if its controller creates the evicted pods again."
        hold = self._present.holds.get(name)
        return advice.next_step(hold) if hold is not None and exceeds_limit(hold) else ""
