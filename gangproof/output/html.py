"""Writes a document as HTML: a fragment for a notebook, or a page that needs no other file.

A fragment has no scripts, and stays readable where a viewer strips styles.
"""

import base64
import functools
import hashlib
import itertools
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from pathlib import Path
from textwrap import dedent
from typing import Final

from gangproof.output.document import (
    Block,
    Bullets,
    Code,
    Constants,
    Details,
    Fact,
    Facts,
    Figure,
    Heading,
    Headline,
    Labelled,
    Lines,
    Medium,
    Patch,
    Run,
    Section,
    Status,
    StepRow,
    Steps,
    Table,
    Widget,
    with_inner_blocks,
)
from gangproof.output.media import suited
from gangproof.output.picture_width import narrow_pictures
from gangproof.output.text import NO_BREAK
from gangproof.runtime.english import counted
from gangproof.runtime.version import __version__

MAX_ROWS: Final = 20
"""Of a table that may be cut. A notebook counts the others, and a page folds them away."""
_NARROWEST_PICTURE: Final = 900
"""In pixels. A wider picture shrinks to its window, but not below this, where its labels can still be read.

A page has a second layout of the picture for narrower windows.
"""
_MOST_OPEN_DECLARATIONS: Final = 8
"""A longer patch would push the rest of the answer off the screen."""

# A notebook that is not trusted loses its style sheets, so these styles are given in place.
_LEFT: Final = "text-align:left;vertical-align:top"
_FINDING: Final = "margin:.5em 0;padding:2px 10px;border-left:3px solid #b3261e"
_BACKGROUNDS: Final = {"+": "background:#1b744626", "-": "background:#b3261e26"}


def to_html(blocks: Iterable[Block]) -> str:
    """Return a fragment with its styles."""
    # The last two classes keep Jupyter from reading dollar signs as mathematics.
    style = _style("tables.css")
    body = _blocks(suited(blocks, Medium.NOTEBOOK))
    return f'<div class="gp tex2jax_ignore mathjax_ignore"><style>{style}</style>\n{body}\n</div>'


def to_page(title: str, blocks: Sequence[Block], *, script: str = "") -> str:
    """Return a page. It may load nothing, and run only ``script``."""
    blocks = list(_on_page(suited(blocks, Medium.PAGE)))
    policy = "default-src 'none'; style-src 'unsafe-inline'; img-src data:"
    if script:
        policy += f"; script-src 'sha256-{base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()}'"
    return f"""<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="{policy}">
<title>{escape(_verdict(blocks) + title)}</title>
<style>{_style("tables.css")}{_style("page.css")}</style>
</head>
<body class="gp">
<h1>{escape(title)}</h1>
{_with_sections(blocks)}
<footer>Written by gangproof {__version__}.</footer>
{f"<script>{script}</script>" if script else ""}
</body>
</html>
"""


def to_page_part(blocks: Iterable[Block]) -> str:
    """Return the blocks for a page that has its own template and styles."""
    return _blocks(_on_page(suited(blocks, Medium.PAGE)))


def _on_page(blocks: Iterable[Block]) -> Iterator[Block]:
    """Fit figures to the window, and fold the later rows of long tables away: a page has no other way to show them."""
    for block in blocks:
        if isinstance(block, Table) and block.may_be_cut and len(block.rows) > MAX_ROWS:
            later = Table(block.head, block.rows[MAX_ROWS:])
            yield Table(block.head, block.rows[:MAX_ROWS])
            yield Details(f"and {len(later.rows):,} more", functools.partial(list, [later]))
        elif isinstance(block, Figure):
            yield Widget(functools.partial(_figure, block, is_on_page=True))
        else:
            yield with_inner_blocks(block, _on_page)


def _with_sections(blocks: Sequence[Block]) -> str:
    """Give each run a section under its title. If there are several, links to them come before the first."""
    titles = [block.title for block in blocks if isinstance(block, Run)]
    links = (f'<li><a href="#run-{number}">{escape(title)}</a></li>' for number, title in enumerate(titles, 1))
    numbers = itertools.count(1)
    parts = []
    for block in blocks:
        if not isinstance(block, Run):
            parts.append(_block(block))
            continue
        number = next(numbers)
        if number == 1 and len(titles) > 1:
            parts.append(f"<ul>{''.join(links)}</ul>")
        heading = f"<h2>{escape(block.title)}</h2>" if block.title else ""
        parts.append(f'<section class="player" id="run-{number}">{heading}\n{_block(block)}</section>')
    return "\n".join(filter(None, parts))


def _verdict(blocks: Iterable[Block]) -> str:
    """Return the verdict of the first headline with a colon, for the tab of a browser."""
    for block in blocks:
        if isinstance(block, Headline) and (status := block.split()[0]):
            return f"{status}: "
        if isinstance(block, Lines) and (found := _verdict(block.blocks)):
            return found
    return ""


def data_uri(svg: str) -> str:
    """Return an SVG document as the source of an image. Notebook viewers remove inline SVG."""
    return "data:image/svg+xml;base64," + base64.b64encode(svg.encode(errors="replace")).decode()


@functools.cache
def _style(name: str) -> str:
    return (Path(__file__).with_name("templates") / name).read_text(encoding="utf-8")


def _blocks(blocks: Iterable[Block]) -> str:
    return "\n".join(filter(None, map(_block, blocks)))


def _block(block: Block) -> str:
    match block:
        case str():
            return f"<p>{escape(block)}</p>" if block else ""
        case Headline():
            status, text = block.split()
            return f'<p class="lead">{f"{_cell(status)} " if status else ""}{escape(text)}</p>'
        case Heading(text):
            return f"<h3>{escape(text)}</h3>"
        case Labelled(label, text):
            return f"<p><b>{escape(label)}:</b> {escape(text)}</p>"
        case Code(text, file_name) if file_name:
            return _file(text, file_name)
        case Code(text):
            return f'<pre style="margin:.5em 0;font-family:monospace">{escape(dedent(text))}</pre>' if text else ""
        case Table():
            return _table(block) if block.rows else ""
        case Bullets(items):
            return f"<ul>{''.join(f'<li>{escape(item)}</li>' for item in items)}</ul>" if items else ""
        case Lines(inner) | Run(_, inner):
            return _blocks(inner)
        case Section(title, inner):
            return f'{_block(title)}<div style="margin-left:1.5em">{_blocks(inner)}</div>'
        case Details(summary, folded):
            body = _blocks(folded())
            return f"<details><summary>{escape(summary)}</summary>{body}</details>" if body else ""
        case Figure():
            return _figure(block)
        case Widget(render):
            return render()
        case Facts():
            return _facts(block)
        case Constants():
            return _constants(block)
        case Steps(steps=steps) if steps:
            return _steps(block)
        case Patch(declarations) if declarations:
            return _patch(block)
    return ""


def _file(text: str, name: str) -> str:
    """Return a link that saves the file, and its text. Selecting text loses the last newline, and editors lose CR."""
    address = "data:application/octet-stream;base64," + base64.b64encode(text.encode(errors="replace")).decode()
    link = f'<a class="download" download="{escape(name)}" href="{address}">Download {escape(name)}</a>'
    content = escape(text).replace("\r", "&#13;")  # a browser drops a plain CR
    return f'<p>{link}</p><pre class="file" style="margin:.5em 0;font-family:monospace">{content}</pre>'


def _facts(block: Facts) -> str:
    if not (block.is_finding and block.facts):
        return "".join(map(_fact, block.facts))
    lines = []
    for fact in block.facts:
        if fact.depth:
            lines.append(_fact(fact))
        elif fact.text.endswith(":"):
            lines.append(f"<div><b>{escape(fact.text)}</b></div>")
        else:
            lines.append(f"<div>{escape(fact.text)}</div>")
    return f'<div class="evidence" style="{_FINDING}">{"".join(lines)}</div>'


def _fact(fact: Fact) -> str:
    return _code_line("  " * fact.depth + fact.text)


def _code_line(line: str, style: str = "") -> str:
    """Return a line with a hanging indent. No-break spaces keep its own indent where a viewer strips styles."""
    text = line.lstrip(" ")
    indent = len(line) - len(text)
    hanging = f"font-family:monospace;padding-left:{indent + 4}ch;text-indent:-{indent + 4}ch"
    return f'<div style="{hanging};{style}">{NO_BREAK * indent}{escape(text)}</div>'


def _constants(block: Constants) -> str:
    style = "display:inline-block;max-width:100%;margin-right:1.5em;vertical-align:top"
    tables = "".join(f'<div style="{style}">{_table(table)}</div>' for table in block.tables)
    return tables + _blocks([*block.left_out, f"With {block.values}." if block.values else ""])


def _steps(block: Steps) -> str:
    rows = list(map(_step_cells, block.steps))
    if block.loop_start is not None:
        rows.insert(block.loop_start, f'<td></td><td colspan="2" style="{_LEFT}"><b>{block.loop_mark}</b></td>')
    head = "".join(f'<th style="{_LEFT}">{name}</th>' for name in block.head)
    body = "".join(f"<tr>{row}</tr>\n" for row in rows)
    return _scrolling(f"<table><thead><tr>{head}</tr></thead><tbody>\n{body}</tbody></table>")


def _step_cells(step: StepRow) -> str:
    lines = list(map(_code_line, step.changes))
    if step.doc:
        lines.append(f"<div><i>{escape(step.doc)}</i></div>")
    lines += map(_fact, step.notes)
    numbers = f'<td style="{_LEFT};white-space:nowrap">{escape(step.numbers)}</td>'
    return f'{numbers}<td style="{_LEFT}">{escape(step.action)}</td><td style="{_LEFT}">{"".join(lines)}</td>'


def _patch(patch: Patch) -> str:
    parts = []
    for title, lines in patch.declarations:
        coloured = "".join(_code_line(line, _BACKGROUNDS.get(line[:1], "")) for line in lines)
        parts.append(f'<div style="margin:.6em 0">{_code_line(title, "font-weight:bold")}{coloured}</div>')
    opening = "<details open>" if len(parts) <= _MOST_OPEN_DECLARATIONS else "<details>"
    return f"{opening}<summary>{counted(len(parts), 'part')} changed</summary>{''.join(parts)}</details>"


def _table(table: Table) -> str:
    shown = table.rows[:MAX_ROWS] if table.may_be_cut else table.rows
    rows = ["".join(f"<td>{_cell(cell)}</td>" for cell in row) for row in shown]
    if omitted := len(table.rows) - len(shown):
        rows.append(f'<td colspan="{len(shown[0])}">and {omitted:,} more</td>')
    head = "".join(f"<th>{escape(name)}</th>" for name in table.head)
    body = "".join(f"<tr>{row}</tr>\n" for row in rows)
    thead = f"<thead><tr>{head}</tr></thead>" if head else ""
    return _scrolling(f"<table>{thead}<tbody>\n{body}</tbody></table>")


def _scrolling(content: str) -> str:
    """In a narrow window ``content`` scrolls sideways, and the page does not."""
    return f'<div class="scroll">{content}</div>'


def _cell(cell: object) -> str:
    if isinstance(cell, Status):
        return f'<b class="tag {cell.tone}">{escape(cell.word.upper())}</b>'
    return escape(str(cell))


def _figure(figure: Figure, *, is_on_page: bool = False) -> str:
    try:
        svg = figure.draw()
    except ModuleNotFoundError as error:
        if (error.name or "").partition(".")[0] not in ("matplotlib", "pygraphviz"):
            raise
        return _block(f"To see a figure here, install gangproof[plots]: {error.name} is missing.")
    if not svg:
        return ""
    style = "max-width:100%" if is_on_page else f"max-width:max(100%,{_NARROWEST_PICTURE}px)"
    image = f'<img src="{data_uri(svg)}" alt="{escape(figure.description)}" style="{style}">'
    if is_on_page:
        with narrow_pictures():
            narrow = figure.draw()
        if narrow and narrow != svg:
            source = f'<source media="(max-width:{_NARROWEST_PICTURE}px)" srcset="{data_uri(narrow)}">'
            image = f"<picture>{source}{image}</picture>"
    return _block(figure.caption) + _scrolling(f"<p>{image}</p>")
