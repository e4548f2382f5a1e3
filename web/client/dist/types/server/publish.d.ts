import type { Notification, Receipt } from './schema.js';
import type { CallOptions, Transport } from './transport.js';
/** The options for `notify` and `notifyBatch`. */
export interface NotifyOptions extends CallOptions {
    /**
     * Your own key for this call. It makes it safe to repeat the whole call, for example after a
     * crash. The default is a random key.
     */
    idempotencyKey?: string;
    /**
     * How long to wait for one of the user's devices to acknowledge the notification, in
     * milliseconds. The maximum is 30 seconds. It requires a single `userId`.
     */
    waitForAckMs?: number;
    /** A W3C trace context, which travels with the notification. */
    traceparent?: string;
}
export declare function notify(transport: Transport, chunkSize: number, notification: Notification, options: NotifyOptions): Promise<Receipt>;
export declare function notifyBatch(transport: Transport, chunkSize: number, notifications: readonly Notification[], options: NotifyOptions): Promise<Receipt>;
