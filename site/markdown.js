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
 * Returns the table rows that begin with a link, in a part of the manual's table of contents.
 * @param {string} contents
 */
export function pagesIn(contents) {
  const rows = [...contents.matchAll(/^\| \[([^\]]+)\]\(([^)]+)\) \| (.*) \|$/gm)];

  return rows.map(([, name, file, description]) => ({ name, file, description }));
}

/**
 * Reads the sidebar from the manual's table of contents. Each `##` heading is a section, and each table row that begins with a
 * link is a page.
 * @param {string} contents
 */
export function sidebarOf(contents) {
  const sections = contents.split(/^## /m).slice(1);

  return sections.map((section) => {
    const items = pagesIn(section).map(({ name, file }) => ({ text: name, link: `/${file}` }));

    return { text: section.slice(0, section.indexOf('\n')), collapsed: true, items };
  });
}

/**
 * Gives each cell of a table its column's heading, which a phone shows above the cell.
 * @param {{type: string, content: string, attrSet(name: string, value: string): void}[]} tokens a page, as markdown-it has parsed it
 */
export function labelCells(tokens) {
  let column = 0;

  /** @type {string[]} */
  let headings = [];

  for (const [i, token] of tokens.entries()) {
    if (token.type === 'table_open') headings = [];
    if (token.type === 'tr_open') column = 0;
    if (token.type === 'th_open') headings.push(tokens[i + 1].content.replace(/\]\([^)]*\)|[[`*]/g, ''));
    if (token.type === 'td_open') token.attrSet('data-label', headings[column++]);
  }
}
