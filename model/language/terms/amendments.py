"""What a variation has changed in the Python code of a spec: its helpers and its enums."""

from __future__ import annotations

import contextlib
import enum
import functools
import inspect
from collections import OrderedDict
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from types import FunctionType, GeneratorType, MethodType
from typing import TYPE_CHECKING, Any, NoReturn

from model.language.python.errors import SpecError, definition, where
from model.language.python.redirection import BORROWING, copy_of, redirected
from model.language.terms.environments import Environment
from model.language.terms.types import WIDER_ENUMS

if TYPE_CHECKING:
    from model.language.machine.machine import Action, Machine

OLD = "old"
"""The parameter by which a replacement gets what it replaces."""

_MAX_DEPTH = 30  # enough for a helper that recurses over Python values, and far below Python's own limit


@dataclass(frozen=True, eq=False)
class Replacement:
    """``function`` runs in place of ``helper``, or of the ``earlier`` replacement of that helper."""

    helper: FunctionType
    is_method: bool
    signature: inspect.Signature
    """That of the helper, with the parameters that the replacements have added."""
    defaults: Mapping[str, object]
    """The defaults that ``function`` and the earlier replacements give to the helper's parameters."""
    function: FunctionType
    written: FunctionType
    """The user's function, of which ``function`` is a copy with the helper's name."""
    own_signature: inspect.Signature
    earlier: Replacement | FunctionType
    environment: Environment

    def with_earlier(self) -> list[Replacement]:
        """Return this replacement, and those before it."""
        return [self, *(self.earlier.with_earlier() if isinstance(self.earlier, Replacement) else ())]

    def environments(self) -> list[Environment]:
        """Return its own environment, and those of the replacements before it."""
        return [replacement.environment for replacement in self.with_earlier()]

    @property
    def stands_alone(self) -> bool:
        """Whether it would be the same without the earlier replacements."""
        own = self.own_signature.parameters
        defaults = {name for name, parameter in own.items() if parameter.default is not parameter.empty}
        return OLD not in own and defaults >= self.defaults.keys()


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
            signature = inspect.signature(plain)
            own = inspect.signature(function)
            known = list(inspect.signature(helper).parameters)
        earlier = self.helpers.get(plain)
        if earlier is not None:
            known += [name for name in earlier.signature.parameters if name not in signature.parameters]
            signature = earlier.signature
        parameters_among(function, [*known, OLD], plain.__name__)  # raises for an unknown one
        defaults = {} if earlier is None else dict(earlier.defaults)
        for name, parameter in own.parameters.items():
            if name != OLD and parameter.default is not parameter.empty:
                defaults[name] = parameter.default
        replacement = Replacement(
            helper=plain,
            is_method=plain is not helper,
            signature=_with_new_parameters(signature, own),
            defaults=defaults,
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


def _with_new_parameters(signature: inspect.Signature, own: inspect.Signature) -> inspect.Signature:
    """Return ``signature``, and after its parameters of each kind those that only ``own`` has. They have defaults."""
    has_star = any(parameter.kind is parameter.VAR_POSITIONAL for parameter in signature.parameters.values())
    least = inspect.Parameter.KEYWORD_ONLY if has_star else inspect.Parameter.POSITIONAL_OR_KEYWORD
    new = [parameter for name, parameter in own.parameters.items() if name not in (*signature.parameters, OLD)]
    new = [parameter.replace(kind=max(parameter.kind, least)) for parameter in new]
    return signature.replace(parameters=sorted([*signature.parameters.values(), *new], key=lambda found: found.kind))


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
    for name, parameter in inspect.signature(function).parameters.items():
        if name in known:
            wanted.append(name)
        elif parameter.default is parameter.empty:
            raise SpecError(f"{owner} has no parameter {name}; it has {', '.join(known) or 'none'}", where())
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


def _dispatch(helper: FunctionType, arguments: tuple[Any, ...], keywords: dict[str, Any]) -> object:
    current = AMENDING.get()
    if current is None or helper not in current.amendments.helpers:  # a call in another thread
        return copy_of(helper)(*arguments, **keywords)
    current.called.add(helper)
    target = current.amendments.helpers[helper]
    if current.depth > _MAX_DEPTH:
        name = helper.__name__
        raise SpecError(f"the replacement of {name} calls itself; take a parameter {OLD}, and call {OLD}(...)", where())
    current.arguments += [*arguments, *keywords.values()]
    current.depth += 1
    try:
        return _call(target, *arguments, **keywords)
    finally:
        current.depth -= 1


def _call(target: Replacement | FunctionType, /, *arguments: Any, **keywords: Any) -> object:
    if isinstance(target, FunctionType):
        return target(*arguments, **keywords)
    given = target.signature.bind_partial(*arguments, **keywords)
    given.arguments = OrderedDict({**target.defaults, **given.arguments})
    given.apply_defaults()
    for name in target.signature.parameters.keys() - given.arguments.keys():
        raise SpecError(f"{target.helper.__name__} needs the argument {name}", where())
    owner = arguments[:1] if target.is_method else ()
    known = OrderedDict({OLD: _Old(functools.partial(_call, target.earlier, *owner)), **given.arguments})
    call = inspect.BoundArguments(target.own_signature, known)
    call.apply_defaults()  # which also drops the arguments that the function does not take

    # A replacement keeps the values of its names. If it has not used them yet, the new ones may be meant.
    # A body that is read again has itself set the names back.
    rebound = target.environment.rebound()
    if not rebound or target.environment.has_run or is_rerun():
        result = target.environment.run(lambda: target.function(*call.args, **call.kwargs))
        if not rebound or not isinstance(result, GeneratorType | FunctionType):  # these read their names later
            return result
    name = rebound[0].name
    raise SpecError(
        f"the replacement of {target.helper.__name__} reads {name}, which has changed since replace_helper; "
        f"set it before, or give the replacement a parameter {name}={name}",
        definition(target.function.__code__),
    )


class _Old:
    """The helper as it was before a replacement."""

    _hint = f"; it is the former helper, so call it: {OLD}(...)"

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
