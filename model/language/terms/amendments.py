"""What a variation has changed in the Python code of a spec: its helpers and its enums.

A helper is plain Python, and leaves no trace of itself that a variation could edit. So the variation reads the bodies
again, and meanwhile each call of the helper goes to its replacement. For example, after

    new.replace_helper("fits", lambda j, old: old(j) & ~held[j])

a body's call ``fits(j)`` runs the lambda. That takes the arguments that it names, and ``old`` calls the helper as it
was. A second replacement gets the first as ``old``, so the replacements of one helper form a chain.

`Amendments` is the value that a machine keeps. `amending` puts it in force while bodies are read, and
`redirected_helpers` diverts the calls of one body. Uses of a helper outside the bodies cannot be read again.
`variations.missed` refuses those.
"""

from __future__ import annotations

import contextlib
import enum
import functools
import inspect
import pkgutil
from collections import OrderedDict
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from types import FunctionType, GeneratorType, MethodType
from typing import TYPE_CHECKING, Any, NoReturn

from gangproof.runtime.signatures import signature_of
from model.language.python.errors import SpecError, definition, where
from model.language.python.redirection import BORROWING, as_read, code_of, copy_of, redirected
from model.language.terms.environments import Environment
from model.language.terms.types import WIDER_ENUMS

if TYPE_CHECKING:
    from model.language.machine.machine import Machine
    from model.language.terms.components import Action

OLD = "old"
"""The parameter by which a replacement gets what it replaces."""

_MAX_DEPTH = 30  # enough for a helper that recurses over Python values, and far below Python's own limit


@dataclass(frozen=True, eq=False)
class Replacement:
    """``function`` runs in place of ``helper``, or of the ``earlier`` replacement of that helper."""

    helper: FunctionType
    is_method: bool
    signature: inspect.Signature
    """What a caller may pass: the helper's parameters, and those that the replacements have added."""
    defaults: Mapping[str, object]
    """The defaults that ``function`` and the earlier replacements give to those parameters."""
    function: FunctionType
    """A copy of ``written`` with the helper's name, which listings show."""
    written: FunctionType
    """The user's own function."""
    own_signature: inspect.Signature
    """The parameters that ``function`` takes."""
    earlier: Replacement | FunctionType
    """What ``old`` calls."""
    environment: Environment
    """The values that the names in ``function`` had when it was given."""

    def with_earlier(self) -> list[Replacement]:
        """Return this replacement, and those before it."""
        return [self, *(self.earlier.with_earlier() if isinstance(self.earlier, Replacement) else ())]

    def environments(self) -> list[Environment]:
        """Return its own environment, and those of the replacements before it."""
        return [replacement.environment for replacement in self.with_earlier()]

    @property
    def stands_alone(self) -> bool:
        """Whether it would be the same without the earlier replacements."""
        calls_old = OLD in self.own_signature.parameters
        inherits_a_default = self.defaults.keys() - _defaults_of(self.own_signature).keys()
        return not calls_old and not inherits_a_default


@dataclass(frozen=True)
class Amendments:
    """The replacement of each helper, and for each enum the one that has gained members."""

    helpers: Mapping[FunctionType, Replacement] = field(default_factory=dict)
    enums: Mapping[type[enum.Enum], type[enum.Enum]] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.helpers or self.enums)

    def replacing_functions(self) -> set[FunctionType]:
        """Return the functions that were given as replacements."""
        return {replacement.written for latest in self.helpers.values() for replacement in latest.with_earlier()}

    def with_helper(self, helper: FunctionType | MethodType, function: FunctionType) -> Amendments:
        """Return these amendments, and ``function`` in place of ``helper``."""
        plain = plain_function(helper)
        with BORROWING:  # another thread may have redirected the helper
            signature = signature_of(plain)
            own = signature_of(function)
            known = list(signature_of(helper).parameters)
        earlier = self.helpers.get(plain)
        if earlier is not None:
            known += [name for name in earlier.signature.parameters if name not in signature.parameters]
            signature = earlier.signature
        parameters_among(function, [*known, OLD], plain.__name__)  # raises for an unknown one
        inherited_defaults = {} if earlier is None else earlier.defaults
        replacement = Replacement(
            helper=plain,
            is_method=plain is not helper,
            signature=_with_new_parameters(signature, own),
            defaults={**inherited_defaults, **_defaults_of(own)},
            function=copy_of(function, plain.__name__),
            written=function,
            own_signature=own,
            earlier=_as_old(earlier or plain),
            environment=Environment(function),
        )
        return Amendments({**self.helpers, plain: replacement}, self.enums)

    def with_enum(self, old: type[enum.Enum], new: type[enum.Enum]) -> Amendments:
        """Return these amendments, and ``new`` in place of ``old`` and of the enums that ``old`` stands for."""
        enums = {first: new if latest is old else latest for first, latest in self.enums.items()}
        return Amendments(self.helpers, {**enums, old: new})


def _defaults_of(signature: inspect.Signature) -> dict[str, object]:
    """Return the default of each parameter that has one. That of ``old`` is never used."""
    parameters = (parameter for parameter in signature.parameters.values() if parameter.name != OLD)
    return {parameter.name: parameter.default for parameter in parameters if parameter.default is not parameter.empty}


def _with_new_parameters(signature: inspect.Signature, own: inspect.Signature) -> inspect.Signature:
    """Return ``signature`` with the parameters that only ``own`` has. These have defaults, so old calls still work."""
    parameters = list(signature.parameters.values())
    # After ``*rest``, a new positional parameter would take one of the old arguments.
    has_star = any(parameter.kind is parameter.VAR_POSITIONAL for parameter in parameters)
    first_allowed = inspect.Parameter.KEYWORD_ONLY if has_star else inspect.Parameter.POSITIONAL_OR_KEYWORD
    for name, parameter in own.parameters.items():
        if name != OLD and name not in signature.parameters:
            parameters.append(parameter.replace(kind=max(parameter.kind, first_allowed)))
    # Python wants the kinds in order. The sort is stable, so a new parameter is the last of its kind.
    return signature.replace(parameters=sorted(parameters, key=lambda parameter: parameter.kind))


def _as_old(replaced: Replacement | FunctionType) -> Replacement | FunctionType:
    """Listings show a helper that has been replaced as ``old_fits``, and the one before that as ``old_old_fits``."""
    if isinstance(replaced, FunctionType):
        return copy_of(replaced, f"{OLD}_{replaced.__name__}")
    function = copy_of(replaced.function, f"{OLD}_{replaced.function.__name__}")
    return replace(replaced, function=function, earlier=_as_old(replaced.earlier))


def plain_function(helper: FunctionType | MethodType) -> FunctionType:
    """Return ``helper`` without the object that it is bound to."""
    plain = helper.__func__ if isinstance(helper, MethodType) else helper
    assert isinstance(plain, FunctionType)
    return plain


def parameters_among(function: FunctionType, known: list[str], owner: str) -> tuple[str, ...]:
    """Return the parameters that ``function`` takes by name. Raise SpecError if it needs one that is not ``known``."""
    wanted = []
    for name, parameter in signature_of(function).parameters.items():
        if name in known:
            wanted.append(name)
        elif parameter.default is parameter.empty:
            raise SpecError(f"{owner} has no parameter {name}. It has {', '.join(known) or 'none'}", where())
    return tuple(wanted)


@dataclass
class Amending:
    """The bodies that run now belong to ``machine``, even if they were written for one of its bases."""

    machine: Machine
    amendments: Amendments
    is_rerun: bool
    called: set[FunctionType] = field(default_factory=set)
    """The replaced helpers that have been called."""
    arguments: list[object] = field(default_factory=list)
    """What the running body has passed to those helpers. A replacement need not use it."""
    depth: int = 0
    """How many replacements are running, one inside the other."""
    replaced: dict[str, Action] = field(default_factory=dict)
    """For an action that is read again, the action that it has replaced."""


AMENDING: ContextVar[Amending | None] = ContextVar("the variation that is being changed", default=None)


def is_rerun() -> bool:
    """Return whether the running body has been read, and checked, before."""
    current = AMENDING.get()
    return current is not None and current.is_rerun


def reader(machine: Machine) -> Machine:
    """Return the machine for which a body runs now that was written for ``machine``."""
    current = AMENDING.get()
    return current.machine if current is not None and current.is_rerun else machine


@contextlib.contextmanager
def amending(machine: Machine, rerun_with: Amendments | None = None) -> Iterator[Amending]:
    """Read new bodies with the amendments of ``machine``, or read its old bodies again with other amendments."""
    amendments = machine._amendments if rerun_with is None else rerun_with
    current = Amending(machine, amendments, is_rerun=rerun_with is not None)
    outer = AMENDING.get()
    token = AMENDING.set(current)
    enums_token = WIDER_ENUMS.set(current.amendments.enums)
    try:
        yield current
    finally:
        if outer is not None and outer.machine is machine:
            outer.called |= current.called
        AMENDING.reset(token)
        WIDER_ENUMS.reset(enums_token)


@contextlib.contextmanager
def unamended() -> Iterator[None]:
    """Build another machine inside the block, which the variation that is being changed does not affect."""
    token = AMENDING.set(None)
    enums_token = WIDER_ENUMS.set({})
    try:
        yield
    finally:
        AMENDING.reset(token)
        WIDER_ENUMS.reset(enums_token)


@contextlib.contextmanager
def redirected_helpers() -> Iterator[list[object]]:
    """Send the calls of replaced helpers to their replacements. The list collects their arguments."""
    current = AMENDING.get()
    if current is None or not current.amendments.helpers:
        yield []
        return
    current.arguments = []
    with redirected(current.amendments.helpers, _dispatch):
        yield current.arguments


def offered(helper: FunctionType, machine: Machine) -> FunctionType:
    """Return ``helper`` as a variation of ``machine`` gets it. Core words can call that, even if it is plain Python."""
    if not machine._audit.translated:
        return helper
    # By name, because that package imports this one. A spec in core words never loads it.
    callable_from_core = pkgutil.resolve_name("model.language.translation.boundary:callable_from_core")
    stand_in: FunctionType = callable_from_core(helper, machine)
    return stand_in


def _dispatch(helper: FunctionType, arguments: tuple[Any, ...], keywords: dict[str, Any]) -> object:
    """Handle a call of a redirected ``helper``."""
    current = AMENDING.get()
    if current is None or helper not in current.amendments.helpers:  # a call in another thread
        return copy_of(helper)(*arguments, **keywords)
    current.called.add(helper)
    target = current.amendments.helpers[helper]
    if current.depth > _MAX_DEPTH:
        name = helper.__name__
        raise SpecError(
            f"the replacement of {name} calls itself. To use the original, take a parameter {OLD}, and call {OLD}(...)",
            where(),
        )
    current.arguments += [*arguments, *keywords.values()]
    current.depth += 1
    try:
        return _call(target, *arguments, **keywords)
    finally:
        current.depth -= 1


def _call(target: Replacement | FunctionType, /, *arguments: Any, **keywords: Any) -> object:
    """Call a link of the chain with the arguments that were meant for the helper."""
    if isinstance(target, FunctionType):
        current = AMENDING.get()
        return as_read(target if current is None else offered(target, current.machine))(*arguments, **keywords)
    return _run_as_declared(target, _own_arguments(target, arguments, keywords))


def _own_arguments(
    replacement: Replacement, arguments: tuple[Any, ...], keywords: dict[str, Any]
) -> inspect.BoundArguments:
    """Name the arguments of a call of the helper, add ``old``, and keep those that ``replacement`` takes."""
    given = replacement.signature.bind_partial(*arguments, **keywords)
    given.arguments = OrderedDict({**replacement.defaults, **given.arguments})
    given.apply_defaults()
    if missing := [name for name in replacement.signature.parameters if name not in given.arguments]:
        raise SpecError(f"{replacement.helper.__name__} needs the argument {missing[0]}", where())
    owner = arguments[:1] if replacement.is_method else ()
    old = _Old(functools.partial(_call, replacement.earlier, *owner))
    own = inspect.BoundArguments(replacement.own_signature, OrderedDict({OLD: old, **given.arguments}))
    own.apply_defaults()  # which also drops the arguments that the function does not take
    return own


def _run_as_declared(replacement: Replacement, call: inspect.BoundArguments) -> object:
    """Run ``replacement`` with the values that its names had when it was given.

    If a name has changed since, and it is unclear which value the user means, raise SpecError.
    """
    environment = replacement.environment
    rebound = environment.rebound()
    # Once it has run, the old values are in the machine. A body that is read again has itself set the names back.
    if rebound and not environment.has_run and not is_rerun():
        raise _changed_name(replacement, rebound[0].name)
    as_read(replacement.written)  # the copy does not say whether the core can read it
    result = environment.run(lambda: as_read(replacement.function)(*call.args, **call.kwargs))
    if rebound and isinstance(result, GeneratorType | FunctionType):  # these would read the new values later
        raise _changed_name(replacement, rebound[0].name)
    return result


def _changed_name(replacement: Replacement, name: str) -> SpecError:
    return SpecError(
        f"the replacement of {replacement.helper.__name__} reads {name}, which has changed since replace_helper. Set "
        f"it before, or give the replacement a parameter {name}={name}",
        definition(replacement.function.__code__),
    )


def is_forwarding(function: object) -> bool:
    """Return whether ``function`` only passes its call on: it is a helper that is replaced now, or ``old``."""
    plain = function.__func__ if type(function) is MethodType else function
    return type(plain) is _Old or (type(plain) is FunctionType and plain.__code__ is not code_of(plain))


class _Old:
    """The helper as it was before a replacement."""

    _hint = f". It is the former helper, so call it, as in {OLD}(...)"

    def __init__(self, function: Callable[..., object]) -> None:
        self._function = function

    def __call__(self, *arguments: Any, **keywords: Any) -> object:
        return self._function(*arguments, **keywords)

    def __repr__(self) -> str:
        return OLD

    def _misused(self, *_: object) -> NoReturn:
        raise SpecError(f"{OLD} is used as a value{self._hint}", where())

    __eq__ = __ne__ = __lt__ = __le__ = __gt__ = __ge__ = __bool__ = _misused
    __add__ = __sub__ = __mul__ = __and__ = __or__ = __invert__ = _misused
    __hash__ = object.__hash__
