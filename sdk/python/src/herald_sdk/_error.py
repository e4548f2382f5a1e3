from __future__ import annotations

from .schema import Receipt


class HeraldError(Exception):
    """The error of a failed call, or of a webhook request that isn't authentic."""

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
        """The HTTP status, or 0 if there was no response. It is 200 if only some recipients or
        items failed.
        """
        self.code = code
        """The gateway's error code, such as `not_found`, or one of the SDK's own: `network`,
        `cancelled`, `unexpected_response` and `invalid_webhook`.
        """
        self.detail = detail
        """An explanation for people to read."""
        self.retryable = retryable
        """Whether the same call may succeed later."""
        self.retry_after = retry_after
        """How long the gateway asked you to wait, in seconds."""
        self.idempotency_key: str | None = None
        """The key that `notify` or `notify_batch` used. Repeat the call with this key, and no inbox
        gets the notification twice.
        """
        self.partial: Receipt | None = None
        """The results that `notify` or `notify_batch` received before it failed, in order. The
        outcome of any later recipients or items is unknown.
        """

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}"
