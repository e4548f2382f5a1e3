// The routes, the login and the guards.
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { projects, sessions, users, workspaces, workspacesOf } from './data.js';
import * as notify from './notifications.js';
import * as pages from './pages.js';
import { seed } from './seed.js';
import { appUrl, gatewayUrl } from './settings.js';
import * as team from './team.js';
/** @import { IncomingMessage } from 'node:http' */
/** @import { User } from './data.js' */
/** @import { Html } from './html.js' */
/** @import { Notice } from './pages.js' */

/** @typedef {{ status: number, headers?: Record<string, string>, body?: string | Buffer }} Reply */

const MAX_BODY = 128 * 1024;
const FILES = new Map([
  ['/style.css', 'public/style.css'],
  ['/page.js', 'public/page.js'],
  ['/morph.js', 'public/morph.js'],
  ['/idiomorph.js', import.meta.resolve('idiomorph')],
]);
const COOKIE = `Path=/; HttpOnly; SameSite=Lax${appUrl.startsWith('https:') ? '; Secure' : ''}`;
const HEADERS = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': `default-src 'self' ${gatewayUrl} ${gatewayUrl.replace('http', 'ws')}`
    + "; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'X-Content-Type-Options': 'nosniff',
};

/** @param {Html} page @returns {Reply} */
const show = (page, status = 200) =>
  ({ status, headers: { 'Content-Type': 'text/html; charset=utf-8' }, body: page.source });

/**
 * Never leads to another site, whatever the path is.
 * @param {string} path @param {Record<string, string>} [headers] @returns {Reply}
 */
function redirect(path, headers) {
  const { href } = new URL(appUrl + (path.startsWith('/') ? path : '/'));
  return { status: 303, headers: { Location: href, ...headers } };
}

const notFound = () => show(pages.failure('Page not found'), 404);

/**
 * Waits for a form's work, then returns to a page that says how it went.
 * @param {string} path @param {Promise<void>} work @param {Notice} [success]
 */
async function submit(path, work, success) {
  try {
    await work;
    return redirect(success ? `${path}?notice=${success}` : path);
  } catch (error) {
    if (!(error instanceof team.Problem)) throw error;
    if (error.cause) console.error(String(error.cause));
    return redirect(`${path}?notice=${error.notice}`);
  }
}

/** @param {User} user @param {string} method @param {URL} url @param {URLSearchParams} form */
async function routeUser(user, method, url, form) {
  const [, table, id = '', ...rest] = url.pathname.split('/');
  const route = [method, ...rest].join(' ');
  const said = url.searchParams.get('notice');
  const text = form.get('text') ?? '';
  const formId = form.get('form') ?? undefined;
  const commentId = form.get('comment') ?? '';

  const workspace = table === 'workspaces' ? workspaces.get(id) : undefined;
  if (workspace?.members.has(user)) {
    const path = `/workspaces/${id}`;
    if (route === 'GET') {
      const watch = await notify.watchWorkspace(user, workspace);
      return show(pages.workspace(user, workspace, watch, said));
    }
    if (route === 'POST announce') {
      return submit(path, team.announce(user, text, formId), 'announced');
    }
  }

  const project = table === 'projects' ? projects.get(id) : undefined;
  if (project?.members.has(user)) {
    const path = `/projects/${id}`;
    if (route === 'GET') {
      const watch = await notify.watchProject(user, project);
      return show(pages.project(user, project, watch, said));
    }
    if (route === 'POST comment') return submit(path, team.comment(project, user, text, formId));
    if (route === 'POST comment edit') {
      return submit(path, team.editComment(project, user, commentId, text));
    }
    if (route === 'POST comment delete') {
      return submit(path, team.deleteComment(project, user, commentId));
    }
    if (route === 'POST remind') {
      return submit(path, team.remind(project, user, form.get('delay') ?? ''));
    }
    if (route === 'POST delete') {
      return submit(`/workspaces/${project.workspace.id}`, team.deleteProject(project, user));
    }
    if (route === 'POST invite') {
      return submit(path, team.invite(project, user, form.get('user') ?? ''), 'invited');
    }
    if (route === 'POST leave') {
      return submit(`/workspaces/${project.workspace.id}`, team.leave(project, user));
    }
  }

  // The second click of a double click finds that the work is done.
  if (route === 'POST leave' || (route === 'POST delete' && !project)) {
    return redirect(`/workspaces/${form.get('workspace')}`);
  }
  return notFound();
}

/** @param {IncomingMessage} request @returns {Promise<Buffer | undefined>} nothing if too large */
async function bodyOf(request) {
  const chunks = [];
  let size = 0;
  for await (const chunk of request) {
    size += chunk.length;
    if (size <= MAX_BODY) chunks.push(chunk);
  }
  return size <= MAX_BODY ? Buffer.concat(chunks) : undefined;
}

/** @param {IncomingMessage} request @returns {Promise<Reply>} */
async function route(request) {
  const { method = 'GET', headers, url: target = '' } = request;
  if (!target.startsWith('/')) return notFound();
  const url = new URL(appUrl + target);
  const route = `${method} ${url.pathname}`;
  const body = await bodyOf(request);
  if (!body) return show(pages.failure('That request is too large'), 413);

  if (route === 'POST /webhook') { // signed, so it needs no Origin
    let response;
    try {
      response = await notify.responseIn(body, headers);
    } catch {
      return { status: 401 };
    }
    if (response) await team.respond(response); // if it throws, the gateway retries
    return { status: 204 };
  }

  // Against CSRF: browsers name the site that has submitted a form.
  if (method !== 'GET' && headers.origin !== appUrl) {
    return show(pages.failure('That form belongs to another site'), 403);
  }

  const form = new URLSearchParams(body.toString());
  const session = headers.cookie?.match(/(?:^|; *)team_session=([\w-]+)/)?.[1] ?? '';
  const user = sessions.get(session);

  const source = FILES.get(url.pathname);
  if (method === 'GET' && source) {
    const type = source.endsWith('.css') ? 'text/css' : 'text/javascript';
    const file = await readFile(new URL(source, import.meta.url));
    return { status: 200, headers: { 'Content-Type': type }, body: file };
  }
  const pictured = users.get(route.replace('GET /avatars/', ''));
  if (pictured) {
    const image = pages.avatarImage(pictured).source;
    return { status: 200, headers: { 'Content-Type': 'image/svg+xml' }, body: image };
  }
  if (route === 'GET /me') { // "who am I", which is also the gateway's HERALD_AUTH_URL
    if (!user) return { status: 401 };
    const me = JSON.stringify({ userId: user.id, name: user.name });
    return { status: 200, headers: { 'Content-Type': 'application/json' }, body: me };
  }
  if (route === 'GET /login') return show(pages.login());
  if (route === 'POST /login') { // your app checks a password here
    const chosen = users.get(form.get('user') ?? '');
    if (!chosen) return show(pages.failure('There is no such user'), 400);
    const id = randomBytes(32).toString('base64url');
    sessions.delete(session);
    sessions.set(id, chosen);
    const next = url.searchParams.get('next') ?? '/';
    return redirect(next, { 'Set-Cookie': `team_session=${id}; ${COOKIE}` });
  }

  if (!user) {
    return redirect(method === 'GET' ? `/login?next=${encodeURIComponent(target)}` : '/login');
  }
  if (route === 'POST /logout') {
    sessions.delete(session);
    notify.loggedOut(user).catch(console.error); // a logout must not wait for the gateway
    return redirect('/login', { 'Set-Cookie': `team_session=; Max-Age=0; ${COOKIE}` });
  }
  if (route === 'GET /') return redirect(`/workspaces/${workspacesOf(user)[0].id}`);
  return routeUser(user, method, url, form);
}

await seed();
createServer(async (request, response) => {
  const { status, headers, body } = await route(request).catch((error) => {
    console.error(error);
    return show(pages.failure('Something went wrong'), 500);
  });
  response.writeHead(status, { ...HEADERS, ...headers }).end(body);
}).listen(Number(new URL(appUrl).port), '127.0.0.1', () => console.log(`Open ${appUrl}/`));
