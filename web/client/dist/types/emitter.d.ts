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
     * Calls the listener with the event's detail, until the returned function is called. A listener for `notification`
     * that displays only some passes `shows`, so that the others keep their e-mail and push. That is a function of a
     * notification's `id`, `workspace`, `kind`, `about` and `ref`. The listener still gets all.
     *
     * @template {keyof Map_ & string} K
     * @param {K} type
     * @param {(detail: Map_[K]) => void} listener
     * @param {import('./types.js').Shows} [shows]
     * @returns {() => void}
     */
    on<K extends keyof Map_ & string>(type: K, listener: (detail: Map_[K]) => void, shows?: import('./types.js').Shows): () => void;
    /**
     * Whether a listener displays such a notification. It is undefined if there is none, and none has had a filter.
     *
     * @param {import('./types.js').Labels} [labels]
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
