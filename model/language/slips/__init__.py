"""Finds code that is probably a slip, but may be deliberate. While a spec has any, none of its properties HOLDS.

- `lost`: every expression that is built must reach the machine.
- `dead_code` and `undeclared`: code that no parameter excludes must run.
- `aliases`: a second name for a variable must not be kept while the variable changes.
- `working_copies`: a second name through which a variable is written must not be used as a copy.
- `late_changes`: a Python value must not change after a body has read it.
- `misread` and `uncalled`: Python must mean what the code seems to say.
- `python_objects`: ``is None`` must not be applied to an element that depends on the state.
- `simultaneous`: in a loop that reads as plain Python, passes that happen at once must not depend on each other.
- `chance`: no random number and no clock may go into the machine.
- `declaring` and `outside_bodies`: the code that declares a machine must not apply ``is`` to a value of the state.
- `trivial`: a property must depend on the state, and a step property on the step.

The comment ``# intended`` accepts a line. Certain mistakes are errors instead, raised while the spec is read.
"""

from __future__ import annotations

import contextlib
import functools
import linecache
from collections import ChainMap
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from types import CodeType, FrameType, FunctionType
from typing import TYPE_CHECKING

from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.owners import owner_of
from model.language.python.bytecode import is_module_code, line_at
from model.language.python.codes import MachineCode
from model.language.python.errors import Location, SpecError
from model.language.python.marks import HOW_TO_MARK, INTENDED
from model.language.python.origins import Site
from model.language.python.redirection import is_translated_code
from model.language.python.source import remember, source_of
from model.language.slips import declaring
from model.language.slips.cells import Cells, has_ended_its_cell
from model.language.terms.identity import WatchedRuns

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.tracing import Recording


@dataclass(frozen=True)
class Notes:
    """What the declaration of one action or property, and its edits, have added to an `Audit`."""

    functions: frozenset[int] = frozenset()
    lost: frozenset[Site] = frozenset()
    files: frozenset[str] = frozenset()


def _joined(first: Notes, second: Notes) -> Notes:
    return Notes(first.functions | second.functions, first.lost | second.lost, first.files | second.files)


@dataclass
class Audit:
    """The code that has declared a machine, with the values of its names."""

    scopes: dict[int, tuple[CodeType, Mapping[str, object]]] = field(default_factory=dict)
    """The functions, modules and notebook cells that declare its parts, by identity."""
    functions: dict[int, tuple[CodeType, Mapping[str, object]]] = field(default_factory=dict)
    """The bodies and their helpers."""
    lost: list[Site] = field(default_factory=list)
    reached: set[Location] = field(default_factory=set)
    """The lines of bodies and helpers that have used the language."""
    failed: dict[str, tuple[Location, str]] = field(default_factory=dict)
    """The declarations that ended with an error, by name."""
    aliases: dict[str, list[tuple[Location, str]]] = field(default_factory=dict, kw_only=True)
    """The findings of `aliases`, by the name of their action."""
    errors: dict[str, SpecError] = field(default_factory=dict, kw_only=True)
    """The errors of ``failed``."""
    cells: Cells = field(default_factory=Cells, kw_only=True)
    watched: WatchedRuns = field(default=WatchedRuns(), kw_only=True)
    translated: frozenset[str] = field(default=frozenset(), kw_only=True)
    """The names of the bodies that are read as plain Python."""
    translated_lines: frozenset[Location] = field(default=frozenset(), kw_only=True)
    """Those of ``reached`` that these bodies have run."""
    unwatched: dict[str, Location] = field(default_factory=dict, kw_only=True)
    """The bodies whose tracing was disturbed, by name."""
    doubts: dict[str, dict[Location, str]] = field(default_factory=dict, kw_only=True)
    """By the name of a body, its `Recording.doubts`."""
    wrong_tests: dict[int, declaring.Findings] = field(default_factory=dict, kw_only=True)
    """The findings of `declaring`, for each of ``scopes``."""
    _notes: dict[str, Notes] = field(default_factory=dict, kw_only=True)
    """By the name of each part that this machine has declared or edited itself, and under "" for all else."""
    _owner: str = field(default="", kw_only=True)
    _settled: tuple[Diagnostic, ...] | None = field(default=None, kw_only=True)
    _found: tuple[Diagnostic, ...] | None = None
    _defined: set[FunctionType] = field(default_factory=set)

    def copy(self) -> Audit:
        """Return an audit that later declarations extend separately. It forgets nothing that this one has."""
        other = self.snapshot()
        other._notes = {"": self._all_notes()}
        other._settled = None
        return other

    def snapshot(self) -> Audit:
        """Return this audit as it is now."""
        fields = (
            "scopes",
            "functions",
            "lost",
            "reached",
            "failed",
            "aliases",
            "errors",
            "cells",
            "unwatched",
            "doubts",
            "wrong_tests",
            "_notes",
        )
        return replace(self, **{name: getattr(self, name).copy() for name in fields}, _found=None)

    @property
    def files(self) -> frozenset[str]:
        """The files and cells whose declarations are still part of the machine."""
        return self._all_notes().files

    def _all_notes(self) -> Notes:
        return functools.reduce(_joined, self._notes.values(), Notes())

    def _add(self, notes: Notes, owner: str | None = None) -> None:
        owner = self._owner if owner is None else owner
        self._notes[owner] = _joined(self._notes.get(owner, Notes()), notes)

    @contextlib.contextmanager
    def noting(self, name: str) -> Iterator[None]:
        """Attribute the code that runs inside the block to the action or property ``name``."""
        outer = self._owner
        self._owner = name
        try:
            yield
        finally:
            self._owner = outer

    def forget(self, name: str) -> None:
        """Drop the findings of the part ``name``, which is replaced or removed, as when its cell runs again."""
        self.unwatched.pop(name, None)
        self.doubts.pop(name, None)
        if (old := self._notes.pop(name, None)) is not None:
            unused = old.functions - self._all_notes().functions
            self.functions = {key: each for key, each in self.functions.items() if key not in unused}
            self.lost = [site for site in self.lost if site not in old.lost]
            self._found = None

    def settled(self, warnings: tuple[Diagnostic, ...]) -> Audit:
        """Return an audit of the same code that has these ``warnings``, whatever its machine is."""
        other = self.copy()
        other._settled = warnings
        return other

    def unread(self) -> Audit:
        """Return an audit that does not read the source."""
        return self.settled(self._settled or ())

    def note_scope(self, frame: FrameType) -> None:
        """Record that ``frame`` declares a part of the machine."""
        code, self._found = frame.f_code, None
        remember(code)
        if id(code) not in self.wrong_tests:
            self.wrong_tests[id(code)] = declaring.watch(frame)
        names = frame.f_locals  # each access copies all local variables
        own = {} if names is frame.f_globals else dict(names)
        self.scopes[id(code)] = code, ChainMap(own, frame.f_globals)
        self._add(Notes(files=frozenset([code.co_filename])))
        if names is frame.f_globals:
            self.cells.note(frame)

    def note_spec(self, function: FunctionType) -> None:
        """Record a function that has returned the machine."""
        self._found = None
        remember(function.__code__)
        self.scopes.setdefault(id(function.__code__), (function.__code__, function.__globals__))

    def note_failure(self, name: str, at: Location, error: SpecError) -> None:
        """Record that the action or property ``name`` could not be declared."""
        self._found = None
        self.errors[name] = error
        self.failed[name] = at, f"{name} is not part of the spec, because its declaration failed: {error.message}"

    def note_functions(self, functions: Iterable[tuple[CodeType, Mapping[str, object]]]) -> None:
        """Record a body and its helpers."""
        for code, values in functions:
            if not owner_of(code).is_shipped:
                remember(code)
                self.functions[id(code)] = code, values
                self._add(Notes(functions=frozenset([id(code)])))

    def note_body(self, recording: Recording, sites: list[Site], result: object) -> None:
        """Record what a body has built, and what of that it has lost."""
        if recording.is_translated:
            self.translated |= {recording.name}
        if recording.doubts:
            self.doubts[recording.name] = self.doubts.get(recording.name, {}) | recording.doubts
        self._found = None
        files = {site.call.code.co_filename for site in sites}
        if not all(owner_of(file).is_shipped for file in files):
            from model.language.slips.lost import unused_sites

            # The translation builds expressions that it may not need, such as the value of a name after a branch.
            in_core = [site for site in sites if not site.call.is_translated]
            lost = unused_sites(in_core, recording.expressions(result)) if in_core else []
            self.lost += lost
            self._add(Notes(lost=frozenset(lost)), recording.name if recording.name in self._notes else None)
            running = {(id(code), offset): code for site in sites for code, offset in site.stack()}
            lines = {Location(code.co_filename, line_at(code, offset)): code for (_, offset), code in running.items()}
            self.reached |= frozenset(lines)
            self.translated_lines |= {line for line, code in lines.items() if is_translated_code(code)}

    def warnings(self, machine: Machine) -> tuple[Diagnostic, ...]:
        """Return one message for each suspicious line that is not marked as intended."""
        if self._settled is not None:
            return self._settled
        # A notebook may define a function without its decorator after the last check.
        cells = (values for code, values in self.scopes.values() if is_module_code(code))
        defined = {each for values in cells for each in list(values.values()) if isinstance(each, FunctionType)}
        if self._found is None or defined != self._defined:
            self._found, self._defined = self._warnings(machine), defined
        return self._found

    def _warnings(self, machine: Machine) -> tuple[Diagnostic, ...]:
        codes = [code for code, _ in (*self.scopes.values(), *self.functions.values())]
        if all(owner_of(code).is_shipped for code in codes):
            return ()
        lines = {code.co_filename: remember(code) for code in codes}
        found: dict[Location, Diagnostic] = {}
        for at, problem in self._findings(machine):
            text = lines.get(at.file) or linecache.getlines(at.file)  # the file may have only a helper
            is_marked = INTENDED.search("".join(text[at.line - 1 : at.line]))
            if not is_marked and not owner_of(at.file).is_shipped:
                found.setdefault(at, Diagnostic(MachineCode.LIKELY_MISTAKE, f"{problem}. {HOW_TO_MARK}.", place=at))
        return tuple(found[at] for at in sorted(found, key=lambda at: (at.file, at.line)))

    def _findings(self, machine: Machine) -> Iterator[tuple[Location, str]]:
        from model.language.python.watching import WHY_INCOMPLETE
        from model.language.slips import (
            chance,
            dead_code,
            late_changes,
            lost,
            misread,
            outside_bodies,
            python_objects,
            simultaneous,
            trivial,
            uncalled,
            undeclared,
        )
        from model.language.slips.names import Names

        names = Names()
        for code, values in (*self.functions.values(), *self.scopes.values()):
            if not owner_of(code).is_shipped and (source := source_of(code)) is not None:
                names.add(source, code, values)
        yield from (found for name, found in self.failed.items() if not has_ended_its_cell(self.errors[name]))
        for action in machine.actions:
            yield from self.aliases.get(action.name, ())
        for name, at in self.unwatched.items():
            yield at, f"{name} could not be checked for a wrong 'is', because {WHY_INCOMPLETE}"
        for doubts in self.doubts.values():
            yield from doubts.items()
        yield from undeclared.findings(self, machine)
        for file in names.files.values():
            for node in file.nodes():
                for rule in (dead_code.findings, misread.findings, uncalled.findings):
                    for place, problem in rule(node, file, self.reached):
                        yield Location(file.source.file, place.lineno), problem
                for plain_rule in (misread.unread_conditions, misread.descriptions, python_objects.findings):
                    for place, problem in plain_rule(node, file, self.translated_lines):
                        yield Location(file.source.file, place.lineno), problem
        yield from outside_bodies.findings(machine, names)
        for found in self.wrong_tests.values():
            yield from found.items()
        yield from late_changes.findings(machine, names)
        yield from chance.findings(self, names)
        yield from lost.findings(self.lost, names)
        yield from simultaneous.findings(machine)
        yield from trivial.findings(machine, names)
