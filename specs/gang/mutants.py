"""Mutants of the gang spec, one for each property."""

from model.language.mutation import disabled, drop_guard, with_update, without_update
from specs.gang.machine import AppState, gang
from specs.mutant import Mutant

_SIZE_S = {"apps": 4, "size": 3, "nodes": 2, "capacity": 4, "quota": 7}

MUTANTS = (
    Mutant(
        "no_quota",
        "the queue's quota is ignored when a placeholder is bound",
        "quota_never_exceeded",
        gang,
        (drop_guard("allocate", "total() < quota"),),
        _SIZE_S,
    ),
    Mutant(
        "no_node_capacity",
        "a node's free room is ignored when a placeholder is bound",
        "node_capacity",
        gang,
        (drop_guard("allocate", "used(n) < capacity"),),
    ),
    Mutant(
        "runs_one_early",
        "the gang runs when its last placeholder is still pending",
        "no_partial_gang_runs",
        gang,
        (with_update("allocate", "state", lambda _: AppState.RUNNING),),
    ),
    Mutant(
        "placeholder_lost",
        "a replacement removes the placeholder without allocating the real pod",
        "no_partial_gang_runs",
        gang,
        (without_update("replace", "reals"),),
    ),
    Mutant(
        "never_replaced",
        "real pods are never requested",
        "every_app_finishes",
        gang,
        (disabled("replace"),),
    ),
)
