"""Builds a spec in each of the scopes that it declares, and checks them one after another."""

from collections.abc import Callable, Iterator, Sequence

from gangproof.designs.spec_functions import base_of
from gangproof.designs.specs import Instance, Spec, instance_for
from gangproof.runtime.arguments import value_text
from gangproof.runtime.deadline import Deadline
from gangproof.runtime.diagnostic import Diagnostic
from gangproof.runtime.errors import UsageError
from gangproof.runtime.signatures import signature_of
from model.explore.search.limits import FIRST_VIOLATION
from model.language import SpecError
from model.language.terms.components import DEFAULT_SCOPE, Scope
from model.parameters.building import BuildFailure
from model.results.doubts import ResultCode
from model.results.verdict import Outcome, ScopeVerdict, Verdict
from specs._support.loading import SpecLoadError
from specs._support.parameters import parameters_of


def in_scopes(spec: Spec, *, are_required: bool = True) -> list[tuple[Scope, Instance]]:
    """Return ``spec`` itself, and then its instance for each scope. Its own parameters override those of a scope.

    Unless they ``are_required``, it may have none, and a scope that does not fit its parameters is left out.
    An inherited scope is always left out if the variation's own signature excludes it.
    """
    instance = instance_for(spec, "`scopes`")
    if are_required and not instance.machine.scopes:
        example = 'm.scope("NAME", "What it tests.", PARAMETER=VALUE)'
        raise UsageError(
            f"{' '.join(instance.arguments)} declares no configurations for `scopes` to check. "
            f"Declare one in the spec with {example}"
        )
    known = signature_of(instance.function).parameters
    found = [(DEFAULT_SCOPE, instance)]
    for scope in instance.machine.scopes:
        if missing := [name for name in scope.parameters if name not in known]:
            if not are_required:
                continue
            raise UsageError(
                f"the declared configuration {scope.name} sets {missing[0]}, but {instance.name} has no such "
                f"parameter. Let {instance.name} take **sizes, and pass them to the spec that it changes"
            )
        assignments = assignments_in(scope, instance.assignments)
        try:
            scoped = instance.given(assignments)
            _ = scoped.machine  # an invalid scope is reported before any search
        except (SpecError, SpecLoadError) as error:
            if (instance.assignments and not are_required) or _is_excluded(scope, instance, BuildFailure(error)):
                continue
            where = f"in the declared configuration {scope.name} ({' '.join(assignments)})"
            raise SpecLoadError(f"{where}: {error}") from None
        found.append((scope, scoped))
    return found


def _is_excluded(scope: Scope, instance: Instance, failure: BuildFailure) -> bool:
    """Whether ``scope`` is inherited, and fails only because of the types or the defaults of the variation."""
    base = base_of(instance.machine)
    if base is None or scope not in base.scopes:
        return False
    is_rejected = not (instance.assignments or failure.is_crash or failure.is_refusal)
    return is_rejected or bool(_needing_a_tuple(scope, instance))


def _needing_a_tuple(scope: Scope, instance: Instance) -> list[str]:
    """The parameters to which ``scope`` gives a tuple, but which take only one value."""
    single = [parameter.name for parameter in parameters_of(instance.function) if tuple not in parameter.kinds]
    return [name for name in single if name not in instance.values and type(scope.parameters.get(name)) is tuple]


def assignments_in(scope: Scope, given: Sequence[str]) -> tuple[str, ...]:
    """Return the ``given`` assignments, and those of ``scope`` that they do not override."""
    explicit = {assignment.partition("=")[0] for assignment in given}
    own = (f"{name}={value_text(value)}" for name, value in scope.parameters.items() if name not in explicit)
    return (*given, *own)


def warnings_of_omitted(by_scope: Sequence[tuple[Scope, Instance]], *, are_required: bool) -> tuple[Diagnostic, ...]:
    """Return a warning for each declared scope that `in_scopes` has left out.

    If the scopes ``are_required``, one that the spec does not reject leaves the answer in doubt.
    """
    built = {scope.name for scope, _ in by_scope}
    warnings = []
    for _, instance in by_scope[:1]:
        known = signature_of(instance.function).parameters
        for scope in instance.machine.scopes:
            if scope.name in built:
                continue
            is_rejected = False
            if not scope.parameters.keys() <= known.keys():
                why = f"To check it, let {instance.name} take **sizes and pass them on"
            elif names := _needing_a_tuple(scope, instance):
                why = f"To check it, declare `{names[0]}: int | tuple[int, ...]`"
            else:
                given = " ".join(instance.assignments) or "the defaults of the variation"
                why = f"The spec rejects it together with {given}"
                is_rejected = True
            message = f"the declared configuration {scope.name} was not checked. {why}"
            warnings.append(
                Diagnostic(ResultCode.SCOPE_NOT_CHECKED, message, is_doubt=are_required and not is_rejected)
            )
    return tuple(warnings)


def explore_scopes(
    by_scope: Sequence[tuple[Scope, Instance]],
    explore: Callable[..., Verdict],
    *,
    time_limit: float | None,
    stop_at_first: bool,
    stop: Callable[[], bool] | None,
) -> Iterator[ScopeVerdict]:
    """Yield a verdict for each scope. ``time_limit`` is for all together.

    After a stop, ``explore`` gets its reason as ``ended_by``. It must then answer UNKNOWN without compiling the scope.
    """
    deadline = Deadline(time_limit, stop)
    ended_by = None
    for scope, instance in by_scope:
        ended_by = ended_by or deadline.reason_to_stop()
        verdict = explore(instance.machine, time_limit=time_limit, time_spent=deadline.spent, ended_by=ended_by)
        if stop_at_first and verdict.outcome is Outcome.VIOLATED:
            ended_by = FIRST_VIOLATION
        yield ScopeVerdict(scope, verdict, instance.machine)
