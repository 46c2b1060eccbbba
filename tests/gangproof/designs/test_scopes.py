"""``check --scopes``, and spec functions that pass ``**sizes`` on."""

import enum
import json
import re

import pytest

import gangproof
from gangproof import Outcome
from gangproof.commands.ci.suites import of_check
from gangproof.output.answer import to_json
from gangproof.runtime.errors import UserError
from model.explore.packing import pack
from model.language import Machine, Sort, SpecError, checked_parameters, count_, implies, require, when

pytestmark = pytest.mark.extended


class Job(Sort):
    pass


class Order(enum.Enum):
    FIFO = "fifo"
    FAIR = "fair"


@checked_parameters
def pool(capacity: int = 2, quota: int = 3, order: Order = Order.FIFO) -> Machine:
    del order  # only its value in the answer matters
    m = Machine("pool")
    m.scope("tight_quota", "The quota is <b>tight</b>.", capacity=4, quota=3)
    used = m.scalar("used", range(6), init=0)
    warned = m.scalar("warned", bool, init=False)

    @m.action
    def take():
        require(has_room=used < capacity)
        require(within_quota=used < quota)
        with when(used == 2):
            warned.next = True
        used.next += 1

    @m.action
    def clear():
        require(warned)
        used.next = 0
        warned.next = False

    @m.terminal
    def is_full():
        return used >= min(capacity, quota)

    @m.always
    def quota_never_exceeded():
        return used <= quota

    @m.always
    def warns_only_when_busy():
        return implies(warned, used > 2)

    return m


def without_quota(**sizes) -> Machine:
    return gangproof.vary(pool(**sizes)).drop_guard("take", "within_quota")


def test_an_action_a_block_and_a_premise_need_only_one_scope():
    alone = gangproof.check(pool)
    assert alone.never_fired == ("clear",)
    assert alone.audit.never_entered
    assert alone["warns_only_when_busy"].outcome is Outcome.VACUOUS
    result = gangproof.check(pool, scopes=True)
    assert result.outcome is Outcome.HOLDS
    assert result.warnings == ()


def test_a_variation_is_violated_in_an_inherited_scope(tmp_path):
    assert gangproof.check(without_quota)["quota_never_exceeded"].outcome is Outcome.HOLDS
    result = gangproof.check(without_quota, scopes=True, html=tmp_path / "page.html")
    direct = gangproof.check(without_quota, capacity=4)
    assert result.first_violation == direct.first_violation
    answer = to_json(result)
    assert (answer["verdict"], answer["trace_scope"]) == ("violated", "tight_quota")
    assert [scope["verdict"] for scope in answer["scopes"]] == ["vacuous", "violated"]
    for page in (result._repr_html_(), (tmp_path / "page.html").read_text()):
        assert "&lt;b&gt;tight" in page


def test_an_explicit_parameter_overrides_every_scope():
    result = gangproof.check(pool, scopes=True, quota=1, order="fair")
    assert [part.verdict.parameters for part in result.scopes] == [
        {"capacity": 2, "quota": 1, "order": "fair"},
        {"capacity": 4, "quota": 1, "order": "fair"},
    ]
    assert result.outcome is Outcome.VACUOUS
    assert result.never_fired == ("clear",)
    assert result.audit.never_entered


def test_one_unfinished_scope_makes_a_property_unknown():
    result = gangproof.check(pool, scopes=True, max_states=3)
    assert result.scopes[0].verdict["quota_never_exceeded"].outcome is Outcome.HOLDS
    assert result["quota_never_exceeded"].outcome is result.outcome is Outcome.UNKNOWN


def test_an_excuse_in_one_scope_does_not_hide_vacuity_in_another():
    def excused(capacity: int = 2, **sizes) -> Machine:
        return pool(capacity, **sizes).excuse("warns_only_when_busy", unless=capacity > 2)

    assert gangproof.check(excused, scopes=True, quota=1)["warns_only_when_busy"].outcome is Outcome.VACUOUS


def test_a_plain_holds_names_the_option():
    assert "--draws" in str(gangproof.check(pool, capacity=4)).rpartition("\n\n")[2]
    assert "--scopes" not in str(gangproof.check(pool, scopes=True))


def test_a_value_that_the_function_chooses_is_its_default():
    def fair(**sizes) -> Machine:
        return gangproof.vary(pool, order="fair", **sizes)

    assert gangproof.machine(fair, quota="2").parameters == {"capacity": 2, "quota": 2, "order": "fair"}
    assert [point.verdict for point in gangproof.sweep(fair, capacity=[2, 4]).points] == ["vacuous", "holds"]


def test_a_default_may_depend_on_another_parameter():
    def full(**sizes) -> Machine:
        sizes.setdefault("quota", sizes.get("capacity", 2))
        return without_quota(**sizes)

    name = "quota_never_exceeded"
    assert gangproof.machine(full, capacity=4).parameters["quota"] == 4
    assert gangproof.prove(full, any_size=True, only=[name], capacity=4).outcome is Outcome.HOLDS
    assert gangproof.check(full, capacity=4, quota=2)[name].outcome is Outcome.VIOLATED


def test_a_value_that_the_function_sets_can_be_repeated_but_not_changed():
    def raised(extra: int = 0, **sizes) -> Machine:
        return pool(quota=2 + extra, **sizes)

    shown = gangproof.machine(raised, extra=1).parameters
    assert shown["quota"] == 3
    assert gangproof.machine(raised, **shown).parameters == shown
    with pytest.raises(UserError, match="does not pass quota"):
        gangproof.machine(raised, extra=1, quota=2)


def ignores_sizes(**sizes) -> Machine:
    return pool()


def takes_no_sizes() -> Machine:
    return pool()


@pytest.mark.parametrize(
    ("spec", "cause"),
    [
        (ignores_sizes, "does not pass capacity"),
        (takes_no_sizes, r"\*\*sizes"),
        ("coscheduling", "declares no configurations"),
    ],
)
def test_scopes_that_cannot_be_checked_are_an_error(spec, cause):
    with pytest.raises(UserError, match=cause):
        gangproof.check(spec, scopes=True)


def test_only_a_variation_may_replace_a_scope():
    new = gangproof.vary(pool)
    new.scope("tight_quota", "Larger.", capacity=5)
    assert [scope.parameters for scope in new.scopes] == [{"capacity": 5}]
    assert new.base.scopes == pool().scopes
    with pytest.raises(SpecError, match="two configurations"):
        new.scope("tight_quota", "Again.", capacity=3)


def crowd(jobs: int = 1) -> Machine:
    m = Machine("crowd")
    m.sort(Job, jobs)
    m.scope("many", "Far too many states.", jobs=60)
    m.scope("pair", "Two jobs.", jobs=2)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def toggle(j: Job):
        runs[j] = ~runs[j]

    @m.always
    def few_run():
        return count_(runs[j] for j in Job) <= 60

    return m


@pytest.fixture
def compiled(monkeypatch):
    """The parameters of each machine that the explorer compiles."""
    seen = []

    def counting(machine, **options):
        seen.append(machine.parameters)
        return pack(machine, **options)

    monkeypatch.setattr("model.explore.explorer.pack", counting)
    return seen


def test_the_time_limit_is_the_users_and_ends_all_scopes(compiled):
    gangproof.check(crowd)  # so that loading the kernels does not use up the limit
    result = gangproof.check(crowd, scopes=True, time_limit=0.5, threads=1, max_memory="1GiB")
    assert result.outcome is result["few_run"].outcome is Outcome.UNKNOWN
    assert set(re.findall(r"limit of (\S+) s", json.dumps(to_json(result)))) == {"0.5"}
    assert {"jobs": 2} not in compiled


def test_no_scope_is_compiled_after_an_interrupt(compiled):
    result = gangproof.check(pool, scopes=True, only="quota_never_exceeded", stop=lambda: bool(compiled))
    assert len(compiled) == 1
    assert result.outcome is result["quota_never_exceeded"].outcome is Outcome.UNKNOWN
    assert result.coverage.budget == "interrupted"
    assert [each.name for each in result.selection.left_out] == ["warns_only_when_busy"]


def test_no_scope_is_compiled_after_the_first_violation(compiled):
    result = gangproof.check(without_quota, scopes=True, stop_at_first=True, quota=1)
    assert len(compiled) == 1
    assert result.outcome is Outcome.VIOLATED
    assert result.scopes[1].verdict.outcome is Outcome.UNKNOWN


@pytest.mark.parametrize("limits", [{}, {"max_states": 3}], ids=["violated", "unknown"])
def test_a_report_has_the_command_that_repeats_the_answer_of_a_scope(limits):
    result = gangproof.check(without_quota, scopes=True, order="fair", **limits)
    suite = of_check(["mine.py", "order=fair"], result.scopes[1].machine, result)
    (case,) = (case for case in suite.cases if case.name == "quota_never_exceeded")
    assert suite.subject == "mine.py order=fair --scopes"
    assert "tight_quota" in case.message
    assert case.message.endswith("gangproof check mine.py order=fair capacity=4 quota=3")


def one_size(size: int = 2, **sizes) -> Machine:
    return gangproof.vary(two_jobs, size=size, **sizes)


def two_sizes(size: tuple[int, ...] = (1, 2), **sizes) -> Machine:
    return gangproof.vary(two_jobs, size=size, **sizes)


def two_jobs(jobs: int = 2, size: int | tuple[int, ...] = 1) -> Machine:
    if isinstance(size, tuple) and len(size) != jobs:
        raise ValueError("each job has a size")
    m = Machine("two_jobs")
    m.sort(Job, jobs)
    m.scope("unequal", "Each job has its own size.", size=(2, 1))
    m.scope("three", "One more job.", jobs=3)
    need = m.constant("need", Job, size)
    runs = m.variable("runs", Job, bool, init=False)

    @m.action
    def toggle(j: Job):
        require(need[j] >= 0)
        runs[j] = ~runs[j]

    @m.sometimes
    def all_run():
        return count_(runs[j] for j in Job) == jobs

    return m


@pytest.mark.extended
@pytest.mark.parametrize("option", [{"scopes": True}, {"draws": 2}], ids=["scopes", "draws"])
@pytest.mark.parametrize(
    ("spec", "checked", "omitted", "why"),
    [(one_size, "three", "unequal", "size: int | tuple"), (two_sizes, "unequal", "three", "defaults")],
)
def test_an_inherited_scope_that_the_signature_excludes_is_left_out_with_a_warning(option, spec, checked, omitted, why):
    result = gangproof.check(spec, **option)
    is_promised = "scopes" in option and spec is one_size  # the other spec rejects that scope
    assert result.outcome is (Outcome.UNKNOWN if is_promised else Outcome.HOLDS)
    assert [part.scope.name for part in result.scopes[1:]] == [checked]
    assert any(omitted in warning and why in warning for warning in result.warnings)
