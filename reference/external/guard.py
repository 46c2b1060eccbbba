"""Runs a policy with a timeout, converts its answer, and checks it."""

from __future__ import annotations

import functools
import json
import math
import tempfile
from collections.abc import Callable, Mapping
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
from reference.framework.context import Context, Decision
from reference.framework.findings import Check, accepting, parse_accepted
from reference.manifests.native.write import to_native
from reference.schedulers.result import ScheduleResult
from reference.validate import validate

_ALWAYS_RESERVED: Final = ("features", "timeout")
RESERVED_OPTIONS: Final = (*_ALWAYS_RESERVED, "accepts", "properties", "keep_alive")
"""The options that gangproof reads itself, for a policy that is not registered."""

_BASE_SECONDS: Final = 10
_OBJECTS_PER_SECOND: Final = 100


@dataclass(frozen=True, slots=True)
class GuardSettings:
    """The reserved options, and the policy's own ``options``."""

    options: Mapping[str, object]
    timeout: float | None
    properties: tuple[UserProperty, ...]
    accepts: frozenset[Check] = frozenset()
    keep_alive: bool = False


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
    saves_input: bool = True
    properties: tuple[UserProperty, ...] = ()
    """Checked besides those of the option."""

    def __call__(self, cluster: Cluster, **options: object) -> ScheduleResult:
        settings = self.settings(options)
        if not self.is_registered and not (cluster.applications and (cluster.nodes or cluster.node_types)):
            return ScheduleResult(self.name, from_counts(cluster, {}))
        try:
            if session := PolicySession.of(self.target):
                return self._checked(cluster, settings, session)
            with PolicySession(self.target, PolicyInstance(self.name, self.target)).active() as session:
                return self._checked(cluster, settings, session)
        except PolicyError as error:
            if self.saves_input and not error.input_file:
                error.input_file = save_input(cluster)
            raise

    @functools.cached_property
    def _parsed(self) -> list[tuple[Mapping[str, object], GuardSettings]]:
        """The last options and their settings, so that the files of properties run only once."""
        return []

    def settings(self, options: Mapping[str, object]) -> GuardSettings:
        """Check the options, and separate the reserved ones. Raises InputError."""
        if self.is_registered:
            return GuardSettings(options, self.timeout or math.inf, self.properties)
        for known, settings in self._parsed:
            if known.keys() == options.keys() and all(known[name] is options[name] for name in known):
                return settings
        parameters = parameter_names(self.target)
        names = tuple(name for name in RESERVED_OPTIONS if name in _ALWAYS_RESERVED or name not in parameters)
        reserved = {name: value for name, value in options.items() if name in names}
        own = {name: value for name, value in options.items() if name not in names}
        check_options(self.name, self.target, own, names)
        if not isinstance(keep_alive := reserved.get("keep_alive", False), bool):
            raise InputError(repr(keep_alive), "true or false", where="option keep_alive")
        if keep_alive and not isinstance(self.target, Program):
            raise InputError("the option keep_alive is only for exec:COMMAND", "")
        settings = GuardSettings(
            own,
            parse_timeout(reserved["timeout"]) if "timeout" in reserved else self.timeout,
            (*self.properties, *parse_properties(reserved.get("properties", ()))),
            parse_accepted(reserved.get("accepts", ())),
            keep_alive,
        )
        self._parsed[:] = [(dict(options), settings)]
        return settings

    def _checked(self, cluster: Cluster, settings: GuardSettings, session: PolicySession) -> ScheduleResult:
        contexts: list[Context] = []

        def context() -> Context:
            contexts.append(session.context(cluster))
            return contexts[-1]

        if session.inputs is not None:
            session.inputs.append(cluster)
        result = self._decide(cluster, settings, session, context)
        placement, wishes = result.placement, [time for c in contexts for time in c.wake_ms if time > c.now_ms]
        session.wake_ms = min(wishes, default=None)
        session.calls += 1
        session.evicting_calls += bool(placement.evictions)
        is_checked = placement.evictions or settings.properties
        if (self.validates or is_checked) and (violations := validate(cluster, placement)):
            if self.validates:
                raise InvalidPlacement.of(self.name, violations)
            return result
        findings = accepting(eviction_findings(cluster, placement), settings.accepts)
        if settings.properties:
            session.instance.fetch_state(default_timeout(cluster))
            decision = Decision(cluster, placement, context())
            findings += tuple(check_decision(settings.properties, decision))
            if session.decisions is not None:
                session.decisions.append(decision)
        session.add(findings)
        return replace(result, findings=findings) if findings else result

    def _decide(
        self, cluster: Cluster, settings: GuardSettings, session: PolicySession, context: Callable[[], Context]
    ) -> ScheduleResult:
        seconds = settings.timeout or default_timeout(cluster)
        hint = "" if self.is_registered else "; the option timeout=SECONDS allows more"
        try:
            return session.instance.decide(
                cluster, context, settings.options, seconds=seconds, hint=hint, keep_alive=settings.keep_alive
            )
        except BadOutput as error:
            raise PolicyError(f"the policy {self.name} {error}") from None
        except TimeoutError:
            hint += "; flush standard output after each line" * settings.keep_alive
            raise PolicyTimeout(f"the policy {self.name} did not answer in {seconds:g} s{hint}") from None


def default_timeout(cluster: Cluster) -> int:
    """Return the seconds that one call may take."""
    pods = len(cluster.running) + sum(app.members for app in cluster.applications)
    return _BASE_SECONDS + min((len(cluster.nodes) + pods) // _OBJECTS_PER_SECOND, 3600)


def parse_timeout(value: object) -> float:
    """Convert the option ``timeout``. Raises InputError."""
    with suppress(ValueError):
        if 0 < (seconds := float(str(value))) < math.inf:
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
