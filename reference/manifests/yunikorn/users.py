"""Reads the user of a pod, and the limits of users and groups in queues.yaml.

Sources: the core's configvalidator.go (checkLimit, checkLimitResource, checkLimitMaxApplications) and security package,
and the shim's GetUserFromPod.
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from reference.cluster import NOBODY, NOTHING, Limit, Resources, User
from reference.cluster.queue import WILDCARD
from reference.manifests.core.pods import Pod
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.yunikorn.queue_parts import count_of, queue_resources
from reference.parsing.document import Field, ManifestError, only_keys
from reference.parsing.roots import embedded_json

USER_INFO: Final = "yunikorn.apache.org/user.info"
SUBMITTER: Final = "gangproof.dev/submitter"
"""Says who will submit a manifest. The admission controller writes ``USER_INFO``, and refuses an object that has it."""
USER_LABEL: Final = "yunikorn.apache.org/username"
_USER: Final = re.compile(r"[_a-zA-Z][a-zA-Z0-9:#/_.@-]*\$?")
_GROUP: Final = re.compile(r"[_a-zA-Z][a-zA-Z0-9:_.-]*")

Stated = dict[Limit, Field]
"""The limits of one queue in file order, each with its source."""

Inherited = Mapping[tuple[str, str], Limit]
"""By ``user`` or ``group`` and name, the tightest limit of the queues above."""


def user_of(pod: Pod, diagnostics: Diagnostics) -> User:
    """Return the user of the annotation, else of the label, else ``nobody``. The default group is the user's name."""
    info, label = pod.annotations.get(USER_INFO), pod.labels.get(USER_LABEL)
    if info is None:
        info = pod.annotations.get(SUBMITTER)
    if info is None:
        return User(label.string(), (label.string(),)) if label else NOBODY
    try:
        # Go matches the keys of JSON without case
        members = {key.lower(): value for key, value in embedded_json(info).members()}
        name = (members["user"].string() if "user" in members else "") or NOBODY.name
        groups = tuple(each.string() for each in members["groups"].elements()) if "groups" in members else ()
    except ManifestError as error:
        text = f"YuniKorn ignores the invalid user.info and uses the user {NOBODY.name}: {error.cause}"
        diagnostics.add(info, text, "user.info")
        return NOBODY
    return User(name, groups or (name,))


def read_limits(
    limits: Field | None, diagnostics: Diagnostics, queue_max: Resources = NOTHING, queue_applications: int = 0
) -> Stated:
    """Read a queue's limits, and validate them against the queue's own. Raise ManifestError."""
    found: Stated = {}
    seen: dict[str, set[str]] = {"users": set(), "groups": set()}
    if not limits:
        return found
    for limit in limits.elements():
        only_keys(limit, "limit", "users", "groups", "maxresources", "maxapplications")
        for kind, pattern in (("users", _USER), ("groups", _GROUP)):
            for each in limit.list_of(kind):
                _check_member(each, each.string(), kind, pattern, seen[kind])
        if not limit.list_of("users") and not limit.list_of("groups"):
            raise limit.invalid("a limit needs at least one user or group")
        if seen["groups"] == {WILDCARD}:
            raise limit.invalid("a limit for the wildcard group needs a limit for a named group before it")
        resources, applications = limit.get("maxresources"), limit.get("maxapplications")
        amounts = queue_resources(resources, diagnostics)
        if resources and amounts and amounts.is_zero():
            raise resources.invalid("maxresources needs an amount above 0")
        if amounts.is_zero() and count_of(applications) == 0:
            raise limit.invalid("a limit needs maxresources or maxapplications above 0")
        if resources and not amounts.fits_in_limit(queue_max):
            raise resources.invalid("maxresources exceeds the queue's max")
        if applications and queue_applications and count_of(applications) > queue_applications:
            raise applications.error(f"at most {queue_applications}, the queue's maxapplications")
        users, groups = (tuple(each.string() for each in limit.list_of(kind)) for kind in ("users", "groups"))
        found[Limit(users, groups, amounts, count_of(applications))] = limit
    return found


def _check_member(field: Field, name: str, kind: str, pattern: re.Pattern[str], seen: set[str]) -> None:
    if name != WILDCARD and not pattern.fullmatch(name):
        raise field.error(f"a valid {kind[:-1]} name or *")
    if name in seen:
        raise field.invalid(f"{name!r} is listed twice")
    if WILDCARD in seen:
        raise field.invalid(f"{name!r} follows the wildcard *, which must be last")
    seen.add(name)


def check_nesting(limits: Stated, above: Inherited) -> Inherited:
    """Raise ManifestError if a limit exceeds an inherited one. Return the limits that children inherit."""
    below = dict(above)
    for limit, place in limits.items():
        for kind, name in (*(("user", n) for n in limit.users), *(("group", n) for n in limit.groups)):
            outer = above.get((kind, name)) or above.get((kind, WILDCARD), Limit())
            source = f"the limit of {kind} {name!r} in a parent queue"
            if not limit.resources.fits_in_limit(outer.resources):
                raise (place.get("maxresources") or place).invalid(f"maxresources exceeds {source}")
            if outer.applications and not 0 < limit.applications <= outer.applications:
                raise (place.get("maxapplications") or place).invalid(
                    f"maxapplications must be 1 to {outer.applications}, {source}"
                )
            own = above.get((kind, name), Limit())
            below[kind, name] = replace(limit, resources=limit.resources.min_limit(own.resources))
    return below
