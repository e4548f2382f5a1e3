import {directionOf} from './direction.js';
import {BELL, h, icon} from './dom.js';
import {likeLink, safe} from './links.js';

/** @typedef {import('./content.js').Content} Content */
/** @typedef {import('./content.js').Action} Action */

/**
 * What drawing a content needs of its inbox.
 *
 * @typedef {object} Context
 * @property {string} lang of numbers
 * @property {(text: string) => string} languageOf of the title or the text; '' if it is unknown
 * @property {string} [taken] the id of the action that the user has taken
 * @property {(name: string, filled?: number) => string} text
 * @property {(action: Action, elsewhere?: string) => Promise<void>} act `elsewhere` is the URL, if the user wants a new tab
 */

const IMAGE = /^https?:$/;
const EMOJI = /^(?=.*[\p{Extended_Pictographic}\p{Regional_Indicator}])[^\w/]{1,16}$/u;
const MOST_ACTORS = 1_000; // the gateway counts no further
const CIRCLE = 'M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0';

// Each has a shape of its own, so that colour is not the only difference.
const SEVERITIES = {
  info: `${CIRCLE}M12 11v5M12 8v.01`,
  success: `${CIRCLE}M8 12.5l3 3 5-6`,
  warning: 'M12 3l10 17H2zM12 10v4M12 17v.01',
  error: 'M8 3h8l5 5v8l-5 5H8l-5-5V8zM9 9l6 6M15 9l-6 6',
};

/**
 * The nodes of a content, and the figure beside them.
 *
 * @param {Content} content
 * @param {Context} context
 */
export function draw(content, context) {
  const {title, text, url, progress, actions, group} = content;
  const href = safe(url);
  const part = title ? 'item-title' : 'item-text';
  const head = title ?? text ?? '';
  const written = (/** @type {string} */ said) => {
    const lang = context.languageOf(said);
    return {dir: directionOf(said, lang), ...lang && {lang}};
  };
  const nodes = [
    group && events(group, context),
    group && actors(group, context),
    href ? h('a', `${part} link`, {href, ...written(head)}, head) : h('p', part, written(head), head),
    title && text && h('p', 'item-text', written(text), text),
    progress !== undefined && h('div', 'progress', {}, h('progress', 'progress-bar', {value: progress, ariaLabel: context.text('progress')}),
      // Rounded down: 100% says that it is done.
      h('span', '', {ariaHidden: 'true'}, (Math.floor(progress * 100 + 1e-9) / 100).toLocaleString(context.lang, {style: 'percent'}))),
    actions?.length && buttons(actions, context),
  ];
  return {nodes: nodes.filter((node) => node instanceof Node), figure: figure(content, context)};
}

/**
 * "2 updates", unless the names already tell how many events a group has.
 *
 * @param {NonNullable<Content['group']>} group
 * @param {Context} context
 */
function events({count, actorCount, actors: newest}, {text}) {
  const told = newest.some((actor) => actor?.name) ? actorCount : 1;
  return count > told && h('p', 'events', {dir: 'auto'}, text('events', count));
}

/**
 * "Ana, Bo and 3 others". Actors without a name count among the others.
 *
 * @param {NonNullable<Content['group']>} group
 * @param {Context} context
 */
function actors(group, {text, lang}) {
  const named = group.actors.flatMap((actor) => actor?.name || []);
  const all = Math.max(group.actorCount || 0, named.length);
  const listed = /** @type {(Node|string)[]} */ (named.slice(0, all > named.length ? 2 : 3).map((name) => h('bdi', '', {}, name)));
  if (!listed.length) return undefined;
  const others = all - listed.length;
  if (others) listed.push(text('others', others).replace(others.toLocaleString(lang), all < MOST_ACTORS ? '$&' : '$&+'));
  return h('p', 'actors', {dir: 'auto'}, ...listed.flatMap((one, i) => (i ? [text(i < listed.length - 1 ? 'comma' : 'and'), one] : one)));
}

/**
 * The message's picture, or else those of the newest two actors, and the severity.
 *
 * @param {Content} content
 * @param {Context} context
 */
function figure({avatar, icon: symbol, severity, group}, {text}) {
  const emoji = symbol && EMOJI.test(symbol);
  const faces = (group?.actors ?? []).filter((actor) => actor?.name || safe(actor?.avatar, IMAGE)).slice(0, 2).reverse();
  const pictures = safe(avatar, IMAGE) ? [picture('avatar', avatar)]
    : emoji ? [picture('picture', undefined, symbol)]
      : safe(symbol, IMAGE) ? [picture('picture', symbol)]
        : faces.map((actor) => picture('avatar', actor.avatar, [...String(actor.name ?? '').trim()][0]?.toUpperCase()));
  if (severity) pictures.push(h('span', `severity ${severity}`, {role: 'img', ariaLabel: text(severity)}, icon(SEVERITIES[severity])));
  return pictures.length ? h('div', 'figure', {}, ...pictures) : h('div', 'figure', {className: 'plain'}, picture('picture'));
}

/**
 * An image over a sign or the bell, which shows if there is none or it cannot be loaded.
 *
 * @param {string} part
 * @param {string} [url]
 * @param {string} [sign] an initial or an emoji
 */
function picture(part, url, sign) {
  const node = h('span', part, {ariaHidden: 'true'});
  const src = safe(url, IMAGE);
  // `src` comes last, because it starts the request.
  if (src) node.append(h('img', '', {alt: '', referrerPolicy: 'no-referrer', onerror: () => node.firstChild?.remove(), src}));
  if (sign) node.dataset.sign = sign;
  else node.append(icon(BELL));
  return node;
}

/**
 * The buttons, or the action that was taken.
 *
 * @param {Action[]} actions
 * @param {Context} context
 */
function buttons(actions, {taken, text, act}) {
  const node = h('div', 'item-actions');
  if (taken) {
    const action = actions.find(({id}) => id === taken);
    const href = safe(action?.url);
    if (action) node.append(text('action-chosen'));
    node.append(h(href ? 'a' : 'p', 'action-taken', {href}, h('bdi', '', {}, action?.label ?? text('action-taken'))));
    return node;
  }
  const said = h('p', 'action-said', {role: 'alert', dir: 'auto'});
  // Not `disabled`, which would take the focus away.
  const busy = (/** @type {'true'|null} */ is) => { for (const button of all) button.ariaDisabled = is; };
  const all = actions.map((action, i) => h('button', i ? 'action' : 'action primary', {dir: directionOf(action.label), ...likeLink(() => safe(action.url), async (e, elsewhere) => {
    e.stopPropagation(); // a toast would end before the response
    if (all[i].ariaDisabled) return;
    busy('true');
    said.remove();
    try {
      await act({...action, url: safe(action.url)}, elsewhere);
    } catch (err) {
      said.textContent = text(/** @type {any} */ (err).status === 409 ? 'action-taken' : 'action-failed');
      node.append(said);
    }
    busy(null);
  })}, action.label));
  node.append(...all);
  return node;
}
