// The state machine of one `live()` call. It has no clock, no randomness and no I/O: live-watcher.js supplies the events, and
// carries out the effects.
//
//     asking      waits for the gateway's answer. Every doubt leads back here, such as a lost connection.
//     watching    has the answer, and every frame since
//     refreshing  the same, while `renew` is running
//     waiting     has been denied, and waits for its next try
//     renewing    calls `renew`, and asks the gateway afterwards
//     confirming  asks after a `renew` that has not failed, so a denial is final
//     retrying    asks after a `renew` that has failed, so a denial is not
//     ended
//
// A resource holds a list of messages. The machine knows only the page's position in it, and tells the watcher what to add
// or replace. A frame that does not fit that position is a doubt too, so the page never gets a list with a hole.

export const MAX_MESSAGES = 10_000; // that a page's list keeps

const RETRY_MIN = 1_000; // ms
const RETRY_MAX = 30_000; // ms
const DENIED_RETRY_MAX = 300_000; // ms
const JITTER = 2_000; // ms, at most, that are added to a denial's `retryIn`
const SAME_END = 250; // ms by which two estimates of one grant's end may differ
const REPLAY_SILENCE = 30_000; // ms without a frame after which a reset is given up, because a failover may have lost its end

/**
 * @typedef {'asking'|'watching'|'refreshing'|'waiting'|'renewing'|'confirming'|'retrying'|'ended'} Phase
 * @typedef {'online'|'offline'|'asleep'} Link `asleep`: the client is closed, or the page has been hidden for long
 */

/**
 * @typedef {object} State
 * @property {boolean} renewable the page has a `renew` function
 * @property {boolean} refetches that function also fetches the page's data
 * @property {Phase} phase
 * @property {Link} network
 * @property {number} seq of the last update that the page has, or NaN
 * @property {Replay} [replay] while the whole list is arriving
 * @property {number} replayUntil when `replay` needs its next frame
 * @property {boolean} blank the page has heard `denied` or `clear` last
 * @property {boolean} stale the page's data must be fetched again
 * @property {number} grantEnd
 * @property {number} renewAt when the grant needs `renew`
 * @property {number} notBefore the earliest time for the next `renew`
 * @property {number} attempts calls of `renew` that have not helped
 */

/**
 * @typedef {object} Frame
 * @property {number} seq
 * @property {number} [prev]
 * @property {unknown} [message]
 * @property {unknown[]} [append]
 * @property {boolean} [reset] the whole list begins with this frame
 * @property {number} [last] the `seq` with which that list ends
 * @property {boolean} [trimmed] that list has lost its beginning
 * @property {boolean} [missed] an update may have come and expired, although `prev` is 0
 * @property {number} [expiresIn] ms until the grant ends; only in an answer
 */

/**
 * The frames of a reset so far. They are linked, so that a further frame copies nothing.
 *
 * @typedef {object} Replay
 * @property {Frame} first
 * @property {Frame} newest
 * @property {Replay} [before] the replay without `newest`
 * @property {boolean} missed applies if the frames replace the page's list
 */

/**
 * @typedef {object} Change what the page is told
 * @property {number} seq
 * @property {boolean} missed
 * @property {unknown[]} added
 * @property {boolean} [replaces] `added` is the whole list
 * @property {boolean} [plain] `added` is one plain update
 */

/** @typedef {{replay?: Replay, change?: Change}} Outcome what a frame means for the page's list */

/**
 * @typedef {{type: 'tick'|'cleared'|'unauthorized'|'late'}
 *   | {type: 'network', network: Link}
 *   | {type: 'frame', frame: Frame, repeated?: boolean}
 *   | {type: 'denial', retryIn?: number}
 *   | {type: 'error', error: Error}
 *   | {type: 'renewed', failed: boolean}} Event `late`: a `renew` has returned after it was aborted
 * @typedef {{type: 'ask'|'renew'|'abort'}
 *   | {type: 'update', change: Change}
 *   | {type: 'denied', error?: Error}} Effect
 * @typedef {[State, ...Effect[]]} Step
 */

/**
 * Returns a random part of a time that doubles with each attempt, in ms.
 *
 * @param {number} attempts how many have failed before
 * @param {number} [random] from 0 to 1
 */
export const backoff = (attempts, random = Math.random(), most = RETRY_MAX) => Math.min(RETRY_MIN * 2 ** attempts, most) * (0.5 + random / 2);

/**
 * @param {import('./types.js').LiveOptions} options
 * @returns {State}
 */
export function initial(options) {
  const renewable = Boolean(options['renew']);
  const refetches = renewable && Boolean(options.refetch);

  return {
    renewable, refetches, phase: 'asking', network: 'offline', seq: Number(options.since), replayUntil: 0, blank: false,
    stale: refetches && options.since === undefined, grantEnd: 0, renewAt: Infinity, notBefore: 0, attempts: 0,
  };
}

/** Whether the watch takes frames that answer no question of its own. @param {State} state */
export const isAnswered = ({phase}) => phase === 'watching' || phase === 'refreshing';

/** Returns the `seq` from which the page's list can be continued, or NaN. A blank page has dropped its list. @param {State} state */
export const positionOf = ({seq, blank}) => (blank ? NaN : seq);

/** Whether the gateway should watch the resource. @param {State} state */
export const isWanted = ({phase, network}) => network === 'online' && !['waiting', 'renewing', 'ended'].includes(phase);

/** @param {State} state */
const isRenewing = ({phase}) => phase === 'renewing' || phase === 'refreshing';

/**
 * Returns when a `tick` will call `renew`. A blank page needs a connection for that, because it must hear the next denial.
 *
 * @param {State} state
 */
export function dueAt(state) {
  const {phase, network, blank, stale, renewAt, notBefore} = state;
  const paused = network === 'asleep' || (network === 'offline' && blank);

  return paused || phase === 'ended' || isRenewing(state) ? Infinity : Math.max(notBefore, stale ? 0 : renewAt);
}

/**
 * Returns the next state, followed by its effects.
 *
 * @param {State} state
 * @param {Event} event
 * @param {number} now ms
 * @param {number} random from 0 to 1
 * @returns {Step}
 */
export function next(state, event, now, random) {
  if (event.type === 'late') return state.blank ? [state, {type: 'denied'}] : [state]; // it may have drawn the data again
  if (state.phase === 'ended') return [state];

  switch (event.type) {
    case 'tick':
      if (state.replay && now >= state.replayUntil) return doubt(state);

      return now < dueAt(state) ? [state] : [{...state, phase: isAnswered(state) ? 'refreshing' : 'renewing', stale: false}, {type: 'renew'}];

    case 'network': {
      const changed = {...state, network: event.network};
      const broken = state.network === 'online' || event.network === 'asleep';

      return broken && state.phase !== 'waiting' ? doubt(changed) : [changed];
    }

    case 'cleared':
      return doubt({...state, seq: NaN, blank: true, stale: state.refetches});

    case 'unauthorized':
      return state.blank ? [state] : [...doubt({...state, blank: true}), {type: 'denied'}];

    case 'error':
      return [{...withoutAnswer(state), blank: true}, {type: 'abort'}, {type: 'denied', error: event.error}];

    case 'renewed':
      return renewed(state, event.failed, now, random);

    case 'denial':
      return denied(state, event.retryIn, now, random);

    case 'frame':
      return received(state, event.frame, event.repeated, now, random);
  }
}

/**
 * Forgets the grant, an incomplete reset and a `renew` that is running. The next answer says when the grant ends.
 *
 * @param {State} state
 * @returns {State}
 */
function withoutAnswer(state) {
  const stale = state.stale || (state.refetches && isRenewing(state));

  return {...state, phase: 'asking', replay: undefined, stale, grantEnd: 0, renewAt: Infinity};
}

/**
 * @param {State} state
 * @returns {Step}
 */
const doubt = (state) => [withoutAnswer(state), {type: 'abort'}, {type: 'ask'}];

/**
 * Only the gateway's answer shows whether `renew` has worked.
 *
 * @param {State} state
 * @param {boolean} failed
 * @param {number} now
 * @param {number} random
 * @returns {Step}
 */
function renewed(state, failed, now, random) {
  const wait = RETRY_MIN / 2 + backoff(state.attempts, random, state.blank ? DENIED_RETRY_MAX : RETRY_MAX);
  const after = {...state, stale: state.stale || (state.refetches && failed), notBefore: now + wait, attempts: state.attempts + 1};
  if (isAnswered(state)) return [{...after, phase: 'watching'}, {type: 'ask'}];

  // An outage may outlast the new grant, so a denial after it is not final.
  const asked = failed ? 'retrying' : 'confirming';

  return [{...after, phase: state.network === 'online' ? asked : 'asking', renewAt: Infinity}, {type: 'ask'}];
}

/**
 * @param {State} state
 * @param {number|undefined} retryIn
 * @param {number} now
 * @param {number} random
 * @returns {Step}
 */
function denied(state, retryIn, now, random) {
  const {phase, renewable} = state;
  const attempts = isAnswered(state) ? 0 : state.attempts;
  const waiting = /** @type {State} */ ({...withoutAnswer(state), phase: 'waiting', renewAt: 0, attempts});

  /** @type {(changes: Partial<State>) => Step} */
  const told = (changes) => [{...waiting, blank: true, ...changes}, {type: 'abort'}, {type: 'denied'}];

  if (retryIn) return told({notBefore: now + retryIn + random * JITTER, attempts: 0});
  if (phase === 'confirming' || !renewable) return told({phase: 'ended'});
  if (phase === 'retrying') return told({});

  // The grant has probably just run out, so the page need not know unless `renew` doesn't help.
  return [{...waiting, notBefore: now}, {type: 'abort'}];
}

/**
 * @param {State} state
 * @param {Frame} frame
 * @param {boolean|undefined} repeated the frame confirms or continues the state that this connection already had
 * @param {number} now
 * @param {number} random
 * @returns {Step}
 */
function received(state, frame, repeated, now, random) {
  const outcome = outcomeOf(state, frame, repeated);
  if (!outcome) return doubt(state);

  const {replay, change} = outcome;
  const {expiresIn} = frame;
  const unbroken = isAnswered(state);
  const isAnswer = expiresIn !== undefined;

  // Fetching again for an empty answer to the question that followed a fetch would never end.
  const justFetched = isAnswer && !change?.seq && state.phase !== 'asking' && (!unbroken || !state.seq);
  const stale = state.stale || (state.refetches && Boolean(change?.missed) && !justFetched);

  const phase = unbroken ? state.phase : 'watching';
  const replayUntil = replay === state.replay ? state.replayUntil : now + REPLAY_SILENCE;
  const after = {...state, phase, replay, replayUntil, stale, ...(change && {seq: change.seq, blank: false})};
  const step = /** @type {Step} */ ([isAnswer ? withGrant(after, expiresIn, now, random) : after]);
  if (change) step.push({type: 'update', change});

  return step;
}

/**
 * Returns undefined if the frame continues a list that the page does not have.
 *
 * @param {State} state
 * @param {Frame} frame
 * @param {boolean|undefined} repeated
 * @returns {Outcome|undefined}
 */
function outcomeOf(state, frame, repeated) {
  const {seq, prev, append} = frame;
  const {replay} = state;
  const position = positionOf(state);

  if (frame.reset) return collected(state, replayFrom(state, frame, repeated));
  if (frame.message !== undefined || !seq) return replaced(state, frame, repeated);

  if (replay && seq === replay.newest.seq) return {replay};
  if (replay && append && prev === replay.newest.seq) return collected(state, {...replay, newest: frame, before: replay});

  if (seq === position) return {};
  if (append && prev === position) return {change: {seq, missed: append.length > MAX_MESSAGES, added: append}};
  if (append || prev === seq) return undefined;

  // A node of 0.14.0 sends a list's `seq` without its messages. The page must not resume from there.
  return replaced(state, {...frame, seq: 0}, repeated);
}

/**
 * Handles a plain update, or the news that nothing is stored.
 *
 * @param {State} state
 * @param {Frame} frame
 * @param {boolean|undefined} repeated
 * @returns {Outcome}
 */
function replaced(state, {seq, prev, message, expiresIn, missed: lost}, repeated) {
  // 0 proves nothing, because an update may have come and expired. Only an unbroken watch rules that out.
  const known = seq === positionOf(state) && (seq > 0 || (repeated && isAnswered(state)));
  if (known) return {};

  const missed = !seq || prev !== state.seq || (!prev && Boolean(expiresIn !== undefined || lost || state.replay));

  return {change: {seq, missed, added: seq ? [message] : [], replaces: true, plain: seq > 0}};
}

/**
 * @param {State} state
 * @param {Frame} first a frame with `reset`
 * @param {boolean|undefined} repeated
 * @returns {Replay}
 */
function replayFrom(state, first, repeated) {
  const {seq, replay} = state;

  // These matter for a page that has 0, because another list may have come and gone meanwhile.
  const hadBreak = !isAnswered(state) || (first.expiresIn !== undefined && !repeated) || first.missed;
  const lostReplay = replay && (replay.missed || replay.first.seq !== first.seq);

  const skipped = seq >= 0 && (first.prev !== seq || (!seq && (hadBreak || lostReplay)));

  return {first, newest: first, missed: Boolean(first.trimmed || skipped)};
}

/**
 * Once a reset is complete, the page gets what follows its own `seq`, or else the whole list.
 *
 * @param {State} state
 * @param {Replay} replay
 * @returns {Outcome}
 */
function collected(state, replay) {
  const {first, newest: {seq}} = replay;
  const position = positionOf(state);
  if (seq < Number(first.last)) return {replay};
  if (seq === position) return {};

  const unknownFrames = [];
  let rest = /** @type {Replay|undefined} */ (replay);
  for (; rest && rest.newest.seq !== position; rest = rest.before) unknownFrames.push(rest.newest);

  const continues = rest || (first.append && position > 0 && first.prev === position);
  const added = unknownFrames.reverse().flatMap(({append, message}) => append ?? [message]);
  const missed = (!continues && replay.missed) || added.length > MAX_MESSAGES;

  return {change: {seq, missed, added, replaces: !continues}};
}

/**
 * @param {State} state
 * @param {number} expiresIn ms
 * @param {number} now
 * @param {number} random
 * @returns {State}
 */
function withGrant(state, expiresIn, now, random) {
  const extended = state.renewable && now + expiresIn > state.grantEnd + SAME_END;

  // With the jitter, one tab usually renews first, and the answer that it gets postpones the others.
  const after = extended ? {...state, grantEnd: now + expiresIn, renewAt: now + expiresIn * (0.6 + random * 0.15)} : state;
  const helped = !after.stale && after.renewAt > now;

  // A backoff that has grown during a denial must not delay a page that has access again.
  return helped ? {...after, attempts: 0, notBefore: 0} : {...after, notBefore: Math.min(after.notBefore, now + RETRY_MAX)};
}
