"""Generates ``gangproof/schemas`` from the result types: ``python -m gangproof.commands.schemas``."""

import inspect
import json
import re
import sys
from collections.abc import Iterator
from fractions import Fraction
from functools import cache, reduce
from pathlib import Path
from types import NoneType, SimpleNamespace
from typing import Annotated, Any, Final, NotRequired, TypedDict, Union, get_args, get_origin, get_type_hints

import msgspec

import gangproof
from gangproof.designs.json import trace_answer
from gangproof.output.answer import Answer, Json
from gangproof.output.json_views import At, Key, View, Writer
from gangproof.placements.launches.api import LaunchComparison
from gangproof.runtime.diagnostic import Diagnostic
from model.results.trace import Trace
from reference.cluster import Effect, Resources

FOLDER: Final = Path(__file__).parents[1] / "schemas"
_CUSTOM: Final[dict[type, dict[str, Any]]] = {
    Diagnostic: {"type": "string"},
    Fraction: {"type": "number"},
    Resources: {"type": "object", "additionalProperties": {"type": "integer"}},
}


def schemas() -> Iterator[tuple[Path, str]]:
    """Yield the path and the text of each schema but ``itf.json``, which describes another tool's format."""
    formats = [(kind, kind.json_format) for kind in answer_types()]
    for result, json_format in [*formats, (Trace, Json("trace", trace_answer))]:
        if json_format is None:
            continue
        name, written = json_format.schema, _written_type(json_format.write, result)
        schema = msgspec.json.schema(written, schema_hook=_CUSTOM.__getitem__)
        if schema["$defs"].pop(Effect.__name__, None):  # answers leave out the effects of a caveat
            for internal in ("effects", "is_about_input", "names"):
                del schema["$defs"]["Caveat"]["properties"][internal]
        if name == "sweep":
            for stored_only in ("changes", "wording", "release"):
                del schema["$defs"]["Point"]["properties"][stored_only]
        definitions = {key: _tidy(each) for key, each in schema["$defs"].items()}
        root = definitions.pop(schema["$ref"].rpartition("/")[2])
        head = {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": f"gangproof {name}"}
        yield FOLDER / f"{name}.json", _text({**head, **root, "$defs": dict(sorted(definitions.items()))}) + "\n"


def answer_types() -> list[type[Answer]]:
    """Return the type of every result."""
    for name in dir(gangproof):
        getattr(gangproof, name)  # imports its module
    found = [*Answer.__subclasses__(), LaunchComparison]  # only Ray's input loads it
    for kind in found:
        found += kind.__subclasses__()
    # A dataclass with slots replaces the class that was written, which may live on.
    return [kind for kind in dict.fromkeys(found) if getattr(sys.modules[kind.__module__], kind.__name__, None) is kind]


@cache
def _written_type(write: Writer, source: Any) -> Any:
    """Return the type of what ``write`` makes of a ``source``."""
    if isinstance(write, View):
        return _typed_dict(write, source)
    if not isinstance(write, At):
        return _annotation(write, "return")
    if isinstance(write.path, str):
        source = reduce(_attribute_type, filter(None, write.path.split(".")), source)
    else:
        source = _written_type(write.path, source)
    if write.writer is None:
        return source
    source, is_optional = _without_none(source)
    written = _written_type(write.writer, get_args(source)[0] if write.is_list else source)
    written = list[written] if write.is_list else written  # type: ignore[valid-type]
    return written | None if is_optional else written


def _typed_dict(view: View, source: type) -> type:
    keys: dict[str, Any] = {}
    for key, at in view.entries(source):
        if key is not None:
            hint = _written_type(at, source)
            keys[key] = Annotated[hint, msgspec.Meta(description=at.description)] if isinstance(at, Key) else hint
            continue
        merged, is_optional = _without_none(_written_type(at, source))
        for name, stated in get_type_hints(merged, include_extras=True).items():  # the extras have the descriptions
            hint = get_args(stated)[0] if get_origin(stated) is NotRequired else stated
            keys[name] = NotRequired[hint] if is_optional or name in merged.__optional_keys__ else hint
    made: type = TypedDict(view.name, keys)  # type: ignore[misc]
    made.__doc__ = view.description
    return made


def _without_none(hint: Any) -> tuple[Any, bool]:
    if NoneType not in get_args(hint):
        return hint, False
    return Union[tuple(each for each in get_args(hint) if each is not NoneType)], True  # noqa: UP007


def _attribute_type(source: type, name: str) -> Any:
    for owner in source.__mro__:
        if name in inspect.get_annotations(owner):
            return _annotation(owner, name)
        if (found := vars(owner).get(name)) is not None:
            return _annotation(getattr(found, "fget", None) or found.func, "return")  # a property, or a cached one
    raise AttributeError(f"{source.__name__} has no attribute {name!r}")


def _annotation(owner: Any, name: str) -> Any:
    """Evaluate one annotation. The others may use names that only a type checker imports."""
    one = SimpleNamespace(__annotations__={name: inspect.get_annotations(owner)[name]})
    return get_type_hints(one, vars(sys.modules[owner.__module__]))[name]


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
