"""Runs a policy on one cluster or through one history, and says what is wrong with its answers."""

# float: seconds only
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.runtime.hangs import REPEATS, Hangs
from reference.cluster import Cluster, Placement
from reference.cluster.features import Feature
from reference.external.calls import quietly
from reference.external.errors import InvalidPlacement, PolicyError, PolicyTimeout
from reference.external.files import HostedObject
from reference.external.guard import Guard
from reference.external.instance import PolicyInstance, Target
from reference.external.loading import parse_features
from reference.external.program import Program
from reference.external.properties import UserProperty
from reference.external.runs import fresh_targets, monitored
from reference.external.session import PolicySession
from reference.framework import Policy, PolicyRun
from reference.framework.findings import Check, Finding
from reference.framework.policy import PolicyName
from reference.simulation import Workload, make, simulate
from reference.simulation.schedulers import simulated_features
from reference.validate import Violation, validate

CRASH: Final = "crash or bad output"
TIMEOUT: Final = "timeout"
_REGISTERED_SECONDS: Final = 60
_COPY_SECONDS: Final = 0.05
"""If a fresh copy of a file needs longer on average until its first answer, it only confirms failures."""
_HISTORIES_PER_COPY: Final = 5
_SPOT_CHECKS: Final = 16


@dataclass(frozen=True, slots=True)
class Trial:
    """``kind`` is empty if nothing is violated. Otherwise it is the first rule or check, ``CRASH`` or ``TIMEOUT``."""

    cluster: Cluster
    placement: Placement | None
    kind: str = ""
    messages: tuple[str, ...] = ()
    trace: Workload | None = None
    """The jobs and events of a history, whose ``cluster`` is idle."""
    findings: tuple[Finding, ...] = ()
    session: PolicySession | None = field(default=None, compare=False, repr=False)
    run: PolicyRun | None = field(default=None, compare=False, repr=False, kw_only=True)
    origin: str | int | None = field(default=None, compare=False, repr=False, kw_only=True)
    """What tells one crash from another, as in `PolicyError`."""
    broken: Sequence[Violation | Finding] = field(default=(), compare=False, repr=False, kw_only=True)
    """The rules and checks that ``messages`` describe. It is empty after a crash or a timeout."""


class Subject:
    """The policy under test."""

    def __init__(
        self, policy: Policy, options: Mapping[str, object] | None, properties: Sequence[UserProperty] = ()
    ) -> None:
        guard = policy.schedule
        is_bundled = not isinstance(guard, Guard)
        if not isinstance(guard, Guard):
            guard = Guard(policy.name, guard, is_registered=True)
        timeout = _REGISTERED_SECONDS if guard.is_registered else None
        self._guard = guard = replace(guard, timeout=timeout, saves_input=False, properties=tuple(properties))
        self._options = options = options or {}
        settings = guard.settings(options)
        self._strict = PolicyName(policy.name)  # under such a name, even a bundled adapter is validated
        self._strict.policy = replace(policy, name=self._strict, schedule=guard)
        self._lenient = replace(policy, schedule=replace(guard, validates=False))
        self.name = policy.name
        self.features: frozenset[Feature] = policy.supported(options)
        if not guard.is_registered and Feature.PRIORITY not in {
            *policy.features,
            *parse_features(options.get("features", ())),
        }:
            self.features -= {Feature.PRIORITY}  # it receives priorities, but does not say that it follows them
        self.simulated_features = self.features & simulated_features(policy, options)
        # A program that starts for each cycle has no state, and it is slow, as are the models of real schedulers.
        restarts = isinstance(guard.target, Program) and not settings.keep_alive
        self.clusters_per_history = 50 if restarts else 20 if is_bundled else 5
        self._copy = (lambda: policy.schedule) if is_bundled else fresh_targets(guard)
        self.shares_target = not is_bundled
        """Whether trials use one copy: the given object, whose owner sees the calls, or the process of a file."""
        self._hosted = guard.target if isinstance(guard.target, HostedObject) else None
        self._probe = self._hosted and self._hosted.fresh(is_disposable=False)
        self._shared_runs = self._histories = 0
        self.hangs = Hangs()

    def _forks_quickly(self) -> bool:
        file = self._hosted and self._hosted.file
        return bool(file and file.copy_seconds <= 1 + file.copies * _COPY_SECONDS)

    def _target(self, is_fresh: bool) -> Target:
        return self._copy() if is_fresh or not self.shares_target else self._guard.target

    def run(self, cluster: Cluster, *, is_fresh: bool = False) -> Trial:
        """Run the policy on one cluster. ``is_fresh`` asks for a copy of it that no other trial has used."""
        trial = self._run(cluster, is_fresh)
        if is_fresh or trial.kind or not (self.shares_target and self._forks_quickly()):
            return trial
        # A fork costs more than most decisions. So a sample shows whether earlier trials change the file's answers.
        self._shared_runs += 1
        if self._shared_runs < _SPOT_CHECKS or self._shared_runs % _SPOT_CHECKS == 0:
            shared, trial = trial, self._run(cluster, is_fresh=True)
            self.shares_target = trial.placement == shared.placement
        return trial

    def _run(self, cluster: Cluster, is_fresh: bool) -> Trial:
        try:
            with quietly():
                session = PolicySession(self._guard.target, PolicyInstance(self._guard.name, self._target(is_fresh)))
                with session.active():
                    run = self._lenient.run(cluster, self._options)
        except PolicyError as error:
            return _failed(cluster, error)
        failed = [each for each in run.findings if each.is_violation]
        broken: Sequence[Violation | Finding] = [*validate(run.cluster, run.placement), *failed]
        return Trial(
            run.cluster,
            run.placement,
            *_described(broken),
            findings=run.findings,
            session=session,
            run=run,
            broken=broken,
        )

    def replay(self, cluster: Cluster, trace: Workload, *, is_fresh: bool = False) -> Trial:
        """Simulate a history, as ``simulate`` does."""
        session, self._histories = None, self._histories + 1
        is_fresh |= self._histories % _HISTORIES_PER_COPY == 1 and self._forks_quickly()
        try:
            with quietly():
                target = self._target(is_fresh)
                probe = self._probe if target is self._guard.target else None
                adapter = make(self._strict, cluster, options=self._options)
                with monitored(
                    adapter, self._options, cluster, target=target, fresh=lambda: probe or self._copy()
                ) as run:
                    assert run.session
                    session, run.session.inputs = run.session, []
                    simulate(cluster, trace, run.scheduler)
        except PolicyError as error:
            return replace(_failed(cluster, error), trace=trace, session=session)
        broken = [each for each in run.findings if each.is_violation]
        return Trial(cluster, None, *_described(broken), trace, run.findings, session, broken=broken)

    def confirmed(self, trial: Trial) -> Trial:
        """Repeat a failure on a fresh copy of the policy, if other trials or the machine may have caused it."""
        if trial.kind == TIMEOUT:
            return self._confirmed_hang(trial)
        if not trial.kind or not self.shares_target:
            return trial
        again = self.repeat(trial)
        if again.kind == TIMEOUT:
            again = self._confirmed_hang(again)
        self.shares_target = bool(self._hosted) and not self._forks_quickly() and again.kind == trial.kind
        return again

    def _confirmed_hang(self, trial: Trial) -> Trial:
        self.hangs.add(trial.messages[0])
        if self.hangs.are_frequent:
            return trial
        for _ in range(REPEATS):
            again = self.repeat(trial)
            if again.kind:
                break
        return again

    def repeat(self, trial: Trial) -> Trial:
        """Run a fresh copy of the policy on the same input."""
        if trial.trace:
            return self.replay(trial.cluster, trial.trace, is_fresh=True)
        return self.run(trial.cluster, is_fresh=True)


def _described(broken: Sequence[Violation | Finding]) -> tuple[str, tuple[str, ...]]:
    if not broken:
        return "", ()
    first = broken[0]
    return f"property {first.where}" if first.rule is Check.PROPERTY else first.rule.value, tuple(map(str, broken))


def _failed(cluster: Cluster, error: Exception) -> Trial:
    if isinstance(error, InvalidPlacement) and error.violations:
        return Trial(cluster, None, *_described(error.violations), broken=error.violations)
    if isinstance(error, PolicyTimeout):
        return Trial(cluster, None, TIMEOUT, (str(error),))
    return Trial(cluster, None, CRASH, (str(error),), origin=error.origin if isinstance(error, PolicyError) else None)
