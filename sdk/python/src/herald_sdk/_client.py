from __future__ import annotations

import math
import ssl
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, cast
from urllib.parse import quote, urlencode

from . import schema
from ._attachments import check_files
from ._chunks import MAX_MEMBERS, MAX_RECIPIENTS, chunks, distinct, pack, split
from ._data_urls import without_data
from ._discard import OMITTED, Time, discard_body
from ._error import HeraldError
from ._filters import check_fields, with_kind
from ._ids import id_text
from ._json import encode, is_text
from ._live import append, change_access, required_name, resource_query
from ._live_writer import LiveWriter
from ._publish import join, join_batch, publish
from ._transport import Call, Transport
from .schema import Notification, Receipt, UserId

# Seconds added to the timeout of a change for all users, whose duration grows with their number.
_ALL_USERS_WAIT = 60
# The default of `ref`. It is not None, because a variable that is None must not widen a recall.
_ALL_EVENTS: Any = object()


class Herald:
    """A client for one Herald gateway.

    Create it once, and use it for all of your calls. Threads and forked processes can share it.
    It reuses a connection that has been idle for less than 30 seconds, and closes its connections
    when it is garbage-collected. A forked process opens its own.

    A failed call raises a `HeraldError`. The client first retries network errors, timeouts,
    incomplete responses, the statuses 408, 429, 502, 503 and 504, and the code
    `idempotency_in_progress`. If a reused connection ends without a response, the client repeats
    the request on a new connection, even if `retry_for` is 0.

    A few calls would take effect twice if they were repeated: `create_session`,
    `resend_notification`, `resend_and_lift_suppression`, `discard_messages` without `before`, and
    `update_live` without a `version`. The client retries them only after a 429, or if it couldn't
    connect. They reuse a connection only within a second of its last response.

    Long lists of users are split into several requests. The client sends them in order, and stops
    at the first one that fails.

    Requests and results are dictionaries with the field names of the HTTP API, such as `userId`.
    Their types are in `herald_sdk.schema`. The client converts these values for you:

    - A `timedelta` becomes a duration, and a `datetime` with a time zone becomes a time for
      `deliverAt`.
    - An `Enum` becomes its value, and a `set` becomes an array.
    - A lazy translation, `Decimal`, `UUID`, `date` or `time` becomes a string.

    Pass `user.pk` as an ID, not `user`. An object with a `pk` or `id` attribute causes a warning.

    The client doesn't follow redirects. It uses `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, except
    for a loopback address.
    """

    def __init__(
        self,
        url: str,
        api_key: str,
        *,
        retry_for: float | None = None,
        timeout: float = 10,
        chunk_size: int = MAX_RECIPIENTS,
        cancel: threading.Event | None = None,
        ssl_context: ssl.SSLContext | None = None,
        on_warning: Callable[[str], object] | None = None,
    ) -> None:
        """Creates a client. It makes no request until you call a method.

        Args:
            url: The gateway's address, such as `http://127.0.0.1:3000`. It can have a path.
            api_key: The secret of an API key, or a JWT with scopes.
            retry_for: How long after a request's first attempt a retry may still start, in seconds.
                The default is 30 seconds, or 3 minutes once the request has been rate-limited. Set
                it to 0 to turn off retries.
            timeout: How long to wait for a connection, and for each read or write, in seconds. The
                default is 10 seconds.
            chunk_size: The most recipients in one request. The default and the maximum is 1,000. If
                `HERALD_PUBLISH_LIMIT` is lower, set it to that limit.
            cancel: While this event is set, calls fail with the code `cancelled` before their next
                attempt.
            ssl_context: The TLS settings for a private certificate authority or a client
                certificate.
            on_warning: A function that receives each warning, for example about an option that was
                ignored. By default, each distinct warning is logged once, to the logger
                `herald_sdk`.

        Example:
            herald = Herald(os.environ["GATEWAY_URL"], os.environ["GATEWAY_KEY"])

            presence = herald.get_presence("ana")
            print(presence["online"])
        """
        self._transport = Transport(
            url, api_key, retry_for, timeout, cancel, ssl_context, on_warning
        )
        if not 1 <= chunk_size <= MAX_RECIPIENTS:
            raise ValueError("chunk_size must be 1 to 1000")
        self._chunk_size = chunk_size

    def notify(
        self,
        notification: Notification,
        *,
        idempotency_key: str | None = None,
        wait_for_ack: float = 0,
        traceparent: str | None = None,
    ) -> Receipt:
        """Sends a notification to users, to topics or to everyone.

        The call succeeds only if Herald accepted the notification for every recipient. Every
        request has an idempotency key, so a retry stores no duplicate. A long list of `userIds`
        is split into several requests.

        The API key needs the scope `publish`, or `broadcast` to send to topics or everyone.

        Args:
            notification: The recipients, the message and how to deliver it.
            idempotency_key: Your own key for this call. It makes it safe to repeat the whole call,
                for example after a crash. The default is a random key.
            wait_for_ack: How long to wait for one of the user's devices to acknowledge the
                notification, in seconds. The maximum is 30 seconds. It requires a single `userId`.
            traceparent: A W3C trace context, which travels with the notification.

        Returns:
            A receipt with the notification's ID. With `userIds`, the receipt's `results` has an
            entry for each user.

        Example:
            herald.notify(
                {
                    "userId": "ana",
                    "kind": "order.shipped",
                    "message": {"title": "Order 17 has shipped", "url": "/orders/17"},
                    "fallback": {"after": "10m", "unless": "read", "via": ["email"]},
                },
                idempotency_key="order-17-shipped",
            )
        """
        check_files(notification)

        path = "/notify"
        if wait_for_ack > 0:
            path += f"?wait=ack&timeout={math.ceil(wait_for_ack * 1000)}ms"
        calls = [
            Call("POST", path, piece.json, cost=piece.recipients, wait=max(0, wait_for_ack))
            for piece in split(notification, 0, self._chunk_size)
        ]
        return publish(self._transport, calls, join, idempotency_key, traceparent)

    def notify_batch(
        self,
        notifications: Iterable[Notification],
        *,
        idempotency_key: str | None = None,
        traceparent: str | None = None,
    ) -> Receipt:
        """Sends many different notifications in one call.

        If a notification is invalid, Herald still sends the others, and then the call fails. The
        error's `partial` tells you which notifications were sent.

        The API key needs the scope `publish`.

        Args:
            notifications: Any number of notifications. Each must be addressed to users, not to
                topics or everyone.
            idempotency_key: Your own key for this call. It makes it safe to repeat the whole call,
                for example after a crash. The default is a random key.
            traceparent: A W3C trace context, which travels with the notification.

        Returns:
            A receipt whose `results` has an entry for each notification, in order.

        Example:
            herald.notify_batch([
                {"userId": "ana", "message": "You were assigned issue 17"},
                {"userId": "bo", "message": "Ana is working on your issue"},
            ])
        """
        items = list(notifications)
        for i, item in enumerate(items):
            check_files(item, i)

        pieces = [p for i, item in enumerate(items) for p in split(item, i, self._chunk_size)]
        calls = []
        for batch in pack(pieces, self._chunk_size):
            body = b'{"notifications":[%s]}' % b",".join(piece.json for piece in batch)
            cost = sum(piece.recipients for piece in batch)
            calls.append(Call("POST", "/notify/batch", body, cost=cost))
        merge = partial(join_batch, len(items), pieces)
        return publish(self._transport, calls, merge, idempotency_key, traceparent)

    def get_notification(self, user_id: UserId, id: int) -> schema.NotificationStatus:
        """Gets a notification and its delivery status: which devices have received or read it, and
        what happened to its fallback.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            id: The notification's ID, from its receipt or from `list_inbox`.

        Returns:
            The notification with its status.
        """
        path = _path("users", user_id, "notifications", id)
        return cast(schema.NotificationStatus, self._send("GET", path))

    def get_timeline(
        self,
        user_id: UserId,
        *,
        notification: str | int | None = None,
        before: int | None = None,
        limit: int | None = None,
    ) -> schema.Timeline:
        """Explains what happened to a user's notifications, and why.

        Use it to find out why a notification or an email didn't arrive. It also covers
        notifications that were muted, recalled or replaced, or that have expired.

        The API key needs the scope `timeline` or `support`.

        Args:
            user_id: The user's ID.
            notification: Selects one notification by its ID, its scheduled ID or its broadcast's
                ID. A time in RFC 3339 format selects the notification nearest to it.
            before: The value of `next` from the previous page.
            limit: The size of the page, from 1 to 100. The default is 20.

        Returns:
            One page of the timeline, newest first.

        Example:
            timeline = herald.get_timeline("bo", limit=1)

            for entry in timeline["notifications"]:
                print(entry["cause"], entry["text"])
        """
        query = _search({"notification": notification, "before": before, "limit": limit})
        return cast(schema.Timeline, self._send("GET", _path("users", user_id, "timeline") + query))

    def get_failures(
        self, *, channel: str | None = None, before: str | None = None, limit: int | None = None
    ) -> schema.FailurePage:
        """Lists the emails, push notifications and webhooks that have failed permanently.

        Herald keeps the last 1,000 failures of each channel. Messages that were skipped or are
        still being retried aren't listed.

        The API key needs the scope `timeline` or `support`.

        Args:
            channel: The name of a built-in or custom channel. The default is all channels.
            before: The value of `next` from the previous page.
            limit: The size of the page, from 1 to 100. The default is 50.

        Returns:
            One page of failures, newest first.
        """
        query = _search({"channel": channel, "before": before, "limit": limit})
        return cast(schema.FailurePage, self._send("GET", _path("failures") + query))

    def search_contacts(self, email: str) -> schema.ContactMatches:
        """Finds the users who have an email address.

        The API key needs the scope `timeline` or `support`.

        Args:
            email: The whole address. Case is ignored.

        Returns:
            The IDs of the matching users.
        """
        found = self._send("POST", _path("contacts", "search"), {"email": email})
        return cast(schema.ContactMatches, found)

    def resubscribe(
        self,
        user_id: UserId,
        *,
        workspace: str | int | None = None,
        kind: str | None = None,
        user_asked: bool = False,
    ) -> list[schema.Unsubscribe]:
        """Turns email back on for a user who has unsubscribed.

        By default, it ends all of the user's unsubscribes. If the user reported an email as spam,
        or Herald doesn't know how they unsubscribed, the call fails with the code `needs_consent`
        unless you set `user_asked`.

        The API key needs the scope `publish` or `support`.

        Args:
            user_id: The user's ID.
            workspace: Ends only the unsubscribes in this workspace.
            kind: Ends only the unsubscribe from this kind: in the workspace if you name one, and
                otherwise in the general preferences.
            user_asked: Confirms that the user has asked to get email again.

        Returns:
            The unsubscribes that have ended. After a retry, these are only the ones that the last
            attempt ended.
        """
        name = None if workspace is None else id_text(workspace)
        body = {"workspace": name, "kind": kind, "userAsked": user_asked}
        response = self._send("POST", _path("users", user_id, "resubscribe"), body)
        return cast(list[schema.Unsubscribe], response["ended"])

    def export_user(self, user_id: UserId) -> dict[str, Any]:
        """Exports everything that Herald stores about a user, for example to answer a data access
        request.

        The API key needs the scope `support`.

        Args:
            user_id: The user's ID.

        Returns:
            The user's data as a JSON object. The object is empty if the user is unknown.
        """
        return cast(dict[str, Any], self._send("GET", _path("users", user_id, "export")))

    def get_kind_stats(
        self, *, days: int | None = None, workspace: str | int | None = None
    ) -> schema.KindStats:
        """Counts, for each kind of notification, how many were read and emailed, and how many users
        have turned the kind off.

        The API key needs the scope `timeline` or `support`.

        Args:
            days: How many days of history to count, from 1 to 365. The default is 30.
            workspace: Counts only this workspace. The default is all workspaces.

        Returns:
            The statistics, which can be up to five minutes old.
        """
        query = _search({"days": days, "workspace": workspace})
        return cast(schema.KindStats, self._send("GET", _path("stats", "kinds") + query))

    def get_sending(self) -> schema.Sending:
        """Shows whether sending is paused, and how many messages are waiting.

        The API key needs the scope `sending`, `timeline` or `support`.

        Returns:
            The queue of each channel, and the sources that send the most.
        """
        return cast(schema.Sending, self._send("GET", "/sending"))

    def pause_sending(self) -> schema.PauseResult:
        """Pauses email, push and webhook fallbacks on all nodes, until you call `resume_sending`.

        The pause takes effect within two seconds, and lasts across restarts. Herald still accepts
        notifications, shows them in the inbox and sends other webhook events.

        The API key needs the scope `sending`.

        Returns:
            The new state.
        """
        return cast(schema.PauseResult, self._send("POST", "/sending/pause"))

    def resume_sending(self) -> schema.PauseResult:
        """Ends the pause that `pause_sending` started.

        A node that runs with `HERALD_SENDING=paused` stays paused, and the result has a warning
        about it.

        The API key needs the scope `sending`.

        Returns:
            The new state.
        """
        return cast(schema.PauseResult, self._send("POST", "/sending/resume"))

    def discard_messages(
        self,
        *,
        workspace: str | int = OMITTED,
        no_workspace: bool = False,
        all_workspaces: bool = False,
        kind: str = OMITTED,
        no_kind: bool = False,
        all_kinds: bool = False,
        since: Time = OMITTED,
        before: Time = OMITTED,
    ) -> schema.DiscardResult:
        """Discards the unsent messages of a workspace and kind, including webhook fallbacks.

        You can't undo this.

        The notifications stay in their inboxes. Pass exactly one
        of `workspace`, `no_workspace` and `all_workspaces`, and exactly one of `kind`, `no_kind`
        and `all_kinds`. `None` and empty strings are rejected, so that a missing value can't select
        something else.

        Set `before` to make the call safe to retry. Without it, the SDK doesn't retry a request
        that may have reached the gateway, because the retry would also discard messages that you
        have sent in the meantime.

        The API key needs the scope `sending`.

        Args:
            workspace: Selects exactly this workspace.
            no_workspace: Selects the notifications that have no workspace.
            all_workspaces: Selects notifications whatever their workspace.
            kind: Selects exactly this kind. It can't be a prefix.
            no_kind: Selects the notifications that have no kind.
            all_kinds: Selects all kinds, except for locked email.
            since: Selects only notifications that were sent at or after this time: Unix
                milliseconds, or a `datetime` with a time zone.
            before: Selects only notifications that were sent before this time, in the same form as
                `since`. The default and the latest value is now.

        Returns:
            The time up to which messages were discarded.
        """
        body = discard_body(
            (workspace, no_workspace, all_workspaces), (kind, no_kind, all_kinds), since, before
        )
        call = Call("POST", "/sending/discard", encode(body), once="before" not in body)
        return cast(schema.DiscardResult, self._transport.send(call))

    def update_notification(
        self, user_id: UserId, id: int, message: Any, *, email: schema.Email | None = None
    ) -> None:
        """Replaces the message of one user's notification.

        Open pages show the change right away.

        The call fails with the code `not_found` if the notification has expired or was deleted.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            id: The notification's ID, from its receipt or from `list_inbox`.
            message: The new message, which replaces the whole old one.
            email: The email's new `html`, `text` and `subject`. An edit replaces all three, so it
                removes any that you leave out.

        Example:
            receipt = herald.notify({"userId": "ana", "message": "Exporting"})

            herald.update_notification("ana", receipt["id"], "Export finished")
        """
        self._send("PATCH", _path("users", user_id, "notifications", id), _edit(message, email))

    def resend_notification(self, user_id: UserId, id: int, via: Sequence[str]) -> None:
        """Sends a notification again by email, push notification or webhook.

        It adds nothing to the inbox.

        The user's preferences and quiet hours still apply, and Herald skips a notification that the
        user has read. The SDK doesn't retry a request that may have reached the gateway.

        Resending an email ends the suppression of an address that has bounced. If the API key lacks
        the scope `publish`, the call fails with the code `needs_consent` instead. Use
        `resend_and_lift_suppression` in that case.

        The API key needs the scope `publish` or `support`.

        Args:
            user_id: The user's ID.
            id: The notification's ID, from its receipt or from `list_inbox`.
            via: The list of built-in or custom channels to use, such as `email` or `webpush`.
        """
        path = _path("users", user_id, "notifications", id, "resend")
        self._transport.send(Call("POST", path, encode({"via": via}), once=True))

    def resend_and_lift_suppression(self, user_id: UserId, id: int, via: Sequence[str]) -> None:
        """Resends a notification like `resend_notification`, and confirms that Herald may send
        email to an address that has bounced.

        The SDK doesn't retry a request that may have reached the gateway.

        The API key needs the scope `publish` or `support`.

        Args:
            user_id: The user's ID.
            id: The notification's ID, from its receipt or from `list_inbox`.
            via: The list of built-in or custom channels to use, such as `email` or `webpush`.
        """
        path = _path("users", user_id, "notifications", id, "resend")
        body = encode({"via": via, "liftSuppression": True})
        self._transport.send(Call("POST", path, body, once=True))

    def recall_notification(self, user_id: UserId, id: int, *, whole_group: bool = False) -> None:
        """Recalls (deletes) one user's notification.

        It disappears from the inbox and from open pages, and its fallback is canceled.

        If it is an event of a group, the group keeps its other events, unless you set
        `whole_group`. The call fails with the code `not_found` if the notification is already gone.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            id: The notification's ID, from its receipt or from `list_inbox`.
            whole_group: Removes the whole inbox item with all of its group's events.

        Example:
            receipt = herald.notify({"userId": "ana", "message": "Bo is calling"})

            herald.recall_notification("ana", receipt["id"])
        """
        self._send("DELETE", _path("users", user_id, "notifications", id) + _only(whole_group))

    def recall_event(self, user_id: UserId, id: int) -> None:
        """Removes one event from a user's grouped notification, and keeps the group's other events.

        It works for a group's first 1,000 events and its last six. For other events, the call can
        fail with the code `not_found`.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            id: The ID that `notify` returned for the event.
        """
        self.recall_notification(user_id, id)

    def recall_workspace(self, user_id: UserId, workspace: str | int) -> int:
        """Recalls (deletes) all of a user's notifications in one workspace, including archived and
        scheduled ones.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: The workspace's ID. Notifications without a workspace are kept.

        Returns:
            The number of notifications that were recalled.
        """
        path = _path("users", user_id, "inbox") + _search({"workspace": workspace})
        return int(self._send("DELETE", path)["recalled"])

    def recall_about(
        self,
        about: str | int,
        *,
        ref: str | int = _ALL_EVENTS,
        workspace: str | int | None = None,
        no_workspace: bool = False,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
    ) -> int:
        """Recalls (deletes) every user's notifications about a resource, including scheduled ones.

        Use it when an issue or a comment is deleted in your app. Because it can affect many users,
        each attempt may take a minute longer than the client's timeout.

        The API key needs both of the scopes `publish` and `broadcast`.

        Args:
            about: Your name for the resource, such as `issue:17`.
            ref: Selects one event, such as `comment:9`. To select all events, leave it out. `None`
                is rejected.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.
            kind: Selects one kind, in addition to those in `kinds`. An empty string or `None` is
                rejected.
            kinds: Selects these kinds. A final `*` matches every kind that starts with the text
                before it. An empty list is rejected.

        Returns:
            The number of notifications that were recalled. A broadcast counts as one. After a
            retry, the number covers only the last attempt.

        Example:
            herald.recall_about("issue:17", ref="comment:9", workspace="acme")
        """
        query = _thing_search(about, ref, workspace, no_workspace, with_kind(kinds, kind))
        call = Call("DELETE", "/notifications" + query, wait=_ALL_USERS_WAIT, always_found=True)
        return int(self._transport.send(call)["recalled"])

    def recall_about_for_user(
        self,
        user_id: UserId,
        about: str | int,
        *,
        ref: str | int = _ALL_EVENTS,
        workspace: str | int | None = None,
        no_workspace: bool = False,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
    ) -> int:
        """Recalls (deletes) one user's notifications about a resource, including archived and
        scheduled ones.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            about: Your name for the resource, such as `issue:17`.
            ref: Selects one event, such as `comment:9`. To select all events, leave it out. `None`
                is rejected.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.
            kind: Selects one kind, in addition to those in `kinds`. An empty string or `None` is
                rejected.
            kinds: Selects these kinds. A final `*` matches every kind that starts with the text
                before it. An empty list is rejected.

        Returns:
            The number of notifications that were recalled.
        """
        query = _thing_search(about, ref, workspace, no_workspace, with_kind(kinds, kind))
        call = Call("DELETE", _path("users", user_id, "notifications") + query, always_found=True)
        return int(self._transport.send(call)["recalled"])

    def update_about(
        self,
        about: str | int,
        ref: str | int,
        message: Any,
        *,
        workspace: str | int | None = None,
        no_workspace: bool = False,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
        email: schema.Email | None = None,
    ) -> int:
        """Replaces the message of an event for every user who was notified of it.

        Use it when a comment is edited in your app. Because it can affect many users, each attempt
        may take a minute longer than the client's timeout.

        The API key needs both of the scopes `publish` and `broadcast`.

        Args:
            about: Your name for the resource, such as `issue:17`.
            ref: Your name for the event, such as `comment:9`.
            message: The new message, which replaces the whole old one.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.
            kind: Selects one kind, in addition to those in `kinds`. An empty string or `None` is
                rejected.
            kinds: Selects these kinds. A final `*` matches every kind that starts with the text
                before it. An empty list is rejected.
            email: The email's new `html`, `text` and `subject`. An edit replaces all three, so it
                removes any that you leave out.

        Returns:
            The number of notifications that were edited. A broadcast counts as one. After a retry,
            the number covers only the last attempt.

        Example:
            message = {"title": "Bo commented", "text": "Shall we ship on Friday?"}

            herald.update_about("issue:17", "comment:9", message, workspace="acme")
        """
        query = _thing_search(about, ref, workspace, no_workspace, with_kind(kinds, kind))
        body = encode(_edit(message, email))
        call = Call("PATCH", "/notifications" + query, body, wait=_ALL_USERS_WAIT)
        return int(self._transport.send(call)["updated"])

    def mute(
        self,
        user_id: UserId,
        about: str | int,
        *,
        workspace: str | int | None = None,
        no_workspace: bool = False,
    ) -> None:
        """Mutes a resource for a user, so that Herald skips their notifications about it.

        Kinds that are locked or have `ignoreMutes` in the kinds file are still delivered. A user
        can mute up to 10,000 resources.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            about: Your name for the resource, such as `issue:17`.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.

        Example:
            herald.mute("ana", "issue:17", workspace="acme")
        """
        self._set_mute("PUT", user_id, about, _where(workspace, no_workspace))

    def unmute(
        self,
        user_id: UserId,
        about: str | int,
        *,
        workspace: str | int | None = None,
        no_workspace: bool = False,
    ) -> None:
        """Unmutes a resource, so that the user gets notifications about it again.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            about: Your name for the resource, such as `issue:17`.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.
        """
        self._set_mute("DELETE", user_id, about, _where(workspace, no_workspace))

    def _set_mute(
        self, method: str, user_id: UserId, about: str | int, where: Mapping[str, object]
    ) -> None:
        """Names the thing in the query, which proxies leave alone."""
        path = _path("users", user_id, "inbox", "mutes")
        query = _search({"about": about, **where})

        self._transport.send(Call(method, path + query, always_found=True))

    def list_mutes(
        self,
        user_id: UserId,
        *,
        workspace: str | int | None = None,
        about: Sequence[str | int] | None = None,
    ) -> Iterator[schema.Mute]:
        """Lists the resources that a user has muted.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: Selects this workspace, and resources that have no workspace. Together with
                `about`, it selects exactly this workspace.
            about: Selects only these resources, up to 100.

        Returns:
            An iterator over the muted resources, newest first.
        """
        path = _path("users", user_id, "inbox", "mutes")
        for page in self._pages(path, workspace=workspace, about=about, limit=100):
            yield from page["mutes"]

    def update_live(self, update: schema.LiveUpdate) -> schema.LiveUpdateResult:
        """Stores a resource's live update, and sends it to the pages that are watching the
        resource. The update replaces the resource's whole list, including any appended messages.

        Set `version` to make the call safe to retry. Without it, the SDK doesn't retry a request
        that may have reached the gateway, because the retry could replace a newer update.

        The API key needs the scope `live`.

        Args:
            update: The resource and its new message.

        Returns:
            The update's `seq`. A retry reports `stale` if an earlier attempt stored the update.

        Example:
            herald.update_live(
                {"about": "ticket:17", "message": {"status": "closed"}, "version": 8}
            )
        """
        call = Call("POST", "/live", encode(update), once=update.get("version") is None)

        return cast(schema.LiveUpdateResult, self._transport.send(call))

    def append_live(self, addition: schema.LiveAppend) -> schema.LiveAppendResult:
        """Adds messages to a resource's list, and sends them to the pages that are watching the
        resource. The list keeps its newest 512 KiB.

        Every request has an `id`, so a retry adds nothing. Concurrent calls are stored in the order
        in which they arrive. To keep a stream in order, use `live_writer`.

        The API key needs the scope `live`.

        Args:
            addition: The resource and the messages to add.

        Returns:
            The resource's `seq`. A retry reports `duplicate` if an earlier attempt was stored.

        Example:
            herald.append_live(
                {
                    "about": "thread:17",
                    "append": [{"text": "Fixed, thanks!"}],
                    "id": "comment:9",
                }
            )
        """
        return cast(schema.LiveAppendResult, append(self._transport, addition))

    def live_writer(
        self,
        about: str | int,
        *,
        workspace: str | int | None = None,
        ttl: schema.Duration | None = None,
    ) -> LiveWriter:
        """Creates a writer for a stream of messages, such as the chunks of an AI answer.

        The writer sends the first message at once. It keeps one request in flight, and starts at
        most ten a second, each with all waiting messages that fit in 64 KiB. It retries as
        `append_live` does. Always close it, to learn whether everything was stored.

        A thread sends the requests, so `write` doesn't block. In async code, end with
        `await asyncio.to_thread(writer.close)`.

        The API key needs the scope `live`.

        Args:
            about: Your name for the resource, such as `answer:42`.
            workspace: The resource's workspace. The same name in another workspace, or in none, is
                another resource.
            ttl: How long Herald keeps the whole list after each request, at most 30 days.

        Returns:
            A writer, which makes no request until you write to it.

        Example:
            with herald.live_writer("answer:42") as writer:
                for chunk in ["It ships ", "on Monday."]:
                    writer.write(chunk)
        """
        resource = resource_query(about, workspace)

        return LiveWriter(self._transport, resource if ttl is None else {**resource, "ttl": ttl})

    def change_live_access(self, access: schema.LiveAccess) -> schema.LiveAccessResult:
        """Allows users to watch a resource, or denies them. A public resource needs no grant, and
        nobody is denied it.

        Allow a user when you serve the page, before you read the page's data. A call with `allow`
        gives up after five seconds, because a late grant could undo a denial. If it also has
        `deny`, the SDK then sends the denial alone, with the usual retries, before the call fails.

        The API key needs the scope `live`.

        Args:
            access: The resource, and up to 1,000 users in all.

        Returns:
            The resource's current `seq`, and the users whose grants were refused.

        Example:
            grant = herald.change_live_access(
                {"about": "ticket:17", "allow": ["ana"], "viewers": True}
            )
            print(grant["refused"])
        """
        return cast(schema.LiveAccessResult, change_access(self._transport, access))

    def get_live(self, about: str | int, *, workspace: str | int | None = None) -> schema.LiveState:
        """Gets a resource's live update or its list of messages, and its viewers.

        The API key needs the scope `live`.

        Args:
            about: Your name for the resource, such as `ticket:17`.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.

        Returns:
            The current state, whose `seq` is 0 if no update is stored.
        """
        path = "/live" + _search(resource_query(about, workspace))

        return cast(schema.LiveState, self._send("GET", path))

    def delete_live(
        self, about: str | int, *, workspace: str | int | None = None, no_workspace: bool = False
    ) -> None:
        """Deletes a resource's messages, and denies all users unless it is public. For ten seconds,
        Herald also refuses new grants for the resource.

        The API key needs the scope `live`.

        Args:
            about: Your name for the resource, such as `ticket:17`.
            workspace: The resource's workspace, which must match exactly. Leave it out only if the
                resource has no workspace.
            no_workspace: Says that the resource has no workspace. Without it, the call fails with
                the code `workspace_required` if the name is in use only in workspaces.
        """
        query = {**resource_query(about, workspace), "noWorkspace": no_workspace or None}
        path = "/live" + _search(query)

        self._transport.send(Call("DELETE", path, always_found=True))

    def revoke_live_access(self, user_id: UserId, *, workspace: str | int = OMITTED) -> None:
        """Denies a user every live resource, or those of one workspace. For ten seconds, Herald
        also refuses new grants for them.

        The API key needs the scope `live`.

        Args:
            user_id: The user's ID.
            workspace: Selects only this workspace's resources. To select all resources, leave it
                out. An empty string or `None` is rejected.
        """
        path = _path("users", user_id, "live")
        if workspace is not OMITTED:
            path += _search({"workspace": required_name("workspace", workspace)})

        self._transport.send(Call("DELETE", path, always_found=True))

    def list_scheduled(self, user_id: UserId) -> Iterator[schema.ScheduledNotification]:
        """Lists a user's scheduled notifications.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.

        Returns:
            An iterator over the notifications, in the order in which they will be delivered.
        """
        for page in self._pages(_path("users", user_id, "scheduled"), limit=100):
            yield from page["scheduled"]

    def cancel_scheduled(self, id: str) -> None:
        """Cancels a scheduled notification.

        The call fails with the code `not_found` if the notification was already delivered or
        canceled. To cancel a scheduled broadcast, use `recall_broadcast`.

        The API key needs the scope `publish`.

        Args:
            id: The value of `scheduled` in the notification's receipt.

        Example:
            receipt = herald.notify({
                "userId": "ana",
                "message": "Your trial ends today",
                "delay": "7d",
            })

            herald.cancel_scheduled(receipt["scheduled"])
        """
        self._send("DELETE", _path("scheduled", id))

    def cancel_scheduled_by_key(
        self,
        user_id: UserId,
        schedule_key: str | int,
        *,
        workspace: str | int | None = None,
        no_workspace: bool = False,
    ) -> bool:
        """Cancels the user's waiting notification that has a `scheduleKey`.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            schedule_key: The notification's `scheduleKey`.
            workspace: The notification's workspace, which must match exactly.
            no_workspace: Says that the notification has no workspace. Without it, the call fails
                with the code `workspace_required` if the name is in use only in workspaces.

        Returns:
            Whether such a notification was waiting. After a retry, that covers only the last
            attempt.

        Example:
            herald.cancel_scheduled_by_key("ana", "reminder:booking-17")
        """
        query = _search({"scheduleKey": schedule_key, **_where(workspace, no_workspace)})
        call = Call("DELETE", _path("users", user_id, "scheduled") + query, always_found=True)

        return bool(self._transport.send(call)["cancelled"])

    def list_inbox(
        self,
        user_id: UserId,
        *,
        workspace: str | int | None = None,
        kind: str | None = None,
        kinds: Sequence[str] | None = None,
        unread: bool | None = None,
        archived: bool | None = None,
        after: int | None = None,
        before: int | None = None,
        q: str | None = None,
        about: str | int | None = None,
        ref: str | int | None = None,
    ) -> Iterator[schema.InboxItem]:
        """Lists or searches the notifications in a user's inbox.

        Every item has `read` and `archived`. Archived notifications are listed only if you ask for
        them.

        The API key needs the scope `publish` or `support`.

        Args:
            user_id: The user's ID.
            workspace: Selects this workspace, and notifications that have no workspace.
            kind: Selects one kind, in addition to those in `kinds`.
            kinds: Selects these kinds. A final `*` matches every kind that starts with the text
                before it.
            unread: Selects unread notifications if `True`, or read ones if `False`.
            archived: Lists the archived notifications instead of the others.
            after: Lists the notifications after this ID, oldest first. Use 0 to start with the
                oldest.
            before: Lists the notifications before this ID, newest first.
            q: Searches for notifications that contain each of these words. It can have up to 256
                bytes.
            about: Selects the notifications about this resource.
            ref: Selects one event of the resource. It requires `about`.

        Returns:
            An iterator over the notifications, newest first. If you set `after`, the oldest comes
            first.

        Example:
            for item in herald.list_inbox("ana", unread=True):
                print(item["id"])
        """
        for page in self._pages(
            _path("users", user_id, "inbox"),
            workspace=workspace,
            kind=with_kind(kinds, kind or OMITTED),
            about=about,
            ref=ref,
            unread=unread,
            archived=archived,
            q=q or None,
            after=after,
            before="" if after is None and before is None else before,
            limit=100,
        ):
            for item in page["items"]:
                item.setdefault("read", item["id"] <= page["read"])
                item.setdefault("archived", False)
                yield item

    def count_inbox(
        self,
        user_id: UserId,
        *,
        workspace: str | int | None = None,
        kind: str | None = None,
        kinds: Sequence[str] | None = None,
        about: Sequence[str | int] | None = None,
    ) -> schema.InboxCounts:
        """Counts a user's unread notifications.

        The API key needs the scope `publish` or `support`.

        Args:
            user_id: The user's ID.
            workspace: Selects this workspace, and notifications that have no workspace.
            kind: Selects one kind, in addition to those in `kinds`.
            kinds: Selects these kinds. A final `*` matches every kind that starts with the text
                before it.
            about: Up to 100 resources to count separately. It doesn't affect the other counts.

        Returns:
            The total, and the counts for each kind and workspace.

        Example:
            counts = herald.count_inbox("ana")
            print(counts["unread"])
        """
        kinds = with_kind(kinds, kind or OMITTED)
        query = _search({"workspace": workspace, "kind": kinds, "about": about})
        path = _path("users", user_id, "inbox", "counts") + query
        return cast(schema.InboxCounts, self._send("GET", path))

    def mark_read(self, user_id: UserId, selection: schema.ReadSelection) -> schema.Counts:
        """Marks all of a user's notifications that match a selection as read.

        For example, mark everything about an issue as read when the user opens that issue. To mark
        notifications by their IDs, use `mark_notifications`.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            selection: The notifications to mark. An unknown field is an error.

        Returns:
            The inbox's counts after the change.

        Example:
            herald.mark_read("ana", {"about": "issue:17"})
        """
        check_fields(selection, list(schema.ReadSelection.__annotations__))

        body: dict[str, Any] = dict(selection)
        if "kind" in body:
            body["kinds"] = with_kind(body.get("kinds"), body.pop("kind"))

        path = _path("users", user_id, "inbox", "read")
        return cast(schema.Counts, self._send("POST", path, body))

    def mark_notifications(self, user_id: UserId, marks: schema.Marks) -> schema.Counts:
        """Marks specific notifications as read or unread, or moves them into or out of the archive.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            marks: The notifications' IDs and their new state. An unknown field is an error.

        Returns:
            The inbox's counts after the change.
        """
        check_fields(marks, list(schema.Marks.__annotations__))

        path = _path("users", user_id, "inbox", "state")
        for ids in chunks(list(marks["ids"]), 100) or [[]]:
            counts: schema.Counts = self._send("POST", path, dict(marks, ids=ids))
        return counts

    def get_preferences(self, user_id: UserId) -> schema.Preferences:
        """Gets a user's general preferences, which apply in every workspace.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.

        Returns:
            The stored preferences, together with the kinds from the kinds file.
        """
        return cast(schema.Preferences, self._send("GET", _path("users", user_id, "preferences")))

    def set_preferences(
        self, user_id: UserId, preferences: schema.Preferences
    ) -> schema.Preferences:
        """Replaces a user's general preferences.

        The user's unsubscribes stay in force. The switches, muted kinds and quiet hours that the
        user has set stay if you leave them out. So do `emailSchedule`, `digestAt`, `timezone`,
        `pausedUntil`, `pausedDays` and `linked`. To change only some preferences, use
        `update_preferences`.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            preferences: The new preferences.

        Returns:
            The preferences as they are now stored.
        """
        path = _path("users", user_id, "preferences")
        return cast(schema.Preferences, self._send("PUT", path, preferences))

    def update_preferences(
        self, user_id: UserId, patch: schema.PreferencesPatch
    ) -> schema.Preferences:
        """Changes some of a user's general preferences, and keeps the rest.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            patch: A JSON merge patch with the preferences to change. A value of `None` removes a
                field, and `muted` is replaced as a whole.

        Returns:
            The preferences as they are now stored.

        Example:
            herald.update_preferences("ana", {
                "emailSchedule": {"comment.*": "daily"},
                "digestAt": "17:00",
            })
        """
        path = _path("users", user_id, "preferences")
        return cast(schema.Preferences, self._send("PATCH", path, patch))

    def get_workspace_preferences(
        self, user_id: UserId, workspace: str | int
    ) -> schema.Preferences:
        """Gets the preferences that a user has chosen for one workspace.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: The workspace's ID.

        Returns:
            The workspace's own preferences, without those that it inherits from the general ones.
        """
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("GET", path))

    def set_workspace_preferences(
        self, user_id: UserId, workspace: str | int, preferences: schema.Preferences
    ) -> schema.Preferences:
        """Replaces a user's preferences for one workspace.

        It works like `set_preferences`, but rejects the fields that exist only in the general
        preferences, such as `quietHours` and `pausedUntil`.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: The workspace's ID.
            preferences: The new preferences.

        Returns:
            The workspace's preferences as they are now stored.
        """
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("PUT", path, preferences))

    def update_workspace_preferences(
        self, user_id: UserId, workspace: str | int, patch: schema.PreferencesPatch
    ) -> schema.Preferences:
        """Changes some of a user's preferences for one workspace, and keeps the rest.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: The workspace's ID.
            patch: A JSON merge patch with the preferences to change. A value of `None` removes a
                field, and `muted` is replaced as a whole.

        Returns:
            The workspace's preferences as they are now stored.
        """
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("PATCH", path, patch))

    def get_preference_options(
        self, user_id: UserId, *, workspace: str | int | None = None
    ) -> schema.PreferenceOptions:
        """Gets what you need to build your own preferences page for a user, such as the available
        channels and email schedules.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: Gets the choices for this workspace's preferences. The default is the general
                preferences.

        Returns:
            The choices that the page can offer.
        """
        path = _path("users", user_id, "preferences")
        if workspace is not None:
            path += _path("workspaces", workspace)

        response = self._send("GET", path + "?include=options")
        return cast(schema.PreferenceOptions, response["options"])

    def set_workspace(self, id: str | int, workspace: schema.Workspace) -> schema.Workspace:
        """Registers a workspace, or replaces its name and branding.

        A registered workspace gets its own emails and digests, under its own name.

        The API key needs the scope `publish`.

        Args:
            id: The workspace's ID, which you also use as `workspace` in notifications.
            workspace: The name and branding.

        Returns:
            The workspace as it is now stored.

        Example:
            herald.set_workspace("acme", {"name": "Acme", "accent": "#2b5fde"})
        """
        return cast(schema.Workspace, self._send("PUT", _path("workspaces", id), workspace))

    def get_workspace(self, id: str | int) -> schema.Workspace:
        """Gets a registered workspace.

        The call fails with the code `not_found` if the workspace isn't registered.

        The API key needs the scope `publish`.

        Args:
            id: The workspace's ID.

        Returns:
            The workspace's name and branding.
        """
        return cast(schema.Workspace, self._send("GET", _path("workspaces", id)))

    def delete_workspace(self, id: str | int) -> None:
        """Removes a workspace's name and branding.

        The workspace's notifications, pending emails and preferences are kept. To close a workspace
        completely, first recall its unfinished broadcasts, and call `leave_workspace` for each of
        its users.

        The API key needs the scope `publish`.

        Args:
            id: The workspace's ID.
        """
        self._transport.send(Call("DELETE", _path("workspaces", id), always_found=True))

    def leave_workspace(
        self, user_id: UserId, workspace: str | int, *, topics: Sequence[str] | None = None
    ) -> schema.LeaveResult:
        """Removes a user from a workspace.

        Herald deletes the user's notifications, scheduled notifications, mutes and preferences in
        that workspace, and sends nothing that was pending. The user's unsubscribes stay in force.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            workspace: The workspace's ID.
            topics: Topics that the user also leaves. A final `*` matches a prefix, as in `acme:*`.
                The API key then also needs the scope `broadcast`.

        Returns:
            The numbers of notifications and topic memberships that were removed.
        """
        path = _path("users", user_id, "workspaces", workspace) + _search({"topics": topics})
        call = Call("DELETE", path, always_found=True)
        return cast(schema.LeaveResult, self._transport.send(call))

    def invalidate_preferences(self, user_id: UserId) -> None:
        """Clears the preferences that Herald has cached for a user from `HERALD_RECIPIENTS_URL`.

        If your app stores preferences itself, call this whenever they change.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
        """
        self._send("DELETE", _path("users", user_id, "preferences", "cache"))

    def get_contact(self, user_id: UserId) -> schema.Contact:
        """Gets a user's contact: their email address, language and time zone.

        The call fails with the code `not_found` if the user has no contact.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.

        Returns:
            The stored contact.
        """
        return cast(schema.Contact, self._send("GET", _path("users", user_id, "contact")))

    def set_contact(self, user_id: UserId, contact: schema.Contact) -> schema.Contact:
        """Saves a user's contact: their email address, language and time zone.

        It replaces any earlier contact.

        Herald doesn't verify the address. If the previous address had bounced, saving a different
        one ends the suppression.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
            contact: The address, and optionally a language and a time zone.

        Returns:
            The stored contact.

        Example:
            herald.set_contact("ana", {
                "email": "ana@example.com",
                "locale": "de",
                "timezone": "Europe/Berlin",
            })
        """
        return cast(schema.Contact, self._send("PUT", _path("users", user_id, "contact"), contact))

    def delete_contact(self, user_id: UserId) -> None:
        """Deletes a user's contact, so that Herald no longer has an email address for them.

        The API key needs the scope `publish`.

        Args:
            user_id: The user's ID.
        """
        self._send("DELETE", _path("users", user_id, "contact"))

    def report_email_event(self, event: schema.EmailEvent) -> None:
        """Reports a permanent bounce or a spam complaint.

        Use it if Herald can't read your email provider's webhooks. Herald ignores the event if it
        has sent no email to the address in the last seven days, or 90 days for a complaint.

        The API key needs the scope `publish`.

        Args:
            event: The address and what happened.
        """
        self._send("POST", _path("email", "events"), event)

    def change_members(self, topic: str, change: schema.MemberChange) -> schema.MemberCount:
        """Adds users to a topic, and then removes other users from it.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.
            change: The users to add and to remove. A user can be in only one of the two lists.

        Returns:
            The number of members after the change, with any warnings.
        """
        for field in sorted(change.keys() - {"add", "remove", "recall"}):
            self._transport.warn(f"the field {field} is ignored: a change has add, remove, recall")

        path = _path("topics", topic, "members")
        add, remove = distinct(change.get("add", ())), distinct(change.get("remove", ()))
        # The gateway gets them in separate requests.
        if add and remove and len(distinct(add + remove)) < len(add) + len(remove):
            raise HeraldError("bad_request", "name a user in only one of add and remove")
        recall = {"recall": True} if change.get("recall") else {}
        bodies: list[object] = [{"add": ids} for ids in chunks(add, MAX_MEMBERS)]
        bodies += [{"remove": ids, **recall} for ids in chunks(remove, MAX_MEMBERS)]
        counts = [self._send("POST", path, body) for body in bodies or [{"add": []}]]
        total: schema.MemberCount = {"members": counts[-1]["members"]}
        if warnings := [w for count in counts for w in count.get("warnings", [])]:
            total["warnings"] = warnings
        return total

    def add_members(self, topic: str, user_ids: Iterable[UserId]) -> int:
        """Adds users to a topic. You don't have to create the topic first.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.
            user_ids: A list of user IDs, of any length.

        Returns:
            The number of members after the change.

        Example:
            herald.add_members("issue:17", ["ana", "bo"])

            herald.notify({
                "topics": ["issue:17"],
                "except": ["bo"],
                "message": "Bo commented on issue 17",
            })
        """
        return self.change_members(topic, {"add": user_ids})["members"]

    def remove_members(self, topic: str, user_ids: Iterable[UserId]) -> int:
        """Removes users from a topic.

        Their waiting emails and push notifications about the topic's broadcasts are not sent.
        They keep the notifications that they already have. To recall those too, use
        `change_members`.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.
            user_ids: A list of user IDs, of any length.

        Returns:
            The number of members after the change.
        """
        return self.change_members(topic, {"remove": user_ids})["members"]

    def list_members(self, topic: str) -> Iterator[str]:
        """Lists the members of a topic.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.

        Returns:
            An iterator over the members' user IDs.
        """
        for page in self._pages(_path("topics", topic, "members"), limit=1000):
            yield from page["userIds"]

    def list_topics(self, user_id: UserId) -> Iterator[str]:
        """Lists the topics that a user is a member of.

        The API key needs the scope `broadcast`.

        Args:
            user_id: The user's ID.

        Returns:
            An iterator over the topics' names.
        """
        for page in self._pages(_path("users", user_id, "topics"), limit=1000):
            yield from page["topics"]

    def delete_topic(self, topic: str) -> None:
        """Deletes a topic by removing all of its members.

        Broadcasts that you have already sent still reach the members' inboxes, but their fallbacks
        stop. To let those go out, use `delete_topic_and_send_pending`.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.
        """
        self._send("DELETE", _path("topics", topic))

    def delete_topic_and_send_pending(self, topic: str) -> None:
        """Deletes a topic like `delete_topic`, but still sends the fallbacks of earlier broadcasts.

        The API key needs the scope `broadcast`.

        Args:
            topic: The topic's name.
        """
        self._send("DELETE", _path("topics", topic) + "?pending=send")

    def list_broadcasts(self) -> schema.BroadcastList:
        """Lists the broadcasts that haven't finished.

        A broadcast is a notification to topics or to everyone.

        The API key needs the scope `broadcast`.

        Returns:
            Up to 100 unfinished broadcasts, and their total number.
        """
        return cast(schema.BroadcastList, self._send("GET", "/broadcasts"))

    def list_all_broadcasts(self) -> Iterator[schema.Broadcast]:
        """Lists unfinished broadcasts, finished broadcasts and current announcements.

        Herald keeps the last 10,000 finished broadcasts that are within the retention period.

        The API key needs the scope `broadcast`.

        Returns:
            An iterator over the broadcasts, newest first.
        """
        for page in self._pages("/broadcasts", state="all", before="", limit=100):
            yield from page["broadcasts"]

    def get_broadcast(self, id: str) -> schema.Broadcast:
        """Gets the status of a broadcast.

        The API key needs the scope `broadcast`.

        Args:
            id: The value of `broadcast` in the notification's receipt.

        Returns:
            The broadcast's state, and how many copies it has delivered.
        """
        return cast(schema.Broadcast, self._send("GET", _path("broadcasts", id)))

    def update_broadcast(self, id: str, message: Any, *, email: schema.Email | None = None) -> None:
        """Replaces the message in every recipient's copy of a broadcast.

        The call waits up to three seconds for the copies to change, and the rest follow in the
        background. You can't edit a broadcast that you have recalled.

        The API key needs the scope `broadcast`.

        Args:
            id: The value of `broadcast` in the notification's receipt.
            message: The new message, which replaces the whole old one.
            email: The email's new `html`, `text` and `subject`. An edit replaces all three, so it
                removes any that you leave out.
        """
        self._send("PATCH", _path("broadcasts", id), _edit(message, email))

    def recall_broadcast(self, id: str, *, whole_group: bool = False) -> None:
        """Stops a broadcast, and recalls (deletes) every recipient's copy.

        If a copy is an event of a group, the group keeps its other events, unless you set
        `whole_group`.

        The API key needs the scope `broadcast`.

        Args:
            id: The value of `broadcast` in the notification's receipt.
            whole_group: Removes each recipient's whole inbox item with all of its group's events.
        """
        self._send("DELETE", _path("broadcasts", id) + _only(whole_group))

    def recall_broadcast_event(self, id: str) -> None:
        """Does the same as `recall_broadcast` without options. It keeps the other events in the
        recipients' groups.

        The API key needs the scope `broadcast`.

        Args:
            id: The value of `broadcast` in the notification's receipt.
        """
        self.recall_broadcast(id)

    def create_session(
        self, user_id: UserId, data: Mapping[str, Any] | None = None
    ) -> schema.Session:
        """Creates a gateway session, which logs a user in to Herald.

        Set the result's `sessionId` as the browser's cookie `sid`. The SDK doesn't retry a request
        that may have reached the gateway.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
            data: An optional set of your own fields to store with the session: at most 128 fields
                and 64 KiB.

        Returns:
            The new session. No other call returns its `sessionId`.
        """
        call = Call("POST", "/sessions", encode({"userId": user_id, "data": data}), once=True)
        return cast(schema.Session, self._transport.send(call))

    def update_session(self, handle: str, data: Mapping[str, Any]) -> schema.Session:
        """Changes the data that is stored with a session.

        The API key needs the scope `sessions`.

        Args:
            handle: The session's handle, from `create_session` or `list_sessions`.
            data: The set of fields to replace. A value of `None` removes a field.

        Returns:
            The session after the change.
        """
        return cast(schema.Session, self._send("PATCH", _path("sessions", handle), {"data": data}))

    def list_sessions(self, user_id: UserId) -> list[schema.Session]:
        """Lists a user's gateway sessions.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.

        Returns:
            The sessions, newest first and without their secrets.
        """
        return list(self._send("GET", _path("users", user_id, "sessions"))["sessions"])

    def revoke_session(self, handle: str) -> None:
        """Ends one session.

        Herald closes the session's connections, and removes its push subscriptions.

        The API key needs the scope `sessions`.

        Args:
            handle: The session's handle, from `create_session` or `list_sessions`. You can also
                pass the value of the session's cookie.
        """
        self._send("DELETE", _path("sessions", handle))

    def revoke_sessions(self, user_id: UserId) -> None:
        """Ends all of a user's gateway sessions.

        Herald closes the sessions' connections, and removes the push subscriptions that weren't
        made with a JWT. With `HERALD_AUTH_URL`, it also forgets the user's cached logins.

        The user's tokens keep working. To end those too, use `logout_user`.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
        """
        self._send("DELETE", _path("users", user_id, "sessions"))

    def logout_user(self, user_id: UserId) -> schema.LogoutResult:
        """Logs a user out everywhere, for example after a password change.

        Herald ends the user's gateway sessions, forgets their cached logins, closes all of their
        connections, and removes their push subscriptions and devices. It rejects the user's earlier
        tokens for good, and those without an `iat` claim for 30 days. It never ends your app's own
        sessions.

        The call waits for up to a second, so that a token that you issue afterwards works. It is
        safe to retry.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.

        Returns:
            The number of sessions that were ended, and whether your app's cookies still work.
        """
        # The gateway responds at the next whole second.
        call = Call("POST", _path("users", user_id, "logout"), wait=1)
        return cast(schema.LogoutResult, self._transport.send(call))

    def list_push_subscriptions(self, user_id: UserId) -> list[schema.PushSubscription]:
        """Lists the browsers in which a user has subscribed to Web Push.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.

        Returns:
            The subscriptions, newest first and without their endpoints and keys.
        """
        path = _path("users", user_id, "push", "subscriptions")
        return list(self._send("GET", path)["subscriptions"])

    def remove_push_subscription(self, user_id: UserId, id: str) -> None:
        """Removes one Web Push subscription, so that its browser gets no more push notifications.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
            id: The subscription's ID, from `list_push_subscriptions`.
        """
        self._send("DELETE", _path("users", user_id, "push", "subscriptions", id))

    def remove_push_subscriptions(self, user_id: UserId) -> None:
        """Removes all of a user's Web Push subscriptions.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
        """
        self._send("DELETE", _path("users", user_id, "push", "subscriptions"))

    def register_device(self, user_id: UserId, device: schema.DeviceRegistration) -> str:
        """Registers a user's device for mobile push, or renews its registration.

        A token belongs to one user, so anyone else who had registered it loses it. A user can have
        ten devices, and another one replaces the oldest.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
            device: The app and the device's push token.

        Returns:
            The device's ID.
        """
        return str(self._send("POST", _path("users", user_id, "devices"), device)["id"])

    def list_devices(self, user_id: UserId) -> list[schema.Device]:
        """Lists the devices that a user has registered for mobile push.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.

        Returns:
            The devices without their tokens, the most recently renewed first.
        """
        return list(self._send("GET", _path("users", user_id, "devices"))["devices"])

    def remove_device(self, user_id: UserId, id: str) -> None:
        """Removes one device, so that it gets no more push notifications.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
            id: The device's ID, from `register_device` or `list_devices`.
        """
        self._send("DELETE", _path("users", user_id, "devices", id))

    def remove_devices(self, user_id: UserId) -> int:
        """Removes all the devices that a user has registered for mobile push.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.

        Returns:
            The number of devices that were removed.
        """
        return int(self._send("DELETE", _path("users", user_id, "devices"))["removed"])

    def get_presence(self, user_id: UserId) -> schema.Presence:
        """Checks whether a user is online, which means that they have an open connection to any
        node.

        The API key needs the scope `online` or `presence`.

        Args:
            user_id: The user's ID.

        Returns:
            The user's presence.
        """
        return cast(schema.Presence, self._send("GET", _path("users", user_id, "presence")))

    def query_presence(self, user_ids: Iterable[UserId]) -> list[schema.Presence]:
        """Checks which of several users are online.

        The API key needs the scope `online` or `presence`.

        Args:
            user_ids: A list of user IDs, of any length.

        Returns:
            The presence of each user, in the order of the list and without duplicates.
        """
        return [
            presence
            for ids in chunks(distinct(user_ids), MAX_RECIPIENTS)
            for presence in self._send("POST", "/presence", {"userIds": ids})["results"]
        ]

    def erase_user(self, user_id: UserId) -> None:
        """Deletes everything that Herald stores for a user, and closes their connections.

        The user's ID, name and avatar remain in other users' grouped notifications in which they
        are an actor. Their earlier JWTs are rejected. JWTs without `iat` and your app's own logins
        stay valid.

        The API key needs the scope `sessions`.

        Args:
            user_id: The user's ID.
        """
        self._send("DELETE", _path("users", user_id))

    def _send(self, method: str, path: str, body: object = None) -> Any:
        return self._transport.send(Call(method, path, None if body is None else encode(body)))

    def _pages(self, path: str, **query: object) -> Iterator[Any]:
        cursor = "after" if query.get("before") is None else "before"
        while True:
            page = self._send("GET", path + _search(query))
            yield page
            if page.get("next") is None:
                return
            query[cursor] = page["next"]


def _only(whole_group: bool) -> str:
    return "?only=group" if whole_group else ""


def _where(workspace: object, no_workspace: bool) -> dict[str, object]:
    return {"workspace": workspace, "noWorkspace": no_workspace or None}


def _edit(message: Any, email: schema.Email | None) -> dict[str, Any]:
    if email is None:
        return {"message": message}

    return {"message": message, "email": without_data(email)}


def _path(*segments: UserId) -> str:
    path = ""
    for segment in segments:
        if segment is None or segment == "":  # it would name another route, or the user "None"
            raise HeraldError("bad_request", "an id or topic is empty")
        text = quote(id_text(segment), safe="")
        path += "/" + (text.replace(".", "%2E") if text in (".", "..") else text)
    return path


def _search(query: Mapping[str, object]) -> str:
    given = {name: _parameter(value) for name, value in query.items() if value is not None}
    text = urlencode(given, doseq=True)
    return f"?{text}" if text else ""


def _thing_search(
    about: object, ref: object, workspace: object, no_workspace: bool, kinds: object
) -> str:
    """Returns the query of a recall or an edit. It rejects a filter that a query would drop."""
    query = {"about": about, "ref": ref, "kind": kinds, **_where(workspace, no_workspace)}
    if ref is _ALL_EVENTS:
        del query["ref"]

    given = {name: _parameter(value) for name, value in query.items() if value is not None}
    if about is None or ref is None or [] in given.values():
        raise HeraldError("bad_request", "about and ref must not be None, nor kinds empty")
    return _search(given)


def _parameter(value: object) -> object:
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, Iterable) and not isinstance(value, bytes) and not is_text(value):
        return [id_text(element) for element in value]
    return id_text(value)
