"""Sorts the documents of an input by what they are.

Users pass whatever they have, so each document is recognised by its keys, and not by its file's name:

    a document with        is                                            and goes to
    kind                   a Kubernetes object, or a list of them        ``index``, through ``ObjectIntake``
    partitions, or tiers   a configuration of YuniKorn, or of Volcano    ``config_files``
    gangproof              a *native* cluster, in our own JSON           ``native``
    the keys of a chart    the Helm values of a scheduler                ``helm``

Responses of YuniKorn's REST API go to ``dump``. All these places but ``helm`` are fields of the base class `Contents`,
as is ``diagnostics``, which collects warnings. A document is a `Field`: a value with its place in a file.

A file that the user has named must be one of these forms. In a folder, other documents are skipped with a warning.
"""

from typing import Final

from reference.cluster import Caveat, Effect
from reference.manifests.autoscalers import karpenter
from reference.manifests.contents import Contents
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import at
from reference.manifests.document_forms import (
    are_objects,
    has_kind_but_is_no_object,
    is_helm_chatter,
    is_of_another_tool,
    is_scheduler_configuration,
    kindless_objects,
)
from reference.manifests.exports import export_of, exported_objects
from reference.manifests.helm.installations import Installations
from reference.manifests.list_metadata import read_list_metadata
from reference.manifests.native.read import MARK, read_native
from reference.manifests.object_intake import ObjectIntake
from reference.manifests.scheduler_names import rename_schedulers
from reference.manifests.workloads.app_wrapper import wrapped_groups
from reference.manifests.yunikorn.dump import read_dump_node
from reference.parsing.document import Field, ManifestError, VariableError

_ANYTHING: Final = "a Kubernetes object, YuniKorn's queues.yaml or a native cluster"
_CLUSTER_INFO: Final = (
    "`kubectl cluster-info dump` omits queues, PodGroups, Jobs and ConfigMaps, and without --all-namespaces most pods; "
    "`gangproof snapshot` collects them"
)


class Collection(Contents):
    """Call ``add_document`` for each document, and then ``finish``."""

    def __init__(self) -> None:
        super().__init__()
        self.helm = Installations(self)
        """Finds the configurations of schedulers in Helm values and releases."""
        self.intake = ObjectIntake(self, self.helm)
        self._events: Field | None = None
        """An EventList, which is a sign of `kubectl cluster-info dump`."""

    def continue_from(self, earlier: Contents) -> None:
        """Keep what the input has shown before it was edited, including what its Helm values have shown."""
        super().continue_from(earlier)
        if isinstance(earlier, Collection):
            self.helm.continue_from(earlier.helm)

    def add_document(self, root: Field, is_named: bool) -> None:
        """Add one document. ``is_named`` says that the user named its file, and not just a folder that has it.

        A folder may hold templates and the files of other tools, so an error in one of those only skips it.
        """
        try:
            self._add_document(root, is_named)
        except ManifestError as error:
            is_template = isinstance(error, VariableError)  # it has a value such as ${REPLICAS}
            if is_named or not (is_template or has_kind_but_is_no_object(root)):
                raise
            culprit = self.index.object_at(error)  # it may have been added before the error
            if culprit is not None:
                self.index.remove(culprit)
            self.diagnostics.skipped(root, "a document", error)

    def _add_document(self, root: Field, is_named: bool) -> None:
        """Recognise a document. Formats share keys, so the more specific tests come first."""
        if not root.path:  # not an item within another document
            self.documents.append(root)
        if is_named:
            self.named_files.add(root.document.file)

        # First, because YuniKorn's state dump has ``partitions``, as a queues.yaml does.
        is_cluster_state = self._add_if_cluster_state(root, is_named)
        if is_cluster_state:
            return
        # Before anything is skipped: Helm values can have any keys, and a release that is read later may refer to them.
        is_helm_values = self.helm.add_values(root)
        if is_helm_values:
            return

        content = root.value
        keys = content.keys() if isinstance(content, dict) else frozenset[str]()
        if not is_named and is_of_another_tool(content):  # the tests below would take it for ours
            self._note_not_a_manifest(root)
        elif "partitions" in keys and "kind" not in keys:
            self.config_files.queue_files.append(root)  # a queues.yaml
        elif is_scheduler_configuration(root):  # before the objects, because some have a kind too
            self.config_files.of_schedulers.append(root)
        elif "kind" in keys:
            self._add_objects(root, is_named)
        elif are_objects(content):
            for item in root.elements():  # the output of `jq .items`
                self.add_document(item, is_named)
        elif keys == {"items"} and are_objects(root.peek("items")):  # a list without its kind
            self.add_document(root.need("items", "objects"), is_named)
        elif not is_helm_chatter(root):  # the status that Helm prints between manifests
            self._report_unrecognised(root, is_named)

    def _add_if_cluster_state(self, root: Field, is_named: bool) -> bool:
        """Add a native cluster, a dump, an export or objects without their kind. Return False for anything else."""
        if isinstance(root.value, dict) and MARK in root.value and "kind" not in root.value:
            self._add_native(root)
            return True
        is_dump = self._add_if_dump(root)
        if is_dump:
            return True
        export = export_of(root)  # of kube-scheduler-simulator or of KAI's snapshot plugin
        if export is not None:
            for obj, kind, group in exported_objects(export):
                self.intake.add(obj, kind, group, is_named)
            return True
        objects = kindless_objects(root)
        for item in objects:
            self._add_kindless(item, is_named)
        return bool(objects)

    def _report_unrecognised(self, root: Field, is_named: bool) -> None:
        if is_named:
            raise root.error(f"{_ANYTHING}; `gangproof example greedy-loses` writes a small example")
        if isinstance(root.value, dict) and {"apiVersion", "metadata", "spec"} <= root.value.keys():
            self.diagnostics.lost_objects(f"skipping the object at {root.location}, which has no kind", "")
        else:
            self._note_not_a_manifest(root)

    def _note_not_a_manifest(self, root: Field) -> None:
        self.diagnostics.add(root, "skipping a document that is not a manifest", "not a manifest")

    def _add_native(self, root: Field) -> None:
        if self.native is not None:
            raise root.invalid(
                f"only one native cluster can be read, and {self.native[0].document.file} already has one"
            )
        cluster, fields = read_native(root)
        self.native = (root, cluster)
        for node in cluster.nodes:
            self.add_node(node, fields[node.name])

    def _add_objects(self, root: Field, is_named: bool) -> None:
        """Add a Kubernetes object, or the items of a list."""
        kind = root.need("kind", _ANYTHING).name("the kind of object")
        self.intake.add_all(root, kind, is_named)
        if kind.endswith("List"):
            read_list_metadata(self, root)
        if kind == "EventList":
            self._events = root

    def finish(self) -> None:
        """Take the steps that need all documents."""
        for release, kind in self.helm.resolve_wrappers():  # it returns the releases that install no scheduler
            self.intake.skipped_kinds.add(release, kind)
        self.intake.skipped_kinds.report()
        rename_schedulers(self.index)  # as the user has stated in a ConfigMap
        karpenter.note_pools(self.index)
        for group in wrapped_groups(self.index):  # the PodGroups within AppWrappers
            self.index.add(group)
        if self._events is not None and not self.index.of(CORE, "Namespace"):  # support bundles have both
            self.diagnostics.caveat(self._events, Caveat("cluster-info dump", _CLUSTER_INFO, effects=Effect.ASSUMES))
        self.helm.finish()

    def _add_kindless(self, field: Field, is_named: bool) -> None:
        """Add an object that lacks its kind, if its keys show it to be a Pod or a Node."""
        if at(field, "spec", "containers"):
            self.intake.add(field, "Pod", CORE, is_named)
        elif at(field, "status", "allocatable"):
            self.intake.add(field, "Node", CORE, is_named)
        elif at(field, "spec", "names") is None:  # otherwise a CustomResourceDefinition
            self.diagnostics.caveat(
                field,
                Caveat("kind", "skipping objects that have no kind and are not Pods or Nodes", effects=Effect.ASSUMES),
            )

    def _add_if_dump(self, root: Field) -> bool:
        """Add a response of YuniKorn's REST API. Return False if it is not one."""
        number = self.intake.next_number()
        nodes_before = len(self.dump.nodes)
        if not self.dump.take(root, number):
            return False
        for node in self.dump.nodes[nodes_before:]:
            self.add_node(read_dump_node(node), node)
        return True
