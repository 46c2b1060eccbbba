"""Generates a workload from the gangs of a cluster, with random arrivals and durations."""

from dataclasses import dataclass, replace

from reference.cluster import Cluster
from reference.cluster.spreading import with_own_peers
from reference.errors import InputError
from reference.simulation.chance import exponential_ms, stream
from reference.simulation.workload import Job, Workload


@dataclass(frozen=True, slots=True)
class GeneratorSettings:
    """The number of ``jobs`` (None: each gang once), and the means of the exponentially distributed times."""

    jobs: int | None = None
    interarrival_ms: int = 60_000
    duration_ms: int = 600_000


def generate(cluster: Cluster, settings: GeneratorSettings, seed: int) -> Workload:
    """Return jobs drawn from the gangs of ``cluster``, or each gang once in order if ``settings.jobs`` is None.

    Arrivals are a Poisson process that starts at time 0. Raises InputError if the cluster has no gang.
    """
    gangs = sorted(cluster.applications, key=lambda app: (app.submitted, app.name))
    if not gangs:
        raise InputError("no gang", "pending gangs in the cluster, or a trace", where="trace")
    choice, gaps, work = (stream(seed, name) for name in ("gangs", "arrivals", "durations"))
    count = len(gangs) if settings.jobs is None else settings.jobs
    digits = len(str(count))
    jobs: list[Job] = []
    arrival = 0
    for number in range(count):
        template = gangs[number if settings.jobs is None else choice.randrange(len(gangs))]
        name = template.name if settings.jobs is None else f"{template.name}-{number + 1:0{digits}}"
        gang = replace(template, name=name, submitted=number, created=0)  # its age is that of its arrival
        if settings.jobs is not None:
            gang = with_own_peers(gang)
        durations = tuple(exponential_ms(work, settings.duration_ms) for _ in gang.task_groups)
        jobs.append(Job(gang, arrival, durations, template=template.name))
        arrival += exponential_ms(gaps, settings.interarrival_ms)
    return Workload(tuple(jobs))
