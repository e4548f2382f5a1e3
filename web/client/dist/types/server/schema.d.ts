/** 1–128 bytes without control characters. A number means its decimal string. */
export type UserId = string | number | bigint;
/** Seconds, or a string such as `10m` or `1d`. */
export type Duration = number | string;
/** What to publish. It needs exactly one of `userId`, `userIds`, `topics` and `everyone`. */
export interface Notification {
    userId?: UserId;
    /** Any number of users. Duplicates are dropped. */
    userIds?: readonly UserId[];
    topics?: readonly string[];
    everyone?: boolean;
    /** Up to 1,000 users whom `topics` or `everyone` leaves out. */
    except?: readonly UserId[];
    /** Any JSON up to 64 KiB. The inbox shows `title`, `text`, `url`, `actions`, `lang`, `translations` and more. */
    message: unknown;
    kind?: string;
    ttl?: Duration;
    /** Only for open connections, and not stored. */
    ephemeral?: boolean;
    /** With `false` it is only e-mailed. */
    inbox?: boolean;
    workspace?: string | number;
    /** Your name for the thing, such as `issue:17`. */
    about?: string | number | bigint;
    /** Your name for this event within the thing. */
    ref?: string | number | bigint;
    /** Replaces the user's unread notification with the same key. */
    collapseKey?: string | number;
    group?: GroupEvent;
    fallback?: Fallback;
    email?: Email;
    urgency?: 'low' | 'normal' | 'high';
    deliverAt?: Date | string;
    delay?: Duration;
}
/**
 * The field `translations` of a message, by language tag, such as `de` or `pt-BR`. Give the message a `lang` too,
 * the tag of its own text, so that `fr-CA` finds `fr-FR`.
 */
export type Translations = Record<string, Translation>;
/** A message's strings in one language. Missing ones come from the message. */
export interface Translation {
    title?: string;
    text?: string;
    /** Another name of `text`. */
    body?: string;
    url?: string;
    /** By action id: a label, or a label and a URL. */
    actions?: Record<string, string | {
        label?: string;
        url?: string;
    }>;
}
/** The fields of a message about languages: `message: {title: 'Hi', ...languages}`. */
export type Languages = {
    lang?: string;
    translations?: Translations;
};
/** The field `push` of a message. What is invalid is left out, with a warning. */
export interface PushOptions {
    /** Reaches the app as strings, also in Web Push. Up to 1,024 bytes as JSON. Keys such as `id` and `url` are reserved. */
    data?: Record<string, string | number | boolean>;
    /** The sound file that an iPhone plays, or `false` for none. */
    sound?: string | false;
    /** The id of a channel that the Android app has created. */
    androidChannel?: string;
}
/** The values of an e-mail that may differ by reader. */
export interface EmailReader {
    subject?: string;
    /** The author. */
    fromName?: string;
    replyTo?: string;
    /** `List-Id`, `List-Archive`, `List-Post`, and names with one of `HERALD_EMAIL_HEADER_PREFIXES`. */
    headers?: Record<string, string | number>;
}
/** The content of a notification's e-mail. None of it reaches a page or a push. */
export interface Email extends EmailReader {
    /** A fragment of up to 256 KiB, which the gateway cleans. */
    html?: string;
    /** Up to 64 KiB. By default it is written from `html`. */
    text?: string;
    /** By user id. The only place for personal tokens. */
    readers?: Record<string, EmailReader>;
}
/** How to reach a user who does not have a notification in time. */
export interface Fallback {
    after: Duration;
    unless?: 'acked' | 'seen' | 'read' | 'never';
    via?: readonly ('webpush' | 'mobile' | 'webhook' | 'email')[];
    digest?: Duration;
    /** With `digest`: an e-mail for each thing. */
    digestBy?: 'about';
}
/** Counts a notification in the user's unread item with the same key. */
export interface GroupEvent {
    key: string | number;
    actor?: Actor;
}
export interface Actor {
    id: UserId;
    name?: string;
    avatar?: string;
}
export interface Group {
    key: string;
    count: number;
    actorCount: number;
    /** The last three, newest first. */
    actors: (Actor & {
        id: string;
    })[];
}
/** The result of a publish, of an item of a batch, or for one of several users. */
export interface Receipt {
    ok: boolean;
    /** In the `results` of a notification with `userIds`. */
    userId?: string;
    id?: number;
    nodes?: number;
    online?: boolean;
    skipped?: 'muted' | 'quiet';
    /** The id for `cancelScheduled`. */
    scheduled?: string;
    deliverAt?: string;
    /** The id for `getBroadcast`. */
    broadcast?: string;
    /** With `waitForAckMs`. */
    acknowledged?: boolean;
    failedOpen?: boolean;
    warnings?: string[];
    error?: string;
    /** One for each user or item, in order. */
    results?: Receipt[];
}
/** A notification as its user gets it. Times are Unix ms. */
export interface InboxItem {
    type: 'notification';
    id: number;
    prev: number;
    ts: number;
    expiresAt?: number;
    rev?: number;
    action?: string;
    collapseKey?: string;
    /** Opaque. It was published with `email`. */
    emailId?: string;
    unless?: 'never';
    workspace?: string;
    about?: string;
    ref?: string;
    group?: Group;
    kind?: string;
    urgency?: 'low' | 'high';
    traceparent?: string;
    broadcast?: string;
    /** When the broadcast was published or came due. */
    sentAt?: number;
    /** It was published in the user's quiet hours. */
    quiet?: boolean;
    message: unknown;
    read?: boolean;
    archived?: boolean;
}
/** A notification, and who has it. */
export interface NotificationStatus extends InboxItem {
    /** It is only e-mailed. */
    inbox?: false;
    acknowledged: boolean;
    devices: DeviceReceipt[];
    push: Delivery[];
    webhook: Delivery | null;
    channels?: Record<string, Delivery[]>;
}
/** What a device has done with a notification. Times are Unix ms. */
export interface DeviceReceipt {
    device: string;
    written: boolean;
    writtenAt?: number;
    acknowledged: boolean;
    acknowledgedAt?: number;
    hidden?: boolean;
    read: boolean;
    readAt?: number;
}
/** The outcome of a fallback by push, webhook or e-mail. */
export interface Delivery {
    outcome: string;
    at: number;
    status?: number;
    subscription?: string;
    host?: string;
    /** The service's words. */
    detail?: string;
    retryAt?: number;
    paused?: boolean;
}
/** A page of what became of a user's notifications, newest first. */
export interface Timeline {
    notifications: TimelineEntry[];
    /** The next page's `before`. */
    next: number | null;
    contact: Contact | null;
    storedPreferences: Preferences | null;
    topics: string[];
    /** What an empty or trimmed timeline lacks. */
    note?: string;
    moreTopics?: boolean;
    mobileDevices: Device[];
    scheduled: TimelineScheduled[];
    /** A node of 0.7.0 sends none. */
    summary?: TimelineSummary;
    /** The last 20, newest first. */
    repairs?: TimelineRepair[];
}
/** What became of one notification. Times in numbers are Unix ms. */
export interface TimelineEntry {
    userId: string;
    /** Absent if it was never stored. */
    id?: number;
    kind?: string;
    workspace?: string;
    about?: string;
    ref?: string;
    title?: string;
    broadcast?: string;
    sentAt: number;
    at?: string;
    deliveredAt: number | null;
    readAt: number | null;
    cause: string;
    text: string;
    advice?: string;
    note?: string;
    also?: string;
    channels: Record<string, TimelineStep>;
    workspaceName?: string;
    /** The same for all events of a group. */
    group?: number;
    groupCount?: number;
    /** The advice without HTTP requests. */
    plainAdvice?: string;
    /** `text` in support's words. */
    plainText?: string;
    /** `note` in support's words. */
    plainNote?: string;
}
/** What became of a notification on a channel, or at one of its receivers. */
export interface TimelineStep {
    state: 'pending' | 'sent' | 'skipped' | 'failed';
    /** Until when it is pending, or when it ended. */
    at: number | null;
    reason: string;
    detail: string;
    /** `detail` in support's words. */
    plainDetail?: string;
    receivers?: Record<string, TimelineStep>;
    /** An e-mail's Message-ID, if it is known. */
    messageId?: string;
}
export interface TimelineScheduled {
    id: string;
    deliverAt: string;
    kind?: string;
    workspace?: string;
    about?: string;
    ref?: string;
    title?: string;
    workspaceName?: string;
}
/** Why a user gets no e-mail, or that nothing is wrong. */
export interface TimelineFinding {
    /** Such as "turned_off", or "ok". */
    reason: string;
    text: string;
    advice?: string;
    /** `text` in support's words. */
    plainText?: string;
    /** `advice` in support's words. */
    plainAdvice?: string;
}
/** How things stand for a user now. */
export interface TimelineSummary {
    email: TimelineFinding;
}
/** A resubscribe or a resend, and who made it. */
export interface TimelineRepair {
    at: string;
    text: string;
}
/** The list of users who have an address. */
export interface ContactMatches {
    /** At most 100. */
    userIds: string[];
    /** False while the index may lack a contact. */
    complete: boolean;
}
/** An unsubscribe that has ended. */
export interface Unsubscribe {
    workspace?: string;
    /** A kind, or "*" for all. */
    kind: string;
    /** When it was made, in Unix ms. */
    at?: number;
    /** One of link, panel, complaint, backend, import and unknown. */
    how: string;
}
/** One kind's figures. A group counts as one notification. */
export interface KindCounts {
    kind: string;
    label?: string;
    stored: number;
    read: number;
    emailed: number;
    failed: number;
    /** The users who have the kind or its e-mail turned off now. */
    usersOff: number;
    /** Those of them who chose this kind or its category, and not only `*`. */
    usersOffByName?: number;
    /** The users who unsubscribed from everything through an e-mail with this kind. */
    usersLeft?: number;
}
/** A workspace that has figures. */
export interface StatsWorkspace {
    id: string;
    name?: string;
}
/** The stored history by kind. It may be five minutes old. */
export interface KindStats {
    users: number;
    /** All numbers are estimates. */
    sampled: boolean;
    sampleSize?: number;
    /** The users who have turned e-mail off as a whole. */
    usersAllOff?: number;
    /** Rare kinds, or the oldest notifications of very large inboxes, are left out. */
    truncated?: boolean;
    countedAt: string;
    kinds: KindCounts[];
    workspaces?: StatsWorkspace[];
}
/** What all nodes have yet to send. */
export interface Sending {
    /** By `pauseSending`, not by a node's own HERALD_SENDING. */
    paused: boolean;
    /** About how many fallbacks and digests are waiting for their time. 0 means that there are none. */
    notDue?: number;
    /** By name: `email`, `webpush` and `mobile`. */
    channels: Record<string, SendingQueue>;
    /** The largest flows of the last day and of the last ten minutes. */
    recent: RecentFlow[];
}
/** An estimate of what one workspace and kind has published for e-mail and pushes, whether it is sent or not. */
export interface RecentFlow {
    workspace: string | null;
    kind: string | null;
    /** Recipients in the last 24 hours. */
    count: number;
    /** Oldest first. */
    course: FlowSpan[];
    /** The time that stands out most, such as a flood. */
    burst: FlowSpan;
    /** The burst is recent, large and not discarded. */
    surge?: boolean;
    /** A discard covers the burst. */
    discarded?: boolean;
    locked?: boolean;
}
/** The recipients from one publish to another, in Unix milliseconds. */
export interface FlowSpan {
    from: number;
    to: number;
    count: number;
}
/** One channel's queue. */
export interface SendingQueue {
    /** Includes retries and resends. */
    waiting: number;
    /** How long the oldest message has been due. */
    oldestAgeMs: number;
    /** The ten largest, largest first. */
    flows: Flow[];
}
/** The queued messages of one workspace and kind. */
export interface Flow {
    workspace: string | null;
    kind: string | null;
    /** It may be an estimate. */
    waiting: number;
    /** These are the workspace's digests, which cannot be discarded as a flow. */
    digest?: boolean;
    /** A discard covers its oldest and newest message. */
    discarded?: boolean;
    /** Its kind's e-mail is locked, so a discard must name the kind. */
    locked?: boolean;
    /** When its first message in line was published, in Unix milliseconds. */
    since?: number;
}
export interface PauseResult {
    paused: boolean;
    warnings?: string[];
}
export interface DiscardResult {
    /** What is published from this time on is sent as usual. Unix milliseconds. */
    before: number;
    warnings?: string[];
}
/** A page of the messages that have failed for good, newest first. */
export interface FailurePage {
    failures: Failure[];
    /** The next page's `before`; null on the last. */
    next: string | null;
}
/** A message that has failed for good, at one receiver. */
export interface Failure {
    userId: string;
    notification: number;
    channel: string;
    /** Unix milliseconds. */
    at: number;
    /** `rejected`, `receiver_gone` or `given_up`. */
    reason: string;
    /** The service's words, with addresses masked. It may be empty. */
    detail: string;
}
export interface ScheduledNotification {
    id: string;
    deliverAt: string;
    message: unknown;
    kind?: string;
    ttl?: number;
    ephemeral?: boolean;
    /** With `false` it is only e-mailed. */
    inbox?: boolean;
    collapseKey?: string;
    workspace?: string;
    about?: string;
    ref?: string;
    group?: GroupEvent & {
        key: string;
        actor?: {
            id: string;
        };
    };
    urgency?: 'low' | 'high';
    /** Releases add values to `via` and `unless`, so no union would stay true. */
    fallback?: Omit<Fallback, 'via' | 'unless'> & {
        via?: readonly any[];
        unless?: any;
    };
    traceparent?: string;
    broadcast?: string;
}
/** Numbers of unread notifications. */
export interface InboxCounts {
    unread: number;
    kinds: Record<string, number>;
    workspaces: Record<string, number>;
    /** By the things that the call has named. */
    about?: Record<string, number>;
}
/** A thing that a user has muted. */
export interface Mute {
    about: string;
    workspace?: string;
    /** Unix ms. */
    mutedAt: number;
    /** The newest one that is left, without its marks. */
    notification?: InboxItem;
}
/** What to mark as read. It needs at least one field. */
export interface ReadSelection {
    upTo?: number;
    /** Reads `about` as a stacked row does that showed the labels of these kinds. */
    shownKinds?: readonly string[];
    workspace?: string | number;
    /** One kind, which is added to `kinds`. */
    kind?: string;
    kinds?: readonly string[];
    /** `undefined` is rejected, here and in `ref`. */
    about?: string | number | bigint;
    ref?: string | number | bigint;
}
/** Marks for one or more notifications. It needs `read` or `archived`. */
export interface Marks {
    ids: readonly number[];
    read?: boolean;
    archived?: boolean;
}
/** An inbox after marking. */
export interface Counts {
    /** Read up to this id. */
    read: number;
    unread: number;
    unseen: number;
}
export interface Preferences {
    muted?: readonly string[];
    /** On or off, by kind pattern and channel. */
    channels?: Record<string, Record<string, boolean>>;
    /** Not in a workspace's preferences. */
    quietHours?: QuietHours;
    /** By kind pattern. A replacement that leaves it out keeps it. */
    emailSchedule?: Record<string, EmailSchedule>;
    /** Such as `09:00`, in the contact's time zone. A replacement that leaves it out keeps it. Not in a workspace's preferences. */
    digestAt?: string;
    /** Patterns whose e-mail stays off until it is turned on by name. Writes ignore it. */
    unsubscribed?: string[];
    /** The catalogue. Writes ignore it. */
    kinds?: Kind[];
    /** In the result of a write, which ignores it. */
    warnings?: string[];
}
/** A JSON merge patch: `null` removes. */
export interface PreferencesPatch {
    muted?: readonly string[] | null;
    channels?: Record<string, Record<string, boolean | null> | null> | null;
    quietHours?: Partial<QuietHours> | null;
    emailSchedule?: Record<string, EmailSchedule | null> | null;
    digestAt?: string | null;
}
export type EmailSchedule = 'immediate' | 'daily' | 'weekly';
/** What a settings page can offer a user. */
export interface PreferenceOptions {
    channels: string[];
    schedules: EmailSchedule[];
    /** Of the user's digests. */
    timezone: string;
    /** If the workspace is registered, and the user has a notification in it. */
    workspaceName?: string;
    /** If e-mail cannot reach the user. */
    address?: 'missing' | 'suppressed';
    /** The patterns whose `immediate` in `emailSchedule` only exempts them from a wider schedule. */
    asPublished?: string[];
    /** How many have subscribed to Web Push. Only without a workspace. */
    browsers?: number;
    /** Up to 50. Only without a workspace. */
    workspacesOff?: WorkspaceOff[];
    /** Up to 50. Only without a workspace. */
    workspacesChanged?: WorkspaceChanged[];
}
/** A workspace for which a user has preferences. */
export interface WorkspaceChanged {
    id: string;
    /** If the workspace is registered, and the user has a notification in it. */
    name?: string;
    /** The distinct values of its `emailSchedule`. */
    schedules?: EmailSchedule[];
    /** Those schedules by pattern. */
    emailSchedule?: Record<string, EmailSchedule>;
    /** It has `muted` or `channels`. */
    switches?: boolean;
}
/** A workspace whose preferences turn a user's e-mail off. */
export interface WorkspaceOff {
    id: string;
    /** If the workspace is registered, and the user has a notification in it. */
    name?: string;
    /** Only for some kinds. */
    partly?: boolean;
}
/** The name and look of a workspace's e-mails. What is left out defaults to the deployment's settings. */
export interface Workspace {
    name: string;
    logoUrl?: string | null;
    /** Such as `#2b5fde`. */
    accent?: string | null;
    replyTo?: string | null;
    /** The base of relative links in e-mails. The bell resolves them against the page. */
    appUrl?: string | null;
    /** In the result of a write, which ignores it. */
    warnings?: string[];
}
/** What the last attempt to leave a workspace has removed. */
export interface LeaveResult {
    recalled: number;
    topicsLeft: number;
    warnings?: string[];
}
export interface QuietHours {
    from: string;
    to: string;
    timezone?: string;
}
export interface Kind {
    kind: string;
    label?: string | Record<string, string>;
    locked?: boolean;
    /** Further channels that users cannot turn off. */
    lockedChannels?: string[];
    /** It reaches users who have muted its thing. */
    ignoreMutes?: boolean;
    oneClick?: 'thing' | 'entry';
    /** The only channels that a settings page offers for it. */
    channels?: string[];
    default?: Record<string, boolean>;
}
export interface Contact {
    email: string;
    locale?: string;
    /** Of the times in e-mail, such as `Europe/Berlin`. */
    timezone?: string;
    /** From `getContact`, while the address is suppressed. `setContact` ignores it. */
    bounced?: Bounce;
}
export interface Bounce {
    at: number;
    detail: string;
}
/** A permanent bounce or a spam complaint. */
export interface EmailEvent {
    email: string;
    type: 'bounce' | 'complaint';
    /** The receiving server's reply. */
    detail?: string;
}
/** Adds and removes any number of a topic's members. */
export interface MemberChange {
    add?: readonly UserId[];
    remove?: readonly UserId[];
    /** Also recalls the removed members' copies of the topic's broadcasts. */
    recall?: boolean;
}
/** A topic's size after a change. */
export interface MemberCount {
    members: number;
    warnings?: string[];
}
export interface Broadcast {
    id: string;
    state: 'scheduled' | 'running' | 'paused' | 'done' | 'recalled';
    delivered: number;
    skipped: number;
    failed?: number;
    workspace?: string;
    kind?: string;
    about?: string;
    ref?: string;
    topics?: string[];
    everyone?: boolean;
    members?: number;
    reason?: string;
    changing?: 'edit' | 'recall';
    deliverAt: string;
    finishedAt?: string;
    expiresAt?: string;
    warnings?: string[];
}
export interface BroadcastList {
    /** Up to 100. */
    broadcasts: Broadcast[];
    /** How many there are in all. */
    unfinished: number;
}
export interface Session {
    /** The secret for the cookie. Only `createSession` returns it. */
    sessionId?: string;
    handle: string;
    userId: string;
    createdAt: string;
    lastUsedAt: string;
    expiresAt: string;
    absoluteExpiresAt: string;
    data?: Record<string, unknown>;
}
export interface PushSubscription {
    id: string;
    host: string;
    origin?: string;
    locale?: string;
    session?: string;
    renewedAt: string;
    /** It gets no messages until a page renews it. */
    suspended?: boolean;
}
/** How to reach a phone. */
export interface DeviceRegistration {
    /** A name in `HERALD_MOBILE_APPS_FILE`. */
    app: string;
    /** From FCM, APNs or Expo. */
    token: string;
    /** Selects a message's translation. */
    locale?: string;
    /** Only on iOS does the badge follow the inbox. A device of APNs needs none. */
    platform?: 'ios' | 'android';
}
/** A phone that gets pushes. The gateway never returns its token. */
export interface Device {
    id: string;
    app: string;
    locale?: string;
    platform?: 'ios' | 'android';
    renewedAt: string;
    /** Its login is in doubt, so it gets no pushes. */
    suspended?: boolean;
}
export interface Presence {
    /** Only from `queryPresence`. */
    userId?: string;
    online?: boolean;
    connections?: number;
    nodes?: number;
    /** Instead of the presence, if the user's shard of a Redis Cluster is down. */
    error?: string;
}
/** What one of an event's notifications is about. */
export interface WebhookThing {
    id: number;
    about: string;
    workspace?: string;
    ref?: string;
}
/** Checking `type` tells the compiler which fields `data` has. */
export type WebhookEvent = WebhookEventOf<'notification.unacked', 'id' | 'notification'> | WebhookEventOf<'notification.action', 'id' | 'notification' | 'action'> | WebhookEventOf<'notification.expired', 'ids'> | WebhookEventOf<'notification.read' | 'user.online' | 'user.offline', never>;
/**
 * Not part of `WebhookEvent`, so that an exhaustive switch over that keeps compiling. If you have turned it on,
 * write `await verifyWebhook(…) as WebhookEvent | ContactBouncedEvent`.
 */
export type ContactBouncedEvent = WebhookEventOf<'contact.bounced', 'email' | 'detail'>;
interface WebhookEventOf<Type, Present extends keyof WebhookData> {
    /** The `webhook-id`, which stays the same when the gateway retries. */
    id: string;
    type: Type;
    timestamp: string;
    data: WebhookData & Required<Pick<WebhookData, Present>>;
}
/** The event's type decides which fields are present. */
export interface WebhookData {
    userId: string;
    id?: number;
    ids?: number[];
    things?: WebhookThing[];
    upTo?: number;
    count?: number;
    action?: string;
    notification?: InboxItem;
    digest?: Digest;
    email?: string;
    detail?: string;
}
export interface Digest {
    window: number;
    count: number;
    notifications: InboxItem[];
}
export {};
