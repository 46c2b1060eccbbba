"""Collects a running Ray cluster through the user's own installation of Ray, read-only."""

from __future__ import annotations

import json
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from importlib import resources
from pathlib import Path
from typing import Any, Final

from gangproof.review.snapshots.anonymize import anonymize_value
from gangproof.review.snapshots.kept.ray_state import RAY_STATE
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text
from reference.errors import InputError, shorten
from reference.schedulers.ray.cluster_files import read_files
from reference.schedulers.ray.documents import SNAPSHOT
from reference.schedulers.ray.node_types import RayNodes

_ADDRESS: Final = re.compile(r"auto|(\[[0-9a-fA-F:]+\]|\w[\w.-]*):[0-9]{1,5}")
_NO_RAY: Final = 3
"""The exit status of the probe if Ray cannot be imported."""


@dataclass(frozen=True, slots=True)
class RaySnapshot:
    """The state of a Ray cluster. ``configuration`` says where its node types came from, and is empty without any."""

    content: Mapping[str, Any]
    configuration: str

    def anonymized(self) -> RaySnapshot:
        """Return the snapshot with other names, and the same answers."""
        return replace(self, content=anonymize_value(dict(self.content), RAY_STATE))

    def lines(self) -> Iterator[str]:
        """Yield the snapshot as JSON."""
        yield json.dumps(self.content, indent=1) + "\n"


@with_checked_limits
def snapshot_ray(
    address: str,
    output: StrPath | None = None,
    *,
    config: StrPath | None = None,
    python: StrPath | None = None,
    timeout: float = 600,
    anonymize: bool = False,
) -> RaySnapshot:
    """Save a live Ray cluster's nodes, pending requests, placement groups and node types in one file.

    The function only reads, through your own installation of Ray. It starts no job.

    Args:
        address: The address of Ray's Global Control Service, as ``"HOST:PORT"`` or ``"auto"``.
        output: The JSON file to write. By default, no file is written.
        config: The cluster YAML or the RayCluster manifest, which has the node types. On the head node, the default is
            the file that the autoscaler reads.
        python: A Python interpreter that has Ray. The default is that of the ``ray`` command.
        timeout: The seconds to wait for Ray.
        anonymize: Replace names, addresses, labels and custom resources.

    Returns:
        The snapshot. `content` has its data, and `configuration` names the file that the node types came from.

    Example:
        >>> gangproof.snapshot_ray("auto", "ray.json")  # doctest: +SKIP
        >>> gangproof.explain_pending("ray.json")  # doctest: +SKIP
    """
    if not _ADDRESS.fullmatch(address):
        raise UsageError(f"{shorten(address)!r} is not an address of the GCS: give HOST:PORT (usually 6379) or auto")
    if output is not None:
        if Path(output).suffix.lower() in (".gz", ".csv"):
            raise UsageError("a snapshot is plain JSON; to compress it, use `-o - | gzip`")
        check_outputs((output, OutputKind.SNAPSHOT), taken=[config])
    cluster = _cluster(config) if config else None
    taken_at = datetime.now(UTC).replace(microsecond=0).isoformat()
    found = _probe([str(python)] if python else _interpreter(), address, timeout)
    source = str(config or found.pop("config_file", ""))
    if cluster is None and source:
        cluster = _cluster(source)
    content = {SNAPSHOT: 1, "taken_at": taken_at, "ray_version": found.get("ray_version")}
    if cluster is not None:
        content |= {"autoscales": cluster.autoscales, "cluster": _cluster_yaml(cluster)}
    content |= {key: found[key] for key in ("status", "placement_groups", "actors") if key in found}
    taken = RaySnapshot(content, source)
    if anonymize:
        taken = taken.anonymized()
    if output is not None:
        write_text(Path(output), taken.lines(), OutputKind.SNAPSHOT)
    return taken


def _cluster(path: StrPath) -> RayNodes:
    if (cluster := read_files([Path(path)]).cluster) is None:
        raise InputError("no node types", "a cluster YAML or a RayCluster", str(path))
    return cluster


def _cluster_yaml(cluster: RayNodes) -> dict[str, object]:
    """Only what the reader has understood is written, so credentials and commands cannot be."""
    head = cluster.instances[0].node_type
    types = {
        name: {
            "resources": dict(each.resources),
            "min_workers": each.min_workers,
            "max_workers": each.max_workers - (name == head),
            "labels": dict(each.labels),
            "priority": each.priority,
            "idle_timeout_s": cluster.idle_timeout_s if each.idle_timeout_s is None else each.idle_timeout_s,
        }
        for name, each in cluster.node_types.items()
    }
    return {"max_workers": min(cluster.max_num_nodes - 1, 10**6), "head_node_type": head, "available_node_types": types}


def _interpreter() -> list[str]:
    """Return the Python that runs the user's ``ray`` command, or else our own."""
    if (command := shutil.which("ray")) is None:
        return [sys.executable]
    with Path(command).open("rb") as script:
        first = script.readline(1024).decode(errors="replace")
    if first.startswith("#!") and "python" in first:
        return shlex.split(first[2:])
    return [shutil.which("python", path=Path(command).parent) or sys.executable]


def _probe(python: list[str], address: str, timeout: float) -> dict[str, Any]:
    program = resources.files(__package__).joinpath("ray_probe.py").read_text()
    try:
        done = subprocess.run(
            [*python, "-", address], input=program, capture_output=True, text=True, errors="replace", timeout=timeout
        )
    except subprocess.TimeoutExpired:
        raise InputError(f"the GCS at {address} did not answer within {timeout:g} s", "") from None
    except OSError as error:
        raise InputError(f"cannot run {python[0]}: {error.strerror}", "") from None
    if done.returncode == _NO_RAY:
        raise InputError(f"{python[-1]} cannot import Ray: put `ray` on PATH, or name its Python with --ray-python", "")
    try:
        found = json.loads(done.stdout.rstrip().rpartition("\n")[2])
    except ValueError:
        found = None
    if done.returncode or not isinstance(found, dict) or "status" not in found:
        cause = done.stderr.strip().rpartition("\n")[2] or f"exit status {done.returncode}"
        raise InputError(f"cannot read the GCS at {address}: {cause[:300]}", "")
    return found
