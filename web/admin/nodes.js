// The dashboard's overview: what is wrong, and every node of the cluster. It polls /nodes.json, for
// which the gateway asks all nodes.
import { $, bytes, count, element, fill, group, moment, plural, sentence, span, withCode } from './format.js';
import { load, reason } from './load.js';

const second = 1000;
const every = 2 * second;

// The states of nodes, in the order of the table. Problems are listed above it too.
const states = {
  lost: { says: 'down', level: 'bad', problem: true },
  silent: { says: 'no response', level: 'bad', problem: true },
  unready: { says: 'not ready', level: 'bad', problem: true },
  unknown: { says: 'unknown', level: 'wait' },
  draining: { says: 'shutting down', level: 'wait' },
  old: { says: 'older version', level: 'none' },
  ready: { says: 'ready', level: 'ok' },
  past: { says: 'down', level: 'none' },
};
const order = Object.keys(states);

const recent = 600 * second; // after that a node's death is no problem any more

let shown = []; // nodes
let outdated = false; // Redis cannot be read, so there may be further nodes
const problems = {}; // by source: who has a problem, which one, and 'warn' if nothing fails yet
let headline = { text: 'Checking the nodes…', level: 'none' };

const suggestions = {}; // by source: what to check although nothing fails, and the id of its place on the page

// problemLine puts a problem's label on its own line, above the details.
function problemLine([who, what]) {
  const parts = withCode(what);
  const beginsWithCode = parts[0] === '';
  return element('p', { className: 'problem' }, element('b', {}, who.replace(/[:.]$/, '')), ' ', element('span', { className: beginsWithCode ? '' : 'capital' }, ...parts));
}

function verdictLines(found, toCheck) {
  const nodes = element('p', { className: 'soft' }, `${headline.text}.`);
  if (found.length) return [element('p', {}, plural(found.length, 'problem')), ...found.map(problemLine), nodes];
  if (headline.level !== 'ok') return [element('p', {}, headline.text)];
  if (!toCheck.length) return [element('p', {}, `${headline.text}, and no problems were found`)];

  const links = toCheck.map(([text, id]) => element('p', {}, element('a', { href: `#${id}` }, text)));
  return [element('p', {}, `Running, with ${plural(toCheck.length, 'thing')} to check`), ...links, nodes];
}

// report replaces the problems and suggestions of one source.
export function report(source, found, suggested = []) {
  problems[source] = found;
  suggestions[source] = suggested;

  const all = Object.values(problems).flat();
  const toCheck = Object.values(suggestions).flat();
  const text = JSON.stringify([headline, all, toCheck]);
  if ($('verdict').dataset.shown === text) return; // screen readers read each change

  const level = all.every((problem) => problem[2] === 'warn') ? 'wait' : 'bad';
  Object.assign($('verdict').dataset, { shown: text, level: all.length ? level : headline.level });
  $('verdict').replaceChildren(...verdictLines(all, toCheck));
  document.title = all.length ? `✗ ${plural(all.length, 'problem')} · Herald` : 'Dashboard · Herald';
}

// identity is a node's name without the number that a node gets after a pause.
const identity = (n) => n.name.split('.')[0];
const machine = (n) => n.host || `node ${identity(n)}`;

// label names a node. Nodes on one machine have the same host.
function label(n) {
  const alike = shown.filter((other) => machine(other) === machine(n));
  return alike.length > 1 && n.listen ? `${machine(n)} ${n.listen}` : machine(n);
}

const labels = (nodes) => nodes.slice(0, 5).map(label).join(', ') + (nodes.length > 5 ? ` and ${nodes.length - 5} more` : '');

function rates(now, before) {
  if (!now || now.startedAt !== before?.startedAt) return {};
  const seconds = Math.max((Date.parse(now.at) - Date.parse(before.at)) / second, 0.001);
  return Object.fromEntries(['delivered', 'published', 'rejected', 'cpuSeconds'].map((name) => [name, (now[name] - before[name]) / seconds]));
}

// update takes over the nodes to show, the worst first.
function update(nodes) {
  const before = new Map(shown.map((n) => [n.name, n]));
  const now = Date.parse(nodes[0].figures?.at) || Date.now(); // the browser's clock may be wrong
  for (const n of nodes) {
    n.rates = rates(n.figures, before.get(n.name)?.figures);
    if (n.state === 'lost') Object.assign(n, now - Date.parse(n.died) < recent ? {} : { state: 'past' }, { detail: `has been down since ${moment(n.died)}: it crashed, was killed, or hangs` });
    else if (n.died) n.detail ??= `is running again after it went down at ${moment(n.died)}`;
  }
  shown = nodes;
  shown.sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || label(a).localeCompare(label(b)));
}

const inState = (...names) => shown.filter((n) => names.includes(n.state)).length;
const running = () => shown.filter((n) => n.state !== 'lost' && n.state !== 'past');

// summary says how many nodes are ready.
function summary() {
  const [ready, dead, unknown, past] = [inState('ready'), inState('lost'), inState('unknown', 'old'), inState('past')];
  const all = shown.length - past;
  const versions = new Set(running().map((n) => n.version).filter(Boolean)).size;
  const are = (n) => (n === 1 ? 'is' : 'are');

  let text = `${ready || 'None'} of ${all} nodes ${are(ready)} ${unknown ? 'known to be ready' : 'ready'}`;
  if (all === 1 && !past) text = ready ? 'The node is ready' : 'The node is not ready';
  else if (ready === all) text = past ? `${plural(all, 'node')} ${are(all)} ready` : `${all === 2 ? 'Both' : `All ${all}`} nodes are ready`;
  if (unknown) text += `, ${unknown} cannot be asked`;
  if (dead) text += `, ${dead} ${are(dead)} down`;
  if (past) text += `, ${past} went down earlier`;
  if (versions > 1) text += `, with ${versions} versions`;
  return { text, level: ready === all ? 'ok' : 'wait' };
}

// grouped names the nodes with the same problem together.
function grouped() {
  const groups = {};
  for (const n of shown.filter(({ state }) => states[state].problem)) (groups[n.detail] ??= []).push(n);
  return Object.entries(groups).map(([what, of]) => [labels(of), what]);
}

// pausedSending is the problem of nodes with HERALD_SENDING=paused, if there are any.
function pausedSending() {
  const paused = shown.filter((n) => n.sendingPaused);
  if (!paused.length) return [];

  const senders = running().filter((n) => !n.sendingPaused);
  const effect = senders.length ? `Still sending: ${labels(senders)}.` : 'Emails, push notifications, badges, webhooks and messages on custom channels are queued, but not sent.';
  return [['Sending is paused', `HERALD_SENDING=paused is set on ${labels(paused)}. ${effect} To resume, restart with HERALD_SENDING=on.`, 'warn']];
}

const hour = 3600 * second;

// incidents returns what the nodes have noticed, each title once. One that is over turns into a warning after an hour, and
// goes after a day.
function incidents() {
  const all = shown.flatMap((n) => (n.figures?.incidents ?? []).map((i) => ({ ...i, age: i.ongoing ? 0 : Date.parse(n.figures.at) - Date.parse(i.at) })));
  const recentFirst = all.filter(({ age }) => age < 24 * hour).sort((a, b) => Date.parse(b.at) - Date.parse(a.at));

  return group(recentFirst, ({ title }) => title).map(([{ title, detail, at, ongoing, age }]) =>
    [title, `${ongoing ? 'Since' : 'Noticed at'} ${moment(at)}. ${detail}`, age > hour ? 'warn' : 'fail']);
}

// ceilings returns one for each pool that a limit holds back, with its nodes. It is that of the node that needs most.
function ceilings(limit) {
  const all = shown.flatMap((node) => (node.figures?.ceilings ?? []).filter((c) => c.limit === limit).map((c) => ({ ...c, node })));
  all.sort((a, b) => (b.suggested ?? 0) - (a.suggested ?? 0));

  const pools = {};
  for (const c of all) (pools[c.pool] ??= { ...c, nodes: [] }).nodes.push(c.node);
  return Object.values(pools);
}

// fullPools are the problems of nodes whose slots are all busy.
const fullPools = () => ceilings('slots').map(({ problem, nodes, node, detail, advice }) =>
  [problem, `on ${labels(nodes)}${nodes.length > 1 ? `. On ${label(node)}` : ''}: ${detail}. ${sentence(advice)}`, 'warn']);

// showRates names the configured rates that hold a queue back. They are no problem, because somebody has chosen them.
function showRates() {
  const text = ceilings('rate').map((c) => `${c.problem}: ${c.detail}. ${sentence(c.advice)}`).join(' ');
  fill($('rates'), ...withCode(text));
}

/**
 * pausedBySetting counts the nodes that have a channel and HERALD_SENDING=paused.
 * @param {string} channel @returns {number}
 */
export const pausedBySetting = (channel) => shown.filter((n) => n.sendingPaused && n.figures?.channels?.[channel]).length;

// columns are the figures of a node. The last value says that they can be added up.
const columns = [
  ['Connections', (n) => n.figures.connections, count, true],
  ['Users', (n) => n.figures.users, count], // a user may be on several nodes
  ['Delivered/s', (n) => n.rates.delivered, count, true],
  ['Published/s', (n) => n.rates.published, count, true],
  ['Rejected/s', (n) => n.rates.rejected, count, true],
  ['CPU', (n) => n.rates.cpuSeconds / n.figures.processors, (share) => `${(100 * share).toFixed(0)} %`],
  ['Memory', (n) => n.figures.memoryBytes, bytes, true],
  ['Receives for', (n) => n.figures.routing, (routing) => (routing === 'user' ? 'its users' : 'all users')],
  ['Uptime', (n) => (Date.parse(n.figures.at) - Date.parse(n.figures.startedAt)) / second, span],
];

const cell = (title, text) => element('td', { role: 'cell', data: { title } }, text);
const row = (...cells) => element('tr', { role: 'row' }, ...cells);
const known = (v) => v !== undefined && !Number.isNaN(v);
const figure = ([title, pick, format], n) => cell(title, n.figures && known(pick(n)) ? format(pick(n)) : '');

// reported returns a figure of each running node that has told it.
const reported = (pick) => running().filter((n) => n.figures).map(pick).filter(known);

// sum adds up a figure. A plus sign says that some nodes are missing from it.
function sum(pick, format = count) {
  const values = reported(pick);
  if (!values.length) return '–';

  const isPartial = outdated || values.length < running().length;
  return format(values.reduce((a, b) => a + b)) + (isPartial ? '+' : '');
}

// partialNote explains the plus signs. It ignores a node whose rates only need a second poll.
function partialNote() {
  const all = running().length;
  const responding = reported((n) => n.figures.connections).length;

  if (responding < all) return `Partial figures: only ${responding} of ${all} running nodes can be counted.`;
  if (outdated) return 'Partial figures: without Redis, this node cannot find any other nodes.';
  return '';
}

// showLoad fills the figures beside the verdict. A rate needs two polls.
function showLoad() {
  $('all-connections').textContent = sum((n) => n.figures.connections);
  $('all-published').textContent = sum((n) => n.rates.published);
  $('all-rejected').textContent = sum((n) => n.rates.rejected);
  $('all-rejected').classList.toggle('late', shown.some((n) => n.rates.rejected > 0));
  $('all-ready').textContent = `${inState('ready')}${inState('unknown', 'old') ? '+' : ''} of ${shown.length - inState('past')}`;
  $('partial').textContent = partialNote();
}

// showLive fills the line about live resources, once a node has served one. It leaves out the number of resources,
// because several nodes may count the same one.
function showLive() {
  const liveSum = (name, noun) => {
    const n = reported(({ figures }) => figures.live?.[name]).reduce((a, b) => a + b, 0);
    return (outdated || running().some(({ figures }) => !figures) ? 'at least ' : '') + plural(n, noun);
  };

  $('live').hidden = !shown.some((n) => n.figures?.live);
  $('live').textContent = `Live resources: ${liveSum('watches', 'open subscription')}, and ${liveSum('updates', 'update')} since the nodes started.`;
}

function total() {
  return element('tbody', { role: 'rowgroup', className: 'total' }, row(
    element('th', { scope: 'row', role: 'rowheader' }, 'Total'), cell('State', ''),
    ...columns.map(([title, pick, format, adds]) => cell(title, adds ? sum(pick, format) : '')), cell('Version', ''),
  ));
}

// showWarnings lists the last warning in each node's log, among the folded figures.
function showWarnings() {
  const items = shown.filter((n) => n.figures?.warning).map((n) => {
    const { at, warning } = n.figures;
    const age = span((Date.parse(at) - Date.parse(warning.at)) / second);
    return element('li', {}, element('small', {}, `${label(n)}, ${age} ago`), element('code', {}, warning.text));
  });

  $('warnings-card').hidden = !items.length;
  fill($('warnings'), ...items);
}

function body(n) {
  const { says, level } = states[n.state];
  const name = element('th', { scope: 'row', role: 'rowheader' }, element('b', {}, machine(n)), element('small', {}, [n.listen, n.self && 'this node'].filter(Boolean).join(' · ')));
  const rows = [row(name, cell('State', element('span', { className: 'level', data: { level } }, says)), ...columns.map((c) => figure(c, n)), cell('Version', n.version ?? ''))];
  if (n.detail) rows.push(row(element('td', { role: 'cell', className: 'notes', colSpan: columns.length + 3 }, ...withCode(n.detail))));
  return element('tbody', { role: 'rowgroup' }, ...rows);
}

function show(list) {
  update(list.nodes);
  outdated = list.outdated;
  headline = summary();
  delete problems.page;
  report('nodes', [...incidents(), ...grouped(), ...pausedSending(), ...fullPools()]);
  showRates();
  showLoad();
  showLive();
  showWarnings();
  const head = ['Node', 'State', ...columns.map(([title]) => title), 'Version'].map((title) => element('th', { scope: 'col', role: 'columnheader' }, title));
  fill($('nodes'), element('thead', { role: 'rowgroup' }, row(...head)), ...(shown.length > 1 ? [total()] : []), ...shown.map(body));
}

let answered = Date.now();

async function poll() {
  try {
    show(await load('nodes.json'));
    answered = Date.now();
  } catch (err) {
    headline = { text: 'The current state is not known', level: 'wait' };
    report('page', [['This dashboard', `has had no new figures since ${moment(answered)}: ${reason(err)}. The figures below are out of date.`]]);
    for (const figure of document.querySelectorAll('.load dd')) figure.textContent = '–';
  } finally {
    setTimeout(poll, every);
  }
}

poll();
