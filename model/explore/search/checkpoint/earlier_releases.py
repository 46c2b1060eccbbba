"""Resumes the checkpoint of an earlier release.

**Before it is read, `machine_to_resume` finds its machine.** An upgrade can change a bundled spec under the user's
hands. So the file of a bundled spec, or of a variation of one, also *carries* the whole machine, and since release
0.4.0 is *stamped* with its release.

- A file with today's digest, or with one that the first release computed, resumes with today's machine.
- So does a file of release 0.8.0 that differs only in its *checks*, the generated properties that a value is not none
  where it is read. Today a variation that changes a guard also renews the checks that contain it, and 0.8.0 did not.
- A file resumes with the machine that it carries, and a warning, if the bundled spec has changed since, another release
  wrote it, and the user's own changes are the same.
- Any other file of the same bundled spec and parameters needs ``gangproof migrate`` if it has no stamp. Only the old
  release can tell whether the spec was changed by the user or by an upgrade.

**`upgraded` rewrites its header as this release would have written it,** so that `matching` knows no earlier release.

**After it is read, `adapt_to_this_release` makes up for what it lacks.** It can have valid states, but a header that
says too little:

- It may not show that today's code packs a state into the same bits. Then we test that on the states themselves.
- It may number the *events* (violations and other things that a search watches for) differently, or the *instances*
  (actions with their arguments). Then we find the events again.

Both take about as long as the stored search did, so today's files are spared them.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from gangproof.runtime.diagnostic import Diagnostic
from model.explore.kernels import context as c
from model.explore.packing import PackedProgram, pack
from model.explore.search.checkpoint.file_format import (
    CheckpointError,
    Header,
    identity,
    read_header,
    stored_parameters,
)
from model.explore.search.checkpoint.matching import INCOMPATIBLE, is_same_call
from model.explore.search.events import read_logs
from model.explore.search.initial import initial_batches
from model.explore.search.search import Search
from model.explore.search.shard import Block, Shard
from model.language import Machine
from model.language.storage.carried import earlier_form, is_stamped, was_unpacked_from
from model.language.storage.digest import accepted_digests
from model.language.storage.kept_checks import as_in_release_0_8
from model.language.storage.upgrades import NeedsMigration, earlier_spec_warning, present_parameters
from model.language.terms.listed import listed
from model.results.doubts import ResultCode


def machine_to_resume(
    path: Path, machine: Machine, arguments: Sequence[str] = ()
) -> tuple[Machine, tuple[Diagnostic, ...]]:
    """Return the form of ``machine`` that the checkpoint was written for, and a warning if that is an earlier one.

    If there is none, return ``machine``, for which `mismatch` gives the reason. ``arguments`` are for `NeedsMigration`.
    """
    if machine.bundled is None:  # no upgrade changes a spec that is all the user's
        return machine, ()
    try:
        with path.open("rb") as file:
            header = read_header(path, file)
    except CheckpointError, OSError:
        return machine, ()
    if _is_of(header, machine) or _with_checks_of_0_8(header, machine):
        return machine, ()
    try:
        earlier = earlier_form(machine, header.get("carried"))
    except ValueError:
        raise CheckpointError(f"{path} has a machine that this version of gangproof cannot read") from None
    if earlier is not None:
        old, release = earlier
        message = earlier_spec_warning(path, release, "check it without the checkpoint")
        return old, (Diagnostic.note(ResultCode.EARLIER_RELEASE, message),)
    if not is_stamped(header.get("carried")) and is_same_call(_with_present_parameters(header, machine), machine):
        raise NeedsMigration(path, "its states are not those of today's spec", arguments)
    return machine, ()


def _with_checks_of_0_8(header: Header, machine: Machine) -> Machine | None:
    """Return ``machine`` with the checks that it had in release 0.8.0, if the file is of that and not of today's."""
    earlier = as_in_release_0_8(machine)
    return earlier if earlier and _is_of(header, earlier) and not _is_of(header, machine) else None


def _is_of(header: Header, machine: Machine) -> bool:
    """Return whether ``machine`` is the one that the file carries, or has the file's digest in any release."""
    return was_unpacked_from(machine, header.get("carried")) or header["machine"] in accepted_digests(machine)


def _is_of_first_release(header: Header) -> bool:
    """Only the headers of the first release lack this field."""
    return "symmetry" not in header


def _with_present_parameters(header: Header, machine: Machine) -> Header:
    if header["spec"] != machine.name:
        return header
    return header | {"parameters": present_parameters(header["parameters"], stored_parameters(machine))}


def upgraded(header: Header, program: PackedProgram) -> tuple[Header, PackedProgram]:
    """Return the header and the program that `mismatch` compares.

    The program is today's, or its form with the checks of release 0.8.0 if that has written the file.
    """
    earlier = _with_checks_of_0_8(header, program.machine)
    stored = program if earlier is None else pack(earlier, symmetry=program.canonical is not None)
    ours = identity(stored)
    present = _with_present_parameters(header, stored.machine)
    if _is_of(header, stored.machine):
        present = present | {"machine": ours["machine"]}
    if _is_of_first_release(header):
        # Its "code" is a digest of generated code, so `adapt_to_this_release` checks its states instead.
        present = present | {"code": ours["code"], "symmetry": ours["symmetry"]}
    return present, stored


def adapt_to_this_release(path: Path, header: Header, search: Search, stored: PackedProgram) -> None:
    """Check and complete ``search``, which was loaded from ``path``.

    ``header`` is as the file has it, and ``stored`` is the program that wrote the file.
    """
    has_checks_of_0_8 = stored is not search.program
    if (has_checks_of_0_8 or _is_of_first_release(header)) and not _StateCheck(search).passes():
        raise CheckpointError(f"{path} {INCOMPATIBLE}")
    if has_checks_of_0_8 or _has_other_instance_numbers(header, stored.machine):
        _find_events_again(search)


def _has_other_instance_numbers(header: Header, machine: Machine) -> bool:
    """Return whether the file numbers the instances of actions as releases up to 0.9.0 did.

    There, a choice among 1 and 4 also had instances for 2 and 3. Later files have ``only_options`` in their header.
    """
    has_list = any(listed(choice, action) for action in machine.actions for choice in action.choices)
    return has_list and not header.get("only_options")


def _find_events_again(search: Search) -> None:
    search.first.clear()
    blocks = search.scratch()
    for shard, block in zip(search.shards, blocks, strict=True):
        block.seen[:] = 0  # so that each event is logged at its first occurrence
        for _ in _expand_again(search, shard, block):
            pass
        shard.block.seen[:] = block.seen
    read_logs(blocks, search.levels, search.first)


def _expand_again(search: Search, shard: Shard, block: Block) -> Iterator[None]:
    """Compute the successors of the expanded states of ``shard``. Yield each time ``block`` holds some of them."""
    done = 0
    while done < shard.expanded:
        done = search.native.expand(block.address, done, min(shard.expanded, done + c.ROWS))
        yield


class _StateCheck:
    """Tests whether the loaded states are such as today's program would have stored."""

    def __init__(self, search: Search) -> None:
        self._search = search
        self._blocks = search.scratch()
        self._room = self._blocks[0].room

    def passes(self) -> bool:
        """Whether they include the initial states, are in their places, and include the successors that they should."""
        search = self._search
        initial = initial_batches(search.program, search.native, self._room)
        if not all(_are_all_found(self._look_up(states)) for states in initial):
            return False
        return all(self._are_in_place(shard) and self._has_successors(shard) for shard in range(len(search.shards)))

    def _are_in_place(self, number: int) -> bool:
        """Whether looking up each state of this shard finds that very state. Under another symmetry it would not."""
        shard = self._search.shards[number]
        for first in range(0, shard.count, self._room):
            states = shard.states[first : first + self._room]
            if not np.array_equal(self._look_up(states)[number], np.arange(first, first + len(states))):
                return False
        return True

    def _has_successors(self, number: int) -> bool:
        block = self._blocks[number]
        rounds = _expand_again(self._search, self._search.shards[number], block)
        return all(_are_all_found(self._numbers_of_states_in(block)) for _ in rounds)

    def _look_up(self, states: NDArray[np.uint64]) -> list[NDArray[np.int32]]:
        block = self._blocks[0]
        block.rewind()
        self._search.native.records(block.address, states.ctypes.data, len(states))
        return self._numbers_of_states_in(block)

    def _numbers_of_states_in(self, sender: Block) -> list[NDArray[np.int32]]:
        """For each shard, the numbers of the states that ``sender`` holds for it. A missing state gets a negative."""
        find = self._search.native.kernels.find
        return [sender.send(shard, find, block).view(np.int32) for shard, block in enumerate(self._blocks)]


def _are_all_found(numbers_by_shard: list[NDArray[np.int32]]) -> bool:
    return not any((numbers < 0).any() for numbers in numbers_by_shard)
