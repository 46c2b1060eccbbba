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
    """Read a cluster once, so that you can inspect it or give it to several functions.

    Args:
        *paths: Files, folders, `"-"` for standard input, Kubernetes objects, or a table of jobs.
        nodes: The nodes for a table of jobs: groups such as `"8:gpu=8,cpu=96"`, a table, or a cluster.
        columns: The column of a table that holds each field, such as `{"gpus": "num_gpus"}`.
        system: The scheduler whose gangs are read, such as `"volcano"`. By default it is the one with waiting gangs.
        gang_seed: The seed that groups the pods of Alibaba's openb trace into gangs.
        shared_gpus: Whether the pods of an openb trace keep their fractions of a GPU. By default they are rounded up.
        single_pods: Whether the pods of an openb trace stay single, instead of being grouped into gangs.

    Returns:
        The `cluster`, and the `warnings` from reading it. Every function that takes a cluster accepts this result.

    Example:
        >>> cluster = gangproof.load(gangproof.example("busy-cluster")).cluster
        >>> len(cluster.nodes), [gang.name for gang in cluster.applications]
        (5, ['tune', 'train'])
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
