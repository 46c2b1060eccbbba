"""What all tests share: Hypothesis profiles, the place of large data sets, an installed Ray."""

import atexit
import gc
import json
import os
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import coverage
import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from tests.helpers.paths import ROOT
from tests.helpers.samples import PROFILE

pytest_plugins = ["tests.helpers.stray_files", "tests.helpers.suites"]


# How long an example takes depends on the machine's load, not on the code: no deadline, no check for slow generation.
# Derandomized, so that a run that was green is green again; `thorough` looks for what is new.
settings.register_profile(
    "default", deadline=None, derandomize=True, print_blob=True, suppress_health_check=[HealthCheck.too_slow]
)
settings.register_profile("thorough", settings.get_profile("default"), derandomize=False, max_examples=1000)
settings.load_profile(PROFILE)
if settings().derandomize:
    # Hypothesis also draws the literals of all imported modules, so examples would depend on the order of the tests.
    providers._get_local_constants = lambda: providers._local_constants
# Idle BLAS threads would spin in every process that imports numpy.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
# The tests keep every CPU busy, and many count calls, which they would not see in a worker.
os.environ["GANGPROOF_WORKERS"] = "1"
# A shell ignores Ctrl-C for what it runs in the background, and the processes that tests interrupt would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_configure(config: pytest.Config) -> None:
    gc.set_threshold(20_000)
    if not hasattr(config, "workerinput"):
        # One fresh cache for this run: workers and subprocesses share it, and earlier runs cannot affect it.
        cache = tempfile.TemporaryDirectory(prefix="gangproof-cache-")
        atexit.register(cache.cleanup)  # which runs after gangproof has saved its translations
        os.environ["GANGPROOF_CACHE"] = cache.name
    elif (early := coverage.Coverage.current()) and config.getoption("cov_source"):
        # pytest-cov 7.1 starts two tracers in an xdist worker, and `no_cover` pauses only the second.
        early.stop()


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Random tests are not traced: they take the same lines hundreds of times, at nearly twice the time."""
    for item in items:
        if item.get_closest_marker("peers") and not item.path.is_relative_to(ROOT / "tests" / "model" / "export"):
            raise pytest.UsageError(f"{item.nodeid} is marked `peers`, but `make test-external` does not look there")
        if getattr(getattr(item, "function", None), "is_hypothesis_test", False):
            item.add_marker(pytest.mark.no_cover)


def pytest_collection_finish() -> None:
    """Thousands of collected tests live to the end: the garbage collector need not walk them again and again."""
    gc.freeze()


def pytest_report_header() -> str:
    """Name the profile: it decides how much a green run says."""
    return f"hypothesis profile: {PROFILE}"


@pytest.fixture(scope="session")
def large_data() -> Path:
    """GANGPROOF_DATA, the directory of data sets too large for the repository. Without it the test is skipped."""
    named = os.environ.get("GANGPROOF_DATA")
    if named is None:
        pytest.skip("set GANGPROOF_DATA to the directory of the large data sets")
    if not Path(named).is_dir():
        pytest.fail(f"GANGPROOF_DATA is {named!r}, which is not a directory")
    return Path(named).resolve()


@pytest.fixture(scope="session")
def ask_ray() -> Callable[[str, str, list[Any]], list[Any]]:
    """``ask_ray(release, script, questions)``: what Ray 2.60 or 2.48 answers through a script of bench/.

    The test is skipped where Ray is absent: ``make peer-ray`` installs it apart, or GANGPROOF_RAY names a Python that
    has it (GANGPROOF_RAY_SEED one with 2.48).
    """
    places = {"2.60": ("GANGPROOF_RAY", "peer-ray"), "2.48": ("GANGPROOF_RAY_SEED", "peer-ray-2.48")}

    def ask(release: str, script: str, questions: list[Any]) -> list[Any]:
        variable, folder = places[release]
        python = os.environ.get(variable) or str(ROOT / ".venv" / folder / "bin" / "python")
        if not Path(python).exists():
            if variable in os.environ:
                pytest.fail(f"{variable} is {python!r}, which is not there")
            pytest.skip("Ray is not installed: make peer-ray")
        lines = "".join(json.dumps(each) + "\n" for each in questions)
        done = subprocess.run(
            [python, ROOT / "bench" / script], input=lines, capture_output=True, text=True, check=True
        )
        answers = [json.loads(line) for line in done.stdout.splitlines()]
        assert len(answers) == len(questions)
        assert all(each["ray_version"].startswith(release) for each in answers)
        return answers

    return ask
