"""How much of each queue's guarantee would be unused if some pods were evicted.

Preemption takes only from queues above their guarantee, and only for a queue that stays within its own. Each victim
changes both tests for the next. If root.b has a guarantee of 4 GPUs and uses 6, its remainder is -2, and after two
victims of one GPU it is 0, so that a third is safe. The real queues do not change during such a trial.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/preemption.go.
"""

from reference.cluster import Resources
from reference.schedulers.yunikorn.current.queue import QueueState


class Guarantees:
    """The unused guarantees of the queues after hypothetical moves, as seen from the leaf that asks."""

    def __init__(self, asking: QueueState) -> None:
        self._asking = asking
        self._moved: dict[QueueState, dict[str, int]] = {}
        """The unused guarantee of each queue that a move has changed."""
        self._known: dict[QueueState, dict[str, int]] = {}
        """A cache of ``remaining``."""
        self.has_moves = False

    def move(self, leaf: QueueState, resources: Resources, sign: int) -> None:
        """Suppose that ``leaf`` takes (1) or loses (-1) these resources."""
        self._known = {}
        self.has_moves = True
        for queue in leaf.path():
            before = self._moved.get(queue) or queue.quota.unused_guarantee()
            if before:
                after = self._moved[queue] = before.copy()
                for name, amount in resources.items():
                    if name in after:
                        after[name] -= sign * amount

    def remaining(self, queue: QueueState) -> dict[str, int]:
        """Return guaranteed minus used by resource, with that of the ancestors. It is empty if no guarantee applies."""
        remainder = self._known.get(queue)
        if remainder is None:
            remainder = self._known[queue] = self._remaining(queue)
        return remainder

    def _remaining(self, queue: QueueState) -> dict[str, int]:
        own, asking = self._moved.get(queue) or queue.quota.unused_guarantee(), self._asking.config
        # Upstream tests for an ancestor by string prefix, so root.a loses its guarantee against root.ab too.
        if own and queue is not self._asking and asking.name.startswith(queue.config.name) and asking.guaranteed:
            return {}
        above = self.remaining(queue.parent) if queue.parent else {}
        if not own or not above:
            return own or above
        if queue is self._asking:
            return above | own
        return above | {name: min(amount, above.get(name, amount)) for name, amount in own.items()}

    def has_excess(self, leaf: QueueState) -> bool:
        """Return whether ``remaining`` of another leaf is empty or has an amount below 0, before any move."""
        is_protected, asking = False, self._asking.config
        for queue in leaf.path():
            if own := queue.quota.unused_guarantee():
                if asking.name.startswith(queue.config.name) and asking.guaranteed:
                    break
                if min(own.values()) < 0:
                    return True
                is_protected = True
        return not is_protected

    def is_exceeded(self, queue: QueueState, ask: Resources) -> bool:
        """Return whether ``queue`` has no guarantee, or exceeds it in a resource of ``ask``."""
        left = self.remaining(queue)
        for name, amount in left.items():
            if amount < 0 and name in ask:
                return True
        return not left

    def covers(self, resources: Resources) -> bool:
        """Return whether the asking leaf stays within its guarantee with ``resources`` more."""
        left = self.remaining(self._asking)
        for name, amount in resources.items():  # noqa: SIM110  # a hot path
            if amount > left.get(name, amount):
                return False
        return True
