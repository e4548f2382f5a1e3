// The dashboard's lists of broadcasts: unfinished jobs, the last finished ones, and live announcements.
import { $, counted, element, fill, moment } from './format.js';
import { watch } from './load.js';
import { report } from './nodes.js';

/** @typedef {import('../client/src/server/schema.js').Broadcast} Job */

const namedTopics = 3;

/**
 * audience names the first topics of a job. <bdi> keeps a right-to-left name from reordering the others.
 * @param {Job} job
 */
function audience({ everyone, topics }) {
  if (everyone) return [element('b', {}, 'everyone')];
  if (!topics) return [element('span', { className: 'soft' }, 'topics (a support key shows their names)')];
  const more = topics.length - namedTopics;
  return [...topics.slice(0, namedTopics).map((name) => element('bdi', {}, name)), more > 0 ? element('span', { className: 'soft' }, `and ${more} more`) : ''];
}

/**
 * phase returns a job's label, its level, and what the job does or waits for.
 * @param {Job} job
 */
function phase(job) {
  if (job.state === 'paused') return ['paused', 'bad', job.reason];
  if (job.state === 'scheduled') return ['scheduled', 'none', `due ${moment(job.deliverAt)}`];
  if (job.changing) return job.changing === 'recall' ? ['recalling', 'wait', 'removing the copies'] : ['editing', 'wait', 'updating the copies'];
  if (job.state === 'running' && !job.members) return ['queued', 'none', 'starts after earlier broadcasts that share a topic'];
  if (job.finishedAt) return [job.state, job.state === 'done' ? 'ok' : 'none', `${job.expiresAt ? 'published' : 'finished'} ${moment(job.finishedAt)}`];
  return [job.state, 'ok', ''];
}

/**
 * progress returns a job's bar and counts. members is an upper bound: it includes the users in
 * except, and counts a member of two topics twice.
 * @param {Job} job
 */
function progress({ id, members = 0, delivered, skipped, failed = 0, changing, finishedAt, everyone }) {
  if (finishedAt ? everyone : !members) return [];
  const counts = [`${delivered.toLocaleString()} stored`, ...counted([['skipped', skipped], ['failed', failed]]).map((/** @type {string[]} */ [name, n]) => `${n} ${name}`)];
  if (finishedAt) return [element('p', {}, counts.join(', '))];
  return [
    changing ? '' : element('progress', { max: members, value: delivered + skipped + failed, ariaLabel: `Progress of ${id}` }),
    element('p', {}, `${counts.join(', ')} · up to ${members.toLocaleString()} members`),
  ];
}

/** @param {{kind?: string}} job */
const kindOf = ({ kind }) => (kind ? element('span', { className: 'soft' }, `kind ${kind}`) : '');

/** @param {Job} job */
function jobItem(job) {
  const [label, level, detail] = phase(job);
  return element('li', {},
    element('span', { className: 'level', data: { level } }, label),
    element('div', {}, element('p', { className: 'topics' }, ...audience(job), kindOf(job)), element('code', { className: 'soft' }, job.id)),
    element('div', {}, ...progress(job), element('p', { className: 'soft' }, detail)));
}

/** @param {Job} job */
function announcement({ id, kind, deliverAt, expiresAt }) {
  return element('li', {},
    element('span', { className: 'level', data: { level: 'ok' } }, 'live'),
    element('div', {}, element('p', {}, element('b', {}, `until ${moment(expiresAt)}`)),
      element('p', { className: 'soft topics' }, element('code', {}, id), kindOf({ kind }), element('span', {}, `since ${moment(deliverAt)}`))));
}

const shownAnnouncements = 6;
const mostAdded = 1000;

let added = 0; // how many more entries of each list the operator has asked for

/** @param {Job[]} list @param {string} [problem] */
function showAnnouncements(list, problem) {
  const more = list.length - shownAnnouncements - added;
  $('more-announcements').hidden = more <= 0;
  fill($('announcements'), ...list.slice(0, shownAnnouncements + added).map(announcement));
  $('announcements').hidden = !list.length;
  $('announcements-note').hidden = list.length > 0 && more <= 0;
  $('announcements-note').textContent = problem ? 'They cannot be read.' : more > 0 ? `and ${more} more` : 'None is live.';
}

/** @param {{broadcasts?: Job[], unfinished?: number, finished?: Job[], moreFinished?: boolean, announcements?: Job[], problem?: string, finishedProblem?: string}} lists */
function showJobs({ broadcasts = [], unfinished = 0, finished = [], moreFinished, announcements = [], problem, finishedProblem }) {
  showAnnouncements(announcements, problem);
  fill($('finished'), ...finished.map(jobItem));
  $('finished').hidden = !finished.length;
  $('finished-note').hidden = !finishedProblem && !moreFinished;
  $('finished-note').textContent = finishedProblem ? `Finished broadcasts cannot be read: ${finishedProblem}` : `These are the newest ${finished.length.toLocaleString()} finished ones. GET /broadcasts lists all.`;
  const more = unfinished - broadcasts.length;
  $('more-jobs').hidden = added >= mostAdded || (more <= 0 && !moreFinished);
  fill($('jobs'), ...broadcasts.map(jobItem));
  $('jobs').hidden = !broadcasts.length;
  $('jobs-note').hidden = broadcasts.length + finished.length > 0 && more <= 0;
  if (problem) $('jobs-note').textContent = `The broadcasts cannot be read: ${problem}`;
  else $('jobs-note').textContent = broadcasts.length ? `and ${more.toLocaleString()} more` : 'None is running or scheduled.';
  const reasons = new Set(broadcasts.filter((job) => job.state === 'paused').map((job) => job.reason));
  report('broadcasts', [...reasons].map((reason) => ['Paused broadcast', reason]));
}

$('more-jobs').onclick = $('more-announcements').onclick = () => {
  added = Math.max(2 * added, 25);
};

watch(() => `broadcasts.json?more=${added}`, 1000, showJobs);
