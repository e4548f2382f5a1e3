// The HTML. public/page.js keeps the elements with data-live up to date.
import { randomUUID } from 'node:crypto';
import { invitationsTo, projectsOf, users, workspacesOf } from './data.js';
import { html } from './html.js';
import { aboutOf, refOf } from './notifications.js';
import { gatewayUrl, mailboxUrl } from './settings.js';
import { MAX_TEXT, REMINDER_MINUTES } from './team.js';
/** @import { Comment, Project, User, Workspace } from './data.js' */
/** @import { Html } from './html.js' */
/** @import { Watch } from './notifications.js' */

/** @typedef {keyof typeof notices} Notice */
const notices = {
  announced: 'Your announcement was sent.',
  invited: 'Your invitation was sent.',
  length: `Please write between 1 and ${MAX_TEXT} characters.`,
  forbidden: 'You cannot do that.',
  unavailable: 'Notifications are unavailable, so that may not have worked. Please try again.',
  unannounced: 'Your comment was saved, but the others may not have been notified.',
};

/** @param {string | null} key from the URL */
function notice(key) {
  const text = Object.entries(notices).find(([name]) => name === key)?.[1];
  const good = key === 'announced' || key === 'invited';
  return text && html`<p class="notice ${good ? 'good' : 'bad'}" role="alert">${text}</p>`;
}

/** @param {User} user */
const avatar = (user) => html`<span class="avatar hue-${[...users.values()].indexOf(user) % 6}"
  aria-hidden="true">${[...user.name][0]}</span>`;

/** The same as a picture, for notifications. @param {User} user */
export const avatarImage = (user) => html`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
  <rect width="32" height="32" fill="#dbe4f5"/>
  <text x="16" y="21" text-anchor="middle" font-family="sans-serif" font-size="14">${[...user.name][0]}</text>
</svg>`;

/** @param {number} n @param {string} noun */
const count = (n, noun) => `${n} ${noun}${n === 1 ? '' : 's'}`;

/** Lets the server recognize a form that arrives twice. */
const formId = () => html`<input type="hidden" name="form" value="${randomUUID()}">`;

/** @param {string} title @param {Html} body */
const page = (title, body) => html`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · Teamwork</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/style.css">
${body}
</html>`;

// The form has no action, so it keeps the page's ?next= and a link's #herald-settings.
export const login = () => page('Log in', html`
<main class="card alone">
  <h1>Log in to Teamwork</h1>
  <p class="soft">This example has no passwords. Use a private window to be two people at once.</p>
  <form class="people" method="post">
    ${[...users.values()].map((user) => html`<button name="user" value="${user.id}">
      ${avatar(user)} <b>${user.name}</b>
      <span class="soft">${workspacesOf(user).map((w) => w.name).join(', ')}</span>
    </button>`)}
  </form>
</main>`);

/** @param {string} message */
export const failure = (message) => page(message, html`
<main class="card alone"><h1>${message}</h1><p><a href="/">Go to the start page</a></p></main>`);

/**
 * @param {{ user: User, workspace: Workspace, project?: Project, watch: Watch, said: string | null }} view
 * @param {Html} content
 */
function layout({ user, workspace, project, watch, said }, content) {
  return page((project ?? workspace).name, html`
<script type="module" src="${gatewayUrl}/inbox.js"></script>
<script type="module" src="/page.js"></script>
<header>
  <b class="brand">Teamwork</b>
  <nav aria-label="Workspaces">
    ${workspacesOf(user).map((w) => html`<a href="/workspaces/${w.id}"
      aria-current="${String(w === workspace)}">${w.name}
      ${w !== workspace && html`<span class="unread" data-workspace="${w.id}" hidden></span>`}
    </a>`)}
  </nav>
  <herald-inbox src="${gatewayUrl}" workspace="${workspace.id}" channels="inbox email" push="off" stack
    ${project && html`viewing="${aboutOf(project)}"`}></herald-inbox>
  <form class="account" method="post" action="/logout">
    ${avatar(user)} <span id="me">${user.name}</span> <button class="quiet">Log out</button>
  </form>
</header>
<main data-watch="${JSON.stringify(watch)}">
  <p id="stale" role="status" hidden>This page may be out of date.</p>
  ${notice(said)}${content}
</main>
${mailboxUrl && html`<footer class="soft">
  Unread notifications become a digest in <a href="${mailboxUrl}">the test mailbox</a>.
</footer>`}`);
}

/** @param {User} user @param {Workspace} workspace @param {Watch} watch @param {string | null} said */
export function workspace(user, workspace, watch, said) {
  const projects = projectsOf(user, workspace);
  return layout({ user, workspace, watch, said }, html`
<h1>Your projects in ${workspace.name}</h1>
<div id="projects" class="projects" data-live>
  ${projects.map((project) => html`<a id="${aboutOf(project)}" class="card"
    href="/projects/${project.id}">
    <h2>${project.name}</h2>
    <p class="soft">
      ${count(project.members.size, 'member')} · ${count(project.comments.length, 'comment')}
    </p>
    <p class="faces">${[...project.members].map(avatar)}</p>
  </a>`)}
  ${!projects.length && html`<p class="empty">No projects yet. Invitations arrive in the bell.</p>`}
</div>
${user.admin && html`<form class="card" method="post" action="/workspaces/${workspace.id}/announce">
  ${formId()}
  <label for="text">Announce something to everyone, in all workspaces</label>
  <textarea id="text" name="text" dir="auto" required maxlength="${MAX_TEXT}"></textarea>
  <button>Announce</button>
</form>`}`);
}

/** @param {Project} project @param {Comment} comment */
const commentForm = (project, { id, text }) => html`<details>
  <summary class="soft">Edit or delete</summary>
  <form method="post" action="/projects/${project.id}/comment/edit">
    <input type="hidden" name="comment" value="${id}">
    <textarea name="text" aria-label="Your comment" dir="auto" required
      maxlength="${MAX_TEXT}">${text}</textarea>
    <button>Save</button>
    <button class="quiet" formaction="/projects/${project.id}/comment/delete"
      formnovalidate>Delete</button>
  </form>
</details>`;

/** @param {Project} project @param {Date | undefined} at */
function reminderForm(project, at) {
  const pending = at && at > new Date();
  return html`<form id="remind" class="remind" method="post"
  action="/projects/${project.id}/remind">
  <label for="delay">${pending ? 'Move my reminder to' : 'Remind me'}</label>
  <select id="delay" name="delay">
    ${[...REMINDER_MINUTES.keys()].map((name) => html`<option value="${name}">in ${name}</option>`)}
  </select>
  <button>Set</button>
  ${pending && html`<p class="soft">Due ${at.toUTCString()}</p>`}
</form>`;
}

/** @param {User} user @param {Project} project @param {Watch} watch @param {string | null} said */
export function project(user, project, watch, said) {
  const { id, workspace, members, comments } = project;
  const others = [...workspace.members].filter((other) => !members.has(other));
  return layout({ user, workspace, project, watch, said }, html`
<p class="back"><a href="/workspaces/${workspace.id}">All projects</a></p>
<h1>${project.name}</h1>
<div class="columns">
  <section class="card">
    <h2>Comments</h2>
    <div id="comments" data-live>
      ${comments.map((comment) => html`<article id="${refOf(comment)}">
        ${avatar(comment.author)}
        <div>
          <b>${comment.author.name}</b><p dir="auto">${comment.text}</p>
          ${comment.author === user && commentForm(project, comment)}
        </div>
      </article>`)}
      ${!comments.length && html`<p class="empty">No comments yet.</p>`}
    </div>
    <form method="post" action="/projects/${id}/comment">
      ${formId()}
      <label for="text">Add a comment</label>
      <textarea id="text" name="text" dir="auto" required maxlength="${MAX_TEXT}"></textarea>
      <button>Comment</button>
    </form>
  </section>
  <section id="members" class="card" data-live>
    <h2>Members</h2>
    <ul>
      ${[...members].map((member) => html`<li>${avatar(member)} ${member.name}</li>`)}
      ${invitationsTo(project).map(({ to }) => html`<li class="soft">
        ${avatar(to)} ${to.name} (invited)
      </li>`)}
    </ul>
    ${others.length > 0 && html`<form id="invite" class="invite" method="post"
      action="/projects/${id}/invite">
      <label for="user">Invite a colleague</label>
      <select id="user" name="user" required>
        ${others.map((other) => html`<option value="${other.id}">${other.name}</option>`)}
      </select>
      <button>Invite</button>
    </form>`}
    ${reminderForm(project, project.reminders.get(user))}
    <form id="leave" method="post" action="/projects/${id}/leave">
      <button class="quiet" name="workspace" value="${workspace.id}">Leave this project</button>
    </form>
    ${user.admin && html`<form id="delete" method="post" action="/projects/${id}/delete">
      <button class="quiet" name="workspace" value="${workspace.id}">Delete this project</button>
    </form>`}
  </section>
</div>`);
}
