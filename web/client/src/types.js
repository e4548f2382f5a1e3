/**
 * The types of the client. This file has no code.
 *
 * @module
 */

/**
 * A notification.
 *
 * @template [Message=any]
 * @typedef {object} Notification
 * @property {'notification'} type
 * @property {number} [id] orders the user's notifications; absent: ephemeral, never stored
 * @property {number} [prev] the id before it
 * @property {number} ts when it was published, in Unix ms
 * @property {number} [sentAt] when its broadcast was published or came due, in Unix ms; `ts` is then the time of this copy
 * @property {boolean} [quiet] it was published in the user's quiet hours: list it, but do not alert the user
 * @property {number} [expiresAt] when its ttl is over, by the clock of `ts`
 * @property {string} [kind] what the publisher called it
 * @property {'low'|'high'} [urgency] absent: normal, or ephemeral
 * @property {string} [traceparent] W3C Trace Context of the publisher
 * @property {string} [collapseKey] it replaces the unread notification with the same key
 * @property {EventGroup} [group] the events that it stands for; it then also has an opaque `collapseKey`
 * @property {string} [workspace] absent: it shows in every workspace
 * @property {string} [about] the app's name for the thing that it is about
 * @property {string} [ref] the app's name for this event within the thing
 * @property {string} [broadcast] the id of the broadcast of which it is a copy
 * @property {number} [rev] from 2 on, how often it was published or updated
 * @property {boolean} [read] if it was marked by itself; otherwise the position tells
 * @property {boolean} [archived] likewise
 * @property {string} [action] the id of the action that the user has taken
 * @property {Message} message what was published
 */

/**
 * The events that one notification stands for.
 *
 * @typedef {object} EventGroup
 * @property {string} key what the publisher called the group
 * @property {number} count how many events it has
 * @property {number} actorCount how many distinct actors they have; exact up to 1,000
 * @property {Actor[]} actors the last three distinct ones, newest first
 */

/**
 * Who caused an event of a group.
 *
 * @typedef {object} Actor
 * @property {string} id
 * @property {string} [name]
 * @property {string} [avatar] the URL of a picture, as the publisher sent it
 */

/**
 * The position of the user, when a connection opens.
 *
 * @typedef {object} Hello
 * @property {'hello'} type
 * @property {string} userId
 * @property {string} connectionId
 * @property {number} last the newest id
 * @property {number} read everything up to this id is read
 * @property {number} unread how many are not
 * @property {number} [unseen] how many of them came after the last look at the inbox
 * @property {number} [changed] when a notification last changed; a poll gives it back
 * @property {number} ping seconds between the gateway's pings
 * @property {string} [ticket] replaces the credentials of the next connect, for ten minutes
 * @property {string[]} [features] the optional fields that the gateway supports, such as `ack.after`
 * @property {number} [retention] ms after which a notification ends
 * @property {number} [oldest] every notification below this id is gone; absent with `room`: all are
 * @property {number} [expiresIn] ms until the next one ends by its ttl or the retention
 * @property {number} [room] at least this many more fit before the oldest is trimmed
 */

/**
 * When a user's notifications end. A gateway of release 0.2.0 says nothing about it.
 *
 * @typedef {Pick<Hello, 'oldest'|'expiresIn'|'room'>} Lifetimes
 */

/**
 * The user's credentials have ended, or may have changed. Drop what the page shows of the user, and
 * fetch it again at the next `open`.
 *
 * @typedef {object} Clear
 * @property {string|undefined} userId who it was; undefined after a logout by a page that never learned it
 * @property {boolean} loggedOut the user has logged out, or another one has logged in
 * @property {boolean} [byGateway] the gateway has reported the logout, not `logout()`
 * @property {(path: string, init?: RequestInit) => Promise<Response>} request as `herald.request`, with
 *   the token that this user had
 */

/**
 * The gateway no longer has some notifications.
 *
 * @template [Message=any]
 * @typedef {object} Gap
 * @property {'gap'} type
 * @property {number} after the last id before what is missing
 * @property {number} next the first id after it; 0: nothing that is stored follows
 * @property {Notification<Message>[]} [items] the newest 50 of the inbox, newest first, unless they could not be fetched
 */

/**
 * One of the user's devices has read.
 *
 * @typedef {object} Read
 * @property {'read'} type
 * @property {number} upTo everything up to this id is read
 * @property {number} [last] the counts cover the ids up to this one
 * @property {number} unread how many are not
 * @property {number} [unseen] how many of them came after the last look at the inbox
 */

/**
 * `connecting` and `waiting` lead back to `open`. `closed` needs you: `reason` says what to do.
 *
 * @typedef {'connecting'|'open'|'waiting'|'closed'} State
 */

/**
 * @typedef {object} StateChange
 * @property {State} state `connecting`, `open`, `waiting` or `closed`
 * @property {string} [reason] why, in a sentence
 * @property {number} [code] a WebSocket close code or, under 1000, an HTTP status
 * @property {number} [retryInMs] with `waiting`: when the next attempt begins
 * @property {boolean} [returns] with `closed`: it tries again when the page is shown
 */

/**
 * All of a user's stored preferences. A pattern is a kind, or a prefix followed by `*`.
 *
 * @typedef {object} Preferences
 * @property {'preferences'} type
 * @property {string[]} [muted] patterns
 * @property {Record<string, Record<string, boolean>>} [channels] on or off, by pattern and channel
 * @property {{from: string, to: string, timezone?: string}} [quietHours]
 * @property {Record<string, Schedule>} [emailSchedule] by pattern
 * @property {string} [digestAt] HH:MM
 * @property {string[]} [unsubscribed] patterns whose e-mail stays off until it is turned on for exactly that pattern
 */

/** @typedef {'immediate'|'daily'|'weekly'} Schedule */

/**
 * The events, and what their listeners get.
 *
 * @template [Message=any]
 * @typedef {object} Events
 * @property {Hello} open connected, for the first time or again
 * @property {Notification<Message>} notification a notification, each once and in order
 * @property {Notification<Message>} notificationclick its Web Push was clicked; a router calls `preventDefault()`, or a new window opens
 * @property {Gap<Message>} gap the gateway no longer has some notifications, or too many have changed: redraw from `items`
 * @property {Hello} rewind after a reconnect, notifications are unread again, as after a restore: fetch the list again
 * @property {Read} read one of the user's devices marked as read
 * @property {Preferences} preferences the user's stored preferences changed
 * @property {number} unread the number of unread notifications changed
 * @property {number} unseen how many of them came after the last look at the inbox: it changed
 * @property {StateChange} state the connection changed
 * @property {Clear} clear the page must drop what it shows of the user, because the credentials have ended or
 *   may have changed, as in `reconnect()`. The counts are 0 until the next `open`. It fires with `loggedOut`,
 *   perhaps for a second time, once a logout or another user is certain.
 * @property {{type: string, [member: string]: any}} frame another frame: `state`, `update` and `recall`
 *   change a notification, `seen` is a look at the inbox on any device, `counts` says that some
 *   notifications may have ended, `mute` that a thing was muted or unmuted, `workspace` that the
 *   preferences for a workspace changed
 */

/**
 * Which page of the inbox to fetch. Without `unread` or `archived` it has what is not archived.
 *
 * @typedef {object} Query
 * @property {number} [before] the newest first, before this id
 * @property {number} [after] the oldest first, after this id
 * @property {number} [limit] 1–100, default 50
 * @property {string} [q] only those that contain each of these words; at most 256 bytes
 * @property {boolean} [unread] only the unread ones, or only the others
 * @property {boolean} [archived] only the archived ones
 * @property {string|string[]} [kind] only those of these kinds; a final `*` makes one a prefix
 * @property {string} [workspace] only those of this workspace, and those without one
 * @property {string|number} [about] only those about this thing
 * @property {string|number} [ref] with `about`: only those of this event
 */

/**
 * A thing that the user has muted.
 *
 * @template [Message=any]
 * @typedef {object} Mute
 * @property {string} about
 * @property {string} [workspace]
 * @property {number} mutedAt Unix ms
 * @property {Notification<Message>} [notification] the newest one that is left
 */

/**
 * A page of the inbox.
 *
 * @template [Message=any]
 * @typedef {object} Page
 * @property {Notification<Message>[]} items
 * @property {number} last the newest id
 * @property {number} read everything up to this id is read
 * @property {number} unread how many are not
 * @property {string} [q] what was searched for; the page may then be empty although it has a `next`
 * @property {number|null} next `before`, or `after`, of the following page; null after the last one
 * @property {number} [unseen] how many of the unread ones came after the last look at the inbox
 * @property {number} [oldest] every notification below this id is gone; absent with `room`: all are
 * @property {number} [expiresIn] ms until the next one ends by its ttl or the retention
 * @property {number} [room] at least this many more fit before the oldest is trimmed
 */

/**
 * A place for the position, such as `localStorage` or React Native's AsyncStorage.
 *
 * @typedef {object} Storage
 * @property {(key: string) => string|null|undefined|Promise<string|null|undefined>} getItem
 * @property {(key: string, value: string) => unknown} setItem
 * @property {(key: string) => unknown} [removeItem] without it, a value is replaced with ''
 */

/**
 * Whether the user sees the app: React Native's `AppState`, or an object like it.
 *
 * @typedef {object} AppState
 * @property {string|null|undefined} currentState anything but `active` counts as hidden
 * @property {(type: 'change', listener: () => void) => {remove: () => void}} addEventListener
 */

/**
 * @typedef {object} Options
 * @property {string|(() => string|Promise<string>)} [token] a JWT, or what fetches a fresh one:
 *   called for every connect and before the JWT expires. Default: the page's cookies decide. The
 *   token is never in a URL. If the function throws an error with `status` 401, the inbox is cleared.
 * @property {string|number|null} [user] for `<herald-inbox>` and `useHerald`: who is logged in, by any name.
 *   Another value makes a new client, and `null` logs out. It is not sent.
 * @property {number} [since] the last id that your app has, 0 for everything stored. Default: what
 *   `store` remembers, else live only.
 * @property {boolean|Storage} [store] where the position is kept, so that a reload or a restart of the
 *   browser misses and repeats nothing. Default: the browser's storage. `false`: nowhere. Any object
 *   with `getItem`, `setItem` and optionally `removeItem` works, also an asynchronous one such as AsyncStorage.
 * @property {boolean} [share] one connection for all tabs of the browser. Default: true.
 * @property {AppState} [appState] React Native's `AppState`, in place of the page's visibility. Without either, an app in the
 *   background acks as visible, which cancels its own pushes.
 * @property {typeof WebSocket} [WebSocket] the class to use. Default: the runtime's.
 */

/**
 * What a filter knows of a notification. A mix of several, such as a digest's push, has only the workspace `*`.
 *
 * @typedef {Pick<Notification, 'id'|'workspace'|'kind'|'about'|'ref'>} Labels
 */

/**
 * Whether a listener displays a notification now.
 *
 * @typedef {(labels: Labels) => boolean|undefined} Shows
 */

export {};
