"""What `check` needs of each way to cover the values of a spec's parameters. `searches` lists those ways."""

import abc
from collections.abc import Iterable, Sequence

from gangproof.designs.check.exploring import Exploration
from gangproof.designs.specs import check_properties
from model.language import Machine
from model.results.verdict import Verdict


class ParameterSearch(abc.ABC):
    """A way to cover the values of a spec's parameters."""

    machine: Machine
    """The spec as built for the first set of values. A trace from another set comes with its own machine."""

    @abc.abstractmethod
    def run(self, exploration: Exploration) -> Verdict:
        """Return one verdict for all sets. ``exploration`` has the limits, and explores the machine of one set."""

    def check_properties(self, names: Iterable[str | None]) -> None:
        """Raise UnknownPropertyError unless the verdict will have each of these properties."""
        check_properties(self.machine, names)

    def check_selection(self, names: Sequence[str]) -> None:
        """Raise UnknownPropertyError unless ``only`` may name these properties."""
        self.check_properties(names)
