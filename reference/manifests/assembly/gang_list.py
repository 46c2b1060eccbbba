"""The gangs that have been read so far, and their order of submission.

Readers add gangs in any order, but schedulers serve the oldest first. So the gangs get their numbers only at the end:
by creation time, and then in the order of the files. A manifest has no creation time, and follows all live gangs.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from reference.cluster import Application, GangStatus
from reference.cluster.owners import Ownership
from reference.manifests.assembly.gangs import Part
from reference.manifests.diagnostics import Diagnostics, PlaceOf
from reference.parsing.document import Field


@dataclass(slots=True)
class _Entry:
    created: int | None
    number: int
    """The position of its object in reading order."""
    status: GangStatus
    left: Application | None
    """The part that a scheduler can place now."""


class GangList:
    """The gangs of one cluster, by name."""

    def __init__(self, diagnostics: Diagnostics) -> None:
        self._diagnostics = diagnostics
        self._entries: dict[str, _Entry] = {}
        self.parts: dict[str, Sequence[Part]] = {}
        """The pods of each gang, sorted into parts of identical pods."""
        self.ownerships: list[Ownership] = []
        """The objects that own each gang, if there are any."""
        self.finished_workloads: set[tuple[str, str, str]] = set()
        """The namespace, kind and name of each workload that has finished."""

    def __contains__(self, name: str) -> bool:
        return name in self._entries

    def record(
        self, field: Field, created: int | None, number: int, status: GangStatus, left: Application | None
    ) -> None:
        """Add a gang whose state is decided. ``left`` is the part that a scheduler can place now."""
        self._diagnostics.place(PlaceOf.GANG, status.name, field)
        self._entries[status.name] = _Entry(created=created, number=number, status=status, left=left)

    def unique_name(self, name: str, kind: str) -> str:
        """Return a name that no gang has yet. Objects of different kinds may share a name, so the kind is appended."""
        while name in self._entries:
            name += f".{kind.lower()}"
        return name

    def has_waiting(self) -> bool:
        """Return whether a scheduler has anything to place."""
        return any(entry.left for entry in self._entries.values())

    def numbered(self, *, ties_by_name: bool) -> tuple[list[GangStatus], list[Application]]:
        """Return the status of every gang, and what is left to place of them, both in the order of submission."""

        def submission_order(entry: _Entry) -> tuple[bool, int, str, int]:
            name = entry.status.name if ties_by_name and entry.created is not None else ""
            return entry.created is None, entry.created or 0, name, entry.number

        self._warn_of_undated()
        statuses: list[GangStatus] = []
        to_place: list[Application] = []
        for position, entry in enumerate(sorted(self._entries.values(), key=submission_order)):
            gang = replace(entry.status.definition, submitted=position)
            statuses.append(replace(entry.status, definition=gang))
            if entry.left is entry.status.definition:  # the whole gang is left, so both lists share one object
                to_place.append(gang)
            elif entry.left is not None:
                to_place.append(replace(entry.left, submitted=position))
        return statuses, to_place

    def _warn_of_undated(self) -> None:
        undated = [entry.created is None for entry in self._entries.values() if entry.left]
        if any(undated) and not all(undated):
            self._diagnostics.add_general(
                f"{sum(undated)} of {len(undated)} applications have no creationTimestamp: they count as "
                "submitted after the others, in file order"
            )
