"""Follows which cells of a notebook have run. Every package may import this module, so it imports none of them.

A front end such as JupyterLab sends the ID of each cell that it runs. It does not send the order of the cells. We take
that to be the order in which they have first run since the last run of the top cell, the one that imported gangproof.
Running all cells therefore always gives the true order.
"""

import functools
import itertools
import re
import sys
import weakref
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import FrameType
from typing import Any, Final, NamedTuple

from gangproof.runtime import assignments
from gangproof.runtime.assignments import Assignment, Statement

_SIMPLE_TYPES: Final = (bool, int, float, str, range, type(None))


@dataclass(frozen=True, eq=False)
class CellRun:
    """One run of a cell. ``cell`` is None if the front end sends no IDs."""

    cell: str | None
    text: str
    label: str
    """The prompt beside the cell, such as ``In[3]``."""
    number: int
    """Its place among all runs."""
    previous_number: int | None
    above: frozenset[str]
    """The cells that we take to be above this one."""
    statements: list[Statement]
    assignments: dict[str, Assignment] = field(default_factory=dict)
    """Once it has ended, its last assignment of each name."""
    simple_values: dict[str, object] = field(default_factory=dict)
    """The numbers and texts that it has left in those names."""
    defined: set[str] = field(default_factory=set)
    """The global names to which it has given more than a number or a text."""
    changed: dict[object, object] = field(default_factory=dict)
    """The machines of other cells that it has changed; see `model.language.machine.provenance`."""


class _Bound(NamedTuple):
    value: object
    run: CellRun | None


class Notebook:
    """The runs of the cells in one IPython shell."""

    def __init__(self, shell: Any) -> None:
        from gangproof.runtime.imports import watched_imports  # only a notebook pays for it

        self.imports = watched_imports()
        self.namespace: dict[str, Any] = shell.user_global_ns
        self.running: CellRun | None = None
        self.latest: dict[str, CellRun] = {}
        """The latest run of each cell."""
        self._to_python = shell.transform_cell
        self._assignments: dict[str, Assignment] = {}
        """The last assignment of each name, before the running cell."""
        self._deleted: set[str] = set()
        self._numbers = itertools.count()
        self._order: list[str] = []
        self._changed_before: dict[object, object] = {}
        self._bound: dict[str, _Bound] = {}
        self._first_bound: dict[tuple[str, int], _Bound] = {}
        """Each function and class that a name has had, by identity. A list may still hold it."""
        self._note_names()
        self._begin()
        shell.events.register("pre_run_cell", self._before_cell)
        shell.events.register("post_run_cell", self._after_cell)

    @property
    def has_lasting_ids(self) -> bool:
        """Whether an ID has come twice. A console sends a new one for each run, so an edit looks like another cell."""
        return any(run.previous_number is not None for run in self.latest.values())

    def now(self, run: CellRun) -> CellRun:
        """Return the latest run of the cell of ``run``."""
        return run if run.cell is None else self.latest.get(run.cell, run)

    def is_deleted(self, run: CellRun) -> bool:
        """Return whether the front end has reported that the cell of ``run`` is gone."""
        return run.cell in self._deleted

    def assignments_at(self, line: int) -> dict[str, Assignment]:
        """Return the assignment behind the value that each global name has in this line of the running cell."""
        if self.running is None:
            return self._assignments
        executed = [statement for statement in self.running.statements if statement.line <= line]
        return assignments.after(self._assignments, executed, self.running)

    def simple_values_of(self, run: CellRun) -> dict[str, object]:
        """Return the numbers and texts that ``run`` has assigned, also if it is still running."""
        if run is not self.running:
            return run.simple_values
        names = {statement.name for statement in run.statements} & self.namespace.keys()
        return {name: self.namespace[name] for name in names if type(self.namespace[name]) in _SIMPLE_TYPES}

    def has_run_since_top(self, run: CellRun) -> bool:
        """Return whether the cell of ``run`` has run since the last run of the top cell."""
        return run.cell in self._order

    def binder_of(self, name: str, value: object) -> CellRun | None:
        """Return the run that gave a global name this value, or None if the running cell has just done so."""
        is_present = self.namespace.get(name) is value
        bound = self._bound.get(name) if is_present else self._first_bound.get((name, id(value)))
        return bound.run if bound is not None and bound.value is value else None

    def nearest_binder_above(self, name: str) -> CellRun | None:
        """Return the run from which the running cell would get ``name`` if all cells ran from the top."""
        above = [] if self.running is None else [self.latest[cell] for cell in self.running.above]
        return max((run for run in above if name in run.defined), key=lambda run: len(run.above), default=None)

    def _before_cell(self, _: object) -> None:
        if len(list(_executions())) == 1:  # a magic such as %%capture runs a cell inside a cell
            self._begin()

    def _after_cell(self, result: Any) -> None:
        if any(_executions()):
            return
        if self.running is None and result is not None:  # IPython does not announce an empty cell
            self._add_run(result)
        if self.running is not None and result is not None and not result.success:
            self.running.changed.update(self._changed_before)  # the cell may have stopped before its changes
        self._note_names()
        self._note_assignments()
        self.running = None

    def _begin(self) -> None:
        if executions := list(_executions()):
            self._add_run(executions[-1])

    def _add_run(self, execution: Any) -> None:
        metadata = _request_metadata()
        for deleted in metadata.get("deletedCells") or ():
            self._deleted.add(deleted)
            if deleted in self.latest:
                self.latest[deleted].changed.clear()
        colab = metadata.get("colab") or {}
        cell = getattr(execution.info, "cell_id", None) or metadata.get("cellId") or colab.get("cell_id")
        previous = None if cell is None else self.latest.get(cell)
        if self._order[:1] == [cell]:
            self._order = []
        if cell is not None and cell not in self._order:
            self._order.append(cell)
        self._changed_before = {} if previous is None else previous.changed
        self.running = CellRun(
            cell=cell,
            text=execution.info.raw_cell,
            label=f"In[{execution.execution_count or ' '}]",
            number=next(self._numbers),
            previous_number=None if previous is None else previous.number,
            above=frozenset(itertools.takewhile(lambda other: other != cell, self._order)),
            statements=self._statements_in(execution.info.raw_cell),
        )
        if cell is not None:
            self._deleted.discard(cell)  # the deletion was undone
            self.latest[cell] = self.running
            self._renew_aliases(self.running)

    def _statements_in(self, text: str) -> list[Statement]:
        without_magic = re.sub(r"\A\s*%%(time|capture)\b.*\n", "", text)  # these run the rest of the cell as it is
        try:
            return assignments.statements_in(self._to_python(without_magic))
        except SyntaxError:  # IPython reports it
            return []

    def _note_assignments(self) -> None:
        run = self.running
        if run is None:
            return
        self._assignments = assignments.after(self._assignments, run.statements, run)
        run.assignments.update({statement.name: self._assignments[statement.name] for statement in run.statements})
        run.simple_values.update(self.simple_values_of(run))

    def _renew_aliases(self, run: CellRun) -> None:
        """A def makes a new object in each run, but nothing shows that ``spec = repair`` has run again."""
        words = set(re.findall(r"\w+", run.text))
        for name in words & self._bound.keys():
            value, binder = self._bound[name]
            is_definition = callable(value) and getattr(value, "__name__", None) == name
            if binder is not None and binder.cell == run.cell and not is_definition:
                self._bound[name] = _Bound(value, run)
                run.defined.add(name)

    def _note_names(self) -> None:
        """Attribute the new values of global names to the running cell."""
        bound = {}
        for name, value in list(self.namespace.items()):
            earlier = self._bound.get(name)
            if earlier is not None and earlier.value is value:
                bound[name] = earlier
            elif self._may_hold_code(value):
                bound[name] = _Bound(value, self.running)
                if callable(value):
                    self._first_bound.setdefault((name, id(value)), bound[name])
                if self.running is not None:
                    self.running.defined.add(name)
        self._bound = bound

    def _may_hold_code(self, value: object) -> bool:
        """Other values are not kept, because they may be large."""
        module = str(type(value).__module__)
        is_spec_object = module == self.namespace.get("__name__") or module.startswith("model.language")
        return is_spec_object or callable(value) or isinstance(value, dict | list | tuple)


_NOTEBOOKS: Final[weakref.WeakKeyDictionary[Any, Notebook]] = weakref.WeakKeyDictionary()


def current_notebook() -> Notebook | None:
    """Return the notebook in which this code runs, if any. The first call begins to follow its cells."""
    shell = _shell()
    if shell is None:
        return None
    if shell not in _NOTEBOOKS:
        _NOTEBOOKS[shell] = Notebook(shell)
    return _NOTEBOOKS[shell]


def cell_label(file: str) -> str | None:
    """Return a prompt such as ``In[3]`` if ``file`` is IPython's name for the code of a cell."""
    describe = getattr(getattr(_shell(), "compile", None), "format_code_name", None)
    found = None if describe is None else describe(file)
    return None if found is None else str(found[1])


def shown_file(file: str) -> str:
    """Return the path of ``file``, relative to the working directory if it is below it. For a cell, its prompt."""
    if (label := cell_label(file)) is not None:
        return label
    try:
        return _relative(file, Path.cwd())
    except FileNotFoundError:  # the working directory was deleted
        return file


@functools.lru_cache(maxsize=256)  # each body in plain Python first makes an error in the core
def _relative(file: str, here: Path) -> str:
    path = Path(file)
    return str(path.relative_to(here)) if path.is_relative_to(here) else file


def _shell() -> Any:
    get_ipython = getattr(sys.modules.get("IPython"), "get_ipython", None)
    return None if get_ipython is None else get_ipython()


def _request_metadata() -> dict[str, Any]:
    request = getattr(_shell(), "parent_header", None) or {}
    return request.get("metadata") or {}


def _executions() -> Iterator[Any]:
    """Yield IPython's ``ExecutionResult`` of each running cell, innermost first.

    Only the stack has that of the cell that imports gangproof, because its events have passed.
    """
    frame: FrameType | None = sys._getframe()
    while frame is not None:
        if frame.f_code.co_name == "run_cell_async" and hasattr(frame.f_locals.get("result"), "info"):
            yield frame.f_locals["result"]
        frame = frame.f_back
