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
    """Collect nodes, pods, workloads, queues and scheduler configuration with kubectl, read-only.

    With ``anonymize``, names are replaced consistently, so that the answers stay the same. With ``ray``, the address
    of a GCS, a Ray cluster is collected instead, as by ``snapshot_ray``.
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
