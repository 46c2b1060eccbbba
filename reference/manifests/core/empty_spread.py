"""Decides what a spread rule with ``labelSelector: {}`` counts: no pods, or all those of its namespace.

That depends on the release of Kubernetes whose plugins place the pods. Volcano and YuniKorn have their own copy of
those, which is older than 1.38 in every release that was compared.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.neighbours import has_empty_spread_selector
from reference.manifests.core.pods import Pod
from reference.manifests.core.release_table import (
    KUBERNETES_COUNTS_EMPTY_SPREAD_SELECTOR,
    KUBERNETES_SKIPS_EMPTY_SPREAD_SELECTOR,
)
from reference.manifests.core.releases import running_tag, version_of

_WITH_OWN_PLUGINS: Final = ("coscheduling", "kai", "volcano", "yunikorn")


def counts_empty_spread(index: Index, system: str) -> bool:
    """Return whether such a rule is known to count all pods under this system."""
    release = () if system in _WITH_OWN_PLUGINS else version_of(running_tag(index, "kubernetes"))
    is_too_old = KUBERNETES_SKIPS_EMPTY_SPREAD_SELECTOR.is_ahead_of(release)
    return is_too_old or release in KUBERNETES_COUNTS_EMPTY_SPREAD_SELECTOR


def empty_spread_doubts(index: Index, system: str, members: Mapping[str, Sequence[Pod]]) -> Iterator[Caveat]:
    """Yield a doubt for each gang with such a rule, if the input does not show the release of kube-scheduler."""
    if system in _WITH_OWN_PLUGINS or version_of(running_tag(index, "kubernetes")):
        return
    text = (
        "a spread rule with an empty labelSelector is taken to count no pods, but from Kubernetes "
        f"{KUBERNETES_COUNTS_EMPTY_SPREAD_SELECTOR.first} it counts all, and the input does not show the release"
    )
    for gang, pods in members.items():
        spreading = (pod for pod in pods if pod.is_waiting and pod.spec.peek("topologySpreadConstraints"))
        if any(has_empty_spread_selector(pod.spec, pod.labels.raw) for pod in spreading):
            yield Caveat("spec.topologySpreadConstraints", text, gang, is_about_input=True)
