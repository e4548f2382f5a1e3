import { report, Target } from './target.js';
export { report };
export type HeraldEvent<Detail> = {
    type: string;
    detail: Detail;
    target: object;
    url?: string;
};
export type Listener<Detail> = ((event: Event & HeraldEvent<Detail>) => void) | {
    handleEvent: (event: Event & HeraldEvent<Detail>) => void;
};
/**
 * @param {Map<unknown, import('./types.js').Shows|undefined>} filters by listener; one without a filter shows all
 * @param {import('./types.js').Labels} labels
 */
export declare function anyShows(filters: Map<unknown, import('./types.js').Shows | undefined>, labels: import('./types.js').Labels): boolean;
/**
 * An `EventTarget` with typed events, and `on` as a shorter way to listen.
 *
 * @template {object} Map_ details by event
 */
export declare class Emitter<Map_ extends object> extends Target {
    #private;
    /**
     * Adds a listener for an event, such as `notification`. The listener is called with the event's value. Returns a
     * function that removes the listener.
     *
     * The client assumes that a `notification` listener displays every notification, and acknowledging a displayed
     * notification can cancel its email and push notification. If your listener displays only some notifications, pass a
     * `shows` filter so that the email and push notifications for the others are still sent. Your listener is still
     * called for every notification.
     *
     * @template {keyof Map_ & string} K
     * @param {K} type
     * @param {(detail: Map_[K]) => void} listener
     * @param {import('./types.js').Shows} [shows] A function that returns whether your listener displays a notification.
     *   It receives an object with the notification's `id`, `workspace`, `kind`, `about` and `ref`.
     * @returns {() => void}
     */
    on<K extends keyof Map_ & string>(type: K, listener: (detail: Map_[K]) => void, shows?: import('./types.js').Shows): () => void;
    /**
     * Returns whether any of your `notification` listeners would display a notification, according to their `shows`
     * filters. It returns `undefined` if there is no such listener and no listener has ever had a filter.
     *
     * @param {import('./types.js').Labels} [labels] An object with the notification's `id`, `workspace`, `kind`, `about`
     *   and `ref`.
     */
    shows(labels?: import('./types.js').Labels): boolean | undefined;
    /**
     * @template {keyof Map_ & string} K
     * @overload
     * @param {K} type
     * @param {Listener<Map_[K]>} listener
     * @param {boolean|{once?: boolean, signal?: AbortSignal, capture?: boolean, passive?: boolean}} [options]
     * @returns {void}
     */
    /**
     * @overload
     * @param {string} type
     * @param {Parameters<EventTarget['addEventListener']>[1]} listener
     * @param {Parameters<EventTarget['addEventListener']>[2]} [options]
     * @returns {void}
     */
    /** @param {[any, any, any?]} args */
    addEventListener<K extends keyof Map_ & string>(type: K, listener: Listener<Map_[K]>, options?: boolean | {
        once?: boolean;
        signal?: AbortSignal;
        capture?: boolean;
        passive?: boolean;
    }): void;
    /**
     * @template {keyof Map_ & string} K
     * @overload
     * @param {K} type
     * @param {Listener<Map_[K]>} listener
     * @param {boolean|{once?: boolean, signal?: AbortSignal, capture?: boolean, passive?: boolean}} [options]
     * @returns {void}
     */
    /**
     * @overload
     * @param {string} type
     * @param {Parameters<EventTarget['addEventListener']>[1]} listener
     * @param {Parameters<EventTarget['addEventListener']>[2]} [options]
     * @returns {void}
     */
    /** @param {[any, any, any?]} args */
    addEventListener(type: string, listener: Parameters<EventTarget['addEventListener']>[1], options?: Parameters<EventTarget['addEventListener']>[2]): void;
    /**
     * @template {keyof Map_ & string} K
     * @overload
     * @param {K} type
     * @param {Listener<Map_[K]>} listener
     * @param {boolean|{capture?: boolean}} [options]
     * @returns {void}
     */
    /**
     * @overload
     * @param {string} type
     * @param {Parameters<EventTarget['removeEventListener']>[1]} listener
     * @param {Parameters<EventTarget['removeEventListener']>[2]} [options]
     * @returns {void}
     */
    /** @param {[any, any, any?]} args */
    removeEventListener<K extends keyof Map_ & string>(type: K, listener: Listener<Map_[K]>, options?: boolean | {
        capture?: boolean;
    }): void;
    /**
     * @template {keyof Map_ & string} K
     * @overload
     * @param {K} type
     * @param {Listener<Map_[K]>} listener
     * @param {boolean|{capture?: boolean}} [options]
     * @returns {void}
     */
    /**
     * @overload
     * @param {string} type
     * @param {Parameters<EventTarget['removeEventListener']>[1]} listener
     * @param {Parameters<EventTarget['removeEventListener']>[2]} [options]
     * @returns {void}
     */
    /** @param {[any, any, any?]} args */
    removeEventListener(type: string, listener: Parameters<EventTarget['removeEventListener']>[1], options?: Parameters<EventTarget['removeEventListener']>[2]): void;
    /**
     * Calls the listeners. One that throws does not keep the others from the event.
     *
     * @protected
     * @template {keyof Map_ & string} K
     * @param {K} type
     * @param {Map_[K]} detail
     */
    protected emit<K extends keyof Map_ & string>(type: K, detail: Map_[K]): void;
}
