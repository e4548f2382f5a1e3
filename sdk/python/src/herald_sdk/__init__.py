"""Herald's client for Python backends. The types of requests and results are in `schema`."""

from ._client import Herald
from ._error import HeraldError
from ._token import user_token
from ._webhook import verify_webhook
from .schema import Notification, Receipt, WebhookEvent

__all__ = [
    "Herald",
    "HeraldError",
    "Notification",
    "Receipt",
    "WebhookEvent",
    "user_token",
    "verify_webhook",
]
