"""``check --scopes`` and ``check --draws``, which go on from the given values to further sets of them.

A spec may declare *scopes*, which are named sets of values at which it is worth checking:

    m.scope("tight_quota", "The quota admits one gang at a time.", quota=2)

`Scopes` explores the given set and each of those. `Draws` does the same, and then seeks a fault in sets that it picks
itself. An `Instance` is a spec with values for its parameters, and builds its ``machine``. The user's *assumption*,
from ``--assume``, is a condition on the parameters that excludes some sets.
"""

import functools
import time
from collections.abc import Iterable
from dataclasses import replace

from gangproof.designs.check.describing import described
from gangproof.designs.check.exploring import Exploration
from gangproof.designs.check.parameter_search import ParameterSearch
from gangproof.designs.scopes import explore_scopes, in_scopes, warnings_of_omitted
from gangproof.designs.specs import Instance, check_properties
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.parallel import limited_to
from model.language.terms.components import DEFAULT_SCOPE, Scope
from model.results.merging import merged
from model.results.verdict import Verdict
from specs._support.assuming import is_excluded, nearest_included


class Scopes(ParameterSearch):
    """Explores the given set and each scope that the spec declares, and merges the verdicts.

    ``are_required`` says that the user has asked for the scopes, and that they do not just come with the draws.
    It is then an error if the spec declares none, and a scope that cannot be built is not simply left out.
    """

    _COUNTS_COSTS = True

    def __init__(self, instance: Instance, *, are_required: bool = True) -> None:
        self._first = nearest_included(instance)  # the assumption may exclude the defaults
        self.machine = self._first.machine
        self._instance = instance
        self._are_required = are_required

    @functools.cached_property
    def _declared(self) -> list[tuple[Scope, Instance]]:
        """The given set, and then each declared scope that could be built, whatever the assumption says."""
        return in_scopes(self._instance, are_required=self._are_required)

    @functools.cached_property
    def by_scope(self) -> list[tuple[Scope, Instance]]:
        """The given set, and then the declared ones that the assumption does not exclude."""
        others = [(scope, instance) for scope, instance in self._declared[1:] if not is_excluded(instance)]
        return [(DEFAULT_SCOPE, self._first), *others]

    def check_properties(self, names: Iterable[str | None]) -> None:
        # Only another scope may declare a property. Building the scopes is slow, so look there last.
        declared = {claim.name for claim in self.machine.properties}
        others = [name for name in names if name is not None and name not in declared]
        if others:
            check_properties(self.machine, others, *(instance.machine for _, instance in self.by_scope))

    def run(self, exploration: Exploration) -> Verdict:
        parts = explore_scopes(
            self.by_scope,
            functools.partial(exploration.explore, costs=self._COUNTS_COSTS),
            time_limit=exploration.time_limit,
            stop_at_first=exploration.stop_at_first,
            stop=exploration.stop,
        )
        verdict = merged(list(parts))
        omitted = warnings_of_omitted(self._declared, are_required=self._are_required)
        verdict = replace(verdict, warnings=(*verdict.warnings, *omitted))
        return described(verdict, self.machine, exploration.names, self._instance.assumption)


class Draws(Scopes):
    """Explores the scopes, and then looks for a fault in up to ``count`` drawn sets."""

    _COUNTS_COSTS = False
    """The totals of the declared sets would be read as those of all."""

    def __init__(self, instance: Instance, count: int, *, are_required: bool) -> None:
        super().__init__(instance, are_required=are_required)
        self._count = count

    def run(self, exploration: Exploration) -> Verdict:
        from gangproof.designs.check.draws import with_draws

        scoped = [instance for _, instance in self.by_scope]
        started = time.monotonic()
        verdict = super().run(exploration)
        deadline = Deadline(exploration.time_limit, exploration.stop, spent=time.monotonic() - started)
        with limited_to(cpus=exploration.threads, memory=exploration.max_memory):
            return with_draws(
                verdict,
                scoped,
                self._count,
                exploration.explore,
                deadline,
                exploration.tell,
                fixed=self._instance.values,
            )
