"""SARIF 2.1.0 (OASIS), for code scanning and editors. A counterexample is a code flow through the spec's actions."""

import json
import re
from typing import Any
from urllib.parse import quote

from gangproof.commands.ci.cases import Case, ReportedPlace, Status, Suite
from gangproof.runtime.version import __version__


def sarif_text(command: str, suite: Suite) -> str:
    """Return one run, with every rule and a result for each case that did not pass."""
    rules = {case.rule: _message(case.about) for case in suite.cases}
    driver = {
        "name": "gangproof",
        "version": __version__,
        "rules": [
            {"id": rule, "shortDescription": _message(rule), "fullDescription": about, "help": about}
            for rule, about in rules.items()
        ],
    }
    run: dict[str, Any] = {
        "tool": {"driver": driver},
        # The category: uploads of other commands or subjects do not replace this one.
        "automationDetails": {"id": f"gangproof/{command}/{suite.subject}".rstrip("/") + "/"},
        "results": [_result(case) for case in suite.cases if case.status is not Status.PASSED],
    }
    if suite.assumptions:
        notes = [{"level": "note", "message": _message(each)} for each in suite.assumptions]
        run["invocations"] = [{"executionSuccessful": True, "toolExecutionNotifications": notes}]
        run["properties"] = {"assumptions": list(suite.assumptions)}
    schema = "https://json.schemastore.org/sarif-2.1.0.json"
    return json.dumps({"$schema": schema, "version": "2.1.0", "runs": [run]}, indent=2) + "\n"


def _result(case: Case) -> dict[str, Any]:
    first, *related = map(_location, dict.fromkeys(case.places))
    result: dict[str, Any] = {
        "ruleId": case.rule,
        "level": "error",  # also for UNKNOWN and VACUOUS: code scanning lets a warning pass
        "message": _message(case.message),
        "locations": [first],
        "relatedLocations": [{"id": number, **each} for number, each in enumerate(related, 1)],
        "properties": {"status": case.status.value, "details": case.details},
    }
    if case.steps:
        result["codeFlows"] = [{"threadFlows": [{"locations": [{"location": _location(s)} for s in case.steps]}]}]
    return result


def _location(place: ReportedPlace) -> dict[str, Any]:
    uri = place.path.as_uri() if place.path.is_absolute() else quote(bytes(place.path))
    # Code scanning requires a line, even for a result about a whole file.
    physical = {"artifactLocation": {"uri": uri}, "region": {"startLine": place.line or 1}}
    return {"physicalLocation": physical} | ({"message": _message(place.note)} if place.note else {})


def _message(text: str) -> dict[str, str]:
    """Escape SARIF's placeholders (braces) and links (``[text](target)``), which a user's names could contain."""
    return {"text": re.sub(r"[{}]", r"\g<0>\g<0>", text).replace("](", "] (")}
