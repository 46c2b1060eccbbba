"""The vocabulary in which remedies tell the search for fixes what it may try.

A `Setting` is something that an operator can turn, such as the GPU maximum of one queue. Its values are numbered from
the smallest departure to the largest, so that the search can look for the least that is enough without knowing what the
numbers mean. At one value, a setting is a `SettingChange`: the edits and commands that make it, and what it costs.
A `Remedy` is one or more settings that address one cause together.
"""

import enum
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from gangproof.analysis.editing.edits import Addition, Edit, assign
from gangproof.analysis.editing.steps import ApplyStep
from gangproof.analysis.editing.work import Work
from reference.cluster import MEMORY, VCORE
from reference.cluster.amounts import exact, show
from reference.manifests.quantity import is_gpu
from reference.parsing.document import Field

MORE_EVICTIONS = "later gangs can evict running work too"
"""The price of a change that turns on preemption."""
SPARK_FLAG = " (the Spark operator needs --enable-batch-scheduler)"
"""Follows the text of a change that gives a Spark application a batch scheduler."""
_GIBIBYTE = 2**30
_GIGABYTE = 10**9


class Risk(enum.Enum):
    """What an operator risks with a change, least first. Fixes are ranked by it. The values are in the JSON output."""

    CAUSE = "removes_cause"
    LIMIT = "changes_limit"
    WORKLOAD = "changes_workload"
    SCHEDULER = "changes_scheduler"
    EVICTION = "evicts_work"
    GUARANTEE = "lowers_guarantee"
    NODES = "adds_nodes"

    @property
    def level(self) -> int:
        """Its rank, from 0 for the least risk."""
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
    """What must be true of the new nodes, as a clause. Empty if they are copies of a node of the pool."""
    is_pool_open: bool
    """Whether the pool could add these nodes even without the change."""


@dataclass(frozen=True, slots=True)
class SettingChange:
    """One setting at one value.

    Most changes are only a ``text``, a ``risk`` and ``edits``, as when a queue's maximum is raised. Others need a
    command, such as deleting a job. To verify one of those, the search must also be told what the cluster becomes.
    """

    text: str
    """The instruction to the operator. It names each object that it changes."""
    risk: Risk

    edits: tuple[Edit, ...] = ()
    """The fields that the operator sets. These become patches, unless their object is resubmitted."""
    additions: tuple[Addition, ...] = ()
    """The new objects that exist afterwards, because a step or a controller has created them."""
    steps: tuple[ApplyStep, ...] = ()
    """The commands that the operator runs, apart from the patches."""
    effects: tuple[Edit, ...] = ()
    """The fields that change as a result, such as a status. The verification applies them, and no patch does."""

    # What happens to existing work
    resubmits: tuple[Work, ...] = ()
    """The workloads that must be deleted and created again for the change to reach their pods."""
    deletes: tuple[str, ...] = ()
    """The gangs that are gone afterwards."""
    evicts: tuple[str, ...] = ()
    """The gangs that lose running pods."""
    requeues: tuple[Work, ...] = ()
    """The workloads that its steps take out of their queue and then put back."""

    # How it combines with the other changes of a fix
    needs_nodes: bool = False
    """Whether it must come after a change that adds nodes, because it admits work that needs them."""
    defaults: tuple[Edit, ...] = ()
    """Edits of the scheduler's stock configuration, for an input that has no configuration to patch.

    ``Remedies.completed`` joins those of all changes into one step, which creates that configuration.
    """
    only_relaxes: bool = False
    """Whether all that the scheduler may do before this change is still allowed after it."""

    # What the verification cannot show, and the report therefore says
    caution: str = ""
    """What the operator must check first, because the input cannot show it."""
    price: str = ""
    """What it costs from then on, as a clause, such as that a queue runs only one application at a time."""
    launch: Launch | None = None
    """The nodes that it expects from an autoscaler."""

    @property
    def edits_workloads(self) -> bool:
        """Whether it changes what a workload asks for. Restarting a workload without edits does not."""
        concerns_workloads = self.risk is Risk.WORKLOAD or bool(self.resubmits or self.requeues)
        return concerns_workloads and bool(self.edits)


@dataclass(frozen=True, slots=True)
class Setting:
    """The other values that something can have. They are numbered from 1, the nearest to its present value."""

    steps: int
    """How many values there are."""
    at: Callable[[int], SettingChange]
    """Returns the change to the value with this number."""
    guess: int = 1
    """The number to try first, which the cause of the problem suggests. 0 leaves the setting as it is at first."""


Remedy = Sequence[Setting]
"""Settings that may have to change together, such as the maxima of a queue and of its parent.

The first addresses the cause. The others only remove what would then be in the way.
"""


def one_of(*changes: SettingChange) -> Setting:
    """Return a setting with these other values, the smallest change first."""
    return Setting(len(changes), lambda step: changes[step - 1])


def switch(text: str, risk: Risk, *edits: Edit, price: str = "") -> Setting:
    """Return a setting with a single other value."""
    return one_of(SettingChange(text, risk, edits, price=price))


def priced(setting: Setting, price: str) -> Setting:
    """Return a setting with the same price at each of its sizes."""
    return replace(setting, at=lambda step: replace(setting.at(step), price=price))


def guarantee_price(amount: int) -> str:
    """Say what it costs to lower a queue's guarantee to this amount."""
    if amount:
        return "a queue with a lower guarantee can count on less when the cluster is full"
    return "a guarantee of 0 is no guarantee, so such a queue can count on none of that resource in a full cluster"


def unit_of(resource: str) -> int:
    """Return the amount of one core, one GPU, one Gi, or one of anything else. A fix proposes only whole ones."""
    if resource == VCORE or is_gpu(resource):
        return 1000  # these are counted in thousandths
    return _GIBIBYTE if resource in (MEMORY, "ephemeral-storage") else 1


def number(
    what: str, old: int, guess: int, limit: int, write: Callable[[str, int], SettingChange], resource: str = ""
) -> Iterator[Setting]:
    """Yield the setting that moves a number from ``old`` towards ``limit``, or nothing if the two are equal.

    ``what`` names the number in the text, and ``guess`` is the value that the cause suggests. ``write`` makes the
    change from its text and the new value. For example, 2.5 GPUs with a limit of 6 have the values 3, 4, 5 and 6.
    """
    if limit == old:
        return
    is_raised = limit > old
    unit = _unit_as_written(resource, old)
    values = _whole_values(old, limit, unit, is_raised=is_raised)

    def change_at(step: int) -> SettingChange:
        new = values[step - 1]
        verb = "raise" if is_raised else "lower"
        change = write(f"{verb} {what} from {show(resource, old)} to {exact(resource, new)}", new)
        return replace(change, only_relaxes=True) if is_raised and change.risk is Risk.LIMIT else change

    steps_to_guess = 0 if guess == old else len(_whole_values(old, guess, unit, is_raised=is_raised))
    yield Setting(steps=len(values), at=change_at, guess=min(steps_to_guess, len(values)))


def _unit_as_written(resource: str, amount: int) -> int:
    """A user who has written 100G gets 101G, and not 94Gi."""
    unit = unit_of(resource)
    is_in_gigabytes = unit == _GIBIBYTE and amount % _GIBIBYTE != 0 and amount % _GIGABYTE == 0
    return _GIGABYTE if is_in_gigabytes else unit


def _whole_values(old: int, end: int, unit: int, *, is_raised: bool) -> range:
    """Return the multiples of ``unit`` beyond ``old``, up to the first that reaches ``end``."""

    def rounded_down(amount: int) -> int:
        return amount - amount % unit

    def rounded_up(amount: int) -> int:
        return rounded_down(amount + unit - 1)

    if is_raised:
        return range(rounded_down(old) + unit, rounded_up(end) + unit, unit)
    return range(rounded_up(old) - unit, rounded_down(end) - unit, -unit)


def quantity(mapping: Field, key: str, resource: str, risk: Risk = Risk.LIMIT) -> Callable[[str, int], SettingChange]:
    """Return a ``write`` for ``number`` that sets a Kubernetes quantity."""
    return lambda text, amount: SettingChange(text, risk, (assign(mapping, key, exact(resource, amount)),))


def integer(mapping: Field, keys: Sequence[str] | str, risk: Risk = Risk.LIMIT) -> Callable[[str, int], SettingChange]:
    """Return a ``write`` for ``number`` that sets a plain number."""
    return lambda text, value: SettingChange(text, risk, (assign(mapping, keys, value),))
