"""Sweeps on real Ray and Dask clusters on this machine. ``make test-external`` installs both and runs these tests."""

import ipaddress
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import chdir, contextmanager, suppress
from pathlib import Path
from typing import Any
from unittest.mock import patch

import psutil
import pytest

import gangproof
from gangproof.runtime.backends import PRIVATE_RAY
from tests.helpers.gangproof.command_line import TOY

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("backend", ["ray", "dask"])]


@pytest.fixture
def library(backend: str) -> Any:
    with patch.dict(os.environ, PRIVATE_RAY):
        pytest.importorskip(
            {"ray": "ray.util", "dask": "distributed"}[backend], reason="make test-external ONLY=clusters"
        )
    return sys.modules[{"ray": "ray", "dask": "distributed"}[backend]]


@contextmanager
def cluster_of(library: Any) -> Iterator[str]:
    """The address of a cluster with one core, which joblib would rather not use."""
    if library.__name__ == "ray":
        with library.init("local", num_cpus=1, include_dashboard=False, object_store_memory=100 << 20) as started:
            yield started.address_info["gcs_address"]
    else:
        with dask_cluster(library, workers=1) as cluster:
            yield cluster.scheduler_address


def dask_cluster(library: Any, workers: int) -> Any:
    quiet = {"dashboard": False, "dashboard_address": "127.0.0.1:0"}
    options = {"host": "127.0.0.1", "dashboard_address": None, "scheduler_kwargs": quiet}
    return library.LocalCluster(n_workers=workers, threads_per_worker=1, **options)


def start(toy: str, folder: Path, *options: str, stderr: int | None = None) -> psutil.Popen:
    """A sweep that records which process builds each point, with its ancestors. The last point waits for ``go``."""
    lines = [
        "import os, pathlib, psutil, time",
        f"folder = pathlib.Path({str(folder)!r})",
        "lineage = [os.getpid(), *(each.pid for each in psutil.Process().parents())]",
        "(folder / f'{os.getpid()}-{jobs}-{leak}.pid').write_text(str(lineage))",
        "while jobs == 3 and leak and not (folder / 'go').exists(): time.sleep(0.05)",
    ]
    (folder / "my_spec.py").write_text(TOY.replace('"Jobs take slots."', "\n    ".join(lines)))
    words = ["sweep", toy, "jobs=1..3", "leak=false,true", "--json", f"--results={folder / 'results'}", *options]
    return psutil.Popen([sys.executable, "-m", "gangproof", *words], stdout=subprocess.PIPE, stderr=stderr)


def assert_as_local(toy: str, process: psutil.Popen, output: bytes) -> None:
    local = gangproof.sweep(toy, {"jobs": range(1, 4), "leak": [False, True]}, workers=1).to_json()
    assert process.returncode == 1
    assert [p | {"seconds": 0} for p in json.loads(output)["points"]] == [p | {"seconds": 0} for p in local["points"]]


def test_a_running_cluster_does_the_work(backend: str, library: Any, toy: str, tmp_path: Path) -> None:
    (tmp_path / "go").touch()
    with patch.dict(os.environ, PRIVATE_RAY), cluster_of(library) as address:
        process = start(toy, tmp_path, f"--backend={backend}", f"--address={address}")
        output, _ = process.communicate()
    # The sweep builds the spec too. The cluster's workers descend from this test, but not from the sweep.
    lineages = {file.stem: json.loads(file.read_text()) for file in tmp_path.glob("*.pid")}
    by_cluster = (name for name, pids in lineages.items() if os.getpid() in pids and process.pid not in pids)
    assert len({name.partition("-")[2] for name in by_cluster}) == 6
    assert_as_local(toy, process, output)


@pytest.mark.parametrize("event", ["a worker joins", "the cluster closes"])
def test_a_sweep_waits_for_the_first_worker(backend: str, event: str, library: Any, toy: str, tmp_path: Path) -> None:
    if backend != "dask":
        pytest.skip("a local Ray cannot add a worker")
    (tmp_path / "go").touch()
    with dask_cluster(library, workers=0) as cluster:
        address = cluster.scheduler_address
        process = start(toy, tmp_path, "--backend=dask", f"--address={address}", stderr=subprocess.PIPE)
        assert address in process.stderr.readline().decode()
        while len(cluster.scheduler.tasks) < 6:  # an adaptive cluster grows only for tasks
            assert process.poll() is None
            time.sleep(0.1)
        if event == "a worker joins":
            cluster.scale(1)
            output, _ = process.communicate()
            assert_as_local(toy, process, output)
            return
    _, errors = process.communicate()
    assert (process.returncode, b"Traceback" in errors) == (2, False)


@pytest.mark.usefixtures("library")
def test_its_own_cluster_is_private_keeps_points_as_they_come_and_ends(backend: str, toy: str, tmp_path: Path) -> None:
    results = tmp_path / "results"
    results.touch()
    process = start(toy, tmp_path, f"--backend={backend}", "--workers=2")
    try:
        while results.read_text().count("\n") < 2:
            assert process.poll() is None
            time.sleep(0.1)
        members, listening = process.children(recursive=True), set()
        for member in (process, *members):
            with suppress(psutil.NoSuchProcess):
                listening |= {c.laddr.ip for c in member.net_connections() if c.status == psutil.CONN_LISTEN}
    finally:
        (tmp_path / "go").touch()
        output, _ = process.communicate()
    assert listening
    assert [ip for ip in listening if not ipaddress.ip_address(ip.removeprefix("::ffff:")).is_loopback] == []
    assert [p for p in psutil.wait_procs(members, 30)[1] if p.status() != psutil.STATUS_ZOMBIE] == []
    assert_as_local(toy, process, output)


def test_a_file_of_the_user_does_not_hide_our_packages(backend: str, library: Any, toy: str, tmp_path: Path) -> None:
    for name in ("model", "specs", "reference"):
        (tmp_path / f"{name}.py").touch()
    words = ["sweep", toy, "jobs=1..3", "leak=false,true", "--json", f"--backend={backend}", "--workers=2"]
    # With -P, the folder is not on the path of the sweep itself, as for the installed command.
    process = psutil.Popen([sys.executable, "-P", "-m", "gangproof", *words], stdout=subprocess.PIPE, cwd=tmp_path)
    with chdir(tmp_path):  # an answer names a file relative to the working directory
        assert_as_local(toy, process, process.communicate()[0])
