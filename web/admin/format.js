// What the scripts of the dashboard share: numbers for people, and elements.

export const count = (n) => (n >= 1e6 ? `${(n / 1e6).toFixed(1)}M` : n >= 1e4 ? `${(n / 1e3).toFixed(1)}k` : n >= 100 || Number.isInteger(n) ? n.toFixed(0) : n.toFixed(1));

export const bytes = (n) => {
  for (const unit of ['B', 'KiB', 'MiB', 'GiB']) {
    if (n < 1024) return `${unit === 'B' || n >= 100 || Number.isInteger(n) ? n.toFixed(0) : n.toFixed(1)} ${unit}`;
    n /= 1024;
  }
  return `${n.toFixed(1)} TiB`;
};

export function millis(n) {
  if (Math.abs(n) < 0.005) return '0 ms'; // toFixed would keep the sign of a negative number
  return `${n.toFixed(Math.abs(n) >= 10 ? 0 : 2)} ms`;
}

export const span = (seconds) => {
  const [d, h, m] = [Math.floor(seconds / 86400), Math.floor(seconds / 3600) % 24, Math.floor(seconds / 60) % 60];
  return d ? `${d} d ${h} h` : h ? `${h} h ${m} min` : m ? `${m} min` : `${Math.max(0, Math.floor(seconds))} s`;
};

export const clock = (ms) => new Date(ms).toTimeString().slice(0, 8);

// zone names the local time zone at a time.
export const zone = (at = new Date()) => new Intl.DateTimeFormat('en', { timeZoneName: 'short' }).formatToParts(at).find((part) => part.type === 'timeZoneName')?.value ?? '';

// moment is a local time and its zone, with the date unless it is today.
export function moment(time) {
  const at = new Date(time);
  if (at.toDateString() === new Date().toDateString()) return `${clock(at)} ${zone(at)}`;
  return `${at.toLocaleDateString([], { dateStyle: 'medium' })}, ${clock(at).slice(0, 5)} ${zone(at)}`;
}

// counted leaves out what has not happened.
export const counted = (pairs) => pairs.filter(([, n]) => n).map(([name, n]) => [name, n.toLocaleString()]);

/** @param {number} n @param {string} noun */
export const plural = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? '' : 's'}`;

/**
 * group collects the items that have the same id, in the order of their first ones.
 * @template T @param {T[]} items @param {(item: T) => unknown} idOf @returns {T[][]}
 */
export function group(items, idOf) {
  const groups = new Map();
  for (const item of items) {
    const id = idOf(item);
    if (!groups.has(id)) groups.set(id, []);
    groups.get(id).push(item);
  }
  return [...groups.values()];
}

const channels = new Map([['email', 'Email'], ['webpush', 'Web Push'], ['mobile', 'Mobile push'], ['webhook', 'Webhooks']]);
export const channelNames = [...channels.keys()];

let customLabels = new Map();
export const setChannelLabels = (labels = {}) => { customLabels = new Map(Object.entries(labels)); };

// channelName returns a channel's label, or the name of a custom channel that has none.
export const channelName = (name) => channels.get(name) ?? customLabels.get(name) ?? name;

// withChannelLabels puts labels into a sentence from the gateway, which names custom channels as the API does.
export const withChannelLabels = (sentence) => sentence.replace(/(?<=\b(?:via|channel|turn on) (?:[a-z]+(?:,| or| and) )*)[a-z]+\b/g, (name) => customLabels.get(name) ?? name);

// channelOrder sorts the names of channels. Custom ones come last, in alphabetical order.
export function channelOrder(a, b) {
  const place = (name) => [...channels.keys(), name].indexOf(name);
  return place(a) - place(b) || channelName(a).localeCompare(channelName(b));
}

// visible spells out the characters that would reverse the text around a kind or an error.
const visible = (text) => text.replace(/\p{Bidi_Control}/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);

/**
 * pasted removes what copying adds to a text: invisible characters, white space around it, and no-break spaces.
 * @param {string} text
 */
export const pasted = (text) => text.replace(/\p{Cf}/gu, '').replace(/\s+/g, ' ').trim();

export const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

// element creates an element with text and children; nothing is parsed as HTML.
export function element(name, properties = {}, ...children) {
  const e = document.createElement(name);
  for (const [key, v] of Object.entries(properties)) {
    if (key === 'data') Object.assign(e.dataset, v);
    else e[key] = v;
  }
  e.append(...children.map((child) => (typeof child === 'string' ? visible(child) : child)));
  return e;
}

const codePatterns = [
  /`[^`]+`/,
  /\b(?:HERALD_[A-Z\d_]+|REDIS_URL)(?:=[\w/-]+)?/,
  /(?<!\b(?:[Tt]he|[Aa]) )\bgateway (?:backup|doctor|explain|restore|trim)\b(?: --[a-z-]+)*/,
  /\bCONFIG (?:SET [a-z-]+ (?:"[^"]*"|[\w-]+)|REWRITE)/,
  /\bmaxmemory(?:-policy)?\b/,
  /(?<= )--[a-z][a-z-]+/,
];
const codePattern = new RegExp(`(${codePatterns.map((pattern) => pattern.source).join('|')})`);

/**
 * withCode splits a text into strings and <code> elements, which hold its commands and settings.
 * @param {string} text @returns {(string | HTMLElement)[]}
 */
export const withCode = (text) => text.split(codePattern).map((part, i) => (i % 2 ? element('code', {}, part.replaceAll('`', '')) : part));

/** sentence gives a clause from the gateway a capital letter and a period. @param {string} clause */
export const sentence = (clause) => `${clause[0].toUpperCase()}${clause.slice(1)}.`;

// fill replaces what is in an element, unless the reader selects text there, to copy it.
export function fill(place, ...content) {
  const selection = getSelection();
  if (selection.isCollapsed || !place.contains(selection.anchorNode)) place.replaceChildren(...content);
}
