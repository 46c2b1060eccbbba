"""The random choices of a scheduler. A run follows a script, and running every script gives every outcome.

A reference scheduler never draws a random number. It asks `Choices`, which answers from a script: a tuple with the
position of the option to take at each choice. After the script's end, it takes the first option.

For example, a run with the empty script meets two choices, of 2 and 3 options. Its *deviations*, the scripts that
take another option at one of them, are (1,), (0, 1) and (0, 2). Each of those runs has deviations of its own, so
`every_outcome` reaches every sequence once, without knowing in advance how many choices a run makes.

A *question* is a key that names a choice, so that a run which meets the choice twice gets one answer. A choice is
*lasting* if the real scheduler may keep its outcome in later runs, instead of drawing again.
"""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence


class Choices:
    """The choices of one run. After the end of ``script``, each takes its first option."""

    def __init__(self, script: Sequence[int] = ()) -> None:
        self.script = tuple(script)
        self._counts: list[int] = []
        """How many options each choice so far has had."""
        self._answers: dict[Hashable, int] = {}
        """The number of the option that was taken for each question."""
        self._lasting: set[int] = set()
        """The positions of the lasting choices."""

    @property
    def can_persist(self) -> bool:
        """Whether the real scheduler could have this outcome in run after run, and not just once.

        That is so if every choice at which the script takes another option than the first is a lasting one.
        """
        return all(position in self._lasting for position, option in enumerate(self.script) if option)

    @property
    def made(self) -> int:
        """How many choices the run has made."""
        return len(self._counts)

    def again(self) -> Choices:
        """Return the choices for a repetition of this run."""
        return Choices(self.script)

    def detached(self) -> Choices:
        """Return choices for a side computation. They keep this run's answers, and add no choice to its record."""
        other = Choices()
        other._answers = dict(self._answers)
        return other

    def choose[T](self, options: Sequence[T], question: Hashable = None) -> T:
        """Return one of the options. A ``question`` that a run asks again gets the same answer."""
        # A single option or a repeated question is no new choice, and takes no position in the script.
        if len(options) <= 1:
            return options[0]
        if question in self._answers:
            return options[self._answers[question]]
        position = len(self._counts)
        self._counts.append(len(options))
        answer = self.script[position] if position < len(self.script) else 0
        if question is not None:
            self._answers[question] = answer
        return options[answer]

    def choose_once[T](self, options: Sequence[T], question: Hashable) -> T:
        """Like ``choose``, and mark the choice as lasting."""
        position = self.made
        option = self.choose(options, question)
        was_new_choice = self.made > position
        if was_new_choice:
            self._lasting.add(position)
        return option

    def break_tie[T](self, options: Sequence[T], question: Hashable = None, *, may_last: bool = False) -> T:
        """Choose among options that the scheduler ranks equally. With ``may_last``, the choice is lasting.

        Here it is the same as any other choice. A simulation uses a subclass, which draws ties at random but takes the
        first option in ``choose``.
        """
        return self.choose_once(options, question) if may_last else self.choose(options, question)

    def deviations(self) -> Iterator[tuple[int, ...]]:
        """Yield the scripts that repeat this run up to one choice after its script, and take another option there."""
        for position in range(len(self.script), len(self._counts)):
            same_so_far = self.script + (0,) * (position - len(self.script))
            for option in range(1, self._counts[position]):
                yield (*same_so_far, option)


class TooManyOutcomes(Exception):
    """The runs so far show that there are more scripts than the caller can try."""


def every_outcome[T](
    run: Callable[[Choices], T], make: Callable[[Sequence[int]], Choices] = Choices, *, limit: int | None = None
) -> Iterator[T]:
    """Yield the result of ``run`` under every script, starting with those that have the fewest deviations.

    ``make`` builds the choices of one run from its script.

    A ``limit`` is for a caller that needs all of them or none. TooManyOutcomes is raised as soon as more scripts than
    that are known, which is long before they have all run.
    """
    # A breadth-first search. A run may have very many deviations, so each entry is an iterator over those of one run.
    empty_script: tuple[int, ...] = ()
    untried: deque[Iterable[tuple[int, ...]]] = deque([[empty_script]])
    known_scripts = 1
    while untried:
        for script in untried.popleft():
            choices = make(script)
            outcome = run(choices)
            if limit is not None:
                known_scripts += sum(1 for _ in choices.deviations())
                if known_scripts > limit:
                    raise TooManyOutcomes
            yield outcome
            untried.append(choices.deviations())
