"""Shows a gang by the name of its owner, where a controller has generated the gang's own. JSON keeps that one.

Engines know a gang only by its own name, and put that into their reasons. An answer replaces it wherever it is a whole
word, so the sentence around it does not matter::

    ml/podgroup-61a3 waits for a node          ->  ml/nightly waits for a node

A name stays in two places, because the reader will look for it in the cluster:

    after its kind, where it means the object      delete PodGroup ml/podgroup-61a3
    inside a text that we did not write            The cluster reports: no room for ml/podgroup-61a3
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, Self

_VOLCANO_PREFIX: Final = "podgroup-"
"""Volcano names a PodGroup so, with a UID. Pods without a role are a task group of that name, without a namespace."""
_NAME: Final = re.compile(rf"(?<![\w./-])[\w-]++/[\w.-]*\w|(?<![\w.=-]){_VOLCANO_PREFIX}[\w.-]*\w")
_KINDS: Final = tuple(f"{kind} {quote}" for kind in ("PodGroup", "Workload") for quote in ("", "'", "&#39;", "&#x27;"))
"""The kinds of Kubernetes objects that define a gang, before a name that may be in quotes, also in HTML."""


@dataclass(frozen=True)
class DisplayNames:
    """The owner of each gang with a generated name. Both have the form ``namespace/name``."""

    owners: Mapping[str, str] = field(default_factory=dict)
    quotations: Collection[str] = ()
    """The texts of the cluster and of the user that an answer may contain."""

    def __bool__(self) -> bool:
        return bool(self.owners)

    def of(self, gang: str) -> str:
        """Return the name to show for a gang."""
        return self.owners.get(gang, gang)

    def quoting(self, texts: Iterable[str]) -> Self:
        """Return a copy that leaves these texts alone too."""
        return replace(self, quotations={*self.quotations, *texts})

    def in_text(self, text: str) -> str:
        """Return ``text`` with the owners in place of generated names."""
        return _NAME.sub(self._shown, text) if self.owners else text

    def _shown(self, found: re.Match[str]) -> str:
        name, text, start = found[0], found.string, found.start()
        if name not in self._replacements or text.endswith(_KINDS, 0, start):
            return name
        mentions = self._mentions.get(name, ())
        is_quoted = any(
            offset <= start and text.startswith(quotation, start - offset) for quotation, offset in mentions
        )
        return name if is_quoted else self._replacements[name]

    @cached_property
    def _replacements(self) -> dict[str, str]:
        """The owners of the gangs, and of the task groups that are named after them."""
        replacements = dict(self.owners)
        for gang, owner in self.owners.items():
            task_group = gang.partition("/")[2]
            if task_group.startswith(_VOLCANO_PREFIX):
                replacements[task_group] = owner.partition("/")[2]
        return replacements

    @cached_property
    def _mentions(self) -> Mapping[str, list[tuple[str, int]]]:
        """For each name, the quotations that have it, and its position in them."""
        mentions = defaultdict(list)
        for quotation in self.quotations:
            for found in _NAME.finditer(quotation):
                mentions[found[0]].append((quotation, found.start()))
        return mentions
