// The dashboard's storage cards: memory and disk against their limits, the retention and the last backup.
// Levels and advice are the gateway's findings, so the page agrees with doctor.
import { $, bytes, element, fill, moment, sentence, span, withCode } from './format.js';
import { report } from './nodes.js';

/**
 * @typedef {{name: string, level: string, text: string, advice?: string}} Finding
 * @typedef {{dataBytes: number, freeBytes: number, sizeBytes: number, maxDataBytes?: number, finding?: Finding}} Disk
 * @typedef {{at?: string, finding: Finding}} Backup
 * @typedef {{memory?: {addr?: string, usedBytes: number, limitBytes: number}, writesBlocked: boolean,
 *   retention: string, logLength: number, auto?: {kept: string, finding: Finding}, deletion?: Finding,
 *   disk?: Disk, backup?: Backup}} Storage
 * @typedef {{dataBytes: number, maxDataBytes: number, usedBytes: number, capacityBytes: number}} KvrocksDisk
 * @typedef {{up: boolean, embedded: boolean, ageSeconds: number, findings: Finding[] | null,
 *   report: {info?: {disk?: KvrocksDisk}}}} Redis
 * @typedef {{value: string, notes: string[], ratio?: number, finding?: Finding, label?: string, optional?: boolean}} Card
 *   label names the trouble. An optional finding may be the owner's choice, so it is not listed as a problem.
 */

/** @param {Redis} redis @param {string} name */
const findingOf = (redis, name) => redis.findings?.find((f) => f.name === name);

/** @param {Storage} storage @param {Redis} redis @returns {Card} */
function memoryCard({ memory, writesBlocked }, redis) {
  if (redis.embedded) return { value: 'Built in', notes: ['All data is lost on exit. Use --data or REDIS_URL to keep it.'] };
  if (!memory) return { value: 'Not reported', notes: [redis.up ? 'Redis does not allow the INFO command.' : 'Redis does not respond.'] };

  const used = bytes(memory.usedBytes);
  const notes = [];
  if (memory.addr) notes.push(`Fullest primary: ${memory.addr}`);
  if (!redis.up) notes.push(`Measured ${span(redis.ageSeconds)} ago: Redis does not respond.`);
  if (writesBlocked) return { value: `${used} used`, notes: ['Writes are rejected because of the disk, not the memory.', ...notes] };

  const finding = findingOf(redis, 'memory');
  if (!memory.limitBytes) return { value: `${used} used`, notes, finding, label: 'no limit', optional: true };

  const ratio = memory.usedBytes / memory.limitBytes;
  notes.unshift(`${used} of ${bytes(memory.limitBytes)}`);
  const card = { value: `${ratio < 0.01 ? '<1' : Math.floor(100 * ratio)}% used`, notes, ratio };

  // On a Cluster the finding may be about another primary, which has no limit.
  if (memory.addr && !finding?.text.startsWith(`${memory.addr}:`)) return card;
  return { ...card, finding, label: ratio >= 1 ? 'full' : 'nearly full' };
}

/** @param {Redis} redis @returns {Disk | undefined} */
function kvrocksDisk(redis) {
  const disk = redis.report.info?.disk;
  return disk && { ...disk, freeBytes: disk.capacityBytes - disk.usedBytes, sizeBytes: disk.capacityBytes, finding: findingOf(redis, 'disk') };
}

/** @param {Disk} disk @returns {Card} */
function diskCard({ dataBytes, maxDataBytes, freeBytes, sizeBytes, finding }) {
  const limit = maxDataBytes ? ` of ${bytes(maxDataBytes)}` : '';
  return {
    value: `${bytes(freeBytes)} free`,
    notes: [`of ${bytes(sizeBytes)}, data: ${bytes(dataBytes)}${limit}`],
    ratio: sizeBytes ? 1 - freeBytes / sizeBytes : undefined,
    finding,
    label: finding?.level === 'fail' ? 'full' : 'nearly full',
  };
}

/** @param {Storage} storage @returns {Card} */
function retentionCard({ retention, logLength, auto, deletion }) {
  const length = `Up to ${logLength.toLocaleString()} notifications per user.`;
  if (deletion) {
    const text = sentence(deletion.text);
    const value = auto?.kept ?? retention;
    return { value, notes: [text], finding: deletion, label: value === retention ? 'needs a decision' : 'shortened' };
  }
  if (!auto) return { value: retention, notes: [length] };

  const shortened = auto.kept !== retention;
  return {
    value: auto.kept,
    notes: [shortened ? `Shortened automatically: ${retention} did not fit in memory.` : 'Shortened automatically if memory runs low.', length],
    finding: auto.finding,
    label: shortened ? 'shortened' : 'cannot make room',
    optional: !shortened,
  };
}

/** @param {Backup} backup @returns {Card} */
function backupCard({ at, finding }) {
  if (!at) return { value: 'None', notes: [], finding, label: 'missing', optional: true };
  return { value: finding.text, notes: [moment(at)], finding, label: 'overdue' };
}

/** @param {string} title @param {Card} card */
function render(title, { value, notes, ratio, finding, label }) {
  const level = finding?.level ?? 'ok';
  const heading = element('h3', {}, title);
  if (level !== 'ok') heading.append(element('span', { className: 'level', data: { level } }, label));

  const card = element('div', { className: `card ${level}`, data: { title } }, heading, element('p', { className: 'value' }, value));
  if (ratio !== undefined) card.append(element('progress', { value: ratio, ariaLabel: `${title} in use` }));
  card.append(...notes.map((note) => element('p', { className: 'soft' }, ...withCode(note))));
  return card;
}

const keepLessPattern = /keep less \(a lower (.+?) deletes older notifications for good: (.+?)\)/; // redisinfo.KeepLess
const consequencePattern = /when it is full, [^:]+/;

/**
 * adviceParts lays out the advice for full storage, which is one long sentence in doctor's output, as its consequence and
 * a list of remedies. The remedy that deletes data comes last. Any other advice stays one sentence.
 * @param {string} advice
 */
function adviceParts(advice) {
  const keepLess = keepLessPattern.exec(advice);
  const consequence = consequencePattern.exec(advice)?.[0];
  if (!keepLess || !consequence) return { lead: sentence(advice), remedies: [] };

  const [clause, settings, when] = keepLess;
  const harmless = advice.replace(consequence, '').split(clause)
    .map((part) => part.replace(/^[,:; ]*(or )?|(, or)?[,: ]*$/g, ''))
    .filter(Boolean)
    .map((part) => element('li', {}, ...withCode(sentence(part))));
  const deletion = element('li', {}, ...withCode(`Keep less, with a lower ${settings}. `),
    element('b', {}, 'This permanently deletes older notifications.'), ...withCode(` They are deleted ${when}.`));

  return { lead: `${sentence(consequence)} Do one of these:`, remedies: [...harmless, deletion] };
}

/** renderAdvice returns a row for below the cards, which are too narrow for it. @param {string} title @param {Card} card */
function renderAdvice(title, { finding }) {
  if (!finding?.advice) return [];

  const { lead, remedies } = adviceParts(finding.advice);
  const row = element('div', { className: `card advice ${finding.level}` }, element('p', {}, element('b', {}, title), ' ', ...withCode(lead)));
  if (remedies.length) row.append(element('ul', {}, ...remedies));
  return [row];
}

/**
 * showStorage draws the cards, and lists their problems at the top of the page.
 * @param {Storage | undefined} storage @param {Redis} redis
 */
export function showStorage(storage, redis) {
  $('storage-section').hidden = !storage;
  if (!storage) return;

  const cards = new Map([['Redis memory', memoryCard(storage, redis)]]);
  const disk = storage.disk ?? kvrocksDisk(redis);
  if (disk) cards.set('Disk', diskCard(disk));
  cards.set('Retention', retentionCard(storage));
  if (storage.backup) cards.set('Last backup', backupCard(storage.backup));

  const figures = [...cards].map(([title, card]) => render(title, card));
  const advice = [...cards].flatMap(([title, card]) => renderAdvice(title, card));
  fill($('storage'), ...figures, ...advice);

  const troubled = [...cards].filter(([, card]) => card.finding?.advice && !card.optional);
  const problems = troubled.map(([title, card]) => [`${title}:`, `${card.label}, ${card.value}`, card.finding?.level]);
  if (storage.writesBlocked && disk?.finding?.level !== 'fail') problems.push(['Data directory:', 'writes are rejected']);

  const optional = [...cards].filter(([, card]) => card.optional && card.finding && card.finding.level !== 'ok');
  report('storage', problems, optional.map(([title, card]) => [`${title}: ${card.label}`, 'storage-title']));
}
