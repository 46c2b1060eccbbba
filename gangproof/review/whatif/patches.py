"""Applies a merge patch or a JSON patch to a value, and traces errors in the result back to the patch."""

import copy
from collections.abc import Iterator, Sequence
from typing import Any, Final

import jsonpatch

from reference.errors import InputError
from reference.parsing.document import Field
from reference.parsing.json_text import MAX_DEPTH
from reference.parsing.position import Path

MAX_VALUES: Final = 100_000
"""The size up to which the copies of a JSON patch may grow an object. 64 characters of text count as one value."""
_DIRECTIVES: Final = ("$patch", "$retainKeys", "$setElementOrder/", "$deleteFromPrimitiveList/")


def patched(value: Any, patch: Field) -> Any:
    """Return ``value`` after a JSON patch (RFC 6902) or a merge patch (RFC 7386). Raises InputError."""
    if not isinstance(patch.value, list):
        return _merged(value, patch.mapping("a JSON patch or a mapping"))
    value, size = copy.deepcopy(value), _measure(value)[0]
    for step in patch.elements():
        operation: Any = step.mapping("an operation of a JSON patch")
        try:
            is_reused = operation.get("op") in ("copy", "move")
            new = jsonpatch.JsonPointer(operation.get("from")).resolve(value) if is_reused else operation.get("value")
            count, depth = _measure(new)
            if is_reused and (size := size + count) > MAX_VALUES:
                raise step.invalid(f"the JSON patch copies or moves too much: the limit is {MAX_VALUES:,} values")
            if str(operation.get("path")).count("/") + depth > MAX_DEPTH:
                raise step.invalid(f"the JSON patch nests values more than {MAX_DEPTH} levels deep")
            value = jsonpatch.apply_patch(value, [copy.deepcopy(operation)], in_place=True)
        except (jsonpatch.JsonPatchException, jsonpatch.JsonPointerException, TypeError, AttributeError) as error:
            raise step.invalid(f"the JSON patch does not apply: {str(error)[:120]}") from None
    return value


def refuse_directives(patch: Field) -> None:
    """Raise InputError for a strategic merge patch, whose directives a merge patch would store as data."""
    for field in _fields(patch):
        if field.path and str(key := field.path[-1]).startswith(_DIRECTIVES):
            text = f"{key} of a strategic merge patch is not supported: use null, a whole list, or a JSON patch"
            raise field.invalid(text, of_key=True)


def blamed(error: InputError, applied: Sequence[tuple[Field, Field]]) -> InputError | None:
    """Return the error at its place in the last patch that wrote there. ``applied`` has each object and its patch."""
    for target, patch in reversed(applied):
        if error.file != target.document.file:
            continue
        written = [(Field(target.document, (*target.path, *path), None).where, own) for path, own in _writes(patch)]
        found = [own for where, own in reversed(written) if _is_within(error.where, where)]
        found += [own for where, own in written if _is_within(where, error.where) and error.where != target.where]
        if found:
            return found[0].invalid(error.cause)
    return None


def _is_within(inner: str, outer: str) -> bool:
    return inner.startswith(outer) and inner[len(outer) :][:1] in ("", ".", "[", ":", " ", ",")


def _writes(patch: Field) -> Iterator[tuple[Path, Field]]:
    """Yield the path in the object of each value that the patch sets or removes, and its place in the patch."""
    if not isinstance(patch.value, list):
        leaves = (each for each in _fields(patch) if not (each.value and isinstance(each.value, dict | list)))
        yield from ((each.path[len(patch.path) :], each) for each in leaves)
        return
    for step in patch.elements():
        if step.mapping()["op"] != "test":
            parts = jsonpatch.JsonPointer(str(step.mapping()["path"])).parts
            parts = parts[:-1] if parts[-1:] == ["-"] else parts
            yield tuple(int(each) if each.isdecimal() and len(each) < 10 else each for each in parts), step


def _fields(field: Field) -> Iterator[Field]:
    yield field
    if isinstance(value := field.value, dict | list):
        for step, each in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _fields(field.child(step, each))


def _measure(value: object) -> tuple[int, int]:
    """Return the size and the depth of a value."""
    size, depth, level = 0, 0, [value]
    while level:
        size += sum(1 + (len(each) // 64 if isinstance(each, str) else 0) for each in level)
        inner = [[*each, *each.values()] if isinstance(each, dict) else each for each in level]
        depth, level = depth + 1, [one for each in inner if isinstance(each, list) for one in each]
    return size, depth


def _merged(value: Any, patch: Any) -> Any:
    if not isinstance(patch, dict):
        return patch
    old = value if isinstance(value, dict) else {}
    result = old | {key: _merged(old.get(key), each) for key, each in patch.items()}
    return {key: each for key, each in result.items() if each is not None or key not in patch}
