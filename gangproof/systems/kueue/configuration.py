"""Remedies that change Kueue's Configuration. Kueue reads it only when it starts."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, Final

from gangproof.analysis.editing.edits import END, Edit, assign
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, restart, retries
from gangproof.analysis.editing.text import as_yaml
from gangproof.systems.remedies.namespaces import selected_by
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, one_of
from reference.cluster import ReasonCode
from reference.manifests.core.objects import Object, is_stored
from reference.manifests.core.templates import section, text_at
from reference.manifests.kueue import GROUP
from reference.manifests.kueue.configuration import documents
from reference.manifests.kueue.management import QUEUE_NAME

_TIMEOUT: Final = "10m"
_FIRST_TIMEOUT: Final = "8760h"
"""A timeout counts from the admission, and Kueue writes PodsReady only while waitForPodsReady is on."""
_FEATURE_GATES: Final = {"sparkoperator.k8s.io/sparkapplication": "SparkApplicationIntegration"}


def _reconfigured(scope: Scope, text: str, risk: Risk, edits: Sequence[Edit]) -> Setting:
    if (holder := scope.source.object_of(edits[0])) is None:
        return one_of(SettingChange(f"{text} in Kueue's Configuration, and restart Kueue", risk, tuple(edits)))
    prefix = holder.name.removesuffix("-manager-config") if holder.name.endswith("-manager-config") else "kueue"
    steps = restart(f"{prefix}-controller-manager", holder.namespace)
    return one_of(
        SettingChange(f"{text} in ConfigMap {holder.full_name}, and restart Kueue", risk, tuple(edits), steps=steps)
    )


def _may_time_out_at_once(workload: Object) -> bool:
    is_admitted = workload.status.get("admission") is not None and not workload.has_condition("Finished")
    return is_admitted and workload.condition("PodsReady") is None


def with_retry(scope: Scope, cause: ReasonCode, setting: Setting) -> Setting:
    """Kueue looks at a job that it has skipped only when the job changes, or after a long back-off."""
    jobs = [job for gang, _ in scope.with_cause(cause) for job in scope.work(gang.name).owners if is_stored(job.field)]

    def at(step: int) -> SettingChange:
        change = setting.at(step)
        return replace(change, steps=(*change.steps, *retries(jobs, change.text)))

    return replace(setting, at=at)


def block_admission(scope: Scope) -> Iterator[Setting]:
    """Yield the admission of one Workload at a time."""
    wanted: dict[str, Any] = {"timeout": _TIMEOUT, "blockAdmission": True}
    text, timeout = "turn on waitForPodsReady with blockAdmission", f" and a timeout of {_TIMEOUT}"
    if any(map(_may_time_out_at_once, scope.index.of(GROUP, "Workload"))):
        wanted["timeout"] = _FIRST_TIMEOUT
        timeout = f" and a timeout of {_FIRST_TIMEOUT} (lower it once the running Workloads show PodsReady)"
    if (config := next(documents(scope.source.collection), None)) is None:
        stock = {"apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration", "waitForPodsReady": wanted}
        manifest: dict[str, Any] = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": "kueue-manager-config", "namespace": "kueue-system"},
            "data": {"controller_manager_config.yaml": as_yaml(stock)},
        }
        text += f"{timeout} in Kueue's Configuration, and restart Kueue"
        step = ApplyStep(ApplyPhase.RESTART, by_hand=text)
        yield one_of(SettingChange(text, Risk.SCHEDULER, (), (scope.source.addition(manifest),), (step,)))
        return
    if text_at(config, "apiVersion").endswith("/v1beta1"):
        wanted["enable"] = True
    old = section(config, "waitForPodsReady").mapping()
    new = {key: value for key, value in wanted.items() if old.get(key) is None or (value is True and not old[key])}
    if edits := [assign(config, ("waitForPodsReady", key), value) for key, value in new.items()]:
        yield _reconfigured(scope, text + (timeout if "timeout" in new else ""), Risk.SCHEDULER, edits)


def integrations(scope: Scope) -> Iterator[Setting]:
    """Yield the integration of each kind of job that names a queue, and that Kueue leaves suspended."""
    config = next(documents(scope.source.collection), None)
    listed = [each.string() for each in section(config, "integrations").list_of("frameworks")] if config else []
    jobs = (job for gang, _ in scope.with_cause(ReasonCode.SUSPENDED) for job in scope.work(gang.name).owners)
    for name in sorted({f"{job.group}/{job.kind.lower()}" for job in jobs if QUEUE_NAME in job.labels()}):
        if config and listed and name not in listed:
            text = f"add {name} to integrations.frameworks"
            edits = [assign(config, ("integrations", "frameworks", END), name)]
            if gate := _FEATURE_GATES.get(name):  # Kueue does not start without it
                text += f" and turn on the feature gate {gate}"
                edits.append(assign(config, ("featureGates", gate), True))
            yield _reconfigured(scope, text, Risk.CAUSE, edits)


def managed_namespaces(scope: Scope) -> Iterator[Setting]:
    """Yield the labels without which Kueue leaves the jobs of a namespace suspended."""
    if config := next(documents(scope.source.collection), None):
        names = {gang.namespace for gang, _ in scope.with_cause(ReasonCode.SUSPENDED)}
        for each in selected_by(scope, section(config, "managedJobsNamespaceSelector"), names):
            yield with_retry(scope, ReasonCode.SUSPENDED, each)
