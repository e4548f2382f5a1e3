/**
 * A JWT from the page's server: as text, or as `{"token": …}`.
 *
 * @param {string} url
 */
export async function fetchToken(url) {
  const answer = await fetch(url, {cache: 'no-store'});
  if (!answer.ok) throw Object.assign(new Error(`${url} returned HTTP ${answer.status}`), {status: answer.status});
  const text = await answer.text();
  return /^\s*{/.test(text) ? JSON.parse(text).token : text;
}
