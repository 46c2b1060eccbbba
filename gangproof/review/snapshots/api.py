"""Collects a live cluster into one file."""

from __future__ import annotations

from pathlib import Path
from typing import overload

from gangproof.review.snapshots import Snapshot, take_snapshot
from gangproof.review.snapshots.snapshot_ray import RaySnapshot, snapshot_ray
from gangproof.runtime.arguments import StrPath, with_checked_limits
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_outputs, write_text


@overload
def snapshot(
    output: StrPath | None = None,
    *,
    context: str | None = None,
    kubeconfig: StrPath | None = None,
    timeout: float = 600,
    anonymize: bool = False,
) -> Snapshot: ...


@overload
def snapshot(
    output: StrPath | None = None,
    *,
    context: str | None = None,
    kubeconfig: StrPath | None = None,
    timeout: float = 600,
    anonymize: bool = False,
    ray: str | None,
    ray_config: StrPath | None = None,
    ray_python: StrPath | None = None,
) -> Snapshot | RaySnapshot: ...


@with_checked_limits
def snapshot(
    output: StrPath | None = None,
    *,
    context: str | None = None,
    kubeconfig: StrPath | None = None,
    timeout: float = 600,
    anonymize: bool = False,
    ray: str | None = None,
    ray_config: StrPath | None = None,
    ray_python: StrPath | None = None,
) -> Snapshot | RaySnapshot:
    """Save a live cluster's nodes, pods, queues and scheduler settings in one file.

    The function only reads, through kubectl. It keeps only the fields that affect scheduling, and never requests
    Secrets.

    Args:
        output: The JSON file to write. By default, no file is written.
        context: The kubectl context. The default is the current one.
        kubeconfig: The kubeconfig file. The default is kubectl's own.
        timeout: The seconds for each call of kubectl or Ray.
        anonymize: Replace names and labels. The answers about the snapshot stay the same.
        ray: The address of a Ray cluster to read instead, as `snapshot_ray` does.
        ray_config: With `ray`, the cluster YAML or the RayCluster manifest.
        ray_python: With `ray`, a Python interpreter that has Ray.

    Returns:
        The snapshot. If you pass `ray`, you get a snapshot of a Ray cluster instead, as from `snapshot_ray`.

        - `objects`: The Kubernetes objects, by API resource, such as pods or nodes
        - `missing`: The API resources that kubectl could not list

    Example:
        >>> gangproof.snapshot("cluster.json", context="production")  # doctest: +SKIP
        >>> gangproof.review_cluster("cluster.json")  # doctest: +SKIP
    """
    if ray is not None:
        if context or kubeconfig:
            raise UsageError("`context` and `kubeconfig` do not apply to `ray`")
        return snapshot_ray(ray, output, config=ray_config, python=ray_python, timeout=timeout, anonymize=anonymize)
    if ray_config or ray_python:
        raise UsageError("`ray_config` and `ray_python` need `ray`")
    configuration = None if kubeconfig is None else Path(kubeconfig)
    if output is not None:
        if Path(output).suffix.lower() in (".gz", ".csv"):
            raise UsageError("a snapshot is plain JSON; to compress it, use `-o - | gzip`")
        check_outputs((output, OutputKind.SNAPSHOT))
    taken = take_snapshot(context, kubeconfig=configuration, timeout=timeout)
    if anonymize:
        taken = taken.anonymized()
    if output is not None:
        write_text(Path(output), taken.lines(), OutputKind.SNAPSHOT)
    return taken
