// All that the backend does about notifications. Herald stores them, so the app has no table.
import { Herald, verifyWebhook } from 'herald-client/server';
import { apiKey, emailTimes, gatewayUrl, timeoutMs, webhookSecret } from './settings.js';
/** @import { Invitation, Project, User } from './data.js' */
/** @import { Fallback, WebhookHeaders } from 'herald-client/server' */

// Someone is waiting for a page, so an attempt and the retries end early.
const herald = new Herald({ url: gatewayUrl, apiKey, timeoutMs, retryForMs: 2000 });
/** @type {Fallback} */
const fallback = { ...emailTimes, unless: 'read', via: ['email'] };
const actions = [{ id: 'accept', label: 'Accept' }, { id: 'decline', label: 'Decline' }];

/** @param {User} user */
export const saveAddress = (user) => herald.setContact(user.id, { email: user.email });
/** @param {User} user */
export const loggedOut = (user) => herald.revokeSessions(user.id);
/** @param {Project} project @param {User} user */
export const subscribe = (project, user) => herald.addMembers(project.id, [user.id]);
/** @param {Project} project @param {User} user */
export const unsubscribe = (project, user) => herald.removeMembers(project.id, [user.id]);

/** @param {Project} project @param {User} author @param {string} text */
export const commented = ({ id, name, workspace }, author, text) => herald.notify({
  topics: [id], except: [author.id], workspace: workspace.id, kind: 'comment', fallback,
  group: { key: `comments:${id}`, actor: { id: author.id, name: author.name } },
  message: { title: `Comments on ${name}`, text, url: `/projects/${id}` },
});

/** @param {User} author @param {string} text */
export const announced = (author, text) => herald.notify({
  everyone: true, kind: 'announcement',
  message: { title: `Announcement from ${author.name}`, text, severity: 'info' },
});

/** @param {Invitation} invitation */
export const invited = ({ id, project, from, to }) => herald.notify({
  userId: to.id, workspace: project.workspace.id, kind: 'invitation', collapseKey: id, fallback,
  message: {
    title: `${from.name} invited you to ${project.name}`, actions, invitationId: id,
    url: `/workspaces/${project.workspace.id}`,
  },
});

/** @param {Invitation} invitation @param {boolean} accepted */
export const responded = ({ project, to }, accepted) => herald.notify({
  topics: [project.id], workspace: project.workspace.id, kind: 'member', fallback,
  message: { title: `${to.name} ${accepted ? 'joined' : 'declined to join'} ${project.name}` },
});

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
