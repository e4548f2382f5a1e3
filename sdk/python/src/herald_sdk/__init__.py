"""Herald's client for Python backends. The types of requests and results are in `schema`."""

from ._client import Herald
from ._error import HeraldError
from ._live_writer import LiveWriter
from ._token import user_token
from ._webhook import verify_webhook
from .schema import Notification, Receipt, WebhookEvent

__all__ = [
    "Herald",
    "HeraldError",
    "LiveWriter",
    "Notification",
    "Receipt",
    "WebhookEvent",
    "user_token",
    "verify_webhook",
]
