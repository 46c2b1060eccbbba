"""Stands between gangproof and a user's *policy*: a scheduler that maps a cluster to a placement.

A policy may crash, hang, or put more pods on a node than fit. Unchecked, such a placement would beat the optimum in a
comparison. A `Guard` is called like the policy, and for each call it does this:

    guard = Guard("mine", place)
    guard(cluster, timeout=5, weight=2)

1. It takes out the options that are meant for gangproof, here ``timeout``. The policy gets ``weight``.
2. It calls the policy within the timeout, and converts the answer (`instance`).
3. It validates the placement, and raises InvalidPlacement if that breaks a rule.
4. It adds *findings*: what is valid but wrong, such as a needless eviction, or a failure of the user's own properties.

After a PolicyError, the cluster is saved in a file, so that the user can repeat the call.

A guard keeps no state of the policy. That is in a `PolicySession`, which lasts for one simulation or for one call.
"""

import functools
import json
import math
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster
from reference.errors import InputError
from reference.external.errors import InvalidPlacement, PolicyError, PolicyTimeout
from reference.external.evictions import eviction_findings
from reference.external.instance import PolicyInstance, Target, check_options, parameter_names
from reference.external.program import Program
from reference.external.properties import UserProperty, check_decision, parse_properties
from reference.external.results import BadOutput, from_counts
from reference.external.session import PolicySession
from reference.framework.context import Decision
from reference.framework.findings import Check, accepting, parse_accepted
from reference.manifests.native.write import to_native
from reference.schedulers.result import ScheduleResult
from reference.validate import validate

_ALWAYS_RESERVED: Final = ("features", "timeout")
"""Each other reserved option goes to the policy instead if that has a parameter of the same name."""
RESERVED_OPTIONS: Final = (*_ALWAYS_RESERVED, "accepts", "properties", "keep_alive")
"""The options that gangproof reads itself, for a policy that is not registered."""

_BASE_SECONDS: Final = 10
"""Far more than a small cluster needs, so that a busy machine causes no timeout."""
_OBJECTS_PER_SECOND: Final = 100
"""A call gets one more second for so many nodes and pods, which even a slow policy in Python manages."""
_MAX_EXTRA_SECONDS: Final = 3600
"""A hang must end at some time, however large the cluster is."""


@dataclass(frozen=True, slots=True)
class GuardSettings:
    """The reserved options, and the policy's own ``options``."""

    options: Mapping[str, object]
    timeout: float | None
    properties: tuple[UserProperty, ...]
    accepts: frozenset[Check] = frozenset()
    """The kinds of finding that the user has declared to be intended."""
    keep_alive: bool = False
    """Whether a program answers all cycles of a run, instead of being started for each."""


class _LastSettings:
    """Remembers the settings for the latest options, so that the files of properties are not run for each call."""

    def __init__(self) -> None:
        self._entry: tuple[Mapping[str, object], GuardSettings] | None = None

    def get(self, options: Mapping[str, object]) -> GuardSettings | None:
        if self._entry is None:
            return None
        known, settings = self._entry
        # By identity, because `==` on a user's value, such as an array, may fail.
        is_same = known.keys() == options.keys() and all(known[name] is options[name] for name in known)
        return settings if is_same else None

    def put(self, options: Mapping[str, object], settings: GuardSettings) -> None:
        self._entry = dict(options), settings


@dataclass(frozen=True)
class Guard:
    """A ``Scheduler`` that raises PolicyError for every failure of ``target``.

    A call belongs to the active ``PolicySession``, or else it is a run of its own.
    """

    name: str
    target: Target
    is_registered: bool = False
    """A registered policy gets all options and all clusters, and has no default timeout."""
    timeout: float | None = None
    validates: bool = True
    """False if the caller validates the placement itself. An invalid one is then returned without findings."""
    saves_input: bool = True
    properties: tuple[UserProperty, ...] = ()
    """Checked besides those of the option."""

    def __call__(self, cluster: Cluster, **options: object) -> ScheduleResult:
        settings = self.settings(options)
        has_something_to_decide = cluster.applications and (cluster.nodes or cluster.node_types)
        if not self.is_registered and not has_something_to_decide:  # users need not handle an empty cluster
            return ScheduleResult(self.name, from_counts(cluster, {}))
        try:
            if session := PolicySession.of(self.target):
                return self._decide_and_check(cluster, settings, session)
            with PolicySession(self.target, PolicyInstance(self.name, self.target)).active() as session:
                return self._decide_and_check(cluster, settings, session)
        except PolicyError as error:
            if self.saves_input and not error.input_file:
                error.input_file = save_input(cluster)
            raise

    @functools.cached_property
    def _last_settings(self) -> _LastSettings:
        return _LastSettings()

    def settings(self, options: Mapping[str, object]) -> GuardSettings:
        """Check the options, and separate the reserved ones. Raises InputError."""
        if self.is_registered:
            return GuardSettings(options, timeout=self.timeout or math.inf, properties=self.properties)
        settings = self._last_settings.get(options)
        if settings is None:
            settings = self._parse(options)
            self._last_settings.put(options, settings)
        return settings

    def _parse(self, options: Mapping[str, object]) -> GuardSettings:
        parameters = parameter_names(self.target)
        reserved_names = tuple(name for name in RESERVED_OPTIONS if name in _ALWAYS_RESERVED or name not in parameters)
        reserved = {name: value for name, value in options.items() if name in reserved_names}
        for_policy = {name: value for name, value in options.items() if name not in reserved_names}
        check_options(self.name, self.target, for_policy, reserved_names)

        keep_alive = reserved.get("keep_alive", False)
        if not isinstance(keep_alive, bool):
            raise InputError(repr(keep_alive), "true or false", where="option keep_alive")
        if keep_alive and not isinstance(self.target, Program):
            raise InputError("the option keep_alive is only for exec:COMMAND", "")
        return GuardSettings(
            options=for_policy,
            timeout=parse_timeout(reserved["timeout"]) if "timeout" in reserved else self.timeout,
            properties=(*self.properties, *parse_properties(reserved.get("properties", ()))),
            accepts=parse_accepted(reserved.get("accepts", ())),
            keep_alive=keep_alive,
        )

    def _decide_and_check(self, cluster: Cluster, settings: GuardSettings, session: PolicySession) -> ScheduleResult:
        result = self._decide(cluster, settings, session)
        placement = result.placement
        # The checks below assume a valid placement.
        if self.validates or placement.evictions or settings.properties:
            violations = validate(cluster, placement)
            if violations and self.validates:
                raise InvalidPlacement.of(self.name, violations)
            if violations:
                return result

        findings = accepting(eviction_findings(cluster, placement), settings.accepts)
        if settings.properties:
            session.instance.fetch_state(default_timeout(cluster))  # a property may read `context.state`
            decision = Decision(cluster, placement, session.context(cluster))
            findings += tuple(check_decision(settings.properties, decision))
            session.keep_decision(decision)
        session.add(findings)
        return replace(result, findings=findings) if findings else result

    def _decide(self, cluster: Cluster, settings: GuardSettings, session: PolicySession) -> ScheduleResult:
        seconds = settings.timeout or default_timeout(cluster)
        hint = "" if self.is_registered else "; the option timeout=SECONDS allows more"
        try:
            return session.decide(cluster, settings.options, seconds=seconds, hint=hint, keep_alive=settings.keep_alive)
        except BadOutput as error:
            raise PolicyError(f"the policy {self.name} {error}") from None
        except TimeoutError:  # of a program; Python code raises PolicyTimeout itself
            if settings.keep_alive:
                hint += "; flush standard output after each line"
            raise PolicyTimeout(f"the policy {self.name} did not answer in {seconds:g} s{hint}") from None


def default_timeout(cluster: Cluster) -> int:
    """Return the seconds that one call may take."""
    pods = len(cluster.running) + sum(gang.members for gang in cluster.applications)
    extra_seconds = (len(cluster.nodes) + pods) // _OBJECTS_PER_SECOND
    return _BASE_SECONDS + min(extra_seconds, _MAX_EXTRA_SECONDS)


def parse_timeout(value: object) -> float:
    """Convert the option ``timeout``. Raises InputError."""
    with suppress(ValueError):
        seconds = float(str(value))
        if 0 < seconds < math.inf:
            return seconds
    raise InputError(repr(value), "a positive number of seconds", where="option timeout")


def save_input(cluster: Cluster) -> str:
    """Write the cluster to a new temporary file, and return its path, or "" if that fails."""
    try:
        with tempfile.NamedTemporaryFile("w", prefix="gangproof-input-", suffix=".json", delete=False) as file:
            json.dump(to_native(cluster), file, indent=1)
    except OSError:
        return ""
    return file.name
