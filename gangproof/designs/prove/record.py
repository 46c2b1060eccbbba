"""The data of a result of ``prove``, from which its answer and its JSON are written."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from model.results.exclusion import Exclusion
from model.results.proof import Proof
from specs._support.families import SpecFamily
from specs._support.slices.check import SliceReport

if TYPE_CHECKING:
    from gangproof.designs.prove.cycles import BeyondProof


@dataclass(frozen=True, slots=True, kw_only=True)
class ProofRecord(Proof):
    """The engine's proof, and what the command knows about the spec."""

    certified: int = 0
    """How many of these properties the certificate has. If it is 0, none was written."""
    not_certified: str | None = None
    """Why no certificate was written although one was asked for."""
    family: SpecFamily | None = field(default=None, repr=False)
    """With ``any_size``, the spec at all sizes, or its slice."""
    refinement: SliceReport | None = None
    """The check that the spec refines this slice, if it finished."""
    changes: tuple[str, ...] = field(default=(), repr=False, compare=False)
    """The changes in force, if the IDs of a notebook's cells cannot tell an edit."""
    defaults: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)
    """The default of each of ``parameters``."""
    about: str = field(default="", repr=False, compare=False)
    """What the spec models, in words, such as "the design document"."""
    for_any_values: str = field(default="", repr=False, compare=False)
    """For a proof at one size, the command for every size and value, if there is one."""
    beyond: BeyondProof | None = field(default=None, repr=False, compare=False)
    """For a spec with a scheduling cycle, whose proof has fixed sizes, the search at other sizes."""
    exclusion: Exclusion | None = field(default=None, repr=False, compare=False)
    """How to leave out the set of the leading violation, if the spec's author may not have meant it."""
    is_out_of_time: bool = field(default=False, repr=False, compare=False)
    """Whether the time limit has ended the work."""
    assumption: str = field(default="", repr=False)
    """The text of the option ``assume``."""
