"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.predicate_cache.design")
class Job(Sort):
    """A Volcano job; all of its pods are needed."""


@shared_with("specs.predicate_cache.design")
class Replica(Sort):
    """A pod template of a job; its pods are alike."""


@shared_with("specs.predicate_cache.design")
class TaskGroup(Sort):
    """Together with the job: the key under which node errors are kept."""


@shared_with("specs.predicate_cache.design")
class Node(Sort):
    """A node."""


@shared_with("specs.predicate_cache.design")
class Phase(enum.Enum):
    """The state of a job."""

    PENDING = 0
    """It has no pod bound, and its turn in this session is to come."""
    TRIED = 1
    """Its statement was discarded in this session."""
    BOUND = 2
    """All of its pods are bound."""
    DONE = 3


@shared_with("specs.predicate_cache.design")
class Checked(enum.Enum):
    """A node's result for the current task."""

    NOT_YET = 0
    FITS = 1
    FAILED = 2
    """The predicate said no."""
    REFUSED = 3
    """The cache has an error, and the predicate was not asked."""


@shared_with("specs.predicate_cache.design")
class Workload(enum.Enum):
    """The kind of job."""

    TRAINING = "training"
    """A master that needs CPU only, and workers that need a GPU each."""
    TFJOB = "tfjob"
    """Parameter server, worker and chief: the first on CPU nodes, the chief where GPUs have much memory."""
    DAEMONSET = "daemonset"
    """A pod for each node, pinned to it by affinity."""


@shared_with("specs.predicate_cache.design")
class Constraint(enum.Enum):
    """How the master of a training job is kept on CPU nodes."""

    SELECTOR = "selector"
    """nodeSelector resType=CPU."""
    AFFINITY = "affinity"
    """Required node affinity: nvidia-device-enable NotIn (enable)."""
    BOTH = "both"
    """Both of them."""
    NONE = "none"
    """Not at all."""


@shared_with("specs.predicate_cache.design")
class Annotation(enum.Enum):
    """The pods' volcano.sh/task-spec annotation, called the role since 2024."""

    REPLICA_TYPE = "replica_type"
    """Their replica type: master, worker."""
    NONE = "none"
    """Nothing."""
    ONE_ROLE = "one_role"
    """The same for all pods of a job, although their constraints differ."""


@shared_with("specs.predicate_cache.design")
class First(enum.Enum):
    """Which task of a job is tried first."""

    ANY = "any"
    MASTER = "master"
    WORKER = "worker"


@shared_with("specs.predicate_cache.design")
class Operator(enum.Enum):
    """How a label is compared with the values of a requirement."""

    IN = "In"
    NOT_IN = "NotIn"
    EXISTS = "Exists"
    DOES_NOT_EXIST = "DoesNotExist"
    GT = "Gt"
    LT = "Lt"


@shared_with("specs.predicate_cache.parameters")
class Edition(enum.Enum):
    """The rule for pods without a role."""

    SEED = "seed"
    """They share errors with all others of their job that have none."""
    DESIGN = SEED
    CURRENT = "current"
    """Since August 2024: nothing is cached for them."""
