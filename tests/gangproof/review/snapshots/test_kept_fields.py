"""The keep-list holds every field that a reader uses, and no secret gets past it."""

import ast
import json
import re
import sys
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from gangproof.review.snapshots.collect import collected_kinds
from gangproof.review.snapshots.kept import KINDS, configuration, rule_of
from gangproof.review.snapshots.redact import redact, redacting
from gangproof.review.snapshots.rules import PRESENCE, FieldRule, Struct
from reference.manifests.fields import NOT_MODELLED
from reference.parsing import roots
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED
from tests.helpers.gangproof.sample_clusters import ROOT, read, samples
from tests.helpers.samples import example_count

HOW = "a snapshot drops these fields: add them in gangproof/review/snapshots/kept"
CONFIGURATIONS = {
    "partitions": configuration.YUNIKORN,
    "tiers": configuration.VOLCANO,
    "profiles": configuration.KUBE_SCHEDULER,
    "integrations": configuration.KUEUE,
}
NOT_IN_A_CLUSTER = {"items", "continue", "nodeID", "resource_version", "names"}
"""Keys by which the readers recognise other forms of input."""
NOT_IN_THE_API = re.compile(
    r"SparkApplication\.spec\.(kubernetes|memory|\w+\.(resource|pyspark)\..*)|Workload.status.running"
    r"|the configuration with tiers.apiVersion"
)
"""Shared helpers try these before the fields that exist."""


class Watched(dict[str, Any]):
    """A mapping that reports each lookup of a key that its rule drops, whether or not the key is present."""

    dropped: set[str]
    rule: FieldRule
    path: str

    def note(self, key: str, needs_value: bool) -> None:
        needs_value &= sys._getframe(2).f_globals["__name__"] != "reference.manifests.field_caveats"
        has_name = isinstance(self.rule, Struct) and self.rule.keeps_names
        if self.rule.member(key) is None and (needs_value or not has_name) and key not in NOT_IN_A_CLUSTER:
            self.dropped.add(f"{self.path}.{key}")

    def get(self, key: str, default: Any = None) -> Any:
        self.note(key, True)
        return super().get(key, default)

    def __contains__(self, key: Any) -> bool:
        self.note(key, False)
        return super().__contains__(key)


def watched(value: Any, rule: FieldRule | None, path: str, dropped: set[str]) -> Any:
    if isinstance(value, list):
        return [watched(each, rule, path, dropped) for each in value]
    if not isinstance(value, dict) or rule in (None, PRESENCE) or path.endswith("components.template"):
        return value
    result = Watched({key: watched(each, rule.member(key), f"{path}.{key}", dropped) for key, each in value.items()})
    result.dropped, result.rule, result.path = dropped, rule, path
    return result


@pytest.mark.extended
def test_no_reader_looks_up_a_field_that_a_snapshot_drops(monkeypatch: pytest.MonkeyPatch) -> None:
    dropped: set[str] = set()
    clusters, parse, string_map = samples(), roots.parse_yaml, Field.string_map

    def parse_and_watch(text: str) -> list[Any]:
        [(value, spot)] = parse(text)
        key = next((key for key in CONFIGURATIONS if key in value), "")
        return [(watched(value, CONFIGURATIONS.get(key), f"the configuration with {key}", dropped), spot)]

    def copy_and_watch(self: Field) -> dict[str, str]:
        copy, old = string_map(self), self.value
        return watched(copy, old.rule, old.path, dropped) if isinstance(old, Watched) else copy

    monkeypatch.setattr(roots, "parse_yaml", parse_and_watch)
    monkeypatch.setattr(Field, "string_map", copy_and_watch)
    for objects, system in clusters.values():
        rules = [None if each["kind"] == "ConfigMap" else rule_of(each) for each in objects]
        read([watched(obj, rule, obj["kind"], dropped) for obj, rule in zip(objects, rules, strict=True)], system)
    missing = sorted(path for path in dropped if not NOT_IN_THE_API.fullmatch(path))
    assert not missing, f"{HOW}: {missing}"


def keys_in_source() -> Iterator[tuple[str, str]]:
    """Yield the literal keys of the readers, which covers the branches that no sample takes."""
    # A snapshot has the ConfigMaps that Helm releases have rendered, and not the releases.
    other_inputs = ("native", "dump", "openb", "collect", "sources", "exports", "load", "skipped_kinds", "helm")
    other_inputs += ("document_forms", "object_intake")
    other_inputs += ("pod_security",)  # a snapshot has the level that a template meets, and not these fields
    for file in (ROOT / "reference/manifests").rglob("*.py"):
        if not any(part.startswith(other_inputs) for part in file.relative_to(ROOT).parts):
            for node in ast.walk(ast.parse(file.read_text())):
                match node:
                    case ast.Call(ast.Attribute(attr="get" | "need" | "optional" | "list_of" | "mappings_of"), args):
                        keys = args[:1]
                    case ast.Call(ast.Name("at" | "section" | "text_at" | "texts"), args):
                        keys = args[1:]
                    case _:
                        continue
                names = (each.value for each in keys if isinstance(each, ast.Constant))
                yield from ((file.name, name) for name in names if re.fullmatch(r"[a-zA-Z]+", str(name)))


@pytest.mark.extended
def test_every_key_in_the_source_of_a_reader_is_in_the_keep_list() -> None:
    source = "".join(file.read_text() for file in (ROOT / "gangproof/review/snapshots").rglob("*.py"))
    known = {*re.findall(r"\w+", source), "multiPoint"}  # all extension points are kept
    known.add("checksum")  # read only from an answer of YuniKorn's REST API, which is in no snapshot
    dropped = sorted({(file, key) for file, key in keys_in_source() if key not in known})
    assert not dropped, f"{HOW}: {dropped}"


def test_every_kind_and_every_field_with_a_caveat_has_a_rule() -> None:
    assert set(collected_kinds()) <= KINDS.keys(), HOW
    dropped = []
    for kind, fields in NOT_MODELLED.items():
        # A caveat needs the value of PATH=VALUE, and otherwise only the name of the last step.
        steps = [p.partition("=")[0].split(".") if "=" in p else p.split(".")[:-1] for p in fields]
        for path in steps:
            rule = KINDS[kind].member("spec")
            for step in path:
                rule = rule and rule.member(step)
            dropped += [] if rule else [(kind, path)]
    assert dropped == [], HOW


# Real places of credentials. Each is added to every mapping of a sample that is not keyed by the user.
def secret_fields(secret: str) -> dict[str, Any]:
    return {
        "password": secret,
        "env": [{"name": secret, "value": secret}],
        "tlsConfig": {"keyData": secret},
        "urlPrefix": f"https://user:{secret}@example.test",
    }


USER_KEYED = re.compile(
    r"(?i).*(labels|selector|requests|limits|ReplicaSpecs|minTaskMember|flavors|podFixed|hard|used|allocatable|capacity"
    r"|capability|deserved|resource|resources|min|max|defaultRequest|overhead|disruptedPods|volumeAttributes)"
)


def planted(value: Any, secret: str, key: str = "") -> Any:
    """Return a copy with the secret in every field that a real object can have and that is no input of a scheduler."""
    if isinstance(value, list):
        return [planted(each, secret, key) for each in value]
    if key.endswith((".conf", ".yaml")):
        text = value if key == "queues.yaml" else json.dumps(planted(yaml.safe_load(value), secret))
        return f"# {secret}\n{text}"
    if key.endswith("/task-groups"):
        return json.dumps([{**each, "annotations": {"token": secret}, "extra": secret} for each in json.loads(value)])
    if not isinstance(value, dict) or USER_KEYED.fullmatch(key):
        return value
    own = {name: planted(each, secret, name) for name, each in value.items()}
    if key in ("annotations", "data", "sparkConf", "rayStartParams", "arguments"):
        return own | dict.fromkeys(("token", "volcano.sh/token", "spark.executor.memoryToken"), secret)
    if key == "plugins" and "tiers" not in own and "name" not in own:
        return {name: [secret] if each == [] else each for name, each in own.items()}
    if key in ("containers", "initContainers"):
        own |= {"image": f"{secret}/app:{secret}", "args": [secret]}
    if key == "conditions":
        own["message"] = f"0/2 nodes are available: wrong password {secret}"
        return own | {"message": secret} if own["type"] == "Suspended" else own
    if key in ("status", "state", "waiting"):
        own |= {"message": secret}
    if "containers" in (own.get("spec") or ()):  # the API server refuses a pod with env beside its spec
        return own | {name: each for name, each in secret_fields(secret).items() if name != "env"}
    return own | secret_fields(secret)


def without_messages(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return json.loads(re.sub(r"wrong password \w+", "<removed>", json.dumps(objects)))


def redacted(objects: list[dict[str, Any]]) -> list[dict[str, Any]]:
    with redacting() as add:
        return list(filter(None, map(add, objects)))


WHOLE = [name for name in samples() if name.startswith(("every kind", "live"))]


@pytest.mark.extended(cases=2)
@pytest.mark.parametrize("name", WHOLE)
def test_no_planted_secret_survives_and_the_cluster_is_the_same(name: str) -> None:
    (objects, system), secret = samples()[name], "hunter2"
    whole = planted(objects, secret)
    assert json.dumps(whole).count(secret) > 10 * len(objects)
    kept = redacted(whole)
    assert secret not in json.dumps(kept)
    expected = read(without_messages(whole), system)
    assert expected.gangs()
    assert not [each for each in expected.caveats if each.subject == "unreadable object"]
    assert read(kept, system) == expected
    assert redacted(kept) == kept


def in_every_other_string(value: Any, kept: Any, secret: str) -> Any:
    """Return a copy with the secret added to each string that redaction keeps in no form."""
    if isinstance(value, dict):
        own = kept if isinstance(kept, dict) else {}
        return {
            key: each if key in ("command", "args", "prefix") else in_every_other_string(each, own.get(key), secret)
            for key, each in value.items()
        }
    if isinstance(value, list):
        own = kept if isinstance(kept, list) and len(kept) == len(value) else [None] * len(value)
        return [in_every_other_string(*pair, secret) for pair in zip(value, own, strict=True)]
    return value + secret if value and isinstance(value, str) and kept in (None, REMOVED) else value


def with_field(value: Any, name: str, content: Any, key: str = "") -> Any:
    """Return a copy with one more field in each mapping whose keys the API defines."""
    if isinstance(value, list):
        return [with_field(each, name, content, key) for each in value]
    if not isinstance(value, dict) or USER_KEYED.fullmatch(key) or key == "plugins":
        return value
    is_text = key in ("annotations", "data", "sparkConf", "rayStartParams")
    own = {other: with_field(each, name, content, other) for other, each in value.items()}
    return own | {name: json.dumps(content) if is_text else content}


MARK = "hunter2"
secrets = st.tuples(st.text(max_size=6), st.text(max_size=6)).map(MARK.join)
new_names = st.from_regex(r"[a-z]{1,6}(Key|Token|Ref|URL)X", fullmatch=True)
contents = st.recursive(
    secrets,
    lambda inner: st.lists(inner, min_size=1, max_size=2) | st.dictionaries(new_names, inner, min_size=1),
    max_leaves=3,
)


@pytest.mark.extended
@settings(max_examples=example_count(8, full=75), phases=[Phase.generate])  # shrinking whole clusters takes minutes
@given(st.sampled_from(WHOLE), secrets, new_names, contents)
def test_a_secret_in_every_other_string_changes_nothing(name: str, secret: str, field: str, content: Any) -> None:
    objects, system = without_messages(planted(samples()[name][0], "x")), samples()[name][1]
    whole = [with_field(in_every_other_string(each, redact(each) or each, secret), field, content) for each in objects]
    assert json.dumps(whole).count(MARK) > 10 * len(objects)
    kept = redacted(whole)
    assert re.findall(f".{{0,60}}{MARK}", json.dumps(kept)) == []
    expected = read(whole, system)
    assert expected.gangs()
    assert read(kept, system) == expected


@pytest.mark.extended
def test_every_sample_is_the_same_cluster_after_redaction() -> None:
    for name, (objects, system) in samples().items():
        assert read(redacted(objects), system) == read(objects, system), name
