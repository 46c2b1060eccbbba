"""The parts of an answer, and the words that they share."""

import enum
import shlex
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gangproof.output.document import Block, Bullets, Code, Hint, Labelled, Medium, Only
from gangproof.output.text import WIDTH
from gangproof.placements.compare.record import Compared
from gangproof.placements.wording.reasons import stays_pending
from gangproof.systems.moves.results import AdvisedPlan
from reference.cluster import Cluster, Reason
from reference.errors import series
from solver_placement.comparison.regrets import Regret
from solver_placement.comparison.results import PolicyResult

_OPTION_INDENT: Final = "    "


class Setting(NamedTuple):
    """Reads as "{instruction} {condition} that {effect}". Policies whose settings have one effect state it once."""

    instruction: str
    """Such as "Set nodesortpolicy.type to binpacking."."""
    condition: str
    """Such as "On this input,"."""
    effect: str
    """Such as "starts train."."""


class Recommendation(NamedTuple):
    """Something to do. ``option`` makes gangproof run it."""

    text: str
    option: str = ""
    setting: Setting | None = None
    """The parts of ``text``, if it is a setting with its effect on this input."""
    needs_own_code: bool = False
    """Whether it only says that no setting is known."""
    is_referral: bool = False
    """Whether it has no change to advise, and refers the reader to another command."""


class Topic(enum.Enum):
    """Something that needs a note, unless a finding has already said it."""

    DOUBTS = enum.auto()
    WORST_TIE = enum.auto()
    PREFERENCE_LOSSES = enum.auto()


@dataclass(slots=True)
class Finding:
    """Sentences that answer the three questions. A question without an answer is not shown."""

    lost: list[str] = field(default_factory=list)
    why: list[str] = field(default_factory=list)
    changes: list[Recommendation] = field(default_factory=list)
    decision: Regret | None = None
    """The decision that ``why`` blames."""
    states_doubts: bool = False
    """Whether ``why`` names the gangs whose start is unknown, with the first cause."""
    topics: frozenset[Topic] = frozenset()
    """What ``lost`` and ``why`` cover."""

    def __add__(self, other: Finding) -> Finding:
        return Finding(
            lost=self.lost + other.lost,
            why=self.why + other.why,
            changes=self.changes + other.changes,
            decision=self.decision or other.decision,
            states_doubts=self.states_doubts or other.states_doubts,
            topics=self.topics | other.topics,
        )

    def sections(self) -> Iterator[tuple[str, list[Recommendation]]]:
        """Yield each heading with its paragraphs."""
        for heading, sentences in (("What is lost", self.lost), ("Why", self.why)):
            if sentences:
                yield heading, [Recommendation(" ".join(sentences))]
        if self.changes:
            yield "What to change", self.changes

    def blocks(self) -> Iterator[Block]:
        """Yield the three parts, each after its heading."""
        options = sum(bool(change.option) for change in self.changes)
        for heading, paragraphs in self.sections():
            is_list = len(paragraphs) > 1
            if is_list:
                yield Labelled(heading, "")
            for change in paragraphs:
                yield Bullets([change.text]) if is_list else Labelled(heading, change.text)
                if change.option and options == 1:
                    yield Only(Medium.TERMINAL, ["To try this setting, give `gangproof compare` the option:"])
                    yield Only(Medium.NOTEBOOK, ["To try this setting, give `compare` the argument:"])
                if change.option:
                    yield Only(Medium.TERMINAL, [_to_copy(change.option)])
                    yield Only(Medium.NOTEBOOK, [_as_argument(change.option)])
        if options > 1:
            yield Hint(
                command="To try a setting, give `gangproof compare` the option below it",
                python="To try a setting, give `compare` the argument below it",
            )


def _to_copy(option: str) -> Code:
    """The options of several policies get a line each, if they are too long for one."""
    if len(_OPTION_INDENT + option) > WIDTH:
        option = option.replace(" --policy ", "\n--policy ")
    return Code(textwrap.indent(option, _OPTION_INDENT))


def _as_argument(option: str) -> Code:
    policies = [word for word in shlex.split(option) if word != "--policy"]
    return Code(f"{_OPTION_INDENT}policies={policies!r}")


@dataclass(frozen=True, slots=True)
class Subject:
    """The ``result`` of one policy in a comparison. A ``brief`` text leaves out examples, to fit a screen."""

    compared: Compared
    result: PolicyResult
    brief: bool = False
    lists_moves: bool = False
    """Whether the moves and their commands are shown too."""
    is_view: bool = False
    """Whether the reader has a page, a notebook or a comment, and so no command line."""

    @property
    def time_limit(self) -> str:
        """What the reader calls the time limit."""
        return "the time limit" if self.is_view else "--time-limit"

    @property
    def cluster(self) -> Cluster:
        """The input with the policy's own configuration."""
        return self.compared.clusters.get(self.result.name, self.compared.cluster)

    @property
    def plan(self) -> AdvisedPlan | None:
        """The steps for a stranded gang."""
        return self.compared.plans.get(self.result.name)

    @property
    def tie_rule(self) -> str:
        """How the policy's run breaks the ties between nodes."""
        return "by tie_seed" if self.result.name in self.compared.drawn_ties else "by node name"

    def names(self, gangs: Sequence[str]) -> str:
        """Return the first few gangs, and the number of the others."""
        return series(gangs, 1 if self.brief else 3)

    def reason(self, gang: str) -> str:
        """Return why the policy leaves a gang pending, in sentences."""
        reason = Reason.of(self.result.placement.pending[gang])
        return stays_pending(gang, reason.first_clause if self.brief else reason)


def verb(gangs: Sequence[str], plural: str) -> str:
    """Return ``start`` or ``starts``."""
    return plural if len(gangs) > 1 else f"{plural}s"
