"""The page of `check --html` and `diff --html` in headless Chromium."""

import re

import pytest

import gangproof
from gangproof.cli import run
from model.language import Machine, Sort, all_, require, sum_
from model.results.trace import show

pytestmark = [pytest.mark.browser, pytest.mark.no_cover]

MARKUP = """"'></script></title></style><img src=x onerror=alert`1`>&amp;\\"""
NAMES = [MARKUP, "__proto__", "长" * 60]


class Job(Sort):
    pass


def hostile(most: int = 3):
    m = Machine(MARKUP + "{{7*7}}")
    m.sort(Job, names=NAMES)
    pods = m.variable("pods", Job, range(3), init=0)
    line = m.queue("line", Job)

    def grow(j: Job):
        require(pods[j] < 2, sum_(pods[k] for k in Job) < most)
        pods[j] += 1
        line.append(j)

    def quota():
        return sum_(pods[j] for j in Job) <= 4

    def spread():
        return all_(pods[j] < 2 for j in Job)

    @m.picture
    def draw(s, cluster):
        cluster.node("W" * 70, 4, rack=MARKUP, status=MARKUP)
        cluster.note("\x00" + MARKUP)
        for j in s.Job:
            cluster.gang(j, 2)
            cluster.pods(j, "W" * 70, running=s.pods[j])

    grow.__doc__ = quota.__doc__ = MARKUP
    m.action(grow)
    m.always(quota)
    m.always(spread)
    return m


@pytest.fixture
def visit(browser, tmp_path):
    """Opens a page. Whatever a test does there, the console stays empty and nothing else is requested."""
    noise = []

    def opened(file, width=1200, **options):
        page = browser.new_page(viewport={"width": width, "height": 800}, offline=True, **options)
        page.set_default_timeout(120_000)
        for event in ("console", "pageerror", "dialog"):
            page.on(event, lambda what: noise.append(what))
        page.on("request", lambda request: request.url == file.as_uri() or noise.append(request))
        page.goto(file.as_uri())
        return page

    yield opened
    for context in browser.contexts:
        context.close()
    assert noise == []


def state_of(player):
    return dict(
        player.locator(".state tbody tr").evaluate_all("rows => rows.map(r => [...r.cells].map(c => c.textContent))")
    )


def test_the_reader_steps_through_each_counterexample(visit, tmp_path):
    found = gangproof.check(hostile, most=5, html=tmp_path / "page.html")
    page = visit(tmp_path / "page.html")
    assert page.locator("h1").text_content() == MARKUP + "{{7*7}}"
    assert page.locator("img").count() == 0
    assert page.locator(".player").count() == 3
    for name in ("quota", "spread", "deadlock_free"):
        player, trace = page.locator(page.get_by_role("link", name=name).get_attribute("href")), found[name].trace
        states = [
            {cell: show(v) for cell, v in each.items()} for each in (trace.initial, *(s.state for s in trace.steps))
        ]
        assert trace.story.ending[-1].text in player.locator(".evidence").text_content()
        for state in reversed(states):
            assert state_of(player) == state
            player.get_by_label("Previous step").click()
        page.keyboard.press("ArrowRight")
        assert state_of(player) == states[1]
        assert trace.steps[0].call in player.locator("output").text_content()
        assert trace.steps[0].action in player.locator(".frames svg:visible").text_content()
        assert player.locator(".state .changed").count() == len(trace.changes()[0])
        player.locator(f'.gantt thead tr:first-child [data-step="{len(trace)}"]').click()
        assert state_of(player) == states[-1]


@pytest.mark.slow
def test_no_label_of_a_picture_is_cut_or_covered(visit, tmp_path):
    gangproof.diff(hostile, new_parameters={"most": 5}, html=tmp_path / "page.html")
    faults = (
        visit(tmp_path / "page.html")
        .locator("svg")
        .evaluate_all(
            """pictures => pictures.map(svg => {
            const boxes = [...svg.querySelectorAll("text")].map(text => text.getBBox());
            const covers = (a, b) => a !== b && Math.abs(a.y - b.y) < 8 && a.x <= b.x && b.x < a.x + a.width;
            return boxes.filter(a => a.x + a.width > svg.width.baseVal.value || boxes.some(b => covers(a, b))).length;
        })"""
        )
    )
    assert set(faults) == {0}


@pytest.mark.slow
def test_the_page_of_a_difference_fits_a_phone_and_needs_no_script(visit, tmp_path):
    found = gangproof.diff(hostile, new_parameters={"most": 5}, html=tmp_path / "page.html")
    page = visit(tmp_path / "page.html", width=380)
    assert page.evaluate("document.documentElement.scrollWidth") <= 380
    page = visit(tmp_path / "page.html", java_script_enabled=False)
    assert page.locator("img").count() == 0
    first = page.locator(".player").first
    assert "= 5, which is more than" in first.locator(".evidence").text_content()
    assert first.locator(".steps .call").all_text_contents()[1:] == [s.call for s in found["quota"].new.trace.steps]
    assert first.locator(".quantity td").all_text_contents() == list("012345")
    assert first.locator(".controls").is_hidden()


@pytest.mark.extended(cases=1)
@pytest.mark.parametrize("line", ["check gang", "diff gang gang --new quota=4"])
def test_the_commands_write_a_page(line, visit, tmp_path):
    assert run([*line.split(), "--html", str(tmp_path / "page.html")]) == 0
    assert visit(tmp_path / "page.html").title().startswith("HOLDS")


def counter(most: int = 60):
    m = Machine("counter")
    m.sort(Job, names=["an_application_with_a_long_name"])
    pods = m.variable("placeholders_of_the_application", Job, range(most + 1), init=0)

    @m.action
    def allocate_the_next_placeholder(j: Job):
        require(pods[j] < most)
        pods[j] += 1

    @m.always
    def stays_below_the_limit_of_its_queue():
        return all_(pods[j] < 60 for j in Job)

    @m.terminal
    def is_full():
        return all_(pods[j] == most for j in Job)

    return m


@pytest.mark.slow
def test_a_long_timeline_keeps_its_labels_and_takes_the_arrow_keys(visit, tmp_path):
    gangproof.check(counter, html=tmp_path / "page.html")
    page = visit(tmp_path / "page.html", width=640)
    timeline = page.get_by_label("Timeline")
    assert timeline.evaluate("element => element.scrollLeft") > 0
    label = page.locator(".gantt th[scope=row]").last
    assert label.bounding_box()["x"] >= timeline.bounding_box()["x"]
    page.locator('.gantt thead tr:first-child [data-step="58"]').click()
    page.keyboard.press("ArrowLeft")
    assert page.locator("input").input_value() == "57"


@pytest.mark.slow
def test_a_narrow_window_scrolls_a_table_and_breaks_no_word(visit, tmp_path):
    gangproof.diff(counter, old_parameters={"most": 59}, html=tmp_path / "page.html")
    page = visit(tmp_path / "page.html", width=380)
    assert page.evaluate("document.documentElement.scrollWidth") <= 380
    cell = page.get_by_role("cell", name="stays_below_the_limit_of_its_queue", exact=True)
    count_lines = "cell => { const r = new Range(); r.selectNodeContents(cell); return r.getClientRects().length }"
    assert cell.evaluate(count_lines) == 1


@pytest.mark.slow
def test_a_run_is_introduced_below_its_heading_and_no_option_is_named(visit, tmp_path):
    gangproof.diff(hostile, new_parameters={"most": 5}, html=tmp_path / "page.html")
    page = visit(tmp_path / "page.html")
    introductions = page.get_by_text("This run violates")
    assert introductions.count() > 1
    assert page.locator(".player > h2 ~ p", has_text="This run violates").count() == introductions.count()
    assert not re.search(r"\s--[a-z]", page.locator("body").inner_text())


@pytest.mark.slow
def test_a_narrow_window_shows_every_figure_whole_and_unshrunk(visit, tmp_path):
    gangproof.check("yunikorn", queues="two_leaves", capacity=3, html=tmp_path / "page.html")
    images = visit(tmp_path / "page.html", width=640).locator(".picture svg:visible")
    sizes = images.evaluate_all("all => all.map(e => [e.getBoundingClientRect().right, e.getScreenCTM().a])")
    assert sizes
    assert all(right <= 640 and scale > 0.9 for right, scale in sizes)
