"""Decides which volume a PersistentVolumeClaim has or will get, and which nodes reach that volume.

The rules are those of the PersistentVolume controller, and of kube-scheduler's VolumeBinding and VolumeZone plugins.
"""

import functools
import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster import Node, Operator, Requirement
from reference.cluster.neighbours import matches_all
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.claimed import NOWHERE, Terms, any_of, both, matching
from reference.manifests.core.constraints import on_node, read_node_selector
from reference.manifests.core.index import Index
from reference.manifests.core.mounts import CLAIM, Mount
from reference.manifests.core.neighbours import read_label_selector
from reference.manifests.core.objects import CORE, Object, is_stored
from reference.manifests.core.templates import at, mapping_at, section, text_at
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED

VOLUME: Final = (CORE, "PersistentVolume")
STORAGE_CLASS: Final = ("storage.k8s.io", "StorageClass")
CSI_DRIVER: Final = ("storage.k8s.io", "CSIDriver")
CSI_NODE: Final = ("storage.k8s.io", "CSINode")
STORAGE_CAPACITY: Final = ("storage.k8s.io", "CSIStorageCapacity")
ZONE_LABELS: Final = {
    f"{prefix}.kubernetes.io/{name}": f"topology.kubernetes.io/{name}"
    for prefix in ("topology", "failure-domain.beta")
    for name in ("zone", "region")
}
"""The labels that limit a volume's nodes, each with the label that is compared on a node that lacks it."""
SELECTED_NODE: Final = "volume.kubernetes.io/selected-node"
OLD_CLASS: Final = "volume.beta.kubernetes.io/storage-class"
IS_DEFAULT: Final = ("storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class")
MIGRATED: Final = {
    "awsElasticBlockStore": ("kubernetes.io/aws-ebs", "ebs.csi.aws.com"),
    "azureDisk": ("kubernetes.io/azure-disk", "disk.csi.azure.com"),
    "cinder": ("kubernetes.io/cinder", "cinder.csi.openstack.org"),
    "gcePersistentDisk": ("kubernetes.io/gce-pd", "pd.csi.storage.gke.io"),
}
"""The in-tree disks, each with its provisioner and the CSI driver that has replaced it."""
UNATTACHED: Final = ("azureFile", "cephfs", "glusterfs", "hostPath", "local", "nfs")
"""The sources of volumes that are only mounted, so that nothing enforces ReadWriteOnce."""
NO_SHARED_FILES: Final = ("ebs.csi.aws.com", "disk.csi.azure.com", "pd.csi.storage.gke.io", "rancher.io/local-path")
"""These provisioners create no file system for ReadWriteMany."""
_SHARED: Final = frozenset({"ReadWriteMany", "ReadOnlyMany"})
PROVISIONED_BY: Final = "pv.kubernetes.io/provisioned-by"
_NO_PROVISIONER: Final = ("", "kubernetes.io/no-provisioner")
_ADD: Final = "add the output of `kubectl get pvc,pv,storageclass,csidriver,csinode -A -o yaml`"


@dataclass(frozen=True, slots=True)
class Volume:
    """The volume of a claim. ``problem`` and ``doubt`` continue a sentence that starts with the claim's name."""

    terms: Terms = ()
    driver: str = ""
    is_single_node: bool = False
    """Whether pods on different nodes cannot use it at the same time."""
    is_late: bool = False
    """Whether it is chosen or created for the node of its first pod."""
    is_uncounted: bool = False
    """Whether it exists but is not bound yet, so that the scheduler does not know its driver."""
    problem: str = ""
    """Why no pod can use the claim."""
    doubt: str = ""
    """Why a pod may be unable to use it on a node that ``terms`` allow."""
    may_be_single_node: bool = False
    """Whether it is for one node, but the input does not show that anything enforces this."""
    suspected_problem: str = ""
    """The ``problem`` if the input has left out no class or volume. The scheduler's message can confirm it."""


def access_modes(obj: Field) -> set[str]:
    """Return the access modes of a claim or a volume."""
    return {each.string() for each in section(obj, "spec").list_of("accessModes")}


def claim_size(claim: Field) -> int:
    """Return the bytes that a claim asks for."""
    return _bytes(at(claim, "spec", "resources", "requests", "storage"))


class Storage:
    """The storage of a cluster. ``mounts`` are all that pods have, each with the number of its pods."""

    def __init__(self, index: Index, nodes: Sequence[Node], mounts: Iterable[tuple[Mount, int]]) -> None:
        self._index, self._nodes = index, nodes
        self._volumes: dict[int, Volume] = {}
        self._matches: dict[int, list[Object]] = {}
        claims = {
            (each.namespace, each.name, 0): (Mount(each.namespace, each.name, each.field), 1)
            for each in index.of(*CLAIM)
        }
        for number, (mount, count) in enumerate(mounts, 1):
            key = mount.namespace, mount.name, number if mount.is_per_pod else 0
            claims.setdefault(key, (mount, max(count - len(mount.kept), 0) if mount.is_per_pod else 1))
        self._claims = [(mount, mount.claim, count) for mount, count in claims.values() if mount.claim and count]
        self.new_claims = [each for each in self._claims if not is_stored(each[1])]
        """The claims that do not exist yet, each with the number of its copies."""

    def volume(self, mount: Mount) -> Volume:
        """Return the volume that a claim has or will get."""
        if mount.claim is None:
            doubt = f"is not in the input, and the model leaves it out: {_ADD}, or the claim's manifest"
            return Volume(doubt=doubt)
        if (key := id(mount.claim.value)) not in self._volumes:
            self._volumes[key] = self._resolve(mount, mount.claim)
        return self._volumes[key]

    def class_name(self, claim: Field) -> str:
        """Return a claim's class. One that names none gets the newest default class."""
        stated = at(claim, "metadata", "annotations", OLD_CLASS) or at(claim, "spec", "storageClassName")
        return stated.string() if stated else self._default_class

    @functools.cached_property
    def drivers(self) -> dict[str, dict[str, Field]]:
        """The entries of the CSINodes, by driver and node."""
        found: dict[str, dict[str, Field]] = {}
        for node in self._index.of(*CSI_NODE):
            for each in node.spec.list_of("drivers"):
                found.setdefault(text_at(each, "name"), {})[node.name] = each
        return found

    def may_be_csi_driver(self, name: str) -> bool:
        """Return whether a provisioner may need a plugin on the nodes. It may be one that is not installed yet."""
        if not name or "/" in name:
            return False
        volumes = self._index.of(*VOLUME)
        has_csi_volume = any(text_at(each.spec, "csi", "driver") == name for each in volumes)
        if (
            has_csi_volume
            or name in self.drivers
            or self._index.find(*CSI_DRIVER, name)
            or "csi" in re.split("[-.]", name)
        ):
            return True
        has_other_volume = any(each.annotations().raw.get(PROVISIONED_BY) == name for each in volumes)
        return "." in name and not has_other_volume  # CSI drivers have domain names

    def domains(self, volume: Volume, nodes: Iterable[Node]) -> int:
        """Return how many of the places where a new volume can be created these nodes are in."""
        entries = self.drivers.get(volume.driver, {})
        keys = {key.string() for each in entries.values() for key in each.list_of("topologyKeys")}
        if not entries and (volume.is_single_node or volume.may_be_single_node):
            keys = set(ZONE_LABELS)
        return len({tuple(map(node.labels.get, keys)) for node in nodes if not entries or node.name in entries})

    def _resolve(self, mount: Mount, claim: Field) -> Volume:
        phase, name = text_at(claim, "status", "phase"), text_at(claim, "spec", "volumeName")
        if at(claim, "metadata", "deletionTimestamp"):
            return Volume(problem="is being deleted")
        if phase == "Lost":
            return Volume(problem="has lost its volume")
        if name and phase == "Pending":
            return Volume(problem="is not bound")
        if not name:
            return (
                Volume(doubt=f"has no volume in the input: {_ADD}") if phase == "Bound" else self._unbound(mount, claim)
            )
        if (found := self._index.find(*VOLUME, name)) is None:
            doubt = f"has the volume {name}, which is not in the input, and the model leaves it out: {_ADD}"
            return Volume(doubt=doubt)
        if not phase and not is_stored(claim) and not self._may_bind(found, mount, claim):
            return Volume(doubt=f"names the volume {name}, which is taken or differs in class, size or modes")
        return self._existing(found, claim)

    def _existing(self, volume: Object, claim: Field) -> Volume:
        spec = volume.spec.mapping()
        driver = text_at(volume.spec, "csi", "driver") or next(
            (new for key, (_, new) in MIGRATED.items() if key in spec), ""
        )
        modes = access_modes(volume.field) or access_modes(claim)
        found = Volume(_node_terms(volume), driver)
        return self._with_modes(found, modes) if modes and not any(key in spec for key in UNATTACHED) else found

    def _with_modes(self, volume: Volume, modes: set[str]) -> Volume:
        """Only the attachment of a volume keeps it on one node. A CSI driver attaches unless it says otherwise."""
        if not modes.isdisjoint(_SHARED):
            return volume
        if found := self._index.find(*CSI_DRIVER, volume.driver):
            return replace(volume, is_single_node=found.spec.optional("attachRequired", Field.boolean, True))
        if volume.driver in ("", *NO_SHARED_FILES) or volume.driver in self.drivers:
            return replace(volume, is_single_node=True)
        return replace(volume, may_be_single_node=True)

    def _unbound(self, mount: Mount, claim: Field) -> Volume:
        name = self.class_name(claim)
        found, is_late = self._index.find(*STORAGE_CLASS, name), self._is_late(claim)
        is_pending, options = text_at(claim, "status", "phase") == "Pending", self._options(mount, claim)
        provisions = found is not None and text_at(found.field, "provisioner") not in _NO_PROVISIONER
        if is_pending and not is_late and (found or not name):
            return Volume(problem="is not bound")
        if is_late and options and not _has_modes(options[0], claim):  # the scheduler waits for it to be bound
            return Volume(doubt=f"has the reserved volume {options[0].name}, which lacks its access modes")
        if found and provisions and (not options or _selected_node(claim)):
            return self._provisioned(claim, found)
        if options:
            volume = self._one_of(options, claim)
            if found and provisions and is_late and volume.terms:  # other nodes get a new volume
                new = self._provisioned(claim, found)
                doubt = new.doubt or (volume.doubt if new.terms else "")
                return replace(new, terms=any_of([new.terms, volume.terms]), doubt=doubt)
            return volume
        return self._why_no_volume(claim, name, has_class=found is not None)

    def _why_no_volume(self, claim: Field, name: str, *, has_class: bool) -> Volume:
        """Explain a claim that gets no volume: a problem if the input proves that, and otherwise a doubt."""
        if name and not has_class:
            kind, objects = STORAGE_CLASS[1], self._index.of(*STORAGE_CLASS)
            problem = f"is not bound: StorageClass {name} does not exist"
            doubt = f"needs StorageClass {name}, which is not in the input, and the model leaves it out: {_ADD}"
        else:
            volumes = self._index.of(*VOLUME)
            kind, objects = VOLUME[1], volumes if name and all(map(_capacity, volumes)) else []
            why = f"StorageClass {name} creates none" if name else "it gets no StorageClass"
            problem = f"is not bound: no free PersistentVolume matches it, and {why}"
            doubt = f"matches no volume in the input and {why}, and the model leaves it out: {_ADD}"
        if any(is_stored(each.field) for each in objects) and self._index.lists_all(kind):
            return Volume(problem=problem)
        return Volume(doubt=doubt, suspected_problem=problem if objects else "")

    def _one_of(self, options: Sequence[Object], claim: Field) -> Volume:
        volumes = [self._existing(each, claim) for each in options]
        terms, is_late = any_of([each.terms for each in volumes]), self._is_late(claim)
        volume = replace(volumes[0], terms=terms, is_single_node=any(each.is_single_node for each in volumes))
        volume = replace(volume, is_uncounted=is_late, may_be_single_node=any(e.may_be_single_node for e in volumes))
        names, is_uniform = frozenset(each.name for each in options), len(set(volumes)) == 1
        rivals = sum(count for others, count in self._demand.items() if others & names)
        if rivals > len(names) or (rivals > 1 and not is_uniform):
            return replace(volume, doubt=f"is one of {rivals} that compete for {len(names)} free PersistentVolumes")
        if not (is_uniform or is_late):
            return replace(volume, doubt=f"may get any of {len(names)} PersistentVolumes that differ")
        return replace(volume, is_late=is_late)

    def _provisioned(self, claim: Field, storage_class: Object) -> Volume:
        stated, modes = text_at(storage_class.field, "provisioner"), access_modes(claim)
        driver, is_late = dict(MIGRATED.values()).get(stated, stated), self._is_late(claim)
        volume = Volume(on_node(node) if (node := _selected_node(claim)) else (), driver, is_late=is_late)
        volume = self._with_modes(volume, modes)
        allowed, spec = storage_class.field.list_of("allowedTopologies"), section(claim, "spec")
        if any(each.value == REMOVED for each in allowed):
            return replace(volume, doubt=f"needs the allowedTopologies of {storage_class.name}: take a new snapshot")
        volume = replace(volume, terms=both(volume.terms, tuple(map(_topology_term, allowed))))
        is_file = text_at(spec, "volumeMode") != "Block"
        if "ReadWriteMany" in modes and is_file and driver in NO_SHARED_FILES:
            return replace(volume, doubt=f"asks for ReadWriteMany, which {driver} is not known to provide")
        if key := next((key for key in ("selector", "dataSource", "dataSourceRef") if spec.mapping().get(key)), ""):
            return replace(volume, doubt=f"has a {key}, for which {driver} may create no volume")
        if is_late:
            return self._within_capacity(volume, claim, storage_class.name)
        if self.domains(volume, matching(volume.terms, self._nodes)) > 1:
            doubt = f"gets its volume in any zone, because StorageClass {storage_class.name} binds immediately"
            return replace(volume, doubt=f"{doubt}: use a class with WaitForFirstConsumer")
        return volume

    def _within_capacity(self, volume: Volume, claim: Field, name: str) -> Volume:
        """Limit a new volume to the nodes whose CSIStorageCapacity is large enough.

        The scheduler checks each claim alone, so several claims may still exceed the capacity together.
        """
        driver = self._index.find(*CSI_DRIVER, volume.driver)
        if not (driver and driver.spec.optional("storageCapacity", Field.boolean, False) and claim_size(claim)):
            return volume
        own = [e.field for e in self._index.of(*STORAGE_CAPACITY) if text_at(e.field, "storageClassName") == name]
        if not own:
            doubt = f"needs the CSIStorageCapacity objects of StorageClass {name}, which are not in the input"
            return replace(volume, doubt=doubt)
        enough = [e for e in own if _bytes(e.get("maximumVolumeSize") or e.get("capacity")) >= claim_size(claim)]
        volume = replace(volume, terms=both(volume.terms, any_of([_segment(each) for each in enough])))
        wanted = sum(claim_size(other) * count for _, other, count in self._waiting if self.class_name(other) == name)
        if any(_bytes(each.get("capacity") or each.get("maximumVolumeSize")) < wanted for each in enough):
            return replace(volume, doubt=f"and the other claims of StorageClass {name} may exceed its capacity")
        return volume

    def _is_late(self, claim: Field) -> bool:
        found = self._index.find(*STORAGE_CLASS, self.class_name(claim))
        return found is not None and text_at(found.field, "volumeBindingMode") == "WaitForFirstConsumer"

    def _options(self, mount: Mount, claim: Field) -> list[Object]:
        """Return the existing volumes that a claim may get: one reserved for it, or else the smallest in reach."""
        if (key := id(claim.value)) not in self._matches:
            fitting = [each for each in self._free if self._may_bind(each, mount, claim)]
            if not self._is_late(claim):  # the controller sees a reservation only among volumes with these modes
                fitting = [each for each in fitting if _has_modes(each, claim)]
            if (selector := at(claim, "spec", "selector")) is not None:
                rules = read_label_selector(selector)
                fitting = [e for e in fitting if e.spec.get("claimRef") or matches_all(rules, e.labels().raw)]
            fitting = [each for each in fitting if each.spec.get("claimRef")] or fitting
            if not (self._is_late(claim) and any(map(_node_terms, fitting))):
                least = min(map(_capacity, fitting), default=0)
                fitting = [each for each in fitting if _capacity(each) == least]
            self._matches[key] = fitting
        return self._matches[key]

    def _may_bind(self, volume: Object, mount: Mount, claim: Field) -> bool:
        if 0 < _capacity(volume) < claim_size(claim) or _mode(volume.field) != _mode(claim):
            return False
        if (owner := volume.spec.get("claimRef")) is not None:
            is_released = text_at(volume.status, "phase") in ("Released", "Failed")
            names = text_at(owner, "namespace") or "default", text_at(owner, "name")
            is_same = text_at(owner, "uid") in ("", text_at(claim, "metadata", "uid"))
            return names == (mount.namespace, mount.name) and is_same and not is_released
        own = text_at(volume.metadata, "annotations", OLD_CLASS) or text_at(volume.spec, "storageClassName")
        # The controller looks for a volume before it gives a default class to a claim that has none.
        wanted = "" if is_stored(claim) and not at(claim, "spec", "storageClassName") else self.class_name(claim)
        return own == wanted and _has_modes(volume, claim)

    @functools.cached_property
    def _waiting(self) -> list[tuple[Mount, Field, int]]:
        return [each for each in self._claims if not text_at(each[1], "spec", "volumeName")]

    @functools.cached_property
    def _free(self) -> list[Object]:
        taken = {text_at(claim, "spec", "volumeName") for _, claim, _ in self._claims}
        volumes = (each for each in self._index.of(*VOLUME) if each.name not in taken and _capacity(each))
        return [each for each in volumes if not each.metadata.get("deletionTimestamp")]

    @functools.cached_property
    def _demand(self) -> Counter[frozenset[str]]:
        """How many claims choose from each set of volumes."""
        demand = Counter[frozenset[str]]()
        for mount, claim, count in self._waiting:
            demand[frozenset(each.name for each in self._options(mount, claim))] += count
        return demand

    @functools.cached_property
    def _default_class(self) -> str:
        classes = self._index.of(*STORAGE_CLASS)
        defaults = [each for each in classes if "true" in map(each.annotations().raw.get, IS_DEFAULT)]
        # A manifest has no time, and will be the newest.
        ranked = ((is_stored(each.field), -(each.created or 0), each.name) for each in defaults)
        return min(ranked, default=(False, 0, ""))[2]


def _bytes(quantity: Field | None) -> int:
    return amount_of(quantity, "memory") if quantity else 0


def _capacity(volume: Object) -> int:
    return _bytes(at(volume.spec, "capacity", "storage"))


def _has_modes(volume: Object, claim: Field) -> bool:
    return access_modes(claim) <= (access_modes(volume.field) or access_modes(claim))


def _mode(obj: Field) -> str:
    return text_at(obj, "spec", "volumeMode") or "Filesystem"


def _selected_node(claim: Field) -> str:
    return text_at(claim, "metadata", "annotations", SELECTED_NODE)


def _topology_term(term: Field) -> tuple[Requirement, ...]:
    return tuple(
        Requirement(text_at(each, "key"), Operator.IN, tuple(value.string() for value in each.list_of("values")))
        for each in term.list_of("matchLabelExpressions")
    )


def _segment(capacity: Field) -> Terms:
    if (selector := capacity.get("nodeTopology")) is None:
        return NOWHERE
    return (rules,) if (rules := read_label_selector(selector)) else ()


def _node_terms(volume: Object) -> Terms:
    """Return its node affinity with its zone labels. Those do not apply to a node without any such label."""
    required = at(volume.spec, "nodeAffinity", "required")
    labels: Mapping[str, object] = mapping_at(volume.metadata, "labels")
    zonal: Terms = ()
    for key, newer in ZONE_LABELS.items():
        if all(zones := tuple(each.strip() for each in str(labels.get(key) or "").split("__"))):
            own, other = (Requirement(each, Operator.IN, zones) for each in (key, newer))
            fallback = ((Requirement(key, Operator.DOES_NOT_EXIST), other),) if key != newer else ()
            zonal = both(zonal, ((own,), *fallback))
    unlabelled = tuple(Requirement(key, Operator.DOES_NOT_EXIST) for key in ZONE_LABELS)
    return both(read_node_selector(required) if required else (), (unlabelled, *zonal) if zonal else ())
