// What stored preferences mean. `wishes` must agree with Choice in internal/recipients:
// both are tested against tests/messaging/testdata/wishes.json.

/**
 * @typedef {{from: string, to: string, timezone?: string}} QuietHours
 * @typedef {Omit<import('herald-client').Preferences, 'type'>} Stored
 * @typedef {import('herald-client').Schedule} Schedule
 * @typedef {{kind: string, label?: string|Record<string, string>, locked?: boolean, lockedChannels?: string[], ignoreMutes?: boolean, emailOnly?: boolean, channels?: string[], default?: Record<string, boolean>}} Kind
 *
 * @typedef {object} Options what the gateway can do
 * @property {string[]} channels
 * @property {Schedule[]} schedules
 * @property {string} timezone
 * @property {string} [workspaceName]
 * @property {'missing'|'suppressed'} [address] if e-mail cannot reach the user
 * @property {number} [browsers] that have subscribed to Web Push
 * @property {{id: string, name?: string, partly?: boolean}[]} [workspacesOff] those whose preferences turn e-mail off
 * @property {{id: string, name?: string, schedules?: Schedule[], emailSchedule?: Record<string, Schedule>, switches?: boolean}[]} [workspacesChanged] those that have preferences
 * @property {string[]} [asPublished] the patterns whose `immediate` only exempts them from a wider schedule
 * @property {Record<string, Kind['label']>} [labels] by channel
 * @property {number} [longestPause] in seconds
 * @property {number} [pauseSummaryEvery] in seconds
 * @property {Schedule[]} [intervals] further schedules to offer
 * @property {'contact'|'quietHours'|'timezone'|'default'} [timezoneSource]
 *
 * @typedef {object} Context
 * @property {Stored} [general] the general preferences, if the stored ones are a workspace's
 * @property {Options} [options] absent until the preferences have loaded
 * @property {Options} [generalOptions] those of `general`
 *
 * @typedef {object} Patch a JSON merge patch
 * @property {string[]|null} [muted]
 * @property {Record<string, Record<string, boolean|null>|null>|null} [channels]
 * @property {Partial<QuietHours>|null} [quietHours]
 * @property {Record<string, Schedule|null>|null} [emailSchedule]
 * @property {string|null} [digestAt]
 * @property {string|null} [pausedUntil]
 * @property {string[]|null} [pausedDays]
 * @property {string|null} [timezone]
 *
 * @typedef {object} Switch
 * @property {boolean} on
 * @property {boolean} mixed some of the row's kinds are on and some are off
 * @property {boolean} disabled the channel is locked or not offered, or the kind is muted and so no other channel gets it
 * @property {boolean} offered the gateway has the channel, and the catalogue does not rule it out
 * @property {boolean} inherited in a workspace: it follows the general preferences
 *
 * @typedef {object} Timing when a row's e-mail is sent; `''` is as the app has published it
 * @property {Schedule|''} chosen for exactly this row
 * @property {Schedule|''} inherited from a wider row or the general preferences; it applies if nothing is chosen
 *
 * @typedef {object} Row
 * @property {string} kind a pattern; `*` stands for all rows
 * @property {Kind['label']} label
 * @property {boolean} locked
 * @property {Record<string, Switch>} channels
 * @property {boolean} unsubscribed by a link in an e-mail
 * @property {boolean} resettable in a workspace: the row has switches of its own
 * @property {Timing} [schedule] absent if its e-mail is off, locked or not offered; for `*`, if that holds for all rows
 */

export const ALL = '*';

/** The channels that the panel has texts for, in the order of their columns. The gateway can name more. */
export const CHANNELS = ['inbox', 'webpush', 'mobile', 'email'];

/** The channels that are offered whether or not the gateway names them in `extraChannels`. */
export const USUAL = ['inbox', 'webpush', 'email'];

/**
 * The patterns that cover a kind or a narrower pattern, the closest first.
 *
 * @param {string} kind
 */
export function covering(kind) {
  const name = kind.replace(/\*$/, '');
  return [kind, ...Array.from({length: name.length + 1}, (_, i) => `${name.slice(0, name.length - i)}*`)];
}

/**
 * What the closest pattern that has an opinion says.
 *
 * @template T
 * @param {string} kind
 * @param {(pattern: string) => T|undefined} says
 */
const closest = (kind, says) => covering(kind).map(says).find((said) => said !== undefined);

/**
 * @param {Stored} [stored]
 * @param {Options} [options]
 */
function choicesIn(stored = {}, options) {
  const chosen = new Map(Object.entries(stored.channels ?? {}));
  const schedules = /** @type {Map<string, Schedule|''>} */ (new Map(Object.entries(stored.emailSchedule ?? {})));
  const muted = new Set(stored.muted);

  for (const pattern of options?.asPublished ?? []) {
    if (schedules.get(pattern) === 'immediate') schedules.set(pattern, '');
  }

  /** @type {(kind: string, channel: string) => boolean|undefined} */
  const switchFor = (kind, channel) => {
    if (channel === 'inbox' && covering(kind).some((pattern) => muted.has(pattern))) return false;
    return closest(kind, (pattern) => chosen.get(pattern)?.[channel]);
  };

  // One that is being turned on is still listed.
  const unsubscribed = stored.unsubscribed?.filter((pattern) => !chosen.get(pattern)?.email) ?? [];
  return {chosen, schedules, switchFor, unsubscribed, switched: [...muted, ...chosen.keys()]};
}

/**
 * What a user wants for each kind or pattern, apart from muted things.
 *
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {Context} [context]
 */
export function wishes(stored, kinds, {general, options, generalOptions} = {}) {
  const catalogue = new Map(kinds.map((entry) => [entry.kind, entry]));
  const own = choicesIn(stored, options);
  const user = general ? choicesIn(general, generalOptions) : own;
  const workspace = general ? own : choicesIn();

  /** @type {(kind: string, channel: string) => boolean} */
  const locks = (kind, channel) => closest(kind, (pattern) =>
    (channel === 'inbox' ? catalogue.get(pattern)?.locked : catalogue.get(pattern)?.lockedChannels?.includes(channel))) ?? false;

  /** @type {(kind: string, channel: string) => boolean} */
  const offers = (kind, channel) => {
    const listed = closest(kind, (pattern) => catalogue.get(pattern)?.channels?.includes(channel)) ?? true;
    return channel === 'inbox' || (listed && (options?.channels.includes(channel) ?? true));
  };

  /** @type {(kind: string, channel: string) => boolean} whether it is e-mail, and the catalogue lists no other channel */
  const onlyBy = (kind, channel) => channel === 'email' && String(closest(kind, (pattern) => catalogue.get(pattern)?.channels)) === channel;

  /** @type {(kind: string, channel: string) => boolean|undefined} */
  const inWorkspace = (kind, channel) => {
    const on = workspace.switchFor(kind, channel);
    if (!on || channel !== 'email') return on;

    // An opt-in that is wider than an unsubscribe does not count.
    const switched = (/** @type {typeof user} */ {chosen}) => covering(kind).filter((pattern) => chosen.get(pattern)?.email !== undefined);
    const unsubscribe = switched(user).find((pattern) => user.chosen.get(pattern)?.email || catalogue.has(pattern) || user.unsubscribed.includes(pattern)) ?? '';
    const overrides = !user.unsubscribed.includes(unsubscribe) || covering(switched(workspace)[0]).includes(unsubscribe);

    return overrides || undefined;
  };

  /** @type {(kind: string, channel: string) => ''|'workspace'|'user'|'catalogue'} who has turned it off */
  const offBy = (kind, channel) => {
    if (locks(kind, channel)) return '';

    const here = inWorkspace(kind, channel);
    if (here !== undefined) return here ? '' : 'workspace';

    const everywhere = user.switchFor(kind, channel);
    if (everywhere !== undefined) return everywhere ? '' : 'user';

    return closest(kind, (pattern) => catalogue.get(pattern)?.default?.[channel]) === false ? 'catalogue' : '';
  };

  /** @type {(schedule: Schedule|''|undefined) => Schedule|''} */
  const effective = (schedule) => (schedule === 'weekly' && !options?.schedules.includes(schedule) ? 'daily' : schedule ?? '');

  /** @type {(kind: string) => Timing} */
  const timing = (kind) => {
    if (own.schedules.get(kind) === '') return {chosen: '', inherited: ''};

    const wider = closest(kind, (pattern) => (pattern === kind ? undefined : own.schedules.get(pattern)));
    const everywhere = general && closest(kind, (pattern) => user.schedules.get(pattern));
    return {chosen: effective(own.schedules.get(kind)), inherited: effective(wider ?? everywhere)};
  };

  /** @type {(kind: string) => Schedule|''} */
  const schedule = (kind) => {
    const {chosen, inherited} = timing(kind);
    const wanted = chosen || inherited;
    return wanted && locks(kind, 'email') ? 'immediate' : wanted;
  };

  /** @type {(kind: string) => string} the closest entry of the catalogue, else `*` */
  const entryOf = (kind) => covering(kind).find((pattern) => catalogue.has(pattern)) ?? ALL;

  // Stored patterns are listed too, after their entry: otherwise a user could not undo what the catalogue does not name.
  const named = [user, workspace].flatMap(({switched, schedules}) => [...switched, ...schedules.keys()]).sort();
  const entries = named.map(entryOf);
  const listed = [...catalogue.keys()].flatMap((kind) => [kind, ...named.filter((_, i) => kind !== ALL && entries[i] === kind)]);
  const patterns = [...new Set([ALL, ...listed, ...named])];

  const unsubscribed = [...user.unsubscribed, ...workspace.unsubscribed].filter((kind) => offBy(kind, 'email'));

  /** @type {(kind: string) => string[]} the unsubscribes that end when a row's e-mail is turned on */
  const unsubscribesOf = (kind) => unsubscribed.filter((pattern) => [ALL, pattern, entryOf(pattern)].includes(kind));

  return {catalogue, own, patterns, locks, offers, onlyBy, inWorkspace, offBy, timing, schedule, unsubscribed, unsubscribesOf};
}

/**
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {string[]} [names] the channels of each row
 * @param {Context} [context]
 * @returns {Row[]} `*`, the catalogue, and the other stored patterns
 */
export function rowsOf(stored, kinds, names = USUAL, context = {}) {
  const {catalogue, own, patterns, locks, offers, onlyBy, inWorkspace, offBy, timing, unsubscribed, unsubscribesOf} = wishes(stored, kinds, context);
  const scoped = Boolean(context.general);

  /** @type {(kind: string, channel: string) => Switch} */
  const switchOf = (kind, channel) => {
    const stores = !offBy(kind, 'inbox');
    const on = stores && !offBy(kind, channel);
    const emailOnly = channel === 'inbox' && stores && closest(kind, (pattern) => catalogue.get(pattern)?.emailOnly);
    const offered = offers(kind, channel) && !emailOnly;
    const locked = locks(kind, channel);
    const mixed = on && !locked && channel === 'email' && unsubscribesOf(kind).length > 0;

    return {
      on: on && !mixed, mixed, offered,
      disabled: !offered || locked || (channel !== 'inbox' && !stores && !onlyBy(kind, channel)),
      inherited: scoped && (locked || inWorkspace(kind, channel) === undefined),
    };
  };

  const rows = patterns.map((kind) => {
    const email = switchOf(kind, 'email');
    const timed = context.options && !email.disabled && (email.on || email.mixed);

    return {
      kind, label: catalogue.get(kind)?.label, locked: locks(kind, 'inbox'),
      channels: Object.fromEntries(names.map((channel) => [channel, switchOf(kind, channel)])),
      unsubscribed: unsubscribed.includes(kind),
      resettable: scoped && own.switched.some((pattern) => kind === ALL || pattern === kind),
      schedule: timed ? timing(kind) : undefined,
    };
  });

  for (const channel of names) {
    const column = rows.map((row) => row.channels[channel]);
    const free = column.filter(({disabled}) => !disabled);
    if (!free.length) continue;

    const on = free.every((each) => each.on);
    const mixed = !on && free.some((each) => each.on || each.mixed);
    rows[0].channels[channel] = {on, mixed, disabled: false, offered: true, inherited: column.every(({inherited}) => inherited)};
  }

  if (rows.some((row) => row.schedule)) rows[0].schedule = timing(ALL);

  return rows;
}

/**
 * Whether a channel is off in every row that the user can switch. Kinds that a catalogue leaves out do not count.
 *
 * @param {{rows: Row[], kinds: Kind[]}} snapshot
 * @param {string} channel
 */
export function allOff({rows, kinds}, channel) {
  const free = rows.filter(({channels: {[channel]: {offered, on, disabled}}}) => offered && !(on && disabled));
  const hasEntries = free.some((row) => row.kind !== ALL && kinds.some(({kind}) => kind === row.kind));
  const counted = free.filter((row) => !hasEntries || row.kind !== ALL);

  return counted.length > 0 && !counted.some(({channels}) => channels[channel].on || channels[channel].mixed);
}

/**
 * The rows whose e-mail the catalogue locks.
 *
 * @param {Row[]} rows
 */
export const alwaysMailed = (rows) => rows.filter(({kind, channels: {email}}) => kind !== ALL && email.on && email.disabled && email.offered);

/**
 * The entries of the catalogue that reach a user who has muted their thing.
 *
 * @param {Kind[]} kinds
 */
export function ignoringMutes(kinds) {
  const entries = new Map(kinds.map((entry) => [entry.kind, entry]));

  return kinds.filter(({kind}) => closest(kind, (pattern) => entries.get(pattern)?.ignoreMutes) || closest(kind, (pattern) => entries.get(pattern)?.locked));
}

/**
 * The patch that makes a workspace's row, or with `*` every row, follow the general switches again.
 *
 * @param {Stored} stored
 * @param {string} kind
 * @returns {Patch}
 */
export function resetPatch({muted}, kind) {
  if (kind === ALL) return {muted: null, channels: null};
  return {muted: muted?.filter((pattern) => pattern !== kind), channels: {[kind]: null}};
}

/**
 * The patch that switches a channel in one row and in no other or, for `*`, in all rows. Turning e-mail on also
 * ends the unsubscribes of kinds that have no entry but this row.
 *
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {string} kind
 * @param {string} channel
 * @param {boolean} on
 * @param {Context} [context]
 * @returns {Patch}
 */
export function switchPatch(stored, kinds, kind, channel, on, context) {
  const before = wishes(stored, kinds, context);

  // A mute stops all channels, and such a kind has no other.
  const muted = channel === 'email' && on && before.patterns.find((pattern) =>
    [ALL, pattern].includes(kind) && before.onlyBy(pattern, channel) && before.offBy(pattern, 'inbox'));
  if (muted) {
    const unmute = switchPatch(stored, kinds, muted, 'inbox', true, context);
    return compose(stored, unmute, switchPatch(merge(stored, unmute), kinds, kind, channel, on, context));
  }

  const values = /** @type {Map<string, boolean|null>} */ (new Map());
  // `muted` overrides `channels`, so a pattern in the way moves there, where a closer one can win.
  const lifted = (channel === 'inbox' && on && stored.muted?.filter((pattern) => kind === ALL || covering(kind).includes(pattern))) || [];
  const patch = () => ({
    ...(lifted.length ? {muted: stored.muted?.filter((pattern) => !lifted.includes(pattern))} : {}),
    channels: Object.fromEntries([...values].map(([pattern, value]) => [pattern, {[channel]: value}])),
  });

  // The gateway ends an unsubscribe only if its own pattern is turned on.
  const resubscribed = channel === 'email' && on ? before.unsubscribesOf(kind) : [];
  for (const pattern of resubscribed) values.set(pattern, true);

  if (kind === ALL) {
    // Only a switch that becomes false clears the workspaces' opt-ins.
    const wasOff = !on && before.own.chosen.get(ALL)?.[channel] === false;
    for (const [pattern, switches] of before.own.chosen) {
      if (channel in switches && !values.has(pattern)) values.set(pattern, wasOff && switches[channel] ? false : null);
    }

    values.set(ALL, on);
    return patch();
  }

  for (const pattern of lifted) values.set(pattern, false);
  values.set(kind, on);
  const after = wishes(merge(stored, patch()), kinds, context);

  // Rows that would follow get their old value, which narrower rows inherit in turn. So the widest come first.
  const narrowness = (/** @type {string} */ pattern) => (pattern.endsWith('*') ? pattern.length - 1.5 : pattern.length);
  for (const pattern of before.patterns.sort((a, b) => narrowness(a) - narrowness(b))) {
    const was = !before.offBy(pattern, channel);
    if (pattern === kind || resubscribed.includes(pattern) || !after.offBy(pattern, channel) === was) continue;

    values.set(pattern, was);
    after.own.chosen.set(pattern, {[channel]: was});
  }

  return patch();
}

/**
 * The options after a patch, which ends the exemption of each pattern whose schedule it names.
 *
 * @param {Options|undefined} options
 * @param {Patch} patch
 */
export function optionsAfter(options, {emailSchedule}) {
  if (!options?.asPublished || emailSchedule === undefined) return options;

  return {...options, asPublished: options.asPublished.filter((pattern) => emailSchedule && !Object.hasOwn(emailSchedule, pattern))};
}

/**
 * Applies a JSON merge patch. Like the gateway, it drops objects that become empty.
 *
 * @param {any} target
 * @param {any} patch
 * @returns {any}
 */
export function merge(target, patch) {
  if (typeof patch !== 'object' || !patch || Array.isArray(patch)) return patch;
  const fields = new Map(Object.entries(target ?? {}));
  for (const [name, value] of Object.entries(patch)) {
    if (value === undefined) continue; // JSON leaves it out
    const merged = merge(fields.get(name), value);
    if (merged === null || typeof merged === 'object' && !Object.keys(merged).length) fields.delete(name);
    else fields.set(name, merged);
  }
  return Object.fromEntries(fields);
}

/**
 * The merge patch that does what two do in turn.
 *
 * @param {any} target to which the first applies
 * @param {any} first
 * @param {any} second
 * @returns {any}
 */
export function compose(target, first, second) {
  if (typeof second !== 'object' || !second || Array.isArray(second)) return second;

  // What the first removes as a whole has to be removed field by field.
  const fields = new Map(first === null ? Object.keys(target ?? {}).map((name) => [name, null]) : Object.entries(first ?? {}));
  for (const [name, value] of Object.entries(second)) {
    if (value !== undefined) fields.set(name, compose(target?.[name], fields.get(name), value));
  }

  return Object.fromEntries(fields);
}

// Limit: A user can change at most 200 rows of the settings panel, because each takes a stored pattern. "All
// notifications" (*) does not count, so a channel can always be turned off. With more kinds, list prefixes in the
// catalogue.
