"""Finds the keys and values of an object that upstream's schema does not allow.

The readers take only the keys that they know, so a misspelt or misplaced one would be lost in silence: a RayJob with
40 workers under ``workerGroupSpec`` has no workers. The schema alone decides what is a mistake. A similar name is
only a hint in the message:

    spec.rayClusterSpec.workerGroupSpec is no field of RayJob (did you mean workerGroupSpecs?)

A missing key is no mistake here, so that a shortened manifest can be read. Messages never quote a value.
"""

import difflib
import functools
import itertools
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Final

from reference.cluster import Caveat, Effect
from reference.errors import shorten
from reference.manifests.schemas.table import table, versions_of
from reference.parsing.document import Field
from reference.parsing.position import Path
from reference.parsing.pruning import REMOVED
from reference.parsing.yaml_text import YAML_1_1_BOOLEANS

EITHER_WAY: Final = Effect.BLOCKS | Effect.ADMITS | Effect.LIFTS_HOLD
"""We do not know what the author of an unknown name meant, so it may stop a gang or let it start."""
_SIMILAR: Final = 0.8  # float: the similarity from which a valid name is worth suggesting
_EXPECTED: Final = {
    "text": "text, in quotes if it looks like a number or a boolean",
    "integer": "a whole number",
    "number": "a number",
    "boolean": "true or false",
    "quantity": "a quantity, with a fraction in quotes",
    "label": "text of at most 63 letters, digits and -_. that begins and ends with a letter or digit",
    "name": "at most 63 lower-case letters, digits and hyphens, with no hyphen at either end",
}
_PATTERNS: Final = {
    "label": re.compile(r"([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?"),
    "name": re.compile(r"([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)?"),
}
_NARROWER: Final = {
    "meta.v1.ObjectMeta": {"namespace": "name", "labels": "{}label"},
    "core.v1.PodSpec": {"nodeSelector": "{}label", "restartPolicy": "=Always|=OnFailure|=Never|="},
    "core.v1.Container": {"name": "name", "imagePullPolicy": "=Always|=IfNotPresent|=Never|="},
    "core.v1.Volume": {"name": "name"},
}
"""The schemas say only that these are text. Their rules are in the API server's code."""
_PLAINLY_VALID: Final = frozenset({("text", str), ("quantity", str), ("integer", int), ("boolean", bool)})
"""A type of the schema, and a type of Python whose values all have it."""
_OTHER_INTEGER: Final = re.compile(r"0[0-7]+|0[xob][0-9a-fA-F]+|[0-9]+(_[0-9]+)+")
"""kubectl reads a number such as the file mode 0644, which our parser leaves as text."""


@dataclass(frozen=True, slots=True)
class Mistake:
    """A key or a value that the schema does not allow."""

    field: Field
    subject: str
    """Its path within the object, without the positions in lists."""
    text: str
    is_unknown_key: bool = False

    def caveat(self) -> Caveat:
        """Return the doubt about a manifest with this mistake."""
        if self.is_unknown_key:
            text = f"{self.text}: it is dropped, or refused under strict validation"
            return Caveat(self.subject, text, effects=EITHER_WAY, is_about_input=True)
        return Caveat(self.subject, self.text, is_about_input=True)


def object_mistakes(obj: Field, group: str, kind: str) -> list[Mistake]:
    """Return the mistakes of an object, or none if we have no schema for its kind.

    An object without a known ``apiVersion`` is taken to be of the version that suits it best.
    """
    versions = versions_of(group, kind)
    stated = obj.mapping().get("apiVersion")
    version = str(stated or "").rpartition("/")[2]
    if not versions:
        return []
    struct = versions.get(version) or "|".join(versions.values())
    is_custom = "." in group and struct.startswith(group)  # Kubernetes' own structs have shorter names
    found = _Check(obj, kind, is_custom).mistakes(obj.value, struct, ())
    if version and version not in versions:
        text = f"the apiVersion of {kind} is none that gangproof knows ({', '.join(versions)})"
        found.append(Mistake(field=obj.child("apiVersion", stated), subject="apiVersion", text=text))
    return found


def unknown_keys(field: Field, expected: str) -> list[Mistake]:
    """Return the unknown keys below a value of a type of the table, such as ``[]core.v1.Toleration``."""
    mistakes = _Check(field, expected, is_custom=False).mistakes(field.value, expected, ())
    return [mistake for mistake in mistakes if mistake.is_unknown_key]


def suggestion(name: str, valid: Collection[str]) -> str:
    """Return a hint such as " (did you mean replicas?)", or "" if no valid name is similar."""
    spellings = {spelling.lower(): spelling for spelling in valid}
    close = difflib.get_close_matches(name.lower(), spellings, 1, _SIMILAR)
    return f" (did you mean {spellings[close[0]]}?)" if close else ""


@functools.cache
def _structs() -> dict[str, dict[str, str]]:
    structs = table().structs
    return structs | {name: structs[name] | members for name, members in _NARROWER.items()}


class _Check:
    """Compares the values within one object with their types. Paths begin at that object."""

    def __init__(self, root: Field, kind: str, is_custom: bool) -> None:
        self._root = root
        self._kind = kind
        self._is_custom = is_custom
        """Whether a CustomResourceDefinition defines the kind. Its quantities are then text or whole numbers."""
        self._structs = _structs()

    def mistakes(self, value: object, expected: str, path: Path) -> list[Mistake]:
        """Return the mistakes at and below a value."""
        if value is None or expected == "any" or value == REMOVED:
            return []
        if "|" in expected:
            return self._of_best_alternative(value, expected, path)
        found: list[Mistake] = []
        if isinstance(value, dict) and expected in self._structs:
            members = self._structs[expected]
            for key, member in value.items():
                member_type = members.get(key)
                if member_type is None:
                    found.append(self._unknown_key((*path, key), member, members))
                elif (member_type, type(member)) not in _PLAINLY_VALID:  # most are, and a call is slow
                    found += self.mistakes(member, member_type, (*path, key))
        elif isinstance(value, dict) and expected.startswith("{}"):
            element_type = expected[2:]
            for key, element in value.items():
                if type(element) is not str or not _takes_text(element_type, element):
                    found += self.mistakes(element, element_type, (*path, key))
        elif isinstance(value, list) and expected.startswith("[]"):
            for position, element in enumerate(value):
                found += self.mistakes(element, expected[2:], (*path, position))
        elif not self._is_scalar_of(value, expected, path):
            found.append(self._wrong_type(path, expected))
        return found

    def _of_best_alternative(self, value: object, expected: str, path: Path) -> list[Mistake]:
        alternatives = expected.split("|")
        if isinstance(value, dict | list) and not expected.startswith("="):
            return min((self.mistakes(value, alternative, path) for alternative in alternatives), key=len)
        is_valid = any(self._is_scalar_of(value, alternative, path) for alternative in alternatives)
        return [] if is_valid else [self._wrong_type(path, expected)]

    def _is_scalar_of(self, value: object, expected: str, path: Path) -> bool:
        if isinstance(value, bool):
            return expected == "boolean"
        if isinstance(value, int | Decimal):
            is_whole = isinstance(value, int) or value == value.to_integral_value()
            if expected == "quantity":
                return is_whole or not self._is_custom or _is_in_spark_template(path)
            return expected == "number" or (expected == "integer" and is_whole)
        if not isinstance(value, str):
            return False
        if expected == "boolean":
            is_unquoted = self._root.document.spelling(self._root.path + path) == value
            return value in YAML_1_1_BOOLEANS and is_unquoted
        if expected == "integer":
            return bool(_OTHER_INTEGER.fullmatch(value))
        return _takes_text(expected, value)

    def _unknown_key(self, path: Path, value: object, members: Mapping[str, str]) -> Mistake:
        hint = suggestion(str(path[-1]), members)
        return self._mistake(path, f"is no field of {self._kind}{hint}", value=value, is_unknown_key=True)

    def _wrong_type(self, path: Path, expected: str) -> Mistake:
        descriptions = dict.fromkeys(map(_description, expected.split("|")))
        return self._mistake(path, f"of {self._kind} must be {' or '.join(descriptions)}")

    def _mistake(self, path: Path, fault: str, *, value: object = None, is_unknown_key: bool = False) -> Mistake:
        subject = ".".join(shorten(step) for step in path if isinstance(step, str))
        field = Field(self._root.document, self._root.path + path, value)
        return Mistake(field=field, subject=subject, text=f"{subject} {fault}", is_unknown_key=is_unknown_key)


def _is_in_spark_template(path: Path) -> bool:
    """Spark's definition has no schema for its pod templates, so they take what a pod takes."""
    return any(steps in (("driver", "template"), ("executor", "template")) for steps in itertools.pairwise(path))


@functools.lru_cache(maxsize=1024)  # the pods of a workload repeat their labels
def _takes_text(expected: str, text: str) -> bool:
    if expected in _PATTERNS:
        return bool(_PATTERNS[expected].fullmatch(text))
    return expected in ("text", "quantity", f"={text}")


def _description(expected: str) -> str:
    if expected.startswith("="):
        return expected[1:] or "empty"
    return "a list" if expected.startswith("[]") else _EXPECTED.get(expected, "a mapping")
