"""The JSON of docs/openapi.yaml, with its field names. tests/sdk compares the fields with it.

A class whose name begins with an underscore holds the required fields of another, because
Python 3.9 has no NotRequired.
"""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal, Optional, TypedDict, Union

UserId = Union[str, int]
"""A user's ID in your app: 1 to 128 bytes without control characters. The number `42` and the
string `"42"` are the same user.
"""
Duration = Union[int, str, timedelta]
"""A length of time: a number of seconds, a `timedelta`, or a string such as `"10m"` or `"1d"`."""


class _Actor(TypedDict):
    id: UserId
    """The person's ID, by which Herald counts distinct actors."""


class Actor(_Actor, total=False):
    """A person who caused an event in a group."""

    name: str
    """The name to display."""
    avatar: str
    """The URL of the person's picture."""


class _GroupEvent(TypedDict):
    key: Union[str, int]
    """The group's name. Herald counts the event in the user's unread notification with the same
    key, kind, workspace and resource.
    """


class GroupEvent(_GroupEvent, total=False):
    """The part of a notification that adds it to a group, such as "Ana and 4 others liked your
    post".
    """

    actor: Actor
    """The person who caused the event."""


class Group(TypedDict):
    """A summary of the events in a grouped notification."""

    key: str
    """The group's name."""
    count: int
    """The number of events since the group started."""
    actorCount: int
    """The number of distinct actors, up to 1,000."""
    actors: list[Actor]
    """The last three distinct actors, newest first."""


class _Fallback(TypedDict):
    after: Duration
    """How long to wait, from one second to seven days."""


class Fallback(_Fallback, total=False):
    """A rule that tells Herald when and how to contact a user who has missed a notification."""

    unless: Literal["acked", "seen", "read", "never"]
    """What cancels the fallback: `acked` (a device received the notification, which is the
    default), `seen` (the user opened the inbox), `read` or `never`.
    """
    via: Sequence[str]
    """The channels to use: `email`, `webpush`, `mobile`, `webhook` or a custom channel's name. The
    default is Web Push and the webhook, and also mobile push if you have set it up.
    """
    digest: Duration
    """Collects notifications for this long, and sends them as one message. It can be from one
    second to seven days.
    """
    digestBy: Literal["about"]
    """Set it to `about` to send a separate digest email for each resource. It requires `digest`."""


class Translation(TypedDict, total=False):
    """A message's text in one language.

    Anything that you leave out comes from a less specific language tag, or from the message itself.
    """

    title: str
    """The translated title."""
    text: str
    """The translated text."""
    body: str
    """Another name for `text`."""
    url: str
    """The link for this language."""
    actions: Mapping[str, Union[str, Mapping[Literal["label", "url"], str]]]
    """The translated buttons, by action ID. Each is a label, or a label and a URL."""


Translations = Mapping[str, Translation]
"""The `translations` field of a message, which maps language tags such as `de` or `pt-BR` to
translated text.

Also set the message's `lang` field to the language of its own text. Herald needs it to find the
closest match, such as `fr-FR` for a user with `fr-CA`.
"""


class PushOptions(TypedDict, total=False):
    """The `push` field of a message, which has options for its push notifications.

    Herald leaves out invalid values, and returns a warning.
    """

    data: Mapping[str, Union[str, int, float, bool]]
    """Your own strings, numbers and booleans, up to 1,024 bytes as JSON. Your app receives them as
    strings, in mobile push and Web Push. Some keys, such as `id` and `url`, are reserved.
    """
    sound: Union[str, Literal[False]]
    """The name of the sound file that iOS plays, or `False` for silence."""
    androidChannel: str
    """The ID of a notification channel that your Android app has created."""


class EmailReader(TypedDict, total=False):
    """The parts of an email that can differ for each recipient.

    A recipient's own values take precedence over those of the `Email`.
    """

    subject: str
    """The subject. Herald shortens it to 150 characters."""
    fromName: str
    """The author's name, for the From line."""
    replyTo: Union[str, Sequence[str]]
    """The address that replies go to, or a list of up to 10."""
    headers: Mapping[str, Union[str, int]]
    """Extra headers: `List-Id`, `List-Archive`, `List-Post`, and names that start with a prefix in
    `HERALD_EMAIL_HEADER_PREFIXES`.
    """


class _Attachment(TypedDict):
    name: str
    """The file's name, such as `invoice.pdf`."""
    content: bytes
    """The file's bytes. For text, use `text.encode()`."""


class Attachment(_Attachment, total=False):
    """A file that is attached to an email.

    A calendar file with a `METHOD` other than `PUBLISH` is sent as an invitation.
    """

    type: str
    """The file's media type. The default is `application/octet-stream`."""


class Email(EmailReader, total=False):
    """The content of a notification's email.

    All fields are optional, and none of them reaches a web page or a push notification.
    """

    html: str
    """The body, as an HTML fragment. Herald sanitizes it, and cuts it if it is too long. The SDK
    removes pictures in `data:` URLs first. The rest counts toward the request's limit of 1 MiB.
    """
    text: str
    """The plain-text body, up to 64 KiB. By default, Herald generates it from `html`."""
    readers: Mapping[Any, EmailReader]
    """Values for individual recipients, by user ID. This is the only place for personal tokens,
    such as one in a reply address.
    """
    attachments: Sequence[Attachment]
    """Up to 10 files, with 512 KiB together. The notification then always gets an email of its
    own.
    """


class _Message(TypedDict):
    message: Any
    """The content: any JSON value of up to 64 KiB. The inbox shows a string, or an object with
    fields such as `title`, `text`, `url` and `actions`.
    """


_Except = TypedDict("_Except", {"except": Sequence[UserId]}, total=False)


class Notification(_Message, _Except, total=False):
    """A notification to send.

    It needs a `message`, and exactly one of `userId`, `userIds`, `topics` and `everyone`. The key
    `except` lists up to 1,000 users to leave out of `topics` or `everyone`.
    """

    userId: UserId
    """The ID of a single recipient."""
    userIds: Sequence[UserId]
    """The IDs of any number of recipients. Duplicates are dropped, and an empty list sends nothing.
    """
    topics: Sequence[str]
    """Up to 100 topics, whose members each get a copy."""
    everyone: bool
    """Sends an announcement to all users."""
    kind: str
    """Your name for this type of notification, such as `order.shipped`. Users set their preferences
    by kind.
    """
    ttl: Duration
    """How long until the notification expires and disappears, up to 366 days."""
    ephemeral: bool
    """Delivers the notification only to connections that are open now, and doesn't store it."""
    inbox: bool
    """Set it to `False` to send only an email, with nothing in the inbox."""
    workspace: Union[str, int]
    """The ID of the workspace (tenant) that the notification belongs to."""
    about: Union[str, int]
    """Your name for the resource that the notification is about, such as `issue:17`."""
    ref: Union[str, int]
    """Your name for this event within the resource, such as `comment:9`. It requires `about`."""
    collapseKey: Union[str, int]
    """Makes the notification replace the user's unread one with the same key and workspace."""
    group: GroupEvent
    """Combines the notification with similar ones into one inbox item."""
    fallback: Union[Fallback, Sequence[Fallback]]
    """When and how to contact a user who misses the notification: one step, or a list of up to four
    independent steps. Every `after` counts from when the notification is sent. With several steps,
    each needs `via`, and a channel can be in only one.
    """
    email: Email
    """The content of the notification's email."""
    urgency: Literal["low", "normal", "high"]
    """One of `low`, `normal` (the default) and `high`. High urgency ignores quiet hours."""
    deliverAt: Union[datetime, str]
    """Schedules the notification for this time, up to 366 days ahead. A string must be in RFC 3339
    format. A `datetime` must have a time zone.
    """
    delay: Duration
    """Schedules the notification for this long from now. You can't combine it with `deliverAt`."""
    scheduleKey: Union[str, int]
    """Your name for a scheduled notification. It replaces each recipient's waiting notification
    with the same key and workspace. It requires `delay` or `deliverAt`.
    """


class _Receipt(TypedDict):
    ok: bool
    """Whether Herald accepted the notification."""


class Receipt(_Receipt, total=False):
    """The result of sending a notification.

    The same type describes one user or one item of a batch in `results`.
    """

    userId: str
    """The recipient. It is set in the `results` of a notification with `userIds`."""
    id: int
    """The ID of the stored notification. A notification that is ephemeral, scheduled or skipped has
    none.
    """
    nodes: int
    """The number of subscriptions to which Redis announced the notification. To learn whether the
    user is connected, use `online`.
    """
    online: bool
    """Whether the user has an open connection."""
    skipped: Literal["muted", "quiet"]
    """Why the notification wasn't delivered: `muted` if the user has muted its kind or resource, or
    `quiet` if a node of an older release has skipped it in quiet hours.
    """
    scheduled: str
    """The ID of a scheduled notification, which you can pass to `cancel_scheduled`."""
    deliverAt: str
    """When a scheduled notification will be delivered, in RFC 3339 format."""
    broadcast: str
    """The ID of a notification to topics or everyone, which you can pass to `get_broadcast`."""
    acknowledged: bool
    """Whether a device received the notification in time. It is set if you passed `wait_for_ack`.
    """
    failedOpen: bool
    """Whether Herald delivered the notification without checking the user's preferences, because
    they were unavailable.
    """
    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """
    error: str
    """Why this item or recipient failed."""
    results: list["Receipt"]
    """One receipt for each user or each item of a batch, in order."""


class _InboxItem(_Message):
    type: Literal["notification"]
    """Always `notification`."""
    id: int
    """The notification's ID. Each user's IDs increase over time."""
    prev: int
    """The ID of the user's previous notification, or 0 for their first."""
    ts: int
    """When the notification was sent or changed, in Unix milliseconds."""


class InboxItem(_InboxItem, total=False):
    """A notification as it appears in a user's inbox."""

    expiresAt: int
    """When the notification expires, in Unix milliseconds."""
    rev: int
    """The version of the message. It is set once the message has changed."""
    action: str
    """The ID of the button that the user clicked."""
    collapseKey: str
    """The key by which a later notification replaces this one."""
    emailId: str
    """An opaque value, which is set if the notification was sent with its own email content."""
    unless: Literal["never"]
    """Set to `never` if the fallback is sent even when the user has read the notification."""
    alwaysVia: str
    """The channels that are used even when the user has read the notification, such as `email+sms`.
    It is set if that holds for only some steps of the fallback.
    """
    workspace: str
    """The notification's workspace."""
    about: str
    """Your name for the resource that the notification is about."""
    ref: str
    """Your name for the event within that resource."""
    group: Group
    """The events that this item combines, if it is a group."""
    kind: str
    """The notification's kind."""
    urgency: Literal["low", "high"]
    """Either `low` or `high`. It isn't set for normal urgency."""
    traceparent: str
    """The W3C trace context that was sent with the notification."""
    broadcast: str
    """The ID of the broadcast that this notification is a copy of."""
    sentAt: int
    """When that broadcast was sent or became due, in Unix milliseconds."""
    paused: bool
    """Whether the notification was stored during the user's pause."""
    quiet: bool
    """Whether the notification was imported, or was sent during the user's quiet hours."""
    read: bool
    """Whether the notification is read."""
    archived: bool
    """Whether the notification is archived."""


class _DeviceReceipt(TypedDict):
    device: str
    """The handle of the device's session. The value `token` stands for all clients that use a JWT,
    and `backend` for your backend.
    """
    written: bool
    """Whether the gateway wrote the notification to one of the device's connections."""
    acknowledged: bool
    """Whether the device confirmed that it received the notification."""
    read: bool
    """Whether this device marked the notification as read."""


class DeviceReceipt(_DeviceReceipt, total=False):
    """A record of what one device has done with a notification.

    Times that Herald no longer knows aren't set.
    """

    writtenAt: int
    """When it was written, in Unix milliseconds."""
    acknowledgedAt: int
    """When the device confirmed it, in Unix milliseconds."""
    hidden: bool
    """Whether only a hidden page has confirmed it."""
    readAt: int
    """When the device marked it as read, in Unix milliseconds."""


class _Delivery(TypedDict):
    outcome: str
    """One of `sent`, `waiting`, `refused`, `expired`, `given_up` (retries exhausted), `cancelled`,
    `muted`, `turned_off` and `quiet`.
    """
    at: int
    """The time of the outcome, in Unix milliseconds."""


class Delivery(_Delivery, total=False):
    """The outcome of one fallback: an email, a push notification or a webhook."""

    status: int
    """The HTTP status or SMTP reply code of the last response."""
    subscription: str
    """The ID of the push subscription or device. It is `*` if the user's preferences decided the
    outcome.
    """
    host: str
    """The host of the push service or mail server."""
    detail: str
    """The service's response, with email addresses masked."""
    retryAt: int
    """The earliest time of the next attempt, in Unix milliseconds."""
    paused: bool
    """Whether the message is waiting because the service is accepting no messages at all."""


class _NotificationStatus(InboxItem):
    acknowledged: bool
    """Whether any device has received the notification."""
    devices: list[DeviceReceipt]
    """The devices that have received or read the notification."""
    push: list[Delivery]
    """What happened to the Web Push fallback, for each browser."""
    webhook: Optional[Delivery]
    """What happened to the webhook fallback. It is `None` until the webhook is due."""


class NotificationStatus(_NotificationStatus, total=False):
    """A notification together with its delivery status."""

    inbox: bool
    """Set to `False` for an email-only notification."""
    channels: dict[str, list[Delivery]]
    """What happened to the fallback on `email`, `mobile` and custom channels, by channel."""


class _ScheduledNotification(_Message):
    id: str
    """The ID that you can pass to `cancel_scheduled`."""
    deliverAt: str
    """When the notification will be delivered, in RFC 3339 format."""


class ScheduledNotification(_ScheduledNotification, total=False):
    """A notification that isn't due yet. It has the fields of the `Notification` that you sent."""

    kind: str
    """The notification's kind."""
    ttl: int
    """How long after its delivery the notification expires, in seconds."""
    ephemeral: bool
    """Whether the notification goes only to open connections, without being stored."""
    inbox: bool
    """Set to `False` for an email-only notification."""
    collapseKey: str
    """The key by which a later notification replaces this one."""
    scheduleKey: str
    """The key by which you can move or cancel the notification."""
    workspace: str
    """The notification's workspace."""
    about: str
    """Your name for the resource that the notification is about."""
    ref: str
    """Your name for the event within that resource."""
    group: GroupEvent
    """The group that the notification will join."""
    urgency: Literal["low", "high"]
    """Either `low` or `high`. It isn't set for normal urgency."""
    fallback: Union[Fallback, Any]
    """The notification's fallback. If it has several steps, it is a list of `Fallback`."""
    traceparent: str
    """The W3C trace context that was sent with the notification."""
    broadcast: str
    """The ID of the broadcast that the notification belongs to."""


class _InboxCounts(TypedDict):
    unread: int
    """The total number of unread notifications."""
    kinds: dict[str, int]
    """The number for each kind."""
    workspaces: dict[str, int]
    """The number for each workspace."""


class InboxCounts(_InboxCounts, total=False):
    """A count of a user's unread notifications."""

    about: dict[str, int]
    """The number for each resource that you asked about. Resources with no unread notifications are
    left out.
    """


class _Mute(TypedDict):
    about: str
    """Your name for the resource."""
    mutedAt: int
    """When the user muted the resource, in Unix milliseconds."""


class Mute(_Mute, total=False):
    """A resource that a user has muted."""

    workspace: str
    """The resource's workspace."""
    notification: InboxItem
    """The user's newest remaining notification about the resource, without its read or archived
    state.
    """


class ReadSelection(TypedDict, total=False):
    """A selection of notifications for `mark_read`. Set at least one field."""

    upTo: int
    """Selects the notifications up to and including this ID."""
    shownKinds: Sequence[str]
    """Marks `about` as read in the way that clicking a stack in the inbox does. List the kinds
    whose labels the stack showed. Archived notifications and those with unanswered buttons stay
    unread, as do other kinds that are locked or ignore mutes.
    """
    workspace: Union[str, int]
    """Selects this workspace, and notifications that have no workspace."""
    kind: str
    """Selects one kind, in addition to those in `kinds`."""
    kinds: Sequence[str]
    """Selects these kinds. A final `*` matches every kind that starts with the text before it."""
    about: Union[str, int]
    """Selects the notifications about this resource."""
    ref: Union[str, int]
    """Selects one event of the resource. It requires `about`."""


class _Marks(TypedDict):
    ids: Sequence[int]
    """The IDs of any number of notifications."""


class Marks(_Marks, total=False):
    """The new read or archived state of some notifications. Set `read`, `archived` or both."""

    read: bool
    """Set it to `True` to mark them as read, or to `False` to mark them as unread."""
    archived: bool
    """Set it to `True` to archive them, or to `False` to move them back to the inbox."""


class Counts(TypedDict):
    """The state of an inbox after you have marked notifications."""

    read: int
    """The user's read position: the ID up to which they have read the inbox."""
    unread: int
    """The number of unread notifications."""
    unseen: int
    """The number of unread notifications that arrived after the user last opened the inbox."""


_Times = TypedDict("_Times", {"from": str, "to": str})


class QuietHours(_Times, total=False):
    """A daily period in which a user's email and push notifications wait.

    `from` and `to` are times of day, such as `22:00` and `07:00`. For the whole day, use `00:00`
    and `24:00`.
    """

    timezone: str
    """A time zone such as `Europe/Berlin`, or an offset. The default is the user's time zone. If
    Herald knows none, it is required.
    """


class _Kind(TypedDict):
    kind: str
    """The kind, or a prefix followed by `*`."""


class Kind(_Kind, total=False):
    """A kind's settings in the kinds file, `HERALD_KINDS_FILE`."""

    label: Union[str, dict[str, str]]
    """The name that users see: a string, or one string for each language."""
    locked: bool
    """Whether users are prevented from muting the kind or turning it off in their inbox."""
    lockedChannels: list[str]
    """Other channels that users can't turn off for the kind."""
    channels: list[str]
    """The only channels that the preferences panel offers for the kind."""
    ignoreMutes: bool
    """Whether the kind also reaches users who have muted its resource."""
    emailOnly: bool
    """Whether the kind is only ever emailed, so that the preferences panel has no Inbox checkbox
    for it.
    """
    oneClick: Literal["thing", "entry"]
    """What the Unsubscribe button of an email client does: `thing` mutes the resource, and `entry`
    stops this kind's email.
    """
    default: dict[str, bool]
    """Whether each channel is on for users who haven't made a choice."""


EmailSchedule = Union[Literal["immediate", "daily", "weekly"], str]
"""How often a user gets email: for each notification, in a daily or weekly digest, or at an
interval from `1m` to `12h`.
"""


class ChannelLink(TypedDict, total=False):
    """The record that your app can reach a user on a custom channel."""

    locale: str
    """The language of the user's messages on this channel, such as `de`. The default is the
    contact's language.
    """


class Preferences(TypedDict, total=False):
    """A user's choices about which notifications they get, and how.

    Several fields use kind patterns. A pattern is a kind, or a prefix followed by `*`, such as
    `comment.*`.
    """

    muted: Sequence[str]
    """The kind patterns that the user doesn't want at all."""
    channels: dict[str, dict[str, bool]]
    """Turns channels on or off, by kind pattern and then by channel: `inbox`, `email`, `webpush`,
    `mobile`, `webhook` or a custom channel's name.
    """
    quietHours: QuietHours
    """The time of day when the user doesn't want to be disturbed. A workspace's preferences can't
    have it.
    """
    emailSchedule: dict[str, EmailSchedule]
    """How often the user gets email, by kind pattern: `immediate`, `daily`, `weekly`, or an
    interval such as `1h`. If you leave it out, `set_preferences` keeps the stored value. Use
    `update_preferences` to remove it.
    """
    digestAt: str
    """The time of daily and weekly digests, in the user's time zone. The default is `09:00`. If
    you leave it out, `set_preferences` keeps the stored value. A workspace's preferences can't have
    it.
    """
    pausedUntil: str
    """When the user's pause ends, as an RFC 3339 time. Until then, pages stay silent, email waits,
    and push notifications are skipped. A past time resumes. If you leave it out, `set_preferences`
    keeps the stored value. A workspace's preferences can't have it.
    """
    timezone: str
    """The time zone of the user's digests and paused days, if neither their contact nor their quiet
    hours have one. If you leave it out, `set_preferences` keeps the stored value. A workspace's
    preferences can't have it.
    """
    pausedDays: list[str]
    """Up to six weekdays, from `mon` to `sun`, on which email waits and push notifications are
    skipped. If you leave it out, `set_preferences` keeps the stored value. A workspace's
    preferences can't have it.
    """
    linked: dict[str, ChannelLink]
    """The custom channels on which your app can reach the user, by name. If you leave it out,
    `set_preferences` keeps the stored value. A workspace's preferences can't have it.
    """
    unsubscribed: list[str]
    """The kind patterns that the user has unsubscribed from. Their email stays off until the user
    turns it on, or you resubscribe them. This field is read-only.
    """
    kinds: list[Kind]
    """The kinds in the kinds file. This field is read-only."""
    warnings: list[str]
    """Probable mistakes in the preferences that you have just saved. This field is read-only."""


class PreferencesPatch(TypedDict, total=False):
    """A change to some of a user's `Preferences`, as a JSON merge patch.

    A value of `None` removes a field.
    """

    muted: Optional[Sequence[str]]
    """Replaces the whole list of muted kind patterns."""
    channels: Optional[Mapping[str, Optional[Mapping[str, Optional[bool]]]]]
    """The channels to turn on or off, by kind pattern and then by channel."""
    quietHours: Optional[Mapping[str, Optional[str]]]
    """The parts of the quiet hours to change."""
    emailSchedule: Optional[Mapping[str, Optional[EmailSchedule]]]
    """The email schedules to change, by kind pattern."""
    digestAt: Optional[str]
    """The time of daily and weekly digests, such as `17:00`."""
    timezone: Optional[str]
    """The time zone of the user's digests and paused days."""
    pausedUntil: Optional[str]
    """When the user's pause ends, as an RFC 3339 time. `None` resumes."""
    pausedDays: Optional[list[str]]
    """The weekdays on which notifications are paused. This replaces the whole list."""
    linked: Optional[Mapping[str, Optional[Mapping[str, object]]]]
    """The links to change, by custom channel. An empty dictionary links the user, and `None`
    unlinks them.
    """


class _WorkspaceOff(TypedDict):
    id: str
    """The workspace's ID."""


class WorkspaceOff(_WorkspaceOff, total=False):
    """A workspace in which a user has turned off email."""

    name: str
    """The workspace's name, if it is registered and the user has a notification in it."""
    partly: bool
    """Whether email is off for only some kinds."""


class _WorkspaceChanged(TypedDict):
    id: str
    """The workspace's ID."""


class WorkspaceChanged(_WorkspaceChanged, total=False):
    """A workspace for which a user has separate preferences."""

    name: str
    """The workspace's name, if it is registered and the user has a notification in it."""
    schedules: list[EmailSchedule]
    """The distinct values in `emailSchedule`."""
    emailSchedule: dict[str, EmailSchedule]
    """The user's email schedules in this workspace, by kind pattern."""
    switches: bool
    """Whether the workspace's preferences have `muted` or `channels`."""


class _PreferenceOptions(TypedDict):
    channels: list[str]
    """The channels for which the user gets switches. Custom channels come last, and are listed only
    if the user is linked to them or they have `everyone`.
    """
    schedules: list[EmailSchedule]
    """The available email schedules. The schedule `weekly` needs a retention period of at least two
    weeks.
    """
    timezone: str
    """The time zone of the user's digests."""


class PreferenceOptions(_PreferenceOptions, total=False):
    """The set of choices that a preferences page can offer a user."""

    labels: dict[str, Union[str, dict[str, str]]]
    """The names that users see, for each channel that has a label: a string, or a map from language
    tags to strings.
    """
    workspaceName: str
    """The workspace's name, if it is registered and the user has a notification in it."""
    address: Literal["missing", "suppressed"]
    """Why email can't reach the user: `missing` or `suppressed`. It isn't set if email can reach
    them.
    """
    asPublished: list[str]
    """The kind patterns whose `immediate` schedule only exempts them from a broader pattern's
    schedule. The digest in their fallback still applies.
    """
    intervals: list[str]
    """The intervals that you can offer as email schedules, such as `1h`."""
    timezoneSource: Literal["contact", "quietHours", "timezone", "default"]
    """Where the time zone is stored. With `default`, none is stored."""
    pauseSummaryEvery: int
    """How long a pause holds an email before Herald sends a summary, in seconds. It is set only for
    the general preferences.
    """
    longestPause: int
    """How far ahead a pause may end, in seconds. It is set only for the general preferences."""
    browsers: int
    """The number of browsers in which the user has subscribed to Web Push. It is set only for the
    general preferences.
    """
    workspacesChanged: list[WorkspaceChanged]
    """Up to 50 workspaces for which the user has separate preferences. It is set only for the
    general preferences.
    """
    workspacesOff: list[WorkspaceOff]
    """Up to 50 workspaces in which the user has turned off email. It is set only for the general
    preferences.
    """


class _Workspace(TypedDict):
    name: str
    """The workspace's name, which emails show as the sender. It is required."""


_From = TypedDict("_From", {"from": Optional[str]}, total=False)


class Workspace(_Workspace, _From, total=False):
    """The name and branding of a workspace's emails.

    For anything that you leave out, Herald uses the gateway's settings. The field `from` is the
    address in the From header, without a name. Your email provider must allow that sender.
    """

    logoUrl: Optional[str]
    """The absolute URL of the logo."""
    accent: Optional[str]
    """The accent color, such as `#2b5fde`."""
    replyTo: Optional[str]
    """The address that replies go to."""
    appUrl: Optional[str]
    """The base URL for relative links in emails. The inbox resolves relative links against its own
    page instead.
    """
    warnings: list[str]
    """Probable mistakes in the workspace that you have just saved. This field is read-only."""


class _LeaveResult(TypedDict):
    recalled: int
    """The number of notifications that were deleted."""
    topicsLeft: int
    """The number of topics from which the user was removed."""


class LeaveResult(_LeaveResult, total=False):
    """The result of `leave_workspace`. After a retry, the numbers cover only the last attempt."""

    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """


class Bounce(TypedDict):
    """The reason why Herald has stopped sending email to an address."""

    at: int
    """When the 30 days of suppression began, in Unix milliseconds."""
    detail: str
    """The reason for the bounce, with email addresses masked."""


class _Contact(TypedDict):
    email: str
    """The email address."""


class Contact(_Contact, total=False):
    """A user's email address, language and time zone."""

    locale: str
    """The language of the user's emails, such as `de` or `pt-BR`."""
    timezone: str
    """The time zone for times in emails, such as `Europe/Berlin`. The default is the time zone of
    the user's quiet hours, or UTC.
    """
    bounced: Bounce
    """Set by `get_contact` while the address is suppressed after a bounce. `set_contact` ignores
    it.
    """


class _EmailEvent(TypedDict):
    email: str
    """The recipient's address."""
    type: Literal["bounce", "complaint"]
    """Either `bounce` or `complaint`."""


class EmailEvent(_EmailEvent, total=False):
    """A permanent bounce or a spam complaint, for `report_email_event`."""

    detail: str
    """The receiving server's reply. Herald suppresses the address if the reply blames it. If the
    reply blames the domain or nothing, Herald waits for a second bounce.
    """


class _TimelineStep(TypedDict):
    state: Literal["pending", "sent", "skipped", "failed"]
    """One of `pending`, `sent`, `skipped` and `failed`. With several receivers, it is the best
    state that any of them has reached.
    """
    at: Optional[int]
    """When a pending message is due, or when the step ended, in Unix milliseconds. It is `None` if
    the time is unknown.
    """
    reason: str
    """A code for the reason, such as `digest`, `quiet_hours`, `read` or `rejected`."""
    detail: str
    """The reason, explained in sentences."""


class TimelineStep(_TimelineStep, total=False):
    """An explanation of what happened to a notification on one channel, or at one browser or
    device.
    """

    plainDetail: str
    """The `detail`, worded for support staff."""
    receivers: dict[str, "TimelineStep"]
    """The same information for each browser or device, by its ID."""
    messageId: str
    """The email's `Message-ID` header. Herald knows it for seven days."""


class _TimelineAttachment(TypedDict):
    bytes: int
    """The file's size in bytes."""


class TimelineAttachment(_TimelineAttachment, total=False):
    """A file of a notification's email, as the timeline lists it."""

    name: str
    """The file's name."""


class _TimelineEntry(TypedDict):
    userId: str
    """The user's ID."""
    sentAt: int
    """When the notification was sent, skipped or canceled, in Unix milliseconds. It is 0 if the
    time is unknown or the notification is still scheduled.
    """
    deliveredAt: Optional[int]
    """When a device first received the notification, in Unix milliseconds. It is `None` if none
    has, or if the time is no longer known.
    """
    readAt: Optional[int]
    """When the user read the notification, in Unix milliseconds. It is `None` if they haven't, or
    if the time is no longer known.
    """
    cause: str
    """A code for the notification's state, such as `delivered`, `read`, `muted` or `offline`."""
    text: str
    """The state, explained in a sentence."""
    channels: dict[str, TimelineStep]
    """What happened on each channel of the fallback, by channel name."""


class TimelineEntry(_TimelineEntry, total=False):
    """An explanation of what happened to one notification."""

    id: int
    """The notification's ID. It isn't set if the notification was never stored."""
    kind: str
    """The notification's kind."""
    workspace: str
    """The notification's workspace."""
    about: str
    """Your name for the resource that the notification is about."""
    ref: str
    """Your name for the event within that resource."""
    title: str
    """The message's title, or its text if it has no title."""
    broadcast: str
    """The ID of the broadcast that the notification belongs to."""
    at: str
    """The same time as `sentAt`, or the time that the notification is scheduled for, in RFC 3339
    format.
    """
    advice: str
    """What you can do about it."""
    note: str
    """Anything else that Herald knows, or can't know."""
    also: str
    """The `note` together with the state of each channel, in sentences."""
    workspaceName: str
    """The workspace's name, if it is registered."""
    group: int
    """A number that is the same for all events of one group."""
    groupCount: int
    """The number of events that a grouped notification stands for."""
    attachments: list[TimelineAttachment]
    """The files of the notification's email, as long as Herald stores them."""
    plainText: str
    """The `text`, worded for support staff."""
    plainNote: str
    """The `note`, worded for support staff."""
    plainAdvice: str
    """The `advice` without HTTP requests, worded for support staff."""


class _TimelineScheduled(TypedDict):
    id: str
    """The ID that you can pass to `cancel_scheduled`."""
    deliverAt: str
    """When the notification will be delivered, in RFC 3339 format."""


class TimelineScheduled(_TimelineScheduled, total=False):
    """A scheduled notification, as the timeline lists it."""

    kind: str
    """The notification's kind."""
    workspace: str
    """The notification's workspace."""
    about: str
    """Your name for the resource that the notification is about."""
    ref: str
    """Your name for the event within that resource."""
    title: str
    """The message's title, or its text if it has no title."""
    workspaceName: str
    """The workspace's name, if it is registered."""
    attachments: list[TimelineAttachment]
    """The files of the notification's email."""


class _TimelineFinding(TypedDict):
    reason: str
    """A code such as `turned_off` or `suppressed`. It is `ok` if nothing is wrong."""
    text: str
    """The reason, explained in words."""


class TimelineFinding(_TimelineFinding, total=False):
    """The reason why a user gets no email, or a confirmation that nothing is wrong."""

    advice: str
    """What you can do about it."""
    plainText: str
    """The `text`, worded for support staff."""
    plainAdvice: str
    """The `advice`, worded for support staff."""


class TimelineSummary(TypedDict):
    """A summary of a user's current situation."""

    email: TimelineFinding
    """Whether the user gets email, and if not, why."""


class TimelineRepair(TypedDict):
    """A record that someone resubscribed a user or resent a notification."""

    at: str
    """When it happened, in RFC 3339 format."""
    text: str
    """What was done, and by whom."""


class _Timeline(TypedDict):
    notifications: list[TimelineEntry]
    """The notifications, newest first."""
    next: Optional[int]
    """The value to pass as `before` for the next page. It is `None` on the last page."""
    contact: Optional[Contact]
    """The user's contact, if they have one."""
    storedPreferences: Optional[Preferences]
    """The user's stored preferences, if they have any."""
    topics: list[str]
    """Up to 1,000 topics that the user is a member of."""
    mobileDevices: list["Device"]
    """The devices that the user has registered for mobile push."""
    scheduled: list[TimelineScheduled]
    """The user's next 20 scheduled notifications."""


class Timeline(_Timeline, total=False):
    """One page of a user's timeline, which explains what happened to each of their notifications.
    """

    note: str
    """An explanation of what is missing, if the timeline is empty or was trimmed."""
    moreTopics: bool
    """Whether the user has more topics than `topics` lists."""
    summary: TimelineSummary
    """The user's current situation, which is the same on every page.
    """
    repairs: list[TimelineRepair]
    """The last 20 times that someone resubscribed the user or resent a notification, newest first.
    """


class _Failure(TypedDict):
    userId: str
    """The user's ID."""
    notification: int
    """The notification's ID."""
    channel: str
    """One of `email`, `webpush`, `mobile` and `webhook`, or a custom channel's name."""
    at: int
    """When the message failed, in Unix milliseconds."""
    reason: str
    """One of `no_receiver`, `rejected`, `receiver_gone` and `given_up` (retries exhausted)."""
    detail: str
    """The service's response, with email addresses masked. It can be empty."""


class Failure(_Failure, total=False):
    """An email, push notification or webhook that has failed permanently.

    Each browser or device has its own entry.
    """

    notifications: list[int]
    """A digest's notification IDs, newest first. Resending `notification` resends them all."""


class FailurePage(TypedDict):
    """One page of the messages that have failed permanently."""

    failures: list[Failure]
    """The failures, newest first."""
    next: Optional[str]
    """The value to pass as `before` for the next page. It is `None` on the last page."""


class ContactMatches(TypedDict):
    """The result of a search for an email address."""

    userIds: list[str]
    """The IDs of up to 100 users who have the address."""
    complete: bool
    """Whether the search covered every contact. It is `False` while Herald checks its index, after
    a node has started or data was lost.
    """


class _Unsubscribe(TypedDict):
    kind: str
    """The kind that it applied to, or `*` for all kinds."""
    how: str
    """How the user unsubscribed: `link`, `panel`, `complaint`, `backend`, `import` or `unknown`."""


class Unsubscribe(_Unsubscribe, total=False):
    """An unsubscribe that `resubscribe` has ended."""

    workspace: str
    """The workspace that it applied to, if it applied to only one."""
    at: int
    """When the user unsubscribed, in Unix milliseconds, if that is known."""


class _KindCounts(TypedDict):
    kind: str
    """The kind. It is empty for notifications without one."""
    stored: int
    """The number of stored notifications."""
    read: int
    """The number of notifications that were read."""
    emailed: int
    """The number of notifications whose last email was accepted by the mail server and didn't
    bounce.
    """
    failed: int
    """The number of notifications whose last email was rejected, bounced or exhausted its retries.
    It includes email-only notifications whose user has no address, or a blocked one.
    """
    usersOff: int
    """The number of users who currently have this kind, or its email, turned off."""


class KindCounts(_KindCounts, total=False):
    """The statistics for one kind of notification. A group counts as one notification."""

    label: str
    """The kind's label in the kinds file."""
    emailOnly: int
    """The number of stored notifications that are email-only, and so are never read."""
    usersOffByName: int
    """How many of those users turned off this kind or its category specifically, rather than all
    kinds.
    """
    usersLeft: int
    """The number of users who unsubscribed from all email, or from all of a workspace's email,
    through an email of this kind.
    """


class _StatsWorkspace(TypedDict):
    id: str
    """The workspace's ID."""


class StatsWorkspace(_StatsWorkspace, total=False):
    """A workspace for which there are statistics."""

    name: str
    """The workspace's name, if it is registered."""


class _KindStats(TypedDict):
    users: int
    """The number of users who have notifications or preferences, whatever the period."""
    sampled: bool
    """Whether the numbers are estimates from a sample, which can happen with over 2,000 users."""
    countedAt: str
    """When the numbers were counted, in RFC 3339 format."""
    kinds: list[KindCounts]
    """The statistics for each kind, starting with the kind that has the most notifications."""


class KindStats(_KindStats, total=False):
    """A set of statistics about the stored notification history, by kind.

    It can be up to five minutes old.
    """

    sampleSize: int
    """The number of users in the sample."""
    usersAllOff: int
    """The number of users who have turned off email as a whole."""
    truncated: bool
    """Whether rare kinds, or the oldest notifications of very large inboxes, were left out."""
    completeSince: str
    """Set if the numbers may cover only a part of the period. Notifications up to this time may
    have been removed.
    """
    workspaces: list[StatsWorkspace]
    """The workspaces for which there are statistics. It is set only if you didn't select a
    workspace.
    """


class _Flow(TypedDict):
    workspace: Optional[str]
    """The workspace, or `None` for notifications without one."""
    kind: Optional[str]
    """The kind, or `None` for digests and for notifications without a kind."""
    waiting: int
    """The number of waiting messages. It can be an estimate."""


class Flow(_Flow, total=False):
    """The part of a queue that comes from one source, which is a workspace and a kind."""

    digest: bool
    """Whether these messages are the workspace's digests. You can't discard those as a source of
    their own.
    """
    discarded: bool
    """Whether `discard_messages` has covered both the oldest and the newest message."""
    locked: bool
    """Whether the kind's email is locked. To discard locked email, you must name its kind."""
    since: int
    """When the notification of the first message in line was sent, in Unix milliseconds."""


FlowSpan = TypedDict("FlowSpan", {"from": int, "to": int, "count": int})
"""A period in the activity of one source.

`from` and `to` are the times of its first and last notification, in Unix milliseconds. `count` is
the number of recipients.
"""


class _RecentFlow(TypedDict):
    workspace: Optional[str]
    """The workspace, or `None` for notifications without one."""
    kind: Optional[str]
    """The kind, or `None` for notifications without one."""
    count: int
    """The number of recipients in the last 24 hours."""
    course: list[FlowSpan]
    """The source's volume over time, oldest period first. A period ends where the rate changes."""
    burst: FlowSpan
    """The period that stands out most, such as a spike."""


class RecentFlow(_RecentFlow, total=False):
    """An estimate of how much email and how many push notifications one source has requested
    recently, whether or not they were sent.

    A source is a workspace and a kind.
    """

    surge: bool
    """Whether that period is a spike: recent, unusually large and not discarded."""
    discarded: bool
    """Whether `discard_messages` has covered that period."""
    discards: list[FlowSpan]
    """The periods that recent discards cover, earliest first. They may overlap."""
    locked: bool
    """Whether the kind's email is locked. To discard locked email, you must name its kind."""


class _WideFlow(TypedDict):
    workspace: Optional[str]
    """The workspace. It is `None` with `allWorkspaces`, and for notifications without one."""
    kind: Optional[str]
    """The kind. It is `None` with `allKinds`, and for notifications without one."""
    count: int
    """The number of recipients in the last 24 hours."""
    course: list[FlowSpan]
    """The volume over time, oldest period first."""
    burst: FlowSpan
    """The period that stands out most."""
    waiting: dict[str, int]
    """The number of queued messages on each channel."""


class WideFlow(_WideFlow, total=False):
    """The sum of several sources: one kind in all workspaces, or all kinds in one workspace.

    It leaves out what you have discarded.
    """

    allWorkspaces: bool
    """Whether this is the sum of one kind in all workspaces."""
    allKinds: bool
    """Whether this is the sum of all kinds in one workspace."""
    surge: bool
    """Whether that period is a spike that doesn't come mostly from one source."""
    since: int
    """When the oldest queued message was sent to Herald, in Unix milliseconds."""


class _SendingQueue(TypedDict):
    waiting: int
    """The number of waiting messages, including retries and resends."""
    oldestAgeMs: int
    """How long the oldest message has been due, in milliseconds."""
    flows: list[Flow]
    """The ten sources with the most waiting messages, largest first. Discarded ones come last."""


class SendingQueue(_SendingQueue, total=False):
    """The queue of one channel."""

    discarded: int
    """How many of the waiting messages you have discarded, at least. They won't go out."""


class _Sending(TypedDict):
    paused: bool
    """Whether `pause_sending` has paused sending. It doesn't reflect a node's own `HERALD_SENDING`
    setting.
    """
    notDue: int
    """An estimate of how many fallbacks and digests aren't due yet. A value of 0 is exact."""
    channels: dict[str, SendingQueue]
    """The queue of each channel: `email`, `webpush`, `mobile`, `webhook` and custom channels."""
    recent: list[RecentFlow]
    """The sources with the most recipients in the last 24 hours, and in the last ten minutes."""


class Sending(_Sending, total=False):
    """The state of outgoing email and push notifications, across all nodes."""

    wide: list[WideFlow]
    """Up to ten sums of several sources that have a spike or queued messages, spikes first."""
    detail: str
    """Why sending is paused, and how to resume it. It is present only during a pause."""


class _PauseResult(TypedDict):
    paused: bool
    """Whether sending is now paused."""


class PauseResult(_PauseResult, total=False):
    """The result of `pause_sending` or `resume_sending`."""

    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """


class _DiscardResult(TypedDict):
    before: int
    """The end of the discarded period, in Unix milliseconds. Notifications from this time on are
    sent as usual.
    """


class DiscardResult(_DiscardResult, total=False):
    """The result of `discard_messages`."""

    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """


class MemberChange(TypedDict, total=False):
    """A change to the members of a topic."""

    add: Iterable[UserId]
    """The IDs of any number of users to add."""
    remove: Iterable[UserId]
    """The IDs of any number of users to remove."""
    recall: bool
    """Also recalls (deletes) the notifications that the removed users got through this topic,
    unless another of their topics got the same broadcast.
    """


class _MemberCount(TypedDict):
    members: int
    """The number of members after the change."""


class MemberCount(_MemberCount, total=False):
    """The result of `change_members`."""

    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """


class _Broadcast(TypedDict):
    id: str
    """The broadcast's ID."""
    state: Literal["scheduled", "running", "paused", "done", "recalled"]
    """One of `scheduled`, `running`, `paused`, `done` and `recalled`."""
    delivered: int
    """The number of copies that have been stored in inboxes."""
    skipped: int
    """The number of members who were skipped because of their preferences."""
    deliverAt: str
    """When the broadcast is or was due, in RFC 3339 format."""


class Broadcast(_Broadcast, total=False):
    """The status of a broadcast, which is a notification to topics or to everyone."""

    failed: int
    """The number of members who got no copy because their Redis keys hold another program's data.
    """
    workspace: str
    """The notification's workspace."""
    kind: str
    """The notification's kind."""
    about: str
    """Your name for the resource that the notification is about."""
    ref: str
    """Your name for the event within that resource."""
    topics: list[str]
    """The topics that the broadcast was sent to."""
    everyone: bool
    """Whether the broadcast is an announcement to all users."""
    members: int
    """The sum of the topics' sizes when the broadcast began."""
    reason: str
    """Why the broadcast is paused."""
    changing: Literal["edit", "recall"]
    """Set to `edit` or `recall` until that change has reached every copy."""
    finishedAt: str
    """When the broadcast finished, in RFC 3339 format."""
    expiresAt: str
    """When an announcement ends, in RFC 3339 format."""
    warnings: list[str]
    """Descriptions of anything that Herald accepted but that probably won't work as you intended.
    """


class BroadcastList(TypedDict):
    """The result of `list_broadcasts`."""

    broadcasts: list[Broadcast]
    """Up to 100 unfinished broadcasts, starting with those that have begun."""
    unfinished: int
    """The total number of unfinished broadcasts."""


class _Session(TypedDict):
    handle: str
    """The name by which you update or revoke the session. It grants no access."""
    userId: str
    """The user's ID."""
    createdAt: str
    """When the session was created, in RFC 3339 format."""
    lastUsedAt: str
    """When the session was last used, in RFC 3339 format."""
    expiresAt: str
    """When the session expires unless it is used again, in RFC 3339 format."""
    absoluteExpiresAt: str
    """When the session expires even if it is in use, in RFC 3339 format."""


class Session(_Session, total=False):
    """A user's login to the gateway."""

    sessionId: str
    """The secret to set as the browser's cookie. Only `create_session` returns it."""
    data: dict[str, Any]
    """The fields that your backend has stored with the session."""


class _LogoutResult(TypedDict):
    revoked: int
    """The number of gateway sessions that were ended. After a retry, it covers only the last
    attempt."""


class LogoutResult(_LogoutResult, total=False):
    """The result of `logout_user`."""

    appLoginsKept: bool
    """Whether Herald accepts your app's own cookies, which work until your app ends their
    sessions."""


class _PushSubscription(TypedDict):
    id: str
    """The subscription's ID."""
    host: str
    """The host of the browser's push service."""
    renewedAt: str
    """When a page last renewed the subscription, in RFC 3339 format."""


class PushSubscription(_PushSubscription, total=False):
    """A browser in which a user has subscribed to Web Push."""

    origin: str
    """The origin of the page that subscribed."""
    locale: str
    """The language of the browser's push notifications."""
    session: str
    """The handle of the session that subscribed."""
    suspended: bool
    """Whether the browser gets no push notifications until a page renews the subscription."""


class _DeviceRegistration(TypedDict):
    app: str
    """The name of your app in `HERALD_MOBILE_APPS_FILE`."""
    token: str
    """The device's push token from FCM, APNs or Expo."""


class DeviceRegistration(_DeviceRegistration, total=False):
    """A device to register for mobile push."""

    locale: str
    """The device's language, which selects a message's translation."""
    platform: Literal["ios", "android"]
    """Either `ios` or `android`. Herald keeps the app's badge in step with the inbox only on iOS.
    You don't have to set it for APNs.
    """


class _Device(TypedDict):
    id: str
    """The device's ID."""
    app: str
    """The name of your app in `HERALD_MOBILE_APPS_FILE`."""
    renewedAt: str
    """When the device was last registered, in RFC 3339 format."""


class Device(_Device, total=False):
    """A device that is registered for mobile push. Herald never returns its token."""

    locale: str
    """The device's language."""
    platform: Literal["ios", "android"]
    """Either `ios` or `android`, if the platform is known."""
    suspended: bool
    """Whether the device gets no push notifications because Herald can't confirm that its user is
    still logged in.
    """


class Presence(TypedDict, total=False):
    """A user's online status, across all nodes."""

    userId: str
    """The user's ID. Only `query_presence` sets it."""
    online: bool
    """Whether the user has an open connection."""
    connections: int
    """The number of open connections."""
    nodes: int
    """The number of nodes that the user is connected to."""
    error: str
    """Set instead of the status if the user's shard of a Redis Cluster is down."""


class Digest(TypedDict):
    """A digest of notifications in a webhook event."""

    window: int
    """The ID of the digest window. It stays the same when Herald retries."""
    count: int
    """The number of notifications in the digest, which can be more than are listed."""
    notifications: list[InboxItem]
    """Up to 50 of the notifications, newest first."""


class _WebhookThing(TypedDict):
    id: int
    """The notification's ID."""
    about: str
    """Your name for the resource that the notification is about."""


class WebhookThing(_WebhookThing, total=False):
    """The resource that one of a webhook event's notifications is about."""

    workspace: str
    """The notification's workspace."""
    ref: str
    """Your name for the event within that resource."""


class _WebhookData(TypedDict):
    userId: str
    """The user's ID."""


class WebhookData(_WebhookData, total=False):
    """The payload of a webhook event. The event's type determines which fields are set."""

    id: int
    """The notification's ID, in `notification.unacked` and `notification.action`."""
    ids: list[int]
    """The notifications' IDs, in `notification.read` and `notification.expired`."""
    things: list[WebhookThing]
    """The resources that the notifications in `ids` are about."""
    upTo: int
    """The ID up to which the user has read everything. A `notification.read` event has either this
    field or `ids`.
    """
    count: int
    """The number of notifications up to `upTo` that were unread until then. In `channel.message`,
    it is the number of notifications in a digest, and otherwise 1.
    """
    action: str
    """The ID of the button that the user clicked, in `notification.action`."""
    notification: InboxItem
    """The notification, in `notification.unacked` and `notification.action`. For a digest, it is
    the newest one.
    """
    digest: Digest
    """The digest, if a `notification.unacked` event covers one."""
    email: str
    """The suppressed address, in `contact.bounced`."""
    detail: str
    """The reason for the bounce, in `contact.bounced`."""
    channel: str
    """The name of the custom channel, in `channel.message`."""
    workspace: str
    """The workspace of a `channel.message`. A digest never covers several workspaces."""
    locale: str
    """The user's language, in `channel.message`, if their link or their contact has one."""
    urgency: Literal["low", "normal", "high"]
    """The urgency of a `channel.message`: `low`, `normal` or `high`."""
    title: str
    """The translated title of a `channel.message`. It is plain text that can come from your users,
    so escape it for your provider.
    """
    text: str
    """The translated text of a `channel.message`. Like the title, it is plain and unescaped."""
    url: str
    """The link to open, if a `channel.message` has one."""
    notifications: list[InboxItem]
    """The notifications of a `channel.message`, newest first: up to 50, and as many as fit in 64
    KiB.
    """


class WebhookEvent(TypedDict):
    """An event that Herald sends to your webhook."""

    id: str
    """The event's ID. It stays the same when Herald retries, so use it to ignore duplicates."""
    type: str
    """One of `notification.unacked`, `notification.action`, `notification.read`,
    `notification.expired`, `user.online`, `user.offline` and `contact.bounced`. The URL of a
    custom channel gets `channel.message`.
    """
    timestamp: str
    """When the event happened, in RFC 3339 format."""
    data: WebhookData
    """The event's details."""


class _LiveResource(TypedDict):
    about: Union[str, int]
    """Your name for the resource, such as `ticket:17`."""


class _LiveUpdate(_LiveResource):
    message: Any
    """The content: any JSON value of up to 64 KiB."""


class LiveUpdate(_LiveUpdate, total=False):
    """A live update of a resource."""

    workspace: Union[str, int]
    """The resource's workspace. The same name in another workspace, or in none, is another
    resource.
    """
    version: int
    """An integer from 0 to 2^53, such as a row's version. Herald drops the update unless it is
    higher than the stored version. An update without one always wins.
    """
    ttl: Duration
    """How long Herald keeps the update, at most 30 days. Without it, the update lasts an hour, and
    for as long as it is watched."""


class _LiveUpdateResult(TypedDict):
    ok: bool
    """Always `True`."""
    seq: int
    """The number of the update that is now stored. Compare it only for equality."""


class LiveUpdateResult(_LiveUpdateResult, total=False):
    """The result of a live update."""

    stale: bool
    """Whether the update was dropped, because its `version` wasn't higher than the stored one."""


class _LiveAppend(_LiveResource):
    append: Sequence[Any]
    """One or more JSON values, of up to 64 KiB together."""


class LiveAppend(_LiveAppend, total=False):
    """An addition to a resource's list of messages."""

    workspace: Union[str, int]
    """The resource's workspace. The same name in another workspace, or in none, is another
    resource.
    """
    id: Union[str, int]
    """Your own ID for this append, of up to 128 bytes. Herald adds nothing if one of the resource's
    last 1,000 appends had it, so you can repeat the whole call. The default is a random ID.
    """
    ttl: Duration
    """How long Herald keeps the whole list, at most 30 days. Without it, the append never shortens
    the list's life.
    """


class _LiveAppendResult(TypedDict):
    ok: bool
    """Always `True`."""
    seq: int
    """The number of the resource's newest update or append. Compare it only for equality."""


class LiveAppendResult(_LiveAppendResult, total=False):
    """The result of an append."""

    duplicate: bool
    """Whether nothing was added, because an earlier append had the same `id`."""


class LiveAccess(_LiveResource, total=False):
    """A change to who may watch a resource. It needs `allow`, `deny` or both."""

    workspace: Union[str, int]
    """The resource's workspace. The same name in another workspace, or in none, is another
    resource.
    """
    noWorkspace: bool
    """Says that the resource has no workspace. Without it, the call fails with the code
    `workspace_required` if the name is in use only in workspaces.
    """
    allow: Iterable[UserId]
    """The users who may watch the resource."""
    deny: Iterable[UserId]
    """The users who lose access, even if they are in `allow`. They get no new grant for ten
    seconds.
    """
    ttl: Duration
    """How long the grants last. The default is an hour, and the maximum is a day. A grant never
    shortens an earlier one.
    """
    viewers: bool
    """Lists the allowed users as viewers while they watch, and shows them the other viewers.
    `False` ends that. Without it, a grant that is still running keeps its value."""


class LiveAccessResult(TypedDict):
    """The result of a change to who may watch a resource."""

    ok: bool
    """Always `True`."""
    seq: int
    """The number of the stored update, or 0 if there is none. Pass it to the page as `since`."""
    refused: list[str]
    """The users in `allow` who got no grant, because they were denied in the last ten seconds."""


class LiveViewers(TypedDict):
    """The viewers of a live resource."""

    count: int
    """The number of viewers. A user counts once for all of their connections."""
    users: list[str]
    """The IDs of up to 100 of the viewers."""


class _LiveState(TypedDict):
    seq: int
    """The number of the stored update, or 0 if there is none."""
    viewers: LiveViewers
    """Who is watching, among the users whose grant has `viewers`."""


class LiveState(_LiveState, total=False):
    """The current state of a live resource."""

    message: Any
    """The message of the stored update. It is absent if there is none, or if the list has appends.
    """
    messages: list[Any]
    """The whole list, oldest first, once it has appends."""
    trimmed: bool
    """Whether the list has lost its beginning, because it grew beyond 512 KiB."""
