"""Reads a helper apart from its caller, where a variation and its base call each other.

The two have different authors, and either may be in core words or in plain Python:

    def is_full(n):                                         # the base
        return used(n) >= capacity[n] or is_cordoned[n]

    busy = ~s.is_full(node)                                 # a variation, even outside any body

If one plain function sent its caller through the translation, the caller could change its meaning and its digest. So
each side is read as it stands if the core accepts it, and otherwise it is translated.

- `callable_from_core` serves a call in core words of ``new.state.helper``, or of a replacement's ``old``.
- `call_replacement` serves a translated body that calls the replacement of a helper.

Stages belong to a whole action. So a function that needs one, because it reads what it has written, cannot be read
apart. Its caller is then translated with it.
"""

import copy
import dataclasses
import functools
import itertools
from collections.abc import Hashable
from types import FunctionType
from typing import TYPE_CHECKING, Any, Final

from gangproof.runtime.owners import owner_of
from gangproof.runtime.signatures import annotations_of
from model.language.python.errors import ERRORS, SpecError, definition, raised_at, where
from model.language.python.explaining import explained
from model.language.python.origins import ORIGINS, STAGE, note_built
from model.language.python.redirection import TRANSLATOR, as_read, code_of, standing_in_for
from model.language.terms.definitions import expressions_of
from model.language.terms.expressions import Const, Expr
from model.language.terms.identity import call_checked
from model.language.terms.tracing import OPEN, Kind, Recording, Stage, check_writes
from model.language.translation.bodies import in_rounds
from model.language.translation.calls import exported
from model.language.translation.checks import attached, mark
from model.language.translation.compiling import translated
from model.language.translation.fusing import may_clash
from model.language.translation.iteration import Generated
from model.language.translation.reading import Plan, Reading, current, refuse
from model.language.translation.values import Compound, Either, is_tuple

if TYPE_CHECKING:
    from model.language.machine.machine import Machine

_FIELDS: Final = tuple(field.name for field in dataclasses.fields(Recording))
_NOT_ACCEPTED: Final = object()
"""Stands for the result of a function that must be translated."""


class _Attempt:
    """What the open body had recorded before a call, so that a call which fails can be taken back."""

    def __init__(self, recording: Recording) -> None:
        self.recording = recording
        self.before = copy.copy(recording)
        for name in _FIELDS:
            if type(value := getattr(recording, name)) in (list, dict, set):
                setattr(self.before, name, value.copy())
        self._stage = STAGE.get()
        self._origins, self._errors = ORIGINS.get(), ERRORS.get()
        self._sites = 0 if self._origins is None else self._origins.count
        self._error_count = len(self._errors or ())

    @property
    def has_own_stage(self) -> bool:
        return len(self.recording.stages) > len(self.before.stages)

    @property
    def has_effect(self) -> bool:
        return self._origins is not None and any(site.has_effect for site in self._origins.sites[self._sites :])

    @property
    def can_be_undone(self) -> bool:
        """A write that was pending before the call, such as a channel's, may have been changed in place."""
        return not (self.before.pending and self.has_effect)

    def undo(self) -> None:
        for name in _FIELDS:
            old, new = getattr(self.before, name), getattr(self.recording, name)
            if type(old) is list:  # in place, because the code around the call may hold the list
                new[:] = old
            else:
                setattr(self.recording, name, old.copy() if type(old) in (dict, set) else old)
        STAGE.set(self._stage)
        if self._origins is not None:
            self._origins.forget_since(self._sites)

    def forget_errors(self) -> None:
        """Call this once the function has been read after all."""
        if self._errors is not None:
            del self._errors[self._error_count :]


# ---- core words call plain Python


def callable_from_core(helper: FunctionType, machine: Machine) -> FunctionType:
    """Return a function that does what ``helper`` of ``machine`` does, and that core words can call anywhere."""
    return standing_in_for(helper, functools.partial(_call_from_core, helper, machine))


def _call_from_core(helper: FunctionType, machine: Machine, /, *arguments: Any, **keywords: Any) -> Any:
    if TRANSLATOR.get() is not None:
        return as_read(helper)(*arguments, **keywords)
    is_outside = OPEN.recording is None
    attempt = _Attempt(OPEN.recording or _scratch(helper, machine))
    try:
        return helper(*arguments, **keywords)
    except SpecError as error:
        refusal = error
    except Exception as error:  # noqa: BLE001  as for a body, any error may be due to plain Python
        refusal = SpecError(f"{helper.__name__}: {explained(error)}", raised_at(error.__traceback__))
    if not attempt.can_be_undone:
        raise refusal

    def run() -> Any:
        attempt.undo()
        current().skip_effects()
        start = mark()
        result = attached(start, translated(helper)(*arguments, **keywords))
        if current().needs:
            refuse(f"a statement of {helper.__name__} may raise an error, so its caller must be translated too")
        return _for_core(helper, result, attempt)

    def reading(plans: dict[Hashable, Plan]) -> Reading:
        return Reading(plans, was_core=False, is_apart=True)

    quantifiers = len(OPEN.quantifiers)
    try:
        OPEN.recording = attempt.recording
        result = in_rounds(run, reading, refusal)
    finally:
        del OPEN.quantifiers[quantifiers:]
        if is_outside:
            OPEN.recording = None
    attempt.forget_errors()
    attempt.recording.passed += [*arguments, *keywords.values()]  # the result may have only copies of them
    if isinstance(result, Expr) and not attempt.has_effect:
        note_built(result)  # by which a caller that drops the result is noticed
    return result


def _scratch(helper: FunctionType, machine: Machine) -> Recording:
    """Outside a body, a helper can only compute a value."""
    return Recording(helper.__name__, Kind.PROPERTY, machine=machine, stages=[Stage((), where())])


def _for_core(helper: FunctionType, result: Any, attempt: _Attempt) -> Any:
    """Return the result of a translated ``helper`` as core words know it. Raise SpecError if they cannot use it."""
    updates = attempt.recording.updates[len(attempt.before.updates) :]
    if attempt.has_own_stage or any(itertools.starmap(may_clash, itertools.combinations(updates, 2))):
        refuse(f"the statements of {helper.__name__} depend on each other, so its caller must be translated too")
    if _needs_translated_caller(result):
        raise SpecError(
            f"the result of {helper.__name__} is not one number, condition or element, so it exists only inside an "
            f"action or a property. Call {helper.__name__} there",
            definition(code_of(helper)),
        )
    return exported(result)


def _needs_translated_caller(value: object) -> bool:
    if is_tuple(value):
        return any(map(_needs_translated_caller, value))  # type: ignore[call-overload]
    return isinstance(value, Either | Compound | Generated | FunctionType)


# ---- plain Python calls core words


def call_replacement(replacement: FunctionType, helper: FunctionType, /, *arguments: Any, **keywords: Any) -> Any:
    """Return the result of the ``replacement`` of ``helper``, for a translated caller."""
    result = _as_it_stands(replacement, arguments, keywords)
    if result is _NOT_ACCEPTED:
        return translated(replacement)(*arguments, **keywords)
    return _kept(result) if _stands_for_a_condition(result, helper) else result


def _as_it_stands(replacement: FunctionType, arguments: tuple[Any, ...], keywords: dict[str, Any]) -> Any:
    """Return the result of ``replacement`` without translating it, or `_NOT_ACCEPTED`."""
    if any(map(_needs_translated_caller, (*arguments, *keywords.values()))):
        return _NOT_ACCEPTED
    recording = current().recording
    attempt = _Attempt(recording)
    call = functools.partial(replacement, *map(exported, arguments), **{k: exported(v) for k, v in keywords.items()})
    token = TRANSLATOR.set(None)
    try:
        result, is_watched = call_checked(call, recording.doubts) if owner_of(replacement).is_users else (call(), True)
        updates = recording.updates[len(attempt.before.updates) :]
        check_writes(dataclasses.replace(recording, updates=updates))
        is_accepted = is_watched and not attempt.has_own_stage and not _has_new_mistake(attempt)
    except Exception:  # noqa: BLE001  the translation reports it, if it is a mistake
        is_accepted = False
    finally:
        TRANSLATOR.reset(token)
    if not is_accepted or hasattr(result, "__next__") or callable(result):  # their code would run after this call
        attempt.undo()
        attempt.forget_errors()
        return _NOT_ACCEPTED
    # These count as used, although the translation may put copies in their place.
    guards = recording.guards[len(attempt.before.guards) :]
    recording.passed += [*(result if is_tuple(result) else [result]), *expressions_of(updates)]
    recording.passed += [guard.condition for guard in guards]
    return result


def _has_new_mistake(attempt: _Attempt) -> bool:
    """Whether the call has made one of the mistakes that the core reports only at the end of a body."""
    before, now = attempt.before, attempt.recording
    kinds = ("left_early", "unentered", "unwritten", "late_reads")
    return any(bool(getattr(now, kind)) and not getattr(before, kind) for kind in kinds)


def _stands_for_a_condition(result: object, helper: FunctionType) -> bool:
    """Whether ``result`` is a constant in place of a bundled helper's condition on the state."""
    is_constant = type(result) is bool or (isinstance(result, Const) and type(result.value) is bool)
    return is_constant and owner_of(helper).is_ours and annotations_of(helper).get("return") is not bool


def _kept(result: bool | Const) -> Const:
    """``fits and True`` is ``fits``. But a stored file has the digest of ``fits & True``, so the constant must stay."""
    constant = result if isinstance(result, Const) else Const(result)
    current().constants[id(constant)] = constant
    return constant
