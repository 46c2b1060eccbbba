"""What every answer about a cluster says besides its result."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.profiles.registry import release_for_pods
from gangproof.analysis.profiles.releases import Release
from gangproof.output.answer import Answer
from gangproof.runtime.diagnostic import Diagnostic, with_code
from gangproof.runtime.display_names import DisplayNames
from reference.cluster import Cluster, Placement
from reference.errors import InputCode
from reference.framework.findings import Check, Finding
from reference.framework.registry import is_external

DESIGN_POLICY: Final = "yunikorn"
DESIGN: Final = "design of 2020/21"
"""What that policy follows. It models no release."""
_SCHEDULERS: Final = {
    "yunikorn-current": "YuniKorn",
    DESIGN_POLICY: f"YuniKorn's {DESIGN}",
    "volcano": "Volcano",
    "kueue": "Kueue",
    "kubernetes": "kube-scheduler",
    "ray": "Ray",
}


def policy_title(policy: str) -> str:
    """Return what a sentence calls a policy: the scheduler that it models, or else its own name."""
    return _SCHEDULERS.get(policy, policy)


def as_modelled_by(release: Release | None, policies: Collection[str]) -> Release | None:
    """Do not let YuniKorn's design pass for the release that ``yunikorn-current`` models."""
    if release is None or release.system != "YuniKorn" or DESIGN_POLICY not in policies:
        return release
    if "yunikorn-current" in policies:
        return replace(release, modelled=f"{release.modelled} by yunikorn-current")
    return replace(release, modelled=f"the {DESIGN}")


class AboutCluster(Answer):
    """An answer about ``snapshot``."""

    __slots__ = ()
    snapshot: Cluster

    @property
    def release(self) -> Release | None:
        """The running release of the cluster's scheduler, and what the policies of this answer model."""
        return as_modelled_by(release_for_pods(self.snapshot.system, self.snapshot.release), self.policy_names)

    @property
    def has_unapplied_manifests(self) -> bool:
        """Whether no API server has seen some manifest, so that one may still refuse it for a reason that we lack."""
        return self.snapshot.has_unapplied_manifests

    @property
    def likely_mistakes(self) -> list[Diagnostic]:
        """The warnings about the names of resources and the order of gangs, which may explain the answer."""
        return with_code(getattr(self, "warnings", ()), InputCode.LIKELY_MISTAKE)

    @property
    def policy_names(self) -> Sequence[str]:
        """The policies that gave this answer."""
        policy = getattr(self, "policy", None)
        return [policy] if isinstance(policy, str) else []

    @property
    def owners(self) -> dict[str, str]:
        """The Job or other object that the user created, for each gang that has one."""
        return self.snapshot.owners()

    @property
    def display_names(self) -> DisplayNames:
        """The owners that text shows in place of generated names."""
        return self.snapshot.display_names().quoting(self._texts_of_policies())

    def _texts_of_policies(self) -> Iterable[str]:
        """Return what the user's own policies and properties have said, if the answer shows that."""
        return ()


def texts_of_user(policy: str, placement: Placement, findings: Iterable[Finding]) -> list[str]:
    """Return the reasons that a user's own policy has given, and the messages of the user's properties."""
    reasons = placement.pending.values() if is_external(policy) else ()
    return [*reasons, *(finding.message for finding in findings if finding.rule is Check.PROPERTY)]
