"""How often the inputs of ``fuzz --spec`` reach deep situations, against uniform random runs of 100 inputs."""

import argparse
import random
import re
import runpy
from pathlib import Path

import gangproof
from gangproof.designs.drivers.connecting import connect
from gangproof.runtime.user_files import neighbours_in
from model.driving.runs import DriverRun
from model.driving.vocabulary import Vocabulary
from model.language import Machine, Sort, require

EXAMPLE = Path(__file__).resolve().parents[1] / "examples" / "own-driver"
INPUTS = 30_000
# A run is written with the first letter of each action and a capital letter for its job.
SITUATIONS = {
    "pool": {
        "full": "(a.){14}",
        "full, then drained": "(a.){14}(r.){14}",
        "filled twice": "(a.){14}.*(a.){14}",
        "one job cycles 8 times": r"a(.)(r\1a\1){8}",
        "100 clears": "^(?:[^c]*c){100}",
        "100 inputs without a clear": "(?:^|c.)([ar].){100}",
        "cleared when full": "(a.){14}c",
    },
    "gang": {
        "all submitted first": "^(s.){8}",
        "6 timeouts in a row": "(t.){6}",
        "all finish, after a backlog": "^(s.){8}(?:[^f]*f){8}",
        "one at a time": "^(s.r.r.r.f.){6}",
        "the first gang outlives 6 others": r"^s(.)(?:(?:[^f].)*f(?!\1).){6}",
        "timeouts and ends alternate": "(t[^tf]*f[^tf]*){3}",
    },
}


class Job(Sort):
    """A job."""


def pool() -> Machine:
    """Jobs come and go forever."""
    m = Machine("pool")
    m.sort(Job, 14)
    running = m.variable("running", Job, bool, init=False)

    @m.action
    def add(j: Job):
        require(~running[j])
        running[j] = True

    @m.action
    def remove(j: Job):
        require(running[j])
        running[j] = False

    @m.action
    def clear():
        for j in Job:
            running[j] = False

    return m


class Pool:
    """Accepts every input."""

    inputs = ("add", "remove", "clear")

    def __init__(self, **_):
        pass

    def perform(self, *_):
        pass


def histories(machine, base, seed, is_uniform):
    """Return the runs of one test."""
    runs = []

    class Recorded(base):
        def __init__(self, apps=0, **parameters):
            super().__init__(**parameters)
            runs.append("")

        def perform(self, action, *arguments):
            runs[-1] += action[0] + (chr(64 + int(arguments[0][3:])) if arguments else "-")
            return super().perform(action, *arguments)

    if not is_uniform:
        gangproof.fuzz_driver(machine, Recorded, inputs=INPUTS, seed=seed)
        return runs
    driver, draw = connect(Recorded, machine.parameters, {}), random.Random(seed)
    run = DriverRun(words := Vocabulary(machine, "", driver.start(0), ()), driver, 0)
    for _ in range(INPUTS):
        if not run.offers or len(run.exchanges) == 100:
            run = DriverRun(words, driver, 0)
        run.send(draw.choice(run.offers))
    return runs


def main():
    """Print the number of runs that reach each situation."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--uniform", action="store_true")
    given = parser.parse_args()
    with neighbours_in(EXAMPLE):
        driver = runpy.run_path(str(EXAMPLE / "driver.py"))["Driver"]
    gang = gangproof.machine("gang", apps=8, size=3, nodes=3, capacity=3, quota=7)
    for machine, base in ((gangproof.machine(pool), Pool), (gang, driver)):
        runs = histories(machine, base, given.seed, given.uniform)
        for name, pattern in SITUATIONS[machine.name].items():
            print(f"{sum(bool(re.search(pattern, each)) for each in runs):5} of {len(runs):5} runs  {name}")


if __name__ == "__main__":
    main()
