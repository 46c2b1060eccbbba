"""Changes to volcano-scheduler.conf."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gangproof.analysis.editing.edits import END, Edit, assign, put
from gangproof.analysis.editing.source import Source
from gangproof.analysis.editing.steps import ApplyPhase, ApplyStep, kubectl, restart
from gangproof.analysis.editing.text import as_json, as_yaml
from gangproof.runtime.english import plural
from gangproof.systems.remedies.pods import intended
from gangproof.systems.remedies.scope import Scope
from gangproof.systems.remedies.setting import MORE_EVICTIONS, Risk, Setting, SettingChange, one_of, priced
from reference.cluster.settings.volcano import VolcanoSettings
from reference.manifests.core.objects import CORE
from reference.manifests.core.templates import text_at
from reference.manifests.volcano.configuration import KNOWN_ACTIONS, scheduler_conf
from reference.parsing.document import Field
from reference.parsing.roots import value_field

_NAME: Final = "volcano-scheduler-configmap"
_NAMESPACE: Final = "volcano-system"
_PRICE_WITHOUT: Final = {
    "enqueue": "jobs create their pods even when there is no room for them",
    "preempt": "a job of a high priority waits for the running jobs of its queue",
    "reclaim": "a queue cannot take its share back from other queues",
}


class Configuration:
    """The scheduler's configuration in the input, or else the stock one."""

    def __init__(self, scope: Scope) -> None:
        self._scope = scope
        bare = (each for each in scope.source.collection.config_files.of_schedulers if "tiers" in each.mapping())
        maps = (scheduler_conf(each.field) for each in scope.index.of(CORE, "ConfigMap"))
        given = next(bare, None) or next(filter(None, maps), None)
        self._is_stock, self._conf = given is None, given or _stock()
        self.actions = [each.strip() for each in text_at(self._conf, "actions").split(",")]
        tiers = self._conf.list_of("tiers")
        self.plugins = {text_at(each, "name"): each for tier in tiers for each in tier.list_of("plugins")}

    def with_actions(self, *variants: tuple[tuple[str, ...], tuple[str, ...]]) -> Iterator[Setting]:
        """Yield one setting whose steps each add and remove these actions. Steps that change nothing are left out.

        Each also removes the actions that Volcano does not know, as it would refuse the new configuration.
        """
        changes: dict[str, SettingChange] = {}
        unknown = [each for each in self.actions if each and each not in KNOWN_ACTIONS]
        for wanted, unwanted in ((own, (*others, *unknown)) for own, others in variants):
            added, removed = [a for a in wanted if a not in self.actions], [a for a in unwanted if a in self.actions]
            parts = [
                f"{verb} the {_in_series(own)} {plural('action', len(own))}"
                for verb, own in (("add", added), ("remove", removed))
                if own
            ]
            names = [each for each in self.actions if each not in removed]
            names = [*(a for a in added if a == "enqueue"), *names, *(a for a in added if a != "enqueue")]
            risk = Risk.EVICTION if {"preempt", "reclaim"} & set(added) else Risk.SCHEDULER
            if text := " and ".join(parts):
                change = self.change(text, risk, assign(self._conf, "actions", ", ".join(names)))
                prices = filter(None, (change.price, *map(_PRICE_WITHOUT.get, removed)))
                changes[text] = replace(change, price="; ".join(prices))
        if changes:
            yield one_of(*changes.values())

    def misspelled_actions(self) -> Iterator[Setting]:
        """Yield the correction of the actions that look like a known one."""
        meant = {each: intended(each, KNOWN_ACTIONS) for each in self.actions if each not in KNOWN_ACTIONS}
        if text := " and ".join(f"replace the action {old} with {new}" for old, new in meant.items() if new):
            names = ", ".join(meant.get(each) or each for each in self.actions)
            yield one_of(self.change(text, Risk.CAUSE, assign(self._conf, "actions", names)))

    def with_plugin(self, name: str, risk: Risk) -> Iterator[Setting]:
        """Yield the addition of a missing plugin to the first tier."""
        if name not in self.plugins and (tiers := self._conf.list_of("tiers")):
            yield one_of(
                self.change(f"add the {name} plugin", risk, assign(tiers[0], ("plugins", END), {"name": name}))
            )

    def gang_protection(self) -> Iterator[Setting]:
        """Yield the gang plugin's veto against evictions below the minimum."""
        gang = self.plugins.get("gang")
        flags = [f for f in ("enablePreemptable", "enableReclaimable") if gang and gang.mapping().get(f) is False]
        if gang and flags:
            subsets = dict.fromkeys([*((each,) for each in flags), tuple(flags)])
            changes = [
                self.change(
                    f"set {' and '.join(own)} of the gang plugin to true",
                    Risk.CAUSE,
                    *(assign(gang, f, True) for f in own),
                )
                for own in subsets
            ]
            yield one_of(*changes)
        yield from self.with_plugin("gang", Risk.CAUSE)

    def share_protection(self) -> Iterator[Setting]:
        """Yield the move of capacity or proportion to the tier that chooses the victims of reclaim.

        Moving conformance down instead would let preempt evict critical pods.
        """
        settings = self._scope.cluster.settings.volcano
        if settings is None or not (overruled := settings.overruled_shares()):
            return
        guard, earlier = overruled
        tiers = {text_at(own, "name"): tier for tier in self._conf.list_of("tiers") for own in tier.list_of("plugins")}
        if guard in tiers and earlier[0] in tiers:
            others = [own.value for own in tiers[guard].list_of("plugins") if text_at(own, "name") != guard]
            added = assign(tiers[earlier[0]], ("plugins", END), self.plugins[guard].value)
            text = f"move the {guard} plugin up to the tier of {_in_series(earlier)}"
            change = self.change(text, Risk.CAUSE, added, assign(tiers[guard], "plugins", others))
            is_bypassed = tiers.get("overcommit") is tiers[guard] and "enqueue" in self.actions
            yield one_of(replace(change, price="jobs are enqueued without asking overcommit" if is_bypassed else ""))

    def without_vetoes(self, action: str) -> Iterator[Setting]:
        """Yield the settings of the plugins that keep preempt or reclaim from evicting."""
        flag = "enablePreemptable" if action == "preempt" else "enableReclaimable"
        choosers = ("priority",) if action == "preempt" else ("proportion", "capacity")
        if self.plugins.keys().isdisjoint(choosers):
            yield from self.with_plugin(choosers[0], Risk.EVICTION)
        for name in choosers:
            yield from self._flag(name, flag, True, Risk.EVICTION)
        for name in ("gang", "priority"):
            yield from self._flag(name, "enableJobStarving", True, Risk.EVICTION)
        for name in ("gang", "drf") if action == "preempt" else ("gang",):
            yield from self._flag(name, flag, False, Risk.EVICTION)

    def _flag(self, plugin: str, flag: str, value: bool, risk: Risk) -> Iterator[Setting]:
        if (own := self.plugins.get(plugin)) and (own.mapping().get(flag) is not False) != value:
            text = f"set {flag} of the {plugin} plugin to {str(value).lower()}"
            yield one_of(self.change(text, risk, assign(own, flag, value)))

    def without_enqueue_checks(self) -> Iterator[Setting]:
        """Yield the flags under which a plugin lets every job be enqueued."""
        if "enqueue" not in self.actions:
            return
        for name in ("overcommit", "proportion", "capacity"):
            for setting in self._flag(name, "enableJobEnqueued", False, Risk.SCHEDULER):
                yield priced(setting, _PRICE_WITHOUT["enqueue"])

    def all_or_nothing(self) -> Iterator[Setting]:
        """Yield the gang plugin, or its flag, without which pods are bound one by one."""
        yield from self.with_plugin("gang", Risk.CAUSE)
        yield from self._flag("gang", "enableJobReady", True, Risk.CAUSE)

    def capacity(self) -> Iterator[Setting]:
        """Yield the plugin under which a queue may use more than its share."""
        if "proportion" in self.plugins and "capacity" not in self.plugins:
            edit = assign(self.plugins["proportion"], "name", "capacity")
            change = self.change("replace the proportion plugin with capacity", Risk.SCHEDULER, edit)
            yield one_of(replace(change, price="the weights of the queues no longer divide the cluster"))

    def no_predicate_cache(self) -> Iterator[Setting]:
        """Yield the setting that makes allocate try each pod."""
        key = "predicateErrorCacheEnable"
        own = next((each for each in self._conf.list_of("configurations") if text_at(each, "name") == "allocate"), None)
        added = assign(self._conf, ("configurations", END), {"name": "allocate", "arguments": {key: False}})
        edit = assign(own, ("arguments", key), False) if own else added
        yield one_of(self.change(f"set {key} of allocate to false", Risk.CAUSE, edit))

    def change(self, text: str, risk: Risk, *edits: Edit) -> SettingChange:
        """Return edits of the configuration as a change."""
        price = MORE_EVICTIONS if risk is Risk.EVICTION else ""
        if not self._is_stock:
            return SettingChange(f"{text} in volcano-scheduler.conf", risk, edits, price=price)
        return SettingChange(f"{text} in the stock volcano-scheduler.conf", risk, defaults=edits, price=price)


def completed(source: Source, changes: Sequence[SettingChange]) -> Sequence[SettingChange]:
    """Write all changes of the stock configuration as one ConfigMap."""
    if (first := next((each for each in changes if each.defaults), None)) is None:
        return changes
    value = _stock().value
    for edit in (edit for each in changes for edit in each.defaults):
        value = put(value, edit.path, edit.value)
    data = {"data": {"volcano-scheduler.conf": as_yaml(value)}}
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": _NAME, "namespace": _NAMESPACE}}
    patch = ("patch", f"configmap/{_NAME}", f"--namespace={_NAMESPACE}", "--type=merge", f"--patch={as_json(data)}")
    steps, additions = (kubectl(ApplyPhase.CONFIGURE, *patch),), (source.addition({**manifest, **data}),)
    return [
        replace(each, steps=steps, additions=additions if each is first else ()) if each.defaults else each
        for each in changes
    ]


def reload(source: Source) -> tuple[ApplyStep, ...]:
    """The scheduler reads a mounted file, which the kubelet updates only after a minute or two."""
    maps = (each for each in source.collection.index.of(CORE, "ConfigMap") if scheduler_conf(each.field))
    name, namespace = next(((each.name, each.namespace) for each in maps), (_NAME, _NAMESPACE))
    return restart(name.removesuffix("-configmap"), namespace)


def _in_series(names: Sequence[str]) -> str:
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))


def _stock() -> Field:
    stock = VolcanoSettings()
    tiers = [{"plugins": [{"name": p.name, **dict.fromkeys(p.disabled, False)} for p in tier]} for tier in stock.tiers]
    return value_field({"actions": ", ".join(stock.actions), "tiers": tiers})
