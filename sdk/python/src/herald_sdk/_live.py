"""The retry rules of live resources, and the checks that keep a deletion from selecting more."""

from __future__ import annotations

import uuid
from typing import Any

from ._chunks import distinct
from ._error import HeraldError
from ._ids import id_text
from ._json import encode
from ._transport import Call, Transport
from .schema import LiveAccess, LiveAppend

# A denial refuses new grants for ten seconds, so a grant that arrived later could undo it.
_GRANT_SECONDS = 5

_DENIAL_FIELDS = ("about", "workspace", "noWorkspace", "deny")


def append(transport: Transport, addition: LiveAppend) -> Any:
    given = addition.get("id")
    append_id = uuid.uuid4().hex if given is None else required_name("id", given)

    return transport.send(Call("POST", "/live", encode({**addition, "id": append_id})))


def change_access(transport: Transport, access: LiveAccess) -> Any:
    body: dict[str, Any] = dict(access)
    for field in ("allow", "deny"):
        if body.get(field) is not None:
            body[field] = distinct(body[field])

    if not body.get("allow"):
        return transport.send(Call("POST", "/live/access", encode(body)))

    try:
        return transport.send(Call("POST", "/live/access", encode(body), limit=_GRANT_SECONDS))
    except HeraldError as error:
        # The grant's time is up, but the denial still gets all of its retries.
        if error.retryable and body.get("deny"):
            denial = {name: body[name] for name in _DENIAL_FIELDS if name in body}
            transport.send(Call("POST", "/live/access", encode(denial)))
        raise


def required_name(field: str, value: object) -> str:
    """Returns a name for a query. It rejects a value that the query would drop or garble."""
    is_name = value is not None and not isinstance(value, (bool, float, list, tuple, set, dict))
    text = id_text(value) if is_name else ""
    if not text:
        raise HeraldError("bad_request", f"{field} must be a name")

    return text


def resource_query(about: object, workspace: object) -> dict[str, str]:
    query = {"about": required_name("about", about)}
    if workspace is not None:
        query["workspace"] = required_name("workspace", workspace)

    return query
