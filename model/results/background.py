"""What an answer says about a spec beside the results of its search. None of it changes the outcome.

    gang apps=3 (the design document)       `defaults` tell that only ``apps`` differs, and `about` is in brackets
    HOLDS: every property. ...
    quota_is_kept  holds  No queue ...      a row for each of the `main` properties

A *variation* is a user's changed copy of a spec, and `Inherited` tells its own faults from those of the original.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from model.results.leading import MainProperty


@dataclass(frozen=True, slots=True, kw_only=True)
class Background:
    """Facts about the spec itself. They are kept with a verdict, because that is printed without its spec."""

    defaults: Mapping[str, Any] = field(default_factory=dict)
    """The default of each parameter."""
    about: str = ""
    """What the spec models, in words, such as "the design document"."""
    is_own: bool = True
    """Whether the user has written a part of the spec, and so can edit it."""
    obstacle: str = ""
    """If an action can never happen, a sentence with the numbers that block it at the start."""
    called: str = ""
    """In a diff, a name that tells this spec from the other."""
    main: tuple[MainProperty, ...] = ()
    """The properties that the spec marks as its point, which lead the answer."""
    unchecked_scopes: tuple[str, ...] = ()
    """The names of the sets of parameter values that the spec declares, if only one set was checked."""
    changes: tuple[str, ...] = ()
    """The changes that cells of a notebook have made to the spec, if the IDs of the cells cannot tell an edit."""
    see_also: str = ""
    """For a bundled spec, a sentence on another edition or setting whose answer may differ."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Inherited:
    """What in the verdict of a variation is due to the original spec."""

    violations: tuple[str, ...] = ()
    """The properties whose counterexamples violate them in the original too."""
    own_properties_hold: tuple[str, ...] = ()
    """The variation's own properties, if they hold and only parts of the original make the verdict VACUOUS."""
