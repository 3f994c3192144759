"""Makes text from outside, such as a tool's output, fit for a result or a message."""

from typing import TypeVar, cast

_Value = TypeVar("_Value")


def replace_unstorable(value: _Value) -> _Value:
    """Replaces each NUL and each half of a surrogate pair with U+FFFD, in all strings and keys of a JSON value.

    The engine refuses those characters, because PostgreSQL cannot store them.
    """
    return cast(_Value, _replaced(value))


def _replaced(value: object) -> object:
    if isinstance(value, str):
        return value.encode("utf-16", "surrogatepass").decode("utf-16", "replace").replace("\0", "\ufffd")
    if isinstance(value, dict):
        return {_replaced(key): _replaced(inner) for key, inner in value.items()}
    if isinstance(value, tuple):
        return tuple(map(_replaced, value))
    return list(map(_replaced, value)) if isinstance(value, list) else value
