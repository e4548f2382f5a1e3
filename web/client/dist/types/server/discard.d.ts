import type { Name } from './things.js';
type OneOf<T> = {
    [K in keyof T]: Pick<T, K> & {
        [Other in Exclude<keyof T, K>]?: never;
    };
}[keyof T];
/**
 * Selects notifications by exactly one field for the workspace, and one for the kind. `noWorkspace` and `noKind` select
 * those without one. `kind` is an exact name, and `allKinds` leaves out locked e-mail.
 *
 * `undefined`, `null`, `''` and unknown fields are rejected, so that a missing value cannot select something else.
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
