"""Finds the fields of a new pod for which Pod Security Admission may refuse it.

A namespace chooses a level with a label, and the API server's own configuration may set a default. The server accepts a
Job whose template breaks that level, even in a dry run, but then refuses its pods. A finding is only a doubt, because
the server may exempt a user or a RuntimeClass. So a rare field, such as a sysctl, counts whatever its value.
Source: "Pod Security Standards" in the Kubernetes manual.

A snapshot lacks the fields that decide this. It has the strictest level that a pod template meets instead.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from reference.cluster import Caveat
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import mapping_at, section, text_at
from reference.parsing.document import Field

_LEVEL: Final = "pod-security.kubernetes.io/enforce"
MET_LEVEL: Final = "gangproof.dev/pod-security-level"
"""The annotation of a template in a snapshot. Without it, the level is ``baseline``."""
CONFIGURATION_KINDS: Final = ("AdmissionConfiguration", "PodSecurityConfiguration")
_LEVELS: Final = ("privileged", "baseline", "restricted")
_APP_ARMOR: Final = "container.apparmor.security.beta.kubernetes.io/"
_HANDLERS: Final = (
    ("livenessProbe",), ("readinessProbe",), ("startupProbe",), ("lifecycle", "postStart"), ("lifecycle", "preStop"),
)  # fmt: skip
_BASELINE_CAPABILITIES: Final = frozenset({
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP",
    "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
})  # fmt: skip
_RESTRICTED_VOLUMES: Final = frozenset({
    "configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim", "projected", "secret",
})  # fmt: skip
_RARE_SETTINGS: Final = ("seLinuxOptions", "sysctls", "windowsOptions")


def pod_security_caveats(spec: Field, annotations: Mapping[str, str], namespace: str, index: Index) -> Iterator[Caveat]:
    """Yield a caveat if a pod that does not exist yet may break the level of its namespace."""
    level = enforced_level(namespace, index)
    if level not in ("baseline", "restricted"):
        return
    faults = list(_beyond_baseline(spec, annotations))
    if spec.document in index.snapshots:
        met = annotations.get(MET_LEVEL, "baseline")
        if met not in _LEVELS[_LEVELS.index(level) :]:
            faults.append("that the snapshot does not show to meet it")
    elif level == "restricted":
        faults += _beyond_restricted(spec)
    if faults:
        text = f"namespace {namespace} enforces the Pod Security level {level}, and may refuse pods {faults[0]}"
        yield Caveat("Pod Security", text)


def met_level(template: Field) -> str:
    """Return the strictest level that a pod template is sure to meet. Raises ManifestError for an invalid one."""
    spec = section(template, "spec")
    if any(_beyond_baseline(spec, mapping_at(template, "metadata", "annotations"))):
        return "privileged"
    return "baseline" if any(_beyond_restricted(spec)) else "restricted"


def defaults_in(configuration: Field) -> list[Field]:
    """Return the PodSecurityConfigurations in a file of the API server, which has one of ``CONFIGURATION_KINDS``."""
    if text_at(configuration, "kind") != "AdmissionConfiguration":
        return [configuration]
    plugins = (plugin for plugin in configuration.list_of("plugins") if text_at(plugin, "name") == "PodSecurity")
    return [section(plugin, "configuration") for plugin in plugins if plugin.get("configuration")]


def enforced_level(namespace: str, index: Index) -> str:
    """Return the level of a namespace. It is empty if the input shows none."""
    home = index.find(CORE, "Namespace", namespace)
    level = home.labels().raw.get(_LEVEL, "") if home else ""
    for configuration in index.pod_security_defaults:
        if namespace in (name.string() for name in section(configuration, "exemptions").list_of("namespaces")):
            return ""
        level = level or text_at(configuration, "defaults", "enforce")
    return level


def _containers(spec: Field) -> list[Field]:
    return [*spec.list_of("initContainers"), *spec.list_of("containers")]


def _capabilities(context: Field, change: str) -> list[str]:
    return [each.string() for each in section(context, "capabilities").list_of(change)]


def _beyond_baseline(spec: Field, annotations: Mapping[str, object]) -> Iterator[str]:
    for key, profile in annotations.items():
        if key.startswith(_APP_ARMOR) and profile and profile != "runtime/default":
            if not str(profile).startswith("localhost/"):
                yield "whose AppArmor annotation is neither runtime/default nor a local profile"
    for container in _containers(spec):
        for handler in _HANDLERS:
            if container.peek(*handler, "httpGet", "host") or container.peek(*handler, "tcpSocket", "host"):
                yield f"whose {handler[-1]} has a host"
    for key in ("hostNetwork", "hostPID", "hostIPC"):
        if spec.peek(key):
            yield f"with {key}"
    if any(volume.peek("hostPath") is not None for volume in spec.list_of("volumes")):
        yield "with a hostPath volume"
    if any(port.peek("hostPort") for container in _containers(spec) for port in container.list_of("ports")):
        yield "with a hostPort"
    for owner in (spec, *_containers(spec)):
        context = section(owner, "securityContext")
        if context.peek("privileged"):
            yield "with a privileged container"
        for capability in _capabilities(context, "add"):
            if capability not in _BASELINE_CAPABILITIES:
                yield f"with the capability {capability}"
        for key in ("seccompProfile", "appArmorProfile"):
            if text_at(context, key, "type") == "Unconfined":
                yield f"whose {key} is Unconfined"
        if text_at(context, "procMount") == "Unmasked":
            yield "whose procMount is Unmasked"
        for key in _RARE_SETTINGS:
            if context.peek(key):
                yield f"with {key}"


def _beyond_restricted(spec: Field) -> Iterator[str]:
    for volume in spec.list_of("volumes"):
        for key, value in volume.mapping().items():
            if key != "name" and key not in _RESTRICTED_VOLUMES and value is not None:
                yield f"with a volume of the type {key}"
    of_pod = section(spec, "securityContext")
    for container in _containers(spec):
        context = section(container, "securityContext")
        if context.peek("allowPrivilegeEscalation") is not False:
            yield "without allowPrivilegeEscalation: false"
        stated = [each.peek("runAsNonRoot") for each in (of_pod, context)]
        if True not in stated or False in stated:
            yield "without runAsNonRoot: true"
        if 0 in (of_pod.peek("runAsUser"), context.peek("runAsUser")):
            yield "with runAsUser: 0"
        if not any(text_at(each, "seccompProfile", "type") for each in (of_pod, context)):
            yield "without a seccompProfile"
        if text_at(context, "cgroupOptions", "mountMode") not in ("", "ReadOnly"):
            yield "with writable cgroups"
        if "ALL" not in _capabilities(context, "drop"):
            yield "that do not drop ALL capabilities"
        for capability in _capabilities(context, "add"):
            if capability != "NET_BIND_SERVICE":
                yield f"with the capability {capability}"
