// Changes only what differs, because replacing a node ends the user's selection, focus and click in it.

/**
 * Shows a text that usually grows at its end.
 *
 * @param {Element} node
 * @param {string} text
 */
export function showText(node, text) {
  const shown = node.textContent;

  if (text.startsWith(shown)) node.append(text.slice(shown.length));
  else node.textContent = text;
}

/**
 * Gives a list one child for each text.
 *
 * @param {Element} list
 * @param {string[]} texts
 * @param {(text: string) => Element} create is called for the texts that have no child yet
 */
export function showList(list, texts, create) {
  const unused = [...list.children];
  const children = texts.map((text) => {
    const index = unused.findIndex((child) => child.textContent === text);
    return index < 0 ? create(text) : unused.splice(index, 1)[0];
  });

  for (const child of unused) child.remove();

  for (const [index, child] of children.entries()) {
    if (list.children[index] !== child) list.insertBefore(child, list.children[index] ?? null);
  }
}
