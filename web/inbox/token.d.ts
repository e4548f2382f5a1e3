export type Host = Element & {
    options: import('herald-client').Options;
};
/** @typedef {Element & {options: import('herald-client').Options}} Host */
/**
 * Returns the options for an element's own client. That client always calls the element's newest token function.
 *
 * @param {Host} element
 * @returns {import('herald-client').Options}
 */
export declare function clientOptions(element: Host): import('herald-client').Options;
/**
 * Has a client check a new token function, which may be another user's. An app that sets `user` says so itself.
 *
 * @param {import('herald-client').Herald|null|undefined} herald
 * @param {unknown} previous the last value of the option `token`
 * @param {import('herald-client').Options} options
 */
export declare function followToken(herald: import('herald-client').Herald | null | undefined, previous: unknown, { token, user }: import('herald-client').Options): void;
