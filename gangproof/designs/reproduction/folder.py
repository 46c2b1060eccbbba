"""Chooses a counterexample, and writes its folder."""

import re
import shlex
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final

from gangproof.analysis.editing.shell import block
from gangproof.analysis.editing.text import as_yaml
from gangproof.analysis.verification.budget import Budget, Exhausted
from gangproof.designs.reproduction.plan import Plan, plan_of
from gangproof.designs.reproduction.result import Manifests
from gangproof.designs.reproduction.runs import Designs, NotExpressible
from gangproof.designs.reproduction.translation import NAMESPACE, File, manifest
from gangproof.designs.reproduction.trial import tried
from gangproof.output.text import paragraph
from gangproof.runtime.english import counted
from gangproof.runtime.files import write_directory
from model.language import Machine
from model.results.leading import trace_rank, traced_violations
from model.results.verdict import Outcome, PropertyVerdict, Verdict
from model.results.wording import typed
from reference.manifests import load

_SECONDS: Final = 60
_MAX_STEPS: Final = 5_000
_WARNING: Final = "# Use a throwaway cluster: this can replace the scheduler's configuration."
_UNCORDON: Final = f"kubectl uncordon -l pool={NAMESPACE}"
_MARKUP: Final = re.compile(r"(`[\w -]+`)|[\\`*\[\]<>&#|~!]|(?<![^\W_])_|_(?![^\W_])")
_README: Final = """\
# A counterexample to {property}

Spec: {spec}

{summary}

Use a new cluster for each folder. It needs:

- {requires}
- a stand-in for the kubelets of the new nodes, such as KWOK

KWOK's stage `pod-complete` ends the pods of Jobs at once, so leave it out:

- If KWOK runs inside a cluster, run `kubectl delete stage pod-complete`.
- A cluster from `kwokctl` has no Stage objects by default. Create it with
  `--config` and a file that has all of KWOK's default stages but that one.

The new nodes do not have KWOK's usual taint. Any other pod, such as that of a
restarted scheduler, can land on one and then never runs. Give the scheduler a
nodeSelector for a real node first.

Run these commands in this folder:

```sh
{commands}
```
"""


def write_manifests(
    machine: Machine, verdict: Verdict, name: str | None, directory: Path, time_limit: float | None
) -> Manifests:
    """Write the counterexample of the property ``name``, or else the first whose fault the pods show."""
    asked = verdict if name is None else replace(verdict, properties=(verdict[name],))
    if not (violated := list(_violations(asked))):
        is_open = not verdict.coverage.complete or any(each.outcome is Outcome.UNKNOWN for each in asked.properties)
        text = "No counterexample was found, but one may exist." if is_open else "There is no counterexample."
        return Manifests("no_counterexample", text, name)
    budget = Budget(time_limit or _SECONDS, _MAX_STEPS)
    try:
        designs = Designs(machine, budget)
        plan = _best_plan(designs, violated)
    except NotExpressible as error:
        return Manifests("not_expressible", str(error), violated[0].name, error.step)
    except Exhausted as error:
        return Manifests("unknown", f"The run was not followed to its end: {error}.", violated[0].name)
    files = _files(plan)
    texts = {path: "---\n".join(map(as_yaml, file.objects)) for path, file in files.items()}
    texts["00-config.yaml"] = f"{_WARNING}\n{texts['00-config.yaml']}"
    with tempfile.TemporaryDirectory() as draft:  # the directory stays empty until the README is known too
        write_directory(Path(draft), texts)
        cluster = load(draft).cluster
    status, summary, needs_race = tried(cluster, plan, budget)
    summary = " ".join([*_omission(designs), summary, *plan.run.remarks()])
    commands = tuple(_commands(plan, files, needs_race))
    parameters = (f"{key}={typed(value)}" for key, value in verdict.parameters.items())
    texts["README.md"] = _README.format(
        property=_as_text(plan.property),
        spec=_as_code(" ".join([verdict.spec, *parameters])),
        summary=paragraph(_as_text(summary)),
        requires=plan.run.requires,
        commands=block(_for_pasting(commands)),
    )
    write_directory(directory, texts)
    return Manifests(status, summary, plan.property, None, directory, tuple(files), commands)


def _omission(designs: Designs) -> Iterator[str]:
    if actions := designs.left_out():
        yield (
            f"These manifests leave out your change to {', '.join(actions)}. "
            "They run the unchanged scheduler, so they do not test that change."
        )


def _as_text(text: str) -> str:
    """Escape text for Markdown. Our own code spans and an underscore inside a word stay as they are."""
    return _MARKUP.sub(lambda found: found[1] or f"\\{found[0]}", " ".join(text.split()))


def _as_code(text: str) -> str:
    """Return a code span whose fence is longer than any run of backticks in the text."""
    text = " ".join(text.split())
    longest = max(map(len, re.findall("`+", text)), default=0)
    fence = "`" * (longest + 1)
    return f"{fence} {text} {fence}" if longest else f"`{text}`"


def _violations(verdict: Verdict) -> Iterator[PropertyVerdict]:
    yield from sorted(traced_violations(verdict.properties), key=trace_rank)


def _best_plan(designs: Designs, violated: list[PropertyVerdict]) -> Plan:
    plans, refusals = [], []
    for each in violated:
        try:
            plans.append(plan_of(designs, each))
        except NotExpressible as error:
            refusals.append(error)
        else:
            if plans[-1].fault:
                return plans[-1]
    if not plans:
        raise refusals[0]
    return plans[0]


def _files(plan: Plan) -> dict[str, File]:
    """Number the files in the order in which they are applied."""
    files = [*plan.run.setup(), File("namespace", [manifest("v1", "Namespace", NAMESPACE, None)])]
    files += [File(gang, plan.run.workload(gang), ()) for inputs in plan.rounds for gang in inputs.submitted]
    return {f"{number:02}-{file.stem}.yaml": file for number, file in enumerate(files)}


def _for_pasting(commands: tuple[str, ...]) -> Iterator[str]:
    """A comment may ask the user to act or to wait, so the block prints it and pauses."""
    if _UNCORDON in commands:
        yield f"trap {shlex.quote(_UNCORDON)} EXIT"
    for command in commands:
        if command.startswith("# "):
            yield f"echo {shlex.quote(command.removeprefix('# '))} Press Enter.; read -r reply || true"
        else:
            yield command


def _commands(plan: Plan, files: dict[str, File], needs_race: bool) -> Iterator[str]:
    names = {file.stem: name for name, file in files.items()}
    yield _WARNING
    yield from (command.format(name) for name, file in files.items() for command in file.commands)
    for inputs in plan.rounds:
        deletions = [f"kubectl delete -f {names[gang]}" for gang in inputs.finished]
        new = [names[gang] for gang in inputs.submitted]
        if needs_race or len(deletions) + len(new) == 1:
            yield from deletions
            if new:
                yield f"kubectl apply -f {','.join(new)}"
        else:
            yield "# The scheduler must see the next changes together."
            yield f"kubectl cordon -l pool={NAMESPACE}"
            for command in (*deletions, *(f"kubectl apply -f {name}" for name in new)):
                yield from (command, "sleep 5")
            yield _UNCORDON
        yield from (f"# Wait until {gang} has {counted(n, 'pod')} bound." for gang, n in inputs.running.items())
        yield "sleep 10"
    yield f"kubectl get pods -n {NAMESPACE} -o wide"
