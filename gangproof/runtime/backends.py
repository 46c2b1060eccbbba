"""The workers of a sweep: joblib's local processes (loky), or a Ray or Dask cluster.

A cluster that is started here listens on the loopback interface, has no dashboard, and ends with the sweep.
"""

import importlib
import logging
import os
import pickle
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import BrokenExecutor, CancelledError, Future
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from types import ModuleType
from typing import Any, Final
from unittest.mock import patch

from joblib import ParallelBackendBase, parallel_config

from gangproof.runtime.errors import SweepError
from gangproof.runtime.shared_names import SHARED, names_in_use
from gangproof.runtime.workers import start_worker

_LOOPBACK: Final = "127.0.0.1"
_DIED: Final = "a worker died, perhaps for lack of memory; try --max-memory or fewer --workers"
_LEAST_JOBS: Final = 64
"""joblib asks once how many jobs can run, and keeps twice as many submitted. With 1, it would run them in this process.

Workers may also join later, and an autoscaler adds them only for the tasks that it sees.
"""

PRIVATE_RAY: Final = {
    "RAY_USAGE_STATS_ENABLED": "0",
    # Keeps a node on loopback, on Linux too; read when Ray is imported.
    "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",
    # Even without usage statistics, Ray queries three cloud metadata services. The dead proxy blocks that.
    "http_proxy": f"http://{_LOOPBACK}:9",
    "no_proxy": f"{_LOOPBACK},localhost",
}
"""The environment of a Ray cluster that talks to nothing outside this machine."""


def workers_of(backend: str, workers: int, address: str | None) -> AbstractContextManager[None]:
    """Make `joblib.Parallel` run on ``workers`` local processes, or on the cluster at ``address``.

    Raises SweepError if the backend is not installed, the cluster does not answer, or a worker dies.
    """
    backends = {"loky": _loky, "ray": _ray, "dask": _dask}
    if backend not in backends:
        raise SweepError(f"unknown backend {backend!r}; choose one of {', '.join(backends)}")
    return backends[backend](workers, address)


def _optional(module: str, extra: str) -> ModuleType:
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise SweepError(f"the backend {extra} is not installed ({error}); run: pip install {module}") from None


@contextmanager
def _loky(workers: int, address: str | None) -> Iterator[None]:
    if address is not None:
        raise SweepError("--address names a cluster: it needs --backend ray or --backend dask")
    try:
        with parallel_config("loky", n_jobs=workers, initializer=start_worker, initargs=(os.getpid(), names_in_use())):
            yield
    except BrokenExecutor:
        raise SweepError(_DIED) from None


@contextmanager
def _dask(workers: int, address: str | None) -> Iterator[None]:
    distributed = _optional("distributed", "dask")
    with ExitStack() as stack:
        log = logging.getLogger("distributed.client")  # it prints tracebacks for a lost connection, which we report
        stack.callback(log.setLevel, log.level)
        log.setLevel(logging.CRITICAL)
        try:
            cluster = address or stack.enter_context(
                distributed.LocalCluster(
                    n_workers=workers,
                    threads_per_worker=1,
                    host=_LOOPBACK,
                    # Dask serves HTTP even without a dashboard, on every interface unless it is given an address.
                    dashboard_address=None,
                    scheduler_kwargs={"dashboard": False, "dashboard_address": f"{_LOOPBACK}:0"},
                    memory_limit=0,  # the explorer keeps to a budget, and answers UNKNOWN
                    silence_logs=logging.CRITICAL,
                )
            )
            client = stack.enter_context(distributed.Client(cluster))
        except (OSError, ValueError) as error:
            raise SweepError(f"no Dask cluster at {address or _LOOPBACK}: {error}") from None
        threads = sum(client.nthreads().values())
        if not threads:
            _say_waiting(f"the Dask cluster at {address}", f"dask worker {address} --nthreads 1")
        # Without pure=False, Dask would take equal calls for one task.
        executor = client.get_executor(pure=False)
        task = _cluster_task()

        def submit(batch: Callable[[], object]) -> Future[Any]:
            future: Future[Any] = executor.submit(task, distributed.protocol.pickle.dumps(batch))
            return future

        try:
            with parallel_config(_ClusterTasks(submit, threads), n_jobs=-1):
                yield
        except distributed.KilledWorker:
            raise SweepError(_DIED) from None
        except CancelledError:
            raise SweepError(f"the connection to the Dask cluster at {address or _LOOPBACK} was lost") from None


@contextmanager
def _ray(workers: int, address: str | None) -> Iterator[None]:
    with ExitStack() as stack:
        if address is None:
            stack.enter_context(patch.dict(os.environ, PRIVATE_RAY))
        ray = _optional("ray", "ray")
        if not ray.is_initialized():
            own = {"num_cpus": workers, "num_gpus": 0, "include_dashboard": False, "object_store_memory": 100 << 20}
            stack.callback(ray.shutdown)
            try:
                ray.init(
                    address or "local", logging_level=logging.ERROR, log_to_driver=False, **({} if address else own)
                )
            except (OSError, ValueError) as error:
                raise SweepError(f"no Ray cluster at {address or _LOOPBACK}: {error}") from None
        cores = int(ray.cluster_resources().get("CPU", 0))
        if not cores:
            _say_waiting(f"the Ray cluster at {address or _LOOPBACK}", "ray start --address ADDRESS")
        task = ray.remote(num_cpus=1)(_cluster_task())

        def submit(batch: Callable[[], object]) -> Future[Any]:
            future: Future[Any] = task.remote(ray.cloudpickle.dumps(batch)).future()
            return future

        try:
            with parallel_config(_ClusterTasks(submit, cores), n_jobs=-1):
                yield
        except ray.exceptions.WorkerCrashedError, ray.exceptions.OutOfMemoryError:
            raise SweepError(_DIED) from None


def _cluster_task() -> Callable[[bytes], object]:
    """A cluster puts the current folder first on a worker's path, where a user's model.py would hide our package.

    So the task settles our names before it unpickles its batch. It is nested, so that the cluster sends its code.
    """
    names = dict.fromkeys(SHARED, True) | names_in_use()

    def run(batch: bytes) -> object:
        importlib.import_module("gangproof.runtime.shared_names").follow(names)
        home = Path(importlib.import_module("gangproof").__path__[0]).parent
        sys.path.insert(0, str(home))
        try:
            importlib.import_module("solver_placement")
        finally:
            sys.path.remove(str(home))
        return pickle.loads(batch)()

    return run


def _say_waiting(cluster: str, command: str) -> None:
    """The tasks are submitted even so, because they may be what makes the cluster grow."""
    sys.stderr.write(f"Waiting for a worker: {cluster} has none yet. To start one, run: {command}\n")
    sys.stderr.flush()


class _ClusterTasks(ParallelBackendBase):  # type: ignore[misc]
    """A task of the cluster for each point.

    Ray's own joblib backend returns results only when all have finished, so an interrupted sweep could save none.
    The one for Dask fails if there is no worker yet, and does not use a cluster that has only one thread.
    """

    supports_retrieve_callback = True

    def __init__(self, start: Callable[[Callable[[], Any]], Future[Any]], cores: int) -> None:
        super().__init__()
        self._start = start
        self._cores = cores

    def effective_n_jobs(self, n_jobs: int) -> int:
        return max(_LEAST_JOBS, self._cores)

    def submit(self, func: Callable[[], Any], callback: Callable[[Future[Any]], None]) -> Future[Any]:
        future = self._start(func)
        future.add_done_callback(callback)
        return future

    def retrieve_result_callback(self, out: Future[Any]) -> Any:
        return out.result()
