"""What each export of a running Ray shows, and what the answer says where it cannot show something."""

import base64
import json
import sys

import pytest
from click.testing import CliRunner

import gangproof
from gangproof.cli import cli
from gangproof.inputs.loading import RayInputError
from gangproof.placements.schedule.ray_answer import Autoscaled
from gangproof.review.build import review
from reference.errors import InputError

A, B = "aaaaaaaa01", "bbbbbbbb01"


def cluster(gpu_nodes=1, most=4, **labels):
    types = {
        "head": {"resources": {"CPU": 0}},
        "cpu": {"resources": {"CPU": 4}, "max_workers": 2},
        "gpu": {"resources": {"CPU": 4, "GPU": 2}, "max_workers": gpu_nodes, "labels": labels},
    }
    return {
        "available_node_types": types,
        "head_node_type": "head",
        "max_workers": most,
        "provider": {"key": "hunter2"},
    }


def node(name, kind, free=None, **held):
    total = cluster()["available_node_types"][kind]["resources"] | (
        {"node:__internal_head__": 1} if kind == "head" else {}
    )
    return {
        "node_id": base64.b64encode(bytes.fromhex(name)).decode(),
        "instance_id": name,
        "ray_node_type_name": kind,
        "status": "RUNNING",
        "total_resources": total | held,
        "available_resources": total if free is None else free,
    }


def state(*nodes, groups=None, requests=()):
    return {
        "node_states": [node("00", "head"), *nodes],
        "pending_gang_resource_requests": [
            {"details": f"{key}:PACK|PENDING", "requests": [{"resources_bundle": each} for each in bundles]}
            for key, bundles in (groups or {}).items()
        ],
        "pending_resource_requests": [{"request": {"resources_bundle": each}, "count": n} for each, n in requests],
    }


def status(demand, used="2.0/2.0 GPU", failures=""):
    return f"""======== Autoscaler status: 2026-01-01 ========
Active:
 1 head
 1 gpu
Idle:
Pending:
Recent failures:
 {failures}
Total Usage:
From request_resources:
Pending Demands:
 {demand}
Node: h (head)
 Activity:
Node: g (gpu)
 Id: 01
 Usage:
  0.0/4.0 CPU
  {used}
 Activity:
"""


@pytest.fixture
def files(tmp_path):
    def write(config, *contents):
        paths = [
            tmp_path / "cluster.yaml",
            *(tmp_path / f"{i}.{'txt' if isinstance(c, str) else 'json'}" for i, c in enumerate(contents)),
        ]
        paths[0].write_text("".join(f"{key}: {json.dumps(value)}\n" for key, value in config.items()))
        for path, content in zip(paths[1:], contents, strict=True):
            path.write_text(content if isinstance(content, str) else json.dumps(content))
        return paths

    return write


def outlooks(paths):
    return {each.gang: each.outlook.value for each in gangproof.explain_pending(paths).pending}


def verdicts(paths):
    return [each.outcome.value for each in review(*paths).checks]


BOTH_HOLD = node("01", "gpu", {"CPU": 4}, **{f"GPU_group_{A}": 1, f"GPU_group_{B}": 1})


def test_rescheduling_groups_block_each_other_only_at_the_limit(files):
    demand = state(BOTH_HOLD, groups={A: [{"GPU": 1}], B: [{"GPU": 1}]})
    assert outlooks(files(cluster(), demand)) == {A: "stuck", B: "stuck"}
    assert verdicts(files(cluster(), demand)) == ["violated", "violated", "holds", "violated"]
    assert verdicts(files(cluster(2), demand)) == ["holds"] * 4
    assert outlooks(files(cluster(), state(BOTH_HOLD, groups={A: [{"GPU": 1}]}))) == {A: "wait"}


def test_a_fraction_must_fit_one_gpu(files):
    busy = node("01", "gpu", {"CPU": 4, "GPU": 0.8})
    assert outlooks(files(cluster(2), state(busy, requests=[({"GPU": 0.6}, 1)]))) == {"{GPU: 0.6}": "wait"}
    assert outlooks(files(cluster(2), state(busy, requests=[({"GPU": 0.4}, 2)]))) == {}
    assert outlooks(files(cluster(2), state(groups={A: [{"GPU": 0.6}] * 3}))) == {A: "never"}


@pytest.mark.parametrize("gpu_nodes", [1, 2])
def test_the_status_hides_the_replicas_on_a_node(gpu_nodes, files):
    replica = "{'GPU': 0.3, 'node:__internal_implicit_resource_app:model': 0.5}: 1+ pending tasks/actors"
    paths = files(cluster(gpu_nodes), status(replica, used="0.6/2.0 GPU"))
    assert list(outlooks(paths).values()) == ["unknown"]
    assert verdicts(paths)[3] == "unknown"
    assert list(outlooks(files(cluster(), status(replica.replace("0.3", "3.0")))).values()) == ["never"]


def test_a_waiting_task_that_fits_is_reported(files):
    listed = status("{'CPU': 1.0}: 2+ pending tasks/actors")
    for export in (listed, state(node("01", "gpu"), requests=[({"CPU": 1}, 2)])):
        paths = files(cluster(), export)
        assert gangproof.explain_pending(paths).starting == ("{CPU: 1}",)
        assert "{CPU: 1}" in CliRunner().invoke(cli, ["explain-pending", *map(str, paths)]).stdout


@pytest.mark.parametrize("gib", [32, 1])
def test_memory_has_a_unit(gib, files):
    paths = files(cluster(), state(node("01", "gpu"), requests=[({"memory": gib * 2**30}, 1)]))
    for name in (None, f"{{memory: {gib}GiB}}", f"{{memory: {gib * 2**30}}}"):
        [found] = gangproof.explain_pending(paths, name).pending
        assert found.gang == f"{{memory: {gib}GiB}}"
        assert f"{gib}GiB" in found.reason


def test_idle_nodes_fill_the_maximum_until_their_timeout(files):
    paths = files(cluster(most=2), state(node("01", "cpu"), node("02", "cpu"), groups={A: [{"GPU": 1}]}))
    (found,) = gangproof.explain_pending(paths).pending
    assert (found.outlook.value, "idle nodes" in found.reason, "300 s" in found.advice) == ("wait", True, True)


def test_the_reason_names_the_resource_that_is_short(files):
    paths = files(cluster(), state(node("01", "gpu", {"CPU": 3, "GPU": 2}), groups={A: [{"CPU": 2, "GPU": 1}] * 2}))
    assert gangproof.explain_pending(paths).pending[0].reason.details["resource"] == "CPU"


@pytest.mark.parametrize(("amount", "outlook"), [(1, "wait"), (2, "never")])
def test_a_task_waits_for_its_bundle(files, amount, outlook):
    full = node("01", "gpu", {"GPU": 2, "CPU": 3}, **{f"CPU_group_{A}": 1})
    assert list(outlooks(files(cluster(2), state(full, requests=[({f"CPU_group_{A}": amount}, 1)]))).values()) == [
        outlook
    ]


def test_a_detached_actor_may_stay(files):
    demand = state(node("01", "gpu", {"CPU": 4}), groups={A: [{"GPU": 1}]})
    actor = {"actor_id": "1", "state": "ALIVE", "node_id": "01", "required_resources": {"GPU": 2}}
    assert outlooks(files(cluster(), demand, [actor])) == {A: "wait"}
    assert outlooks(files(cluster(), demand, [actor | {"is_detached": True}])) == {A: "unknown"}


def test_status_hides_merged_groups_selectors_and_holders(files):
    large, small = (f"{{'GPU': {n}.0}} * 1 (PACK): {count}+ pending placement groups" for n, count in ((8, 2), (1, 1)))
    assert outlooks(files(cluster(), status(large))) == {"pg0": "never", "pg1": "unknown"}
    assert outlooks(files(cluster(), status(small))) == {"pg0": "wait"}
    assert outlooks(files(cluster(accel="a10"), status(small))) == {"pg0": "unknown"}
    assert outlooks(files(cluster(), status(small, "0.0/2.0 GPU"))) == {"pg0": "unknown"}
    reserved = "0.0/2.0 GPU (0.0 used of 2.0 reserved in placement groups)"
    assert outlooks(files(cluster(), status(small, reserved, "gpu: NodeTerminated"))) == {"pg0": "unknown"}


def table_row(key, name):
    row = {"placement_group_id": key, "name": name, "strategy": "SPREAD", "state": "RESCHEDULING"}
    return row | {"bundles": {"0": {"GPU": 1}, "1": {"GPU": 1}}, "bundles_to_node_id": {"0": "01", "1": ""}}


def listed_row(key, name):
    bundles = [{"unit_resources": {"GPU": 1}, "node_id": "01"}, {"unit_resources": {"GPU": 1}, "node_id": ""}]
    return {"placement_group_id": key, "name": name, "state": "RESCHEDULING", "bundles": bundles}


TABLE = {A: table_row(A, "x"), B: table_row(B, "y")}
LISTED = [listed_row(A, "x"), listed_row(B, "y")]
NODES = [
    {"node_id": "00", "state": "ALIVE", "is_head_node": True, "resources_total": {"memory": "1.500 GiB"}},
    {"node_id": "01", "state": "ALIVE", "resources_total": {"CPU": 4, "GPU": 2}},
]
TWO_PENDING = status("{'GPU': 1.0} * 1 (SPREAD): 2+ pending placement groups", failures="gpu: NodeTerminated")


@pytest.mark.parametrize(
    ("exports", "outlook"),
    [
        ([state(BOTH_HOLD, groups={A: [{"GPU": 1}], B: [{"GPU": 1}]}), TABLE], "stuck"),
        ([TWO_PENDING, TABLE], "stuck"),
        ([TWO_PENDING, LISTED], "stuck"),
        ([NODES, TABLE], "stuck"),
        ([NODES, LISTED, TABLE], "stuck"),
        ([NODES, LISTED], "unknown"),
        ([TABLE], "unknown"),
    ],
)
def test_tables_add_names_shapes_and_holders(files, exports, outlook):
    assert outlooks(files(cluster(), *exports)) == {"x": outlook, "y": outlook}


@pytest.mark.parametrize("export", [[{"placement_group_id": A, "state": "PENDING"}], "======== List: 2026 ========\n"])
def test_a_list_without_details_is_refused(files, export):
    with pytest.raises(InputError, match="--detail"):
        gangproof.explain_pending(files(cluster(), export))


def test_every_command_recognises_the_input(files):
    paths = files(cluster(), status("{'CPU': 4.0}: 2+ pending tasks/actors"))
    assert isinstance(gangproof.schedule(paths), Autoscaled)
    assert len(gangproof.place(paths).placement.admitted) == len(gangproof.compare(paths).placement.admitted) == 2


def stand_in(tmp_path, program):
    path = tmp_path / "python"
    path.write_text(f"#!{sys.executable}\n{program}")
    path.chmod(0o755)
    return path


def test_a_snapshot_gives_the_same_answer_without_the_providers_settings(files, tmp_path):
    demand = state(BOTH_HOLD, groups={A: [{"GPU": 1}], B: [{"GPU": 1}]})
    config, _ = files(cluster(), demand)
    probed = {
        "status": {"cluster_resource_state": demand},
        "config_file": str(config),
        "placement_groups": LISTED,
        "actors": [],
    }
    gangproof.snapshot(
        tmp_path / "ray.json", ray="head:6379", ray_python=stand_in(tmp_path, f"print({json.dumps(probed)!r})")
    )
    assert outlooks([tmp_path / "ray.json"]) == {"x": "stuck", "y": "stuck"}
    assert "hunter2" not in (tmp_path / "ray.json").read_text()
    assert outlooks([tmp_path / "ray.json", *files(cluster(2))]) == {}


@pytest.mark.parametrize(("program", "message"), [("exit(3)", "cannot import Ray"), ("exit('refused')", "refused")])
def test_a_failed_snapshot_writes_nothing(tmp_path, program, message):
    with pytest.raises(InputError, match=message):
        gangproof.snapshot_ray("head:6379", tmp_path / "ray.json", python=stand_in(tmp_path, program))
    assert not (tmp_path / "ray.json").exists()


def snapshot(release, demand):
    return {"gangproof_ray_snapshot": 1, "ray_version": release, "status": demand}


def test_a_topology_strategy_is_unknown_in_each_export_that_shows_it(files):
    demand = state(groups={A: [{"GPU": 1}], B: [{"CPU": 1}]})
    row = {"placement_group_id": A, "state": "PENDING", "topology_strategy": {"rack": "STRICT_PACK"}}
    assert outlooks(files(cluster(), demand, [row])) == {A: "unknown"}
    assert outlooks(files(cluster(), demand, [row | {"topology_strategy": {"ray.io/node-id": "PACK"}}])) == {}
    group = demand["pending_gang_resource_requests"][0]
    near = {"locality_constraint": {"label_name": "rack", "placement_strategy": "STRICT_PACK"}}
    group["bundle_selectors"] = [{"resource_requests": group["requests"], "locality_requirement": near}]
    assert outlooks(files(cluster(), demand)) == {A: "unknown"}
    assert verdicts(files(cluster(), demand)) == ["holds", "holds", "holds", "unknown"]


@pytest.mark.parametrize(
    ("release", "expected"), [("2.48.0", {A: "unknown"}), ("2.52.0", {A: "unknown"}), ("2.58.1", {})]
)
def test_an_old_release_may_launch_nothing_for_a_label_selector(files, release, expected):
    demand = state(groups={A: [{"GPU": 1}], B: [{"CPU": 1}]})
    rule = {"label_key": "zone", "operator": "LABEL_OPERATOR_IN", "label_values": ["a"]}
    for group, rules in zip(demand["pending_gang_resource_requests"], ([rule], []), strict=True):
        group["requests"][0]["label_selectors"] = [{"label_constraints": rules}]
    paths = files(cluster(zone="a"), snapshot(release, demand))
    assert outlooks(paths) == expected
    assert verdicts(paths)[3] == ("unknown" if expected else "holds")


@pytest.mark.parametrize(
    ("release", "subjects"), [("2.58.2", ["release nodes"]), ("2.59.0", []), ("2.70.0", ["release"])]
)
def test_every_answer_has_the_caveats_of_the_release(files, release, subjects):
    config = cluster()
    config["available_node_types"]["gpu"]["priority"] = 1
    paths = files(config, snapshot(release, state(groups={A: [{"CPU": 1}]})))
    for answer in (
        gangproof.schedule(paths),
        gangproof.explain_pending(paths),
        gangproof.explain_pending(paths, A),
        review(*paths),
    ):
        assert [each.subject for each in answer.caveats] == subjects


def test_a_review_has_the_outlooks_of_tasks_and_actors(files):
    demand = state(node("01", "gpu", {"CPU": 4, "GPU": 0.8}), requests=[({"GPU": 0.6}, 1), ({"GPU": 9}, 3)])
    paths = files(cluster(2), demand)
    found = [each.diagnosis for each in review(*paths).waiting if each.diagnosis]
    assert sorted((each.gang, each.outlook.value) for each in found) == [("{GPU: 0.6}", "wait"), ("{GPU: 9}", "never")]


def test_every_command_recognises_a_snapshot(files):
    path = files(cluster(), snapshot("2.60.0", state()) | {"cluster": cluster()})[1]
    assert gangproof.lint(path).findings == ()
    for command in ("place", "compare"):
        assert CliRunner().invoke(cli, [command, str(path)]).exit_code == 0
    assert isinstance(CliRunner().invoke(cli, ["what-if", "--gang", A, str(path)]).exception, RayInputError)
