export type QuietHours = {
    from: string;
    to: string;
    timezone?: string;
};
export type Stored = Omit<import('herald-client').Preferences, 'type'>;
export type Schedule = import('herald-client').Schedule;
export type Kind = {
    kind: string;
    label?: string | Record<string, string>;
    locked?: boolean;
    lockedChannels?: string[];
    ignoreMutes?: boolean;
    emailOnly?: boolean;
    channels?: string[];
    default?: Record<string, boolean>;
};
export type Options = {
    channels: string[];
    schedules: Schedule[];
    timezone: string;
    workspaceName?: string;
    /**
     * if e-mail cannot reach the user
     */
    address?: 'missing' | 'suppressed';
    /**
     * that have subscribed to Web Push
     */
    browsers?: number;
    /**
     * those whose preferences turn e-mail off
     */
    workspacesOff?: {
        id: string;
        name?: string;
        partly?: boolean;
    }[];
    /**
     * those that have preferences
     */
    workspacesChanged?: {
        id: string;
        name?: string;
        schedules?: Schedule[];
        emailSchedule?: Record<string, Schedule>;
        switches?: boolean;
    }[];
    /**
     * the patterns whose `immediate` only exempts them from a wider schedule
     */
    asPublished?: string[];
    /**
     * by channel
     */
    labels?: Record<string, Kind['label']>;
    /**
     * in seconds
     */
    longestPause?: number;
    /**
     * in seconds
     */
    pauseSummaryEvery?: number;
    /**
     * further schedules to offer
     */
    intervals?: Schedule[];
    timezoneSource?: 'contact' | 'quietHours' | 'timezone' | 'default';
};
export type Context = {
    /**
     * the general preferences, if the stored ones are a workspace's
     */
    general?: Stored;
    /**
     * absent until the preferences have loaded
     */
    options?: Options;
    /**
     * those of `general`
     */
    generalOptions?: Options;
};
export type Patch = {
    muted?: string[] | null;
    channels?: Record<string, Record<string, boolean | null> | null> | null;
    quietHours?: Partial<QuietHours> | null;
    emailSchedule?: Record<string, Schedule | null> | null;
    digestAt?: string | null;
    pausedUntil?: string | null;
    pausedDays?: string[] | null;
    timezone?: string | null;
};
export type Switch = {
    on: boolean;
    /**
     * some of the row's kinds are on and some are off
     */
    mixed: boolean;
    /**
     * the channel is locked or not offered, or the kind is muted and so no other channel gets it
     */
    disabled: boolean;
    /**
     * the gateway has the channel, and the catalogue does not rule it out
     */
    offered: boolean;
    /**
     * in a workspace: it follows the general preferences
     */
    inherited: boolean;
};
export type Timing = {
    /**
     * for exactly this row
     */
    chosen: Schedule | '';
    /**
     * from a wider row or the general preferences; it applies if nothing is chosen
     */
    inherited: Schedule | '';
};
export type Row = {
    /**
     * a pattern; `*` stands for all rows
     */
    kind: string;
    label: Kind['label'];
    locked: boolean;
    channels: Record<string, Switch>;
    /**
     * by a link in an e-mail
     */
    unsubscribed: boolean;
    /**
     * in a workspace: the row has switches of its own
     */
    resettable: boolean;
    /**
     * absent if its e-mail is off, locked or not offered; for `*`, if that holds for all rows
     */
    schedule?: Timing;
};
/**
 * @typedef {{from: string, to: string, timezone?: string}} QuietHours
 * @typedef {Omit<import('herald-client').Preferences, 'type'>} Stored
 * @typedef {import('herald-client').Schedule} Schedule
 * @typedef {{kind: string, label?: string|Record<string, string>, locked?: boolean, lockedChannels?: string[], ignoreMutes?: boolean, emailOnly?: boolean, channels?: string[], default?: Record<string, boolean>}} Kind
 *
 * @typedef {object} Options what the gateway can do
 * @property {string[]} channels
 * @property {Schedule[]} schedules
 * @property {string} timezone
 * @property {string} [workspaceName]
 * @property {'missing'|'suppressed'} [address] if e-mail cannot reach the user
 * @property {number} [browsers] that have subscribed to Web Push
 * @property {{id: string, name?: string, partly?: boolean}[]} [workspacesOff] those whose preferences turn e-mail off
 * @property {{id: string, name?: string, schedules?: Schedule[], emailSchedule?: Record<string, Schedule>, switches?: boolean}[]} [workspacesChanged] those that have preferences
 * @property {string[]} [asPublished] the patterns whose `immediate` only exempts them from a wider schedule
 * @property {Record<string, Kind['label']>} [labels] by channel
 * @property {number} [longestPause] in seconds
 * @property {number} [pauseSummaryEvery] in seconds
 * @property {Schedule[]} [intervals] further schedules to offer
 * @property {'contact'|'quietHours'|'timezone'|'default'} [timezoneSource]
 *
 * @typedef {object} Context
 * @property {Stored} [general] the general preferences, if the stored ones are a workspace's
 * @property {Options} [options] absent until the preferences have loaded
 * @property {Options} [generalOptions] those of `general`
 *
 * @typedef {object} Patch a JSON merge patch
 * @property {string[]|null} [muted]
 * @property {Record<string, Record<string, boolean|null>|null>|null} [channels]
 * @property {Partial<QuietHours>|null} [quietHours]
 * @property {Record<string, Schedule|null>|null} [emailSchedule]
 * @property {string|null} [digestAt]
 * @property {string|null} [pausedUntil]
 * @property {string[]|null} [pausedDays]
 * @property {string|null} [timezone]
 *
 * @typedef {object} Switch
 * @property {boolean} on
 * @property {boolean} mixed some of the row's kinds are on and some are off
 * @property {boolean} disabled the channel is locked or not offered, or the kind is muted and so no other channel gets it
 * @property {boolean} offered the gateway has the channel, and the catalogue does not rule it out
 * @property {boolean} inherited in a workspace: it follows the general preferences
 *
 * @typedef {object} Timing when a row's e-mail is sent; `''` is as the app has published it
 * @property {Schedule|''} chosen for exactly this row
 * @property {Schedule|''} inherited from a wider row or the general preferences; it applies if nothing is chosen
 *
 * @typedef {object} Row
 * @property {string} kind a pattern; `*` stands for all rows
 * @property {Kind['label']} label
 * @property {boolean} locked
 * @property {Record<string, Switch>} channels
 * @property {boolean} unsubscribed by a link in an e-mail
 * @property {boolean} resettable in a workspace: the row has switches of its own
 * @property {Timing} [schedule] absent if its e-mail is off, locked or not offered; for `*`, if that holds for all rows
 */
export declare const ALL = "*";
/** The channels that the panel has texts for, in the order of their columns. The gateway can name more. */
export declare const CHANNELS: string[];
/** The channels that are offered whether or not the gateway names them in `extraChannels`. */
export declare const USUAL: string[];
/**
 * The patterns that cover a kind or a narrower pattern, the closest first.
 *
 * @param {string} kind
 */
export declare function covering(kind: string): string[];
/**
 * What a user wants for each kind or pattern, apart from muted things.
 *
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {Context} [context]
 */
export declare function wishes(stored: Stored, kinds: Kind[], { general, options, generalOptions }?: Context): {
    catalogue: Map<string, Kind>;
    own: {
        chosen: Map<string, Record<string, boolean>>;
        schedules: Map<string, "" | import("herald-client").Schedule>;
        switchFor: (kind: string, channel: string) => boolean | undefined;
        unsubscribed: string[];
        switched: string[];
    };
    patterns: string[];
    locks: (kind: string, channel: string) => boolean;
    offers: (kind: string, channel: string) => boolean;
    onlyBy: (kind: string, channel: string) => boolean;
    inWorkspace: (kind: string, channel: string) => boolean | undefined;
    offBy: (kind: string, channel: string) => '' | 'workspace' | 'user' | 'catalogue';
    timing: (kind: string) => Timing;
    schedule: (kind: string) => Schedule | '';
    unsubscribed: string[];
    unsubscribesOf: (kind: string) => string[];
};
/**
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {string[]} [names] the channels of each row
 * @param {Context} [context]
 * @returns {Row[]} `*`, the catalogue, and the other stored patterns
 */
export declare function rowsOf(stored: Stored, kinds: Kind[], names?: string[], context?: Context): Row[];
/**
 * Whether a channel is off in every row that the user can switch. Kinds that a catalogue leaves out do not count.
 *
 * @param {{rows: Row[], kinds: Kind[]}} snapshot
 * @param {string} channel
 */
export declare function allOff({ rows, kinds }: {
    rows: Row[];
    kinds: Kind[];
}, channel: string): boolean;
/**
 * The rows whose e-mail the catalogue locks.
 *
 * @param {Row[]} rows
 */
export declare const alwaysMailed: (rows: Row[]) => Row[];
/**
 * The entries of the catalogue that reach a user who has muted their thing.
 *
 * @param {Kind[]} kinds
 */
export declare function ignoringMutes(kinds: Kind[]): Kind[];
/**
 * The patch that makes a workspace's row, or with `*` every row, follow the general switches again.
 *
 * @param {Stored} stored
 * @param {string} kind
 * @returns {Patch}
 */
export declare function resetPatch({ muted }: Stored, kind: string): Patch;
/**
 * The patch that switches a channel in one row and in no other or, for `*`, in all rows. Turning e-mail on also
 * ends the unsubscribes of kinds that have no entry but this row.
 *
 * @param {Stored} stored
 * @param {Kind[]} kinds
 * @param {string} kind
 * @param {string} channel
 * @param {boolean} on
 * @param {Context} [context]
 * @returns {Patch}
 */
export declare function switchPatch(stored: Stored, kinds: Kind[], kind: string, channel: string, on: boolean, context?: Context): Patch;
/**
 * The options after a patch, which ends the exemption of each pattern whose schedule it names.
 *
 * @param {Options|undefined} options
 * @param {Patch} patch
 */
export declare function optionsAfter(options: Options | undefined, { emailSchedule }: Patch): Options | undefined;
/**
 * Applies a JSON merge patch. Like the gateway, it drops objects that become empty.
 *
 * @param {any} target
 * @param {any} patch
 * @returns {any}
 */
export declare function merge(target: any, patch: any): any;
/**
 * The merge patch that does what two do in turn.
 *
 * @param {any} target to which the first applies
 * @param {any} first
 * @param {any} second
 * @returns {any}
 */
export declare function compose(target: any, first: any, second: any): any;
