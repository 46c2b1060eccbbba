"""The public ``load``: reads any input once, so that several functions can share it."""

from __future__ import annotations

from collections.abc import Mapping

from gangproof.inputs.job_table import with_given_table
from gangproof.inputs.kinds import Nodes
from gangproof.inputs.loading import Input, JobTable, check_system, load_manifests, pieces_of
from gangproof.runtime.errors import UsageError
from reference.manifests import LoadResult
from reference.parsing.pipes import pipes_read_once


@pipes_read_once()
def load(
    *paths: Input,
    nodes: Nodes = (),
    columns: Mapping[str, str] | None = None,
    system: str | None = None,
    gang_seed: int = 1,
    shared_gpus: bool = False,
    single_pods: bool = False,
) -> LoadResult:
    """Read files, directories, ``-`` (standard input) or Kubernetes objects into a ``cluster``, with ``warnings``.

    A table of jobs needs ``nodes``, or a cluster beside it.
    The pods of an openb list are grouped into gangs by ``gang_seed``, unless ``single_pods`` is set. Their shares of a
    GPU are rounded up, unless ``shared_gpus`` is set.
    """
    check_system(system)
    source = with_given_table(pieces_of(paths), nodes, columns, system)
    if not isinstance(source, JobTable):
        return load_manifests(
            source, system=system, gang_seed=gang_seed, shared_gpus=shared_gpus, single_pods=single_pods
        )
    if gang_seed != 1 or single_pods:
        raise UsageError("`gang_seed` and `single_pods` do not apply to a table of jobs, in which each row is a gang")
    return source
