"""The page on scenarios lists exactly what the readers take: given an unknown name, each says which ones it knows."""

import importlib
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from gangproof.cli import run
from reference.errors import InputError
from reference.scenarios import systems
from tests.helpers.docs.console_blocks import ROOT

PAGE = (ROOT / "reference" / "scenarios" / "README.md").read_text(encoding="utf-8")
SECTIONS = {text.partition("\n")[0].lower(): text for text in PAGE.split("\n## ")[1:]}
BEFORE: dict[str, list[Any]] = {
    "": [],
    "`schedule`": [{"op": "schedule"}],
    "`score`": [{"op": "score", "total": {"CPU": 1}}],
    "`loop`": [{"op": "loop"}],
}

pytestmark = pytest.mark.parametrize("system", systems())


def example(system: str) -> Any:
    return json.loads(SECTIONS[system].partition("```json")[2].partition("```")[0])


def rows(system: str, head: str) -> Iterator[list[str]]:
    for table in SECTIONS[system].split("\n\n"):
        if table.startswith(f"| {head} |"):
            yield from ([cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()[2:])


def names(cell: str) -> set[str]:
    return set(re.findall("`(.+?)`", cell))


def known(system: str, scenario: Any) -> set[str]:
    """Return the names that the reader suggests for the name "?"."""
    with pytest.raises(InputError, match=r"'\?'") as caught:
        importlib.import_module(f"reference.schedulers.{system}.scenario").run(scenario)
    return set(caught.value.cause.rpartition("one of ")[2].split(", ")) - {"op"}


def known_in(system: str, *steps: Any) -> set[str]:
    (scenario,) = example(system)["scenarios"]
    return known(system, {**scenario, "steps": [*scenario["steps"], *steps]})


def test_the_example_passes(system: str, tmp_path: Path) -> None:
    (tmp_path / "example.json").write_text(json.dumps(example(system)))
    assert run(["scenario", str(tmp_path)]) == 0


def test_steps_and_their_fields(system: str) -> None:
    listed = {op: names(fields) for ops, fields, _ in rows(system, "op") for op in names(ops)}
    assert {*listed, "expect"} == known_in(system, {"op": "?"})
    assert listed == {op: known_in(system, {"op": op, "?": 1, "name": "x"}) for op in listed}


def test_expectations(system: str) -> None:
    listed: dict[str, set[str]] = {}
    for keys, *after, _ in rows(system, "expect"):
        listed.setdefault("".join(after), set()).update(names(keys))
    assert listed
    assert listed == {after: known_in(system, *BEFORE[after], {"op": "expect", "?": 1}) for after in listed}


def test_objects_and_their_fields(system: str) -> None:
    assert list(rows(system, "object"))
    for paths, fields, _ in rows(system, "object"):
        for path in names(paths) or {""}:
            here = scenario = example(system)["scenarios"][0]
            for part in filter(None, path.split(".")):
                key = next(iter(here), "x") if part == "NAME" else part
                here = here.setdefault(key[:-2], [{}])[0] if key.endswith("[]") else here.setdefault(key, {})
            here["?"] = 1
            assert names(fields) == known(system, scenario), path
