export type Schedule = import('./rules.js').Schedule;
/** @param {import('./rules.js').Row} row */
export declare const scheduleOf: ({ schedule }: import('./rules.js').Row) => "" | import("herald-client").Schedule | undefined;
/**
 * Fills a row's menu of schedules. What the row inherits is one of the choices, so that none is listed twice.
 *
 * @param {HTMLSelectElement} select
 * @param {import('./rules.js').Timing} timing
 * @param {Schedule[]} schedules
 * @param {(name: string) => string} text
 * @param {(schedule: Schedule|'') => void} change
 */
export declare function drawSchedule(select: HTMLSelectElement, { chosen, inherited }: import('./rules.js').Timing, schedules: Schedule[], text: (name: string) => string, change: (schedule: Schedule | '') => void): void;
/** When digests come. */
export declare class Schedules {
    #private;
    node: HTMLDivElement;
    /**
     * @param {(name: string) => string} text
     * @param {(digestAt: string) => void} saveTime
     */
    constructor(text: (name: string) => string, saveTime: (digestAt: string) => void);
    /**
     * @param {import('./rules.js').Row[]} rows none if the table has no e-mail
     * @param {import('./rules.js').Options|undefined} options
     * @param {string|undefined} digestAt
     */
    draw(rows: import('./rules.js').Row[], options: import('./rules.js').Options | undefined, digestAt: string | undefined): void;
}
