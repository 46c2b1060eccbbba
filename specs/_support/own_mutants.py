"""Loads the mutants of a shipped spec, or those that ``MUTANTS`` lists in a user's file or notebook."""

import inspect
from collections.abc import Callable, Sequence

from gangproof.runtime.cells import shown_file
from model.language import Machine
from model.language.terms.properties import BUILT_IN
from specs._support.loading import SpecLoadError, find_function
from specs._support.parameters import ParameterError, check_known, parameters_of
from specs.mutant import Mutant
from specs.registry import SHIPPED, SOURCE_DESIGNS, mutants


def load_mutants(spec: str | Callable[..., Machine]) -> Sequence[Mutant]:
    """Return the mutants of ``spec``: a shipped name, ``FILE.py:FUNCTION``, or a function.

    Raise SpecLoadError for an invalid list, and SpecError for an edit that matches nothing.
    """
    function = find_function(spec)
    if shipped := [
        name
        for name, package in SHIPPED.items()
        if name == function.__name__ and str(function.__module__).startswith(package)
    ]:
        return mutants(shipped[0])
    if isinstance(spec, str) and (name := spec.removesuffix(":design")) in SOURCE_DESIGNS:
        raise SpecLoadError(f"{spec} has no list of mutants. Add --generated, or run gangproof mutants {name}")
    path = (inspect.getsourcefile(inspect.unwrap(function)) or spec) if isinstance(spec, str) else function.__name__
    own = [mutant for mutant in _listed(path, function) if inspect.unwrap(mutant.build) is inspect.unwrap(function)]
    if not own:
        raise SpecLoadError(f"{path}: no entry of MUTANTS builds {function.__name__}")
    names = [mutant.name for mutant in own]
    for mutant in own:
        if names.count(mutant.name) > 1:
            raise SpecLoadError(f"{path}: MUTANTS has two entries named {mutant.name!r}")
        _checked(path, function, mutant)
    return own


def _listed(path: str, function: Callable[..., Machine]) -> Sequence[Mutant]:
    listed = inspect.unwrap(function).__globals__.get("MUTANTS")
    if listed is None:
        raise SpecLoadError(
            f"{shown_file(path)} lists no mutants. A mutant is a copy of the spec with one deliberate mistake. To let "
            "gangproof make them, add --generated. To write your own, list specs.mutant.Mutant objects in MUTANTS"
        )
    if not isinstance(listed, list | tuple):
        kind = type(listed).__name__
        raise SpecLoadError(f"{path}: MUTANTS must be a tuple of specs.mutant.Mutant, not {kind}")
    for place, mutant in enumerate(listed):
        if not isinstance(mutant, Mutant):
            found = f"MUTANTS[{place}] is of type {type(mutant).__name__}"
            raise SpecLoadError(f"{path}: {found}: expected a specs.mutant.Mutant")
    return listed


def _checked(path: str, function: Callable[..., Machine], mutant: Mutant) -> None:
    """Check that the mutant's parameters and property exist and that its edits apply."""
    known = {parameter.name: parameter for parameter in parameters_of(function)}
    try:
        for name in [*mutant.parameters, *mutant.changed]:
            check_known(known, name)
    except ParameterError as error:
        raise SpecLoadError(f"{path}: mutant {mutant.name}: {error}") from None
    properties = [*(each.name for each in mutant.make().properties), *BUILT_IN]
    if mutant.violated not in properties:
        expected = f"expected one of {', '.join(properties)}"
        raise SpecLoadError(f"{path}: mutant {mutant.name} names the property {mutant.violated!r}: {expected}")
