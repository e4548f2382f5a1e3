// What stands beside a user's notifications: contact, preferences, topics, devices and connections.
import { $, bytes, channelName, element, moment, withChannelLabels } from './format.js';
import { labels, time } from './timeline.js';

/**
 * @typedef {import('../client/src/server/schema.js').Preferences & {emailSchedule?: Record<string, string>, digestAt?: string,
 *   unsubscribed?: string[]}} Preferences
 * @typedef {{email: string, locale?: string, timezone?: string, bounced?: {at: number, detail: string}}} Contact
 * @typedef {{openedAt: string, transport: string, session?: string, position?: number, waitingBytes?: number}} Connection
 * @typedef {{name: string, host?: string, silent?: string, problem?: string, connections: Connection[], more?: boolean}} Gateway
 * @typedef {{problem?: string, lastId: number, readUpTo: number, unread: number, sessions?: number,
 *   browsers?: number, email?: boolean, contact: Contact | null, mutes?: {about: string, workspace?: string}[], moreMutes?: boolean,
 *   storedPreferences: Preferences | null, preferences?: Preferences, topics: string[] | null, moreTopics?: boolean,
 *   workspacePreferences?: Record<string, Preferences>, moreWorkspaces?: boolean, workspaceNames?: Record<string, string>,
 *   repairs?: {at: string, text: string}[], kindLabels?: import('./timeline.js').KindLabels, notifications: import('./timeline.js').Answer[],
 *   mobileDevices: {id: string, app: string, renewedAt: string, suspended?: boolean}[] | null,
 *   devices: {name: string, acknowledgedUpTo: number}[], nodes: Gateway[], pastConnections: {at: string, text: string}[]}} User
 */

/** @param {(Node | string)[]} content */
const item = (...content) => element('li', {}, ...content);

/**
 * list fills an element, or says that there is nothing.
 * @param {string} id @param {Node[]} items @param {string} none
 */
function list(id, items, none) {
  $(id).replaceChildren(...(items.length ? items : [element('li', { className: 'soft' }, none)]));
}

/** @param {string} [session] */
const device = (session) => (session && session !== 'token' ? `session ${session.slice(0, 12)}…` : 'token');

/**
 * position says how far a connection is in the user's log. lastId is 0 if Redis does not respond.
 * @param {Connection} c @param {number} lastId
 */
function position(c, lastId) {
  if (!c.position) return lastId ? 'no position yet' : 'no notification yet';
  if (c.position < lastId) return `at id ${c.position}, behind the last one`;
  return `at id ${c.position}${lastId && !c.waitingBytes ? ', up to date' : ''}`;
}

/**
 * lastInInbox returns the newest ID that a connection should have, or 0. No connection gets an email-only notification.
 * @param {User} u
 */
function lastInInbox({ notifications, lastId }) {
  const isEmailOnly = notifications.some((a) => a.id === lastId && a.cause === 'email_only');
  return isEmailOnly ? notifications.find((a) => a.id && a.cause !== 'email_only')?.id ?? 0 : lastId;
}

/** @param {User} u */
function connections(u) {
  return u.nodes.flatMap((n) => {
    const gateway = n.host ? `${n.host} (${n.name})` : n.name; // a host may run several
    if (n.silent) return [element('li', {}, `${gateway} does not respond: ${n.silent}`)];
    const lines = n.connections.map((c) => element('li', {}, time(c.openedAt), ` ${c.transport} to ${gateway}`,
      element('small', {}, `${device(c.session)}${c.waitingBytes ? `, ${bytes(c.waitingBytes)} wait for it` : ''}${n.problem ? `. This gateway is not ready: ${n.problem}` : ''}`),
      element('small', {}, position(c, lastInInbox(u)))));
    return n.more ? [...lines, element('li', { className: 'soft' }, `and more to ${gateway}`)] : lines;
  });
}

/** @param {User} u */
function figures(u) {
  const rows = u.problem && !u.lastId
    ? [['Last id', 'Redis does not respond']]
    : [['Last id', u.lastId || 'none'], ['Read up to', u.readUpTo || 'nothing'], ['Unread', u.unread]];
  if (u.sessions !== undefined) rows.push(['Live sessions', u.sessions]);
  for (const d of u.devices) rows.push([`Acknowledged by ${device(d.name)}`, d.acknowledgedUpTo]);
  return rows.map(([name, value]) => element('tr', {}, element('th', { scope: 'row' }, name), element('td', { className: typeof value === 'number' ? 'id' : '' }, String(value))));
}

/** @param {Contact} stored */
function address({ email, locale, bounced }) {
  const lines = [item(element('bdi', {}, email || 'No email address'), element('small', {}, locale ? `locale ${locale}` : ''))];
  if (bounced) lines.push(item('Blocked since a bounce at ', time(bounced.at), element('small', {}, bounced.detail)));

  return lines;
}

/** @param {User} u */
const contact = (u) => (u.contact ? address(u.contact) : []);

/**
 * kindsName names what a pattern covers.
 * @param {User} u @param {string} pattern
 */
export function kindsName({ kindLabels = {} }, pattern) {
  if (pattern === '*') return 'All kinds';
  if (!Object.hasOwn(kindLabels, pattern)) return pattern.replace(/^(.+)\.\*$/, 'All kinds of $1');

  const { label, shared } = kindLabels[pattern];
  return shared ? `${label} (${pattern})` : label;
}

/** @type {Record<string, string>} */
const schedules = { immediate: 'at once', daily: 'once a day', weekly: 'once a week' };

/** @param {User} u @param {string} [id] */
export const workspaceName = ({ workspaceNames = {} }, id = '') => (Object.hasOwn(workspaceNames, id) ? workspaceNames[id] : id);

/** @param {User} u */
const zoneOf = ({ contact, storedPreferences: stored, preferences: fetched }) =>
  contact?.timezone || stored?.quietHours?.timezone || stored?.timezone || fetched?.quietHours?.timezone || 'UTC';

/** @param {User} u @param {Preferences} document */
function preferences(u, { muted, channels = {}, quietHours: quiet, emailSchedule = {}, digestAt, unsubscribed, linked = {}, pausedUntil, pausedDays, timezone }, source = '') {
  const kinds = (/** @type {string} */ pattern) => kindsName(u, pattern);
  const lines = Object.entries(channels).map(([kind, on]) => [kinds(kind), Object.entries(on).map(([name, wanted]) => `${channelName(name)} ${wanted ? 'on' : 'off'}`).join(', ')]);
  lines.push(...Object.entries(emailSchedule).map(([kind, schedule]) => [kinds(kind), `${channelName('email')} ${schedules[schedule] ?? `at intervals of ${schedule}`}`]));
  if (timezone) lines.push(['Time zone', timezone]);
  if (digestAt) lines.push(['Daily and weekly emails go out at', digestAt]);
  if (unsubscribed?.length) lines.push(['Unsubscribed from', unsubscribed.map(kinds).join(', ')]);
  if (Object.keys(linked).length) lines.unshift(['Linked to', Object.keys(linked).map((name) => channelName(name)).join(', ')]);
  if (quiet) lines.unshift(['Quiet hours', `${quiet.from} to ${quiet.to}, ${quiet.timezone || zoneOf(u)}`]);
  if (pausedDays?.length) lines.unshift(['Paused every week on', pausedDays.map((day) => day[0].toUpperCase() + day.slice(1)).join(', ')]);
  if (pausedUntil && new Date(pausedUntil) > new Date()) lines.unshift(['Paused until', moment(pausedUntil)]);
  if (muted?.length) lines.unshift(['Muted', muted.map(kinds).join(', ')]);
  return lines.map(([name, value]) => item(element('span', { className: 'soft' }, `${name}: `), value, element('small', {}, source)));
}

/** @param {User} u */
function workspaces(u) {
  const lines = Object.entries(u.workspacePreferences ?? {}).flatMap(([id, stored]) => preferences(u, stored, `in workspace ${workspaceName(u, id)}`));
  return u.moreWorkspaces ? [...lines, element('li', { className: 'soft' }, 'and further workspaces')] : lines;
}

/** @param {User} u */
function mutes(u) {
  const lines = (u.mutes ?? []).map(({ about, workspace }) => item(element('span', { className: 'soft' }, 'Muted resource: '), element('bdi', {}, about), ...labels({ workspace: workspaceName(u, workspace) })));
  return u.moreMutes ? [...lines, element('li', { className: 'soft' }, 'and older mutes')] : lines;
}

/** @param {User} u */
function devices(u) {
  const phones = (u.mobileDevices ?? []).map((d) => item(`Phone with the app ${d.app}${d.suspended ? ', suspended' : ''}`,
    element('small', {}, `${d.id.slice(0, 8)}, renewed `, time(d.renewedAt))));
  return [...(u.browsers ? [item(`${u.browsers === 1 ? '1 browser' : `${u.browsers} browsers`} with Web Push`)] : []), ...phones];
}

/**
 * repair names a resent notification as its row does, instead of by its id.
 * @param {User} u @param {{at: string, text: string}} made
 */
function repair(u, { at, text }) {
  const [named, id] = /^The notification (\d+)/.exec(text) ?? [];
  if (!named) return item(time(at), ` ${text}`);

  const title = u.notifications.find((a) => a.id === Number(id))?.title;
  const name = title ? ['“', element('bdi', {}, title), '”'] : ['A notification'];
  return item(time(at), ' ', ...name, withChannelLabels(text.slice(named.length)));
}

/** @param {User} u */
export function showProfile(u) {
  /** @param {string} text */
  const none = (text) => (u.problem ? 'Not known.' : text);
  list('contact', contact(u), none('No email address.'));
  list('preferences', [...preferences(u, u.storedPreferences ?? {}), ...workspaces(u), ...preferences(u, u.preferences ?? {}, 'from your backend'), ...mutes(u)], none('The defaults.'));
  list('history', (u.repairs ?? []).map((r) => repair(u, r)), 'None.');
  $('history-section').hidden = !u.repairs?.length;
  list('topics', [...(u.topics ?? []).map((name) => item(element('bdi', {}, name))), ...(u.moreTopics ? [element('li', { className: 'soft' }, 'and more')] : [])], none('None.'));
  list('devices', devices(u), none('None.'));
  list('open', connections(u), 'None.');
  list('past', u.pastConnections.map((p) => item(time(p.at), ` ${p.text}`)), 'None that the gateways remember.');
  $('figures').replaceChildren(...figures(u));
}
