from __future__ import annotations

import base64
import hmac
import re
import time
from collections.abc import Iterable
from typing import Any, Protocol, cast

from ._error import HeraldError
from ._json import parse_object
from .schema import WebhookEvent


class Headers(Protocol):
    """A dict, or the request headers of a web framework."""

    def items(self) -> Iterable[tuple[str, Any]]: ...


def verify_webhook(
    secrets: str, body: bytes | str, headers: Headers, *, tolerance: float = 300
) -> WebhookEvent:
    """Checks that a webhook request comes from Herald, and parses its event.

    It fails with the code `invalid_webhook` if the signature doesn't match, or if the request's
    timestamp is too far from the current time.

    Args:
        secrets: The value of `HERALD_WEBHOOK_SECRET`, or a custom channel's `secret`: one secret,
            or several separated by commas.
        body: The request's body exactly as it arrived, not parsed JSON.
        headers: The request's headers, as a dictionary or your web framework's header object.
        tolerance: How far the request's timestamp may be from the current time, in seconds. The
            default is five minutes.

    Returns:
        The event.

    Example:
        event = verify_webhook(secret, body, headers)
        print(event["id"], event["type"], event["data"]["userId"])
    """
    texts = re.split(r"[,\s]+", (secrets or "").strip())
    keys = [_from_base64(text.removeprefix("whsec_")) for text in texts]
    if any(len(key) < 24 for key in keys):
        raise ValueError("a webhook secret must be whsec_ and the base64 of at least 24 bytes")
    if not isinstance(body, (str, bytes, bytearray)):
        raise TypeError("body must be the raw string or bytes, not parsed JSON")
    lower = {name.lower(): str(value) for name, value in headers.items()}
    id, sent, signatures = (lower.get(f"webhook-{n}", "") for n in ("id", "timestamp", "signature"))
    if not id or not id.isascii() or not signatures or not re.fullmatch("[0-9]{1,15}", sent):
        raise _invalid("webhook-id, webhook-timestamp or webhook-signature is missing or malformed")
    if not abs(time.time() - int(sent)) <= tolerance:
        raise _invalid("webhook-timestamp is too far from now")

    raw = body.encode(errors="replace") if isinstance(body, str) else body
    expected = [hmac.digest(key, f"{id}.{sent}.".encode() + raw, "sha256") for key in keys]
    given = [_from_base64(text[3:]) for text in signatures.split(" ") if text.startswith("v1,")]
    if not any(hmac.compare_digest(a, b) for a in expected for b in given):
        raise _invalid("no signature matches")
    event = parse_object(raw)
    if event is None:
        raise _invalid("the body is not a JSON object")
    return cast(WebhookEvent, {**event, "id": id})


def _from_base64(text: str) -> bytes:
    try:
        return base64.b64decode(text, validate=True)
    except ValueError:
        return b""


def _invalid(detail: str) -> HeraldError:
    return HeraldError("invalid_webhook", detail)
