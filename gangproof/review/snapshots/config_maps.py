"""Finds the schedulers' configuration in ConfigMaps, and writes it again with only the kept settings."""

import base64
import gzip
import json
import re
from typing import Any, Final

import yaml

from gangproof.review.snapshots.kept import configuration, rule_of
from gangproof.review.snapshots.rules import FieldRule, Names
from reference.errors import InputError
from reference.manifests.autoscalers.cluster_autoscaler import AUTOSCALER, NodeGroup, node_groups
from reference.manifests.known_kinds import SCHEDULER_CONFIGURATION
from reference.manifests.yunikorn.queue_source import CONFIG_MAPS, carried_config, unpacked_text
from reference.parsing.document import Field
from reference.parsing.pruning import REMOVED
from reference.parsing.roots import value_field, yaml_fields

_KUBE_SCHEDULER: Final = re.compile(rf"""(^|[{{,] *)["']?kind["']? *: *["']?{SCHEDULER_CONFIGURATION}""", re.MULTILINE)
_SETTING: Final = re.compile(r"[\w./*-]{0,317}")
_TAG: Final = "tag:yaml.org,2002:"
_WORDS: Final = (yaml.ScalarToken, yaml.AnchorToken, yaml.TagToken)


class InvalidConfiguration(Exception):
    """A scheduler's configuration cannot be parsed, so its secrets cannot be told from its settings."""


def reduce_config_map(obj: dict[str, Any], names: Names) -> dict[str, Any] | None:
    """Return the kept part of a ConfigMap, or None if it configures no scheduler. Raise InvalidConfiguration."""
    name, parts = obj["metadata"]["name"], dict[str, dict[str, str]]()
    try:
        for key, text in (obj.get("data") or {}).items():
            if name in CONFIG_MAPS and key in configuration.SHIM_OPTIONS:
                parts.setdefault("data", {})[key] = configuration.SHIM_OPTIONS[key].apply(text, names)
            elif AUTOSCALER in name and key == "status":
                groups = [_group_status(each, names) for each in node_groups(text)]
                parts.setdefault("data", {})[key] = json.dumps({"nodeGroups": groups})
            elif rule := rule_of_text(key, text):
                own = key if rule is configuration.KUEUE else _file_name(key, names)
                parts.setdefault("data", {})[own] = _reduce(text, rule, names)
        if (host := carried_config(value_field(obj))) is not None:
            part, key = map(str, host.path)
            stated, _, packing = key.rpartition(".yaml")
            group = configuration.POLICY_GROUP.apply(stated, names)
            reduced = _reduce(unpacked_text(host), configuration.YUNIKORN, names)
            parts.setdefault(part, {})[f"{group}.yaml{packing}"] = _packed(reduced, host)
            if stated != "queues":
                parts.setdefault("data", {})["service.policyGroup"] = group
    except InputError:
        raise InvalidConfiguration from None  # the parser's message can quote the text
    return rule_of(obj).apply(obj, names) | parts if parts or name in CONFIG_MAPS or AUTOSCALER in name else None


def _group_status(group: NodeGroup, names: Names) -> dict[str, Any]:
    counts = {"registered": {"ready": group.ready}}
    return {
        "name": names.name(group.name),
        "health": {"nodeCounts": counts, "cloudProviderTarget": group.target, "maxSize": group.maximum},
        "scaleUp": {"status": "Backoff"} if group.is_backing_off else {},
    }


def rule_of_text(key: str, text: str) -> FieldRule | None:
    """Return the rule for a value of a ConfigMap that configures Volcano, Kueue or kube-scheduler."""
    if key.startswith("volcano-scheduler") and key.endswith(".conf"):
        return configuration.VOLCANO
    if key == "controller_manager_config.yaml" and "config.kueue.x-k8s.io" in text:
        return configuration.KUEUE
    return configuration.KUBE_SCHEDULER if _KUBE_SCHEDULER.search(text) else None


def _file_name(key: str, names: Names) -> str:
    prefix = "volcano-scheduler" if key.startswith("volcano-scheduler") else ""
    stem, dot, extension = key.removeprefix(prefix).rpartition(".")
    is_extension = extension in ("conf", "yaml", "yml", "json")
    return prefix + names.name(stem) + dot + (extension if is_extension else names.name(extension))


def _reduce(text: str, rule: FieldRule, names: Names) -> str:
    documents = yaml_fields(text, "")
    kept = [_with_plain_keys(rule.apply(each.value, names)) for each in documents]
    nodes = (_node(value, source) for value, source in zip(kept, documents, strict=True))
    reduced = str(yaml.serialize_all(nodes, allow_unicode=True, width=2**20))
    # An unchanged text gives fixes that change only one line of it.
    is_whole = kept == [each.value for each in documents] and _has_nothing_but(text, reduced)
    return text if is_whole else reduced


def _with_plain_keys(value: Any) -> Any:
    """Unknown settings keep their keys. But a URL, a command or ``password:x`` without a space can be a key too."""
    if type(value) is list:
        return list(map(_with_plain_keys, value))
    if type(value) is not dict:
        return value
    keys = (key if _SETTING.fullmatch(key) else f"{REMOVED}{position}" for position, key in enumerate(value))
    return dict(zip(keys, map(_with_plain_keys, value.values()), strict=True))


def _has_nothing_but(text: str, reduced: str) -> bool:
    """Parsing loses comments, anchors, directives, and values that a repeated or a merged key overrides."""
    try:
        written, kept = (
            {(type(token), getattr(token, "value", None)) for token in yaml.scan(each) if isinstance(token, _WORDS)}
            for each in (text, reduced)
        )
    except yaml.YAMLError:  # libyaml accepts a little more
        return False
    return "#" not in text and "%" not in text and written <= kept


def _node(value: Any, source: Field) -> yaml.Node:
    """Return a value as YAML. Scalars keep their spelling, because schedulers read 010 and yes differently."""
    if type(value) is dict:
        # Rules keep the order of members, but can rename their keys.
        own = source.mapping()
        members = (source.child(*pair) for pair in own.items())
        pairs = [(_text(key), _node(each, old)) for (key, each), old in zip(value.items(), members, strict=True)]
        return yaml.MappingNode(_TAG + "map", pairs)
    if type(value) is list:
        # A rule can add texts at the end of a list.
        elements = [_node(*pair) for pair in zip(value, source.elements(), strict=False)]
        return yaml.SequenceNode(_TAG + "seq", [*elements, *map(_text, value[len(elements) :])])
    spelling = source.document.spelling(source.path) if value == source.value else None
    if type(value) is str and spelling is None:
        return _text(value)
    plain = spelling or ("null" if value is None else source.scalar() if value == source.value else str(value))
    return yaml.ScalarNode(yaml.resolver.Resolver().resolve(yaml.ScalarNode, plain, (True, False)), plain)


def _text(text: str) -> yaml.Node:
    is_plain = len(text) > 1 and text[0].isalpha()
    return yaml.ScalarNode(_TAG + "str", text, style=None if is_plain else '"')


def _packed(text: str, host: Field) -> str:
    part, key = map(str, host.path)
    if key.endswith(".gz"):
        return base64.b64encode(gzip.compress(text.encode(), mtime=0)).decode()
    return base64.b64encode(text.encode()).decode() if part == "binaryData" else text
