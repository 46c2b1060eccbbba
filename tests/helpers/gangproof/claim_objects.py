"""Builders of storage and of DRA devices. A real API server accepts these objects."""

from tests.helpers.gangproof.review_objects import obj

STORAGE, DRA = "storage.k8s.io/v1", "resource.k8s.io/v1"
ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
DISK = "disk.example.com"
ONCE, MANY = "ReadWriteOnce", "ReadWriteMany"


def machine(name, zone="a", cpu=4, **labels):
    amounts = {"cpu": str(cpu), "pods": "99"}
    return obj(
        "v1",
        "Node",
        name,
        {"labels": {HOST: name, ZONE: zone, **labels}},
        status={"allocatable": amounts, "capacity": amounts},
    )


def csi_node(name, limit=None, driver=DISK, keys=(ZONE,)):
    entry = {"name": driver, "nodeID": name, "topologyKeys": list(keys)}
    return obj(
        STORAGE, "CSINode", name, spec={"drivers": [entry | ({"allocatable": {"count": limit}} if limit else {})]}
    )


def storage_class(name="disk", mode="WaitForFirstConsumer", zones="", provisioner=DISK, is_default=False):
    allowed = (
        {"allowedTopologies": [{"matchLabelExpressions": [{"key": ZONE, "values": list(zones)}]}]} if zones else {}
    )
    notes = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}} if is_default else {}
    return obj(STORAGE, "StorageClass", name, notes, provisioner=provisioner, volumeBindingMode=mode, **allowed)


def volume(name, zones="", mode=ONCE, size=10, of_class="disk", source=None, **more):
    terms = [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": list(zones)}]}]
    spec = {"accessModes": [mode], "capacity": {"storage": f"{size}Gi"}, "storageClassName": of_class}
    spec |= source or {"csi": {"driver": DISK, "volumeHandle": name}}
    spec |= {"nodeAffinity": {"required": {"nodeSelectorTerms": terms}}} if zones else {}
    return obj("v1", "PersistentVolume", name, spec=spec | more)


def claim_spec(mode=ONCE, size=10, of_class="disk", **more):
    named = {} if of_class is None else {"storageClassName": of_class}
    return {"accessModes": [mode], "resources": {"requests": {"storage": f"{size}Gi"}}, **named, **more}


def claim(name="data", mode=ONCE, **more):
    return obj("v1", "PersistentVolumeClaim", name, spec=claim_spec(mode, **more))


def bound(name="data", zones="", mode=ONCE, **more):
    own = claim(name, mode, volumeName=f"pv-{name}") | {"status": {"phase": "Bound"}}
    return [stored(own), stored(volume(f"pv-{name}", zones, mode, **more))]


def stored(each):
    return each | {"metadata": each["metadata"] | {"uid": f"{each['kind']}-{each['metadata']['name']}"}}


def mounting(*names):
    return {"volumes": [{"name": each, "persistentVolumeClaim": {"claimName": each}} for each in names]}


def ephemeral(**more):
    return {"volumes": [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": claim_spec(**more)}}}]}


def device_class(name="gpu.example.com", expression=None, **more):
    selectors = [{"cel": {"expression": expression or f"device.driver == '{name}'"}}]
    return obj(DRA, "DeviceClass", name, spec={"selectors": selectors, **more})


def device_slice(node, count, driver="gpu.example.com"):
    pool, devices = {"name": node, "generation": 1, "resourceSliceCount": 1}, [{"name": f"d{i}"} for i in range(count)]
    return obj(DRA, "ResourceSlice", node, spec={"driver": driver, "nodeName": node, "pool": pool, "devices": devices})


def device_request(count=None, name="gpu.example.com", **more):
    exactly = {"deviceClassName": name, **({"count": count} if count else {}), **more}
    return {"devices": {"requests": [{"name": "gpu", "exactly": exactly}]}}


def claim_template(count=None, **more):
    return obj(DRA, "ResourceClaimTemplate", "cards", spec={"spec": device_request(count, **more)})


def allocated_claim(name, node, count):
    results = [{"request": "gpu", "driver": "gpu.example.com", "pool": node, "device": f"d{i}"} for i in range(count)]
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}]
    allocation = {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": terms}}
    return stored(obj(DRA, "ResourceClaim", name, spec=device_request(count), status={"allocation": allocation}))


FROM_TEMPLATE = {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": "cards"}]}
