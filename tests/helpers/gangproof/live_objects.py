"""A small Volcano cluster that a real API server accepts. Every value that must not leave it contains CANARY."""

from typing import Any

VOLCANO = "scheduling.volcano.sh/v1beta1"
CONFIGURATION = (
    'actions: "enqueue, allocate"\ntiers:\n- plugins: [{name: gang}, {name: predicates}, {name: proportion}]\n'
)


def make(version: str, kind: str, name: str, namespace: str | None = None, **parts: Any) -> dict[str, Any]:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {}), **parts.pop("metadata", {})}
    metadata["creationTimestamp"] = f"2026-01-0{2 if kind == 'Job' else 1}T00:00:00Z"
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **parts}


def template(group: str, **spec: Any) -> dict[str, Any]:
    container = {
        "name": "main",
        "image": "CANARY",
        "command": ["CANARY"],
        "args": ["--token=CANARY"],
        "env": [{"name": "PASSWORD", "value": "CANARY"}],
        "livenessProbe": {"exec": {"command": ["CANARY"]}},
        "resources": {"requests": {"cpu": "2"}},
    }
    annotations = {
        "scheduling.k8s.io/group-name": group,
        "example.test/token": "CANARY",
        "kubectl.kubernetes.io/last-applied-configuration": '{"env": "CANARY"}',
    }
    spec |= {
        "schedulerName": "volcano",
        "restartPolicy": "Never",
        "nodeSelector": {"env": "prod"},
        "containers": [container],
        "volumes": [
            {"name": "d", "gcePersistentDisk": {"pdName": "CANARY"}},
            {"name": "v", "csi": {"driver": "example.test", "volumeAttributes": {"key": "CANARY"}}},
        ],
    }
    return {"metadata": {"labels": {"env": "prod"}, "annotations": annotations}, "spec": spec}


def live_objects() -> list[dict[str, Any]]:
    """The gang `half` has one of two pods bound and fits. The gang `big` exceeds its queue."""
    amounts = {"cpu": "8", "memory": "8Gi", "pods": "110"}
    status = {"allocatable": amounts, "capacity": amounts, "conditions": [{"type": "Ready", "status": "True"}]}
    job = {"schedulerName": "volcano", "queue": "team", "plugins": {"env": [], "ssh": ["--ssh-private-key=CANARY"]}}
    job["tasks"] = [{"name": "worker", "replicas": 4, "template": template("big")}]
    scheduler = {"nodeName": "n1", "containers": [{"name": "main", "image": "scheduler"}]}
    configuration = {"volcano-scheduler.conf": CONFIGURATION, "token": "CANARY"}
    return [
        make("v1", "Namespace", "ml"),
        make("v1", "Namespace", "volcano-system"),
        make("v1", "Node", "n1", metadata={"labels": {"env": "prod"}}, status=status),
        make("v1", "Secret", "password", "ml", stringData={"password": "CANARY"}),
        make("v1", "ConfigMap", "app", "ml", data={"password": "CANARY"}),
        make("v1", "ConfigMap", "volcano-scheduler-configmap", "volcano-system", data=configuration),
        make("v1", "Pod", "volcano-scheduler-0", "volcano-system", spec=scheduler),
        make(VOLCANO, "Queue", "team", spec={"weight": 1, "capability": {"cpu": "6"}}),
        make(VOLCANO, "PodGroup", "half", "ml", spec={"minMember": 2, "queue": "team"}, status={"phase": "Inqueue"}),
        make("v1", "Pod", "half-0", "ml", **template("half", nodeName="n1")),
        make("v1", "Pod", "half-1", "ml", **template("half")),
        make("batch.volcano.sh/v1alpha1", "Job", "big", "ml", spec=job),
    ]
