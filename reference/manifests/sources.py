"""Reads the input files into a ``Collection``. A named file must be readable; a folder may hold other things too."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from reference.cluster import Caveat, Effect
from reference.errors import sample
from reference.manifests.admission_policies import POLICY_KINDS
from reference.manifests.collect import Collection
from reference.manifests.helm.charts import CHARTS, chart_named
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION, known_kinds
from reference.parsing.archives import Member
from reference.parsing.document import ManifestError
from reference.parsing.files import EmptyFileError, decode, has_input_suffix, read_bytes
from reference.parsing.gitops import Folders, Unrendered, is_template
from reference.parsing.progress import Progress
from reference.parsing.reading import format_of_bytes, read_documents

_KIND: Final = re.compile(rb"""\bkind["']?\s*:\s*["']?(\w+?)(?:List)?\b""")
_WORK: Final = re.compile(rb"^kind: *(Pod|PodGroup|Workload|\w*Job(Set)?|RayCluster)\s*$", re.MULTILINE)
_ELEMENT_KIND: Final = re.compile(rb"^  kind: (\w+)", re.MULTILINE)
_INPUT_KEY: Final = re.compile(
    rb"""^(items:\s*-|partitions:|tiers:|apiVersion: *config\.kueue)"""
    rb"""|"(partition|gangproof|nodeID|applicationID|queuename)"\s*:"""
    rb"""|"(partitions|tiers)"\s*:\s*\[|"items"\s*:\s*\[\s*\{\s*"(apiVersion|kind|metadata)\x22""",
    re.MULTILINE,
)
_MANIFEST_START: Final = re.compile(rb"""\A\s*[\[{]|^(- )?["']?(apiVersion|kind|metadata)["']?\s*:""", re.MULTILINE)
_FOREIGN: Final = re.compile(rb"^(AWSTemplateFormatVersion|Resources|site_name|services|stages|jobs):", re.MULTILINE)
"""The files of CloudFormation, MkDocs, Compose and CI systems, which often have custom tags."""
_NOT_OBJECTS: Final = {
    re.compile(rb"\s*(NAME(SPACE)?  +[A-Z]|Name:  +\S+\r?\n(Namespace|Roles|Labels):  )"): (
        "this is a table or a description from kubectl; use `kubectl get -o yaml`"
    ),
    re.compile(rb"\s*(Error from server|error: |Unable to connect to the server|The connection to the server)"): (
        "the file has an error message from kubectl instead of objects"
    ),
}
_FAILED_LIST: Final = re.compile(rb"\s*(Error from server \((?!NotFound)|Unable to connect|The connection to)")
"""Unlike the errors about a kind that the cluster lacks, these hide objects that may exist."""


def read_files(files: Sequence[tuple[Path, bool]], collection: Collection, progress: Progress) -> list[str]:
    """Read the result of ``find_files``, and return the files that were not skipped. Raise ManifestError."""
    reader = _Reader(collection, Folders(path for path, is_named in files if not is_named), progress)
    try:
        for unread in {id(path.unread): path.unread for path, _ in files if isinstance(path, Member)}.values():
            if unread:
                text = f"skipping an archive inside an archive: extract {sample(list(unread))} to read it"
                collection.diagnostics.general_caveat(Caveat("skipped files", text, effects=Effect.ASSUMES))
        return [str(path) for path, is_named in files if reader.read(path, is_named)]
    finally:
        reader.report_skipped()
        collection.finish()


class _Reader:
    def __init__(self, collection: Collection, folders: Folders, progress: Progress) -> None:
        self._collection, self._diagnostics = collection, collection.diagnostics
        self._folders, self._progress = folders, progress
        self._kinds = {SCHEDULER_CONFIGURATION, "List", *POLICY_KINDS, *(kind for _, kind in known_kinds())}
        self._skipped: dict[Unrendered, list[str]] = {}
        self._relevant: set[Unrendered] = set()

    def read(self, path: Path, is_named: bool) -> bool:
        self._progress.stage(f"Reading {path}")
        try:
            return self._read(path, read_bytes(path), is_named)
        except EmptyFileError:
            if is_named:
                raise
            text = f"skipping the empty file {path.name}"  # a failed `kubectl get > FILE` leaves one
            self._diagnostics.add_general(text, str(path))
            if not (path.content if isinstance(path, Member) else path.stat().st_size):
                self._diagnostics.caveats[Caveat("skipped files", text, effects=Effect.ASSUMES)] = None
            return False

    def report_skipped(self) -> None:
        for why, files in self._skipped.items():
            self._diagnostics.add_general(why.message(len(files)), files[0])
            if why in self._relevant:
                self._diagnostics.caveats[Caveat("skipped files", why.message(len(files)), effects=Effect.ASSUMES)] = (
                    None
                )

    def _read(self, path: Path, data: bytes, is_named: bool) -> bool:
        file = str(path)
        if not is_named and (why := self._folders.classify(path, data)):
            if not (why is Unrendered.HELM_CHART and _is_of_a_scheduler(path, data)):
                return self._skip(file, data, why)
        for pattern, message in _NOT_OBJECTS.items():
            if pattern.match(data):
                if is_named:
                    raise ManifestError(message, "", file, 1)
                text = f"skipping {path.name}: {message}"
                if _FAILED_LIST.match(data):
                    self._diagnostics.lost_objects(text, file)
                else:
                    self._diagnostics.general_caveat(Caveat("skipped files", text, effects=Effect.ASSUMES), file)
                return False
        if not is_named and not has_input_suffix(path.name) and not self._may_matter(data):
            self._diagnostics.add_general(f"skipping {path.name}, which has no objects that are read", file)
            return False
        if format_of_bytes(path, data) == "csv":
            is_ours = is_named or b"cpu_milli" in data[:4096].lower()  # other tables may be in no known encoding
            return self._read_table(file, decode(data, file) if is_ours else "", is_named)
        try:
            roots = read_documents(path, data, self._progress)
        except ManifestError as error:
            if is_template(data, error):
                if not is_named and _WORK.search(data):
                    self._diagnostics.lost_objects(f"skipping the template {path.name}: render it first", file)
                    return False
                if not is_named:
                    return self._skip(file, data, Unrendered.TEMPLATE)
                message = "this is a template: render it first, for example with `helm template`"
                raise ManifestError(message, "", file, error.line, error.column) from None
            # Skipping a truncated list of pods would give a wrong answer.
            if is_named or isinstance(error, EmptyFileError) or self._bears_on_scheduling(data):
                raise
            return self._skip_unreadable(
                path, str(error), may_matter=self._names_a_kind(data) or not _FOREIGN.search(data)
            )
        self._progress.stage(f"Indexing {path}")
        for root in roots:
            self._collection.add_document(root, is_named)
        return True

    def _skip_unreadable(self, path: Path, why: str, may_matter: bool = True) -> bool:
        self._diagnostics.add_general(f"skipping a file that does not parse: {why}")
        if may_matter:
            self._diagnostics.caveats[
                Caveat("skipped files", f"skipping {path.name}, which does not parse", effects=Effect.ASSUMES)
            ] = None
        return False

    def _read_table(self, file: str, text: str, is_named: bool) -> bool:
        from reference.manifests.openb import NODE_COLUMNS, POD_COLUMNS, recognise

        table = recognise(file, text, is_named)
        if table is not None:
            self._collection.tables.append(table)
        elif is_named:
            columns = f"{', '.join(NODE_COLUMNS)}; or {', '.join(POD_COLUMNS)}"
            problem = f"the table is not an openb node list or pod list, which have the columns {columns}"
            raise ManifestError(f"{problem}. Give any other table of nodes with --nodes", "", file, 1)
        else:
            self._diagnostics.add_general("skipping a table that is not an openb node list or pod list", file)
        return table is not None

    def _skip(self, file: str, data: bytes, why: Unrendered) -> bool:
        self._skipped.setdefault(why, []).append(file)
        self._collection.helm.add_unrendered(file, data, why.command)
        if why.changes_objects(data) or (why is not Unrendered.HELM_CHART and self._may_matter(data)):
            self._relevant.add(why)
        return False

    def _bears_on_scheduling(self, data: bytes) -> bool:
        if data.startswith(b"- apiVersion:") and b"\n---" not in data:  # an array, as in a support bundle
            return any(kind.decode() in self._kinds for kind in _ELEMENT_KIND.findall(data))
        return bool(_INPUT_KEY.search(data) or (_MANIFEST_START.search(data) and self._names_a_kind(data)))

    def _may_matter(self, data: bytes) -> bool:
        return bool(_INPUT_KEY.search(data)) or self._names_a_kind(data)

    def _names_a_kind(self, data: bytes) -> bool:
        return any(kind.decode() in self._kinds for kind in _KIND.findall(data))


def _is_of_a_scheduler(path: Path, data: bytes) -> bool:
    """Return whether a file of a chart has values that configure a scheduler, or that a release may refer to."""
    is_in_its_chart = path.name.startswith("values") and chart_named(path.parent.name) is not None
    return is_in_its_chart or any(chart.in_text.search(data) for chart in CHARTS)
