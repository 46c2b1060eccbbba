"""Says in words what a machine models. Its name does not: ``ray``, its design.py and a user's copy all have one."""

import enum
import inspect
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final, NamedTuple

from gangproof.runtime.cells import cell_label
from gangproof.runtime.owners import owner_of
from model.language import Machine, Variation
from model.language.variations.inheritance import unchanged
from model.results.wording import format_values
from specs._support.designs import varying_parameters
from specs._support.editions import EDITION, of_edition
from specs._support.parameters import shown
from specs.registry import SOURCE_DESIGNS

_DOCUMENT: Final = "the design document"
_OF_SCHEDULER: Final = "the scheduler's design document"
_UNTESTED_QUOTA: Final = (
    "This was not really tested, because the nodes are too small to exceed the quota. To test it, add --scopes, which "
    "also checks the configuration tight_quota."
)
_UNTESTED_MAXIMUM: Final = (
    "This was not really tested, because there are too few instances to exceed the maximum. To test it, add --scopes, "
    "which checks further configurations."
)
_MODELLED: Final = {
    ("yunikorn", "current"): "the code of YuniKorn near 1.9.0",
    ("ray", "current"): "the code of Ray 2.60",
    ("volcano", "shipped"): "the code of Volcano in 2019",
    ("volcano", "current"): "the code of Volcano after 1.15.1",
    ("predicate_cache", "current"): "the code of Volcano after 1.15.1",
    ("kubernetes", "current"): "the code of Kubernetes 1.37.2",
    ("volcano_reclaim", None): "the code of Volcano after 1.15.1",
    ("kueue", None): "the code of Kueue at ff69552",
    ("composite", None): "Kubernetes' KEP-6012",
    ("coscheduling", None): "the Coscheduling plugin",
    ("gang", None): "no particular scheduler",
    ("reservation", None): "no particular scheduler, and no failures",
    ("autoscaled_gang", None): "no particular scheduler",
}
"""By spec and edition."""
_CODE_BY_DEFAULT: Final = {
    "kubernetes": ", where a failed binding can leave a gang partly bound",
    "ray": "",
}
"""The names by which `check` means the code, and ``prove --any`` the document. Each has what that proof would hide."""


class _SubjectKind(enum.Enum):
    """What a machine models."""

    OWN = enum.auto()
    """The user has written it, or a part of it."""
    CODE = enum.auto()
    """The current edition of a bundled spec, unchanged."""
    DOCUMENT = enum.auto()
    """A design document, or a variation of one."""
    OTHER = enum.auto()


class _Subject(NamedTuple):
    """What a machine models, as a value and in words."""

    kind: _SubjectKind
    text: str = ""


def subject_of(machine: Machine) -> str:
    """Return in words whether ``machine`` is the user's, a design document, a model of released code, or a slice."""
    return _subject(machine).text


def is_own(machine: Machine) -> bool:
    """Return whether the user has written ``machine``, or a part of it."""
    return _subject(machine).kind is _SubjectKind.OWN


def _subject(machine: Machine) -> _Subject:
    call = machine.sized_by
    files = [code.co_filename for code, _ in machine._audit.scopes.values()]
    if call is not None and inspect.isfunction(function := inspect.unwrap(call.func)):
        files.insert(0, function.__code__.co_filename)
    if own := [file for file in files if not owner_of(file).is_ours]:
        is_file = own[-1].endswith(".py") and cell_label(own[-1]) is None
        return _Subject(_SubjectKind.OWN, f"your file {Path(own[-1]).name}" if is_file else "your own spec")
    if call is None:
        return _Subject(_SubjectKind.OTHER)
    return _bundled_subject(machine, Path(files[0]), of_edition(call.func, call.keywords))


def remark_on_code(machine: Machine) -> str:
    """Return what the reader of a verdict about released code should run as well, if anything."""
    name = machine.name
    if _subject(machine).kind is not _SubjectKind.CODE:
        return ""
    if name in _CODE_BY_DEFAULT:
        return (
            f"This answer is about the released code. `gangproof prove {name} --any` is about the scheduler's "
            "design document instead."
        )
    if name == "volcano" and not machine.parameters.get("bind_failures"):
        return "Here no binding of a pod fails. With bind_failures=1, a gang can be left partly bound."
    return ""


def untested_limits(machine: Machine) -> dict[str, str]:
    """Return a sentence for each limit of a bundled design that no scheduler could exceed at these sizes."""
    scopes = {scope.name for scope in machine.scopes}
    design = _root(machine).name
    given = machine.parameters
    if design == "yunikorn" and "tight_quota" in scopes and given.keys() >= {"nodes", "capacity", "quota"}:
        capacity = given["capacity"]
        room = sum(capacity) if isinstance(capacity, list | tuple) else capacity * given["nodes"]
        if room <= given["quota"] and not given.get("leaf_quota"):
            return {"quota_never_exceeded": _UNTESTED_QUOTA}
    is_ray = design == "ray" and "maximum" in scopes and type(given.get("max_workers")) is int
    if is_ray and not given.get("reconfigure") and 0 < given.get("instances", 0) <= given["max_workers"]:
        return dict.fromkeys(("queued_within_maximum", "maximum_is_enforced"), _UNTESTED_MAXIMUM)
    return {}


def costly_to_open(machine: Machine) -> tuple[str, ...]:
    """Return the parameters of a bundled design that a proof opens only if it is asked to, as they are factors."""
    return ("queue_weight", "memory") if _root(machine).name == "volcano" else ()


def pointer_to_code(machine: Machine) -> str:
    """Return a sentence for an answer about the document, if `check` means the code by the same name."""
    if machine.name not in _CODE_BY_DEFAULT or _subject(machine).kind is not _SubjectKind.DOCUMENT:
        return ""
    code = _MODELLED[machine.name, "current"]
    return f"`gangproof check {machine.name}` is about {code}{_CODE_BY_DEFAULT[machine.name]}."


def subjects_text(subjects: Iterable[str]) -> str:
    """Return the subject of a table whose rows are about different machines."""
    distinct = list(dict.fromkeys(filter(None, subjects)))
    return ("by row: " if len(distinct) > 1 else "") + "; ".join(distinct)


def _root(machine: Machine) -> Machine:
    """A variation may have another name than its spec."""
    while isinstance(machine, Variation):
        machine = machine.base
    return machine


def _bundled_subject(machine: Machine, file: Path, values: Mapping[str, Any]) -> _Subject:
    """``file`` has the function that was called with ``values``. The text is empty for a part of a spec."""
    root = _root(machine)
    edition = shown(values.get(EDITION))
    is_varied = unchanged(machine) is not None
    if file.parent.name == "slice":
        return _Subject(_SubjectKind.OTHER, "a slice, which is a simplified version of the spec")
    if modelled := _MODELLED.get((root.name, edition)):
        is_changed = values.get("repaired") or (is_varied and file.name == "machine.py")
        if is_changed:
            return _Subject(_SubjectKind.OTHER, f"models {modelled}, with changes")
        return _Subject(_SubjectKind.CODE if edition == "current" else _SubjectKind.OTHER, f"models {modelled}")
    if root.name not in SOURCE_DESIGNS or (edition is None and file.name != "design.py"):
        return _Subject(_SubjectKind.OTHER)
    if is_varied:
        return _Subject(_SubjectKind.DOCUMENT, f"a variation of {_DOCUMENT}")
    if edition and (varying := varying_parameters(root.name, values)):
        return _Subject(_SubjectKind.DOCUMENT, f"{_OF_SCHEDULER}, but with {format_values(varying)}")
    return _Subject(_SubjectKind.DOCUMENT, f"{_DOCUMENT}, in design.py" if file.name == "design.py" else _OF_SCHEDULER)
