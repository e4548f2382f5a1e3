"""Checks the filters of recalls, edits and marks. Ignoring a part of one would select more."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ._discard import OMITTED
from ._error import HeraldError
from ._json import is_text


def check_fields(given: Mapping[str, Any], known: Sequence[str]) -> None:
    """Rejects a dictionary with a field that is not known."""
    for field in given:
        if field not in known:
            detail = f"the filter has no field {field}, so nothing was changed; it takes "
            raise HeraldError("bad_request", detail + ", ".join(known))


def with_kind(kinds: Any, kind: Any) -> Any:
    """Returns `kinds` together with `kind`, which is OMITTED or must not be empty."""
    if kind is OMITTED:
        return kinds
    if not kind:
        detail = "kind must not be empty; to select all kinds, leave it out"
        raise HeraldError("bad_request", detail)

    return _as_list(kinds or []) + _as_list(kind)


def _as_list(value: Any) -> list[Any]:
    return list(value) if isinstance(value, Iterable) and not is_text(value) else [value]
