"""Values of queues.yaml: resources, counts, flags, queue properties and child templates.

Source: apache/yunikorn-core at be3bb487, pkg/common/configs and pkg/scheduler/objects/queue.go.
"""

import dataclasses
import re
from collections.abc import Mapping
from typing import Final

from reference.cluster import NOTHING, Caveat, Effect, Resources, SortPolicy
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, PreemptionPolicy, QueueProperties
from reference.manifests.core.durations import duration_ms
from reference.manifests.core.templates import section
from reference.manifests.diagnostics import UNENFORCED_MAXIMUM, Diagnostics
from reference.manifests.quantity import INT64_MAX, QuantityError, yunikorn_amount
from reference.manifests.schemas.ignored_keys import IgnoredKeys
from reference.parsing.document import Field, only_keys

SORT_POLICY: Final = "application.sort.policy"
UINT64_MAX: Final = 2 * INT64_MAX + 1
QUEUE_NAME: Final = re.compile(r"[a-zA-Z0-9_:#/@-]{1,64}")

_BACKOFF: Final = "application.unschedasks.backoff"
_CHOICES: Final[dict[str, tuple[str, ...]]] = {
    SORT_POLICY: ("fifo", "fair", "stateaware"),
    "application.sort.priority": ("enabled", "disabled"),
    "priority.policy": ("default", "fence"),
    "preemption.policy": ("default", "fence", "disabled"),
}
_DELAYS: Final = ("preemption.delay", "quota.preemption.delay", f"{_BACKOFF}.delay")
_NUMBERS: Final = ("priority.offset", _BACKOFF)


@dataclasses.dataclass(frozen=True, slots=True)
class ChildTemplate:
    """The settings of the dynamic leaf queues below a parent."""

    maximum: Resources = NOTHING
    guaranteed: Resources = NOTHING
    applications: int = 0
    properties: Mapping[str, str] = dataclasses.field(default_factory=dict)


def queue_resources(field: Field | None, diagnostics: Diagnostics) -> Resources:
    """Read the amounts of a queue or a limit, such as ``{vcore: 10, memory: 4G}``."""
    amounts: dict[str, int] = {}
    if not field:
        return Resources(amounts)
    for name, quantity in field.members("a mapping of resources to quantities"):
        text = quantity.scalar("a quantity such as 10 or 4G")
        try:
            amount = yunikorn_amount(text, name)
        except QuantityError as error:
            raise quantity.error(error.expected, error.problem) from None
        if name == "cpu":
            text = "YuniKorn ignores 'cpu' in queues.yaml: use 'vcore'"
            if "guaranteed" in quantity.path:
                diagnostics.caveat(quantity, Caveat("cpu in guaranteed", text))
            else:
                diagnostics.caveat(quantity, Caveat(UNENFORCED_MAXIMUM, text, effects=Effect.EXCEEDS_QUOTA))
        else:
            amounts[name] = amount
    return Resources(amounts)


def count_of(field: Field | None) -> int:
    """Read ``maxapplications``. The default, 0, is unlimited."""
    return field.integer(0, UINT64_MAX, "a whole number, 0 or more") if field else 0


def flag(field: Field | None) -> bool:
    """Read a boolean in any spelling that YuniKorn's YAML parser accepts."""
    if field is None:
        return False
    text = field.scalar("true or false").lower()
    if text not in ("true", "yes", "on", "y", "false", "no", "off", "n"):
        raise field.error("true or false")
    return text in ("true", "yes", "on", "y")


def int32(text: str) -> int | None:
    """Parse a decimal integer of 32 bits, or return None."""
    return int(text) if re.fullmatch(r"[-+]?[0-9]{1,10}", text) and -(2**31) <= int(text) < 2**31 else None


def read_properties(field: Field | None, diagnostics: Diagnostics) -> dict[str, str]:
    """Read a queue's own properties. An invalid value becomes empty, which selects the default, as in the core."""
    result: dict[str, str] = {}
    if not field:
        return result
    for name, value in field.members():
        text = value.scalar("text")
        if name in _CHOICES:
            # The core reads the sort policy with case and falls back to FIFO, which only matters for "fair".
            text = text if text.lower() == "fair" else text.lower()
            is_valid, expected = text in _CHOICES[name], f"one of {', '.join(_CHOICES[name])}"
        elif name in _DELAYS:
            is_valid, expected = duration_ms(text) > 0, "a positive duration such as 30s"
        elif name in _NUMBERS:
            is_valid, expected = int32(text) is not None, "a whole number"
        else:
            is_valid, expected = True, ""  # see note_unknown_properties
        if not is_valid:
            diagnostics.add(value, f"{name} is {text!r}, not {expected}: YuniKorn uses the default", f"{name}={text}")
        elif name == _BACKOFF and int(text) > 0:
            diagnostics.caveat(value, Caveat(name, f"{name} is not modelled: every pending pod is tried in each cycle"))
        result[name] = text if is_valid else ""
    return result


def note_unknown_properties(holder: Field, diagnostics: Diagnostics, *, is_in_use: bool) -> None:
    """Report the properties of a queue or a child template that the core skips.

    Users may keep properties of their own there, such as ``owner`` or ``example.com/team``, and those are harmless.
    A dot without a domain is the form of the core's own names.
    """
    effects = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE  # properties set orders and preemption, and lift no limit
    ignored = IgnoredKeys(diagnostics=diagnostics, scheduler="YuniKorn", is_in_use=is_in_use, effects=effects)
    known = (*_CHOICES, *_DELAYS, *_NUMBERS)
    for name, value in section(holder, "properties").members():
        is_users_own = "." not in name or "/" in name
        if is_users_own:
            diagnostics.add(value, f"YuniKorn ignores the unknown queue property {name!r}", name, of_key=True)
        elif name not in known:
            ignored.note(value, "queue property", name, known)


def inherited(properties: Mapping[str, str]) -> dict[str, str]:
    """Return the properties that a configured child inherits: all but fences and the priority offset."""
    return {name: text for name, text in properties.items() if name != "priority.offset" and text != "fence"}


def sort_policy(properties: Mapping[str, str]) -> SortPolicy:
    """Return the order of applications that the properties select."""
    return SortPolicy(properties.get(SORT_POLICY) or "fifo")


def queue_properties(properties: Mapping[str, str]) -> QueueProperties:
    """Return the priority and preemption settings that the properties select."""
    return QueueProperties(
        properties.get("application.sort.priority") != "disabled",
        int(properties.get("priority.offset") or 0),
        properties.get("priority.policy") == "fence",
        PreemptionPolicy(properties.get("preemption.policy") or "default"),
        duration_ms(properties.get("preemption.delay", "")) or DEFAULT_PROPERTIES.preemption_delay_ms,
    )


def read_child_template(template: Field | None, diagnostics: Diagnostics) -> ChildTemplate | None:
    """Read ``childtemplate``. Return None for an empty one, so that the parent's applies."""
    if template is None:
        return None
    only_keys(template, "maxapplications", "properties", "resources")
    resources = template.get("resources")
    if resources:
        only_keys(resources, "guaranteed", "max")
    stated = [queue_resources(resources.get(key) if resources else None, diagnostics) for key in ("max", "guaranteed")]
    maximum, guaranteed = (NOTHING if each.is_zero() else each for each in stated)
    count, properties = (
        count_of(template.get("maxapplications")),
        read_properties(template.get("properties"), diagnostics),
    )
    return ChildTemplate(maximum, guaranteed, count, properties) if any(stated) or count or properties else None
