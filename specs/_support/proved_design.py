"""Chooses the spec that ``prove --any`` proves when the user names a bundled one.

The function behind a name such as ``yunikorn`` computes with its sizes, so it cannot be proved for every value. The
design.py that it is built on can. So the parameters decide:

    yunikorn                          ->  specs/yunikorn/design.py:design
    yunikorn, with a variation        ->  yunikorn:design, which is design.py with that variation
    yunikorn, with another machine    ->  an error that says why
"""

from collections.abc import Sequence
from pathlib import Path

from gangproof.runtime.signatures import signature_of
from model.language import Location
from specs._support.calling import SpecLoadError
from specs._support.designs import why_no_variation
from specs._support.loading import Instance
from specs._support.parameters import parameters_of
from specs.registry import SOURCE_DESIGNS


def for_any_values(asked: Instance, open_names: Sequence[str]) -> Instance:
    """Return what to prove of ``asked`` for every value of ``open_names``. A spec without a design.py stays itself."""
    if asked.bundled not in SOURCE_DESIGNS:
        return asked
    varied = Instance.parse(f"{asked.name}:design")
    kept = _accepted_arguments(asked, varied, [*asked.assignments, *open_names])
    file = Location(str(Path(__file__).parents[1] / asked.name / "design.py"), 0).shown_file
    design = Instance.parse(f"{file}:design")
    design_parameters = signature_of(design.function).parameters
    needs_no_variation = all(argument.partition("=")[0] in design_parameters for argument in kept)
    chosen = design if needs_no_variation else varied
    return chosen.given([argument for argument in asked.assignments if argument in kept])


def _accepted_arguments(asked: Instance, varied: Instance, arguments: Sequence[str]) -> list[str]:
    """Return the ``arguments``, NAME or NAME=VALUE, that ``varied`` takes. Any other may only repeat its default."""
    accepted = signature_of(varied.function).parameters
    lacking = {
        parameter.name: parameter for parameter in parameters_of(asked.function) if parameter.name not in accepted
    }
    kept = []
    for argument in arguments:
        name, _, value = argument.partition("=")
        if name not in lacking:
            kept.append(argument)
        elif not value or lacking[name].parse(value) != lacking[name].default:
            why = why_no_variation(asked.name, name)
            raise SpecLoadError(f"{asked.name}: --any proves design.py and its variations, so not {argument}: {why}")
    return kept
