/**
 * A user's ID in your app: 1 to 128 bytes without control characters. The number `42` and the
 * string `"42"` are the same user.
 */
export type UserId = string | number | bigint;
/** A length of time: a number of seconds, or a string such as `"10m"` or `"1d"`. */
export type Duration = number | string;
/**
 * A notification to send.
 *
 * It needs a `message`, and exactly one of `userId`, `userIds`, `topics` and `everyone`.
 */
export interface Notification {
    /** The ID of a single recipient. */
    userId?: UserId;
    /**
     * The IDs of any number of recipients. Duplicates are dropped, and an empty list sends nothing.
     */
    userIds?: readonly UserId[];
    /** Up to 100 topics, whose members each get a copy. */
    topics?: readonly string[];
    /** Sends an announcement to all users. */
    everyone?: boolean;
    /** Up to 1,000 users to leave out of `topics` or `everyone`. */
    except?: readonly UserId[];
    /**
     * The content: any JSON value of up to 64 KiB. The inbox shows a string, or an object with fields
     * such as `title`, `text`, `url` and `actions`.
     */
    message: unknown;
    /**
     * Your name for this type of notification, such as `order.shipped`. Users set their preferences
     * by kind.
     */
    kind?: string;
    /** How long until the notification expires and disappears, up to 366 days. */
    ttl?: Duration;
    /** Delivers the notification only to connections that are open now, and doesn't store it. */
    ephemeral?: boolean;
    /** Set it to `false` to send only an email, with nothing in the inbox. */
    inbox?: boolean;
    /** The ID of the workspace (tenant) that the notification belongs to. */
    workspace?: string | number;
    /** Your name for the resource that the notification is about, such as `issue:17`. */
    about?: string | number | bigint;
    /** Your name for this event within the resource, such as `comment:9`. It requires `about`. */
    ref?: string | number | bigint;
    /** Makes the notification replace the user's unread one with the same key and workspace. */
    collapseKey?: string | number;
    /** Combines the notification with similar ones into one inbox item. */
    group?: GroupEvent;
    /** When and how to contact a user who misses the notification: one step, or a list of steps. */
    fallback?: Fallback | FallbackSteps;
    /** The content of the notification's email. */
    email?: Email;
    /** One of `low`, `normal` (the default) and `high`. High urgency ignores quiet hours. */
    urgency?: 'low' | 'normal' | 'high';
    /**
     * Schedules the notification for this time, up to 366 days ahead. A string must be in RFC 3339
     * format.
     */
    deliverAt?: Date | string;
    /** Schedules the notification for this long from now. You can't combine it with `deliverAt`. */
    delay?: Duration;
    /**
     * Your name for a scheduled notification. It replaces each recipient's waiting notification with
     * the same key and workspace. It requires `delay` or `deliverAt`.
     */
    scheduleKey?: string | number;
}
/**
 * The `translations` field of a message, which maps language tags such as `de` or `pt-BR` to
 * translated text.
 *
 * Also set the message's `lang` field to the language of its own text. Herald needs it to find the
 * closest match, such as `fr-FR` for a user with `fr-CA`.
 */
export type Translations = Record<string, Translation>;
/**
 * A message's text in one language. Anything that you leave out comes from a less specific language
 * tag, or from the message itself.
 */
export interface Translation {
    /** The translated title. */
    title?: string;
    /** The translated text. */
    text?: string;
    /** Another name for `text`. */
    body?: string;
    /** The link for this language. */
    url?: string;
    /** The translated buttons, by action ID. Each is a label, or a label and a URL. */
    actions?: Record<string, string | {
        label?: string;
        url?: string;
    }>;
}
/**
 * The two fields of a message that concern languages. Spread them into a message, as in
 * `{title: 'Hi', ...languages}`.
 */
export type Languages = {
    /** The language tag of the message's own text, such as `en`. */
    lang?: string;
    /** The message's text in other languages. */
    translations?: Translations;
};
/**
 * The `push` field of a message, which has options for its push notifications. Herald leaves out
 * invalid values, and returns a warning.
 */
export interface PushOptions {
    /**
     * Your own strings, numbers and booleans, up to 1,024 bytes as JSON. Your app receives them as
     * strings, in mobile push and Web Push. Some keys, such as `id` and `url`, are reserved.
     */
    data?: Record<string, string | number | boolean>;
    /** The name of the sound file that iOS plays, or `false` for silence. */
    sound?: string | false;
    /** The ID of a notification channel that your Android app has created. */
    androidChannel?: string;
}
/**
 * The parts of an email that can differ for each recipient. A recipient's own values take
 * precedence over those of the `Email`.
 */
export interface EmailReader {
    /** The subject. Herald shortens it to 150 characters. */
    subject?: string;
    /** The author's name, for the From line. */
    fromName?: string;
    /** The address that replies go to, or a list of up to 10. */
    replyTo?: string | readonly string[];
    /**
     * Extra headers: `List-Id`, `List-Archive`, `List-Post`, and names that start with a prefix in
     * `HERALD_EMAIL_HEADER_PREFIXES`.
     */
    headers?: Record<string, string | number>;
}
/**
 * The content of a notification's email. All fields are optional, and none of them reaches a web
 * page or a push notification.
 */
export interface Email extends EmailReader {
    /**
     * The body, as an HTML fragment. Herald sanitizes it, and cuts it if it is too long. The SDK
     * removes pictures in `data:` URLs first. The rest counts toward the request's limit of 1 MiB.
     */
    html?: string;
    /** The plain-text body, up to 64 KiB. By default, Herald generates it from `html`. */
    text?: string;
    /**
     * Values for individual recipients, by user ID. This is the only place for personal tokens, such
     * as one in a reply address.
     */
    readers?: Record<string, EmailReader>;
    /** Up to 10 files, with 512 KiB together. The notification then always gets an email of its own. */
    attachments?: readonly Attachment[];
}
/**
 * A file that is attached to an email. A calendar file with a `METHOD` other than `PUBLISH` is sent
 * as an invitation.
 */
export interface Attachment {
    /** The file's name, such as `invoice.pdf`. */
    name: string;
    /** The file's media type. The default is `application/octet-stream`. */
    type?: string;
    /** The file's bytes, such as a `Buffer`. For text, use `new TextEncoder().encode(text)`. */
    content: Uint8Array | ArrayBuffer;
}
/** A rule that tells Herald when and how to contact a user who has missed a notification. */
export interface Fallback {
    /** How long to wait, from one second to seven days. */
    after: Duration;
    /**
     * What cancels the fallback: `acked` (a device received the notification, which is the default),
     * `seen` (the user opened the inbox), `read` or `never`.
     */
    unless?: 'acked' | 'seen' | 'read' | 'never';
    /**
     * The channels to use: `email`, `webpush`, `mobile`, `webhook` or a custom channel's name. The
     * default is Web Push and the webhook, and also mobile push if you have set it up.
     */
    via?: readonly ('webpush' | 'mobile' | 'webhook' | 'email' | (string & {}))[];
    /**
     * Collects notifications for this long, and sends them as one message. It can be from one second
     * to seven days.
     */
    digest?: Duration;
    /** Set it to `about` to send a separate digest email for each resource. It requires `digest`. */
    digestBy?: 'about';
}
/**
 * A list of one to four independent fallbacks, such as a push notification now and an email later.
 *
 * Every `after` counts from when the notification is sent. With several steps, each needs `via`,
 * and a channel can be in only one.
 */
export type FallbackSteps = readonly Fallback[] & Partial<Fallback>;
/**
 * The part of a notification that adds it to a group, such as "Ana and 4 others liked your post".
 */
export interface GroupEvent {
    /**
     * The group's name. Herald counts the event in the user's unread notification with the same key,
     * kind, workspace and resource.
     */
    key: string | number;
    /** The person who caused the event. */
    actor?: Actor;
}
/** A person who caused an event in a group. */
export interface Actor {
    /** The person's ID, by which Herald counts distinct actors. */
    id: UserId;
    /** The name to display. */
    name?: string;
    /** The URL of the person's picture. */
    avatar?: string;
}
/** A summary of the events in a grouped notification. */
export interface Group {
    /** The group's name. */
    key: string;
    /** The number of events since the group started. */
    count: number;
    /** The number of distinct actors, up to 1,000. */
    actorCount: number;
    /** The last three distinct actors, newest first. */
    actors: (Actor & {
        id: string;
    })[];
}
/**
 * The result of sending a notification. The same type describes one user or one item of a batch in
 * `results`.
 */
export interface Receipt {
    /** Whether Herald accepted the notification. */
    ok: boolean;
    /** The recipient. It is set in the `results` of a notification with `userIds`. */
    userId?: string;
    /**
     * The ID of the stored notification. A notification that is ephemeral, scheduled or skipped has
     * none.
     */
    id?: number;
    /**
     * The number of subscriptions to which Redis announced the notification. To learn whether the
     * user is connected, use `online`.
     */
    nodes?: number;
    /** Whether the user has an open connection. */
    online?: boolean;
    /**
     * Why the notification wasn't delivered: `muted` if the user has muted its kind or resource, or
     * `quiet` if a node of an older release has skipped it in quiet hours.
     */
    skipped?: 'muted' | 'quiet';
    /** The ID of a scheduled notification, which you can pass to `cancelScheduled`. */
    scheduled?: string;
    /** When a scheduled notification will be delivered, in RFC 3339 format. */
    deliverAt?: string;
    /** The ID of a notification to topics or everyone, which you can pass to `getBroadcast`. */
    broadcast?: string;
    /** Whether a device received the notification in time. It is set if you passed `waitForAckMs`. */
    acknowledged?: boolean;
    /**
     * Whether Herald delivered the notification without checking the user's preferences, because they
     * were unavailable.
     */
    failedOpen?: boolean;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
    /** Why this item or recipient failed. */
    error?: string;
    /** One receipt for each user or each item of a batch, in order. */
    results?: Receipt[];
}
/** A notification as it appears in a user's inbox. */
export interface InboxItem {
    /** Always `notification`. */
    type: 'notification';
    /** The notification's ID. Each user's IDs increase over time. */
    id: number;
    /** The ID of the user's previous notification, or 0 for their first. */
    prev: number;
    /** When the notification was sent or changed, in Unix milliseconds. */
    ts: number;
    /** When the notification expires, in Unix milliseconds. */
    expiresAt?: number;
    /** The version of the message. It is set once the message has changed. */
    rev?: number;
    /** The ID of the button that the user clicked. */
    action?: string;
    /** The key by which a later notification replaces this one. */
    collapseKey?: string;
    /** An opaque value, which is set if the notification was sent with its own email content. */
    emailId?: string;
    /** Set to `never` if the fallback is sent even when the user has read the notification. */
    unless?: 'never';
    /**
     * The channels that are used even when the user has read the notification, such as `email+sms`.
     * It is set if that holds for only some steps of the fallback.
     */
    alwaysVia?: string;
    /** The notification's workspace. */
    workspace?: string;
    /** Your name for the resource that the notification is about. */
    about?: string;
    /** Your name for the event within that resource. */
    ref?: string;
    /** The events that this item combines, if it is a group. */
    group?: Group;
    /** The notification's kind. */
    kind?: string;
    /** Either `low` or `high`. It isn't set for normal urgency. */
    urgency?: 'low' | 'high';
    /** The W3C trace context that was sent with the notification. */
    traceparent?: string;
    /** The ID of the broadcast that this notification is a copy of. */
    broadcast?: string;
    /** When that broadcast was sent or became due, in Unix milliseconds. */
    sentAt?: number;
    /** Whether the notification was imported, or was sent during the user's quiet hours or pause. */
    quiet?: boolean;
    /** Whether the notification was stored during the user's pause. */
    paused?: boolean;
    /** The message as you sent it. */
    message: unknown;
    /** Whether the notification is read. */
    read?: boolean;
    /** Whether the notification is archived. */
    archived?: boolean;
}
/** A notification together with its delivery status. */
export interface NotificationStatus extends InboxItem {
    /** Set to `false` for an email-only notification. */
    inbox?: false;
    /** Whether any device has received the notification. */
    acknowledged: boolean;
    /** The devices that have received or read the notification. */
    devices: DeviceReceipt[];
    /** What happened to the Web Push fallback, for each browser. */
    push: Delivery[];
    /** What happened to the webhook fallback. It is `null` until the webhook is due. */
    webhook: Delivery | null;
    /** What happened to the fallback on `email`, `mobile` and custom channels, by channel. */
    channels?: Record<string, Delivery[]>;
}
/**
 * A record of what one device has done with a notification. Times that Herald no longer knows
 * aren't set.
 */
export interface DeviceReceipt {
    /**
     * The handle of the device's session. The value `token` stands for all clients that use a JWT,
     * and `backend` for your backend.
     */
    device: string;
    /** Whether the gateway wrote the notification to one of the device's connections. */
    written: boolean;
    /** When it was written, in Unix milliseconds. */
    writtenAt?: number;
    /** Whether the device confirmed that it received the notification. */
    acknowledged: boolean;
    /** When the device confirmed it, in Unix milliseconds. */
    acknowledgedAt?: number;
    /** Whether only a hidden page has confirmed it. */
    hidden?: boolean;
    /** Whether this device marked the notification as read. */
    read: boolean;
    /** When the device marked it as read, in Unix milliseconds. */
    readAt?: number;
}
/** The outcome of one fallback: an email, a push notification or a webhook. */
export interface Delivery {
    /**
     * One of `sent`, `waiting`, `refused`, `expired`, `given_up` (retries exhausted), `cancelled`,
     * `muted`, `turned_off` and `quiet`.
     */
    outcome: string;
    /** The time of the outcome, in Unix milliseconds. */
    at: number;
    /** The HTTP status or SMTP reply code of the last response. */
    status?: number;
    /**
     * The ID of the push subscription or device. It is `*` if the user's preferences decided the
     * outcome.
     */
    subscription?: string;
    /** The host of the push service or mail server. */
    host?: string;
    /** The service's response, with email addresses masked. */
    detail?: string;
    /** The earliest time of the next attempt, in Unix milliseconds. */
    retryAt?: number;
    /** Whether the message is waiting because the service is accepting no messages at all. */
    paused?: boolean;
}
/** One page of a user's timeline, which explains what happened to each of their notifications. */
export interface Timeline {
    /** The notifications, newest first. */
    notifications: TimelineEntry[];
    /** The value to pass as `before` for the next page. It is `null` on the last page. */
    next: number | null;
    /** The user's contact, if they have one. */
    contact: Contact | null;
    /** The user's stored preferences, if they have any. */
    storedPreferences: Preferences | null;
    /** Up to 1,000 topics that the user is a member of. */
    topics: string[];
    /** An explanation of what is missing, if the timeline is empty or was trimmed. */
    note?: string;
    /** Whether the user has more topics than `topics` lists. */
    moreTopics?: boolean;
    /** The devices that the user has registered for mobile push. */
    mobileDevices: Device[];
    /** The user's next 20 scheduled notifications. */
    scheduled: TimelineScheduled[];
    /**
     * The user's current situation, which is the same on every page.
     */
    summary?: TimelineSummary;
    /**
     * The last 20 times that someone resubscribed the user or resent a notification, newest first.
     */
    repairs?: TimelineRepair[];
}
/** An explanation of what happened to one notification. */
export interface TimelineEntry {
    /** The user's ID. */
    userId: string;
    /** The notification's ID. It isn't set if the notification was never stored. */
    id?: number;
    /** The notification's kind. */
    kind?: string;
    /** The notification's workspace. */
    workspace?: string;
    /** Your name for the resource that the notification is about. */
    about?: string;
    /** Your name for the event within that resource. */
    ref?: string;
    /** The message's title, or its text if it has no title. */
    title?: string;
    /** The ID of the broadcast that the notification belongs to. */
    broadcast?: string;
    /**
     * When the notification was sent, skipped or canceled, in Unix milliseconds. It is 0 if the time
     * is unknown or the notification is still scheduled.
     */
    sentAt: number;
    /**
     * The same time as `sentAt`, or the time that the notification is scheduled for, in RFC 3339
     * format.
     */
    at?: string;
    /**
     * When a device first received the notification, in Unix milliseconds. It is `null` if none has,
     * or if the time is no longer known.
     */
    deliveredAt: number | null;
    /**
     * When the user read the notification, in Unix milliseconds. It is `null` if they haven't, or if
     * the time is no longer known.
     */
    readAt: number | null;
    /** A code for the notification's state, such as `delivered`, `read`, `muted` or `offline`. */
    cause: string;
    /** The state, explained in a sentence. */
    text: string;
    /** What you can do about it. */
    advice?: string;
    /** Anything else that Herald knows, or can't know. */
    note?: string;
    /** The `note` together with the state of each channel, in sentences. */
    also?: string;
    /** What happened on each channel of the fallback, by channel name. */
    channels: Record<string, TimelineStep>;
    /** The workspace's name, if it is registered. */
    workspaceName?: string;
    /** A number that is the same for all events of one group. */
    group?: number;
    /** The number of events that a grouped notification stands for. */
    groupCount?: number;
    /** The files of the notification's email, as long as Herald stores them. */
    attachments?: TimelineAttachment[];
    /** The `advice` without HTTP requests, worded for support staff. */
    plainAdvice?: string;
    /** The `text`, worded for support staff. */
    plainText?: string;
    /** The `note`, worded for support staff. */
    plainNote?: string;
}
/**
 * An explanation of what happened to a notification on one channel, or at one browser or device.
 */
export interface TimelineStep {
    /**
     * One of `pending`, `sent`, `skipped` and `failed`. With several receivers, it is the best state
     * that any of them has reached.
     */
    state: 'pending' | 'sent' | 'skipped' | 'failed';
    /**
     * When a pending message is due, or when the step ended, in Unix milliseconds. It is `null` if
     * the time is unknown.
     */
    at: number | null;
    /** A code for the reason, such as `digest`, `quiet_hours`, `read` or `rejected`. */
    reason: string;
    /** The reason, explained in sentences. */
    detail: string;
    /** The `detail`, worded for support staff. */
    plainDetail?: string;
    /** The same information for each browser or device, by its ID. */
    receivers?: Record<string, TimelineStep>;
    /** The email's `Message-ID` header. Herald knows it for seven days. */
    messageId?: string;
}
/** A scheduled notification, as the timeline lists it. */
export interface TimelineScheduled {
    /** The ID that you can pass to `cancelScheduled`. */
    id: string;
    /** When the notification will be delivered, in RFC 3339 format. */
    deliverAt: string;
    /** The notification's kind. */
    kind?: string;
    /** The notification's workspace. */
    workspace?: string;
    /** Your name for the resource that the notification is about. */
    about?: string;
    /** Your name for the event within that resource. */
    ref?: string;
    /** The message's title, or its text if it has no title. */
    title?: string;
    /** The workspace's name, if it is registered. */
    workspaceName?: string;
    /** The files of the notification's email. */
    attachments?: TimelineAttachment[];
}
/** A file of a notification's email, as the timeline lists it. */
export interface TimelineAttachment {
    /** The file's name. */
    name?: string;
    /** The file's size in bytes. */
    bytes: number;
}
/** The reason why a user gets no email, or a confirmation that nothing is wrong. */
export interface TimelineFinding {
    /** A code such as `turned_off` or `suppressed`. It is `ok` if nothing is wrong. */
    reason: string;
    /** The reason, explained in words. */
    text: string;
    /** What you can do about it. */
    advice?: string;
    /** The `text`, worded for support staff. */
    plainText?: string;
    /** The `advice`, worded for support staff. */
    plainAdvice?: string;
}
/** A summary of a user's current situation. */
export interface TimelineSummary {
    /** Whether the user gets email, and if not, why. */
    email: TimelineFinding;
}
/** A record that someone resubscribed a user or resent a notification. */
export interface TimelineRepair {
    /** When it happened, in RFC 3339 format. */
    at: string;
    /** What was done, and by whom. */
    text: string;
}
/** The result of a search for an email address. */
export interface ContactMatches {
    /** The IDs of up to 100 users who have the address. */
    userIds: string[];
    /**
     * Whether the search covered every contact. It is `false` while Herald checks its index, after a
     * node has started or data was lost.
     */
    complete: boolean;
}
/** An unsubscribe that `resubscribe` has ended. */
export interface Unsubscribe {
    /** The workspace that it applied to, if it applied to only one. */
    workspace?: string;
    /** The kind that it applied to, or `*` for all kinds. */
    kind: string;
    /** When the user unsubscribed, in Unix milliseconds, if that is known. */
    at?: number;
    /** How the user unsubscribed: `link`, `panel`, `complaint`, `backend`, `import` or `unknown`. */
    how: string;
}
/** The statistics for one kind of notification. A group counts as one notification. */
export interface KindCounts {
    /** The kind. It is empty for notifications without one. */
    kind: string;
    /** The kind's label in the kinds file. */
    label?: string;
    /** The number of stored notifications. */
    stored: number;
    /** The number of those notifications that are email-only, and so are never read. */
    emailOnly?: number;
    /** The number of notifications that were read. */
    read: number;
    /**
     * The number of notifications whose last email was accepted by the mail server and didn't bounce.
     */
    emailed: number;
    /**
     * The number of notifications whose last email was rejected, bounced or exhausted its retries.
     * It includes email-only notifications whose user has no address, or a blocked one.
     */
    failed: number;
    /** The number of users who currently have this kind, or its email, turned off. */
    usersOff: number;
    /**
     * How many of those users turned off this kind or its category specifically, rather than all
     * kinds.
     */
    usersOffByName?: number;
    /**
     * The number of users who unsubscribed from all email, or from all of a workspace's email,
     * through an email of this kind.
     */
    usersLeft?: number;
}
/** A workspace for which there are statistics. */
export interface StatsWorkspace {
    /** The workspace's ID. */
    id: string;
    /** The workspace's name, if it is registered. */
    name?: string;
}
/**
 * A set of statistics about the stored notification history, by kind. It can be up to five minutes
 * old.
 */
export interface KindStats {
    /** The number of users who have notifications or preferences, whatever the period. */
    users: number;
    /** Whether the numbers are estimates from a sample, which can happen with over 2,000 users. */
    sampled: boolean;
    /** The number of users in the sample. */
    sampleSize?: number;
    /** The number of users who have turned off email as a whole. */
    usersAllOff?: number;
    /** Whether rare kinds, or the oldest notifications of very large inboxes, were left out. */
    truncated?: boolean;
    /** When the numbers were counted, in RFC 3339 format. */
    countedAt: string;
    /**
     * Set if the numbers may cover only a part of the period. Notifications up to this time may have
     * been removed.
     */
    completeSince?: string;
    /** The statistics for each kind, starting with the kind that has the most notifications. */
    kinds: KindCounts[];
    /**
     * The workspaces for which there are statistics. It is set only if you didn't select a workspace.
     */
    workspaces?: StatsWorkspace[];
}
/** The state of outgoing email and push notifications, across all nodes. */
export interface Sending {
    /**
     * Whether `pauseSending` has paused sending. It doesn't reflect a node's own `HERALD_SENDING`
     * setting.
     */
    paused: boolean;
    /** Why sending is paused, and how to resume it. It is present only during a pause. */
    detail?: string;
    /** An estimate of how many fallbacks and digests aren't due yet. A value of 0 is exact. */
    notDue?: number;
    /** The queue of each channel: `email`, `webpush`, `mobile`, `webhook` and your custom channels. */
    channels: Record<string, SendingQueue>;
    /** The sources with the most recipients in the last 24 hours, and in the last ten minutes. */
    recent: RecentFlow[];
    /** Up to ten sums of several sources that have a spike or queued messages, spikes first. */
    wide?: WideFlow[];
}
/**
 * The sum of several sources: one kind in all workspaces, or all kinds in one workspace.
 * It leaves out what you have discarded.
 */
export interface WideFlow {
    /** The workspace. It is `null` with `allWorkspaces`, and for notifications without one. */
    workspace: string | null;
    /** The kind. It is `null` with `allKinds`, and for notifications without one. */
    kind: string | null;
    /** Whether this is the sum of one kind in all workspaces. */
    allWorkspaces?: boolean;
    /** Whether this is the sum of all kinds in one workspace. */
    allKinds?: boolean;
    /** The number of recipients in the last 24 hours. */
    count: number;
    /** The volume over time, oldest period first. */
    course: FlowSpan[];
    /** The period that stands out most. */
    burst: FlowSpan;
    /** Whether that period is a spike that doesn't come mostly from one source. */
    surge?: boolean;
    /** The number of queued messages on each channel. */
    waiting: Record<string, number>;
    /** When the oldest queued message was sent to Herald, in Unix milliseconds. */
    since?: number;
}
/**
 * An estimate of how much email and how many push notifications one source has requested recently,
 * whether or not they were sent. A source is a workspace and a kind.
 */
export interface RecentFlow {
    /** The workspace, or `null` for notifications without one. */
    workspace: string | null;
    /** The kind, or `null` for notifications without one. */
    kind: string | null;
    /** The number of recipients in the last 24 hours. */
    count: number;
    /** The source's volume over time, oldest period first. A period ends where the rate changes. */
    course: FlowSpan[];
    /** The period that stands out most, such as a spike. */
    burst: FlowSpan;
    /** Whether that period is a spike: recent, unusually large and not discarded. */
    surge?: boolean;
    /** Whether `discardMessages` has covered that period. */
    discarded?: boolean;
    /** The periods that recent discards cover, earliest first. They may overlap. */
    discards?: FlowSpan[];
    /** Whether the kind's email is locked. To discard locked email, you must name its kind. */
    locked?: boolean;
}
/** A period in the activity of one source. */
export interface FlowSpan {
    /** The period's first millisecond, in Unix time. */
    from: number;
    /** The period's last millisecond, in Unix time. */
    to: number;
    /** The number of recipients. */
    count: number;
}
/** The queue of one channel. */
export interface SendingQueue {
    /** The number of waiting messages, including retries and resends. */
    waiting: number;
    /** How long the oldest message has been due, in milliseconds. */
    oldestAgeMs: number;
    /** How many of the waiting messages you have discarded, at least. They won't go out. */
    discarded?: number;
    /** The ten sources with the most waiting messages, largest first. Discarded ones come last. */
    flows: Flow[];
}
/** The part of a queue that comes from one source, which is a workspace and a kind. */
export interface Flow {
    /** The workspace, or `null` for notifications without one. */
    workspace: string | null;
    /** The kind, or `null` for digests and for notifications without a kind. */
    kind: string | null;
    /** The number of waiting messages. It can be an estimate. */
    waiting: number;
    /**
     * Whether these messages are the workspace's digests. You can't discard those as a source of
     * their own.
     */
    digest?: boolean;
    /** Whether `discardMessages` has covered both the oldest and the newest message. */
    discarded?: boolean;
    /** Whether the kind's email is locked. To discard locked email, you must name its kind. */
    locked?: boolean;
    /** When the notification of the first message in line was sent, in Unix milliseconds. */
    since?: number;
}
/** The result of `pauseSending` or `resumeSending`. */
export interface PauseResult {
    /** Whether sending is now paused. */
    paused: boolean;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
}
/** The result of `discardMessages`. */
export interface DiscardResult {
    /**
     * The end of the discarded period, in Unix milliseconds. Notifications from this time on are sent
     * as usual.
     */
    before: number;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
}
/** One page of the messages that have failed permanently. */
export interface FailurePage {
    /** The failures, newest first. */
    failures: Failure[];
    /** The value to pass as `before` for the next page. It is `null` on the last page. */
    next: string | null;
}
/**
 * An email, push notification or webhook that has failed permanently. Each browser or device has
 * its own entry.
 */
export interface Failure {
    /** The user's ID. */
    userId: string;
    /** The notification's ID. */
    notification: number;
    /** A digest's notification IDs, newest first. Resending `notification` resends them all. */
    notifications?: number[];
    /** One of `email`, `webpush`, `mobile` and `webhook`, or a custom channel's name. */
    channel: string;
    /** When the message failed, in Unix milliseconds. */
    at: number;
    /** One of `no_receiver`, `rejected`, `receiver_gone` and `given_up` (retries exhausted). */
    reason: string;
    /** The service's response, with email addresses masked. It can be empty. */
    detail: string;
}
/**
 * A step of a scheduled notification's fallback. Its `via` and `unless` are loosely typed, because
 * newer gateways can add values.
 */
export type ScheduledStep = Omit<Fallback, 'via' | 'unless'> & {
    via?: readonly any[];
    unless?: any;
};
/** A notification that isn't due yet. It has the fields of the `Notification` that you sent. */
export interface ScheduledNotification {
    /** The ID that you can pass to `cancelScheduled`. */
    id: string;
    /** When the notification will be delivered, in RFC 3339 format. */
    deliverAt: string;
    /** The message as you sent it. */
    message: unknown;
    /** The notification's kind. */
    kind?: string;
    /** How long after its delivery the notification expires, in seconds. */
    ttl?: number;
    /** Whether the notification goes only to open connections, without being stored. */
    ephemeral?: boolean;
    /** Set to `false` for an email-only notification. */
    inbox?: boolean;
    /** The key by which a later notification replaces this one. */
    collapseKey?: string;
    /** The key by which you can move or cancel the notification. */
    scheduleKey?: string;
    /** The notification's workspace. */
    workspace?: string;
    /** Your name for the resource that the notification is about. */
    about?: string;
    /** Your name for the event within that resource. */
    ref?: string;
    /** The group that the notification will join. */
    group?: GroupEvent & {
        key: string;
        actor?: {
            id: string;
        };
    };
    /** Either `low` or `high`. It isn't set for normal urgency. */
    urgency?: 'low' | 'high';
    /**
     * The notification's fallback. If it has several steps, it is an array, whose own `after` and
     * other fields aren't set: check with `Array.isArray`.
     */
    fallback?: ScheduledStep | (ScheduledStep[] & ScheduledStep);
    /** The W3C trace context that was sent with the notification. */
    traceparent?: string;
    /** The ID of the broadcast that the notification belongs to. */
    broadcast?: string;
}
/** A count of a user's unread notifications. */
export interface InboxCounts {
    /** The total number of unread notifications. */
    unread: number;
    /** The number for each kind. */
    kinds: Record<string, number>;
    /** The number for each workspace. */
    workspaces: Record<string, number>;
    /**
     * The number for each resource that you asked about. Resources with no unread notifications are
     * left out.
     */
    about?: Record<string, number>;
}
/** A resource that a user has muted. */
export interface Mute {
    /** Your name for the resource. */
    about: string;
    /** The resource's workspace. */
    workspace?: string;
    /** When the user muted the resource, in Unix milliseconds. */
    mutedAt: number;
    /**
     * The user's newest remaining notification about the resource, without its read or archived
     * state.
     */
    notification?: InboxItem;
}
/** A selection of notifications for `markRead`. Set at least one field. */
export interface ReadSelection {
    /** Selects the notifications up to and including this ID. */
    upTo?: number;
    /**
     * Marks `about` as read in the way that clicking a stack in the inbox does. List the kinds whose
     * labels the stack showed. Archived notifications and those with unanswered buttons stay unread,
     * as do other kinds that are locked or ignore mutes.
     */
    shownKinds?: readonly string[];
    /** Selects this workspace, and notifications that have no workspace. */
    workspace?: string | number;
    /** Selects one kind, in addition to those in `kinds`. */
    kind?: string;
    /** Selects these kinds. A final `*` matches every kind that starts with the text before it. */
    kinds?: readonly string[];
    /** Selects the notifications about this resource. An explicit `undefined` is rejected. */
    about?: string | number | bigint;
    /**
     * Selects one event of the resource. It requires `about`. An explicit `undefined` is rejected.
     */
    ref?: string | number | bigint;
}
/** The new read or archived state of some notifications. Set `read`, `archived` or both. */
export interface Marks {
    /** The IDs of any number of notifications. */
    ids: readonly number[];
    /** Set it to `true` to mark them as read, or to `false` to mark them as unread. */
    read?: boolean;
    /** Set it to `true` to archive them, or to `false` to move them back to the inbox. */
    archived?: boolean;
}
/** The state of an inbox after you have marked notifications. */
export interface Counts {
    /** The user's read position: the ID up to which they have read the inbox. */
    read: number;
    /** The number of unread notifications. */
    unread: number;
    /** The number of unread notifications that arrived after the user last opened the inbox. */
    unseen: number;
}
/**
 * A user's choices about which notifications they get, and how.
 *
 * Several fields use kind patterns. A pattern is a kind, or a prefix followed by `*`, such as
 * `comment.*`.
 */
export interface Preferences {
    /** The kind patterns that the user doesn't want at all. */
    muted?: readonly string[];
    /**
     * Turns channels on or off, by kind pattern and then by channel: `inbox`, `email`, `webpush`,
     * `mobile`, `webhook` or a custom channel's name.
     */
    channels?: Record<string, Record<string, boolean>>;
    /**
     * The time of day when the user doesn't want to be disturbed. A workspace's preferences can't
     * have it.
     */
    quietHours?: QuietHours;
    /**
     * How often the user gets email, by kind pattern: `immediate`, `daily` or `weekly`. If you leave
     * it out, `setPreferences` keeps the stored value. Use `updatePreferences` to remove it, or to set
     * an interval. A response can also have an `EmailInterval` here, which this type leaves out so
     * that existing programs still compile.
     */
    emailSchedule?: Record<string, EmailSchedule>;
    /**
     * The time of daily and weekly digests, in the user's time zone. The default is `09:00`. If
     * you leave it out, `setPreferences` keeps the stored value. A workspace's preferences can't have
     * it.
     */
    digestAt?: string;
    /**
     * When the user's pause ends, as an RFC 3339 time. Until then, pages stay silent, email waits,
     * and push notifications are skipped. A past time resumes. If you leave it out, `setPreferences`
     * keeps the stored value. A workspace's preferences can't have it.
     */
    pausedUntil?: string;
    /**
     * Up to six weekdays, from `mon` to `sun`, on which email waits and push notifications are
     * skipped. If you leave it out, `setPreferences` keeps the stored value. A workspace's
     * preferences can't have it.
     */
    pausedDays?: string[];
    /**
     * The time zone of the user's digests and paused days, if neither their contact nor their quiet
     * hours have one. If you leave it out, `setPreferences` keeps the stored value. A workspace's
     * preferences can't have it.
     */
    timezone?: string;
    /**
     * The custom channels on which your app can reach the user, by name. If you leave it out,
     * `setPreferences` keeps the stored value. A workspace's preferences can't have it.
     */
    linked?: Record<string, ChannelLink>;
    /**
     * The kind patterns that the user has unsubscribed from. Their email stays off until the user
     * turns it on, or you resubscribe them. This field is read-only.
     */
    unsubscribed?: string[];
    /** The kinds in the kinds file. This field is read-only. */
    kinds?: Kind[];
    /** Probable mistakes in the preferences that you have just saved. This field is read-only. */
    warnings?: string[];
}
/**
 * A change to some of a user's `Preferences`, as a JSON merge patch. A value of `null` removes a
 * field.
 */
export interface PreferencesPatch {
    /** Replaces the whole list of muted kind patterns. */
    muted?: readonly string[] | null;
    /** The channels to turn on or off, by kind pattern and then by channel. */
    channels?: Record<string, Record<string, boolean | null> | null> | null;
    /** The parts of the quiet hours to change. */
    quietHours?: Partial<QuietHours> | null;
    /** The email schedules to change, by kind pattern. */
    emailSchedule?: Record<string, EmailSchedule | EmailInterval | null> | null;
    /** The time of daily and weekly digests, such as `17:00`. */
    digestAt?: string | null;
    /** When the user's pause ends, as a `Date` or an RFC 3339 time. `null` resumes. */
    pausedUntil?: Date | string | null;
    /** The weekdays on which notifications are paused. This replaces the whole list. */
    pausedDays?: string[] | null;
    /** The time zone of the user's digests and paused days. */
    timezone?: string | null;
    /**
     * The links to change, by custom channel. An empty object links the user, and `null` unlinks
     * them.
     */
    linked?: Record<string, {
        locale?: string | null;
    } | null> | null;
}
/** The record that your app can reach a user on a custom channel. */
export interface ChannelLink {
    /**
     * The language of the user's messages on this channel, such as `de`. The default is the contact's
     * language.
     */
    locale?: string;
}
/** How often a user gets email: for each notification, or in a daily or weekly digest. */
export type EmailSchedule = 'immediate' | 'daily' | 'weekly';
/** An email schedule that is an interval, from `1m` to `12h`. */
export type EmailInterval = `${number}m` | `${number}h`;
/** The set of choices that a preferences page can offer a user. */
export interface PreferenceOptions {
    /**
     * The channels for which the user gets switches. Custom channels come last, and are listed only
     * if the user is linked to them or they have `everyone`.
     */
    channels: string[];
    /**
     * The names that users see, for each channel that has a label: a string, or a map from language
     * tags to strings.
     */
    labels?: Record<string, string | Record<string, string>>;
    /**
     * The available email schedules. The schedule `weekly` needs a retention period of at least two
     * weeks.
     */
    schedules: EmailSchedule[];
    /** The time zone of the user's digests. */
    timezone: string;
    /** The workspace's name, if it is registered and the user has a notification in it. */
    workspaceName?: string;
    /**
     * Why email can't reach the user: `missing` or `suppressed`. It isn't set if email can reach
     * them.
     */
    address?: 'missing' | 'suppressed';
    /**
     * The kind patterns whose `immediate` schedule only exempts them from a broader pattern's
     * schedule. The digest in their fallback still applies.
     */
    asPublished?: string[];
    /**
     * The number of browsers in which the user has subscribed to Web Push. It is set only for the
     * general preferences.
     */
    browsers?: number;
    /** How far ahead a pause may end, in seconds. It is set only for the general preferences. */
    longestPause?: number;
    /**
     * How long a pause holds an email before Herald sends a summary, in seconds. It is set only for
     * the general preferences.
     */
    pauseSummaryEvery?: number;
    /** The intervals that you can offer as email schedules, such as `1h`. */
    intervals?: EmailInterval[];
    /** Where the time zone is stored. With `default`, none is stored. */
    timezoneSource?: 'contact' | 'quietHours' | 'timezone' | 'default';
    /**
     * Up to 50 workspaces in which the user has turned off email. It is set only for the general
     * preferences.
     */
    workspacesOff?: WorkspaceOff[];
    /**
     * Up to 50 workspaces for which the user has separate preferences. It is set only for the general
     * preferences.
     */
    workspacesChanged?: WorkspaceChanged[];
}
/** A workspace for which a user has separate preferences. */
export interface WorkspaceChanged {
    /** The workspace's ID. */
    id: string;
    /** The workspace's name, if it is registered and the user has a notification in it. */
    name?: string;
    /** The distinct values in `emailSchedule`. */
    schedules?: EmailSchedule[];
    /** The user's email schedules in this workspace, by kind pattern. */
    emailSchedule?: Record<string, EmailSchedule>;
    /** Whether the workspace's preferences have `muted` or `channels`. */
    switches?: boolean;
}
/** A workspace in which a user has turned off email. */
export interface WorkspaceOff {
    /** The workspace's ID. */
    id: string;
    /** The workspace's name, if it is registered and the user has a notification in it. */
    name?: string;
    /** Whether email is off for only some kinds. */
    partly?: boolean;
}
/**
 * The name and branding of a workspace's emails. For anything that you leave out, Herald uses the
 * gateway's settings.
 */
export interface Workspace {
    /** The workspace's name, which emails show as the sender. It is required. */
    name: string;
    /** The absolute URL of the logo. */
    logoUrl?: string | null;
    /** The accent color, such as `#2b5fde`. */
    accent?: string | null;
    /** The address that replies go to. */
    replyTo?: string | null;
    /** The address in the From header, without a name. Your email provider must allow this sender. */
    from?: string | null;
    /**
     * The base URL for relative links in emails. The inbox resolves relative links against its own
     * page instead.
     */
    appUrl?: string | null;
    /** Probable mistakes in the workspace that you have just saved. This field is read-only. */
    warnings?: string[];
}
/** The result of `leaveWorkspace`. After a retry, the numbers cover only the last attempt. */
export interface LeaveResult {
    /** The number of notifications that were deleted. */
    recalled: number;
    /** The number of topics from which the user was removed. */
    topicsLeft: number;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
}
/** A daily period in which a user's email and push notifications wait. */
export interface QuietHours {
    /** The time of day when the period starts, such as `22:00`. */
    from: string;
    /**
     * The time of day when the period ends, such as `07:00`. For the whole day, use `00:00` to
     * `24:00`.
     */
    to: string;
    /**
     * A time zone such as `Europe/Berlin`, or an offset. The default is the user's time zone. If
     * Herald knows none, it is required.
     */
    timezone?: string;
}
/** A kind's settings in the kinds file, `HERALD_KINDS_FILE`. */
export interface Kind {
    /** The kind, or a prefix followed by `*`. */
    kind: string;
    /** The name that users see: a string, or one string for each language. */
    label?: string | Record<string, string>;
    /** Whether users are prevented from muting the kind or turning it off in their inbox. */
    locked?: boolean;
    /** Other channels that users can't turn off for the kind. */
    lockedChannels?: string[];
    /** Whether the kind also reaches users who have muted its resource. */
    ignoreMutes?: boolean;
    /**
     * Whether the kind is only ever emailed, so that the preferences panel has no Inbox checkbox for
     * it.
     */
    emailOnly?: boolean;
    /**
     * What the Unsubscribe button of an email client does: `thing` mutes the resource, and `entry`
     * stops this kind's email.
     */
    oneClick?: 'thing' | 'entry';
    /** The only channels that the preferences panel offers for the kind. */
    channels?: string[];
    /** Whether each channel is on for users who haven't made a choice. */
    default?: Record<string, boolean>;
}
/** A user's email address, language and time zone. */
export interface Contact {
    /** The email address. */
    email: string;
    /** The language of the user's emails, such as `de` or `pt-BR`. */
    locale?: string;
    /**
     * The time zone for times in emails, such as `Europe/Berlin`. The default is the time zone of the
     * user's quiet hours, or UTC.
     */
    timezone?: string;
    /**
     * Set by `getContact` while the address is suppressed after a bounce. `setContact` ignores it.
     */
    bounced?: Bounce;
}
/** The reason why Herald has stopped sending email to an address. */
export interface Bounce {
    /** When the 30 days of suppression began, in Unix milliseconds. */
    at: number;
    /** The reason for the bounce, with email addresses masked. */
    detail: string;
}
/** A permanent bounce or a spam complaint, for `reportEmailEvent`. */
export interface EmailEvent {
    /** The recipient's address. */
    email: string;
    /** Either `bounce` or `complaint`. */
    type: 'bounce' | 'complaint';
    /**
     * The receiving server's reply. Herald suppresses the address if the reply blames it. If the
     * reply blames the domain or nothing, Herald waits for a second bounce.
     */
    detail?: string;
}
/** A change to the members of a topic. */
export interface MemberChange {
    /** The IDs of any number of users to add. */
    add?: readonly UserId[];
    /** The IDs of any number of users to remove. */
    remove?: readonly UserId[];
    /**
     * Also recalls (deletes) the notifications that the removed users got through this topic, unless
     * another of their topics got the same broadcast.
     */
    recall?: boolean;
}
/** The result of `changeMembers`. */
export interface MemberCount {
    /** The number of members after the change. */
    members: number;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
}
/** The status of a broadcast, which is a notification to topics or to everyone. */
export interface Broadcast {
    /** The broadcast's ID. */
    id: string;
    /** One of `scheduled`, `running`, `paused`, `done` and `recalled`. */
    state: 'scheduled' | 'running' | 'paused' | 'done' | 'recalled';
    /** The number of copies that have been stored in inboxes. */
    delivered: number;
    /** The number of members who were skipped because of their preferences. */
    skipped: number;
    /** The number of members who got no copy because their Redis keys hold another program's data. */
    failed?: number;
    /** The notification's workspace. */
    workspace?: string;
    /** The notification's kind. */
    kind?: string;
    /** Your name for the resource that the notification is about. */
    about?: string;
    /** Your name for the event within that resource. */
    ref?: string;
    /** The topics that the broadcast was sent to. */
    topics?: string[];
    /** Whether the broadcast is an announcement to all users. */
    everyone?: boolean;
    /** The sum of the topics' sizes when the broadcast began. */
    members?: number;
    /** Why the broadcast is paused. */
    reason?: string;
    /** Set to `edit` or `recall` until that change has reached every copy. */
    changing?: 'edit' | 'recall';
    /** When the broadcast is or was due, in RFC 3339 format. */
    deliverAt: string;
    /** When the broadcast finished, in RFC 3339 format. */
    finishedAt?: string;
    /** When an announcement ends, in RFC 3339 format. */
    expiresAt?: string;
    /** Descriptions of anything that Herald accepted but that probably won't work as you intended. */
    warnings?: string[];
}
/** The result of `listBroadcasts`. */
export interface BroadcastList {
    /** Up to 100 unfinished broadcasts, starting with those that have begun. */
    broadcasts: Broadcast[];
    /** The total number of unfinished broadcasts. */
    unfinished: number;
}
/** A user's login to the gateway. */
export interface Session {
    /** The secret to set as the browser's cookie. Only `createSession` returns it. */
    sessionId?: string;
    /** The name by which you update or revoke the session. It grants no access. */
    handle: string;
    /** The user's ID. */
    userId: string;
    /** When the session was created, in RFC 3339 format. */
    createdAt: string;
    /** When the session was last used, in RFC 3339 format. */
    lastUsedAt: string;
    /** When the session expires unless it is used again, in RFC 3339 format. */
    expiresAt: string;
    /** When the session expires even if it is in use, in RFC 3339 format. */
    absoluteExpiresAt: string;
    /** The fields that your backend has stored with the session. */
    data?: Record<string, unknown>;
}
/** The result of `logoutUser`. */
export interface LogoutResult {
    /**
     * The number of gateway sessions that were ended. After a retry, it covers only the last attempt.
     */
    revoked: number;
    /** Whether Herald accepts your app's own cookies, which work until your app ends their sessions. */
    appLoginsKept?: boolean;
}
/** A browser in which a user has subscribed to Web Push. */
export interface PushSubscription {
    /** The subscription's ID. */
    id: string;
    /** The host of the browser's push service. */
    host: string;
    /** The origin of the page that subscribed. */
    origin?: string;
    /** The language of the browser's push notifications. */
    locale?: string;
    /** The handle of the session that subscribed. */
    session?: string;
    /** When a page last renewed the subscription, in RFC 3339 format. */
    renewedAt: string;
    /** Whether the browser gets no push notifications until a page renews the subscription. */
    suspended?: boolean;
}
/** A device to register for mobile push. */
export interface DeviceRegistration {
    /** The name of your app in `HERALD_MOBILE_APPS_FILE`. */
    app: string;
    /** The device's push token from FCM, APNs or Expo. */
    token: string;
    /** The device's language, which selects a message's translation. */
    locale?: string;
    /**
     * Either `ios` or `android`. Herald keeps the app's badge in step with the inbox only on iOS. You
     * don't have to set it for APNs.
     */
    platform?: 'ios' | 'android';
}
/** A device that is registered for mobile push. Herald never returns its token. */
export interface Device {
    /** The device's ID. */
    id: string;
    /** The name of your app in `HERALD_MOBILE_APPS_FILE`. */
    app: string;
    /** The device's language. */
    locale?: string;
    /** Either `ios` or `android`, if the platform is known. */
    platform?: 'ios' | 'android';
    /** When the device was last registered, in RFC 3339 format. */
    renewedAt: string;
    /**
     * Whether the device gets no push notifications because Herald can't confirm that its user is
     * still logged in.
     */
    suspended?: boolean;
}
/** A user's online status, across all nodes. */
export interface Presence {
    /** The user's ID. Only `queryPresence` sets it. */
    userId?: string;
    /** Whether the user has an open connection. */
    online?: boolean;
    /** The number of open connections. */
    connections?: number;
    /** The number of nodes that the user is connected to. */
    nodes?: number;
    /** Set instead of the status if the user's shard of a Redis Cluster is down. */
    error?: string;
}
/** The resource that one of a webhook event's notifications is about. */
export interface WebhookThing {
    /** The notification's ID. */
    id: number;
    /** Your name for the resource that the notification is about. */
    about: string;
    /** The notification's workspace. */
    workspace?: string;
    /** Your name for the event within that resource. */
    ref?: string;
}
/**
 * An event that Herald sends to your webhook.
 *
 * Every event has an `id`, a `type`, a `timestamp` and `data`, which is a `WebhookData`. The `id`
 * stays the same when Herald retries, so use it to ignore duplicates. Once you have checked `type`,
 * the compiler knows which fields `data` has.
 */
export type WebhookEvent = WebhookEventOf<'notification.unacked', 'id' | 'notification'> | WebhookEventOf<'notification.action', 'id' | 'notification' | 'action'> | WebhookEventOf<'notification.expired', 'ids'> | WebhookEventOf<'notification.read' | 'user.online' | 'user.offline', never>;
/**
 * The webhook event that Herald sends when a permanent bounce suppresses a user's address.
 *
 * It isn't part of `WebhookEvent`, so that an exhaustive `switch` over that type keeps compiling.
 * If you have turned this event on, cast the result of `verifyWebhook` to
 * `WebhookEvent | ContactBouncedEvent`.
 */
export type ContactBouncedEvent = WebhookEventOf<'contact.bounced', 'email' | 'detail'>;
/**
 * The request that Herald sends to a custom channel's URL when your app should deliver a message.
 *
 * It isn't part of `WebhookEvent`, because your webhook URL never gets it. Cast the result of
 * `verifyWebhook` to `WebhookEvent | ChannelMessageEvent`, and check that `type` is
 * `channel.message`.
 */
export type ChannelMessageEvent = WebhookEventOf<'channel.message', 'channel' | 'urgency' | 'title' | 'text' | 'count' | 'notifications'>;
interface WebhookEventOf<Type, Present extends keyof WebhookData> {
    /** The event's ID, from the `webhook-id` header. It stays the same when Herald retries. */
    id: string;
    /** The type of the event. */
    type: Type;
    /** When the event happened, in RFC 3339 format. */
    timestamp: string;
    /** The event's details. */
    data: WebhookData & Required<Pick<WebhookData, Present>>;
}
/** The payload of a webhook event. The event's type determines which fields are set. */
export interface WebhookData {
    /** The user's ID. */
    userId: string;
    /** The notification's ID, in `notification.unacked` and `notification.action`. */
    id?: number;
    /** The notifications' IDs, in `notification.read` and `notification.expired`. */
    ids?: number[];
    /** The resources that the notifications in `ids` are about. */
    things?: WebhookThing[];
    /**
     * The ID up to which the user has read everything. A `notification.read` event has either this
     * field or `ids`.
     */
    upTo?: number;
    /**
     * The number of notifications up to `upTo` that were unread until then. In `channel.message`, it
     * is the number of notifications in a digest, and otherwise 1.
     */
    count?: number;
    /** The ID of the button that the user clicked, in `notification.action`. */
    action?: string;
    /**
     * The notification, in `notification.unacked` and `notification.action`. For a digest, it is the
     * newest one.
     */
    notification?: InboxItem;
    /** The digest, if a `notification.unacked` event covers one. */
    digest?: Digest;
    /** The suppressed address, in `contact.bounced`. */
    email?: string;
    /** The reason for the bounce, in `contact.bounced`. */
    detail?: string;
    /** The name of the custom channel, in `channel.message`. */
    channel?: string;
    /** The workspace of a `channel.message`. A digest never covers several workspaces. */
    workspace?: string;
    /** The user's language, in `channel.message`, if their link or their contact has one. */
    locale?: string;
    /** The urgency of a `channel.message`: `low`, `normal` or `high`. */
    urgency?: 'low' | 'normal' | 'high';
    /**
     * The translated title of a `channel.message`. It is plain text that can come from your users, so
     * escape it for your provider.
     */
    title?: string;
    /** The translated text of a `channel.message`. Like the title, it is plain and unescaped. */
    text?: string;
    /** The link to open, if a `channel.message` has one. */
    url?: string;
    /**
     * The notifications of a `channel.message`, newest first: up to 50, and as many as fit in 64 KiB.
     */
    notifications?: InboxItem[];
}
/** A digest of notifications in a webhook event. */
export interface Digest {
    /** The ID of the digest window. It stays the same when Herald retries. */
    window: number;
    /** The number of notifications in the digest, which can be more than are listed. */
    count: number;
    /** Up to 50 of the notifications, newest first. */
    notifications: InboxItem[];
}
/** A live update of a resource. */
export interface LiveUpdate {
    /** Your name for the resource, such as `ticket:17`. */
    about: string | number | bigint;
    /** The resource's workspace. The same name in another workspace, or in none, is another resource. */
    workspace?: string | number | bigint;
    /** The content: any JSON value of up to 64 KiB. */
    message: unknown;
    /**
     * An integer from 0 to 2^53, such as a row's version. Herald drops the update unless it is higher
     * than the stored version. An update without one always wins.
     */
    version?: number;
    /**
     * How long Herald keeps the update, at most 30 days. Without it, the update lasts an hour, and
     * for as long as it is watched.
     */
    ttl?: Duration;
}
/** The result of a live update. */
export interface LiveUpdateResult {
    /** Always `true`. */
    ok: boolean;
    /** The number of the update that is now stored. Compare it only for equality. */
    seq: number;
    /** Whether the update was dropped, because its `version` wasn't higher than the stored one. */
    stale?: boolean;
}
/** An addition to a resource's list of messages. */
export interface LiveAppend {
    /** Your name for the resource, such as `thread:17`. */
    about: string | number | bigint;
    /** The resource's workspace. The same name in another workspace, or in none, is another resource. */
    workspace?: string | number | bigint;
    /** One or more JSON values, of up to 64 KiB together. */
    append: readonly unknown[];
    /**
     * Your own ID for this append, of up to 128 bytes. Herald adds nothing if one of the resource's
     * last 1,000 appends had it, so you can repeat the whole call. The default is a random ID.
     */
    id?: string | number | bigint;
    /**
     * How long Herald keeps the whole list, at most 30 days. Without it, the append never shortens
     * the list's life.
     */
    ttl?: Duration;
}
/** The result of an append. */
export interface LiveAppendResult {
    /** Always `true`. */
    ok: boolean;
    /** The number of the resource's newest update or append. Compare it only for equality. */
    seq: number;
    /** Whether nothing was added, because an earlier append had the same `id`. */
    duplicate?: boolean;
}
/** A change to who may watch a resource. It needs `allow`, `deny` or both. */
export interface LiveAccess {
    /** Your name for the resource, such as `ticket:17`. */
    about: string | number | bigint;
    /** The resource's workspace. The same name in another workspace, or in none, is another resource. */
    workspace?: string | number | bigint;
    /**
     * Says that the resource has no workspace. Without it, the call fails with the code
     * `workspace_required` if the name is in use only in workspaces.
     */
    noWorkspace?: boolean;
    /** The users who may watch the resource. */
    allow?: readonly UserId[];
    /** The users who lose access, even if they are in `allow`. They get no new grant for ten seconds. */
    deny?: readonly UserId[];
    /**
     * How long the grants last. The default is an hour, and the maximum is a day. A grant never
     * shortens an earlier one.
     */
    ttl?: Duration;
    /**
     * Lists the allowed users as viewers while they watch, and shows them the other viewers.
     * `false` ends that. Without it, a grant that is still running keeps its value.
     */
    viewers?: boolean;
}
/** The result of a change to who may watch a resource. */
export interface LiveAccessResult {
    /** Always `true`. */
    ok: boolean;
    /** The number of the stored update, or 0 if there is none. Pass it to the page as `since`. */
    seq: number;
    /** The users in `allow` who got no grant, because they were denied in the last ten seconds. */
    refused: string[];
}
/** The current state of a live resource. */
export interface LiveState {
    /** The number of the stored update, or 0 if there is none. */
    seq: number;
    /** The message of the stored update. It is absent if there is none, or if the list has appends. */
    message?: unknown;
    /** The whole list, oldest first, once it has appends. */
    messages?: unknown[];
    /** Whether the list has lost its beginning, because it grew beyond 512 KiB. */
    trimmed?: boolean;
    /** Who is watching, among the users whose grant has `viewers`. */
    viewers: LiveViewers;
}
/** The viewers of a live resource. */
export interface LiveViewers {
    /** The number of viewers. A user counts once for all of their connections. */
    count: number;
    /** The IDs of up to 100 of the viewers. */
    users: string[];
}
export {};
