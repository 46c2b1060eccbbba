"""Collects the texts with which the readers can compare a snapshot, for the list that `--anonymize` keeps."""

import ast
import json
import re
from collections.abc import Iterator

from tests.helpers.paths import ROOT

READERS = (
    "gangproof/analysis/editing",
    "gangproof/systems",
    "reference/cluster",
    "reference/manifests",
    "reference/parsing/yaml_text.py",
    "reference/schedulers/kubernetes",
    "reference/schedulers/kueue",
    "reference/schedulers/volcano",
    "reference/schedulers/yunikorn",
)
"""The code that reads objects, and the schedulers that look up plugins and actions by name."""
_TOKEN = re.compile(r"[A-Za-z][\w./-]*")


def _texts(tree: ast.AST) -> Iterator[str]:
    """Yield each literal that is one word, the words of each table, and the names in CamelCase in other literals."""
    nodes = list(ast.walk(tree))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    tables = {node.value for node in nodes if isinstance(node, ast.Attribute) and node.attr == "split"}
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
            for token in _TOKEN.findall(node.value):
                if node in tables or token == node.value or re.search("[a-zA-Z][A-Z]", token):
                    yield token


def public_texts() -> str:
    """Return the content of public_texts.json."""
    paths = [ROOT / reader for reader in READERS]
    files = (file for path in paths for file in (path.rglob("*.py") if path.is_dir() else [path]))
    texts = {text for file in files for text in _texts(ast.parse(file.read_text(encoding="utf-8")))}
    return json.dumps(sorted(texts), indent=0) + "\n"
