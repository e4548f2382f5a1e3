// The page of figures by kind. Its URL has the chosen workspace and period, so it can be shared.
import { $, element, moment, plural } from './format.js';
import { onKey } from './key.js';
import { load } from './load.js';

/** @typedef {'stored' | 'read' | 'emailed' | 'failed' | 'usersOffByName' | 'usersLeft'} Figure */
/** @typedef {Record<Figure, number> & {kind: string, label?: string, emailOnly: number}} Kind */
/** @typedef {{id: string, name?: string}} Workspace */
/** @typedef {{users: number, usersAllOff: number, sampled: boolean, sampleSize?: number, truncated?: boolean, countedAt: string, completeSince?: string, kinds: Kind[], workspaces?: Workspace[]}} Report */

/** @type {[Figure, string][]} */
const columns = [['stored', 'Total'], ['read', 'Read'], ['emailed', 'Emailed'], ['failed', 'Email failed'],
  ['usersOffByName', 'Turned it off'], ['usersLeft', 'Unsubscribed from all']];

const workspace = /** @type {HTMLSelectElement} */ ($('workspace'));
const days = /** @type {HTMLSelectElement} */ ($('days'));
const workspaceId = /** @type {HTMLInputElement} */ ($('workspace-id'));
const mostListed = 1000; // the gateway lists only the workspaces with the most users
const timeout = 30_000; // the gateway responds after 20 s at the latest
let requests = 0;

/** percent never rounds to none or all. @param {number} share */
function percent(share) {
  if (share > 0 && share < 0.01) return '<1%';
  if (share > 0.99 && share < 1) return '>99%';
  return `${Math.round(100 * share)}%`;
}

/** @param {string} level @param {...string} sentences */
function say(level, ...sentences) {
  $('verdict').dataset.level = level;
  $('verdict').replaceChildren(...sentences.map((text) => element('p', {}, text)));
}

/** choose selects a value, also one that only the URL has. @param {HTMLSelectElement} select @param {string} value */
function choose(select, value, name = value) {
  if (![...select.options].some((option) => option.value === value)) select.append(element('option', { value }, name));
  select.value = value;
}

/** @param {Workspace[]} list */
function offerWorkspaces(list) {
  /** @param {Workspace} w */
  const nameOf = (w) => {
    const shared = list.some((other) => other !== w && (other.name ?? other.id) === w.name);
    return w.name && shared ? `${w.name} (${w.id})` : w.name ?? w.id;
  };
  const options = list.map((w) => element('option', { value: w.id }, nameOf(w)));
  options.sort((a, b) => a.text.localeCompare(b.text));

  const chosen = workspace.value;
  workspace.replaceChildren(workspace.options[0], ...options);
  choose(workspace, chosen);
}

/** @param {Figure} figure @param {string} title @param {Kind} k @param {number} whole */
function cell(figure, title, k, whole) {
  const n = k[figure];
  const share = whole ? n / whole : 0;
  const bar = element('div');
  bar.style.width = `${100 * share}%`;

  const text = element('div', { className: 'figure' }, element('b', {}, n.toLocaleString()), ' ');
  if (figure !== 'stored' && n) text.append(element('small', {}, `${percent(share)} of ${whole.toLocaleString()}`));
  if (figure === 'stored' && k.emailOnly) text.append(element('small', {}, `${k.emailOnly.toLocaleString()} email-only`));

  const track = figure === 'stored' ? [] : [element('div', { className: 'bar' }, bar)]; // the total is no share
  return element('td', { role: 'cell', className: n ? figure : `${figure} zero`, data: { title } }, text, ...track);
}

/** @param {Kind} k */
const plainName = (k) => k.label || k.kind || 'Without a kind';

/**
 * rowName tells kinds with one label apart, by the last part of the kind if that is enough.
 * @param {Kind} k @param {Kind[]} kinds
 */
function rowName(k, kinds) {
  const namesakes = kinds.filter((other) => other !== k && plainName(other) === plainName(k));
  if (!namesakes.length || !k.kind) return plainName(k);

  const lastPart = (/** @type {Kind} */ { kind }) => kind.split('.').at(-1);
  const isEnough = lastPart(k) && namesakes.every((other) => lastPart(other) !== lastPart(k));
  return `${plainName(k)} (${isEnough ? lastPart(k) : k.kind})`;
}

/** @param {string} title @param {string} hint @param {number} colSpan */
const groupTitle = (title, hint, colSpan) => element('th', { role: 'columnheader', scope: 'col', colSpan }, element('b', {}, title), ' ', element('small', {}, hint));

/** @param {Report} report */
function showTable({ kinds, users }) {
  const groups = element('tr', { role: 'row', className: 'groups' }, element('td', { role: 'cell' }),
    groupTitle('Notifications', 'Bars are shares of the kind’s total', 4),
    groupTitle('Users', `Bars are shares of ${plural(users, 'user')}`, 2));
  const titles = ['Kind', ...columns.map(([, title]) => title)].map((title) => element('th', { role: 'columnheader', scope: 'col' }, title));

  const rows = kinds.map((k) => {
    const name = element('th', { role: 'rowheader', scope: 'row' }, element('bdi', {}, rowName(k, kinds)));
    if (k.label) name.append(element('small', {}, element('bdi', {}, k.kind)));

    const wholes = { stored: k.stored, read: k.stored - k.emailOnly, emailed: k.stored, failed: k.stored, usersOffByName: users, usersLeft: users };
    return element('tr', { role: 'row' }, name, ...columns.map(([figure, title]) => cell(figure, title, k, wholes[figure])));
  });

  $('kinds').replaceChildren(element('thead', {}, groups, element('tr', { role: 'row' }, ...titles)), element('tbody', {}, ...rows));
  $('list').hidden = rows.length === 0;
}

/** @param {Report} report */
function showSummary(report) {
  const total = (/** @type {Figure | 'emailOnly'} */ figure) => report.kinds.reduce((sum, k) => sum + k[figure], 0);
  const stored = total('stored');
  const inInboxes = stored - total('emailOnly');
  const where = workspace.value ? ' in this workspace' : '';

  let headline = `${report.sampled ? 'About ' : ''}${plural(stored, 'notification')} and ${plural(report.users, 'user')}${where}.`;
  if (inInboxes > 0) headline += ` Read: ${percent(total('read') / inInboxes)}${inInboxes < stored ? ` of the ${inInboxes.toLocaleString()} in inboxes` : ''}.`;
  if (total('failed')) headline += ` Email failed for ${plural(total('failed'), 'notification')}.`;
  if (!stored) headline = report.sampled ? `The sample has no notifications${where} from this period.` : `No notifications${where} are stored from this period.`;

  const notes = [`Counted at ${moment(report.countedAt)}.`];
  if (report.usersAllOff) notes.unshift(`Email as a whole is off for ${plural(report.usersAllOff, 'user')} (${percent(report.usersAllOff / report.users)}).`);
  if (report.sampled) notes.push(`All numbers are estimates from a random sample of ${plural(report.sampleSize ?? 0, 'user')}, so small ones are rough, and small workspaces may be missing.`);
  if (report.completeSince) notes.push(`The figures may be partial: Herald no longer keeps all notifications from before ${moment(report.completeSince)}.`);
  if (!$('unlisted').hidden) notes.push('The list of workspaces has only the largest ones.');
  if (report.truncated) notes.push('Rare kinds, or the oldest notifications of very large inboxes, are left out.');

  say('none', headline, notes.join(' '));
}

async function show() {
  const request = ++requests;
  $('list').hidden = true;
  say('none', 'Counting…');
  const query = new URLSearchParams({ days: days.value });
  try {
    /** @type {Report} */
    const all = await load(`kinds.json?${query}`, { timeout }); // only this lists the workspaces
    if (workspace.value) query.set('workspace', workspace.value);
    const report = query.has('workspace') ? await load(`kinds.json?${query}`, { timeout }) : all;
    if (request !== requests) return;

    offerWorkspaces(all.workspaces ?? []);
    $('unlisted').hidden = !all.sampled && (all.workspaces ?? []).length < mostListed;
    showSummary(report);
    showTable(report);
  } catch (error) {
    if (request !== requests) return;

    const { code, message } = /** @type {import('./load.js').LoadError} */ (error);
    if (code === 'overloaded') setTimeout(() => request === requests && show(), 1000);
    else say('bad', 'The figures cannot be shown.', message);
  }
}

/** @param {Event} event */
function change(event) {
  event.preventDefault();

  if (workspaceId.value.trim()) choose(workspace, workspaceId.value.trim());
  workspaceId.value = '';

  const query = new URLSearchParams({ days: days.value });
  if (workspace.value) query.set('workspace', workspace.value);
  history.replaceState(null, '', `?${query}`);
  show();
}

const asked = new URLSearchParams(location.search);
const askedDays = asked.get('days') || days.value;
choose(workspace, asked.get('workspace') ?? '');
choose(days, askedDays, `Last ${askedDays} days`);

$('choice').onchange = change;
$('choice').onsubmit = change;
onKey(show);
