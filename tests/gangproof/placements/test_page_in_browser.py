"""The page of `compare` shows all of its answer, and its pictures agree with its words."""

import base64
import re
from random import Random
from xml.etree import ElementTree

import pytest

from gangproof.cli import run

pytestmark = pytest.mark.browser

NODES = 24
"""More than a picture draws, and than a table shows before it is unfolded. One more node is cordoned."""
SVG = "{http://www.w3.org/2000/svg}"


@pytest.fixture(scope="module")
def file(tmp_path_factory):
    """Small jobs are spread over all nodes, so that the gangs that need whole nodes wait."""
    folder, chance = tmp_path_factory.mktemp("compare"), Random(3)
    small = [(f"tune-{number}", chance.choice([1, 1, 2]), chance.choice([1, 2, 4])) for number in range(28)]
    large = [(f"train-{number}", 3, 8) for number in range(3)]
    jobs = "".join(f"{name},{members},{gpus},{8 * gpus}\n" for name, members, gpus in (*small, *large))
    nodes = "".join(f"node-{number},8,96,{number > 0}\n" for number in range(NODES + 1))
    (folder / "jobs.csv").write_text("name,members,gpus,cpus\n" + jobs)
    (folder / "nodes.csv").write_text("name,gpus,cpus,schedulable\n" + nodes)
    inputs = [str(folder / "jobs.csv"), "--nodes", str(folder / "nodes.csv")]
    assert run(["compare", *inputs, "--policy", "kubernetes", "--html", str(folder / "page.html")]) == 0
    return folder / "page.html"


@pytest.fixture
def page(browser, file):
    opened = browser.new_page(viewport={"width": 640, "height": 800})
    opened.goto(file.as_uri())
    opened.evaluate("document.querySelectorAll('details').forEach(details => details.open = true)")
    yield opened
    opened.close()


def pictures(page):
    sources = [image.get_attribute("src") for image in page.locator("img").all()]
    return [ElementTree.fromstring(base64.b64decode(source.partition(",")[2])) for source in sources]


def words(picture):
    return ["".join(text.itertext()) for text in picture.iter(f"{SVG}text")]


def legend(picture):
    """Return the colour of each gang, which is that of the last box before its name."""
    colours, last_fill = {}, None
    for element in picture.iter():
        if element.tag == f"{SVG}rect":
            last_fill = element.get("fill")
        elif element.tag == f"{SVG}text" and re.match(r"(tune|train)-\d+( \*)?$", element.text or ""):
            colours[element.text] = last_fill
    return colours


def cells(table):
    return [row.locator("td").all_inner_texts() for row in table.locator("tbody tr").all()]


def test_the_page_names_its_input_and_no_option(page):
    text = page.inner_text("body")
    assert "jobs.csv" in text
    assert "nodes.csv" in text
    assert not re.findall(r"(?<!\w)--[a-z-]+", text)


@pytest.mark.slow
def test_every_node_is_listed_in_order(page):
    fold = page.locator("details", has=page.get_by_text("Pods by node")).first
    assert [row[0] for row in cells(fold)] == [f"node-{number}" for number in range(1, NODES + 1)]


@pytest.mark.slow
def test_the_first_picture_shows_the_decision_that_is_blamed(page):
    why = page.locator("p", has_text="Why:").first.inner_text()
    gang, chosen, better = re.search(r"(\S+) is placed on (.*)\. Placing it on (.*) would leave room", why).groups()
    rows = cells(page.locator("details", has=page.get_by_text("Pods by node")).first)
    for column, named in ((1, chosen), (2, better)):
        nodes = set(re.findall(r"node-\d+", named))
        assert nodes == {row[0] for row in rows if f"{gang} x" in row[column]}
        assert nodes <= set(words(pictures(page)[0]))


def test_a_placement_has_one_number_of_idle_gpus(page):
    in_picture = re.search(r"(\d+) GPUs idle, 8 unusable", " ".join(words(pictures(page)[0])))[1]
    in_sentence = re.search(r" leaves (\d+) GPUs", page.inner_text("body"))[1]
    _, in_table, unusable, _ = cells(page.locator("table", has_text="fragmented"))[0]
    assert int(in_picture) == int(in_sentence) == float(in_table)
    assert float(unusable) == 8


def test_a_gang_has_one_colour_and_a_colour_one_gang(page):
    legends = [legend(picture) for picture in pictures(page)]
    assert legends[0]
    assert legends[0] == legends[1]
    pairs = {pair for colours in legends for pair in colours.items()}
    assert len(pairs) == len({gang for gang, _ in pairs}) == len({colour for _, colour in pairs})


def test_a_narrow_window_does_not_scroll_sideways_or_shrink_pictures(page):
    assert page.evaluate("document.documentElement.scrollWidth") <= 640
    assert page.evaluate("[...document.images].every(image => image.width >= Math.min(image.naturalWidth, 900))")
