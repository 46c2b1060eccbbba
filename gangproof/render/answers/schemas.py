"""Generates ``gangproof/schemas`` from the types of the answers: ``python -m gangproof.render.answers.schemas``."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from fractions import Fraction
from pathlib import Path
from typing import Any, Final

import msgspec

from gangproof.render.answers import WRITERS, writer
from reference.cluster import Resources

FOLDER: Final = Path(__file__).parents[2] / "schemas"
_CUSTOM: Final[dict[type, dict[str, Any]]] = {
    Fraction: {"type": "number"},
    Resources: {"type": "object", "additionalProperties": {"type": "integer"}},
}


def schemas() -> Iterator[tuple[Path, str]]:
    """Yield the path and the text of each schema. Only ``itf.json``, which describes another tool's format, is not."""
    for name, location in (*WRITERS.values(), ("trace", "specs:trace_answer")):
        write = writer(location)
        schema = msgspec.json.schema(
            write.__globals__[write.__annotations__["return"]], schema_hook=_CUSTOM.__getitem__
        )
        definitions = {key: _tidy(each) for key, each in schema["$defs"].items()}
        root = definitions.pop(schema["$ref"].rpartition("/")[2])
        head = {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": f"gangproof {name}"}
        yield FOLDER / f"{name}.json", _text({**head, **root, "$defs": dict(sorted(definitions.items()))}) + "\n"


def _tidy(definition: dict[str, Any]) -> dict[str, Any]:
    tidy = {key: value for key, value in definition.items() if key != "title"}
    if "description" in tidy:
        tidy["description"] = re.sub(r"\s+", " ", tidy["description"].replace("``", "")).strip()
    if "enum" in tidy:
        return {"enum": tidy["enum"]}
    for name, field in tidy["properties"].items():
        if field.pop("default", ...) is not ...:  # a dataclass is always written whole
            tidy["required"].append(name)
    return {**tidy, "required": sorted(tidy["required"]), "additionalProperties": False}


def _text(schema: dict[str, Any], indent: str = "", is_fields: bool = False) -> str:
    """Write one line for each field."""
    inner = indent + "  "
    lines = [
        f"{inner}{json.dumps(key)}: "
        + (
            _text(value, inner, key == "properties")
            if isinstance(value, dict) and value and not is_fields
            else json.dumps(value)
        )
        for key, value in schema.items()
    ]
    return "{\n" + ",\n".join(lines) + f"\n{indent}}}"


if __name__ == "__main__":
    for file, text in schemas():
        file.write_text(text, encoding="utf-8")
