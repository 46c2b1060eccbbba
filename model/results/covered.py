"""What a check of ranges has covered, and how an answer says it."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from model.results.json_types.sets import RangesJson
from model.results.wording import elements, format_values, listed, listed_briefly


def in_sets(count: int, kind: str = "") -> str:
    """A number of sets of parameter values, as in "1 configuration" or "1,200 declared configurations"."""
    noun = "configuration" if count == 1 else "configurations"
    return f"{count:,} {kind} {noun}" if kind else f"{count:,} {noun}"


def _all(count: int) -> str:
    return {1: "the only configuration", 2: "both configurations"}.get(count, f"all {in_sets(count)}")


@dataclass(frozen=True, slots=True, kw_only=True)
class ExcludedSets:
    """The ``sets`` that the spec accepts and an assumption excludes. A number is None if the budget ended first."""

    sets: int | None
    faulty: Mapping[str, int | None]
    """For each property that some of them violate, how many do."""
    in_spec: str = ""
    """As in " in the new spec", if there are two."""

    @property
    def finding(self) -> str:
        """A sentence on their faults, or nothing."""
        counts = [
            f"{name} fails in {'some' if count is None else 'all' if count == self.sets else f'{count:,}'}"
            for name, count in self.faulty.items()
        ]
        if counts:
            return f" Among them, {listed(counts)}{self.in_spec}."
        return "" if self.sets is None else f" None of them has a violation{self.in_spec}."


@dataclass(frozen=True, slots=True, kw_only=True)
class Covered:
    """Of all ``sets`` in the ``ranges``, some were ``searched`` in full, and the spec has ``rejected`` some.

    ``sets`` is None if the search ended before the lengths of all tables were known.
    """

    ranges: Mapping[str, str]
    """As on a command line."""
    sets: int | None
    searched: int
    rejected: int = 0
    rejection: str | None = None
    """One rejected set, and the spec's reason."""
    sizes: Mapping[str, int] = field(default_factory=dict)
    """The sorts that have one size in all sets."""
    lengths: Mapping[str, Sequence[int]] = field(default_factory=dict)
    """For each parameter that takes a tuple, the numbers of elements that have had their own values."""
    by_value: Mapping[str, str] = field(default_factory=dict)
    """The parameters that were built value by value, which is far slower, with the reason."""
    faulty: Mapping[str, int] = field(default_factory=dict)
    """For each violated property, the number of sets that violate it, if those were counted."""
    partly_declared: Mapping[str, int] = field(default_factory=dict)
    """For each property that holds, but that the spec declares in only some of the sets, their number."""
    defaults_outside: Mapping[str, str] = field(default_factory=dict)
    """The defaults that their ranges leave out, as on a command line."""
    assumption: str = ""
    """The sets for which this is false are among the ``rejected``."""
    excluded: ExcludedSets | None = None

    @property
    def ranges_text(self) -> str:
        """The ranges, as on a command line."""
        return format_values(self.ranges)

    @property
    def share_searched(self) -> str:
        """As in "all 12 configurations" or "5 of 12 configurations"."""
        if self.sets == self.searched + self.rejected:
            return _all(self.searched)
        return f"{self.searched:,} of {'the configurations' if self.sets is None else in_sets(self.sets)}"

    @property
    def extent(self) -> str:
        """The sets that were searched, for a sentence such as "It holds for ..."."""
        sizes = listed([elements(size, sort) for sort, size in self.sizes.items()])
        is_whole = self.sets == self.searched + self.rejected and self.searched > 1
        share = f"all {self.searched:,} sets of values in" if is_whole else f"{self.share_searched} of"
        return f"{share} {self.ranges_text}{self._accepted}" + (f", with {sizes}" if sizes else "")

    @property
    def omitted_defaults(self) -> str:
        """A sentence, if the ranges leave out the spec's own values. A fault may need them."""
        if not self.defaults_outside:
            return ""
        noun = "default" if len(self.defaults_outside) == 1 else "defaults"
        return f"The ranges leave out the spec's {noun} {format_values(self.defaults_outside)}"

    @property
    def not_everywhere(self) -> str:
        """What follows the `extent`, if a property was checked in only some of those sets."""
        names_by_count: dict[int, list[str]] = {}
        for name, count in self.partly_declared.items():
            names_by_count.setdefault(count, []).append(name)
        return "".join(
            f". The spec declares {listed_briefly(names)} in only {count:,} of them"
            for count, names in names_by_count.items()
        )

    def share(self, name: str) -> str:
        """A sentence on how many sets violate the property ``name``, or nothing if that is not known."""
        if not (faulty := self.faulty.get(name)):
            return ""
        sets = f"of {self.ranges_text}{self._accepted}"
        if faulty == self.searched:
            return f"The property fails in {_all(faulty)} {sets}"
        rarity = f", about 1 in {round(self.searched / faulty):,}" if 1 < faulty <= self.searched // 10 else ""
        return f"The property fails in {faulty:,} of the {in_sets(self.searched)} {sets}{rarity}"

    @property
    def _accepted(self) -> str:
        if not self.rejected:
            return ""
        return " that meet the assumption" if self.assumption else " that the spec accepts"

    def remarks(self, *, is_unknown: bool) -> Iterator[str]:
        """Yield what the count of sets includes and leaves out, and why an answer that ``is_unknown`` was slow."""
        if is_unknown:
            for name, why in self.by_value.items():
                yield f"The search is slow, because each value of {name} needs its own build of the spec: {why}."
        counts = {name: " or ".join(map(str, lengths)) for name, lengths in self.lengths.items()}
        if own := [f"{name} ({count} entries)" for name, count in counts.items() if count != "1"]:
            yield f"Each entry of a list takes every value of the range: {listed(own)}."
        if shared := [name for name, count in counts.items() if count == "1"]:
            yield (
                f"For {listed(shared)}, only single values were tried, and no lists. "
                f"To try lists, give a range for each entry, as in {shared[0]}=1..2,1..2."
            )
        if self.assumption:
            yield from self._remarks_on_assumption()
        elif self.rejected:
            example = f", such as {self.rejection}" if self.rejection else ", or has no initial state in them."
            yield f"The spec rejects {in_sets(self.rejected)}{example}"

    def _remarks_on_assumption(self) -> Iterator[str]:
        excluded = self.excluded or ExcludedSets(sets=None, faulty={})
        if excluded.sets is not None:
            yield f"The assumption excludes {in_sets(excluded.sets)}.{excluded.finding}"
            if others := self.rejected - excluded.sets:
                yield f"The spec itself rejects {in_sets(others)}."
        elif self.rejected:
            yield f"The assumption or the spec leaves out {in_sets(self.rejected)}.{excluded.finding}"
        elif self.sets == self.searched:
            yield "The assumption excludes no configuration."

    def to_json(self) -> RangesJson:
        excluded = self.excluded
        return {
            "ranges": dict(self.ranges),
            "sets": self.sets,
            "searched": self.searched,
            "rejected": self.rejected,
            "rejection": self.rejection,
            "sizes": dict(self.sizes),
            "lengths": {name: list(lengths) for name, lengths in self.lengths.items()},
            "by_value": dict(self.by_value),
            "faulty": dict(self.faulty),
            "defaults_outside": dict(self.defaults_outside),
            "excluded": None if excluded is None else {"sets": excluded.sets, "faulty": dict(excluded.faulty)},
        }
