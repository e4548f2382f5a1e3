// A ticket's comments. The app has all of them, and Herald brings the new ones.
import { herald } from './ticket.js';

/** @typedef {{ id: number, author: string, text: string }} Comment */

/** @type {(id: string) => any} */
const $ = (id) => document.getElementById(id);
/** @type {Map<number, HTMLElement>} */
const shown = new Map();

// A comment can arrive from both the app and Herald, and in any order.
/** @param {Comment[]} comments */
function show(comments) {
  for (const { id, author, text } of comments) {
    if (shown.has(id)) continue;

    const item = document.createElement('li');
    item.textContent = `${author}: ${text}`;

    const nextId = Math.min(...[...shown.keys()].filter((other) => other > id));
    $('comments').insertBefore(item, shown.get(nextId) ?? null);
    shown.set(id, item);
  }

  $('thread').hidden = false;
}

/** @param {{ signal: AbortSignal }} request */
async function load({ signal }) {
  const response = await fetch('/tickets/17/comments', { signal });
  if (!response.ok) return response;

  const { granted, comments } = await response.json();
  show(comments);
  if (!granted) throw new Error('No grant yet');
}

function hide() {
  shown.clear();
  $('comments').replaceChildren();
  $('thread').hidden = true;
}

const watch = () => herald.live('comments:17', ({ added }) => show(added), {
  renew: load,
  refetch: true,
  denied: hide,
});

/** @type {(() => void) | undefined} */
let stop = watch();
const resume = () => { stop ??= watch(); };

function leave() {
  stop?.();
  stop = undefined;
  hide();
}

herald.on('clear', leave);
herald.on('clear', () => $('comment-form').reset());
herald.on('open', resume);
addEventListener('pagehide', leave);
addEventListener('pageshow', resume);

let sending = false;

$('comment-form').onsubmit = async (/** @type {Event} */ event) => {
  event.preventDefault();
  const text = $('comment').value;
  if (sending || !text.trim()) return;

  sending = true;
  const comment = await fetch('/tickets/17/comments', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ text }),
  }).then((response) => response.ok && response.json()).catch(() => undefined);
  sending = false;

  $('comment-error').textContent = comment ? '' : 'Your comment was not sent. Please try again.';
  if (!comment) return;

  if ($('comment').value === text) $('comment').value = '';
  if (!$('thread').hidden) show([comment]); // also while Herald is down
};
