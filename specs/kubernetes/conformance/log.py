"""Reads ``kubectl get pods,podgroups,events -o json``, or the output of ``--watch``, as a log.

Its records are the bindings of groups' pods and the changes of PodGroupInitiallyScheduled. Records with the same
timestamp may have happened in any order.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any, Final

import yaml

from model.conform import Conformance, Log, Pattern, Record
from model.conform.audit import refuse
from model.conform.stream import values
from model.language import Machine
from model.results.errors import FileError
from specs.kubernetes.conformance.audit import Entry, History, Key, Member, check

_ASSIGNED: Final = re.compile(r"Successfully assigned (?P<pod>\S+) to (?P<node>\S+)$")
_CONDITION: Final = "PodGroupInitiallyScheduled"
_REASONS: Final = {"Scheduled": "SCHEDULED", "Unschedulable": "UNSCHEDULABLE", "SchedulerError": "SCHEDULER_ERROR"}


def looks_like(text: str) -> bool:
    """Return whether the start of a file has this format."""
    return re.search(r'"kind": *"(Event|Pod|PodGroup)(List)?"|\bkind: (Event|Pod|PodGroup)\b', text) is not None


def read(machine: Machine, lines: Iterable[str], name: str) -> Log:
    """Read the file ``name``. Raise FileError if it has no record of a group."""
    history = _history(lines, name)
    records = []
    for each in history.bindings:
        pattern = Pattern("bind", {"g": (history.pods[each.subject].group or "",), "n": (each.value,)})
        records.append(Record(each.where, (pattern,), time=_stamp(each), told=each.text))
    for each in history.conditions:
        state = {f"condition[{each.subject[0]}]": _REASONS[each.value]}
        records.append(Record(each.where, state=state, time=_stamp(each), told=each.text))
    records.sort(key=lambda record: (record.time, record.told))
    # A deleted pod may have been in any group, and events expire.
    hides_bindings = history.orphans or history.unrecorded() or history.min_counts.keys() - _members(history).keys()
    silent = tuple(Pattern(a.name) for a in machine.actions if a.name != "bind" or hides_bindings)
    return Log(tuple(records), silent, not_checked=history.not_checked())


def audit(lines: Iterable[str], name: str) -> Conformance:
    """Check a log of any size, without parameters of the spec."""
    return check(_history(lines, name))


def infer(lines: Iterable[str], name: str, given: Mapping[str, str]) -> list[dict[str, object]]:
    """Return sets of parameters to try in order. Raise BeyondSpecError if the spec cannot express the log."""
    history = _history(lines, name)
    members = _members(history)
    groups = members.keys() | {each.subject[0] for each in history.conditions}
    refuse(groups - history.min_counts.keys(), "groups without a minCount", given, "min_count", "pods")
    refuse(len({*history.min_counts.values()}) > 1, "groups with different values of minCount")
    refuse(groups & history.edited, "a group that was edited, so its minCount may have changed", given, "min_count")
    refuse(len(groups) > 2, "more than 2 groups", given, "groups")
    min_count = int(given["min_count"]) if "min_count" in given else min(history.min_counts.values(), default=2)
    pods = max(min_count, *members.values(), 1)
    refuse(pods > 3, "a group of more than 3 pods", given, "pods")
    per_node = Counter(pod.node for pod in history.pods.values() if pod.group and pod.node)
    nodes = len(per_node.keys() | {each.value for each in history.bindings})
    refuse(nodes > 3, "more than 3 nodes", given, "nodes")
    found: dict[str, object] = {"groups": max(2, len(groups)), "pods": pods, "min_count": min_count}
    found |= {
        "nodes": max(nodes, min_count),
        "misfits": int(any(c.value == "SchedulerError" for c in history.conditions)),
    }
    return [found, found | {"capacity": max([2, *per_node.values()])}, found | {"capacity": pods, "late": "true"}]


def _members(history: History) -> Counter[str]:
    return Counter(pod.group for pod in history.pods.values() if pod.group)


def _stamp(entry: Entry) -> str:
    return entry.time.isoformat(timespec="microseconds")


def _history(lines: Iterable[str], name: str) -> History:
    objects, history = list(_objects("".join(lines), name)), History()
    for where, each in objects:
        if each["kind"] == "Pod":
            history.pods[_key(each)] = _member(each, f"{name}: {where}")
        elif each["kind"] == "PodGroup":
            history.conditions += _scheduled(each, f"{name}: {where}")
            if isinstance(minimum := _at(each, "spec", "schedulingPolicy", "gang", "minCount"), int):
                earlier = history.min_counts.get(_named(each), minimum)
                history.min_counts[_named(each)] = min(minimum, earlier)
                if earlier != minimum or _at(each, "metadata", "generation") not in (None, 1):
                    history.edited.add(_named(each))
    uids = dict(history.pods.keys())
    rejections: dict[Key, datetime] = {}
    for where, each in objects:
        if each["kind"] == "Event" and each.get("reason") == "Scheduled":
            _add_binding(history, each, uids, f"{name}: {where}")
        elif each["kind"] == "Event" and each.get("reason") == "FailedScheduling":
            key = _key({"metadata": _at(each, "involvedObject") or _at(each, "regarding")})
            # Repeats are aggregated into one event.
            last = _at(each, "series", "lastObservedTime") or each.get("lastTimestamp") or each.get("eventTime")
            if key in history.pods and last:
                time = _time(last, f"{name}: {where}")
                rejections[key] = max(time, rejections.get(key, time))
    history.pods |= {key: replace(history.pods[key], rejected=time) for key, time in rejections.items()}
    for entries in (history.bindings, history.conditions, history.orphans):
        entries[:] = sorted(set(entries))
    history.edited |= history.scaled_up()  # a PodGroup of 1.37 has no generation
    if not history.bindings and not history.conditions:
        raise FileError(
            f"{name}: no scheduling records. The log needs PodGroups with the condition {_CONDITION}, "
            "or their pods and those pods' Scheduled events"
        )
    return history


def _objects(text: str, name: str) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield each object, or each item of a list, with its location."""
    number = 0
    for whole in values(text, name) if text.lstrip().startswith(("{", "[")) else _documents(text, name):
        items = whole.get("items", [whole]) if isinstance(whole, dict) else whole
        for each in items if isinstance(items, list) else [items]:
            number += 1
            if isinstance(each, dict) and "kind" not in each:
                # The API's watches wrap each object, and its lists name the kind of their items once.
                kind = str(_at(whole, "kind") or "").removesuffix("List")
                each = each.get("object") or (each | {"kind": kind} if kind else each)
            if not isinstance(each, dict) or not isinstance(each.get("kind"), str):
                raise FileError(f"{name}: object {number}: not a Kubernetes object: it has no kind")
            if not isinstance(each.get("metadata", {}), dict):
                raise FileError(f"{name}: object {number}: metadata: expected an object")
            yield f"object {number}", each


def _documents(text: str, name: str) -> list[object]:
    try:
        return [each for each in yaml.load_all(text, yaml.CSafeLoader) if each is not None]
    except (yaml.YAMLError, ValueError) as error:
        raise FileError(f"{name}: invalid YAML: {' '.join(str(error).split())}") from None


def _named(each: Mapping[str, Any]) -> str:
    return f"{_at(each, 'metadata', 'namespace') or 'default'}/{_at(each, 'metadata', 'name') or ''}"


def _at(value: object, *path: str) -> object:
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value


def _key(each: Mapping[str, Any]) -> Key:
    return _named(each), str(_at(each, "metadata", "uid") or "")


def _conditions(each: Mapping[str, Any], kind: str) -> list[Mapping[str, Any]]:
    found = _at(each, "status", "conditions")
    return [condition for condition in found if _at(condition, "type") == kind] if isinstance(found, list) else []


def _member(pod: Mapping[str, Any], where: str) -> Member:
    group, deleted = _at(pod, "spec", "schedulingGroup", "podGroupName"), None
    if deadline := _at(pod, "metadata", "deletionTimestamp"):
        deleted = _time(deadline, where, _at(pod, "metadata", "deletionGracePeriodSeconds"))
    failed = [each for each in _conditions(pod, "PodScheduled") if each.get("reason") == "Unschedulable"]
    created, rejected = _at(pod, "metadata", "creationTimestamp"), failed and failed[0].get("lastTransitionTime")
    return Member(
        f"{_named(pod).partition('/')[0]}/{group}" if isinstance(group, str) else None,
        str(_at(pod, "spec", "nodeName") or ""),
        deleted,
        bool(failed),
        _time(created, where) if created else None,
        _time(rejected, where, -1) if rejected else None,  # the end of that second
    )


def _add_binding(history: History, event: Mapping[str, Any], uids: Mapping[str, str], where: str) -> None:
    found = _ASSIGNED.search(str(event.get("message") or event.get("note")))
    if found is None:
        return
    latest, stated = uids.get(found["pod"], ""), _at(event, "involvedObject", "uid") or _at(event, "regarding", "uid")
    key = found["pod"], str(stated) if stated and latest else latest
    pod = history.pods.get(key)
    if pod is None or pod.group is not None:
        at = _time(event.get("eventTime") or event.get("firstTimestamp") or event.get("lastTimestamp"), where)
        text = f"{found[0]}, of {pod.group}" if pod else found[0]
        (history.bindings if pod else history.orphans).append(
            Entry(at, key, found["node"], where.rpartition(": ")[2], text)
        )


def _scheduled(group: Mapping[str, Any], where: str) -> Iterator[Entry]:
    for each in _conditions(group, _CONDITION):
        reason = each.get("reason")
        if not isinstance(reason, str) or reason not in _REASONS:
            raise FileError(f"{where}: {_CONDITION}: reason is {reason!r}, expected one of {', '.join(_REASONS)}")
        text = f"{_CONDITION} of {_named(group)} is {each.get('status')}, {reason}"
        yield Entry(_time(each.get("lastTransitionTime"), where), _key(group), reason, where.rpartition(": ")[2], text)


def _time(stated: object, where: str, seconds_before: object = 0) -> datetime:
    try:
        time = datetime.fromisoformat(str(stated))
        shift = timedelta(seconds=seconds_before if isinstance(seconds_before, int) else 0)
        return time.replace(tzinfo=time.tzinfo or UTC).astimezone(UTC) - shift
    except ValueError, OverflowError:
        raise FileError(f"{where}: {stated!r} is not a timestamp such as 2026-01-31T12:00:00Z") from None


__all__ = ["audit", "infer", "looks_like", "read"]
