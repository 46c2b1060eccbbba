"""Finds queues.yaml, as a file or in a ConfigMap.

``yunikorn-configs`` overrides ``yunikorn-defaults``. The key is ``queues.yaml``, or ``queues.yaml.gz`` for gzip data in
base64.
"""

import base64
import binascii
import itertools
import zlib
from typing import Final

from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, is_stored
from reference.manifests.core.templates import section, text_at
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.yunikorn.queues import QueueConfig, default_queues, read_queue_config
from reference.parsing.document import Field, ManifestError
from reference.parsing.files import decode
from reference.parsing.roots import embedded_yaml

KEY: Final = "queues.yaml"
CONFIG_MAP: Final = "yunikorn-configs"
CONFIG_MAPS: Final = ("yunikorn-defaults", CONFIG_MAP)
_MAX_BYTES: Final = 2**24


def carried_config(config_map: Field) -> Field | None:
    """Return the member of a ConfigMap that holds queues.yaml, if any."""
    group = section(config_map, "data").mapping().get("service.policyGroup")
    name = f"{group}.yaml" if group else KEY
    for part, key in itertools.product(("data", "binaryData"), (name, f"{name}.gz")):
        data = config_map.get(part)
        if data is not None and (host := data.get(key)) is not None and host.string().strip():
            # In a live cluster, other programs may have a file of that name too.
            is_ours = part != "data" or key != KEY or not is_stored(config_map) or _is_yunikorns(config_map, host)
            return host if is_ours else None
    return None


def _is_yunikorns(config_map: Field, host: Field) -> bool:
    """Message brokers also have queues with partitions."""
    if "partitions" not in host.string():
        return False
    if "yunikorn" in text_at(config_map, "metadata", "name"):
        return True
    try:
        return any("queues" in each for root in embedded_yaml(host) for each in root.mappings_of("partitions"))
    except ManifestError:
        return False


def find_queues(configs: list[Field], config_maps: list[Field], diagnostics: Diagnostics) -> QueueConfig:
    """Read the one configuration in the input, or the default. Raise ManifestError if there are several."""
    if configs and config_maps and all(map(is_stored, config_maps)):
        diagnostics.add(configs[0], "this file replaces the cluster's queues.yaml")
        config_maps = []
    if len(config_maps) > 1:
        names = [m.need("metadata", "metadata with a name").need("name", "a name").string() for m in config_maps]
        if names.count(CONFIG_MAP) == 1:
            config_maps = [config_maps[names.index(CONFIG_MAP)]]
            diagnostics.add(config_maps[0], f"several ConfigMaps have a queues.yaml: using {CONFIG_MAP}")
    sources = configs + config_maps
    if not sources:
        diagnostics.add_general(
            "the input has no queues.yaml, so gangproof assumes YuniKorn's default: "
            "a queue without limits for each namespace"
        )
        return default_queues()
    if len(sources) > 1:
        files = f"{sources[0].document.file} and {sources[1].document.file}"
        raise sources[1].invalid(f"the input has two queue configurations, {files}: pass only one")
    if configs:
        return read_queue_config(configs[0], diagnostics)
    return read_queue_config(_unpacked(config_maps[0]), diagnostics, config_maps[0])


def shim_options(index: Index) -> dict[str, str]:
    """Return the settings in YuniKorn's ConfigMaps."""
    options: dict[str, str] = {}
    for name in CONFIG_MAPS:
        for each in index.of(CORE, "ConfigMap"):
            if each.name == name and (data := each.field.get("data")):
                options |= {key: str(value) for key, value in data.mapping().items()}
    return options


def unpacked_text(host: Field) -> str:
    """Return the queues.yaml in the result of ``carried_config``. Raise ManifestError."""
    text = host.string()
    if host.path[-2] == "binaryData" or str(host.path[-1]).endswith(".gz"):
        data = _base64(host, text)
        return decode(_gunzip(host, data) if str(host.path[-1]).endswith(".gz") else data, host.document.file)
    return text


def _unpacked(config_map: Field) -> Field:
    host = carried_config(config_map)
    assert host is not None
    documents = embedded_yaml(host, unpacked_text(host))
    if len(documents) != 1:
        raise host.invalid(f"queues.yaml must be one YAML document, but has {len(documents)} YAML documents")
    return documents[0]


def _base64(host: Field, text: str) -> bytes:
    try:
        return base64.b64decode("".join(text.split()), validate=True)
    except (binascii.Error, ValueError) as error:
        raise host.invalid(f"the value is not base64 ({error})") from None


def _gunzip(host: Field, packed: bytes) -> bytes:
    try:
        decoder = zlib.decompressobj(wbits=31)
        data = decoder.decompress(packed, _MAX_BYTES)
    except zlib.error as error:
        raise host.invalid(f"the value is not gzip data ({error})") from None
    if not decoder.eof:
        raise host.invalid(f"the gzip data is cut off or expands to more than {_MAX_BYTES >> 20} MiB")
    return data
