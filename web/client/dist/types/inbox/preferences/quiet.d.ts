export type QuietHours = import('./rules.js').QuietHours;
/** The switch for quiet hours, and their times and zone. */
export declare class Quiet {
    #private;
    node: HTMLDivElement;
    /**
     * @param {(name: string) => string} text
     * @param {(hours: QuietHours|null) => void} save
     */
    constructor(text: (name: string) => string, save: (hours: QuietHours | null) => void);
    /**
     * @param {QuietHours|undefined} hours
     * @param {boolean} loaded
     */
    draw(hours: QuietHours | undefined, loaded: boolean): void;
}
