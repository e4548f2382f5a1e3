from __future__ import annotations

import math
import random
import re
import socket
import ssl
import threading
import time
import weakref
from collections.abc import Mapping
from dataclasses import dataclass, field
from email.utils import mktime_tz, parsedate_tz
from http.client import HTTPException, HTTPResponse
from typing import Any, Callable
from urllib.parse import urlsplit

from ._connections import ConnectionPool, StaleConnectionError
from ._error import HeraldError
from ._json import parse_object
from ._warnings import log_once

_RETRY_SECONDS = 30
_RATE_LIMITED_RETRY_SECONDS = 180
_RETRY_STATUSES = (408, 429, 502, 503, 504)
# Less than the idle timeouts of the gateway and of common load balancers.
_IDLE_SECONDS = 30
# A call that cannot be repeated must not meet a server that is just closing an idle connection.
_ONCE_IDLE_SECONDS = 1
PRINTABLE = re.compile(r"[!-~]+")


@dataclass
class Call:
    method: str
    path: str
    body: bytes | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    once: bool = False
    """A second request would have a second effect."""
    cost: int = 0
    """Of the publish limit."""
    wait: float = 0
    """How long the gateway may hold the response back."""
    check: Callable[[Any], None] | None = None
    """Raises a HeraldError if a 2xx response is no success."""
    always_found: bool = False
    """The route never responds with 404, so that comes from a node that lacks it."""
    limit: float = math.inf
    """How long all attempts and the waits between them may take, in seconds."""


class Transport:
    """Sends requests, and retries them where that is safe."""

    def __init__(
        self,
        url: str,
        api_key: str,
        retry_for: float | None,
        timeout: float,
        cancel: threading.Event | None,
        ssl_context: ssl.SSLContext | None,
        on_warning: Callable[[str], object] | None,
    ) -> None:
        # The messages repeat no value: a URL may have a password, and arguments get swapped.
        self._url = (url or "").strip().rstrip("/")
        self._api_key = (api_key or "").strip()
        if not _is_gateway_url(self._url):
            raise ValueError(
                "url must be an http or https URL without credentials, query or fragment"
            )
        if not self._api_key:
            raise ValueError("api_key is missing")
        if not PRINTABLE.fullmatch(self._api_key):
            raise ValueError("api_key must be printable ASCII without spaces")
        if retry_for is not None and not retry_for >= 0:
            raise ValueError("retry_for must not be negative")
        if not timeout > 0:
            raise ValueError("timeout must be positive")
        self._retry_for = retry_for
        self._timeout = timeout
        self.warn = on_warning or log_once
        self._cancel = cancel or threading.Event()
        self._pool = ConnectionPool(self._url, ssl_context)
        weakref.finalize(self, self._pool.close)

    def send(self, call: Call) -> Any:
        started = time.monotonic()
        budget: float = _RETRY_SECONDS
        backoff = 0.1
        maybe_done = False
        last = ""
        left = call.limit
        max_idle = _ONCE_IDLE_SECONDS if call.once else _IDLE_SECONDS
        while not self._cancel.is_set():
            try:
                return self._attempt(call, min(self._timeout + call.wait, left), max_idle)
            except HeraldError as error:
                max_idle = 0  # a new connection may reach a node that works
                deletes_one = call.method == "DELETE" and not call.always_found
                if maybe_done and deletes_one and error.code == "not_found":
                    return None  # an earlier attempt has deleted it, and its response was lost
                maybe_done = maybe_done or not _had_no_effect(error)
                left = started + call.limit - time.monotonic()
                if isinstance(error.__cause__, StaleConnectionError) and not call.once and left > 0:
                    continue  # also without retries, because reuse must not make a call fail
                if self._retry_for is not None:
                    budget = self._retry_for
                elif error.status == 429:
                    budget = _RATE_LIMITED_RETRY_SECONDS
                wait = (error.retry_after or 0) + random.uniform(backoff / 2, backoff)
                too_late = time.monotonic() - started + wait > min(budget, call.limit)
                if not error.retryable or (call.once and maybe_done) or too_late:
                    raise
                last = f" after {error}"
                self._cancel.wait(wait)
                left = started + call.limit - time.monotonic()
                if left <= 0:  # the wait ended late
                    raise
            backoff = min(2 * backoff, 5)
        raise HeraldError("cancelled", f"the call was cancelled{last}")

    def _attempt(self, call: Call, timeout: float, max_idle: float) -> Any:
        headers = {
            "Authorization": f"Bearer {self._api_key}",
            "User-Agent": "herald-sdk",
            **call.headers,
        }
        if call.body is not None:
            headers["Content-Type"] = "application/json"
        try:
            response, body = self._pool.request(
                call.method, call.path, call.body, headers, timeout, max_idle
            )
        except (OSError, HTTPException) as cause:
            why = cause if isinstance(cause, OSError) else type(cause).__name__
            detail = f"no complete response from {self._url}: {why}"
            raise HeraldError("network", detail, retryable=True) from cause
        json = parse_object(body)
        if response.status // 100 != 2 or json is None:
            raise _failure(response, json or {}, call.cost)
        if call.check:
            call.check(json)
        for text in json.get("warnings") or ():
            self.warn(str(text))
        return json


def _is_gateway_url(url: str) -> bool:
    try:
        parts = urlsplit(url)
        valid = parts.scheme in ("http", "https") and parts.hostname and parts.port != 0
    except ValueError:
        return False
    return bool(valid and "@" not in parts.netloc and re.fullmatch(r"[!$->@-~]+", url))


def _failure(response: HTTPResponse, problem: dict[str, Any], cost: int) -> HeraldError:
    status, code, detail = response.status, problem.get("error"), problem.get("detail")
    if not isinstance(code, str) or not isinstance(detail, str):
        # Another server's body is not repeated, because it may echo the request's headers.
        code = "unexpected_response"
        detail = (
            f"status {status} without the gateway's JSON; "
            "check the URL, as redirects are not followed"
        )
    limit = response.headers.get("X-RateLimit-Limit", "")
    if status == 429 and limit.isdecimal() and cost > int(limit):
        return HeraldError(code, f"{detail}; lower chunk_size", status=status)
    cut = status // 100 == 2 and response.headers.get_content_type() == "application/json"
    retryable = cut or status in _RETRY_STATUSES or code == "idempotency_in_progress"
    retry_after = _seconds_to_wait(response.headers.get("Retry-After", "").strip())
    return HeraldError(code, detail, status=status, retryable=retryable, retry_after=retry_after)


def _seconds_to_wait(header: str) -> float | None:
    if header.isdecimal():
        return float(header)
    date = parsedate_tz(header)
    return max(0, mktime_tz(date) - time.time()) if date and date[0] <= 9999 else None


def _had_no_effect(error: HeraldError) -> bool:
    """Whether the request was rejected, or no connection was made."""
    unconnected = isinstance(error.__cause__, (ConnectionRefusedError, socket.gaierror))
    return error.status == 429 or unconnected
