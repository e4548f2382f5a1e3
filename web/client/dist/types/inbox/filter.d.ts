/**
 * Which notifications are meant, by the rules of `GET /inbox`.
 *
 * @typedef {object} Filter
 * @property {string} [workspace] those of this workspace, and those without one
 * @property {string[]} [kinds] a final `*` makes one a prefix
 */
export type Filter = {
    /**
     * those of this workspace, and those without one
     */
    workspace?: string;
    /**
     * a final `*` makes one a prefix
     */
    kinds?: string[];
};
/**
 * @param {Filter} filter
 * @param {{workspace?: string, kind?: string}} n
 */
export declare function selects({ workspace, kinds }: Filter, { workspace: own, kind }: {
    workspace?: string;
    kind?: string;
}): boolean;
