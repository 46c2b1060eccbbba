"""Chooses the mixtures of numbers and tuples in which a spec's function is called.

A parameter such as ``size`` may be one number, or a tuple with a value for each element. The function could build
another machine in any mixture, and n such parameters have 2**n of them. But most parameters are only *passed on*:
stored, given to other Python functions, and in the end to the language, as in ``m.constant("need", Job, size)``.
Anything else that is done with a tuple marks it as *examined* (`Record.examined`): an operator, a loop, a truth test,
``len`` and its like, any use in `by_size`, a question about its class, or a call of compiled code.

The examined parameters take every mixture. With each of those, the function is called in two extremes: all other
parameters are numbers, or all are tuples. This covers the mixtures between the extremes:

1. The extreme with the tuples examines none of them. Otherwise that one joins the examined, and we begin again.
2. So no instruction of the function depends on whether they are tuples, and any mixture runs the same instructions.
3. An error of the language could still tell a tuple from a number. It would be caught, or end a path at another line
   than in the other extreme. In both cases, every parameter counts as examined.
4. The language takes each parameter on its own, and both extremes are shown to build the same machine.
"""

import itertools
from collections.abc import Callable, Collection, Sequence

from model.language.python.errors import Location, raised_at
from model.language.terms.sizes import Record
from model.parameters.family.paths import Path
from model.parameters.family.regions import Region
from model.parameters.rejections import original_error

Mixture = tuple[str, ...]
"""The parameters that are tuples."""


def follow_mixtures(names: Sequence[str], follow: Callable[[Mixture], Sequence[Path]]) -> None:
    """Call ``follow`` on enough mixtures of ``names`` to cover all. It returns every path of its mixture."""
    paths: dict[Mixture, Sequence[Path]] = {}
    examined: list[str] = []
    while True:
        extremes = [(mixture, _with_others(mixture, names, examined)) for mixture in _subsets(examined)]
        for mixture in itertools.chain.from_iterable(extremes):
            if mixture not in paths:
                paths[mixture] = follow(mixture)
        is_alike = all(_endings(paths[numbers]) == _endings(paths[tuples]) for numbers, tuples in extremes)
        records = [path.record for found in paths.values() for path in found]
        found = _examined(names, records) if is_alike else list(names)
        if set(found) <= set(examined):
            return
        examined = found


def _endings(paths: Sequence[Path]) -> set[tuple[Region, Location | None]]:
    """The region of each path, with the line of the spec at which it is rejected, if it is."""
    return {
        (path.region, None if path.error is None else raised_at(original_error(path.error).__traceback__))
        for path in paths
    }


def _examined(names: Sequence[str], records: Collection[Record]) -> list[str]:
    if any(record.has_caught for record in records):
        return list(names)
    found = {name for record in records for name in record.examined}
    found |= {name for record in records for _, name in record.summaries}
    return [name for name in names if name in found]


def _subsets(names: Sequence[str]) -> list[Mixture]:
    return [subset for count in range(len(names) + 1) for subset in itertools.combinations(names, count)]


def _with_others(mixture: Mixture, names: Sequence[str], examined: Collection[str]) -> Mixture:
    return tuple(name for name in names if name in mixture or name not in examined)
