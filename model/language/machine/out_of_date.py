"""Tells whether a machine still is what the cells of its notebook say, and which cell to run if it is not.

Take a notebook with four cells, which have all run once:

    A   def has_turn(a): ...
    B   repair = gangproof.vary("gang")
    C   repair.add_guard("allocate", has_turn)
    D   gangproof.check(repair)

The provenance of ``repair`` says that a run of B created it, and that a run of C added a guard with the ``has_turn`` of
a run of A. After each of the following, D would check a machine that a new kernel does not build:

- C is edited and runs again. The machine has both guards, and `_leftovers` sees that the first is from an earlier run.
- A is edited and runs again. The guard keeps the old function: `_earlier_definitions`.
- B runs again, and C does not. The new machine has no guard: `_lost_changes`.
- A cell below D defines another ``has_turn``, and then B and C run again: `_hidden_definitions`.
- A cell below C changes ``allocate`` too. Then B, that cell and C run, in this order: `_changes_out_of_order`.
- A imports ``has_turn`` instead, and its file is edited. Running A again does not read it: `_edited_imports`.
- ``has_turn`` reads ``LIMIT``, and the cell that assigns it is edited and runs again, or is deleted: `_edited_values`.
- C is deleted. The machine still has its guard: `_deleted_changes`.
"""

import itertools
from collections.abc import Iterable, Iterator

from gangproof.runtime.cells import CellRun, Notebook, current_notebook
from gangproof.runtime.diagnostic import Diagnostic
from model.language.machine.edited_files import Scopes, edited_files
from model.language.machine.edited_values import first_outdated
from model.language.machine.provenance import Contribution, Provenance, keys_of, names_of
from model.language.python.codes import MachineCode


class OutOfDate(Diagnostic):
    """A warning that a machine differs from the cells. No verdict on that machine is one on the notebook."""

    @classmethod
    def of(cls, cause: str, advice: str) -> OutOfDate:
        """Join two sentences, which are given without their periods."""
        return cls(MachineCode.OUT_OF_DATE, f"{cause}. {advice[0].upper()}{advice[1:]}.", advice=advice)

    @property
    def advice(self) -> str:
        """Which cells to run."""
        return str(self.details["advice"])


def first_out_of_date(warnings: Iterable[str]) -> OutOfDate | None:
    """Return the one of a machine's or a result's ``warnings`` that says which cell to run."""
    return next((warning for warning in warnings if isinstance(warning, OutOfDate)), None)


def out_of_date(provenance: Provenance, scopes: Scopes = ()) -> OutOfDate | None:
    """Return the first way in which the machine differs from the cells, or from the files behind its ``scopes``."""
    notebook = current_notebook()
    if notebook is None:
        return None
    findings = itertools.chain(
        _edited_imports(provenance, scopes, notebook),
        _deleted_changes(provenance, notebook),
        _leftovers(provenance, notebook),
        _earlier_definitions(provenance, notebook, only_edited=True),
        _hidden_definitions(provenance),
        _lost_changes(provenance, notebook),
        _changes_out_of_order(provenance, notebook),
        _edited_values(provenance, notebook),
    )
    return next(findings, None)


def cause_of_error(provenance: Provenance, name: str | None) -> OutOfDate | None:
    """Return why a change, or the declaration of ``name``, may fail although it would work in a new kernel."""
    notebook = current_notebook()
    if notebook is None:
        return None
    for earlier in provenance.contributions:
        is_duplicate = str(earlier.part).partition(" ")[2] == name and not earlier.is_replaceable
        if is_duplicate and earlier.run.cell is None and earlier.run is not notebook.running:
            advice = f"if you have edited that cell, {_how_to_rebuild(provenance, earlier, notebook)}"
            return OutOfDate.of(f"The first is from {earlier.run.label}", advice)
    # The running cell may still replace what it has declared before.
    lasting = Provenance(
        tuple(
            contribution
            for contribution in provenance.contributions
            if not (contribution.is_replaceable and notebook.now(contribution.run) is notebook.running)
        )
    )
    # The same text makes another class, which the machine does not know.
    return out_of_date(lasting) or next(_earlier_definitions(lasting, notebook, only_edited=False), None)


def perhaps_lost_changes(provenance: Provenance) -> Iterator[Diagnostic]:
    """Describe the missing changes of cells that have always run after the reader, and not since the top cell.

    That is how a cell further down looks while all cells run, so it cannot change the verdict. `_lost_changes` has
    every other missing change.
    """
    notebook = current_notebook()
    if notebook is None:
        return
    for changer, reader, name in _missing_changes(provenance, notebook):
        if _was_seen(changer, reader) and _seems_further_down(changer, reader, notebook):
            yield Diagnostic.note(
                MachineCode.MISSING_CHANGE,
                f"{changer.label} changed an earlier {name}, and has not run since. This result is without that "
                f"change. If the cell belongs above {reader.label}, run it again.",
            )


def _seems_further_down(changer: CellRun, reader: CellRun, notebook: Notebook) -> bool:
    return reader.cell in changer.above and not notebook.has_run_since_top(changer)


def _was_seen(changer: CellRun, reader: CellRun) -> bool:
    """Return whether the change came before the reader's run, and before its previous one, if any."""
    return changer.number < (reader.number if reader.previous_number is None else reader.previous_number)


def _edited_imports(provenance: Provenance, scopes: Scopes, notebook: Notebook) -> Iterator[OutOfDate]:
    built = provenance.creations[-1].imports if provenance.creations else notebook.imports.now()
    for file in edited_files(scopes, built, notebook):
        advice = f"restart the kernel, because {file.name} has changed since its import"
        yield OutOfDate.of(f"The machine was built from an earlier version of {file}", advice)


def _deleted_changes(provenance: Provenance, notebook: Notebook) -> Iterator[OutOfDate]:
    for contribution in provenance.contributions:
        may_be_cached = contribution.part is None and not contribution.is_direct
        if notebook.is_deleted(contribution.run) and not may_be_cached:
            cause = f"{contribution.run.label} is deleted, but the machine still has this: {contribution.description}"
            yield OutOfDate.of(cause, "run all cells")


def _edited_values(provenance: Provenance, notebook: Notebook) -> Iterator[OutOfDate]:
    used = (assignment for contribution in provenance.contributions for assignment in contribution.assignments)
    outdated = first_outdated(used, notebook)
    if outdated is None:
        return
    name, now = outdated.statement.name, notebook.now(outdated.run)
    if notebook.is_deleted(now) or all(statement.name != name for statement in now.statements):
        cause = f"The machine uses {name} from {outdated.run.label}, which is deleted or no longer defines it"
        yield OutOfDate.of(cause, f"run a cell that defines {name}, and the cells below it, or restart the kernel")
    else:
        cause = f"{now.label} has changed {name}, but the machine was built with its earlier value"
        yield OutOfDate.of(cause, f"run {now.label} and the cells below it again")


def _leftovers(provenance: Provenance, notebook: Notebook) -> Iterator[OutOfDate]:
    for contribution in provenance.contributions:
        now = notebook.now(contribution.run)
        # A spec in a file may keep its machine in a cache, so that the same call gives the same machine.
        is_same_call = contribution.part is None and not contribution.is_direct and now.text == contribution.run.text
        if now is not contribution.run and not is_same_call:
            cause = f"{now.label} has run again, but the machine still has this from before: {contribution.description}"
            yield OutOfDate.of(cause, _how_to_rebuild(provenance, contribution, notebook))


def _earlier_definitions(provenance: Provenance, notebook: Notebook, *, only_edited: bool) -> Iterator[OutOfDate]:
    for contribution in provenance.contributions:
        for definition in sorted(contribution.definitions, key=lambda definition: definition.name):
            now = notebook.now(definition.run)
            is_same = now.text == definition.run.text if only_edited else now is definition.run
            if is_same or definition.is_machine:  # a machine has its own provenance
                continue
            is_present = notebook.namespace.get(definition.name) is definition.value
            if is_present and notebook.binder_of(definition.name, definition.value) is now:
                continue  # the cell has given the name the same value again
            if is_present:
                cause = f"The machine uses {definition.name}, which the latest run of {now.label} did not define"
                yield OutOfDate.of(cause, f"run a cell that defines {definition.name}, and the cells below it")
            else:
                cause = f"{now.label} has run again, but the machine still uses its earlier {definition.name}"
                yield OutOfDate.of(cause, _how_to_rebuild(provenance, contribution, notebook))


def _hidden_definitions(provenance: Provenance) -> Iterator[OutOfDate]:
    """A spec's function is left out: the cell that checks it often stays at the bottom while others are inserted."""
    for contribution in provenance.contributions:
        for definition in sorted(contribution.definitions, key=lambda definition: definition.name):
            if contribution.is_top_level and definition.hides is not None:
                cause = f"{contribution.run.label} got {definition.name} from {definition.run.label}"
                yield OutOfDate.of(f"{cause}, and not from {definition.hides.label} above it", "run all cells")


def _lost_changes(provenance: Provenance, notebook: Notebook) -> Iterator[OutOfDate]:
    for changer, reader, name in _missing_changes(provenance, notebook):
        if changer.cell in reader.above:
            first = changer if changer.number < reader.number else reader
            advice = f"run {first.label} and the cells below it again, or run all cells if you have deleted it"
            yield OutOfDate.of(f"The machine lacks the change of {name} that {changer.label} makes", advice)
        elif _was_seen(changer, reader) and not _seems_further_down(changer, reader, notebook):
            # A cell that was inserted above the reader first ran after it, just like a cell below it.
            cause = f"The machine lacks the change of {name} that {changer.label} makes"
            advice = "run all cells, or restart the kernel if you have deleted it"
            yield OutOfDate.of(f"{cause}, if that cell is above {reader.label}", advice)


def _missing_changes(provenance: Provenance, notebook: Notebook) -> Iterator[tuple[CellRun, CellRun, str]]:
    """Yield each run whose change of a machine is missing, the run that has copied or checks it, and its name."""
    creations = provenance.creations
    readers = [*(creation.run for creation in creations[1:]), notebook.running]
    included = {contribution.run for contribution in provenance.contributions}
    for creation, reader in zip(creations, readers, strict=False):
        for key, changer in itertools.product(keys_of(creation, notebook), notebook.latest.values()):
            changed = changer.changed.get(key)
            if reader is None or changer in included or not isinstance(changed, Contribution):
                continue
            if changed is creation or changed.run is not creation.run:  # otherwise the name has passed to another
                yield changer, reader, key[1]


def _changes_out_of_order(provenance: Provenance, notebook: Notebook) -> Iterator[OutOfDate]:
    last_changes: dict[str, Contribution] = {}
    for change in provenance.contributions:
        if change.part is None:
            continue
        earlier = last_changes.get(change.part)
        if earlier is not None and change.run.cell in earlier.run.above:
            cause = f"{earlier.run.label} and {change.run.label} both change the {change.part}, and ran out of order"
            yield OutOfDate.of(cause, "run all cells")
        last_changes[change.part] = change


def _how_to_rebuild(provenance: Provenance, stale: Contribution, notebook: Notebook) -> str:
    """Name the cell that creates the machine with ``stale``. If that has run since, name the one that copies it."""
    position = provenance.contributions.index(stale)
    before = Provenance(provenance.contributions[: position + 1]).creations
    if not before:
        return "restart the kernel, because an imported module holds the machine"
    candidates = provenance.creations[len(before) - 1 :]
    creation = next((found for found in candidates if notebook.now(found.run) is found.run), candidates[-1])
    same_run = [found for found in candidates if found.run is creation.run]
    names = [name for found in same_run for name in names_of(found, notebook)]
    subject = names[0] if names else "the machine"
    return f"run the cell that creates {subject}, {notebook.now(creation.run).label}, and the cells below it again"
