"""Leads from a machine back to the function that built it, or to the one that the user must write."""

import enum
import inspect
from collections import ChainMap
from collections.abc import Callable

from model.language import Machine, Variation
from model.language.python.bytecode import is_module_code
from model.language.terms.environments import spec_frames
from model.language.terms.parameters import spelled
from model.language.variations.inheritance import unchanged
from model.language.variations.variation import UNNAMED
from specs.registry import SHIPPED


def name_in_source(machine: Machine) -> str:
    """Return the name of the function that built ``machine``, or else of the caller's variable that holds it."""
    if function := _built_in(machine):
        return function
    caller = next(spec_frames(), None)
    variables = ChainMap(caller.f_locals, caller.f_globals) if caller else {}
    # IPython keeps earlier results under names such as _3.
    holders = (name for name, value in variables.items() if value is machine and not name.startswith("_"))
    return next(holders, machine.name)


def needs_a_function(purpose: str, machine: Machine) -> str:
    """Return the message for a ``machine`` that was given to an option which builds the spec at other sizes."""
    return f"{purpose} needs a spec's name or function, not a machine, whose sizes are fixed. {how_to_pass(machine)}"


def how_to_pass(machine: Machine) -> str:
    """Say what to pass instead of ``machine``.

    The user must write the function. We cannot repeat the changes at other sizes, because they may hold old values.
    """
    keywords = machine.sized_by.keywords if machine.sized_by else {}
    sizes = [f"{name}={_as_literal(value)}" for name, value in keywords.items()]
    root = machine
    while (base := base_of(root)) is not None:
        root = base
    spec = _as_argument(machine.sized_by.func) if machine.sized_by else _built_in(root)
    is_edited_in_a_cell = any(is_module_code(code) for code, _ in machine._audit.scopes.values())
    if spec and unchanged(machine) is None and not is_edited_in_a_cell:
        return f"Pass the spec itself, without calling it, and its parameters beside it: {', '.join([spec, *sizes])}"
    name = name_in_source(machine).removesuffix(UNNAMED)
    if not name.isidentifier() or name in (spec.strip('"'), "m", "new"):
        name = "proposal" if spec else "my_spec"
    lines = _variation(name, spec) if spec else _whole_spec(name, root)
    function = "\n".join(f"    {line}" for line in lines)
    beside = f", and the sizes beside it: {', '.join([name, *sizes])}" if sizes else "."
    lead = (
        f"Use the function {name}, which must take the sizes"
        if name == _built_in(machine)
        else "Build it in a function"
    )
    return f"{lead}:\n\n{function}\n\nThen pass that function without calling it{beside}"


def base_of(machine: Machine) -> Machine | None:
    """Return the machine that the user has varied. A bundled spec may be a variation too, but of nothing they named."""
    return machine.base if isinstance(machine, Variation) and machine.bundled is machine.base.bundled else None


def _built_in(machine: Machine) -> str:
    """Return the name of the function that created ``machine``, or nothing if a cell or a script did."""
    if isinstance(machine, Variation):
        name = machine.created_in
    else:
        name = next((code.co_name for code, _ in machine._audit.scopes.values()), "")
    return name if name.isidentifier() else ""


def _as_argument(function: Callable[..., Machine]) -> str:
    name = function.__name__
    if name in SHIPPED and function.__module__.startswith("specs."):
        return f'"{name}"'
    if "gangproof_user_spec_" in function.__module__:  # it was loaded by name, and so is not imported
        return f'"{inspect.getsourcefile(inspect.unwrap(function))}:{name}"'
    return name


def _as_literal(value: object) -> str:
    return f'"{spelled(value)}"' if isinstance(value, enum.Enum) else repr(value)


def _variation(name: str, spec: str) -> list[str]:
    return [
        f"def {name}(**sizes):",
        f"    new = gangproof.vary({spec}, **sizes)",
        "    ...  # all of your changes",
        "    return new",
    ]


def _whole_spec(name: str, machine: Machine) -> list[str]:
    parameters = []
    sorts = []
    for sort, declared in machine.sorts.items():
        parameter = f"{sort.__name__.lower()}s"
        flags = ", symmetric=True" if declared.symmetric else ", ordered=True" if declared.ordered else ""
        parameters.append(f"{parameter}={declared.size}")
        sorts.append(f"    m.sort({sort.__name__}, {parameter}{flags})")
    return [
        f"def {name}({', '.join(parameters)}):",
        f'    m = Machine("{machine.name}")',
        *sorts,
        "    ...  # all of your variables, actions and properties",
        "    return m",
    ]
