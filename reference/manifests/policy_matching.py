"""Decides which requests an admission policy or its binding may match. ``matchConditions`` are CEL, and may be true."""

from collections.abc import Mapping
from typing import Final

from reference.cluster.neighbours import Selector, matches_all
from reference.manifests.core.neighbours import NAMESPACE_NAME, read_label_selector
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import text_at
from reference.manifests.future_requests import ApiRequest
from reference.manifests.request_labels import ObjectLabels
from reference.parsing.document import Field

# Controllers and schedulers add labels under these domains, or with these names, that no template shows.
_ADDED_DOMAINS: Final = (
    "apache.org", "codeflare.dev", "k8s.io", "kai.scheduler", "kubeflow.org", "kubernetes.io", "ray.io", "volcano.sh",
)  # fmt: skip
_ADDED_KEYS: Final = (
    "app", "applicationId", "controller-revision-hash", "controller-uid", "job-name", "placeholder",
    "pod-template-hash", "queue",
)  # fmt: skip
_CHOSEN_BY_USERS: Final = ("app", "queue", "/queue-name")
"""The values of the other added labels, such as a UID or an index, can differ in the next pod."""


class _Rule:
    def __init__(self, rule: Field) -> None:
        self._groups = strings(rule, "apiGroups")
        self._versions = strings(rule, "apiVersions")
        self._operations = strings(rule, "operations") or {"*"}
        self._resources = strings(rule, "resources")
        self._is_for_namespaces = text_at(rule, "scope") != "Cluster"
        self._has_names = rule.get("resourceNames") is not None

    def may_match(self, request: ApiRequest) -> bool:
        resource, _, subresource = request.resource.partition("/")
        # `*` is every resource but no subresource, and `pods/*` also matches pods themselves.
        spellings = (request.resource, f"{resource}/*", "*/*", f"*/{subresource}" if subresource else "*")
        return (
            self._is_for_namespaces
            and not self._groups.isdisjoint((request.group, "*"))
            and not self._operations.isdisjoint((request.operation, "*"))
            and not self._resources.isdisjoint(spellings)
        )

    def must_match(self, request: ApiRequest) -> bool:
        """The name of a future object is not known, nor is the API version of a custom resource."""
        has_only_v1 = request.group in (CORE, "apps", "batch")
        has_version = "*" in self._versions or (has_only_v1 and "v1" in self._versions)
        return has_version and not self._has_names and self.may_match(request)


class Match:
    """The ``matchConstraints`` of a policy, or the ``matchResources`` of a binding. Raises ManifestError."""

    def __init__(self, stated: Field) -> None:
        self.rules = [_Rule(rule) for rule in stated.list_of("resourceRules")]
        self.object_selector: Selector = stated.optional("objectSelector", read_label_selector, ())
        self._exclusions = [_Rule(rule) for rule in stated.list_of("excludeResourceRules")]
        self._namespace_selector: Selector = stated.optional("namespaceSelector", read_label_selector, ())

    def may_select_namespace(self, name: str, labels: Mapping[str, str] | None) -> bool:
        """``labels`` is None if the Namespace is not in the input. Only the label with its name is then known."""
        decided = (term for term in self._namespace_selector if labels is not None or term.key == NAMESPACE_NAME)
        return matches_all(decided, {**(labels or {}), NAMESPACE_NAME: name})

    def may_match(self, request: ApiRequest) -> bool:
        """Return False if it is sure not to match a request in a namespace that it selects."""
        if self.rules and not any(rule.may_match(request) for rule in self.rules):
            return False
        if any(rule.must_match(request) for rule in self._exclusions):
            return False
        return request.labels is None or self._may_select_object(request.labels)

    def _may_select_object(self, labels: ObjectLabels) -> bool:
        stated = dict(labels.stated)

        def is_known(key: str) -> bool:
            may_be_added = key in _ADDED_KEYS or key.rpartition("/")[0].endswith(_ADDED_DOMAINS)
            if key in stated:
                return not may_be_added or key.endswith(_CHOSEN_BY_USERS) or key.startswith("app.kubernetes.io/")
            return not (may_be_added or key in labels.possible)

        return matches_all((term for term in self.object_selector if is_known(term.key)), stated)


def strings(parent: Field, key: str) -> set[str]:
    """Return a list of strings as a set."""
    return {element.string() for element in parent.list_of(key)}
