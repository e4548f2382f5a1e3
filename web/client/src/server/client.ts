import {chunks, distinct, MAX_MEMBERS, MAX_RECIPIENTS} from './chunks.js';
import {withoutData} from './data-urls.js';
import {discardBody} from './discard.js';
import type {DiscardSelection} from './discard.js';
import {HeraldError} from './error.js';
import {encode} from './json.js';
import {appendLive, changeLiveAccess, filterQuery, resourceQuery, updateLive} from './live.js';
import type {LiveFilter, LiveOptions} from './live.js';
import {LiveWriter} from './live-writer.js';
import type {LiveWriterOptions} from './live-writer.js';
import {notify, notifyBatch} from './publish.js';
import type {NotifyOptions} from './publish.js';
import type {
  Broadcast, BroadcastList, Contact, Counts, Device, DeviceRegistration, Email, EmailEvent, FailurePage, Fallback, InboxCounts, InboxItem, Marks,
  LeaveResult, LiveAccess, LiveAccessResult, LiveAppend, LiveAppendResult, LiveState, LiveUpdate, LiveUpdateResult,
  LogoutResult, MemberChange, MemberCount, Mute, PreferenceOptions,
  Notification, NotificationStatus, Preferences, PreferencesPatch, Presence, PushSubscription, ReadSelection, Receipt, ScheduledNotification, Session,
  ContactMatches, DiscardResult, KindStats, PauseResult, Sending, Timeline, Unsubscribe, UserId, Workspace,
} from './schema.js';
import {ALL_USERS_WAIT_MS, checkFilter, checkNames, kindsOf, thingQuery} from './things.js';
import type {MuteFilter, MuteOptions, Name, RecallFilter, ScheduleKeyOptions, UpdateFilter} from './things.js';
import {Transport} from './transport.js';
import type {CallOptions, Options} from './transport.js';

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

const INBOX_FILTER = ['kind', 'kinds', 'workspace', 'about', 'ref', 'q', 'unread', 'archived', 'after', 'before'];

type Page<T> = T & {next: string | number | null};
type Query = Record<string, string | number | bigint | boolean | readonly Name[] | undefined>;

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
export class Herald {
  readonly #transport: Transport;
  readonly #chunkSize: number;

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
  constructor(options: Options) {
    this.#transport = new Transport(options);
    this.#chunkSize = options.chunkSize ?? MAX_RECIPIENTS;
    if (!Number.isInteger(this.#chunkSize) || this.#chunkSize < 1 || this.#chunkSize > MAX_RECIPIENTS) throw new TypeError('chunkSize must be 1 to 1000');
  }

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
  async notify(notification: Notification, options: NotifyOptions = {}): Promise<Receipt> {
    return notify(this.#transport, this.#chunkSize, notification, options);
  }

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
  async notifyBatch(notifications: readonly Notification[], options: Omit<NotifyOptions, 'waitForAckMs'> = {}): Promise<Receipt> {
    return notifyBatch(this.#transport, this.#chunkSize, notifications, options);
  }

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
  async getNotification(userId: UserId, id: number, options?: CallOptions): Promise<NotificationStatus> {
    return this.#send('GET', path`/users/${userId}/notifications/${id}`, options);
  }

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
  async getTimeline(userId: UserId, filter: TimelineFilter = {}, options?: CallOptions): Promise<Timeline> {
    const {notification, before, limit} = this.#transport.checked(filter, ['notification', 'before', 'limit']);

    return this.#send('GET', path`/users/${userId}/timeline` + search({notification, before, limit}), options);
  }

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
  async getFailures(filter: FailureFilter = {}, options?: CallOptions): Promise<FailurePage> {
    const {channel, before, limit} = this.#transport.checked(filter, ['channel', 'before', 'limit']);

    return this.#send('GET', `/failures${search({channel, before, limit})}`, options);
  }

  /**
   * Finds the users who have an email address.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param email The whole address. Case is ignored.
   * @returns The IDs of the matching users.
   */
  async searchContacts(email: string, options?: CallOptions): Promise<ContactMatches> {
    return this.#send('POST', '/contacts/search', options, {email});
  }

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
  async resubscribe(userId: UserId, which: ResubscribeOptions = {}, options?: CallOptions): Promise<Unsubscribe[]> {
    return (await this.#send<{ended: Unsubscribe[]}>('POST', path`/users/${userId}/resubscribe`, options, which)).ended;
  }

  /**
   * Exports everything that Herald stores about a user, for example to answer a data access
   * request.
   *
   * The API key needs the scope `support`.
   *
   * @param userId The user's ID.
   * @returns The user's data as a JSON object. The object is empty if the user is unknown.
   */
  async exportUser(userId: UserId, options?: CallOptions): Promise<Record<string, unknown>> {
    return this.#send('GET', path`/users/${userId}/export`, options);
  }

  /**
   * Counts, for each kind of notification, how many were read and emailed, and how many users have
   * turned the kind off.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param filter Selects a period or a workspace.
   * @returns The statistics, which can be up to five minutes old.
   */
  async getKindStats(filter: StatsFilter = {}, options?: CallOptions): Promise<KindStats> {
    const {days, workspace} = this.#transport.checked(filter, ['days', 'workspace']);

    return this.#send('GET', `/stats/kinds${search({days, workspace})}`, options);
  }

  /**
   * Shows whether sending is paused, and how many messages are waiting.
   *
   * The API key needs the scope `sending`, `timeline` or `support`.
   *
   * @returns The queue of each channel, and the sources that send the most.
   */
  async getSending(options?: CallOptions): Promise<Sending> {
    return this.#send('GET', '/sending', options);
  }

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
  async pauseSending(options?: CallOptions): Promise<PauseResult> {
    return this.#send('POST', '/sending/pause', options);
  }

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
  async resumeSending(options?: CallOptions): Promise<PauseResult> {
    return this.#send('POST', '/sending/resume', options);
  }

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
  async discardMessages(selection: DiscardSelection, options?: CallOptions): Promise<DiscardResult> {
    const body = discardBody(selection);
    const once = !('before' in body);

    return this.#transport.send({method: 'POST', path: '/sending/discard', body: encode(body), once, signal: this.#signalOf(options)});
  }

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
  async updateNotification(userId: UserId, id: number, message: unknown, options?: UpdateOptions): Promise<void> {
    await this.#transport.send(this.#edit(path`/users/${userId}/notifications/${id}`, message, options));
  }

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
  async resendNotification(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void> {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({method: 'POST', path: target, body: encode({via}), once: true, signal: this.#signalOf(options)});
  }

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
  async resendAndLiftSuppression(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void> {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({method: 'POST', path: target, body: encode({via, liftSuppression: true}), once: true, signal: this.#signalOf(options)});
  }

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
  async recallNotification(userId: UserId, id: number, options?: RecallOptions): Promise<void> {
    await this.#recall(path`/users/${userId}/notifications/${id}`, options);
  }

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
  async recallEvent(userId: UserId, id: number, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/notifications/${id}`, options);
  }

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
  async recallWorkspace(userId: UserId, workspace: string | number, options?: CallOptions): Promise<number> {
    return (await this.#send<{recalled: number}>('DELETE', path`/users/${userId}/inbox` + search({workspace}), options)).recalled;
  }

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
  async recallAbout(about: Name, filter: RecallFilter = {}, options?: CallOptions): Promise<number> {
    const target = `/notifications${search(thingQuery(about, filter, ['ref']))}`;
    const call = {method: 'DELETE', path: target, alwaysFound: true, waitMs: ALL_USERS_WAIT_MS, signal: this.#signalOf(options)};
    return (await this.#transport.send<{recalled: number}>(call)).recalled;
  }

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
  async recallAboutForUser(userId: UserId, about: Name, filter: RecallFilter = {}, options?: CallOptions): Promise<number> {
    const target = path`/users/${userId}/notifications` + search(thingQuery(about, filter, ['ref']));
    return (await this.#transport.send<{recalled: number}>({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)})).recalled;
  }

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
  async updateAbout(about: Name, ref: Name, message: unknown, filter: UpdateFilter & UpdateOptions = {}, options?: UpdateOptions): Promise<number> {
    const query = thingQuery(about, filter, ['ref', 'email', 'signal']);
    checkNames({ref});
    if (String(query.ref ?? ref) !== String(ref)) throw new HeraldError('bad_request', 'the filter has another ref than the second argument');

    const both = {...options, email: options?.email ?? filter.email, signal: options?.signal ?? filter.signal};
    const call = {...this.#edit(`/notifications${search({...query, ref})}`, message, both), waitMs: ALL_USERS_WAIT_MS};

    return (await this.#transport.send<{updated: number}>(call)).updated;
  }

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
  async mute(userId: UserId, about: Name, where: MuteOptions = {}, options?: CallOptions): Promise<void> {
    await this.#setMute('PUT', userId, about, where, options);
  }

  /**
   * Unmutes a resource, so that the user gets notifications about it again.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param about Your name for the resource, such as `issue:17`.
   * @param where Names the resource's workspace.
   */
  async unmute(userId: UserId, about: Name, where: MuteOptions = {}, options?: CallOptions): Promise<void> {
    await this.#setMute('DELETE', userId, about, where, options);
  }

  /** Names the thing in the query, which proxies leave alone. */
  async #setMute(method: string, userId: UserId, about: Name, where: MuteOptions, options?: CallOptions): Promise<void> {
    checkNames({about});
    const {workspace, noWorkspace} = this.#transport.checked(where, ['workspace', 'noWorkspace']);
    const target = path`/users/${userId}/inbox/mutes` + search({about, workspace, noWorkspace: noWorkspace || undefined});

    await this.#transport.send({method, path: target, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /**
   * Lists the resources that a user has muted.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace, or specific resources.
   * @returns An async iterator over the muted resources, newest first.
   */
  async *listMutes(userId: UserId, filter: MuteFilter = {}, options?: CallOptions): AsyncGenerator<Mute, void> {
    const {workspace, about} = this.#transport.checked(filter, ['workspace', 'about']);

    for await (const page of this.#pages<{mutes: Mute[]}>(path`/users/${userId}/inbox/mutes`, {workspace, about, limit: 100}, options)) yield* page.mutes;
  }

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
  async updateLive(update: LiveUpdate, options?: CallOptions): Promise<LiveUpdateResult> {
    return updateLive(this.#transport, update, this.#signalOf(options));
  }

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
  async appendLive(addition: LiveAppend, options?: CallOptions): Promise<LiveAppendResult> {
    return appendLive(this.#transport, addition, this.#signalOf(options));
  }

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
  liveWriter(about: Name, options: LiveWriterOptions = {}): LiveWriter {
    return new LiveWriter(this.#transport, about, options);
  }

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
  async changeLiveAccess(access: LiveAccess, options?: CallOptions): Promise<LiveAccessResult> {
    return changeLiveAccess(this.#transport, access, this.#signalOf(options));
  }

  /**
   * Gets a resource's live update or its list of messages, and its viewers.
   *
   * The API key needs the scope `live`.
   *
   * @param about Your name for the resource, such as `ticket:17`.
   * @param where Names the resource's workspace.
   * @returns The current state, whose `seq` is 0 if no update is stored.
   */
  async getLive(about: Name, where: LiveOptions = {}, options?: CallOptions): Promise<LiveState> {
    return this.#send('GET', `/live${search(resourceQuery(about, where))}`, options);
  }

  /**
   * Deletes a resource's messages, and denies all users unless it is public. For ten seconds,
   * Herald also refuses new grants for the resource.
   *
   * The API key needs the scope `live`.
   *
   * @param about Your name for the resource, such as `ticket:17`.
   * @param where Names the resource's workspace.
   */
  async deleteLive(about: Name, where: LiveOptions = {}, options?: CallOptions): Promise<void> {
    const target = `/live${search({...resourceQuery(about, where), noWorkspace: where.noWorkspace || undefined})}`;

    await this.#transport.send({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /**
   * Denies a user every live resource, or those of one workspace. For ten seconds, Herald also
   * refuses new grants for them.
   *
   * The API key needs the scope `live`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace.
   */
  async revokeLiveAccess(userId: UserId, filter: LiveFilter = {}, options?: CallOptions): Promise<void> {
    const target = path`/users/${userId}/live` + search(filterQuery(filter));

    await this.#transport.send({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /**
   * Lists a user's scheduled notifications.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @returns An async iterator over the notifications, in the order in which they will be
   *   delivered.
   */
  async *listScheduled(userId: UserId, options?: CallOptions): AsyncGenerator<ScheduledNotification, void> {
    for await (const page of this.#pages<{scheduled: ScheduledNotification[]}>(path`/users/${userId}/scheduled`, {limit: 100}, options)) yield* page.scheduled;
  }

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
  async cancelScheduled(id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/scheduled/${id}`, options);
  }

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
  async cancelScheduledByKey(userId: UserId, scheduleKey: Name, where: ScheduleKeyOptions = {}, options?: CallOptions): Promise<boolean> {
    const {workspace, noWorkspace} = this.#transport.checked(where, ['workspace', 'noWorkspace']);

    const target = path`/users/${userId}/scheduled` + search({scheduleKey, workspace, noWorkspace: noWorkspace || undefined});
    const result = await this.#transport.send<{cancelled: number}>({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)});

    return result.cancelled > 0;
  }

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
  async *listInbox(userId: UserId, filter: InboxFilter = {}, options?: CallOptions): AsyncGenerator<InboxItem, void> {
    const {workspace, unread, archived, after, q, about, ref} = this.#transport.checked(filter, INBOX_FILTER);
    const before = filter.before ?? (after == null ? '' : undefined);
    const query = {kind: kindsOf(filter), workspace, about, ref, unread, archived, after, before, q: q || undefined, limit: 100};
    for await (const page of this.#pages<{items: InboxItem[]; read: number}>(path`/users/${userId}/inbox`, query, options)) {
      yield* page.items.map((item) => ({read: item.id <= page.read, archived: false, ...item}));
    }
  }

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
  async countInbox(userId: UserId, filter: CountFilter = {}, options?: CallOptions): Promise<InboxCounts> {
    const {workspace, about} = this.#transport.checked(filter, ['kind', 'kinds', 'workspace', 'about']);

    return this.#send('GET', path`/users/${userId}/inbox/counts` + search({kind: kindsOf(filter), workspace, about}), options);
  }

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
  async markRead(userId: UserId, selection: ReadSelection, options?: CallOptions): Promise<Counts> {
    checkFilter(selection, ['upTo', 'kind', 'kinds', 'workspace', 'about', 'ref', 'shownKinds']);

    return this.#send('POST', path`/users/${userId}/inbox/read`, options, {...selection, kind: undefined, kinds: kindsOf(selection)});
  }

  /**
   * Marks specific notifications as read or unread, or moves them into or out of the archive.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param marks The notifications' IDs and their new state. An unknown field is an error.
   * @returns The inbox's counts after the change.
   */
  async markNotifications(userId: UserId, marks: Marks, options?: CallOptions): Promise<Counts> {
    checkFilter(marks, ['ids', 'read', 'archived']);

    const bodies = chunks(marks.ids, 100).map((ids) => ({...marks, ids}));
    return (await this.#postEach<Counts>(path`/users/${userId}/inbox/state`, bodies, marks, options))[0];
  }

  /**
   * Gets a user's general preferences, which apply in every workspace.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @returns The stored preferences, together with the kinds from the kinds file.
   */
  async getPreferences(userId: UserId, options?: CallOptions): Promise<Preferences> {
    return this.#send('GET', path`/users/${userId}/preferences`, options);
  }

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
  async setPreferences(userId: UserId, preferences: Preferences, options?: CallOptions): Promise<Preferences> {
    return this.#send('PUT', path`/users/${userId}/preferences`, options, preferences);
  }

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
  async updatePreferences(userId: UserId, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences> {
    return this.#send('PATCH', path`/users/${userId}/preferences`, options, patch);
  }

  /**
   * Gets the preferences that a user has chosen for one workspace.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID.
   * @returns The workspace's own preferences, without those that it inherits from the general ones.
   */
  async getWorkspacePreferences(userId: UserId, workspace: Name, options?: CallOptions): Promise<Preferences> {
    return this.#send('GET', path`/users/${userId}/preferences/workspaces/${workspace}`, options);
  }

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
  async setWorkspacePreferences(userId: UserId, workspace: Name, preferences: Preferences, options?: CallOptions): Promise<Preferences> {
    return this.#send('PUT', path`/users/${userId}/preferences/workspaces/${workspace}`, options, preferences);
  }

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
  async updateWorkspacePreferences(userId: UserId, workspace: Name, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences> {
    return this.#send('PATCH', path`/users/${userId}/preferences/workspaces/${workspace}`, options, patch);
  }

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
  async getPreferenceOptions(userId: UserId, filter: OptionsFilter = {}, options?: CallOptions): Promise<PreferenceOptions> {
    const {workspace} = this.#transport.checked(filter, ['workspace']);

    const target = path`/users/${userId}/preferences` + (workspace == null ? '' : path`/workspaces/${workspace}`);
    return (await this.#send<{options: PreferenceOptions}>('GET', `${target}?include=options`, options)).options;
  }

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
  async setWorkspace(id: Name, workspace: Workspace, options?: CallOptions): Promise<Workspace> {
    return this.#send('PUT', path`/workspaces/${id}`, options, workspace);
  }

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
  async getWorkspace(id: Name, options?: CallOptions): Promise<Workspace> {
    return this.#send('GET', path`/workspaces/${id}`, options);
  }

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
  async deleteWorkspace(id: Name, options?: CallOptions): Promise<void> {
    await this.#transport.send({method: 'DELETE', path: path`/workspaces/${id}`, alwaysFound: true, signal: this.#signalOf(options)});
  }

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
  async leaveWorkspace(userId: UserId, workspace: Name, more: LeaveOptions = {}, options?: CallOptions): Promise<LeaveResult> {
    const {topics} = this.#transport.checked(more, ['topics']);

    const target = path`/users/${userId}/workspaces/${workspace}` + search({topics});
    return this.#transport.send({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /**
   * Clears the preferences that Herald has cached for a user from `HERALD_RECIPIENTS_URL`.
   *
   * If your app stores preferences itself, call this whenever they change.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   */
  async invalidatePreferences(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/preferences/cache`, options);
  }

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
  async getContact(userId: UserId, options?: CallOptions): Promise<Contact> {
    return this.#send('GET', path`/users/${userId}/contact`, options);
  }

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
  async setContact(userId: UserId, contact: Contact, options?: CallOptions): Promise<Contact> {
    return this.#send('PUT', path`/users/${userId}/contact`, options, contact);
  }

  /**
   * Deletes a user's contact, so that Herald no longer has an email address for them.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   */
  async deleteContact(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/contact`, options);
  }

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
  async reportEmailEvent(event: EmailEvent, options?: CallOptions): Promise<void> {
    await this.#send('POST', path`/email/events`, options, event);
  }

  /**
   * Adds users to a topic, and then removes other users from it.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @param change The users to add and to remove. A user can be in only one of the two lists.
   * @returns The number of members after the change, with any warnings.
   */
  async changeMembers(topic: string, change: MemberChange, options?: CallOptions): Promise<MemberCount> {
    const {recall} = this.#transport.checked(change, ['add', 'remove', 'recall']);
    const add = distinct(change.add === undefined ? [] : change.add);
    const remove = distinct(change.remove === undefined ? [] : change.remove);

    // The gateway gets them in separate requests.
    if (distinct([...add, ...remove]).length < add.length + remove.length) throw new HeraldError('bad_request', 'name a user in only one of add and remove');
    const bodies = [
      ...chunks(add, MAX_MEMBERS).map((ids) => ({add: ids})),
      ...chunks(remove, MAX_MEMBERS).map((ids) => ({remove: ids, ...(recall && {recall})})),
    ];
    const counts = await this.#postEach<MemberCount>(path`/topics/${topic}/members`, bodies, {add: []}, options);
    const warnings = counts.flatMap((count) => count.warnings ?? []);
    return {members: counts[0].members, ...(warnings.length > 0 && {warnings})};
  }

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
  async addMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number> {
    return (await this.changeMembers(topic, {add: distinct(userIds)}, options)).members;
  }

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
  async removeMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number> {
    return (await this.changeMembers(topic, {remove: distinct(userIds)}, options)).members;
  }

  /**
   * Lists the members of a topic.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @returns An async iterator over the members' user IDs.
   */
  async *listMembers(topic: string, options?: CallOptions): AsyncGenerator<string, void> {
    for await (const page of this.#pages<{userIds: string[]}>(path`/topics/${topic}/members`, {limit: 1000}, options)) yield* page.userIds;
  }

  /**
   * Lists the topics that a user is a member of.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param userId The user's ID.
   * @returns An async iterator over the topics' names.
   */
  async *listTopics(userId: UserId, options?: CallOptions): AsyncGenerator<string, void> {
    for await (const page of this.#pages<{topics: string[]}>(path`/users/${userId}/topics`, {limit: 1000}, options)) yield* page.topics;
  }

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
  async deleteTopic(topic: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/topics/${topic}`, options);
  }

  /**
   * Deletes a topic like `deleteTopic`, but still sends the fallbacks of earlier broadcasts.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   */
  async deleteTopicAndSendPending(topic: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/topics/${topic}?pending=send`, options);
  }

  /**
   * Lists the broadcasts that haven't finished. A broadcast is a notification to topics or to
   * everyone.
   *
   * The API key needs the scope `broadcast`.
   *
   * @returns Up to 100 unfinished broadcasts, and their total number.
   */
  async listBroadcasts(options?: CallOptions): Promise<BroadcastList> {
    return this.#send('GET', '/broadcasts', options);
  }

  /**
   * Lists unfinished broadcasts, finished broadcasts and current announcements.
   *
   * Herald keeps the last 10,000 finished broadcasts that are within the retention period.
   *
   * The API key needs the scope `broadcast`.
   *
   * @returns An async iterator over the broadcasts, newest first.
   */
  async *listAllBroadcasts(options?: CallOptions): AsyncGenerator<Broadcast, void> {
    for await (const page of this.#pages<BroadcastList>('/broadcasts', {state: 'all', before: '', limit: 100}, options)) yield* page.broadcasts;
  }

  /**
   * Gets the status of a broadcast.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   * @returns The broadcast's state, and how many copies it has delivered.
   */
  async getBroadcast(id: string, options?: CallOptions): Promise<Broadcast> {
    return this.#send('GET', path`/broadcasts/${id}`, options);
  }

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
  async updateBroadcast(id: string, message: unknown, options?: UpdateOptions): Promise<void> {
    await this.#transport.send(this.#edit(path`/broadcasts/${id}`, message, options));
  }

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
  async recallBroadcast(id: string, options?: RecallOptions): Promise<void> {
    await this.#recall(path`/broadcasts/${id}`, options);
  }

  /**
   * Does the same as `recallBroadcast` without `wholeGroup`. It keeps the other events in the
   * recipients' groups.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   */
  async recallBroadcastEvent(id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/broadcasts/${id}`, options);
  }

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
  async createSession(userId: UserId, data?: Record<string, unknown> | null, options?: CallOptions): Promise<Session & {sessionId: string}> {
    return this.#transport.send({method: 'POST', path: '/sessions', body: encode({userId, data}), once: true, signal: this.#signalOf(options)});
  }

  /**
   * Changes the data that is stored with a session.
   *
   * The API key needs the scope `sessions`.
   *
   * @param handle The session's handle, from `createSession` or `listSessions`.
   * @param data The set of fields to replace. A value of `null` removes a field.
   * @returns The session after the change.
   */
  async updateSession(handle: string, data: Record<string, unknown>, options?: CallOptions): Promise<Session> {
    return this.#send('PATCH', path`/sessions/${handle}`, options, {data});
  }

  /**
   * Lists a user's gateway sessions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The sessions, newest first and without their secrets.
   */
  async listSessions(userId: UserId, options?: CallOptions): Promise<Session[]> {
    return (await this.#send<{sessions: Session[]}>('GET', path`/users/${userId}/sessions`, options)).sessions;
  }

  /**
   * Ends one session. Herald closes the session's connections, and removes its push subscriptions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param handle The session's handle, from `createSession` or `listSessions`. You can also pass
   *   the value of the session's cookie.
   */
  async revokeSession(handle: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/sessions/${handle}`, options);
  }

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
  async revokeSessions(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/sessions`, options);
  }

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
  async logoutUser(userId: UserId, options?: CallOptions): Promise<LogoutResult> {
    const waitMs = 1000; // the gateway responds at the next whole second

    return this.#transport.send({method: 'POST', path: path`/users/${userId}/logout`, waitMs, signal: this.#signalOf(options)});
  }

  /**
   * Lists the browsers in which a user has subscribed to Web Push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The subscriptions, newest first and without their endpoints and keys.
   */
  async listPushSubscriptions(userId: UserId, options?: CallOptions): Promise<PushSubscription[]> {
    return (await this.#send<{subscriptions: PushSubscription[]}>('GET', path`/users/${userId}/push/subscriptions`, options)).subscriptions;
  }

  /**
   * Removes one Web Push subscription, so that its browser gets no more push notifications.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param id The subscription's ID, from `listPushSubscriptions`.
   */
  async removePushSubscription(userId: UserId, id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/push/subscriptions/${id}`, options);
  }

  /**
   * Removes all of a user's Web Push subscriptions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   */
  async removePushSubscriptions(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/push/subscriptions`, options);
  }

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
  async registerDevice(userId: UserId, device: DeviceRegistration, options?: CallOptions): Promise<string> {
    return (await this.#send<{id: string}>('POST', path`/users/${userId}/devices`, options, device)).id;
  }

  /**
   * Lists the devices that a user has registered for mobile push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The devices without their tokens, the most recently renewed first.
   */
  async listDevices(userId: UserId, options?: CallOptions): Promise<Device[]> {
    return (await this.#send<{devices: Device[]}>('GET', path`/users/${userId}/devices`, options)).devices;
  }

  /**
   * Removes one device, so that it gets no more push notifications.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param id The device's ID, from `registerDevice` or `listDevices`.
   */
  async removeDevice(userId: UserId, id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/devices/${id}`, options);
  }

  /**
   * Removes all the devices that a user has registered for mobile push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The number of devices that were removed.
   */
  async removeDevices(userId: UserId, options?: CallOptions): Promise<number> {
    return (await this.#send<{removed: number}>('DELETE', path`/users/${userId}/devices`, options)).removed;
  }

  /**
   * Checks whether a user is online, which means that they have an open connection to any node.
   *
   * The API key needs the scope `online` or `presence`.
   *
   * @param userId The user's ID.
   * @returns The user's presence.
   */
  async getPresence(userId: UserId, options?: CallOptions): Promise<Presence> {
    return this.#send('GET', path`/users/${userId}/presence`, options);
  }

  /**
   * Checks which of several users are online.
   *
   * The API key needs the scope `online` or `presence`.
   *
   * @param userIds A list of user IDs, of any length.
   * @returns The presence of each user, in the order of the list and without duplicates.
   */
  async queryPresence(userIds: readonly UserId[], options?: CallOptions): Promise<Presence[]> {
    const all: Presence[] = [];
    for (const chunk of chunks(distinct(userIds), MAX_RECIPIENTS)) {
      all.push(...(await this.#send<{results: Presence[]}>('POST', '/presence', options, {userIds: chunk})).results);
    }
    return all;
  }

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
  async eraseUser(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}`, options);
  }

  #send<T>(method: string, target: string, options?: CallOptions, body?: unknown): Promise<T> {
    return this.#transport.send({method, path: target, body: encode(body), signal: this.#signalOf(options)});
  }

  #signalOf(options?: CallOptions): AbortSignal | undefined {
    return this.#transport.checked(options, ['signal'])?.signal;
  }

  #recall(target: string, options?: RecallOptions) {
    const {wholeGroup, signal} = this.#transport.checked(options, ['wholeGroup', 'signal']) ?? {};

    return this.#send('DELETE', target + (wholeGroup ? '?only=group' : ''), {signal});
  }

  #edit(target: string, message: unknown, options?: UpdateOptions) {
    const {email, signal} = this.#transport.checked(options, ['email', 'signal']) ?? {};

    return {method: 'PATCH', path: target, body: encode({message, email: email && withoutData(email)}), signal};
  }

  /** Posts each body, or `empty` if there is none. Returns the responses, last first. */
  async #postEach<T>(target: string, bodies: unknown[], empty: unknown, options?: CallOptions): Promise<T[]> {
    const responses: T[] = [];
    for (const body of bodies.length > 0 ? bodies : [empty]) responses.unshift(await this.#send<T>('POST', target, options, body));
    return responses;
  }

  async *#pages<T>(target: string, query: Query, options?: CallOptions): AsyncGenerator<Page<T>, void> {
    const cursor = query.before === undefined ? 'after' : 'before';
    for (;;) {
      const page = await this.#send<Page<T>>('GET', target + search(query), options);
      yield page;
      if (page.next == null) return;
      query = {...query, [cursor]: page.next};
    }
  }
}

/** Percent-encodes the values of a template, and rejects those that would name another route. */
function path(parts: TemplateStringsArray, ...values: UserId[]): string {
  return String.raw(parts, ...values.map((value) => {
    if (value === '' || !['string', 'number', 'bigint'].includes(typeof value)) throw new HeraldError('bad_request', 'an id or topic is empty');
    // It has lost digits, and would name another user.
    if (typeof value === 'number' && !Number.isSafeInteger(value)) throw new HeraldError('bad_request', 'an id must be a string, a BigInt, or an integer below 2^53');
    // The URL standard resolves these segments, even if they are percent-encoded.
    if (value === '.' || value === '..') throw new HeraldError('bad_request', `fetch cannot send "${value}" in a path`);
    return encodeURIComponent(String(value));
  }));
}

function search(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, values]) => [values ?? []].flat().map((value) => `${name}=${encodeURIComponent(String(value))}`));
  return pairs.length > 0 ? `?${pairs.join('&')}` : '';
}
