import type { WebhookEvent } from './schema.js';
/** The headers of a fetch Request, or of a Node request. */
export type WebhookHeaders = {
    get(name: string): string | null;
} | Record<string, string | string[] | undefined>;
export interface WebhookOptions {
    /** How far the webhook's time may be from now. The default is five minutes. */
    toleranceSeconds?: number;
}
/**
 * Returns the event of an authentic webhook, and otherwise throws a HeraldError with the code
 * `invalid_webhook`. `secrets` is the value of HERALD_WEBHOOK_SECRET: one or several, separated by
 * commas. `body` must be exactly what was received.
 */
export declare function verifyWebhook(secrets: string, body: string | Uint8Array | ArrayBuffer, headers: WebhookHeaders, options?: WebhookOptions): Promise<WebhookEvent>;
