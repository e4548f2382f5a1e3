from __future__ import annotations

from datetime import datetime, timedelta, timezone
from typing import Any, Union

from ._error import HeraldError
from ._ids import id_text

Time = Union[int, datetime]
# The default of an argument. It is not None, because a variable that is None must not change what
# is discarded.
OMITTED: Any = object()

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def discard_body(
    workspace: tuple[object, bool, bool], kind: tuple[object, bool, bool], since: Time, before: Time
) -> dict[str, object]:
    """Returns the body of a discard. A tuple has a name, and the switches for none and for all."""
    body = _choice("workspace", "allWorkspaces", *workspace)
    body.update(_choice("kind", "allKinds", *kind))

    for field, time in (("since", since), ("before", before)):
        if time is not OMITTED:
            body[field] = _milliseconds(field, time)

    return body


def _choice(
    field: str, all_field: str, name: object, none: object, every: object
) -> dict[str, object]:
    if not isinstance(none, bool) or not isinstance(every, bool):  # "false" would count as true
        raise HeraldError("bad_request", f"no_{field} and all_{field}s must be True or False")
    if [name is not OMITTED, none, every].count(True) != 1:
        detail = f"a discard needs exactly one of {field}, no_{field} and all_{field}s"
        raise HeraldError("bad_request", detail)

    if none:
        return {field: None}
    if every:
        return {all_field: True}

    is_name = name is not None and not isinstance(name, (bool, float, list, tuple, set, dict))
    text = id_text(name) if is_name else ""
    if not text:
        detail = f"{field} must be a name; for notifications without one, use no_{field}"
        raise HeraldError("bad_request", detail)

    return {field: text}


def _milliseconds(field: str, time: object) -> int:
    if isinstance(time, datetime) and time.utcoffset() is not None:
        return (time - _EPOCH) // timedelta(milliseconds=1)
    if isinstance(time, int) and not isinstance(time, bool):
        return time

    detail = f"{field} must be a datetime with a time zone, or Unix milliseconds as an int"
    raise HeraldError("bad_request", detail)
