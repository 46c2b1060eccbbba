"""Reads a scenario file and validates the fields that all systems share."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from reference.parsing.document import Field, only_keys
from reference.parsing.files import read_text
from reference.parsing.roots import json_field

YUNIKORN: Final = "yunikorn"
"""The system of a file that is a bare list."""

OUTCOMES: Final = frozenset({"want", "accepted", "released", "confirmed", "sizes", "marked", "refused"})
"""The keys with which a step other than ``expect`` states its expected result."""


@dataclass(frozen=True, slots=True)
class Scenario:
    """One scenario. ``upstream`` names its source, and ``field`` holds all of its JSON."""

    system: str
    id: str
    upstream: str
    edition: str | None
    field: Field

    @property
    def content(self) -> Mapping[str, object]:
        """The scenario's JSON, with its effective ``edition``."""
        own = self.field.mapping()
        return own if self.edition is None else {**own, "edition": self.edition}


def load(path: Path | str, systems: tuple[str, ...]) -> list[Scenario]:
    """Return the scenarios of a file in order. Raises ManifestError for a bad file, or a system not in ``systems``."""
    file = Path(path)
    root = json_field(read_text(file), str(path))
    system, edition, listed = YUNIKORN, None, root
    if isinstance(root.value, dict):
        only_keys(root, "system", "edition", "upstream", "scenarios")
        named = root.need("system", f"one of {', '.join(systems)}")
        system = named.string()
        if system not in systems:
            raise named.error(f"one of {', '.join(systems)}")
        edition = root.optional("edition", Field.name, None)
        root.optional("upstream", Field.name, None)
        listed = root.need("scenarios", "a list of scenarios")
    elements = listed.elements("a list of scenarios, or an object with 'system' and 'scenarios'")
    if not elements:
        raise listed.error("at least one scenario")
    found: dict[str, Scenario] = {}
    for element in elements:
        scenario = _scenario(element, system, edition)
        if scenario.id in found:
            raise element.need("id", "a name").error(f"a unique id, not that of {found[scenario.id].field.where}")
        found[scenario.id] = scenario
    return list(found.values())


def _scenario(field: Field, system: str, edition: str | None) -> Scenario:
    steps = field.need("steps", "a list of steps")
    if not steps.elements("a list of steps"):
        raise steps.error("at least one step")
    expects = False
    for step in steps.elements():
        op = step.need("op", "the operation of this step").name()
        expects = expects or op == "expect" or not OUTCOMES.isdisjoint(step.mapping())
    if not expects:
        raise steps.error("at least one expectation, such as an 'expect' step", "none")
    return Scenario(
        system,
        field.need("id", "a name").name(),
        field.optional("upstream", Field.name, ""),
        field.optional("edition", Field.name, edition),
        field,
    )
