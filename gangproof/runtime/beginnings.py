"""How each kind of file that gangproof writes begins: a pattern of bytes for each of its formats.

The patterns include our layout, to tell our files from those of other programs in the same format. When you change how
an output begins, add a pattern: users still have the files of the last release.
"""

import re
from typing import Final

MARKDOWN_MARK: Final = "<!-- Written by gangproof. -->\n"
"""The first line of our Markdown files, which have no fixed beginning otherwise. It is invisible when rendered."""

PAGE: Final = (
    rb"""<!doctype html>\n(<.*\n){4}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; """
    rb"style-src 'unsafe-inline'; (script-src 'sha256-|img-src data:[\";])",
)
PLOT: Final = (
    rb'<svg xmlns="[^>]* font-family="sans-serif" font-size="\d+" role="img">\n?<title>',
    # Matplotlib puts <metadata> first, unless it is told not to.
    rb'<\?xml .*\n<!DOCTYPE svg .*\n.*\n<svg .*\n <defs>\n  <style type="text/css">\*\{stroke-linejoin',
)
TRACE: Final = (
    rb"step  action +what changed\n",
    rb'\{\n  "spec": .*\n  "about": ',
    rb'\{\n  "#meta": \{\n    "format": "ITF",\n.*\n    "source": .*\n    "parameters": ',
    rb"---\ntitle: .*\n---\nsequenceDiagram\n  autonumber\n  participant p0 as ",
    re.escape(MARKDOWN_MARK.encode()),
    rb"\*\*`.+` (is violated|can happen)\*\* in `",
)
EXPORT: Final = (
    rb'digraph .*\n  rankdir=LR;\n  node \[shape=box, style=rounded, fontname="Helvetica"\];\n  edge ',
    rb'(---\ntitle: .*\n---\n)?stateDiagram-v2\n  direction LR\n  state ".*" as g0',
    rb"# .*\n((?!#).*\n)*?.*\. Explored: [\d,]+ states, [\d,]+ steps\.\n",
    rb"(-+ MODULE .*\n\\|/)\* The spec (?s:.*?)written\W+by\W+gangproof\.",
    rb"\\\* java .*\n\\\* \(-deadlock turns off TLC's own check",
)
CERTIFICATE: Final = (rb"((;.*|\(set-.*)?\n)*?\(set-info :gangproof-certificate",)
JUNIT: Final = (rb'<\?xml .*\n<testsuites [^>]*name="gangproof">',)
SARIF: Final = (rb'\{\n  "\$schema": .*sarif.*\n(.*\n){5} +"name": "gangproof",',)
SWEEP_TABLE: Final = (rb"(.*,)?verdict,reason,distinct_states,transitions,",)
JOB_RESULTS: Final = (rb"policy,seed,name,queue,state,",)
EVENT_LOG: Final = (rb'\{"gangproof": "log/v1", ',)
FOUND_INPUT: Final = (rb'\{\n "gangproof": "(cluster|trace)/v1",\n',)
DRIVER_RUN: Final = (rb'\{"gangproof": "driver-run/v1", ',)
SNAPSHOT: Final = (
    rb'\{"apiVersion":"v1","kind":"List","metadata":\{.*\},"items":\[\n',
    rb'\{\n "gangproof_ray_snapshot": ',
)
