import {translate} from 'herald-client';
import {h} from './dom.js';
import {draw} from './rich.js';

// Limit: A renderer cannot add working buttons, because the gateway accepts only the action ids of the published
// message. An ephemeral notification's buttons store nothing either, and only fire the page's event and open their
// link. Put the actions into a stored message.

/** @typedef {import('herald-client').Notification} Notification */

/**
 * What a notification says.
 *
 * @typedef {object} Content
 * @property {string} [title]
 * @property {string} [text]
 * @property {string} [url]
 * @property {string} [avatar] the URL of a person's picture
 * @property {string} [icon] the URL of a picture, or an emoji
 * @property {'info'|'success'|'warning'|'error'} [severity]
 * @property {number} [progress] 0–1
 * @property {Action[]} [actions] the first two are shown
 * @property {Notification['group']} [group] whose actors are named
 */

/** @typedef {{id: string, label: string, url?: string}} Action */

/**
 * Draws the notifications of one `kind`: a text, a `Content`, or a node, which the page's own CSS
 * styles. `undefined`: as without a renderer.
 *
 * @typedef {(notification: Notification) => Content|string|Node|undefined} Renderer
 */

const LONGEST = 280; // characters of a message that has no text
const BUTTONS = 2; // of a notification

/**
 * The notification in a language. It keeps `translations`, which may be a field of the app's own.
 *
 * @param {Notification} n
 * @param {string} lang
 * @returns {Notification}
 */
export const translated = (n, lang) => (n.message?.translations ? {...n, message: {...n.message, ...translate(n.message, lang)}} : n);

/**
 * Returns a function that tells the language of a message's title or text, if it is known. It goes by the string, so
 * it also knows one that a renderer has kept.
 *
 * @param {any} message
 * @param {string} lang
 */
export function languagesIn(message, lang) {
  const languages = /** @type {Record<string, string>} */ ({});
  const shown = typeof message === 'string' ? {} : translate({translations: {}, ...message}, lang, languages);
  return (/** @type {string} */ text) => {
    const name = ['title', 'text', 'body'].find((field) => shown[field] === text);
    return (name && (languages[name] ?? languages.lang) || '').replace(/_/g, '-');
  };
}

/**
 * @param {Notification} n
 * @param {Record<string, Renderer>} renderers by kind; `*`: all others
 * @returns {Content|Node}
 */
export function contentOf(n, renderers) {
  try {
    const drawn = (Object.hasOwn(renderers, n.kind ?? '') ? renderers[n.kind ?? ''] : renderers['*'])?.(n);
    if (drawn instanceof Node) return drawn;
    if (drawn !== undefined && drawn !== null) return contentIn(drawn, /** @type {Content} */ (drawn).group);
  } catch (err) {
    reportError(err); // it is shown as without the renderer
  }
  return contentIn(n.message, n.group);
}

/**
 * @param {any} said a message, or what a renderer has made of it
 * @param {Content['group']} group
 * @returns {Content & {json?: true}} `json`: there is nothing to show but the message's JSON
 */
function contentIn(said, group) {
  if (typeof said === 'string') return {text: said, group};
  const {title, text, body, url, avatar, icon, severity, progress, actions} = said ?? {};
  const content = {
    title: plain(title), text: plain(text) ?? plain(body), url: plain(url), avatar: plain(avatar), icon: plain(icon),
    severity: ['info', 'success', 'warning', 'error'].includes(severity) ? severity : undefined,
    progress: Number.isFinite(progress) ? Math.min(1, Math.max(0, progress)) : undefined,
    actions: (Array.isArray(actions) ? actions : []).filter((a) => plain(a?.id)).slice(0, BUTTONS)
      .map((a) => ({id: a.id, label: plain(a.label) ?? a.id, url: plain(a.url)})),
    group: Array.isArray(group?.actors) ? group : undefined,
  };
  return content.title ?? content.text ? content : {...content, json: true, text: JSON.stringify(said ?? null).slice(0, LONGEST)};
}

/** @param {unknown} value */
const plain = (value) => (typeof value === 'string' && value ? value : undefined);

/**
 * Puts a content into the shadow tree. A renderer's node stays in the page's own tree, where the
 * page's CSS styles it, and is shown in a slot.
 *
 * @param {Content|Node} content
 * @param {HTMLElement} host
 * @param {string} name of the slot
 * @param {import('./rich.js').Context} context
 * @returns {{nodes: Node[], figure?: HTMLElement, own?: HTMLElement}} `figure`: what stands beside the nodes; `own`: what to remove in the end
 */
export function put(content, host, name, context) {
  if (!(content instanceof Node)) return draw(content, context);
  // A node around the inbox would take the inbox out of the page.
  if (content.contains(host)) return draw({text: textOf(content).slice(0, LONGEST)}, context);
  const own = h('div', '', {slot: name}, content);
  host.append(own);
  return {nodes: [h('slot', '', {name})], own};
}

/** @param {Content|Node} content */
export function textOf(content) {
  return content instanceof Node ? content.textContent ?? '' : [content.title, content.text].filter(Boolean).join(': ');
}
