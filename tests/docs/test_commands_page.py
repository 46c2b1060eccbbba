"""The reference of the commands is current, and has every option."""

import runpy

import click

from gangproof.cli import cli
from tests.helpers.paths import ROOT

GENERATOR = runpy.run_path(str(ROOT / "docs" / "site" / "command_reference.py"))


def test_the_page_is_current():
    assert GENERATOR["PAGE"].read_text(encoding="utf-8") == GENERATOR["page"](), "run: make generated ONLY=commands.md"


def test_each_command_has_a_row_for_each_visible_option():
    _, *sections = GENERATOR["sections"]().split("\n## ")
    context = click.Context(cli)
    for name, section in zip(cli.list_commands(context), sections, strict=True):
        options = [each for each in cli.get_command(context, name).params if isinstance(each, click.Option)]
        rows = [line for line in section.splitlines() if line.startswith("| `-")]
        assert section.startswith(f"{name}\n")
        for option, row in zip([each for each in options if not each.hidden], rows, strict=True):
            assert max(option.opts, key=len) in row
            assert row.replace(r"\|", "").count("|") == 3


def test_help_text_is_not_taken_for_markup():
    text = "Use --time-limit or `a --b *`, as in etl-* and <name>; see docs/clusters/reviewing.md."
    assert GENERATOR["_markdown"](text) == (
        r"Use `--time-limit` or `a --b *`, as in etl-\* and \<name>; "
        "see [docs/clusters/reviewing.md](../clusters/reviewing.md)."
    )
