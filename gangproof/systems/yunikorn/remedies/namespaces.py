"""Remedies in the annotations of a namespace, which limit its dynamic queue."""

import contextlib
import hashlib
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from gangproof.analysis.editing.edits import assign
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, create, kubectl
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import Risk, Setting, SettingChange, number
from reference.cluster import Application
from reference.manifests.core.objects import CORE
from reference.manifests.yunikorn.labels import DOMAIN, queue_label
from reference.parsing.document import Field, ManifestError
from reference.parsing.roots import embedded_yaml

_NAMESPACE_QUOTA: Final = DOMAIN + "namespace.quota"
_NAMESPACE_APPLICATIONS: Final = DOMAIN + "namespace.maxApps"
_PAUSE_IMAGE: Final = "registry.k8s.io/pause:3.7"
"""The image of YuniKorn's own placeholders."""


def namespace_limits(scope: Scope) -> Iterator[Setting]:
    """Yield a higher quota and a higher number of applications for each of the gangs' namespaces."""
    for name, gang in {gang.namespace: gang for gang in scope.gangs}.items():
        if (space := scope.index.find(CORE, "Namespace", name)) is None:
            continue
        settings: list[Setting] = []
        if (annotation := space.annotations().first(_NAMESPACE_QUOTA)) is not None:
            with contextlib.suppress(ManifestError):  # YuniKorn ignores a quota that it cannot read
                for stated in embedded_yaml(annotation):
                    settings += scope.all_raised(f"the annotation {_NAMESPACE_QUOTA} of namespace {name}", stated)
        if (count := space.annotations().raw.get(_NAMESPACE_APPLICATIONS, "")).isdecimal():
            what, most = f"the annotation {_NAMESPACE_APPLICATIONS} of namespace {name}", len(scope.statuses)
            write = partial(_annotation, space.metadata, _NAMESPACE_APPLICATIONS)
            settings += number(what, int(count), most, most, write) if most > int(count) else ()
        yield from (replace(each, at=partial(_with_reload, scope, gang, each)) for each in settings)


def _with_reload(scope: Scope, gang: Application, setting: Setting, step: int) -> SettingChange:
    """The annotations of a namespace reach its queue only with the next new application."""
    change, work = setting.at(step), scope.work(gang.name)
    if not work.is_live:
        return change
    name = f"gangproof-reload-{hashlib.sha256(change.text.encode()).hexdigest()[:8]}"
    asked = next(filter(None, map(queue_label, work.pods)), None)
    tiny = {"cpu": "1m", "memory": "8Mi"}
    container = {"name": "pause", "image": _PAUSE_IMAGE, "resources": {"requests": tiny, "limits": tiny}}
    labels = {"applicationId": name, **({"queue": asked.string()} if asked else {})}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": gang.namespace, "labels": labels},
        "spec": {"schedulerName": "yunikorn", "restartPolicy": "Never", "containers": [container]},
    }
    steps = (
        create(ApplyPhase.RELOAD, pod),
        ApplyStep(ApplyPhase.RELOAD, ("sleep", "5")),
        kubectl(ApplyPhase.RELOAD, "delete", f"pod/{name}", f"--namespace={gang.namespace}"),
    )
    return replace(change, text=f"{change.text}, and start any new application there to apply it", steps=steps)


def _annotation(metadata: Field, key: str, text: str, value: int) -> SettingChange:
    return SettingChange(text, Risk.LIMIT, (assign(metadata, ("annotations", key), str(value)),))
