"""Lets a result show itself, although `model.results.display` imports the results and so cannot be imported by them."""

import pkgutil


def displayed(function: str, /, *arguments: object, **options: object) -> str:
    """Call a ``function`` of that package, such as "runs:as_text"."""
    text: str = pkgutil.resolve_name(f"model.results.display.{function}")(*arguments, **options)
    return text
