"""A scheduler's configuration in Helm values: alone, in a release of Flux or Argo CD, or only referred to."""

import pytest
import yaml

import gangproof
from gangproof.analysis.verification import Question, Verdict, verify
from reference.errors import InputError
from tests.helpers.gangproof.claim_objects import machine
from tests.helpers.gangproof.generated_clusters import gang, settings
from tests.helpers.gangproof.review_objects import obj, written, yunikorn_conf

SYSTEMS = ("yunikorn", "volcano", "kueue")
PATHS = {
    "yunikorn": ("yunikornDefaults", "queues.yaml"),
    "volcano": ("custom", "scheduler_config_override"),
    "kueue": ("managerConfig", "controllerManagerConfigYaml"),
}
KUEUE = "apiVersion: config.kueue.x-k8s.io/v1beta2\nkind: Configuration\nintegrations: {frameworks: [batch/job]}\n"
every_system = pytest.mark.parametrize("system", SYSTEMS)


def configuration(system, *, starts):
    """The gang needs 4 CPUs, and its queue has 2. Volcano and Kueue start it if they do not enforce that."""
    if system == "yunikorn":
        return yunikorn_conf(a=4 if starts else 2)["data"]["queues.yaml"]
    if system == "volcano":
        plugins = [{"name": name} for name in ("gang", "predicates", "binpack" if starts else "proportion")]
        return yaml.safe_dump({"actions": "enqueue, allocate", "tiers": [{"plugins": plugins}]})
    return KUEUE + ("resources: {excludeResourcePrefixes: [cpu]}\n" if starts else "")


def values(system, *, starts):
    section, key = PATHS[system]
    return {section: {key: configuration(system, starts=starts)}}


def flux(system, version="1.x", **spec):
    chart = {"spec": {"chart": system, "version": version, "sourceRef": {"kind": "HelmRepository", "name": "r"}}}
    return obj("helm.toolkit.fluxcd.io/v2", "HelmRelease", system, spec={"chart": chart, **spec})


def argo(system, **helm):
    sources = [{"repoURL": "https://example.com/git", "ref": "values"}, {"chart": system, "helm": helm}]
    return obj("argoproj.io/v1alpha1", "Application", system, spec={"sources": sources})


def dotted(system):
    return ".".join(key.replace(".", "\\.") for key in PATHS[system])


@pytest.fixture
def repository(tmp_path):
    """Write a cluster and more files into a directory, and return that."""

    def write(system, files, pods=4):
        queues = [manifest for manifest in settings(system, 2) if manifest["kind"] != "ConfigMap"]
        written(tmp_path / "cluster.json", [machine("n1", "a", 8), *queues, *gang(system, "train", pods)])
        for name, content in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(content if isinstance(content, str) else yaml.safe_dump(content))
        return tmp_path

    return write


def outcome(files):
    report = gangproof.explain_pending(files)
    return report.pending[0].outlook.value if report.pending else "starts"


FORMS = {
    "values": lambda system, own: own,
    "subchart": lambda system, own: {system: own},
    "Flux": lambda system, own: flux(system, values=own, valuesFrom=[{"kind": "Secret", "name": "weaker"}]),
    "Flux with a wrapper": lambda system, own: flux("platform", values={system: own}),
    "Argo CD": lambda system, own: argo(system, values=yaml.safe_dump(own), valueFiles=["weaker.yaml"]),
    "valuesObject": lambda system, own: argo(system, valuesObject=own, values="ignored: ["),
    "parameter": lambda system, own: argo(
        system, parameters=[{"name": dotted(system), "value": own[PATHS[system][0]][PATHS[system][1]]}]
    ),
}


@every_system
@pytest.mark.parametrize("form", FORMS)
def test_inline_values_decide_the_answer(system, form, repository):
    for starts, expected in ((True, "starts"), (False, "never")):
        assert (
            outcome(repository(system, {"release.yaml": FORMS[form](system, values(system, starts=starts))}))
            == expected
        )


ELSEWHERE = {
    "valuesFrom": lambda system: flux(
        system, valuesFrom=[{"kind": "ConfigMap", "name": "v", "valuesKey": "prod.yaml"}]
    ),
    "Secret": lambda system: flux(system, valuesFrom=[{"kind": "Secret", "name": "v", "valuesKey": "prod.yaml"}]),
    "valueFiles": lambda system: argo(system, valueFiles=["$values/clusters/prod.yaml"]),
}


@every_system
@pytest.mark.parametrize("form", ELSEWHERE)
def test_values_elsewhere_are_unknown_until_their_file_is_passed(system, form, repository, tmp_path_factory):
    folder = repository(system, {"release.yaml": ELSEWHERE[form](system)})
    [found] = gangproof.explain_pending(folder).pending
    assert found.outlook.value == "unknown"
    assert "prod.yaml" in f"{found.reason} {found.advice}"
    file = tmp_path_factory.mktemp("other") / "prod.yaml"
    for starts, expected in ((True, "starts"), (False, "never")):
        file.write_text(yaml.safe_dump(values(system, starts=starts)))
        assert outcome([folder, file]) == expected
    file.write_text("replicas: 2\n")
    assert outcome([folder, file]) == ("starts" if system == "yunikorn" else "never")


@every_system
def test_a_gang_that_the_nodes_cannot_hold_needs_no_configuration(system, repository):
    folder = repository(system, {"release.yaml": ELSEWHERE["Secret"](system)}, pods=9)
    assert outcome(folder) == "never"
    [result] = verify(gangproof.load(folder).cluster, questions=[Question.QUOTA]).results
    assert result.verdict is not Verdict.HOLDS


@every_system
def test_a_config_map_of_values_is_read_and_a_single_value_overrides_inline_ones(system, repository):
    data = {"values.yaml": yaml.safe_dump(values(system, starts=True))}
    files = {"values.yaml": obj("v1", "ConfigMap", "v", data=data)}
    whole = {"kind": "ConfigMap", "name": "v"}
    assert outcome(repository(system, files | {"release.yaml": flux(system, valuesFrom=[whole])})) == "starts"
    single = {"kind": "Secret", "name": "s", "valuesKey": "text", "targetPath": dotted(system)}
    release = flux(system, valuesFrom=[single], values=values(system, starts=True))
    assert outcome(repository(system, {"release.yaml": release})) == "unknown"


def test_a_later_file_that_is_missing_may_override_an_earlier_one(repository):
    files = {"app.yaml": argo("yunikorn", valueFiles=["$values/base/values.yaml", "$values/prod/values.yaml"])}
    files["base/values.yaml"] = values("yunikorn", starts=True)
    assert outcome(repository("yunikorn", files)) == "unknown"
    assert outcome(repository("yunikorn", {"prod/values.yaml": values("yunikorn", starts=False)})) == "never"


@every_system
@pytest.mark.parametrize("is_inline", [True, False])
def test_the_schedulers_own_config_map_wins(system, is_inline, repository):
    key = {"yunikorn": "queues.yaml", "volcano": "volcano-scheduler.conf", "kueue": "config.yaml"}[system]
    own = obj("v1", "ConfigMap", f"{system}-configs", data={key: configuration(system, starts=True)})
    release = flux(system, values=values(system, starts=False)) if is_inline else ELSEWHERE["Secret"](system)
    folder = repository(system, {"own.yaml": own, "release.yaml": release})
    assert outcome(folder) == outcome(sorted(folder.iterdir())) == "starts"


@pytest.mark.parametrize("form", ["values", "Flux"])
def test_the_values_of_two_clusters_are_not_guessed_between(form, repository):
    files = {f"{starts}/v.yaml": FORMS[form]("yunikorn", values("yunikorn", starts=starts)) for starts in (True, False)}
    folder = repository("yunikorn", files)
    assert outcome(folder) == "unknown"
    assert outcome([folder / "cluster.json", folder / "False"]) == "never"


def test_a_patch_of_the_release_makes_its_values_unknown(repository):
    files = {
        "base/release.yaml": flux("yunikorn", values=values("yunikorn", starts=True)),
        "prod/patch.yaml": flux("yunikorn", values=values("yunikorn", starts=False)),
        "prod/kustomization.yaml": {"resources": ["../base"], "patches": [{"path": "patch.yaml"}]},
    }
    [found] = gangproof.explain_pending(repository("yunikorn", files)).pending
    assert "kubectl kustomize" in found.reason


def test_the_release_and_the_other_settings_of_a_chart_are_read(repository):
    def cluster(system, release):
        return gangproof.load(repository(system, {"release.yaml": release})).cluster

    assert [cluster("volcano", flux("volcano", version)).release for version in ("1.13.1", "1.13.x")] == ["1.13.1", ""]
    gates = {"controllerManager": {"featureGates": [{"name": "PrioritySortingWithinCohort", "enabled": False}]}}
    assert not cluster("kueue", flux("kueue", values=gates)).settings.kueue.sorts_cohort_by_priority
    no_gangs = {"yunikornDefaults": {"service.disableGangScheduling": True}}
    assert not any(app.is_gang for app in cluster("yunikorn", flux("yunikorn", values=no_gangs)).applications)


def test_only_a_mistake_in_the_release_of_a_scheduler_is_an_error(repository):
    other = argo("grafana", values="dashboards: [volcano")
    assert outcome(repository("yunikorn", {"other.yaml": other})) == "starts"
    with pytest.raises(InputError, match=r"release\.yaml:[0-9]+"):
        outcome(repository("yunikorn", {"release.yaml": argo("yunikorn", values="a: [")}))


@pytest.mark.parametrize("nothing", ["", None])
def test_a_stronger_layer_can_restore_the_default_of_the_chart(nothing, repository):
    release = argo("volcano", valueFiles=["$values/a/v.yaml"], valuesObject={"custom": {PATHS["volcano"][1]: nothing}})
    assert outcome(repository("volcano", {"app.yaml": release, "a/v.yaml": values("volcano", starts=True)})) == "never"


IN_CONFIG_MAP, IN_SECRET = ({"kind": kind, "name": "v"} for kind in ("ConfigMap", "Secret"))
BY_SOURCE = {"chartRef": {"kind": "OCIRepository", "name": "upstream"}, "valuesFrom": [IN_SECRET]}
PATCHED = [{"kustomize": {"patches": [{"target": {"kind": "ConfigMap"}, "patch": "[]"}]}}]
HIDDEN = {
    "chartRef": {"r.yaml": obj("helm.toolkit.fluxcd.io/v2", "HelmRelease", "volcano", spec=BY_SOURCE)},
    "postRenderers": {"r.yaml": flux("volcano", values=values("volcano", starts=True), postRenderers=PATCHED)},
    "file of the chart": {"r.yaml": flux("volcano", values={"basic": {"scheduler_config_file": "config/ci.conf"}})},
    "one file for two sources": {
        "r.yaml": flux("volcano", valuesFrom=[IN_CONFIG_MAP, IN_SECRET]),
        "values.yaml": values("volcano", starts=True),
    },
}


@pytest.mark.parametrize("form", HIDDEN)
def test_other_places_of_the_configuration_make_it_unknown(form, repository):
    assert outcome(repository("volcano", HIDDEN[form])) == "unknown"


def test_the_schedulers_own_tag_wins(repository):
    tags = {"basic": {"image_tag_version": "v1.15.0", "scheduler_image_tag_version": "v1.13.1"}}
    assert gangproof.load(repository("volcano", {"r.yaml": flux("volcano", values=tags)})).cluster.release == "v1.13.1"


def test_parameters_set_feature_gates(repository):
    gate = {"name": "PrioritySortingWithinCohort", "enabled": "false"}
    parameters = [{"name": f"controllerManager.featureGates[0].{key}", "value": text} for key, text in gate.items()]
    cluster = gangproof.load(repository("kueue", {"r.yaml": argo("kueue", parameters=parameters)})).cluster
    assert not cluster.settings.kueue.sorts_cohort_by_priority


def in_git(path, **more):
    return obj("argoproj.io/v1alpha1", "Application", "app", spec={"source": {"path": path, **more}})


def values_map(*, starts, namespace=None):
    data = {"values.yaml": yaml.safe_dump(values("yunikorn", starts=starts))}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "v", "namespace": namespace}, "data": data}


ROOMY, TIGHT = (values("yunikorn", starts=starts) for starts in (True, False))
FROM_MAP = flux("yunikorn", valuesFrom=[IN_CONFIG_MAP])
WRAPPER = {"name": "yunikorn", "dependencies": [{"name": "yunikorn"}]}
INEXACT = {
    "unrelated file": {"prod/r.yaml": FROM_MAP, "dev/kind-values.yaml": ROOMY},
    "file beside it": {"prod/r.yaml": FROM_MAP, "prod/values.yaml": ROOMY},
    "no reference": {"prod/r.yaml": flux("yunikorn"), "dev/values.yaml": TIGHT},
    "other namespace": {"r.yaml": FROM_MAP, "v.yaml": values_map(starts=True, namespace="other")},
    "two ConfigMaps": {"r.yaml": FROM_MAP, "a.yaml": values_map(starts=True), "b.yaml": values_map(starts=False)},
    "replaced ConfigMap": {
        "base/r.yaml": FROM_MAP,
        "base/v.yaml": values_map(starts=True),
        "prod/kustomization.yaml": {"configMapGenerator": [{"name": "v", "behavior": "replace"}]},
    },
    "end of the path": {"r.yaml": argo("yunikorn", valueFiles=["$values/a/v.yaml"]), "old/a/v.yaml": ROOMY},
    "file of the package": {"r.yaml": argo("yunikorn", valueFiles=["a/v.yaml"]), "a/v.yaml": ROOMY},
    "as a subchart": {"r.yaml": flux("yunikorn", values={"yunikorn": ROOMY})},
    "without its section": {"r.yaml": flux("yunikorn", values=ROOMY["yunikornDefaults"])},
    "top of a wrapper": {"r.yaml": flux("platform", values=ROOMY)},
    "top of a wrapper in Git": {"yunikorn/Chart.yaml": WRAPPER, "yunikorn/values.yaml": ROOMY},
    "only a path": {"r.yaml": in_git("infra/yunikorn/overlays/prod")},
}


@pytest.mark.parametrize("form", INEXACT)
def test_an_inexact_reference_or_path_is_unknown_until_the_config_map_is_passed(form, repository):
    assert outcome(repository("yunikorn", INEXACT[form])) == "unknown"
    assert outcome(repository("yunikorn", {"rendered.yaml": yunikorn_conf(a=2)})) == "never"


@pytest.mark.parametrize(("chart", "own"), [(WRAPPER, {"yunikorn": TIGHT}), ({"name": "yunikorn"}, TIGHT)])
def test_a_chart_in_git_is_read_if_the_input_has_its_folder(chart, own, repository):
    files = {"infra/yunikorn/Chart.yaml": chart, "infra/yunikorn/values.yaml": own}
    assert outcome(repository("yunikorn", {"apps/r.yaml": in_git("infra/yunikorn"), **files})) == "never"


BYPASS = {"name": "yunikornDefaults.admissionController\\.filtering\\.bypassNamespaces", "value": ".*"}


@pytest.mark.parametrize(
    ("release", "expected"),
    [
        (flux("yunikorn", values=TIGHT), "never"),
        (flux("yunikorn", values=TIGHT | {"embedAdmissionController": False}), "starts"),
        (flux("yunikorn", values=TIGHT | {"admissionController": {"bypassNamespaces": ".*"}}), "starts"),
        (flux("yunikorn", values=TIGHT | {"admissionController": {"processNamespaces": "^other$"}}), "starts"),
        (argo("yunikorn", valuesObject=TIGHT, parameters=[BYPASS]), "starts"),
        (flux("yunikorn", values=TIGHT, valuesFrom=[IN_SECRET]), "unknown"),
        ([in_git("infra/yunikorn", helm={"parameters": [BYPASS]}), yunikorn_conf(a=2)], "unknown"),
        ([flux("yunikorn"), argo("yunikorn", parameters=[BYPASS]), yunikorn_conf(a=2)], "unknown"),
    ],
)
def test_values_decide_whether_a_plain_pod_reaches_yunikorn(release, expected, tmp_path):
    spec = {"restartPolicy": "Never", "containers": [{"name": "main", "resources": {"requests": {"cpu": "4"}}}]}
    job = obj("batch/v1", "Job", "tune", spec={"template": {"metadata": {"labels": {"queue": "root.a"}}, "spec": spec}})
    written(tmp_path / "cluster.json", [machine("n1", "a", 8), job, release])
    assert outcome(tmp_path) == expected
    assert bool(gangproof.schedule(tmp_path).doubts) is (expected == "unknown")


@pytest.mark.parametrize(
    ("release", "expected"),
    [
        (in_git("platform"), "never"),
        (in_git("platform", helm={"valueFiles": ["missing.yaml"]}), "unknown"),
        (flux("app", chart={"spec": {"chart": "./platform", "sourceRef": {"kind": "GitRepository"}}}), "never"),
    ],
)
def test_only_its_dependencies_show_that_a_chart_installs_a_scheduler(release, expected, repository):
    chart = {"name": "platform", "dependencies": [{"name": "yunikorn", "alias": "batch"}]}
    files = {"apps/r.yaml": release, "platform/Chart.yaml": chart, "platform/values.yaml": {"batch": TIGHT}}
    assert outcome(repository("yunikorn", files)) == expected


@pytest.mark.parametrize(("owner", "expected"), [("apache", "never"), ("fork", "unknown")])
def test_the_chart_in_the_schedulers_own_repository_needs_no_folder(owner, expected, repository):
    url = f"https://github.com/{owner}/yunikorn-release.git"
    release = in_git("helm-charts/yunikorn", repoURL=url, helm={"valuesObject": TIGHT})
    assert outcome(repository("yunikorn", {"r.yaml": release})) == expected


@every_system
@pytest.mark.parametrize("is_single_value", [False, True])
@pytest.mark.parametrize("is_nested", [False, True])
def test_referenced_values_show_the_chart_as_inline_ones_do(repository, system, is_single_value, is_nested):
    own = {system: values(system, starts=False)} if is_nested else values(system, starts=False)
    inline = outcome(repository(system, {"release.yaml": flux("platform", values=own)}))
    source = {"kind": "ConfigMap", "name": "values"}
    text = yaml.safe_dump(own)
    if is_single_value:
        source["targetPath"] = f"{system}." * is_nested + dotted(system)
        text = configuration(system, starts=False)
    config_map = obj("v1", "ConfigMap", "values", data={"values.yaml": text})
    folder = repository(system, {"release.yaml": flux("platform", valuesFrom=[source]), "map.yaml": config_map})
    assert inline != "starts"
    assert outcome(folder) in (inline, "never")  # Kueue's configuration is also found in a ConfigMap alone
