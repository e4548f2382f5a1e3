"""Sends values that JSON lacks with the Python SDK."""

import contextlib
import sys
import warnings
from collections import UserString
from datetime import date, datetime, time, timezone
from decimal import Decimal
from enum import Enum

from herald_sdk import Herald, HeraldError, user_token


class Promise:
    """Django's lazy translations derive from a class of this name."""

    def __str__(self) -> str:
        return "Hi"


class State(Enum):
    PAID = "paid"


class User:
    pk = 7

    def __str__(self) -> str:
        return "ana"


said: list[str] = []
herald = Herald(sys.argv[-1], "key", retry_for=0, on_warning=said.append)
lazy = UserString("Hi")
message = [Promise(), lazy, Decimal("19.90"), date(2026, 1, 31), time(9, 30), State.PAID, {2, 1}]
with warnings.catch_warnings(record=True) as caught:
    warnings.simplefilter("always")
    herald.notify({"userId": 2**53 + 1, "workspace": 7, "message": message})
    herald.count_inbox(7, workspace=lazy, kinds=[lazy])
    herald.erase_user(User())
    user_token("s" * 32, User())
assert [(w.filename, ".pk" in str(w.message)) for w in caught] == [(__file__, True)] * 2, caught
since = datetime(2026, 1, 31, 9, 30, tzinfo=timezone.utc)
herald.discard_messages(workspace=2**53 + 1, no_kind=True, since=since)
with contextlib.suppress(HeraldError):  # it has no time zone, so nothing is sent
    herald.discard_messages(workspace=7, no_kind=True, since=since.replace(tzinfo=None))
said.clear()
herald.update_broadcast("b", 1)
assert said == ["doubtful"], said
