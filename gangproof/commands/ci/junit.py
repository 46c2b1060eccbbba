"""JUnit XML, within the schema of Jenkins' xUnit plugin (junit-10.xsd), which pytest follows too."""

import re
from collections import Counter
from typing import Final
from xml.etree import ElementTree

from gangproof.commands.ci.cases import Status, Suite

# UNKNOWN is an error and not a skip, which CI systems show as green.
_ELEMENT: Final = {Status.FAILED: "failure", Status.VACUOUS: "failure", Status.UNKNOWN: "error"}
_NOT_IN_XML: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")


def junit_text(command: str, suite: Suite) -> str:
    """Return one test suite. Characters that XML does not allow are escaped."""
    counts = Counter(_ELEMENT.get(case.status) for case in suite.cases)
    totals = {
        "tests": str(len(suite.cases)),
        "failures": str(counts["failure"]),
        "errors": str(counts["error"]),
        "time": f"{sum(case.seconds for case in suite.cases):.3f}",
    }
    title = f"{command} {suite.subject}".strip()
    root = ElementTree.Element("testsuites", totals, name="gangproof")
    tests = ElementTree.SubElement(root, "testsuite", totals, name=title, skipped="0")
    if suite.assumptions:
        properties = ElementTree.SubElement(tests, "properties")
        for each in suite.assumptions:
            ElementTree.SubElement(properties, "property", name="assumption", value=each)
    seen: Counter[str] = Counter()
    for case in suite.cases:
        seen[case.name] += 1  # some readers keep only one of the cases with a name
        name = case.name if seen[case.name] == 1 else f"{case.name} ({seen[case.name]})"
        test = ElementTree.SubElement(tests, "testcase", classname=title, name=name, time=f"{case.seconds:.3f}")
        if case.status in _ELEMENT:
            places = "\n".join(f"{p.path}:{p.line}" if p.line else str(p.path) for p in case.places)
            result = ElementTree.SubElement(test, _ELEMENT[case.status], type=case.status.value, message=case.message)
            result.text = "\n\n".join(filter(None, (case.message, places, case.details)))
        elif suite.assumptions:  # most CI systems show a case's output, and not the suite's properties
            ElementTree.SubElement(test, "system-out").text = "\n".join((case.message, *suite.assumptions))
    ElementTree.indent(root)
    text = _NOT_IN_XML.sub(lambda found: ascii(found[0])[1:-1], ElementTree.tostring(root, "unicode"))
    return f'<?xml version="1.0" encoding="utf-8"?>\n{text}\n'
