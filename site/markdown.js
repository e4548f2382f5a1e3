// Turns the manual's GitHub Markdown into what VitePress needs. The sources never change.

const FENCE = /^```[^\n]*\n[\s\S]*?^```$/m;
const BLOCK = '(?:(?!^```)[\\s\\S])*';

// A shell block, what it prints, and the same request with the SDKs.
const WITH_SDKS = new RegExp(
  '(?:^(```sh\\n' + BLOCK + '^```)\\n+(?:^(```text\\n' + BLOCK + '^```)\\n+)?)?' +
    '^<details><summary>In TypeScript, Python and Go</summary>\\n([\\s\\S]*?)^</details>$',
  'gm',
);

/** @type {Record<string, string>} */
const TAB_LABELS = { sh: 'curl', ts: 'TypeScript', python: 'Python', go: 'Go' };

/**
 * Replaces each request and its folded SDK examples with one group of tabs.
 * @param {string} page
 */
export function withTabs(page) {
  return page.replace(WITH_SDKS, (_, shell = '', output = '', examples) => {
    const blocks = `${shell}\n\n${examples}`.match(new RegExp(FENCE, 'gm')) ?? [];
    const tabs = blocks.map((block) => block.replace(/^```(\w+)/, (fence, name) => `${fence} [${TAB_LABELS[name]}]`));

    return ['::: code-group', ...tabs, ':::', output].join('\n\n');
  });
}

/**
 * Replaces the targets of the links and images that lead to files, outside of code blocks.
 * @param {string} text
 * @param {(file: string, anchor: string) => string} replace returns the rest of the link, such as `(a.md#b)`
 */
export function withLinks(text, replace) {
  const linkOrCode = new RegExp(`${FENCE.source}|\\]\\(([^):#\\s]+)(#[^)\\s]*)?\\)`, 'gm');

  return text.replace(linkOrCode, (match, file, anchor = '') => (file ? `]${replace(file, anchor)}` : match));
}

/**
 * Reads the sidebar from the manual's first page. Each `##` heading is a section, and each table row that begins with a
 * link is a page.
 * @param {string} contents
 */
export function sidebarOf(contents) {
  const sections = contents.split(/^## /m).slice(1);

  return sections.map((section) => {
    const rows = [...section.matchAll(/^\| \[([^\]]+)\]\(([^)]+)\)(\{target="_self"\})?/gm)];
    const items = rows.map(([, text, file, outside]) => ({ text, link: `/${file}`, target: outside && '_self' }));

    return { text: section.slice(0, section.indexOf('\n')), collapsed: true, items };
  });
}
