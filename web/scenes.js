// What the sample app's backend does for each button of the demo, and how a request is shown.

/**
 * @typedef {object} Stage what a scene works with
 * @property {string} userId who uses the app
 * @property {(method: string, path: string, body?: object) => Promise<any>} request calls the HTTP API
 * @property {() => Promise<void>} preview shows the digest e-mail
 *
 * @typedef {{about: string, play: (stage: Stage) => Promise<unknown>}} Scene
 */

const STEP = 400; // ms between a scene's requests, so that one can watch them arrive
const WIDTH = 56; // columns; longer JSON values get a line for each field

const pause = () => new Promise((done) => setTimeout(done, STEP));

/** @param {string} task the id of a card on the board */
const link = (task) => `${location.origin}${location.pathname}#${task}`;

/**
 * @param {string} userId
 * @param {number} id
 */
export const notificationPath = (userId, id) => `users/${encodeURIComponent(userId)}/notifications/${id}`;

const comments = {
  Bob: 'The first draft is up.',
  Carol: 'Could the headline be shorter?',
  Dave: 'The links all work now.',
  Erin: 'I added the screenshots.',
  Frank: 'Looks good. Ship it!',
};

/** @type {Record<string, Scene>} */
export const scenes = {
  mention: {
    about: 'One POST. The inbox draws the title, text, avatar and link without a renderer.',
    play: ({userId, request}) => request('POST', 'notify', {userId, kind: 'mention', message: {
      title: 'Bob mentioned you', text: 'Could you check the release plan?',
      avatar: `${location.origin}/assets/avatar.svg`, url: link('plan'),
    }}),
  },

  comments: {
    about: 'Five requests with the same group key become one unread item.',
    async play({userId, request}) {
      for (const [name, text] of Object.entries(comments)) {
        await request('POST', 'notify', {
          userId, kind: 'comment', group: {key: 'task:post', actor: {id: name.toLowerCase(), name}},
          message: {title: 'Comments on “Launch post”', text, url: link('post')},
        });
        await pause();
      }
    },
  },

  invitation: {
    about: 'Accept or decline it in the inbox, and see here what the page and the backend learn.',
    play: ({userId, request}) => request('POST', 'notify', {userId, kind: 'invitation', message: {
      title: 'Carol invited you to “Design review”', severity: 'info',
      actions: [{id: 'accept', label: 'Accept'}, {id: 'decline', label: 'Decline'}],
    }}),
  },

  export: {
    about: 'One notification, updated in place while the work goes on.',
    async play({userId, request}) {
      const title = 'Exporting the board';
      const {id} = await request('POST', 'notify', {userId, kind: 'export', message: {title, progress: 0}});
      if (!id) return; // the user has muted exports
      for (const message of [
        {title, progress: 0.35}, {title, progress: 0.7},
        {title: 'Your export is ready', text: 'board.csv, 6 tasks', severity: 'success'},
      ]) {
        await pause();
        await pause();
        await request('PATCH', notificationPath(userId, id), {message});
      }
    },
  },

  announcement: {
    about: 'Stored once, and delivered to every user, also to those who connect before it expires.',
    async play({request}) {
      await request('POST', 'notify', {everyone: true, kind: 'announcement', ttl: '30s', message: {
        title: 'Maintenance on Sunday', text: 'This notice ends in 30 seconds.', severity: 'warning',
      }});
      await pause(); // with the short ttl, keeps the fastest clicks below the limit of 100 announcements
    },
  },

  digest: {
    about: 'With an SMTP server and the user’s address, what stays unread goes out as one e-mail an hour.',
    async play({userId, request, preview}) {
      await request('POST', 'notify', {
        userId, kind: 'task', message: {title: 'Dave assigned you “Pricing page”', url: link('pricing')},
        fallback: {after: '10m', unless: 'read', via: ['email'], digest: '1h'},
      });
      await preview();
    },
  },
};

/**
 * Returns JSON that has short values on one line.
 *
 * @param {unknown} value
 * @returns {string}
 */
export function format(value, indent = '') {
  const flat = JSON.stringify(value);
  if (typeof value !== 'object' || !value || flat.length + indent.length <= WIDTH) return flat;
  const list = Array.isArray(value);
  const lines = Object.entries(value).map(([name, field]) => `${indent}  ${list ? '' : `"${name}": `}${format(field, `${indent}  `)}`);
  return `${list ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${list ? ']' : '}'}`;
}

/** @param {string} text */
const quote = (text) => (/^[\w:/.%-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * Returns the shell command with which a backend makes a request.
 *
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
export function curl(method, path, body) {
  return [
    `curl ${method === 'PATCH' ? '-X PATCH ' : ''}${quote(`${location.origin}/${path}`)}`,
    '-H "Authorization: Bearer $KEY"',
    ...body ? [`-H "Content-Type: application/json" -d ${quote(format(body))}`] : [],
  ].join(' \\\n  ');
}
