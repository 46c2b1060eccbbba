"""A run as a short strip of pictures: which states to show, and what to mark in them."""

import itertools
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from model.results.display.drawing import BLUE, INK, RED, Panel, Row, Segment, Text, colours, draw, units
from model.results.trace import Trace
from model.scene import Illustration, Name, Pods, PodState, Scene, elements

MAX_FRAMES: Final = 6
_MAX_CANDIDATES: Final = 60
_MAX_CAPTION_LINES: Final = 4
_MAX_ROWS: Final = 16
"""Of one section. Beyond that, only marked rows are drawn."""
_LEGEND: Final = {
    PodState.RUNNING: "running",
    PodState.PLACEHOLDER: "placeholder",
    PodState.TENTATIVE: "placed, not yet bound",
    PodState.VICTIM: "chosen for eviction",
    PodState.LEAVING: "leaving",
    PodState.NOMINATED: "waits for this node",
    PodState.PENDING: "pending",
}


def strip(trace: Trace, *, with_claim: bool = True) -> str:
    """Draw the main states of a run that has scenes."""
    run, steps = _Run(trace), key_steps(trace)
    panels = [run.panel(step, since) for since, step in itertools.pairwise([0, *steps])]
    heading = [*(_claim(trace) if with_claim else ()), *_loop(trace)]
    return draw("The cluster during the run", panels, _legend(panels), heading)


def frames(trace: Trace) -> list[str]:
    """Draw each state by itself."""
    run = _Run(trace)
    panels = [run.panel(step, max(step - 1, 0)) for step in range(len(trace) + 1)]
    legend = _legend(panels)
    return [draw(each.title, [each], legend) for each in panels]


def side_by_side(old: Trace, new: Trace) -> str:
    """Draw the same steps in two specs: before they differ, where they first do, in a loop, and at the end.

    If one trace is shorter, its spec cannot take the next step.
    """
    longer, common = max(new, old, key=len), min(len(old), len(new))
    runs = {"Old": _Run(old, longer), "New": _Run(new, longer)}
    pairs = enumerate(zip(runs["Old"].scenes, runs["New"].scenes, strict=False))
    split = next((step for step, (a, b) in pairs if a.all_pods != b.all_pods), min(common + 1, len(longer)))
    steps, panels = {max(split - 1, 0), split, min(common + 1, len(longer)), len(longer)}, []
    for each in (old, new):
        if each.loop_start is not None:
            steps |= {step for step in key_steps(each) if step >= each.loop_start}
    for since, step in itertools.pairwise([0, *sorted(steps)]):
        for side, run in runs.items():
            if step <= len(run.trace):
                panel = run.panel(step, since)
                panels.append(replace(panel, title=f"{side} spec. {panel.title}"))
            elif step == common + 1:
                caption = [f"cannot take {longer.steps[common].call}"]
                panels.append(Panel(f"{side} spec. Step {step}", caption, run.panel(common, common).parts))
            else:
                panels.append(Panel(f"{side} spec", ["has no such run"], ()))
    heading = [*_loop(old), *_loop(new)]
    return draw("The same steps in the old and the new spec", panels, _legend(panels), heading, columns=2)


def key_steps(trace: Trace) -> list[int]:
    """Choose the states to draw: the last one, the start of the loop, and those that add most to their neighbours."""
    scenes, last = _illustration(trace).scenes, len(trace)
    required = {last} if trace.loop_start is None else {last, trace.loop_start}
    changed = [step for step in range(1, last + 1) if scenes[step] != scenes[step - 1]]
    if trace.loop_start is None and last in changed:  # a violation is often a step, so show the state before it
        required.update(changed[-2:])
    steps = sorted({*required, *changed[:: -(len(changed) // _MAX_CANDIDATES + 1)]})
    if len(steps) < 3:
        return sorted({0, *steps})
    facts = {step: _facts(scenes[step]) for step in (0, *steps)}

    def distance(a: int, b: int) -> int:
        return (facts[a] - facts[b]).total() + (facts[b] - facts[a]).total()

    def value(position: int) -> int:
        before, step, after = [0, *steps][position : position + 3]
        into, out = distance(before, step), distance(step, after)
        undone = into + out - distance(before, after)
        is_near_violation = after == last or (trace.loop_start is not None and step > trace.loop_start)
        return (undone // 2 + min(into, out)) * (3 if is_near_violation else 1)

    # The captions of half as many pictures can name every step of a short run.
    while len(steps) > (MAX_FRAMES // 2 if last <= MAX_FRAMES and trace.loop_start is None else MAX_FRAMES):
        del steps[min((i for i, step in enumerate(steps) if step not in required), key=value)]
    return steps


def _facts(scene: Scene) -> Counter[object]:
    """Weigh what a scene shows. Who holds which node matters most."""
    facts: Counter[object] = Counter([*scene.nodes.items(), *scene.queues.items(), *scene.gangs.items(), *scene.notes])
    facts.update(scene.values.values())
    for each in scene.all_pods:
        facts[each.gang, each.node, each.state] += each.count
        if each.state is not PodState.PENDING:
            facts[each.gang, each.node, each.state.is_member] += 4 * each.count
    return facts


def _illustration(trace: Trace) -> Illustration:
    return trace.illustration or Illustration(())


def _claim(trace: Trace) -> Iterator[Text]:
    if violated := _illustration(trace).violated:
        yield Text(f"This run violates {violated}.", RED, is_bold=True)
        if trace.claim:
            yield Text(f"Expected: {trace.claim}", INK)
        elif trace.evidence and trace.loop_start is not None:
            yield Text(f"{trace.evidence.summary or trace.evidence.heading}.", INK)


def _loop(trace: Trace) -> Iterator[Text]:
    if trace.loop_start == len(trace):
        yield Text("The run stays in its last state forever.", BLUE, is_bold=True)
    elif trace.loop_start is not None:
        yield Text(f"↻ The loop repeats forever: {_span(trace.loop_start, len(trace)).lower()}.", BLUE, is_bold=True)


def _span(since: int, step: int) -> str:
    if step == 0:
        return "At the start"
    return f"Steps {since + 1} to {step}" if step > since + 1 else f"Step {step}"


def _legend(panels: Sequence[Panel]) -> list[tuple[Segment, str]]:
    rows = (part for panel in panels for part in panel.parts if isinstance(part, Row))
    used = {each.state for row in rows for each in (*row.segments, *row.beside)}
    return [(Segment(INK, state=state), name) for state, name in _LEGEND.items() if state in used]


class _Run:
    """Makes the panels of a trace. Gangs have the colours that they have in ``beside``."""

    def __init__(self, trace: Trace, beside: Trace | None = None) -> None:
        self.trace, self.scenes = trace, _illustration(trace).scenes
        scenes = (*_illustration(beside or trace).scenes, *self.scenes)
        gangs = dict.fromkeys(name for scene in scenes for name in scene.gangs)
        self._colours = dict(zip(gangs, colours(), strict=False))

    def panel(self, step: int, since: int) -> Panel:
        """Return the state after ``step``, with the changes after step ``since`` marked."""
        trace, scene, earlier = self.trace, self.scenes[step], self.scenes[since]
        is_violation = step == len(trace) and bool(_illustration(trace).violated)
        before, blamed = self._sections(earlier), self._blamed() if is_violation else set()
        parts: list[Row | Text] = []
        for section, rows in self._sections(scene).items():
            marked = [
                replace(row, is_changed=row != before.get(section, {}).get(name), is_violated=name in blamed)
                for name, row in rows.items()
            ]
            shown = [row for i, row in enumerate(marked) if i < _MAX_ROWS or row.is_changed or row.is_violated]
            parts += [Text(section), *shown]
            if len(shown) < len(marked):
                parts.append(Text(f"and {len(marked) - len(shown)} more, unchanged"))
        parts += [Text(note, INK, is_changed=note not in earlier.notes) for note in scene.notes]
        if scene.values:
            parts.append(Text("Other variables"))
        for variable, text in scene.values.items():
            is_read = is_violation and variable in _illustration(trace).read
            parts.append(Text(text, RED if is_read else INK, is_read, is_changed=text != earlier.values[variable]))
        title, colour = _span(since, step), None
        if trace.loop_start is not None and step > trace.loop_start:
            title, colour = f"↻ {title}", BLUE
            if step == len(trace):
                title += f", then step {trace.loop_start + 1} again"
        elif is_violation:
            title, colour = f"{title}: violated", RED
        return Panel(title, list(self._calls(since, step)), parts, colour)

    def _calls(self, since: int, last: int) -> Iterator[str]:
        """Yield the last step, and the latest ones before it that move pods or change the picture."""

        def importance(step: int) -> tuple[bool, bool, bool, int]:
            before, after = self.scenes[step - 1], self.scenes[step]
            return step == last, before.all_pods != after.all_pods, before != after, step

        steps = list(range(since + 1, last + 1))
        if len(steps) > _MAX_CAPTION_LINES:
            steps = sorted(sorted(steps, key=importance)[1 - _MAX_CAPTION_LINES :])
            yield f"{len(steps)} of these {last - since} steps:"
        for step in steps:
            call = self.trace.steps[step - 1].call
            yield f"{step}. {call}" if last > since + 1 else call

    def _blamed(self) -> set[Name]:
        """Return what the evidence of the violation names, or in a deadlock the gangs that wait."""
        scene, evidence = self.scenes[-1], self.trace.evidence
        if _illustration(self.trace).violated == "deadlock_free":
            return {each.gang for each in scene.all_pods if not each.state.takes_room}
        if evidence is None:
            return set()
        mentions = evidence.involved
        names = (*scene.nodes, *scene.gangs, *scene.queues)
        blamed = {name for name in names if any(each.issuperset(elements(name)) for each in mentions)}
        # A queue that only occurs in the name of a gang is not meant itself.
        blamed -= {part for name in blamed if isinstance(name, tuple) for part in name if {part} not in mentions}
        if not blamed:  # the evidence may name a job that is drawn as several gangs
            blamed = {name for name in scene.gangs if any(each.issubset(elements(name)) for each in mentions)}
        exceeded = {
            (each.values[each.violated_at], each.bounds[each.violated_at])
            for each in evidence.quantities
            if each.relation == ">"
        }
        rows = (each for section in self._sections(scene).values() for each in section.items())
        return blamed | {name for name, row in rows if not row.unit and (row.length, row.capacity) in exceeded}

    def _sections(self, scene: Scene) -> dict[str, dict[Name, Row]]:
        sections: dict[str, dict[Name, Row]] = {}
        for name, node in scene.nodes.items():
            pods = [each for each in scene.all_pods if each.node == name]
            waiting = self._segments([each for each in pods if not each.state.takes_room])
            row = self._usage(name, node.capacity, pods, node.status)
            sections.setdefault(node.rack or "Nodes", {})[name] = replace(row, beside=waiting)
        for name, queue in scene.queues.items():
            pods = [each for each in scene.all_pods if name in scene.path(scene.gangs[each.gang].queue)]
            sections.setdefault("Queues", {})[name] = self._usage(name, queue.quota, pods, queue.status)
        for name, gang in scene.gangs.items():
            pods = [replace(each, size=1) for each in scene.all_pods if each.gang == name]
            members = sum(each.count for each in pods if each.state.is_member)
            # A gang whose pods are finishing is below its minimum, but needs nothing.
            waits = any(not each.state.takes_room for each in pods)
            word = "needs" if waits and members < (gang.minimum or 0) else "minimum"
            count = f"has {members}, {word} {gang.minimum}" if pods and gang.minimum else ""
            note = ", ".join(filter(None, (gang.status, count)))
            row = Row(_label(name), gang.minimum, self._segments(pods), note, unit="pods", colour=self._colours[name])
            sections.setdefault("Workloads", {})[name] = row
        return sections

    def _usage(self, name: Name, limit: int | None, pods: Sequence[Pods], status: str) -> Row:
        segments = self._segments([each for each in pods if each.state.takes_room])
        used = units(segments)
        usage = f"uses {used}" if limit is None else f"{used} of {limit}" if used or limit else ""
        if status and limit == 1 and used <= 1:
            usage = ""  # the bar says it
        elif used == limit != 0:
            usage += ", full"
        return Row(_label(name), limit, segments, ", ".join(filter(None, (usage, status))))

    def _segments(self, pods: Sequence[Pods]) -> tuple[Segment, ...]:
        gangs, states = list(self._colours), list(PodState)
        counts: Counter[tuple[Name, int, PodState]] = Counter()
        for each in sorted(pods, key=lambda each: (gangs.index(each.gang), states.index(each.state))):
            counts[each.gang, each.size, each.state] += each.count
        return tuple(Segment(self._colours[gang], size, count, state) for (gang, size, state), count in counts.items())


def _label(name: Name) -> str:
    return "/".join(elements(name))
