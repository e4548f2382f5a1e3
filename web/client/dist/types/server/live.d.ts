import type { LiveAccess, LiveAccessResult, LiveAppend, LiveAppendResult, LiveUpdate, LiveUpdateResult } from './schema.js';
import type { Name } from './things.js';
import type { Transport } from './transport.js';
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
export declare function updateLive(transport: Transport, update: LiveUpdate, signal?: AbortSignal): Promise<LiveUpdateResult>;
export declare function appendLive(transport: Transport, addition: LiveAppend, signal?: AbortSignal): Promise<LiveAppendResult>;
export declare function changeLiveAccess(transport: Transport, access: LiveAccess, signal?: AbortSignal): Promise<LiveAccessResult>;
/** Returns the query that names one resource. */
export declare function resourceQuery(about: Name, where: LiveOptions): {
    about: Name;
    workspace?: Name;
};
/** Returns the query that selects a user's resources. Without a workspace, it selects all. */
export declare function filterQuery(filter: LiveFilter): {
    workspace?: Name;
};
