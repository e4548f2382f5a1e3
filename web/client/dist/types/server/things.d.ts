/** Your name for a thing, or for an event within it. A number means its decimal string. */
export type Name = string | number | bigint;
export interface MuteOptions {
    /** The thing's workspace, matched exactly. Without it, the thing has none. */
    workspace?: string | number;
}
export interface UpdateFilter extends MuteOptions {
    /** One kind, which is added to `kinds`. `undefined` is rejected. */
    kind?: string;
    /** A final `*` makes a prefix. An empty array is rejected. */
    kinds?: readonly string[];
}
export interface RecallFilter extends UpdateFilter {
    /** Only this event. To select all, leave the field out: `undefined` is rejected. */
    ref?: Name;
}
export interface MuteFilter {
    /** This workspace, and things without one. With `about`, exactly this workspace. */
    workspace?: string | number;
    /** Only these things, up to 100. */
    about?: readonly Name[];
}
/** Is added to the timeout of a change for all users, whose duration grows with their number. */
export declare const ALL_USERS_WAIT_MS = 60000;
/** Rejects an `about` or `ref` that a request would leave out or garble, so that it would change other notifications. */
export declare function checkNames(selection: {
    about?: unknown;
    ref?: unknown;
}): void;
/** Rejects the filter of a recall, an edit or a mark if a part of it would be ignored, because that would select more. */
export declare function checkFilter(filter: object, known: readonly string[]): void;
/** Returns a filter's `kinds` together with its `kind`. */
export declare function kindsOf({ kind, kinds }: {
    kind?: string;
    kinds?: readonly string[];
}): readonly string[] | undefined;
/** Returns the query of a recall or an edit. The filter may also have these other fields. */
export declare function thingQuery(about: Name, filter: RecallFilter, others: readonly string[]): {
    about: Name;
    ref: Name | undefined;
    kind: readonly string[] | undefined;
    workspace: string | number | undefined;
};
