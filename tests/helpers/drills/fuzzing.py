"""Damage for input files: to their bytes, their lines, their tokens, and the values in their JSON or YAML."""

import json
import re
from collections.abc import Iterator
from random import Random
from typing import Any

import yaml

from model.conform.stream import values

VALUES = (
    *(None, True, -1, 0, 1.5, 2**63, 10**30, float("nan"), float("inf")),
    *("", " ", "a,b]", "-1", "1e999", "9" * 5000, "\x00", "\ud800", "²", "<b>é", "{}", "[1]"),
    *([], [None], [[]], ["a", "a"], {}, {"": {}}, [{}]),
)
TOKENS = (*("", "0", "-1", "1.5", "None", "True", '""', "()", "[]", "(", "*x", "&x", "!!x", "²"), "9" * 30, "9" * 5000)
BYTES = (b"\x00", b"\xff", b"\xef\xbb\xbf", b"\t", b"\r", b'"', b"[" * 5000, b"(" * 5000, b"\n---\n")


def damaged(content: bytes, suffix: str, chance: Random) -> bytes:
    """``content`` with one fault. Most leave the syntax whole, so that they get past the parser."""
    if suffix in (".json", ".jsonl", ".yaml") and chance.random() < 0.7:
        return _value(content.decode(), suffix, chance).encode()
    if chance.random() < 0.7:
        tokens = list(re.finditer(rb"\w+|[-+<>=~&|]+", content))
        token = chance.choice(tokens)
        other = chance.choice([chance.choice(tokens)[0], chance.choice(TOKENS).encode()])
        return content[: token.start()] + other + content[token.end() :]
    at, lines = chance.randrange(len(content)), content.splitlines(keepends=True)
    line = chance.randrange(len(lines))
    return chance.choice(
        [
            content[:at],
            content[:at] + chance.choice(BYTES) + content[at:],
            b"".join(lines[:line] + lines[line + 1 :]),
            b"".join([*lines[:line], chance.choice(lines), *lines[line:]]),
        ]
    )


def _value(text: str, suffix: str, chance: Random) -> str:
    documents = list(yaml.safe_load_all(text) if suffix == ".yaml" else values(text, "input"))
    slots = list(_slots(documents))
    parent, key = chance.choice(slots)
    if chance.random() < 0.15:
        del parent[key]
    elif chance.random() < 0.15:
        other, other_key = chance.choice(slots)
        parent[key] = json.loads(json.dumps(other[other_key], default=str))
    else:
        parent[key] = chance.choice(VALUES)
    return yaml.safe_dump_all(documents) if suffix == ".yaml" else "".join(json.dumps(d) + "\n" for d in documents)


def _slots(value: Any) -> Iterator[tuple[Any, Any]]:
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield value, key
        yield from _slots(value[key])
