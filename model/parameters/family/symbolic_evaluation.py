"""Shows that a spec is one machine for all values of some parameters, so that one proof covers them all.

A spec is a Python function, which could build another machine for each argument. A parameter is *open* if all its
values are to be covered. The function gets a *stand-in* for it, which records each use and comparison. For::

    def design(jobs=2, size=2, quota=3):
        if size > quota:
            raise ValueError("no gang fits")
        m.sort(Job, jobs)
        need = m.constant("need", Job, size)
        ...

`SymbolicEvaluation` takes these steps:

1. `AcceptedPaths` calls the function once for each outcome of its comparisons. One *path* builds a machine, with
   ``size`` and ``quota`` as unknowns. The other ends in the spec's own error, so its values are left out.
2. `Comparisons` checks that all accepted paths build that machine. As a test, it also compares the machine with those
   that the function builds from ordinary values.
3. `open_element_values` finds that ``size`` may also be a tuple, with a value for each job.
4. `CoveredValues` gives the `Family`: the machine for any number of jobs, under the condition ``size <= quota``.

The package's docstring says why this is sound. Unreadable is raised wherever the argument fails.
"""

from collections.abc import Sequence
from typing import Final

from model.parameters.family.accepted_paths import AcceptedPaths
from model.parameters.family.comparisons import Comparisons
from model.parameters.family.covered_values import CoveredValues
from model.parameters.family.element_values import open_element_values
from model.parameters.family.sizes import Family
from model.parameters.family.subject import FamilySource, OpenParameters


class SymbolicEvaluation:
    """Establishes that the spec ``subject`` is one machine for all values of the parameters ``names``.

    Call ``SymbolicEvaluation(subject, names).tested().family()``. The three are separate because the test takes most of
    the time. So a caller that looks for the parameters that can be open may construct several, and test only the last.
    """

    def __init__(self, subject: FamilySource, names: Sequence[str]) -> None:
        self._parameters: Final = OpenParameters(subject, names)
        self._paths: Final = AcceptedPaths(self._parameters)
        self._comparisons: Final = Comparisons(self._parameters, self._paths)
        self._comparisons.check_same(self._paths.accepted)

    def tested(self) -> SymbolicEvaluation:
        """Compare the machine with ordinary ones at several small and large values, and return this evaluation."""
        self._comparisons.compare_at_other_values()
        return self

    def family(self) -> Family:
        """Find the parameters that have a value for each element, and return the machine for the prover."""
        tuples = open_element_values(self._parameters, self._paths, self._comparisons)
        return CoveredValues(self._parameters, self._paths, self._comparisons).family(tuples)
