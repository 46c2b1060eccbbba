"""``prove --certificate`` and ``verify-certificate``: exit statuses, JSON, and mistakes reported in one line."""

from pathlib import Path

import pytest

from gangproof.cli import run
from tests.helpers.gangproof.command_line import answer

pytestmark = pytest.mark.extended


def test_a_proof_is_written_and_verified(capsys: pytest.CaptureFixture[str], toy: str, tmp_path: Path) -> None:
    file = str(tmp_path / "toy.smt2")
    assert run(["prove", toy, "jobs=3", "--certificate", file]) == 0
    assert f"{file}, a certificate of 4 of 4 properties" in " ".join(capsys.readouterr().err.split())
    status, parsed, _ = answer(capsys, "verify-certificate", file, toy, "jobs=3")
    assert (status, parsed["verdict"], parsed["spec"], parsed["k"]) == (0, "verified", "toy", 1)
    assert parsed["passed"] == parsed["checks"] > 4
    status, parsed, _ = answer(capsys, "verify-certificate", file, toy)
    assert (status, parsed["verdict"]) == (1, "refused")
    assert parsed["problem"] == "the parameters differ: the certificate has jobs=3, the spec has jobs=2"
    assert run(["verify-certificate", file]) == 2
    assert "toy, which is not bundled" in " ".join(capsys.readouterr().err.split())
    assert run(["verify-certificate", file, toy, "jobs=3", "--time-limit", "0.001"]) == 3
    assert "UNKNOWN" in capsys.readouterr().out


def test_a_certificate_without_a_spec_is_of_the_one_that_it_names(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    file = str(tmp_path / "gang.smt2")
    assert run(["prove", "gang", "apps=1", "--only", "quota_never_exceeded", "--certificate", file]) == 0
    assert run(["verify-certificate", file]) == 0
    assert "VERIFIED: the solver cvc5 confirms the proof of 3 properties of gang apps=1" in capsys.readouterr().out
    (tmp_path / "gang.smt2").write_text("(exit)")
    assert run(["verify-certificate", file]) == 2
    assert "gang.smt2:1: not a certificate" in capsys.readouterr().err


def test_spacer_is_a_method_of_its_own(capsys: pytest.CaptureFixture[str], toy: str) -> None:
    status, parsed, _ = answer(capsys, "prove", toy, "--method", "spacer", "--time-limit", "60")
    assert (status, parsed["verdict"]) == (0, "holds")
    assert {p["method"] for p in parsed["properties"]} == {"Spacer"}
    status, parsed, _ = answer(capsys, "prove", toy, "leak=true", "--method", "spacer", "--time-limit", "60")
    assert (status, parsed["verdict"], parsed["trace_property"], len(parsed["trace"])) == (
        1,
        "violated",
        "slots_suffice",
        3,
    )


def test_no_certificate_is_written_without_a_proof(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = tmp_path / "none.smt2"
    assert run(["prove", "gang", "--time-limit", "0.001", "--certificate", str(file)]) == 3
    assert "nothing is proved by induction" in " ".join(capsys.readouterr().out.split())
    assert not file.exists()
    assert run(["prove", "gang", "apps=1", "--certificate", str(tmp_path / "no" / "file")]) == 2
    assert "cannot be written: the directory" in capsys.readouterr().err
