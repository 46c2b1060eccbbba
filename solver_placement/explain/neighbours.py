"""Demands on neighbours in an explanation: their words, and what counting decides of them.

Lifting more must never make a gang fit less. Affinity and spread would break that, so running pods that they select are
not among those that may end, and a spread goes together with any node selector that says which domains it counts.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from reference.cluster import Operator, PodAffinityTerm, SpreadConstraint
from solver_placement.classes.neighbours import Apart, Even, Level, Mask, Numbers, Rule, Together


def term_text(term: PodAffinityTerm | SpreadConstraint) -> str:
    """Whom a term selects, as ``kubectl -l`` takes it, and its topology key."""
    parts = []
    for each in term.selector:
        if each.operator in (Operator.EXISTS, Operator.DOES_NOT_EXIST):
            parts.append(each.key if each.operator is Operator.EXISTS else f"!{each.key}")
        elif each.operator is Operator.IN and len(each.values) == 1:
            parts.append(f"{each.key}={each.values[0]}")
        else:
            parts.append(f"{each.key} {each.operator.value.lower()} ({','.join(each.values)})")
    return f"{'pods ' + ','.join(parts) if parts else 'all pods'} by {term.topology_key}"


def levels(rule: Rule) -> Sequence[Level]:
    """The domains that a rule tells apart."""
    return rule.levels if isinstance(rule, Together) else (rule.level,)


def allowed(rules: Sequence[Rule], g: int, counts: Numbers) -> Mask:
    """The nodes that take one more pod of group ``g`` beside ``counts`` (groups x nodes)."""
    found = np.ones(counts.shape[1], np.bool_)
    for rule in rules:
        found &= rule.allows(g, *(counts[sorted(each)].sum(axis=0) for each in (rule.carriers, rule.selected)))
    return found


def too_few_domains(rules: Sequence[Rule], fits: Numbers, needed: Numbers) -> bool:
    """Whether the domains cannot hold ``needed`` pods of each group, of which a node holds ``fits`` alone."""
    for rule in rules:
        both = sorted(rule.carriers & rule.selected)
        if isinstance(rule, Together) or not both:
            continue
        for groups in (both, *([g] for g in both if len(both) > 1)):
            room = rule.level.tally(fits[groups].sum(axis=0))
            most = np.minimum(room[:-1], 1).sum() + room[-1] if isinstance(rule, Apart) else _spread(rule, fits, room)
            if most < needed[groups].sum():
                return True
    return False


def _spread(rule: Even, fits: Numbers, room: Numbers) -> int:
    """No domain gets more than the skew above what the tightest one can hold."""
    running = rule.level.running[:-1]
    reach = running + rule.level.tally(fits[sorted(rule.selected)].sum(axis=0))[:-1]
    fewest = int(reach.min()) if len(reach) >= rule.min_domains else 0
    return int(np.clip(fewest + rule.max_skew - running, 0, room[:-1]).sum())
