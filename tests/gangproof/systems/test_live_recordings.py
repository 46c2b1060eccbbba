"""Replays recordings of complete real systems, and checks the rules by which they are scored."""

from collections import Counter

import pytest

from bench.live import score
from tests.helpers.paths import ROOT

RECORDINGS = score.read(ROOT / "tests" / "data" / "recorded" / "live.jsonl.gz")
SLOW = ("yunikorn-7018", "yunikorn-7019", "yunikorn-7023", "yunikorn-8100", "yunikorn-9040", "volcano-7096")
AFTER_A_TIMEOUT = "yunikorn-7088"
"""Another of its gangs lost the race for the freed room, which one run cannot grade."""
BEHIND_RESERVATIONS = "yunikorn-9009"
BEHIND_A_LOOP = "volcano-9093"
HAS_EVICTED = "yunikorn-12038"
TOO_MANY_ORDERS = "yunikorn-6005"
"""Its search has more than 10,000 states, and no proof applies."""
TIED_PODS = "volcano-31062"
CASES = [
    pytest.param(each, id=each["id"], marks=[pytest.mark.slow] * (each["id"] in SLOW))
    for each in RECORDINGS
    if each["id"] not in (AFTER_A_TIMEOUT, BEHIND_RESERVATIONS, BEHIND_A_LOOP, HAS_EVICTED, TOO_MANY_ORDERS, TIED_PODS)
]
ENDLESS_SEARCHES = "yunikorn-7023"
"""The races of its waiting gangs are found within seconds. Its other searches use up any limit."""
BRIEF_SECONDS = 2
"""Nearly all longer searches are for a question that the recorded run does not violate, and so cannot refute."""


def has_verdicts(recording):
    return recording.keys().isdisjoint({"fix", "what_if"})


LONG_SEARCHES = [
    pytest.param(*case.values, id=case.id, marks=[*case.marks, pytest.mark.subset(0 if case.id in SLOW else 3)])
    for case in CASES
    if has_verdicts(*case.values)
]


def could_become_a_false_holds(recording, grades):
    verdicts = [grade for kind, grade, _ in grades if kind == "verdict"]
    violations = score.evidence(recording).values()
    return any(seen and grade == "undecided" for seen, grade in zip(violations, verdicts, strict=True))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("recording", CASES)
def test_answers_agree_with_what_happened(recording):
    time_limit = BRIEF_SECONDS if has_verdicts(recording) else None
    outlook_limit = 15 if recording["id"] == ENDLESS_SEARCHES else 300  # outlooks must not depend on the load
    grades = list(score.grades(recording, time_limit, outlook_limit))
    if has_verdicts(recording) and could_become_a_false_holds(recording, grades):
        grades += score.verdict_grades(recording)
    assert [text for _, grade, text in grades if grade in ("wrong", "contradicted")] == []
    assert [text for kind, grade, text in grades if (kind, grade) == ("outlook", "undecided")] == []


@pytest.mark.slow
@pytest.mark.parametrize("recording", LONG_SEARCHES)
def test_the_verdicts_of_long_searches_agree_too(recording):
    assert [text for _, grade, text in score.verdict_grades(recording) if grade == "contradicted"] == []


def test_a_resumed_gang_asks_for_nodes_only_from_its_timeout_on():
    """So the older asks of ``speech`` have reserved the nodes, and its timeout frees them."""
    (recording,) = (each for each in RECORDINGS if each["id"] == AFTER_A_TIMEOUT)
    diagnosis = score.diagnosis_of(score.ask("explain-pending", recording["snapshot"]), "etl")
    assert (diagnosis["after_timeouts"], score.grade_outlook(recording, "etl", diagnosis)) == (["speech"], "right")


@pytest.mark.extended
def test_nothing_is_promised_to_gangs_that_reservations_can_keep_from_their_last_nodes():
    (recording,) = (each for each in RECORDINGS if each["id"] == BEHIND_RESERVATIONS)
    assert [text for _, grade, text in score.grades(recording) if grade in ("wrong", "contradicted")] == []


@pytest.mark.extended
def test_work_in_an_eviction_loop_may_finish():
    (recording,) = (each for each in RECORDINGS if each["id"] == BEHIND_A_LOOP)
    answer = score.ask("explain-pending", recording["snapshot"])
    found = {each["gang"]: each["outlook"] for each in answer["pending"]}
    assert [found[gang] for gang in (*recording["gangs"], "ml/etl")] == ["unknown", "unknown", "stuck"]


@pytest.mark.slow
def test_the_likely_answers_of_an_incomplete_search_are_what_happened():
    (recording,) = (each for each in RECORDINGS if each["id"] == TOO_MANY_ORDERS)
    assert [text for _, grade, text in score.grades(recording, 5) if grade in ("wrong", "contradicted")] == []
    answer = score.ask("explain-pending", recording["snapshot"])
    found = {each["gang"]: each.get("likely") or each["outlook"] for each in answer["pending"]}
    assert found == {"etl": "wait", "vision": "wait"}


@pytest.mark.slow
def test_the_first_of_a_master_and_a_worker_decides_the_victims():
    """The worker of ``llama`` came first, and evicted too little for ``speech`` to be enqueued."""
    (recording,) = (each for each in RECORDINGS if each["id"] == TIED_PODS)
    answer, gang = score.ask("explain-pending", recording["snapshot"], 3), recording["workloads"]["speech"]["gang"]
    assert score.diagnosis_of(answer, gang)["outlook"] == "unknown"


def test_an_eviction_that_is_overdue_is_not_promised():
    """Each pod of ``vision`` has used its one preemption, which freed too little."""
    (recording,) = (each for each in RECORDINGS if each["id"] == HAS_EVICTED)
    answer = score.ask("explain-pending", recording["snapshot"])
    assert {each["gang"]: each["outlook"] for each in answer["pending"]} == dict.fromkeys(recording["gangs"], "unknown")


def run(real, **seen):
    nothing = {"after_timeout": [], "deadlock": [], "below_minimum": [], "over_quota": [], "timeouts_waited": False}
    return nothing | {"gangs": {"a": real}} | seen


LATE = run("starts-later", after_timeout=["a"], timeouts_waited=True)


@pytest.mark.parametrize(
    ("recording", "diagnosis", "grade"),
    [
        (run("starts-now"), None, "right"),
        (run("starts-later"), None, "wrong"),
        (run("starts-later"), {"outlook": "wait"}, "right"),
        (run("never-starts"), {"outlook": "wait"}, "wrong"),
        (run("starts-later"), {"outlook": "never"}, "wrong"),
        (run("starts-later"), {"outlook": "external"}, "undecided"),
        (run("starts-later"), {"outlook": "unknown", "depends_on_order": True}, "order"),
        (run("starts-later"), {"outlook": "wait", "after_timeouts": ["b"]}, "wrong"),
        (LATE, {"outlook": "wait"}, "wrong"),
        (LATE, {"outlook": "stuck", "after_timeouts": ["b"]}, "right"),
    ],
)
def test_outlooks_are_graded_by_when_the_gang_started(recording, diagnosis, grade):
    assert score.grade_outlook(recording, "a", diagnosis) == grade


@pytest.mark.parametrize(
    ("question", "recording"),
    [
        ("no_deadlock", run("starts-later", deadlock=["a", "b"])),
        ("gangs_keep_minimum", run("starts-later", below_minimum=["a"])),
        ("quotas_honoured", run("starts-later", over_quota=["root"])),
        ("every_gang_can_start", run("never-starts")),
    ],
)
def test_a_run_contradicts_holds(question, recording):
    check = {"question": question, "verdict": "holds"}
    assert score.grade_verdict(recording, check) == "contradicted"
    assert score.grade_verdict(run("starts-later"), check) == "confirmed"


@pytest.mark.parametrize(("in_snapshot", "grade"), [(True, "contradicted"), (False, "unrefuted")])
def test_a_run_contradicts_only_a_deadlock_that_exists_already(in_snapshot, grade):
    violation = {"in_snapshot": in_snapshot, "gangs": [{"gang": "a"}]}
    check = {"question": "no_deadlock", "verdict": "violated", "violations": [violation]}
    assert score.grade_verdict(run("starts-later"), check) == grade


@pytest.mark.parametrize(
    ("fix", "real", "is_broken"),
    [
        ({"gains": ["a"]}, "starts-now", False),
        ({"gains": ["a"]}, "starts-later", True),
        ({"unblocks": ["a"]}, "starts-later", False),
        ({"verdicts": {"every_gang_can_start": "holds"}}, "never-starts", True),
        ({"error": "denied"}, "starts-now", True),
    ],
)
def test_a_fix_is_held_to_its_promises(fix, real, is_broken):
    assert any(score.broken_promises(run(real, fix={"verdicts": {}} | fix))) == is_broken


def test_a_workload_of_single_pods_starts_with_its_first():
    pending = [
        {"gang": "a/1", "outlook": "never"},
        {"gang": "a/2", "outlook": "wait"},
        {"gang": "ab", "outlook": "wait"},
    ]
    assert score.diagnosis_of({"admitted": [], "pending": pending}, "a") == pending[1]
    assert score.diagnosis_of({"admitted": ["a/3"], "pending": pending}, "a") is None


def test_depends_on_order_earns_limited_credit():
    assert score.meets_targets(Counter({"outlook": 100, "outlook right": 75, "outlook order": 25}))
    assert not score.meets_targets(Counter({"outlook": 100, "outlook right": 74, "outlook order": 26}))
