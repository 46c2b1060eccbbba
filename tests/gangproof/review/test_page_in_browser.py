"""The page in headless Chromium. Without one on the PATH these tests are skipped; CI fails instead."""

import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

import gangproof
from gangproof.review.build import Review, build, review
from gangproof.review.difference import changes
from gangproof.review.lint.rules import cluster_findings
from gangproof.review.page import render
from gangproof.review.subject import Subject
from reference.cluster import Application, Cluster, Node, Queue, QueueTree, Resources, TaskGroup
from reference.manifests import LoadResult
from tests.helpers.gangproof.configurations import gpu_nodes, kube_scheduler, saved
from tests.helpers.paths import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.no_cover]

EXAMPLES = ROOT / "examples"
MARKUP = """"'></script></title><img src=x onerror=alert(1)>&amp;{{7*7}}"""
Visit = Callable[..., Page]


def starving(name: str, quota: int = 4) -> Review:
    """Two gangs of three in two leaves; everything that has a name begins with ``name``."""
    leaves = tuple(Queue(f"root.{name}.{x}") for x in "ab")
    tree = QueueTree(Queue("root", children=(Queue(f"root.{name}", Resources({name: quota}), children=leaves),)))
    group = TaskGroup(name, 3, Resources({name: 1}))
    gangs = tuple(Application(f"{name}-{i}", leaf.name, (group,), submitted=i) for i, leaf in enumerate(leaves))
    cluster = Cluster(tuple(Node(f"{name}-node-{i}", Resources({name: 3})) for i in range(2)), tree, gangs)
    subject = Subject(cluster, name, inputs=(name,), warnings=(name,))
    return build(replace(subject, findings=cluster_findings(LoadResult(cluster), name)))


@pytest.fixture(scope="module")
def plain(browser: Browser) -> Review:
    return starving("etl")


@pytest.fixture(scope="module")
def pages(plain: Review) -> dict[str, str]:
    hostile = starving(MARKUP)
    return {
        "plain": render(plain),
        "hostile": render(hostile, changes(starving(MARKUP, quota=6), hostile)),
        "long trace": render(review(EXAMPLES / "spark-gangs")),
    }


@pytest.fixture
def visit(browser: Browser, pages: dict[str, str], tmp_path: Path) -> Iterator[Visit]:
    """Opens a page. Whatever a test does there, the console stays empty and nothing else is requested."""
    file = tmp_path / "report.html"
    noise: list[object] = []

    def opened(name: str, width: int = 1200, unfold: bool = True, **options: bool) -> Page:
        file.write_text(pages[name], encoding="utf-8")
        page = browser.new_page(viewport={"width": width, "height": 800}, offline=True, **options)
        page.set_default_timeout(120_000)
        for event in ("console", "pageerror"):
            page.on(event, lambda what: noise.append(what))
        page.on("request", lambda request: request.url == file.as_uri() or noise.append(request))
        page.goto(file.as_uri())
        if unfold:
            page.locator(".fold").evaluate_all("all => all.forEach(each => each.open = true)")
        return page

    yield opened
    for context in browser.contexts:
        context.close()
    assert noise == []


@pytest.mark.slow
def test_a_link_opens_its_section(visit: Visit) -> None:
    page = visit("plain", unfold=False)
    assert (page.locator(".deadlock .member").count(), page.is_visible("#check-1 .run")) == (2, False)
    page.click("#problem-1 a[href='#check-1']")
    assert page.is_visible("#check-1 .run")


def test_the_slider_shows_the_difference_of_each_step(visit: Visit, plain: Review) -> None:
    check = visit("plain").locator("#check-1")
    steps, trace = plain.checks[0].result.violations[0].steps, plain.checks[0].counterexamples[0].trace
    assert check.locator("output").inner_text() == f"Step {len(steps)} of {len(steps)}"
    for number, (step, changed) in enumerate(zip(steps, trace.changes(), strict=True), 1):
        check.get_by_role("slider").fill(str(number))
        lines = check.locator(".difference").inner_text().replace("\xa0", " ").splitlines()
        assert lines == [step.text, *(f"{cell}: {old} → {new}" for cell, (old, new) in changed.items())]
        assert check.locator(".steps .now .call").inner_text() == step.text
        assert sorted(check.locator(".gantt div.now").all_inner_texts()) == sorted(str(v) for _, v in changed.values())


@pytest.mark.slow
def test_keyboard_and_mouse_move_one_cursor(visit: Visit) -> None:
    page = visit("long trace")
    last = int(page.inner_text("#check-1 output").split()[-1])
    assert last >= 3
    for focus in ("#check-1 input", "#check-1 .run"):
        page.focus(focus)
        for key, step in (("Home", 0), ("ArrowLeft", 0), ("ArrowRight", 1), ("End", last), ("ArrowRight", last)):
            page.keyboard.press(key)
            assert page.inner_text("#check-1 output") == f"Step {step} of {last}"
    for target, step in (("[aria-label='Previous step']", last - 1), ("tr[data-step='1']", 1)):
        page.click(f"#check-1 {target}")
        assert page.inner_text("#check-1 output") == f"Step {step} of {last}"
    slider = page.locator("#check-1 input")
    box = slider.bounding_box()
    slider.click(position={"x": box["width"] * 2 / last, "y": box["height"] / 2})
    assert page.inner_text("#check-1 output") == f"Step 2 of {last}"


@pytest.mark.slow
def test_an_arrow_runs_from_the_gang_to_its_node(visit: Visit, plain: Review) -> None:
    check = visit("plain").locator("#check-1")
    arrow = check.locator(".now .arrow").bounding_box()
    step = plain.checks[0].result.violations[0].steps[-1]
    heads = [check.locator(".entities").get_by_text(name).bounding_box() for name in (*step.gangs, step.nodes[-1])]
    assert [arrow["x"], arrow["x"] + arrow["width"]] == pytest.approx([h["x"] + h["width"] / 2 for h in heads], abs=2)


@pytest.mark.slow
def test_each_counterexample_has_its_own_cursor(visit: Visit) -> None:
    page = visit("plain")
    ends = [text.split()[3] for text in page.locator(".player output").all_inner_texts()]
    assert len(ends) >= 3
    assert "1" not in ends
    page.get_by_role("slider").last.fill("1")
    assert [text.split()[1] for text in page.locator(".player output").all_inner_texts()] == [*ends[:-1], "1"]


def test_names_with_markup_stay_text(visit: Visit) -> None:
    page = visit("hostile")
    page.get_by_role("slider").first.fill("3")
    assert (page.locator("img").count(), page.locator("script").count()) == (0, 1)
    assert MARKUP in page.title()
    for part in ("h1", "#changes", "#verdicts", "#placements", "#pending", "#lint", "#check-1", "#abstracted"):
        assert MARKUP in page.inner_text(part)
    assert page.get_attribute(".meter [title]", "title").startswith(MARKUP)


@pytest.mark.parametrize("name", ["hostile", "long trace"])
def test_a_phone_does_not_scroll_sideways(visit: Visit, name: str) -> None:
    page = visit(name, width=340)
    page.locator("details").evaluate_all("all => all.forEach(each => each.open = true)")
    assert page.evaluate("document.documentElement.scrollWidth") <= 340
    assert page.locator("a:not([download])").evaluate_all("all => all.every(a => document.querySelector(a.hash))")


@pytest.mark.slow
def test_paper_gets_everything_and_no_controls(visit: Visit) -> None:
    page = visit("long trace", width=688)  # A4 within its margins
    page.get_by_role("slider").first.fill("0")
    folded = "document.querySelectorAll('details:not([open])').length"
    page.evaluate(f"addEventListener('beforeprint', () => window.folded = {folded})")
    assert page.pdf(format="A4").startswith(b"%PDF")
    assert page.evaluate("window.folded") == 0 < page.evaluate(folded)
    page.emulate_media(media="print")
    assert not page.is_visible(".controls")
    whole = "e.scrollWidth <= e.clientWidth + 1 && e.scrollHeight <= e.clientHeight + 1"
    assert page.locator("#check-1").locator(".run, .scroll").evaluate_all(f"all => all.map(e => {whole})") == [
        True,
        True,
    ]
    assert page.locator("tr.later").last.evaluate("e => getComputedStyle(e).opacity") == "1"


@pytest.mark.slow
def test_without_scripts_the_run_can_be_read(visit: Visit) -> None:
    page = visit("plain", unfold=False, java_script_enabled=False)
    for heading in page.locator(".fold > summary").all():
        heading.click()
    assert not page.is_visible(".controls")
    assert page.is_visible(".gantt")
    assert page.is_visible("tr[data-step='6']")


@pytest.mark.slow
def test_every_row_of_a_large_cluster_can_be_found_and_sorted(visit: Visit, pages: dict[str, str]) -> None:
    nodes = tuple(Node(f"node-{i}", Resources(vcore=1000 * (1 + i % 12))) for i in range(2000))
    leaves = tuple(Queue(f"root.team-{i}") for i in range(100))
    group = TaskGroup("worker", 2, Resources(vcore=1000))
    gangs = tuple(Application(f"job-{i}", leaves[i % 100].name, (group,), submitted=i) for i in range(300))
    pages["large"] = render(build(Subject(Cluster(nodes, QueueTree(Queue("root", children=leaves)), gangs), "large")))
    page = visit("large")
    page.click("#nodes th:nth-child(2)", click_count=2)
    assert page.inner_text("#nodes td:nth-child(2)") == "12 / 12"
    page.click("#nodes .more")
    assert page.locator("#nodes tbody tr").count() == 100
    for table, name in (("nodes", "node-1999"), ("gangs", "job-299"), ("queues", "root.team-99")):
        page.fill(f"#{table} input", name)
        assert page.locator(f"#{table} td:first-child").all_inner_texts() == [name]


def written(folder: Path, *paths: Path, **options: object) -> str:
    gangproof.review_cluster(*paths, output=folder / "written.html", **options)
    return (folder / "written.html").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_every_patch_that_the_browser_saves_applies_in_full(visit, pages, tmp_path, newline) -> None:
    cluster = shutil.copytree(EXAMPLES / "stuck-gangs", tmp_path / "cluster")
    for file in cluster.glob("*.yaml"):
        file.write_text(file.read_text(), newline=newline)
    pages["stuck"] = written(tmp_path, cluster, fixes=tmp_path / "fixes")
    page = visit("stuck")
    page.locator("details").evaluate_all("all => all.forEach(each => each.open = true)")
    links = page.locator("a[download$='.diff']").all()
    assert len(links) > 1
    for number, link in enumerate(links):
        folder = shutil.copytree(cluster, tmp_path / f"copy-{number}")
        with page.expect_download() as started:
            link.click()
        patch = folder / started.value.suggested_filename
        started.value.save_as(patch)
        assert patch.read_bytes() in {file.read_bytes() for file in (tmp_path / "fixes").glob("*.diff")}
        subprocess.run(link.locator("xpath=../../pre[last()]").inner_text(), shell=True, cwd=folder, check=True)
    assert gangproof.review_cluster(tmp_path / "copy-0")["no_deadlock"]


@pytest.mark.slow
def test_the_patch_that_is_copied_from_the_page_ends_the_deadlock(visit, pages, tmp_path) -> None:
    cluster = shutil.copytree(EXAMPLES / "stuck-gangs", tmp_path / "cluster")
    pages["stuck"] = written(tmp_path, cluster)
    page = visit("stuck", permissions=["clipboard-read"])
    remedy = page.locator(".remedy").first
    remedy.locator("details").evaluate_all("all => all.forEach(each => each.open = true)")
    _, command, *for_cluster = remedy.locator("pre").all_inner_texts()
    remedy.locator("pre").first.click()
    page.keyboard.press("ControlOrMeta+c")
    (cluster / "fix-1.diff").write_text(page.evaluate("navigator.clipboard.readText()"))
    subprocess.run(command, shell=True, cwd=cluster, check=True)
    assert gangproof.review_cluster(cluster)["no_deadlock"]
    assert any("kubectl patch" in text for text in for_cluster)


@pytest.mark.slow
def test_a_gang_waits_for_all_that_it_lacks(visit) -> None:
    assert "3 more pods (6 CPUs)" in visit("long trace").locator(".awaited").first.inner_text()


@pytest.mark.slow
def test_a_timeline_fades_exactly_the_later_steps(visit) -> None:
    check = visit("long trace").locator("#check-1")
    check.get_by_role("slider").fill("2")
    now = check.locator(".gantt th.now").bounding_box()
    parts = check.locator(".gantt td > :is(div, p)").evaluate_all(
        "all => all.map(e => [e.getBoundingClientRect().right, getComputedStyle(e).opacity < 1])"
    )
    assert {(right > now["x"] + now["width"] + 1, is_faded) for right, is_faded in parts} == {
        (True, True),
        (False, False),
    }


@pytest.mark.slow
def test_without_jobs_the_tables_have_gpus_and_no_invented_amount(visit, pages, tmp_path) -> None:
    pages["planned"] = written(tmp_path, EXAMPLES / "stuck-gangs" / "queues.yaml", nodes="2:gpu=8", draws=1)
    page = visit("planned")
    assert "0 / 4" in page.locator("#queues tr", has_text="root.ml").first.inner_text()
    assert "8 / 8" in page.inner_text("#nodes tbody")
    assert not re.search(r"\b10,?000\b|\b100 ?Ti|102,?400", page.text_content("main"))


@pytest.mark.slow
def test_a_violation_in_the_snapshot_says_that_it_has_no_run(visit, pages, tmp_path) -> None:
    pages["stuck"] = written(tmp_path, EXAMPLES / "stuck-gangs")
    page = visit("stuck")
    assert page.locator(".verdicts .tag.violated").first.inner_text() == "VIOLATED"
    check = page.locator("#check-1")
    assert (check.locator(".player").count(), "no run" in check.inner_text()) == (0, True)


BROKEN_WORDS = """cells => cells.flatMap(cell => {
    const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), range = document.createRange(), broken = [];
    while (texts.nextNode()) {
        for (const word of texts.currentNode.data.matchAll(/[a-z0-9]+/gi)) {
            range.setStart(texts.currentNode, word.index);
            range.setEnd(texts.currentNode, word.index + word[0].length);
            if (new Set([...range.getClientRects()].map(box => Math.round(box.top))).size > 1) broken.push(word[0]);
        }
    }
    return broken;
})"""


@pytest.fixture(scope="module")
def long_run(tmp_path_factory: pytest.TempPathFactory) -> str:
    """A deadlock of drawn gangs on 40 nodes, whose timeline is wider than any window."""
    folder = tmp_path_factory.mktemp("long")
    return written(folder, saved(folder, [*kube_scheduler(pods="40"), *gpu_nodes(40)]), draws=1)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["long run", "long trace"])
def test_a_narrow_window_breaks_no_word_of_a_table(visit, pages, long_run, name) -> None:
    pages["long run"] = long_run
    page = visit(name, width=640)
    page.locator("details").evaluate_all("all => all.forEach(each => each.open = true)")
    assert page.locator("th, td").evaluate_all(BROKEN_WORDS) == []
    assert page.evaluate("document.documentElement.scrollWidth") <= 640


@pytest.mark.slow
def test_a_long_timeline_keeps_its_labels_and_the_arrow_keys(visit, pages, long_run) -> None:
    pages["long run"] = long_run
    page = visit("long run", width=640)
    timeline = page.locator("#check-1 .player .scroll")
    timeline.scroll_into_view_if_needed()
    expect(timeline.locator("th.now").first).to_be_in_viewport(ratio=0.9)  # the violated step
    label = timeline.locator("th[scope=row]").first
    left = label.bounding_box()["x"]
    timeline.locator("th[data-step='3']").click()
    page.keyboard.press("ArrowRight")
    assert page.inner_text("#check-1 output").startswith("Step 4 ")
    page.keyboard.press("End")
    assert timeline.evaluate("element => element.scrollLeft") > 100
    assert label.bounding_box()["x"] == pytest.approx(left, abs=1)
