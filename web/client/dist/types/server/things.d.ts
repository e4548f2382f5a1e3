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
    noWorkspace: true | undefined;
};
