// A live ticket, as docs/live.md shows it.
// @ts-expect-error nginx serves this file from the nodes.
import { Herald } from '/herald/herald.js';

/** @type {(id: string) => any} */
const $ = (id) => document.getElementById(id);
/** @type {import('../../../web/client/src/herald.js').Herald} */
const herald = new Herald('/herald');
let version = 0;

/** @param {any} ticket */
function show(ticket) {
  if (ticket.version < version) return;

  version = ticket.version;
  $('ticket').textContent = `${ticket.status}: ${ticket.title}`;
}

async function load() {
  const response = await fetch('/tickets/17');
  if (!response.ok) throw new Error(`Status ${response.status}`);

  const { since, ticket } = await response.json();
  show(ticket);
  return since;
}

function hide() {
  $('ticket').textContent = 'This ticket is not available.';
  $('viewers').textContent = '';
}

herald.on('clear', hide);
herald.live('ticket:17', ({ message, missed }) => {
  if (message) show(message);
  if (missed) load().catch(console.error);
}, {
  since: await load().catch(hide),
  renew: load,
  denied: hide,
  viewers: ({ users }) => {
    $('viewers').textContent = `Viewing: ${users.join(', ')}`;
  },
});

export { herald };
