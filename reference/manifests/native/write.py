"""Writes a ``Cluster`` in the native format."""

from __future__ import annotations

from typing import Any

from reference.cluster import Cluster
from reference.manifests.native.codec import codec_of
from reference.manifests.native.read import FORMAT, MARK


def to_native(cluster: Cluster) -> dict[str, Any]:
    """Return the native JSON of ``cluster``, as dicts and lists for ``json.dumps``."""
    return {MARK: FORMAT, **codec_of(Cluster).write(cluster)}
