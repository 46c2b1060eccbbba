"""Short ways into the analysis of a cluster."""

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from gangproof.analysis.diagnosis import prospects
from gangproof.analysis.editing.source import Source
from gangproof.analysis.outlook_results import Diagnosis
from gangproof.review.fixes.results import Fixes
from gangproof.review.fixes.search import fixes_of
from reference.cluster import Cluster
from reference.framework import PolicyRun
from reference.manifests import System


def find_fixes(
    *paths: str | Path,
    system: str | None = None,
    time_limit: float = 60.0,
    quick: bool = False,
    gangs: Sequence[str] = (),
    skip_waiting: bool = False,
) -> Fixes:
    """Read the files, and return `fixes_of` them."""
    source = Source.read([str(each) for each in paths], System(system) if system else None)
    return fixes_of(source, time_limit=time_limit, quick=quick, gangs=gangs, skip_waiting=skip_waiting)


def diagnose(
    cluster: Cluster,
    policy: str,
    run: PolicyRun | None = None,
    *,
    options: Mapping[str, object] | None = None,
    gangs: Collection[str] | None = None,
    time_limit: float = 10.0,
) -> tuple[Diagnosis, ...]:
    """Return the diagnoses of ``prospects``."""
    return prospects(cluster, policy, run, options=options, gangs=gangs, time_limit=time_limit).pending
