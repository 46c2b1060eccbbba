"""Checks that a spec refines its abstraction."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from gangproof.designs.blocks import below_spec_line, instance_text
from gangproof.designs.specs import Spec, instance_for, takes_parameters
from gangproof.output.answer import Answer, Json
from gangproof.output.document import Block, Code, Headline, Medium, Only, Section, Table
from gangproof.runtime.arguments import fields_of
from gangproof.runtime.errors import UsageError
from gangproof.runtime.progress import shows_progress, states
from model.explore import Progress
from model.language import Machine
from model.results.json_types.common import SpecJson
from model.results.json_types.slices import RefinementJson
from model.results.wording import format_values
from specs._support.slices import Slice
from specs._support.slices.check import SliceReport, compare
from specs._support.subjects import subject_of


class SliceAnswer(SpecJson, RefinementJson):
    """Whether each step of the spec is a step of its slice, or a stutter.

    seen_as maps the spec's actions to the slice's, and follows its properties to those that imply them. removed says
    why each variable or action is left out.
    """

    slice: str
    slice_parameters: Mapping[str, Any]
    verdict: Literal["slice", "no slice"]
    follows: Mapping[str, Sequence[str]]
    removed: Mapping[str, str]


def slice_answer(result: Refinement) -> SliceAnswer:
    """Write the answer of ``slice``."""
    return {
        "spec": result.full.name,
        "parameters": result.full.parameters,
        "slice": result.small.name,
        "slice_parameters": result.small.parameters,
        "verdict": "slice" if result.is_slice else "no slice",
        **result.to_json(),
        "follows": result.definition.follows,
        "removed": result.definition.removed,
    }


@dataclass(frozen=True, slots=True, kw_only=True)
class Refinement(Answer, SliceReport):
    """The spec refines its slice if ``is_slice``. Otherwise ``first_bad`` is the nearest step that does not."""

    definition: Slice = field(repr=False)
    full: Machine = field(repr=False)
    small: Machine = field(repr=False)

    json_format = Json("slice", slice_answer)

    @property
    def exit_status(self) -> int:
        """1 unless the spec refines its slice."""
        return 0 if self.is_slice else 1

    def document(self, *, verbose: bool = False) -> Iterator[Block]:
        """Yield the verdict. ``verbose`` adds how actions and properties map to the slice."""
        return below_spec_line(self.full.name, subject_of(self.full), self._blocks(verbose=verbose))

    def _blocks(self, *, verbose: bool) -> Iterator[Block]:
        name = self.full.name
        if self.first_bad is not None:
            yield Headline(f"VIOLATED: {name} can take a step that its simplified version does not allow.")
            yield "So what gangproof proves about the simplified version (the slice) may be false of the full spec."
            yield f"The slice is {instance_text(self.small.name, self.small.parameters)}. It does not allow this step:"
            yield Code(self.first_bad.text)
            return
        sizes = format_values(self.small.parameters)
        yield Headline(
            f"HOLDS: the simplified version of {name} can do everything that the full spec can, with {sizes}."
        )
        yield (
            "So an invariant that is proved for the simplified version (the slice) is also true of the full spec at "
            "these sizes. Other sizes were not checked."
        )
        if not verbose:
            command = Code(f"gangproof prove {name} --any-size")
            yield Only(Medium.TERMINAL, [Section("To prove the invariants of the slice, run:", [command])])
            return
        yield f"The check compared all {self.steps:,} steps in the {self.states:,} states of the spec."
        yield f"{self.stutters:,} steps leave the slice unchanged. The slice has {self.slice_states:,} states."
        yield Table(("action", "in the slice"), [(action, ", ".join(seen)) for action, seen in self.seen_as.items()])
        follows = self.definition.follows
        rows = [(claim.name, ", ".join(follows[claim.name])) for claim in self.full.properties if claim.name in follows]
        yield Table(("property", "implied by these properties of the slice"), rows)
        yield left_out_table(self.definition, self.full)


def left_out_table(definition: Slice, full: Machine) -> Table:
    """Return the variables and actions of a spec that its slice leaves out."""
    names = [*(variable.name for variable in full.variables), *(action.name for action in full.actions)]
    rows = [(name, definition.removed[name]) for name in names if name in definition.removed]
    return Table(("left out of the slice", "because"), rows)


@takes_parameters
@shows_progress(states)
def check_slice(
    spec: Spec,
    /,
    *,
    max_states: int = 2_000_000,
    progress: Callable[[Progress], None] | None = None,
    **parameters: object,
) -> Refinement:
    """Check that a bundled spec behaves like its slice, which is a simplified version that is easier to prove.

    Some specs that come with gangproof have a simplified version, called a slice, which is easier to prove. A proof
    about the slice is only useful if the slice allows everything that the full spec does. This function checks that,
    for the numbers of gangs and nodes that you give. Each step of the full spec must be a step of the slice too, or
    change nothing that the slice models.

    Args:
        spec: The name of a bundled spec that has a slice, such as ``"yunikorn"``.
        max_states: Raise an error if the spec has more states than this.
        progress: A function that is called now and then with the numbers of states found so far.
        **parameters: Values for the spec's own parameters, such as ``quota=3``.

    Returns:
        The result of the check.

        - ``is_slice``: Whether the slice allows every step of the full spec
        - ``first_bad``: The first step that the slice does not allow, if any
        - ``seen_as``: For each action of the full spec, the matching actions of the slice

    Example:
        >>> gangproof.check_slice("yunikorn", apps=1, size=1, nodes=1).is_slice
        True
    """
    if isinstance(spec, Machine):
        raise UsageError("a refinement check needs the name of a bundled spec, not a machine")
    instance = instance_for(spec, "a refinement check")
    definition, sliced = instance.sliced()
    full, small = instance.machine, sliced.machine
    report = compare(definition, full, small, max_states=max_states, progress=progress)
    return Refinement(**fields_of(report), definition=definition, full=full, small=small)
