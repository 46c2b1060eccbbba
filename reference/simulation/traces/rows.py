"""What the readers of traces share. Real logs have rows that cannot be jobs, which are counted and left out."""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gangproof.runtime.diagnostic import Diagnostic
from reference.cluster import Application, Caveat, Cluster, Effect, TaskGroup
from reference.errors import InputCode, InputError, input_warning, shorten
from reference.parsing.document import Field
from reference.parsing.unread_columns import unread_caveat
from reference.simulation.traces.queues import leaves_by_name, round_robin_queues, unknown_queues_text
from reference.simulation.traces.values import Ambiguous, NoJob, NoRequest, Unreadable, refuse_grouped_digits
from reference.simulation.workload import Job, Problem, Workload

Row = dict[str, str]
UNREADABLE_ROWS: Final = "unreadable rows"


@dataclass(frozen=True, slots=True)
class Submission:
    """The job of a row. ``tenant`` may name a queue. ``name`` is None if the table has no names."""

    name: str | None
    task_groups: tuple[TaskGroup, ...]
    arrival: int
    duration: int
    tenant: str = ""
    priority: int = 0
    requested: int | None = None
    weight: int = 1


@dataclass(frozen=True, slots=True)
class Trace:
    """A workload and its warnings. ``root`` (JSON) and ``lines`` (a table) give the positions for errors."""

    workload: Workload
    warnings: tuple[Diagnostic, ...] = ()
    root: Field | None = None
    skipped: int = 0
    """The number of rows that cannot be jobs."""
    has_cards: bool = False
    """Whether the format says that a fraction of a GPU is a share of one card."""
    lines: tuple[int, ...] = field(default=(), kw_only=True)
    """The line of each job, if the format is a table."""
    caveats: tuple[Caveat, ...] = field(default=(), kw_only=True)
    """They are about the rows and columns that may matter, but are not read."""

    def error(self, problem: Problem, file: str) -> InputError:
        """Return the error for ``problem``, with its position in the file."""
        if self.root is not None:
            place = self.root.list_of(problem.part)[problem.number]
            for key in problem.path:
                place = place.child(key, place.mapping().get(key))
            return place.error(problem.EXPECTED, problem.text)
        if self.lines and problem.part == "jobs":
            return InputError(problem.text, problem.EXPECTED, file, self.lines[problem.number], where=problem.path[-1])
        return InputError(problem.text, problem.EXPECTED, file, where=problem.where)

    def with_warning(self, text: str, file: str) -> Trace:
        """Return the same with one more warning."""
        return replace(self, warnings=(*self.warnings, input_warning(text, file)))

    def with_doubts(self, warnings: Sequence[Diagnostic]) -> Trace:
        """Return the same with these warnings about columns, which put every job in doubt."""
        caveats = (*self.caveats, *map(unread_caveat, warnings))
        doubts = (Diagnostic(InputCode.CAVEAT, warning.message, place=warning.place) for warning in warnings)
        return replace(self, warnings=(*self.warnings, *doubts), caveats=caveats)

    def with_assumption(self, text: str, file: str, subject: str = "trace") -> Trace:
        """Return the same with a way in which the jobs differ from those of the log. The answer lists it."""
        caveat = Caveat(subject, text, effects=Effect.NONE)
        return replace(self, warnings=(*self.warnings, caveat.as_warning(file)), caveats=(*self.caveats, caveat))


class Skipped:
    """Counts the rows of a log that cannot be jobs, by cause. Unless it ``is_log``, each row must be a job."""

    def __init__(self, file: str, *, is_log: bool = True) -> None:
        self._file, self.causes = file, Counter[str]()
        self._is_log = is_log
        self._unreadable: set[str] = set()
        self._first: dict[str, tuple[int, str]] = {}

    def add(self, line: int, error: NoJob) -> None:
        """Count a row. Raises InputError if it must not be skipped."""
        text = error.cause if error.example is None else f"{error.cause} (found {shorten(error.example)!r})"
        if isinstance(error, Ambiguous) or not (self._is_log or isinstance(error, NoRequest)):
            raise InputError(text, "", self._file, line) from None
        if isinstance(error, Unreadable):
            self._unreadable.add(error.cause)
        self.causes[error.cause] += 1
        self._first.setdefault(error.cause, (line, text))

    def warnings(self, jobs: int) -> tuple[Diagnostic, ...]:
        """Return a warning for each cause. Raises InputError if no row was a job."""
        if self.causes and not jobs:
            [(commonest, _)] = self.causes.most_common(1)
            line, text = self._first[commonest]
            raise InputError(f"no row can be used as a job: {text}", "", self._file, line)
        return tuple(self._warning(cause, jobs) for cause in self.causes)

    def caveats(self, jobs: int) -> tuple[Caveat, ...]:
        """Return a caveat for each cause whose rows may be jobs."""
        texts = (str(self._warning(cause, jobs)) for cause in self.causes if cause in self._unreadable)
        return tuple(Caveat(UNREADABLE_ROWS, text, is_about_input=True) for text in texts)

    def _warning(self, cause: str, jobs: int) -> Diagnostic:
        line, text = self._first[cause]
        share = f"{self.causes[cause]:,} of {jobs + self.causes.total():,} rows"
        message = f"skipped {share}, this one first: {text}"
        if cause in self._unreadable:
            return input_warning(message, self._file, line, code=InputCode.CAVEAT, is_doubt=True, cause=text)
        return input_warning(message, self._file, line, cause=text)


def whole_row(record: Row | int, numbers: Iterable[str], delimiter: str) -> Row:
    """Check a result of ``tables.records``, whose columns ``numbers`` are numeric. Raises NoJob."""
    if isinstance(record, int):
        raise Unreadable("it has another number of values than the header")
    if delimiter == ";":  # the locales that use semicolons write a thousand as 1.000
        for column in numbers:
            refuse_grouped_digits(record.get(column, ""), column)
    return record


def convert[R](
    file: str,
    rows: Iterable[tuple[int, R]],
    read: Callable[[R], Submission],
    cluster: Cluster,
    *,
    has_dates: bool = False,
    is_sorted: bool = False,
    is_log: bool = True,
    keeps_queues: bool = False,
    may_be_empty: bool = False,
) -> Trace:
    """Return the jobs of the numbered ``rows``. With dates, time starts at the first. Raises InputError for no job.

    With ``keeps_queues``, a job's queue is the text of its row, which the cluster need not have.
    """
    found: dict[str, Submission] = {}
    lines: dict[str, int] = {}
    skipped, repeats = Skipped(file, is_log=is_log), []
    line_before_first = None
    for line, row in rows:
        if line_before_first is None:
            line_before_first = line - 1
        try:
            job = read(row)
        except NoJob as error:
            skipped.add(line, error)
            continue
        if job.name in found:  # a requeued job has several rows
            repeats.append(line)
        name = f"job-{line - line_before_first}" if job.name is None else job.name
        if not name or name in found:
            name += f"@line-{line}"
        found[name], lines[name] = job, line
    warnings = skipped.warnings(len(found))
    if not (found or may_be_empty):
        raise InputError("the table has no jobs", "", file, 1)
    if repeats:
        text = f"{len(repeats):,} of {len(found):,} jobs repeat an earlier name, this one first; each is a separate job"
        warnings += (input_warning(text, file, repeats[0]),)
    if is_sorted:
        found = dict(sorted(found.items(), key=lambda each: each[1].arrival))
    start = min((job.arrival for job in found.values()), default=0) if has_dates else 0
    named = leaves_by_name(cluster)
    others = round_robin_queues(cluster)
    tenants = {job.tenant for job in found.values() if job.tenant}
    unknown = {tenant for tenant in tenants if tenant.lower() not in named}
    if unknown and not keeps_queues and (len(tenants) > 1 or has_queue_rules(cluster)):
        warnings += (input_warning(unknown_queues_text(unknown, cluster), file),)
    jobs = []
    for number, (name, job) in enumerate(found.items()):
        queue = (job.tenant if keeps_queues else named.get(job.tenant.lower())) or next(others)
        application = Application(name, queue, job.task_groups, number, job.weight, priority=job.priority)
        durations = (job.duration,) * len(job.task_groups)
        jobs.append(Job(application, job.arrival - start, durations, requested_ms=job.requested))
    return Trace(
        Workload(tuple(jobs)),
        warnings,
        skipped=skipped.causes.total(),
        lines=tuple(map(lines.__getitem__, found)),
        caveats=skipped.caveats(len(found)),
    )


def has_queue_rules(cluster: Cluster) -> bool:
    """Return whether it can matter to which queue a single tenant's jobs go."""
    return len(cluster.queues.leaves()) > 1 or any(queue.maximum or queue.max_applications for queue in cluster.queues)
