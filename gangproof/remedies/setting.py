"""A setting that the search may change, and what the change risks."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from gangproof.editing.edits import Addition, Edit, assign
from gangproof.editing.steps import Step
from gangproof.editing.work import Work
from reference.cluster import MEMORY, VCORE
from reference.cluster.amounts import exact, show
from reference.manifests.quantity import is_gpu
from reference.parsing.document import Field

MORE_EVICTIONS = "later gangs can evict running work too"


class Risk(enum.Enum):
    """What an operator risks with a change, least first. The values are part of the JSON output."""

    CAUSE = "removes_cause"
    LIMIT = "changes_limit"
    WORKLOAD = "changes_workload"
    SCHEDULER = "changes_scheduler"
    EVICTION = "evicts_work"
    GUARANTEE = "lowers_guarantee"
    NODES = "adds_nodes"

    @property
    def level(self) -> int:
        """Its position in this list."""
        return list(Risk).index(self)

    @property
    def is_costly(self) -> bool:
        """Whether it costs someone work, a promise or money."""
        return self.level >= Risk.EVICTION.level


@dataclass(frozen=True, slots=True)
class Launch:
    """The nodes that a change expects from an autoscaler, which must see the pods of one of the ``gangs``."""

    gangs: tuple[str, ...]
    assumption: str
    """What must be true of the new nodes, unless they are copies of a node of the pool."""
    is_pool_open: bool
    """Whether the pool could add them already."""


@dataclass(frozen=True, slots=True)
class Change:
    """One setting at one value. ``text`` names each object that it changes."""

    text: str
    risk: Risk
    edits: tuple[Edit, ...] = ()
    """What the operator changes. These become patches, unless their object is resubmitted."""
    additions: tuple[Addition, ...] = ()
    """The objects that exist afterwards, through a step or a controller."""
    steps: tuple[Step, ...] = ()
    """What else the operator must do."""
    effects: tuple[Edit, ...] = ()
    """What the steps and the cluster's controllers then change."""
    resubmits: tuple[Work, ...] = ()
    deletes: tuple[str, ...] = ()
    """The gangs that are gone afterwards."""
    evicts: tuple[str, ...] = ()
    """The gangs that lose running pods."""
    requeues: tuple[Work, ...] = ()
    """The workloads that its steps take out of their queue and then put back."""
    needs_nodes: bool = False
    """Whether it lets work in that should find the new nodes there already."""
    defaults: tuple[Edit, ...] = ()
    """Edits of a stock configuration that the input lacks. ``Remedies.completed`` turns them into one step."""
    only_relaxes: bool = False
    """Whether all that the scheduler may do before this change is still allowed after it."""
    caution: str = ""
    """What the operator must check first, because the input cannot show it."""
    price: str = ""
    """What it costs from then on, as a clause. The verdicts and outlooks of one snapshot do not show that."""
    launch: Launch | None = None

    @property
    def edits_workloads(self) -> bool:
        """Whether it changes what a workload asks for, which a restart alone does not."""
        return bool(self.edits and (self.risk is Risk.WORKLOAD or self.resubmits or self.requeues))


@dataclass(frozen=True, slots=True)
class Setting:
    """``at(n)`` is the change of size ``n``, from 1 to ``steps``. ``guess`` is the size that the cause suggests."""

    steps: int
    at: Callable[[int], Change]
    guess: int = 1


Remedy = Sequence[Setting]
"""Settings that may have to change together, such as the maxima of a queue and of its parent. The first is the idea."""


def one_of(*changes: Change) -> Setting:
    """Return a setting with these other values, the smallest change first."""
    return Setting(len(changes), lambda step: changes[step - 1])


def switch(text: str, risk: Risk, *edits: Edit, price: str = "") -> Setting:
    """Return a setting with a single other value."""
    return one_of(Change(text, risk, edits, price=price))


def priced(setting: Setting, price: str) -> Setting:
    """Return a setting with the same price at each of its sizes."""
    return replace(setting, at=lambda step: replace(setting.at(step), price=price))


def guarantee_price(amount: int) -> str:
    """Say what it costs to lower a queue's guarantee to this amount."""
    if amount:
        return "a queue with a lower guarantee can count on less when the cluster is full"
    return "a guarantee of 0 is no guarantee, so such a queue can count on none of that resource in a full cluster"


def unit_of(resource: str) -> int:
    """Return the amount of one core, GPU, Gi or unit."""
    return 1000 if resource == VCORE or is_gpu(resource) else 2**30 if resource in (MEMORY, "ephemeral-storage") else 1


def number(
    what: str, old: int, guess: int, limit: int, write: Callable[[str, int], Change], resource: str = ""
) -> Iterator[Setting]:
    """Yield a setting that moves from ``old`` to ``limit`` in whole cores, GPUs, Gi or units, unless they are equal.

    ``write`` makes the change from its text and the new value.
    """
    unit = unit_of(resource)
    if unit == 2**30 and old % unit and not old % 10**9:  # keep the user's G
        unit = 10**9

    def values(end: int) -> range:
        if limit > old:
            return range(old // unit + 1, -(-end // unit) + 1)
        return range(-(-old // unit) - 1, end // unit - 1, -1)

    def at(step: int) -> Change:
        new, verb = values(limit)[step - 1] * unit, "raise" if limit > old else "lower"
        change = write(f"{verb} {what} from {show(resource, old)} to {exact(resource, new)}", new)
        return replace(change, only_relaxes=True) if limit > old and change.risk is Risk.LIMIT else change

    if limit != old:
        steps = len(values(limit))
        yield Setting(steps, at, min(len(values(guess)), steps) if guess != old else 0)


def quantity(mapping: Field, key: str, resource: str, risk: Risk = Risk.LIMIT) -> Callable[[str, int], Change]:
    """Return a ``write`` for ``number`` that sets a Kubernetes quantity."""
    return lambda text, amount: Change(text, risk, (assign(mapping, key, exact(resource, amount)),))


def integer(mapping: Field, keys: Sequence[str] | str, risk: Risk = Risk.LIMIT) -> Callable[[str, int], Change]:
    """Return a ``write`` for ``number`` that sets a plain number."""
    return lambda text, value: Change(text, risk, (assign(mapping, keys, value),))
