"""The JSON of gangs that wait because of where the running pods are, and of the moves that would start them."""

from typing import NamedTuple

from gangproof.output.json_views import At, View, each
from gangproof.placements.compare.pod_replay import PodReplay
from gangproof.placements.compare.record import Compared
from gangproof.placements.json import MOVE
from gangproof.systems.moves.results import AdvisedPlan, PlanHarm
from solver_placement.comparison.requeues import moves_by_job
from solver_placement.comparison.results import PolicyResult
from solver_placement.comparison.stranding import Stranding


class Stranded(NamedTuple):
    """What the running pods cost one policy."""

    stranding: Stranding
    replay: PodReplay
    advised_plan: AdvisedPlan | None = None
    jobs_to_requeue: tuple[str, ...] = ()


def stranded(compared: Compared, result: PolicyResult) -> Stranded | None:
    """Return None if the running pods strand no gang."""
    if result.stranding is None:
        return None
    replay = compared.replays.get(result.name, PodReplay())
    if (plan := result.stranding.requeues) and plan.moves:
        jobs = tuple(moves_by_job(compared.cluster, plan.moves))
        obstacle, harm = "Slurm cannot evict, and requeues whole jobs", PlanHarm(interrupts=jobs)
        advice = AdvisedPlan(gang=plan.gangs[0], obstacle=obstacle, harm=harm, placement=plan.placement)
        return Stranded(result.stranding, replay, advice, jobs)
    return Stranded(result.stranding, replay, compared.plans.get(result.name))


def _moves_cannot_help(found: Stranded) -> bool:
    """Evictions in batches can help where no moves at once do."""
    return found.stranding.plan.is_impossible and not (found.advised_plan and found.advised_plan.turns)


ADVISED_PLAN = View(
    "AdvisedPlan",
    """The least harmful steps that were found to start gang: the batches of evictions in turns, and then uncordoning
    their nodes. commands has them one by one. script is the block to paste: it checks the cluster, and stops safely.
    Without turns, has_room says whether moves would make room, and obstacle why no steps do.
    moves has the likeliest node of each replacement, which is empty if the pod does not return. budgets need batches.
    risk is what goes wrong with other ties or timing, and doubts why the real cluster may differ from the model.
    is_certain means that the gang starts in every run in which no other work arrives or ends.""",
    "gang has_room obstacle harm turns budgets commands script is_certain risk all_orders_tried doubts",
    moves=each("moves", MOVE),
)
STRANDED = View(
    "Stranded",
    """Each of gangs waits although idle, an amount of resource on its nodes, would be enough. After moves, there is
    room for gangs_after_moves, which need value. No fewer moves than fewest_moves would do, and none if
    moves_cannot_help. later_gangs do not count, because they start after the turn of the first gang.
    The policy starts the gangs in relocated, but the moves make room only if those take other nodes.
    The search does not move fixed_pods, because of their volumes, rules or nodes. To act, use advised_plan.
    Under Slurm, it has only moves, which stop all pods of jobs_to_requeue, and are chosen to stop little.""",
    "stranding.resource stranding.idle stranding.gangs stranding.later_gangs stranding.plan.value replay",
    "jobs_to_requeue",
    gangs_after_moves="stranding.plan.gangs",
    moves=each("stranding.plan.moves", MOVE),
    relocated="stranding.plan.relocated",
    fixed_pods="stranding.plan.fixed",
    fewest_moves="stranding.plan.fewest",
    moves_cannot_help=_moves_cannot_help,
    advised_plan=At("advised_plan", ADVISED_PLAN),
)
