import type { DiscardSelection } from './discard.js';
import type { LiveFilter, LiveOptions } from './live.js';
import { LiveWriter } from './live-writer.js';
import type { LiveWriterOptions } from './live-writer.js';
import type { NotifyOptions } from './publish.js';
import type { Broadcast, BroadcastList, Contact, Counts, Device, DeviceRegistration, Email, EmailEvent, FailurePage, Fallback, InboxCounts, InboxItem, Marks, LeaveResult, LiveAccess, LiveAccessResult, LiveAppend, LiveAppendResult, LiveState, LiveUpdate, LiveUpdateResult, LogoutResult, MemberChange, MemberCount, Mute, PreferenceOptions, Notification, NotificationStatus, Preferences, PreferencesPatch, Presence, PushSubscription, ReadSelection, Receipt, ScheduledNotification, Session, ContactMatches, DiscardResult, KindStats, PauseResult, Sending, Timeline, Unsubscribe, UserId, Workspace } from './schema.js';
import type { MuteFilter, MuteOptions, Name, RecallFilter, ScheduleKeyOptions, UpdateFilter } from './things.js';
import type { CallOptions, Options } from './transport.js';
/** The options for editing a notification. */
export interface UpdateOptions extends CallOptions {
    /**
     * The email's new `html`, `text` and `subject`. An edit replaces all three, so it removes any
     * that you leave out.
     */
    email?: Pick<Email, 'html' | 'text' | 'subject'>;
}
/** A selection of notifications by workspace and kind. */
export interface Selection {
    /** Selects this workspace, and notifications that have no workspace. */
    workspace?: string | number;
    /** Selects one kind, in addition to those in `kinds`. */
    kind?: string;
    /** Selects these kinds. A final `*` matches every kind that starts with the text before it. */
    kinds?: readonly string[];
}
/** A selection of notifications for `countInbox`. */
export interface CountFilter extends Selection {
    /** Up to 100 resources to count separately. It doesn't affect the other counts. */
    about?: readonly Name[];
}
/** A selection of notifications for `listInbox`. */
export interface InboxFilter extends Selection {
    /** Selects the notifications about this resource. */
    about?: Name;
    /** Selects one event of the resource. It requires `about`. */
    ref?: Name;
    /** Searches for notifications that contain each of these words. It can have up to 256 bytes. */
    q?: string;
    /** Selects unread notifications if `true`, or read ones if `false`. */
    unread?: boolean;
    /** Lists the archived notifications instead of the others. */
    archived?: boolean;
    /** Lists the notifications after this ID, oldest first. Use 0 to start with the oldest. */
    after?: number;
    /** Lists the notifications before this ID, newest first. */
    before?: number;
}
/** A selection of entries for `getTimeline`. */
export interface TimelineFilter {
    /**
     * Selects one notification by its ID, its scheduled ID or its broadcast's ID. A time in RFC 3339
     * format selects the notification nearest to it.
     */
    notification?: string | number;
    /** The value of `next` from the previous page. */
    before?: number;
    /** The size of the page, from 1 to 100. The default is 20. */
    limit?: number;
}
/** A selection of failures for `getFailures`. */
export interface FailureFilter {
    /** The name of a built-in or custom channel. The default is all channels. */
    channel?: string;
    /** The value of `next` from the previous page. */
    before?: string;
    /** The size of the page, from 1 to 100. The default is 50. */
    limit?: number;
}
/** A selection of unsubscribes for `resubscribe`. */
export interface ResubscribeOptions {
    /** Ends only the unsubscribes in this workspace. */
    workspace?: string;
    /**
     * Ends only the unsubscribe from this kind: in the workspace if you name one, and otherwise in
     * the general preferences.
     */
    kind?: string;
    /** Confirms that the user has asked to get email again. */
    userAsked?: boolean;
}
/** A selection of notifications for `getKindStats`. */
export interface StatsFilter {
    /** How many days of history to count, from 1 to 365. The default is 30. */
    days?: number;
    /** Counts only this workspace. The default is all workspaces. */
    workspace?: Name;
}
/** A selection of preferences for `getPreferenceOptions`. */
export interface OptionsFilter {
    /** Gets the choices for this workspace's preferences. The default is the general preferences. */
    workspace?: Name;
}
/** The options for `recallNotification` and `recallBroadcast`. */
export interface RecallOptions extends CallOptions {
    /** Removes the whole inbox item with all of its group's events, instead of one event. */
    wholeGroup?: boolean;
}
/** The options for `leaveWorkspace`. */
export interface LeaveOptions {
    /**
     * Topics that the user also leaves. A final `*` matches a prefix, as in `acme:*`. The API key
     * then also needs the scope `broadcast`.
     */
    topics?: readonly Name[];
}
/**
 * A client for one Herald gateway. Create it once, and use it for all of your calls.
 *
 * Never import it into a web page, because it holds your API key.
 *
 * A failed call throws a `HeraldError`. The client first retries network errors, timeouts,
 * incomplete responses, the statuses 408, 429, 502, 503 and 504, and the code
 * `idempotency_in_progress`.
 *
 * A few calls would take effect twice if they were repeated: `createSession`, `resendNotification`,
 * `resendAndLiftSuppression`, `discardMessages` without `before`, and `updateLive` without a
 * `version`. The client retries them only after a 429, or if it couldn't connect.
 *
 * Long lists of users are split into several requests. The client sends them in order, and stops at
 * the first one that fails.
 *
 * A `BigInt` is sent as a string, a `Set` as an array, and a `Map` as an object. For an ID of 2^53
 * or more, use a string or a `BigInt`. Such an integer in a response or a webhook becomes a string.
 *
 * The client doesn't follow redirects. On Deno and Bun, it uses `HTTPS_PROXY`, `HTTP_PROXY` and
 * `NO_PROXY`, except for a loopback address. Node uses a proxy only if you tell it to. If you do,
 * also set `NO_PROXY`.
 */
export declare class Herald {
    #private;
    /**
     * Creates a client. It makes no request until you call a method.
     *
     * @param options The gateway's address, your API key, and optional settings such as timeouts.
     * @example
     * ```ts
     * const herald = new Herald({
     *   url: process.env.GATEWAY_URL!,
     *   apiKey: process.env.GATEWAY_KEY!,
     * });
     *
     * const presence = await herald.getPresence('ana');
     * console.log(presence.online);
     * ```
     */
    constructor(options: Options);
    /**
     * Sends a notification to users, to topics or to everyone.
     *
     * The call succeeds only if Herald accepted the notification for every recipient. Every request
     * has an idempotency key, so a retry stores no duplicate. A long list of `userIds` is split
     * into several requests.
     *
     * The API key needs the scope `publish`, or `broadcast` to send to topics or everyone.
     *
     * @param notification The recipients, the message and how to deliver it.
     * @param options An idempotency key and other options for this call.
     * @returns A receipt with the notification's ID. With `userIds`, the receipt's `results` has an
     *   entry for each user.
     * @example
     * ```ts
     * await herald.notify(
     *   {
     *     userId: 'ana',
     *     kind: 'order.shipped',
     *     message: {title: 'Order 17 has shipped', url: '/orders/17'},
     *     fallback: {after: '10m', unless: 'read', via: ['email']},
     *   },
     *   {idempotencyKey: 'order-17-shipped'},
     * );
     * ```
     */
    notify(notification: Notification, options?: NotifyOptions): Promise<Receipt>;
    /**
     * Sends many different notifications in one call.
     *
     * If a notification is invalid, Herald still sends the others, and then the call fails. The
     * error's `partial` tells you which notifications were sent.
     *
     * The API key needs the scope `publish`.
     *
     * @param notifications Any number of notifications. Each must be addressed to users, not to
     *   topics or everyone.
     * @param options An idempotency key and other options for this call.
     * @returns A receipt whose `results` has an entry for each notification, in order.
     * @example
     * ```ts
     * await herald.notifyBatch([
     *   {userId: 'ana', message: 'You were assigned issue 17'},
     *   {userId: 'bo', message: 'Ana is working on your issue'},
     * ]);
     * ```
     */
    notifyBatch(notifications: readonly Notification[], options?: Omit<NotifyOptions, 'waitForAckMs'>): Promise<Receipt>;
    /**
     * Gets a notification and its delivery status: which devices have received or read it, and what
     * happened to its fallback.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param id The notification's ID, from its receipt or from `listInbox`.
     * @returns The notification with its status.
     */
    getNotification(userId: UserId, id: number, options?: CallOptions): Promise<NotificationStatus>;
    /**
     * Explains what happened to a user's notifications, and why.
     *
     * Use it to find out why a notification or an email didn't arrive. It also covers notifications
     * that were muted, recalled or replaced, or that have expired.
     *
     * The API key needs the scope `timeline` or `support`.
     *
     * @param userId The user's ID.
     * @param filter Selects one notification, or a page.
     * @returns One page of the timeline, newest first.
     * @example
     * ```ts
     * const timeline = await herald.getTimeline('bo', {limit: 1});
     *
     * for (const entry of timeline.notifications) {
     *   console.log(entry.cause, entry.text);
     * }
     * ```
     */
    getTimeline(userId: UserId, filter?: TimelineFilter, options?: CallOptions): Promise<Timeline>;
    /**
     * Lists the emails, push notifications and webhooks that have failed permanently.
     *
     * Herald keeps the last 1,000 failures of each channel. Messages that were skipped or are still
     * being retried aren't listed.
     *
     * The API key needs the scope `timeline` or `support`.
     *
     * @param filter Selects a channel, or a page.
     * @returns One page of failures, newest first.
     */
    getFailures(filter?: FailureFilter, options?: CallOptions): Promise<FailurePage>;
    /**
     * Finds the users who have an email address.
     *
     * The API key needs the scope `timeline` or `support`.
     *
     * @param email The whole address. Case is ignored.
     * @returns The IDs of the matching users.
     */
    searchContacts(email: string, options?: CallOptions): Promise<ContactMatches>;
    /**
     * Turns email back on for a user who has unsubscribed.
     *
     * By default, it ends all of the user's unsubscribes. If the user reported an email as spam, or
     * Herald doesn't know how they unsubscribed, the call fails with the code `needs_consent` unless
     * you set `userAsked`.
     *
     * The API key needs the scope `publish` or `support`.
     *
     * @param userId The user's ID.
     * @param which Selects the unsubscribes to end.
     * @returns The unsubscribes that have ended. After a retry, these are only the ones that the last
     *   attempt ended.
     */
    resubscribe(userId: UserId, which?: ResubscribeOptions, options?: CallOptions): Promise<Unsubscribe[]>;
    /**
     * Exports everything that Herald stores about a user, for example to answer a data access
     * request.
     *
     * The API key needs the scope `support`.
     *
     * @param userId The user's ID.
     * @returns The user's data as a JSON object. The object is empty if the user is unknown.
     */
    exportUser(userId: UserId, options?: CallOptions): Promise<Record<string, unknown>>;
    /**
     * Counts, for each kind of notification, how many were read and emailed, and how many users have
     * turned the kind off.
     *
     * The API key needs the scope `timeline` or `support`.
     *
     * @param filter Selects a period or a workspace.
     * @returns The statistics, which can be up to five minutes old.
     */
    getKindStats(filter?: StatsFilter, options?: CallOptions): Promise<KindStats>;
    /**
     * Shows whether sending is paused, and how many messages are waiting.
     *
     * The API key needs the scope `sending`, `timeline` or `support`.
     *
     * @returns The queue of each channel, and the sources that send the most.
     */
    getSending(options?: CallOptions): Promise<Sending>;
    /**
     * Pauses email, push and webhook fallbacks on all nodes, until you call `resumeSending`.
     *
     * The pause takes effect within two seconds, and lasts across restarts. Herald still accepts
     * notifications, shows them in the inbox and sends other webhook events.
     *
     * The API key needs the scope `sending`.
     *
     * @returns The new state.
     */
    pauseSending(options?: CallOptions): Promise<PauseResult>;
    /**
     * Ends the pause that `pauseSending` started.
     *
     * A node that runs with `HERALD_SENDING=paused` stays paused, and the result has a warning about
     * it.
     *
     * The API key needs the scope `sending`.
     *
     * @returns The new state.
     */
    resumeSending(options?: CallOptions): Promise<PauseResult>;
    /**
     * Discards the unsent emails, push notifications and webhook fallbacks of a workspace and kind.
     * You can't undo this.
     *
     * The notifications stay in their inboxes.
     *
     * Set `before` to make the call safe to retry. Without it, the SDK doesn't retry a request that
     * may have reached the gateway, because the retry would also discard messages that you have sent
     * in the meantime.
     *
     * The API key needs the scope `sending`.
     *
     * @param selection The workspace, kind and period to discard.
     * @returns The time up to which messages were discarded.
     */
    discardMessages(selection: DiscardSelection, options?: CallOptions): Promise<DiscardResult>;
    /**
     * Replaces the message of one user's notification. Open pages show the change right away.
     *
     * The call fails with the code `not_found` if the notification has expired or was deleted.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param id The notification's ID, from its receipt or from `listInbox`.
     * @param message The new message, which replaces the whole old one.
     * @param options New content for the notification's email.
     * @example
     * ```ts
     * const {id} = await herald.notify({userId: 'ana', message: 'Exporting'});
     *
     * if (id) await herald.updateNotification('ana', id, 'Export finished');
     * ```
     */
    updateNotification(userId: UserId, id: number, message: unknown, options?: UpdateOptions): Promise<void>;
    /**
     * Sends a notification again by email, push notification or webhook. It adds nothing to the
     * inbox.
     *
     * The user's preferences and quiet hours still apply, and Herald skips a notification that the
     * user has read. The SDK doesn't retry a request that may have reached the gateway.
     *
     * Resending an email ends the suppression of an address that has bounced. If the API key lacks
     * the scope `publish`, the call fails with the code `needs_consent` instead. Use
     * `resendAndLiftSuppression` in that case.
     *
     * The API key needs the scope `publish` or `support`.
     *
     * @param userId The user's ID.
     * @param id The notification's ID, from its receipt or from `listInbox`.
     * @param via The list of built-in or custom channels to use, such as `email` or `webpush`.
     */
    resendNotification(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void>;
    /**
     * Resends a notification like `resendNotification`, and confirms that Herald may send email to an
     * address that has bounced.
     *
     * The SDK doesn't retry a request that may have reached the gateway.
     *
     * The API key needs the scope `publish` or `support`.
     *
     * @param userId The user's ID.
     * @param id The notification's ID, from its receipt or from `listInbox`.
     * @param via The list of built-in or custom channels to use, such as `email` or `webpush`.
     */
    resendAndLiftSuppression(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void>;
    /**
     * Recalls (deletes) one user's notification. It disappears from the inbox and from open pages,
     * and its fallback is canceled.
     *
     * If it is an event of a group, the group keeps its other events, unless you set `wholeGroup`.
     * The call fails with the code `not_found` if the notification is already gone.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param id The notification's ID, from its receipt or from `listInbox`.
     * @param options Whether to remove the whole group, and a signal that cancels the call.
     * @example
     * ```ts
     * const {id} = await herald.notify({userId: 'ana', message: 'Bo is calling'});
     *
     * if (id) await herald.recallNotification('ana', id);
     * ```
     */
    recallNotification(userId: UserId, id: number, options?: RecallOptions): Promise<void>;
    /**
     * Removes one event from a user's grouped notification, and keeps the group's other events.
     *
     * It works for a group's first 1,000 events and its last six. For other events, the call can fail
     * with the code `not_found`.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param id The ID that `notify` returned for the event.
     */
    recallEvent(userId: UserId, id: number, options?: CallOptions): Promise<void>;
    /**
     * Recalls (deletes) all of a user's notifications in one workspace, including archived and
     * scheduled ones.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param workspace The workspace's ID. Notifications without a workspace are kept.
     * @returns The number of notifications that were recalled.
     */
    recallWorkspace(userId: UserId, workspace: string | number, options?: CallOptions): Promise<number>;
    /**
     * Recalls (deletes) every user's notifications about a resource, including scheduled ones.
     *
     * Use it when an issue or a comment is deleted in your app. Because it can affect many users,
     * each attempt may take a minute longer than the client's timeout.
     *
     * The API key needs both of the scopes `publish` and `broadcast`.
     *
     * @param about Your name for the resource, such as `issue:17`.
     * @param filter Names the resource's workspace, and can select one event or some kinds.
     * @returns The number of notifications that were recalled. A broadcast counts as one. After a
     *   retry, the number covers only the last attempt.
     * @example
     * ```ts
     * await herald.recallAbout('issue:17', {ref: 'comment:9', workspace: 'acme'});
     * ```
     */
    recallAbout(about: Name, filter?: RecallFilter, options?: CallOptions): Promise<number>;
    /**
     * Recalls (deletes) one user's notifications about a resource, including archived and scheduled
     * ones.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param about Your name for the resource, such as `issue:17`.
     * @param filter Names the resource's workspace, and can select one event or some kinds.
     * @returns The number of notifications that were recalled.
     */
    recallAboutForUser(userId: UserId, about: Name, filter?: RecallFilter, options?: CallOptions): Promise<number>;
    /**
     * Replaces the message of an event for every user who was notified of it.
     *
     * Use it when a comment is edited in your app. Because it can affect many users, each attempt may
     * take a minute longer than the client's timeout.
     *
     * The API key needs both of the scopes `publish` and `broadcast`.
     *
     * @param about Your name for the resource, such as `issue:17`.
     * @param ref Your name for the event, such as `comment:9`.
     * @param message The new message, which replaces the whole old one.
     * @param filter Names the resource's workspace, and can select some kinds. You can also pass
     *   `email` and `signal` here.
     * @param options New content for the notifications' email.
     * @returns The number of notifications that were edited. A broadcast counts as one. After a
     *   retry, the number covers only the last attempt.
     * @example
     * ```ts
     * const message = {title: 'Bo commented', text: 'Shall we ship on Friday?'};
     *
     * await herald.updateAbout('issue:17', 'comment:9', message, {
     *   workspace: 'acme',
     * });
     * ```
     */
    updateAbout(about: Name, ref: Name, message: unknown, filter?: UpdateFilter & UpdateOptions, options?: UpdateOptions): Promise<number>;
    /**
     * Mutes a resource for a user, so that Herald skips their notifications about it.
     *
     * Kinds that are locked or have `ignoreMutes` in the kinds file are still delivered. A user can
     * mute up to 10,000 resources.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param about Your name for the resource, such as `issue:17`.
     * @param where Names the resource's workspace.
     * @example
     * ```ts
     * await herald.mute('ana', 'issue:17', {workspace: 'acme'});
     * ```
     */
    mute(userId: UserId, about: Name, where?: MuteOptions, options?: CallOptions): Promise<void>;
    /**
     * Unmutes a resource, so that the user gets notifications about it again.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param about Your name for the resource, such as `issue:17`.
     * @param where Names the resource's workspace.
     */
    unmute(userId: UserId, about: Name, where?: MuteOptions, options?: CallOptions): Promise<void>;
    /**
     * Lists the resources that a user has muted.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param filter Selects a workspace, or specific resources.
     * @returns An async iterator over the muted resources, newest first.
     */
    listMutes(userId: UserId, filter?: MuteFilter, options?: CallOptions): AsyncGenerator<Mute, void>;
    /**
     * Stores a resource's live update, and sends it to the pages that are watching the resource.
     * The update replaces the resource's whole list, including any appended messages.
     *
     * Set `version` to make the call safe to retry. Without it, the SDK doesn't retry a request that
     * may have reached the gateway, because the retry could replace a newer update.
     *
     * The API key needs the scope `live`.
     *
     * @param update The resource and its new message.
     * @returns The update's `seq`. A retry reports `stale` if an earlier attempt stored the update.
     * @example
     * ```ts
     * await herald.updateLive({
     *   about: 'ticket:17',
     *   message: {status: 'closed'},
     *   version: 8,
     * });
     * ```
     */
    updateLive(update: LiveUpdate, options?: CallOptions): Promise<LiveUpdateResult>;
    /**
     * Adds messages to a resource's list, and sends them to the pages that are watching the resource.
     * The list keeps its newest 512 KiB.
     *
     * Every request has an `id`, so a retry adds nothing. Concurrent calls are stored in the order in
     * which they arrive. To keep a stream in order, use `liveWriter`.
     *
     * The API key needs the scope `live`.
     *
     * @param addition The resource and the messages to add.
     * @returns The resource's `seq`. A retry reports `duplicate` if an earlier attempt was stored.
     * @example
     * ```ts
     * await herald.appendLive({
     *   about: 'thread:17',
     *   append: [{text: 'Fixed, thanks!'}],
     *   id: 'comment:9',
     * });
     * ```
     */
    appendLive(addition: LiveAppend, options?: CallOptions): Promise<LiveAppendResult>;
    /**
     * Creates a writer for a stream of messages, such as the chunks of an AI answer.
     *
     * The writer sends the first message at once. It keeps one request in flight, and starts at most
     * ten a second, each with all waiting messages that fit in 64 KiB. It retries as `appendLive`
     * does. Always close it, to learn whether everything was stored.
     *
     * The API key needs the scope `live`.
     *
     * @param about Your name for the resource, such as `answer:42`.
     * @param options The resource's workspace, the list's `ttl`, and a `signal` that makes the writer fail.
     * @returns A writer, which makes no request until you write to it.
     * @example
     * ```ts
     * const writer = herald.liveWriter('answer:42');
     *
     * for (const chunk of ['It ships ', 'on Monday.']) writer.write(chunk);
     * await writer.close();
     * ```
     */
    liveWriter(about: Name, options?: LiveWriterOptions): LiveWriter;
    /**
     * Allows users to watch a resource, or denies them. A public resource needs no grant, and nobody
     * is denied it.
     *
     * Allow a user when you serve the page, before you read the page's data. A call with `allow`
     * gives up after five seconds, because a late grant could undo a denial. If it also has `deny`,
     * the SDK then sends the denial alone, with the usual retries, before the call fails.
     *
     * The API key needs the scope `live`.
     *
     * @param access The resource, and up to 1,000 users in all.
     * @returns The resource's current `seq`, and the users whose grants were refused.
     * @example
     * ```ts
     * const grant = await herald.changeLiveAccess({
     *   about: 'ticket:17',
     *   allow: ['ana'],
     *   viewers: true,
     * });
     *
     * console.log(grant.refused);
     * ```
     */
    changeLiveAccess(access: LiveAccess, options?: CallOptions): Promise<LiveAccessResult>;
    /**
     * Gets a resource's live update or its list of messages, and its viewers.
     *
     * The API key needs the scope `live`.
     *
     * @param about Your name for the resource, such as `ticket:17`.
     * @param where Names the resource's workspace.
     * @returns The current state, whose `seq` is 0 if no update is stored.
     */
    getLive(about: Name, where?: LiveOptions, options?: CallOptions): Promise<LiveState>;
    /**
     * Deletes a resource's messages, and denies all users unless it is public. For ten seconds,
     * Herald also refuses new grants for the resource.
     *
     * The API key needs the scope `live`.
     *
     * @param about Your name for the resource, such as `ticket:17`.
     * @param where Names the resource's workspace.
     */
    deleteLive(about: Name, where?: LiveOptions, options?: CallOptions): Promise<void>;
    /**
     * Denies a user every live resource, or those of one workspace. For ten seconds, Herald also
     * refuses new grants for them.
     *
     * The API key needs the scope `live`.
     *
     * @param userId The user's ID.
     * @param filter Selects a workspace.
     */
    revokeLiveAccess(userId: UserId, filter?: LiveFilter, options?: CallOptions): Promise<void>;
    /**
     * Lists a user's scheduled notifications.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @returns An async iterator over the notifications, in the order in which they will be
     *   delivered.
     */
    listScheduled(userId: UserId, options?: CallOptions): AsyncGenerator<ScheduledNotification, void>;
    /**
     * Cancels a scheduled notification.
     *
     * The call fails with the code `not_found` if the notification was already delivered or canceled.
     * To cancel a scheduled broadcast, use `recallBroadcast`.
     *
     * The API key needs the scope `publish`.
     *
     * @param id The value of `scheduled` in the notification's receipt.
     * @example
     * ```ts
     * const receipt = await herald.notify({
     *   userId: 'ana',
     *   message: 'Your trial ends today',
     *   delay: '7d',
     * });
     *
     * if (receipt.scheduled) await herald.cancelScheduled(receipt.scheduled);
     * ```
     */
    cancelScheduled(id: string, options?: CallOptions): Promise<void>;
    /**
     * Cancels the user's waiting notification that has a `scheduleKey`.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param scheduleKey The notification's `scheduleKey`.
     * @param where The notification's workspace, which must match exactly.
     * @returns Whether such a notification was waiting. After a retry, that covers only the last
     * attempt.
     * @example
     * ```ts
     * await herald.cancelScheduledByKey('ana', 'reminder:booking-17');
     * ```
     */
    cancelScheduledByKey(userId: UserId, scheduleKey: Name, where?: ScheduleKeyOptions, options?: CallOptions): Promise<boolean>;
    /**
     * Lists or searches the notifications in a user's inbox.
     *
     * Every item has `read` and `archived`. Archived notifications are listed only if you ask for
     * them.
     *
     * The API key needs the scope `publish` or `support`.
     *
     * @param userId The user's ID.
     * @param filter Selects the notifications to list.
     * @returns An async iterator over the notifications, newest first. If you set `after`, the oldest
     *   comes first.
     * @example
     * ```ts
     * for await (const item of herald.listInbox('ana', {unread: true})) {
     *   console.log(item.id);
     * }
     * ```
     */
    listInbox(userId: UserId, filter?: InboxFilter, options?: CallOptions): AsyncGenerator<InboxItem, void>;
    /**
     * Counts a user's unread notifications.
     *
     * The API key needs the scope `publish` or `support`.
     *
     * @param userId The user's ID.
     * @param filter Selects a workspace or some kinds, and can ask for counts by resource.
     * @returns The total, and the counts for each kind and workspace.
     * @example
     * ```ts
     * const counts = await herald.countInbox('ana');
     * console.log(counts.unread);
     * ```
     */
    countInbox(userId: UserId, filter?: CountFilter, options?: CallOptions): Promise<InboxCounts>;
    /**
     * Marks all of a user's notifications that match a selection as read.
     *
     * For example, mark everything about an issue as read when the user opens that issue. To mark
     * notifications by their IDs, use `markNotifications`.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param selection The notifications to mark. An unknown field is an error.
     * @returns The inbox's counts after the change.
     * @example
     * ```ts
     * await herald.markRead('ana', {about: 'issue:17'});
     * ```
     */
    markRead(userId: UserId, selection: ReadSelection, options?: CallOptions): Promise<Counts>;
    /**
     * Marks specific notifications as read or unread, or moves them into or out of the archive.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param marks The notifications' IDs and their new state. An unknown field is an error.
     * @returns The inbox's counts after the change.
     */
    markNotifications(userId: UserId, marks: Marks, options?: CallOptions): Promise<Counts>;
    /**
     * Gets a user's general preferences, which apply in every workspace.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @returns The stored preferences, together with the kinds from the kinds file.
     */
    getPreferences(userId: UserId, options?: CallOptions): Promise<Preferences>;
    /**
     * Replaces a user's general preferences.
     *
     * The user's unsubscribes stay in force. The switches, muted kinds and quiet hours that the user
     * has set stay if you leave them out. So do `emailSchedule`, `digestAt`, `timezone`,
     * `pausedUntil`, `pausedDays` and `linked`. To change only some preferences, use
     * `updatePreferences`.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param preferences The new preferences.
     * @returns The preferences as they are now stored.
     */
    setPreferences(userId: UserId, preferences: Preferences, options?: CallOptions): Promise<Preferences>;
    /**
     * Changes some of a user's general preferences, and keeps the rest.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param patch A JSON merge patch with the preferences to change. A value of `null` removes a
     *   field, and `muted` is replaced as a whole.
     * @returns The preferences as they are now stored.
     * @example
     * ```ts
     * await herald.updatePreferences('ana', {
     *   emailSchedule: {'comment.*': 'daily'},
     *   digestAt: '17:00',
     * });
     * ```
     */
    updatePreferences(userId: UserId, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences>;
    /**
     * Gets the preferences that a user has chosen for one workspace.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param workspace The workspace's ID.
     * @returns The workspace's own preferences, without those that it inherits from the general ones.
     */
    getWorkspacePreferences(userId: UserId, workspace: Name, options?: CallOptions): Promise<Preferences>;
    /**
     * Replaces a user's preferences for one workspace.
     *
     * It works like `setPreferences`, but rejects the fields that exist only in the general
     * preferences, such as `quietHours` and `pausedUntil`.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param workspace The workspace's ID.
     * @param preferences The new preferences.
     * @returns The workspace's preferences as they are now stored.
     */
    setWorkspacePreferences(userId: UserId, workspace: Name, preferences: Preferences, options?: CallOptions): Promise<Preferences>;
    /**
     * Changes some of a user's preferences for one workspace, and keeps the rest.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param workspace The workspace's ID.
     * @param patch A JSON merge patch with the preferences to change. A value of `null` removes a
     *   field, and `muted` is replaced as a whole.
     * @returns The workspace's preferences as they are now stored.
     */
    updateWorkspacePreferences(userId: UserId, workspace: Name, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences>;
    /**
     * Gets what you need to build your own preferences page for a user, such as the available
     * channels and email schedules.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param filter Selects a workspace.
     * @returns The choices that the page can offer.
     */
    getPreferenceOptions(userId: UserId, filter?: OptionsFilter, options?: CallOptions): Promise<PreferenceOptions>;
    /**
     * Registers a workspace, or replaces its name and branding.
     *
     * A registered workspace gets its own emails and digests, under its own name.
     *
     * The API key needs the scope `publish`.
     *
     * @param id The workspace's ID, which you also use as `workspace` in notifications.
     * @param workspace The name and branding.
     * @returns The workspace as it is now stored.
     * @example
     * ```ts
     * await herald.setWorkspace('acme', {name: 'Acme', accent: '#2b5fde'});
     * ```
     */
    setWorkspace(id: Name, workspace: Workspace, options?: CallOptions): Promise<Workspace>;
    /**
     * Gets a registered workspace.
     *
     * The call fails with the code `not_found` if the workspace isn't registered.
     *
     * The API key needs the scope `publish`.
     *
     * @param id The workspace's ID.
     * @returns The workspace's name and branding.
     */
    getWorkspace(id: Name, options?: CallOptions): Promise<Workspace>;
    /**
     * Removes a workspace's name and branding.
     *
     * The workspace's notifications, pending emails and preferences are kept. To close a workspace
     * completely, first recall its unfinished broadcasts, and call `leaveWorkspace` for each of its
     * users.
     *
     * The API key needs the scope `publish`.
     *
     * @param id The workspace's ID.
     */
    deleteWorkspace(id: Name, options?: CallOptions): Promise<void>;
    /**
     * Removes a user from a workspace.
     *
     * Herald deletes the user's notifications, scheduled notifications, mutes and preferences in that
     * workspace, and sends nothing that was pending. The user's unsubscribes stay in force.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param workspace The workspace's ID.
     * @param more Topics that the user also leaves.
     * @returns The numbers of notifications and topic memberships that were removed.
     */
    leaveWorkspace(userId: UserId, workspace: Name, more?: LeaveOptions, options?: CallOptions): Promise<LeaveResult>;
    /**
     * Clears the preferences that Herald has cached for a user from `HERALD_RECIPIENTS_URL`.
     *
     * If your app stores preferences itself, call this whenever they change.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     */
    invalidatePreferences(userId: UserId, options?: CallOptions): Promise<void>;
    /**
     * Gets a user's contact: their email address, language and time zone.
     *
     * The call fails with the code `not_found` if the user has no contact.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @returns The stored contact.
     */
    getContact(userId: UserId, options?: CallOptions): Promise<Contact>;
    /**
     * Saves a user's contact: their email address, language and time zone. It replaces any earlier
     * contact.
     *
     * Herald doesn't verify the address. If the previous address had bounced, saving a different one
     * ends the suppression.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     * @param contact The address, and optionally a language and a time zone.
     * @returns The stored contact.
     * @example
     * ```ts
     * await herald.setContact('ana', {
     *   email: 'ana@example.com',
     *   locale: 'de',
     *   timezone: 'Europe/Berlin',
     * });
     * ```
     */
    setContact(userId: UserId, contact: Contact, options?: CallOptions): Promise<Contact>;
    /**
     * Deletes a user's contact, so that Herald no longer has an email address for them.
     *
     * The API key needs the scope `publish`.
     *
     * @param userId The user's ID.
     */
    deleteContact(userId: UserId, options?: CallOptions): Promise<void>;
    /**
     * Reports a permanent bounce or a spam complaint.
     *
     * Use it if Herald can't read your email provider's webhooks. Herald ignores the event if it has
     * sent no email to the address in the last seven days, or 90 days for a complaint.
     *
     * The API key needs the scope `publish`.
     *
     * @param event The address and what happened.
     */
    reportEmailEvent(event: EmailEvent, options?: CallOptions): Promise<void>;
    /**
     * Adds users to a topic, and then removes other users from it.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     * @param change The users to add and to remove. A user can be in only one of the two lists.
     * @returns The number of members after the change, with any warnings.
     */
    changeMembers(topic: string, change: MemberChange, options?: CallOptions): Promise<MemberCount>;
    /**
     * Adds users to a topic. You don't have to create the topic first.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     * @param userIds A list of user IDs, of any length.
     * @returns The number of members after the change.
     * @example
     * ```ts
     * await herald.addMembers('issue:17', ['ana', 'bo']);
     *
     * await herald.notify({
     *   topics: ['issue:17'],
     *   except: ['bo'],
     *   message: 'Bo commented on issue 17',
     * });
     * ```
     */
    addMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number>;
    /**
     * Removes users from a topic.
     *
     * Their waiting emails and push notifications about the topic's broadcasts are not sent.
     * They keep the notifications that they already have. To recall those too, use `changeMembers`.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     * @param userIds A list of user IDs, of any length.
     * @returns The number of members after the change.
     */
    removeMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number>;
    /**
     * Lists the members of a topic.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     * @returns An async iterator over the members' user IDs.
     */
    listMembers(topic: string, options?: CallOptions): AsyncGenerator<string, void>;
    /**
     * Lists the topics that a user is a member of.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param userId The user's ID.
     * @returns An async iterator over the topics' names.
     */
    listTopics(userId: UserId, options?: CallOptions): AsyncGenerator<string, void>;
    /**
     * Deletes a topic by removing all of its members.
     *
     * Broadcasts that you have already sent still reach the members' inboxes, but their fallbacks
     * stop. To let those go out, use `deleteTopicAndSendPending`.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     */
    deleteTopic(topic: string, options?: CallOptions): Promise<void>;
    /**
     * Deletes a topic like `deleteTopic`, but still sends the fallbacks of earlier broadcasts.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param topic The topic's name.
     */
    deleteTopicAndSendPending(topic: string, options?: CallOptions): Promise<void>;
    /**
     * Lists the broadcasts that haven't finished. A broadcast is a notification to topics or to
     * everyone.
     *
     * The API key needs the scope `broadcast`.
     *
     * @returns Up to 100 unfinished broadcasts, and their total number.
     */
    listBroadcasts(options?: CallOptions): Promise<BroadcastList>;
    /**
     * Lists unfinished broadcasts, finished broadcasts and current announcements.
     *
     * Herald keeps the last 10,000 finished broadcasts that are within the retention period.
     *
     * The API key needs the scope `broadcast`.
     *
     * @returns An async iterator over the broadcasts, newest first.
     */
    listAllBroadcasts(options?: CallOptions): AsyncGenerator<Broadcast, void>;
    /**
     * Gets the status of a broadcast.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param id The value of `broadcast` in the notification's receipt.
     * @returns The broadcast's state, and how many copies it has delivered.
     */
    getBroadcast(id: string, options?: CallOptions): Promise<Broadcast>;
    /**
     * Replaces the message in every recipient's copy of a broadcast.
     *
     * The call waits up to three seconds for the copies to change, and the rest follow in the
     * background. You can't edit a broadcast that you have recalled.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param id The value of `broadcast` in the notification's receipt.
     * @param message The new message, which replaces the whole old one.
     * @param options New content for the broadcast's email.
     */
    updateBroadcast(id: string, message: unknown, options?: UpdateOptions): Promise<void>;
    /**
     * Stops a broadcast, and recalls (deletes) every recipient's copy.
     *
     * If a copy is an event of a group, the group keeps its other events, unless you set
     * `wholeGroup`.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param id The value of `broadcast` in the notification's receipt.
     * @param options Whether to remove the whole group, and a signal that cancels the call.
     */
    recallBroadcast(id: string, options?: RecallOptions): Promise<void>;
    /**
     * Does the same as `recallBroadcast` without `wholeGroup`. It keeps the other events in the
     * recipients' groups.
     *
     * The API key needs the scope `broadcast`.
     *
     * @param id The value of `broadcast` in the notification's receipt.
     */
    recallBroadcastEvent(id: string, options?: CallOptions): Promise<void>;
    /**
     * Creates a gateway session, which logs a user in to Herald.
     *
     * Set the result's `sessionId` as the browser's cookie `sid`. The SDK doesn't retry a request
     * that may have reached the gateway.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @param data An optional set of your own fields to store with the session: at most 128 fields
     *   and 64 KiB.
     * @returns The new session. No other call returns its `sessionId`.
     */
    createSession(userId: UserId, data?: Record<string, unknown> | null, options?: CallOptions): Promise<Session & {
        sessionId: string;
    }>;
    /**
     * Changes the data that is stored with a session.
     *
     * The API key needs the scope `sessions`.
     *
     * @param handle The session's handle, from `createSession` or `listSessions`.
     * @param data The set of fields to replace. A value of `null` removes a field.
     * @returns The session after the change.
     */
    updateSession(handle: string, data: Record<string, unknown>, options?: CallOptions): Promise<Session>;
    /**
     * Lists a user's gateway sessions.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @returns The sessions, newest first and without their secrets.
     */
    listSessions(userId: UserId, options?: CallOptions): Promise<Session[]>;
    /**
     * Ends one session. Herald closes the session's connections, and removes its push subscriptions.
     *
     * The API key needs the scope `sessions`.
     *
     * @param handle The session's handle, from `createSession` or `listSessions`. You can also pass
     *   the value of the session's cookie.
     */
    revokeSession(handle: string, options?: CallOptions): Promise<void>;
    /**
     * Ends all of a user's gateway sessions.
     *
     * Herald closes the sessions' connections, and removes the push subscriptions that weren't made
     * with a JWT. With `HERALD_AUTH_URL`, it also forgets the user's cached logins.
     *
     * The user's tokens keep working. To end those too, use `logoutUser`.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     */
    revokeSessions(userId: UserId, options?: CallOptions): Promise<void>;
    /**
     * Logs a user out everywhere, for example after a password change.
     *
     * Herald ends the user's gateway sessions, forgets their cached logins, closes all of their
     * connections, and removes their push subscriptions and devices. It rejects the user's earlier
     * tokens for good, and those without an `iat` claim for 30 days. It never ends your app's own
     * sessions.
     *
     * The call waits for up to a second, so that a token that you issue afterwards works. It is safe
     * to retry.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @returns The number of sessions that were ended, and whether your app's cookies still work.
     */
    logoutUser(userId: UserId, options?: CallOptions): Promise<LogoutResult>;
    /**
     * Lists the browsers in which a user has subscribed to Web Push.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @returns The subscriptions, newest first and without their endpoints and keys.
     */
    listPushSubscriptions(userId: UserId, options?: CallOptions): Promise<PushSubscription[]>;
    /**
     * Removes one Web Push subscription, so that its browser gets no more push notifications.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @param id The subscription's ID, from `listPushSubscriptions`.
     */
    removePushSubscription(userId: UserId, id: string, options?: CallOptions): Promise<void>;
    /**
     * Removes all of a user's Web Push subscriptions.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     */
    removePushSubscriptions(userId: UserId, options?: CallOptions): Promise<void>;
    /**
     * Registers a user's device for mobile push, or renews its registration.
     *
     * A token belongs to one user, so anyone else who had registered it loses it. A user can have ten
     * devices, and another one replaces the oldest.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @param device The app and the device's push token.
     * @returns The device's ID.
     */
    registerDevice(userId: UserId, device: DeviceRegistration, options?: CallOptions): Promise<string>;
    /**
     * Lists the devices that a user has registered for mobile push.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @returns The devices without their tokens, the most recently renewed first.
     */
    listDevices(userId: UserId, options?: CallOptions): Promise<Device[]>;
    /**
     * Removes one device, so that it gets no more push notifications.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @param id The device's ID, from `registerDevice` or `listDevices`.
     */
    removeDevice(userId: UserId, id: string, options?: CallOptions): Promise<void>;
    /**
     * Removes all the devices that a user has registered for mobile push.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     * @returns The number of devices that were removed.
     */
    removeDevices(userId: UserId, options?: CallOptions): Promise<number>;
    /**
     * Checks whether a user is online, which means that they have an open connection to any node.
     *
     * The API key needs the scope `online` or `presence`.
     *
     * @param userId The user's ID.
     * @returns The user's presence.
     */
    getPresence(userId: UserId, options?: CallOptions): Promise<Presence>;
    /**
     * Checks which of several users are online.
     *
     * The API key needs the scope `online` or `presence`.
     *
     * @param userIds A list of user IDs, of any length.
     * @returns The presence of each user, in the order of the list and without duplicates.
     */
    queryPresence(userIds: readonly UserId[], options?: CallOptions): Promise<Presence[]>;
    /**
     * Deletes everything that Herald stores for a user, and closes their connections.
     *
     * The user's ID, name and avatar remain in other users' grouped notifications in which they are
     * an actor. Their earlier JWTs are rejected. JWTs without `iat` and your app's own logins stay
     * valid.
     *
     * The API key needs the scope `sessions`.
     *
     * @param userId The user's ID.
     */
    eraseUser(userId: UserId, options?: CallOptions): Promise<void>;
}
