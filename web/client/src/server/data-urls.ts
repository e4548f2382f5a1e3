// An editor writes a pasted picture as a data: URL, which can be larger than a whole request may be. No email can show
// it, so the gateway would empty it anyway. The rules are those of internal/base/dataurl.

const START_TAG = /<[a-zA-Z](?:[^=>]+|=\s*(?:"[^"]*"|'[^']*')?)*/g;
const ATTRIBUTE = /=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)/g;
const IN_STYLE = /url\(\s*(?:&quot;|["'])?data:[^)]*\)?/gi;
const EMBEDDED = /data:[\w+.-]*(?:\/[\w+.-]*)?;base64,[a-z\d+/=]*/gi;
const IS_DATA = /^=\s*["']?\s*data:[\w+.-]*[/,;]/i;

/** Returns an email in whose HTML each data: URL in an attribute has no content. */
export function withoutData<T extends {html?: string}>(email: T): T {
  if (typeof email.html !== 'string' || !/data:/i.test(email.html)) return email;

  return {...email, html: email.html.replace(START_TAG, (tag) => tag.replace(ATTRIBUTE, emptyAttribute))};
}

function emptyAttribute(value: string): string {
  if (IS_DATA.test(value)) return '="data:,"';

  return value.replace(IN_STYLE, (url) => (url.endsWith(')') ? 'url()' : url)).replace(EMBEDDED, 'data:,');
}
