"""Reads the placement rules and access control lists of queues.yaml.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/placement and pkg/common/security/acl.go.
"""

import enum
import re
from dataclasses import dataclass
from typing import Final

from reference.cluster import User
from reference.cluster.queue import WILDCARD
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.yunikorn.queue_parts import QUEUE_NAME, flag
from reference.parsing.document import Field, only_keys

_MAX_DEPTH: Final = 100
_REGEX_SYNTAX: Final = frozenset("^$*+?()[{}|")


@dataclass(frozen=True, slots=True)
class Principals:
    """Users and groups, each given by a name or a pattern."""

    users: tuple[str | re.Pattern[str], ...] = ()
    groups: tuple[str | re.Pattern[str], ...] = ()

    def __contains__(self, user: User) -> bool:
        pairs = [(entry, user.name) for entry in self.users]
        pairs += [(entry, group) for entry in self.groups for group in user.groups]
        return any(entry == name if isinstance(entry, str) else entry.search(name) for entry, name in pairs)


EVERYONE: Final = Principals((re.compile(""),))


class RuleKind(enum.Enum):
    """Where a rule takes the queue's name from."""

    PROVIDED = "provided"
    USER = "user"
    FIXED = "fixed"
    TAG = "tag"


@dataclass(frozen=True, slots=True)
class PlacementRule:
    """One rule. It applies to ``filter``, or with ``deny`` to everyone else."""

    kind: RuleKind
    value: str = ""
    create: bool = False
    parent: PlacementRule | None = None
    filter: Principals = EVERYONE
    deny: bool = False


def read_rule(rule: Field, diagnostics: Diagnostics, depth: int = 0) -> PlacementRule:
    """Read a rule and its parents. Raises ManifestError for one that the core refuses."""
    if depth >= _MAX_DEPTH:
        raise rule.invalid(f"parent rules are nested more than {_MAX_DEPTH} deep")
    only_keys(rule, "name", "create", "filter", "parent", "value")
    name = rule.need("name", "the name of a placement rule")
    kind = next((kind for kind in RuleKind if kind.value == name.string().lower()), None)
    if kind is None:
        raise name.error("provided, user, fixed or tag")
    value, parent = rule.optional("value", lambda field: field.scalar("text"), "").lower(), rule.get("parent")
    principals, deny = _read_filter(rule.get("filter"), diagnostics)
    if kind in (RuleKind.FIXED, RuleKind.TAG) and not value:
        raise rule.invalid(f"a {kind.value} rule needs a value")
    if kind is RuleKind.FIXED and not all(map(QUEUE_NAME.fullmatch, value.split("."))):
        raise rule.invalid(f"{value!r} is not a valid queue name")
    if kind is RuleKind.FIXED and value.startswith("root") and parent is not None:
        raise parent.invalid("a fixed rule with a full queue name cannot have a parent rule")
    above = None if parent is None else read_rule(parent, diagnostics, depth + 1)
    return PlacementRule(kind, value, flag(rule.get("create")), above, principals, deny)


def _read_filter(field: Field | None, diagnostics: Diagnostics) -> tuple[Principals, bool]:
    if field is None:
        return EVERYONE, False
    only_keys(field, "type", "users", "groups")
    kind = field.get("type")
    if kind and kind.string().lower() not in ("", "allow", "deny"):
        raise kind.error("allow or deny")
    users, groups = (_entries(field.list_of(key), diagnostics) for key in ("users", "groups"))
    # The core accepts "Deny", and then treats it as allow.
    return Principals(users, groups) if users or groups else EVERYONE, kind is not None and kind.value == "deny"


def _entries(fields: list[Field], diagnostics: Diagnostics) -> tuple[str | re.Pattern[str], ...]:
    """Only a single entry can be a regular expression."""
    names = tuple(field.scalar("a name") for field in fields)
    if len(names) == 1 and not _REGEX_SYNTAX.isdisjoint(names[0]):
        try:
            return (re.compile(names[0]),)
        except re.error, OverflowError, RecursionError:
            diagnostics.add(fields[0], "this filter is not a supported regular expression: it matches nobody")
    return names


def read_acls(queue: Field) -> tuple[Principals, ...]:
    """Return who may submit to a queue according to its own ``submitacl`` and ``adminacl``."""
    found: list[Principals] = []
    for acl in filter(None, map(queue.get, ("submitacl", "adminacl"))):
        users, _, groups = acl.scalar("text").partition(" ")
        if " " in groups:
            raise acl.error("users and groups, separated by a single space")
        listed = Principals(tuple(users.split(",")), tuple(groups.split(",")))
        found.append(EVERYONE if WILDCARD in (users, groups) else listed)
    return tuple(found)
