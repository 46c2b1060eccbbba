"""`prove_any_size`: proves safety properties for any number of elements, in runs of any length."""

from __future__ import annotations

import contextlib
import functools
import itertools
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final

import numpy as np

from model.argument import Argument
from model.explain.evidence import with_evidence
from model.explore import Exploration
from model.export.columns import Column
from model.language import Expr, Machine, PropertyKind, Quantified, SpecError
from model.language.machine.relinking import inlined
from model.language.python.errors import standing_at
from model.language.terms.partial import with_definedness
from model.language.terms.properties import BUILT_IN, Property
from model.language.terms.sizes import Opaque, Size
from model.language.terms.variables import Parameter
from model.proof import AnySize, Blocked, Claimed, Lemma, Method, Proof
from model.prove.any_size.family.forms import Point
from model.prove.any_size.family.open_family import open_family
from model.prove.any_size.family.sizes import Build, Family, built, family_of, format_values, resized, sorts_sized_by
from model.prove.any_size.logic.abstraction import with_simple_guards
from model.prove.any_size.logic.effects import (
    Goal,
    parts_of,
    range_goals,
    start_of,
    staying,
    step_of,
    write_goals,
)
from model.prove.any_size.logic.invariant import Candidate, Keeping
from model.prove.any_size.logic.obligations import Obligations
from model.prove.any_size.logic.patterns import Patterns
from model.prove.any_size.logic.signature import Words
from model.prove.any_size.logic.sums import Sums
from model.prove.any_size.logic.terms import Unreadable, all_of, either, freshened
from model.prove.any_size.logic.translation import Translation
from model.prove.any_size.printing import atoms_in, claim_text
from model.prove.any_size.search.attempts import attempts
from model.prove.any_size.search.candidates import (
    Samples,
    variables_in,
)
from model.prove.any_size.search.counterexamples import Finder, Found
from model.prove.any_size.search.failures import Failure
from model.prove.any_size.search.points import Points, fixed_range_ends, thresholds_in
from model.prove.any_size.search.support import Support
from model.prove.solving import Deadline, OutOfTime
from model.trace import in_steps
from model.verdict import Outcome, PropertyVerdict

SAMPLES: Final = 20_000
"""The number of states explored for lemmas at each small size."""
_DEADLOCK: Final = "deadlock_free"
_IN_RANGE: Final = "values_in_range"
_SMALL: Final = (1, 2, 3)
_CHEAP_ATTEMPTS: Final = 2
"""The later attempts can take minutes on a false property, so a search for a counterexample comes before them."""
_DEEPER: Final = 5
"""That search visits this many times the samples of a small size, where a fault is likely."""
_MAX_FAILURES: Final = 3
"""Each counterexample to induction costs about twenty queries, and several points of that search."""

Tell = Callable[[str], None]


def prove_any_size(
    build: Build,
    parameters: Mapping[str, Any],
    *,
    properties: Collection[str] = (),
    samples: int = SAMPLES,
    time_limit: float | None = None,
    progress: Tell | None = None,
    deadline: Deadline | None = None,
    any_values: Sequence[str] = (),
) -> Proof:
    """Prove the safety properties of the spec function ``build``, or only ``properties``, for any number of elements.

    ``parameters`` has all arguments of ``build``. Size parameters only set where violations and lemmas are searched;
    the others stay fixed, except for those in ``any_values``, which `open_family` leaves open.

    A property is VIOLATED if some machine of the family violates it. It is UNKNOWN if it is
    unsupported, not inductive, or open after ``time_limit`` seconds or at ``deadline``. Raises SpecError for a liveness
    property and KeyError for an unknown one.
    """
    deadline = deadline or Deadline(time_limit)

    machines: dict[tuple[object, ...], Machine] = {}

    @functools.wraps(build)
    def with_auxiliary(**values: Any) -> Machine:
        def build_anew() -> Machine:
            return inlined(build(**values).with_auxiliary(), lambda definition: definition.stage is None)

        if any(isinstance(value, Size | Opaque) for value in values.values()):
            return build_anew()  # the call itself is what is recorded
        # A large spec takes half a second to build, and several phases ask for the same sizes. Only numbers vary.
        numbers = tuple(value for value in values.values() if type(value) in (int, tuple))
        if numbers not in machines:
            machines[numbers] = build_anew()
        return machines[numbers]

    prover = _Prover(with_auxiliary, parameters, properties, deadline, progress or (lambda _: None), any_values)
    return prover.prove(samples)


class _Prover:
    def __init__(
        self,
        build: Build,
        parameters: Mapping[str, Any],
        properties: Collection[str],
        deadline: Deadline,
        tell: Tell,
        any_values: Sequence[str] = (),
    ) -> None:
        self._any_values: Final = any_values
        self._deadline: Final = deadline
        self._build: Final = build
        self._parameters: Final = dict(parameters)
        self._tell: Final = tell
        self._machine = build(**parameters).finish()
        self._given: Final = self._machine
        self._shown: Final = self._machine.parameters or self._parameters
        self._wanted: Final = self._claims(with_definedness(self._machine, properties))
        about_runs = [p.name for p in self._machine.properties if not p.kind.is_universal]
        # Deadlock freedom takes much longer than the rest, so it is proved only on request.
        self._left_out: Final = () if properties else (*about_runs, _DEADLOCK)
        self._answers: Final[dict[str, Claimed]] = {}
        self._violated: Final[set[str]] = set()
        self._explored: Final[dict[str, int]] = {}
        self._samples: Final[list[tuple[Machine, Column, Mapping[str, Any]]]] = []
        self._finder: Final = Finder(self._build_in_time, self._parameters, deadline, tell)
        self._family: Family | None = None
        self._obligations: Obligations | None = None
        self._failures: list[Failure] = []
        self._counters = 0

    def _claims(self, properties: Collection[str]) -> dict[str, str]:
        """The names and kinds of the selected properties."""
        kinds = {p.name: p.kind.value for p in self._machine.properties if p.kind.is_universal}
        kinds |= dict(zip(BUILT_IN, ("deadlock", "range", "write"), strict=True))
        for name in properties:
            about_runs = next((p for p in self._machine.properties if p.name == name), None)
            if about_runs is not None and name not in kinds:
                raise SpecError(
                    f"{name} is of kind {about_runs.kind.value}, which cannot be proved; use `check`", about_runs.at
                )
            if name not in kinds:
                raise KeyError(f"{self._machine.name} has no property {name!r}; it has {', '.join(kinds)}")
        return {n: kind for n, kind in kinds.items() if (n in properties if properties else n != _DEADLOCK)}

    # ---- the phases

    def prove(self, samples: int) -> Proof:
        """Run all phases until the deadline."""
        try:
            self._explore(self._parameters, samples)
            self._family = family = self._find_family(samples)
            self._machine = family.machine
            for size in _SMALL:
                self._explore({**self._parameters, **dict.fromkeys(family.sizes, size)}, samples)
            for point in family.samples:
                self._explore(point, samples)
            with standing_at(self._machine.actions[0].at):
                self._induction(self._read(family), samples)
        except (Unreadable, OutOfTime) as why:
            self._all_unknown(str(why))
        with contextlib.suppress(OutOfTime):
            self._search_for_counterexamples(samples)
            self._search_fixed_ranges(samples)
        return Proof(
            self._machine.name,
            self._shown,
            tuple(self._answers[name] for name in self._wanted),
            self._left_out,
            -1,
            self._deadline.spent,
            self._any_size_result(),
            warnings=(self._given if self._any_values else self._machine).warnings,
            searches=tuple(self._finder.searches),
            subject=self._family,
        )

    def _find_family(self, samples: int) -> Family:
        self._tell("building the spec at several sizes")
        try:
            if not self._any_values:
                return family_of(self._build_in_time, self._parameters)
            return open_family(self._build_in_time, self._parameters, self._any_values, self._deadline)
        except Unreadable as why:
            for point in why.points:
                self._explore(point, samples)
            raise

    def _build_in_time(self, **values: Any) -> Machine:
        self._deadline.check()
        return self._build(**values)

    def _any_size_result(self) -> AnySize | None:
        if self._family is None:
            return None
        bounded = {value.name for value in self._family.values}
        sizes = {name: sorts for name, sorts in self._family.sizes.items() if name not in bounded}
        sorts = {
            sort.__name__: tuple(name for name, found in sizes.items() if sort.__name__ in found)
            for sort in self._machine.sorts
        }
        changes = 0 if self._obligations is None else self._obligations.proved
        return AnySize(
            sorts,
            self._family.fewer,
            self._family.compared,
            self._counters,
            changes,
            self._explored,
            values=self._family.values,
            is_restricted=self._family.known.accepted is not None,
            fixed_sizes=self._family.fixed_sizes,
        )

    def _explore(self, values: Mapping[str, Any], samples: int) -> None:
        """Explore the machine at ``values`` for violations and sample states."""
        machine = built(self._build, values)
        if machine is None:
            return
        size = self._size_text(machine, values)
        if size in self._explored:
            return
        self._deadline.check()
        self._tell(f"exploring up to {samples:,} states with {size}")
        found = Exploration(machine, max_states=samples, time_limit=self._deadline.left, stop=self._deadline.stop)
        self._explored[size] = len(found.states)
        self._violated.update(p.name for p in found.verdict.properties if p.outcome is Outcome.VIOLATED)
        self._report(self._finder.note(machine, values, found))
        self._samples.append((machine, found.states, values))

    def _size_text(self, machine: Machine, values: Mapping[str, Any]) -> str:
        size = ", ".join(f"{d.size} {sort.__name__}" for sort, d in machine.sorts.items())
        opened = format_values({name: values[name] for name in self._any_values})
        return " and ".join(filter(None, (size, opened)))

    # ---- counterexamples

    def _report(self, found: Found) -> None:
        """Answer the selected properties that ``found`` violates, even if they were given up as unknown."""
        for violation in found.violations:
            if self._any_values and violation.name == _IN_RANGE:
                # Runs that end at a range which is too small for the value would make any proof hollow.
                self._wanted.setdefault(_IN_RANGE, "range")
            if violation.name in self._undecided and violation.trace is not None:
                size = self._size_text(found.machine, found.point)
                how = f"violated after {in_steps(len(violation.trace))}" + (f" with {size}" if size else "")
                (told,) = with_evidence(found.machine, [replace(violation, how=how)])
                spent = self._deadline.spent
                self._answers[violation.name] = Claimed(told, Method.EXPLORED, seconds=spent, found_by=found.search)

    @property
    def _undecided(self) -> list[str]:
        """The selected properties that are neither proved nor violated."""
        decided = {name for name, claimed in self._answers.items() if claimed.verdict.outcome is not Outcome.UNKNOWN}
        return [name for name in self._wanted if name not in decided]

    def _search(self, points: Iterable[Point], names: Sequence[str], max_states: int) -> None:
        for found in self._finder.search(points, names, max_states):
            self._report(found)

    def _search_for_counterexamples(self, samples: int) -> None:
        if not self._undecided:
            return
        points = self._points()
        thresholds = thresholds_in(self._machine, self._undecided, self._family.open if self._family else ())
        self._search(points.promising(self._failures, thresholds), self._undecided, _DEEPER * samples)
        self._search(points.ladder(), self._undecided, samples)

    def _search_fixed_ranges(self, samples: int) -> None:
        """A proof for any value assumes `values_in_range`, which a range such as ``range(8)`` may make false."""
        if self._any_values and self._family is not None and _IN_RANGE not in self._wanted:
            points = map(self._points().beyond, fixed_range_ends(self._machine, self._family.open))
            self._search(itertools.chain.from_iterable(points), [_IN_RANGE], _DEEPER * samples)

    def _points(self) -> Points:
        build, given, family = self._build_in_time, self._parameters, self._family
        if family is not None:
            values = [value.name for value in family.values if value.name not in family.sizes]
            return Points(build, given, family.sizes, values, family.tuples)
        numbers = [name for name, value in given.items() if type(value) is int]
        sizes = {name: sorts for name in numbers if (sorts := sorts_sized_by(build, given, name, self._given))}
        return Points(build, given, sizes, [name for name in self._any_values if name not in sizes], {})

    def _note_failures(self, support: Support, parts: Sequence[Candidate]) -> None:
        self._tell("looking for the smallest sizes at which induction fails")
        blockings = itertools.chain.from_iterable(support.blockings(name, parts) for name in self._open)
        self._failures += filter(None, (blocking.failure for blocking in itertools.islice(blockings, _MAX_FAILURES)))

    def _all_unknown(self, why: str) -> None:
        for name in self._wanted:
            self._unknown(name, why)

    def _unknown(self, name: str, why: str, blocked: Blocked | None = None) -> None:
        told = PropertyVerdict(name, self._wanted[name], Outcome.UNKNOWN, why)
        self._answers.setdefault(name, Claimed(told, blocked=blocked, seconds=self._deadline.spent))

    # ---- reading

    def _read(self, family: Family) -> Translation:
        """Translate the machine. An unsupported step raises Unreadable; an unsupported property is UNKNOWN."""
        machine = self._machine
        words = Words(machine, self._deadline, family.open, family.known)
        self._obligations = Obligations(words, self._deadline)
        sums = Sums(self._obligations.prove, self._deadline.check, family.open)
        self._tell("reading the steps")
        steps = [step_of(with_simple_guards(action), sums) for action in machine.actions]
        read = Translation(words, sums, [start_of(machine, sums, family.known.starts), *steps])
        ends = family.known.ends
        read.goals = [{_IN_RANGE: range_goals(s, ends), "one_write_per_cell": write_goals(s)} for s in read.steps]
        for variable in machine.variables:
            if variable.name in family.open and any(end is None for end in ends.get(variable.name, (None,))):
                cause = "a parameter in a way that is not known" if self._any_values else "a size"
                read.unread[_IN_RANGE] = f"{variable.at}: the range of {variable.label} depends on {cause}"
        for p in machine.properties:
            if p.name in self._open or (p.kind is PropertyKind.ALWAYS and p.name not in self._violated):
                self._read_claim(read, p)
        if _DEADLOCK in self._open:
            self._read_deadlock(read, family)
        return read

    def _read_deadlock(self, read: Translation, family: Family) -> None:
        try:
            if family.fewer:
                raise Unreadable(f"at {family.fewer[0]} the spec has fewer actions")
            read.some_step = read.sums.normal(freshened(_some_step(self._machine)))
        except Unreadable as why:
            read.unread[_DEADLOCK] = str(why)

    def _read_claim(self, read: Translation, p: Property) -> None:
        parts = parts_of(freshened(p.condition))
        try:
            if p.kind is PropertyKind.ALWAYS:
                bodies = [(symbols, read.sums.normal(body)) for symbols, body in parts]
                read.candidates += [Candidate(s, body, p.name, variables_in(body)) for s, body in bodies]
                return
            for step, goals in zip(read.steps[1:], read.goals[1:], strict=True):
                goals[p.name] = [Goal(symbols, step.across(body), p.at) for symbols, body in parts]
        except Unreadable as why:
            read.unread[p.name] = str(why)

    # ---- induction

    def _induction(self, read: Translation, samples: int) -> None:
        for name, why in read.unread.items():
            if name in self._wanted:
                self._unknown(name, why)
        if not self._open:
            return
        patterns = Patterns(read.words)
        implying = {}
        if read.some_step is not None:
            implying[_DEADLOCK] = Keeping(staying(read.sums), patterns, {_DEADLOCK: [Goal((), read.some_step)]})
        supports = []
        for keeping, tried in attempts(
            read, patterns, self._in_its_words(), lambda name: name in self._open, self._tell
        ):
            support = Support(keeping, tried, self._deadline)
            support.implying.update(implying.items())
            supports.append(support)
            self._attempt(support, read.candidates)
            if self._open and len(supports) == _CHEAP_ATTEMPTS:
                self._note_failures(support, read.candidates)
                self._search_for_counterexamples(samples)
            if not self._open:
                return
        for name in self._open:
            # The queries of the last resort are often too large to show a state.
            self._blocked_by(name, supports[:-1], read.candidates)

    @property
    def _open(self) -> list[str]:
        """The selected properties that have no answer yet."""
        return [name for name in self._wanted if name not in self._answers]

    def _attempt(self, support: Support, parts: Sequence[Candidate]) -> None:
        """Answer each property as soon as it is proved, so that a time limit loses none. Then shorten the proofs."""
        proved = []
        for name in self._open:
            self._tell(f"proving {name} with {len(support.holding)} candidate lemmas")
            if (invariant := support.of(name, parts)) is not None:
                self._holds(name, invariant)
                proved.append(name)
            self._counters = len({counter for keeping in support.keeping for counter in keeping.counters})
        if self._open or _DEADLOCK in proved:
            return
        self._tell("looking for the lemmas that are needed")
        about_steps = [name for name in proved if all(part.claim != name for part in parts)]
        shorter = Support(support.keeping, support.fewer(about_steps), self._deadline)
        for name in proved:
            if (invariant := shorter.of(name, parts)) is not None:
                self._holds(name, invariant)

    def _in_its_words(self) -> Samples:
        """The samples as states of the translated machine."""
        assert self._family is not None
        parameters = self._family.known.parameters
        found = []
        for other, states, values in self._samples:
            if any(isinstance(values[name], tuple) and not table.sorts for name, table in parameters.items()):
                continue  # the proof does not cover this tuple
            machine = resized(self._machine, {sort.__name__: declared.size for sort, declared in other.sorts.items()})
            machine.tables = [*other.tables, *(_filled(table, values, machine) for table in parameters.values())]
            found.append((machine, np.asfortranarray(states)))  # templates read whole columns
        return found

    def _blocked_by(self, name: str, supports: Sequence[Support], parts: Sequence[Candidate]) -> None:
        blocking = next(filter(None, (support.blocking(name, parts) for support in reversed(supports))), None)
        if blocking is None:
            self._unknown(name, "the induction for any size is too large to decide")
            return
        how = f"not inductive for any size: {blocking.step.name} may break it"
        blocked = Blocked(1, blocking.state, blocking.step.name)
        if (failure := blocking.failure) is not None:
            self._failures.insert(0, failure)
            blocked = replace(
                blocked, conditions=failure.conditions, instance=failure.call, sizes=self._points().sizes_at(failure)
            )
        self._unknown(name, how, blocked)

    def _holds(self, name: str, rests_on: Sequence[Candidate]) -> None:
        why = "implied by the invariant" if name == _DEADLOCK else "inductive"
        lemmas = tuple(Lemma(claim_text(c.symbols, c.body), atoms_in(c.body)) for c in rests_on if c.claim is None)
        helpers = tuple(dict.fromkeys(c.claim for c in rests_on if c.claim is not None and c.claim != name))
        count = "1 lemma" if len(lemmas) == 1 else f"{len(lemmas)} lemmas"
        how = f"{why} for any size{' and value' if self._any_values else ''}" + (f", with {count}" if lemmas else "")
        if helpers and not lemmas:
            how += f", with {', '.join(helpers)}"
        told = PropertyVerdict(name, self._wanted[name], Outcome.HOLDS, how)
        others = [c for c in rests_on if c.claim != name]
        argument = Argument(
            invariants=(name,) if self._wanted[name] == PropertyKind.ALWAYS.value else (),
            lemmas=tuple(Quantified("all", c.symbols, c.body) if c.symbols else c.body for c in others),
        )
        spent = self._deadline.spent
        self._answers[name] = Claimed(told, Method.ANY_SIZE, 1, lemmas, helpers, seconds=spent, argument=argument)


def _filled(parameter: Parameter, values: Mapping[str, Any], machine: Machine) -> Parameter:
    """``parameter`` with its value among ``values``."""
    value = values[parameter.label]
    positions = itertools.product(*map(machine.values, parameter.sorts))
    entries = {position: value[position[0]] if isinstance(value, tuple) else value for position in positions}
    return Parameter(parameter.label, parameter.sorts, entries)


def _some_step(machine: Machine) -> Expr:
    """Some action is enabled, or the state is terminal."""
    options: list[Expr] = [t.condition for t in machine.terminals]
    for action in machine.actions:
        guard = all_of(g.condition for g in action.guards)
        options.append(Quantified("any", action.symbols, guard) if action.symbols else guard)
    found = options[0]
    for option in options[1:]:
        found = either(found, option)
    return found


__all__ = ["SAMPLES", "prove_any_size"]
