// What the sample app's backend does for each button of the demo, and how a request is shown.

/**
 * @typedef {object} Stage what a scene works with
 * @property {string} userId who uses the app
 * @property {import('./switcher.js').Workspace} here the workspace that the app shows
 * @property {import('./switcher.js').Workspace} other
 * @property {(method: string, path: string, body?: object) => Promise<any>} request calls the HTTP API
 * @property {(title: string, method: string, path: string, body?: object) => void} show lists a request without sending it
 * @property {() => Promise<void>} preview shows the digest e-mail
 * @property {() => void} openPage shows the inbox as a full page
 * @property {(steps: import('./arrivals.js').Step[]) => import('./arrivals.js').Arrivals} arrivals lists what a fallback will send
 *
 * @typedef {{about: string, play: (stage: Stage) => Promise<unknown>}} Scene
 */

const STEP = 400; // ms between a scene's requests, so that one can watch them arrive
const WIDTH = 56; // columns; longer JSON values get a line for each field

const pause = () => new Promise((done) => setTimeout(done, STEP));

/**
 * Returns a relative link, because the page's path can name a user.
 *
 * @param {string} task the id of a card on the board
 */
export const link = (task) => `#${task}`;

/**
 * Keeps a value in the page's address, where a reload finds it.
 *
 * @param {string} name
 * @param {string} value '' removes it
 */
export function keepInAddress(name, value) {
  const url = new URL(location.href);
  if (value) url.searchParams.set(name, value);
  else url.searchParams.delete(name);

  history.replaceState(null, '', url);
}

/**
 * @param {string} userId
 * @param {number} id
 */
export const notificationPath = (userId, id) => `users/${encodeURIComponent(userId)}/notifications/${id}`;

/** @param {string} name its initial chooses one of five pictures */
export const avatarOf = (name) => `/assets/avatar.svg#v${name.toUpperCase().charCodeAt(0) % 5}`;

export const emailPerTask = {after: '10m', unless: 'read', via: ['email'], digest: '1h', digestBy: 'about'};

const LOCALES = ['de', 'pt-BR', 'ja'];

/** The sample texts in those languages, translated by a model. @type {Record<string, string[]>} */
const phrases = {
  'Mentions': ['Erwähnungen', 'Menções', 'メンション'],
  'Bob mentioned you': ['Bob hat dich erwähnt', 'Bob mencionou você', 'Bobがあなたをメンションしました'],
  'Could you check the launch post?': ['Kannst du den Launch-Post prüfen?', 'Pode revisar o post de lançamento?', 'ローンチの投稿を確認してもらえますか？'],
  'Comments on “Launch post”': ['Kommentare zu „Launch post“', 'Comentários em “Launch post”', '「Launch post」へのコメント'],
  'The first draft is up.': ['Der erste Entwurf steht.', 'O primeiro rascunho está pronto.', '初稿ができました。'],
  'Could the headline be shorter?': ['Geht die Überschrift kürzer?', 'O título pode ser mais curto?', '見出しを短くできますか？'],
  'The links all work now.': ['Alle Links funktionieren jetzt.', 'Todos os links funcionam agora.', 'リンクはすべて直りました。'],
  'I added the screenshots.': ['Ich habe die Screenshots ergänzt.', 'Adicionei as capturas de tela.', '画像を追加しました。'],
  'Looks good. Ship it!': ['Sieht gut aus. Raus damit!', 'Ficou bom. Pode publicar!', 'いいですね。公開しましょう！'],
  'Carol invited you to “Design review”': ['Carol hat dich zu „Design review“ eingeladen', 'Carol convidou você para “Design review”', 'Carolから「Design review」に招待されました'],
  'Accept': ['Annehmen', 'Aceitar', '承諾'],
  'Decline': ['Ablehnen', 'Recusar', '辞退'],
  'Exporting the board': ['Das Board wird exportiert', 'Exportando o quadro', 'ボードをエクスポート中'],
  'Your export is ready': ['Dein Export ist fertig', 'Sua exportação está pronta', 'エクスポートが完了しました'],
  'board.csv, 6 tasks': ['board.csv, 6 Aufgaben', 'board.csv, 6 tarefas', 'board.csv、タスク6件'],
  'Maintenance on Sunday': ['Wartung am Sonntag', 'Manutenção no domingo', '日曜日にメンテナンスを行います'],
  'This notice ends in 30 seconds.': ['Dieser Hinweis endet in 30 Sekunden.', 'Este aviso termina em 30 segundos.', 'このお知らせは30秒後に消えます。'],
  'Your password was changed': ['Dein Passwort wurde geändert', 'Sua senha foi alterada', 'パスワードが変更されました'],
  'Dave assigned you “Pricing page”': ['Dave hat dir „Pricing page“ zugewiesen', 'Dave atribuiu “Pricing page” a você', 'Daveが「Pricing page」をあなたに割り当てました'],
};

/**
 * @param {string} english
 * @param {string} locale
 */
export const phrase = (english, locale) => phrases[english][LOCALES.indexOf(locale)] ?? english;

/**
 * Returns a message with its `lang` and `translations`.
 *
 * @param {{title: string, text?: string, actions?: {id: string, label: string}[], [field: string]: unknown}} message
 * @param {string} [author] is named before the text
 */
function multilingual(message, author) {
  const {title, text, actions} = message;
  const by = author ? `${author}: ` : '';
  return {...message, ...text && {text: by + text}, lang: 'en', translations: Object.fromEntries(LOCALES.map((locale) => [locale, {
    title: phrase(title, locale),
    ...text && {text: by + phrase(text, locale)},
    ...actions && {actions: Object.fromEntries(actions.map(({id, label}) => [id, phrase(label, locale)]))},
  }]))};
}

const comments = {
  Bob: 'The first draft is up.',
  Carol: 'Could the headline be shorter?',
  Dave: 'The links all work now.',
  Erin: 'I added the screenshots.',
  Frank: 'Looks good. Ship it!',
};

const PAGES = ['Pricing page', 'Help articles', 'Sign-up form', 'Release plan', 'Launch post', 'New logo'];
const CHORES = ['first draft', 'translations', 'phone layout', 'legal review', 'final check'];
const MENTIONED = [6, 19, 28];
const TO_APPROVE = 25;

/**
 * One notification for each of 30 tasks. The second round has what must not get lost.
 *
 * @param {number} round from 0 to 4
 */
function weekend(round) {
  return CHORES.flatMap((chore) => PAGES.map((page) => `${page}: ${chore}`)).map((title, i) => {
    const [name, remark] = Object.entries(comments)[(i + round) % 5];
    const say = (/** @type {string} */ kind, /** @type {string} */ text, more = {}) =>
      ({kind, about: `chore:${i}`, message: {title, text: `${name}: ${text}`, avatar: avatarOf(name), ...more}});

    if (round === 1 && MENTIONED.includes(i)) return say('mention', 'Could you decide this today?');
    if (round !== 1 || i !== TO_APPROVE) return say('comment', remark);

    return say('task', 'May I publish it?', {actions: [{id: 'approve', label: 'Approve'}, {id: 'reject', label: 'Reject'}]});
  });
}

/** @type {Record<string, Scene>} */
export const scenes = {
  mention: {
    about: 'One POST. The inbox draws the title, text, avatar and link without a renderer.',
    play: ({userId, here, request}) => request('POST', 'notify', {userId, workspace: here.id, kind: 'mention', about: 'task:post', message: multilingual({
      title: 'Bob mentioned you', text: 'Could you check the launch post?',
      avatar: avatarOf('Bob'), url: link('post'),
    })}),
  },

  comments: {
    about: 'Five requests about the same task share one row, and would share one email.',
    async play({userId, here, request}) {
      for (const [name, text] of Object.entries(comments)) {
        await request('POST', 'notify', {
          userId, workspace: here.id, kind: 'comment', about: 'task:post',
          fallback: emailPerTask,
          message: multilingual({title: 'Comments on “Launch post”', text, avatar: avatarOf(name), url: link('post')}, name),
        });
        await pause();
      }
    },
  },

  invitation: {
    about: 'Accept or decline it in the inbox, and see here what the page and the backend learn.',
    play: ({userId, here, request}) => request('POST', 'notify', {userId, workspace: here.id, kind: 'invitation', message: multilingual({
      title: 'Carol invited you to “Design review”', severity: 'info',
      actions: [{id: 'accept', label: 'Accept'}, {id: 'decline', label: 'Decline'}],
    })}),
  },

  export: {
    about: 'One notification, updated in place while the work goes on.',
    async play({userId, here, request}) {
      const title = 'Exporting the board';
      const {id} = await request('POST', 'notify', {userId, workspace: here.id, kind: 'export', message: multilingual({title, progress: 0})});
      if (!id) return; // the user has muted exports
      for (const message of [
        {title, progress: 0.35}, {title, progress: 0.7},
        {title: 'Your export is ready', text: 'board.csv, 6 tasks', severity: 'success'},
      ]) {
        await pause();
        await pause();
        await request('PATCH', notificationPath(userId, id), {message: multilingual(message)});
      }
    },
  },

  announcement: {
    about: 'Stored once, and delivered to every user, also to those who connect before it expires.',
    async play({request}) {
      await request('POST', 'notify', {everyone: true, kind: 'announcement', ttl: '30s', message: multilingual({
        title: 'Maintenance on Sunday', text: 'This notice ends in 30 seconds.', severity: 'warning',
      })});
      await pause(); // with the short ttl, keeps the fastest clicks below the limit of 100 announcements
    },
  },

  digest: {
    about: 'With an SMTP server and the user’s address, what stays unread goes out as one email an hour.',
    async play({userId, here, request, preview}) {
      await request('POST', 'notify', {
        userId, workspace: here.id, kind: 'task', message: multilingual({title: 'Dave assigned you “Pricing page”', url: link('pricing')}),
        fallback: {after: '10m', unless: 'read', via: ['email'], digest: '1h'},
      });
      await preview();
    },
  },

  steps: {
    about: 'One request with three steps. Read the notification in the inbox, and the remaining steps are skipped.',
    async play({userId, here, request, arrivals}) {
      const fallback = [
        {after: '3s', unless: 'read', via: ['webpush']},
        {after: '6s', unless: 'read', via: ['mobile']},
        {after: '12s', unless: 'read', via: ['email']},
      ];
      const message = multilingual({title: 'Dave assigned you “Pricing page”', url: link('pricing')});
      const list = arrivals(fallback);

      const {id} = await request('POST', 'notify', {userId, workspace: here.id, kind: 'task', fallback, message});
      await list.follow(id, message.title);
    },
  },

  monday: {
    about: 'Five batches, with 150 notifications about 30 tasks. Each row leads with what needs you.',
    async play({userId, here, request, openPage}) {
      for (let round = 0; round < 5; round++) {
        await request('POST', 'notify/batch', {notifications: weekend(round).map((n) => ({userId, workspace: here.id, ...n}))});
      }
      openPage();
    },
  },

  workspaces: {
    about: 'The inbox shows the chosen workspace’s notifications, and those without a workspace. Switch to the other one to see its notification.',
    async play({userId, here, other, request, show}) {
      // Not sent: the demo's names are built in, so that it changes no workspace of a real deployment.
      show('How a backend names a workspace', 'PUT', `workspaces/${other.id}`, {name: other.name, accent: other.accent});

      for (const fields of [
        {workspace: other.id, kind: 'mention', message: multilingual({title: 'Bob mentioned you', url: link('plan')})},
        {workspace: here.id, kind: 'export', message: multilingual({title: 'Your export is ready', severity: 'success'})},
        {kind: 'account', message: multilingual({title: 'Your password was changed'})},
      ]) {
        await request('POST', 'notify', {userId, ...fields});
        await pause();
        await pause();
      }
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
    `curl ${['PATCH', 'PUT'].includes(method) ? `-X ${method} ` : ''}${quote(`${location.origin}/${path}`)}`,
    '-H "$KEY"', // the whole header, as in the manual
    ...body ? [`-H "Content-Type: application/json" -d ${quote(format(body))}`] : [],
  ].join(' \\\n  ');
}
