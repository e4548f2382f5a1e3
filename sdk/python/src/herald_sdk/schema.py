"""The JSON of docs/openapi.yaml, with its field names. tests/sdk compares the fields with it.

A class whose name begins with an underscore holds the required fields of another, because
Python 3.9 has no NotRequired.
"""

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal, Optional, TypedDict, Union

UserId = Union[str, int]
"""1-128 bytes without control characters. A number means its decimal string."""
Duration = Union[int, str, timedelta]
"""Seconds, a timedelta, or a string such as "10m" or "1d"."""


class _Actor(TypedDict):
    id: UserId


class Actor(_Actor, total=False):
    name: str
    avatar: str


class _GroupEvent(TypedDict):
    key: Union[str, int]


class GroupEvent(_GroupEvent, total=False):
    """Counts a notification in the user's unread item with the same key."""

    actor: Actor


class Group(TypedDict):
    key: str
    count: int
    actorCount: int
    actors: list[Actor]


class _Fallback(TypedDict):
    after: Duration


class Fallback(_Fallback, total=False):
    """How to reach a user who does not have a notification in time."""

    unless: Literal["acked", "seen", "read", "never"]
    via: Sequence[Literal["webpush", "mobile", "webhook", "email"]]
    digest: Duration
    digestBy: Literal["about"]


class Translation(TypedDict, total=False):
    """A message's strings in one language. Missing ones come from the message."""

    title: str
    text: str
    body: str
    url: str
    actions: Mapping[str, Union[str, Mapping[Literal["label", "url"], str]]]
    """By action id: a label, or a label and a URL."""


Translations = Mapping[str, Translation]
"""The field "translations" of a message, by language tag, such as "de" or "pt-BR".

Give the message a "lang" too, the tag of its own text, so that fr-CA finds fr-FR.
"""


class PushOptions(TypedDict, total=False):
    """The field "push" of a message. What is invalid is left out, with a warning."""

    data: Mapping[str, Union[str, int, float, bool]]
    """Reaches the app as strings, also in Web Push. Up to 1,024 bytes as JSON."""
    sound: Union[str, Literal[False]]
    """The sound file that an iPhone plays, or False for none."""
    androidChannel: str
    """The id of a channel that the Android app has created."""


class EmailReader(TypedDict, total=False):
    """The values of an e-mail that may differ by reader."""

    subject: str
    fromName: str
    """The author."""
    replyTo: str
    headers: Mapping[str, Union[str, int]]
    """List-Id, List-Archive, List-Post, and names with one of HERALD_EMAIL_HEADER_PREFIXES."""


class Email(EmailReader, total=False):
    """The content of a notification's e-mail. An edit replaces html, text and subject."""

    html: str
    """A fragment of up to 256 KiB, which the gateway cleans."""
    text: str
    """Up to 64 KiB. By default it is written from html."""
    readers: Mapping[Any, EmailReader]
    """By user id. The only place for personal tokens."""


class _Message(TypedDict):
    message: Any


_Except = TypedDict("_Except", {"except": Sequence[UserId]}, total=False)


class Notification(_Message, _Except, total=False):
    """What to publish. It needs exactly one of userId, userIds, topics and everyone."""

    userId: UserId
    userIds: Sequence[UserId]
    """Any number of users. Duplicates are dropped."""
    topics: Sequence[str]
    everyone: bool
    kind: str
    ttl: Duration
    ephemeral: bool
    inbox: bool
    workspace: Union[str, int]
    about: Union[str, int]
    """Your name for the thing, such as "issue:17"."""
    ref: Union[str, int]
    """Your name for this event within the thing."""
    collapseKey: Union[str, int]
    group: GroupEvent
    fallback: Fallback
    email: Email
    urgency: Literal["low", "normal", "high"]
    deliverAt: Union[datetime, str]
    """A datetime needs a time zone."""
    delay: Duration


class _Receipt(TypedDict):
    ok: bool


class Receipt(_Receipt, total=False):
    """The result of a publish, of an item of a batch, or for one of several users."""

    userId: str
    id: int
    nodes: int
    online: bool
    skipped: Literal["muted", "quiet"]
    scheduled: str
    deliverAt: str
    broadcast: str
    acknowledged: bool
    failedOpen: bool
    warnings: list[str]
    error: str
    results: list["Receipt"]


class _InboxItem(_Message):
    type: Literal["notification"]
    id: int
    prev: int
    ts: int


class InboxItem(_InboxItem, total=False):
    """A notification as its user gets it. Times are Unix ms."""

    expiresAt: int
    rev: int
    action: str
    collapseKey: str
    emailId: str
    unless: Literal["never"]
    workspace: str
    about: str
    ref: str
    group: Group
    kind: str
    urgency: Literal["low", "high"]
    traceparent: str
    broadcast: str
    sentAt: int
    """When the broadcast was published or came due."""
    quiet: bool
    read: bool
    archived: bool


class _DeviceReceipt(TypedDict):
    device: str
    written: bool
    acknowledged: bool
    read: bool


class DeviceReceipt(_DeviceReceipt, total=False):
    """What a device has done with a notification. Times are Unix ms."""

    writtenAt: int
    acknowledgedAt: int
    hidden: bool
    readAt: int


class _Delivery(TypedDict):
    outcome: str
    at: int


class Delivery(_Delivery, total=False):
    """The outcome of a fallback by push, webhook or e-mail."""

    status: int
    subscription: str
    host: str
    detail: str
    retryAt: int
    paused: bool


class _NotificationStatus(InboxItem):
    acknowledged: bool
    devices: list[DeviceReceipt]
    push: list[Delivery]
    webhook: Optional[Delivery]


class NotificationStatus(_NotificationStatus, total=False):
    """A notification, and who has it."""

    inbox: bool
    channels: dict[str, list[Delivery]]


class _ScheduledNotification(_Message):
    id: str
    deliverAt: str


class ScheduledNotification(_ScheduledNotification, total=False):
    kind: str
    ttl: int
    ephemeral: bool
    inbox: bool
    collapseKey: str
    workspace: str
    about: str
    ref: str
    group: GroupEvent
    urgency: Literal["low", "high"]
    fallback: Fallback
    traceparent: str
    broadcast: str


class _InboxCounts(TypedDict):
    unread: int
    kinds: dict[str, int]
    workspaces: dict[str, int]


class InboxCounts(_InboxCounts, total=False):
    """Numbers of unread notifications."""

    about: dict[str, int]
    """By the things that the call has named."""


class _Mute(TypedDict):
    about: str
    mutedAt: int


class Mute(_Mute, total=False):
    """A thing that a user has muted. Times are Unix ms."""

    workspace: str
    notification: InboxItem
    """The newest one that is left, without its marks."""


class ReadSelection(TypedDict, total=False):
    """What to mark as read. It needs at least one field."""

    upTo: int
    shownKinds: Sequence[str]
    """Reads `about` as a stacked row does that showed the labels of these kinds."""
    workspace: Union[str, int]
    kind: str
    """One kind, which is added to `kinds`."""
    kinds: Sequence[str]
    about: Union[str, int]
    ref: Union[str, int]


class _Marks(TypedDict):
    ids: Sequence[int]


class Marks(_Marks, total=False):
    """Marks for one or more notifications. It needs read or archived."""

    read: bool
    archived: bool


class Counts(TypedDict):
    """An inbox after marking. It is read up to the id `read`."""

    read: int
    unread: int
    unseen: int


_Times = TypedDict("_Times", {"from": str, "to": str})


class QuietHours(_Times, total=False):
    timezone: str


class _Kind(TypedDict):
    kind: str


class Kind(_Kind, total=False):
    label: Union[str, dict[str, str]]
    locked: bool
    lockedChannels: list[str]
    channels: list[str]
    """The only channels that a settings page offers for it."""
    ignoreMutes: bool
    oneClick: Literal["thing", "entry"]
    default: dict[str, bool]


EmailSchedule = Literal["immediate", "daily", "weekly"]


class Preferences(TypedDict, total=False):
    muted: Sequence[str]
    channels: dict[str, dict[str, bool]]
    """On or off, by kind pattern and channel."""
    quietHours: QuietHours
    """Not in a workspace's preferences."""
    emailSchedule: dict[str, EmailSchedule]
    """By kind pattern. A replacement that leaves it out keeps it."""
    digestAt: str
    """Such as "09:00". A replacement that leaves it out keeps it. Not for a workspace."""
    unsubscribed: list[str]
    """Patterns whose e-mail stays off until it is turned on by name. Writes ignore it."""
    kinds: list[Kind]
    """The catalogue. Writes ignore it."""
    warnings: list[str]
    """In the result of a write, which ignores it."""


class PreferencesPatch(TypedDict, total=False):
    """A JSON merge patch: None removes."""

    muted: Optional[Sequence[str]]
    channels: Optional[Mapping[str, Optional[Mapping[str, Optional[bool]]]]]
    quietHours: Optional[Mapping[str, Optional[str]]]
    emailSchedule: Optional[Mapping[str, Optional[EmailSchedule]]]
    digestAt: Optional[str]


class _WorkspaceOff(TypedDict):
    id: str


class WorkspaceOff(_WorkspaceOff, total=False):
    """A workspace whose preferences turn a user's e-mail off."""

    name: str
    """If the workspace is registered, and the user has a notification in it."""
    partly: bool
    """Only for some kinds."""


class _WorkspaceChanged(TypedDict):
    id: str


class WorkspaceChanged(_WorkspaceChanged, total=False):
    """A workspace for which a user has preferences."""

    name: str
    """If the workspace is registered, and the user has a notification in it."""
    schedules: list[EmailSchedule]
    """The distinct values of its `emailSchedule`."""
    emailSchedule: dict[str, EmailSchedule]
    """Those schedules by pattern."""
    switches: bool
    """It has `muted` or `channels`."""


class _PreferenceOptions(TypedDict):
    channels: list[str]
    schedules: list[EmailSchedule]
    timezone: str
    """Of the user's digests."""


class PreferenceOptions(_PreferenceOptions, total=False):
    """What a settings page can offer a user."""

    workspaceName: str
    """If the workspace is registered, and the user has a notification in it."""
    address: Literal["missing", "suppressed"]
    """If e-mail cannot reach the user."""
    asPublished: list[str]
    """The patterns whose "immediate" in emailSchedule only exempts them from a wider schedule."""
    browsers: int
    """How many have subscribed to Web Push. Only without a workspace."""
    workspacesChanged: list[WorkspaceChanged]
    """Up to 50. Only without a workspace."""
    workspacesOff: list[WorkspaceOff]
    """Up to 50. Only without a workspace."""


class _Workspace(TypedDict):
    name: str


class Workspace(_Workspace, total=False):
    """The name and look of a workspace's e-mails. The defaults are the deployment's settings."""

    logoUrl: Optional[str]
    accent: Optional[str]
    """Such as "#2b5fde"."""
    replyTo: Optional[str]
    appUrl: Optional[str]
    """The base of relative links in e-mails. The bell resolves them against the page."""
    warnings: list[str]
    """In the result of a write, which ignores it."""


class _LeaveResult(TypedDict):
    recalled: int
    topicsLeft: int


class LeaveResult(_LeaveResult, total=False):
    """What the last attempt to leave a workspace has removed."""

    warnings: list[str]


class Bounce(TypedDict):
    at: int
    detail: str


class _Contact(TypedDict):
    email: str


class Contact(_Contact, total=False):
    locale: str
    timezone: str
    """Of the times in e-mail, such as "Europe/Berlin"."""
    bounced: Bounce
    """From get_contact, while the address is suppressed. set_contact ignores it."""


class _EmailEvent(TypedDict):
    email: str
    type: Literal["bounce", "complaint"]


class EmailEvent(_EmailEvent, total=False):
    """A permanent bounce or a spam complaint."""

    detail: str
    """The receiving server's reply."""


class _TimelineStep(TypedDict):
    state: Literal["pending", "sent", "skipped", "failed"]
    at: Optional[int]
    """Until when it is pending, or when it ended, in Unix ms."""
    reason: str
    detail: str


class TimelineStep(_TimelineStep, total=False):
    """What became of a notification on a channel, or at one of its receivers."""

    plainDetail: str
    """`detail` in support's words."""
    receivers: dict[str, "TimelineStep"]
    messageId: str
    """An e-mail's Message-ID, if it is known."""


class _TimelineEntry(TypedDict):
    userId: str
    sentAt: int
    deliveredAt: Optional[int]
    readAt: Optional[int]
    cause: str
    text: str
    channels: dict[str, TimelineStep]


class TimelineEntry(_TimelineEntry, total=False):
    """What became of one notification. Times in numbers are Unix ms."""

    id: int
    kind: str
    workspace: str
    about: str
    ref: str
    title: str
    broadcast: str
    at: str
    advice: str
    note: str
    also: str
    workspaceName: str
    group: int
    """The same for all events of a group."""
    groupCount: int
    plainText: str
    """`text` in support's words."""
    plainNote: str
    """`note` in support's words."""
    plainAdvice: str
    """The advice without HTTP requests."""


class _TimelineScheduled(TypedDict):
    id: str
    deliverAt: str


class TimelineScheduled(_TimelineScheduled, total=False):
    kind: str
    workspace: str
    about: str
    ref: str
    title: str
    workspaceName: str


class _TimelineFinding(TypedDict):
    reason: str
    """Such as "turned_off", or "ok"."""
    text: str


class TimelineFinding(_TimelineFinding, total=False):
    """Why a user gets no e-mail, or that nothing is wrong."""

    advice: str
    plainText: str
    """`text` in support's words."""
    plainAdvice: str
    """`advice` in support's words."""


class TimelineSummary(TypedDict):
    """How things stand for a user now."""

    email: TimelineFinding


class TimelineRepair(TypedDict):
    """A resubscribe or a resend, and who made it."""

    at: str
    text: str


class _Timeline(TypedDict):
    notifications: list[TimelineEntry]
    next: Optional[int]
    """The next page's `before`."""
    contact: Optional[Contact]
    storedPreferences: Optional[Preferences]
    topics: list[str]
    mobileDevices: list["Device"]
    scheduled: list[TimelineScheduled]


class Timeline(_Timeline, total=False):
    """A page of what became of a user's notifications, newest first."""

    note: str
    moreTopics: bool
    summary: TimelineSummary
    """A node of 0.7.0 sends none."""
    repairs: list[TimelineRepair]
    """The last 20, newest first."""


class Failure(TypedDict):
    """A message that has failed for good, at one receiver. `at` is in Unix milliseconds."""

    userId: str
    notification: int
    channel: str
    at: int
    reason: str
    detail: str


class FailurePage(TypedDict):
    """A page of failures, newest first. `next` is the next page's `before`."""

    failures: list[Failure]
    next: Optional[str]


class ContactMatches(TypedDict):
    """The list of users who have an address."""

    userIds: list[str]
    """At most 100."""
    complete: bool
    """False while the index may lack a contact."""


class _Unsubscribe(TypedDict):
    kind: str
    """A kind, or "*" for all."""
    how: str
    """One of link, panel, complaint, backend, import and unknown."""


class Unsubscribe(_Unsubscribe, total=False):
    """An unsubscribe that has ended."""

    workspace: str
    at: int
    """When it was made, in Unix ms."""


class _KindCounts(TypedDict):
    kind: str
    stored: int
    read: int
    emailed: int
    failed: int
    usersOff: int
    """The users who have the kind or its e-mail turned off now."""


class KindCounts(_KindCounts, total=False):
    """One kind's figures. A group counts as one notification."""

    label: str
    usersOffByName: int
    """Those of usersOff who chose this kind or its category, and not only "*"."""
    usersLeft: int
    """The users who unsubscribed from everything through an e-mail with this kind."""


class _StatsWorkspace(TypedDict):
    id: str


class StatsWorkspace(_StatsWorkspace, total=False):
    """A workspace that has figures."""

    name: str


class _KindStats(TypedDict):
    users: int
    sampled: bool
    """All numbers are estimates."""
    countedAt: str
    kinds: list[KindCounts]


class KindStats(_KindStats, total=False):
    """The stored history by kind. It may be five minutes old."""

    sampleSize: int
    usersAllOff: int
    """The users who have turned e-mail off as a whole."""
    truncated: bool
    """Rare kinds, or the oldest notifications of very large inboxes, are left out."""
    workspaces: list[StatsWorkspace]


class _Flow(TypedDict):
    workspace: Optional[str]
    kind: Optional[str]
    waiting: int
    """It may be an estimate."""


class Flow(_Flow, total=False):
    """The queued messages of one workspace and kind."""

    digest: bool
    """These are the workspace's digests, which cannot be discarded as a flow."""
    discarded: bool
    """A discard covers its oldest and newest message."""
    locked: bool
    """Its kind's e-mail is locked, so a discard must name the kind."""
    since: int
    """When its first message in line was published, in Unix milliseconds."""


FlowSpan = TypedDict("FlowSpan", {"from": int, "to": int, "count": int})
"""The recipients from one publish to another, in Unix milliseconds."""


class _RecentFlow(TypedDict):
    workspace: Optional[str]
    kind: Optional[str]
    count: int
    """Recipients in the last 24 hours."""
    course: list[FlowSpan]
    """Oldest first."""
    burst: FlowSpan
    """The time that stands out most, such as a flood."""


class RecentFlow(_RecentFlow, total=False):
    """An estimate of what a workspace and kind has published for e-mail and pushes."""

    surge: bool
    """The burst is recent, large and not discarded."""
    discarded: bool
    """A discard covers the burst."""
    locked: bool


class SendingQueue(TypedDict):
    """One channel's queue."""

    waiting: int
    """Includes retries and resends."""
    oldestAgeMs: int
    """How long the oldest message has been due."""
    flows: list[Flow]
    """The ten largest, largest first."""


class Sending(TypedDict):
    """What all nodes have yet to send."""

    paused: bool
    """By pause_sending, not by a node's own HERALD_SENDING."""
    notDue: int
    """About how many fallbacks and digests are waiting for their time. 0 means there are none."""
    channels: dict[str, SendingQueue]
    """By name: email, webpush and mobile."""
    recent: list[RecentFlow]
    """The largest flows of the last day and of the last ten minutes."""


class _PauseResult(TypedDict):
    paused: bool


class PauseResult(_PauseResult, total=False):
    warnings: list[str]


class _DiscardResult(TypedDict):
    before: int
    """What is published from this time on is sent as usual. Unix milliseconds."""


class DiscardResult(_DiscardResult, total=False):
    warnings: list[str]


class MemberChange(TypedDict, total=False):
    """Adds and removes any number of a topic's members."""

    add: Iterable[UserId]
    remove: Iterable[UserId]
    recall: bool
    """Also recalls the removed members' copies of the topic's broadcasts."""


class _MemberCount(TypedDict):
    members: int


class MemberCount(_MemberCount, total=False):
    """A topic's size after a change."""

    warnings: list[str]


class _Broadcast(TypedDict):
    id: str
    state: Literal["scheduled", "running", "paused", "done", "recalled"]
    delivered: int
    skipped: int
    deliverAt: str


class Broadcast(_Broadcast, total=False):
    failed: int
    workspace: str
    kind: str
    about: str
    ref: str
    topics: list[str]
    everyone: bool
    members: int
    reason: str
    changing: Literal["edit", "recall"]
    finishedAt: str
    expiresAt: str
    warnings: list[str]


class BroadcastList(TypedDict):
    """Up to 100 unfinished broadcasts, and how many there are in all."""

    broadcasts: list[Broadcast]
    unfinished: int


class _Session(TypedDict):
    handle: str
    userId: str
    createdAt: str
    lastUsedAt: str
    expiresAt: str
    absoluteExpiresAt: str


class Session(_Session, total=False):
    sessionId: str
    """The secret for the cookie. Only create_session returns it."""
    data: dict[str, Any]


class _PushSubscription(TypedDict):
    id: str
    host: str
    renewedAt: str


class PushSubscription(_PushSubscription, total=False):
    origin: str
    locale: str
    session: str
    suspended: bool


class _DeviceRegistration(TypedDict):
    app: str
    """A name in HERALD_MOBILE_APPS_FILE."""
    token: str


class DeviceRegistration(_DeviceRegistration, total=False):
    """How to reach a phone."""

    locale: str
    platform: Literal["ios", "android"]
    """Only on iOS does the badge follow the inbox. A device of APNs needs none."""


class _Device(TypedDict):
    id: str
    app: str
    renewedAt: str


class Device(_Device, total=False):
    """A phone that gets pushes. The gateway never returns its token."""

    locale: str
    platform: Literal["ios", "android"]
    suspended: bool


class Presence(TypedDict, total=False):
    userId: str
    """Only from query_presence."""
    online: bool
    connections: int
    nodes: int
    error: str
    """Instead of the presence, if the user's shard of a Redis Cluster is down."""


class Digest(TypedDict):
    window: int
    count: int
    notifications: list[InboxItem]


class _WebhookThing(TypedDict):
    id: int
    about: str


class WebhookThing(_WebhookThing, total=False):
    """What one of an event's notifications is about."""

    workspace: str
    ref: str


class _WebhookData(TypedDict):
    userId: str


class WebhookData(_WebhookData, total=False):
    """The event's type decides which fields are present."""

    id: int
    ids: list[int]
    things: list[WebhookThing]
    upTo: int
    count: int
    action: str
    notification: InboxItem
    digest: Digest
    email: str
    detail: str


class WebhookEvent(TypedDict):
    id: str
    """The webhook-id, which stays the same when the gateway retries."""
    type: str
    timestamp: str
    data: WebhookData
