"""Finds the function or enum that a machine holds, when a change names another object of the same name.

That happens if the name was rebound, if its cell has run twice, or if its file was loaded twice.
"""

import enum
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from types import FunctionType
from typing import Any

from model.language.machine.machine import Machine
from model.language.python.errors import SpecError, definition, where
from model.language.python.redirection import code_of
from model.language.terms.environments import Environment
from model.language.variations.lookup import State


def functions_to_replace(
    machine: Machine, helper: FunctionType, name: str | None, body: FunctionType, environments: Sequence[Environment]
) -> list[FunctionType]:
    """Return the functions in whose place ``body`` must run. ``name`` is the text that selected ``helper``, if any.

    Raises SpecError if the machine holds several definitions that may be meant.
    """
    reached = {function for environment in environments for function in environment.functions()}
    held = reached - {body} - machine._amendments.replacing_functions()
    namesakes = {function for function in held if _has_same_origin(machine, function, helper, helper in held)}
    for environment in environments:
        namesakes |= held & environment.earlier_values(name or helper.__name__, helper)
    if helper is body and not namesakes:
        namesakes = {function for function in held if function.__name__ == name}
    if helper in held:
        namesakes = {function for function in namesakes if name or code_of(function) == code_of(helper)} | {helper}
    found = sorted(namesakes, key=lambda function: str(definition(code_of(function))))
    if len(set(map(code_of, found))) > 1:  # the same text gives equal code in any file or cell
        places = " and ".join(dict.fromkeys(str(definition(code_of(function))) for function in found))
        raise SpecError(
            f"{machine.name} uses several helpers named {name or helper.__name__}, from {places}. Give each its own "
            "name, and build the machine again",
            where(),
        )
    # Later declarations call the function that has the name now, unless that is the replacement or a part of it.
    if not found or (helper not in held and helper not in Environment(body).functions()):
        found.append(helper)
    others = (other for function in found for other in _same_definition(machine, function, reached))
    return list(dict.fromkeys([*found, *others]))


def successors_by_name(targets: Iterable[Any]) -> Iterator[Any]:
    """Yield the functions or enums that have taken the global names of ``targets`` since."""
    for target in targets:
        is_function = isinstance(target, FunctionType)
        module = target.__globals__ if is_function else _names_in_module_of(target)
        present = module.get(target.__qualname__)
        if isinstance(present, FunctionType if is_function else enum.EnumType):
            yield present


def _names_in_module_of(kind: type) -> Mapping[str, Any]:
    return getattr(sys.modules.get(kind.__module__), "__dict__", {})


def _has_same_origin(machine: Machine, function: FunctionType, helper: FunctionType, is_helper_held: bool) -> bool:
    """Return whether both were defined under one name in one file or notebook."""
    code = code_of(function)
    if code.co_qualname != code_of(helper).co_qualname or _home(function.__globals__) != _home(helper.__globals__):
        return False
    if "<" not in code.co_qualname:
        return True
    # One local def may make several helpers, as in ``fits_cpu = make_check(cpu)``.
    return not is_helper_held and State(machine)._names(code.co_name).get(code.co_name) is function


def _same_definition(machine: Machine, helper: FunctionType, reached: set[FunctionType]) -> list[FunctionType]:
    """Return the others among ``reached`` that the ``def`` of ``helper`` has made, in a loop or in another call.

    A function that the spec keeps under another name, as in ``fits_cpu = make_check(cpu)``, stands only for itself.
    """
    code = code_of(helper)
    named = State(machine)._names(code.co_name).get(code.co_name)
    if not isinstance(named, FunctionType) or code_of(named) is not code or (named is not helper and helper in reached):
        return []
    return [function for function in {named, *reached} if function is not helper and code_of(function) is code]


def _home(module: Mapping[str, Any]) -> object:
    file = module.get("__file__")
    return Path(file).resolve() if file else id(module)


def enum_to_widen(machine: Machine, kind: object) -> object:
    """Return the enum of ``machine`` that ``kind``, a class or a name, stands for, or else ``kind`` itself.

    Raises SpecError if the machine holds several that may be meant.
    """
    named: Any = getattr(State(machine), kind, kind) if isinstance(kind, str) else kind
    if not (isinstance(named, type) and issubclass(named, enum.Enum)):
        return named
    given = machine._amendments.enums.get(named, named)
    choices = (choice for action in machine.actions for choice in action.choices)
    domains = [*(variable.domain for variable in machine.variables), *(choice.domain for choice in choices)]
    enums = (domain for domain in domains if isinstance(domain, type) and issubclass(domain, enum.Enum))
    held = {domain for domain in enums if domain.__name__ == given.__name__}
    if given in held and not isinstance(kind, str):
        held = {other for other in held if _is_same_class(other, given)}
    if len(held) > 1:
        raise SpecError(
            f"{machine.name} uses several enums named {given.__name__}. Give each its own name, and build the machine "
            "again",
            where(),
        )
    found = next(iter(held), given)
    if found is not given and not set(given.__members__) <= set(found.__members__):
        raise SpecError(
            f"{machine.name} uses another enum named {given.__name__}, with the members "
            f"{', '.join(found.__members__)}. Build the machine again, or pass the name as a text",
            where(),
        )
    return found


def _is_same_class(first: type[enum.Enum], second: type[enum.Enum]) -> bool:
    """Return whether one ``class`` statement may have made both."""
    homes = [_home(_names_in_module_of(kind)) for kind in (first, second)]
    is_alike = first.__qualname__ == second.__qualname__ and list(first.__members__) == list(second.__members__)
    return first is second or (is_alike and homes[0] == homes[1] and "<" not in first.__qualname__)
