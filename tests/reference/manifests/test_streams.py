"""The fast JSON and YAML readers against the strict ones: same values, same positions, same errors."""

import json
import random
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

import pytest
import yaml

from reference.parsing import json_stream, yaml_stream
from reference.parsing.document import Field, ManifestError
from reference.parsing.progress import Progress
from reference.parsing.roots import json_field, yaml_fields
from tests.helpers.samples import example_count

WORDS = [
    "a", "b c", "1", "-0", "012", "0x1F", "1.50", "1e3", "1.", ".5", "+5", "1_0", "1.2.3", "1e3-4", "500m",
    "nan", "inf", "-inf", "Infinity",
    "true", "True", "null", "NULL", "~", "", "<<", "é", "a: b", "a #b", "a#b", "f:x", "--x=1", "it's",
    '"', "\\", "x\n", "x\n\n  y", "- x", "---", "9" * 25, 'k:{"a":1}', ".", "long words " * 4 + "end",
    "why: 0/3 nodes - are # not 'free' " * 2,
]  # fmt: skip
NOISE = [*" \n\t:-#'\"|>&*!{}[],\\?%\x01\x85\r", "  ", "- ", ": ", "\n---\n", "\n...\n", "&x ", "*x", "\nitems:\n"]


class Dumper(yaml.SafeDumper):
    """Prints text with line breaks as a block, like kubectl."""


Dumper.add_representer(str, lambda d, s: d.represent_scalar("tag:yaml.org,2002:str", s, "|" if "\n" in s else None))


@pytest.fixture(autouse=True)
def every_file_is_large(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(json_stream, "LARGE_BYTES", 0)
    monkeypatch.setattr(yaml_stream, "LARGE_BYTES", 0)


def any_value(draw: random.Random, depth: int) -> Any:
    kind = draw.randrange(5) if depth else 0
    if kind < 2:
        return draw.choice([*WORDS, 7, -3, 1.5, True, None])
    values = [any_value(draw, depth - 1) for _ in range(draw.randrange(3))]
    return values if kind == 2 else {draw.choice(WORDS if draw.random() < 0.2 else "abcde"): v for v in values}


def any_list(draw: random.Random) -> dict[str, Any]:
    return {"apiVersion": "v1", "items": [{"k": any_value(draw, 3)}, any_value(draw, 2)], "kind": "List"}


def damaged(draw: random.Random, text: str) -> str:
    at, lines = draw.randrange(len(text)), text.splitlines(keepends=True)
    line = draw.randrange(len(lines))
    lines[line] = draw.choice(["", lines[line] * 2, " " + lines[line], "  " + lines[line], lines[line][2:]])
    inserted, deleted = text[:at] + draw.choice(NOISE) + text[at:], text[:at] + text[at + 1 :]
    return draw.choice([text, text.replace("'", ""), "".join(lines), inserted, deleted])


def observed(field: Field) -> Iterator[object]:
    """Yield the positions and values that a reader or a message can use."""
    yield (
        field.document.prefix,
        field.path,
        field.document.nearest(field.path),
        field.document.nearest(field.path, True),
    )
    if isinstance(field.value, (dict, list)):
        yield field.path, type(field.value)
        for step, value in field.value.items() if isinstance(field.value, dict) else enumerate(field.value):
            yield from observed(field.child(step, value))
    elif field.value is not None:
        yield field.path, repr(field.value), field.scalar()


def outcome(read: Callable[[], Any]) -> Counter[object] | str:
    try:
        return Counter(each for root in read() for each in observed(root))
    except ManifestError as error:
        return str(error)


@pytest.mark.extended
@pytest.mark.parametrize("count", [800, pytest.param(example_count(3000, full=15_000), marks=pytest.mark.slow)])
def test_yaml_in_pieces_equals_yaml_read_whole(count: int, capfd: pytest.CaptureFixture[str]) -> None:
    draw = random.Random(count)
    for _ in range(count):
        documents = [any_list(draw), {"k": any_value(draw, 3)}][: draw.randint(1, 2)]
        text = damaged(draw, yaml.dump_all(documents, Dumper=Dumper, width=30, allow_unicode=True))
        fast = outcome(lambda: yaml_stream.yaml_documents(text.encode(), "f", Progress()))
        assert fast == outcome(lambda: yaml_fields(text, "f")), repr(text)
    assert not capfd.readouterr().err


def test_an_alias_may_refer_to_another_item() -> None:
    [root] = yaml_stream.yaml_documents(b"items:\n- &a {x: 1}\n- {<<: *a, y: 2}\n", "f", Progress())
    assert root.value == {"items": [{"x": 1}, {"x": 1, "y": 2}]}


def test_a_large_file_reports_the_error_of_its_piece(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(yaml_stream, "MAX_WHOLE_BYTES", 200)
    items = b"items:\n" + b"- a: 1\n" * 50
    with pytest.raises(ManifestError, match=r"f:53:3: .*'a' appears twice.*line 52"):
        yaml_stream.yaml_documents(items + b"- a: 1\n  a: 2\n", "f", Progress())
    with pytest.raises(ManifestError, match="without aliases"):
        yaml_stream.yaml_documents(items + b"- &a 1\n- *a\n", "f", Progress())


@pytest.mark.extended
def test_a_streamed_json_list_equals_the_strict_reading() -> None:
    draw = random.Random(1)
    for _ in range(800):
        text = json.dumps(any_list(draw), indent=draw.choice([None, 2]), ensure_ascii=draw.random() < 0.5)
        text = damaged(draw, text)
        strict = outcome(lambda: [json_field(text, "f")])
        fast = outcome(lambda: json_stream.json_documents(text.encode(), "f", Progress()))
        assert fast == strict or "extra data" in strict or not text, repr(text)


def test_a_patched_value_is_reported_at_its_nearest_ancestor() -> None:
    [root] = yaml_fields("a: 1\nb:\n  c: 1.50\n", "f")
    assert Field(root.document, ("b", "added", 0), 1).location == "f:3"
    assert Field(root.document, ("b", "c"), 2).scalar() == "2"
