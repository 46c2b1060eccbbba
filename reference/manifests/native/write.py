"""Writes a ``Cluster`` in the native format."""

from dataclasses import MISSING, fields, is_dataclass
from typing import Any

from reference.cluster import Caveat, Cluster, QueueTree
from reference.cluster.controller import Controller
from reference.manifests.native.codec import codec_of
from reference.manifests.native.read import FORMAT, MARK


def to_native(cluster: Cluster, *, omit_defaults: bool = False) -> dict[str, Any]:
    """Return the native JSON of ``cluster``, as dicts and lists for ``json.dumps``."""
    written = codec_of(Cluster).write(cluster)
    return {MARK: FORMAT, **(_without_defaults(cluster, written) if omit_defaults else written)}


def _without_defaults(value: Any, written: Any) -> Any:
    if isinstance(value, QueueTree):
        return _without_defaults(value.root, written)
    if isinstance(value, tuple) and isinstance(written, list):
        return [_without_defaults(*each) for each in zip(value, written, strict=True)]
    if isinstance(value, Controller):  # its parts have no mappings of their own
        return _controller_without_defaults(written)
    if not is_dataclass(value):
        return written
    defaults = {f.name: f.default if f.default_factory is MISSING else f.default_factory() for f in fields(value)}
    if isinstance(value, Caveat):
        defaults["effects"] = MISSING  # without the key, the subject would decide them
    own = {name: getattr(value, name) for name in written}
    return {name: _without_defaults(each, written[name]) for name, each in own.items() if each != defaults[name]}


def _controller_without_defaults(written: dict[str, Any]) -> dict[str, Any]:
    defaults = codec_of(Controller).write(Controller())
    kept = {key: value for key, value in written.items() if value != defaults[key]}
    if "on_drain" in kept:
        kept["on_drain"] = _controller_without_defaults(kept["on_drain"])
    return kept
