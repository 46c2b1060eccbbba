"""The JSON of ``prove``."""

from collections.abc import Mapping
from typing import Any, NotRequired, TypedDict

from gangproof.designs.prove.record import ProofRecord
from model.results.json_types.proofs import ProofJson


class SliceUseJson(TypedDict):
    """The spec whose slice was proved. Refinement was checked at parameters only; counts are null after a timeout."""

    of: str
    parameters: Mapping[str, Any]
    is_slice: bool | None
    states: int | None
    steps: int | None
    stutters: int | None
    removed: Mapping[str, str]


class ProveAnswer(ProofJson):
    """The properties that hold in runs of any length.

    left_out are those that only check decides. assumes are built-in properties that were not proved. All runs of up to
    length steps were searched; -1 means none. assumption is the text of --assume.
    """

    slice: SliceUseJson | None
    assumption: NotRequired[str | None]


def prove_answer(result: ProofRecord) -> ProveAnswer:
    """Write the answer of ``prove``."""
    family, report = result.family, result.refinement
    if family is None or family.slice_ is None or family.full is None:
        return {**result.to_json(), "slice": None, "assumption": result.assumption or None}
    used: SliceUseJson = {
        "of": family.full.name,
        "parameters": family.full.parameters,
        "is_slice": None if report is None else report.is_slice,
        "states": None if report is None else report.states,
        "steps": None if report is None else report.steps,
        "stutters": None if report is None else report.stutters,
        "removed": family.slice_.removed,
    }
    return {**result.to_json(), "slice": used, "assumption": None}
