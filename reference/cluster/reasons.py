"""Reasons for pending gangs, and caveats on answers."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from yaml.representer import Representer, SafeRepresenter

from gangproof.runtime.diagnostic import Diagnostic
from reference.errors import InputCode, input_warning, one_line


class ReasonCode(enum.Enum):
    """The cause of a pending gang. The values are part of the JSON output."""

    # The scheduler does not consider the gang.
    GATED = "gated"
    """It waits for a scheduling gate, or for Kueue's admission gate or admission check."""
    SUSPENDED = "suspended"
    SHORT_OF_PODS = "short_of_pods"
    MISSING_QUEUE = "missing_queue"
    MISSING_OBJECT = "missing_object"
    QUEUE_CLOSED = "queue_closed"
    """The queue is closed, stopped or inactive."""
    REJECTED = "rejected"
    """A rule refuses it for good. Under Kueue, no flavor matches, or the queue does not select its namespace."""
    # Quotas and shares.
    QUOTA = "quota"
    """It exceeds a limit. Under Volcano, the cluster less the guarantees of other queues is a limit too."""
    QUOTA_HELD = "quota_held"
    """Other gangs hold the quota. Under Volcano, the detail ``holder`` names the enqueued job."""
    FAIR_SHARE = "fair_share"
    """It would take its queue beyond the deserved share."""
    OVERCOMMIT = "overcommit"
    """The minResources of all enqueued jobs would exceed Volcano's overcommit budget."""
    MAX_APPLICATIONS = "max_applications"
    USER_LIMIT = "user_limit"
    QUEUE_ORDER = "queue_order"
    """It fits, but waits behind another gang, or for Kueue's ``blockAdmission``."""
    # Nodes.
    NO_NODE_FITS = "no_node_fits"
    NO_TOPOLOGY_DOMAIN = "no_topology_domain"
    NODE_RESERVED = "node_reserved"
    """The room is reserved. Under Volcano, this job or one ahead of it is pipelined."""
    PREDICATE_CACHE = "predicate_cache"
    """A node fits, but has rejected another pod of the same role."""
    # The gang started and lost its pods again.
    PLACEHOLDER_TIMEOUT = "placeholder_timeout"
    PREEMPTED = "preempted"
    # Limits of gangproof.
    UNSUPPORTED = "unsupported"
    OTHER = "other"


class Reason(str):
    """A one-line explanation with a code and its figures, such as ``queue``, ``resource``, ``needed``, ``available``.

    ``resource`` and the amounts are as in ``Resources``: CPU is ``vcore``, in thousandths.
    It is a ``str`` because ``Placement.pending`` maps names to text. Branch on ``code``, never on the text.
    """

    code: ReasonCode
    details: Mapping[str, int | str]
    clauses: tuple[str, ...]
    """The parts of the text, which an answer may show as sentences. There is only one, unless `clauses` made it."""
    has_gang_subject: bool = False
    """Whether the text follows the name of its gang, as ``holds 2 of 4 pods`` does."""

    def __new__(cls, text: str, code: ReasonCode = ReasonCode.OTHER, /, **details: int | str) -> Reason:
        reason = super().__new__(cls, one_line(text))
        reason.code, reason.details = code, details
        reason.clauses = text.clauses if isinstance(text, Reason) else (str(reason),)
        return reason

    @property
    def first_clause(self) -> str:
        """The start of the text, for an answer that is short of room."""
        return self.clauses[0]

    @classmethod
    def of(cls, text: str) -> Reason:
        """Return ``text`` as a reason. Plain text, such as that of a user's own policy, gets the code OTHER."""
        return text if isinstance(text, Reason) else cls(text)

    def with_gang_subject(self) -> Reason:
        """Return a copy with ``has_gang_subject``."""
        reason = Reason(self, self.code, **self.details)
        reason.has_gang_subject = True
        return reason


def clauses(first: str, *others: str) -> Reason:
    """Join the parts of a reason with semicolons. Each part may itself have several clauses."""
    text = Reason("; ".join((first, *others)))
    text.clauses = tuple(clause for part in (first, *others) for clause in Reason.of(part).clauses)
    return text


def prefixed(opening: str, cause: str) -> Reason:
    """Return the text of ``cause`` after ``opening``, which becomes a part of its first clause."""
    text = Reason(opening + cause)
    first, *others = Reason.of(cause).clauses
    text.clauses = (one_line(opening) + first, *others)
    return text


MAY_EXIST: Final = "may_exist"
"""A detail of the hold for a missing object: the input lacks it, but is not known to list all objects of its kind."""

# PyYAML goes by the exact type. Users write ``Placement.pending`` and ``warnings`` as plain text.
for _representer in (SafeRepresenter, Representer):
    for _kind in (Reason, Diagnostic):
        _representer.add_representer(_kind, lambda dumper, text: dumper.represent_str(str(text)))


class Effect(enum.IntFlag):
    """What the thing that a caveat describes may do in the real cluster. cluster/v1 stores the names."""

    NONE = 0
    """It changes only the order of gangs or the choice of nodes, or it describes something that the model has."""

    # The gang may not start, although it does in the model.
    BLOCKS = enum.auto()
    """It may keep the gang pending."""
    BLOCKS_LATER = enum.auto()
    """It may keep the gang pending, unless the gang starts at once."""
    BLOCKS_ADMISSION = enum.auto()
    """It may block a gang that holds no quota yet."""
    BLOCKS_PLACEHOLDERS = enum.auto()
    """It may block a gang, unless the model already schedules that without placeholders."""
    BLOCKS_SHARED_DEVICES = enum.auto()
    """It may block a gang that asks for one of Volcano's shared devices."""
    BLOCKS_WITHOUT_CONTROLLER = enum.auto()
    """It may block a gang that has no ``Controller`` to describe it."""
    PROTECTS_VICTIMS = enum.auto()
    """It may save a pod from eviction, and so block a gang that could evict one."""
    TERMINATES = enum.auto()
    """It may end the gang before it starts. The gang then gives up what it holds."""
    ADDS_PODS = enum.auto()
    """The gang will need pods that do not exist yet, even if it runs now."""

    # The gang may start, although it stays pending in the model.
    ADMITS = enum.auto()
    """It may let the gang start, whatever refuses it in the model."""
    SKIPS_FILTERS = enum.auto()
    """It may put the gang on nodes that do not suit it."""
    SKIPS_ADMISSION = enum.auto()
    """It may admit a gang past the limits. That gang may then block the others."""
    MOVES_PODS = enum.auto()
    """It may put pods on other nodes than the model does."""
    FREES_ROOM = enum.auto()
    """It may end the gang, which holds its room for ever in the model. Any other gang may get that room."""
    SKIPS_EVICTION = enum.auto()
    """An eviction in the model may not happen."""

    # Running gangs and quotas.
    EVICTS = enum.auto()
    """It may evict pods."""
    CHOOSES_VICTIMS = enum.auto()
    """It may choose other victims where the scheduler evicts."""
    EXCEEDS_QUOTA = enum.auto()
    """It may let a queue exceed a limit."""

    # A default stands in for something that the input lacks. The answer holds for that default, but not if the gang
    # fits in the model and the real scheduler has refused it.
    ASSUMES = enum.auto()
    """The default is for a setting. It explains a refusal only of the gang that the caveat names."""
    HIDES_USAGE = enum.auto()
    """Some requests are not counted, which can explain the refusal of any gang."""
    STALE = enum.auto()
    """The scheduler may use an older value, which explains a pending gang even without a reported refusal."""

    BLOCKS_REPLACEMENT = enum.auto()
    """It may keep the gang from replacing a pod, which matters only if the gang can lose one."""
    SPLITS_GANG = enum.auto()
    """It may let a job run with fewer pods than its minimum."""
    ADMITS_IF_POSSIBLE = enum.auto()
    """Like ``ADMITS``, unless the gang's minimum exceeds the empty nodes or a limit of its queue."""
    FREES_QUOTA = enum.auto()
    """Some running pods may count against no queue, which may admit a gang that waits for a quota or a share."""
    LIFTS_HOLD = enum.auto()
    """It may be the only reason why the gang is refused or suspended."""


class CaveatCode(enum.Enum):
    """The kinds of caveat that some code looks for. Files and JSON output have the value as the ``subject``."""

    OTHER = ""
    """Only its effects matter."""
    ABANDONED_WORKLOAD = "abandoned Workload"
    DEADLINE = "deadline"
    DELETED_PLACEHOLDERS = "deleted placeholders"
    ELASTIC_JOB = "elastic job"
    EVICTION_OUTCOME = "eviction outcome"
    """The work may or may not get its evicted pods back."""
    EXPECTED_PODS = "expected pods"
    FOREIGN_PREEMPTOR = "foreign preemptor"
    FOREIGN_SERVICE = "foreign service"
    LEAKED_GROUP = "leaked PodGroup"
    LOST_WORK = "lost work"
    """An eviction ends running work, or takes pods that nothing creates again."""
    MUTATING_POLICY = "MutatingAdmissionPolicy"
    NODE_AUTOSCALER = "node autoscaler"
    ONLY_PLACEHOLDERS = "only placeholders"
    """No pod of the gang replaces a placeholder, so it can reach its minimum without running anything."""
    OVERDUE = "overdue"
    """A timeout or a clean-up should have removed something long ago, so it is not assumed to happen."""
    PARTIAL_LIST = "partial list"
    PARTIAL_RAY_LIST = "ray list"
    POD_LOSS = "pod loss"
    """The gang starts, but may then fail."""
    PREEMPTION_LOOP = "preemption loop"
    RELEASE_ADMITS = "release admits"
    RELEASE_BLOCKS = "release blocks"
    RELEASE_UNCOMPARED = "release uncompared"
    """The scheduler is newer than the releases that were compared with the model, and may have mended any flaw."""
    RELEASE_UNNAMED = "release unnamed"
    """It tells the user how to name the release, because an answer depends on that."""
    SEPARATE_JOBS = "separate Jobs"
    """The gang is a Job of a JobSet, and may finish while another of its Jobs waits."""
    SERVICES = "Services"
    """The input lacks the cluster's Services, so more pods may be spread than in the model."""
    UNKNOWN_REQUEUE = "unknown requeue"
    """The input does not show which running jobs Slurm would requeue."""
    VALIDATING_POLICY = "ValidatingAdmissionPolicy"
    VICTIM_ORDER = "victim order"
    """Whether the gang gets quota depends on the order in which victims release theirs."""
    WAITING_RIVAL = "waiting rival"
    """A waiting pod of another scheduler, or of an unreadable object, may delay the gang."""
    WAITING_UNDER_OTHER_SCHEDULER = "other schedulers' waiting work"
    """Another scheduler has waiting pods or gangs, which the answer does not place."""


_CAVEAT_CODES: Final = {code.value: code for code in CaveatCode}


@dataclass(frozen=True, slots=True, order=True)
class Caveat:
    """Something that is not modelled and could change the answer for ``gang``, or for every gang if that is empty.

    ``subject`` is the field, annotation or plugin, such as ``spec.resourceClaims``.
    """

    subject: str
    text: str
    gang: str = ""
    effects: Effect = field(default=Effect.BLOCKS, compare=False, repr=False, kw_only=True, metadata={"json": False})
    """Which answers it puts in doubt. By default, the gang cannot be said to start."""
    is_about_input: bool = field(default=False, compare=False, repr=False, kw_only=True, metadata={"json": False})
    """Whether a request or the room may differ from what we have read. Its doubts then hold under every policy, and for
    the optimum. Those of other caveats hold only for the cluster's own scheduler."""
    names: tuple[str, ...] = field(default=(), compare=False, repr=False, kw_only=True, metadata={"json": False})
    """The objects that it is about, if an answer needs to name them again. So far, those are admission policies."""

    @classmethod
    def of(cls, code: CaveatCode, text: str, gang: str = "", *, effects: Effect = Effect.BLOCKS) -> Caveat:
        """Return a caveat with this code."""
        return cls(code.value, text, gang, effects=effects)

    def as_warning(self, file: str = "") -> Diagnostic:
        """Return the warning that goes with the caveat."""
        return input_warning(self.text, file, code=InputCode.CAVEAT, is_doubt=bool(self.effects))

    @property
    def code(self) -> CaveatCode:
        """The kind of caveat. It follows from the subject, so a stored caveat has it too."""
        return _CAVEAT_CODES.get(self.subject, CaveatCode.OTHER)
