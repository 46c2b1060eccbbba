"""Finds the variables, helpers and other names of a spec, for its variations."""

from collections import ChainMap
from types import FunctionType, MethodType
from typing import Any, NoReturn

from gangproof.runtime.errors import UnknownAttributeError
from gangproof.runtime.owners import owner_of
from model.language.data.base import Derived
from model.language.machine.machine import Machine
from model.language.machine.traps import Namespace
from model.language.python.errors import SpecError, is_language, where
from model.language.python.redirection import code_of, original
from model.language.terms.amendments import offered
from model.language.terms.environments import Directory
from model.language.terms.variables import VariableBase


class State(Namespace, Directory):
    """Looks names up in a machine: its attached objects, its parts, and the names of the functions that declare it."""

    def __init__(self, machine: Machine) -> None:
        vars(self)["_machine"] = machine

    def _listed(self) -> list[object]:
        machine: Machine = vars(self)["_machine"]
        listed = list(machine._attached.values())
        for _, values in machine._audit.scopes.values():
            listed += values.maps if isinstance(values, ChainMap) else [values]
        return listed

    def _names(self, only: str | None = None) -> dict[str, object]:
        """Return all names. With ``only``, which is much faster, others may be missing."""
        machine: Machine = vars(self)["_machine"]
        found: dict[str, object] = {}
        for _, values in machine._audit.scopes.values():
            for name in list(values) if only is None else [only]:
                if name not in values:
                    continue
                value = original(values[name])
                if not isinstance(value, VariableBase | Derived | Machine | State):
                    found.setdefault(name, value)
                elif isinstance(value, Derived) or (isinstance(value, VariableBase) and machine._owns(value)):
                    found[name] = value
        domains = [each.domain for each in machine.variables]
        found |= {each.__name__: each for each in (*machine.sorts, *domains) if isinstance(each, type)}
        encoded = {id(each) for view in machine.views for each in view.variables}
        plain = (each for each in machine.variables if id(each) not in encoded)
        parts: tuple[Any, ...] = (*machine.actions, *machine.tables, *plain)
        found |= {each.name: each for each in parts}
        return found | {name: handle for name, (table, handle) in machine._handles.items() if found.get(name) is table}

    def __getattr__(self, name: str) -> object:
        if name.startswith("__"):
            raise AttributeError(name)
        machine: Machine = vars(self)["_machine"]
        found = self._find(name)
        if type(found) is FunctionType and _is_helper(found) and owner_of(found).is_spec:
            return offered(found, machine)
        return machine._amendments.enums.get(found, found) if isinstance(found, type) else found

    def _find(self, name: str) -> object:
        machine: Machine = vars(self)["_machine"]
        for attached in machine._attached.values():
            if hasattr(attached, name):
                return getattr(attached, name)
        names = self._names(name)
        if name not in names:
            known = ", ".join(each.label for each in machine.variables)
            message = f"{machine.name} has nothing named {name}. Its variables are {known}"
            raise UnknownAttributeError(message, name=name)
        return names[name]

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise SpecError(f"{name} cannot be set. A write is {name}[...] = ... or {name}.next = ...", where())

    def __dir__(self) -> list[str]:
        attached = (name for each in vars(self)["_machine"]._attached.values() for name in dir(each))
        return sorted(name for name in {*attached, *self._names()} if not name.startswith("_"))

    def __repr__(self) -> str:
        return f"<the state of {vars(self)['_machine'].name}>"


def helper_named(machine: Machine, helper: object) -> FunctionType | MethodType:
    """Return the helper of ``machine`` with the name ``helper``, or ``helper`` itself if it is a function."""
    owners = machine._attached.values()
    found = helper
    if isinstance(helper, str):
        names = State(machine)._names(helper)
        offered = (each for each in owners if hasattr(each, helper))
        found = next((getattr(each, helper) for each in offered), names.get(helper))
    if isinstance(found, FunctionType | MethodType) and _is_helper(found):
        return found
    names = State(machine)._names()
    own = {name: each for name, each in names.items() if "<locals>" in getattr(each, "__qualname__", "")}
    own |= {name: getattr(each, name) for each in owners for name in dir(each)}
    known = ", ".join(sorted(name for name, each in own.items() if _is_helper(each) and not name.startswith("_")))
    raise SpecError(
        f"{machine.name} has no helper {getattr(helper, '__name__', helper)}. It has {known or 'none'}", where()
    )


def _is_helper(value: object) -> bool:
    function = value.__func__ if isinstance(value, MethodType) else value
    if not isinstance(function, FunctionType) or hasattr(function, "__gangproof_declared__"):
        return False
    return not is_language(code_of(function))
