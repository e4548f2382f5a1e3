import {HeraldError} from './error.js';

/**
 * Your own name for a resource, an event, a workspace or a topic. A number means the same as its
 * decimal string.
 */
export type Name = string | number | bigint;

/** The workspace of a resource, for `mute` and `unmute`. */
export interface MuteOptions {
  /**
   * The resource's workspace, which must match exactly. Leave it out only if the resource has no
   * workspace.
   */
  workspace?: string | number;
  /**
   * Says that the resource has no workspace. Without it, the call fails with the code
   * `workspace_required` if the name is in use only in workspaces.
   */
  noWorkspace?: boolean;
}

/** The workspace of a scheduled notification, for `cancelScheduledByKey`. */
export interface ScheduleKeyOptions {
  /**
   * The notification's workspace, which must match exactly. Leave it out only if the notification
   * has no workspace.
   */
  workspace?: string | number;
  /**
   * Says that the notification has no workspace. Without it, the call fails with the code
   * `workspace_required` if the name is in use only in workspaces.
   */
  noWorkspace?: boolean;
}

/** A selection of a resource's notifications for `updateAbout`. An unknown field is an error. */
export interface UpdateFilter extends MuteOptions {
  /**
   * Selects one kind, in addition to those in `kinds`. An empty string or an explicit `undefined`
   * is rejected.
   */
  kind?: string;
  /**
   * Selects these kinds. A final `*` matches every kind that starts with the text before it. An
   * empty list is rejected.
   */
  kinds?: readonly string[];
}

/**
 * A selection of a resource's notifications for `recallAbout` and `recallAboutForUser`. An unknown
 * field is an error.
 */
export interface RecallFilter extends UpdateFilter {
  /**
   * Selects one event, such as `comment:9`. To select all events, leave it out. An explicit
   * `undefined` is rejected.
   */
  ref?: Name;
}

/** A selection of muted resources for `listMutes`. */
export interface MuteFilter {
  /**
   * Selects this workspace, and resources that have no workspace. Together with `about`, it selects
   * exactly this workspace.
   */
  workspace?: string | number;
  /** Selects only these resources, up to 100. */
  about?: readonly Name[];
}

/** Is added to the timeout of a change for all users, whose duration grows with their number. */
export const ALL_USERS_WAIT_MS = 60_000;

/** Rejects an `about` or `ref` that a request would leave out or garble, so that it would change other notifications. */
export function checkNames(selection: {about?: unknown; ref?: unknown}): void {
  for (const field of ['about', 'ref'] as const) {
    const name = selection[field];
    const valid = typeof name === 'string' || typeof name === 'bigint' || Number.isSafeInteger(name);
    if (field in selection && !valid) throw new HeraldError('bad_request', `${field} must be a string, a BigInt, or an integer below 2^53`);
  }
}

/** Rejects the filter of a recall, an edit or a mark if a part of it would be ignored, because that would select more. */
export function checkFilter(filter: object, known: readonly string[]): void {
  if (typeof filter !== 'object' || filter === null) throw new HeraldError('bad_request', `the filter must be an object with ${known.join(', ')}`);

  const unknown = Object.keys(filter).find((field) => !known.includes(field));
  if (unknown !== undefined) throw new HeraldError('bad_request', `the filter has no field ${unknown}, so nothing was changed; it takes ${known.join(', ')}`);

  if ('kind' in filter && !String(filter.kind ?? '')) throw new HeraldError('bad_request', 'kind must not be empty; to select all kinds, leave the field out');

  checkNames(filter);
}

/** Returns a filter's `kinds` together with its `kind`. */
export function kindsOf({kind, kinds}: {kind?: string; kinds?: readonly string[]}): readonly string[] | undefined {
  return kind == null ? kinds : [kinds ?? [], kind].flat();
}

/** Returns the query of a recall or an edit. The filter may also have these other fields. */
export function thingQuery(about: Name, filter: RecallFilter, others: readonly string[]) {
  checkFilter(filter, ['kind', 'kinds', 'workspace', 'noWorkspace', ...others]);
  checkNames({about});
  if (filter.kinds?.length === 0) throw new HeraldError('bad_request', 'kinds must not be empty');

  return {about, ref: filter.ref, kind: kindsOf(filter), workspace: filter.workspace, noWorkspace: filter.noWorkspace || undefined};
}
