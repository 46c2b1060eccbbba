"""What a search of many sets at once has found. Both `nearby_batches` and `small_values` search in such batches."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from model.parameters.points import Point


@dataclass(frozen=True, slots=True)
class Suspect:
    """A batch has seen the property ``name`` violated at ``point``. Only a full build can confirm that."""

    name: str
    point: Point


@dataclass(frozen=True, slots=True, kw_only=True)
class Batch:
    """One search without a full build of each set. It has covered ``count`` sets."""

    count: int = 0
    sizes: Mapping[str, int] = field(default_factory=dict)
    """The number of elements of each sort, which is the same in all of the sets."""
    varied: Collection[str] = ()
    """The parameters that differ from the given ones in some set."""
    suspects: Sequence[Suspect] = ()
    unchanged: Sequence[Suspect] = ()
    """The violations that are no worse than in the old spec. They matter only if an answer would call them healed."""
    hidden_deadlock: Point | None = None
    """A set in which steps that go on for ever may hide a deadlock."""
    is_compared: bool = False
    """Whether the old spec of a change was searched too. Each suspect is then a set that a plain diff must see."""
