from __future__ import annotations

import base64
import hmac
import math
import re
import time
from collections.abc import Mapping
from typing import Any

from ._ids import id_text
from ._json import encode
from .schema import UserId

_ENTRY = re.compile(r"([\w.~+/@=-]+)=((?:HS|RS|PS|ES)(?:256|384|512)|EdDSA):(.*)", re.A | re.S)


def user_token(
    keys: str, user_id: UserId, *, ttl: float = 3600, claims: Mapping[str, Any] | None = None
) -> str:
    """Signs a JWT with which a browser connects to Herald as a user.

    It makes no request to the gateway.

    Args:
        keys: The value of `HERALD_JWT_KEYS`, whose first HMAC key is used. You can also pass just
            an HS256 secret. The secret must have at least 32 bytes.
        user_id: The user's ID.
        ttl: How long the token is valid, in seconds. The default is one hour.
        claims: Extra claims, such as `aud`. They can't replace `sub`, `iat` or `exp`.

    Returns:
        The signed token.

    Example:
        token = user_token(os.environ["HERALD_JWT_KEYS"], "ana", ttl=900)
        print(token)
    """
    kid, alg, secret = _signing_key((keys or "").strip())
    if len(secret.encode()) < 32:
        raise ValueError("the HMAC secret must have at least 32 bytes")
    if user_id is None or user_id == "":
        raise ValueError("user_id must not be empty")
    if not ttl > 0:
        raise ValueError("ttl must be positive")
    sub, now = id_text(user_id), int(time.time())
    header = {"alg": alg, "typ": "JWT", **({"kid": kid} if kid else {})}
    payload = {**(claims or {}), "sub": sub, "iat": now, "exp": now + math.ceil(ttl)}
    signed = f"{_base64url(encode(header))}.{_base64url(encode(payload))}"
    signature = hmac.digest(secret.encode(), signed.encode(), f"sha{alg[2:]}")
    return f"{signed}.{_base64url(signature)}"


def _signing_key(keys: str) -> tuple[str, str, str]:
    if not _ENTRY.match(keys):
        return "", "HS256", keys
    for entry in re.split("[,\n]", keys):
        match = _ENTRY.match(entry.strip())
        if match and match[2].startswith("HS"):
            if match[3].startswith("@"):
                raise ValueError("the HMAC key names a file: pass the secret itself")
            return match[1], match[2], match[3]
    raise ValueError("the keys have no HMAC key, such as k1=HS256:secret")


def _base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
