"""The policies of a ranking, each on the emptied cluster with its own configuration and the common rules."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from gangproof.analysis.profiles.registry import default_policy, stand_in_caveats
from gangproof.inputs.loading import Loaded
from gangproof.inputs.setups import Setups, unread_settings
from gangproof.placements.compare.chosen import Chosen
from gangproof.placements.compare.common_rules import common_question
from gangproof.placements.compare.contenders import Row, configured, packers_beside, rows_of
from gangproof.placements.compare.dropped_rules import DroppedRule, LeftOut
from gangproof.placements.compare.helpful_setting import candidates
from gangproof.placements.rankings.emptying import emptied
from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Caveat, Cluster
from reference.errors import InputError


@dataclass(frozen=True, slots=True)
class RankingLineup:
    """``settings`` describes the rows that add a placement setting to the cluster's own scheduler, simplest first."""

    rows: Sequence[Row]
    settings: Mapping[str, str]
    dropped_rules: tuple[DroppedRule, ...]
    left_out: tuple[LeftOut, ...]
    caveats: Sequence[Caveat]
    warnings: tuple[Diagnostic, ...]


def line_up(
    chosen: Sequence[Chosen],
    options: Mapping[str, object] | None,
    loaded: Loaded,
    setups: Setups,
    own_policy: str | None = None,
) -> RankingLineup:
    """Without ``chosen`` policies, take the cluster's or ``own_policy``, its settings and some packers.

    Raises InputError.
    """
    rows: list[Row] = []
    caveats: list[Caveat] = []
    warnings: list[Diagnostic] = []
    common = emptied(loaded.cluster)
    for row in rows_of(chosen or [(own_policy or default_policy(common), {})], options, common):
        own = setups.of(row.policy, row.options)
        rows.append(configured(row, common if own is loaded else emptied(own.cluster)))
        caveats += (*unread_settings(own.cluster, own.other_systems, row.policy), *stand_in_caveats(common, row.policy))
        warnings += own.warnings
    _check_shapes(rows[0].cluster, loaded.cluster)
    settings = {}
    if not chosen:
        for text, changed, _ in candidates(rows[0], math.inf):
            rows.append(changed)
            settings[changed.label] = text
        packers, omission = packers_beside(rows[0])
        rows += packers
        caveats += omission
    caveats += (caveat for row in rows for caveat in row.cluster.caveats)
    question = common_question(rows)
    return RankingLineup(
        rows=question.rows,
        settings=settings,
        dropped_rules=question.dropped_rules,
        left_out=question.left_out,
        caveats=(*caveats, *question.doubts),
        warnings=tuple(dict.fromkeys(warnings)),
    )


def _check_shapes(cluster: Cluster, snapshot: Cluster) -> None:
    if not cluster.nodes:
        raise InputError("gangproof cannot make random workloads, because the input has no nodes", "")
    if not cluster.applications:
        holds = (f"; {name} is on hold: {why}" for name, why in snapshot.on_hold().items())
        raise InputError(
            f"gangproof cannot make random workloads, because no gang of the input waits or runs{next(holds, '')}", ""
        )
