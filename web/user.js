// The page about one user: why notifications did not arrive. It reads /explain.json once; what it
// shows stays as it is until the page is loaded again.
import { bytes, element } from './format.js';

const $ = (id) => document.getElementById(id);
const query = new URLSearchParams(location.search);
const user = query.get('user') ?? '';
const notification = query.get('notification')?.trim() ?? '';

// Causes that need no action, and those that the user or the backend wanted. All others are faults.
const fine = new Set(['delivered', 'read', 'archived']);
const wanted = new Set(['muted', 'quiet_hours', 'scheduled', 'cancelled', 'ephemeral', 'recalled', 'replaced', 'erased', 'offline',
  'excepted', 'not_member', 'left_out', 'job_waiting', 'job_running', 'awaits_contact', 'announcement_ended']);
const levelOf = (cause) => (fine.has(cause) ? 'ok' : wanted.has(cause) ? 'none' : 'bad');

const today = new Date().toISOString().slice(0, 10);

// time returns a time in UTC, with the date if it is not today.
function time(text) {
  const at = new Date(text).toISOString();
  const short = at.slice(11, 19);
  return element('time', { dateTime: at, title: at }, at.startsWith(today) ? short : `${at.slice(0, 10)} ${short}`);
}

const words = (cause) => cause.replaceAll('_', ' ');

function answer(a) {
  const name = a.id
    ? element('a', { href: `/user?${new URLSearchParams({ user, notification: a.id })}` }, String(a.id))
    : element('span', { className: 'soft' }, 'not stored');
  const item = element('li', {},
    element('div', { className: 'head' }, time(a.at), name, element('b', {}, a.kind ?? ''), element('span', { className: 'level', data: { level: levelOf(a.cause) } }, words(a.cause))),
    element('p', {}, a.text));
  for (const more of [a.also, a.advice]) if (more && !fine.has(a.cause)) item.append(element('p', { className: 'advice' }, more));
  return item;
}

// list fills an element, or says that there is nothing.
function list(id, items, none) {
  $(id).replaceChildren(...(items.length ? items : [element('li', { className: 'soft' }, none)]));
}

const device = (session) => (session && session !== 'token' ? `session ${session.slice(0, 12)}…` : 'token');

// position says how far a connection is in the user's log. lastId is 0 if Redis does not answer.
function position(c, lastId) {
  if (!c.position) return lastId ? 'no position yet' : 'no notification yet';
  if (c.position < lastId) return `at id ${c.position}, behind the last one`;
  return `at id ${c.position}${lastId && !c.waitingBytes ? ', up to date' : ''}`;
}

function connections({ nodes, lastId }) {
  return nodes.flatMap((n) => {
    const gateway = n.host ? `${n.host} (${n.name})` : n.name; // a host may run several
    if (n.silent) return [element('li', {}, `${gateway} does not answer: ${n.silent}`)];
    return n.connections.map((c) => element('li', {}, time(c.openedAt), ` ${c.transport} to ${gateway}`,
      element('small', {}, `${device(c.session)}${c.waitingBytes ? `, ${bytes(c.waitingBytes)} wait for it` : ''}${n.problem ? `. This gateway is not ready: ${n.problem}` : ''}`),
      element('small', {}, position(c, lastId))));
  });
}

function figures(u) {
  const rows = u.problem && !u.lastId
    ? [['Last id', 'Redis does not answer']]
    : [['Last id', u.lastId || 'none'], ['Read up to', u.readUpTo || 'nothing'], ['Unread', u.unread]];
  if (u.sessions !== undefined) rows.push(['Live sessions', u.sessions]);
  if (u.browsers !== undefined) rows.push(['Browsers that take push messages', u.browsers]);
  if (u.reachableVia) rows.push(['Has devices for', u.reachableVia.join(', ')]);
  for (const {muted, channels = {}, quietHours: quiet} of [u.storedPreferences ?? {}, u.preferences ?? {}]) {
    if (muted?.length) rows.push(['Muted', muted.join(', ')]);
    if (quiet) rows.push(['Quiet hours', `${quiet.from} to ${quiet.to}, ${quiet.timezone || 'UTC'}`]);
    for (const [kind, on] of Object.entries(channels)) rows.push([`Channels of ${kind}`, Object.keys(on).map((name) => `${name} ${on[name] ? 'on' : 'off'}`).join(', ')]);
  }
  for (const d of u.devices) rows.push([`Acknowledged by ${device(d.name)}`, d.acknowledgedUpTo]);
  $('figures').replaceChildren(...rows.map(([name, value]) => element('tr', {}, element('th', { scope: 'row' }, name), element('td', { className: typeof value === 'number' ? 'id' : '' }, String(value)))));
}

function verdict(level, ...lines) {
  $('verdict').dataset.level = level;
  $('verdict').replaceChildren(...lines.filter(Boolean).map((line) => element('p', {}, line)));
}

function show(u) {
  if (!notification) verdict(u.problem ? 'bad' : 'none', u.text);
  $('about').hidden = !u.known && !u.problem;
  list('notifications', u.notifications.map(answer), 'None.');
  list('open', connections(u), 'None.');
  list('past', u.pastConnections.map((p) => element('li', {}, time(p.at), ` ${p.text}`)), 'None that the gateways remember.');
  list('scheduled', u.scheduled.map((s) => element('li', {}, time(s.deliverAt), ` ${s.kind ?? ''}`, element('small', {}, s.id))), 'None.');
  $('later').hidden = !u.scheduled.length;
  figures(u);
}

async function ask(parameters) {
  const response = await fetch(`/explain.json?${new URLSearchParams(parameters)}`);
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

async function load() {
  $('title').textContent = notification ? `${notification} for ${user}` : user;
  document.title = `${user} · Herald`;
  verdict('wait', 'Asking the gateways…');
  try {
    if (notification) {
      const a = await ask({ user, notification });
      verdict(levelOf(a.cause), a.text, a.also, a.advice);
    }
    show(await ask({ user }));
  } catch (error) {
    verdict('bad', `The gateway did not answer: ${error.message}`);
  }
}

$('user').value = user;
$('notification').value = notification;
if (user) load();
else $('user').focus();
