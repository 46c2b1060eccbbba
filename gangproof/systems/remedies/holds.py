"""Remedies for jobs that are held back on purpose, so that no scheduler considers them.

For example, a Job has ``suspend: true``, and the remedy sets that to false. Another removes a pod's scheduling gate.

A remedy only proposes. It yields `Setting`s, here each with a single change, which the search for fixes tries and
verifies. Fixes are ranked by their `Risk`, and CAUSE, which only removes the cause, is the least.

A `Scope` is one problem: its gangs, each with the cause for which it waits. A `Work` has the Kubernetes objects of one
gang: the ``owners`` that the user has submitted, and the ``dependents`` that controllers have made from them.
"""

from collections.abc import Iterator

from gangproof.analysis.editing.edits import assign, remove
from gangproof.analysis.editing.work import Work, mappings
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, switch
from reference.cluster import ReasonCode
from reference.manifests.core.templates import text_at
from reference.manifests.kueue.management import QUEUE_NAME


def releases(scope: Scope) -> Iterator[Setting]:
    """Yield the workloads to resume and the scheduling gates to remove."""
    for gang, _ in scope.with_cause(ReasonCode.SUSPENDED):
        yield from _resumption(scope.work(gang.name))
    for gang, cause in scope.with_cause(ReasonCode.GATED):
        yield from _without_gate(scope.work(gang.name), cause.details.get("gate"))


def _resumption(work: Work) -> Iterator[Setting]:
    """Yield the change that clears every ``suspend`` in the workload, at any depth."""
    sections = (section for owner in work.owners for section in mappings(owner.spec))
    edits = [assign(section, "suspend", False) for section in sections if section.mapping().get("suspend") is True]
    if not edits:
        return
    # Kueue resumes a job of its queues when it admits it. Resuming such a job by hand skips the admission.
    if any(QUEUE_NAME in owner.labels() for owner in work.owners):
        yield switch(f"resume {work.title}, which bypasses its queue", Risk.WORKLOAD, *edits)
    else:
        yield switch(f"resume {work.title}", Risk.CAUSE, *edits)


def _without_gate(work: Work, gate: object) -> Iterator[Setting]:
    """Yield the change that removes a gate from the pods, or if none exists yet, from their templates."""
    of_pods = [dependent.spec for dependent in work.dependents if dependent.kind == "Pod"]
    edits = []
    for spec in of_pods or [template.spec for template in work.templates()]:
        gates = spec.list_of("schedulingGates")
        kept = [other.value for other in gates if text_at(other, "name") != gate]
        if len(kept) < len(gates):
            edits.append(assign(spec, "schedulingGates", kept) if kept else remove(spec, "schedulingGates"))
    if edits:
        text = f"remove the scheduling gate {gate} from the pods of {work.title}, which bypasses its controller"
        yield switch(text, Risk.WORKLOAD, *edits)
