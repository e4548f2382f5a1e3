import type { WebhookEvent } from './schema.js';
/**
 * The headers of a webhook request: the `Headers` of a fetch `Request`, or the plain object of a
 * Node request.
 */
export type WebhookHeaders = {
    get(name: string): string | null;
} | Record<string, string | string[] | undefined>;
/** The options for `verifyWebhook`. */
export interface WebhookOptions {
    /**
     * How far the request's timestamp may be from the current time, in seconds. The default is five
     * minutes.
     */
    toleranceSeconds?: number;
}
/**
 * Checks that a webhook request comes from Herald, and parses its event.
 *
 * It fails with the code `invalid_webhook` if the signature doesn't match, or if the request's
 * timestamp is too far from the current time.
 *
 * @param secrets The value of `HERALD_WEBHOOK_SECRET`, or a custom channel's `secret`: one secret,
 *   or several separated by commas.
 * @param body The request's body exactly as it arrived, not parsed JSON.
 * @param headers The request's headers.
 * @param options How old the request may be.
 * @returns The event.
 * @example
 * ```ts
 * const event = await verifyWebhook(secret, body, headers);
 * console.log(event.id, event.type, event.data.userId);
 * ```
 */
export declare function verifyWebhook(secrets: string, body: string | Uint8Array | ArrayBuffer, headers: WebhookHeaders, options?: WebhookOptions): Promise<WebhookEvent>;
