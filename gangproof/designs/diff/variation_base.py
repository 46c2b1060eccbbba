"""Builds the old spec for ``diff`` with ranges, if only a variation is given."""

import contextvars
import functools
import itertools
from typing import Any, Final

from gangproof.designs.spec_functions import base_of
from gangproof.runtime.signatures import signature_of
from model.language import Machine
from model.language.printing.describe import describe
from model.parameters.points import built
from model.parameters.ranges.lengths import default_lengths
from model.parameters.ranges.question import Question

_PROBES: Final = 6
"""Random sets, beside the lowest and the highest. Each costs two builds."""


class VariationBase:
    """The base of a ``variation``, as the old spec. ``typical`` is that base at one set."""

    def __init__(self, variation: Question, typical: Machine) -> None:
        self._variation: Final = variation
        self._typical: Final = typical
        self.is_unknown_somewhere = False
        """Whether the variation has rejected a set at which the base could not be built alone."""

    def build(self, /, **values: Any) -> Machine:
        """If the variation rejects the set, the base is built alone where that is possible, since it may accept it."""
        try:
            base = base_of(self._variation.build(**values))
        except ValueError:
            # The caller may be building with symbols, by a context variable. The probe needs ordinary builds.
            if not contextvars.Context().run(lambda: self._gets_the_same_values):
                self.is_unknown_somewhere = True
                raise
            return self._build_alone(**values)
        assert base is not None, "`machines_of` has found one"
        return base

    def _build_alone(self, /, **values: Any) -> Machine:
        function = self._typical.sized_by
        assert function is not None
        accepted = signature_of(function).parameters
        return function(**{name: value for name, value in values.items() if name in accepted})

    @functools.cached_property
    def _gets_the_same_values(self) -> bool:
        """Whether the variation passes its values on, at a few sets. It may compute them, as in ``quota=4 + spare``."""
        if self._typical.sized_by is None or base_of(self._typical):
            return False
        box = self._variation.box(default_lengths(self._variation))
        for numbers in [box.lowest, box.highest, *itertools.islice(box.in_random_order(), _PROBES)]:
            values = {**self._variation.given, **box.point(numbers)}
            if (machine := built(self._variation.build, values)) and (base := base_of(machine)):
                alone = built(self._build_alone, values)
                if alone is None or describe(alone) != describe(base):
                    return False
        return True
