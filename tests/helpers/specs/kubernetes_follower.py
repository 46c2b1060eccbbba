"""Follows the reference scheduler in the kubernetes spec, step by step."""

from model.semantics import Fault
from specs._support.walking import Call, SpecWalk
from specs.kubernetes.conformance.binding import Setup


class Follower(SpecWalk):
    """Follows a subject in the spec."""

    def follow(self, subject: Setup, event: Call, calls: list[Call]) -> list[Call]:
        """Take and return the steps of ``event``. Raise Divergence if one is disabled or the states differ."""
        taken: list[Call] = []
        for call in calls:
            if call[0] == "decide_unschedulable":
                taken += self._failed_preemption(call[1][0])
            self.take(event, [call])
            taken.append(call)
        self.compare(event, subject.observed())
        return taken

    def _failed_preemption(self, g: str) -> list[Call]:
        """Take the steps of a failed preemption, if the spec requires one."""
        taken: list[Call] = []
        while not self.is_enabled(("decide_unschedulable", (g,))):
            first = ("post_filter", "place_pod", "fail_pod")
            choices = sorted(c for c in self.enabled() if c[0] in first and c[1][0] == g)
            if not choices or (choices[0][0] == "post_filter" and any(c[0] == "post_filter" for c in taken)):
                break
            after = self.walked.after(self.state, choices[0])
            assert after is not None
            assert not isinstance(after, Fault)
            self.state = after
            taken.append(choices[0])
        return taken
