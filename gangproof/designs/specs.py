"""Finds specs and gives them parameters."""

from __future__ import annotations

import difflib
import functools
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

from gangproof.designs.spec_functions import how_to_pass, needs_a_function
from gangproof.runtime.arguments import check_limits, value_text
from gangproof.runtime.errors import UnknownKeyError, UsageError
from gangproof.runtime.signatures import signature_of
from model.language import Machine, SpecError, Variation
from model.language import combine as combine_machine
from model.language.terms.properties import BUILT_IN
from model.language.variations.variation import UNNAMED
from specs._support.assuming import assuming
from specs._support.loading import Instance as Instance
from specs._support.loading import SpecLoadError, build_spec
from specs._support.reloading import note_scripts
from specs._support.unread import refuse_unread

type Spec = str | Callable[..., Machine] | Machine | Instance
type Condition = str | Callable[..., object]
"""A Python expression over parameters of a spec, or a function that takes some of them by name."""


class UnknownPropertyError(UnknownKeyError):
    """The spec has no property of this name."""


class FixedParametersError(UsageError, TypeError):
    """Parameters were given for a machine, which is already built."""


def machine(spec: Spec, /, **parameters: object) -> Machine:
    """Build a spec for one configuration, and return its state machine.

    Every function that takes a spec also takes the result.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        **parameters: Values for the spec's own parameters, such as ``quota=3``. An enum may be given by its name on the
            command line, as in ``policy="fair"``.

    Returns:
        A ``Machine``, with its ``name``, ``parameters``, ``actions`` and ``properties``.

    Example:
        >>> gangproof.machine("reservation", quota=6).parameters["quota"]
        6
    """
    if not isinstance(spec, Machine | Instance):
        check_spec(spec)
        return build_spec(spec, parameters)
    refuse_parameters(spec, parameters)
    return spec if isinstance(spec, Machine) else spec.machine


def refuse_parameters(spec: Spec, parameters: Mapping[str, object]) -> None:
    """Raise FixedParametersError if there are ``parameters`` for a spec that already has its own."""
    if parameters:
        built = machine(spec)
        cause = f"unexpected keyword {', '.join(parameters)}: a machine already has its parameters"
        is_misspelt = parameters.keys().isdisjoint(built.parameters)
        raise FixedParametersError(cause if is_misspelt else f"{cause}. {how_to_pass(built)}")


def current_machine(spec: Spec, /, **parameters: object) -> Machine:
    """Build it for an answer that cannot be UNKNOWN. Raise SpecError if it differs from the cells of its notebook."""
    built = machine(spec, **parameters)
    if (stale := built._out_of_date()) is not None:
        raise SpecError(stale, None)
    return built


def vary(spec: Spec, /, **parameters: object) -> Variation:
    """Start a variation: a copy of a spec in which you add, replace or remove parts by name.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A ``Variation``. It is a spec too, so you can pass it to ``check``, ``prove`` or ``diff``.

        - ``base``: The spec without your changes
        - ``state``: The spec's variables and helper functions

    Example:
        >>> new = gangproof.vary("reservation")
        >>> _ = new.drop_guard("drain", "is_empty")
        >>> gangproof.check(new)["no_partial_gang_runs"].outcome.name
        'VIOLATED'
    """
    base = machine(spec, **parameters)
    return Variation(base, base.name.removesuffix(UNNAMED) + UNNAMED)


def combine(spec: Spec, /, *variations: Callable[[Machine], Machine], **parameters: object) -> Variation:
    """Apply several variations to one spec, to see whether the changes work together.

    A variation is a change to a spec, such as dropping a quota check. If two variations change the same part of the
    spec, such as the same condition of an action, ``combine`` raises an error that names both.

    Args:
        spec: The name of a bundled spec, ``"FILE.py:FUNCTION"``, a function that returns a machine, or a machine.
        *variations: Functions that each take a machine, and return a variation of it.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        A ``Variation`` with all the changes.

    Example:
        >>> def drains_busy_instances(base):
        ...     new = gangproof.vary(base)
        ...     new.drop_guard("drain", "is_empty")
        ...     return new
        >>> def overfills_instances(base):
        ...     new = gangproof.vary(base)
        ...     new.drop_guard("reserve", "has_room")
        ...     return new
        >>> both = gangproof.combine("reservation", drains_busy_instances, overfills_instances, apps=1)
        >>> gangproof.check(both)["no_instance_overfull"].outcome.name
        'VIOLATED'
    """
    return combine_machine(machine(spec, **parameters), *variations)


def takes_parameters[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Bind the spec's parameters before the call, and validate the options. A keyword that is both goes to the spec."""
    options = {name for name, each in signature_of(function).parameters.items() if each.kind is each.KEYWORD_ONLY}

    @functools.wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> R:
        note_scripts()
        given: list[Any] = list(arguments)
        if given and not isinstance(spec := given[0], Machine | Instance):
            check_spec(spec)
            instance = Instance.parse(spec)
            own = tuple(signature_of(instance.function).parameters) if keywords else ()
            values = {name: keywords.pop(name) for name in list(keywords) if name in own or name not in options}
            for name in values:
                if name not in own and (close := _options_like(name, options)):
                    raise SpecLoadError(
                        f"there is no parameter {name!r}; did you mean the option {' or '.join(close)}?"
                    )
            refuse_unread(instance.written, values)
            texts = tuple(f"{name}={value_text(value)}" for name, value in values.items())
            given[0] = instance.given(texts, values)
        check_limits(**keywords)
        untyped: Callable[..., R] = function
        return untyped(*given, **keywords)

    return call


def _options_like(name: str, options: Collection[str]) -> list[str]:
    longer = sorted(option for option in options if option.startswith(f"{name}_"))
    return difflib.get_close_matches(name, options, n=1, cutoff=0.8) or longer


def check_spec(spec: object) -> None:
    """Raise UsageError unless ``spec`` is a name or a function."""
    if not isinstance(spec, str) and not hasattr(spec, "__globals__") and not hasattr(spec, "__wrapped__"):
        raise UsageError(f"a spec is a name, FILE.py:FUNCTION, a function or a machine, not {type(spec).__name__}")


def instance_for(spec: Spec, purpose: str) -> Instance:
    """Return the instance that `takes_parameters` made. Raise UsageError for a machine."""
    if not isinstance(spec, Instance):
        raise UsageError(needs_a_function(purpose, machine(spec)))
    return spec


def command_arguments(spec: Spec) -> list[str]:
    """Return SPEC and its parameters for a command line, or nothing if only the user's program can build the spec."""
    return spec.arguments if isinstance(spec, Instance) and isinstance(spec.spec, str) else []


def with_assumption(spec: Spec, assume: Condition | None) -> Spec:
    """Apply the option ``assume``, if it is given."""
    return spec if assume is None else assuming(instance_for(spec, "`assume`"), assume)


def check_properties(built: Machine, names: Iterable[str | None], *in_scopes: Machine) -> None:
    """Raise UnknownPropertyError for a name that is neither declared nor built in."""
    declared = dict.fromkeys(claim.name for owner in (built, *in_scopes) for claim in owner.properties)
    known = [*declared, *BUILT_IN]
    for name in names:
        if name is not None and name not in known:
            raise UnknownPropertyError(f"{built.name} has no property {name!r}; it has {', '.join(known)}")


def header(built: Machine) -> Mapping[str, Any]:
    """Return the ``spec`` and ``parameters`` fields of a result."""
    return {"spec": built.name, "parameters": dict(built.parameters)}
