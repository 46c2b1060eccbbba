"""Records situations. Each worker has its own servers, in a network namespace that has only loopback."""

import fcntl
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from random import Random

from bench.live import operator_workloads
from bench.live.client import Object
from bench.live.cluster import USERS, LiveCluster
from bench.live.fixes import apply_first
from bench.live.play import Run, UnusableError, recording
from bench.live.situation import Situation
from bench.live.systems import ray
from bench.live.systems.kubernetes import Kubernetes
from bench.live.systems.kueue import Kueue
from bench.live.systems.volcano import Volcano
from bench.live.systems.yunikorn import YuniKorn
from bench.live.what_if import Question
from bench.peers.kubernetes.control_plane import ControlPlane, find_program

SYSTEMS: dict[str, type[LiveCluster]] = {each.name: each for each in (YuniKorn, Volcano, Kueue, Kubernetes)}
PROGRAMS = {name: each.programs for name, each in SYSTEMS.items()} | {"ray": ray.PROGRAMS}
_LIGHT = ("--watch-cache=false", "--feature-gates=SizeBasedListCostEstimate=false")
# The PID namespace ends every server with its worker.
_ISOLATED = ("unshare", "--user", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")


def run_isolated(commands: Sequence[Sequence[str]]) -> bool:
    """Run the commands at once, each in its own namespaces. Return whether all succeeded."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="live-") as directory:
        environment = os.environ | {"TMPDIR": directory}
        workers = [
            subprocess.Popen([*_ISOLATED, *command], env=environment, start_new_session=True) for command in commands
        ]
        try:
            statuses = [worker.wait() for worker in workers]
        finally:
            for worker in workers:
                worker.kill()
            time.sleep(1)  # until the servers have stopped writing
    return not any(statuses)


def require_isolation() -> None:
    """Refuse to start servers where they could be reached: YuniKorn and Ray listen on all interfaces."""
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        sys.exit("a worker needs a network namespace that has only loopback")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@contextmanager
def installed(system: str | type[LiveCluster], programs: Path) -> Iterator[LiveCluster]:
    """Start a control plane with a system on it, and put kubectl on the PATH."""
    places = (str(programs), os.environ.get("GANGPROOF_KUBERNETES_BIN"))
    os.environ["GANGPROOF_KUBERNETES_BIN"] = os.pathsep.join(filter(None, places))
    kind = SYSTEMS[system] if isinstance(system, str) else system
    with ControlPlane(gangs=kind.has_pod_groups, users=USERS, flags=_LIGHT) as plane:
        kubectl = Path(find_program("kubectl") or "kubectl")
        os.environ.update(PATH=f"{kubectl.parent}{os.pathsep}{os.environ['PATH']}", HOME=str(plane.directory))
        yield kind(plane, programs)


def append(file: Path, line: Object) -> None:
    """Add a line to a file that other workers also write."""
    with file.open("a") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        stream.write(json.dumps(line, separators=(",", ":")) + "\n")


def missing_seeds(system: str, seeds: range, file: Path, count: int) -> Iterator[int]:
    """Yield the seeds that the file lacks, until it has `count` recordings."""
    for seed in seeds:
        done = [line.split('"', 4)[3] for line in file.read_text().splitlines() if line] if file.exists() else []
        if len(done) >= count:
            return
        if f"{system}-{seed}" not in done:
            yield seed


def record(system: str, programs: Path, seeds: range, file: Path, count: int, mode: str) -> None:
    """Be one worker. `mode` says what follows the snapshot: `fixes`, `what-if`, or nothing if it is empty."""
    missing = missing_seeds(system, seeds, file, count)
    if system == "ray":
        results = ray.RayCluster(programs, Path(tempfile.mkdtemp(prefix=""))).record(missing)
    else:
        results = _record_despite_crashes(system, programs, missing, mode)
    for seed, result in results:
        if isinstance(result, UnusableError):
            print(f"{system}-{seed}: skipped, {result}", flush=True)
        else:
            append(file, {"id": f"{system}-{seed}"} | result)
            print(f"{system}-{seed}: recorded", flush=True)


def _record_despite_crashes(
    system: str, programs: Path, seeds: Iterator[int], mode: str
) -> Iterator[tuple[int, Object | UnusableError]]:
    """Continue on new servers after a situation in which one has panicked."""
    for first in seeds:
        yield from _record_on_kubernetes(system, programs, itertools.chain([first], seeds), mode)


def _record_on_kubernetes(
    system: str, programs: Path, seeds: Iterator[int], mode: str
) -> Iterator[tuple[int, Object | UnusableError]]:
    with installed(system, programs) as cluster:
        for seed in seeds:
            rng = Random(f"{system}-{seed}")
            situation = cluster.draw(rng)
            operator_workloads.adopt(rng, situation, cluster.operator_kinds)
            if mode and situation.timeout:
                continue  # a short timeout would pass during the search
            situation.is_paused &= not mode
            try:
                yield seed, (result := _play(cluster, situation, rng, mode))
                if "error" in result.get("fix", ()):
                    return  # the servers may be broken
            except UnusableError as error:
                yield seed, error
            except RuntimeError:
                log = cluster.plane.log(str(programs / cluster.programs[0])).read_text()
                if not (panic := re.search(r"^panic: .*(\n.*){0,40}", log, re.MULTILINE)):
                    raise
                yield seed, UnusableError(f"the scheduler crashed\n{panic[0]}")
                return
            cluster.clear(situation)


def _play(cluster: LiveCluster, situation: Situation, rng: Random, mode: str) -> Object:
    question = Question(cluster, situation, rng) if mode == "what-if" else None
    cluster.set_up(situation)
    run = Run(cluster, situation, rng)
    run.submit()
    snapshot = run.snapshot()
    if question:
        asked = question.carry_out(run, snapshot)
        run.play()
        return {"what_if": asked} | recording(run, snapshot, tests_deadlock=False)
    run.require_waiting()
    fix = {"fix": apply_first(run, snapshot)} if mode else {}
    if "error" in fix.get("fix", ()):
        return fix | {"note": situation.theme, "log": run.log, "snapshot": snapshot}
    run.play()
    return fix | recording(run, snapshot)
