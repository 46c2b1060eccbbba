"""Makes all rows of a comparison answer the question that the input asks, whichever policies take part.

Say that a gang must stay within a rack, and `fgd` knows no racks. It would start gangs that the others must leave
waiting. The rule stays, for the optimum too, and `fgd` is *left out*. If no policy would be left, the rule is dropped
instead, and the answer is in doubt, because it is about an easier input.

A policy that lacks a rule which only permits more, such as an elastic size, takes part. Its placements are valid, and
what it loses counts in its gap.

A *feature* is something in the input that a policy or the solver may not support, such as topology.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gangproof.analysis.profiles.registry import default_policy
from gangproof.placements.compare.contenders import Row
from gangproof.placements.compare.dropped_rules import DroppedRule, LeftOut, dropped_for_all, left_out
from reference.cluster import Caveat, Cluster, Effect
from reference.cluster.features import LIMITING, RULES, Feature, features
from reference.cluster.fewer_features import SOLVER, reduce_with_caveats
from reference.framework import get_policy
from reference.framework.registry import is_external, without_validation
from reference.validate import validate
from solver_placement.supported import supported_features

_ALL: Final = frozenset(Feature)
_NEEDED: Final = LIMITING | {Feature.FLAVORS}
"""Without one of these, a policy's placement may be invalid for the input."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Question:
    """The rows that take part, each on the cluster with the rules that all of them face."""

    rows: list[Row]
    caveats: list[Caveat]
    doubts: list[Caveat]
    """About the rules that were dropped, although the real cluster keeps them."""
    dropped_rules: tuple[DroppedRule, ...]
    left_out: tuple[LeftOut, ...]


def common_question(rows: Sequence[Row], objectives: Sequence[str] = (), *, is_snapshot: bool = False) -> Question:
    """Choose the rules and the rows.

    With ``is_snapshot``, only this very input is placed. A policy that lacks a rule is then tried, and it stays if it
    keeps the rule anyway. That is common: a snapshot often has a rule that affects few of its pods.
    """
    caveats = [caveat for cluster in _clusters(rows) for caveat in cluster.caveats]
    lacking: dict[Feature, list[str]] = {}

    def drop(rows: Sequence[Row], known: frozenset[Feature], who: str) -> tuple[list[Row], list[Caveat]]:
        reduced = {id(cluster): reduce_with_caveats(cluster, known, who) for cluster in _clusters(rows)}
        notes = [note for _, of_cluster in reduced.values() for note in of_cluster]
        for feature in dict.fromkeys(Feature(note.subject) for note in notes):
            if feature in RULES:
                lacking[feature] = [who]
        caveats.extend(notes)
        return [replace(row, cluster=reduced[id(row.cluster)][0]) for row in rows], notes

    # Priorities are never dropped for the solver: they are an objective, or measured on their own, or all equal.
    rows, _ = drop(rows, supported_features((*objectives, "priority")), SOLVER)
    if not_enforced := _not_enforced(rows[0].cluster):
        rows, _ = drop(rows, _ALL - not_enforced, default_policy(rows[0].cluster))

    missing = {row.label: (features(row.cluster) & _NEEDED) - _supported(row) for row in rows}
    staying = [row for row in rows if not missing[row.label] or (is_snapshot and not _breaks_a_rule(row))]
    doubts: list[Caveat] = []
    if not staying:
        staying = rows
        for row in rows:
            staying, notes = drop(staying, _ALL - missing[row.label], row.policy)
            doubts += (replace(note, effects=Effect.BLOCKS, is_about_input=True) for note in notes)
        for feature in frozenset[Feature]().union(*missing.values()):
            lacking[feature] = list(dict.fromkeys(row.policy for row in rows if feature in missing[row.label]))

    labels = {row.label for row in staying}
    own_options = next((row.options for row in rows if is_external(row.policy)), None)
    return Question(
        rows=staying,
        caveats=caveats,
        doubts=doubts,
        dropped_rules=dropped_for_all(lacking, own_options, not_enforced),
        left_out=left_out([(row, missing[row.label]) for row in rows if row.label not in labels]),
    )


def _clusters(rows: Iterable[Row]) -> list[Cluster]:
    """Rows may share one input, which is then reduced only once."""
    return list({id(row.cluster): row.cluster for row in rows}.values())


def _supported(row: Row) -> frozenset[Feature]:
    return get_policy(row.policy).supported_on(row.cluster, row.options)


def _not_enforced(cluster: Cluster) -> frozenset[Feature]:
    """Return the rules of queues that the cluster's own scheduler does not keep, so that nobody else has to.

    For example, Volcano lets several queues together use what another has reserved.
    """
    if not cluster.system:
        return frozenset()
    return frozenset({Feature.RESERVED}) - get_policy(default_policy(cluster)).features


def _breaks_a_rule(row: Row) -> bool:
    """Return whether the placement is invalid only because the policy has not seen a rule.

    A placement that is invalid anyway stays in the comparison, which reports it.
    """
    run = get_policy(without_validation(row.policy)).run(row.cluster, row.options)
    return bool(validate(row.cluster, run.placement)) and not validate(run.cluster, run.placement)
