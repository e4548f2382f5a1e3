from __future__ import annotations

from .schema import Receipt


class HeraldError(Exception):
    """A failed call, or a webhook that is not authentic."""

    def __init__(
        self,
        code: str,
        detail: str,
        *,
        status: int = 0,
        retryable: bool = False,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(code, detail)  # so that task queues can pickle it
        self.status = status
        """The HTTP status, or 0 without a response. 200 if only some recipients or items failed."""
        self.code = code
        """The gateway's `error`, or network, cancelled, unexpected_response or invalid_webhook."""
        self.detail = detail
        """For people."""
        self.retryable = retryable
        """Whether the same call may succeed later."""
        self.retry_after = retry_after
        """The seconds that the gateway asked to wait."""
        self.idempotency_key: str | None = None
        """Of a publish. Repeat the call with this key, and nobody gets the notification twice."""
        self.partial: Receipt | None = None
        """Of a publish: the results so far, in order. Those after them are unknown."""

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}"
