import {chunks, distinct, MAX_MEMBERS, MAX_RECIPIENTS} from './chunks.js';
import {discardBody} from './discard.js';
import type {DiscardSelection} from './discard.js';
import {HeraldError} from './error.js';
import {encode} from './json.js';
import {notify, notifyBatch} from './publish.js';
import type {NotifyOptions} from './publish.js';
import type {
  Broadcast, BroadcastList, Contact, Counts, Device, DeviceRegistration, Email, EmailEvent, FailurePage, Fallback, InboxCounts, InboxItem, Marks,
  LeaveResult, MemberChange, MemberCount, Mute, PreferenceOptions,
  Notification, NotificationStatus, Preferences, PreferencesPatch, Presence, PushSubscription, ReadSelection, Receipt, ScheduledNotification, Session,
  ContactMatches, DiscardResult, KindStats, PauseResult, Sending, Timeline, Unsubscribe, UserId, Workspace,
} from './schema.js';
import {ALL_USERS_WAIT_MS, checkFilter, checkNames, kindsOf, thingQuery} from './things.js';
import type {MuteFilter, MuteOptions, Name, RecallFilter, UpdateFilter} from './things.js';
import {Transport} from './transport.js';
import type {CallOptions, Options} from './transport.js';

export interface UpdateOptions extends CallOptions {
  /** The e-mail's new body and subject. An edit drops what it leaves out. */
  email?: Pick<Email, 'html' | 'text' | 'subject'>;
}

export interface Selection {
  /** This workspace, and notifications without one. */
  workspace?: string | number;
  /** One kind, which is added to `kinds`. */
  kind?: string;
  /** A final `*` makes a prefix. */
  kinds?: readonly string[];
}

export interface CountFilter extends Selection {
  /** Also counts by these things, up to 100. It narrows no other count. */
  about?: readonly Name[];
}

export interface InboxFilter extends Selection {
  /** Lists those about this thing. */
  about?: Name;
  /** With `about`, lists this event. */
  ref?: Name;
  /** Lists those that contain each of these words. At most 256 bytes. */
  q?: string;
  unread?: boolean;
  /** Lists the archived notifications instead of the others. */
  archived?: boolean;
  /** Lists those after this id, oldest first. 0 lists all. */
  after?: number;
  /** Lists those before this id. */
  before?: number;
}

export interface TimelineFilter {
  /** Only this one: its id, a scheduled id, a broadcast's id, or a time in RFC 3339. */
  notification?: string | number;
  /** The `next` of the previous page. */
  before?: number;
  /** 1 to 100. Default: 20. */
  limit?: number;
}

export interface FailureFilter {
  /** `email`, `webpush`, `mobile` or `webhook`. Default: all. */
  channel?: string;
  /** The `next` of the previous page. */
  before?: string;
  /** 1 to 100. Default: 50. */
  limit?: number;
}

export interface ResubscribeOptions {
  /** Ends only this workspace's unsubscribe. */
  workspace?: string;
  /** Ends only that from this kind. It excludes `workspace`. */
  kind?: string;
  /** Without it, a spam complaint or an unknown origin fails with `needs_consent`. */
  userAsked?: boolean;
}

export interface StatsFilter {
  /** How old the notifications may be, 1 to 365. Default: 30. */
  days?: number;
  workspace?: Name;
}

export interface OptionsFilter {
  /** Without it, the options of the general preferences. */
  workspace?: Name;
}

export interface LeaveOptions {
  /** Also leaves these topics. A final `*` makes a prefix. It needs the scope `broadcast`. */
  topics?: readonly Name[];
}

const INBOX_FILTER = ['kind', 'kinds', 'workspace', 'about', 'ref', 'q', 'unread', 'archived', 'after', 'before'];

type Page<T> = T & {next: string | number | null};
type Query = Record<string, string | number | bigint | boolean | readonly Name[] | undefined>;

/**
 * A client for a gateway's backend routes. Its calls retry, and fail with a HeraldError.
 *
 * It retries network errors, timeouts, cut responses, 408, 429, 502, 503, 504 and
 * `idempotency_in_progress`. `createSession`, `resendNotification` and a `discardMessages` without
 * `before` are retried only after a 429 or if no connection was made. Large lists of users are sent
 * in chunks, in order, until one fails.
 *
 * A BigInt is sent as a string; use one of the two for an id of 2^53 or more. A Set is sent as an
 * array, and a Map as an object.
 *
 * Redirects are not followed. Deno and Bun honour HTTPS_PROXY, HTTP_PROXY and NO_PROXY, except for a
 * loopback address. Node uses no proxy unless you tell it to; then set NO_PROXY too.
 */
export class Herald {
  readonly #transport: Transport;
  readonly #chunkSize: number;

  constructor(options: Options) {
    this.#transport = new Transport(options);
    this.#chunkSize = options.chunkSize ?? MAX_RECIPIENTS;
    if (!Number.isInteger(this.#chunkSize) || this.#chunkSize < 1 || this.#chunkSize > MAX_RECIPIENTS) throw new TypeError('chunkSize must be 1 to 1000');
  }

  /** Publishes a notification once. It succeeds only if all recipients were served. */
  async notify(notification: Notification, options: NotifyOptions = {}): Promise<Receipt> {
    return notify(this.#transport, this.#chunkSize, notification, options);
  }

  /** Publishes any number of notifications to users. If one is invalid, it publishes the others and then fails. */
  async notifyBatch(notifications: readonly Notification[], options: Omit<NotifyOptions, 'waitForAckMs'> = {}): Promise<Receipt> {
    return notifyBatch(this.#transport, this.#chunkSize, notifications, options);
  }

  /** Returns a notification, and who has it. */
  async getNotification(userId: UserId, id: number, options?: CallOptions): Promise<NotificationStatus> {
    return this.#send('GET', path`/users/${userId}/notifications/${id}`, options);
  }

  /** Says what became of a user's notifications, and why. It needs the scope `timeline`. */
  async getTimeline(userId: UserId, filter: TimelineFilter = {}, options?: CallOptions): Promise<Timeline> {
    const {notification, before, limit} = this.#transport.checked(filter, ['notification', 'before', 'limit']);

    return this.#send('GET', path`/users/${userId}/timeline` + search({notification, before, limit}), options);
  }

  /** Says which users were missed, and why. It needs the scope `timeline`. */
  async getFailures(filter: FailureFilter = {}, options?: CallOptions): Promise<FailurePage> {
    const {channel, before, limit} = this.#transport.checked(filter, ['channel', 'before', 'limit']);

    return this.#send('GET', `/failures${search({channel, before, limit})}`, options);
  }

  /** Finds users by their whole address, ignoring case. It needs the scope `timeline` or `support`. */
  async searchContacts(email: string, options?: CallOptions): Promise<ContactMatches> {
    return this.#send('POST', '/contacts/search', options, {email});
  }

  /** Ends a user's unsubscribes, by default all, and returns them. It needs the scope `support` or `publish`. */
  async resubscribe(userId: UserId, which: ResubscribeOptions = {}, options?: CallOptions): Promise<Unsubscribe[]> {
    return (await this.#send<{ended: Unsubscribe[]}>('POST', path`/users/${userId}/resubscribe`, options, which)).ended;
  }

  /** Returns everything that is stored under a user. It needs the scope `support`. */
  async exportUser(userId: UserId, options?: CallOptions): Promise<Record<string, unknown>> {
    return this.#send('GET', path`/users/${userId}/export`, options);
  }

  /** Says which kinds users read, get by e-mail and turn off. It needs the scope `timeline` or `support`. */
  async getKindStats(filter: StatsFilter = {}, options?: CallOptions): Promise<KindStats> {
    const {days, workspace} = this.#transport.checked(filter, ['days', 'workspace']);

    return this.#send('GET', `/stats/kinds${search({days, workspace})}`, options);
  }

  /** Returns the pause, the queues and their largest flows. It needs the scope `sending`, `timeline` or `support`. */
  async getSending(options?: CallOptions): Promise<Sending> {
    return this.#send('GET', '/sending', options);
  }

  /** Holds e-mail and pushes on all nodes until `resumeSending`. It needs the scope `sending`. */
  async pauseSending(options?: CallOptions): Promise<PauseResult> {
    return this.#send('POST', '/sending/pause', options);
  }

  /** Ends the pause, and warns of nodes that their own setting keeps paused. It needs the scope `sending`. */
  async resumeSending(options?: CallOptions): Promise<PauseResult> {
    return this.#send('POST', '/sending/resume', options);
  }

  /**
   * Discards the unsent e-mails and pushes of the selected notifications. That cannot be undone. Inbox items and
   * webhooks stay. It needs the scope `sending`.
   *
   * Without `before` it is not retried once the gateway may have received it, because a retry would also discard
   * what was published meanwhile.
   */
  async discardMessages(selection: DiscardSelection, options?: CallOptions): Promise<DiscardResult> {
    const body = discardBody(selection);
    const once = !('before' in body);

    return this.#transport.send({method: 'POST', path: '/sending/discard', body: encode(body), once, signal: this.#signalOf(options)});
  }

  /** Replaces a notification's message. */
  async updateNotification(userId: UserId, id: number, message: unknown, options?: UpdateOptions): Promise<void> {
    await this.#transport.send(this.#edit(path`/users/${userId}/notifications/${id}`, message, options));
  }

  /** Sends a notification again. It is not retried once the gateway may have received it. */
  async resendNotification(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void> {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({method: 'POST', path: target, body: encode({via}), once: true, signal: this.#signalOf(options)});
  }

  /** Resends to an address that has bounced. Without the scope `publish`, `resendNotification` fails with `needs_consent` there. */
  async resendAndLiftSuppression(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void> {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({method: 'POST', path: target, body: encode({via, liftSuppression: true}), once: true, signal: this.#signalOf(options)});
  }

  async recallNotification(userId: UserId, id: number, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/notifications/${id}`, options);
  }

  /** Removes an event that its group still holds, and leaves the others. */
  async recallEvent(userId: UserId, id: number, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/notifications/${id}?only=event`, options);
  }

  /** Recalls what has exactly this workspace, including archived and scheduled notifications, and returns their number. */
  async recallWorkspace(userId: UserId, workspace: string | number, options?: CallOptions): Promise<number> {
    return (await this.#send<{recalled: number}>('DELETE', path`/users/${userId}/inbox` + search({workspace}), options)).recalled;
  }

  /**
   * Recalls all users' notifications about a thing, including scheduled ones, and returns how many its last attempt
   * found. A broadcast counts as one. An attempt may take a minute longer than `timeoutMs`.
   */
  async recallAbout(about: Name, filter: RecallFilter = {}, options?: CallOptions): Promise<number> {
    const target = `/notifications${search(thingQuery(about, filter, ['ref']))}`;
    const call = {method: 'DELETE', path: target, alwaysFound: true, waitMs: ALL_USERS_WAIT_MS, signal: this.#signalOf(options)};
    return (await this.#transport.send<{recalled: number}>(call)).recalled;
  }

  /** Like `recallAbout`, for one user. */
  async recallAboutForUser(userId: UserId, about: Name, filter: RecallFilter = {}, options?: CallOptions): Promise<number> {
    const target = path`/users/${userId}/notifications` + search(thingQuery(about, filter, ['ref']));
    return (await this.#transport.send<{recalled: number}>({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)})).recalled;
  }

  /**
   * Replaces the message of an event for all users. It counts and waits as `recallAbout` does. `email` and `signal`
   * may be in either of the last two arguments.
   */
  async updateAbout(about: Name, ref: Name, message: unknown, filter: UpdateFilter & UpdateOptions = {}, options?: UpdateOptions): Promise<number> {
    const query = thingQuery(about, filter, ['ref', 'email', 'signal']);
    checkNames({ref});
    if (String(query.ref ?? ref) !== String(ref)) throw new HeraldError('bad_request', 'the filter has another ref than the second argument');

    const both = {...options, email: options?.email ?? filter.email, signal: options?.signal ?? filter.signal};
    const call = {...this.#edit(`/notifications${search({...query, ref})}`, message, both), waitMs: ALL_USERS_WAIT_MS};

    return (await this.#transport.send<{updated: number}>(call)).updated;
  }

  /** Makes the gateway skip a user's notifications about a thing. */
  async mute(userId: UserId, about: Name, where: MuteOptions = {}, options?: CallOptions): Promise<void> {
    await this.#setMute('PUT', userId, about, where, options);
  }

  async unmute(userId: UserId, about: Name, where: MuteOptions = {}, options?: CallOptions): Promise<void> {
    await this.#setMute('DELETE', userId, about, where, options);
  }

  /** Names the thing in the query, which proxies leave alone. Release 0.7.0 takes it only in the path. */
  async #setMute(method: string, userId: UserId, about: Name, where: MuteOptions, options?: CallOptions): Promise<void> {
    checkNames({about});
    const {workspace} = this.#transport.checked(where, ['workspace']);
    const send = (target: string) => this.#transport.send({method, path: target, alwaysFound: true, signal: this.#signalOf(options)});

    try {
      await send(path`/users/${userId}/inbox/mutes` + search({about, workspace}));
    } catch (error) {
      if (!(error instanceof HeraldError) || error.status !== 405) throw error;
      await send(path`/users/${userId}/inbox/mutes/${about}` + search({workspace}));
    }
  }

  /** Lists the things that a user has muted, newest first. */
  async *listMutes(userId: UserId, filter: MuteFilter = {}, options?: CallOptions): AsyncGenerator<Mute, void> {
    const {workspace, about} = this.#transport.checked(filter, ['workspace', 'about']);

    for await (const page of this.#pages<{mutes: Mute[]}>(path`/users/${userId}/inbox/mutes`, {workspace, about, limit: 100}, options)) yield* page.mutes;
  }

  /** Lists a user's scheduled notifications in the order of delivery. */
  async *listScheduled(userId: UserId, options?: CallOptions): AsyncGenerator<ScheduledNotification, void> {
    for await (const page of this.#pages<{scheduled: ScheduledNotification[]}>(path`/users/${userId}/scheduled`, {limit: 100}, options)) yield* page.scheduled;
  }

  async cancelScheduled(id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/scheduled/${id}`, options);
  }

  /** Lists a user's notifications, newest first unless the filter has `after`. Each has `read` and `archived`. */
  async *listInbox(userId: UserId, filter: InboxFilter = {}, options?: CallOptions): AsyncGenerator<InboxItem, void> {
    const {workspace, unread, archived, after, q, about, ref} = this.#transport.checked(filter, INBOX_FILTER);
    const before = filter.before ?? (after == null ? '' : undefined);
    const query = {kind: kindsOf(filter), workspace, about, ref, unread, archived, after, before, q: q || undefined, limit: 100};
    for await (const page of this.#pages<{items: InboxItem[]; read: number; q?: string}>(path`/users/${userId}/inbox`, query, options)) {
      if (q && !page.q) throw new HeraldError('unexpected_response', 'the gateway ignored q; search needs a release after 0.5.0', {status: 200});
      yield* page.items.map((item) => ({read: item.id <= page.read, archived: false, ...item}));
    }
  }

  async countInbox(userId: UserId, filter: CountFilter = {}, options?: CallOptions): Promise<InboxCounts> {
    const {workspace, about} = this.#transport.checked(filter, ['kind', 'kinds', 'workspace', 'about']);

    return this.#send('GET', path`/users/${userId}/inbox/counts` + search({kind: kindsOf(filter), workspace, about}), options);
  }

  async markRead(userId: UserId, selection: ReadSelection, options?: CallOptions): Promise<Counts> {
    checkFilter(selection, ['upTo', 'kind', 'kinds', 'workspace', 'about', 'ref', 'shownKinds']);

    return this.#send('POST', path`/users/${userId}/inbox/read`, options, {...selection, kind: undefined, kinds: kindsOf(selection)});
  }

  /** Marks notifications as read, unread or archived. */
  async markNotifications(userId: UserId, marks: Marks, options?: CallOptions): Promise<Counts> {
    checkFilter(marks, ['ids', 'read', 'archived']);

    const bodies = chunks(marks.ids, 100).map((ids) => ({...marks, ids}));
    return (await this.#postEach<Counts>(path`/users/${userId}/inbox/state`, bodies, marks, options))[0];
  }

  async getPreferences(userId: UserId, options?: CallOptions): Promise<Preferences> {
    return this.#send('GET', path`/users/${userId}/preferences`, options);
  }

  /** Replaces a user's preferences, except for unsubscribes, and `emailSchedule` or `digestAt` if they are left out. */
  async setPreferences(userId: UserId, preferences: Preferences, options?: CallOptions): Promise<Preferences> {
    return this.#send('PUT', path`/users/${userId}/preferences`, options, preferences);
  }

  async updatePreferences(userId: UserId, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences> {
    return this.#send('PATCH', path`/users/${userId}/preferences`, options, patch);
  }

  /** Returns what a user has chosen for one workspace, without what that inherits. */
  async getWorkspacePreferences(userId: UserId, workspace: Name, options?: CallOptions): Promise<Preferences> {
    return this.#send('GET', path`/users/${userId}/preferences/workspaces/${workspace}`, options);
  }

  /** Like `setPreferences`, for one workspace. `quietHours` and `digestAt` are rejected. */
  async setWorkspacePreferences(userId: UserId, workspace: Name, preferences: Preferences, options?: CallOptions): Promise<Preferences> {
    return this.#send('PUT', path`/users/${userId}/preferences/workspaces/${workspace}`, options, preferences);
  }

  async updateWorkspacePreferences(userId: UserId, workspace: Name, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences> {
    return this.#send('PATCH', path`/users/${userId}/preferences/workspaces/${workspace}`, options, patch);
  }

  /** Returns what a settings page can offer a user. */
  async getPreferenceOptions(userId: UserId, filter: OptionsFilter = {}, options?: CallOptions): Promise<PreferenceOptions> {
    const {workspace} = this.#transport.checked(filter, ['workspace']);

    const target = path`/users/${userId}/preferences` + (workspace == null ? '' : path`/workspaces/${workspace}`);
    return (await this.#send<{options: PreferenceOptions}>('GET', `${target}?include=options`, options)).options;
  }

  /** Registers a workspace, or replaces its name and look. It then has its own digests. */
  async setWorkspace(id: Name, workspace: Workspace, options?: CallOptions): Promise<Workspace> {
    return this.#send('PUT', path`/workspaces/${id}`, options, workspace);
  }

  /** Fails with `not_found` if the workspace is not registered. */
  async getWorkspace(id: Name, options?: CallOptions): Promise<Workspace> {
    return this.#send('GET', path`/workspaces/${id}`, options);
  }

  /**
   * Removes a workspace's name and look. Its notifications, pending e-mails and preferences stay: to close it, first
   * recall its unfinished broadcasts, and call `leaveWorkspace` for each of its users.
   */
  async deleteWorkspace(id: Name, options?: CallOptions): Promise<void> {
    await this.#transport.send({method: 'DELETE', path: path`/workspaces/${id}`, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /** Removes a user's notifications, scheduled ones, mutes and preferences in a workspace. Unsubscribes stay. */
  async leaveWorkspace(userId: UserId, workspace: Name, more: LeaveOptions = {}, options?: CallOptions): Promise<LeaveResult> {
    const {topics} = this.#transport.checked(more, ['topics']);

    const target = path`/users/${userId}/workspaces/${workspace}` + search({topics});
    return this.#transport.send({method: 'DELETE', path: target, alwaysFound: true, signal: this.#signalOf(options)});
  }

  /** Invalidates what the gateway has cached from HERALD_RECIPIENTS_URL. */
  async invalidatePreferences(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/preferences/cache`, options);
  }

  async getContact(userId: UserId, options?: CallOptions): Promise<Contact> {
    return this.#send('GET', path`/users/${userId}/contact`, options);
  }

  async setContact(userId: UserId, contact: Contact, options?: CallOptions): Promise<Contact> {
    return this.#send('PUT', path`/users/${userId}/contact`, options, contact);
  }

  async deleteContact(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/contact`, options);
  }

  /** Passes on an event from a provider whose webhook the gateway cannot read. */
  async reportEmailEvent(event: EmailEvent, options?: CallOptions): Promise<void> {
    await this.#send('POST', path`/email/events`, options, event);
  }

  /** Adds members, and then removes members. A user may be in only one of the lists. */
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

  /** Adds any number of users to a topic, and returns its number of members. */
  async addMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number> {
    return (await this.changeMembers(topic, {add: distinct(userIds)}, options)).members;
  }

  /** Removes any number of users from a topic, and returns its number of members. */
  async removeMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number> {
    return (await this.changeMembers(topic, {remove: distinct(userIds)}, options)).members;
  }

  async *listMembers(topic: string, options?: CallOptions): AsyncGenerator<string, void> {
    for await (const page of this.#pages<{userIds: string[]}>(path`/topics/${topic}/members`, {limit: 1000}, options)) yield* page.userIds;
  }

  async *listTopics(userId: UserId, options?: CallOptions): AsyncGenerator<string, void> {
    for await (const page of this.#pages<{topics: string[]}>(path`/users/${userId}/topics`, {limit: 1000}, options)) yield* page.topics;
  }

  /** Earlier broadcasts still reach the members' inboxes, but their fallbacks stop. */
  async deleteTopic(topic: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/topics/${topic}`, options);
  }

  /** Like `deleteTopic`, but the fallbacks of earlier broadcasts still go out. */
  async deleteTopicAndSendPending(topic: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/topics/${topic}?pending=send`, options);
  }

  /** Returns the unfinished broadcasts. */
  async listBroadcasts(options?: CallOptions): Promise<BroadcastList> {
    return this.#send('GET', '/broadcasts', options);
  }

  /** Lists unfinished and finished broadcasts and live announcements, newest first. */
  async *listAllBroadcasts(options?: CallOptions): AsyncGenerator<Broadcast, void> {
    for await (const page of this.#pages<BroadcastList>('/broadcasts', {state: 'all', before: '', limit: 100}, options)) yield* page.broadcasts;
  }

  async getBroadcast(id: string, options?: CallOptions): Promise<Broadcast> {
    return this.#send('GET', path`/broadcasts/${id}`, options);
  }

  /** Replaces the message of every copy. */
  async updateBroadcast(id: string, message: unknown, options?: UpdateOptions): Promise<void> {
    await this.#transport.send(this.#edit(path`/broadcasts/${id}`, message, options));
  }

  /** Stops a broadcast, and recalls every copy. */
  async recallBroadcast(id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/broadcasts/${id}`, options);
  }

  /** Like `recallBroadcast`, but leaves the other events of the copies' groups. */
  async recallBroadcastEvent(id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/broadcasts/${id}?only=event`, options);
  }

  /** Logs a user in. It is not retried once the gateway may have received it. */
  async createSession(userId: UserId, data?: Record<string, unknown> | null, options?: CallOptions): Promise<Session & {sessionId: string}> {
    return this.#transport.send({method: 'POST', path: '/sessions', body: encode({userId, data}), once: true, signal: this.#signalOf(options)});
  }

  /** Replaces fields of a session's data. `null` removes one. */
  async updateSession(handle: string, data: Record<string, unknown>, options?: CallOptions): Promise<Session> {
    return this.#send('PATCH', path`/sessions/${handle}`, options, {data});
  }

  async listSessions(userId: UserId, options?: CallOptions): Promise<Session[]> {
    return (await this.#send<{sessions: Session[]}>('GET', path`/users/${userId}/sessions`, options)).sessions;
  }

  async revokeSession(handle: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/sessions/${handle}`, options);
  }

  /** Logs a user out everywhere. */
  async revokeSessions(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/sessions`, options);
  }

  async listPushSubscriptions(userId: UserId, options?: CallOptions): Promise<PushSubscription[]> {
    return (await this.#send<{subscriptions: PushSubscription[]}>('GET', path`/users/${userId}/push/subscriptions`, options)).subscriptions;
  }

  async removePushSubscription(userId: UserId, id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/push/subscriptions/${id}`, options);
  }

  async removePushSubscriptions(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/push/subscriptions`, options);
  }

  /** Stores or renews a user's phone, and returns its id. Another user who has registered the token loses it. */
  async registerDevice(userId: UserId, device: DeviceRegistration, options?: CallOptions): Promise<string> {
    return (await this.#send<{id: string}>('POST', path`/users/${userId}/devices`, options, device)).id;
  }

  async listDevices(userId: UserId, options?: CallOptions): Promise<Device[]> {
    return (await this.#send<{devices: Device[]}>('GET', path`/users/${userId}/devices`, options)).devices;
  }

  async removeDevice(userId: UserId, id: string, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}/devices/${id}`, options);
  }

  /** Removes all of a user's phones, and returns their number. */
  async removeDevices(userId: UserId, options?: CallOptions): Promise<number> {
    return (await this.#send<{removed: number}>('DELETE', path`/users/${userId}/devices`, options)).removed;
  }

  async getPresence(userId: UserId, options?: CallOptions): Promise<Presence> {
    return this.#send('GET', path`/users/${userId}/presence`, options);
  }

  /** Returns the presence of any number of users, in order and without duplicates. */
  async queryPresence(userIds: readonly UserId[], options?: CallOptions): Promise<Presence[]> {
    const all: Presence[] = [];
    for (const chunk of chunks(distinct(userIds), MAX_RECIPIENTS)) {
      all.push(...(await this.#send<{results: Presence[]}>('POST', '/presence', options, {userIds: chunk})).results);
    }
    return all;
  }

  /** Closes a user's connections, and removes all that is stored for the user. */
  async eraseUser(userId: UserId, options?: CallOptions): Promise<void> {
    await this.#send('DELETE', path`/users/${userId}`, options);
  }

  #send<T>(method: string, target: string, options?: CallOptions, body?: unknown): Promise<T> {
    return this.#transport.send({method, path: target, body: encode(body), signal: this.#signalOf(options)});
  }

  #signalOf(options?: CallOptions): AbortSignal | undefined {
    return this.#transport.checked(options, ['signal'])?.signal;
  }

  #edit(target: string, message: unknown, options?: UpdateOptions) {
    const {email, signal} = this.#transport.checked(options, ['email', 'signal']) ?? {};

    return {method: 'PATCH', path: target, body: encode({message, email}), signal};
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
