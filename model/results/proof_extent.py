"""What a proof for any size covers, so that an answer claims no more than was proved.

A parameter is *open* if the proof holds for all its values, and otherwise *fixed*. For example, ``jobs`` and ``nodes``
may be open as the sizes of two sorts, and ``quota`` as an `OpenValue` from 1 up, under the condition ``size <= quota``.
`AnySize` has all of that. Some specs are proved for every value, but only at a few `FixedSizes`.
These are records, and `extent` puts them into words.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from model.results.json_types.proofs import AnySizeJson, FixedSizesJson, OpenValueJson


@dataclass(frozen=True, slots=True)
class OpenValue:
    """A proof covers every value of the parameter ``name`` from ``least`` to ``most`` that the spec accepts.

    If ``each`` names a sort, then each of its elements has a value of its own. ``is_shared`` says that
    several elements have the same one, and ``why_shared`` why they do although the spec accepts a tuple.
    ``is_unused`` says that no effect of the parameter on the spec was seen. ``shared_by`` is the sort whose elements
    have the same one.
    """

    name: str
    least: int
    most: int | None = None
    each: str | None = None
    is_shared: bool = False
    why_shared: str | None = None
    is_unused: bool = False
    shared_by: str | None = field(default=None, compare=False)

    def to_json(self) -> OpenValueJson:
        return {"name": self.name, "least": self.least, "most": self.most, "each": self.each}


@dataclass(frozen=True, slots=True)
class FixedSizes:
    """The numbers of elements at which a proof for every value holds, and the numeric parameters that are ``fixed``
    there. ``open`` names those that are open here, but not at all sizes of the proof."""

    sorts: Mapping[str, int]
    fixed: Mapping[str, int | tuple[int, ...]]
    open: tuple[str, ...]

    def to_json(self) -> FixedSizesJson:
        fixed = {name: list(value) if isinstance(value, tuple) else value for name, value in self.fixed.items()}
        return {"sorts": dict(self.sorts), "fixed": fixed, "open": list(self.open)}


@dataclass(frozen=True, slots=True)
class AnySize:
    """The basis of a proof for any size.

    ``sorts`` gives the parameters that size each sort. The spec's text is the same at ``compared`` sizes, except for
    actions that are absent at the sizes in ``fewer``. ``counters`` sums are tracked, with ``changes`` proved updates.
    ``explored`` counts the states searched for lemmas at each small size.

    ``values`` are the other open parameters. ``is_restricted`` says that the spec rejects some of their combinations,
    and ``fixed_sizes`` why a size stays fixed beside them.
    """

    sorts: Mapping[str, tuple[str, ...]]
    fewer: tuple[str, ...]
    compared: int
    counters: int
    changes: int
    explored: Mapping[str, int]
    values: tuple[OpenValue, ...] = field(default=(), kw_only=True)
    is_restricted: bool = field(default=False, kw_only=True)
    fixed_sizes: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    conditions: tuple[str, ...] = field(default=(), kw_only=True)
    """What holds of the combinations that the spec accepts, such as "size <= quota"."""
    derived: Mapping[str, str | None] = field(default_factory=dict, kw_only=True)
    """The parameters whose defaults the spec computes from open ones, each with its formula if that is known."""
    at_sizes: tuple[FixedSizes, ...] = field(default=(), kw_only=True)
    """For a spec with a scheduling cycle, the only sizes at which the ``values`` are covered."""

    @property
    def open_parameters(self) -> set[str]:
        """The names of the sizes and values that the proof leaves open, of those that follow them, and of those for
        which ``at_sizes`` says what is covered."""
        sizes = (name for names in self.sorts.values() for name in names)
        by_layout = (name for layout in self.at_sizes for name in (*layout.fixed, *layout.open))
        return {*sizes, *(value.name for value in self.values), *self.derived, *by_layout}

    def to_json(self) -> AnySizeJson:
        return {
            "sorts": {sort: list(names) for sort, names in self.sorts.items()},
            "fewer": list(self.fewer),
            "compared": self.compared,
            "counters": self.counters,
            "changes": self.changes,
            "explored": dict(self.explored),
            "values": [value.to_json() for value in self.values],
            "conditions": list(self.conditions),
            "derived": dict(self.derived),
            "at_sizes": [layout.to_json() for layout in self.at_sizes],
        }
