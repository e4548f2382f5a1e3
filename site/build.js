// build.js [SOURCE [OUTPUT]]: builds the manual in SOURCE/docs as a static site. By default, SOURCE is this checkout and
// OUTPUT is site/dist.
//
// SITE_BASE is the path under which the site will be served, such as /herald/. SITE_REPOSITORY is the address under
// which the repository's files can be read. Without it, the site gets a copy of each file that the manual links to.
import fs from 'node:fs';
import path from 'node:path';
import { build } from 'vitepress';
import { ApiReference } from './api-reference.js';
import { withLinks, withTabs } from './markdown.js';

const here = import.meta.dirname;
const source = path.resolve(process.argv[2] ?? path.join(here, '..'));
const outDir = path.resolve(process.argv[3] ?? path.join(here, 'dist'));
const docs = path.join(source, 'docs');
const pages = path.join(here, '.pages');
const assets = path.join(pages, 'public');

// The Markdown files to copy. A link to one outside the manual, such as an example's README, adds it.
const markdownFiles = new Set(fs.readdirSync(docs, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.md'))
  .map((name) => path.join(docs, name)));

markdownFiles.add(path.join(source, 'CHANGELOG.md'));

// Pages of earlier releases, which their messages and other people's links still name.
const REDIRECTS = { audiences: 'topics', jwt: 'login', 'reference/older-releases': '../changelog' };

/**
 * Returns the address of a file outside the manual, relative to the site's root unless it is in the repository.
 * @param {string} name the file's path in the repository
 */
function publishSourceFile(name) {
  if (process.env.SITE_REPOSITORY) return `${process.env.SITE_REPOSITORY}/${name}`;

  const file = path.join(source, name);
  const isFolder = fs.statSync(file).isDirectory();
  const text = isFolder ? `The folder ${name} contains:\n\n${fs.readdirSync(file).join('\n')}\n` : fs.readFileSync(file, 'utf8');
  const address = `source/${path.normalize(name).replace(/\/$/, '')}.txt`;

  // Without the byte order mark, browsers would guess the encoding of a plain text file.
  write(path.join(assets, address), `\uFEFF${text}`);

  return address;
}

/**
 * Makes a page of a Markdown file outside the manual, and returns its address. A README takes its folder's name.
 * @param {string} name the file's path in the repository
 */
function publishSourcePage(name) {
  markdownFiles.add(path.join(source, name));

  // Some file systems can't tell SECURITY.md from the manual's security.md.
  return name.includes('/') ? name.replace('/README.md', '.md') : `project/${name.toLowerCase()}`;
}

/**
 * Returns where a link to a file leads on the site, and whether VitePress has a page there.
 * @param {string} file an absolute path
 */
function locate(file) {
  const name = path.relative(docs, file);

  if (name === 'README.md') return { address: 'contents.md', isPage: true };
  if (name === '../CHANGELOG.md') return { address: 'changelog.md', isPage: true };
  if (name === 'openapi.yaml') return { address: 'api.md', isPage: true };
  if (name === 'openapi-portable.yaml') return { address: name, isPage: false };
  if (name.startsWith('..') && name.endsWith('.md')) return { address: publishSourcePage(path.relative(source, file)), isPage: true };
  if (name.startsWith('..')) return { address: publishSourceFile(path.relative(source, file)), isPage: false };

  return { address: name, isPage: true };
}

/** @param {string} file an absolute path */
function copyPage(file) {
  const { address: own } = locate(file);

  const text = withLinks(withTabs(fs.readFileSync(file, 'utf8')), (target, anchor) => {
    const { address, isPage } = locate(path.resolve(path.dirname(file), target));
    if (URL.canParse(address)) return `(${address}${anchor})`;

    const relative = path.relative(path.dirname(own), address);

    // The target keeps VitePress's router from treating the address as one of its pages.
    return isPage ? `(${relative}${anchor})` : `(${relative}){target="_self"}`;
  });

  // Vite bundles the images, but only those inside its folder.
  const withImages = text.replace(/(?<=^<img src=")[^":]+(?=")/gm, (target) => {
    const image = path.resolve(path.dirname(file), target);
    const copy = path.join('img', path.relative(source, image));
    fs.cpSync(image, path.join(pages, copy));

    return `./${path.relative(path.dirname(own), copy)}`;
  });

  write(path.join(pages, own), withImages);
}

function writeApiReference() {
  const description = fs.readFileSync(path.join(docs, 'openapi.yaml'), 'utf8');

  /** @param {(address: string, isPage: boolean, anchor: string) => string} link */
  const linkedBy = (link) => withLinks(description, (target, anchor) => {
    const { address, isPage } = locate(path.resolve(docs, target));

    return URL.canParse(address) ? `(${address}${anchor})` : link(address, isPage, anchor);
  });

  write(path.join(assets, 'openapi.yaml'), linkedBy((address, isPage, anchor) => `(${isPage ? address.replace(/\.md$/, '.html') : address}${anchor})`));

  fs.cpSync(path.join(docs, 'openapi-portable.yaml'), path.join(assets, 'openapi-portable.yaml'));

  const reference = new ApiReference(linkedBy((address, _, anchor) => `(/${address}${anchor})`));
  for (const [name, text] of reference.pages()) write(path.join(pages, name), text);

  write(path.join(pages, 'api-sidebar.json'), JSON.stringify(reference.sidebar()));
}

/** @param {string} file @param {string} text */
function write(file, text) {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, text);
}

fs.rmSync(pages, { recursive: true, force: true });
fs.cpSync(path.join(here, '../web/favicon.svg'), path.join(assets, 'icon.svg'));
fs.cpSync(path.join(here, 'home.md'), path.join(pages, 'index.md'));
fs.cpSync(path.join(docs, 'img'), path.join(pages, 'img'), { recursive: true });

writeApiReference();

for (const file of markdownFiles) copyPage(file); // the loop also visits the files that it adds

for (const [from, to] of Object.entries(REDIRECTS)) {
  const redirect = `<meta http-equiv="refresh" content="0; url=${to}.html">`;

  write(path.join(assets, `${from}.html`), `<!doctype html>\n<title>Moved</title>\n${redirect}\n<a href="${to}.html">This page has moved.</a>\n`);
}

await build(here, { outDir });
