"""The text that ``--anonymize`` keeps. All other text is replaced, whatever it looks like.

A reader can tell a text from its replacement only by comparing it with a text of its own. So the list of public texts
is that of the string literals in the readers, which ``make generated`` writes to public_texts.json. This module adds
the texts that a reader composes, or of which it compares only a part, and some well-known keys.
"""

import functools
import re
from pathlib import Path
from typing import Final

import msgspec

from reference.manifests.schemas.table import table
from reference.manifests.volcano.unknown_keys import KNOWN_ARGUMENTS

LITERALS_FILE: Final = Path(__file__).with_name("public_texts.json")

_KEYS_WITHOUT_DOMAIN: Final = """
    app applicationId component controller-revision-hash controller-uid istio-injection job-name metadata.name
    placeholder pod-group.scheduling.sigs.k8s.io pod-template-hash priorityClassName project queue spark-app-selector
    spark-role DeletionCandidateOfClusterAutoscaler ToBeDeletedByClusterAutoscaler
"""
_KEYS_BY_DOMAIN: Final = {
    "app.kubernetes.io": "component instance managed-by part-of",
    "apps.kubernetes.io": "pod-index",
    "batch.kubernetes.io": "job-completion-index",
    "beta.kubernetes.io": "arch instance-type os",
    "cloud.google.com": "compute-class default-compute-class gke-accelerator gke-nodepool gke-spot gke-tpu-accelerator "
    "gke-tpu-topology",
    "eks.amazonaws.com": "capacityType instance-category instance-family",
    "failure-domain.beta.kubernetes.io": "region zone",
    "internal.yunikorn.apache.org": "placeholder",
    "karpenter.k8s.aws": "instance-category instance-family instance-size",
    "karpenter.sh": "capacity-type disrupted initialized registered unregistered",
    "kueue.x-k8s.io": "admission cluster-queue-name local-queue-name tas topology",
    "leaderworkerset.sigs.k8s.io": "group-key worker-index",
    "node-role.kubernetes.io": "control-plane master worker",
    "node.cloudprovider.kubernetes.io": "shutdown uninitialized",
    "node.kubernetes.io": "disk-pressure memory-pressure network-unavailable pid-pressure",
    "nvidia.com": "gpu.count gpu.memory gpu.present gpu.shared mig.strategy",
    "runai": "queue",
    "statefulset.kubernetes.io": "pod-name",
    "trainer.kubeflow.org": "trainjob-ancestor-step",
    "training.kubeflow.org": "job-role replica-index",
    "yunikorn.apache.org": "allow-preemption placeholder",
}
_OTHER_DOMAINS: Final = """
    amazon.com amazonaws.com apache.org aws.com azure.com cluster-autoscaler.kubernetes.io codeflare.dev gke.io
    google.com huawei.com k8s.aws k8s.io karpenter.k8s.azure sigs.k8s.io x-k8s.io
    apps autoscaling batch policy
"""
"""The domains that a reader looks for at the end of another, and the API groups that have no dot."""

KEY_PREFIXES: Final = (
    "cloud.google.com/default-compute-class",
    "cloud.google.com/gke-",
    "gangproof.dev/selector",
    "nvidia.com/mig-",
    "topology.volcano.sh/tier-",
    "volcano.sh/oversubscription-",
)
"""A reader recognizes a key by such a beginning."""
KEY_NAMES: Final = frozenset(
    {"agentpool", "gpu", "instance-type", "nodegroup", "nodepool", "pool", "queue-name", "zone"}
)
"""A reader recognizes a key by such a name after the slash, under any domain."""
CONSTANT_PARTS: Final = re.compile(
    # kinds of owners and of lists
    "(DaskCluster|DaskWorkerGroup|FlinkDeployment|Workflow|List$|Job$"
    # reasons and actions
    "|^AdmissionCheck|^RecreateGroup|^RestartJobSet|IgnoreMaxRestarts$"
    # feature gates of Kueue that do not affect admission
    "|Finalizers|Metric|^MultiKueue|^TASCach|^UnadmittedWorkloads|^Visibility)"
)
"""A reader recognizes a constant by such a part."""

_UNITS: Final = frozenset(
    """
    b e n u m k g t p ki mi gi ti pi ei kb mb gb tb pb kib mib gib tib pib c me
    ns us µs ms s min h d z v alpha beta
    """.split()  # noqa: SIM905 - a table of words
)
"""The letters in quantities, MIG profiles, durations, times and versions."""


def is_amount(text: str) -> bool:
    """Return whether the text is made of numbers, such as ``1.5Gi``, ``0-3,7``, ``1h30m``, ``v1beta1`` or a time."""
    letters = re.findall(r"[^\W\d_]+", text.lower())
    return not letters or (any(map(str.isdigit, text)) and _UNITS.issuperset(letters))


@functools.cache
def _literals() -> frozenset[str]:
    return msgspec.json.decode(LITERALS_FILE.read_bytes(), type=frozenset[str])


@functools.cache
def label_keys() -> frozenset[str]:
    """Return the public keys of labels and taints, and the public names of extended resources."""
    literal = (text for text in _literals() if re.fullmatch(r"[\w.-]+\.[a-z]+/[\w.-]*\w", text))
    composed = (f"{domain}/{name}" for domain, names in _KEYS_BY_DOMAIN.items() for name in names.split())
    return frozenset({*literal, *composed, *_KEYS_WITHOUT_DOMAIN.split()})


@functools.cache
def domains() -> frozenset[str]:
    """Return the public domains, which include the API groups of the kinds that we read."""
    paths = (text for text in (*label_keys(), *_literals()) if re.match(r"[a-z0-9][\w.-]*\.[a-z]+/", text))
    of_keys = (path.partition("/")[0] for path in (*paths, *KEY_PREFIXES))
    groups = (*(kind.rpartition("/")[0] for kind in table().kinds), *table().other_kinds)
    literal = (text for text in _literals() if re.fullmatch(r"[a-z0-9.-]+\.(ai|aws|com|dev|io|org|sh)", text))
    return frozenset({*of_keys, *groups, *literal, *_KEYS_BY_DOMAIN, *_OTHER_DOMAINS.split()})


@functools.cache
def constants() -> frozenset[str]:
    """Return the public constants of the APIs and configurations, in lower case."""
    kinds = {kind.rpartition("/")[2] for kind in table().kinds}.union(*table().other_kinds.values())
    plurals = (f"{kind}s" for kind in kinds)
    types = (own for struct in table().structs.values() for own in struct.values())
    enumerated = (value for own in types for value in re.findall(r"=([^|]+)", own))
    parts = (part for text in _literals() for part in text.split("/"))
    return frozenset(text.lower() for text in (*parts, *kinds, *plurals, *enumerated, *domains()))


@functools.cache
def fields() -> frozenset[str]:
    """Return the keys that upstream defines. YuniKorn's file has no schema, and two keys that are not kept."""
    return frozenset({"checksum", "limit"}).union(KNOWN_ARGUMENTS, *table().structs.values())
