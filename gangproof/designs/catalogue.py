"""``list``: the bundled specs and their parameters."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from typing import Any, Final, TypedDict

from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Lines, Section, Table
from gangproof.output.json_views import View, each
from gangproof.runtime.english import counted
from gangproof.runtime.errors import UsageError
from model.language.terms.parameters import spelled
from model.results.wording import typed
from specs._support.editions import EDITION, editions
from specs._support.loading import find_function, load_spec
from specs._support.meanings import meanings
from specs._support.parameters import Parameter, parameters_of, shown
from specs.registry import SHIPPED, SOURCE_DESIGNS, mutants

_BEYOND_THE_DESIGN: Final = {
    "yunikorn": "has the same rules, with capacity=2 instead of 3",
    "ray": "models the code of Ray 2.60, adds timeouts and faults, and has 2 instances and jobs instead of 3",
    "volcano": "leaves out preemption and changes of quotas",
    "predicate_cache": "has the same rules and sizes",
    "kubernetes": "models the code of Kubernetes 1.37.2, and lets a binding fail",
}
"""How each name, without parameters, differs from its design.py."""
_ABOUT_DESIGN_FILES: Final = (
    "Each real design also has a short version that follows only its design document. To use it, write NAME:design, "
    "as in yunikorn:design. Compared with that version:"
)


@dataclass(frozen=True, slots=True)
class SpecInfo:
    """A bundled spec. The actions and properties are those of all its editions."""

    name: str
    doc: str
    parameters: tuple[Parameter, ...]
    actions: tuple[str, ...]
    properties: tuple[str, ...]
    mutants: tuple[str, ...]


class _ByEdition(TypedDict, total=False):
    by_edition: dict[str, Any]


class ParameterJson(_ByEdition):
    """A parameter. by_edition has its defaults if editions differ."""

    name: str
    kind: str
    default: Any


def _parameter_json(parameter: Parameter) -> ParameterJson:
    entry: ParameterJson = {"name": parameter.name, "kind": parameter.kind, "default": shown(parameter.default)}
    if parameter.by_edition:
        entry["by_edition"] = {edition: shown(value) for edition, value in parameter.by_edition.items()}
    return entry


_SPEC = View(
    "Spec", "A bundled spec.", "name doc actions properties mutants", parameters=each("parameters", _parameter_json)
)


CATALOGUE = View("ListAnswer", "The bundled specs.", specs=each("specs", _SPEC))


@dataclass(frozen=True, slots=True)
class Catalogue(Answer):
    """The bundled specs."""

    specs: tuple[SpecInfo, ...]

    json_format = Json("list", CATALOGUE)

    def document(self) -> Iterator[Block]:
        """Yield the parameters of one spec, or a line or two for each of several."""
        return _one_spec(self.specs[0]) if len(self.specs) == 1 else overview()


def list_specs(name: str | None = None) -> Catalogue:
    """List the specs that come with gangproof.

    Args:
        name: List only the spec with this name.

    Returns:
        A result whose ``specs`` each have a ``name``, a ``doc``, and their ``parameters``, ``actions``, ``properties``
        and ``mutants``.

    Example:
        >>> [parameter.name for parameter in gangproof.list_specs("reservation").specs[0].parameters]
        ['apps', 'size', 'instances', 'capacity', 'quota']
    """
    if name is not None and name not in SHIPPED:
        raise UsageError(f"no bundled spec is named {name!r}; choose one of {', '.join(SHIPPED)}")
    return Catalogue(tuple(map(_info, SHIPPED if name is None else [name])))


def summary_of(name: str) -> str:
    """Return the first line of a bundled spec's description."""
    return (find_function(name).__doc__ or "").strip().splitlines()[0]


def _info(name: str) -> SpecInfo:
    function = find_function(name)
    machines = [load_spec(name, [f"{EDITION}={each}"]) for each in editions(function)] or [load_spec(name)]
    return SpecInfo(
        name,
        summary_of(name),
        tuple(parameters_of(function)),
        tuple(dict.fromkeys(action.name for each in machines for action in each.actions)),
        tuple(dict.fromkeys(claim.name for each in machines for claim in each.properties)),
        tuple(each.name for each in mutants(name)),
    )


def overview() -> Iterator[Block]:
    """Yield a line or two for each spec. This builds none of them."""
    first = "reservation"
    groups = {
        "start here": [first],
        "real design": SOURCE_DESIGNS,
        "other spec": [name for name in SHIPPED if name not in (first, *SOURCE_DESIGNS)],
    }
    for title, names in groups.items():
        yield Table((title, "what it models"), [(name, summary_of(name)) for name in names])
    differences = Lines([f"{name} {text}." for name, text in _BEYOND_THE_DESIGN.items()])
    yield Section(_ABOUT_DESIGN_FILES, [differences])
    next_steps = [
        "`gangproof list NAME` explains a spec and its parameters.",
        f"`gangproof example {first}` gives you a copy to edit.",
    ]
    yield Lines(next_steps)


def _one_spec(entry: SpecInfo) -> Iterator[Block]:
    yield Lines([f"{entry.name}: {entry.doc}"])
    if difference := _BEYOND_THE_DESIGN.get(entry.name):
        yield (
            f"{entry.name}:design is a short version that follows only the design document. "
            f"Compared with that, {entry.name} {difference}."
        )
    parameters = {parameter.name: parameter for parameter in entry.parameters}
    groups = [
        Section("; ".join(_parameter(parameters[name]) for name in names), [Section("", [meaning])])
        for names, meaning in meanings(entry.name)
    ]
    yield Section("Parameters, with their defaults:", groups)
    next_steps = [
        f"`gangproof show {entry.name}` prints its actions and properties.",
        f"`gangproof mutants {entry.name} --list` lists {counted(len(entry.mutants), 'faulty variant')} of it.",
    ]
    yield Lines(next_steps)


def _parameter(parameter: Parameter) -> str:
    """Return the default, or that of each edition if they differ, and the possible values."""
    defaults = [f"{_value(value)} in {name}" for name, value in (parameter.by_edition or {}).items()]
    return f"{parameter.name}={', '.join(defaults) or _value(parameter.default)} ({parameter.kind})"


def _value(value: object) -> str:
    return spelled(value) if isinstance(value, Enum) else typed(shown(value))
