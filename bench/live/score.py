"""Compares the answers of `explain-pending` and `review` about a recorded snapshot with what happened next."""

import gzip
import json
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from click.testing import CliRunner

from gangproof.cli import cli

Json = dict[str, Any]


def read(file: Path) -> list[Json]:
    """Return the recordings of a JSON Lines file, which may be compressed."""
    data = gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()
    return [json.loads(line) for line in data.splitlines()]


def ask(command: str, snapshot: Json, time_limit: float | None = None) -> Json:
    """Return a command's JSON answer about a snapshot. Without `time_limit`, the command uses its default."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "snapshot.json")
        file.write_text(json.dumps(snapshot))
        return ask_about(command, file, *_limit_options(command, time_limit))


def _limit_options(command: str, seconds: float | None) -> list[str]:
    names = ("--time-limit", "--check-time-limit") if command == "review" else ("--time-limit",)
    return [f"{name}={seconds}" for name in names if seconds]


def ask_what_if(snapshot: Json, question: Json, time_limit: float | None = None) -> Json:
    """Return the answer to a recorded `what-if` question."""
    arguments = _limit_options("what-if", time_limit) + [f"--gang={each}" for each in question.get("gangs", ())]
    arguments += [f"--drain={question['drain']}"] if "drain" in question else []
    arguments += ["--moves"] * ("moves" in question)
    with tempfile.TemporaryDirectory() as folder:
        for option in question.keys() & {"submit", "patch"}:
            (file := Path(folder, f"{option}.yaml")).write_text(yaml.safe_dump_all(question[option]))
            arguments.append(f"--{option}={file}")
        (file := Path(folder, "snapshot.json")).write_text(json.dumps(snapshot))
        return ask_about("what-if", file, *arguments)


def ask_about(command: str, *arguments: Path | str) -> Json:
    """Return a command's JSON answer."""
    run = CliRunner().invoke(cli, [command, *map(str, arguments), "--json"])
    if run.exit_code not in (0, 3) and (run.exit_code, command) != (1, "what-if"):
        raise RuntimeError(f"{command} exited with {run.exit_code}: {run.exception!r} {run.stderr[-300:]}")
    answer: Json = json.loads(run.stdout)
    return answer


def diagnosis_of(answer: Json, gang: str) -> Json | None:
    """Return the diagnosis of a workload, or None if it is predicted to start at once.

    Without task groups, YuniKorn has a gang APPLICATION/POD for each pod. Such a workload starts with its first pod.
    """
    if any(name.startswith(f"{gang}/") for name in answer["admitted"]):
        return None
    own = [each for each in answer["pending"] if f"{each['gang']}/".startswith(f"{gang}/")]
    soonest = ("wait", "unknown", "external", "stuck", "never")
    return min(own, key=lambda each: (soonest.index(each["outlook"]), bool(each.get("after_timeouts"))), default=None)


def grade_outlook(recording: Json, gang: str, diagnosis: Json | None) -> str:
    """Return right, wrong, order or undecided. A gang without a diagnosis is predicted to start at once."""
    real, needed_timeout = recording["gangs"][gang], gang in recording["after_timeout"]
    if diagnosis is None:
        return "right" if real == "starts-now" else "wrong"
    outlook = diagnosis["outlook"]
    if outlook == "unknown":
        return "order" if diagnosis.get("depends_on_order") else "undecided"
    if outlook in ("wait", "stuck") and diagnosis.get("after_timeouts"):
        if real != "never-starts":
            return "right" if needed_timeout else "wrong"
        return "undecided" if recording["timeouts_waited"] else "right"
    if real == "never-starts":
        return "wrong" if outlook == "wait" else "right"
    if outlook == "external":
        return "undecided"
    return "right" if outlook == "wait" and not needed_timeout else "wrong"


def evidence(recording: Json) -> dict[str, list[str]]:
    """Return, for each question, the gangs or queues that violated it in the run."""
    return {
        "no_deadlock": recording["deadlock"],
        "gangs_keep_minimum": recording["below_minimum"],
        "quotas_honoured": recording["over_quota"],
        "every_gang_can_start": [gang for gang, real in recording["gangs"].items() if real == "never-starts"],
    }


def grade_verdict(recording: Json, check: Json) -> str:
    """Return contradicted, confirmed, unrefuted or undecided.

    One run cannot refute that another order goes wrong. It does refute that gangs are stuck in the snapshot itself.
    """
    seen = evidence(recording)[check["question"]]
    if check["verdict"] == "holds":
        return "contradicted" if seen else "confirmed"
    if check["verdict"] != "violated":
        return "undecided"
    if check["question"] in ("no_deadlock", "every_gang_can_start"):
        started = {gang for gang, real in recording["gangs"].items() if real != "never-starts"}
        for violation in check["violations"]:
            stuck = {each["gang"] for each in violation["gangs"]}
            if violation["in_snapshot"] and stuck and stuck <= started - set(recording["after_timeout"]):
                return "contradicted"
    return "confirmed" if seen else "unrefuted"


def broken_promises(recording: Json) -> Iterator[str]:
    """Yield what went wrong after a fix was applied."""
    fix = recording["fix"]
    if "error" in fix:
        yield f"refused: {fix['error']}"
        return
    for key, allowed in (("gains", ("starts-now",)), ("unblocks", ("starts-now", "starts-later"))):
        for gang in fix.get(key, ()):
            outcomes = (real for name, real in recording["gangs"].items() if f"{gang}/".startswith(f"{name}/"))
            if (real := next(outcomes, "starts-now")) not in allowed:
                yield f"{gang} is among the {key}, but {real}"
    for question, seen in evidence(recording).items():
        if seen and fix["verdicts"].get(question) == "holds":
            yield f"{question} should hold, but is violated by {', '.join(seen)}"


def _work_named(recording: Json, name: str) -> str:
    """Return the workload of a gang or a pod."""
    works = recording["workloads"].items()
    own = (work for work, each in works if name == each["gang"] or f"{name}-".partition("/")[2].startswith(f"{work}-"))
    return next(own, name)


def what_if_claims(recording: Json, time_limit: float | None = None) -> Iterator[tuple[str, str]]:
    """Yield the grade and a description of each claim in the answer to a question that was carried out."""
    question = recording["what_if"]
    answer = ask_what_if(recording["snapshot"], question, time_limit)
    lost = answer["lost"]
    if plan := question.get("plan"):  # today's plan may differ from the one that was carried out
        lost, restarts = plan["lost"], sorted({_work_named(recording, each) for each in plan["restarts"]})
        is_right = restarts == question["restarted"]
        yield "right" if is_right else "wrong", f"{question['restarted']} restarted, predicted {restarts}"
    for gang, real in recording["gangs"].items():
        if plan:
            yield "right" if real == "starts-now" else "wrong", f"{gang} {real} after the moves"
            continue
        own = [each for each in answer["gangs"] if each["gang"] == gang]
        (found, *_) = own or [each for each in answer["gangs"] if each["gang"] not in question["gangs"]]
        pending = found["pending"]
        grade = grade_outlook(recording, gang, pending)
        if real == "starts-now" and grade == "right" and pending:  # `unsupported` says that it may start now
            grade = "order" if found["code"] == "unsupported" else "wrong"
        yield grade, f"{gang} {real}, predicted {pending['outlook'] if pending else 'now'}"
    lost = sorted({_work_named(recording, each) for each in lost})
    possible = {_work_named(recording, each) for each in (plan or answer).get("may_be_lost", ())}
    differing = set(lost).symmetric_difference(question["lost"])
    grade = "wrong" if differing - possible else "order" if differing else "right"
    yield grade, f"{question['lost']} were lost, predicted {lost}"


def grades(
    recording: Json, time_limit: float | None = None, outlook_limit: float | None = None
) -> Iterator[tuple[str, str, str]]:
    """Yield the kind of answer, its grade and a description, for each waiting gang and each question."""
    if "fix" in recording:
        broken, changes = "; ".join(broken_promises(recording)), ", and ".join(recording["fix"]["changes"])
        yield (
            "fix",
            "refused" if "error" in recording["fix"] else "missed" if broken else "kept",
            f"{changes}: {broken}",
        )
        return
    if "what_if" in recording:
        claims = list(what_if_claims(recording, time_limit))
        worst = min((grade for grade, _ in claims), key=("wrong", "undecided", "order", "right").index)
        yield "answer", worst, "; ".join(text for grade, text in claims if grade == worst)
        return
    answer = ask("explain-pending", recording["snapshot"], outlook_limit or time_limit)
    for gang, real in recording["gangs"].items():
        diagnosis = diagnosis_of(answer, gang)
        said = (
            f"{diagnosis['outlook']}{' after timeouts' * bool(diagnosis.get('after_timeouts'))}" if diagnosis else "now"
        )
        real += " after a timeout" * (gang in recording["after_timeout"])
        yield "outlook", grade_outlook(recording, gang, diagnosis), f"{gang} {real}, predicted {said}"
    yield from verdict_grades(recording, time_limit)


def verdict_grades(recording: Json, time_limit: float | None = None) -> Iterator[tuple[str, str, str]]:
    """Yield the part of `grades` that is about the questions, in the order of `evidence`."""
    checks = {check["question"]: check for check in ask("review", recording["snapshot"], time_limit)["checks"]}
    for question, seen in evidence(recording).items():
        check = checks.get(question, {"question": question, "verdict": "not checked"})
        text = f"{question} {check['verdict']}, violated in the run by {', '.join(seen) or 'nothing'}"
        yield "verdict", grade_verdict(recording, check), text


def report(file: Path, time_limit: float | None = None) -> Counter[str]:
    """Print every disagreement and the totals, and return the totals."""
    totals: Counter[str] = Counter()
    for recording in read(file):
        totals["situations"] += 1
        try:
            found = list(grades(recording, time_limit))
        except RuntimeError as error:
            found = [("outlook", "wrong", f"{gang}: {error}") for gang in recording["gangs"]]
            found = [("answer", "wrong", str(error))] if "what_if" in recording else found
        for kind, grade, text in found:
            totals.update((kind, f"{kind} {grade}"))
            if grade in ("wrong", "contradicted", "undecided", "missed", "refused"):
                print(f"{recording['id']} ({recording['note']}): {grade}: {text}")
    print(f"{file.name}: {totals['situations']} situations")
    for kind, names in (
        ("outlook", ("right", "order", "undecided", "wrong")),
        ("answer", ("right", "order", "undecided", "wrong")),
        ("verdict", ("confirmed", "unrefuted", "undecided", "contradicted")),
        ("fix", ("kept", "missed", "refused")),
    ):
        if totals[kind]:
            print(
                f"  {kind}: {totals[kind]} in all, " + ", ".join(f"{totals[f'{kind} {name}']} {name}" for name in names)
            )
    return totals


def meets_targets(totals: Counter[str]) -> bool:
    """No verdict is contradicted, at most 2 % of the outlooks are wrong, and at least 90 % are right.

    "It depends on the order" cannot be wrong in one run, so it counts as right for at most 15 % of the gangs.
    Of fixes, none is refused and at most 2 % break a promise. Of `what-if` answers, at most 2 % have a wrong claim.
    """
    if totals["answer"]:
        return 50 * totals["answer wrong"] <= totals["answer"]
    if totals["fix"]:
        return not totals["fix refused"] and 50 * totals["fix missed"] <= totals["fix"]
    gangs = totals["outlook"]
    right = totals["outlook right"] + min(totals["outlook order"], gangs * 15 // 100)
    return not totals["verdict contradicted"] and 50 * totals["outlook wrong"] <= gangs and 10 * right >= 9 * gangs > 0


def show(recording: Json, output: Path | None) -> None:
    """Print a recording's outcome and log, and write its snapshot."""
    print(*(f"{key}: {value}" for key, value in recording.items() if key not in ("log", "snapshot")), sep="\n")
    print(*recording["log"], sep="\n")
    if output:
        output.write_text(json.dumps(recording["snapshot"]))
