"""Builds a spec again at other values of its parameters, as proofs, draws and ranges do."""

from collections.abc import Callable, Mapping
from typing import Any

from model.language import Machine
from model.parameters.points import RELOADING
from specs._support.loading import Instance, SpecLoadError, build_spec
from specs._support.reloading import reloaded


def builder(instance: Instance, implicit: Mapping[str, Any]) -> Callable[..., Machine]:
    """The ``implicit`` values are not passed, because a function with ``**sizes`` may derive them from the others."""

    def build(**values: Any) -> Machine:
        given = {name: value for name, value in values.items() if name not in implicit or value is not implicit[name]}
        return call(**given) if instance.restriction is None else instance.restriction.build(call, given)

    def call(**given: Any) -> Machine:
        function = instance.function
        if reload := RELOADING.get():
            reload.before = function
            reload.after = function = reloaded(function, is_imported=instance.file is None)
        try:
            return build_spec(function, given)
        except SpecLoadError as error:  # invalid sizes, or a spec error that appears only at other sizes
            raise ValueError(str(error)) from error

    return build
