"""Runs a policy on one cluster, and says what is wrong with its answer."""

# float: seconds only
from __future__ import annotations

import io
import random
from collections.abc import Mapping
from contextlib import redirect_stderr
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Cluster, Placement
from reference.cluster.features import Feature
from reference.external.errors import PolicyError, PolicyTimeout
from reference.external.guard import Guard
from reference.framework import Policy
from reference.validate import validate

CRASH: Final = "crash or bad output"
TIMEOUT: Final = "timeout"
_REGISTERED_SECONDS: Final = 60


@dataclass(frozen=True, slots=True)
class Trial:
    """``kind`` is empty for a valid placement. Otherwise it is the first violated rule, ``CRASH`` or ``TIMEOUT``."""

    cluster: Cluster
    placement: Placement | None
    kind: str = ""
    messages: tuple[str, ...] = ()


class Subject:
    """The policy under test."""

    def __init__(self, policy: Policy, options: Mapping[str, object] | None) -> None:
        guard = policy.schedule
        if not isinstance(guard, Guard):
            guard = Guard(policy.name, guard, is_registered=True)
        timeout = _REGISTERED_SECONDS if guard.is_registered else None
        self._policy = replace(policy, schedule=replace(guard, timeout=timeout, validates=False, saves_input=False))
        self._options = options
        self.name = policy.name
        self.features: frozenset[Feature] = policy.supported(options)

    def run(self, cluster: Cluster) -> Trial:
        """Run the policy, without its debugging output. One that uses ``random`` gets the same numbers each time."""
        state = random.getstate()
        random.seed(len(cluster.nodes) + sum(app.members for app in cluster.applications))
        try:
            with redirect_stderr(io.StringIO()):
                run = self._policy.run(cluster, self._options)
        except PolicyError as error:
            return Trial(cluster, None, TIMEOUT if isinstance(error, PolicyTimeout) else CRASH, (str(error),))
        finally:
            random.setstate(state)
        violations = validate(run.cluster, run.placement)
        return Trial(
            run.cluster, run.placement, violations[0].rule.value if violations else "", tuple(map(str, violations))
        )
