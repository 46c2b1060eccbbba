"""Stores every kind of file for some variations in the current folder, or opens them, and prints the answers as JSON.

Run with version 0.3.0 and the argument ``store`` in tests/specs/data/v0.3, this module wrote the files there.
"""

import json
import sys
from pathlib import Path

import gangproof
from model.export.itf import itf
from model.language import after, all_, each, ite, require, weak
from specs.yunikorn.design import App, AppState, design

SIZES = {"apps": 1, "size": 2, "nodes": 1, "capacity": 3, "quota": 2}


def daemons(base, units=1):
    new = gangproof.vary(base)
    s = new.state
    new.replace_helper("has_room", lambda n: s.used(n) + units < s.capacity[n])

    @new.replace_helper("load")
    def load(old, n):
        return old(n) + units

    @new.always
    def nothing_runs():
        return all_((s.state[a] != AppState.RUNNING) | (s.running(a) == 0) for a in App)

    return new


def suspension(base):
    new = gangproof.vary(base)
    s = new.state
    wider = new.add_members(AppState, "SUSPENDED")
    new.replace_write("confirm_release", "state", lambda old: ite(old == wider.KILLED, wider.SUSPENDED, old))

    @new.action
    def kill(a: App):
        require(s.state[a] == wider.SUSPENDED)
        s.state[a] = AppState.KILLED

    new.weaken("accepted_runs_or_is_killed", unless=lambda a: after(s.state[a]) == wider.SUSPENDED)
    new.add_fairness("every_admitted_gang_is_decided", weak(each(kill)))
    return new


def by_name(units: int = 1):
    return daemons(gangproof.machine("yunikorn", **SIZES), units)


def imported(units: int = 1):
    return gangproof.combine(design, lambda base: daemons(base, units), suspension, **SIZES)


def _sweep(function):
    return gangproof.sweep(function, ["units=1"], workers=1, results=f"{function.__name__}.jsonl")


def _answer(verdict):
    return [verdict.coverage.distinct_states, {result.name: result.outcome.value for result in verdict.properties}]


def store(function):
    name = function.__name__
    whole = gangproof.check(function)
    gangproof.check(function, max_states=5, checkpoint=f"{name}.checkpoint")
    gangproof.prove(function, only=["quota_never_exceeded"], certificate=f"{name}.smt2")
    Path(f"{name}.itf.json").write_text(json.dumps(itf(gangproof.machine(function), whole["nothing_runs"].trace)))
    _sweep(function)
    return {"checkpoint": _answer(whole), "certificate": "verified", "trace": None, "reused": 1, "notebook": None}


def reopen(function):
    name = function.__name__
    as_in_a_notebook = function()
    as_in_a_notebook.name = name
    return {
        "checkpoint": _answer(gangproof.check(function, resume=f"{name}.checkpoint")),
        "certificate": gangproof.verify_certificate(f"{name}.smt2", function).answer.value,
        "trace": gangproof.replay(function, f"{name}.itf.json").problem,
        "reused": _sweep(function).reused,
        "notebook": gangproof.replay(as_in_a_notebook, f"{name}.itf.json").problem,
    }


if __name__ == "__main__":
    run = store if sys.argv[1] == "store" else reopen
    print(json.dumps({function.__name__: run(function) for function in (by_name, imported)}))
