"""Ray with autoscaler v2 and its fake node provider.

Starting Ray costs more than a situation, so one cluster serves them all. Each changes the limits, and begins with the
idle nodes that the one before it has left. The idle timeout is long, and is shortened once all work has ended, so that
no timeout passes early on a slow machine.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from random import Random
from typing import Any

import yaml
from click.testing import CliRunner

from bench.live.client import Object
from bench.live.play import UnusableError
from bench.live.quiet import QuietClock
from gangproof.cli import cli

PROGRAMS = ("ray/bin/ray", "ray/bin/python")
_ADDRESS = "127.0.0.1:6379"
_HEAD = "f" * 51 + "00000"
_STORE = 80 * 2**20
_TYPES = {"cpu": {"CPU": 4}, "gpu": {"CPU": 2, "GPU": 2}}
_BUNDLES = ({"GPU": 1}, {"GPU": 1}, {"GPU": 1, "CPU": 1}, {"GPU": 2}, {"CPU": 2}, {"CPU": 3})
_ENVIRONMENT = {
    "RAY_USAGE_STATS_ENABLED": "0",
    "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",  # use 127.0.0.1 without probing for a route
    "RAY_FAKE_CLUSTER": "1",
    "RAY_enable_autoscaler_v2": "1",
    "RAY_enable_worker_prestart": "0",
    "RAY_prestart_worker_first_driver": "0",
    "RAY_worker_niceness": "0",
    "RAY_health_check_failure_threshold": "30",
    "AUTOSCALER_UPDATE_INTERVAL_S": "1",
}
# A raylet dies unless its dashboard agent starts within 15 s, so other helpers must not compete with it.
_SITE_CUSTOMIZE = """\
import os, sys
if any(each.endswith("log_monitor.py") for each in sys.orig_argv):
    os._exit(0)
if any(each.endswith("runtime_env/agent/main.py") for each in sys.orig_argv):
    os.nice(10)
"""
_QUIET, _PATIENCE = 3, 8
_LONG_TIMEOUT, _SHORT_TIMEOUT = 36_000, 6


class RayCluster:
    """It must run in a PID namespace, whose end stops Ray. `ray stop` would end other people's processes by name."""

    def __init__(self, programs: Path, home: Path) -> None:
        # While this file exists, Ray does not ask for cloud metadata.
        self._file = home / "ray_bootstrap_config.yaml"
        self._configure(1, 1, 2)
        path = f"{programs / 'ray' / 'bin'}{os.pathsep}{os.environ['PATH']}"
        os.environ.update(_ENVIRONMENT, HOME=str(home), RAY_TMPDIR=str(home), PATH=path, PYTHONPATH=str(home / "site"))
        (home / "site").mkdir()
        (home / "site" / "sitecustomize.py").write_text(_SITE_CUSTOMIZE)
        for folder in programs.glob("ray/lib/*/site-packages/ray/autoscaler/_private/fake_multi_node"):
            if not (folder / "example.yaml").exists():
                sys.exit(f"Ray's wheel lacks {folder / 'example.yaml'}: see bench/live/README.md")
        options = f"--head --num-cpus=0 --object-store-memory={_STORE} --include-dashboard=false --disable-usage-stats"
        head = os.environ | {"RAY_CLOUD_INSTANCE_ID": _HEAD, "RAY_OVERRIDE_NODE_ID_FOR_TESTING": _HEAD}
        command = ["ray", "start", *options.split(), f"--autoscaling-config={self._file}"]
        subprocess.run(command, env=head, check=True, stdout=subprocess.DEVNULL)
        driver = ["python", "-I", str(Path(__file__).with_name("ray_driver.py")), _ADDRESS]
        self._driver = subprocess.Popen(driver, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=home)
        self._seen: Object = {"states": {}, "failures": 0}
        self._log: list[str] = []
        self._started: dict[str, str] = {}
        self._stage, self._begin = "before", 0.0

    def record(self, seeds: Iterable[int]) -> Iterator[tuple[int, Object | UnusableError]]:
        for seed in seeds:
            self._log, self._started, self._stage, self._begin = [], {}, "before", time.monotonic()
            try:
                yield seed, self._play(Random(f"ray-{seed}"), seed)
            except UnusableError as error:
                yield seed, error
            for name in self._call("observe")["states"]:
                self._call("remove", name)

    def _play(self, rng: Random, seed: int) -> Object:
        theme = rng.choices(("groups", "fractions", "lost-node"), (5, 2, 2))[0]
        gpus = 2 if theme == "lost-node" else rng.choice((1, 2, 2))
        self._configure(1, gpus, most := rng.choice((2, 3, 3)))
        self._rest(_QUIET)
        gangs = self._submit(rng, theme, seed)
        if theme == "lost-node":
            self._configure(1, 1, most)
        self._rest(_PATIENCE)
        self._started = dict.fromkeys(self._running(), "before")
        if not self._waiting():
            raise UnusableError("no gang waits")
        run = CliRunner().invoke(cli, ["snapshot", "--ray", _ADDRESS, "--ray-config", str(self._file), "-o", "-"])
        if run.exit_code:
            raise RuntimeError(run.stderr)
        self._note("snapshot")
        self._stage = "work"
        while self._waiting():
            if not self._running():
                self._rest(_PATIENCE, lambda: bool(self._running()))
            if not self._running():
                self._wait_for_idle_timeout()
            if self._running():
                self._rest(_QUIET, lambda: not self._waiting())
            if not self._running() or not self._waiting():
                break
            name = rng.choice(self._running())
            self._note(f"{name} finishes")
            self._call("remove", name)
            self._rest(0, lambda: True)
        stuck = [name for name, state in self._seen["states"].items() if state == "RESCHEDULING"]
        stages = {gang: {self._started.get(name, "never") for name in names} for gang, names in gangs.items()}
        return {
            "note": theme,
            "timeouts_waited": self._stage == "timeout",
            "gangs": {
                g: "never-starts" if "never" in s else "starts-later" for g, s in stages.items() if s != {"before"}
            },
            "after_timeout": [gang for gang, s in stages.items() if "timeout" in s and "never" not in s],
            "deadlock": self._deadlock(stuck),
            "below_minimum": stuck,
            "over_quota": [],
            "log": self._log,
            "snapshot": json.loads(run.stdout),
        }

    def _submit(self, rng: Random, theme: str, seed: int) -> dict[str, list[str]]:
        """Return the names of the groups and actors, by the name of their demand."""
        gangs: dict[str, list[str]] = {}
        if theme == "fractions":
            share = rng.choice((0.4, 0.6, 0.7))
            gangs[f"{{GPU: {share}}}"] = names = [f"actor-{seed}-{i}" for i in range(rng.randint(2, 3))]
            for name in names:
                self._call("add_actor", name, share)
            self._rest(_PATIENCE, lambda: not self._waiting())
        for i in range(rng.randint(2, 4)):
            bundles = [rng.choice(_BUNDLES)] * rng.choice((1, 2, 2, 3))
            strategy = rng.choice(("PACK", "PACK", "SPREAD", "STRICT_PACK", "STRICT_SPREAD"))
            if theme == "lost-node" and i < 2:
                bundles, strategy = [{"GPU": 1}] * 2, rng.choice(("SPREAD", "SPREAD", "PACK"))
            name = f"group-{seed}-{i}"
            gangs[name] = [name]
            self._note(f"{name}: {strategy} {bundles}")
            self._call("add_group", name, bundles, strategy)
            self._rest(1, lambda: not self._waiting())
        self._rest(_QUIET, lambda: not self._waiting())
        return gangs

    def _wait_for_idle_timeout(self) -> None:
        self._note("the idle timeouts are due")
        self._stage = "timeout"
        self._configure(*self._limits, _SHORT_TIMEOUT)
        self._rest(_SHORT_TIMEOUT + _PATIENCE, lambda: bool(self._running()))
        self._configure(*self._limits)

    def _deadlock(self, stuck: list[str]) -> list[str]:
        """Two groups that lost bundles are deadlocked if they are equal, and one starts without the other."""
        if len(stuck) != 2 or not all(name.endswith(("-0", "-1")) for name in stuck):
            return []
        self._call("remove", stuck[0])
        self._rest(_PATIENCE, lambda: stuck[1] in self._running())
        return stuck if stuck[1] in self._running() else []

    def _configure(self, cpus: int, gpus: int, most: int, idle_seconds: int = _LONG_TIMEOUT) -> None:
        self._limits = cpus, gpus, most
        types = {
            name: {"resources": _TYPES[name] | {"object_store_memory": _STORE}, "node_config": {}, "max_workers": limit}
            for name, limit in (("cpu", cpus), ("gpu", gpus))
        } | {"ray.head.default": {"resources": {"CPU": 0}, "node_config": {}, "max_workers": 0}}
        flags = ("use_node_id_as_ip", "disable_node_updaters", "disable_launch_config_check", "launch_multiple")
        configuration = {
            "cluster_name": "live",
            "max_workers": most,
            "idle_timeout_minutes": idle_seconds / 60,
            "upscaling_speed": 10,
            "head_node_type": "ray.head.default",
            "provider": {"type": "fake_multinode", "head_node_id": _HEAD} | dict.fromkeys(flags, True),
            "available_node_types": types,
        }
        self._file.with_suffix(".new").write_text(yaml.safe_dump(configuration))
        self._file.with_suffix(".new").replace(self._file)

    def _call(self, *call: Any) -> Any:
        assert self._driver.stdin
        assert self._driver.stdout
        print(json.dumps(call), file=self._driver.stdin, flush=True)
        return json.loads(self._driver.stdout.readline())

    def _running(self) -> list[str]:
        return [name for name, state in self._seen["states"].items() if state in ("CREATED", "ALIVE")]

    def _waiting(self) -> list[str]:
        return [name for name in self._seen["states"] if name not in self._started]

    def _rest(self, quiet: float, is_done: Callable[[], bool] = lambda: False) -> None:
        clock, changed = QuietClock(), time.monotonic()
        deadline = changed + 180
        while time.monotonic() < deadline:
            before, self._seen = self._seen, self._call("observe")
            if self._seen["failures"] > before["failures"]:
                raise UnusableError("a node failed to start")
            if before != self._seen:
                self._note(json.dumps(self._seen))
            if before != self._seen or self._seen["launching"]:
                changed = time.monotonic()
            for name in self._running():
                self._started.setdefault(name, self._stage)
            if is_done() or clock.since(changed) > quiet:
                return
            time.sleep(0.5)
        raise UnusableError("the cluster did not come to rest")

    def _note(self, text: str) -> None:
        self._log.append(f"{time.monotonic() - self._begin:.1f} {text}")
