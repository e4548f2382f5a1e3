from __future__ import annotations

import math
import ssl
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, cast
from urllib.parse import quote, urlencode

from . import schema
from ._chunks import MAX_MEMBERS, MAX_RECIPIENTS, chunks, distinct, pack, split
from ._discard import OMITTED, Time, discard_body
from ._error import HeraldError
from ._filters import check_fields, with_kind
from ._ids import id_text
from ._json import encode, is_text
from ._publish import join, join_batch, publish
from ._transport import Call, Transport
from .schema import Notification, Receipt, UserId

# Seconds added to the timeout of a change for all users, whose duration grows with their number.
_ALL_USERS_WAIT = 60
# The default of `ref`. It is not None, because a variable that is None must not widen a recall.
_ALL_EVENTS: Any = object()


class Herald:
    """A client for a gateway's backend routes. Its calls retry, and fail with a HeraldError.

    It keeps no connections, so threads and forked processes can share it.

    It retries network errors, timeouts, cut responses, 408, 429, 502, 503, 504 and
    `idempotency_in_progress`. create_session, resend_notification and a discard_messages without
    `before` are retried only after a 429 or if no connection was made. Large lists of users are
    sent in chunks, in order, until one fails.

    Requests and results are dictionaries with the JSON's field names, typed in `schema`. A
    timedelta is sent as a duration, a datetime with a time zone as a time for deliverAt, an Enum as
    its value, a set as an array, and a lazy translation, Decimal, UUID, date or time as a string.
    Pass `user.pk`, not `user`: an object with `pk` or `id` in place of an id causes a warning.

    Redirects are not followed. HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply, except to a loopback
    address.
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
        """
        Args:
            url: The gateway, such as http://127.0.0.1:3000. It may have a path.
            api_key: An API key, or a JWT with scopes.
            retry_for: No retry of a request starts later than this many seconds after its first
                attempt; 0 turns retries off. The default is 30, or 180 once the request has been
                rate-limited.
            timeout: The seconds to wait for a connection, and for each read or write.
            chunk_size: The most recipients in one request. Keep it within HERALD_PUBLISH_LIMIT.
            cancel: While it is set, calls end with the code `cancelled` before their next attempt.
            ssl_context: For a private certificate authority, or a client certificate.
            on_warning: Gets each warning about a call, such as a field that was ignored. By
                default, each distinct one is logged once, to the logger herald_sdk.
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
        """Publishes a notification once. It succeeds only if all recipients were served.

        Args:
            idempotency_key: Makes it safe to repeat the whole call, for example after a crash.
                The default is a random key.
            wait_for_ack: Waits up to this many seconds, at most 30, for a device to acknowledge
                it. Needs one userId.
            traceparent: W3C trace context, which travels with the notification.
        """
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
        """Publishes any number of notifications to users, and returns a result for each.

        If one is invalid, it publishes the others and then fails.
        """
        items = list(notifications)
        pieces = [p for i, item in enumerate(items) for p in split(item, i, self._chunk_size)]
        calls = []
        for batch in pack(pieces, self._chunk_size):
            body = b'{"notifications":[%s]}' % b",".join(piece.json for piece in batch)
            cost = sum(piece.recipients for piece in batch)
            calls.append(Call("POST", "/notify/batch", body, cost=cost))
        merge = partial(join_batch, len(items), pieces)
        return publish(self._transport, calls, merge, idempotency_key, traceparent)

    def get_notification(self, user_id: UserId, id: int) -> schema.NotificationStatus:
        """Returns a notification, and who has it."""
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
        """Says what became of a user's notifications, and why. It needs the scope timeline."""
        query = _search({"notification": notification, "before": before, "limit": limit})
        return cast(schema.Timeline, self._send("GET", _path("users", user_id, "timeline") + query))

    def get_failures(
        self, *, channel: str | None = None, before: str | None = None, limit: int | None = None
    ) -> schema.FailurePage:
        """Says which users were missed, and why. It needs the scope timeline."""
        query = _search({"channel": channel, "before": before, "limit": limit})
        return cast(schema.FailurePage, self._send("GET", _path("failures") + query))

    def search_contacts(self, email: str) -> schema.ContactMatches:
        """Finds users by their whole address. It needs the scope timeline or support."""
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
        """Ends all of a user's unsubscribes, or that from a workspace or a kind, and returns them.

        It needs the scope support or publish. After a spam complaint, or if an origin is unknown,
        it fails with `needs_consent` unless `user_asked` is set.
        """
        name = None if workspace is None else id_text(workspace)
        body = {"workspace": name, "kind": kind, "userAsked": user_asked}
        response = self._send("POST", _path("users", user_id, "resubscribe"), body)
        return cast(list[schema.Unsubscribe], response["ended"])

    def export_user(self, user_id: UserId) -> dict[str, Any]:
        """Returns everything that is stored under a user. It needs the scope support."""
        return cast(dict[str, Any], self._send("GET", _path("users", user_id, "export")))

    def get_kind_stats(
        self, *, days: int | None = None, workspace: str | int | None = None
    ) -> schema.KindStats:
        """Says which kinds users read, get by e-mail and turn off, by default over 30 days.

        It needs the scope timeline or support.
        """
        query = _search({"days": days, "workspace": workspace})
        return cast(schema.KindStats, self._send("GET", _path("stats", "kinds") + query))

    def get_sending(self) -> schema.Sending:
        """Returns the pause, the queues and their largest flows.

        It needs the scope sending, timeline or support.
        """
        return cast(schema.Sending, self._send("GET", "/sending"))

    def pause_sending(self) -> schema.PauseResult:
        """Holds e-mail and pushes on all nodes until resume_sending. It needs the scope sending."""
        return cast(schema.PauseResult, self._send("POST", "/sending/pause"))

    def resume_sending(self) -> schema.PauseResult:
        """Ends the pause, and warns of nodes that their own setting keeps paused.

        It needs the scope sending.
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
        """Discards the unsent e-mails and pushes of the selected notifications, for good.

        Inbox items and webhooks stay. It needs the scope sending, exactly one of the three
        arguments for the workspace, and one of the three for the kind. None and "" are rejected,
        so that a missing value cannot select something else.

        Args:
            no_workspace: Selects the notifications without a workspace.
            kind: An exact name, not a prefix.
            no_kind: Selects the notifications without a kind.
            all_kinds: Selects all kinds, except for locked e-mail.
            since: Only what was published at or after this time: Unix milliseconds, or a datetime
                with a time zone.
            before: Only what was published before this time; by default, and at the latest, now.
                Without it the call is not retried once the gateway may have received it, because
                a retry would also discard what was published meanwhile.
        """
        body = discard_body(
            (workspace, no_workspace, all_workspaces), (kind, no_kind, all_kinds), since, before
        )
        call = Call("POST", "/sending/discard", encode(body), once="before" not in body)
        return cast(schema.DiscardResult, self._transport.send(call))

    def update_notification(
        self, user_id: UserId, id: int, message: Any, *, email: schema.Email | None = None
    ) -> None:
        """Replaces a notification's message."""
        self._send("PATCH", _path("users", user_id, "notifications", id), _edit(message, email))

    def resend_notification(self, user_id: UserId, id: int, via: Sequence[str]) -> None:
        """Sends a notification again. It is not retried once the gateway may have received it."""
        path = _path("users", user_id, "notifications", id, "resend")
        self._transport.send(Call("POST", path, encode({"via": via}), once=True))

    def resend_and_lift_suppression(self, user_id: UserId, id: int, via: Sequence[str]) -> None:
        """Resends to an address that has bounced.

        Without the scope publish, resend_notification fails with `needs_consent` there.
        """
        path = _path("users", user_id, "notifications", id, "resend")
        body = encode({"via": via, "liftSuppression": True})
        self._transport.send(Call("POST", path, body, once=True))

    def recall_notification(self, user_id: UserId, id: int) -> None:
        self._send("DELETE", _path("users", user_id, "notifications", id))

    def recall_event(self, user_id: UserId, id: int) -> None:
        """Removes an event that its group still holds, and leaves the others."""
        self._send("DELETE", _path("users", user_id, "notifications", id) + "?only=event")

    def recall_workspace(self, user_id: UserId, workspace: str | int) -> int:
        """Recalls what has exactly this workspace, also if it is archived or scheduled.

        Returns the number of notifications.
        """
        path = _path("users", user_id, "inbox") + _search({"workspace": workspace})
        return int(self._send("DELETE", path)["recalled"])

    def recall_about(
        self,
        about: str | int,
        *,
        ref: str | int = _ALL_EVENTS,
        workspace: str | int | None = None,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
    ) -> int:
        """Recalls all users' notifications about a thing, including scheduled ones.

        Returns how many its last attempt found. A broadcast counts as one. The workspace is matched
        exactly. An attempt may take a minute longer than the timeout.
        """
        path = "/notifications" + _thing_search(about, ref, workspace, with_kind(kinds, kind))
        call = Call("DELETE", path, wait=_ALL_USERS_WAIT, always_found=True)
        return int(self._transport.send(call)["recalled"])

    def recall_about_for_user(
        self,
        user_id: UserId,
        about: str | int,
        *,
        ref: str | int = _ALL_EVENTS,
        workspace: str | int | None = None,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
    ) -> int:
        """Like recall_about, for one user."""
        query = _thing_search(about, ref, workspace, with_kind(kinds, kind))
        call = Call("DELETE", _path("users", user_id, "notifications") + query, always_found=True)
        return int(self._transport.send(call)["recalled"])

    def update_about(
        self,
        about: str | int,
        ref: str | int,
        message: Any,
        *,
        workspace: str | int | None = None,
        kind: str = OMITTED,
        kinds: Sequence[str] | None = None,
        email: schema.Email | None = None,
    ) -> int:
        """Replaces an event's message for all users. It counts and waits as recall_about does."""
        path = "/notifications" + _thing_search(about, ref, workspace, with_kind(kinds, kind))
        call = Call("PATCH", path, encode(_edit(message, email)), wait=_ALL_USERS_WAIT)
        return int(self._transport.send(call)["updated"])

    def mute(
        self, user_id: UserId, about: str | int, *, workspace: str | int | None = None
    ) -> None:
        """Makes the gateway skip a user's notifications about a thing."""
        self._set_mute("PUT", user_id, about, workspace)

    def unmute(
        self, user_id: UserId, about: str | int, *, workspace: str | int | None = None
    ) -> None:
        self._set_mute("DELETE", user_id, about, workspace)

    def _set_mute(
        self, method: str, user_id: UserId, about: str | int, workspace: str | int | None
    ) -> None:
        """Names the thing in the query, which proxies leave alone, or for 0.7.0 in the path."""
        mutes = _path("users", user_id, "inbox", "mutes")
        in_query = mutes + _search({"about": about, "workspace": workspace})
        in_path = mutes + _path(about) + _search({"workspace": workspace})

        try:
            self._transport.send(Call(method, in_query, always_found=True))
        except HeraldError as error:
            if error.status != 405:
                raise
            self._transport.send(Call(method, in_path, always_found=True))

    def list_mutes(
        self,
        user_id: UserId,
        *,
        workspace: str | int | None = None,
        about: Sequence[str | int] | None = None,
    ) -> Iterator[schema.Mute]:
        """Lists the things that a user has muted, newest first, or only those in `about`."""
        path = _path("users", user_id, "inbox", "mutes")
        for page in self._pages(path, workspace=workspace, about=about, limit=100):
            yield from page["mutes"]

    def list_scheduled(self, user_id: UserId) -> Iterator[schema.ScheduledNotification]:
        """Lists a user's scheduled notifications in the order of delivery."""
        for page in self._pages(_path("users", user_id, "scheduled"), limit=100):
            yield from page["scheduled"]

    def cancel_scheduled(self, id: str) -> None:
        self._send("DELETE", _path("scheduled", id))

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
        """Lists a user's notifications, newest first unless `after` is given (0 lists all).

        Each has `read` and `archived`. A final * of a kind makes a prefix. `q` has words that each
        item must contain, in at most 256 bytes.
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
            if q and "q" not in page:
                detail = "the gateway ignored q; search needs a release after 0.5.0"
                raise HeraldError("unexpected_response", detail, status=200)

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
        """Counts unread notifications, also by up to 100 things in `about`."""
        kinds = with_kind(kinds, kind or OMITTED)
        query = _search({"workspace": workspace, "kind": kinds, "about": about})
        path = _path("users", user_id, "inbox", "counts") + query
        return cast(schema.InboxCounts, self._send("GET", path))

    def mark_read(self, user_id: UserId, selection: schema.ReadSelection) -> schema.Counts:
        check_fields(selection, list(schema.ReadSelection.__annotations__))

        body: dict[str, Any] = dict(selection)
        if "kind" in body:
            body["kinds"] = with_kind(body.get("kinds"), body.pop("kind"))

        path = _path("users", user_id, "inbox", "read")
        return cast(schema.Counts, self._send("POST", path, body))

    def mark_notifications(self, user_id: UserId, marks: schema.Marks) -> schema.Counts:
        """Marks notifications as read, unread or archived."""
        check_fields(marks, list(schema.Marks.__annotations__))

        path = _path("users", user_id, "inbox", "state")
        for ids in chunks(list(marks["ids"]), 100) or [[]]:
            counts: schema.Counts = self._send("POST", path, dict(marks, ids=ids))
        return counts

    def get_preferences(self, user_id: UserId) -> schema.Preferences:
        return cast(schema.Preferences, self._send("GET", _path("users", user_id, "preferences")))

    def set_preferences(
        self, user_id: UserId, preferences: schema.Preferences
    ) -> schema.Preferences:
        """Replaces them, except for unsubscribes, and emailSchedule or digestAt if left out."""
        path = _path("users", user_id, "preferences")
        return cast(schema.Preferences, self._send("PUT", path, preferences))

    def update_preferences(
        self, user_id: UserId, patch: schema.PreferencesPatch
    ) -> schema.Preferences:
        path = _path("users", user_id, "preferences")
        return cast(schema.Preferences, self._send("PATCH", path, patch))

    def get_workspace_preferences(
        self, user_id: UserId, workspace: str | int
    ) -> schema.Preferences:
        """Returns what a user has chosen for one workspace, without what that inherits."""
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("GET", path))

    def set_workspace_preferences(
        self, user_id: UserId, workspace: str | int, preferences: schema.Preferences
    ) -> schema.Preferences:
        """Like set_preferences, for one workspace. quietHours and digestAt are rejected."""
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("PUT", path, preferences))

    def update_workspace_preferences(
        self, user_id: UserId, workspace: str | int, patch: schema.PreferencesPatch
    ) -> schema.Preferences:
        path = _path("users", user_id, "preferences", "workspaces", workspace)
        return cast(schema.Preferences, self._send("PATCH", path, patch))

    def get_preference_options(
        self, user_id: UserId, *, workspace: str | int | None = None
    ) -> schema.PreferenceOptions:
        """Returns what a settings page can offer a user."""
        path = _path("users", user_id, "preferences")
        if workspace is not None:
            path += _path("workspaces", workspace)

        response = self._send("GET", path + "?include=options")
        return cast(schema.PreferenceOptions, response["options"])

    def set_workspace(self, id: str | int, workspace: schema.Workspace) -> schema.Workspace:
        """Registers a workspace, or replaces its name and look. It then has its own digests."""
        return cast(schema.Workspace, self._send("PUT", _path("workspaces", id), workspace))

    def get_workspace(self, id: str | int) -> schema.Workspace:
        """Fails with not_found if the workspace is not registered."""
        return cast(schema.Workspace, self._send("GET", _path("workspaces", id)))

    def delete_workspace(self, id: str | int) -> None:
        """Removes a workspace's name and look.

        Its notifications, pending e-mails and preferences stay: to close it, first recall its
        unfinished broadcasts, and call leave_workspace for each of its users.
        """
        self._transport.send(Call("DELETE", _path("workspaces", id), always_found=True))

    def leave_workspace(
        self, user_id: UserId, workspace: str | int, *, topics: Sequence[str] | None = None
    ) -> schema.LeaveResult:
        """Removes a user's notifications, scheduled ones, mutes and preferences in a workspace.

        Unsubscribes stay. The user also leaves `topics`, in which a final * makes a prefix. They
        need the scope `broadcast`.
        """
        path = _path("users", user_id, "workspaces", workspace) + _search({"topics": topics})
        call = Call("DELETE", path, always_found=True)
        return cast(schema.LeaveResult, self._transport.send(call))

    def invalidate_preferences(self, user_id: UserId) -> None:
        """Invalidates what the gateway has cached from HERALD_RECIPIENTS_URL."""
        self._send("DELETE", _path("users", user_id, "preferences", "cache"))

    def get_contact(self, user_id: UserId) -> schema.Contact:
        return cast(schema.Contact, self._send("GET", _path("users", user_id, "contact")))

    def set_contact(self, user_id: UserId, contact: schema.Contact) -> schema.Contact:
        return cast(schema.Contact, self._send("PUT", _path("users", user_id, "contact"), contact))

    def delete_contact(self, user_id: UserId) -> None:
        self._send("DELETE", _path("users", user_id, "contact"))

    def report_email_event(self, event: schema.EmailEvent) -> None:
        """Passes on an event from a provider whose webhook the gateway cannot read."""
        self._send("POST", _path("email", "events"), event)

    def change_members(self, topic: str, change: schema.MemberChange) -> schema.MemberCount:
        """Adds members, and then removes members. A user may be in only one of the lists."""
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
        """Adds any number of users to a topic, and returns its number of members."""
        return self.change_members(topic, {"add": user_ids})["members"]

    def remove_members(self, topic: str, user_ids: Iterable[UserId]) -> int:
        """Removes any number of users from a topic, and returns its number of members."""
        return self.change_members(topic, {"remove": user_ids})["members"]

    def list_members(self, topic: str) -> Iterator[str]:
        for page in self._pages(_path("topics", topic, "members"), limit=1000):
            yield from page["userIds"]

    def list_topics(self, user_id: UserId) -> Iterator[str]:
        for page in self._pages(_path("users", user_id, "topics"), limit=1000):
            yield from page["topics"]

    def delete_topic(self, topic: str) -> None:
        """Earlier broadcasts still reach the members' inboxes, but their fallbacks stop."""
        self._send("DELETE", _path("topics", topic))

    def delete_topic_and_send_pending(self, topic: str) -> None:
        """Like `delete_topic`, but the fallbacks of earlier broadcasts still go out."""
        self._send("DELETE", _path("topics", topic) + "?pending=send")

    def list_broadcasts(self) -> schema.BroadcastList:
        """Returns the unfinished broadcasts."""
        return cast(schema.BroadcastList, self._send("GET", "/broadcasts"))

    def list_all_broadcasts(self) -> Iterator[schema.Broadcast]:
        """Lists unfinished and finished broadcasts and live announcements, newest first."""
        for page in self._pages("/broadcasts", state="all", before="", limit=100):
            yield from page["broadcasts"]

    def get_broadcast(self, id: str) -> schema.Broadcast:
        return cast(schema.Broadcast, self._send("GET", _path("broadcasts", id)))

    def update_broadcast(self, id: str, message: Any, *, email: schema.Email | None = None) -> None:
        """Replaces the message of every copy."""
        self._send("PATCH", _path("broadcasts", id), _edit(message, email))

    def recall_broadcast(self, id: str) -> None:
        """Stops a broadcast, and recalls every copy."""
        self._send("DELETE", _path("broadcasts", id))

    def recall_broadcast_event(self, id: str) -> None:
        """Like recall_broadcast, but leaves the other events of the copies' groups."""
        self._send("DELETE", _path("broadcasts", id) + "?only=event")

    def create_session(
        self, user_id: UserId, data: Mapping[str, Any] | None = None
    ) -> schema.Session:
        """Logs a user in. It is not retried once the gateway may have received it."""
        call = Call("POST", "/sessions", encode({"userId": user_id, "data": data}), once=True)
        return cast(schema.Session, self._transport.send(call))

    def update_session(self, handle: str, data: Mapping[str, Any]) -> schema.Session:
        """Replaces fields of a session's data. None removes one."""
        return cast(schema.Session, self._send("PATCH", _path("sessions", handle), {"data": data}))

    def list_sessions(self, user_id: UserId) -> list[schema.Session]:
        return list(self._send("GET", _path("users", user_id, "sessions"))["sessions"])

    def revoke_session(self, handle: str) -> None:
        self._send("DELETE", _path("sessions", handle))

    def revoke_sessions(self, user_id: UserId) -> None:
        """Logs a user out everywhere."""
        self._send("DELETE", _path("users", user_id, "sessions"))

    def list_push_subscriptions(self, user_id: UserId) -> list[schema.PushSubscription]:
        path = _path("users", user_id, "push", "subscriptions")
        return list(self._send("GET", path)["subscriptions"])

    def remove_push_subscription(self, user_id: UserId, id: str) -> None:
        self._send("DELETE", _path("users", user_id, "push", "subscriptions", id))

    def remove_push_subscriptions(self, user_id: UserId) -> None:
        self._send("DELETE", _path("users", user_id, "push", "subscriptions"))

    def register_device(self, user_id: UserId, device: schema.DeviceRegistration) -> str:
        """Stores or renews a user's phone, and returns its id. Another user loses the token."""
        return str(self._send("POST", _path("users", user_id, "devices"), device)["id"])

    def list_devices(self, user_id: UserId) -> list[schema.Device]:
        return list(self._send("GET", _path("users", user_id, "devices"))["devices"])

    def remove_device(self, user_id: UserId, id: str) -> None:
        self._send("DELETE", _path("users", user_id, "devices", id))

    def remove_devices(self, user_id: UserId) -> int:
        """Removes all of a user's phones, and returns their number."""
        return int(self._send("DELETE", _path("users", user_id, "devices"))["removed"])

    def get_presence(self, user_id: UserId) -> schema.Presence:
        return cast(schema.Presence, self._send("GET", _path("users", user_id, "presence")))

    def query_presence(self, user_ids: Iterable[UserId]) -> list[schema.Presence]:
        """Returns the presence of any number of users, in order and without duplicates."""
        return [
            presence
            for ids in chunks(distinct(user_ids), MAX_RECIPIENTS)
            for presence in self._send("POST", "/presence", {"userIds": ids})["results"]
        ]

    def erase_user(self, user_id: UserId) -> None:
        """Closes a user's connections, and removes all that is stored for the user."""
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


def _edit(message: Any, email: schema.Email | None) -> dict[str, Any]:
    return {"message": message} if email is None else {"message": message, "email": email}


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


def _thing_search(about: object, ref: object, workspace: object, kinds: object) -> str:
    """Returns the query of a recall or an edit. It rejects a filter that a query would drop."""
    query = {"about": about, "ref": ref, "kind": kinds, "workspace": workspace}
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
