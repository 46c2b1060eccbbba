"""What the drawn workloads have shown."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from gangproof.analysis.editing.text import as_yaml
from gangproof.review.instructions import Instructions


class DrawsOutcome(enum.Enum):
    """PASSED is the result of a test, and no proof."""

    VIOLATED = "violated"
    PASSED = "passed"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True, kw_only=True)
class BreakingGang:
    """A gang of the workload. place is its queue or its namespace, and pod the size of each pod, in words."""

    name: str
    place: str
    pods: int
    pod: str
    priority_class: str
    is_service: bool
    submit_with: str = ""
    """The options of kubectl that submit it as its user, if the configuration tells users apart."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Waits:
    """The mean wait of ordinary work before and after a setting, in seconds, if each job runs for job_seconds.

    is_own_work tells the work of the input from the service, small jobs and gangs that each queue gets otherwise.
    """

    workloads: int
    job_seconds: int
    before: int
    after: int
    is_own_work: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class TriedSetting:
    """Changes of the configuration, and what new draws show after them."""

    changes: tuple[str, ...]
    prices: tuple[str, ...] = ()
    cautions: tuple[str, ...] = ()
    tried: int = 0
    undecided: int = 0
    """How many of the workloads that were tried may still have the flaw, or another one."""
    is_sure: bool = False
    """Whether the new draws have tested every pool, and have decided the workloads that showed the flaw."""
    remaining: str = ""
    """What a drawn workload still shows, if anything."""
    stopped: tuple[str, ...] = ()
    """The ordinary work that starts without the setting, but not with it. Such a setting is never advised."""
    waits: Waits | None = None
    instructions: Instructions


@dataclass(frozen=True, slots=True, kw_only=True)
class SettingSearch:
    """The setting that removes a flaw, if one was found, and those that do not."""

    found: TriedSetting | None = None
    refuted: tuple[TriedSetting, ...] = ()
    timed_out: bool = False
    gave_up: bool = False
    """Whether candidates were left when the search had made as many trials as it may."""
    untried: tuple[str, ...] = ()
    """A sentence for each usual remedy that the input lacks something for."""
    workaround: str = ""
    """What users do about this flaw if no setting removes it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Breaking:
    """The smallest workload that was found with the worst flaw."""

    flaw: str
    """The question that it violates, or ``eviction_loop``."""
    rank: int
    """0 for the worst kind of flaw."""
    summary: str
    timeout_seconds: int | None = None
    """If a timeout ends the deadlock or the wait: how long that timeout is."""
    timeout_name: str = ""
    gangs: tuple[BreakingGang, ...]
    manifests: tuple[dict[str, Any], ...] = field(repr=False)
    settings: SettingSearch

    @property
    def yaml(self) -> str:
        """The manifests as one file."""
        return "---\n".join(map(as_yaml, self.manifests))


@dataclass(frozen=True, slots=True, kw_only=True)
class Undecided:
    """How many workloads were undecided for one kind of reason, and an example of that reason."""

    workloads: int
    reason: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Draws:
    """The test of a configuration with drawn workloads."""

    outcome: DrawsOutcome
    seed: int = 0
    tried: int = 0
    kind: str = ""
    """The workloads that were tried, in words."""
    undecided: tuple[Undecided, ...] = ()
    unreached: Mapping[str, str] = field(default_factory=dict)
    """The queues, namespaces and nodes that had no gang in any workload, each with why."""
    refused_requests: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The queues that admit no pod which requests ``cpu`` or ``memory``, with those resources."""
    why_unknown: str = ""
    breaking: Breaking | None = None
    admitting_setting: TriedSetting | None = None
    """Without another flaw: the setting that lets the queues of ``refused_requests`` admit those pods."""

    @property
    def setting(self) -> TriedSetting | None:
        """The setting that the answer advises, if any."""
        return self.breaking.settings.found if self.breaking else self.admitting_setting
