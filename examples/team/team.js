// What users can do. The caller has checked that the user is a member of the project.
import { createHash, randomUUID } from 'node:crypto';
import { invitations, invitationsTo, projects, users } from './data.js';
import * as notify from './notifications.js';
/** @import { Project, User } from './data.js' */
/** @import { Notice } from './pages.js' */

export const MAX_TEXT = 1000;
export const REMINDER_MINUTES = new Map([['a minute', 1], ['an hour', 60], ['a day', 1440]]);

/** A failure that the page explains to the user. */
export class Problem extends Error {
  /** @param {Notice} notice @param {unknown} [cause] */
  constructor(notice, cause) {
    super(notice, { cause });
    this.notice = notice;
  }
}

/** @param {Notice} notice @returns {(cause: unknown) => never} */
const failWith = (notice) => (cause) => {
  throw new Problem(notice, cause);
};

/** @param {string} input */
function checked(input) {
  const text = input.replace(/\r\n?/g, '\n').trim();
  if (!text || text.length > MAX_TEXT) throw new Problem('length');
  return text;
}

/**
 * Names what a form has submitted. After a double click or a reload, the name is the same.
 * @param {User} author @param {string} text @param {string} formId differs on each page
 */
const idOf = (author, text, formId) =>
  createHash('sha256').update(JSON.stringify([author.id, text, formId])).digest('hex');

/** @param {Project} project @param {User} author @param {string} input @param {string} [formId] */
export async function comment(project, author, input, formId = randomUUID()) {
  const text = checked(input);
  const comment = { id: idOf(author, text, formId), author, text };
  if (!project.comments.some((c) => c.id === comment.id)) project.comments.push(comment);
  notify.projectChanged(project);
  await notify.commented(project, comment).catch(failWith('unannounced'));
}

/** @param {User} author @param {string} input @param {string} [formId] */
export async function announce(author, input, formId = randomUUID()) {
  if (!author.admin) throw new Problem('forbidden');
  const text = checked(input);
  await notify.announced(author, text, idOf(author, text, formId)).catch(failWith('unavailable'));
}

// From here to leave, the gateway comes first, so that the user can try again after a failure.
// Open pages are told last, because they then fetch the new data.

/** @param {Project} project @param {User} author @param {string} id */
function ownComment(project, author, id) {
  const comment = project.comments.find((c) => c.id === id);
  if (comment?.author !== author) throw new Problem('forbidden');
  return comment;
}

/** @param {Project} project @param {User} author @param {string} id @param {string} input */
export async function editComment(project, author, id, input) {
  const comment = ownComment(project, author, id);
  const text = checked(input);
  await notify.commentEdited(project, { ...comment, text }).catch(failWith('unavailable'));
  comment.text = text;
  notify.projectChanged(project);
}

/** @param {Project} project @param {User} author @param {string} id */
export async function deleteComment(project, author, id) {
  if (!project.comments.some((c) => c.id === id)) return; // it has been deleted already
  const comment = ownComment(project, author, id);
  await notify.commentDeleted(project, comment).catch(failWith('unavailable'));
  project.comments = project.comments.filter((c) => c !== comment);
  notify.projectChanged(project);
}

/** @param {Project} project @param {User} user */
export async function deleteProject(project, user) {
  if (!user.admin) throw new Problem('forbidden');
  await notify.projectDeleted(project).catch(failWith('unavailable'));
  for (const { id } of invitationsTo(project)) invitations.delete(id);
  projects.delete(project.id);
  notify.projectGone(project);
}

/** Sets or moves a reminder. @param {Project} project @param {User} user @param {string} delay */
export async function remind(project, user, delay) {
  const minutes = REMINDER_MINUTES.get(delay);
  if (!minutes) throw new Problem('forbidden');

  const at = new Date(Date.now() + minutes * 60_000);
  await notify.remind(project, user, at).catch(failWith('unavailable'));
  project.reminders.set(user, at);
}

/** @param {Project} project @param {User} user */
export async function join(project, user) {
  await notify.subscribe(project, user).catch(failWith('unavailable'));
  project.members.add(user);
}

/** @param {Project} project @param {User} user */
export async function leave(project, user) {
  await notify.cancelReminder(project, user).catch(failWith('unavailable'));
  project.reminders.delete(user);
  await notify.unsubscribe(project, user).catch(failWith('unavailable'));
  project.members.delete(user);
  notify.memberLeft(project, user);
}

/** @param {Project} project @param {User} from @param {string} userId */
export async function invite(project, from, userId) {
  const to = users.get(userId);
  if (!to || !project.workspace.members.has(to) || project.members.has(to)) {
    throw new Problem('forbidden');
  }
  const earlier = invitationsTo(project).find((i) => i.to === to);
  const invitation = earlier ?? { id: randomUUID(), project, from, to };
  invitations.set(invitation.id, invitation);
  notify.projectChanged(project);
  await notify.invited(invitation).catch(failWith('unavailable'));
}

/**
 * Accepts or declines an invitation. Repeating it is harmless, as it must be for a webhook.
 * @param {{ invitationId: string, userId: string, accepted: boolean }} response
 */
export async function respond({ invitationId, userId, accepted }) {
  const invitation = invitations.get(invitationId);
  if (invitation?.to.id !== userId) return;
  if (accepted) await join(invitation.project, invitation.to);
  invitations.delete(invitationId);
  notify.projectChanged(invitation.project);
  await notify.responded(invitation, accepted).catch(console.error);
}
