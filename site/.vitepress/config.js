// VitePress builds the copy of the manual that build.js has prepared in .pages.
import fs from 'node:fs';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { labelCells, pagesIn, sidebarOf } from '../markdown.js';

const base = process.env.SITE_BASE || '/';
const read = (/** @type {string} */ name) => fs.readFileSync(new URL(`../.pages/${name}`, import.meta.url), 'utf8');
const sidebar = sidebarOf(read('contents.md'));
const listedPages = pagesIn(read('contents.md'));

sidebar[0].collapsed = false;

// VitePress puts a second button inside the button that opens a section of the sidebar, which confuses screen readers.
/** @type {import('vitepress').Plugin} */
const oneButtonPerSection = {
  name: 'one-button-per-section',
  enforce: 'pre',

  transform(code, id) {
    if (!id.endsWith('/VPSidebarItem.vue')) return null;

    return code.replace(/class="caret"[^>]*>/, 'class="caret">').replace(':role="itemRole"', '$& :aria-expanded="item.items && !collapsed"');
  },
};

export default defineConfig({
  title: 'Herald',
  description: 'A self-hosted notification gateway that needs only Redis.',
  base,
  srcDir: '.pages',
  head: [['link', { rel: 'icon', href: `${base}icon.svg` }]],
  metaChunk: true,
  buildConcurrency: 1, // keeps the search index in one order, so that two builds of a release are equal
  vite: {
    plugins: [oneButtonPerSection],
    build: { chunkSizeWarningLimit: 4000 }, // the search index, which loads only when someone searches
  },

  // VitePress doesn't know the files in public/, or the reader's own servers. A test checks the links of the built site.
  ignoreDeadLinks: [/(^|\/)source\//, 'localhostLinks'],

  markdown: {
    // The sources link to headings by the names that GitHub gives them.
    anchor: { slugify: (text) => slug(text) },

    // The usual light theme has too little contrast on our background for code.
    theme: { light: 'github-light-high-contrast', dark: 'github-dark-default' },

    config(md) {
      md.core.ruler.push('label-cells', (state) => labelCells(state.tokens));

      // Vue would evaluate {{ … }} in inline code.
      md.renderer.rules.code_inline = (tokens, i) => {
        const { content } = tokens[i];

        return `<code v-pre${content.length <= 28 ? ' class="short"' : ''}>${md.utils.escapeHtml(content)}</code>`;
      };

      // VitePress gives tabs random IDs, with which two builds of a release would differ.
      const renderTabs = md.renderer.rules['container_code-group_open'];

      md.renderer.rules['container_code-group_open'] = (tokens, i, ...rest) => {
        const tabs = renderTabs?.(tokens, i, ...rest) ?? '';
        const ids = tabs.match(/(?<=id=")tab-[\w-]+/g) ?? [];

        return tabs
          .replace(/(?<=name=")group-[\w-]+/g, `group-${i}`)
          .replace(/(?<=(id|for)=")tab-[\w-]+/g, (id) => `tab-${i}-${ids.findIndex((other) => other === id)}`);
      };
    },
  },

  themeConfig: {
    logo: { src: '/icon.svg', alt: '' },
    sidebar: { '/api': JSON.parse(read('api-sidebar.json')), '/': sidebar },
    outline: [2, 3],
    nav: [
      { text: 'Quickstart', link: '/getting-started' },
      { text: 'Manual', link: '/contents', activeMatch: '^/(?!api|getting-started|changelog|$)' },
      { text: 'HTTP API', link: '/api', activeMatch: '^/api' },
      { text: 'Changelog', link: '/changelog' },
    ],

    search: {
      provider: 'local',
      options: {
        detailedView: true,

        // People search for a page by the words of the table of contents, which the page itself may never use.
        _render(markdown, env, md) {
          const page = listedPages.find(({ file }) => file === env.relativePath);
          if (!page) return md.render(markdown, env);

          const nameBeside = (/** @type {string} */ title) => (title.toLowerCase().includes(page.name.toLowerCase()) ? title : `${page.name}: ${title}`);

          return md.render(markdown.replace(/^# (.*)/m, (_, title) => `# ${nameBeside(title)} {#${slug(title)}}\n\n${page.description}`), env);
        },

        // VitePress sends these functions to the browser as text, so they can't use anything outside themselves.
        miniSearch: {
          options: {
            // Ignores filler words, and removes endings so that "not arriving" finds "didn't arrive".
            processTerm(term) {
              const word = term.toLowerCase();
              if (/^(a|an|the|to|how|do|does|i|my|is|not|e|t|s)$/.test(word)) return null;

              return word.replace(/^mail/, 'email').replace(/^opt(out)?$/, 'unsubscribe').replace(/(?<=\w{4})(ing|ed|es|e|s)$/, '');
            },
          },
          searchOptions: {
            boostDocument(id, term, section) {
              // Someone who types a setting's name wants its description.
              if (term === 'herald' && id.includes('/settings.html#herald_')) return 10;

              // A page's introduction is the best place to start, above all if the page is named after the word.
              const isIntroduction = Array.isArray(section?.titles) && section.titles.length === 0;
              const isNamesake = ['', 'e', 's', 'es'].some((ending) => id.includes(`/${term}${ending}.html`));
              if (isIntroduction && isNamesake && !id.includes('/api')) return 3;
              if (isIntroduction && id.includes('/reference/')) return 0.8;

              // Reference pages repeat a word more often than the guide that explains it.
              if (/\/(reference\/|project\/|api\/schemas|changelog|architecture|contents|index|#)/.test(id)) return 0.4;
              if (/\/(api|examples)\//.test(id)) return 0.7;

              return isIntroduction ? 2 : 1;
            },
          },
        },
      },
    },
  },
});
