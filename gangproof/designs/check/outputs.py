"""The files that `check` writes. Their names are checked before the search, which may take hours."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from gangproof.designs.check.answer import other_runs
from gangproof.designs.check.exploring import Exploration
from gangproof.designs.check.parameter_search import ParameterSearch
from gangproof.designs.check.result import Checked
from gangproof.designs.reproduction.result import Manifests
from gangproof.output.answer import with_warnings
from gangproof.runtime.arguments import StrPath
from gangproof.runtime.errors import UsageError
from gangproof.runtime.files import OutputKind, check_empty_directory, check_outputs, write_text
from model.explore import Saving
from model.explore.search.checkpoint.writing import check_target
from model.language import Machine
from model.language.terms.properties import BUILT_IN
from model.results.verdict import Verdict


@dataclass(frozen=True, kw_only=True)
class Outputs:
    """The options of `check` with these names."""

    html: Path | None
    html_for: str | None
    manifests: Path | None
    manifests_for: str | None

    def check(
        self, search: ParameterSearch, exploration: Exploration, *, checkpoint: Path | None, resume: Path | None
    ) -> None:
        """Raise UsageError if a file cannot be written, or would replace another of this run."""
        if exploration.names and self.manifests_for not in (None, *exploration.names, *BUILT_IN):
            raise UsageError(f"`manifests_for` names {self.manifests_for}, but `only` leaves out that property")
        search.check_properties([self.html_for])
        check_outputs((self.html, OutputKind.PAGE), taken=(checkpoint, resume))
        if self.manifests is not None:
            search.check_properties([self.manifests_for])
            check_empty_directory(self.manifests, [path for path in (self.html, checkpoint, exploration.spill) if path])
        elif self.manifests_for is not None:
            raise UsageError("`manifests_for` needs `manifests`")

    def write_page(self, built: Machine, result: Checked) -> None:
        """Write the answer, and a player for each counterexample."""
        if self.html is not None:
            from gangproof.designs.page import spec_page

            blocks = [*with_warnings(result, shown=self.html_for), *other_runs(result, self.html_for)]
            machines = [built, *(part.machine for part in result.scopes)]
            write_text(self.html, spec_page(result.spec, blocks, machines), OutputKind.PAGE)

    def write_manifests(self, built: Machine, verdict: Verdict, time_limit: float | None) -> Manifests | None:
        """Write the manifests, and return what their trial has found."""
        if self.manifests is None:
            return None
        from gangproof.designs.reproduction.folder import write_manifests

        if part := verdict.scope_of(verdict[self.manifests_for] if self.manifests_for else verdict.first_violation):
            built, verdict = part.machine, part.verdict
        return write_manifests(built, verdict, self.manifests_for, self.manifests, time_limit)


def saving_to(target: StrPath | None, *, every: float | None, warn: Callable[[str], None] | None) -> Saving:
    """Return how to write the checkpoint that the user has asked for."""
    if target is None:
        raise UsageError("`checkpoint_every` needs `checkpoint`")
    check_target(Path(target))
    return Saving(Path(target), every=every, warn=warn)
