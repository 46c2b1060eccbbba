"""A ranking as one row of dots for each policy. It is plain SVG, so ``--plots`` needs no extra."""

import math
import random
from collections.abc import Callable, Iterator
from fractions import Fraction
from html import escape
from typing import Final

from gangproof.output.text import percent
from gangproof.placements.compare.plots import COLOURS, WIDTH, svg_document
from gangproof.placements.rankings.advice import shown_policies
from gangproof.placements.rankings.record import RankedPolicy, RankingRecord
from gangproof.placements.wording.amounts import resource_noun
from reference.errors import one_line

_LEFT: Final = 270
_RIGHT: Final = WIDTH - 80
_TOP: Final = 56
_ROW: Final = 30
_LONGEST_NAME: Final = 38
_MAX_DOTS: Final = 1000
"""More dots in a row only make the file larger."""


def dot_plot(ranking: RankingRecord) -> str:
    """Draw the loss in each workload, the mean with its margin, and the worst that a search has found."""
    policies = shown_policies(ranking)
    searched = [policy.worst_case.loss for policy in policies if policy.worst_case]
    largest = max(loss or 0 for loss in (*searched, *(policy.worst_loss for policy in policies)))
    tick = next(size for size in (1, 2, 5, 10) if 100 * largest <= 10 * size)
    end = tick * max(math.ceil(100 * largest / tick), 1)

    def x_of(loss: Fraction | float) -> float:
        return round(_LEFT + (_RIGHT - _LEFT) * min(max(100 * float(loss) / end, 0), 1), 1)

    legend = "Blue: one burst of jobs onto idle nodes. Black: the mean, with its 95 % interval."
    if searched:
        legend += " Red: the worst found by search."
    body = [f'<text x="8" y="40" fill="#555">{legend}</text>', _text(WIDTH - 8, _TOP - 4, "mean", "end")]
    bottom = _TOP + _ROW * len(policies)
    for percentage in range(0, end + 1, tick):
        x = x_of(percentage / 100)
        body.append(f'<path d="M{x} {_TOP}V{bottom}" stroke="#ddd"/>')
        body.append(_text(x, bottom + 12, f"{percentage} %" if percentage else "optimal", "middle"))
    for position, policy in enumerate(policies):
        body += _row(policy, _TOP + _ROW * position + _ROW // 2, x_of)
    title = f"Requested {resource_noun(ranking.resource)} left waiting, although all would fit"
    return svg_document(title, bottom + 28, body)


def _row(policy: RankedPolicy, y: int, x_of: Callable[[Fraction | float], float]) -> Iterator[str]:
    name = one_line(policy.name)
    yield _text(_LEFT - 14, y, name if len(name) <= _LONGEST_NAME else f"…{name[-_LONGEST_NAME:]}", "end")
    if not (loss := policy.loss):
        yield _text(_LEFT + 6, y, "INVALID" if policy.failure else "no samples", "start")
        return
    jitter = random.Random(0)  # equal losses would hide each other
    losses = sorted((sample.loss for sample in policy.samples), reverse=True)
    yield f'<g fill="{COLOURS[0]}" fill-opacity="0.35">' + "".join(
        f'<circle cx="{x_of(share)}" cy="{y + jitter.randint(-9, 9)}" r="2.5"/>'
        for share in losses[:: math.ceil(len(losses) / _MAX_DOTS)]
    )
    yield "</g>"
    margin = loss.margin or 0
    yield f'<path d="M{x_of(loss.mean - margin)} {y}H{x_of(loss.mean + margin)}" stroke="black" stroke-width="2"/>'
    yield f'<circle cx="{x_of(loss.mean)}" cy="{y}" r="4"/>'
    if policy.worst_case and policy.worst_case.loss:
        yield f'<path d="M{x_of(policy.worst_case.loss)} {y - 5}l8 5l-8 5z" fill="{COLOURS[1]}"/>'
    yield _text(WIDTH - 8, y, percent(loss.mean), "end")


def _text(x: float, middle: int, text: str, anchor: str) -> str:
    return f'<text x="{x}" y="{middle + 4}" text-anchor="{anchor}">{escape(text)}</text>'
