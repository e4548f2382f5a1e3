import type { Notification, Receipt } from './schema.js';
import type { CallOptions, Transport } from './transport.js';
export interface NotifyOptions extends CallOptions {
    /** Makes it safe to repeat the whole call, for example after a crash. The default is a random key. */
    idempotencyKey?: string;
    /** Waits up to this long, at most 30 s, for a device to acknowledge it. Needs one `userId`. */
    waitForAckMs?: number;
    /** W3C trace context, which travels with the notification. */
    traceparent?: string;
}
export declare function notify(transport: Transport, chunkSize: number, notification: Notification, options: NotifyOptions): Promise<Receipt>;
export declare function notifyBatch(transport: Transport, chunkSize: number, notifications: readonly Notification[], options: NotifyOptions): Promise<Receipt>;
