"""Adds releases to the table of valid keys: ``python -m tests.helpers.reference.upstream_schemas FOLDER``.

FOLDER holds ``PROJECT/RELEASE/FILE``, and the table's ``sources`` list the releases that it has so far.
A file is Kubernetes' OpenAPI document (``*.json``), a CustomResourceDefinition (``*.yaml``), or the Go structs of a
scheduler's configuration (``*.go``), which has no other schema. All are read as text, and nothing is built or run.

Only the names of keys and their types are kept. Releases are merged, so a key is valid if any of them has it.
``reference.manifests.schemas.table`` describes the notation.
"""

import argparse
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import yaml

from reference.manifests.core.releases import version_of
from reference.manifests.known_kinds import known_kinds
from reference.manifests.schemas.table import FILE

Schema = dict[str, Any]
Members = dict[str, str]

_SCALARS: Final = {"string": "text", "integer": "integer", "number": "number", "boolean": "boolean"}
_SPECIAL: Final = {"resource.Quantity": "quantity", "intstr.IntOrString": "text|integer"}
_METADATA: Final = "meta.v1.ObjectMeta"
_EMBEDDED: Final = {
    "core.v1.PodSpec": {"containers", "dnsPolicy", "hostPID"},
    "core.v1.Container": {"name", "livenessProbe", "terminationMessagePath"},
    "core.v1.Volume": {"name", "emptyDir", "hostPath"},
    "core.v1.Affinity": {"nodeAffinity", "podAntiAffinity"},
    "core.v1.PodSecurityContext": {"fsGroup", "supplementalGroups"},
    "core.v1.SecurityContext": {"privileged", "procMount"},
    "batch.v1.JobSpec": {"parallelism", "manualSelector"},
}
"""A CustomResourceDefinition spells out the types of Kubernetes that it embeds. These keys identify each."""
_GO_SCALARS: Final = {
    "string": "text",
    "bool": "boolean",
    **dict.fromkeys(("int", "int32", "int64"), "integer"),
    **dict.fromkeys(("float32", "float64"), "number"),
}
_GO_EMBEDDED: Final = {
    "TypeMeta": {"apiVersion": "text", "kind": "text"},
    "DebuggingConfiguration": {"enableProfiling": "boolean", "enableContentionProfiling": "boolean"},
}
"""The structs of other modules whose fields a configuration has as its own."""
_GO_GROUPS: Final = {
    "kube-scheduler": "kubescheduler.config.k8s.io",
    "kueue": "config.kueue.x-k8s.io",
    "volcano": "volcano-scheduler.conf",
}
"""By the name of a project's folder. Volcano's configuration has no API group, so its file name stands for one."""
_GO_KINDS: Final = re.compile(r"KubeSchedulerConfiguration|SchedulerConfiguration|\w+Args")


class Table:
    """The kinds and structs of all files that were added."""

    def __init__(self) -> None:
        self.kinds: dict[tuple[str, str], dict[str, str]] = {}
        """By API group and kind, the struct of each version."""
        self.structs: dict[str, Members] = {}

    def add_member(self, struct: str, key: str, member_type: str) -> None:
        """Add a key. If releases disagree about its type, each of their types is an alternative."""
        members = self.structs.setdefault(struct, {})
        alternatives = {*member_type.split("|"), *members.get(key, member_type).split("|")}
        if "text" in alternatives:
            alternatives = {name for name in alternatives if not name.startswith("=")}
        members[key] = "any" if "any" in alternatives else "|".join(sorted(alternatives))

    def add_open_api(self, document: Schema) -> None:
        """Add Kubernetes' own kinds. Swagger has them under ``definitions``, and JSON Schema under ``$defs``."""
        definitions = document.get("definitions") or document["$defs"]
        for full_name, schema in definitions.items():
            name = _short_name(full_name)
            for key, member in schema.get("properties", {}).items():
                is_type_name = key in ("apiVersion", "kind")
                self.add_member(name, key, "text" if is_type_name else self._type(member, "", definitions))
            for kind in schema.get("x-kubernetes-group-version-kind", ()):
                if "metadata" in schema.get("properties", ()) and "items" not in schema["properties"]:
                    self.kinds.setdefault((kind["group"], kind["kind"]), {})[kind["version"]] = name

    def add_custom_resource(self, definition: Schema) -> None:
        """Add each version of a CustomResourceDefinition."""
        group, kind = definition["spec"]["group"], definition["spec"]["names"]["kind"]
        for version in definition["spec"]["versions"]:
            name = f"{group}.{version['name']}.{kind}"
            self._type(version["schema"]["openAPIV3Schema"], name, {})
            for key, member_type in {**_GO_EMBEDDED["TypeMeta"], "metadata": _METADATA}.items():
                self.structs.setdefault(name, {})[key] = member_type
            self.kinds.setdefault((group, kind), {})[version["name"]] = name

    def _type(self, schema: Schema, name: str, definitions: Schema) -> str:
        """Return the type of a value. A struct that is spelt out is added under ``name``."""
        if "$ref" in schema:
            return self._referred_type(schema["$ref"].rpartition("/")[2], definitions)
        if schema.get("x-kubernetes-int-or-string"):
            return "quantity" if "pattern" in schema else "text|integer"
        if schema.get("x-kubernetes-preserve-unknown-fields"):
            is_spark_pod = name.endswith((".driver.template", ".executor.template"))  # only its operator knows that
            return "core.v1.PodTemplateSpec" if is_spark_pod else "any"
        stated = schema.get("type")
        json_type = stated[0] if isinstance(stated, list) else stated  # a list also has "null"
        if json_type == "array":
            return "[]" + _without_alternatives(self._type(schema["items"], name, definitions))
        if isinstance(schema.get("additionalProperties"), dict):
            return "{}" + _without_alternatives(self._type(schema["additionalProperties"], name, definitions))
        if json_type == "object" and name.endswith(".metadata"):
            return _METADATA
        if "properties" in schema:
            return self._struct(schema["properties"], name)
        if json_type == "string" and "enum" in schema:
            return "|".join(f"={value}" for value in schema["enum"])
        return _SCALARS.get(str(json_type), "any")

    def _referred_type(self, full_name: str, definitions: Schema) -> str:
        name = _short_name(full_name)
        if "properties" in definitions[full_name]:
            return name
        return _SPECIAL.get(name.partition(".")[2]) or self._type(definitions[full_name], "", definitions)

    def _struct(self, properties: Schema, name: str) -> str:
        for embedded, keys in _EMBEDDED.items():
            if keys <= properties.keys():
                return embedded
        for key, member in properties.items():
            self.add_member(name, key, self._type(member, f"{name}.{key}", {}))
        return name

    def add_go(self, group: str, source: str) -> None:
        """Add the structs of one package, by their ``json`` or ``yaml`` tags."""
        version = re.findall(r"^package (\w+)", source, re.MULTILINE)[0]
        bodies = dict(re.findall(r"^type (\w+) struct \{\n(.*?)^\}", source, re.MULTILINE | re.DOTALL))
        known = {name: f"{group}.{version}.{name}" for name in bodies} | _GO_SCALARS
        known |= dict.fromkeys(re.findall(r"^type (\w+) string", source, re.MULTILINE), "text")
        for name in bodies:
            for key, member_type in _go_members(name, bodies, known):
                self.add_member(known[name], key, member_type)
            if _GO_KINDS.fullmatch(name) or "TypeMeta" in bodies[name]:
                self.kinds.setdefault((group, name), {})[version] = known[name]

    def add_earlier(self, earlier: dict[str, Any]) -> None:
        """Add the contents of a table.json. Equal structs share one name there, so they are matched by their place."""
        own_types = {name: dict(members) for name, members in self.structs.items()}
        done: set[tuple[str, str]] = set()

        def add(old_name: str, name: str) -> None:
            if (old_name, name) in done:
                return
            done.add((old_name, name))
            self.structs.setdefault(name, {})
            for key, old_type in earlier["structs"][old_name].items():
                old_structs = [inner for inner in _names_in(old_type) if inner in earlier["structs"]]
                new_structs = [inner for inner in _names_in(own_types.get(name, {}).get(key, "")) if inner in own_types]
                is_matched = len(old_structs) == len(new_structs) == 1
                new_names = {inner: new_structs[0] if is_matched else inner for inner in old_structs}
                self.add_member(name, key, _renamed(old_type, new_names))
                for inner in old_structs:
                    add(inner, new_names[inner])

        for full_kind, versions in earlier["kinds"].items():
            group, _, kind = full_kind.partition("/")
            for version, struct in versions.items():
                add(struct, self.kinds.setdefault((group, kind), {}).setdefault(version, struct))
        for group, kinds in earlier["other_kinds"].items():
            for kind in kinds:
                self.kinds.setdefault((group, kind), {})

    def own_paths(self, group: str, kind: str) -> set[str]:
        """Return the paths of a kind's keys in any version, without its status and the types that it embeds."""

        def below(struct: str, above: tuple[str, ...]) -> Iterator[str]:
            for key, member_type in self.structs[struct].items():
                yield key
                for inner in _names_in(member_type):
                    if inner.startswith(group) and inner in self.structs and inner not in above:
                        yield from (f"{key}.{path}" for path in below(inner, (*above, inner)))

        paths = {path for struct in self.kinds.get((group, kind), {}).values() for path in below(struct, ())}
        return {path for path in paths if path.partition(".")[0] != "status"}


def _short_name(full_name: str) -> str:
    """Turn ``io.k8s.api.core.v1.Pod`` into ``core.v1.Pod``."""
    return ".".join(full_name.split(".")[-3:])


def _without_alternatives(element_type: str) -> str:
    """The notation has no parentheses, so the elements of a list or a map have one type."""
    if element_type.startswith("="):
        return "text"
    return "any" if "|" in element_type else element_type


def _go_members(struct: str, bodies: dict[str, str], known: dict[str, str]) -> Iterator[tuple[str, str]]:
    tagged = re.findall(r'^\t(?:\w+ +)?(\S+) +`(?:json|yaml):"([^",]*)', bodies[struct], re.MULTILINE)
    for go_type, key in tagged:
        if key:
            yield key, _go_type(go_type, known)
        elif go_type in bodies:
            yield from _go_members(go_type, bodies, known)
        else:
            yield from _GO_EMBEDDED[go_type.rpartition(".")[2]].items()


def _go_type(go_type: str, known: dict[str, str]) -> str:
    go_type = go_type.lstrip("*")
    if go_type.startswith("[]") and go_type != "[]byte":
        return "[]" + _go_type(go_type.removeprefix("[]"), known)
    if go_type.startswith("map["):
        return "{}" + _go_type(go_type.partition("]")[2], known)
    if go_type.startswith("corev1.") and go_type.endswith(("Affinity", "Constraint")):
        return go_type.replace("corev1.", "core.v1.")
    return "meta.v1.LabelSelector" if go_type == "metav1.LabelSelector" else known.get(go_type, "any")


def read_folder(folder: Path) -> Table:
    """Return the table of all releases in a folder."""
    table = Table()
    for release in sorted(folder.glob("*/*/")):
        _add_release(table, release)
    return table


def _add_release(table: Table, release: Path) -> None:
    packages: dict[str, str] = {}
    for file in sorted(release.iterdir()):
        text = file.read_text(encoding="utf-8")
        if file.suffix == ".json":
            table.add_open_api(json.loads(text))
        elif file.suffix == ".yaml":
            for definition in filter(None, yaml.load_all(text, yaml.CSafeLoader)):
                table.add_custom_resource(definition)
        elif file.suffix == ".go":
            package = re.findall(r"^package (\w+)", text, re.MULTILINE)[0]
            packages[package] = packages.get(package, "") + text
    for source in packages.values():
        table.add_go(_GO_GROUPS[release.parent.name], source)


def added_keys(folder: Path) -> dict[str, dict[str, str]]:
    """Return by kind the branch that added each key, for the schedulers. A project's oldest release adds none."""
    added: dict[str, dict[str, str]] = {}
    for project in ("kueue", "volcano"):
        seen: dict[tuple[str, str], set[str]] = {}
        for release in sorted(folder.glob(f"{project}/*/"), key=lambda release: version_of(release.name)):
            table = Table()
            _add_release(table, release)
            major, minor, _ = version_of(release.name)
            for group, kind in filter(_is_read, table.kinds):
                paths = table.own_paths(group, kind)
                new = paths - seen.setdefault((group, kind), paths)
                seen[group, kind] |= paths
                for path in new:
                    if path.rpartition(".")[0] not in new:  # the outermost key is enough
                        added.setdefault(f"{group}/{kind}", {})[path] = f"{major}.{minor}"
    return added


def _is_read(kind: tuple[str, str]) -> bool:
    return kind in (*known_kinds(), ("apps", "DaemonSet")) or kind[0] in _GO_GROUPS.values()


def _names_in(member_type: str) -> list[str]:
    return [alternative.lstrip("[]{}") for alternative in member_type.split("|")]


def _reachable(structs: dict[str, Members], roots: list[str]) -> dict[str, Members]:
    found: dict[str, Members] = {}
    waiting = list(roots)
    while waiting:
        name = waiting.pop()
        if name in structs and name not in found:
            found[name] = structs[name]
            waiting += [inner for member_type in structs[name].values() for inner in _names_in(member_type)]
    return found


def _renamed(member_type: str, new_names: dict[str, str]) -> str:
    alternatives = zip(member_type.split("|"), _names_in(member_type), strict=True)
    return "|".join(sorted({whole.removesuffix(name) + new_names.get(name, name) for whole, name in alternatives}))


def _without_copies(structs: dict[str, Members], kept: set[str]) -> dict[str, Members]:
    """Replace equal structs by the one with the shortest name, from the leaves upwards. Those in ``kept`` stay."""
    while True:
        first_with: dict[str, str] = {}
        new_names: dict[str, str] = {}
        for name in sorted(structs.keys() - kept, key=lambda name: (len(name), name)):
            first = first_with.setdefault(json.dumps(structs[name], sort_keys=True), name)
            if first != name:
                new_names[name] = first
        if not new_names:
            return structs
        structs = {
            name: {key: _renamed(member_type, new_names) for key, member_type in members.items()}
            for name, members in structs.items()
            if name not in new_names
        }


def table_text(table: Table, sources: dict[str, list[str]], added: dict[str, dict[str, str]]) -> str:
    """Return the table as JSON with one line for each entry, so that a diff shows the keys that a release adds."""
    read = set(filter(_is_read, table.kinds))
    kinds = {f"{group}/{kind}": table.kinds[group, kind] for group, kind in read}
    other_kinds: dict[str, list[str]] = {group: [] for group, _ in read}
    for group, kind in sorted(table.kinds.keys() - read):
        if group in other_kinds:
            other_kinds[group].append(kind)
    roots = [struct for versions in kinds.values() for struct in versions.values()]
    structs = _without_copies(_reachable(table.structs, roots), kept={*roots, *_EMBEDDED, _METADATA})
    sections: dict[str, dict[str, Any]] = {
        "sources": sources,
        "kinds": kinds,
        "other_kinds": other_kinds,
        "structs": structs,
        "added_keys": added,
    }
    return "{\n" + ",\n".join(_section_text(name, entries) for name, entries in sections.items()) + "\n}\n"


def _section_text(name: str, entries: dict[str, Any]) -> str:
    lines = [f'"{key}":{json.dumps(entries[key], sort_keys=True, separators=(",", ":"))}' for key in sorted(entries)]
    return f'"{name}":{{\n' + ",\n".join(lines) + "\n}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    folder = parser.parse_args().folder
    table = read_folder(folder)
    earlier = json.loads(FILE.read_bytes())
    table.add_earlier(earlier)
    sources, added = earlier["sources"], added_keys(folder)
    for project in folder.glob("*/"):
        sources[project.name] = sorted({*sources.get(project.name, ()), *(path.name for path in project.glob("*/"))})
    for kind, keys in earlier["added_keys"].items():
        added[kind] = added.get(kind, {}) | keys
    FILE.write_text(table_text(table, sources, added), encoding="utf-8")
    print(f"Wrote {FILE}. Read its diff: a new key counts as harmless until fields.py says that it is not modelled.")


if __name__ == "__main__":
    main()
