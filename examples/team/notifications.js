// All that the backend does about notifications and live pages. Herald stores the notifications,
// so the app has no table for them.
import { Herald, verifyWebhook } from 'herald-client/server';
import { apiKey, appUrl, emailTimes, gatewayUrl, timeoutMs, webhookSecret } from './settings.js';
/** @import { Comment, Invitation, Project, User, Workspace } from './data.js' */
/** @import { Fallback, WebhookHeaders } from 'herald-client/server' */

// Someone is waiting for a page, so an attempt and the retries end early.
const herald = new Herald({ url: gatewayUrl, apiKey, timeoutMs, retryForMs: 2000 });
/** @type {Fallback} */
const fallback = { ...emailTimes, unless: 'read', via: ['email'] };
const actions = [{ id: 'accept', label: 'Accept' }, { id: 'decline', label: 'Decline' }];

/** @param {User} user */
export const saveAddress = (user) => herald.setContact(user.id, { email: user.email });
/** Its emails get its name, and their links open it. @param {Workspace} workspace */
export const saveWorkspace = ({ id, name }) =>
  herald.setWorkspace(id, { name, appUrl: `${appUrl}/workspaces/${id}` });
/** @param {User} user */
export const loggedOut = (user) => herald.revokeSessions(user.id);
/** @param {Project} project @param {User} user */
export const subscribe = (project, user) => herald.addMembers(project.id, [user.id]);
/** @param {Project} project @param {User} user */
export const unsubscribe = (project, user) => herald.removeMembers(project.id, [user.id]);

/** The app's own name for a project is all that it needs later. @param {Project} project */
export const aboutOf = (project) => `project:${project.id}`;
/** @param {Project} project */
const thing = (project) => ({ about: aboutOf(project), workspace: project.workspace.id });
/**
 * The project's page marks everything about the project as read, and shows only comments. So
 * invitations, responses and reminders are about a resource of their own.
 * @param {Project} project
 */
const newsOf = (project) => ({ about: `news:${project.id}`, workspace: project.workspace.id });
/** @param {Comment} comment */
export const refOf = (comment) => `comment:${comment.id}`;
/** @param {Project} project @param {Comment} comment */
const messageOf = ({ id, name }, { author, text }) => ({
  title: `Comments on ${name}`, text: `${author.name}: ${text}`,
  avatar: `/avatars/${author.id}`, url: `/projects/${id}`,
});
/** The SDK would wait a minute longer for a change that concerns all users. */
const soon = () => ({ signal: AbortSignal.timeout(timeoutMs + 2000) });

// A call with the same idempotencyKey as an earlier one sends nothing, so a form can arrive twice.

/** @param {Project} project @param {Comment} comment */
export const commented = (project, comment) => herald.notify({
  topics: [project.id], except: [comment.author.id], kind: 'comment',
  ...thing(project), ref: refOf(comment), message: messageOf(project, comment),
  fallback: { ...fallback, digestBy: 'about' },
}, { idempotencyKey: comment.id });

/** @param {Project} project @param {Comment} comment */
export const commentEdited = (project, comment) => herald.updateAbout(
  aboutOf(project), refOf(comment), messageOf(project, comment),
  { workspace: project.workspace.id }, soon());

/** @param {Project} project @param {Comment} comment */
export const commentDeleted = (project, comment) => herald.recallAbout(
  aboutOf(project), { ref: refOf(comment), workspace: project.workspace.id }, soon());

/** @param {Project} project */
export async function projectDeleted(project) {
  for (const { about, workspace } of [thing(project), newsOf(project)]) {
    await herald.recallAbout(about, { workspace }, soon());
  }
  await herald.deleteTopic(project.id);
}

/** @param {Project} project @param {User} user */
export const cancelReminder = (project, user) => herald.recallAboutForUser(
  user.id, newsOf(project).about, { ref: 'reminder', workspace: project.workspace.id });

/** Replaces the user's pending reminder. @param {Project} project @param {User} user @param {Date} deliverAt */
export const remind = (project, user, deliverAt) => herald.notify({
  userId: user.id, kind: 'reminder', ...newsOf(project), ref: 'reminder', fallback,
  deliverAt, scheduleKey: `reminder:${project.id}`,
  message: { title: `Reminder: ${project.name}`, url: `/projects/${project.id}` },
});

/** @param {User} author @param {string} text @param {string} id */
export const announced = (author, text, id) => herald.notify({
  everyone: true, kind: 'announcement',
  message: { title: `Announcement from ${author.name}`, text, severity: 'info' },
}, { idempotencyKey: id });

/** @param {Invitation} invitation */
export const invited = ({ id, project, from, to }) => herald.notify({
  userId: to.id, ...newsOf(project), kind: 'invitation', fallback,
  message: {
    title: `${from.name} invited you to ${project.name}`, actions, invitationId: id,
    url: `/workspaces/${project.workspace.id}`,
  },
}, { idempotencyKey: id });

/** @param {Invitation} invitation @param {boolean} accepted */
export const responded = ({ id, project, to }, accepted) => herald.notify({
  topics: [project.id], ...newsOf(project), kind: 'member', fallback,
  message: { title: `${to.name} ${accepted ? 'joined' : 'declined to join'} ${project.name}` },
}, { idempotencyKey: `response:${id}` });

/** @typedef {{ about: string, workspace: string, since?: number }} Watch what a page watches */

/** @param {unknown} error */
const log = (error) => console.error(String(error));
/** @param {Workspace} workspace */
const projectList = (workspace) => ({ about: 'projects', workspace: workspace.id });

/**
 * Lets a user watch a resource. Call it before you read the page's data. If it fails, the page is
 * served anyway, and asks again.
 * @param {User} user @param {{ about: string, workspace: string }} resource
 * @returns {Promise<Watch>}
 */
async function allow(user, resource) {
  const grant = await herald.changeLiveAccess({ ...resource, allow: [user.id] }).catch(log);
  return { ...resource, since: grant?.seq };
}

/** @param {User} user @param {Project} project */
export const watchProject = (user, project) => allow(user, thing(project));
/** @param {User} user @param {Workspace} workspace */
export const watchWorkspace = (user, workspace) => allow(user, projectList(workspace));

// Nobody waits for the following calls. An update only tells pages to fetch themselves again, so
// it has no content that a user might not be allowed to see.

/** @param {{ about: string, workspace: string }} resource */
function update(resource) {
  herald.updateLive({ ...resource, message: { changed: true } }).catch(log);
}

/** @param {Project} project */
export function projectChanged(project) {
  update(thing(project));
  update(projectList(project.workspace));
}

/** @param {Project} project @param {User} user */
export function memberLeft(project, user) {
  herald.changeLiveAccess({ ...thing(project), deny: [user.id] }).catch(log);
  projectChanged(project);
}

/** @param {Project} project */
export function projectGone(project) {
  herald.deleteLive(aboutOf(project), { workspace: project.workspace.id }).catch(log);
  update(projectList(project.workspace));
}

/**
 * Returns the response to an invitation, if the webhook has one. Throws if it is not authentic.
 * @param {Uint8Array} body @param {WebhookHeaders} headers
 */
export async function responseIn(body, headers) {
  const { type, data } = await verifyWebhook(webhookSecret, body, headers);
  if (type !== 'notification.action' || data.notification.kind !== 'invitation') return;
  const { invitationId } = /** @type {{ invitationId: string }} */ (data.notification.message);
  return { invitationId, userId: data.userId, accepted: data.action === 'accept' };
}
