/// <reference lib="esnext.disposable" preserve="true" />
import type { Duration } from './schema.js';
import type { Name } from './things.js';
import type { CallOptions, Transport } from './transport.js';
/** The options for `liveWriter`. An unknown field is an error. */
export interface LiveWriterOptions extends CallOptions {
    /** The resource's workspace. The same name in another workspace, or in none, is another resource. */
    workspace?: Name;
    /** How long Herald keeps the whole list after each request, at most 30 days. */
    ttl?: Duration;
}
/**
 * A queue that appends messages to one resource in order. Once a request has failed and its
 * retries have ended, it sends nothing more, and both methods fail with that error. `await using`
 * closes it for you.
 */
export declare class LiveWriter {
    #private;
    /** Use `Herald.liveWriter` to create a writer. */
    constructor(transport: Transport, about: Name, options: LiveWriterOptions);
    /**
     * Encodes a message as JSON and queues it, without waiting for the gateway. It throws the code
     * `too_large` if the message doesn't fit in a request, and `backlog_full` while 1 MiB is waiting.
     * A rejected message doesn't affect the others.
     */
    write(message: unknown): void;
    /** Waits until Herald has stored every message. It leaves the resource as it is. */
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
