/*! herald-client | MIT */

// src/server/bytes.ts
var utf8 = (text) => new TextEncoder().encode(text);
var base64 = (bytes) => btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""));
function fromBase64(text) {
  try {
    return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  } catch {
    return new Uint8Array();
  }
}
var hmacKey = (secret, bits) => crypto.subtle.importKey("raw", secret, { name: "HMAC", hash: `SHA-${bits}` }, false, ["sign"]);

// src/server/error.ts
var HeraldError = class extends Error {
  name = "HeraldError";
  /**
   * The HTTP status, or 0 if there was no response. It is 200 if only some recipients or items
   * failed.
   */
  status;
  /**
   * The gateway's error code, such as `not_found`, or one of the SDK's own: `network`, `cancelled`,
   * `unexpected_response` and `invalid_webhook`.
   */
  code;
  /** An explanation for people to read. */
  detail;
  /** Whether the same call may succeed later. */
  retryable;
  /** How long the gateway asked you to wait, in seconds. */
  retryAfter;
  /**
   * The key that `notify` or `notifyBatch` used. Repeat the call with this key, and no inbox gets
   * the notification twice.
   */
  idempotencyKey;
  /**
   * The results that `notify` or `notifyBatch` received before it failed, in order. The outcome of
   * any later recipients or items is unknown.
   */
  partial;
  /** The SDK creates these errors. You only need the constructor to imitate one in a test. */
  constructor(code, detail, more = {}) {
    super(`${code}: ${detail}`, "cause" in more ? { cause: more.cause } : {});
    this.status = more.status ?? 0;
    this.code = code;
    this.detail = detail;
    this.retryable = more.retryable ?? false;
    this.retryAfter = more.retryAfter;
  }
};

// src/server/attachments.ts
var MAX_FILE_BYTES = 512 << 10;
var MAX_SENT_FILE_BYTES = 768 << 10;
function checkFiles({ email }, item) {
  if (!Array.isArray(email?.attachments)) return;
  const size = email.attachments.reduce((sum, file) => sum + bytesOf(file.content).length, 0);
  if (size <= (item === void 0 ? MAX_FILE_BYTES : MAX_SENT_FILE_BYTES)) return;
  const prefix = item === void 0 ? "" : `notifications[${item}].`;
  const problem = `have ${size} bytes together; the limit is ${MAX_FILE_BYTES}: send a link instead`;
  throw new HeraldError("too_large", `${prefix}email.attachments ${problem}`, { status: 413 });
}
function withEncodedFiles(email) {
  if (!Array.isArray(email.attachments)) return email;
  const attachments = email.attachments.map((file) => ({ ...file, content: base64(bytesOf(file.content)) }));
  return { ...email, attachments };
}
function bytesOf(content) {
  if (ArrayBuffer.isView(content)) return new Uint8Array(content.buffer, content.byteOffset, content.byteLength);
  if (content instanceof ArrayBuffer) return new Uint8Array(content);
  throw new TypeError("an attachment's content must be bytes, such as a Buffer: for text, use new TextEncoder().encode(text)");
}

// src/server/data-urls.ts
var START_TAG = /<[a-zA-Z](?:[^=>]+|=\s*(?:"[^"]*"|'[^']*')?)*/g;
var ATTRIBUTE = /=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)/g;
var IN_STYLE = /url\(\s*(?:&quot;|["'])?data:[^)]*\)?/gi;
var EMBEDDED = /data:[\w+.-]*(?:\/[\w+.-]*)?;base64,[a-z\d+/=]*/gi;
var IS_DATA = /^=\s*["']?\s*data:[\w+.-]*[/,;]/i;
function withoutData(email) {
  if (typeof email.html !== "string" || !/data:/i.test(email.html)) return email;
  return { ...email, html: email.html.replace(START_TAG, (tag) => tag.replace(ATTRIBUTE, emptyAttribute)) };
}
function emptyAttribute(value) {
  if (IS_DATA.test(value)) return '="data:,"';
  return value.replace(IN_STYLE, (url) => url.endsWith(")") ? "url()" : url).replace(EMBEDDED, "data:,");
}

// src/server/json.ts
function encode(value) {
  return JSON.stringify(value, (_, v) => {
    if (typeof v === "bigint") return String(v);
    if (v instanceof Set) return [...v];
    return v instanceof Map ? Object.fromEntries(v) : v;
  });
}

// src/server/chunks.ts
var MAX_RECIPIENTS = 1e3;
var MAX_MEMBERS = 1e4;
var MAX_VOLUME = 8 << 20;
var MAX_ITEMS_BYTES = (1 << 20) - '{"notifications":[]}'.length;
var MIN_HALVED_CHUNK = 16;
function chunks(list, size) {
  return Array.from({ length: Math.ceil(list.length / size) }, (_, i) => list.slice(i * size, (i + 1) * size));
}
function distinct(ids) {
  if (!Array.isArray(ids)) throw new TypeError("userIds must be an array");
  return [...new Map(ids.map((id) => [String(id), id])).values()];
}
function split(given, item, chunkSize) {
  const notification = given.email ? { ...given, email: withEncodedFiles(withoutData(given.email)) } : given;
  const { userIds, ...rest } = notification;
  const size = utf8(encode({ ...rest, email: void 0 })).length;
  if (!Array.isArray(userIds) || rest.userId != null || rest.topics || rest.everyone) {
    return [{ item, json: encode(notification), recipients: 1, volume: size }];
  }
  const users = distinct(userIds);
  const recipients = new Set(users.map(String));
  const pieces = [];
  let count = Math.max(1, Math.min(chunkSize, Math.floor(MAX_VOLUME / size)));
  for (let start = 0; start < users.length; ) {
    const ids = users.slice(start, start + count);
    const json = encode({ userIds: ids, ...rest, ...rest.email?.readers && { email: forChunk(rest.email, ids, recipients) } });
    if (rest.email && utf8(json).length >= MAX_ITEMS_BYTES && count > MIN_HALVED_CHUNK) {
      count = Math.floor(count / 2);
      continue;
    }
    pieces.push({ item, json, recipients: ids.length, volume: size * ids.length });
    start += ids.length;
  }
  return pieces;
}
function forChunk(email, ids, recipients) {
  const chunk = new Set(ids.map(String));
  const all = email.readers instanceof Map ? [...email.readers] : Object.entries(email.readers ?? {});
  return { ...email, readers: Object.fromEntries(all.filter(([id]) => chunk.has(String(id)) || !recipients.has(String(id)))) };
}
function pack(pieces, chunkSize) {
  const batches = [];
  let [recipients, volume, bytes] = [Infinity, 0, 0];
  for (const piece of pieces) {
    const size = utf8(piece.json).length + 1;
    if (size > MAX_ITEMS_BYTES) throw new HeraldError("too_large", `notifications[${piece.item}] is larger than a request may be; nothing was sent`);
    [recipients, volume, bytes] = [recipients + piece.recipients, volume + piece.volume, bytes + size];
    if (recipients > chunkSize || volume > MAX_VOLUME || bytes > MAX_ITEMS_BYTES) {
      batches.push([]);
      [recipients, volume, bytes] = [piece.recipients, piece.volume, size];
    }
    batches[batches.length - 1].push(piece);
  }
  return batches;
}

// src/server/discard.ts
var WORKSPACE_FIELDS = ["workspace", "noWorkspace", "allWorkspaces"];
var KIND_FIELDS = ["kind", "noKind", "allKinds"];
var TIME_FIELDS = ["since", "before"];
var FIELDS = [...WORKSPACE_FIELDS, ...KIND_FIELDS, ...TIME_FIELDS];
function discardBody(selection) {
  if (typeof selection !== "object" || selection === null) throw invalid("the selection must be an object, such as {workspace, kind}");
  const unknown = Object.keys(selection).find((field) => !FIELDS.includes(field));
  if (unknown !== void 0) throw invalid(`a discard has no field ${unknown}`);
  const given = selection;
  const body = { ...choice(given, WORKSPACE_FIELDS), ...choice(given, KIND_FIELDS) };
  for (const field of TIME_FIELDS) {
    if (field in given) body[field] = milliseconds(field, given[field]);
  }
  return body;
}
function choice(given, [name, none, all]) {
  const chosen = [name, none, all].filter((field) => field in given && given[field] !== false);
  if (chosen.length !== 1) throw invalid(`a discard needs exactly one of ${name}, ${none} and ${all}`);
  if (given[none] === true) return { [name]: null };
  if (given[all] === true) return { [all]: true };
  if (chosen[0] !== name) throw invalid(`${chosen[0]} must be true`);
  const value = given[name];
  const valid = typeof value === "string" || typeof value === "bigint" || Number.isSafeInteger(value);
  if (!valid || value === "") throw invalid(`${name} must be a name; for notifications without one, use ${none}`);
  return { [name]: String(value) };
}
function milliseconds(field, value) {
  const time = value instanceof Date ? value.getTime() : value;
  if (!Number.isSafeInteger(time)) throw invalid(`${field} must be a valid Date, or Unix milliseconds`);
  return time;
}
function invalid(detail) {
  return new HeraldError("bad_request", detail);
}

// src/server/things.ts
var ALL_USERS_WAIT_MS = 6e4;
function checkNames(selection) {
  for (const field of ["about", "ref"]) {
    const name = selection[field];
    const valid = typeof name === "string" || typeof name === "bigint" || Number.isSafeInteger(name);
    if (field in selection && !valid) throw new HeraldError("bad_request", `${field} must be a string, a BigInt, or an integer below 2^53`);
  }
}
function checkFilter(filter, known) {
  if (typeof filter !== "object" || filter === null) throw new HeraldError("bad_request", `the filter must be an object with ${known.join(", ")}`);
  const unknown = Object.keys(filter).find((field) => !known.includes(field));
  if (unknown !== void 0) throw new HeraldError("bad_request", `the filter has no field ${unknown}, so nothing was changed; it takes ${known.join(", ")}`);
  if ("kind" in filter && !String(filter.kind ?? "")) throw new HeraldError("bad_request", "kind must not be empty; to select all kinds, leave the field out");
  checkNames(filter);
}
function kindsOf({ kind, kinds }) {
  return kind == null ? kinds : [kinds ?? [], kind].flat();
}
function thingQuery(about, filter, others) {
  checkFilter(filter, ["kind", "kinds", "workspace", "noWorkspace", ...others]);
  checkNames({ about });
  if (filter.kinds?.length === 0) throw new HeraldError("bad_request", "kinds must not be empty");
  return { about, ref: filter.ref, kind: kindsOf(filter), workspace: filter.workspace, noWorkspace: filter.noWorkspace || void 0 };
}

// src/server/live.ts
var GRANT_LIMIT_MS = 5e3;
function updateLive(transport, update, signal) {
  const versioned = update.version != null;
  if (versioned && !Number.isInteger(update.version)) throw new HeraldError("bad_request", "version must be an integer");
  return transport.send({ method: "POST", path: "/live", body: encode(update), once: !versioned, signal });
}
function appendLive(transport, addition, signal) {
  const id = addition.id ?? crypto.randomUUID();
  if (typeof id === "number" && !Number.isSafeInteger(id)) throw new HeraldError("bad_request", "id must be a string, a BigInt, or an integer below 2^53");
  return transport.send({ method: "POST", path: "/live", body: encode({ ...addition, id }), signal });
}
async function changeLiveAccess(transport, access, signal) {
  const call = { method: "POST", path: "/live/access", body: encode(access), signal };
  const { about, workspace, noWorkspace, allow, deny } = JSON.parse(call.body);
  if (!allow?.length) return transport.send(call);
  try {
    return await transport.send({ ...call, limitMs: GRANT_LIMIT_MS });
  } catch (error) {
    if (deny?.length && error instanceof HeraldError && error.retryable) {
      await transport.send({ ...call, body: encode({ about, workspace, noWorkspace, deny }) });
    }
    throw error;
  }
}
function resourceQuery(about, where) {
  checkNames({ about });
  checkFilter(where, ["workspace", "noWorkspace"]);
  return { about, ...workspaceQuery(where, where.workspace != null) };
}
function filterQuery(filter) {
  checkFilter(filter, ["workspace"]);
  return workspaceQuery(filter, "workspace" in filter);
}
function workspaceQuery(filter, given) {
  if (!given) return {};
  const { workspace } = filter;
  const valid = typeof workspace === "string" || typeof workspace === "bigint" || Number.isSafeInteger(workspace);
  if (!valid || workspace === "") throw new HeraldError("bad_request", "workspace must be a name, or be left out");
  return { workspace };
}

// src/json.js
var parse = (text) => JSON.parse(
  text,
  /** @type {any} */
  keepDigits
);
function keepDigits(_key, value, context) {
  const unsafe = typeof value === "number" && !Number.isSafeInteger(value);
  return unsafe && /^-?\d+$/.test(context?.source ?? "") ? context?.source : value;
}

// src/server/direct.ts
var denoClients = /* @__PURE__ */ new Map();
function direct({ hostname, port, protocol, origin }) {
  if (!/^(127(\.\d+){3}|0\.0\.0\.0|\[::1?]|\[::ffff:7f..:\w+]|(.+\.)?localhost\.?)$/.test(hostname)) return {};
  const { Bun, Deno } = globalThis;
  if (Bun) return { proxy: false };
  if (!Deno || protocol !== "http:") return {};
  try {
    const names = ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"];
    if (Deno.permissions.querySync({ name: "env" }).state === "granted" && !names.some((name) => Deno.env.has(name))) return {};
    const proxy = { transport: "tcp", hostname: hostname.replace(/[[\]]/g, ""), port: Number(port || 80) };
    if (!denoClients.has(origin)) denoClients.set(origin, Deno.createHttpClient({ proxy }));
    return { client: denoClients.get(origin) };
  } catch {
    return {};
  }
}

// src/server/warnings.ts
var MAX_LOGGED = 1e3;
var logged = /* @__PURE__ */ new Set();
function logOnce(text) {
  if (logged.has(text)) return;
  logged.add(text);
  if (logged.size > MAX_LOGGED) logged.delete(logged.values().next().value);
  console.warn(`herald: ${text}`);
}
function warnOfUnknown(options, known, warn = logOnce) {
  if (options == null) return;
  const advice = `this argument takes an object with ${known.join(", ")}`;
  if (typeof options !== "object" || Array.isArray(options)) {
    warn(`an argument is ignored: ${advice}`);
    return;
  }
  for (const [name, value] of Object.entries(options)) {
    if (value !== void 0 && !known.includes(name)) warn(`the option ${name} is ignored: ${advice}`);
  }
}

// src/server/transport.ts
var OPTIONS = ["url", "apiKey", "retryForMs", "timeoutMs", "chunkSize", "fetch", "onWarning"];
var RETRY_MS = 3e4;
var RATE_LIMITED_RETRY_MS = 18e4;
var RETRY_STATUSES = [408, 429, 502, 503, 504];
var Transport = class {
  #url;
  #apiKey;
  #options;
  #direct;
  constructor(options) {
    if (typeof options !== "object") throw new TypeError("pass one object: new Herald({url, apiKey})");
    const url = URL.canParse(options.url) ? new URL(options.url) : void 0;
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
      throw new TypeError("url must be an http or https URL without credentials, query or fragment");
    }
    this.#url = url.origin + url.pathname.replace(/\/+$/, "");
    this.#apiKey = String(options.apiKey ?? "").trim();
    if (!this.#apiKey) throw new TypeError("apiKey is missing");
    if (!/^[!-~]+$/.test(this.#apiKey)) throw new TypeError("apiKey must be printable ASCII without spaces");
    if (!((options.retryForMs ?? 0) >= 0)) throw new TypeError("retryForMs must not be negative");
    if (!((options.timeoutMs ?? 1) > 0)) throw new TypeError("timeoutMs must be positive");
    this.#options = { ...options };
    this.#direct = options.fetch ? {} : direct(url);
    this.checked(options, OPTIONS);
  }
  /** Returns an argument of a call, after a warning for each field that is not known. */
  checked(options, known) {
    warnOfUnknown(options, known, this.#options.onWarning);
    return options;
  }
  async send(call) {
    const started = performance.now();
    let budget = this.#options.retryForMs ?? RETRY_MS;
    let maybeDone = false;
    const deadline = started + (call.limitMs ?? Infinity);
    for (let backoff = 100; ; backoff = Math.min(2 * backoff, 5e3)) {
      try {
        return await this.#attempt(call, deadline);
      } catch (error) {
        if (!(error instanceof HeraldError)) throw error;
        if (maybeDone && call.method === "DELETE" && !call.alwaysFound && error.code === "not_found") return void 0;
        maybeDone ||= !hadNoEffect(error);
        if (!error.retryable || call.once && maybeDone) throw error;
        if (error.status === 429) budget = this.#options.retryForMs ?? RATE_LIMITED_RETRY_MS;
        const wait = 1e3 * (error.retryAfter ?? 0) + backoff * (1 + Math.random()) / 2;
        if (performance.now() - started + wait > Math.min(budget, deadline - started)) throw error;
        await sleep(wait, call.signal);
        if (call.signal?.aborted) throw cancelled(call.signal, error);
        if (performance.now() >= deadline) throw error;
      }
    }
  }
  async #attempt(call, deadline) {
    const [response, text] = await this.#exchange(call, deadline);
    const json = parseObject(text);
    if (!response.ok || !json) throw failure(response, json, call.cost ?? 0);
    call.check?.(json);
    if (Array.isArray(json.warnings)) for (const text2 of json.warnings) (this.#options.onWarning ?? logOnce)(text2);
    return json;
  }
  async #exchange({ method, path: path2, body, headers, signal, once, waitMs = 0 }, deadline) {
    if (signal?.aborted) throw cancelled(signal);
    const { fetch = globalThis.fetch, timeoutMs = 1e4 } = this.#options;
    const attempt = new AbortController();
    const abort = () => attempt.abort();
    const timer = setTimeout(abort, Math.min(timeoutMs + waitMs, deadline - performance.now(), 2 ** 31 - 1));
    signal?.addEventListener("abort", abort);
    try {
      const response = await fetch(this.#url + path2, {
        method,
        body,
        signal: attempt.signal,
        ...this.#direct,
        redirect: "manual",
        // the key goes only to the configured URL
        ...(once || method === "DELETE") && { keepalive: false },
        // or Bun repeats it unseen if a reused connection breaks
        headers: { authorization: `Bearer ${this.#apiKey}`, ...body && { "content-type": "application/json" }, ...headers }
      });
      return [response, await response.text()];
    } catch (cause) {
      if (signal?.aborted) throw cancelled(signal);
      const why = attempt.signal.aborted ? "timeout" : causes(cause).map((e) => e.message || e.code).join(": ");
      throw new HeraldError("network", `no complete response from ${this.#url}: ${why}`, { retryable: true, cause });
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }
};
function failure({ status, ok, headers }, problem, cost) {
  const known = typeof problem?.error === "string" && typeof problem.detail === "string";
  const code = known ? String(problem.error) : "unexpected_response";
  const detail = known ? String(problem.detail) : `status ${status} without the gateway's JSON; check the URL, as redirects are not followed`;
  if (status === 429 && cost > Number(headers.get("x-ratelimit-limit") ?? Infinity)) {
    return new HeraldError(code, `${detail}; lower chunkSize`, { status });
  }
  const cut = ok && headers.get("content-type")?.startsWith("application/json");
  const retryable = cut || RETRY_STATUSES.includes(status) || code === "idempotency_in_progress";
  return new HeraldError(code, detail, { status, retryable, retryAfter: secondsToWait(headers.get("retry-after") ?? "") });
}
function secondsToWait(header2) {
  if (/^\d+$/.test(header2)) return Number(header2);
  const at = header2.endsWith("GMT") ? Date.parse(header2) : NaN;
  return Number.isNaN(at) ? void 0 : Math.max(0, (at - Date.now()) / 1e3);
}
function hadNoEffect(error) {
  const unconnected = /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT|ConnectionRefused|client error \(Connect\)/;
  return error.status === 429 || causes(error.cause).some((e) => unconnected.test(`${e.code} ${e.message}`));
}
function causes(error, depth = 4) {
  return depth > 0 && error instanceof Error ? [error, ...causes(error.cause, depth - 1)] : [];
}
function cancelled(signal, last) {
  return new HeraldError("cancelled", `the call was cancelled${last ? ` after ${last.message}` : ""}`, { cause: signal.reason });
}
function parseObject(text) {
  try {
    const value = parse(text);
    return value && typeof value === "object" && !Array.isArray(value) ? value : void 0;
  } catch {
    return void 0;
  }
}
function sleep(ms, signal) {
  return new Promise((resolve) => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    };
    const timer = setTimeout(wake, signal?.aborted ? 0 : Math.min(ms, 2 ** 31 - 1));
    signal?.addEventListener("abort", wake);
  });
}

// src/server/live-writer.ts
var MAX_APPEND_BYTES = 64 << 10;
var MAX_WAITING_BYTES = 1 << 20;
var APPEND_INTERVAL_MS = 100;
var LiveWriter = class {
  #send;
  #waiting = [];
  #waitingBytes = 0;
  #nextStart = 0;
  #closed = false;
  /** Is set while there is something to send, and never rejects. */
  #sending;
  #failure;
  /** Use `Herald.liveWriter` to create a writer. */
  constructor(transport, about, options) {
    checkFilter(options, ["workspace", "ttl", "signal"]);
    const { workspace, ttl, signal } = options;
    const fields = encode({ ...resourceQuery(about, { workspace }), ttl }).slice(1, -1);
    this.#send = (messages) => {
      const body = `{${fields},"id":"${crypto.randomUUID()}","append":[${messages.join(",")}]}`;
      return transport.send({ method: "POST", path: "/live", body, signal });
    };
  }
  /**
   * Encodes a message as JSON and queues it, without waiting for the gateway. It throws the code
   * `too_large` if the message doesn't fit in a request, and `backlog_full` while 1 MiB is waiting.
   * A rejected message doesn't affect the others.
   */
  write(message) {
    this.#throwFailure();
    if (this.#closed) throw new HeraldError("bad_request", "the writer is closed");
    const json = encode(message);
    if (json === void 0) throw new HeraldError("bad_request", `the message is ${typeof message}, which JSON cannot represent`);
    const bytes = utf8(json).length;
    if (bytes + "[]".length > MAX_APPEND_BYTES) throw new HeraldError("too_large", "the message doesn't fit in an append of 64 KiB");
    if (this.#waitingBytes >= MAX_WAITING_BYTES) throw new HeraldError("backlog_full", "1 MiB of messages is waiting to be sent", { retryable: true });
    this.#waiting.push({ json, bytes });
    this.#waitingBytes += bytes;
    this.#sending ??= this.#sendAll();
  }
  /** Waits until Herald has stored every message. It leaves the resource as it is. */
  async close() {
    this.#closed = true;
    await this.#sending;
    this.#throwFailure();
  }
  async [Symbol.asyncDispose]() {
    if (!this.#failure?.thrown) await this.close();
  }
  #throwFailure() {
    if (!this.#failure) return;
    this.#failure.thrown = true;
    throw this.#failure.error;
  }
  async #sendAll() {
    try {
      while (this.#waiting.length > 0) {
        const wait = this.#nextStart - performance.now();
        if (wait > 0) await sleep(Math.ceil(wait));
        this.#nextStart = performance.now() + APPEND_INTERVAL_MS;
        await this.#send(this.#takeBatch());
      }
    } catch (error) {
      this.#failure = { error, thrown: false };
    }
    this.#sending = void 0;
  }
  #takeBatch() {
    const batch = [];
    let size = "[".length;
    for (const { json, bytes } of this.#waiting) {
      size += bytes + 1;
      if (size > MAX_APPEND_BYTES) break;
      batch.push(json);
      this.#waitingBytes -= bytes;
    }
    this.#waiting.splice(0, batch.length);
    return batch;
  }
};

// src/server/publish.ts
var OPTIONS2 = ["idempotencyKey", "traceparent", "signal"];
var TEMPORARY = ["unavailable", "overloaded", "unconfirmed", "draining"];
function notify(transport, chunkSize, notification, options) {
  transport.checked(options, [...OPTIONS2, "waitForAckMs"]);
  checkFiles(notification);
  const path2 = options.waitForAckMs ? `/notify?wait=ack&timeout=${Math.ceil(options.waitForAckMs)}ms` : "/notify";
  const requests = split(notification, 0, chunkSize).map(({ json, recipients }) => ({ path: path2, body: json, cost: recipients }));
  return publish(transport, requests, options, join);
}
function notifyBatch(transport, chunkSize, notifications, options) {
  transport.checked(options, OPTIONS2);
  notifications.forEach((notification, i) => checkFiles(notification, i));
  const pieces = notifications.flatMap((notification, i) => split(notification, i, chunkSize));
  const requests = pack(pieces, chunkSize).map((batch) => ({
    path: "/notify/batch",
    body: `{"notifications":[${batch.map((piece) => piece.json).join(",")}]}`,
    cost: batch.reduce((sum, piece) => sum + piece.recipients, 0)
  }));
  return publish(transport, requests, options, (responses) => {
    const { results = [], warnings } = join(responses);
    const items = notifications.map(() => []);
    results.forEach((result, i) => {
      const { item } = pieces[i];
      if (result.error) result.error = result.error.replace(/^notifications\[\d+]/, `notifications[${item}]`);
      items[item].push(result);
    });
    if (results.length < pieces.length) items.length = (pieces[results.length - 1]?.item ?? -1) + 1;
    return { ok: true, results: items.map(join), ...warnings && { warnings } };
  });
}
async function publish(transport, requests, options, merge) {
  const { idempotencyKey = crypto.randomUUID(), traceparent = "", signal, waitForAckMs } = options;
  if (typeof idempotencyKey !== "string" || !idempotencyKey) throw new TypeError("idempotencyKey must be a string, and not empty");
  const unique = options.idempotencyKey === void 0 && { "idempotency-unique": "true" };
  const trace = /^[!-~]+$/.test(traceparent) && { traceparent };
  const responses = [];
  try {
    for (const [i, request] of requests.entries()) {
      const check = (response) => {
        if (typeof response.ok !== "boolean") throw new HeraldError("unexpected_response", "the response is not a receipt; check the URL", { status: 200 });
        responses[i] = response;
        const missed = failures(response).find((error) => TEMPORARY.includes(error));
        if (missed) throw new HeraldError(missed, "some recipients were not served", { status: 200, retryable: true });
      };
      const headers = { "idempotency-key": await chunkKey(idempotencyKey, i), ...unique, ...trace };
      await transport.send({ method: "POST", ...request, headers, signal, waitMs: waitForAckMs, check });
    }
    const receipt = merge(responses);
    const [rejected] = failures(receipt);
    if (rejected) throw new HeraldError(/^\w+$/.test(rejected) ? rejected : "bad_request", `not everything was published: ${rejected}`, { status: 200 });
    return receipt;
  } catch (error) {
    if (error instanceof HeraldError) {
      error.idempotencyKey = idempotencyKey;
      if (responses.length > 0) error.partial = { ...merge(responses), ok: false };
    }
    throw error;
  }
}
async function chunkKey(key, chunk) {
  if (chunk === 0 && /^[!#-~]{1,255}$/.test(key)) return key;
  const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", utf8(`${chunk}:${key}`)));
  return Array.from(hash, (b) => b.toString(16).padStart(2, "0")).join("");
}
function failures({ error, results = [] }) {
  return [...error ? [error] : [], ...results.flatMap(failures)];
}
function join(parts) {
  if (parts.length === 1) return parts[0];
  const error = parts.find((part) => part.error)?.error;
  const warnings = [...new Set(parts.flatMap((part) => part.warnings ?? []))];
  return { ok: !error, ...error && { error }, results: parts.flatMap((part) => part.results ?? []), ...warnings.length > 0 && { warnings } };
}

// src/server/client.ts
var INBOX_FILTER = ["kind", "kinds", "workspace", "about", "ref", "q", "unread", "archived", "after", "before"];
var Herald = class {
  #transport;
  #chunkSize;
  /**
   * Creates a client. It makes no request until you call a method.
   *
   * @param options The gateway's address, your API key, and optional settings such as timeouts.
   * @example
   * ```ts
   * const herald = new Herald({
   *   url: process.env.GATEWAY_URL!,
   *   apiKey: process.env.GATEWAY_KEY!,
   * });
   *
   * const presence = await herald.getPresence('ana');
   * console.log(presence.online);
   * ```
   */
  constructor(options) {
    this.#transport = new Transport(options);
    this.#chunkSize = options.chunkSize ?? MAX_RECIPIENTS;
    if (!Number.isInteger(this.#chunkSize) || this.#chunkSize < 1 || this.#chunkSize > MAX_RECIPIENTS) throw new TypeError("chunkSize must be 1 to 1000");
  }
  /**
   * Sends a notification to users, to topics or to everyone.
   *
   * The call succeeds only if Herald accepted the notification for every recipient. Every request
   * has an idempotency key, so a retry stores no duplicate. A long list of `userIds` is split
   * into several requests.
   *
   * The API key needs the scope `publish`, or `broadcast` to send to topics or everyone.
   *
   * @param notification The recipients, the message and how to deliver it.
   * @param options An idempotency key and other options for this call.
   * @returns A receipt with the notification's ID. With `userIds`, the receipt's `results` has an
   *   entry for each user.
   * @example
   * ```ts
   * await herald.notify(
   *   {
   *     userId: 'ana',
   *     kind: 'order.shipped',
   *     message: {title: 'Order 17 has shipped', url: '/orders/17'},
   *     fallback: {after: '10m', unless: 'read', via: ['email']},
   *   },
   *   {idempotencyKey: 'order-17-shipped'},
   * );
   * ```
   */
  async notify(notification, options = {}) {
    return notify(this.#transport, this.#chunkSize, notification, options);
  }
  /**
   * Sends many different notifications in one call.
   *
   * If a notification is invalid, Herald still sends the others, and then the call fails. The
   * error's `partial` tells you which notifications were sent.
   *
   * The API key needs the scope `publish`.
   *
   * @param notifications Any number of notifications. Each must be addressed to users, not to
   *   topics or everyone.
   * @param options An idempotency key and other options for this call.
   * @returns A receipt whose `results` has an entry for each notification, in order.
   * @example
   * ```ts
   * await herald.notifyBatch([
   *   {userId: 'ana', message: 'You were assigned issue 17'},
   *   {userId: 'bo', message: 'Ana is working on your issue'},
   * ]);
   * ```
   */
  async notifyBatch(notifications, options = {}) {
    return notifyBatch(this.#transport, this.#chunkSize, notifications, options);
  }
  /**
   * Gets a notification and its delivery status: which devices have received or read it, and what
   * happened to its fallback.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param id The notification's ID, from its receipt or from `listInbox`.
   * @returns The notification with its status.
   */
  async getNotification(userId, id, options) {
    return this.#send("GET", path`/users/${userId}/notifications/${id}`, options);
  }
  /**
   * Explains what happened to a user's notifications, and why.
   *
   * Use it to find out why a notification or an email didn't arrive. It also covers notifications
   * that were muted, recalled or replaced, or that have expired.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param userId The user's ID.
   * @param filter Selects one notification, or a page.
   * @returns One page of the timeline, newest first.
   * @example
   * ```ts
   * const timeline = await herald.getTimeline('bo', {limit: 1});
   *
   * for (const entry of timeline.notifications) {
   *   console.log(entry.cause, entry.text);
   * }
   * ```
   */
  async getTimeline(userId, filter = {}, options) {
    const { notification, before, limit } = this.#transport.checked(filter, ["notification", "before", "limit"]);
    return this.#send("GET", path`/users/${userId}/timeline` + search({ notification, before, limit }), options);
  }
  /**
   * Lists the emails, push notifications and webhooks that have failed permanently.
   *
   * Herald keeps the last 1,000 failures of each channel. Messages that were skipped or are still
   * being retried aren't listed.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param filter Selects a channel, or a page.
   * @returns One page of failures, newest first.
   */
  async getFailures(filter = {}, options) {
    const { channel, before, limit } = this.#transport.checked(filter, ["channel", "before", "limit"]);
    return this.#send("GET", `/failures${search({ channel, before, limit })}`, options);
  }
  /**
   * Finds the users who have an email address.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param email The whole address. Case is ignored.
   * @returns The IDs of the matching users.
   */
  async searchContacts(email, options) {
    return this.#send("POST", "/contacts/search", options, { email });
  }
  /**
   * Turns email back on for a user who has unsubscribed.
   *
   * By default, it ends all of the user's unsubscribes. If the user reported an email as spam, or
   * Herald doesn't know how they unsubscribed, the call fails with the code `needs_consent` unless
   * you set `userAsked`.
   *
   * The API key needs the scope `publish` or `support`.
   *
   * @param userId The user's ID.
   * @param which Selects the unsubscribes to end.
   * @returns The unsubscribes that have ended. After a retry, these are only the ones that the last
   *   attempt ended.
   */
  async resubscribe(userId, which = {}, options) {
    return (await this.#send("POST", path`/users/${userId}/resubscribe`, options, which)).ended;
  }
  /**
   * Exports everything that Herald stores about a user, for example to answer a data access
   * request.
   *
   * The API key needs the scope `support`.
   *
   * @param userId The user's ID.
   * @returns The user's data as a JSON object. The object is empty if the user is unknown.
   */
  async exportUser(userId, options) {
    return this.#send("GET", path`/users/${userId}/export`, options);
  }
  /**
   * Counts, for each kind of notification, how many were read and emailed, and how many users have
   * turned the kind off.
   *
   * The API key needs the scope `timeline` or `support`.
   *
   * @param filter Selects a period or a workspace.
   * @returns The statistics, which can be up to five minutes old.
   */
  async getKindStats(filter = {}, options) {
    const { days, workspace } = this.#transport.checked(filter, ["days", "workspace"]);
    return this.#send("GET", `/stats/kinds${search({ days, workspace })}`, options);
  }
  /**
   * Shows whether sending is paused, and how many messages are waiting.
   *
   * The API key needs the scope `sending`, `timeline` or `support`.
   *
   * @returns The queue of each channel, and the sources that send the most.
   */
  async getSending(options) {
    return this.#send("GET", "/sending", options);
  }
  /**
   * Pauses email, push and webhook fallbacks on all nodes, until you call `resumeSending`.
   *
   * The pause takes effect within two seconds, and lasts across restarts. Herald still accepts
   * notifications, shows them in the inbox and sends other webhook events.
   *
   * The API key needs the scope `sending`.
   *
   * @returns The new state.
   */
  async pauseSending(options) {
    return this.#send("POST", "/sending/pause", options);
  }
  /**
   * Ends the pause that `pauseSending` started.
   *
   * A node that runs with `HERALD_SENDING=paused` stays paused, and the result has a warning about
   * it.
   *
   * The API key needs the scope `sending`.
   *
   * @returns The new state.
   */
  async resumeSending(options) {
    return this.#send("POST", "/sending/resume", options);
  }
  /**
   * Discards the unsent emails, push notifications and webhook fallbacks of a workspace and kind.
   * You can't undo this.
   *
   * The notifications stay in their inboxes.
   *
   * Set `before` to make the call safe to retry. Without it, the SDK doesn't retry a request that
   * may have reached the gateway, because the retry would also discard messages that you have sent
   * in the meantime.
   *
   * The API key needs the scope `sending`.
   *
   * @param selection The workspace, kind and period to discard.
   * @returns The time up to which messages were discarded.
   */
  async discardMessages(selection, options) {
    const body = discardBody(selection);
    const once = !("before" in body);
    return this.#transport.send({ method: "POST", path: "/sending/discard", body: encode(body), once, signal: this.#signalOf(options) });
  }
  /**
   * Replaces the message of one user's notification. Open pages show the change right away.
   *
   * The call fails with the code `not_found` if the notification has expired or was deleted.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param id The notification's ID, from its receipt or from `listInbox`.
   * @param message The new message, which replaces the whole old one.
   * @param options New content for the notification's email.
   * @example
   * ```ts
   * const {id} = await herald.notify({userId: 'ana', message: 'Exporting'});
   *
   * if (id) await herald.updateNotification('ana', id, 'Export finished');
   * ```
   */
  async updateNotification(userId, id, message, options) {
    await this.#transport.send(this.#edit(path`/users/${userId}/notifications/${id}`, message, options));
  }
  /**
   * Sends a notification again by email, push notification or webhook. It adds nothing to the
   * inbox.
   *
   * The user's preferences and quiet hours still apply, and Herald skips a notification that the
   * user has read. The SDK doesn't retry a request that may have reached the gateway.
   *
   * Resending an email ends the suppression of an address that has bounced. If the API key lacks
   * the scope `publish`, the call fails with the code `needs_consent` instead. Use
   * `resendAndLiftSuppression` in that case.
   *
   * The API key needs the scope `publish` or `support`.
   *
   * @param userId The user's ID.
   * @param id The notification's ID, from its receipt or from `listInbox`.
   * @param via The list of built-in or custom channels to use, such as `email` or `webpush`.
   */
  async resendNotification(userId, id, via, options) {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({ method: "POST", path: target, body: encode({ via }), once: true, signal: this.#signalOf(options) });
  }
  /**
   * Resends a notification like `resendNotification`, and confirms that Herald may send email to an
   * address that has bounced.
   *
   * The SDK doesn't retry a request that may have reached the gateway.
   *
   * The API key needs the scope `publish` or `support`.
   *
   * @param userId The user's ID.
   * @param id The notification's ID, from its receipt or from `listInbox`.
   * @param via The list of built-in or custom channels to use, such as `email` or `webpush`.
   */
  async resendAndLiftSuppression(userId, id, via, options) {
    const target = path`/users/${userId}/notifications/${id}/resend`;
    await this.#transport.send({ method: "POST", path: target, body: encode({ via, liftSuppression: true }), once: true, signal: this.#signalOf(options) });
  }
  /**
   * Recalls (deletes) one user's notification. It disappears from the inbox and from open pages,
   * and its fallback is canceled.
   *
   * If it is an event of a group, the group keeps its other events, unless you set `wholeGroup`.
   * The call fails with the code `not_found` if the notification is already gone.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param id The notification's ID, from its receipt or from `listInbox`.
   * @param options Whether to remove the whole group, and a signal that cancels the call.
   * @example
   * ```ts
   * const {id} = await herald.notify({userId: 'ana', message: 'Bo is calling'});
   *
   * if (id) await herald.recallNotification('ana', id);
   * ```
   */
  async recallNotification(userId, id, options) {
    await this.#recall(path`/users/${userId}/notifications/${id}`, options);
  }
  /**
   * Removes one event from a user's grouped notification, and keeps the group's other events.
   *
   * It works for a group's first 1,000 events and its last six. For other events, the call can fail
   * with the code `not_found`.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param id The ID that `notify` returned for the event.
   */
  async recallEvent(userId, id, options) {
    await this.#send("DELETE", path`/users/${userId}/notifications/${id}`, options);
  }
  /**
   * Recalls (deletes) all of a user's notifications in one workspace, including archived and
   * scheduled ones.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID. Notifications without a workspace are kept.
   * @returns The number of notifications that were recalled.
   */
  async recallWorkspace(userId, workspace, options) {
    return (await this.#send("DELETE", path`/users/${userId}/inbox` + search({ workspace }), options)).recalled;
  }
  /**
   * Recalls (deletes) every user's notifications about a resource, including scheduled ones.
   *
   * Use it when an issue or a comment is deleted in your app. Because it can affect many users,
   * each attempt may take a minute longer than the client's timeout.
   *
   * The API key needs both of the scopes `publish` and `broadcast`.
   *
   * @param about Your name for the resource, such as `issue:17`.
   * @param filter Names the resource's workspace, and can select one event or some kinds.
   * @returns The number of notifications that were recalled. A broadcast counts as one. After a
   *   retry, the number covers only the last attempt.
   * @example
   * ```ts
   * await herald.recallAbout('issue:17', {ref: 'comment:9', workspace: 'acme'});
   * ```
   */
  async recallAbout(about, filter = {}, options) {
    const target = `/notifications${search(thingQuery(about, filter, ["ref"]))}`;
    const call = { method: "DELETE", path: target, alwaysFound: true, waitMs: ALL_USERS_WAIT_MS, signal: this.#signalOf(options) };
    return (await this.#transport.send(call)).recalled;
  }
  /**
   * Recalls (deletes) one user's notifications about a resource, including archived and scheduled
   * ones.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param about Your name for the resource, such as `issue:17`.
   * @param filter Names the resource's workspace, and can select one event or some kinds.
   * @returns The number of notifications that were recalled.
   */
  async recallAboutForUser(userId, about, filter = {}, options) {
    const target = path`/users/${userId}/notifications` + search(thingQuery(about, filter, ["ref"]));
    return (await this.#transport.send({ method: "DELETE", path: target, alwaysFound: true, signal: this.#signalOf(options) })).recalled;
  }
  /**
   * Replaces the message of an event for every user who was notified of it.
   *
   * Use it when a comment is edited in your app. Because it can affect many users, each attempt may
   * take a minute longer than the client's timeout.
   *
   * The API key needs both of the scopes `publish` and `broadcast`.
   *
   * @param about Your name for the resource, such as `issue:17`.
   * @param ref Your name for the event, such as `comment:9`.
   * @param message The new message, which replaces the whole old one.
   * @param filter Names the resource's workspace, and can select some kinds. You can also pass
   *   `email` and `signal` here.
   * @param options New content for the notifications' email.
   * @returns The number of notifications that were edited. A broadcast counts as one. After a
   *   retry, the number covers only the last attempt.
   * @example
   * ```ts
   * const message = {title: 'Bo commented', text: 'Shall we ship on Friday?'};
   *
   * await herald.updateAbout('issue:17', 'comment:9', message, {
   *   workspace: 'acme',
   * });
   * ```
   */
  async updateAbout(about, ref, message, filter = {}, options) {
    const query = thingQuery(about, filter, ["ref", "email", "signal"]);
    checkNames({ ref });
    if (String(query.ref ?? ref) !== String(ref)) throw new HeraldError("bad_request", "the filter has another ref than the second argument");
    const both = { ...options, email: options?.email ?? filter.email, signal: options?.signal ?? filter.signal };
    const call = { ...this.#edit(`/notifications${search({ ...query, ref })}`, message, both), waitMs: ALL_USERS_WAIT_MS };
    return (await this.#transport.send(call)).updated;
  }
  /**
   * Mutes a resource for a user, so that Herald skips their notifications about it.
   *
   * Kinds that are locked or have `ignoreMutes` in the kinds file are still delivered. A user can
   * mute up to 10,000 resources.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param about Your name for the resource, such as `issue:17`.
   * @param where Names the resource's workspace.
   * @example
   * ```ts
   * await herald.mute('ana', 'issue:17', {workspace: 'acme'});
   * ```
   */
  async mute(userId, about, where = {}, options) {
    await this.#setMute("PUT", userId, about, where, options);
  }
  /**
   * Unmutes a resource, so that the user gets notifications about it again.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param about Your name for the resource, such as `issue:17`.
   * @param where Names the resource's workspace.
   */
  async unmute(userId, about, where = {}, options) {
    await this.#setMute("DELETE", userId, about, where, options);
  }
  /** Names the thing in the query, which proxies leave alone. */
  async #setMute(method, userId, about, where, options) {
    checkNames({ about });
    const { workspace, noWorkspace } = this.#transport.checked(where, ["workspace", "noWorkspace"]);
    const target = path`/users/${userId}/inbox/mutes` + search({ about, workspace, noWorkspace: noWorkspace || void 0 });
    await this.#transport.send({ method, path: target, alwaysFound: true, signal: this.#signalOf(options) });
  }
  /**
   * Lists the resources that a user has muted.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace, or specific resources.
   * @returns An async iterator over the muted resources, newest first.
   */
  async *listMutes(userId, filter = {}, options) {
    const { workspace, about } = this.#transport.checked(filter, ["workspace", "about"]);
    for await (const page of this.#pages(path`/users/${userId}/inbox/mutes`, { workspace, about, limit: 100 }, options)) yield* page.mutes;
  }
  /**
   * Stores a resource's live update, and sends it to the pages that are watching the resource.
   * The update replaces the resource's whole list, including any appended messages.
   *
   * Set `version` to make the call safe to retry. Without it, the SDK doesn't retry a request that
   * may have reached the gateway, because the retry could replace a newer update.
   *
   * The API key needs the scope `live`.
   *
   * @param update The resource and its new message.
   * @returns The update's `seq`. A retry reports `stale` if an earlier attempt stored the update.
   * @example
   * ```ts
   * await herald.updateLive({
   *   about: 'ticket:17',
   *   message: {status: 'closed'},
   *   version: 8,
   * });
   * ```
   */
  async updateLive(update, options) {
    return updateLive(this.#transport, update, this.#signalOf(options));
  }
  /**
   * Adds messages to a resource's list, and sends them to the pages that are watching the resource.
   * The list keeps its newest 512 KiB.
   *
   * Every request has an `id`, so a retry adds nothing. Concurrent calls are stored in the order in
   * which they arrive. To keep a stream in order, use `liveWriter`.
   *
   * The API key needs the scope `live`.
   *
   * @param addition The resource and the messages to add.
   * @returns The resource's `seq`. A retry reports `duplicate` if an earlier attempt was stored.
   * @example
   * ```ts
   * await herald.appendLive({
   *   about: 'thread:17',
   *   append: [{text: 'Fixed, thanks!'}],
   *   id: 'comment:9',
   * });
   * ```
   */
  async appendLive(addition, options) {
    return appendLive(this.#transport, addition, this.#signalOf(options));
  }
  /**
   * Creates a writer for a stream of messages, such as the chunks of an AI answer.
   *
   * The writer sends the first message at once. It keeps one request in flight, and starts at most
   * ten a second, each with all waiting messages that fit in 64 KiB. It retries as `appendLive`
   * does. Always close it, to learn whether everything was stored.
   *
   * The API key needs the scope `live`.
   *
   * @param about Your name for the resource, such as `answer:42`.
   * @param options The resource's workspace, the list's `ttl`, and a `signal` that makes the writer fail.
   * @returns A writer, which makes no request until you write to it.
   * @example
   * ```ts
   * const writer = herald.liveWriter('answer:42');
   *
   * for (const chunk of ['It ships ', 'on Monday.']) writer.write(chunk);
   * await writer.close();
   * ```
   */
  liveWriter(about, options = {}) {
    return new LiveWriter(this.#transport, about, options);
  }
  /**
   * Allows users to watch a resource, or denies them. A public resource needs no grant, and nobody
   * is denied it.
   *
   * Allow a user when you serve the page, before you read the page's data. A call with `allow`
   * gives up after five seconds, because a late grant could undo a denial. If it also has `deny`,
   * the SDK then sends the denial alone, with the usual retries, before the call fails.
   *
   * The API key needs the scope `live`.
   *
   * @param access The resource, and up to 1,000 users in all.
   * @returns The resource's current `seq`, and the users whose grants were refused.
   * @example
   * ```ts
   * const grant = await herald.changeLiveAccess({
   *   about: 'ticket:17',
   *   allow: ['ana'],
   *   viewers: true,
   * });
   *
   * console.log(grant.refused);
   * ```
   */
  async changeLiveAccess(access, options) {
    return changeLiveAccess(this.#transport, access, this.#signalOf(options));
  }
  /**
   * Gets a resource's live update or its list of messages, and its viewers.
   *
   * The API key needs the scope `live`.
   *
   * @param about Your name for the resource, such as `ticket:17`.
   * @param where Names the resource's workspace.
   * @returns The current state, whose `seq` is 0 if no update is stored.
   */
  async getLive(about, where = {}, options) {
    return this.#send("GET", `/live${search(resourceQuery(about, where))}`, options);
  }
  /**
   * Deletes a resource's messages, and denies all users unless it is public. For ten seconds,
   * Herald also refuses new grants for the resource.
   *
   * The API key needs the scope `live`.
   *
   * @param about Your name for the resource, such as `ticket:17`.
   * @param where Names the resource's workspace.
   */
  async deleteLive(about, where = {}, options) {
    const target = `/live${search({ ...resourceQuery(about, where), noWorkspace: where.noWorkspace || void 0 })}`;
    await this.#transport.send({ method: "DELETE", path: target, alwaysFound: true, signal: this.#signalOf(options) });
  }
  /**
   * Denies a user every live resource, or those of one workspace. For ten seconds, Herald also
   * refuses new grants for them.
   *
   * The API key needs the scope `live`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace.
   */
  async revokeLiveAccess(userId, filter = {}, options) {
    const target = path`/users/${userId}/live` + search(filterQuery(filter));
    await this.#transport.send({ method: "DELETE", path: target, alwaysFound: true, signal: this.#signalOf(options) });
  }
  /**
   * Lists a user's scheduled notifications.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @returns An async iterator over the notifications, in the order in which they will be
   *   delivered.
   */
  async *listScheduled(userId, options) {
    for await (const page of this.#pages(path`/users/${userId}/scheduled`, { limit: 100 }, options)) yield* page.scheduled;
  }
  /**
   * Cancels a scheduled notification.
   *
   * The call fails with the code `not_found` if the notification was already delivered or canceled.
   * To cancel a scheduled broadcast, use `recallBroadcast`.
   *
   * The API key needs the scope `publish`.
   *
   * @param id The value of `scheduled` in the notification's receipt.
   * @example
   * ```ts
   * const receipt = await herald.notify({
   *   userId: 'ana',
   *   message: 'Your trial ends today',
   *   delay: '7d',
   * });
   *
   * if (receipt.scheduled) await herald.cancelScheduled(receipt.scheduled);
   * ```
   */
  async cancelScheduled(id, options) {
    await this.#send("DELETE", path`/scheduled/${id}`, options);
  }
  /**
   * Cancels the user's waiting notification that has a `scheduleKey`.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param scheduleKey The notification's `scheduleKey`.
   * @param where The notification's workspace, which must match exactly.
   * @returns Whether such a notification was waiting. After a retry, that covers only the last
   * attempt.
   * @example
   * ```ts
   * await herald.cancelScheduledByKey('ana', 'reminder:booking-17');
   * ```
   */
  async cancelScheduledByKey(userId, scheduleKey, where = {}, options) {
    const { workspace, noWorkspace } = this.#transport.checked(where, ["workspace", "noWorkspace"]);
    const target = path`/users/${userId}/scheduled` + search({ scheduleKey, workspace, noWorkspace: noWorkspace || void 0 });
    const result = await this.#transport.send({ method: "DELETE", path: target, alwaysFound: true, signal: this.#signalOf(options) });
    return result.cancelled > 0;
  }
  /**
   * Lists or searches the notifications in a user's inbox.
   *
   * Every item has `read` and `archived`. Archived notifications are listed only if you ask for
   * them.
   *
   * The API key needs the scope `publish` or `support`.
   *
   * @param userId The user's ID.
   * @param filter Selects the notifications to list.
   * @returns An async iterator over the notifications, newest first. If you set `after`, the oldest
   *   comes first.
   * @example
   * ```ts
   * for await (const item of herald.listInbox('ana', {unread: true})) {
   *   console.log(item.id);
   * }
   * ```
   */
  async *listInbox(userId, filter = {}, options) {
    const { workspace, unread, archived, after, q, about, ref } = this.#transport.checked(filter, INBOX_FILTER);
    const before = filter.before ?? (after == null ? "" : void 0);
    const query = { kind: kindsOf(filter), workspace, about, ref, unread, archived, after, before, q: q || void 0, limit: 100 };
    for await (const page of this.#pages(path`/users/${userId}/inbox`, query, options)) {
      yield* page.items.map((item) => ({ read: item.id <= page.read, archived: false, ...item }));
    }
  }
  /**
   * Counts a user's unread notifications.
   *
   * The API key needs the scope `publish` or `support`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace or some kinds, and can ask for counts by resource.
   * @returns The total, and the counts for each kind and workspace.
   * @example
   * ```ts
   * const counts = await herald.countInbox('ana');
   * console.log(counts.unread);
   * ```
   */
  async countInbox(userId, filter = {}, options) {
    const { workspace, about } = this.#transport.checked(filter, ["kind", "kinds", "workspace", "about"]);
    return this.#send("GET", path`/users/${userId}/inbox/counts` + search({ kind: kindsOf(filter), workspace, about }), options);
  }
  /**
   * Marks all of a user's notifications that match a selection as read.
   *
   * For example, mark everything about an issue as read when the user opens that issue. To mark
   * notifications by their IDs, use `markNotifications`.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param selection The notifications to mark. An unknown field is an error.
   * @returns The inbox's counts after the change.
   * @example
   * ```ts
   * await herald.markRead('ana', {about: 'issue:17'});
   * ```
   */
  async markRead(userId, selection, options) {
    checkFilter(selection, ["upTo", "kind", "kinds", "workspace", "about", "ref", "shownKinds"]);
    return this.#send("POST", path`/users/${userId}/inbox/read`, options, { ...selection, kind: void 0, kinds: kindsOf(selection) });
  }
  /**
   * Marks specific notifications as read or unread, or moves them into or out of the archive.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param marks The notifications' IDs and their new state. An unknown field is an error.
   * @returns The inbox's counts after the change.
   */
  async markNotifications(userId, marks, options) {
    checkFilter(marks, ["ids", "read", "archived"]);
    const bodies = chunks(marks.ids, 100).map((ids) => ({ ...marks, ids }));
    return (await this.#postEach(path`/users/${userId}/inbox/state`, bodies, marks, options))[0];
  }
  /**
   * Gets a user's general preferences, which apply in every workspace.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @returns The stored preferences, together with the kinds from the kinds file.
   */
  async getPreferences(userId, options) {
    return this.#send("GET", path`/users/${userId}/preferences`, options);
  }
  /**
   * Replaces a user's general preferences.
   *
   * The user's unsubscribes stay in force. The switches, muted kinds and quiet hours that the user
   * has set stay if you leave them out. So do `emailSchedule`, `digestAt`, `timezone`,
   * `pausedUntil`, `pausedDays` and `linked`. To change only some preferences, use
   * `updatePreferences`.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param preferences The new preferences.
   * @returns The preferences as they are now stored.
   */
  async setPreferences(userId, preferences, options) {
    return this.#send("PUT", path`/users/${userId}/preferences`, options, preferences);
  }
  /**
   * Changes some of a user's general preferences, and keeps the rest.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param patch A JSON merge patch with the preferences to change. A value of `null` removes a
   *   field, and `muted` is replaced as a whole.
   * @returns The preferences as they are now stored.
   * @example
   * ```ts
   * await herald.updatePreferences('ana', {
   *   emailSchedule: {'comment.*': 'daily'},
   *   digestAt: '17:00',
   * });
   * ```
   */
  async updatePreferences(userId, patch, options) {
    return this.#send("PATCH", path`/users/${userId}/preferences`, options, patch);
  }
  /**
   * Gets the preferences that a user has chosen for one workspace.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID.
   * @returns The workspace's own preferences, without those that it inherits from the general ones.
   */
  async getWorkspacePreferences(userId, workspace, options) {
    return this.#send("GET", path`/users/${userId}/preferences/workspaces/${workspace}`, options);
  }
  /**
   * Replaces a user's preferences for one workspace.
   *
   * It works like `setPreferences`, but rejects the fields that exist only in the general
   * preferences, such as `quietHours` and `pausedUntil`.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID.
   * @param preferences The new preferences.
   * @returns The workspace's preferences as they are now stored.
   */
  async setWorkspacePreferences(userId, workspace, preferences, options) {
    return this.#send("PUT", path`/users/${userId}/preferences/workspaces/${workspace}`, options, preferences);
  }
  /**
   * Changes some of a user's preferences for one workspace, and keeps the rest.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID.
   * @param patch A JSON merge patch with the preferences to change. A value of `null` removes a
   *   field, and `muted` is replaced as a whole.
   * @returns The workspace's preferences as they are now stored.
   */
  async updateWorkspacePreferences(userId, workspace, patch, options) {
    return this.#send("PATCH", path`/users/${userId}/preferences/workspaces/${workspace}`, options, patch);
  }
  /**
   * Gets what you need to build your own preferences page for a user, such as the available
   * channels and email schedules.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param filter Selects a workspace.
   * @returns The choices that the page can offer.
   */
  async getPreferenceOptions(userId, filter = {}, options) {
    const { workspace } = this.#transport.checked(filter, ["workspace"]);
    const target = path`/users/${userId}/preferences` + (workspace == null ? "" : path`/workspaces/${workspace}`);
    return (await this.#send("GET", `${target}?include=options`, options)).options;
  }
  /**
   * Registers a workspace, or replaces its name and branding.
   *
   * A registered workspace gets its own emails and digests, under its own name.
   *
   * The API key needs the scope `publish`.
   *
   * @param id The workspace's ID, which you also use as `workspace` in notifications.
   * @param workspace The name and branding.
   * @returns The workspace as it is now stored.
   * @example
   * ```ts
   * await herald.setWorkspace('acme', {name: 'Acme', accent: '#2b5fde'});
   * ```
   */
  async setWorkspace(id, workspace, options) {
    return this.#send("PUT", path`/workspaces/${id}`, options, workspace);
  }
  /**
   * Gets a registered workspace.
   *
   * The call fails with the code `not_found` if the workspace isn't registered.
   *
   * The API key needs the scope `publish`.
   *
   * @param id The workspace's ID.
   * @returns The workspace's name and branding.
   */
  async getWorkspace(id, options) {
    return this.#send("GET", path`/workspaces/${id}`, options);
  }
  /**
   * Removes a workspace's name and branding.
   *
   * The workspace's notifications, pending emails and preferences are kept. To close a workspace
   * completely, first recall its unfinished broadcasts, and call `leaveWorkspace` for each of its
   * users.
   *
   * The API key needs the scope `publish`.
   *
   * @param id The workspace's ID.
   */
  async deleteWorkspace(id, options) {
    await this.#transport.send({ method: "DELETE", path: path`/workspaces/${id}`, alwaysFound: true, signal: this.#signalOf(options) });
  }
  /**
   * Removes a user from a workspace.
   *
   * Herald deletes the user's notifications, scheduled notifications, mutes and preferences in that
   * workspace, and sends nothing that was pending. The user's unsubscribes stay in force.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param workspace The workspace's ID.
   * @param more Topics that the user also leaves.
   * @returns The numbers of notifications and topic memberships that were removed.
   */
  async leaveWorkspace(userId, workspace, more = {}, options) {
    const { topics } = this.#transport.checked(more, ["topics"]);
    const target = path`/users/${userId}/workspaces/${workspace}` + search({ topics });
    return this.#transport.send({ method: "DELETE", path: target, alwaysFound: true, signal: this.#signalOf(options) });
  }
  /**
   * Clears the preferences that Herald has cached for a user from `HERALD_RECIPIENTS_URL`.
   *
   * If your app stores preferences itself, call this whenever they change.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   */
  async invalidatePreferences(userId, options) {
    await this.#send("DELETE", path`/users/${userId}/preferences/cache`, options);
  }
  /**
   * Gets a user's contact: their email address, language and time zone.
   *
   * The call fails with the code `not_found` if the user has no contact.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @returns The stored contact.
   */
  async getContact(userId, options) {
    return this.#send("GET", path`/users/${userId}/contact`, options);
  }
  /**
   * Saves a user's contact: their email address, language and time zone. It replaces any earlier
   * contact.
   *
   * Herald doesn't verify the address. If the previous address had bounced, saving a different one
   * ends the suppression.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   * @param contact The address, and optionally a language and a time zone.
   * @returns The stored contact.
   * @example
   * ```ts
   * await herald.setContact('ana', {
   *   email: 'ana@example.com',
   *   locale: 'de',
   *   timezone: 'Europe/Berlin',
   * });
   * ```
   */
  async setContact(userId, contact, options) {
    return this.#send("PUT", path`/users/${userId}/contact`, options, contact);
  }
  /**
   * Deletes a user's contact, so that Herald no longer has an email address for them.
   *
   * The API key needs the scope `publish`.
   *
   * @param userId The user's ID.
   */
  async deleteContact(userId, options) {
    await this.#send("DELETE", path`/users/${userId}/contact`, options);
  }
  /**
   * Reports a permanent bounce or a spam complaint.
   *
   * Use it if Herald can't read your email provider's webhooks. Herald ignores the event if it has
   * sent no email to the address in the last seven days, or 90 days for a complaint.
   *
   * The API key needs the scope `publish`.
   *
   * @param event The address and what happened.
   */
  async reportEmailEvent(event, options) {
    await this.#send("POST", path`/email/events`, options, event);
  }
  /**
   * Adds users to a topic, and then removes other users from it.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @param change The users to add and to remove. A user can be in only one of the two lists.
   * @returns The number of members after the change, with any warnings.
   */
  async changeMembers(topic, change, options) {
    const { recall } = this.#transport.checked(change, ["add", "remove", "recall"]);
    const add = distinct(change.add === void 0 ? [] : change.add);
    const remove = distinct(change.remove === void 0 ? [] : change.remove);
    if (distinct([...add, ...remove]).length < add.length + remove.length) throw new HeraldError("bad_request", "name a user in only one of add and remove");
    const bodies = [
      ...chunks(add, MAX_MEMBERS).map((ids) => ({ add: ids })),
      ...chunks(remove, MAX_MEMBERS).map((ids) => ({ remove: ids, ...recall && { recall } }))
    ];
    const counts = await this.#postEach(path`/topics/${topic}/members`, bodies, { add: [] }, options);
    const warnings = counts.flatMap((count) => count.warnings ?? []);
    return { members: counts[0].members, ...warnings.length > 0 && { warnings } };
  }
  /**
   * Adds users to a topic. You don't have to create the topic first.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @param userIds A list of user IDs, of any length.
   * @returns The number of members after the change.
   * @example
   * ```ts
   * await herald.addMembers('issue:17', ['ana', 'bo']);
   *
   * await herald.notify({
   *   topics: ['issue:17'],
   *   except: ['bo'],
   *   message: 'Bo commented on issue 17',
   * });
   * ```
   */
  async addMembers(topic, userIds, options) {
    return (await this.changeMembers(topic, { add: distinct(userIds) }, options)).members;
  }
  /**
   * Removes users from a topic.
   *
   * Their waiting emails and push notifications about the topic's broadcasts are not sent.
   * They keep the notifications that they already have. To recall those too, use `changeMembers`.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @param userIds A list of user IDs, of any length.
   * @returns The number of members after the change.
   */
  async removeMembers(topic, userIds, options) {
    return (await this.changeMembers(topic, { remove: distinct(userIds) }, options)).members;
  }
  /**
   * Lists the members of a topic.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   * @returns An async iterator over the members' user IDs.
   */
  async *listMembers(topic, options) {
    for await (const page of this.#pages(path`/topics/${topic}/members`, { limit: 1e3 }, options)) yield* page.userIds;
  }
  /**
   * Lists the topics that a user is a member of.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param userId The user's ID.
   * @returns An async iterator over the topics' names.
   */
  async *listTopics(userId, options) {
    for await (const page of this.#pages(path`/users/${userId}/topics`, { limit: 1e3 }, options)) yield* page.topics;
  }
  /**
   * Deletes a topic by removing all of its members.
   *
   * Broadcasts that you have already sent still reach the members' inboxes, but their fallbacks
   * stop. To let those go out, use `deleteTopicAndSendPending`.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   */
  async deleteTopic(topic, options) {
    await this.#send("DELETE", path`/topics/${topic}`, options);
  }
  /**
   * Deletes a topic like `deleteTopic`, but still sends the fallbacks of earlier broadcasts.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param topic The topic's name.
   */
  async deleteTopicAndSendPending(topic, options) {
    await this.#send("DELETE", path`/topics/${topic}?pending=send`, options);
  }
  /**
   * Lists the broadcasts that haven't finished. A broadcast is a notification to topics or to
   * everyone.
   *
   * The API key needs the scope `broadcast`.
   *
   * @returns Up to 100 unfinished broadcasts, and their total number.
   */
  async listBroadcasts(options) {
    return this.#send("GET", "/broadcasts", options);
  }
  /**
   * Lists unfinished broadcasts, finished broadcasts and current announcements.
   *
   * Herald keeps the last 10,000 finished broadcasts that are within the retention period.
   *
   * The API key needs the scope `broadcast`.
   *
   * @returns An async iterator over the broadcasts, newest first.
   */
  async *listAllBroadcasts(options) {
    for await (const page of this.#pages("/broadcasts", { state: "all", before: "", limit: 100 }, options)) yield* page.broadcasts;
  }
  /**
   * Gets the status of a broadcast.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   * @returns The broadcast's state, and how many copies it has delivered.
   */
  async getBroadcast(id, options) {
    return this.#send("GET", path`/broadcasts/${id}`, options);
  }
  /**
   * Replaces the message in every recipient's copy of a broadcast.
   *
   * The call waits up to three seconds for the copies to change, and the rest follow in the
   * background. You can't edit a broadcast that you have recalled.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   * @param message The new message, which replaces the whole old one.
   * @param options New content for the broadcast's email.
   */
  async updateBroadcast(id, message, options) {
    await this.#transport.send(this.#edit(path`/broadcasts/${id}`, message, options));
  }
  /**
   * Stops a broadcast, and recalls (deletes) every recipient's copy.
   *
   * If a copy is an event of a group, the group keeps its other events, unless you set
   * `wholeGroup`.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   * @param options Whether to remove the whole group, and a signal that cancels the call.
   */
  async recallBroadcast(id, options) {
    await this.#recall(path`/broadcasts/${id}`, options);
  }
  /**
   * Does the same as `recallBroadcast` without `wholeGroup`. It keeps the other events in the
   * recipients' groups.
   *
   * The API key needs the scope `broadcast`.
   *
   * @param id The value of `broadcast` in the notification's receipt.
   */
  async recallBroadcastEvent(id, options) {
    await this.#send("DELETE", path`/broadcasts/${id}`, options);
  }
  /**
   * Creates a gateway session, which logs a user in to Herald.
   *
   * Set the result's `sessionId` as the browser's cookie `sid`. The SDK doesn't retry a request
   * that may have reached the gateway.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param data An optional set of your own fields to store with the session: at most 128 fields
   *   and 64 KiB.
   * @returns The new session. No other call returns its `sessionId`.
   */
  async createSession(userId, data, options) {
    return this.#transport.send({ method: "POST", path: "/sessions", body: encode({ userId, data }), once: true, signal: this.#signalOf(options) });
  }
  /**
   * Changes the data that is stored with a session.
   *
   * The API key needs the scope `sessions`.
   *
   * @param handle The session's handle, from `createSession` or `listSessions`.
   * @param data The set of fields to replace. A value of `null` removes a field.
   * @returns The session after the change.
   */
  async updateSession(handle, data, options) {
    return this.#send("PATCH", path`/sessions/${handle}`, options, { data });
  }
  /**
   * Lists a user's gateway sessions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The sessions, newest first and without their secrets.
   */
  async listSessions(userId, options) {
    return (await this.#send("GET", path`/users/${userId}/sessions`, options)).sessions;
  }
  /**
   * Ends one session. Herald closes the session's connections, and removes its push subscriptions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param handle The session's handle, from `createSession` or `listSessions`. You can also pass
   *   the value of the session's cookie.
   */
  async revokeSession(handle, options) {
    await this.#send("DELETE", path`/sessions/${handle}`, options);
  }
  /**
   * Ends all of a user's gateway sessions.
   *
   * Herald closes the sessions' connections, and removes the push subscriptions that weren't made
   * with a JWT. With `HERALD_AUTH_URL`, it also forgets the user's cached logins.
   *
   * The user's tokens keep working. To end those too, use `logoutUser`.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   */
  async revokeSessions(userId, options) {
    await this.#send("DELETE", path`/users/${userId}/sessions`, options);
  }
  /**
   * Logs a user out everywhere, for example after a password change.
   *
   * Herald ends the user's gateway sessions, forgets their cached logins, closes all of their
   * connections, and removes their push subscriptions and devices. It rejects the user's earlier
   * tokens for good, and those without an `iat` claim for 30 days. It never ends your app's own
   * sessions.
   *
   * The call waits for up to a second, so that a token that you issue afterwards works. It is safe
   * to retry.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The number of sessions that were ended, and whether your app's cookies still work.
   */
  async logoutUser(userId, options) {
    const waitMs = 1e3;
    return this.#transport.send({ method: "POST", path: path`/users/${userId}/logout`, waitMs, signal: this.#signalOf(options) });
  }
  /**
   * Lists the browsers in which a user has subscribed to Web Push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The subscriptions, newest first and without their endpoints and keys.
   */
  async listPushSubscriptions(userId, options) {
    return (await this.#send("GET", path`/users/${userId}/push/subscriptions`, options)).subscriptions;
  }
  /**
   * Removes one Web Push subscription, so that its browser gets no more push notifications.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param id The subscription's ID, from `listPushSubscriptions`.
   */
  async removePushSubscription(userId, id, options) {
    await this.#send("DELETE", path`/users/${userId}/push/subscriptions/${id}`, options);
  }
  /**
   * Removes all of a user's Web Push subscriptions.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   */
  async removePushSubscriptions(userId, options) {
    await this.#send("DELETE", path`/users/${userId}/push/subscriptions`, options);
  }
  /**
   * Registers a user's device for mobile push, or renews its registration.
   *
   * A token belongs to one user, so anyone else who had registered it loses it. A user can have ten
   * devices, and another one replaces the oldest.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param device The app and the device's push token.
   * @returns The device's ID.
   */
  async registerDevice(userId, device, options) {
    return (await this.#send("POST", path`/users/${userId}/devices`, options, device)).id;
  }
  /**
   * Lists the devices that a user has registered for mobile push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The devices without their tokens, the most recently renewed first.
   */
  async listDevices(userId, options) {
    return (await this.#send("GET", path`/users/${userId}/devices`, options)).devices;
  }
  /**
   * Removes one device, so that it gets no more push notifications.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @param id The device's ID, from `registerDevice` or `listDevices`.
   */
  async removeDevice(userId, id, options) {
    await this.#send("DELETE", path`/users/${userId}/devices/${id}`, options);
  }
  /**
   * Removes all the devices that a user has registered for mobile push.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   * @returns The number of devices that were removed.
   */
  async removeDevices(userId, options) {
    return (await this.#send("DELETE", path`/users/${userId}/devices`, options)).removed;
  }
  /**
   * Checks whether a user is online, which means that they have an open connection to any node.
   *
   * The API key needs the scope `online` or `presence`.
   *
   * @param userId The user's ID.
   * @returns The user's presence.
   */
  async getPresence(userId, options) {
    return this.#send("GET", path`/users/${userId}/presence`, options);
  }
  /**
   * Checks which of several users are online.
   *
   * The API key needs the scope `online` or `presence`.
   *
   * @param userIds A list of user IDs, of any length.
   * @returns The presence of each user, in the order of the list and without duplicates.
   */
  async queryPresence(userIds, options) {
    const all = [];
    for (const chunk of chunks(distinct(userIds), MAX_RECIPIENTS)) {
      all.push(...(await this.#send("POST", "/presence", options, { userIds: chunk })).results);
    }
    return all;
  }
  /**
   * Deletes everything that Herald stores for a user, and closes their connections.
   *
   * The user's ID, name and avatar remain in other users' grouped notifications in which they are
   * an actor. Their earlier JWTs are rejected. JWTs without `iat` and your app's own logins stay
   * valid.
   *
   * The API key needs the scope `sessions`.
   *
   * @param userId The user's ID.
   */
  async eraseUser(userId, options) {
    await this.#send("DELETE", path`/users/${userId}`, options);
  }
  #send(method, target, options, body) {
    return this.#transport.send({ method, path: target, body: encode(body), signal: this.#signalOf(options) });
  }
  #signalOf(options) {
    return this.#transport.checked(options, ["signal"])?.signal;
  }
  #recall(target, options) {
    const { wholeGroup, signal } = this.#transport.checked(options, ["wholeGroup", "signal"]) ?? {};
    return this.#send("DELETE", target + (wholeGroup ? "?only=group" : ""), { signal });
  }
  #edit(target, message, options) {
    const { email, signal } = this.#transport.checked(options, ["email", "signal"]) ?? {};
    return { method: "PATCH", path: target, body: encode({ message, email: email && withoutData(email) }), signal };
  }
  /** Posts each body, or `empty` if there is none. Returns the responses, last first. */
  async #postEach(target, bodies, empty, options) {
    const responses = [];
    for (const body of bodies.length > 0 ? bodies : [empty]) responses.unshift(await this.#send("POST", target, options, body));
    return responses;
  }
  async *#pages(target, query, options) {
    const cursor = query.before === void 0 ? "after" : "before";
    for (; ; ) {
      const page = await this.#send("GET", target + search(query), options);
      yield page;
      if (page.next == null) return;
      query = { ...query, [cursor]: page.next };
    }
  }
};
function path(parts, ...values) {
  return String.raw(parts, ...values.map((value) => {
    if (value === "" || !["string", "number", "bigint"].includes(typeof value)) throw new HeraldError("bad_request", "an id or topic is empty");
    if (typeof value === "number" && !Number.isSafeInteger(value)) throw new HeraldError("bad_request", "an id must be a string, a BigInt, or an integer below 2^53");
    if (value === "." || value === "..") throw new HeraldError("bad_request", `fetch cannot send "${value}" in a path`);
    return encodeURIComponent(String(value));
  }));
}
function search(query) {
  const pairs = Object.entries(query).flatMap(([name, values]) => [values ?? []].flat().map((value) => `${name}=${encodeURIComponent(String(value))}`));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

// src/server/token.ts
var ENTRY = /^([\w.~+/@=-]+)=((?:HS|RS|PS|ES)(?:256|384|512)|EdDSA):(.*)$/s;
async function userToken(keys, userId, options = {}) {
  warnOfUnknown(options, ["ttlSeconds", "claims"]);
  const { ttlSeconds = 3600, claims } = options;
  const { kid, alg, secret } = signingKey(String(keys ?? "").trim());
  if (!Number.isSafeInteger(userId) && typeof userId !== "bigint" && (typeof userId !== "string" || !userId)) throw new TypeError("userId must be an integer or a string, and not empty");
  if (!(Number.isFinite(ttlSeconds) && ttlSeconds > 0)) throw new TypeError("ttlSeconds must be positive");
  const iat = Math.floor(Date.now() / 1e3);
  const payload = { ...claims, sub: String(userId), iat, exp: iat + Math.ceil(ttlSeconds) };
  const signed = [{ alg, typ: "JWT", kid }, payload].map((part) => base64url(utf8(encode(part)))).join(".");
  const signature = await crypto.subtle.sign("HMAC", await hmacKey(utf8(secret), alg.slice(2)), utf8(signed));
  return `${signed}.${base64url(new Uint8Array(signature))}`;
}
function signingKey(keys) {
  let key = { alg: "HS256", secret: keys };
  if (ENTRY.test(keys)) {
    const found = keys.split(/[,\n]/).map((entry) => ENTRY.exec(entry.trim())).find((match) => match?.[2].startsWith("HS"));
    if (!found) throw new TypeError("the keys have no HMAC key, such as k1=HS256:secret");
    key = { kid: found[1], alg: found[2], secret: found[3] };
    if (key.secret.startsWith("@")) throw new TypeError("the HMAC key names a file: pass the secret itself");
  }
  if (utf8(key.secret).length < 32) throw new TypeError("the HMAC secret must have at least 32 bytes");
  return key;
}
var base64url = (bytes) => base64(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

// src/server/webhook.ts
async function verifyWebhook(secrets, body, headers, options = {}) {
  warnOfUnknown(options, ["toleranceSeconds"]);
  const { toleranceSeconds = 300 } = options;
  const keys = String(secrets ?? "").trim().split(/[,\s]+/).map((secret) => fromBase64(secret.replace(/^whsec_/, "")));
  if (keys.some((key) => key.length < 24)) throw new TypeError("a webhook secret must be whsec_ and the base64 of at least 24 bytes");
  if (typeof body !== "string" && typeof body?.byteLength !== "number") throw new TypeError("body must be the raw string or bytes, not parsed JSON");
  const [id, timestamp, signatures] = ["id", "timestamp", "signature"].map((name) => header(headers, `webhook-${name}`));
  if (!id || !signatures || !/^\d{1,15}$/.test(timestamp)) throw invalid2("webhook-id, webhook-timestamp or webhook-signature is missing or malformed");
  if (!(Math.abs(Date.now() / 1e3 - Number(timestamp)) <= toleranceSeconds)) throw invalid2("webhook-timestamp is too far from now");
  const [prefix, bytes] = [utf8(`${id}.${timestamp}.`), typeof body === "string" ? utf8(body) : new Uint8Array(body)];
  const signed = new Uint8Array(prefix.length + bytes.length);
  signed.set(prefix);
  signed.set(bytes, prefix.length);
  if (!await isSigned(signed, keys, signatures.split(" "))) throw invalid2("no signature matches");
  const event = parseObject(new TextDecoder().decode(bytes));
  if (!event) throw invalid2("the body is not a JSON object");
  return { ...event, id };
}
async function isSigned(content, keys, signatures) {
  for (const key of keys) {
    const expected = new Uint8Array(await crypto.subtle.sign("HMAC", await hmacKey(key, "256"), content));
    if (signatures.some((text) => text.startsWith("v1,") && equalInConstantTime(fromBase64(text.slice(3)), expected))) return true;
  }
  return false;
}
var equalInConstantTime = (a, b) => a.length === b.length && a.reduce((bits, byte, i) => bits | byte ^ b[i], 0) === 0;
function header(headers, name) {
  const value = typeof headers.get === "function" ? headers.get(name) : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  return [value ?? ""].flat().join(" ");
}
var invalid2 = (detail) => new HeraldError("invalid_webhook", detail);
export {
  Herald,
  HeraldError,
  userToken,
  verifyWebhook
};
