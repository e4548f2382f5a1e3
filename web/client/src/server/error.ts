import type {Receipt} from './schema.js';

/** The error of a failed call, or of a webhook request that isn't authentic. */
export class HeraldError extends Error {
  override name = 'HeraldError';
  /**
   * The HTTP status, or 0 if there was no response. It is 200 if only some recipients or items
   * failed.
   */
  readonly status: number;
  /**
   * The gateway's error code, such as `not_found`, or one of the SDK's own: `network`, `cancelled`,
   * `unexpected_response` and `invalid_webhook`.
   */
  readonly code: string;
  /** An explanation for people to read. */
  readonly detail: string;
  /** Whether the same call may succeed later. */
  readonly retryable: boolean;
  /** How long the gateway asked you to wait, in seconds. */
  readonly retryAfter: number | undefined;
  /**
   * The key that `notify` or `notifyBatch` used. Repeat the call with this key, and no inbox gets
   * the notification twice.
   */
  idempotencyKey: string | undefined;
  /**
   * The results that `notify` or `notifyBatch` received before it failed, in order. The outcome of
   * any later recipients or items is unknown.
   */
  partial: Receipt | undefined;

  /** The SDK creates these errors. You only need the constructor to imitate one in a test. */
  constructor(code: string, detail: string, more: {status?: number; retryable?: boolean; retryAfter?: number; cause?: unknown} = {}) {
    super(`${code}: ${detail}`, 'cause' in more ? {cause: more.cause} : {});
    this.status = more.status ?? 0;
    this.code = code;
    this.detail = detail;
    this.retryable = more.retryable ?? false;
    this.retryAfter = more.retryAfter;
  }
}
