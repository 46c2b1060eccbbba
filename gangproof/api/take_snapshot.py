"""Collects a live cluster into one file."""

from __future__ import annotations

from pathlib import Path

from gangproof.api.arguments import StrPath, with_checked_limits
from gangproof.api.snapshot import Snapshot, take_snapshot
from gangproof.errors import UsageError
from gangproof.files import check_file, write_text


@with_checked_limits
def snapshot(
    output: StrPath | None = None,
    *,
    context: str | None = None,
    kubeconfig: StrPath | None = None,
    timeout: float = 600,
    anonymize: bool = False,
) -> Snapshot:
    """Collect nodes, pods, workloads, queues and scheduler configuration with kubectl, read-only.

    With ``anonymize``, names are replaced consistently, so that the answers stay the same.
    """
    configuration = None if kubeconfig is None else Path(kubeconfig)
    if output is not None:
        if Path(output).suffix.lower() in (".gz", ".csv"):
            raise UsageError("a snapshot is plain JSON; to compress it, use `-o - | gzip`")
        check_file(Path(output), [configuration] if configuration else [])
    taken = take_snapshot(context, kubeconfig=configuration, timeout=timeout)
    if anonymize:
        taken = taken.anonymized()
    if output is not None:
        write_text(Path(output), taken.lines())
    return taken
