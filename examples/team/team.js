// What users can do. The caller has checked that the user is a member of the project.
import { randomUUID } from 'node:crypto';
import { invitations, invitationsTo, users } from './data.js';
import * as notify from './notifications.js';
/** @import { Project, User } from './data.js' */
/** @import { Notice } from './pages.js' */

export const MAX_TEXT = 1000;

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

/** @param {Project} project @param {User} author @param {string} input */
export async function comment(project, author, input) {
  const text = checked(input);
  project.comments.push({ author, text });
  await notify.commented(project, author, text).catch(failWith('unannounced'));
}

/** @param {User} author @param {string} input */
export async function announce(author, input) {
  if (!author.admin) throw new Problem('forbidden');
  await notify.announced(author, checked(input)).catch(failWith('unavailable'));
}

// In join and leave the gateway comes first, so that a failure there changes nothing here.

/** @param {Project} project @param {User} user */
export async function join(project, user) {
  await notify.subscribe(project, user).catch(failWith('unavailable'));
  project.members.add(user);
}

/** @param {Project} project @param {User} user */
export async function leave(project, user) {
  await notify.unsubscribe(project, user).catch(failWith('unavailable'));
  project.members.delete(user);
}

/** @param {Project} project @param {User} from @param {string} userId */
export async function invite(project, from, userId) {
  const to = users.get(userId);
  if (!to || !project.workspace.members.has(to) || project.members.has(to)) {
    throw new Problem('forbidden');
  }
  const id = invitationsTo(project).find((i) => i.to === to)?.id ?? randomUUID();
  const invitation = { id, project, from, to };
  invitations.set(id, invitation);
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
  await notify.responded(invitation, accepted).catch(console.error);
}
