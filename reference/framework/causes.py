"""The reasons of pending gangs. A search reads few of them, so a scheduler may work them out on demand."""

from collections.abc import Callable, Iterator, Mapping

from reference.cluster import Reason


class DeferredCauses(Mapping[str, Reason]):
    """``known`` has None for the reasons that are still to be worked out. None of those is a preemption or a hold.

    ``explain`` returns the reason of one gang, and any others that come cheaply with it.
    """

    def __init__(self, known: dict[str, Reason | None], explain: Callable[[str], Mapping[str, Reason]]) -> None:
        self.known, self.explain = known, explain

    def __getitem__(self, name: str) -> Reason:
        if (reason := self.known[name]) is None:
            found = self.explain(name)
            self.known.update((each, why) for each, why in found.items() if self.known.get(each, why) is None)
            return found[name]
        return reason

    def __contains__(self, name: object) -> bool:
        return name in self.known

    def __iter__(self) -> Iterator[str]:
        return iter(self.known)

    def __len__(self) -> int:
        return len(self.known)

    def __reduce__(self) -> tuple[object, ...]:
        return dict, (dict(self),)  # a copy must not depend on the scheduler


def causes_of(pending: Mapping[str, str]) -> Mapping[str, Reason]:
    """Return the reasons of a placement with their codes."""
    return pending if isinstance(pending, DeferredCauses) else {name: Reason.of(why) for name, why in pending.items()}


def known_cause(causes: Mapping[str, Reason], name: str) -> Reason | None:
    """Return the reason of a pending gang, or None if it is deferred."""
    return causes.known[name] if isinstance(causes, DeferredCauses) else causes[name]


def with_causes(causes: Mapping[str, Reason], others: Mapping[str, Reason]) -> Mapping[str, Reason]:
    """Add or replace reasons, without working out the deferred ones. The result is sorted by name."""
    if isinstance(causes, DeferredCauses):
        return DeferredCauses(dict(sorted({**causes.known, **others}.items())), lambda name: {name: causes[name]})
    return dict(sorted({**causes, **others}.items()))
