"""The building blocks of the keep-list. A rule returns the part of a value that a snapshot may hold."""

import json
from abc import ABC, abstractmethod
from collections.abc import Callable, Container, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final, Literal

from gangproof.review.snapshots.messages import known_phrases
from reference.parsing.pruning import REMOVED

Population = Literal["namespace", "user", ""]
"""The names that a regular expression in a configuration is matched against."""


class Names:
    """Decides what becomes of the text that users choose. This base class keeps it."""

    def __init__(self, words: Container[str] = ()) -> None:
        self._known_words = words

    def name(self, text: str, population: Population = "") -> str:
        """Return the name of an object or a user, or the value of a label."""
        return text

    def constant(self, text: str) -> str:
        """Return a text that should be an amount, a time or a constant of an API, such as a kind or a reason."""
        return text

    def key(self, text: str) -> str:
        """Return the key of a label or a taint."""
        return text

    def field(self, text: str) -> str:
        """Return a key that is not on the keep-list. Where nothing checks the keys, it may be any text of a user."""
        return text

    def resource(self, text: str) -> str:
        """Return the name of a resource, such as ``nvidia.com/gpu``."""
        return text

    def resources_lost_by(self, prefix: str) -> list[str]:
        """Return the new names of the resources that begin with ``prefix``, but not any more once both are renamed."""
        return []

    def group(self, text: str) -> str:
        """Return an API group, or another domain."""
        return text

    def condition(self, text: str) -> str:
        """Return the type of a condition."""
        return text

    def scheduler(self, text: str) -> str:
        """Return a schedulerName."""
        return text

    def pattern(self, text: str, population: Population) -> str:
        """Return a regular expression."""
        return text

    def tag(self, text: str) -> str:
        """Return a version, which may end in the name of a private build."""
        return text

    def message(self, text: str) -> str:
        """Return a scheduler's message. A name in it stays only if it consists of ``words``."""
        return known_phrases(text, self._known_words)


class FieldRule(ABC):
    """What to keep of a value. A rule applies to each element of a list."""

    def apply(self, value: Any, names: Names) -> Any:
        """Return the kept part of ``value``."""
        if type(value) is list:
            return [self.apply(each, names) for each in value]
        return None if value is None else self._apply(value, names)

    @abstractmethod
    def _apply(self, value: Any, names: Names) -> Any: ...

    def member(self, key: str) -> FieldRule | None:
        """Return the rule of a mapping's member, or None if its value is not kept."""
        return None


def removed(value: Any) -> Any:
    """Return what stands for a value that is not kept. It shows only whether the value was set."""
    return REMOVED if value else value


@dataclass(frozen=True, slots=True)
class Scalar(FieldRule):
    """A number, a boolean or a text, which goes through ``convert``."""

    convert: Callable[[str, Names], str]

    def _apply(self, value: Any, names: Names) -> Any:
        if type(value) is dict:
            return removed(value)
        return self.convert(value, names) if type(value) is str else value


@dataclass(frozen=True, slots=True)
class Name(FieldRule):
    """A name of this ``population``. YAML reads a name such as an account's ID as a number, unless it is in quotes."""

    population: Population = ""

    def _apply(self, value: Any, names: Names) -> Any:
        if type(value) is dict:
            return removed(value)
        if type(value) is bool:
            return value
        new = names.name(str(value), self.population)
        return value if new == str(value) else new


@dataclass(frozen=True, slots=True)
class Struct(FieldRule):
    """A mapping with known fields. With ``keeps_names``, the others keep their names, so that they can be caveats."""

    members: Mapping[str, FieldRule]
    keeps_names: bool = True
    omitted: frozenset[str] = frozenset()
    """Fields that do not even keep their names."""
    finish: Callable[[dict[str, Any], dict[str, Any]], dict[str, Any]] | None = None
    """Receives the original and the kept mapping, for a rule that spans fields."""

    def _apply(self, value: Any, names: Names) -> Any:
        if type(value) is not dict:
            return removed(value)
        kept = {}
        for key, each in value.items():
            if (rule := self.members.get(key)) is not None:
                kept[key] = rule.apply(each, names)
            elif self.keeps_names and key not in self.omitted:
                kept[names.field(key)] = removed(each)
        return self.finish(value, kept) if self.finish else kept

    def member(self, key: str) -> FieldRule | None:
        """Return the rule of a field."""
        return self.members.get(key)

    def plus(self, values: str = "", /, **rules: FieldRule) -> Struct:
        """Return the same rule with more fields."""
        return replace(self, members={**self.members, **fields(values, **rules).members})


@dataclass(frozen=True, slots=True)
class Map(FieldRule):
    """A mapping with keys that users choose. ``special`` has the rules of particular keys."""

    keys: Scalar | Name
    values: FieldRule
    special: Mapping[str, FieldRule] = field(default_factory=dict)

    def _apply(self, value: Any, names: Names) -> Any:
        if type(value) is not dict:
            return removed(value)
        return {self.keys.apply(key, names): self.member(key).apply(each, names) for key, each in value.items()}

    def member(self, key: str) -> FieldRule:
        """Return the rule of a value."""
        return self.special.get(key, self.values)


@dataclass(frozen=True, slots=True)
class Selected(FieldRule):
    """A mapping of which ``select`` chooses the members to keep. ``rename`` converts their keys."""

    select: Callable[[str], FieldRule | None]
    rename: Callable[[str, Names], str] = lambda key, names: key

    def _apply(self, value: Any, names: Names) -> Any:
        if type(value) is not dict:
            return removed(value)
        rules = ((key, self.select(key)) for key in value)
        return {self.rename(key, names): rule.apply(value[key], names) for key, rule in rules if rule}

    def member(self, key: str) -> FieldRule | None:
        """Return the rule of a value."""
        return self.select(key)


@dataclass(frozen=True, slots=True)
class Custom(FieldRule):
    """A value that a function reduces. ``inner`` describes its members, if it has any."""

    function: Callable[[Any, Names], Any]
    inner: Callable[[str], FieldRule | None] = lambda key: None

    def _apply(self, value: Any, names: Names) -> Any:
        return self.function(value, names)

    def member(self, key: str) -> FieldRule | None:
        """Return the rule of a member."""
        return self.inner(key)


def fields(values: str = "", /, **rules: FieldRule) -> Struct:
    """Keep the scalars that ``values`` lists, and the members that have a rule. The others keep only their names."""
    return Struct({**dict.fromkeys(values.split(), VALUE), **rules})


def only(values: str = "", /, **rules: FieldRule) -> Struct:
    """Like ``fields``, but omit the others altogether. This is for places where no caveat looks."""
    return replace(fields(values, **rules), keeps_names=False)


def each_of(keys: str, rule: FieldRule) -> dict[str, FieldRule]:
    """Return the same rule for several fields."""
    return dict.fromkeys(keys.split(), rule)


def recursive(rule: Callable[[], FieldRule]) -> FieldRule:
    """Refer to a rule that is not defined yet."""
    return Custom(lambda value, names: rule().apply(value, names), lambda key: rule().member(key))


def in_json(rule: FieldRule) -> FieldRule:
    """Apply a rule to the JSON inside a text. Invalid JSON is removed, and so stays invalid."""

    def reduce(text: Any, names: Names) -> Any:
        try:
            value = json.loads(text)
        except TypeError, ValueError, RecursionError:
            return removed(text)
        return json.dumps(rule.apply(value, names), separators=(",", ":"))

    return Custom(reduce, rule.member)


def _api_version(text: str, names: Names) -> str:
    group, slash, version = text.rpartition("/")
    return names.group(group) + slash + names.constant(version)


VALUE: Final = Scalar(lambda text, names: names.constant(text))
"""A number, a boolean, a time, a quantity or a constant of an API. ``--anonymize`` replaces any other text."""
NAME: Final = Name()
NAMESPACE: Final = Name("namespace")
USER: Final = Name("user")
KEY: Final = Scalar(lambda text, names: names.key(text))
FIELD: Final = Scalar(lambda text, names: names.field(text))
RESOURCE: Final = Scalar(lambda text, names: names.resource(text))
GROUP: Final = Scalar(lambda text, names: names.group(text))
API_VERSION: Final = Scalar(_api_version)
CONDITION: Final = Scalar(lambda text, names: names.condition(text))
SCHEDULER: Final = Scalar(lambda text, names: names.scheduler(text))
MESSAGE: Final = Scalar(lambda text, names: names.message(text))
TAG: Final = Scalar(lambda text, names: names.tag(text))
PRESENCE: Final = Custom(lambda value, names: removed(value))
"""A value of which the readers ask only whether it is set."""
NUMBER: Final = Custom(lambda value, names: removed(value) if type(value) in (str, dict) else value)
"""A number or a boolean, where a text is not kept."""
AMOUNTS: Final = Map(RESOURCE, VALUE)
