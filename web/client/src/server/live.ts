import {HeraldError} from './error.js';
import {encode} from './json.js';
import type {LiveAccess, LiveAccessResult, LiveAppend, LiveAppendResult, LiveUpdate, LiveUpdateResult} from './schema.js';
import {checkFilter, checkNames} from './things.js';
import type {Name} from './things.js';
import type {Transport} from './transport.js';

/** The workspace of a resource, for `getLive` and `deleteLive`. An unknown field is an error. */
export interface LiveOptions {
  /**
   * The resource's workspace, which must match exactly. Leave it out only if the resource has no
   * workspace.
   */
  workspace?: Name;
  /**
   * Says that the resource has no workspace. Without it, the call fails with the code
   * `workspace_required` if the name is in use only in workspaces.
   */
  noWorkspace?: boolean;
}

/** A selection of resources for `revokeLiveAccess`. An unknown field is an error. */
export interface LiveFilter {
  /**
   * Selects only this workspace's resources. To select all resources, leave it out. An empty string
   * or an explicit `undefined` is rejected.
   */
  workspace?: Name;
}

/** A denial refuses new grants for ten seconds, so a grant that arrived later could undo it. */
const GRANT_LIMIT_MS = 5000;

export function updateLive(transport: Transport, update: LiveUpdate, signal?: AbortSignal): Promise<LiveUpdateResult> {
  // NaN would be sent as null, and the update would then replace any newer one.
  const versioned = update.version != null;
  if (versioned && !Number.isInteger(update.version)) throw new HeraldError('bad_request', 'version must be an integer');

  return transport.send({method: 'POST', path: '/live', body: encode(update), once: !versioned, signal});
}

export function appendLive(transport: Transport, addition: LiveAppend, signal?: AbortSignal): Promise<LiveAppendResult> {
  // NaN would be sent as null, and a retry would then add the messages again.
  const id = addition.id ?? crypto.randomUUID();
  if (typeof id === 'number' && !Number.isSafeInteger(id)) throw new HeraldError('bad_request', 'id must be a string, a BigInt, or an integer below 2^53');

  return transport.send({method: 'POST', path: '/live', body: encode({...addition, id}), signal});
}

export async function changeLiveAccess(transport: Transport, access: LiveAccess, signal?: AbortSignal): Promise<LiveAccessResult> {
  const call = {method: 'POST', path: '/live/access', body: encode(access), signal};
  const {about, workspace, noWorkspace, allow, deny} = JSON.parse(call.body) as LiveAccess; // a Set is now an array
  if (!allow?.length) return transport.send(call);

  try {
    return await transport.send({...call, limitMs: GRANT_LIMIT_MS});
  } catch (error) {
    // The grant's time is up, but the denial still gets all of its retries.
    if (deny?.length && error instanceof HeraldError && error.retryable) {
      await transport.send({...call, body: encode({about, workspace, noWorkspace, deny})});
    }

    throw error;
  }
}

/** Returns the query that names one resource. */
export function resourceQuery(about: Name, where: LiveOptions) {
  checkNames({about});
  checkFilter(where, ['workspace', 'noWorkspace']);

  return {about, ...workspaceQuery(where, where.workspace != null)};
}

/** Returns the query that selects a user's resources. Without a workspace, it selects all. */
export function filterQuery(filter: LiveFilter) {
  checkFilter(filter, ['workspace']);

  return workspaceQuery(filter, 'workspace' in filter);
}

function workspaceQuery(filter: LiveFilter, given: boolean): {workspace?: Name} {
  if (!given) return {};

  const {workspace} = filter;
  const valid = typeof workspace === 'string' || typeof workspace === 'bigint' || Number.isSafeInteger(workspace);
  if (!valid || workspace === '') throw new HeraldError('bad_request', 'workspace must be a name, or be left out');

  return {workspace};
}
