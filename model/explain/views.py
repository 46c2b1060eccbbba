"""Listings and runs as HTML for notebooks. Like `model.results.display`, it has no scripts and shows no times."""

from __future__ import annotations

from model.results.display import environment


def html(subject: object) -> str:
    """Return the fragment of the template that is named after the class of ``subject``."""
    return environment("model.explain").get_template(f"{type(subject).__name__.lower()}.html.j2").render(it=subject)
