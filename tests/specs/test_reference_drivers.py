"""Each reference scheduler follows its spec as a user's would: through a driver, with drawn parameters."""

import json
from functools import partial

import pytest
from hypothesis import Phase, find, given, settings
from hypothesis import strategies as st

import gangproof
from gangproof.designs.drivers.reference.kubernetes import KubernetesDriver
from gangproof.designs.drivers.reference.kueue import KueueDriver
from gangproof.designs.drivers.reference.ray import RayDriver
from gangproof.designs.drivers.reference.volcano import PredicateCacheDriver, VolcanoDriver
from gangproof.designs.drivers.reference.yunikorn import YuniKornDriver
from specs.predicate_cache import Annotation, Constraint, First, Workload
from specs.yunikorn.design import Policy
from specs.yunikorn.parameters import Gate, Queues, Timers
from tests.helpers.samples import example_count
from tests.helpers.specs.driving import covered, fuzz, properties

pytestmark = [pytest.mark.extended, pytest.mark.no_cover]


def one_of(*values):
    return st.sampled_from(values)


def numbers(count, least, most):
    return st.tuples(*[st.integers(least, most)] * count)


@st.composite
def yunikorn(draw):
    apps, nodes = draw(one_of(3, 4, 2, 1)), draw(one_of(2, 3, 1))
    return draw(
        st.builds(
            partial(dict, edition="design", apps=apps, nodes=nodes),
            size=numbers(apps, 1, 4),
            capacity=numbers(nodes, 1, 4),
            quota=one_of(4, 5, 3, 6, 7, 2, 1),
            policy=one_of(*Policy),
            reject_fair=one_of(False, False, True),
            gate=one_of(Gate.FITS, *Gate),
            queues=one_of(*Queues),
            strict_order=one_of(False, False, True),
            timers=one_of(*Timers),
        )
    )


@st.composite
def volcano(draw):
    edition, queues, size = draw(one_of("design", "shipped", "current")), draw(one_of(2, 1)), draw(one_of(3, 2))
    event = draw(one_of("drains", "bind_failures", "scale_ups", *([] if edition == "current" else ["quota_changes"])))
    has_weights = edition != "current" and event != "quota_changes"
    return draw(
        st.builds(
            partial(dict, edition=edition, queues=queues, size=size, **{event: draw(one_of(1, 0))}),
            minimum=st.integers(1, size - (event == "scale_ups")),
            jobs=one_of(1, 2),
            capacity=st.integers(3, 7),
            queue_weight=numbers(queues, 1, 3),
            namespace_weight=numbers(2, 1, 3) if has_weights else st.just(1),
        )
    )


def predicate_cache():
    common = {"edition": one_of("design", "current"), "annotation": one_of(*Annotation), "cache": one_of(True, False)}
    training = st.builds(
        dict,
        constraint=one_of(*Constraint),
        first=one_of(*First),
        jobs=one_of(2, 3, 1),
        workers=one_of(2, 1),
        room=one_of(2, 1, 3),
        **common,
    )
    return training | st.builds(dict, workload=one_of(*Workload), **common)


@st.composite
def kubernetes(draw):
    groups, pods = draw(one_of(2, 3)), draw(one_of(2, 3, 1))
    return draw(
        st.builds(
            partial(dict, groups=groups, pods=pods),
            edition=one_of("current", "design"),
            min_count=st.integers(1, pods),
            nodes=one_of(2, 3),
            capacity=one_of(2, 1) if pods < 3 else st.just(2),
            failures=one_of(1, 2, 0),
            misfits=one_of(0, 1),
            ranked=one_of(groups == 2, False),  # the binding leaves out three ranked groups
        )
    )


@st.composite
def ray(draw):
    is_current = draw(one_of(True, False))
    return draw(
        st.builds(
            partial(dict, edition="current" if is_current else "design", errors=True),
            crash=one_of(is_current, False),  # 2.48 ends every loop once the GCS has forgotten a node
            vanish=st.booleans(),
            autoscaler_crashes=one_of(0, 1),
            kuberay=st.booleans(),
            instances=one_of(4, 5),
            min_workers=one_of(0, 1),
            max_workers=one_of(2, 3, 1),
            jobs=one_of(3, 2, 4),
            upscaling_speed=one_of(1, 2),
        )
    )


@st.composite
def kueue(draw):
    queues, workloads = draw(one_of(2, 3)), draw(one_of(5, 6, 4))
    nominal = draw(numbers(queues, 0, 4).filter(any))
    return draw(
        st.builds(
            partial(dict, nominal=nominal),
            weight=numbers(queues, 0, 3),
            queue=numbers(workloads, 0, queues - 1),
            size=numbers(workloads, 1, min(sum(nominal), 4)),
            priority=numbers(workloads, 0, 2),
            strategy=one_of("both", "final", "initial"),
        )
    )


DRIVERS = {
    "yunikorn": (yunikorn(), YuniKornDriver),
    "volcano": (volcano(), VolcanoDriver),
    "predicate_cache": (predicate_cache(), PredicateCacheDriver),
    "kubernetes": (kubernetes(), KubernetesDriver),
    "ray": (ray(), RayDriver),
    "kueue": (kueue(), KueueDriver),
}


@pytest.mark.slow
@pytest.mark.parametrize("spec", DRIVERS)
@pytest.mark.parametrize("examples", [5, pytest.param(example_count(10, full=150), marks=pytest.mark.slow)])
def test_the_reference_follows_its_spec(spec, examples):
    scopes, driver = DRIVERS[spec]

    @settings(max_examples=examples)
    @given(scopes, st.integers(0, 999))
    def follows(parameters, seed):
        covered(gangproof.machine(spec, **parameters), driver, 200, seed)

    follows()


@pytest.mark.slow
def test_unequal_sizes_tell_the_two_readings_of_y9_apart():
    """The core lets a small gang pass one that waits for quota. ``strict_order`` is how the spec used to read Y9."""
    machine = partial(gangproof.machine, "yunikorn", edition="design", apps=3, nodes=1, capacity=4)

    def failure(size):
        return fuzz(machine(size=size, strict_order=True), partial(YuniKornDriver, strict=False), 300).failure

    size = find(numbers(3, 1, 4), failure, settings=settings(max_examples=example_count(64), phases=[Phase.generate]))
    assert size[2] < size[1]
    assert failure(size).exchanges[-1].steps == [("allocate_placeholder", "app3", "node1")]
    covered(machine(size=size), YuniKornDriver, 300)


@pytest.mark.slow
def test_a_kueue_queue_of_weight_zero_that_does_not_borrow_has_no_share():
    workloads = {"queue": (2, 2, 1, 0, 0), "size": (1, 2, 1, 3, 1), "priority": (1, 0, 0, 0, 0)}
    machine = gangproof.machine("kueue", nominal=(2, 4, 0), weight=(0, 1, 3), strategy="final", **workloads)
    assert {"give_up", "preempt"} <= set(covered(machine, KueueDriver, 1000))


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("strategy", ["final", "initial", "both"])
def test_kueue_does_not_return_to_a_candidate_that_it_passed_over(strategy):
    """The first queue's workloads are judged before the second queue's own target lowers its share."""
    workloads = {"queue": (0, 0, 1, 1), "size": (2, 2, 4, 8), "priority": (0, 0, 0, 1)}
    machine = partial(gangproof.machine, "kueue", nominal=(0, 8), strategy=strategy, **workloads)
    assert "give_up" in covered(machine(), KueueDriver, 300)


def test_a_fault_of_kueue_is_found(monkeypatch):
    monkeypatch.setattr("reference.schedulers.kueue.preemption.Preemption._is_fair", lambda *_: True)
    machine = gangproof.machine("kueue", nominal=(1, 3), queue=(1, 0), size=(4, 4), priority=(0, 0))
    assert "took preempt" in fuzz(machine, KueueDriver, 3000).failure.message


@pytest.mark.slow
@pytest.mark.parametrize("spec", DRIVERS)
def test_users_can_run_each_reference_driver(spec):
    violated = [result.name for result in gangproof.check(spec).properties if result.outcome.value == "violated"]
    assert gangproof.fuzz_driver(spec, "reference", inputs=300, ignore=violated).outcome == "passed"


@pytest.mark.slow
@pytest.mark.parametrize("spec", DRIVERS)
def test_each_reference_driver_passes_with_draws(spec):
    draws = example_count(5, full=40)
    result = gangproof.fuzz_driver(spec, "reference", draws=draws, inputs=300 * draws)
    assert result
    assert result.draws.sets >= draws - 2


def beside_defaults(spec):
    """Yield each change of one supported number by one, and each flip of one supported switch."""
    for name, default in gangproof.machine(spec).parameters.items():
        if name in DRIVERS[spec][1].parameters and type(default) in (bool, int):
            for other in [not default] if type(default) is bool else [default + 1, default - 1]:
                yield {name: other}


@pytest.mark.slow
@pytest.mark.parametrize("spec", [spec for spec in DRIVERS if spec != "kueue"])  # its parameters are tuples
def test_each_reference_driver_follows_its_spec_beside_the_defaults(spec):
    tested = 0
    for change in beside_defaults(spec):
        if spec == "ray" and change.keys() & {"drains", "reconfigure"}:
            change["errors"] = True  # these reach known faults of Ray, which end its loop
        try:
            ignored = properties(gangproof.machine(spec, **change))
        except gangproof.UserError:  # the spec rejects the value
            continue
        result = gangproof.fuzz_driver(
            spec, "reference", inputs=example_count(600, full=6000), ignore=ignored, **change
        )
        assert result.failure is None, f"{change}\n{result}"
        tested += bool(result)
    assert tested >= 5


REFUSED_AND_GONE = [
    ["loop", False], ["submit_job"], ["loop", False], ["launch_instance", "instance1"], ["loop", False],
    ["start_ray", "instance1"], ["place_job", "instance1"], ["finish_job", "instance1"], ["loop", True],
    ["submit_job"], ["place_job", "instance1"], ["refuse_drain", "instance1"], ["kill_ray", "instance1"],
    ["forget_node", "instance1"], ["loop", False],
]  # fmt: skip


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("errors", [False, True])
def test_an_input_that_makes_rays_loop_fail_is_sent_only_if_the_spec_has_errors(errors, tmp_path):
    saved = tmp_path / "run.json"
    saved.write_text(json.dumps({"gangproof": "driver-run/v1", "inputs": REFUSED_AND_GONE}))
    result = gangproof.fuzz_driver("ray", "reference", instances=2, errors=errors, replay=saved)
    if errors:
        assert (result.outcome, result.covered["abort_loop"]) == ("passed", 1)
    else:
        assert "forget_node(instance1)" in result.reason


@pytest.mark.parametrize(("spec", "parameters"), [("gang", {}), ("yunikorn", {"edition": "current"})])
def test_a_spec_without_a_reference_driver_is_refused(spec, parameters):
    with pytest.raises(gangproof.UserError, match="reference driver"):
        gangproof.fuzz_driver(spec, "reference", **parameters)
