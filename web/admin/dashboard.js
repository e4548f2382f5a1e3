// The dashboard's part about one node and its Redis: polls /stats.json once a second, computes
// rates from its counters, and draws the last five minutes. The node's own samples supply the time in
// which the page did not poll.
import './channels.js';
import { $, bytes, clock, count, counted, element, fill, millis, plural, sentence, span, withCode, zone } from './format.js';
import './jobs.js';
import { load, reason } from './load.js';
import { report } from './nodes.js';
import { onSearch } from './search.js';
import { showStorage } from './storage.js';

const second = 1000;
const kept = 300; // seconds of a chart
const longestPause = 10; // seconds between two polls, beyond which the node's samples fill the gap

// value is a figure of one snapshot; rate of two, per second.
const value = (pick) => (now) => pick(now);
const rate = (pick) => (now, before) => {
  if (!before || before.startedAt !== now.startedAt) return null;
  const [a, b] = [pick(before), pick(now)];
  return a == null || b == null || b < a ? null : (b - a) / now.elapsed;
};

const info = (s) => (s.redis.up ? s.redis.report.info : null); // the report of a Redis that is down is old

// A series has a label and a figure. If any value above zero is bad news, it also has a level: 'warn' or 'fail'.
const charts = {
  'node-charts': [
    ['connections', 'Connections', count, [['open', value((s) => s.connections)], ['users', value((s) => s.users)]]],
    ['messages', 'Messages per second', count, [['delivered', rate((s) => s.delivered)], ['received', rate((s) => s.received)]]],
    ['publishes', 'Notifications per second', count, [
      ['published', rate((s) => s.published)],
      ['rejected', rate((s) => s.rejected), 'warn'],
      ['requests accepted without checking the limit', rate((s) => s.limiters.publish.failedOpen), 'fail'],
    ]],
    ['attempts', 'Connection attempts per second', count, [
      ['accepted', rate((s) => s.limiters['connect-rate'].allowed)],
      ['asked to retry', rate((s) => s.limiters['connect-rate'].denied), 'warn'],
      ['invalid credentials, on any route', rate(({ limiters: { connect } }) => connect.allowed + connect.denied + connect.failedOpen), 'fail'],
    ]],
    ['memory', 'Memory', bytes, [['used', value((s) => s.memoryBytes)]]],
    ['repairs', 'Recovery of missed messages, per second', count, [['attempts', rate((s) => s.repairs)], ['recovered', rate((s) => s.repaired)], ['reported as missing', rate((s) => s.gaps), 'fail']]],
  ],
  'redis-charts': [
    ['round-trip', 'Response time', millis, [['median', value((s) => (s.redis.up ? s.redis.report.roundTripNanoseconds / 1e6 : null))]]],
    ['redis-memory', 'Memory', bytes, [['used', value((s) => info(s)?.usedMemoryBytes)]]],
    ['redis-clients', 'Connected clients', count, [['clients', value((s) => info(s)?.connectedClients)]]],
    ['redis-keys', 'Keys', count, [['keys', value((s) => info(s)?.keys)]]],
  ],
};

const times = []; // seconds, of every chart

// timeRange is the range of the time axis: all points, and at least a minute. uPlot's
// own minimum and maximum span a day while there is one point.
function timeRange() {
  const last = times.at(-1) ?? 60;
  return [Math.min(times[0] ?? 0, last - 60), last];
}

// withoutZeros keeps only the spikes of a line, so that no alarming color runs along the axis.
const withoutZeros = (points) => points.map((point, i) => (point || points[i - 1] || points[i + 1] ? point : null));

// roundSteps returns the distances between the lines of an axis that give round labels in a format.
function roundSteps(format) {
  const powers = (base, from, to) => Array.from({ length: to - from }, (_, i) => base ** (from + i));
  if (format === bytes) return powers(1024, 0, 5).flatMap((unit) => [1, 2, 5, 10, 20, 50, 100, 200, 512].map((n) => n * unit));
  return powers(10, format === millis ? -2 : 0, 10).flatMap((unit) => [1, 2, 5].map((n) => Number((n * unit).toPrecision(1))));
}

const withoutTrailingZeros = (label) => label.replace(/[\d.]+/, Number);

class Chart {
  constructor(place, id, title, format, series) {
    this.format = format;
    this.series = series;
    this.points = series.map(() => []);
    this.now = series.map(([label, , level], i) => element('span', { className: level ?? (i ? 'neutral' : 'accent') }, element('b', {}, '–'), label));
    this.plot = element('div', { className: 'plot' });
    this.place = element('div', { className: 'chart', id }, element('h4', {}, title), element('div', { className: 'now' }, ...this.now), this.plot);
    place.append(this.place);
  }

  // draw recreates the chart: uPlot accepts colours only in its constructor.
  draw() {
    this.uplot?.destroy();
    // A canvas does not understand light-dark(), so the colors come from elements, where the browser has resolved them.
    const title = getComputedStyle(this.place.firstChild);
    const grid = { stroke: getComputedStyle(this.place).borderTopColor, width: 1 };
    const axis = { stroke: title.color, grid, ticks: { show: false }, font: `${getComputedStyle(this.plot).fontSize} ${title.fontFamily}` };
    this.uplot = new window.uPlot({
      width: this.plot.clientWidth, height: this.plot.clientHeight,
      legend: { show: false }, cursor: { show: false }, padding: [8, 26, 0, 0],
      scales: { x: { range: timeRange }, y: { range: (_, min, max) => [0, this.format === millis && max > 0 ? max * 1.15 : Math.max(max * 1.15, 1)] } },
      axes: [
        { ...axis, grid: { show: false }, size: 22, space: 80, values: (_, ticks) => ticks.map((t) => new Date(t * second).toTimeString().slice(0, 8)) },
        { ...axis, size: 60, space: 28, incrs: roundSteps(this.format), values: (_, ticks) => ticks.map((t) => withoutTrailingZeros(this.format(t))) },
      ],
      series: [{}, ...this.now.map((legend) => ({ stroke: getComputedStyle(legend, '::before').color, width: 1.75, points: { show: false } }))],
    }, this.data(), this.plot);
  }

  data() { return [times, ...this.points.map((points, i) => (this.series[i][2] ? withoutZeros(points) : points))]; }

  // add appends a snapshot or sample. Without one, it breaks the lines.
  add(now, before) {
    this.series.forEach(([, figure], i) => this.points[i].push((now && figure(now, before)) ?? null));
  }

  // show draws what was added. A line that never had a value has no legend, and a chart of such lines is
  // hidden: Redis may not tell them.
  show() {
    this.points.forEach((points, i) => {
      const v = points.at(-1);
      this.now[i].firstChild.textContent = v === null ? '–' : this.format(v);
      this.now[i].hidden = points.every((p) => p === null);
      this.now[i].classList.toggle('idle', Boolean(this.series[i][2]) && !points.some(Boolean));
    });
    const hidden = times.length > 1 && this.now.every((e) => e.hidden);
    if (hidden !== this.place.hidden) {
      this.place.hidden = hidden;
      this.fit();
    }
    this.uplot.setData(this.data());
  }

  fit() { this.uplot.setSize({ width: this.plot.clientWidth, height: this.plot.clientHeight }); }
}

// rows fills a table with pairs of a name and what is known of it.
function rows(id, pairs, empty) {
  const list = pairs.map(([head, ...cells]) => element('tr', {}, element('th', { scope: 'row' }, head), ...cells.map((c) => element('td', {}, String(c)))));
  fill($(id), ...(list.length ? list : [element('tr', {}, element('td', { className: 'soft none' }, empty))]));
}

const meanings = {
  1000: 'Client disconnected', 1002: 'WebSocket protocol error', 1003: 'Binary frame received',
  1006: 'Connection lost', 1007: 'Invalid UTF-8', 1009: 'Message too large',
  4001: 'Credentials expired', 4002: 'Session revoked', 4003: 'Too many invalid frames', 4004: 'Too many connections for one user',
  4101: 'Node shut down, or moved the client', 4102: 'Client too slow', 4103: 'Node overloaded',
};

function showTables(s) {
  rows('closes', Object.entries(s.closed).map(([code, n]) => [`${meanings[code] ?? 'Other'} (${code})`, n.toLocaleString()]), 'None has closed yet.');
  rows('totals', [
    ['this node receives', s.routing === 'user' ? `messages for ${s.followed.toLocaleString()} users of this node` : 'messages for all users'],
    ...(s.sharded ? [['messages are published', 'to the user’s shard of the Redis Cluster only']] : []),
    ...counted([
      ['messages received', s.received], ['delivered to connections', s.delivered], ['messages for users not connected here', s.absent],
      ['attempts to recover missed messages', s.repairs], ['messages recovered', s.repaired], ['reports of missing messages to clients', s.gaps],
      ['duplicates dropped', s.duplicates], ['malformed messages dropped', s.malformed],
      ['times the subscription to Redis was lost', s.lost], ['unresponsive connections closed', s.dead],
      ...Object.entries(s.refused).map(([status, n]) => [`requests rejected with ${status === 'other' ? 'another status' : `status ${status}`}`, n]),
      ['goroutines', s.goroutines],
    ]),
  ]);
}

function aboutRedis({ up, embedded, ageSeconds, report: { info: i, silentServers } }) {
  if (embedded) return 'Built into this node for trying Herald out, so its data is lost on exit. Set REDIS_URL to keep it, and to run several nodes.';
  if (!up) return `Redis does not respond. These figures are ${span(ageSeconds)} old.`;
  if (silentServers) return `These figures are partial, because some primaries do not respond: ${silentServers.join(', ')}.`;
  return i ? `${i.product || i.version}, ${i.role}, running for ${span(i.uptimeNanoseconds / 1e9)}.` : 'Redis does not allow the INFO command.';
}

function memoryLimit({ maxMemoryBytes }) {
  if (maxMemoryBytes === 1) return ', writes blocked';
  return maxMemoryBytes ? ` of ${bytes(maxMemoryBytes)}` : ', no limit';
}

function persistence({ aofEnabled }, config) {
  if (aofEnabled) return `append-only file${config ? `, ${config.appendFsync}` : ''}`;
  if (!config) return 'no append-only file; Redis does not say whether it takes snapshots';
  return config.save ? 'snapshots' : 'none';
}

// infoFigures are what INFO tells.
function infoFigures(i, config) {
  return [
    ['memory', `${bytes(i.usedMemoryBytes)}${memoryLimit(i)}, ${i.maxMemoryPolicy}`],
    ...counted([['keys', i.keys], ['keys that will expire', i.expiringKeys], ['keys evicted', i.evictedKeys], ['keys expired', i.expiredKeys]]),
    ['persistence', persistence(i, config)],
    ...(i.replicas ?? []).map((r) => [`replica ${r.addr}`, `${r.state}, ${bytes(r.lagBytes)} and ${r.lagNanoseconds / 1e9} s behind`]),
  ];
}

function showRedis({ redis }) {
  const { info: i, config, subscribers, slowLog, clockDifferenceNanoseconds: difference, notPermitted = [] } = redis.report;
  fill($('redis-about'), ...withCode(aboutRedis(redis)));
  for (const e of document.querySelectorAll('.of-redis')) e.hidden = redis.embedded;
  rows('figures', [
    ...(i ? infoFigures(i, config) : []),
    ...Object.entries(redis.hitRatios ?? {}).filter(([, r]) => r.lookups).map(([name, r]) => [name === 'redis' ? 'hit ratio of all key lookups' : `hit ratio of the cache ${name}`, `${(100 * r.hits / r.lookups).toFixed(0)} % of ${r.lookups.toLocaleString()}`]),
    ...(subscribers?.largestBufferBytes ? [['buffered for this node', bytes(subscribers.ownBufferBytes)], ['buffered for the slowest subscriber', bytes(subscribers.largestBufferBytes)]] : []),
    ...(difference == null ? [] : [['clock difference', millis(difference / 1e6)]]),
    ...(notPermitted.length ? [['commands that Redis does not allow', notPermitted.join(', ')]] : []),
  ], 'Redis has reported nothing.');
  const slow = slowLog?.entries ?? [];
  const longest = Math.max(...slow.map((e) => e.tookNanoseconds / 1e6));
  const noneText = slowLog ? 'The slow log has no command of 10 ms or longer' : 'The slow log cannot be read';
  $('slow-count').textContent = slow.length ? `${plural(slow.length, 'recent slow command')}, the longest took ${millis(longest)}` : noneText;
  rows('slow', slow.map((e) => [clock(Date.parse(e.at)), millis(e.tookNanoseconds / 1e6), `${e.command} ${e.key ?? ''}`, e.client ?? '']), 'none');
}

// reportRedis shows each of this node's findings about Redis once: a failure in the verdict, and a warning in a section of
// its own. Those about memory and disk have their cards.
function reportRedis({ redis, sickShards, features }) {
  const hasCard = (f) => features?.storage && ['memory', 'disk'].includes(f.name);
  const findings = (redis.findings ?? []).filter((f) => redis.up && !hasCard(f));
  const listed = findings.filter((f) => !['ok', 'fail'].includes(f.level) && !redis.embedded);

  $('checks-section').hidden = !listed.length;
  fill($('checks'), ...listed.map((f) => element('li', {}, element('span', { className: 'level', data: { level: f.level } }, f.level === 'warn' ? 'warning' : f.level),
    element('p', {}, element('b', {}, `${f.name}: `), ...withCode(f.text)), element('p', { className: 'soft' }, ...withCode(f.advice ? sentence(f.advice) : '')))));

  report('redis', [
    ...(sickShards ?? []).map(({ slots, cause }) => ['Redis Cluster', `users in slots ${slots} are not served: ${cause}`]),
    ...findings.filter((f) => f.level === 'fail').map((f) => [`Redis: ${f.name}`, f.advice ? `${f.text}. ${sentence(f.advice)}` : f.text]),
  ], listed.filter((f) => f.level === 'warn').map((f) => [`Redis: ${f.name}`, 'checks-title']));
}

function showState(level, text) {
  $('state').dataset.level = level;
  $('state').textContent = text;
}

const all = Object.entries(charts).flatMap(([place, list]) => list.map((c) => new Chart($(place), ...c)));
const drawAll = () => all.forEach((c) => c.draw());

let before = null;

const secondsOf = (time) => Date.parse(time) / second;

// continues reports whether a snapshot follows the last one without a gap, on the same node.
const continues = (s) => s.startedAt === before.startedAt && secondsOf(s.at) - before.seconds <= longestPause;

async function poll() {
  try {
    const s = before && await load('stats.json');
    show(s && continues(s) ? s : await load('stats.json?history'));
  } catch (err) {
    showState('bad', reason(err));
  } finally {
    setTimeout(poll, second);
  }
}

// forget removes the points before a time.
function forget(seconds) {
  const n = times.filter((t) => t < seconds).length;
  for (const list of [times, ...all.flatMap((c) => c.points)]) list.splice(0, n);
}

function addPoint(s) {
  s.seconds = secondsOf(s.at);
  s.elapsed = before ? Math.max(s.seconds - before.seconds, 0.001) : 1;
  if (before && !continues(s)) { // nothing is known about the time in between
    times.push((before.seconds + s.seconds) / 2);
    all.forEach((c) => c.add(null));
  }
  times.push(s.seconds);
  all.forEach((c) => c.add(s, before));
  before = s;
}

// chart adds a snapshot and the samples that the page lacks. After a restart the earlier lines stay. They go
// if a load balancer has chosen a node that was running already, or if the node's clock has stepped back.
function chart(s) {
  const at = secondsOf(s.at);
  if (before && (at < before.seconds || (s.startedAt !== before.startedAt && secondsOf(s.startedAt) < before.seconds))) {
    forget(Infinity);
    before = null;
  }
  for (const sample of s.history ?? []) {
    const seconds = secondsOf(sample.at); // a rate over less than a second would be mostly noise
    if (seconds >= (before?.seconds ?? 0) + 1 && seconds <= at - 1) addPoint({ ...sample, startedAt: s.startedAt });
  }
  addPoint(s);
  forget(at - kept);
  all.forEach((c) => c.show());
}

function show(s) {
  chart(s);
  showState(s.status === 'ok' ? 'ok' : 'bad', s.status === 'ok' ? 'ready' : `not ready: ${s.detail}`);
  $('about').textContent = `Version ${s.version}, running for ${span(s.uptimeSeconds)}. Times are in ${zone()}.`;
  fill($('keyspace'), s.database ? `Herald uses database ${s.database}. ` : '', s.keyPrefix ? `Herald’s keys begin with “${s.keyPrefix}”.` : '');
  showStorage(s.features?.storage, s.redis);
  showTables(s);
  showRedis(s);
  reportRedis(s);
}

onSearch((user) => location.assign(`user?${new URLSearchParams({ user })}`));
drawAll();
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', drawAll);
new ResizeObserver(() => all.forEach((c) => c.fit())).observe(document.body);
poll();
