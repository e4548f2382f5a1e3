/// <reference lib="esnext.disposable" preserve="true" />
import {utf8} from './bytes.js';
import {HeraldError} from './error.js';
import {encode} from './json.js';
import {resourceQuery} from './live.js';
import type {Duration} from './schema.js';
import {checkFilter} from './things.js';
import type {Name} from './things.js';
import {sleep} from './transport.js';
import type {CallOptions, Transport} from './transport.js';

/** The options for `liveWriter`. An unknown field is an error. */
export interface LiveWriterOptions extends CallOptions {
  /** The resource's workspace. The same name in another workspace, or in none, is another resource. */
  workspace?: Name;
  /** How long Herald keeps the whole list after each request, at most 30 days. */
  ttl?: Duration;
}

/** The limit of the JSON array, with its brackets and commas. */
const MAX_APPEND_BYTES = 64 << 10;
const MAX_WAITING_BYTES = 1 << 20;
const APPEND_INTERVAL_MS = 100;

/**
 * A queue that appends messages to one resource in order. Once a request has failed and its
 * retries have ended, it sends nothing more, and both methods fail with that error. `await using`
 * closes it for you.
 */
export class LiveWriter {
  readonly #send: (messages: string[]) => Promise<unknown>;

  #waiting: {json: string; bytes: number}[] = [];
  #waitingBytes = 0;
  #nextStart = 0;
  #closed = false;
  /** Is set while there is something to send, and never rejects. */
  #sending: Promise<void> | undefined;
  #failure: {error: unknown; thrown: boolean} | undefined;

  /** Use `Herald.liveWriter` to create a writer. */
  constructor(transport: Transport, about: Name, options: LiveWriterOptions) {
    checkFilter(options, ['workspace', 'ttl', 'signal']);

    const {workspace, ttl, signal} = options;
    const fields = encode({...resourceQuery(about, {workspace}), ttl}).slice(1, -1);

    this.#send = (messages) => {
      const body = `{${fields},"id":"${crypto.randomUUID()}","append":[${messages.join(',')}]}`;

      return transport.send({method: 'POST', path: '/live', body, signal});
    };
  }

  /**
   * Encodes a message as JSON and queues it, without waiting for the gateway. It throws the code
   * `too_large` if the message doesn't fit in a request, and `backlog_full` while 1 MiB is waiting.
   * A rejected message doesn't affect the others.
   */
  write(message: unknown): void {
    this.#throwFailure();
    if (this.#closed) throw new HeraldError('bad_request', 'the writer is closed');

    const json: string | undefined = encode(message);
    if (json === undefined) throw new HeraldError('bad_request', `the message is ${typeof message}, which JSON cannot represent`);

    const bytes = utf8(json).length;
    if (bytes + '[]'.length > MAX_APPEND_BYTES) throw new HeraldError('too_large', "the message doesn't fit in an append of 64 KiB");
    if (this.#waitingBytes >= MAX_WAITING_BYTES) throw new HeraldError('backlog_full', '1 MiB of messages is waiting to be sent', {retryable: true});

    this.#waiting.push({json, bytes});
    this.#waitingBytes += bytes;
    this.#sending ??= this.#sendAll();
  }

  /** Waits until Herald has stored every message. It leaves the resource as it is. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#sending;

    this.#throwFailure();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Throwing the error a second time would hide it in a SuppressedError.
    if (!this.#failure?.thrown) await this.close();
  }

  #throwFailure(): void {
    if (!this.#failure) return;

    this.#failure.thrown = true;
    throw this.#failure.error;
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const wait = this.#nextStart - performance.now();
        if (wait > 0) await sleep(Math.ceil(wait));

        this.#nextStart = performance.now() + APPEND_INTERVAL_MS;
        await this.#send(this.#takeBatch());
      }
    } catch (error) {
      this.#failure = {error, thrown: false};
    }

    this.#sending = undefined;
  }

  #takeBatch(): string[] {
    const batch: string[] = [];
    let size = '['.length;

    for (const {json, bytes} of this.#waiting) {
      size += bytes + 1; // a comma or the closing bracket
      if (size > MAX_APPEND_BYTES) break;

      batch.push(json);
      this.#waitingBytes -= bytes;
    }

    this.#waiting.splice(0, batch.length);

    return batch;
  }
}
