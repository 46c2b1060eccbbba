"""Decides whether a verdict holds "by design": because of the configuration, and not of the gangs that were given.

That is a claim about any number of ordinary gangs, of any size and priority. A gang is ordinary if its minimum is all
of its pods, and each pod requests something. No scheduler protects the others: two jobs of four pods with a minimum of
two can each get two pods, and wait for ever.

For example, kube-scheduler binds a PodGroup all at once, so two given gangs of one priority cannot deadlock. That is
not by design. A later gang of a higher priority can evict a part of each, and a ResourceQuota can let each create only
some of its pods.
"""

from typing import Final

from gangproof.analysis.arrivals import may_run_in_part
from gangproof.analysis.facts import Facts
from gangproof.analysis.verification.results import Question, Result
from reference.cluster import Effect, GangStatus

_ASSUMED_DEFAULTS: Final = Effect.ASSUMES | Effect.HIDES_USAGE | Effect.STALE
"""These caveats are about amounts or missing objects. They do not change how the scheduler treats a gang."""


def holds_by_design(result: Result, facts: Facts) -> bool:
    """Return whether the verdict on the given gangs extends to all ordinary gangs."""
    if not result.rests_on_rule:
        return False
    if result.question is Question.QUOTA:
        return _has_no_future_quota(facts)
    if facts.proofs.rules is None or facts.proofs.rules.evicts():
        return False
    if result.question is Question.DEADLOCK and facts.cluster.quota_namespaces:
        return False
    if any(caveat.effects & ~_ASSUMED_DEFAULTS for caveat in facts.caveats):
        return False
    # The claim would be true beside other gangs too, but their owner would take it to cover them.
    return all(_is_ordinary(gang) for gang in facts.cluster.gangs().values())


def _has_no_future_quota(facts: Facts) -> bool:
    """YuniKorn creates queues on demand, with the limits of a child template or of a namespace's annotation."""
    return facts.cluster.system != "yunikorn"


def _is_ordinary(gang: GangStatus) -> bool:
    has_requests = not any(group.min_resource.is_zero() for group in gang.definition.task_groups)
    return has_requests and not may_run_in_part(gang)
