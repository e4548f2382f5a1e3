// Closes the system's notifications that are no longer unread. Frames only say when to check: the
// gateway decides, because a page knows just a part of the inbox.
import {coalesce, onReturn, sleep, whileAlive} from './lifecycle.js';
import {subscribed, workers} from './subscriber.js';
import {withTrayLock} from './tray-lock.js';

// Limit: A push that was read elsewhere stays in the tray until a page of your site opens. A digest's push also
// stays while another notification between its oldest and newest item, or a later group, is unread. A group's push
// stays after a recall if new events have restored the group's count by then.

const PAUSE = 300; // ms between checks that ask the gateway
const UNCLOSABLE = 31_000; // ms; WebKit ignores close() in a notification's first 30 s

/**
 * @typedef {import('./client.js').Client<any>} Client
 *
 * @typedef {object} Shown A notification in the tray.
 * @property {Notification} notification
 * @property {string} key tells it from one that has replaced it
 * @property {number} first the lowest id that it can stand for
 * @property {number} last the highest
 * @property {(item: any) => boolean} covers whether it stands for an item from `first` on
 */

/**
 * @param {Notification} notification
 * @returns {Shown[]} empty if it is the app's own
 */
function describe(notification) {
  const {navigate, id, kind, group, workspace, digest} = notification.data ?? {};
  // Safari shows a message without the worker, which copies `navigate` into the data.
  if (!navigate && !(/** @type {any} */ (notification).navigate)) return [];

  // Each event of a group gives its item a higher id.
  const shown = {notification, key: JSON.stringify(notification.data), first: id, last: Infinity};
  if (Number.isInteger(id)) {
    if (!group) return [{...shown, last: id, covers: (item) => item.id === id}];

    // With a lower count, the push shows or counts an event that has been recalled.
    return [{
      ...shown,
      covers: (item) => item.group?.key === group.key && item.workspace === workspace && item.kind === kind && item.group.count >= group.count,
    }];
  }

  if (!digest) return [];
  const {first = 1, last = Infinity} = digest;
  return [{...shown, first, covers: (item) => item.id <= last || item.group?.count > 1}];
}

async function list() {
  const ours = await workers();
  const lists = await withTrayLock(() => Promise.all(ours.map((registration) => registration.getNotifications())));

  return lists.flat().flatMap(describe);
}

/**
 * Returns those that stand for nothing unread. Rejects if the gateway cannot tell.
 *
 * @param {Client} herald
 * @param {Shown[]} shown
 */
async function outdated(herald, shown) {
  let after = 0;

  for (;;) {
    const undecided = shown.filter(({last}) => last > after);
    if (!undecided.length) return shown;

    after = Math.max(after, Math.min(...undecided.map(({first}) => first)) - 1);

    // The tray has all workspaces. The empty array keeps a `workspace` in the client's URL out of the request.
    const {items, next} = await herald.inbox({after, unread: true, limit: 100, workspace: /** @type {any} */ ([])});

    shown = shown.filter(({first, covers}) => !items.some((item) => /** @type {number} */ (item.id) >= first && covers(item)));
    after = next ?? Infinity;
  }
}

/** @param {Client} herald */
export function closeWhenRead(herald) {
  let closed = /** @type {string[]} */ ([]); // the keys at the last attempt

  const check = coalesce(async () => {
    const user = subscribed();
    if (user !== herald.userId || herald.state !== 'open') return;

    const shown = await list();
    if (!shown.length) return;

    const keys = (await outdated(herald, shown)).map(({key}) => key);
    if (keys.length && user === herald.userId) {
      // Listed again: close() goes by the tag, which a newer push may have taken meanwhile.
      for (const {key, notification} of await list()) if (keys.includes(key)) notification.close();

      if (keys.some((key) => !closed.includes(key))) setTimeout(check, UNCLOSABLE);
      closed = keys;
    }

    await sleep(PAUSE);
  });

  for (const type of /** @type {const} */ (['open', 'read', 'gap'])) herald.on(type, check);
  herald.on('frame', ({type, action, group}) => {
    if (action || group || ['state', 'recall', 'counts'].includes(type)) check();
  });
  whileAlive(herald, (signal) => onReturn(check, signal));
  check();
}
