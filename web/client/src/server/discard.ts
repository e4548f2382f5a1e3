import {HeraldError} from './error.js';
import type {Name} from './things.js';

type OneOf<T> = {[K in keyof T]: Pick<T, K> & {[Other in Exclude<keyof T, K>]?: never}}[keyof T];

/**
 * A selection of messages for `discardMessages`.
 *
 * - Set exactly one of `workspace`, `noWorkspace` and `allWorkspaces`. `noWorkspace` selects the
 *   notifications that have no workspace.
 * - Set exactly one of `kind`, `noKind` and `allKinds`. `kind` is an exact name, not a prefix.
 *   `noKind` selects the notifications that have no kind, and `allKinds` leaves out locked email.
 * - To limit the period, set `since` and `before` to a `Date` or to Unix milliseconds. The default
 *   and the latest value of `before` is now.
 *
 * `undefined`, `null`, empty strings and unknown fields are rejected, so that a missing value can't
 * select something else.
 */
export type DiscardSelection =
  & OneOf<{workspace: Name; noWorkspace: true; allWorkspaces: true}>
  & OneOf<{kind: string; noKind: true; allKinds: true}>
  & {
    /** Only what was published at or after this time. A number is Unix milliseconds. */
    since?: number | Date;
    /** Only what was published before this time. By default, and at the latest, now. */
    before?: number | Date;
  };

type Fields = Record<string, unknown>;

const WORKSPACE_FIELDS = ['workspace', 'noWorkspace', 'allWorkspaces'] as const;
const KIND_FIELDS = ['kind', 'noKind', 'allKinds'] as const;
const TIME_FIELDS = ['since', 'before'];
const FIELDS = [...WORKSPACE_FIELDS, ...KIND_FIELDS, ...TIME_FIELDS];

/** Returns the body of a discard. */
export function discardBody(selection: DiscardSelection): Fields {
  if (typeof selection !== 'object' || selection === null) throw invalid('the selection must be an object, such as {workspace, kind}');

  const unknown = Object.keys(selection).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) throw invalid(`a discard has no field ${unknown}`);

  const given: Fields = selection;
  const body = {...choice(given, WORKSPACE_FIELDS), ...choice(given, KIND_FIELDS)};
  for (const field of TIME_FIELDS) {
    if (field in given) body[field] = milliseconds(field, given[field]);
  }

  return body;
}

/** Returns the body's field for the workspace or the kind. */
function choice(given: Fields, [name, none, all]: readonly [string, string, string]): Fields {
  const chosen = [name, none, all].filter((field) => field in given && given[field] !== false);
  if (chosen.length !== 1) throw invalid(`a discard needs exactly one of ${name}, ${none} and ${all}`);

  if (given[none] === true) return {[name]: null};
  if (given[all] === true) return {[all]: true};
  if (chosen[0] !== name) throw invalid(`${chosen[0]} must be true`);

  const value = given[name];
  const valid = typeof value === 'string' || typeof value === 'bigint' || Number.isSafeInteger(value);
  if (!valid || value === '') throw invalid(`${name} must be a name; for notifications without one, use ${none}`);

  return {[name]: String(value)};
}

function milliseconds(field: string, value: unknown): unknown {
  const time = value instanceof Date ? value.getTime() : value;
  if (!Number.isSafeInteger(time)) throw invalid(`${field} must be a valid Date, or Unix milliseconds`);

  return time;
}

function invalid(detail: string): HeraldError {
  return new HeraldError('bad_request', detail);
}
