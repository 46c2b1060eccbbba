"""Replaces the names in a snapshot without changing its answers.

Only the texts that `public` lists are kept. All others are replaced word by word, so a pod's name still starts with
that of its Job. The replacements sort like the words that they replace, because schedulers break ties by name.
"""

import bisect
import functools
import itertools
import re
import string
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from gangproof.review.snapshots import public
from gangproof.review.snapshots.devices import with_selector_results
from gangproof.review.snapshots.redact import redact
from gangproof.review.snapshots.rules import FieldRule, Names, Population
from reference.manifests.core.devices import OF_CLASS
from reference.manifests.core.objects import RUN_SUFFIX
from reference.manifests.core.pods import COSCHEDULING_NAMES, SCHEDULER_NAMES
from reference.manifests.scheduler_names import MISTAKES_FOR_DEFAULT, UNMODELLED_NAMES
from reference.parsing.pruning import REMOVED

Objects = Mapping[str, list[dict[str, Any]]]

_WORD: Final = re.compile(r"(?<=ip-)\d+-\d+-\d+-\d+|(?!0\.0\.0\.0)\d+\.\d+\.\d+\.\d+|[^\W_]+")
_LONGEST_INDEX: Final = 5
_CONSONANTS: Final = "bcdfghjklmnpqrstvwz"
_RESERVED: Final = frozenset(
    """
    default root nobody dot namespace parentqueue recovery autogen uniqueautogen unmanaged
    kube system node cluster critical autoscaler scheduler plugins kubernetes volcano yunikorn kueue kai runai
    configs defaults configmap podgroup job pod pods main
    driver executor spark head headgroup worker leader submitter launcher master chief evaluator ps server trainer
    ray metrics pytorchjob tfjob xgboostjob jaxjob port singleuser
    train build inference non preemptible true false t f yes no enabled disabled hard soft baseline restricted
    linux windows amd64 arm64 csi
    karpenter eks gke gk3 nap grp vmss
    """.split()  # noqa: SIM905 - a table of words
)
"""The words of names and label values that mean something to a scheduler, a controller or a reader."""
_BOUNDS: Final = frozenset({"root", "main", "g", "h", "p", "q"})
"""A replacement is on the same side of each. So it keeps the initial g or p of an instance type with GPUs."""
_OF_A_CLASS: Final = re.compile(
    r"(?P<class>.+)(?P<domain>\.(storageclass\.storage|deviceclass\.resource)\.k8s\.io/)(?P<counted>.*)"
)
"""The key of a ResourceQuota that limits a StorageClass or a DeviceClass."""
_STANDARD_RESOURCES: Final = """
    cpu vcore memory gpu tpu pods storage ephemeral-storage hugepages- object_store_memory podgroups workloads
    services services.nodeports services.loadbalancers configmaps secrets persistentvolumeclaims
    replicationcontrollers resourcequotas nodes devices nvidia.com/gpu nvidia.com/mig- amd.com/gpu google.com/tpu
    """.split()  # noqa: SIM905 - a table of words
_CONDITIONS: Final = frozenset(
    """
    Ready MemoryPressure DiskPressure PIDPressure NetworkUnavailable
    PodScheduled Initialized ContainersReady PodReadyToStartContainers PodResizePending DisruptionTarget
    Created Running Suspended Succeeded Complete Completed Failed SuccessCriteriaMet FailureTarget Available Progressing
    Scheduled Unschedulable PodGroupScheduled Active QuotaReserved Admitted Evicted Preempted Requeued PodsReady
    Finished ReplicaFailure DisruptionAllowed
    """.split()  # noqa: SIM905 - a table of words
)
"""The standard types of conditions, which include all that a reader looks for. Any controller can add others."""
_SCHEDULERS: Final = (*SCHEDULER_NAMES, *COSCHEDULING_NAMES, *UNMODELLED_NAMES, *MISTAKES_FOR_DEFAULT)


def anonymize(objects: Objects) -> Objects:
    """Return redacted objects with other names."""
    objects = with_selector_results(_without_node_patterns(objects))
    census = _Census()
    for obj in itertools.chain.from_iterable(objects.values()):
        redact(obj, census)
    names = _Pseudonyms(census)
    return {resource: list(filter(None, (redact(obj, names) for obj in own))) for resource, own in objects.items()}


def anonymize_value(value: Any, rule: FieldRule) -> Any:
    """Return what ``rule`` keeps of a value, with other names."""
    census = _Census()
    rule.apply(value, census)
    return rule.apply(value, _Pseudonyms(census))


@functools.cache
def _beginnings_of_resources() -> frozenset[str]:
    return frozenset(name[:length] for name in _STANDARD_RESOURCES for length in range(len(name) + 1))


class _Anonymous(Names):
    """Passes every text that is not `public` to ``name``."""

    def constant(self, text: str) -> str:
        return re.sub(r"[^\s,/]+", lambda found: self._one_constant(found[0]), text)

    def _one_constant(self, text: str) -> str:
        if text.lower() in public.constants() or public.is_amount(text):
            return text
        parts = public.CONSTANT_PARTS.split(text)  # every second one is a match
        return "".join(part if position % 2 else self.name(part) for position, part in enumerate(parts))

    def key(self, text: str) -> str:
        if text in public.label_keys():
            return text
        if prefix := next(filter(text.startswith, public.KEY_PREFIXES), None):
            return prefix + self._amount(text.removeprefix(prefix))
        domain, slash, name = text.partition("/")
        if not slash:
            return self.name(text)
        return f"{self.group(domain)}/{name if name in public.KEY_NAMES else self.name(name)}"

    def _amount(self, text: str) -> str:
        return text if public.is_amount(text) else self.name(text)

    def field(self, text: str) -> str:
        return text if text in public.fields() else self.key(text)

    def resource(self, text: str) -> str:
        prefix, name = re.fullmatch(r"(\s*(?:requests\.|limits\.)?)(.*)", text, re.DOTALL).groups()  # type: ignore[union-attr]
        return prefix + self._resource_name(name)

    def _resource_name(self, name: str) -> str:
        if of_class := _OF_A_CLASS.fullmatch(name):
            counted = self.resource(of_class["counted"])
            return f"{self.name(of_class['class'])}{of_class['domain']}{counted}"
        if name.startswith(OF_CLASS):
            return OF_CLASS + self.name(name.removeprefix(OF_CLASS))
        if name.startswith("count/"):
            plural, dot, group = name.removeprefix("count/").partition(".")
            return f"count/{self.constant(plural)}{dot}{self.group(group)}"
        if name.startswith("hugepages-"):
            return "hugepages-" + self._amount(name.removeprefix("hugepages-"))
        # Kueue excludes resources by a prefix of their names, so each beginning of a public name stays too.
        if name.strip().lower() in _beginnings_of_resources():
            return name
        return self.key(name) if "/" in name else self.group(name)

    def group(self, text: str) -> str:
        labels = text.split(".")
        for start in range(len(labels)):
            if ".".join(labels[start:]) in public.domains():
                return ".".join([*map(self.name, labels[:start]), *labels[start:]])
        return self.name(text)

    def condition(self, text: str) -> str:
        return text if text in _CONDITIONS else self.name(text)

    def scheduler(self, text: str) -> str:
        return text if text in _SCHEDULERS else self.name(text)

    def tag(self, text: str) -> str:
        version = re.match(r"v?[0-9]+(\.[0-9]+)+", text)
        return version[0] if version else "unknown"

    def message(self, text: str) -> str:
        return REMOVED if text else text


class _Census(_Anonymous):
    """Collects the names."""

    def __init__(self) -> None:
        self.names: dict[Population, set[str]] = {"": set(), "namespace": {"default"}, "user": {"nobody"}}
        self.resources: set[str] = set()

    def resource(self, text: str) -> str:
        self.resources.add(text)
        return super().resource(text)

    def name(self, text: str, population: Population = "") -> str:
        self.names[population].add(text)
        return text


class _Pseudonyms(_Anonymous):
    def __init__(self, census: _Census) -> None:
        self._populations = census.names
        self._resources = census.resources
        names = set[str]().union(*census.names.values())
        words = {word.lower() for name in names for word in _WORD.findall(name)}
        kept = {word for word in words if word in _RESERVED or (word.isdecimal() and len(word) <= _LONGEST_INDEX)}
        numbers = (words & names) - kept
        numbers = {word for word in numbers if word.isascii() and word.isdecimal()}
        self._words = dict(_numbers(numbers)) | dict(_in_order(words - kept - numbers, kept | _BOUNDS))

    def name(self, text: str, population: Population = "") -> str:
        return _WORD.sub(self._word, text)

    def _word(self, found: re.Match[str]) -> str:
        word = found[0]
        new = self._words.get(word.lower())
        if new is None or word == word.lower():
            return new or word
        # YuniKorn ignores the case of queue names, and selectors do not.
        return new.upper() if word == word.upper() else re.sub("[a-z]", lambda letter: letter[0].upper(), new, count=1)

    def resources_lost_by(self, prefix: str) -> list[str]:
        new_prefix = self.resource(prefix)
        renamed = (self.resource(name) for name in self._resources if name.startswith(prefix))
        return sorted(name for name in renamed if not name.startswith(new_prefix))

    def pattern(self, text: str, population: Population) -> str:
        matching = _matching(text.strip(), self._populations[population])
        return f"^({'|'.join(re.escape(self.name(each)) for each in matching)})$"


def _numbers(words: Iterable[str]) -> Iterator[tuple[str, str]]:
    """A label can be compared as a number, so a long number becomes its rank among those of the same length."""
    for length, same in itertools.groupby(sorted(words, key=lambda word: (len(word), word)), len):
        yield from ((word, str(10 ** (length - 1) + rank)) for rank, word in enumerate(same))


def _in_order(words: set[str], kept: set[str]) -> Iterator[tuple[str, str]]:
    """Yield each word with a replacement that has the same position among all words."""
    bounds = sorted({*kept, "", "9~", "~"})
    for position, group in itertools.groupby(sorted(words), lambda word: bisect.bisect(bounds, min(word, "z~"))):
        own, low, high = list(group), bounds[position - 1], bounds[position]
        prefixes = (low[:i] + last for i in range(len(low) + 1) for last in string.ascii_lowercase + string.digits)
        prefix = next((p for p in prefixes if low < p < high and not high.startswith(p)), low + "0")
        width = next(n for n in itertools.count(1) if len(_CONSONANTS) ** n >= len(own))
        for word, rank in zip(own, itertools.product(_CONSONANTS, repeat=width), strict=False):
            yield word, _shaped_like(word, f"{prefix}{''.join(rank)}x")


def _shaped_like(word: str, new: str) -> str:
    """Durations are estimated from jobs whose names differ in a number or a hash, so only those may look like one."""
    if RUN_SUFFIX.fullmatch(f"-{word}"):
        return f"{new}0".ljust(5, "0")
    while RUN_SUFFIX.fullmatch(f"-{new}"):
        new += "x"
    return new


def _matching(pattern: str, names: Iterable[str]) -> list[str]:
    try:
        return sorted(filter(re.compile(pattern).search, names))
    except re.error, OverflowError, RecursionError:
        return []


def _without_node_patterns(objects: Objects) -> Objects:
    """Replace each regular expression in a HyperNode by the members that it matches."""
    everything = list(itertools.chain.from_iterable(objects.values()))

    def members(member: Any) -> Iterator[Any]:
        match member:
            case {"selector": {"regexMatch": {"pattern": pattern}}}:
                kind = member.get("type")
                names = _matching(str(pattern), (obj["metadata"]["name"] for obj in everything if obj["kind"] == kind))
                yield from ({"type": kind, "selector": {"exactMatch": {"name": name}}} for name in names)
            case _:
                yield member

    def expanded(obj: dict[str, Any]) -> dict[str, Any]:
        match obj:
            case {"kind": "HyperNode", "spec": {"members": list(listed)} as spec}:
                return obj | {"spec": {**spec, "members": [one for each in listed for one in members(each)]}}
        return obj

    return {resource: list(map(expanded, own)) for resource, own in objects.items()}
