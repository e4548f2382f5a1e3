from __future__ import annotations

import json
import math
from collections.abc import Mapping, Sequence, Set
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

_ID_FIELDS = (
    "userId userIds except topics add remove allow deny workspace about ref collapseKey "
    "scheduleKey group"
).split()
_MAX_INTEGER_ID = 1 << 53


def encode(value: object) -> bytes:
    """Returns compact UTF-8, because escapes and spaces count towards the gateway's limits."""
    if isinstance(value, Mapping):
        value = {k: _exact(v) if k in _ID_FIELDS else v for k, v in value.items()}
    return json.dumps(
        value, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_plain
    ).encode()


def _exact(ids: object) -> object:
    """Turns the integers into strings that the gateway would suspect of having lost digits."""
    if isinstance(ids, Mapping):
        return {name: _exact(value) for name, value in ids.items()}
    if isinstance(ids, (list, tuple)):
        return [_exact(value) for value in ids]
    return str(ids) if isinstance(ids, int) and ids > _MAX_INTEGER_ID else ids


def is_text(value: object) -> bool:
    """Whether it is a string, or a lazy one such as the translations of Django and Babel."""
    names = {base.__name__.lstrip("_") for base in type(value).__mro__}
    return hasattr(value, "casefold") or bool(names & {"Promise", "LazyString"})


def _plain(value: object) -> object:
    if isinstance(value, timedelta):
        return math.ceil(value.total_seconds())
    if isinstance(value, (date, time)):
        return value.isoformat()
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, (UUID, Decimal)) or is_text(value):  # a float would round a Decimal
        return str(value)
    if isinstance(value, Set):  # its order differs between processes
        return sorted(value, key=str)
    if isinstance(value, Sequence) and not isinstance(value, (bytes, bytearray)):
        return list(value)
    raise TypeError(f"{type(value).__name__} cannot be encoded as JSON")


def parse_object(body: bytes) -> dict[str, Any] | None:
    try:
        value = json.loads(body)
    except (ValueError, RecursionError):
        return None
    return value if isinstance(value, dict) else None
