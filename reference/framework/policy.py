"""The interface between a scheduler and the commands that run it.

A policy is a function from a cluster to a placement, with a list of the features that it supports. No command calls
that function directly. `Policy.run` first removes the rules that the policy does not support, and reports each as a
caveat. For example, `fgd` knows no racks, so it gets the gang without its required topology, and the answer says
that the pods may be in different domains. So a policy can be short, and still no rule is ignored in silence.

A gang is a set of pods that must start together, and ``cluster.applications`` are those that wait. A gang *on hold*,
such as a suspended one, is not among them, because no scheduler considers it. A *caveat* says what was left out and
could change the answer. A *finding* is a check that the result of a user's policy has failed. A *composite* is a group
within a gang that needs only a stated number of its child groups.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Protocol

from reference.cluster import Application, Caveat, Cluster, Placement, Reason
from reference.cluster.distinct_nodes import has_only_distinct_nodes
from reference.cluster.features import Feature
from reference.cluster.fewer_features import reduce_with_caveats
from reference.framework.causes import causes_of, with_causes
from reference.framework.findings import Check, Finding, accepting, as_caveats, parse_accepted

if TYPE_CHECKING:
    from reference.framework.result import LogEntry, Obstacles, ScheduleResult


class Scheduler(Protocol):
    """Places ``cluster.applications`` beside the running pods. Raises InputError for a bad option."""

    def __call__(self, cluster: Cluster, **options: object) -> ScheduleResult: ...


@dataclass(frozen=True, slots=True)
class PolicyRun:
    """The outcome of one policy on a snapshot."""

    policy: str
    cluster: Cluster
    """The snapshot without the rules that the policy does not support. Validate ``placement`` against this."""
    placement: Placement
    """Its ``pending`` includes the gangs on hold, and every value is a ``Reason``."""
    caveats: tuple[Caveat, ...]
    log: tuple[LogEntry, ...] = ()
    state: object = field(default=None, compare=False, repr=False)
    """The scheduler's own record of the run, such as who has got quota. A model of the future continues from it."""
    findings: tuple[Finding, ...] = ()
    """The failed checks of a user's policy. ``caveats`` summarises them."""
    obstacles: Obstacles | None = field(default=None, kw_only=True, compare=False, repr=False)
    """What the scheduler ran into, such as gangs that it tried in vain, if it reports that."""


@dataclass(frozen=True, slots=True)
class Policy:
    """A scheduler, the cluster features that it supports, and how a simulation runs it."""

    name: str
    schedule: Scheduler
    features: frozenset[Feature] = frozenset()
    features_with: Callable[[Mapping[str, object]], frozenset[Feature]] | None = None
    """Replaces ``features`` if they depend on the options."""
    simulator: str = ""
    """For simulations, ``module:Class`` of a version that keeps its state while jobs come and go.

    It is called with the cluster and the options. Without one, a simulation calls ``schedule`` after each change.
    """
    simulator_flags: frozenset[str] = frozenset()
    """Which of a simulation's settings ``order``, ``strict`` and ``release_ms`` the simulator takes as keywords."""
    simulator_arguments: Mapping[str, object] = field(default_factory=dict)
    """Further keywords for the simulator, so that one class can serve several policies."""
    keeps_composites: Callable[[Cluster, Application], bool] | None = None
    """Whether ``schedule`` supports this gang as it is, although it does not support every composite group."""
    accepts: Collection[Check | str] = field(default=(), kw_only=True)
    """The violations that are part of its design, such as ``"below_minimum"``. They are counted, but fail nothing."""
    keeps_distinct_nodes: bool = field(default=False, kw_only=True)
    """Whether it gives the pods of a Slurm job distinct nodes, although it supports no other rule between pods."""

    @property
    def accepted(self) -> frozenset[Check]:
        """``accepts`` as checks. Raises InputError for an unknown name."""
        return parse_accepted(self.accepts)

    def supported(self, options: Mapping[str, object] | None = None) -> frozenset[Feature]:
        """Return the features that the policy supports with these options."""
        return self.features_with(options or {}) if self.features_with else self.features

    def supported_on(self, cluster: Cluster, options: Mapping[str, object] | None = None) -> frozenset[Feature]:
        """Like ``supported``, but for one cluster.

        The pods of a Slurm job must have distinct nodes, which is written as a pod anti-affinity. So a policy with
        ``keeps_distinct_nodes`` supports POD_AFFINITY on a cluster that has no other rule between pods.
        """
        if self.keeps_distinct_nodes and has_only_distinct_nodes(cluster):
            return self.supported(options) | {Feature.POD_AFFINITY}
        return self.supported(options)

    def run(self, cluster: Cluster, options: Mapping[str, object] | None = None) -> PolicyRun:
        """Schedule any cluster. Unsupported rules are dropped and reported as caveats."""
        reduced, dropped = self._without_unsupported_rules(cluster, options)
        result = self.schedule(reduced, **(options or {}))
        findings = result.findings
        about_findings: Iterable[Caveat] = ()
        if findings:
            findings = accepting(findings, self.accepted)  # those that it `accepts` stay, and are marked so
            about_findings = as_caveats(findings)
        all_caveats = (*cluster.caveats, *dropped, *result.caveats, *about_findings)
        placement = with_gangs_on_hold(cluster, result.placement)
        return PolicyRun(
            policy=self.name,
            cluster=reduced,
            placement=placement,
            caveats=tuple(dict.fromkeys(all_caveats)),  # without repeats
            log=result.log,
            state=result.state,
            findings=findings,
            obstacles=result.obstacles,
        )

    def _without_unsupported_rules(
        self, cluster: Cluster, options: Mapping[str, object] | None
    ) -> tuple[Cluster, tuple[Caveat, ...]]:
        """Return the cluster that ``schedule`` gets, and a caveat for each rule that it lacks."""
        reduced, dropped = reduce_with_caveats(cluster, self.supported_on(cluster, options), self.name)
        if not self.keeps_composites:
            return reduced, dropped
        # The policy supports some gangs with composites after all. Put those back as they were, without caveats.
        kept = {app.name: app for app in cluster.applications if app.composites and self.keeps_composites(cluster, app)}
        if not kept:
            return reduced, dropped
        applications = tuple(kept.get(app.name, app) for app in reduced.applications)
        return replace(reduced, applications=applications), tuple(
            caveat for caveat in dropped if caveat.gang not in kept
        )


class PolicyName(str):
    """The name of a user's policy, which carries the policy with it.

    Callers pass policies around by name, and a function has no name that could be looked up. So ``get_policy`` needs
    this object, not only its text.
    """

    policy: Policy

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (str(self),)  # a result can be pickled even if the policy is a lambda


type PolicyLike = str | Policy | Callable[..., object]
"""A registered name, ``FILE.py:NAME``, ``exec:COMMAND``, a function of a cluster, a class, or a ``Policy``."""


def with_gangs_on_hold(cluster: Cluster, placement: Placement) -> Placement:
    """Return ``placement`` with the gangs on hold listed as pending, and with each reason as a ``Reason``."""
    held = {name: Reason.of(why) for name, why in cluster.on_hold().items() if name not in placement.pending}
    own = causes_of(placement.pending)  # a policy may give its reasons as plain text
    return replace(placement, pending=with_causes(own, held))
