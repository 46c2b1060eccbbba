"""Says in words what a machine models. Its name does not: ``ray``, its design.py and a user's copy all have one."""

from __future__ import annotations

import inspect
from pathlib import Path
from typing import Final

from gangproof._cells import cell_label
from model.language import Machine
from model.language.python.marks import BUNDLED
from model.language.variations.inheritance import unchanged
from specs._support.designs import selects_a_variation
from specs._support.editions import EDITION, of_edition
from specs._support.legacy import LEGACY
from specs._support.parameters import shown

_OUR_FOLDERS: Final = (*BUNDLED, str(Path(__file__).parents[2] / "gangproof" / "api"))
"""`gangproof.vary` creates a machine too."""
_DOCUMENT: Final = "the design document"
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
    ("autoscaled_gang", None): "no particular scheduler",
}
"""By spec and edition."""


def subject_of(machine: Machine) -> str:
    """Return whether ``machine`` is the user's, a design document, a model of released code, or a slice."""
    files = [code.co_filename for code, _ in machine._audit.scopes.values()]
    if own := [file for file in files if not file.startswith(_OUR_FOLDERS)]:
        is_file = own[-1].endswith(".py") and cell_label(own[-1]) is None
        return f"your file {Path(own[-1]).name}" if is_file else "your own spec"
    if machine.sized_by is None:
        return "a bundled spec"
    function = machine.sized_by.func
    file = Path(inspect.unwrap(function).__code__.co_filename)
    values = of_edition(function, machine.sized_by.keywords)
    edition = shown(values.get(EDITION))
    if values.get(LEGACY) or (machine.bundled and machine.bundled.is_frozen):
        return "as in an earlier release of gangproof"
    if file.parent.name == "slice":
        return "a slice, which abstracts the spec"
    if modelled := _MODELLED.get((machine.name, edition)):
        is_changed = values.get("repaired") or (file.name == "machine.py" and unchanged(machine) is not None)
        return f"models {modelled}" + (", with changes" if is_changed else "")
    if file.name != "design.py" and edition is None:
        return "a bundled spec"
    if unchanged(machine) is not None or (edition and selects_a_variation(machine.name, values)):
        return f"a variation of {_DOCUMENT}"
    return f"{_DOCUMENT}, in design.py" if file.name == "design.py" else _DOCUMENT
