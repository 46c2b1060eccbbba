"""An action with an ``in_order`` loop in TLA+: each pass binds names to the new values of the variables."""

from __future__ import annotations

import copy
import itertools
from dataclasses import replace

from model.export.tla.expressions import Writer, hanging
from model.export.tla.names import Names
from model.export.tla.updates import Updates
from model.language import Action, VariableBase


class Passes:
    """``bindings`` are the lines that bind the names, ``final`` each variable's last name, and ``clashes`` the
    conditions under which a cell is written twice.

    The names are bound by a quantifier, which TLC evaluates once. It may evaluate a ``LET`` at each use.
    """

    def __init__(self, writer: Writer, action: Action, names: Names) -> None:
        self.bindings: list[str] = []
        self.final: dict[VariableBase, str] = {}
        self.clashes: list[str] = []
        naming, taken = writer.naming, dict(names)
        for stage, updates in action.stages:
            symbols = stage.symbols if stage else ()
            for values in itertools.product(*(naming.machine.values(each.domain) for each in symbols)):
                taken |= {s.uid: naming.value(s.domain, raw) for s, raw in zip(symbols, values, strict=True)}
                # The guards say nothing about the state in the middle of the step.
                one = Updates(self._reading(writer), replace(action, guards=(), updates=updates), dict(taken))
                self.clashes += one.clashes()
                for variable in one.variables:
                    lines, name = (
                        one.value(variable),
                        naming.local(f"{naming.of(variable)}_{len(self.bindings)}", taken),
                    )
                    taken[-10 - len(taken)] = self.final[variable] = name
                    self.bindings += hanging(f"\\E {name} \\in {{", [*lines[:-1], lines[-1] + "} :"])

    def _reading(self, writer: Writer) -> Writer:
        """Return a writer that reads the latest names, and uses no definitions, which read the variables."""
        other = copy.copy(writer)
        other.naming, other.derived = copy.copy(writer.naming), copy.copy(writer.derived)
        other.naming.variables = writer.naming.variables | {id(each): name for each, name in self.final.items()}
        other.derived._found = {}
        return other
