import type { Name } from './things.js';
type OneOf<T> = {
    [K in keyof T]: Pick<T, K> & {
        [Other in Exclude<keyof T, K>]?: never;
    };
}[keyof T];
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
export type DiscardSelection = OneOf<{
    workspace: Name;
    noWorkspace: true;
    allWorkspaces: true;
}> & OneOf<{
    kind: string;
    noKind: true;
    allKinds: true;
}> & {
    /** Only what was published at or after this time. A number is Unix milliseconds. */
    since?: number | Date;
    /** Only what was published before this time. By default, and at the latest, now. */
    before?: number | Date;
};
type Fields = Record<string, unknown>;
/** Returns the body of a discard. */
export declare function discardBody(selection: DiscardSelection): Fields;
export {};
