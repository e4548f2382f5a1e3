import type { DiscardSelection } from './discard.js';
import type { NotifyOptions } from './publish.js';
import type { Broadcast, BroadcastList, Contact, Counts, Device, DeviceRegistration, Email, EmailEvent, FailurePage, Fallback, InboxCounts, InboxItem, Marks, LeaveResult, MemberChange, MemberCount, Mute, PreferenceOptions, Notification, NotificationStatus, Preferences, PreferencesPatch, Presence, PushSubscription, ReadSelection, Receipt, ScheduledNotification, Session, ContactMatches, DiscardResult, KindStats, PauseResult, Sending, Timeline, Unsubscribe, UserId, Workspace } from './schema.js';
import type { MuteFilter, MuteOptions, Name, RecallFilter, UpdateFilter } from './things.js';
import type { CallOptions, Options } from './transport.js';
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
export declare class Herald {
    #private;
    constructor(options: Options);
    /** Publishes a notification once. It succeeds only if all recipients were served. */
    notify(notification: Notification, options?: NotifyOptions): Promise<Receipt>;
    /** Publishes any number of notifications to users. If one is invalid, it publishes the others and then fails. */
    notifyBatch(notifications: readonly Notification[], options?: Omit<NotifyOptions, 'waitForAckMs'>): Promise<Receipt>;
    /** Returns a notification, and who has it. */
    getNotification(userId: UserId, id: number, options?: CallOptions): Promise<NotificationStatus>;
    /** Says what became of a user's notifications, and why. It needs the scope `timeline`. */
    getTimeline(userId: UserId, filter?: TimelineFilter, options?: CallOptions): Promise<Timeline>;
    /** Says which users were missed, and why. It needs the scope `timeline`. */
    getFailures(filter?: FailureFilter, options?: CallOptions): Promise<FailurePage>;
    /** Finds users by their whole address, ignoring case. It needs the scope `timeline` or `support`. */
    searchContacts(email: string, options?: CallOptions): Promise<ContactMatches>;
    /** Ends a user's unsubscribes, by default all, and returns them. It needs the scope `support` or `publish`. */
    resubscribe(userId: UserId, which?: ResubscribeOptions, options?: CallOptions): Promise<Unsubscribe[]>;
    /** Returns everything that is stored under a user. It needs the scope `support`. */
    exportUser(userId: UserId, options?: CallOptions): Promise<Record<string, unknown>>;
    /** Says which kinds users read, get by e-mail and turn off. It needs the scope `timeline` or `support`. */
    getKindStats(filter?: StatsFilter, options?: CallOptions): Promise<KindStats>;
    /** Returns the pause, the queues and their largest flows. It needs the scope `sending`, `timeline` or `support`. */
    getSending(options?: CallOptions): Promise<Sending>;
    /** Holds e-mail and pushes on all nodes until `resumeSending`. It needs the scope `sending`. */
    pauseSending(options?: CallOptions): Promise<PauseResult>;
    /** Ends the pause, and warns of nodes that their own setting keeps paused. It needs the scope `sending`. */
    resumeSending(options?: CallOptions): Promise<PauseResult>;
    /**
     * Discards the unsent e-mails and pushes of the selected notifications. That cannot be undone. Inbox items and
     * webhooks stay. It needs the scope `sending`.
     *
     * Without `before` it is not retried once the gateway may have received it, because a retry would also discard
     * what was published meanwhile.
     */
    discardMessages(selection: DiscardSelection, options?: CallOptions): Promise<DiscardResult>;
    /** Replaces a notification's message. */
    updateNotification(userId: UserId, id: number, message: unknown, options?: UpdateOptions): Promise<void>;
    /** Sends a notification again. It is not retried once the gateway may have received it. */
    resendNotification(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void>;
    /** Resends to an address that has bounced. Without the scope `publish`, `resendNotification` fails with `needs_consent` there. */
    resendAndLiftSuppression(userId: UserId, id: number, via: NonNullable<Fallback['via']>, options?: CallOptions): Promise<void>;
    recallNotification(userId: UserId, id: number, options?: CallOptions): Promise<void>;
    /** Removes an event that its group still holds, and leaves the others. */
    recallEvent(userId: UserId, id: number, options?: CallOptions): Promise<void>;
    /** Recalls what has exactly this workspace, including archived and scheduled notifications, and returns their number. */
    recallWorkspace(userId: UserId, workspace: string | number, options?: CallOptions): Promise<number>;
    /**
     * Recalls all users' notifications about a thing, including scheduled ones, and returns how many its last attempt
     * found. A broadcast counts as one. An attempt may take a minute longer than `timeoutMs`.
     */
    recallAbout(about: Name, filter?: RecallFilter, options?: CallOptions): Promise<number>;
    /** Like `recallAbout`, for one user. */
    recallAboutForUser(userId: UserId, about: Name, filter?: RecallFilter, options?: CallOptions): Promise<number>;
    /**
     * Replaces the message of an event for all users. It counts and waits as `recallAbout` does. `email` and `signal`
     * may be in either of the last two arguments.
     */
    updateAbout(about: Name, ref: Name, message: unknown, filter?: UpdateFilter & UpdateOptions, options?: UpdateOptions): Promise<number>;
    /** Makes the gateway skip a user's notifications about a thing. */
    mute(userId: UserId, about: Name, where?: MuteOptions, options?: CallOptions): Promise<void>;
    unmute(userId: UserId, about: Name, where?: MuteOptions, options?: CallOptions): Promise<void>;
    /** Lists the things that a user has muted, newest first. */
    listMutes(userId: UserId, filter?: MuteFilter, options?: CallOptions): AsyncGenerator<Mute, void>;
    /** Lists a user's scheduled notifications in the order of delivery. */
    listScheduled(userId: UserId, options?: CallOptions): AsyncGenerator<ScheduledNotification, void>;
    cancelScheduled(id: string, options?: CallOptions): Promise<void>;
    /** Lists a user's notifications, newest first unless the filter has `after`. Each has `read` and `archived`. */
    listInbox(userId: UserId, filter?: InboxFilter, options?: CallOptions): AsyncGenerator<InboxItem, void>;
    countInbox(userId: UserId, filter?: CountFilter, options?: CallOptions): Promise<InboxCounts>;
    markRead(userId: UserId, selection: ReadSelection, options?: CallOptions): Promise<Counts>;
    /** Marks notifications as read, unread or archived. */
    markNotifications(userId: UserId, marks: Marks, options?: CallOptions): Promise<Counts>;
    getPreferences(userId: UserId, options?: CallOptions): Promise<Preferences>;
    /** Replaces a user's preferences, except for unsubscribes, and `emailSchedule` or `digestAt` if they are left out. */
    setPreferences(userId: UserId, preferences: Preferences, options?: CallOptions): Promise<Preferences>;
    updatePreferences(userId: UserId, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences>;
    /** Returns what a user has chosen for one workspace, without what that inherits. */
    getWorkspacePreferences(userId: UserId, workspace: Name, options?: CallOptions): Promise<Preferences>;
    /** Like `setPreferences`, for one workspace. `quietHours` and `digestAt` are rejected. */
    setWorkspacePreferences(userId: UserId, workspace: Name, preferences: Preferences, options?: CallOptions): Promise<Preferences>;
    updateWorkspacePreferences(userId: UserId, workspace: Name, patch: PreferencesPatch, options?: CallOptions): Promise<Preferences>;
    /** Returns what a settings page can offer a user. */
    getPreferenceOptions(userId: UserId, filter?: OptionsFilter, options?: CallOptions): Promise<PreferenceOptions>;
    /** Registers a workspace, or replaces its name and look. It then has its own digests. */
    setWorkspace(id: Name, workspace: Workspace, options?: CallOptions): Promise<Workspace>;
    /** Fails with `not_found` if the workspace is not registered. */
    getWorkspace(id: Name, options?: CallOptions): Promise<Workspace>;
    /**
     * Removes a workspace's name and look. Its notifications, pending e-mails and preferences stay: to close it, first
     * recall its unfinished broadcasts, and call `leaveWorkspace` for each of its users.
     */
    deleteWorkspace(id: Name, options?: CallOptions): Promise<void>;
    /** Removes a user's notifications, scheduled ones, mutes and preferences in a workspace. Unsubscribes stay. */
    leaveWorkspace(userId: UserId, workspace: Name, more?: LeaveOptions, options?: CallOptions): Promise<LeaveResult>;
    /** Invalidates what the gateway has cached from HERALD_RECIPIENTS_URL. */
    invalidatePreferences(userId: UserId, options?: CallOptions): Promise<void>;
    getContact(userId: UserId, options?: CallOptions): Promise<Contact>;
    setContact(userId: UserId, contact: Contact, options?: CallOptions): Promise<Contact>;
    deleteContact(userId: UserId, options?: CallOptions): Promise<void>;
    /** Passes on an event from a provider whose webhook the gateway cannot read. */
    reportEmailEvent(event: EmailEvent, options?: CallOptions): Promise<void>;
    /** Adds members, and then removes members. A user may be in only one of the lists. */
    changeMembers(topic: string, change: MemberChange, options?: CallOptions): Promise<MemberCount>;
    /** Adds any number of users to a topic, and returns its number of members. */
    addMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number>;
    /** Removes any number of users from a topic, and returns its number of members. */
    removeMembers(topic: string, userIds: readonly UserId[], options?: CallOptions): Promise<number>;
    listMembers(topic: string, options?: CallOptions): AsyncGenerator<string, void>;
    listTopics(userId: UserId, options?: CallOptions): AsyncGenerator<string, void>;
    /** Earlier broadcasts still reach the members' inboxes, but their fallbacks stop. */
    deleteTopic(topic: string, options?: CallOptions): Promise<void>;
    /** Like `deleteTopic`, but the fallbacks of earlier broadcasts still go out. */
    deleteTopicAndSendPending(topic: string, options?: CallOptions): Promise<void>;
    /** Returns the unfinished broadcasts. */
    listBroadcasts(options?: CallOptions): Promise<BroadcastList>;
    /** Lists unfinished and finished broadcasts and live announcements, newest first. */
    listAllBroadcasts(options?: CallOptions): AsyncGenerator<Broadcast, void>;
    getBroadcast(id: string, options?: CallOptions): Promise<Broadcast>;
    /** Replaces the message of every copy. */
    updateBroadcast(id: string, message: unknown, options?: UpdateOptions): Promise<void>;
    /** Stops a broadcast, and recalls every copy. */
    recallBroadcast(id: string, options?: CallOptions): Promise<void>;
    /** Like `recallBroadcast`, but leaves the other events of the copies' groups. */
    recallBroadcastEvent(id: string, options?: CallOptions): Promise<void>;
    /** Logs a user in. It is not retried once the gateway may have received it. */
    createSession(userId: UserId, data?: Record<string, unknown> | null, options?: CallOptions): Promise<Session & {
        sessionId: string;
    }>;
    /** Replaces fields of a session's data. `null` removes one. */
    updateSession(handle: string, data: Record<string, unknown>, options?: CallOptions): Promise<Session>;
    listSessions(userId: UserId, options?: CallOptions): Promise<Session[]>;
    revokeSession(handle: string, options?: CallOptions): Promise<void>;
    /** Logs a user out everywhere. */
    revokeSessions(userId: UserId, options?: CallOptions): Promise<void>;
    listPushSubscriptions(userId: UserId, options?: CallOptions): Promise<PushSubscription[]>;
    removePushSubscription(userId: UserId, id: string, options?: CallOptions): Promise<void>;
    removePushSubscriptions(userId: UserId, options?: CallOptions): Promise<void>;
    /** Stores or renews a user's phone, and returns its id. Another user who has registered the token loses it. */
    registerDevice(userId: UserId, device: DeviceRegistration, options?: CallOptions): Promise<string>;
    listDevices(userId: UserId, options?: CallOptions): Promise<Device[]>;
    removeDevice(userId: UserId, id: string, options?: CallOptions): Promise<void>;
    /** Removes all of a user's phones, and returns their number. */
    removeDevices(userId: UserId, options?: CallOptions): Promise<number>;
    getPresence(userId: UserId, options?: CallOptions): Promise<Presence>;
    /** Returns the presence of any number of users, in order and without duplicates. */
    queryPresence(userIds: readonly UserId[], options?: CallOptions): Promise<Presence[]>;
    /** Closes a user's connections, and removes all that is stored for the user. */
    eraseUser(userId: UserId, options?: CallOptions): Promise<void>;
}
