"""CSV output as a spreadsheet reads it."""

import csv
import io

import pytest

from gangproof.output.spreadsheet import csv_lines


def written(cell):
    ((found, _),) = csv.reader(io.StringIO("".join(csv_lines([[cell, "next"]])), newline=""))
    return found


@pytest.mark.parametrize("text", ["=1+1", "+A1", "-1+2", "@SUM(A1)", " =1", "\t1", "\r=1"])
def test_a_formula_becomes_text(text):
    assert written(text) == "'" + text


@pytest.mark.parametrize("cell", ["a=b", "-3", "-1.5e-3", -3, 'a,"b"', "a\r=1", "a\n=1", ""])
def test_other_cells_are_unchanged(cell):
    assert written(cell) == str(cell)
