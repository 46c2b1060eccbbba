"""Fast copies of a scheduler's state, which share its immutable parts."""

import io
import pickle


class Snapshot[T]:
    """A restorable copy of ``value``. Objects whose type is in ``fixed`` are shared."""

    def __init__(self, value: T, fixed: frozenset[type]) -> None:
        buffer = io.BytesIO()
        pickler = _Pickler(buffer, protocol=pickle.HIGHEST_PROTOCOL)
        pickler.fixed, pickler.shared = fixed, []
        pickler.dump(value)
        self._bytes, self._shared = buffer.getvalue(), pickler.shared

    def restore(self) -> T:
        """Return a new copy."""
        unpickler = _Unpickler(io.BytesIO(self._bytes))
        unpickler.shared = self._shared
        copied: T = unpickler.load()
        return copied


class _Pickler(pickle.Pickler):
    fixed: frozenset[type]
    shared: list[object]

    def persistent_id(self, value: object) -> int | None:
        if type(value) not in self.fixed:
            return None
        self.shared.append(value)
        return len(self.shared) - 1


class _Unpickler(pickle.Unpickler):
    shared: list[object]

    def persistent_load(self, number: int) -> object:
        return self.shared[number]
