"""Admission policies are not evaluated, so each puts in doubt the gangs whose future requests it may match."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Cluster, Effect, GangState
from reference.errors import series
from reference.manifests.contents import Contents
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import section, text_at
from reference.manifests.future_requests import REFUSED_BINDING, ApiRequest, FutureRequests
from reference.manifests.policy_matching import Match, strings
from reference.parsing.document import Field, ManifestError

_MUTATING: Final = "MutatingAdmissionPolicy"
_POLICIES: Final = ("ValidatingAdmissionPolicy", _MUTATING)
POLICY_KINDS: Final = (*_POLICIES, *(f"{kind}Binding" for kind in _POLICIES))
POLICY_GROUP: Final = "admissionregistration.k8s.io"
_PLURALS: Final = {
    "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": "validatingadmissionpolicybindings",
    "MutatingAdmissionPolicy": "mutatingadmissionpolicies",
    "MutatingAdmissionPolicyBinding": "mutatingadmissionpolicybindings",
}
POLICY_RESOURCES: Final = {f"{name}.{POLICY_GROUP}": kind for kind in POLICY_KINDS for name in (kind, _PLURALS[kind])}
"""Each kind by the names under which a snapshot records that it could not discover or list it."""
MAX_NAMED_POLICIES: Final = 8
"""A caveat is one sentence, and a cluster can have hundreds of policies."""


class _Policy:
    """A policy applies to the requests that match both its own constraints and those of one of its bindings."""

    def __init__(self, source: Field, kind: str, bindings: Sequence[Field]) -> None:
        self.source = source
        self.kind = kind
        self.name = text_at(source, "metadata", "name")
        self.label_keys: set[str] = set()
        self._is_readable = True
        try:
            spec = section(source, "spec")
            enforcing = (binding for binding in bindings if not _only_reports(binding) or _may_fail_closed(spec))
            self._bindings = [Match(section(binding, "matchResources")) for binding in enforcing]
            self._own = Match(section(spec, "matchConstraints"))
            self.label_keys = {term.key for match in (self._own, *self._bindings) for term in match.object_selector}
        except ManifestError:  # for example, a template with variables
            self._is_readable = False

    def effects(self, namespace: str, labels: Mapping[str, str] | None, requests: Iterable[ApiRequest]) -> Effect:
        """Return what follows if it refuses all that it may match of these requests in a namespace."""
        if not self._is_readable:
            return REFUSED_BINDING
        effects = Effect.NONE
        if self._own.rules and self._own.may_select_namespace(namespace, labels):
            bindings = [binding for binding in self._bindings if binding.may_select_namespace(namespace, labels)]
            if bindings:
                for request in filter(self._own.may_match, requests):
                    if any(binding.may_match(request) for binding in bindings):
                        effects |= request.effects
        return effects


def note_policies(contents: Contents, cluster: Cluster) -> None:
    """Add the caveats of the policies. Those with the same effects on a gang share one."""
    _note_unlisted(contents)
    if not (policies := _bound_policies(contents.unindexed.admission_policies)):
        return
    keys = {key for policy in policies for key in policy.label_keys}
    gangs = [gang for gang in cluster.statuses if gang.state is not GangState.FINISHED]
    alike: dict[tuple[str, frozenset[ApiRequest]], list[str]] = {}
    for gang in gangs:
        requests = frozenset(FutureRequests(gang, cluster, contents, keys))
        alike.setdefault((gang.definition.namespace, requests), []).append(gang.name)
    affected: dict[tuple[tuple[_Policy, ...], Effect], list[str]] = {}
    for (namespace, requests), names in alike.items():
        known = contents.index.find(CORE, "Namespace", namespace)
        labels = known.labels().raw if known else None
        by_effects: dict[tuple[str, Effect], list[_Policy]] = {}
        for policy in policies:
            if effects := policy.effects(namespace, labels, requests):
                by_effects.setdefault((policy.kind, effects), []).append(policy)
        for (_, effects), matching in by_effects.items():
            affected.setdefault((tuple(matching), effects), []).extend(names)
    contents.diagnostics.caveats.update(dict.fromkeys(_caveats(affected, len(gangs))))
    for named, _ in affected:
        contents.diagnostics.add_general(_text(named), named[0].source.document.file)


def _caveats(affected: Mapping[tuple[tuple[_Policy, ...], Effect], list[str]], gang_count: int) -> Iterator[Caveat]:
    combined: dict[Caveat, Effect] = {}
    for (policies, effects), names in affected.items():
        # A changed pod may take the room of any gang, or leave it some.
        changes_pods = policies[0].kind == _MUTATING and Effect.BLOCKS in effects
        text, named = _text(policies), tuple(policy.name for policy in policies)
        for name in [""] if changes_pods or len(names) == gang_count else names:
            caveat = Caveat(policies[0].kind, text, name, is_about_input=True, names=named)
            combined[caveat] = combined.get(caveat, Effect.ADMITS if changes_pods else Effect.NONE) | effects
    return (replace(caveat, effects=effects) for caveat, effects in combined.items())


def _text(policies: Sequence[_Policy]) -> str:
    names = series([policy.name for policy in policies], MAX_NAMED_POLICIES)
    return f"{policies[0].kind} {names} may apply to workloads, and {'are' if policies[1:] else 'is'} not evaluated"


def _bound_policies(objects: Sequence[tuple[Field, str]]) -> list[_Policy]:
    bindings: dict[tuple[str, str], list[Field]] = {}
    for source, kind in objects:
        if kind not in _POLICIES:
            name = source.peek("spec", "policyName")
            if isinstance(name, str):
                bindings.setdefault((kind.removesuffix("Binding"), name), []).append(section(source, "spec"))
    return [
        _Policy(source, kind, own)
        for source, kind in objects
        if kind in _POLICIES and (own := bindings.get((kind, text_at(source, "metadata", "name"))))
    ]


def _note_unlisted(contents: Contents) -> None:
    """State the assumption about the kinds that a snapshot could not list. Harm takes a policy and a binding."""
    possible = {*contents.snapshots.unlisted_policies, *(kind for _, kind in contents.unindexed.admission_policies)}
    for kind in _POLICIES:
        pair = {kind, f"{kind}Binding"}
        if pair <= possible and not pair.isdisjoint(contents.snapshots.unlisted_policies):
            text = f"it is assumed that no {kind} affects workloads: the snapshot could not list policies or bindings"
            contents.diagnostics.general_caveat(Caveat(kind, text, effects=Effect.ASSUMES))


def _only_reports(binding: Field) -> bool:
    actions = strings(binding, "validationActions")
    return bool(actions) and "Deny" not in actions


def _may_fail_closed(spec: Field) -> bool:
    """Missing parameters and an error in an audit annotation deny a request, whatever the binding's actions."""
    may_fail = spec.get("paramKind") is not None or bool(spec.list_of("auditAnnotations"))
    return may_fail and text_at(spec, "failurePolicy") != "Ignore"
