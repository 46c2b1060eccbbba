"""`check --manifests`: the joint between the specs and the cluster model."""

import json
import re

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from markdown_it import MarkdownIt

import gangproof
from gangproof.cli import run
from gangproof.designs.reproduction import folder
from gangproof.designs.reproduction.yunikorn import YuniKorn
from model.language import Machine, all_

pytestmark = pytest.mark.extended

SHARES = "volcano edition=current capacity=3 namespaces=1 size=2"
UNEQUAL = "kubernetes requests=1,1,2 min_count=3 groups=1 nodes=2 capacity=2 misfits=0"
POD_BY_POD = "kubernetes pods=2 nodes=2 misfits=0 cycle=pod_by_pod"
TWO_LEAVES = "yunikorn queues=two_leaves nodes=1 capacity=4"


def machine(words):
    spec, *parameters = words.split()
    return gangproof.machine(spec, **dict(each.split("=") for each in parameters))


def manifests(spec, directory, name=None, **options):
    built = machine(spec) if isinstance(spec, str) else spec
    return gangproof.check(built, manifests=directory, manifests_for=name, coverage=False, **options).manifests


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "question", "gangs"),
    [
        ("yunikorn queues=two_leaves", "deadlock", {"app1", "app2"}),
        (SHARES, "start", {"queue1-job1", "queue2-job1"}),
        (UNEQUAL, "start", {"podgroup1"}),
    ],
    ids=["yunikorn", "volcano", "kubernetes"],
)
def test_review_finds_the_same_fault(words, question, gangs, tmp_path, capsys):
    assert run(["check", *words.split(), "--manifests", str(tmp_path), "--json"]) == 1
    found = json.loads(capsys.readouterr().out)["manifests"]
    assert found["status"] == "reproduced"
    assert sorted(each.name for each in tmp_path.iterdir()) == [*found["files"], "README.md"]
    assert re.findall(r"[\w-]+\.yaml", " ".join(found["commands"])) == found["files"]
    checks = gangproof.review_cluster(tmp_path).review.checks
    (result,) = (each.result for each in checks if question in each.result.question.value)
    assert {name.rpartition("/")[2] for each in result.violations for name in each.reasons} == gangs


@st.composite
def faulty_settings(draw):
    """Parameters under which some gang starves."""
    size, nodes = draw(st.integers(2, 3)), draw(st.integers(1, 2))
    short = draw(st.integers(size, 2 * size - 2))  # one gang fits, and two can each lack a pod
    room = -(-short // nodes)
    style, workload = draw(st.sampled_from(["soft", "hard"])), draw(st.sampled_from(["training", "tfjob", "daemonset"]))
    choices = [
        f"yunikorn queues=two_leaves size={size} nodes={nodes} capacity={room} quota={short} gate=none",
        f"yunikorn edition=current apps=2 nodes=1 capacity={short} quota=2 leaf_quota=0 style={style} timers=off",
        f"volcano edition=current namespaces={nodes} size=3 minimum={size} capacity={short + 1}",
        f"volcano_reclaim nodes={size + 2} size={size + 1} minimum=2",
        f"predicate_cache edition=current annotation=one_role workload={workload} jobs={nodes} room={size - 1}",
        f"kubernetes cycle=pod_by_pod pods={size} min_count={size} nodes={short} misfits=0 failures=0",
        f"kubernetes requests=1,{size - 1},{size} min_count=3 groups=1 nodes=2 capacity={size} misfits=0 failures=0",
    ]
    return draw(st.sampled_from(choices))


@pytest.mark.slow
@pytest.mark.parametrize("examples", [8, pytest.param(80, marks=pytest.mark.subset(0))])
def test_the_reference_scheduler_shows_the_fault_of_the_spec(examples, tmp_path_factory):
    @settings(max_examples=examples, deadline=None)
    @given(faulty_settings())
    def agree(words):
        found = manifests(words, tmp_path_factory.mktemp("manifests"))
        assert found.status == "reproduced", found.summary
        assert not gangproof.load(found.directory).warnings
        for file in found.files[1:]:
            for obj in yaml.safe_load_all((found.directory / file).read_text()):
                assert re.fullmatch(r"[a-z]([-a-z0-9]{0,61}[a-z0-9])?", obj["metadata"]["name"])

    agree()


@pytest.mark.slow
@pytest.mark.parametrize("quota", [1, 2, 4])
def test_the_written_files_decide_and_another_fault_does_not_count(quota, tmp_path, monkeypatch):
    """These quotas reject both gangs, leave both with one pod instead of two, and are the spec's."""
    leaves = [{"name": "leaf1"}, {"name": "leaf2"}]
    parent = {"name": "parent", "queues": leaves, "resources": {"max": {"vcore": 1 if quota == 1 else 4}}}
    parent["limits"] = [{"users": ["*"], "maxresources": {"vcore": quota}}]
    monkeypatch.setattr(YuniKorn, "_queues_below", lambda *_: [parent])
    assert (manifests("yunikorn queues=two_leaves", tmp_path).status == "reproduced") == (quota == 4)


@pytest.mark.slow
def test_a_gang_that_finishes_in_the_run_is_deleted(tmp_path):
    three = gangproof.vary(machine(f"{TWO_LEAVES} apps=3 size=1,3,3"))
    found = manifests(three.add_guard("confirm_unschedulable", lambda a: a != a), tmp_path, "no_starving_gangs")
    assert found.status == "reproduced"
    assert [each for each in found.commands if " delete " in each] == ["kubectl delete -f 03-app1.yaml"]


def test_a_loop_of_unlucky_ties_does_not_appear(tmp_path):
    """The spec may give the master a GPU node in every session. Volcano draws among equal nodes."""
    found = manifests("predicate_cache constraint=none jobs=1", tmp_path, "every_job_is_scheduled")
    assert found.status == "not_reproduced"


def test_an_eviction_loop_appears(tmp_path):
    found = manifests("volcano_reclaim gang=false width=2,1 room=2 nodes=1 size=1", tmp_path)
    assert found.status == "reproduced"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "action"),
    [
        ("volcano edition=current bind_failures=1 queues=1 namespaces=1", "commit_fails"),
        ("yunikorn policy=fair reject_fair=false nodes=1 capacity=4", "submit"),
        ("predicate_cache annotation=none jobs=1", "check_node"),
    ],
    ids=["failed-bind", "parameter", "edition"],
)
def test_a_refusal_names_the_step_and_writes_nothing(words, action, tmp_path):
    result = gangproof.check(machine(words), manifests=tmp_path / "new")
    found = result.manifests
    assert found.status == "not_expressible"
    assert result[found.property].trace.steps[found.step - 1].action == action
    assert not any(tmp_path.iterdir())


@pytest.mark.slow
def test_a_variation_counts_only_where_it_affects_the_run(tmp_path):
    harmless = gangproof.vary(machine(TWO_LEAVES)).add_guard("complete", lambda a: a != a)
    assert manifests(harmless, tmp_path / "a", "no_starving_gangs").status == "reproduced"

    lazy = gangproof.vary(machine(TWO_LEAVES))
    lazy.add_guard("allocate_placeholder", lambda a: lazy.state.asks[a] > 3)
    found = manifests(lazy, tmp_path / "b", "no_starving_gangs")
    assert (found.status, found.step) == ("not_expressible", 2)

    redefined = gangproof.vary(machine(TWO_LEAVES))

    @redefined.always
    def no_starving_gangs():
        return all_(redefined.state.asks[a] != 1 for a in redefined.state.App)

    assert manifests(redefined, tmp_path / "c").status == "unknown"


def test_a_spec_without_a_mapping_is_refused(tmp_path):
    own = Machine("yunikorn")
    count = own.scalar("count", range(2), init=0)

    @own.action
    def submit():
        count.next += 1

    assert manifests(own, tmp_path).status == "not_expressible"
    assert not any(tmp_path.iterdir())


@pytest.mark.slow
def test_a_property_that_pods_show_is_preferred(tmp_path):
    found = manifests(POD_BY_POD, tmp_path / "a")
    assert (found.property, found.status) == ("deadlock_free", "reproduced")
    assert not any("cordon" in each for each in found.commands)  # that would rule out the race
    assert manifests(POD_BY_POD, tmp_path / "b", "decision_is_atomic").status == "unknown"


def test_an_exhausted_budget_is_unknown(tmp_path, monkeypatch):
    monkeypatch.setattr(folder, "_MAX_STEPS", 4)
    assert manifests(POD_BY_POD, tmp_path).status == "unknown"


@pytest.mark.parametrize(
    ("words", "exit_status", "status"),
    [
        ("predicate_cache jobs=1", 0, "no_counterexample"),
        ("predicate_cache --max-states 3", 3, "no_counterexample"),
        (f"{UNEQUAL} --property node_capacity", 1, "no_counterexample"),
    ],
    ids=["holds", "unknown", "other-property"],
)
def test_the_exit_status_is_that_of_the_check(words, exit_status, status, tmp_path, capsys):
    assert run(["check", *words.split(), "--manifests", str(tmp_path / "new"), "--json"]) == exit_status
    assert json.loads(capsys.readouterr().out)["manifests"]["status"] == status
    assert not any(tmp_path.iterdir())


@pytest.mark.parametrize("words", [".", "file", "missing/new", "new --html new", "empty --trace empty/README.md"])
def test_a_bad_directory_is_refused_before_the_search(words, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("model.explore.explore", None)
    (tmp_path / "file").touch()
    (tmp_path / "empty").mkdir()
    assert run(["check", "gang", "--manifests", *words.split()]) == 2
    assert {each.name for each in tmp_path.rglob("*")} == {"file", "empty"}


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("name", [".", "new"])
def test_an_interrupt_leaves_no_files(name, tmp_path, monkeypatch):
    def write_text(file, text):
        if file.name == "README.md":
            raise KeyboardInterrupt
        file.write_text(text)

    monkeypatch.setattr("gangproof.runtime.files.write_text", write_text)
    with pytest.raises(KeyboardInterrupt):
        manifests(POD_BY_POD, tmp_path / name)
    assert not any(tmp_path.iterdir())


@pytest.mark.parametrize(
    "name", ["<img src=x onerror=alert(1)>", "[a](b) ![c](d) *e* _f_", "a``b\n\n# c", "no_deadlock"]
)
def test_a_name_stays_text_in_the_readme(name):
    for markdown in (folder._as_text(name), folder._as_code(name)):
        (line,) = (token for token in MarkdownIt().parse(markdown) if token.type == "inline")
        (part,) = line.children
        assert part.content == " ".join(name.split())
