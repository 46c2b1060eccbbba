"""Checks that the reference code can perform every run of a spec. `specs._support.walking` checks the converse.

The code must be able to take each step that the spec enables, and both must agree afterwards. Where the code is
deterministic and the spec is not, the binding excuses the step for a declared reason, and the run ends. An excuse
covers one step, never a whole action. Unused excuses are reported, so that tests can reject them.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Protocol

from model.language import Machine
from model.results.trace import NamedState, Value
from model.semantics import State
from specs._support.walking import Call, Divergence, walked


@dataclass(frozen=True, slots=True)
class Excused:
    """A step that the code does not take. ``reason`` is a key of `Replayer.excuses`."""

    reason: str


class Replayer[Subject](Protocol):
    """A binding's interface to its code. A subject is an immutable state of the code.

    ``code`` names the code in error messages, and ``excuses`` maps short names to reasons.
    """

    @property
    def code(self) -> str: ...

    @property
    def excuses(self) -> Mapping[str, str]: ...

    def start(self) -> Subject:
        """Return the code in the spec's initial state."""
        ...

    def perform(self, subject: Subject, call: Call, before: NamedState, after: NamedState) -> Subject | Excused:
        """Return a copy of ``subject`` after ``call``, which takes the spec from ``before`` to ``after``.

        A step that is invisible to the code returns the same subject. Raise Divergence if the code cannot take it.
        """
        ...

    def observed(self, subject: Subject, shown: NamedState) -> Mapping[str, Value]:
        """Return the code's state as cells of the spec.

        ``shown`` is the spec's state. It is used to omit or undo what the code did atomically and the spec has only
        begun.
        """
        ...

    def key(self, subject: Subject) -> Hashable:
        """Return a key that is equal for subjects with the same future behaviour."""
        ...


@dataclass(slots=True)
class Replayed:
    """The result of `replay`: the number of (state, subject) pairs, and steps counted by action or excuse.

    ``unused`` lists excuses that no step needed, and ``never_made`` actions that were always excused.
    """

    depth: int
    pairs: int = 0
    made: Counter[str] = field(default_factory=Counter)
    excused: Counter[str] = field(default_factory=Counter)
    unused: frozenset[str] = frozenset()
    never_made: frozenset[str] = frozenset()


type Path = tuple[Path, Call] | None
"""A linked list of calls, with the last call outermost."""


def replay[Subject](machine: Machine, replayer: Replayer[Subject], depth: int) -> Replayed:
    """Replay all runs of at most ``depth`` steps, breadth first, visiting each (state, subject) pair once.

    Raise Divergence with the shortest run that the code cannot perform or after which the states differ.
    """
    spec, done = walked(machine), Replayed(depth)
    if depth < 0:
        raise ValueError(f"depth {depth}: expected 0 or more")
    subject = replayer.start()
    _compare(replayer, subject, spec.shown(spec.initial), None)
    level: list[tuple[State, Subject, Path]] = [(spec.initial, subject, None)]
    seen: set[tuple[State, Hashable]] = {(spec.initial, replayer.key(subject))}
    enabled: set[str] = set()
    for _ in range(depth):
        following: list[tuple[State, Subject, Path]] = []
        for state, subject, path in level:
            for call in spec.instances:
                if spec.after(state, call) is None:
                    continue
                enabled.add(call[0])
                after = _stepped(machine, state, call, path)
                made = _performed(replayer, subject, (path, call), spec.shown(state), spec.shown(after))
                if isinstance(made, Excused):
                    done.excused[_declared(replayer, made)] += 1
                    continue
                done.made[call[0]] += 1
                pair = (after, replayer.key(made))
                if pair not in seen:
                    seen.add(pair)
                    following.append((after, made, (path, call)))
        level = following
    done.pairs = len(seen)
    done.unused = frozenset(replayer.excuses) - frozenset(done.excused)
    done.never_made = frozenset(enabled) - frozenset(done.made)
    return done


def _stepped(machine: Machine, state: State, call: Call, path: Path) -> State:
    try:
        return walked(machine).step(state, call)
    except Divergence as error:
        raise Divergence(f"{_text(path)}; {error}" if path else str(error)) from None


def _performed[Subject](
    replayer: Replayer[Subject], subject: Subject, path: tuple[Path, Call], before: NamedState, after: NamedState
) -> Subject | Excused:
    try:
        made = replayer.perform(subject, path[1], before, after)
    except Divergence as error:
        raise Divergence(f"{_text(path)}: {error}") from None
    if not isinstance(made, Excused):
        _compare(replayer, made, after, path)
    return made


def _declared[Subject](replayer: Replayer[Subject], excused: Excused) -> str:
    if excused.reason not in replayer.excuses:
        raise ValueError(
            f"{excused.reason}: unknown reason to skip a step; the declared reasons are {', '.join(replayer.excuses)}"
        )
    return excused.reason


def _compare[Subject](replayer: Replayer[Subject], subject: Subject, shown: NamedState, path: Path) -> None:
    differing = [
        f"{cell}: spec {shown[cell]}, {replayer.code} {value}"
        for cell, value in replayer.observed(subject, shown).items()
        if shown[cell] != value
    ]
    if differing:
        raise Divergence(f"{_text(path)}: {', '.join(differing)}")


def _text(path: Path) -> str:
    return "; ".join(f"{name}({', '.join(arguments)})" for name, arguments in reversed(list(_calls(path)))) or "start"


def _calls(path: Path) -> Iterator[Call]:
    while path is not None:
        path, call = path
        yield call
