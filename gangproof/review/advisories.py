"""Confirmed upstream bugs that the user's configuration is exposed to. They change no verdict and no exit status."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING

from gangproof.analysis.profiles.registry import releases_of
from gangproof.review.subject import Subject
from gangproof.systems.kueue.backing import unbacked_quotas
from reference.cluster import Application, Cluster
from reference.cluster.settings.kueue import KueueSettings, PreemptionPolicy
from reference.cluster.settings.volcano import VolcanoSettings
from reference.errors import sample
from reference.manifests import System
from reference.manifests.core.releases import version_of

if TYPE_CHECKING:
    from reference.schedulers.ray.request import SchedulingRequest


@dataclass(frozen=True, slots=True)
class Advisory:
    """``exposed`` names the groups, queues or gangs. ``source`` is a write-up of the bug, or its fix."""

    name: str
    text: str
    exposed: tuple[str, ...]
    source: str

    def __str__(self) -> str:
        return f"{sample(list(self.exposed))}: {self.text} ({self.source})"


def advisories(subject: Subject) -> tuple[Advisory, ...]:
    """Return the advisories that apply."""
    question, found = subject.question, list[Advisory]()
    if not isinstance(question, Cluster):
        found += _ray(question) if subject.autoscales else ()
    elif subject.system is System.KUEUE and question.settings.kueue:
        text = "the quota exceeds the nodes, so Kueue can admit Workloads whose pods do not all fit"
        found += _kueue(question.settings.kueue)
        found.append(
            Advisory(
                "kueue-quota-above-nodes",
                text,
                tuple(unbacked_quotas(question)),
                "reference/schedulers/kueue/README.md",
            )
        )
    elif subject.system is System.VOLCANO and question.settings.volcano:
        found += _volcano(question, question.settings.volcano)
    if isinstance(question, Cluster):
        found += _of_release(question)
    return tuple(each for each in found if each.exposed)


def _of_release(cluster: Cluster) -> Iterator[Advisory]:
    if (releases := releases_of(cluster.system)) is not None:
        for each in releases.differences_of(version := version_of(cluster.release)):
            text = each.sentence(releases.title, version)
            yield Advisory(f"{cluster.system}-release", text, tuple(each.exposed(cluster)), each.source)


def _ray(request: SchedulingRequest) -> Iterator[Advisory]:
    groups = (
        name
        for name, group in request.node_types.items()
        if 0 < group.min_workers < group.max_workers and (group.idle_timeout_s, request.idle_timeout_s) != (None, None)
    )
    text = "Ray 2.60 can terminate idle workers below the group's minimum if a drain outlasts one autoscaler loop"
    if (version := version_of(request.release)) and version[:2] != (2, 60):
        text += f"; Ray {request.release} was not tried"
    yield Advisory("ray-minimum-drains", text, tuple(groups), "specs/ray/findings/minimum-drains.md")


def _kueue(settings: KueueSettings) -> Iterator[Advisory]:
    reclaiming = (q.name for q in settings.queues if q.cohort and q.reclaim_within_cohort is not PreemptionPolicy.NEVER)
    exposed = tuple(reclaiming) if settings.fair_sharing else ()
    text = "with fair sharing, Workloads in a cohort can preempt each other forever (kueue#14543, kueue#13662)"
    yield Advisory("kueue-preemption-loop", text, exposed, "specs/kueue/findings/targets_are_illegal_in_the_end.md")


def _has_unequal_pods(gang: Application, roles: dict[str, str]) -> bool:
    shapes = {(roles.get(g.name), g.min_resource, g.constraints, g.neighbours) for g in gang.task_groups}
    return any(n > 1 for n in Counter(role for role, *_ in shapes if role).values())


def _volcano(cluster: Cluster, settings: VolcanoSettings) -> Iterator[Advisory]:
    waiting = {app.name: app for app in cluster.applications} if settings.predicate_error_cache else {}
    mixed = (
        each.name
        for each in settings.pod_groups
        if each.name in waiting and _has_unequal_pods(waiting[each.name], dict(each.roles))
    )
    text = "one role has unequal pods, so the predicate error cache can skip a node that fits"
    source = "specs/predicate_cache/findings/mixed_pods_under_one_role.md"
    yield Advisory("volcano-predicate-cache", text, tuple(mixed), source)
