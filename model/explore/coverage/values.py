"""Which values the variables take in a set of packed states.

Adjacent fields are grouped into windows of a few bits, and a kernel flags each value that a window has. Of a field that
is too wide for flags, only the least and the greatest value are kept.
"""

from typing import Final

import numpy as np
from numpy.typing import NDArray

from model.explore.codegen.native import analysis_kernel
from model.explore.kernels import analyses
from model.explore.layout import Field, Layout
from model.language import Machine, VariableBase, describe_domain
from model.results.coverage import Taken

_WINDOW_BITS = 12
_MAX_BITS = 16


class Values:
    """Collects the values in states. Each thread fills its own `blank` with `look_into`, and `merge` joins them."""

    def __init__(self, machine: Machine, layout: Layout) -> None:
        self._machine: Final = machine
        self._layout: Final = layout
        self._wide: Final = [field for field in layout.fields if field.bits > _MAX_BITS]
        # Rows of word, shift, mask and first flag.
        windows: list[list[int]] = []
        self._window_of: Final[dict[Field, list[int]]] = {}
        for field in sorted(layout.fields, key=lambda each: (each.word, each.shift)):
            if 0 < field.bits <= _MAX_BITS:
                last = windows[-1] if windows else [-1, 0, 0, -1]
                if last[0] != field.word or field.shift + field.bits - last[1] > _WINDOW_BITS:
                    windows.append([field.word, field.shift, 0, last[3] + last[2] + 1])
                windows[-1][2] = (1 << field.shift + field.bits - windows[-1][1]) - 1
                self._window_of[field] = windows[-1]
        self._windows: Final = np.array(windows, np.int64)
        # The flags come first, then for each wide field its greatest value and the greatest complement of a value.
        self._flag_words: Final = (windows[-1][3] + windows[-1][2]) // 8 + 1 if windows else 0
        self._seen: Final = self.blank()

    def blank(self) -> NDArray[np.uint64]:
        """An empty accumulator."""
        return np.zeros(self._flag_words + 2 * len(self._wide), np.uint64)

    def look_into(self, states: NDArray[np.uint64], seen: NDArray[np.uint64]) -> None:
        """Add the values in the packed ``states``, of shape (n, words), to ``seen``."""
        states, windows = np.ascontiguousarray(states), self._windows
        analysis_kernel(analyses.flag_values)(
            states.ctypes.data, len(states), self._layout.words, windows.ctypes.data, len(windows), seen.ctypes.data
        )
        for field, ends in zip(self._wide, seen[self._flag_words :].reshape(-1, 2), strict=True):
            for first in range(0, len(states), 1 << _MAX_BITS):
                raw = (states[first : first + (1 << _MAX_BITS), field.word] & field.mask) >> field.shift
                np.maximum(ends, np.array([raw.max(), ~raw.min()]), out=ends)

    def merge(self, seen: NDArray[np.uint64]) -> None:
        """Merge the accumulator ``seen`` into the total."""
        flags, ends = np.split(self._seen, [self._flag_words])
        flags |= seen[: self._flag_words]
        np.maximum(ends, seen[self._flag_words :], out=ends)

    def taken(self) -> tuple[Taken, ...]:
        """The values of each variable, in order of declaration. Requires at least one state."""
        fields: dict[str, list[Field]] = {}
        for cell, field in zip(self._machine.cells(), self._layout.fields, strict=True):
            fields.setdefault(cell.variable.name, []).append(field)
        declared = (each for each in self._machine.variables if not each.is_generated)
        return tuple(self._taken(variable, fields[variable.name]) for variable in declared)

    def _raw_values(self, field: Field) -> NDArray[np.int64]:
        """The values of a field that has flags, possibly repeated."""
        if not field.bits:
            return np.zeros(1, np.int64)
        _, shift, mask, first = self._window_of[field]
        flags = self._seen.view(np.bool_)[first : first + mask + 1]
        return np.flatnonzero(flags) >> (field.shift - shift) & (1 << field.bits) - 1

    def _taken(self, variable: VariableBase, fields: list[Field]) -> Taken:
        machine, domain, size, start = self._machine, variable.domain, fields[0].size, fields[0].start
        taken: int | None = None
        if fields[0].bits <= _MAX_BITS:
            seen = np.zeros(size, np.bool_)
            for field in fields:
                seen[self._raw_values(field)] = True
            taken = int(seen.sum())
            missing = np.flatnonzero(~seen)
            breaks = np.flatnonzero(np.diff(missing) > 1) + 1
            runs = [(int(run[0]), int(run[-1])) for run in np.split(missing, breaks) if len(run)]
        else:
            ends = self._seen[self._flag_words :].reshape(-1, 2)[[self._wide.index(f) for f in fields]].max(axis=0)
            least, greatest = int(~ends[1]), int(ends[0])
            runs = [run for run in ((0, least - 1), (greatest + 1, size - 1)) if run[0] <= run[1]]
        if isinstance(domain, range):
            never = [f"{a + start}" if a == b else f"{a + start}..{b + start}" for a, b in runs]
        else:
            never = [machine.show(domain, value) for a, b in runs for value in range(a, b + 1)]
        return Taken(_display_name(machine, variable), describe_domain(domain), size, taken, tuple(never))


def _display_name(machine: Machine, variable: VariableBase) -> str:
    """The display name of ``variable``."""
    words = [view.words[variable.name] for view in machine.views if variable.name in view.words]
    return words[0] if words else variable.label
