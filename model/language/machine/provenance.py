"""Which run of which notebook cell has made each part of a machine. Outside IPython, nothing is recorded.

A machine that one cell creates and others change outlives their code. `out_of_date` compares it with the cells.
"""

import itertools
from dataclasses import dataclass
from types import FrameType

from gangproof.runtime.assignments import Assignment
from gangproof.runtime.cells import CellRun, Notebook, current_notebook
from gangproof.runtime.imports import Moment
from model.language.machine.cell_definitions import CellDefinition, used_by
from model.language.python.bytecode import is_module_code
from model.language.python.errors import Location
from model.language.terms.environments import Directory, spec_frames


@dataclass(frozen=True, eq=False)
class Contribution:
    """The creation of a machine, a declaration or a change."""

    description: str
    part: str | None
    """What it declares or changes, such as "action take". It is None for a creation."""
    run: CellRun
    imports: Moment
    at: Location
    definitions: frozenset[CellDefinition]
    """The notebook's functions and classes that it may have used."""
    assignments: tuple[Assignment, ...]
    """The statements that have given their values to the global names that it may have read."""
    is_direct: bool
    """Whether the notebook's own code has made it, and not a spec in a file that the notebook has called."""
    is_top_level: bool
    is_replaceable: bool = False
    """Whether a new declaration of ``part`` leaves nothing of it."""


@dataclass(frozen=True)
class Provenance:
    """The contributions to a machine in their order. Those to the base of a variation come before its creation."""

    contributions: tuple[Contribution, ...] = ()

    @property
    def creations(self) -> list[Contribution]:
        """The creation of the first base, and so on up to that of the machine itself."""
        return [contribution for contribution in self.contributions if contribution.part is None]

    def with_contribution(
        self, description: str, part: str | None, *, is_replaceable: bool = False, replaces: bool = False
    ) -> Provenance:
        """Add what the running cell has just done. With ``replaces``, that leaves nothing of the earlier ``part``."""
        notebook = current_notebook()
        if notebook is None or (run := notebook.running) is None or not (frames := _frames_of_cell(notebook)):
            return self
        is_direct = frames[0].f_globals is notebook.namespace
        creation = self.creations[-1] if self.creations else None
        if part is not None and creation is not None:
            if creation.run is not run:
                run.changed.update(dict.fromkeys(keys_of(creation, notebook), creation))
            elif not is_direct:
                return self  # the creation stands for all that a spec in a file declares
        caller = next(frame for frame in frames if frame.f_globals is notebook.namespace)
        top_level = frames[-1]
        definitions, names = used_by(top_level.f_code, notebook)
        assignments = notebook.assignments_at(top_level.f_lineno)
        contribution = Contribution(
            description=description,
            part=part,
            run=run,
            imports=notebook.imports.now(),
            at=Location(caller.f_code.co_filename, caller.f_lineno),
            definitions=definitions,
            assignments=tuple(assignments[name] for name in sorted(names) if name in assignments),
            is_direct=is_direct,
            is_top_level=frames[0] is top_level,
            is_replaceable=is_replaceable or replaces,
        )
        replaced = self._replaced_by(contribution) if replaces else []
        return Provenance((*(kept for kept in self.contributions if kept not in replaced), contribution))

    def _replaced_by(self, new: Contribution) -> list[Contribution]:
        """Return what earlier runs of the same cell did to the part. If another cell has built on that, it stays."""

        def is_replaced(old: Contribution) -> bool:
            return old.is_replaceable and old.run.cell == new.run.cell and old.run is not new.run

        own = itertools.takewhile(lambda old: old.part is not None, reversed(self.contributions))
        return list(itertools.takewhile(is_replaced, (old for old in own if old.part == new.part)))

    def changes_since(self, base: Provenance) -> tuple[str, ...]:
        """Describe the later changes, if the IDs of cells cannot tell an edit. Nothing else would show a leftover."""
        notebook = current_notebook()
        has_lasting_ids = notebook is not None and notebook.has_lasting_ids
        later = [contribution for contribution in self.contributions if contribution not in base.contributions]
        changes = [change for change in later if change.part is not None and not (change.run.cell and has_lasting_ids)]
        if all(change.run is later[0].run and not change.is_top_level for change in changes):
            return ()  # a function starts clean
        return tuple(f"{change.run.label}:{change.at.line}: {change.description}" for change in changes)


def names_of(creation: Contribution, notebook: Notebook) -> list[str]:
    """Return the notebook's names for the machine that ``creation`` has made."""
    names = []
    for name, value in list(notebook.namespace.items()):
        provenance = vars(value).get("_provenance") if issubclass(type(value), Directory) else None
        if provenance is not None and provenance.creations[-1:] == [creation] and not name.startswith("_"):
            names.append(name)
    return names


def keys_of(creation: Contribution, notebook: Notebook) -> list[tuple[str | None, str]]:
    """Return what a machine has in common with those that other runs of its cell create in its place."""
    return [(creation.run.cell, name) for name in names_of(creation, notebook)]


def _frames_of_cell(notebook: Notebook) -> list[FrameType]:
    """Return the frames from the caller up to the top level of the cell.

    There are none during an import, because running the cell again would not repeat that.
    """
    frames = []
    for frame in spec_frames():
        frames.append(frame)
        if is_module_code(frame.f_code):
            return frames if frame.f_globals is notebook.namespace else []
    return []
