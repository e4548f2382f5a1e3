import type { Receipt } from './schema.js';
/** A failed call, or a webhook that is not authentic. */
export declare class HeraldError extends Error {
    name: string;
    /** The HTTP status, or 0 without a response. It is 200 if only some recipients or items failed. */
    readonly status: number;
    /** The gateway's `error`, or `network`, `cancelled`, `unexpected_response` or `invalid_webhook`. */
    readonly code: string;
    /** For people. */
    readonly detail: string;
    /** Whether the same call may succeed later. */
    readonly retryable: boolean;
    /** The seconds that the gateway asked to wait. */
    readonly retryAfter: number | undefined;
    /** Of a publish. Repeat the call with this key, and nobody gets the notification twice. */
    idempotencyKey: string | undefined;
    /** Of a publish: the results so far, in order. Those after them are unknown. */
    partial: Receipt | undefined;
    constructor(code: string, detail: string, more?: {
        status?: number;
        retryable?: boolean;
        retryAfter?: number;
        cause?: unknown;
    });
}
