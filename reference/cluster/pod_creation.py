"""When a workload's controller creates its pods.

Most controllers create all pods at once. A *late* pod is created only after others of its workload have a node, so the
scheduler does not see it before. For example, a Spark driver creates its executors: ``late=("executor",)``.

A task group is a set of equal pods in a gang. A role is a part of a workload, such as its workers, and becomes one or
more task groups. The readers of manifests first name roles here, and replace them when they build the gang.
"""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Dependency:
    """The pods of a JobSet's replicated ``job`` are created after those of ``earlier`` are ready, or have completed."""

    job: str
    earlier: str
    is_completion: bool = False


@dataclass(frozen=True, slots=True)
class Prerequisite:
    """The late pods of a Volcano Job's ``task`` wait until at most ``spare`` pods of ``earlier`` lack a node.

    The names are those of roles, or in a gang those of task groups. One role can be several task groups.
    """

    task: str
    earlier: tuple[str, ...]
    spare: int
    """The replicas of the earlier task beyond its own minimum."""
    is_enough: bool = False
    """Whether the task starts even if its other prerequisites are not met, as with ``iteration: any``."""


@dataclass(frozen=True, slots=True)
class PodCreation:
    """Which pods of a workload are created late, and what they wait for."""

    late: tuple[str, ...] = ()
    """The task groups whose pods are created only after the workload's other pods are bound."""
    prerequisites: tuple[Prerequisite, ...] = ()
    """A ``late`` task group that has some waits for these, and not for all other pods."""
    depends_on: tuple[Dependency, ...] = ()
    """If there are any, these say when the ``late`` pods are created."""
    jobs: tuple[tuple[str, str], ...] = ()
    """With ``depends_on``, each task group and each replicated job that it has pods of, in the order of the jobs."""
    job_set: str = ""
    """With ``depends_on``, the JobSet as ``namespace/name``. Placeholders do not have its label."""
    has_later_pods: bool = False
    """Whether it creates more pods as the present ones succeed."""

    @property
    def has_stages(self) -> bool:
        """Whether some pods are created only when others have ended, so that they never run all at once."""
        return bool(self.depends_on) and any(dependency.is_completion for dependency in self.depends_on)
