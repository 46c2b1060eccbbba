"""Builds and names the two sides of `diff`."""

import functools
import shlex
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace

from gangproof.designs.spec_functions import base_of, how_to_pass, name_in_source, needs_a_function
from gangproof.designs.specs import Instance, Spec, check_spec, machine
from gangproof.runtime.arguments import value_text
from gangproof.runtime.errors import UsageError
from gangproof.runtime.signatures import signature_of
from model.language import Machine, SpecError
from model.language.terms.components import Scope
from model.language.variations.variation import UNNAMED
from specs._support.loading import SpecLoadError
from specs._support.unread import refuse_unread


@dataclass(frozen=True)
class Side:
    """A spec, the parameters that it ``accepts``, and the values that the user has ``given`` to it."""

    spec: Spec
    accepts: tuple[str, ...]
    given: Mapping[str, object]
    instance: Instance | None
    """None if the parameters of ``spec`` are fixed."""

    @functools.cached_property
    def with_values(self) -> Instance | None:
        """``instance`` with the ``given`` values and ranges."""
        return self.instance.given(keywords=self.given) if self.instance else None

    @property
    def ranges(self) -> Collection[str]:
        """The parameters that are given a range."""
        return self.with_values.ranges if self.with_values else ()

    def at(self, values: Mapping[str, object]) -> Side:
        """This side with those of the further ``values`` that it accepts. The given ones override them."""
        accepted = {name: value for name, value in values.items() if name in self.accepts}
        return replace(self, given={**accepted, **self.given})

    def build(self, scope: Scope | None = None) -> Machine:
        """Build the machine. The given values override those of ``scope``. A parameter with a range has its default."""
        if self.with_values and self.ranges:
            from gangproof.designs.check.ranges import typical_machine

            return typical_machine(self.with_values)
        values = self.at(scope.parameters).given if scope else self.given
        return self.instance.given(keywords=values).build() if self.instance else machine(self.spec, **values)


def sides_of(specs: list[tuple[Spec, Mapping[str, object] | None]], shared: Mapping[str, object]) -> list[Side]:
    """Return a side for each spec and its own parameters. A ``shared`` parameter goes to each spec that has it."""
    sides = []
    for spec, own in specs:
        instance = None
        if not isinstance(spec, Machine | Instance):
            check_spec(spec)
            instance = Instance.parse(spec)
        accepts = tuple(signature_of(instance.function).parameters) if instance else ()
        given = {name: value for name, value in shared.items() if name in accepts}
        given.update(own or {})
        if instance:
            refuse_unread(instance.written, given)
        sides.append(Side(spec, accepts, given, instance))
    known = dict.fromkeys(name for side in sides for name in side.accepts)
    for name in shared:
        if name not in known:
            cause = f"neither spec has a parameter {name!r}. They have {', '.join(known) or 'none'}"
            last = sides[-1].spec
            if isinstance(last, Machine) and name in last.parameters:
                cause += f". A machine's sizes are fixed. {how_to_pass(last)}"
            raise UsageError(cause)
    return sides


def has_parameter(sides: list[Side], name: str) -> bool:
    """Return whether either spec has this parameter."""
    return any(name in side.accepts for side in sides)


def with_parameter(sides: list[Side], name: str, value: object) -> list[Side]:
    """Give ``value`` to each spec that has the parameter ``name``."""
    return sides_of([(side.spec, side.given) for side in sides], {name: value})


def machines_of(sides: list[Side], scope: Scope | None = None) -> tuple[Machine, Machine]:
    """Return the old and the new machine. A variation alone is compared with its base."""
    built = [side.build(scope) for side in sides]
    old = built[0] if len(built) == 2 else base_of(built[0])
    if old is None:
        cause = f"{built[0].name} is not a variation of another spec, so give both specs"
        if sides[0].given and isinstance(sides[0].spec, str):
            flags = [
                word for name, value in sides[0].given.items() for word in ("--new", f"{name}={value_text(value)}")
            ]
            cause += (
                f". To see what the parameters change, run {shlex.join(['gangproof', 'diff', sides[0].spec, *flags])}"
            )
        raise UsageError(cause)
    return old, built[-1]


def require_functions(sides: list[Side], option: str) -> None:
    """Raise UsageError unless each spec can be built at other sizes, as the ``option`` needs."""
    for side in reversed(sides):
        if isinstance(side.spec, Machine | Instance):
            raise UsageError(needs_a_function(option, machine(side.spec)))


def machines_by_scope(sides: list[Side], default: tuple[Machine, Machine]) -> list[tuple[Scope, Machine, Machine]]:
    """Return both machines for each scope that either spec declares. An invalid scope is reported before any search."""
    require_functions(sides, "`scopes`")
    old, new = default
    _check_parameters(sides[0], old)
    _check_parameters(sides[-1], new)
    if not (scopes := declared_scopes(old, new)):
        example = 'm.scope("NAME", "What it tests.", PARAMETER=VALUE)'
        raise UsageError(f"neither spec declares a configuration to compare. A spec declares one with {example}")
    found = []
    for scope in scopes:
        try:
            found.append((scope, *machines_of(sides, scope)))
        except (SpecError, SpecLoadError) as error:
            raise SpecLoadError(f"in the declared configuration {scope.name}: {error}") from None
    return found


def declared_scopes(old: Machine, new: Machine) -> list[Scope]:
    """A scope that the change has removed or redefined still counts, because it may show what the change breaks."""
    scopes = list(new.scopes)
    for scope in old.scopes:
        if all(scope.parameters != other.parameters for other in new.scopes):
            is_redefined = any(scope.name == other.name for other in new.scopes)
            scopes.append(Scope(f"{scope.name}_as_before", scope.doc, scope.parameters) if is_redefined else scope)
    return scopes


def _check_parameters(side: Side, built: Machine) -> None:
    for scope in built.scopes:
        if missing := [name for name in scope.parameters if name not in side.accepts]:
            raise UsageError(
                f"the configuration {scope.name} sets {missing[0]}, which is no parameter of {as_given(side.spec)}. "
                "The function of a variation must take **sizes and pass them to its spec"
            )


def names_of(sides: list[Side], machines: tuple[Machine, Machine]) -> tuple[str, str]:
    """Return names that tell the sides apart: their own, or else those of their functions."""
    paths = [side.spec.partition(".py:") for side in sides if isinstance(side.spec, str)]
    chosen = [function for _, _, function in paths if function]
    if len(set(chosen)) == 2:  # as in a series of changes, whose first function has given the spec its name
        return chosen[0], chosen[1]
    old, new = (name_in_source(built) if built.name.endswith(UNNAMED) else built.name for built in machines)
    if old != new:
        return old, new
    old_spec = sides[0].spec if len(sides) == 2 else machines[0]
    old_function, new_function = as_given(old_spec), as_given(sides[-1].spec)
    return (old_function, new_function) if old_function != new_function else (old, new)


def as_given(spec: Spec) -> str:
    """Return what the user has called ``spec``."""
    if isinstance(spec, Machine):
        return name_in_source(spec)
    if isinstance(spec, Instance):
        return spec.name
    return spec if isinstance(spec, str) else spec.__name__
