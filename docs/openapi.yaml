openapi: 3.1.1
info:
  title: Herald
  version: '1'
  summary: Notifications for users of web pages, over WebSocket and server-sent events.
  license:
    name: MIT
    identifier: MIT
  description: |
    The HTTP API of a gateway. [The manual](README.md) explains resuming, close codes, rate limits
    and scheduling.

    - Responses may gain fields. Ignore those that you do not know.
    - Every path with GET has HEAD, except `/ws`, `/events` and `/poll`.
    - The paths tagged Connecting, Inbox, Web Push and Log-in are for browsers. They handle CORS
      preflights, and let pages of the origins in `HERALD_ALLOWED_ORIGINS` read the responses.
    - A backend's write ignores a parameter that [looks like a filter and is
      none](protocol.md#unsupported-filters), and says so in `warnings`. If it would then delete or
      mark more than was meant, it responds with 400 and changes nothing.
    - With valid credentials, all responses of `/notify` and `/notify/batch` have the rate limit
      headers. Errors on the browser routes may have them too.

    ### Data
    - A notification id is `max(previous + 1, Redis time in ms)`. Clients may send `17`, `17.0`,
      `1.7e1` or `"17"`.
    - A duration is seconds (`600` or `"600"`), or a string such as `"10m"`, `"1d 12h"`, `"2
      weeks"`, `"PT10M"` or `"0:10:00"`. A day is 24 hours, `mo` is 30 days and `y` is 365. In a
      body it is at least 1 s and is rounded up to whole seconds.
    - A body is `application/json` without `Content-Encoding`, in UTF-8, or in UTF-16 with a byte
      order mark. A backend's has at most 1 MiB, or 4 MiB for a topic's members. Headers are limited
      to 32 KiB and 256 lines, beyond which the status is 431.

    ### Unsupported filters
    | Route | Rejects, in the query or the body of a `DELETE` |
    |---|---|
    | erasing a user; deleting a topic, a contact, or all devices, sessions or subscriptions; `inbox/read` | a selection such as `ids[]`, `kind`, `olderThan`, `except` or another `userId`, even an empty one; `workspace`, `tenant` |
    | erasing a user | also `device`, `session`, `app` |
    | deleting a contact | also `email`, `phone` |
    | deleting a topic | also `email`, `phone`, `token`, `subscription`, `device` |
    | deleting all devices, sessions or subscriptions | also `device`, `session`, `app`, `token`, `ip` |
    | recalling, leaving or deleting a workspace | a selection, including `about` |
    | recalling or editing by `about` | any selection other than `ref`, `kind` and `workspace` |
    | recalling a notification or a broadcast | a part, such as `channel` or `event` |
    | recalling or editing a broadcast | some recipients, such as `userId`, `topic` or `except` |
    | discarding | a selection or `workspace`, which belong in the body |
    | resubscribing | a part, such as `channel`; `workspace`, which belongs in the body |
    | these, every other `DELETE`, `inbox/state`, and changing members | `dry_run` |

    Otherwise a backend's write succeeds, and its response has `warnings` if it ignored something
    that looks like a filter. For example, `PUT /users/ana/contact?workspace=acme` sets the address
    for all workspaces. Names such as `_`, `trace_id`, `api_key` and `reason` get no warning, nor
    does a value that repeats the path, the body or the credential. The check goes by the words in a
    name, so it does not catch a misspelling. It covers nested objects, except those such as `actor`
    and `meta`. Any name may repeat the id that ends the path, except a workspace or `dry_run`; a
    number needs a name such as `id` or `uid`.

    Recalls and edits, including cancelling a scheduled notification, leaving a workspace and deleting
    a topic, name every parameter that they ignore in `warnings`, up to 100.

    A user's own routes ignore parameters that they do not have. Only `POST /inbox/read?workspace=`
    gets 400, because that filter belongs in the body. A path with an empty id, such as
    `/users/ana/devices/`, gets 404.

    ### Locales
    A `locale` is stored as the language tag that it begins with, up to 35 characters.

    | Given | Stored |
    |---|---|
    | `de_DE.UTF-8`, `en_US@rg=gbzzzz` | `de-DE`, `en-US` |
    | `zh_CN_#Hans`, `sr_RS@latin` | `zh-Hans-CN`, `sr-Latn-RS` |
    | `C`, `POSIX`, `und`, `German_Germany.1252` | no locale |

    ### Rate limits
    Responses to authenticated publishes, and to connects that get 429, have the rate limit headers.
    `X-RateLimit-Reset` is the Unix time when the window's oldest entry leaves it.

    | Request | Cost |
    |---|---|
    | a publish to users, also an idempotent replay or one that gets 422 | one per recipient |
    | a broadcast | one |
    | a publish that is invalid or gets 429 | nothing |
    | a user's page, poll or resume | one more per 64 KiB read, with each item adding 1 KiB |
    | `POST /inbox/state` | one more per 16 ids |
    | a frame that needs no Redis, such as `ping` | nothing |

    `HERALD_WORKSPACE_LIMIT` counts the same costs for each workspace. If one workspace of a batch is
    over it, the whole batch gets 429. A retry of a request that has succeeded passes it. The headers
    describe the key's limit, unless a request is larger than a workspace's whole limit.

    A resume over the limit slows down, and waiting `read` frames are merged. A node serves four
    requests per inbox at a time; others wait for up to 2 s and then get 429. `HERALD_CONNECT_RATE`
    allows bursts of a tenth of a second, and spreads the retry times of rejected clients.

    `HERALD_CONNECT_LIMIT` does not apply to API keys. Valid credentials are exempt from it, except
    another program's unsigned session ids (`HERALD_SESSION_FORMAT=json`) shorter than 22
    characters. An address over its limit gets 429 for these even if they are valid, and they are
    ignored next to better credentials. Use longer ids.
servers:
  - url: http://127.0.0.1:3000
    description: A gateway without configuration

tags:
  - name: Publishing
    description: For backends, with the scope `publish`.
  - name: Notifications
    description: What became of a notification. For backends, with the scope `publish`.
  - name: Support
    description: |
      Finding a user, why they did not get a notification, and repairing it. For backends. The scope
      `support` is spelled `herald:support` in a JWT.
  - name: Sending
    description: |
      Seeing a flood of e-mail or pushes, and ending it. For operators. The scope `sending` is spelled
      `herald:sending` in a JWT.
  - name: Scheduling
    description: Notifications for later. For backends, with the scope `publish`.
  - name: Topics
    description: Who is a member of which topic. For backends, with the scope `broadcast`.
  - name: Broadcasts
    description: What became of a publish to topics or everyone. For backends, with the scope `broadcast`.
  - name: Sessions
    description: Who is logged in. For backends, with the scope `sessions`.
  - name: Presence
    description: Who is online. For backends, with the scope `online` or `presence`.
  - name: Connecting
    description: Streams of notifications, for browsers.
  - name: Inbox
    description: The user's stored notifications, for browsers.
  - name: Preferences
    description: What a user wants to get, see [preferences](preferences.md).
  - name: Workspaces
    description: Your customers' [names, looks and leavers](audiences.md#workspaces). For backends, with the scope `publish`.
  - name: E-mail
    description: Addresses and unsubscribe links, see [e-mail](email.md).
  - name: Phones
    description: Devices that get [pushes](push.md#phones) through FCM, APNs or Expo.
  - name: Web Push
    description: Browsers that get notifications without an open page.
  - name: Log-in
    description: The session of the browser that asks.
  - name: Webhooks
    description: What the gateway sends to your backend, see [webhooks](fallbacks.md#webhooks).
  - name: Health
    description: For operators and load balancers. Needs no credentials.

paths:
  /notify:
    post:
      operationId: publish
      tags: [Publishing]
      summary: Publish a notification
      description: |
        Sends a notification to one user, or to up to 1,000. 200 means that it is stored for all of
        them. Only on a Redis Cluster may it fail for some; their results say so.

        With `topics` or `everyone` it is a [broadcast](audiences.md#topics), which needs the scope
        `broadcast` instead. It may also get 429 `backlog_full`. A full `HERALD_BROADCAST_BACKLOG`
        still accepts from a workspace that has under 1% of it, up to twice the backlog in all.
        Broadcasts without a workspace count as one more workspace.

        A broadcast cannot use `wait=ack`. An empty topic gets a warning, and so does an
        announcement without `ttl` that would last over 30 days. A scheduled job reads the members
        when it is due, and `ttl` and `fallback` count from the moment a member's copy is stored.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IdempotencyUnique'
        - $ref: '#/components/parameters/Traceparent'
        - name: wait
          in: query
          description: |
            `ack`: respond when a device of the user has acknowledged the notification, or after
            `timeout`. Needs one `userId`, and a notification that is stored now.
          schema: { const: ack }
          examples:
            acknowledged: { value: ack }
        - name: timeout
          in: query
          description: How long to wait, in seconds or with a unit, at most 30 s.
          schema: { type: string, default: 5s }
          examples:
            acknowledged: { value: 50ms }
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Notification' }
            examples:
              stored:
                value: { userId: '42', message: { text: Your parcel is on its way } }
              repeated:
                summary: With an Idempotency-Key
                value: { userId: '42', message: { text: Your parcel is on its way } }
              acknowledged:
                summary: With ?wait=ack
                value: { userId: '42', message: { text: Your parcel is on its way } }
              everything:
                value:
                  userId: '42'
                  message: { text: Your parcel is on its way, url: /orders/17 }
                  kind: order.shipped
                  ttl: 86400
                  urgency: high
                  collapseKey: order-17
                  fallback: { after: 60s, unless: seen, via: [webhook] }
              manyUsers:
                value: { userIds: ['42', '7'], message: { text: The shop is open } }
              ephemeral:
                value: { userId: '42', message: { typing: true }, ephemeral: true }
              scheduled:
                value: { userId: '42', message: { text: Your table is ready }, delay: 3600 }
              topics:
                value: { topics: ['project:7'], except: ['42'], message: { text: The build is green } }
      responses:
        '200':
          description: Stored, then announced
          headers:
            Idempotency-Replay: { $ref: '#/components/headers/Idempotency-Replay' }
            X-RateLimit-Limit: { $ref: '#/components/headers/X-RateLimit-Limit' }
            X-RateLimit-Remaining: { $ref: '#/components/headers/X-RateLimit-Remaining' }
            X-RateLimit-Reset: { $ref: '#/components/headers/X-RateLimit-Reset' }
            RateLimit-Policy: { $ref: '#/components/headers/RateLimit-Policy' }
            RateLimit: { $ref: '#/components/headers/RateLimit' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Receipt' }
              examples:
                stored:
                  value: { ok: true, id: 1764000000018, nodes: 1, online: false }
                repeated:
                  value: { ok: true, id: 1764000000018, nodes: 1, online: false }
                acknowledged:
                  value: { ok: true, id: 1764000000018, nodes: 1, online: false, acknowledged: false }
                everything:
                  value: { ok: true, id: 1764000000018, nodes: 1, online: false }
                manyUsers:
                  value:
                    ok: true
                    results:
                      - { userId: '42', ok: true, id: 1764000000018, nodes: 1, online: false }
                      - { userId: '7', ok: true, id: 1764000000018, nodes: 1, online: false }
                ephemeral:
                  value: { ok: true, nodes: 1, online: false }
                scheduled:
                  value:
                    ok: true
                    scheduled: 1769852100000-1764000000017123456-42
                    deliverAt: '2026-01-31T09:35:00.000Z'
                topics:
                  value: { ok: true, broadcast: 06445a3c2f1e40a1b2c3d4 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/PublishConflict' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '422': { $ref: '#/components/responses/IdempotencyMismatch' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /notify/batch:
    post:
      operationId: publishBatch
      tags: [Publishing]
      summary: Publish many notifications
      description: |
        Sends 1–1,000 notifications to at most 1,000 users together. A bad notification does not fail
        the others, which are stored together or not at all.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/IdempotencyUnique'
        - $ref: '#/components/parameters/Traceparent'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [notifications]
              additionalProperties: false
              properties:
                notifications:
                  type: array
                  minItems: 1
                  maxItems: 1000
                  items:
                    anyOf:
                      - $ref: '#/components/schemas/Notification'
                      - description: Anything else is rejected in its result.
            examples:
              batch:
                value:
                  notifications:
                    - { userId: '42', message: { text: Your parcel is on its way } }
                    - { userIds: ['42', '7'], message: { text: The shop is open } }
                    - { userId: '7' }
      responses:
        '200':
          description: The results, in the order of the notifications
          headers:
            Idempotency-Replay: { $ref: '#/components/headers/Idempotency-Replay' }
            X-RateLimit-Limit: { $ref: '#/components/headers/X-RateLimit-Limit' }
            X-RateLimit-Remaining: { $ref: '#/components/headers/X-RateLimit-Remaining' }
            X-RateLimit-Reset: { $ref: '#/components/headers/X-RateLimit-Reset' }
            RateLimit-Policy: { $ref: '#/components/headers/RateLimit-Policy' }
            RateLimit: { $ref: '#/components/headers/RateLimit' }
          content:
            application/json:
              schema:
                type: object
                required: [ok, results]
                properties:
                  ok: { const: true }
                  results:
                    type: array
                    items: { $ref: '#/components/schemas/Receipt' }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                batch:
                  value:
                    ok: true
                    results:
                      - { ok: true, id: 1764000000018, nodes: 1, online: false }
                      - ok: true
                        results:
                          - { userId: '42', ok: true, id: 1764000000019, nodes: 1, online: false }
                          - { userId: '7', ok: true, id: 1764000000018, nodes: 1, online: false }
                      - { ok: false, error: 'notifications[2].message is required' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/PublishConflict' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '422': { $ref: '#/components/responses/IdempotencyMismatch' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /scheduled/{id}:
    delete:
      operationId: cancelScheduled
      tags: [Scheduling]
      summary: Cancel a scheduled notification
      description: |
        404 means that it was already delivered or cancelled. Scheduled broadcasts are cancelled
        under `/broadcasts`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: id
          in: path
          required: true
          description: The `scheduled` of the receipt. It needs no escapes.
          schema: { $ref: '#/components/schemas/ScheduledId' }
          example: 1769852100000-1764000000017123456-42
      responses:
        '200':
          description: It will not be delivered
          content:
            application/json:
              schema:
                type: object
                required: [cancelled]
                properties:
                  cancelled: { const: 1 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                cancelled:
                  value: { cancelled: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: eraseUser
      tags: [Sessions]
      summary: Erase a user
      description: |
        Closes the user's connections with 4002 and removes the log, marks, scheduled notifications,
        pending fallbacks, digests and webhooks, preferences, mutes, the contact, memberships, push
        subscriptions, devices, sessions, the timeline and failures. Running broadcasts skip the
        user. The user's id, name and avatar stay in others' items in which they are an actor.

        Retry on 503, which lasts for up to 10 s after a node has crashed. JWTs, your app's logins
        and another program's sessions stay valid, but find an inbox with only the current
        announcements. The Redis key `revoked` keeps the id for 20 minutes, so that the user's
        resume tickets are rejected.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: Nothing of the user is left, except the id in the list of revoked sessions for 20 minutes
          content:
            application/json:
              schema:
                type: object
                required: [erased]
                properties:
                  erased: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                erased:
                  value: { erased: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/contact:
    parameters:
      - $ref: '#/components/parameters/User'
    put:
      operationId: replaceContact
      tags: [E-mail]
      summary: Store a user's e-mail address
      description: |
        The address is not verified, but a domain without a dot gets a warning. Without `timezone`,
        e-mails use the zone of the user's quiet hours, or UTC. Another address ends a suppression;
        storing the same one again does not.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Contact' }
            examples:
              german:
                value: { email: ana@example.com, locale: de }
      responses:
        '200':
          description: The stored contact
          content:
            application/json:
              schema:
                type: object
                required: [email]
                properties:
                  email: { type: string }
                  locale: { type: [string, 'null'] }
                  timezone: { type: string }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                german:
                  value: { email: ana@example.com, locale: de }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    get:
      operationId: getContact
      tags: [E-mail]
      summary: Read a user's e-mail address
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The contact
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Contact' }
              examples:
                german:
                  value: { email: ana@example.com, locale: de }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: deleteContact
      tags: [E-mail]
      summary: Remove a user's e-mail address
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: There is no contact any more
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                deleted:
                  value: { deleted: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /email/events:
    post:
      operationId: reportEmailEvent
      tags: [E-mail]
      summary: Report a permanent bounce or a spam complaint
      description: |
        Needs no `HERALD_EMAIL_EVENTS_SECRET`. Report only events about the gateway's e-mails.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [email, type]
              additionalProperties: false
              properties:
                email: { type: string }
                type: { type: string, enum: [bounce, complaint] }
                detail:
                  type: [string, 'null']
                  description: The receiving server's reply. The address is suppressed if the reply blames it, and at the second bounce if it blames the domain or nothing.
            examples:
              accepted:
                value: { email: ana@example.com, type: bounce, detail: 550 5.1.1 no such user }
      responses:
        '200':
          description: Stored, or ignored because no e-mail went to the address in the last 7 days
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                accepted:
                  value: { ok: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /email/events/{provider}:
    parameters:
      - { name: provider, in: path, required: true, schema: { type: string, enum: [ses, postmark, sendgrid, mailgun, resend] }, example: postmark }
    post:
      operationId: receiveEmailEvents
      tags: [E-mail]
      summary: Receive an e-mail provider's webhook
      description: |
        The body is the provider's own JSON, of up to 1 MiB and with any Content-Type. Events other
        than bounces and complaints are ignored. Without `HERALD_EMAIL_EVENTS_SECRET` the response is 404.

        To try it without a provider, wait until an e-mail is sent, and post this for `postmark`:
        `{"RecordType":"Bounce","Type":"HardBounce","Email":"ana@example.com","Details":"550 5.1.1"}`.

        An event about an address that got no e-mail in the last 7 days is ignored with 200.
        A duplicate is ignored with 200. 400 means that the body is not in this provider's format or has
        over 20,000 events, and the gateway logs why. 401 means a missing or wrong secret: SNS gets one
        before it sends the secret, and a wrong one is logged at most once a minute. 404 can also mean a
        wrong provider name, and 413 is a larger body. After 503 (Redis is unavailable or full) the
        provider retries. The secret opens only these routes; to rotate it, list the old and the new one
        until the provider has the new URL. A provider's test event counts as an event in `gateway
        doctor`.

        One rule decides on suppression, for all providers and for rejections during SMTP. A reason that
        blames the address suppresses it at once: `5.1.1`, a disabled mailbox, Microsoft's `5.4.1 Access
        denied`, or the provider's own list of bounces. One that blames the domain, whose DNS may be
        down (`5.1.2`, `5.4.4`), or nothing takes the bounce of a second e-mail; the first counts for 35
        days, or until a resend. A block, a full mailbox, a rate, a loop, the sender, the content, a
        temporary failure and a reason in unrecognized words never suppress. Nor does `5.7.x`, except
        `5.7.0` or `5.7.1` with words that the recipient does not exist. The provider's category, such as
        "blocked" or "transient", matters only if the reason blames nothing or is not recognized. E-mail
        to a suppressed address is skipped with the reason `suppressed`, and adds nothing to the list of
        failures.

        An event that names a sender which the gateway has not used in 7 days, a campaign of SendGrid or
        Resend, or at SendGrid another `smtp-id`, can suppress a dead address and does nothing else. Nodes
        with the secret add `herald_sender` to the `unique_args` of `X-SMTPAPI`, which a relay must pass
        on. SendGrid's spam report is ignored if it has neither that tag nor the gateway's `smtp-id`, and
        all e-mail to the address in 7 days was tagged. Any other event counts as the gateway's.
      security:
        - emailEventsSecret: []
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: [object, array] }
            examples:
              accepted:
                value: { RecordType: Bounce, Type: HardBounce, Email: ana@example.com }
      responses:
        '200':
          description: Stored, or ignored because no e-mail went to the address in the last 7 days
          content:
            application/json:
              schema: { type: object, required: [ok], properties: { ok: { const: true } } }
              examples:
                accepted:
                  value: { ok: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '404': { $ref: '#/components/responses/NotFound' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /email/unsubscribe:
    parameters:
      - { name: token, in: query, description: From the link in an e-mail, schema: { type: string } }
      - { name: scope, in: query, description: 'From the link: the e-mail''s thing, kind and workspace, signed', schema: { type: string } }
    get:
      operationId: showUnsubscribe
      tags: [E-mail]
      summary: Show the unsubscribe page, without changing anything
      description: |
        The page shows the current state: what is already off, muted or collected.
        Links are forwarded and never expire. So the page shows only what concerns that e-mail, no other
        workspace, and a title only while that notification is stored.
      security: []
      responses:
        '200':
          description: A page with the choices that fit the e-mail
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
        '400':
          description: The token is not valid
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
              examples:
                missing:
                  value: <h1>This link is not valid</h1>
        '503':
          description: Redis is unavailable
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
        default: { $ref: '#/components/responses/OtherError' }
    post:
      operationId: unsubscribe
      tags: [E-mail]
      summary: Turn a user's e-mail off (RFC 8058)
      description: |
        The body is an optional form, URL-encoded or multipart. Its field `only` overrides the parameter.
        Without either, all e-mail stops; but `List-Unsubscribe=One-Click` stops only a registered
        workspace, or what the catalogue's `oneClick` said when the e-mail was sent. With that, `kind` and `entry`
        stay within a registered workspace too. `undo`, with the resulting page's token, takes a change back within ten minutes.

        A choice must fit all of the e-mail's notifications. `about` mutes the thing, unless the kind
        is locked or ignores mutes. `kind` stops that kind in all workspaces. `daily` collects the
        unlocked kinds, in the e-mail's workspace if that is registered. It shortens no schedule,
        and gets 400 for an urgent e-mail, or where it cannot make e-mail daily.

        `entry` and `entry_daily` do the same for a kind's closest catalogue entry, if that is a prefix
        other than `*`. Nested entries keep what they had, under their own patterns, and follow later
        choices for wider ones until a write chooses for them. One without a
        schedule reads `immediate`, but keeps its fallback's digest.

        The link works until the contact is deleted, even if the address changes, and alone can never turn
        e-mail on.
      security: []
      parameters:
        - { name: only, in: query, description: What to stop or reduce; the link must offer it, schema: { type: string, enum: [about, kind, entry, workspace, daily, entry_daily] } }
      responses:
        '200':
          description: A page that says what was stopped or undone
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
        '400':
          description: The link is not valid or does not offer the choice, or it is too late to undo
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
              examples:
                missing:
                  value: <h1>This link is not valid</h1>
        '503':
          description: Redis is unavailable
          headers:
            Content-Security-Policy: { schema: { type: string } }
            Referrer-Policy: { schema: { type: string } }
          content:
            text/html:
              schema: { type: string }
        default: { $ref: '#/components/responses/OtherError' }

  /workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/WorkspaceId'
    put:
      operationId: registerWorkspace
      tags: [Workspaces]
      summary: Register a workspace, or replace its name and look
      description: It then has [its own e-mails and digests](audiences.md#name-and-look), with a stable `List-Id` unless they are locked.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Workspace' }
            examples:
              acme:
                value: { name: Acme, accent: '#c2410c' }
      responses:
        '200': { $ref: '#/components/responses/Workspace' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    get:
      operationId: getWorkspace
      tags: [Workspaces]
      summary: Read a registered workspace
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200': { $ref: '#/components/responses/Workspace' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: deleteWorkspace
      tags: [Workspaces]
      summary: Remove a workspace's name and look
      description: |
        Its notifications, pending messages, broadcasts, topics, mutes and preferences stay, and `warnings`
        always says so. [Closing it](audiences.md#close-a-workspace) takes more calls.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: It is not registered
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                deleted:
                  value: { deleted: true, warnings: ['only the name and look are removed: …'] }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/WorkspaceId'
    delete:
      operationId: leaveWorkspace
      tags: [Workspaces]
      summary: Take a user out of a workspace
      description: |
        Removes the user's notifications, scheduled ones, mutes and preferences there, except for
        unsubscribes. Nothing that was pending is sent. After a 503, a retry does the rest.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: topics
          in: query
          description: |
            Also leave this topic. A final `*` makes a prefix, as in `acme:*`. It may be repeated, and
            also needs the scope `broadcast`.
          schema: { type: string, minLength: 1 }
      responses:
        '200':
          description: What this request has removed
          content:
            application/json:
              schema:
                type: object
                required: [recalled, topicsLeft]
                properties:
                  recalled: { type: integer, minimum: 0 }
                  topicsLeft: { type: integer, minimum: 0, description: How many topics the user has left }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                none:
                  value: { recalled: 0, topicsLeft: 0 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/preferences:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getUserPreferences
      tags: [Preferences]
      summary: Read a user's preferences
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': { $ref: '#/components/responses/StoredPreferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: replaceUserPreferences
      tags: [Preferences]
      summary: Replace a user's preferences
      description: |
        An [unsubscribe](preferences.md#unsubscribes) lasts until a write turns `email` on by name.
        `emailSchedule` and `digestAt` stay unless the body names them.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/Preferences' }
      responses:
        '200': { $ref: '#/components/responses/Preferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: patchUserPreferences
      tags: [Preferences]
      summary: Change a user's preferences
      description: |
        `null` removes a field, and `muted` is replaced. Concurrent patches are applied one after
        another, so none is lost.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/PreferencesPatch' }
      responses:
        '200': { $ref: '#/components/responses/Preferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/preferences/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/WorkspaceId'
    get:
      operationId: getUserWorkspacePreferences
      tags: [Preferences]
      summary: Read a user's preferences for a workspace
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': { $ref: '#/components/responses/StoredWorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: replaceUserWorkspacePreferences
      tags: [Preferences]
      summary: Replace a user's preferences for a workspace
      description: |
        An [unsubscribe](preferences.md#unsubscribes) lasts until a write turns `email` on by name.
        `emailSchedule` stays unless the body names it.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/WorkspacePreferences' }
      responses:
        '200': { $ref: '#/components/responses/WorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: patchUserWorkspacePreferences
      tags: [Preferences]
      summary: Change a user's preferences for a workspace
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/WorkspacePreferencesPatch' }
      responses:
        '200': { $ref: '#/components/responses/WorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/preferences/cache:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: forgetPreferences
      tags: [Publishing]
      summary: Invalidate a user's cached preferences
      description: |
        Later publishes on all nodes fetch them from `HERALD_RECIPIENTS_URL` again, even if an older
        lookup is still running.

        Without this call, they are cached for `HERALD_RECIPIENTS_TTL` (a 404 for at most 30 s), and
        used for up to one more minute while they are refreshed. A message that is waiting for quiet
        hours to end can take 15 minutes to notice a change.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: Nothing is cached any more
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                forgotten:
                  value: { ok: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/scheduled:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listScheduled
      tags: [Scheduling]
      summary: List a user's scheduled notifications
      description: |
        A page may be shorter than `limit` where messages are long.
        An entry has every field that the publish set to a non-default value, its `traceparent`, and
        `type` as a copy of `kind`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: after
          in: query
          description: The `next` of the page before.
          schema: { $ref: '#/components/schemas/ScheduledId' }
        - $ref: '#/components/parameters/Limit'
      responses:
        '200':
          description: A page, in the order of delivery
          content:
            application/json:
              schema:
                type: object
                required: [userId, scheduled, next]
                properties:
                  userId: { $ref: '#/components/schemas/UserId' }
                  scheduled:
                    type: array
                    maxItems: 100
                    items:
                      type: object
                      required: [id, deliverAt, message]
                      properties:
                        id: { $ref: '#/components/schemas/ScheduledId' }
                        deliverAt: { type: string, format: date-time }
                        kind: { type: string }
                        type: { type: string, deprecated: true, description: The same as `kind` }
                        ttl: { type: integer, description: Seconds from delivery on }
                        ephemeral: { const: true }
                        collapseKey: { type: string }
                        workspace: { type: string }
                        about: { type: string }
                        ref: { type: string }
                        group: { $ref: '#/components/schemas/GroupEvent' }
                        urgency: { enum: [low, high] }
                        fallback:
                          type: object
                          required: [after, unless, via]
                          properties:
                            after: { type: string, description: 'Seconds with the unit: `600s`' }
                            unless: { enum: [acked, seen, read, never] }
                            via: { type: array, items: { enum: [webpush, webhook, email, mobile] } }
                            digest: { type: string, description: As `after` }
                            digestBy: { const: about }
                        inbox: { const: false }
                        traceparent: { type: string }
                        broadcast: { $ref: '#/components/schemas/BroadcastId' }
                        message: { description: As it was sent }
                  next:
                    description: The `after` of the following page; null after the last one.
                    type: [string, 'null']
              examples:
                page:
                  value:
                    userId: '42'
                    scheduled:
                      - id: 1769852100000-1764000000017123456-42
                        deliverAt: '2026-01-31T09:35:00.000Z'
                        message: { text: Your table is ready }
                    next: null
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listUserInbox
      tags: [Notifications]
      summary: List a user's notifications
      description: What `GET /inbox` returns to the user.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [presence]
        - jwt: [presence]
      parameters:
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/Before'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Unread'
        - $ref: '#/components/parameters/Archived'
        - $ref: '#/components/parameters/Search'
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/Workspace'
        - $ref: '#/components/parameters/About'
        - $ref: '#/components/parameters/Ref'
      responses:
        '200': { $ref: '#/components/responses/Inbox' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: recallWorkspace
      tags: [Notifications]
      summary: Recall a user's notifications of one workspace
      description: Includes archived and scheduled ones. Notifications without a workspace stay.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: workspace
          in: query
          required: true
          description: Exactly this workspace. At most 128 bytes.
          schema: { type: string, minLength: 1 }
          examples:
            none: { value: former-employer }
      responses:
        '200':
          description: How many were recalled
          content:
            application/json:
              schema:
                type: object
                required: [recalled]
                properties:
                  recalled: { type: integer, minimum: 0 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                none:
                  value: { recalled: 0 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox/counts:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: countUserInbox
      tags: [Notifications]
      summary: Count a user's unread notifications
      description: What `GET /inbox/counts` returns to the user.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [presence]
        - jwt: [presence]
      parameters:
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/Workspace'
        - $ref: '#/components/parameters/CountedThings'
      responses:
        '200': { $ref: '#/components/responses/InboxCounts' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox/read:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: markReadForUser
      tags: [Notifications]
      summary: Mark a user's notifications as read
      description: |
        Like `POST /inbox/read`.
        Receipts name the device `backend`. Unlike a user's marks, these wait for
        `HERALD_WAIT_REPLICAS`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/Read' }
      responses:
        '200': { $ref: '#/components/responses/Counts' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox/state:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: markNotificationsForUser
      tags: [Notifications]
      summary: Mark a user's notifications as read, unread or archived
      description: Like `POST /inbox/state`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: { $ref: '#/components/requestBodies/Marks' }
      responses:
        '200': { $ref: '#/components/responses/Counts' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox/mutes:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listMutesForUser
      tags: [Preferences]
      summary: List muted things
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: after
          in: query
          description: The `next` of the page before.
          schema: { type: string }
        - $ref: '#/components/parameters/Limit'
        - name: workspace
          in: query
          description: Select this workspace, and things without one. With `about`, exactly this workspace.
          schema: { type: string }
        - name: about
          in: query
          description: Return only these things, in one page. Repeat it for up to 100.
          schema: { type: string }
      responses:
        '200': { $ref: '#/components/responses/Mutes' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: muteForUserByQuery
      tags: [Preferences]
      summary: Mute a thing
      description: Its [notifications are skipped](publishing.md#muting). A user's 10,001st mute gets 400.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Muted' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: unmuteForUserByQuery
      tags: [Preferences]
      summary: Unmute a thing
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Unmuted' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/inbox/mutes/{about}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/MutedThing'
    put:
      operationId: muteForUser
      tags: [Preferences]
      summary: Mute a thing that the path names
      description: Its [notifications are skipped](publishing.md#muting). A user's 10,001st mute gets 400.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Muted' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: unmuteForUser
      tags: [Preferences]
      summary: Unmute a thing that the path names
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Unmuted' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /notifications:
    patch:
      operationId: updateAbout
      tags: [Notifications]
      summary: Replace the message of an event for all users
      description: Covers the same notifications as `DELETE`, and is as safe to retry.
      security:
        - apiKey: [publish, broadcast]
        - jwt: [publish, broadcast]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - name: ref
          in: query
          required: true
          description: The event. At most 128 bytes.
          schema: { type: string, minLength: 1 }
          examples:
            none: { value: 'comment:9' }
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Edit' }
            examples:
              none:
                value: { message: { text: Shall we launch on Friday } }
      responses:
        '200':
          description: How many were edited. A broadcast counts as one.
          content:
            application/json:
              schema:
                type: object
                required: [updated]
                properties:
                  updated: { type: integer, minimum: 0 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                none:
                  value: { updated: 0 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: recallAbout
      tags: [Notifications]
      summary: Recall all users' notifications about a thing
      description: |
        Covers [what was acknowledged before the call](publishing.md#recall-and-edit): stored, scheduled,
        in groups and in broadcasts, whose copies may follow in the background. After a 503, a retry
        does the rest.
      security:
        - apiKey: [publish, broadcast]
        - jwt: [publish, broadcast]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - $ref: '#/components/parameters/ThingRef'
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/RecalledAbout' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/notifications:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: recallAboutForUser
      tags: [Notifications]
      summary: Recall a user's notifications about a thing
      description: Includes archived and scheduled ones.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - $ref: '#/components/parameters/ThingRef'
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/RecalledAbout' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/notifications/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The `id` of the receipt.
        schema: { $ref: '#/components/schemas/Id' }
        example: 1764000000018
    get:
      operationId: getNotification
      tags: [Notifications]
      summary: Show a notification, and who has it
      description: |
        `devices` comes from about the last 16 acks and reads for each of up to 32 devices, so older
        notifications lack the times and the reading device. `status` and `detail` of a fallback are
        the last response of its service. After `quiet`, later attempts are listed beside it.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The notification as it is now
          content:
            application/json:
              schema:
                type: object
                required: [type, id, prev, ts, message, read, archived, acknowledged, devices, push, webhook]
                properties:
                  type: { const: notification }
                  id: { $ref: '#/components/schemas/Id' }
                  prev: { $ref: '#/components/schemas/Prev' }
                  ts: { $ref: '#/components/schemas/Ts' }
                  expiresAt: { type: integer, description: 'When its ttl ends, Unix ms' }
                  rev: { $ref: '#/components/schemas/Rev' }
                  action: { $ref: '#/components/schemas/Action' }
                  collapseKey: { type: string }
                  emailId: { type: string, description: 'Opaque. It was published with `email`.' }
                  unless: { const: never, description: Its fallback is sent even if it is read }
                  inbox: { const: false, description: It is only e-mailed }
                  workspace: { type: string }
                  about: { type: string }
                  ref: { type: string }
                  group: { $ref: '#/components/schemas/Group' }
                  kind: { type: string }
                  urgency: { enum: [low, high] }
                  traceparent: { type: string }
                  broadcast: { $ref: '#/components/schemas/BroadcastId' }
                  sentAt: { $ref: '#/components/schemas/SentAt' }
                  quiet: { const: true, description: It was imported or published in the user's quiet hours }
                  message: { description: As it was sent }
                  read: { type: boolean }
                  archived: { type: boolean }
                  acknowledged: { type: boolean, description: Whether a device has it }
                  devices:
                    description: The devices that got it, acknowledged it or marked it as read.
                    type: array
                    items: { $ref: '#/components/schemas/DeviceReceipt' }
                  push:
                    description: |
                      What became of the push messages of its fallback, for each browser. Empty
                      until they are sent.
                    type: array
                    items: { $ref: '#/components/schemas/PushReceipt' }
                  channels:
                    type: object
                    properties:
                      email: { type: array, items: { $ref: '#/components/schemas/EmailReceipt' } }
                      mobile: { type: array, items: { $ref: '#/components/schemas/MobileReceipt' } }
                  webhook:
                    description: |
                      What became of the `notification.unacked` of its fallback. `null` until that
                      is due.
                    oneOf:
                      - $ref: '#/components/schemas/WebhookReceipt'
                      - type: 'null'
              examples:
                unread:
                  value:
                    type: notification
                    id: 1764000000018
                    prev: 1764000000017
                    ts: 1764000000018
                    kind: order.shipped
                    message: { text: Your parcel is on its way }
                    read: false
                    archived: false
                    acknowledged: false
                    devices: []
                    push: []
                    webhook: null
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: updateNotification
      tags: [Notifications]
      summary: Replace a notification's message
      description: |
        The user's devices get an `update` frame. The id may also name an earlier event that a group
        still holds; `rev` is then that of the group's item.

        404 means that it has expired, or was trimmed or recalled.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Edit' }
            examples:
              replaced:
                value: { message: { text: Your parcel is at the door } }
      responses:
        '200':
          description: Replaced
          content:
            application/json:
              schema:
                type: object
                required: [ok, id, rev]
                properties:
                  ok: { const: true }
                  id: { $ref: '#/components/schemas/Id' }
                  rev: { $ref: '#/components/schemas/Rev' }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                replaced:
                  value: { ok: true, id: 1764000000018, rev: 2 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: recallNotification
      tags: [Notifications]
      summary: Recall a notification
      description: |
        Removes it from inbox, log and counts. The user's devices get a `recall` frame. An earlier
        event that a group still holds is never shown again, but leaves the count only with `only=event`.

        With `only=event`, the group's item keeps its id, marks and lifetime, and is removed when
        it counts no other event. An event that the group no longer holds, or a second recall, gets
        404, as does a notification that has expired or was trimmed. Without a group, `only` is
        ignored.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/Only'
      responses:
        '200':
          description: Recalled
          content:
            application/json:
              schema:
                type: object
                required: [recalled]
                properties:
                  recalled: { const: 1 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                recalled:
                  value: { recalled: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/notifications/{id}/resend:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The `id` of the receipt.
        schema: { $ref: '#/components/schemas/Id' }
        example: 1764000000018
    post:
      operationId: resendNotification
      tags: [Notifications]
      summary: Send a notification again
      description: |
        Adds nothing to the inbox. The message obeys preferences and quiet hours, and is skipped if the
        notification is read. While a resend is pending on a channel, a second one adds nothing.

        The notification may be of any age, and need not have had a fallback. Of a group, only the
        newest event of each kind can be resent, and stands for the earlier ones; for the others, as for one that is gone, the response is 404. If no
        gateway has one of the channels, it is 400 and nothing is queued.

        A resend is a separate message of the same urgency, with a new `Message-ID` or `webhook-id`.
        Rates, retries and pauses apply. It joins no digest, is sent even if its group already had a
        message, and leaves a pending fallback in place. Resending by e-mail ends the address's
        suppression, even if the e-mail is then skipped. Without the scope `publish`, that needs
        `liftSuppression`.

        The timeline shows the resend as pending, and then its result, with the time of the request and
        the earlier outcome. The receipt keeps the earlier outcome until the first attempt.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [support]
        - jwt: ['herald:support']
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [via]
              additionalProperties: false
              properties:
                via:
                  description: Channels that a gateway has configured.
                  type: array
                  minItems: 1
                  items: { enum: [webpush, mobile, webhook, email] }
                liftSuppression: { type: boolean, default: false, description: Confirms that a suppression may end }
            examples:
              queued:
                value: { via: [webpush] }
      responses:
        '200':
          description: The resend is queued, or was already pending
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                queued:
                  value: { ok: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/NeedsConsent' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /topics/{topic}/members:
    parameters:
      - $ref: '#/components/parameters/Topic'
    post:
      operationId: changeMembers
      tags: [Topics]
      summary: Add and remove a topic's members
      description: |
        Up to 10,000 ids together, in up to 4 MiB. No id may be in both lists. Retry after an error.
        `recall` also works for former members and deleted topics, and spares a group's other
        events.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              minProperties: 1
              additionalProperties: false
              properties:
                add: { type: [array, 'null'], maxItems: 10000, items: { $ref: '#/components/schemas/GivenUserId' } }
                remove: { type: [array, 'null'], maxItems: 10000, items: { $ref: '#/components/schemas/GivenUserId' } }
                recall:
                  description: |
                    Also recall the removed members' copies of this topic's broadcasts, unless
                    another of their topics got the same one.
                  type: [boolean, 'null']
            examples:
              example:
                value: { add: ['42', '7'], remove: ['9'] }
      responses:
        '200':
          description: The number of members after the change
          content:
            application/json:
              schema:
                type: object
                required: [members]
                properties:
                  members: { type: integer, minimum: 0 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                example:
                  value: { members: 2 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    get:
      operationId: listMembers
      tags: [Topics]
      summary: List a topic's members
      description: In the order of their bytes.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/AfterName'
        - $ref: '#/components/parameters/NameLimit'
      responses:
        '200':
          description: A page of members
          content:
            application/json:
              schema:
                type: object
                required: [userIds, members, next]
                properties:
                  userIds: { type: array, items: { $ref: '#/components/schemas/UserId' } }
                  members: { type: integer, minimum: 0 }
                  next: { type: [string, 'null'], description: The next page's `after`; null on the last page. }
              examples:
                example:
                  value: { userIds: ['42', '7'], members: 2, next: null }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /topics/{topic}:
    parameters:
      - $ref: '#/components/parameters/Topic'
    delete:
      operationId: deleteTopic
      tags: [Topics]
      summary: Remove all of a topic's members
      description: |
        It responds when all are gone, also if there were none. Retry after an error. `*` is not a
        wildcard: a name that has one and no members gets a warning.

        Broadcasts that were accepted and due before still reach the inboxes of those who were
        members, and not of those who are added afterwards. One that is scheduled for later reaches
        whoever is a member then. Removing a member, leaving a workspace and erasing a user still
        stop that user's copies and fallbacks afterwards.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - name: pending
          in: query
          description: |
            Still send the fallbacks of earlier broadcasts, also those in digests. Without it they
            stop, except for a user who is a member again when they are due. The first deletion
            after a broadcast decides.
          schema: { enum: [send] }
      responses:
        '200':
          description: The topic has no members
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: { const: true }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                example:
                  value: { deleted: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/timeline:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getTimeline
      tags: [Support]
      summary: Show what became of a user's notifications
      description: |
        Newest first, including muted, expired, recalled and replaced ones. Entries of the same
        millisecond stay on one page, so a page may be shorter than `limit`, or longer if it has
        only such entries. It only reads, so it delivers no announcement.

        Redis keeps a user's last 4,000 outcomes for the retention, even if the notification is gone.
        A recalled or cancelled notification keeps its `workspace` and `about`, and so does the earlier
        event of a group.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: notification
          in: query
          description: |
            Returns exactly one entry, also for an unknown id: that of a notification, a scheduled one
            or a broadcast, or the one nearest to a time in RFC 3339. It excludes `before`.
          schema: { type: string }
        - name: before
          in: query
          description: The `next` of the previous page, or a notification's id.
          schema: { type: integer, minimum: 1 }
        - name: limit
          in: query
          schema: { type: integer, minimum: 1, maximum: 100, default: 20 }
      responses:
        '200':
          description: A page of the timeline
          content:
            application/json:
              schema:
                type: object
                required: [notifications, next, contact, storedPreferences, topics, mobileDevices, scheduled]
                properties:
                  summary:
                    description: How things stand now, whatever page was asked for.
                    type: object
                    required: [email]
                    properties:
                      email: { $ref: '#/components/schemas/TimelineFinding' }
                  repairs:
                    description: Who has resubscribed the user or resent something. The last 20, newest first.
                    type: array
                    items:
                      type: object
                      required: [at, text]
                      properties:
                        at: { type: string, format: date-time }
                        text: { type: string }
                  notifications: { type: array, items: { $ref: '#/components/schemas/TimelineEntry' } }
                  next: { type: [integer, 'null'], description: The next page's `before`; null on the last page. }
                  contact: { oneOf: [{ $ref: '#/components/schemas/Contact' }, { type: 'null' }] }
                  storedPreferences: { oneOf: [{ $ref: '#/components/schemas/Preferences' }, { type: 'null' }] }
                  topics: { type: array, maxItems: 1000, items: { $ref: '#/components/schemas/UserId' } }
                  note: { type: string, description: What an empty or trimmed timeline lacks }
                  moreTopics: { const: true, description: The user has more than these }
                  mobileDevices:
                    type: array
                    items:
                      type: object
                      required: [id, app, locale, renewedAt]
                      properties:
                        id: { type: string }
                        app: { type: string }
                        locale: { type: string }
                        renewedAt: { type: string, format: date-time }
                        suspended: { const: true }
                  scheduled:
                    description: The next 20 scheduled notifications.
                    type: array
                    items:
                      type: object
                      required: [id, deliverAt]
                      properties:
                        id: { $ref: '#/components/schemas/ScheduledId' }
                        deliverAt: { type: string, format: date-time }
                        kind: { type: string }
                        workspace: { type: string }
                        workspaceName: { type: string, description: If the workspace is registered }
                        about: { type: string }
                        ref: { type: string }
                        title: { type: string }
              examples:
                example:
                  value:
                    summary:
                      email: { reason: no_receiver, text: No e-mail address is stored for this user. }
                    notifications:
                      - userId: '42'
                        id: 1764000000018
                        kind: order.shipped
                        title: Your parcel is on its way
                        sentAt: 1764000000018
                        deliveredAt: null
                        readAt: null
                        cause: offline
                        text: 'The user is not connected: a connection ended at 15:58:12 UTC, because the client closed it.'
                        channels: {}
                    next: null
                    contact: null
                    storedPreferences: null
                    topics: ['project:7']
                    mobileDevices: []
                    scheduled: []
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /failures:
    get:
      operationId: getFailures
      tags: [Support]
      summary: List the messages that have failed for good
      description: |
        Those of all nodes, newest first: the last 1,000 of each channel, within the retention. Each
        browser or phone has its own entry, and so has each notification of a digest. A message that
        has failed again is listed once, with its last failure. Skipped messages and those that are
        still being retried are not listed, and an entry stays after a successful resend.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: channel
          in: query
          description: Only this channel.
          schema: { type: string, enum: [email, mobile, webhook, webpush] }
        - name: before
          in: query
          description: The `next` of the previous page, or a time in Unix ms.
          schema: { type: string }
        - name: limit
          in: query
          schema: { type: integer, minimum: 1, maximum: 100, default: 50 }
      responses:
        '200':
          description: A page of failures
          content:
            application/json:
              schema:
                type: object
                required: [failures, next]
                properties:
                  failures:
                    type: array
                    items:
                      type: object
                      required: [userId, notification, channel, at, reason, detail]
                      properties:
                        userId: { type: string }
                        notification: { type: integer, description: Its id }
                        channel: { type: string }
                        at: { $ref: '#/components/schemas/OutcomeTime' }
                        reason: { type: string, description: '`rejected`, `receiver_gone` or `given_up`, as in the timeline' }
                        detail: { type: string, description: "The service's words, with addresses masked; empty if there are none" }
                  next: { type: [string, 'null'], description: The next page's `before`; null on the last page. }
              examples:
                example:
                  value:
                    failures:
                      - userId: '42'
                        notification: 1764000000018
                        channel: email
                        at: 1764000600412
                        reason: rejected
                        detail: '550 5.1.1 <***@example.com>: no such user'
                    next: null
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /contacts/search:
    post:
      operationId: searchContacts
      tags: [Support]
      summary: Find users by their e-mail address
      description: |
        Matches the whole current address, ignoring case, Unicode normalization and whether the domain
        is in Punycode. If no contact has exactly that text, it finds the addresses in it, as in
        `Ana <ana@example.com>`, a `mailto:` link, a line of a mail log or a sentence.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [email]
              properties:
                email: { type: string, minLength: 1, description: 'At most 4,096 bytes, with at most 10 addresses of 254 bytes each. One that can be read in two ways counts twice' }
            examples:
              found:
                value: { email: Ana@Example.com }
      responses:
        '200':
          description: The users who have the address
          content:
            application/json:
              schema:
                type: object
                required: [userIds, complete]
                properties:
                  userIds: { type: array, maxItems: 100, items: { type: string }, description: 'Sorted; of more than 100, the first' }
                  complete:
                    type: boolean
                    description: |
                      False while the index may lack a contact: until a background scan has ended
                      after a node's start or a loss of data.
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                found:
                  value: { userIds: ['42'], complete: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/resubscribe:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: resubscribe
      tags: [Support]
      summary: End a user's unsubscribes
      description: |
        Ends all of them, including a backend's switch for all e-mail, or the one that the body
        selects. It restores the switches that they replaced, and writes no `true` under `*`. Mutes
        and a bounce's suppression stay. If an unsubscribe from all e-mail is left, `warnings` says so.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [support]
        - jwt: ['herald:support']
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                workspace: { type: [string, 'null'], description: Only this workspace's }
                kind: { type: [string, 'null'], description: 'Only that from this kind, or with `*` that from all e-mail. With `workspace`, only that in the workspace.' }
                userAsked:
                  type: boolean
                  default: false
                  description: The user has asked for e-mail again. Needed after a spam complaint, or if an origin is unknown.
            examples:
              ended:
                value: { userAsked: true }
      responses:
        '200':
          description: The unsubscribes that have ended, if any
          content:
            application/json:
              schema:
                type: object
                required: [ended]
                properties:
                  ended: { $ref: '#/components/schemas/EndedUnsubscribes' }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                ended:
                  value: { ended: [{ kind: '*', at: 1764000000000, how: panel }] }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/NeedsConsent' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/export:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: exportUser
      tags: [Support]
      summary: Export everything that is stored under a user
      description: |
        For an access request. It is meant for people, and `gateway import` does not read it. It has no
        session id or session `data`, link key, undo token, push key or endpoint, or whole device token.
      security:
        - apiKey: [support]
        - jwt: ['herald:support']
      responses:
        '200':
          description: The document, which is `{}` for an unknown user
          content:
            application/json:
              schema:
                description: Each section that is not empty is a further field, such as `contact`, `preferences` or `notifications`.
                type: object
                additionalProperties: true
                properties:
                  userId: { type: string }
                  exportedAt: { type: string, format: date-time }
              examples:
                example:
                  value: { userId: '42', exportedAt: '2026-01-31T09:35:00Z', topics: ['project:7'] }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /stats/kinds:
    get:
      operationId: getKindStats
      tags: [Support]
      summary: Count which kinds users read, get by e-mail and turn off
      description: |
        The figures describe the stored history, and may be five minutes old. A group counts as one
        notification. If counting takes long, the response is 503 `overloaded`; it goes on, so retry.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: days
          in: query
          description: How old the notifications may be.
          schema: { type: integer, minimum: 1, maximum: 365, default: 30 }
        - name: workspace
          in: query
          schema: { type: string }
      responses:
        '200':
          description: The figures
          content:
            application/json:
              schema:
                type: object
                required: [users, sampled, countedAt, kinds]
                properties:
                  users: { type: integer, description: 'Those with notifications or preferences, whatever the period' }
                  sampled: { type: boolean, description: 'All numbers are estimates, as they may be beyond 2,000 users' }
                  sampleSize: { type: integer, description: The users of the whole deployment from whom they are scaled up }
                  truncated: { const: true, description: 'Rare kinds, or the oldest notifications of very large inboxes, are left out' }
                  usersAllOff: { type: integer, description: 'The users who have turned e-mail off as a whole, perhaps with exceptions' }
                  countedAt: { type: string, format: date-time }
                  kinds:
                    description: Those with the most notifications first.
                    type: array
                    items:
                      type: object
                      required: [kind, stored, read, emailed, failed, usersOff]
                      properties:
                        kind: { type: string, description: Empty for notifications without one }
                        label: { type: string, description: From the catalogue }
                        stored: { type: integer }
                        read: { type: integer }
                        emailed: { type: integer, description: 'The mail server accepted their last e-mail, and it has not bounced' }
                        failed: { type: integer, description: 'That e-mail was rejected, has bounced, or was given up' }
                        usersOff: { type: integer, description: The users who have the kind or its e-mail turned off now }
                        usersOffByName: { type: integer, description: 'Those of them who chose this kind or its category, and not only `*`' }
                        usersLeft: { type: integer, description: 'The users who are unsubscribed from all e-mail, or all of a workspace, through an e-mail with this kind' }
                  workspaces:
                    description: Those that have figures. Only without `workspace`.
                    type: array
                    items:
                      type: object
                      required: [id]
                      properties:
                        id: { type: string }
                        name: { type: string }
              examples:
                example:
                  value:
                    users: 120
                    sampled: false
                    countedAt: '2026-01-31T09:35:00Z'
                    kinds: [{ kind: order.shipped, stored: 300, read: 210, emailed: 80, failed: 1, usersOff: 4 }]
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sending:
    get:
      operationId: getSending
      tags: [Sending]
      summary: Show the pause, the queues and their largest flows
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      responses:
        '200':
          description: The state of all nodes
          content:
            application/json:
              schema:
                type: object
                required: [paused, channels, recent]
                properties:
                  paused: { type: boolean, description: "The shared pause, not a node's own `HERALD_SENDING`" }
                  notDue:
                    description: |
                      How many fallbacks and digests are waiting for their time, or for the end of quiet
                      hours. It is an estimate, but 0 means that there are none. Scheduled notifications
                      count only once they are published.
                    type: integer
                    minimum: 0
                  channels:
                    description: 'By name: `email`, `webpush` and `mobile`.'
                    type: object
                    additionalProperties: { $ref: '#/components/schemas/SendingQueue' }
                  recent:
                    description: |
                      The ten flows with the most recipients of e-mail or pushes in the last 24 hours, and
                      the ten of the last ten minutes, largest first. They count when they are published or
                      come due. The figures are estimates, and up to 10 s late.
                    type: array
                    maxItems: 20
                    items: { $ref: '#/components/schemas/RecentFlow' }
              examples:
                example:
                  value: { paused: false, notDue: 12, channels: { webpush: { waiting: 0, oldestAgeMs: 0, flows: [] } }, recent: [] }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sending/pause:
    post:
      operationId: pauseSending
      tags: [Sending]
      summary: Hold e-mail and pushes on all nodes
      description: |
        It takes effect within 2 s, outlasts restarts, and works in a full Redis. Publishing, inboxes
        and webhooks go on.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      responses:
        '200':
          description: Paused, also if it was before
          content:
            application/json:
              schema: { $ref: '#/components/schemas/PauseResult' }
              examples:
                paused:
                  value: { paused: true }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sending/resume:
    post:
      operationId: resumeSending
      tags: [Sending]
      summary: End the pause
      description: A node with `HERALD_SENDING=paused` stays paused, and `warnings` says so.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      responses:
        '200':
          description: Resumed, also if there was no pause
          content:
            application/json:
              schema: { $ref: '#/components/schemas/PauseResult' }
              examples:
                resumed:
                  value: { paused: false }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sending/discard:
    post:
      operationId: discardMessages
      tags: [Sending]
      summary: Discard the e-mails and pushes of a workspace and kind
      description: |
        Skips the e-mails and pushes of the matching notifications, wherever they wait, with the reason
        `discarded`. That includes the later copies of a running broadcast, but not what is scheduled for
        later. It cannot be undone. Inbox items and webhooks stay, and a resend still works. Locked
        e-mail goes out unless `kind` names its kind.

        A queued message leaves its queue when its turn comes, so during a pause the queues do not shrink.

        Without `before`, a second request also covers what was published since the first. To retry
        safely, send `before`.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: It needs either `workspace` or `allWorkspaces`, and either `kind` or `allKinds`, but not both flags.
              type: object
              additionalProperties: false
              properties:
                workspace: { type: [string, integer, 'null'], minLength: 1, description: 'Exactly this one; null selects notifications without a workspace' }
                allWorkspaces: { const: true }
                kind: { type: [string, 'null'], minLength: 1, description: 'Exactly this one, not a prefix; null selects notifications without a kind' }
                allKinds: { const: true }
                since: { type: integer, minimum: 0, description: 'Only what was published at or after this time, in Unix ms. A time in seconds gets 400.' }
                before: { type: integer, minimum: 1000000000000, exclusiveMaximum: 1000000000000000, description: 'Only what was published before this time, in Unix ms. By default, and at the latest, now.' }
            examples:
              discarded:
                value: { workspace: acme, kind: assigned }
      responses:
        '200':
          description: Discarded, also if nothing matches
          content:
            application/json:
              schema:
                type: object
                required: [before]
                properties:
                  before: { type: integer, description: 'What is published from this time on is sent as usual. Unix ms.' }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                discarded:
                  value: { before: 1764000000000 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/DiscardConflict' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/topics:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listTopics
      tags: [Topics]
      summary: List a user's topics
      description: In the order of their bytes. A page may be short without being the last.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/AfterName'
        - $ref: '#/components/parameters/NameLimit'
      responses:
        '200':
          description: A page of topics
          content:
            application/json:
              schema:
                type: object
                required: [topics, next]
                properties:
                  topics: { type: array, items: { $ref: '#/components/schemas/UserId' } }
                  next: { type: [string, 'null'], description: The next page's `after`; null on the last page. }
              examples:
                example:
                  value: { topics: ['project:7'], next: null }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /broadcasts:
    get:
      operationId: listBroadcasts
      tags: [Broadcasts]
      summary: List broadcasts
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - name: state
          in: query
          description: |
            `all` also lists live announcements, and the last 10,000 finished broadcasts that are
            within the retention.
          schema: { enum: [unfinished, all], default: unfinished }
        - name: before
          in: query
          description: With `state=all`, the `next` of the previous page. Empty means the first page.
          schema: { type: string, pattern: '^([0-9a-f]{22})?$' }
        - name: limit
          in: query
          description: With `state=all`, the size of a page
          schema: { type: integer, minimum: 1, maximum: 100, default: 100 }
      responses:
        '200':
          description: Up to 100, first those that have begun; with `state=all`, the last accepted first
          content:
            application/json:
              schema:
                type: object
                required: [broadcasts, unfinished]
                properties:
                  broadcasts: { type: array, items: { $ref: '#/components/schemas/Broadcast' } }
                  unfinished: { type: integer, description: How many are unfinished in all }
                  next: { type: [string, 'null'], description: 'With `state=all`, the `before` of the next page, or null on the last' }
              examples:
                scheduled:
                  value:
                    unfinished: 1
                    broadcasts:
                      - id: 06445a3c2f1e40a1b2c3d4
                        state: scheduled
                        delivered: 0
                        skipped: 0
                        topics: ['project:7']
                        deliverAt: '2026-01-31T09:35:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /broadcasts/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The `broadcast` of the receipt.
        schema: { $ref: '#/components/schemas/BroadcastId' }
        example: 06445a3c2f1e40a1b2c3d4
    get:
      operationId: getBroadcast
      tags: [Broadcasts]
      summary: Show the status of a broadcast
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      responses:
        '200':
          description: Its status
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Broadcast' }
              examples:
                scheduled:
                  value:
                    id: 06445a3c2f1e40a1b2c3d4
                    state: scheduled
                    delivered: 0
                    skipped: 0
                    topics: ['project:7']
                    deliverAt: '2026-01-31T09:35:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: updateBroadcast
      tags: [Broadcasts]
      summary: Replace the message of every copy
      description: |
        Responds after up to 3 s for the copies to follow. Absent users' copies of an announcement
        change at their next visit. A recalled broadcast cannot be edited.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Edit' }
            examples:
              replaced:
                value: { message: { text: The build is red } }
      responses:
        '200':
          description: Replaced, or with `changing` still being replaced
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Broadcast' }
              examples:
                replaced:
                  value:
                    id: 06445a3c2f1e40a1b2c3d4
                    state: scheduled
                    delivered: 0
                    skipped: 0
                    topics: ['project:7']
                    deliverAt: '2026-01-31T09:35:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: recallBroadcast
      tags: [Broadcasts]
      summary: Stop a broadcast, and recall every copy
      description: |
        Responds after up to 3 s for the copies to follow. Absent users' copies of an announcement
        go at their next visit. Without `only=event`, a copy that is the newest event of a group
        takes the whole group with it, and `warnings` says so.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/Only'
      responses:
        '200':
          description: Recalled, or with `changing` still being recalled
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Broadcast' }
              examples:
                recalled:
                  value:
                    id: 06445a3c2f1e40a1b2c3d4
                    state: recalled
                    delivered: 0
                    skipped: 0
                    topics: ['project:7']
                    deliverAt: '2026-01-31T09:35:00Z'
                    finishedAt: '2026-01-31T08:40:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sessions:
    post:
      operationId: createSession
      tags: [Sessions]
      summary: Log a user in
      description: Set `sessionId` as the cookie `sid` of the browser. It is shown only here.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [userId]
              additionalProperties: false
              properties:
                userId: { $ref: '#/components/schemas/GivenUserId' }
                data: { $ref: '#/components/schemas/GivenSessionData' }
            examples:
              created:
                value: { userId: '42', data: { device: phone } }
      responses:
        '201':
          description: The session, with its secret
          content:
            application/json:
              schema:
                type: object
                required:
                  [sessionId, handle, userId, createdAt, lastUsedAt, expiresAt, absoluteExpiresAt]
                properties:
                  sessionId:
                    description: The secret, 64 hex digits.
                    type: string
                    pattern: '^[0-9a-f]{64}$'
                  handle: { $ref: '#/components/schemas/Handle' }
                  userId: { $ref: '#/components/schemas/UserId' }
                  createdAt: { type: string, format: date-time }
                  lastUsedAt: { type: string, format: date-time }
                  expiresAt: { type: string, format: date-time }
                  absoluteExpiresAt: { type: string, format: date-time }
                  data: { $ref: '#/components/schemas/SessionData' }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                created:
                  value:
                    sessionId: 5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c2d1e0f9a8b7c6d5e4f3a2b1c0d9e8f7a
                    handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                    userId: '42'
                    createdAt: '2026-01-30T09:35:00Z'
                    lastUsedAt: '2026-01-30T09:35:00Z'
                    expiresAt: '2026-01-31T09:35:00Z'
                    absoluteExpiresAt: '2026-03-01T09:35:00Z'
                    data: { device: phone }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sessions/{handle}:
    parameters:
      - name: handle
        in: path
        required: true
        schema: { $ref: '#/components/schemas/Handle' }
        example: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
    patch:
      operationId: updateSession
      tags: [Sessions]
      summary: Change a session's data
      description: Replaces fields of the same name. `null` removes one.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [data]
              additionalProperties: false
              properties:
                data: { $ref: '#/components/schemas/GivenSessionData' }
            examples:
              merged:
                value: { data: { theme: dark } }
      responses:
        '200':
          description: The session
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Session' }
              examples:
                merged:
                  value:
                    handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                    userId: '42'
                    createdAt: '2026-01-30T09:35:00Z'
                    lastUsedAt: '2026-01-30T09:35:00Z'
                    expiresAt: '2026-01-31T09:35:00Z'
                    absoluteExpiresAt: '2026-03-01T09:35:00Z'
                    data: { theme: dark }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: revokeSession
      tags: [Sessions]
      summary: Revoke a session
      description: Closes its connections on every node with 4002, and ends its push subscriptions.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200': { $ref: '#/components/responses/Revoked' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/sessions:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listSessions
      tags: [Sessions]
      summary: List a user's sessions
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The sessions, newest first, without their secrets
          content:
            application/json:
              schema:
                type: object
                required: [userId, sessions]
                properties:
                  userId: { $ref: '#/components/schemas/UserId' }
                  sessions:
                    type: array
                    items: { $ref: '#/components/schemas/Session' }
              examples:
                one:
                  value:
                    userId: '42'
                    sessions:
                      - handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                        userId: '42'
                        createdAt: '2026-01-30T09:35:00Z'
                        lastUsedAt: '2026-01-30T09:35:00Z'
                        expiresAt: '2026-01-31T09:35:00Z'
                        absoluteExpiresAt: '2026-03-01T09:35:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: revokeSessions
      tags: [Sessions]
      summary: Log a user out everywhere
      description: |
        Closes the connections of all the user's sessions with 4002, and ends the push subscriptions
        that were not made with a JWT. With `HERALD_AUTH_URL` it also clears the user's cached logins
        and closes their connections, and is never 409. `revoked` does not count those.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200': { $ref: '#/components/responses/Revoked' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/push/subscriptions:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listPushSubscriptions
      tags: [Web Push]
      summary: List a user's push subscriptions
      description: |
        The list has no endpoints or keys.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The subscriptions, newest first, without their endpoints and keys
          content:
            application/json:
              schema:
                type: object
                required: [userId, subscriptions]
                properties:
                  userId: { $ref: '#/components/schemas/UserId' }
                  subscriptions:
                    type: array
                    items:
                      type: object
                      required: [id, host, renewedAt]
                      properties:
                        id: { type: string, description: The `subscription` of receipts }
                        host: { type: string, description: Of the push service }
                        origin: { type: string, description: Of the page that subscribed }
                        locale: { type: string, description: A language tag }
                        session: { $ref: '#/components/schemas/Handle' }
                        renewedAt: { type: string, format: date-time }
                        suspended: { const: true, description: It gets no messages until a page renews it }
              examples:
                one:
                  value:
                    userId: '42'
                    subscriptions:
                      - id: BP_ftPf0KP_UAuGS
                        host: updates.push.services.mozilla.com
                        origin: https://app.example.com
                        session: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                        renewedAt: '2026-01-30T09:35:00Z'
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: removePushSubscriptions
      tags: [Web Push]
      summary: Remove all push subscriptions of a user
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user has none any more
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: { type: integer, minimum: 0 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                removed:
                  value: { removed: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/push/subscriptions/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The `id` in the list of subscriptions.
        schema: { type: string }
        example: BP_ftPf0KP_UAuGS
    delete:
      operationId: removePushSubscription
      tags: [Web Push]
      summary: Remove a push subscription
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: It is removed
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: { const: 1 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                removed:
                  value: { removed: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /devices:
    post:
      operationId: registerDevice
      tags: [Phones]
      summary: Register or renew a phone
      description: |
        A renewal without `platform` or `locale` clears them. For FCM, `token` may also be an
        installation id.

        A push's title and text are cut to fit 4,096 bytes, and a `url` or picture that does not fit is
        left out. A group's push also names the actors. Your own `about` in `push.data` replaces
        Herald's. On iOS the data are beside `aps`, and again under `body` for expo-notifications. On
        Android an item or group adds 1 to the icon's number, and a digest its items. The services keep
        a push for an offline phone for its `ttl`, up to 28 days.

        After a 429, a 5xx or no response, a push is retried for a day: after `Retry-After` or 10 s,
        then up to 15 minutes apart. Expo's receipts are requested after 3 s and then less often, for 24
        hours. In `channels.mobile` of a receipt, the device's id is `subscription`. A push with only a
        badge ignores quiet hours and preferences, and only `herald_mobile_attempts_total` records it.
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/DeviceRegistration' }
            examples:
              device:
                value: { app: expo, token: 'ExponentPushToken[xxxxxxxxxxxxxxxxxxxxxx]', locale: de }
      responses:
        '200':
          description: Registered or renewed
          content:
            application/json:
              schema:
                type: object
                required: [id]
                properties:
                  id: { type: string }
              examples:
                device:
                  value: { id: V7Iv0KL8PUAp1G09 }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /devices/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The device's `id`.
        schema: { type: string }
        example: V7Iv0KL8PUAp1G09
    delete:
      operationId: removeDevice
      tags: [Phones]
      summary: Remove a phone
      security:
        - jwt: []
        - session: []
      responses:
        '200':
          description: It is removed
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: { const: 1 }
              examples:
                removed:
                  value: { removed: 1 }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '404': { $ref: '#/components/responses/NotFound' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/devices:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: registerUserDevice
      tags: [Phones]
      summary: Register or renew a user's phone
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/DeviceRegistration' }
            examples:
              device:
                value: { app: expo, token: 'ExponentPushToken[xxxxxxxxxxxxxxxxxxxxxx]', locale: de }
      responses:
        '200':
          description: Registered or renewed
          content:
            application/json:
              schema:
                type: object
                required: [id]
                properties:
                  id: { type: string }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                device:
                  value: { id: V7Iv0KL8PUAp1G09 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    get:
      operationId: listUserDevices
      tags: [Phones]
      summary: List a user's phones
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The devices without their tokens, the most recently renewed first
          content:
            application/json:
              schema:
                type: object
                required: [devices]
                properties:
                  devices:
                    type: array
                    items:
                      type: object
                      required: [id, app, locale, renewedAt]
                      properties:
                        id: { type: string }
                        app: { type: string }
                        locale: { type: string, description: Empty without one. }
                        platform: { enum: [ios, android], description: Absent if it is unknown. }
                        renewedAt: { type: string, format: date-time }
                        suspended: { const: true, description: Its login is in doubt. }
              examples:
                one:
                  value:
                    devices:
                      - { id: V7Iv0KL8PUAp1G09, app: expo, locale: de, renewedAt: '2026-01-05T09:30:00Z' }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: removeUserDevices
      tags: [Phones]
      summary: Remove all phones of a user
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user has none any more
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: { type: integer, minimum: 0 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                removed:
                  value: { removed: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/devices/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The device's `id`.
        schema: { type: string }
        example: V7Iv0KL8PUAp1G09
    delete:
      operationId: removeUserDevice
      tags: [Phones]
      summary: Remove a user's phone
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: It is removed
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: { const: 1 }
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                removed:
                  value: { removed: 1 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '404': { $ref: '#/components/responses/NotFound' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /users/{user}/presence:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getPresence
      tags: [Presence]
      summary: Tell whether a user is online
      security:
        - apiKey: [online]
        - jwt: [online]
        - apiKey: [presence]
        - jwt: [presence]
      responses:
        '200':
          description: The user's open connections on all nodes
          content:
            application/json:
              schema:
                type: object
                required: [online, connections, nodes]
                properties:
                  online: { type: boolean }
                  connections: { type: integer, minimum: 0 }
                  nodes: { type: integer, minimum: 0 }
              examples:
                offline:
                  value: { online: false, connections: 0, nodes: 0 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /presence:
    post:
      operationId: queryPresence
      tags: [Presence]
      summary: Tell who of many users is online
      security:
        - apiKey: [online]
        - jwt: [online]
        - apiKey: [presence]
        - jwt: [presence]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [userIds]
              additionalProperties: false
              properties:
                userIds:
                  type: array
                  minItems: 1
                  maxItems: 1000
                  uniqueItems: true
                  items: { $ref: '#/components/schemas/GivenUserId' }
            examples:
              two:
                value: { userIds: ['42', '7'] }
      responses:
        '200':
          description: The results, in the order of the users
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      type: object
                      required: [userId]
                      properties:
                        userId: { $ref: '#/components/schemas/UserId' }
                        online: { type: boolean }
                        connections: { type: integer, minimum: 0 }
                        nodes: { type: integer, minimum: 0 }
                        error:
                          description: |
                            In place of the presence, on a Redis Cluster: the user's server does not
                            respond.
                          const: unavailable
                  warnings: { $ref: '#/components/schemas/Warnings' }
              examples:
                two:
                  value:
                    results:
                      - { userId: '42', online: false, connections: 0, nodes: 0 }
                      - { userId: '7', online: false, connections: 0, nodes: 0 }
        '400': { $ref: '#/components/responses/BadRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/InsufficientScope' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /ws:
    get:
      operationId: connectWebSocket
      tags: [Connecting]
      summary: Open a WebSocket
      description: |
        Upgrades the request (RFC 6455). Then both sides send text messages of JSON: the gateway
        frames as in the response of `/poll`, `hello` first, and the client
        [its own](protocol.md#close-codes). Without `Upgrade` all checks are made, and the
        status is 426. So a page can learn with `fetch` why its upgrade fails.

        The status is 400 for two users, two `Origin` headers, a bad `since`, `quiet` or handshake,
        or another protocol than HTTP/1.x. It is 503 while the node is draining, is full or has too
        many connects, or Redis is unavailable.

        In a client's frame, `null` means absent. A message must be complete within 10 s. Each
        message, ping or pong counts as at least 32 bytes towards the client's budget. With the
        gateway's own TLS, records without plaintext have a second such budget, beyond which the
        connection is dropped.

        A busy node stores acks and marks up to 20 ms after they arrive. Redis keeps a device's
        newest 512 separate ranges of acks. While Redis is unavailable, the gateway retries an ack
        frame until a minute after the connection closes.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - subprotocol: []
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
      responses:
        '101':
          description: The WebSocket is open
          headers:
            Upgrade:
              required: true
              schema: { const: websocket }
            Sec-WebSocket-Accept:
              required: true
              schema: { type: string }
            Sec-WebSocket-Protocol:
              description: If the client offers it.
              schema: { const: herald.v1 }
        '400':
          description: |
            `bad_request`, `two_users`, or `bad_handshake`: the handshake is not that of RFC 6455.
          headers:
            Sec-WebSocket-Version:
              description: If the client's version is another.
              schema: { const: '13' }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/Problem' }
              examples:
                bad_handshake:
                  value:
                    type: about:blank
                    title: Bad Request
                    status: 400
                    detail: the WebSocket handshake is not valid (RFC 6455, 4.2.1)
                    error: bad_handshake
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '426':
          description: All checks passed, and only `Upgrade` is missing
          headers:
            Upgrade:
              required: true
              schema: { const: websocket }
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/Problem' }
              examples:
                upgrade_required:
                  value:
                    type: about:blank
                    title: Upgrade Required
                    status: 426
                    detail: 'this path requires a WebSocket: send Upgrade: websocket'
                    error: upgrade_required
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /events:
    get:
      operationId: connectEvents
      tags: [Connecting]
      summary: Open a stream of server-sent events
      description: |
        Each event has a frame as in the response of `/poll`: its JSON in `data`, its type in `event`,
        and in `id` where to resume from. To clients that accept `text/event-stream`, 429 and 503 are
        200 with one event `bye`, because an EventSource does not return after an error.

        That `bye` follows a jittered `retry:` line. Its `code` is 4101 while draining and otherwise
        4103, and `reason` is the error code. It may be sent before credentials are checked, so it
        says nothing about them. If the session is revoked during the connect, the status is 204.

        A stream starts with a `retry:` of 1–5 s and a 2 KiB comment that flushes proxies. `hello`
        (even if 0), `gap` and stored notifications carry an `id`.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200':
          description: The stream, which ends with the connection
          headers:
            X-Accel-Buffering:
              description: Keeps nginx from buffering the stream.
              required: true
              schema: { const: 'no' }
            Retry-After:
              description: If the stream is only a `bye`, because of a limit.
              schema: { type: integer, minimum: 1 }
          content:
            text/event-stream:
              schema: { type: string }
              examples:
                resumed:
                  value: |
                    retry: 3120

                    event: hello
                    id: 1764000000017
                    data: {"type":"hello","userId":"42","connectionId":"…","last":1764000000018,…}

                    event: notification
                    id: 1764000000018
                    data: {"type":"notification","id":1764000000018,"prev":1764000000017,…}
        '204':
          description: The session was revoked while the client connected
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /poll:
    get:
      operationId: poll
      tags: [Connecting]
      summary: Wait for the next frames
      description: |
        The stream in pieces, for clients whose proxies let no stream through.

        It has the same checks as `/events`, and returns up to 500 notifications or about 128 KiB. A
        waiting poll counts as a connection, but not towards the connect limits.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/Changed'
        - name: wait
          in: query
          description: Seconds, or a duration with a unit. 0 returns at once, even without frames.
          schema: { type: [integer, string], minimum: 0, maximum: 25, default: 25 }
          examples:
            nothing: { value: 1 }
            begin: { value: 0 }
      responses:
        '200':
          description: The first frames that came
          content:
            application/json:
              schema:
                type: object
                required: [frames]
                properties:
                  frames:
                    type: array
                    items: { $ref: '#/components/schemas/Frame' }
                  last:
                    description: The `since` of the next poll. Absent if the poll was rejected.
                    $ref: '#/components/schemas/Id'
                  hello: { $ref: '#/components/schemas/HelloFrame' }
              examples:
                begin:
                  value:
                    frames: []
                    last: 1764000000018
                    hello:
                      type: hello
                      userId: '42'
                      connectionId: 2bcf0a61d7a1e2b4
                      last: 1764000000018
                      read: 0
                      unread: 2
                      unseen: 2
                      ping: 25
                      ticket: '…'
                resumed:
                  value:
                    frames:
                      - type: notification
                        id: 1764000000018
                        prev: 1764000000017
                        ts: 1764000000018
                        kind: order.shipped
                        message: { text: Your parcel is on its way }
                    last: 1764000000018
                    hello:
                      type: hello
                      userId: '42'
                      connectionId: 2bcf0a61d7a1e2b4
                      last: 1764000000018
                      read: 0
                      unread: 2
                      unseen: 2
                      ping: 25
                      ticket: '…'
        '204':
          description: Nothing came
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox:
    get:
      operationId: listInbox
      tags: [Inbox]
      summary: List the user's notifications
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/Before'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Unread'
        - $ref: '#/components/parameters/Archived'
        - $ref: '#/components/parameters/Search'
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/Workspace'
        - $ref: '#/components/parameters/About'
        - $ref: '#/components/parameters/Ref'
      responses:
        '200': { $ref: '#/components/responses/Inbox' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/counts:
    get:
      operationId: countInbox
      tags: [Inbox]
      summary: Count the user's unread notifications by kind and workspace
      description: |
        Counts exactly those that are neither read, archived, expired nor removed: as many as `GET
        /inbox?unread=true` lists with the same filter. One without a workspace is in every
        workspace's `unread`, but in no entry of `workspaces`. The kind `*` also selects those
        without a kind, and an empty `kind` or `workspace` is ignored. Counts come from a small
        index, so a page can ask again after every change.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/Workspace'
        - $ref: '#/components/parameters/CountedThings'
      responses:
        '200': { $ref: '#/components/responses/InboxCounts' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/read:
    post:
      operationId: markRead
      tags: [Inbox]
      summary: Mark everything up to a notification as read
      description: |
        The read position never moves back, nor past the newest notification. With `workspace`,
        `kinds` or `about` it stays, and the selected notifications are marked individually.

        That includes archived ones, and one without a workspace is then read in all workspaces.
        Open pages get a `state` frame for each, and the backend a `notification.read` for every
        100. Every 16 count as one more request towards `HERALD_USER_REQUEST_LIMIT`. After a 503,
        retry to mark the rest. The WebSocket does not take these filters.
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/Read' }
      responses:
        '200': { $ref: '#/components/responses/Counts' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/seen:
    post:
      operationId: markSeen
      tags: [Inbox]
      summary: Clear the badge
      description: Says that the user has looked at the inbox. It marks nothing as read.
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/UpTo' }
      responses:
        '200': { $ref: '#/components/responses/Counts' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/ack:
    post:
      operationId: acknowledge
      tags: [Inbox]
      summary: Say that this device has received a range of notifications
      description: It never covers more than the newest notification.
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [upTo]
              additionalProperties: false
              properties:
                upTo: { $ref: '#/components/schemas/Id' }
                after: { type: [integer, 'null'], description: Covers only ids above this }
                hidden: { type: [boolean, 'null'], description: Cancels no Web Push }
            examples:
              upTo:
                value: { upTo: 1764000000018 }
      responses:
        '200':
          description: Acknowledged
          content:
            application/json:
              schema:
                type: object
                required: [acknowledged]
                properties:
                  acknowledged: { $ref: '#/components/schemas/Id' }
              examples:
                upTo:
                  value: { acknowledged: 1764000000018 }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/state:
    post:
      operationId: markNotifications
      tags: [Inbox]
      summary: Mark notifications as read, unread or archived
      description: Needs `read` or `archived`. Ids that are gone are left out.
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/Marks' }
      responses:
        '200': { $ref: '#/components/responses/Counts' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/action:
    post:
      operationId: takeAction
      tags: [Inbox]
      summary: Take one of a notification's actions
      description: |
        The first action marks the notification as read, and the user's devices get an `update` frame.
        A repeat changes nothing. An action that the message does not have is 400.

        The first action also raises `rev`. If the notification was unread, a `state` frame follows,
        and the webhook `notification.read` where enabled. From then on `action` is in its frames,
        in lists and in receipts; neither an update nor marking it as unread undoes that. 404 means
        that it is ephemeral, expired, trimmed, recalled or replaced. 409 names the action that was
        taken, even if the message has none left.
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [id, action]
              additionalProperties: false
              properties:
                id: { $ref: '#/components/schemas/Id' }
                action: { $ref: '#/components/schemas/Action' }
            examples:
              accepted:
                value: { id: 1764000000018, action: accept }
              action_taken:
                value: { id: 1764000000018, action: decline }
      responses:
        '200':
          description: Taken, now or earlier
          content:
            application/json:
              schema:
                type: object
                required: [id, action, read, unread, unseen]
                properties:
                  id: { $ref: '#/components/schemas/Id' }
                  action: { $ref: '#/components/schemas/Action' }
                  read: { $ref: '#/components/schemas/Id', description: Read up to this id }
                  unread: { $ref: '#/components/schemas/UnreadCount' }
                  unseen: { $ref: '#/components/schemas/UnseenCount' }
              examples:
                accepted:
                  value: { id: 1764000000018, action: accept, read: 0, unread: 1, unseen: 1 }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409':
          description: '`action_taken`: another action was taken'
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/Problem' }
              examples:
                action_taken:
                  value:
                    type: about:blank
                    title: Conflict
                    status: 409
                    detail: 'another action was taken: "accept"'
                    error: action_taken
                    action: accept
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/mutes:
    get:
      operationId: listMutes
      tags: [Inbox]
      summary: List muted things
      security:
        - jwt: []
        - session: []
      parameters:
        - name: after
          in: query
          description: The `next` of the page before.
          schema: { type: string }
        - $ref: '#/components/parameters/Limit'
        - name: workspace
          in: query
          description: Select this workspace, and things without one. With `about`, exactly this workspace.
          schema: { type: string }
        - name: about
          in: query
          description: Return only these things, in one page. Repeat it for up to 100.
          schema: { type: string }
      responses:
        '200': { $ref: '#/components/responses/Mutes' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: muteByQuery
      tags: [Inbox]
      summary: Mute a thing
      description: Its [notifications are skipped](publishing.md#muting). A user's 10,001st mute gets 400.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Muted' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: unmuteByQuery
      tags: [Inbox]
      summary: Unmute a thing
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Unmuted' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /inbox/mutes/{about}:
    parameters:
      - $ref: '#/components/parameters/MutedThing'
    put:
      operationId: mute
      tags: [Inbox]
      summary: Mute a thing that the path names
      description: Its [notifications are skipped](publishing.md#muting). A user's 10,001st mute gets 400.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Muted' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: unmute
      tags: [Inbox]
      summary: Unmute a thing that the path names
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': { $ref: '#/components/responses/Unmuted' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /preferences:
    get:
      operationId: getOwnPreferences
      tags: [Preferences]
      summary: Read the user's preferences
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200':
          description: The document, without its empty fields, and what a settings page can offer
          content:
            application/json:
              schema:
                allOf:
                  - $ref: '#/components/schemas/Preferences'
                  - type: object
                    properties:
                      extraChannels:
                        description: Configured channels besides Web Push and e-mail. Writes ignore it.
                        type: array
                        items: { type: string }
                      options: { $ref: '#/components/schemas/PreferenceOptions' }
              examples:
                none:
                  value: {}
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: replaceOwnPreferences
      tags: [Preferences]
      summary: Replace the user's preferences
      description: |
        An [unsubscribe](preferences.md#unsubscribes) lasts until a write turns `email` on by name.
        `emailSchedule` and `digestAt` stay unless the body names them.
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/Preferences' }
      responses:
        '200': { $ref: '#/components/responses/Preferences' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: patchOwnPreferences
      tags: [Preferences]
      summary: Change the user's preferences
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/PreferencesPatch' }
      responses:
        '200': { $ref: '#/components/responses/Preferences' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /preferences/resubscribe:
    post:
      operationId: endOwnUnsubscribe
      tags: [Preferences]
      summary: End one of the user's unsubscribes
      description: |
        Restores the e-mail switches that it replaced, unless they have changed since. Other
        unsubscribes stay. It needs no consent after a spam complaint, because the user is asking.
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: At least one of the fields. At most 4 KiB.
              type: object
              additionalProperties: false
              properties:
                workspace: { type: [string, 'null'], description: This workspace's }
                kind: { type: [string, 'null'], description: 'That from this pattern, or with `*` that from all e-mail' }
            examples:
              ended:
                value: { kind: '*' }
      responses:
        '200':
          description: The unsubscribe that has ended, if there was one
          content:
            application/json:
              schema:
                type: object
                required: [ended]
                properties:
                  ended: { $ref: '#/components/schemas/EndedUnsubscribes' }
              examples:
                ended:
                  value: { ended: [{ kind: '*', at: 1764000000000, how: panel }] }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /preferences/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/WorkspaceId'
    get:
      operationId: getOwnWorkspacePreferences
      tags: [Preferences]
      summary: Read the user's preferences for a workspace
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': { $ref: '#/components/responses/StoredWorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    put:
      operationId: replaceOwnWorkspacePreferences
      tags: [Preferences]
      summary: Replace the user's preferences for a workspace
      description: |
        An [unsubscribe](preferences.md#unsubscribes) lasts until a write turns `email` on by name.
        `emailSchedule` stays unless the body names it.
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/WorkspacePreferences' }
      responses:
        '200': { $ref: '#/components/responses/WorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    patch:
      operationId: patchOwnWorkspacePreferences
      tags: [Preferences]
      summary: Change the user's preferences for a workspace
      security:
        - jwt: []
        - session: []
      requestBody: { $ref: '#/components/requestBodies/WorkspacePreferencesPatch' }
      responses:
        '200': { $ref: '#/components/responses/WorkspacePreferences' }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '409': { $ref: '#/components/responses/OutdatedNode' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /push/key:
    get:
      operationId: getPushKey
      tags: [Web Push]
      summary: Get the key for PushManager.subscribe
      parameters:
        - name: subscription
          in: query
          description: A subscription's id, which is the first 12 bytes of its endpoint's SHA-256 in base64url
          schema: { type: string }
      security:
        - jwt: []
        - session: []
      responses:
        '200':
          description: The `applicationServerKey`
          content:
            application/json:
              schema:
                type: object
                required: [key]
                properties:
                  key: { type: string, description: 'A public key on P-256, in base64url' }
                  subscribed: { type: boolean, description: 'With `subscription`, whether the user still has it' }
              examples:
                key:
                  value:
                    key: >-
                      BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /push/subscriptions:
    post:
      operationId: subscribePush
      tags: [Web Push]
      summary: Subscribe a browser to push messages
      description: |
        Again renews the subscription. A user has at most ten; the oldest goes.

        The endpoint must be on a host in `HERALD_PUSH_HOSTS`; add `127.0.0.1` there for a local mock.
        Otherwise the gateway connects only to public addresses. It follows no redirects, and uses
        `HTTPS_PROXY`.

        A push's title defaults to "New notification", and its text is cut at about 2,500 bytes. A
        digest has a title such as "Ana commented (+4)". If the push service is busy or down, the
        message is retried for a day. The service keeps it for an offline device until its `ttl` ends,
        by default for a day.
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: A PushSubscription, as JSON.stringify writes it.
              type: object
              required: [endpoint, keys]
              properties:
                endpoint:
                  description: Its host must be one of `HERALD_PUSH_HOSTS`.
                  type: string
                  format: uri
                  maxLength: 2048
                expirationTime: { type: [number, 'null'], description: Unix ms }
                keys:
                  type: object
                  required: [p256dh, auth]
                  properties:
                    p256dh: { type: string, description: 'A public key on P-256, in base64url' }
                    auth: { type: string, description: '16 bytes in base64url' }
                locale: { type: [string, 'null'], description: 'A language tag or [a system''s locale](publishing.md#locales)' }
            examples:
              subscription:
                value:
                  endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                  expirationTime: null
                  keys:
                    p256dh: >-
                      BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                    auth: BTBZMqHH6r4Tts7J_aSIgg
              ignored:
                value:
                  endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                  keys:
                    p256dh: >-
                      BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                    auth: BTBZMqHH6r4Tts7J_aSIgg
                  locale: not a tag
      responses:
        '200':
          description: Subscribed, but `locale` is not a language tag and is ignored
          content:
            application/json:
              schema:
                type: object
                required: [ok, warnings]
                properties:
                  ok: { const: true }
                  warnings: { type: array, items: { type: string } }
              examples:
                ignored:
                  value: { ok: true, warnings: ['locale is ignored: it must be a string'] }
        '204':
          description: Subscribed
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: unsubscribePush
      tags: [Web Push]
      summary: End a subscription
      security:
        - jwt: []
        - session: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              description: A whole PushSubscription is accepted too.
              type: object
              required: [endpoint]
              properties:
                endpoint: { type: string, minLength: 1 }
            examples:
              endpoint:
                value: { endpoint: 'https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk' }
      responses:
        '204':
          description: There is no such subscription any more
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /push/replacement:
    post:
      operationId: replacePushSubscription
      tags: [Web Push]
      summary: Replace a subscription that the browser has changed
      description: |
        For a service worker, which has no token. The credential is `keys.auth` of the old subscription.
        A wrong one counts against the client's address, as other rejected credentials do.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [userId, old, new]
              properties:
                userId: { type: string }
                old: { type: object, description: The PushSubscription that the gateway has }
                new: { type: object, description: The PushSubscription that replaces it }
                checkLogin:
                  type: boolean
                  description: >-
                    If the app's login made the subscription, end or suspend it unless the request's
                    cookies log its user in. Ignored with a token, or without an allowed Origin.
            examples:
              unknown:
                value:
                  userId: '42'
                  old:
                    endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                    keys:
                      p256dh: >-
                        BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                      auth: BTBZMqHH6r4Tts7J_aSIgg
                  new:
                    endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABm
                    keys:
                      p256dh: >-
                        BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                      auth: Qm9fTXFISDZyNFR0czdKXw
      responses:
        '200':
          description: Replaced, but suspended until a page renews it, or ended by `checkLogin`
          content:
            application/json:
              schema:
                type: object
                minProperties: 1
                properties:
                  suspended: { const: true }
                  ended: { const: true }
        '204':
          description: Replaced
        '400': { $ref: '#/components/responses/BadRequest' }
        '404':
          description: '`not_found`: the user has no such subscription, or its secret is another'
          content:
            application/problem+json:
              schema: { $ref: '#/components/schemas/Problem' }
              examples:
                unknown:
                  value:
                    type: about:blank
                    title: Not Found
                    status: 404
                    detail: old is not one of this user's push subscriptions
                    error: not_found
        '413': { $ref: '#/components/responses/TooLarge' }
        '415': { $ref: '#/components/responses/NotJSON' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /sessions/current:
    get:
      operationId: getCurrentSession
      tags: [Log-in]
      summary: Show the session of the cookie
      description: |
        404 for a JWT. If another program keeps the sessions, only `handle`, `userId` and `expiresAt`
        are there, without the last if the session never expires or is a login of
        `HERALD_AUTH_URL`.
      security:
        - session: []
      responses:
        '200':
          description: The session
          content:
            application/json:
              schema: { $ref: '#/components/schemas/CurrentSession' }
              examples:
                session:
                  value:
                    handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                    userId: '42'
                    createdAt: '2026-01-30T09:35:00Z'
                    lastUsedAt: '2026-01-30T09:35:00Z'
                    expiresAt: '2026-01-31T09:35:00Z'
                    absoluteExpiresAt: '2026-03-01T09:35:00Z'
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '404': { $ref: '#/components/responses/NotFound' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }
    delete:
      operationId: logOut
      tags: [Log-in]
      summary: Log out
      description: |
        Revokes the sessions of all session cookies in the request, and closes their connections on
        every node with 4002. Their push subscriptions end. 404 for a JWT, and 409 for a login of
        `HERALD_AUTH_URL`.
      security:
        - session: []
      responses:
        '200':
          description: Logged out
          headers:
            Set-Cookie:
              description: Deletes the cookie.
              required: true
              schema: { type: string }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Revoked' }
              examples:
                one:
                  value: { revoked: 1 }
        '400': { $ref: '#/components/responses/BadBrowserRequest' }
        '401': { $ref: '#/components/responses/Unauthorized' }
        '403': { $ref: '#/components/responses/ForeignOrigin' }
        '404': { $ref: '#/components/responses/NotFound' }
        '409': { $ref: '#/components/responses/ForeignSessions' }
        '429': { $ref: '#/components/responses/RateLimited' }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /health:
    get:
      operationId: getHealth
      tags: [Health]
      summary: Show the state of the node
      description: For people. Returns 200 while the process runs.
      security: []
      responses:
        '200':
          description: The state of the node
          content:
            application/json:
              schema:
                type: object
                required:
                  [status, version, uptimeSeconds, subscribed, draining, connections, users, redis]
                properties:
                  status:
                    description: 'The `error` of `/health/ready`. A ready node has `ok` or `memory_full`.'
                    enum: [ok, draining, unavailable, memory_full]
                  version: { type: string }
                  uptimeSeconds: { type: integer }
                  subscribed: { type: boolean, description: Whether it hears its subscription }
                  draining: { type: boolean }
                  connections: { type: integer }
                  users: { type: integer, description: With a connection to this node }
                  redis:
                    type: object
                    required: [status, ageSeconds, warnings]
                    properties:
                      status: { enum: [ok, unavailable, unknown, memory_full] }
                      detail: { type: string, description: What to do about `memory_full` }
                      ageSeconds: { type: number, description: Since the last look at Redis }
                      warnings: { type: integer, description: Their number in `/health/redis` }
                      sickShards: { $ref: '#/components/schemas/SickShards' }
                  login:
                    description: With `HERALD_AUTH_URL`. The node stays ready in each state.
                    type: object
                    required: [status]
                    properties:
                      status:
                        description: '`late`: checks of open connections are behind, so logouts come late. `busy`: new logins wait.'
                        enum: [ok, late, busy]
                      detail: { type: string, description: What to change }
                  ceilings:
                    description: The limits for which work has waited on this node for 10 seconds. Absent without any.
                    type: array
                    items:
                      type: object
                      required: [pool, limit, problem, detail, advice]
                      properties:
                        pool: { type: string, description: '`login-checks`, `new-logins`, or a channel' }
                        limit: { enum: [slots, rate], description: 'All slots are busy, or a configured rate is used up' }
                        setting: { type: string, description: The variable that raises the limit }
                        suggested: { type: integer, description: A value to try }
                        problem: { type: string }
                        detail: { type: string }
                        advice: { type: string }
                  sending:
                    description: Only after `POST /sending/pause`, or while this node runs with `HERALD_SENDING=paused` or cannot read the pause.
                    type: object
                    required: [status, detail]
                    properties:
                      status: { enum: [paused, failing] }
                      detail: { type: string }
                  data:
                    description: With `--data`, the state of the gateway's own Redis.
                    type: object
                    required: [status]
                    properties:
                      status: { enum: [ok, starting, loading, disk_full, restarting, unwritable, missing, rewriting] }
                      detail: { type: string, description: Why the gateway is not ready }
                      percent: { type: integer, description: Of the data that has been loaded }
                  webpush:
                    type: object
                    required: [status]
                    properties:
                      status: { enum: [ok, failing, paused] }
                      reply: { type: string, description: "A push service's last words, masked" }
                      at: { type: string, format: date-time, description: Of the latest failure }
                      waiting: { $ref: '#/components/schemas/QueueLength', description: Absent while the queue is empty }
                      oldestAgeMs: { $ref: '#/components/schemas/QueueAge' }
                  webhook:
                    description: If webhooks are configured.
                    type: object
                    required: [status]
                    properties:
                      status: { enum: [ok, failing, disabled] }
                      since: { type: string, format: date-time, description: Of the first failure }
                      pausedUntil: { type: string, format: date-time, description: As the receiver has asked }
                      reply: { type: string, description: "The last response's status, never its body" }
                      at: { type: string, format: date-time, description: Of the latest failure }
                      waiting: { $ref: '#/components/schemas/QueueLength', description: Absent while the queue is empty }
                      oldestAgeMs: { $ref: '#/components/schemas/QueueAge' }
                  mobile:
                    description: If mobile apps are configured.
                    type: object
                    required: [status]
                    properties:
                      status: { enum: [ok, failing, paused] }
                      reply: { type: string, description: "The service's last words, with the app's name" }
                      at: { type: string, format: date-time, description: Of the latest failure }
                      waiting: { $ref: '#/components/schemas/QueueLength', description: Absent while the queue is empty }
                      oldestAgeMs: { $ref: '#/components/schemas/QueueAge' }
                      apps: { type: object, additionalProperties: { type: string }, description: Why each paused app is paused }
                  email:
                    description: If e-mail is configured.
                    type: object
                    required: [status]
                    properties:
                      status: { enum: [ok, failing, paused] }
                      reply: { type: string, description: "The mail server's words, with addresses masked" }
                      at: { type: string, format: date-time, description: Of the latest failure }
                      waiting: { $ref: '#/components/schemas/QueueLength', description: Absent while the queue is empty }
                      oldestAgeMs: { $ref: '#/components/schemas/QueueAge' }
              examples:
                healthy:
                  value:
                    status: ok
                    version: 1.2.3
                    uptimeSeconds: 3600
                    subscribed: true
                    draining: false
                    connections: 0
                    users: 0
                    redis: { status: ok, ageSeconds: 1.5, warnings: 0 }
        default: { $ref: '#/components/responses/OtherError' }

  /health/live:
    get:
      operationId: getLiveness
      tags: [Health]
      summary: Tell whether the process runs
      security: []
      responses:
        '200':
          description: It runs
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: { const: ok }
              examples:
                alive:
                  value: { status: ok }
        default: { $ref: '#/components/responses/OtherError' }

  /health/ready:
    get:
      operationId: getReadiness
      tags: [Health]
      summary: Tell whether a load balancer should send clients here
      description: |
        A starting node is ready once it has tried to read the keys of resume tickets. Within three
        seconds, `detail` and the log name the cause if Redis:

        - is unreachable or at `maxclients`, or has no primary or an untrusted certificate;
        - rejects the password, keys, channels or essential commands;
        - is a replica or rejects writes (`MISCONF`, too few replicas);
        - lacks the commands of Redis 6.2, or does not match the scheme of `REDIS_URL`.

        New streams then get 503, unless Redis is still readable. With `--data`, a node is also
        unready while its Redis loads or restarts, and while the disk is full.
      security: []
      responses:
        '200':
          description: The node hears its subscription, Redis takes writes, and it is not draining
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: { const: ok }
                  sickShards: { $ref: '#/components/schemas/SickShards' }
              examples:
                ready:
                  value: { status: ok }
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

  /health/redis:
    get:
      operationId: getRedisHealth
      tags: [Health]
      summary: Show what Redis reports
      description: A value that Redis does not report is absent.
      security: []
      responses:
        '200':
          description: Redis responds
          content:
            application/json:
              schema: { $ref: '#/components/schemas/RedisHealth' }
              examples:
                healthy:
                  value:
                    status: ok
                    latencyMs: 0.2
                    ageSeconds: 0.8
                    version: 7.0.15
                    role: master
                    usedMemory: 1.2M
                    usedMemoryBytes: 1258291
                    maxMemoryBytes: 0
                    maxMemoryPolicy: noeviction
                    keys: 17
                    evictedKeys: 0
                    expiredKeys: 3
                    connectedClients: 4
                    aofEnabled: false
                    loading: false
                    slowCommands: 0
                    warnings: []
        '503': { $ref: '#/components/responses/Unavailable' }
        default: { $ref: '#/components/responses/OtherError' }

webhooks:
  notification.unacked:
    post:
      operationId: onNotificationUnacked
      tags: [Webhooks]
      summary: No device has acknowledged a notification in time
      description: |
        Caused by the `fallback` of a notification.

        It is checked again before each attempt, although an ack alone no longer cancels it. A retry has
        the latest edits, and a group's later events that have no fallback, under the same `webhook-id`. If a digest's `count`
        is larger than its list, read the user's inbox.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: notification.unacked }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId, id, notification]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
                    id: { $ref: '#/components/schemas/Id' }
                    notification: { $ref: '#/components/schemas/NotificationFrame' }
                    digest:
                      description: Only for a digest. `id` and `notification` are then those of its newest item.
                      type: object
                      required: [window, count, notifications]
                      properties:
                        window: { $ref: '#/components/schemas/Id' }
                        count: { type: integer, minimum: 1 }
                        notifications:
                          description: >-
                            Newest first; at most 50, as many as fit into 64 KiB, and at least one. If
                            not all fit, it keeps locked and urgent ones, then some of every kind.
                          type: array
                          items: { $ref: '#/components/schemas/NotificationFrame' }
            examples:
              away:
                value:
                  type: notification.unacked
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data:
                    userId: '42'
                    id: 1764000000018
                    notification:
                      type: notification
                      id: 1764000000018
                      prev: 1764000000017
                      ts: 1764000000018
                      kind: order.shipped
                      message: { text: Your parcel is on its way }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  notification.read:
    post:
      operationId: onNotificationRead
      tags: [Webhooks]
      summary: The user has read notifications
      description: |
        Once for each request of a client, with `ids`, or with `upTo` and `count`.

        Your backend's requests are reported too, and so are those by workspace or kind. `ids` has
        notifications that were unread. `count` is the number of unarchived ones that were unread,
        possibly 0. Marking as unread sends nothing. `things` lacks notifications that have been trimmed
        from the inbox, and an event with `upTo` has none.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: notification.read }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
                    ids:
                      type: array
                      minItems: 1
                      maxItems: 100
                      items: { $ref: '#/components/schemas/Id' }
                    things: { type: array, items: { $ref: '#/components/schemas/WebhookThing' } }
                    upTo: { $ref: '#/components/schemas/Id', description: All up to it are read now }
                    count: { type: integer, minimum: 0, description: That were unread until then }
                  oneOf:
                    - required: [ids]
                    - required: [upTo, count]
            examples:
              marked:
                value:
                  type: notification.read
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42', ids: [1764000000017, 1764000000018] }
              upTo:
                value:
                  type: notification.read
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42', upTo: 1764000000018, count: 12 }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  notification.expired:
    post:
      operationId: onNotificationExpired
      tags: [Webhooks]
      summary: Unread notifications have expired
      description: |
        Sent for unarchived notifications, about 10 s after the `ttl`, or up to an hour after the
        retention.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: notification.expired }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId, ids]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
                    ids:
                      type: array
                      minItems: 1
                      maxItems: 100
                      items: { $ref: '#/components/schemas/Id' }
                    things: { type: array, items: { $ref: '#/components/schemas/WebhookThing' } }
            examples:
              expired:
                value:
                  type: notification.expired
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42', ids: [1764000000017] }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  notification.action:
    post:
      operationId: onNotificationAction
      tags: [Webhooks]
      summary: The user has taken an action
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: notification.action }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId, id, action, notification]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
                    id: { $ref: '#/components/schemas/Id' }
                    action: { $ref: '#/components/schemas/Action' }
                    notification: { $ref: '#/components/schemas/NotificationFrame' }
            examples:
              accepted:
                value:
                  type: notification.action
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data:
                    userId: '42'
                    id: 1764000000018
                    action: accept
                    notification:
                      type: notification
                      id: 1764000000018
                      prev: 1764000000017
                      ts: 1764000000018
                      rev: 2
                      action: accept
                      message: { title: Join Roadmap, actions: [{ id: accept, label: Accept }] }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  user.online:
    post:
      operationId: onUserOnline
      tags: [Webhooks]
      summary: The user has opened the first connection
      description: Sent 5 to 10 seconds after that, if it lasts.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: user.online }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
            examples:
              online:
                value:
                  type: user.online
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42' }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  user.offline:
    post:
      operationId: onUserOffline
      tags: [Webhooks]
      summary: The user has closed the last connection
      description: |
        Sent 5 to 10 seconds after that, if it lasts.

        Presence covers all nodes, even one that dies. A page reload or a restart causes no event.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: user.offline }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
            examples:
              offline:
                value:
                  type: user.offline
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42' }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

  contact.bounced:
    post:
      operationId: onContactBounced
      tags: [Webhooks]
      summary: The user's e-mail address is suppressed
      description: Sent when a permanent bounce begins a suppression.
      security: []
      parameters:
        - $ref: '#/components/parameters/WebhookId'
        - $ref: '#/components/parameters/WebhookTimestamp'
        - $ref: '#/components/parameters/WebhookSignature'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [type, timestamp, data]
              properties:
                type: { const: contact.bounced }
                timestamp: { $ref: '#/components/schemas/EventTime' }
                data:
                  type: object
                  required: [userId, email, detail]
                  properties:
                    userId: { $ref: '#/components/schemas/UserId' }
                    email: { type: string }
                    detail: { type: string, description: 'The reason, with addresses masked' }
            examples:
              bounced:
                value:
                  type: contact.bounced
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: { userId: '42', email: ana@example.com, detail: 550 5.1.1 User unknown }
      responses:
        2XX: { $ref: '#/components/responses/EventTaken' }

components:
  securitySchemes:
    apiKey:
      type: http
      scheme: bearer
      description: |
        For backends: the secret of a key in `HERALD_API_KEYS`, whose scopes may be limited there.
    jwt:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: |
        For browsers: a token whose `sub` is the user's id. For backends: one whose `scope`, or the
        claim in `HERALD_JWT_SCOPE_CLAIM`, names the scope. `exp` is required.

        The scopes are a space-separated string or an array. If a token gets 401, `detail` names the
        first problem.

        | Part | Rule |
        |---|---|
        | the token | At most 16 KiB, without `crit` or duplicate fields. |
        | `alg` | HS, RS, PS or ES with 256, 384 or 512, or EdDSA. It must match the key. |
        | `kid` | Selects a configured key, or else a fetched one. Without it, up to eight keys are tried: configured ones in order, then each set's, newest first. |
        | `typ` | Absent, `JWT`, `at+jwt` or `okta-internal-at+jwt`, in any case and optionally after `application/`. |
        | `exp`, `nbf`, `iat` | May have fractions, and get `HERALD_JWT_LEEWAY`. The last two may be absent or `null`. |
        | the user id | A string or an unsigned 64-bit integer. |
        | a claim in a setting | An exact name (`cognito:username`), or else a path (`data.user.id`). |
        | `HERALD_JWT_REQUIRE` | Compares strings exactly, numbers and booleans as the token spells them, and arrays by any element. |
        | a fetched key | A public RSA (2048 bits or more), P-256, P-384, P-521 or Ed25519 key, with `use` and `key_ops` absent or for signatures. Others are ignored. |
        | a fetched key without `alg` or `kid` | Without `alg`, RSA verifies only RS256. Without `kid`, it verifies only tokens that have none. |

        A configured public key is `KID=RS256:@public.pem`, or the PEM itself with `\n` for line
        breaks. `KID=HS256:@secret.txt` reads a secret; if the file has a byte order mark or
        surrounding whitespace, both the trimmed secret and the raw bytes are accepted.

        The URLs of issuers and key sets need HTTPS except on localhost, and must not redirect. The
        discovery document must name the same issuer, apart from a trailing slash, and a token's
        `iss` must match the document exactly. The nodes share the provider's keys and refresh them
        after 5 minutes, or at most every 10 s for an unknown key. A withdrawn key stops working
        within 7 minutes, and an empty set withdraws them all. Without any keys the gateway still
        starts, and tokens get 503 rather than 401.
    session:
      type: apiKey
      in: cookie
      name: sid
      description: |
        The `sessionId` of a session. `HERALD_SESSION_COOKIE` names the cookie. Methods that change
        something need an allowed Origin beside it. With `HERALD_AUTH_URL`, any cookies that the app
        recognizes count as a session.

        A `sessionId` has 256 random bits, and its `handle` is the hex SHA-256 of its 64 digits. The
        app is asked only if there is no token or live session, so its cookie may be named `sid`
        too. The user id that it returns is a string or an unsigned 64-bit integer, and `0` is a
        valid one. All nodes share the cached result.

        With `HERALD_SESSION_FORMAT`, the sessions are another program's:

        | Format | Cookie | Redis key with JSON | User id at |
        |---|---|---|---|
        | `express` | `connect.sid`, signed with HMAC-SHA256, percent-encoded or not | `sess:<id>` | `passport.user` |
        | `json` | `sid`, the bare id | `session:<id>` | `userId` |

        A session id must have 8–256 characters from `A-Za-z0-9_-`. The session may take 64 KiB, and
        its user id is a string or an unsigned 64-bit integer. Anything else gets 401. The gateway
        only reads the key, unless `HERALD_SESSION_SLIDE=on` lets requests extend an existing expiry
        to `HERALD_SESSION_TTL`. The connections of a deleted or reassigned session close with 4002
        within `HERALD_SESSION_CHECK`, and those of an expired one with 4001. When a session reaches
        its known expiry, the node looks it up again before closing. At most once a minute, the log
        says why a cookie was rejected, or that a request had cookies but none of that name.
    emailEventsSecret:
      type: http
      scheme: basic
      description: For e-mail providers. The password is `HERALD_EMAIL_EVENTS_SECRET`, with any user name.
    tokenInUrl:
      type: apiKey
      in: query
      name: token
      description: The JWT of a user. URLs end up in log files, so prefer the other ways.
    ticketInUrl:
      type: apiKey
      in: query
      name: ticket
      description: |
        The `ticket` of the last `hello`, for up to ten minutes.

        A ticket extends neither its session nor its token, and is under the origin rules of the
        credential it came from. A rejected ticket is ignored, so after a 401 send the real
        credentials. A JWT in the same request takes precedence. So does another session's cookie,
        except a dead one next to a token's ticket.
    subprotocol:
      type: apiKey
      in: header
      name: Sec-WebSocket-Protocol
      description: '`herald.v1, bearer.<JWT>` or `herald.v1, ticket.<ticket>`.'

  parameters:
    User:
      name: user
      in: path
      required: true
      description: The user's id, percent-encoded.
      schema: { $ref: '#/components/schemas/UserId' }
      example: '42'
    Topic:
      name: topic
      in: path
      required: true
      description: The topic's name, percent-encoded. It follows the rules of a user id.
      schema: { $ref: '#/components/schemas/UserId' }
      example: 'project:7'
    WorkspaceId:
      name: workspace
      in: path
      required: true
      description: |
        The workspace's id, percent-encoded. At most 128 bytes. The routes for preferences also accept
        single slashes that a proxy has decoded.
      schema: { type: string, minLength: 1 }
      example: acme
    IncludeOptions:
      name: include
      in: query
      description: Adds what a settings page can offer.
      schema: { type: string, enum: [options] }
    AfterName:
      name: after
      in: query
      description: The `next` of the previous page.
      schema: { type: string, maxLength: 128 }
    NameLimit:
      name: limit
      in: query
      description: The most names in a page.
      schema: { type: integer, minimum: 1, maximum: 1000, default: 100 }
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        For 24 hours (HERALD_IDEMPOTENCY_TTL), the same request with the same key gets the first
        response. 1–255 bytes, bare or as a quoted RFC 9651 string. The first response includes
        `skipped`, even if the preferences have changed since, and has `-` for a user whose
        scheduled notification was erased with them. Retries and skipped notifications count
        towards the rate limit.
        Each API key or token subject has its own keys. A path or body that differs at all gets 422.
        While the first request is still scheduling its notifications, a retry gets 409 with
        `Retry-After: 1`.
      schema: { type: string, minLength: 1, maxLength: 257 }
      examples:
        repeated: { value: '"order-17-shipped"' }
    IdempotencyUnique:
      name: Idempotency-Unique
      in: header
      description: |
        `true` promises that the Idempotency-Key is never used for another request. On a Redis Cluster
        that saves a round trip, and a reuse for other users may be accepted. Retries are recognised
        with or without it. It is ignored with any other value, if it is repeated, and without a key.
        It saves nothing for a request that schedules, and a single server always checks the key.

        If such a key is reused, a user who already has a notification under it gets no second one.
        The response is 422, or among other users the result `idempotency_mismatch`. Immediate
        requests, requests that schedule, and broadcasts are each compared only with their own kind.
      schema: { type: string }
      examples:
        repeated: { value: 'true' }
    Traceparent:
      name: traceparent
      in: header
      description: |
        Travels with the notification (W3C Trace Context). Ignored if it is not valid. A gateway that
        traces the request replaces the parent's id by that of its own span.
      schema: { type: string }
      examples:
        everything: { value: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01 }
    Only:
      name: only
      in: query
      description: Remove just this event from its group, if the group still holds it.
      schema: { enum: [event] }
    Since:
      name: since
      in: query
      description: |
        Resume after this id: first what is stored after it, then live. 0: everything retained.
        Without it the stream begins now.
      schema: { $ref: '#/components/schemas/Id' }
      examples:
        resumed: { value: 1764000000017 }
    Quiet:
      name: quiet
      in: query
      description: Get notifications at once during quiet hours, flagged as `quiet`, instead of at their end.
      schema: { type: [boolean, integer], minimum: 1, maximum: 1 }
    LastEventId:
      name: Last-Event-ID
      in: header
      description: As `since`, and before it. An EventSource sends it when it returns.
      schema: { $ref: '#/components/schemas/Id' }
    Changed:
      name: changed
      in: query
      description: |
        The `changed` of the last response's `hello`, 0 without one. What backends and other devices
        have changed since then comes too. The first poll gives `since` minus 1.
      schema: { $ref: '#/components/schemas/Id' }
    After:
      name: after
      in: query
      description: List what came after this id, the oldest first. Excludes `before`.
      schema: { $ref: '#/components/schemas/Id' }
    Before:
      name: before
      in: query
      description: List what came before this id, the newest first. Empty begins with the newest.
      allowEmptyValue: true
      schema:
        anyOf:
          - $ref: '#/components/schemas/Id'
          - const: ''
      examples:
        page: { value: '' }
    Limit:
      name: limit
      in: query
      schema: { type: integer, minimum: 1, maximum: 100, default: 50 }
      examples:
        page: { value: 1 }
    Unread:
      name: unread
      in: query
      description: Select by whether it is unread.
      schema: { type: boolean }
    Search:
      name: q
      in: query
      description: |
        Only items that have each of these words in their title, text, translations or actors'
        names, whatever the case and accents. At most 256 bytes. A page reads at most 2,000 entries
        or 4 MiB, so it may be empty although it has a `next`.

        The text is `text`, `body`, or a message that is a string; the actors are a group's last
        three. A part of a word counts. What a user's search reads counts towards
        `HERALD_USER_REQUEST_LIMIT`, whether it matches or not.

        | Ignored | This | Finds |
        |---|---|---|
        | case and accents | `cafe strasse` | Café, Straße |
        | punctuation around a word, unless the query has nothing else | `"plan," #1234 @ana` | Ana's plan 1234 |
        | width | `ｶﾞｲﾄﾞ pdf` | ガイド, ＰＤＦ |
        | Arabic vowel marks, hamza on a letter, and tatweel | `احمد` | أَحْمَـد |
        | teh marbuta or heh, alef maksura or yeh | `فاتوره` | الفاتورة |
        | Arabic or Western digits | `42` | ٤٢ |

        Japanese voiced marks count, so `カイト` does not find ガイド. Hiragana does not find katakana.
      schema: { type: string, maxLength: 256 }
    Archived:
      name: archived
      in: query
      description: Select by whether it is archived.
      schema: { type: boolean, default: false }
    Kind:
      name: kind
      in: query
      description: Select by kind. A final `*` makes a prefix. Repeat it for up to 100 kinds.
      schema: { type: string }
      examples:
        page: { value: order.shipped }
    Workspace:
      name: workspace
      in: query
      description: Select this workspace, and notifications without one. At most 128 bytes.
      schema: { type: string }
      examples:
        page: { value: acme }
    About:
      name: about
      in: query
      description: Select those about exactly this thing. At most 128 bytes.
      schema: { type: string }
    Ref:
      name: ref
      in: query
      description: Select this event of the thing. Without `about` it is ignored.
      schema: { type: string }
    CountedThings:
      name: about
      in: query
      description: Also count by these things. It narrows no other count. Repeat it for up to 100.
      schema: { type: string }
    Thing:
      name: about
      in: query
      required: true
      description: Exactly this thing. At most 128 bytes.
      schema: { type: string, minLength: 1 }
      examples:
        none: { value: 'issue:404' }
    ThingRef:
      name: ref
      in: query
      description: Only this event. A group keeps its other events. At most 128 bytes.
      schema: { type: string, minLength: 1 }
    ThingKind:
      name: kind
      in: query
      description: Only this kind. A final `*` makes a prefix. Repeat it for up to 100 kinds.
      schema: { type: string, minLength: 1 }
    ThingWorkspace:
      name: workspace
      in: query
      description: The thing's workspace, matched exactly. Without it, the thing has none.
      schema: { type: string }
    MutedThing:
      name: about
      in: path
      required: true
      description: |
        The thing's name, percent-encoded. At most 128 bytes. Prefer `?about=`, because a proxy may
        decode a `/` in the path.
      schema: { type: string, minLength: 1 }
      example: 'issue:17'
    MutedThingInQuery:
      name: about
      in: query
      required: true
      description: The thing's name. At most 128 bytes. Release 0.7.0 responds 405, and takes it only in the path.
      schema: { type: string, minLength: 1 }
      example: 'issue:17'

    WebhookId:
      name: webhook-id
      in: header
      required: true
      description: The event's id, the same in each attempt. Ignore an event that you have.
      schema: { type: string, pattern: '^msg_[A-Za-z0-9_-]+$' }
    WebhookTimestamp:
      name: webhook-timestamp
      in: header
      required: true
      description: Time of the attempt, Unix seconds. Reject old ones.
      schema: { type: integer }
    WebhookSignature:
      name: webhook-signature
      in: header
      required: true
      description: |
        `v1,` and the base64 of an HMAC-SHA256 of `<id>.<timestamp>.<body>`, for each secret one,
        with a space between them.
      schema: { type: string, pattern: '^v1,\S+( v1,\S+)*$' }

  requestBodies:
    Marks:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [ids]
            additionalProperties: false
            anyOf:
              - required: [read]
              - required: [archived]
            properties:
              ids:
                type: array
                minItems: 1
                maxItems: 100
                items: { $ref: '#/components/schemas/Id' }
              read: { type: [boolean, 'null'] }
              archived: { type: [boolean, 'null'] }
          examples:
            archived:
              value: { ids: [1764000000018], archived: true }
    Read:
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            anyOf:
              - required: [upTo]
              - required: [workspace]
              - required: [kind]
              - required: [kinds]
              - required: [about]
            properties:
              upTo: { $ref: '#/components/schemas/Id' }
              workspace:
                description: Selects this workspace, and notifications without one. At most 128 bytes.
                type: [string, integer, 'null']
                minimum: 0
                minLength: 1
              kind:
                description: Selects one kind, in addition to those in `kinds`. A final `*` makes it a prefix.
                type: [string, integer]
                minimum: 0
                minLength: 1
              kinds:
                description: A final `*` makes a prefix.
                type: [array, 'null']
                minItems: 1
                maxItems: 100
                items: { type: string, minLength: 1 }
              about:
                description: Selects those about exactly this thing. At most 128 bytes.
                type: [string, integer]
                minimum: 0
                minLength: 1
              ref:
                description: Selects this event. It needs `about`. At most 128 bytes.
                type: [string, integer]
                minimum: 0
                minLength: 1
              shownKinds:
                description: |
                  Reads a row of a stacked inbox, which showed the labels of these kinds. It needs `about`, and
                  selects exactly `workspace`. Archived notifications and those with unanswered buttons stay
                  unread, and so do those of other kinds that are locked or ignore mutes.
                type: array
                maxItems: 100
                items: { type: string, minLength: 1 }
          examples:
            upTo:
              value: { upTo: 1764000000018 }
    Preferences:
      required: true
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Preferences' }
          examples:
            preferences:
              value:
                muted: ['marketing.*']
    PreferencesPatch:
      description: |
        A JSON merge patch (RFC 7396) of the preferences. The type may also be
        `application/merge-patch+json`.
      required: true
      content:
        application/json:
          schema:
            type: object
            properties:
              muted: { type: [array, 'null'], items: { $ref: '#/components/schemas/KindPattern' } }
              channels: { type: [object, 'null'] }
              quietHours: { type: [object, 'null'] }
              emailSchedule: { type: [object, 'null'] }
              digestAt: { type: [string, 'null'] }
          examples:
            preferences:
              value: { muted: ['marketing.*'], quietHours: null }
    WorkspacePreferences:
      required: true
      content:
        application/json:
          schema: { $ref: '#/components/schemas/WorkspacePreferences' }
          examples:
            daily:
              value:
                emailSchedule: { 'comment.*': daily }
    WorkspacePreferencesPatch:
      description: A JSON merge patch, as for the general preferences.
      required: true
      content:
        application/json:
          schema:
            type: object
            properties:
              muted: { type: [array, 'null'], items: { $ref: '#/components/schemas/KindPattern' } }
              channels: { type: [object, 'null'] }
              emailSchedule: { type: [object, 'null'] }
          examples:
            daily:
              value: { emailSchedule: { 'comment.*': daily }, muted: null }
    UpTo:
      required: true
      content:
        application/json:
          schema:
            type: object
            required: [upTo]
            additionalProperties: false
            properties:
              upTo: { $ref: '#/components/schemas/Id' }
          examples:
            upTo:
              value: { upTo: 1764000000018 }

  headers:
    Retry-After:
      description: Seconds to wait.
      required: true
      schema: { type: integer, minimum: 1 }
    WWW-Authenticate:
      description: What is wrong with the credentials (RFC 6750). Only an e-mail provider is asked for Basic.
      required: true
      schema: { type: string, pattern: '^(Bearer|Basic) realm="herald"' }
    Idempotency-Replay:
      description: The response is that of an earlier request.
      schema: { const: 'true' }
    X-RateLimit-Limit:
      description: The limit.
      schema: { type: integer }
    X-RateLimit-Remaining:
      description: How many more are admitted now.
      schema: { type: integer }
    X-RateLimit-Reset:
      description: When the window's oldest entry leaves it, Unix seconds.
      schema: { type: integer }
    RateLimit-Policy:
      description: The limit by its name, `q` per `w` seconds.
      schema: { type: string, pattern: '^"[a-z-]+";q=\d+;w=\d+$' }
    RateLimit:
      description: '`r` more are admitted now, all again after `t` seconds.'
      schema: { type: string, pattern: '^"[a-z-]+";r=\d+;t=\d+$' }

  responses:
    EventTaken:
      description: |
        You have the event. After any other status it is sent again.

        Respond within 25 s. Redirects are not followed. Retries back off exponentially from 1 s to 15
        minutes, and end after 24 hours. Each node logs failures at most once a minute. Dropped and
        abandoned events are logged, and counted in `herald_outbox_items_total`.

        A 429, 502, 503 or 504 with `Retry-After` (seconds or an HTTP date) pauses webhooks for all
        users on all nodes, for up to six hours, and is no failed attempt. Without that header, a 429
        pauses for 1 s, doubling up to a minute, and a 502 or 504 for 1 s; these count as failed
        attempts. So does any other status with `Retry-After`, which delays only that user's events.
        Pauses survive restarts, and show as `webhook.pausedUntil` in `/health`. Long pauses and outages
        of the gateway extend an event's 24 hours, to at most 7 days.

        After 24 hours of failures or a 410, a node disables the endpoint and sends one event a minute
        as a probe. A success or a restart enables it again. `/health` shows this as `webhook.status`.
    Inbox:
      description: |
        A page of the inbox.

        It ends early at 512 KiB. The read position never moves back, or past the newest id.
      content:
        application/json:
          schema:
            type: object
            required: [items, last, read, unread, unseen, next]
            properties:
              items:
                type: array
                maxItems: 100
                items: { $ref: '#/components/schemas/InboxItem' }
              last: { $ref: '#/components/schemas/Id', description: The newest id }
              read: { $ref: '#/components/schemas/Id', description: Read up to this id }
              unread: { $ref: '#/components/schemas/UnreadCount' }
              unseen: { $ref: '#/components/schemas/UnseenCount' }
              oldest: { $ref: '#/components/schemas/Oldest' }
              expiresIn: { $ref: '#/components/schemas/ExpiresIn' }
              room: { $ref: '#/components/schemas/Room' }
              q:
                description: The request's `q`. Without this field, the node has not searched.
                type: string
              next:
                description: |
                  The `after` or `before` of the following page; null after the last one.
                type: [integer, 'null']
          examples:
            page:
              value:
                items:
                  - type: notification
                    id: 1764000000018
                    prev: 1764000000017
                    ts: 1764000000018
                    kind: order.shipped
                    message: { text: Your parcel is on its way }
                room: 998
                oldest: 1764000000017
                expiresIn: 604799000
                last: 1764000000018
                read: 0
                unread: 2
                unseen: 2
                next: null
    InboxCounts:
      description: Numbers of unread notifications, without zeros
      content:
        application/json:
          schema:
            type: object
            required: [unread, kinds, workspaces]
            properties:
              unread: { type: integer, description: The selected ones }
              kinds:
                description: The selected ones by kind
                type: object
                additionalProperties: { type: integer }
              workspaces:
                description: All by their own workspace, whatever the filter
                type: object
                additionalProperties: { type: integer }
              about:
                description: The selected ones by the things that the request names; absent if it names none
                type: object
                additionalProperties: { type: integer }
          examples:
            page:
              value: { unread: 1, kinds: { order.shipped: 1 }, workspaces: {} }
    RecalledAbout:
      description: How many were recalled. In a recall for all users, a broadcast counts as one.
      content:
        application/json:
          schema:
            type: object
            required: [recalled]
            properties:
              recalled: { type: integer, minimum: 0 }
              warnings: { $ref: '#/components/schemas/Warnings' }
          examples:
            none:
              value: { recalled: 0 }
    Mutes:
      description: A page of mutes, newest first
      content:
        application/json:
          schema:
            type: object
            required: [mutes, next]
            properties:
              mutes: { type: array, maxItems: 100, items: { $ref: '#/components/schemas/Mute' } }
              next:
                description: The `after` of the following page; null after the last one.
                type: [string, 'null']
          examples:
            page:
              value: { mutes: [], next: null }
    Muted:
      description: The thing is muted. A change sends the user's devices a `mute` frame.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/MuteState' }
          examples:
            muted:
              value: { about: 'issue:17', muted: true }
    Unmuted:
      description: The thing is not muted. A change sends the user's devices a `mute` frame.
      content:
        application/json:
          schema: { $ref: '#/components/schemas/MuteState' }
          examples:
            unmuted:
              value: { about: 'issue:17', muted: false }
    Counts:
      description: The counts after the change
      content:
        application/json:
          schema:
            type: object
            required: [read, unread, unseen]
            properties:
              read: { $ref: '#/components/schemas/Id', description: Read up to this id }
              unread: { $ref: '#/components/schemas/UnreadCount' }
              unseen: { $ref: '#/components/schemas/UnseenCount' }
              warnings: { $ref: '#/components/schemas/Warnings' }
          examples:
            upTo:
              value: { read: 1764000000018, unread: 0, unseen: 0 }
            archived:
              value: { read: 0, unread: 1, unseen: 1 }
    Revoked:
      description: Revoked
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Revoked' }
          examples:
            one:
              value: { revoked: 1 }

    BadRequest:
      description: '`bad_request`: `detail` names what is wrong'
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            bad_request:
              value:
                type: about:blank
                title: Bad Request
                status: 400
                detail: message is required
                error: bad_request
    BadBrowserRequest:
      description: |
        `bad_request`: `detail` names what is wrong. `two_users`: the credentials are those of
        different users.
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            two_users:
              value:
                type: about:blank
                title: Bad Request
                status: 400
                detail: the credentials belong to two different users
                error: two_users
    Unauthorized:
      description: '`unauthorized`: there are no credentials, or they are not valid'
      headers:
        WWW-Authenticate: { $ref: '#/components/headers/WWW-Authenticate' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            unauthorized:
              value:
                type: about:blank
                title: Unauthorized
                status: 401
                detail: unknown API key
                error: unauthorized
    InsufficientScope:
      description: '`insufficient_scope`: the key or token is valid, but lacks the scope'
      headers:
        WWW-Authenticate: { $ref: '#/components/headers/WWW-Authenticate' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            insufficient_scope:
              value:
                type: about:blank
                title: Forbidden
                status: 403
                detail: the scope publish is required
                error: insufficient_scope
    ForeignOrigin:
      description: |
        `origin_not_allowed`: the request comes from a page of another site, or lacks the Origin that
        it needs beside a cookie. The demo's routes also return it for a request through a proxy.

        An entry of `HERALD_ALLOWED_ORIGINS` matches scheme, host and port. The entry `null` allows
        the origin `null` and `file://`, with tokens only. With a token, `Origin` may be absent.
        With a cookie and no `Origin`:

        | Request | Gets 403 if |
        |---|---|
        | `/ws`, `/events` | `Sec-Fetch-Site` is neither `same-origin` nor `none` |
        | `/events` without `Sec-Fetch-Site` | `Referer` names another host |
        | POST, PUT, PATCH, DELETE | always |

        `HERALD_REQUIRE_ORIGIN=on` also rejects the remaining cases, except `/events` with
        `Sec-Fetch-Site: same-origin`. The gateway's own origin is the request's scheme and `Host`,
        or what a trusted proxy reports.
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            origin_not_allowed:
              value:
                type: about:blank
                title: Forbidden
                status: 403
                detail: an Origin header is required
                error: origin_not_allowed
    NotFound:
      description: '`not_found`: it does not exist, or not any more'
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            not_found:
              value:
                type: about:blank
                title: Not Found
                status: 404
                detail: this session does not exist, or has ended
                error: not_found
    PublishConflict:
      description: |
        `idempotency_in_progress`: the first request with this key is still running; `Retry-After` is
        there. `schedule_full`: a user may have 1,000 scheduled notifications. `outdated_node`
        occurs only during [some upgrades](../CHANGELOG.md). In a batch it is the `error` of an item.
      headers:
        Retry-After:
          description: With `idempotency_in_progress`, seconds to wait.
          schema: { type: integer }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            idempotency_in_progress:
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: the first request with this Idempotency-Key is still running
                error: idempotency_in_progress
            schedule_full:
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: '42 would have more than 1000 scheduled notifications: cancel some, or wait'
                error: schedule_full
    Preferences:
      description: The document, without its empty fields
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Preferences' }
          examples:
            preferences:
              value:
                muted: ['marketing.*']
    StoredPreferences:
      description: The document, without its empty fields, and the catalogue if there is one
      content:
        application/json:
          schema:
            allOf:
              - $ref: '#/components/schemas/Preferences'
              - type: object
                properties:
                  options: { $ref: '#/components/schemas/PreferenceOptions' }
          examples:
            none:
              value: {}
    WorkspacePreferences:
      description: The document, without its empty fields
      content:
        application/json:
          schema: { $ref: '#/components/schemas/WorkspacePreferences' }
          examples:
            daily:
              value:
                emailSchedule: { 'comment.*': daily }
    StoredWorkspacePreferences:
      description: The document, without its empty fields or what it inherits
      content:
        application/json:
          schema:
            allOf:
              - $ref: '#/components/schemas/WorkspacePreferences'
              - type: object
                properties:
                  options: { $ref: '#/components/schemas/PreferenceOptions' }
          examples:
            none:
              value: {}
    Workspace:
      description: The workspace, without its empty fields
      content:
        application/json:
          schema: { $ref: '#/components/schemas/Workspace' }
          examples:
            acme:
              value: { name: Acme }
    OutdatedNode:
      description: |
        `outdated_node`: another running node would ignore this. It occurs only during
        [some upgrades](../CHANGELOG.md).
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
    DiscardConflict:
      description: |
        `conflict`: there were 1,000 different discards within 90 days. `outdated_node` occurs only
        during [some upgrades](../CHANGELOG.md).
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
    NeedsConsent:
      description: '`needs_consent`: nothing was changed, because the body lacks the confirmation that `detail` names'
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
    ForeignSessions:
      description: |
        `foreign_sessions`: another program keeps the sessions (`HERALD_SESSION_FORMAT`,
        `HERALD_AUTH_URL`).
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            foreign_sessions:
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: >-
                  sessions are managed by another program (HERALD_SESSION_FORMAT): create, change,
                  list and end them there
                error: foreign_sessions
    TooLarge:
      description: |
        `too_large`: a body over its route's limit (1 MiB for a publish, 192 KiB plus four times
        the catalogue's size for preferences, 64 KiB on users' other routes and without valid
        credentials), a message over 64 KiB, or messages times recipients over 8 MiB
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            too_large:
              value:
                type: about:blank
                title: Request Entity Too Large
                status: 413
                detail: message is 65537 bytes long; the limit is 65536
                error: too_large
    NotJSON:
      description: |
        `unsupported_media_type`: the Content-Type is not `application/json`. `unsupported_encoding`:
        the body is compressed.
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            unsupported_media_type:
              value:
                type: about:blank
                title: Unsupported Media Type
                status: 415
                detail: Content-Type must be application/json
                error: unsupported_media_type
            unsupported_encoding:
              value:
                type: about:blank
                title: Unsupported Media Type
                status: 415
                detail: 'Content-Encoding is not supported: send the body uncompressed'
                error: unsupported_encoding
    IdempotencyMismatch:
      description: '`idempotency_mismatch`: the Idempotency-Key was used with another request'
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            idempotency_mismatch:
              value:
                type: about:blank
                title: Unprocessable Entity
                status: 422
                detail: this Idempotency-Key was already used with a different request
                error: idempotency_mismatch
    RateLimited:
      description: |
        `rate_limited`: over a [limit](protocol.md#rate-limits). `detail` names its setting, and for
        `HERALD_WORKSPACE_LIMIT` the workspace.
      headers:
        Retry-After:
          description: |
            Seconds to wait. Absent if a publish has more recipients than the whole limit: split it
            into requests of at most `X-RateLimit-Limit` recipients.
          schema: { type: integer, minimum: 1 }
        X-RateLimit-Limit: { $ref: '#/components/headers/X-RateLimit-Limit' }
        X-RateLimit-Remaining: { $ref: '#/components/headers/X-RateLimit-Remaining' }
        X-RateLimit-Reset: { $ref: '#/components/headers/X-RateLimit-Reset' }
        RateLimit-Policy: { $ref: '#/components/headers/RateLimit-Policy' }
        RateLimit: { $ref: '#/components/headers/RateLimit' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            rate_limited:
              value:
                type: about:blank
                title: Too Many Requests
                status: 429
                detail: too many requests (HERALD_PUBLISH_LIMIT is 1/1h)
                error: rate_limited
                retryAfter: 60
    Unavailable:
      description: |
        `unavailable`: Redis does not respond, or cannot store, or `HERALD_AUTH_URL` has failed.
        `overloaded`: too many requests or connections.
        `draining`: the node shuts down. Of a publish nothing is stored, unless only
        Redis's reply was lost. `unconfirmed`: with `HERALD_WAIT_REPLICAS`, too few replicas
        confirmed the change in time. It may have taken effect: retry it.

        A publish is `overloaded` if it would queue for more than 150 ms, or has queued for 300 ms.
        A request for several users waits for up to 3 s. `Retry-After` grows with the load.

        Publishes share their wait for replicas, and may then queue for twice `HERALD_WAIT_TIMEOUT`
        longer. A retried deletion waits too, so its 404 is confirmed. An unconfirmed logout keeps
        the cookie, and its retry ends with 401.

        If Redis stores a notification but rejects its `PUBLISH`, the response is 200 with `nodes`
        0, and clients get it on resume or with the next repair. An ephemeral one gets 503.
      headers:
        Retry-After: { $ref: '#/components/headers/Retry-After' }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            unavailable:
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: Redis is not available
                error: unavailable
            overloaded:
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: this node has reached its limit of new connections per second
                error: overloaded
            draining:
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: this node is shutting down
                error: draining
    OtherError:
      description: |
        `method_not_allowed` (405), `timeout` (408): the request did not arrive within 10 s,
        `header_too_large` (431): its headers are over 32 KiB, `internal` (500) or
        `method_not_implemented` (501)
      headers:
        Allow:
          description: With 405, the methods of the path.
          schema: { type: string }
      content:
        application/problem+json:
          schema: { $ref: '#/components/schemas/Problem' }
          examples:
            method_not_allowed:
              value:
                type: about:blank
                title: Method Not Allowed
                status: 405
                detail: this path does not support this method; see Allow
                error: method_not_allowed
            header_too_large:
              value:
                type: about:blank
                title: Request Header Fields Too Large
                status: 431
                detail: the request headers, including cookies and token, are larger than 32 KiB
                error: header_too_large
            method_not_implemented:
              value:
                type: about:blank
                title: Not Implemented
                status: 501
                detail: this server does not support the method
                error: method_not_implemented

  schemas:
    DeviceRegistration:
      description: A token has one owner. A user has at most ten devices; the oldest is removed.
      type: object
      required: [app, token]
      additionalProperties: false
      properties:
        app: { type: string, description: A name in `HERALD_MOBILE_APPS_FILE`. }
        token: { type: string, maxLength: 1000, description: "From FCM, APNs (in hex) or Expo." }
        locale: { type: [string, 'null'], description: 'A language tag or [a system''s locale](publishing.md#locales)' }
        platform:
          enum: [ios, android, null]
          description: Only on iOS does [the badge](push.md#the-badge) follow the inbox. A device of APNs is `ios`.
    UserId:
      description: 1–128 bytes of UTF-8 without control characters, compared byte for byte.
      type: string
      minLength: 1
      maxLength: 128
      pattern: '^[^\x00-\x1F\x7F-\x9F]+$'
    GivenUserId:
      description: A UserId. An integer is taken as its decimal text.
      type: [string, integer]
      minLength: 1
      maxLength: 128
      pattern: '^[^\x00-\x1F\x7F-\x9F]+$'
      minimum: 0
      maximum: 9007199254740992
    Id:
      description: Orders a user's notifications. Strictly increasing for each user.
      type: integer
      minimum: 0
      maximum: 9007199254740992
    Action:
      description: The id of one of a message's `actions`, at most 128 bytes. In a frame, the one that was taken.
      type: string
      minLength: 1
      maxLength: 128
    Prev:
      description: |
        The preceding notification, 0 for the user's first. It may have been recalled, replaced or
        have expired, so only a `gap` frame means loss.
      type: integer
      minimum: 0
      maximum: 9007199254740992
    Ts:
      description: When it was published or changed, Unix ms.
      type: integer
    SentAt:
      description: When the broadcast of which this is a copy was published or came due, Unix ms.
      type: integer
    Rev:
      description: Counts the versions of the message. Absent for the first.
      type: integer
      minimum: 2
    EventTime:
      description: When it happened.
      type: string
      format: date-time
    DeviceReceipt:
      description: |
        What a device has done with a notification. Times are Unix ms, and absent if they are not
        known.

        `written` is known after an ack, and for open or recently closed connections. `writtenAt` is
        the time of the publish or resume. A user of your app's login has that login's handle as
        `device`.
      type: object
      required: [device, written, acknowledged, read]
      properties:
        device:
          description: |
            Handle of the device's session. `token` stands for all clients with a token, also for
            their HTTP requests. `backend` has marked it as read for the user.
          type: string
        written:
          description: |
            Whether it was written to a connection of the device, as far as the gateways remember.
          type: boolean
        writtenAt: { type: integer }
        acknowledged: { type: boolean }
        acknowledgedAt: { type: integer }
        hidden: { const: true, description: Only a hidden page has acknowledged it }
        read:
          description: |
            Whether this device marked it as read: with a frame, `POST /inbox/read` or
            `POST /inbox/state`.
          type: boolean
        readAt: { type: integer }
    KindPattern:
      description: A kind, or a prefix followed by `*`.
      type: string
      minLength: 1
      maxLength: 128
    Switches:
      description: On or off, by channel (`inbox`, `webpush`, `webhook`, `email` or `mobile`).
      type: object
      additionalProperties: { type: boolean }
    QuietHours:
      description: |
        They include `from` and exclude `to`. The whole day is `00:00` to `24:00`. A publish in
        quiet hours has `nodes` 0.
      type: object
      required: [from, to]
      properties:
        from: { type: string, description: 'A time of day such as 22:00' }
        to: { type: string }
        timezone: { type: string, description: An IANA name or an offset; default UTC }
    Preferences:
      description: |
        At most 200 patterns in `muted` and `channels` together.
        They hold 48 KiB in all, and never expire. An invalid write changes nothing. A probable
        mistake gets `warnings`: a pattern such as `a,b` or `billing.`, or a channel turned on
        beside `"inbox":false`. After each change, open connections get a `preferences` frame with
        the whole document. It is not replayed, so read the document again after a reconnect.
      type: object
      properties:
        muted: { type: array, maxItems: 200, items: { $ref: '#/components/schemas/KindPattern' } }
        channels: { type: object, additionalProperties: { $ref: '#/components/schemas/Switches' } }
        quietHours: { $ref: '#/components/schemas/QuietHours' }
        emailSchedule: { $ref: '#/components/schemas/EmailSchedule' }
        digestAt: { type: [string, 'null'], description: "The time of daily and weekly digests in the contact's time zone; default 09:00" }
        unsubscribed: { $ref: '#/components/schemas/Unsubscribed' }
        kinds:
          description: The catalogue of `HERALD_KINDS_FILE`. Only GET returns it, and writes ignore it.
          type: array
          items:
            type: object
            required: [kind]
            properties:
              kind: { $ref: '#/components/schemas/KindPattern' }
              label: { type: [string, object], description: A string or one for each language }
              locked: { type: boolean }
              lockedChannels: { type: array, items: { type: string }, description: Further channels that users cannot turn off }
              ignoreMutes: { type: boolean, description: It reaches users who have muted its thing }
              channels: { type: array, items: { type: string }, description: The only channels that a settings page offers for it }
              oneClick: { enum: [thing, entry], description: What a mail program's Unsubscribe stops }
              default: { $ref: '#/components/schemas/Switches' }
        warnings: { $ref: '#/components/schemas/Warnings', description: In the response to a write; ignored in requests }
    WorkspacePreferences:
      description: |
        [They beat the general preferences](audiences.md#preferences-for-each-workspace) where they match. At most 16 KiB,
        and for 1,000 workspaces a user.

        The workspace need not be registered. Turning something off in general clears the
        workspaces' opt-ins for it; below a wider opt-in, it is turned off there too.
      type: object
      properties:
        muted: { type: array, maxItems: 200, items: { $ref: '#/components/schemas/KindPattern' } }
        channels: { type: object, additionalProperties: { $ref: '#/components/schemas/Switches' } }
        emailSchedule: { $ref: '#/components/schemas/EmailSchedule' }
        unsubscribed: { $ref: '#/components/schemas/Unsubscribed' }
        warnings: { $ref: '#/components/schemas/Warnings', description: In the response to a write; ignored in requests }
    EmailSchedule:
      description: '[When e-mail is sent](preferences.md#e-mail-schedules), by up to 200 patterns. Without a match, as published.'
      type: [object, 'null']
      additionalProperties: { type: string, enum: [immediate, daily, weekly] }
    Unsubscribed:
      description: Patterns whose e-mail stays off until it is turned on for exactly that pattern. Writes ignore it.
      type: array
      items: { $ref: '#/components/schemas/KindPattern' }
    EndedUnsubscribes:
      type: array
      items:
        type: object
        required: [kind, how]
        properties:
          workspace: { type: string }
          kind: { type: string, description: '`*` for all' }
          at: { type: integer, description: 'When it was made, in Unix ms; absent if not known' }
          how: { enum: [link, panel, complaint, backend, import, unknown] }
    PreferenceOptions:
      description: Only with `include=options`. Writes ignore it.
      type: object
      required: [channels, schedules, timezone]
      properties:
        channels: { type: array, items: { type: string }, description: Those on which this gateway reaches people }
        schedules: { type: array, items: { type: string }, description: 'The values of `emailSchedule`; `weekly` needs a retention of two weeks' }
        timezone: { type: string, description: Of the user's digests }
        workspaceName: { type: string, description: If the workspace is registered and the user has a notification in it }
        address: { type: string, enum: [missing, suppressed], description: If e-mail cannot reach the user }
        asPublished:
          description: The patterns whose `immediate` in `emailSchedule` only exempts them from a wider schedule, so that their fallback's digest still applies. `PUT` keeps that, and a `PATCH` of the pattern ends it.
          type: array
          items: { type: string }
        browsers: { type: integer, description: How many have subscribed to Web Push. Only with the general preferences. }
        workspacesOff:
          description: Up to 50, those that are off for all kinds first. Only with the general preferences.
          type: array
          items: { $ref: '#/components/schemas/WorkspaceOff' }
        workspacesChanged:
          description: Up to 50 for which the user has preferences. Only with the general preferences.
          type: array
          items: { $ref: '#/components/schemas/WorkspaceChanged' }
    WorkspaceChanged:
      description: A workspace for which the user has preferences.
      type: object
      required: [id]
      properties:
        id: { type: string }
        name: { type: string, description: If the workspace is registered and the user has a notification in it }
        schedules: { type: array, items: { type: string }, description: The distinct values of its `emailSchedule` }
        emailSchedule: { type: object, additionalProperties: { type: string }, description: Those schedules by pattern }
        switches: { type: boolean, description: It has `muted` or `channels` }
    WorkspaceOff:
      description: A workspace whose preferences turn the user's e-mail off.
      type: object
      required: [id]
      properties:
        id: { type: string }
        name: { type: string, description: If the workspace is registered and the user has a notification in it }
        partly: { type: boolean, description: Only for some kinds }
    Workspace:
      description: What is absent, null or empty defaults to the deployment's setting. The gateway fetches neither URL.
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name: { type: string, minLength: 1, description: The sender's name. At most 256 bytes on one line. }
        logoUrl: { type: [string, 'null'], description: An absolute http or https URL }
        accent: { type: [string, 'null'], description: 'A hex color such as #2b5fde' }
        replyTo: { type: [string, 'null'], description: One e-mail address }
        appUrl: { type: [string, 'null'], description: 'An absolute http or https URL, against which e-mail resolves links: `posts/9` keeps its path, `/posts/9` replaces it. The bell resolves them against the page.' }
        warnings: { $ref: '#/components/schemas/Warnings', description: In the response to a write; ignored in requests }
    Contact:
      type: object
      required: [email]
      additionalProperties: false
      properties:
        email: { type: string, maxLength: 254 }
        locale: { type: [string, 'null'], description: 'A language tag or [a system''s locale](publishing.md#locales)' }
        timezone: { type: [string, 'null'], description: 'Of the times in e-mail: an IANA name or an offset, as in quiet hours' }
        bounced:
          type: object
          description: Only from `GET /users/{userId}/contact` and the timeline, while the address is suppressed. `PUT` ignores it.
          required: [at, detail]
          properties:
            at: { type: integer, description: When the 30 days of suppression began (Unix ms) }
            detail: { type: string, description: 'The reason, with addresses masked' }
    EmailReceipt:
      type: object
      required: [outcome, at]
      properties:
        subscription: { const: '*', description: Preferences have decided }
        host: { type: string, description: Of the mail server }
        outcome: { enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet] }
        status: { type: integer, description: The last SMTP reply code }
        at: { $ref: '#/components/schemas/OutcomeTime' }
        detail: { $ref: '#/components/schemas/OutcomeDetail' }
        retryAt: { $ref: '#/components/schemas/RetryAt' }
        paused: { $ref: '#/components/schemas/Paused' }
    MobileReceipt:
      type: object
      required: [subscription, outcome, at]
      properties:
        subscription: { type: string, description: "The device's id, or `*` if preferences have decided" }
        host: { type: string, description: Of the service }
        outcome: { enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet] }
        status: { type: integer, description: The last HTTP status }
        at: { $ref: '#/components/schemas/OutcomeTime' }
        detail: { $ref: '#/components/schemas/OutcomeDetail' }
        retryAt: { $ref: '#/components/schemas/RetryAt' }
        paused: { $ref: '#/components/schemas/Paused' }
    PushReceipt:
      description: Subscription and host are `*` if preferences have decided for all browsers.
      type: object
      required: [subscription, host, outcome, at]
      properties:
        subscription:
          description: Names the browser's subscription. It is not the endpoint, which is a secret.
          type: string
        host: { type: string, description: Of the push service }
        outcome:
          description: |
            `sent`: the push service has taken it. `waiting`: it is busy, and gets it later.
            `refused`: it will never take it. `expired`: the browser has unsubscribed.
            `given_up`: it was busy for a day, or the message waited for a week. `cancelled`: it was
            no longer needed. `muted`, `turned_off`: stored preferences ruled out the kind or the
            channel. `quiet`: quiet hours postponed it.
          enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet]
        status: { $ref: '#/components/schemas/AnswerStatus' }
        at: { $ref: '#/components/schemas/OutcomeTime' }
        detail: { $ref: '#/components/schemas/OutcomeDetail' }
        retryAt: { $ref: '#/components/schemas/RetryAt' }
        paused: { $ref: '#/components/schemas/Paused' }
    WebhookThing:
      description: What one of an event's `ids` is about. Notifications without `about` have none.
      type: object
      required: [id, about]
      properties:
        id: { $ref: '#/components/schemas/Id' }
        workspace: { type: string }
        about: { type: string }
        ref: { type: string }
    WebhookReceipt:
      type: object
      required: [outcome, at]
      properties:
        outcome:
          description: |
            `sent`: the backend has taken it. `waiting`: it is sent again until then. `given_up`: that
            failed for a day, or too many events were queued. `cancelled`: it was no longer needed.
            `muted`, `turned_off`: stored preferences ruled out the kind or the channel.
          enum: [sent, waiting, given_up, cancelled, muted, turned_off]
        status: { $ref: '#/components/schemas/AnswerStatus' }
        at: { $ref: '#/components/schemas/OutcomeTime' }
        detail: { $ref: '#/components/schemas/OutcomeDetail' }
        retryAt: { $ref: '#/components/schemas/RetryAt' }
        paused: { $ref: '#/components/schemas/Paused' }
    OutcomeDetail: { type: string, description: "The service's words, with addresses masked." }
    RetryAt: { type: integer, description: 'While waiting: Unix ms before which there is no attempt.' }
    Paused: { const: true, description: 'While waiting: the service took no message at all.' }
    TimelineFinding:
      description: Why a user gets no e-mail, judged by their settings, their pending e-mail, the newest 20 notifications and the newest e-mail.
      type: object
      required: [reason, text]
      properties:
        reason:
          description: |
            The first of these that applies. A catalogue's default gives `turned_off` only if it
            explains every recent notification that named e-mail.
          enum: [no_receiver, suppressed, turned_off, paused, failed, scheduled, no_fallback, seen_in_app, ok]
        text: { type: string }
        advice: { type: string }
        plainText: { type: string, description: "`text` in support's words" }
        plainAdvice: { type: string, description: "`advice` in support's words" }
    TimelineEntry:
      description: What became of one notification. Times in numbers are Unix ms.
      type: object
      required: [userId, cause, text, sentAt, deliveredAt, readAt, channels]
      properties:
        userId: { $ref: '#/components/schemas/UserId' }
        id: { type: integer, description: Absent if it was never stored }
        kind: { type: string }
        workspace: { type: string }
        workspaceName: { type: string, description: If the workspace is registered }
        group: { type: integer, description: The same for all events of a group }
        groupCount: { type: integer, description: How many events a group's item stands for }
        about: { type: string }
        ref: { type: string }
        title: { type: string, maxLength: 200, description: "The message's title or else its text, while that is stored" }
        broadcast: { $ref: '#/components/schemas/BroadcastId' }
        sentAt: { type: integer, description: 'When it was published, skipped or cancelled; 0 if not known or still scheduled' }
        at: { type: string, format: date-time, description: 'The same as `sentAt`, or when it is scheduled for' }
        deliveredAt: { type: [integer, 'null'], description: Of the first ack; null without one or if no longer known }
        readAt: { type: [integer, 'null'], description: Null if it is unread or the time is no longer known }
        cause:
          type: string
          description: |
            Its state in the inbox:

            - the user has it: `delivered`, `read`, `archived`
            - published without a bell item: `email_only`
            - not stored: `muted`, `rate_limited`, `publish_failed`, `scheduled`, `cancelled`,
              `ephemeral`, `other_user`, `never_published`
            - no copy of a broadcast: `excepted`, `not_member`, `left_out`, `announcement_ended`,
              `unknown_broadcast`
            - no copy yet: `job_waiting`, `job_running`, `job_paused`, `awaits_contact`
            - gone: `expired`, `trimmed`, `too_old`, `recalled`, `replaced`, `erased`, `data_lost`
            - waiting for the user: `offline`, `quiet_hours`, `imported`, `token_expired`,
              `session_revoked`, `too_many_connections`, `too_slow`, `connection_lost`,
              `protocol_misuse`, `gateway_restarted`, `connect_refused`
            - connected, but not received: `opened_later`, `unacknowledged`, `node_deaf`, `redis_down`
        text: { type: string, description: The cause in a sentence }
        advice: { type: string }
        plainText: { type: string, description: "`text` in support's words" }
        plainNote: { type: string, description: "`note` in support's words" }
        plainAdvice: { type: string, description: '`advice` without HTTP requests, for support' }
        note: { type: string, description: What else is known or not known }
        also: { type: string, description: '`note`, and `channels` in sentences' }
        channels:
          description: Those of its fallback, by name.
          type: object
          additionalProperties: { $ref: '#/components/schemas/TimelineStep' }
    TimelineStep:
      type: object
      required: [state, at, reason, detail]
      properties:
        state: { enum: [pending, sent, skipped, failed], description: The best that any receiver has reached }
        at: { type: [integer, 'null'], description: 'Until when it is pending, or when it ended; null if not known' }
        reason:
          type: string
          description: |
            By `state`:

            - `pending`: `planned`, `digest`, `quiet_hours`, `queued`, `retrying`, `paused`. An e-mail
              that waits for the user's daily or weekly digest is `planned` or `digest`, and `at` is
              when that digest is due. If quiet hours will then hold a message, `at` is their end.
            - `sent`, to at least one receiver: `sent`
            - `skipped`, or will be as things stand: `acked`, `seen`, `read`, `archived`, `muted`,
              `turned_off`, `no_receiver`, `suppressed`, `not_configured`, `left_topic`, `expired`,
              `recalled`, `replaced`, `gone`, `cancelled`, `discarded`
            - `failed`: `rejected`, `receiver_gone`, `given_up`
        detail:
          type: string
          description: |
            The reason in sentences: what was true when the message was sent or skipped, and what has
            changed since, such as a new address or a removed phone.
        plainDetail: { type: string, description: "`detail` in support's words" }
        messageId:
          type: string
          description: The `Message-ID` of the e-mail or digest, with its angle brackets. It is known for 7 days after the mail server has accepted it.
        receivers:
          description: The same fields for each browser or phone, by its id.
          type: object
          additionalProperties: { $ref: '#/components/schemas/TimelineStep' }
    SendingQueue:
      type: object
      required: [waiting, oldestAgeMs, flows]
      properties:
        waiting: { $ref: '#/components/schemas/QueueLength' }
        oldestAgeMs: { $ref: '#/components/schemas/QueueAge' }
        flows:
          description: The ten largest, largest first. Their sum may be less than `waiting`.
          type: array
          maxItems: 10
          items: { $ref: '#/components/schemas/Flow' }
    QueueLength:
      description: The messages in the channel's queue on all nodes, including retries and resends.
      type: integer
      minimum: 0
    QueueAge:
      description: How long the oldest message that waits for its turn has been free to go, in ms. Quiet hours do not count.
      type: integer
      minimum: 0
    Flow:
      description: The queued messages of one workspace and kind.
      type: object
      required: [workspace, kind, waiting]
      properties:
        workspace: { type: [string, 'null'], description: Null for notifications without one }
        kind: { type: [string, 'null'], description: 'Null for notifications without one, and for digests' }
        waiting: { type: integer, description: It may be an estimate }
        digest: { const: true, description: "These are the workspace's digests, which cannot be discarded as a flow" }
        discarded: { const: true, description: A discard covers its oldest and newest message }
        locked: { const: true, description: "Its kind's e-mail is locked, so a discard must name the kind" }
        since: { type: integer, description: 'When its first message in line was published, Unix ms' }
    RecentFlow:
      type: object
      required: [workspace, kind, count, course, burst]
      properties:
        workspace: { type: [string, 'null'], description: Null for notifications without one }
        kind: { type: [string, 'null'], description: Null for notifications without one }
        count: { type: integer, description: Recipients in the last 24 hours }
        course:
          description: Oldest first. A span ends where the rate changes.
          type: array
          maxItems: 32
          items: { $ref: '#/components/schemas/FlowSpan' }
        burst: { $ref: '#/components/schemas/FlowSpan', description: 'The surge, or else the time that stands out most since the last silence of ten minutes' }
        surge:
          const: true
          description: |
            The burst has at least 500 recipients, at 500 an hour and ten times the rate of the rest of the
            day. It lasted under four hours, ended less than two hours ago, and is not discarded.
        discarded: { const: true, description: A discard covers the burst }
        locked: { const: true, description: "Its kind's e-mail is locked" }
    FlowSpan:
      type: object
      required: [from, to, count]
      properties:
        from: { type: integer, description: 'Of its first publish, Unix ms' }
        to: { type: integer, description: 'Of its last publish, Unix ms' }
        count: { type: integer, description: Recipients }
    PauseResult:
      type: object
      required: [paused]
      properties:
        paused: { type: boolean }
        warnings: { $ref: '#/components/schemas/Warnings' }
    AnswerStatus:
      description: HTTP status of the last response, if there was one.
      type: integer
    OutcomeTime:
      description: When this was the outcome, Unix ms.
      type: integer
    UnreadCount:
      description: Stored notifications that are neither expired, read nor archived.
      type: integer
      minimum: 0
    Oldest:
      description: Every notification below this id is gone. Absent if all are.
      type: integer
    ExpiresIn:
      description: Milliseconds until the next notification ends by its ttl or the retention.
      type: integer
    Room:
      description: At least this many more notifications fit before the oldest is trimmed.
      type: integer
      minimum: 0
    UnseenCount:
      description: Those of them that came after the last look at the inbox.
      type: integer
      minimum: 0
    Handle:
      description: Names a session, and grants no access.
      type: string
      pattern: '^[0-9a-f]{64}$'
    BroadcastId:
      type: string
      pattern: '^[0-9a-f]{22}$'
    Broadcast:
      description: |
        The [status](audiences.md#follow-edit-and-recall-a-broadcast) of a broadcast.
        It is kept for the retention after the broadcast has finished. A job updates `delivered`
        every 1,000 members, takes `members` when it begins, and does not count `except` as
        `skipped`. An announcement is `done` as soon as it is stored, and its counts grow until
        `expiresAt`.
      type: object
      required: [id, state, delivered, skipped, deliverAt]
      properties:
        id: { $ref: '#/components/schemas/BroadcastId' }
        state: { enum: [scheduled, running, paused, done, recalled] }
        delivered: { type: integer, description: Copies that were stored }
        skipped: { type: integer, description: Members whose preferences mute it }
        failed: { type: integer, description: Members whose Redis keys hold another program's data }
        workspace: { type: string, description: As published }
        kind: { type: string, description: As published }
        about: { type: string, description: As published }
        ref: { type: string, description: As published }
        topics: { type: array, items: { type: string } }
        everyone: { const: true }
        members: { type: integer, description: The sizes of its topics added up }
        reason: { type: string, description: Why it is paused }
        changing: { enum: [edit, recall], description: What has not reached every copy yet }
        deliverAt: { type: string, format: date-time }
        finishedAt: { type: string, format: date-time }
        expiresAt: { type: string, format: date-time, description: When one to everyone ends }
        warnings: { $ref: '#/components/schemas/Warnings' }
    ScheduledId:
      description: Names a scheduled notification. It contains the user's id.
      type: string
      pattern: '^\d{13}-\d{19}-.+$'
    Message:
      description: |
        Any JSON, at most 64 KiB and nested at most 100 deep. It reaches the browser byte for byte.
        An object may have `translations`: a `Translation` for each language tag, and `push`. What
        has another shape there is ignored, with a warning.

        `actions` is a list of `{"id":…,"label":…,"url":…}`, with `url` optional. An `id` is a
        case-sensitive string of 1–128 bytes; any other, such as an integer, gets a warning.
      anyOf:
        - type: object
          properties:
            lang: { type: string, description: The language tag of the message's own text }
            translations: { type: object, additionalProperties: { $ref: '#/components/schemas/Translation' } }
            push: { $ref: '#/components/schemas/PushOptions' }
        - description: Any other JSON

    PushOptions:
      description: What a message adds to its pushes, see [publishing](publishing.md#options-for-pushes).
      type: object
      properties:
        data:
          description: |
            Reaches the app as strings, on phones and in Web Push. At most 1,024 bytes as compact
            JSON, for which a push shortens its text. Beyond that, the longest fields are left out
            with a warning. So are values of other types, and these reserved keys: `id`, `kind`,
            `url`, `workspace`, `broadcast`, `group`, `digest`, `navigate`, `aps`, `body`, `from`,
            `notification`, `message_type`, `collapse_key`, `fcm_options`, and those that begin with
            `google` or `gcm`.
          type: object
          additionalProperties: { type: [string, number, boolean] }
        sound:
          description: The sound file that an iPhone plays, or `false` for none
          anyOf:
            - { type: string, minLength: 1, maxLength: 128 }
            - { type: boolean, enum: [false] }
        androidChannel: { type: string, minLength: 1, maxLength: 128, description: The id of a channel that the app has created }

    Translation:
      description: |
        A message's strings in one language, see [languages](publishing.md#languages).
        Tags ignore case, `_` counts as `-`, and equivalent tags match: `uk-Cyrl-UA` and `uk-UA`,
        `iw` and `he`, `no` and `nb`. A message that has no text of its own defaults to the
        translation for `lang`, then to English, then to the first in the alphabet. `null` and `""`
        mean that a string is not translated. `warnings` name the first part of another shape, a
        title such as `{"en":…,"de":…}`, and, beside translations, a `lang` that is neither a
        two-letter code nor in CLDR.
      type: object
      properties:
        title: { type: string }
        text: { type: string }
        body: { type: string, description: Another name of `text` }
        url: { type: string }
        actions:
          description: 'By action id: a label, or a label and a URL'
          type: object
          additionalProperties:
            anyOf:
              - type: string
              - { type: object, properties: { label: { type: string }, url: { type: string } } }

    Notification:
      description: |
        Unknown fields are rejected. `deliverAt` and `delay` exclude each other, as do `kind` and
        `type`, and `ephemeral` and `fallback`.

        Duplicate fields are rejected, and names are case-sensitive. `null` counts as absent, but
        `""`, `[]` and `0` do not. Kinds, workspaces and the strings of a group may not contain
        control characters.
      type: object
      additionalProperties: false
      required: [message]
      anyOf:
        - required: [userId]
        - required: [userIds]
        - required: [topics]
        - required: [everyone]
      properties:
        userId:
          description: A UserId. An integer is taken as its decimal text.
          type: [string, integer, 'null']
          minLength: 1
          maxLength: 128
          pattern: '^[^\x00-\x1F\x7F-\x9F]+$'
          minimum: 0
          maximum: 9007199254740992
        userIds:
          description: In place of `userId`.
          type: [array, 'null']
          minItems: 1
          maxItems: 1000
          uniqueItems: true
          items: { $ref: '#/components/schemas/GivenUserId' }
        topics:
          description: In place of `userId`, and not in a batch. Names follow the rules of user ids.
          type: [array, 'null']
          minItems: 1
          maxItems: 100
          items: { $ref: '#/components/schemas/GivenUserId' }
        everyone:
          description: In place of `userId`, and not in a batch. Excludes `fallback`, `workspace` and `about`.
          type: [boolean, 'null']
        except:
          description: Users whom `topics` or `everyone` leaves out.
          type: [array, 'null']
          maxItems: 1000
          items: { $ref: '#/components/schemas/GivenUserId' }
        message: { $ref: '#/components/schemas/Message' }
        kind:
          description: Its category, such as `order.shipped`. At most 128 bytes.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
        type:
          description: Another name of `kind`.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
        ttl:
          description: How long until it expires, in seconds or with a unit, such as `10m` or `1d`.
          type: [integer, string, 'null']
          minimum: 1
          maximum: 31622400
        ephemeral:
          description: Deliver it to the connections that are open now, and do not store it.
          type: [boolean, 'null']
        workspace:
          description: A label by which inboxes filter and count. At most 128 bytes. An integer means its digits.
          type: [string, integer, 'null']
          minimum: 0
          minLength: 1
        about:
          description: Your name for [the thing](publishing.md#things) that it concerns, such as `issue:17`. At most 128 bytes.
          type: [string, integer, 'null']
          minimum: 0
          minLength: 1
          maxLength: 128
        ref:
          description: Your name for this event, such as `comment:9`. It needs `about`. At most 128 bytes.
          type: [string, integer, 'null']
          minimum: 0
          minLength: 1
          maxLength: 128
        collapseKey:
          description: |
            Replaces the user's unread notification of the same key. At most 64 bytes.
            Open streams receive a `recall` frame for the old one first.
          type: [string, integer, 'null']
          minimum: 0
          minLength: 1
          maxLength: 64
        group: { $ref: '#/components/schemas/GroupEvent' }
        email: { $ref: '#/components/schemas/Email' }
        inbox:
          description: |
            `false` sends [only an e-mail](fallbacks.md#e-mail-that-is-no-reminder). That cannot be combined with `group`,
            `collapseKey`, `ephemeral`, `everyone`, `wait=ack`, or another channel in `fallback.via`.
          type: [boolean, 'null']
        fallback:
          description: How to reach a user who does not have it in time.
          type: [object, 'null']
          additionalProperties: false
          required: [after]
          properties:
            after: { type: [number, string], description: 'Seconds, or with a unit: `1s` to `7d`' }
            digest:
              type: [number, string, 'null']
              description: How long it may wait to be sent in one message with others, `1s` to `7d`.
            digestBy:
              description: With `digest`, each thing gets [its own e-mail](fallbacks.md#an-e-mail-for-each-thing).
              enum: [about, null]
            unless:
              description: Then nothing is sent; with `never`, no ack or mark stops it. Default `acked`.
              enum: [acked, seen, read, never, null]
            via:
              description: By default `webpush`, `webhook` and, with mobile apps, `mobile`.
              type: [array, 'null']
              minItems: 1
              items: { enum: [webpush, webhook, email, mobile] }
        urgency:
          description: '`high` is announced in quiet hours too. Default `normal`.'
          enum: [low, normal, high, null]
        deliverAt:
          description: |
            When to deliver it, at most 366 days ahead: an RFC 3339 time or an HTTP date, rounded up
            to the millisecond. It needs `Z`, `UTC` or an offset. A space for `T`, missing seconds
            and offsets such as `+01` are accepted. A user's notifications arrive in order of due
            time, then of acceptance, and an ephemeral one goes to the connections that are open
            then. The rate limit applies when you schedule. A request that would exceed a user's
            1,000 fails as a whole.
          type: [string, 'null']
          format: date-time
        delay:
          description: How long until it is delivered, in seconds or with a unit, such as `10m`.
          type: [integer, string, 'null']
          minimum: 1
          maximum: 31622400
    Email:
      description: |
        [The content of the notification's e-mail](email-content.md). No route returns it. Not with
        `everyone` or `ephemeral`. With its JSON escapes, it counts toward the request's 1 MiB.
      type: [object, 'null']
      additionalProperties: false
      properties:
        html:
          description: |
            A fragment of at most 256 KiB. The e-mail has room for 80 KB of both encoded parts, 512
            nested elements, 48 nested blocks, and about 8,000 pieces. The rest is cut, with a warning.
          type: [string, 'null']
        text:
          description: The plain part, of at most 64 KiB. Without `html` it serves both parts.
          type: [string, 'null']
        subject: { $ref: '#/components/schemas/EmailReader/properties/subject' }
        fromName: { $ref: '#/components/schemas/EmailReader/properties/fromName' }
        replyTo: { $ref: '#/components/schemas/EmailReader/properties/replyTo' }
        headers: { $ref: '#/components/schemas/EmailReader/properties/headers' }
        readers:
          description: Recipients' own values, by user id. Headers are replaced by name. Not with `topics`.
          type: [object, 'null']
          additionalProperties: { $ref: '#/components/schemas/EmailReader' }
    EmailReader:
      type: [object, 'null']
      additionalProperties: false
      properties:
        subject:
          description: Shortened to 150 characters on one line.
          type: [string, number, 'null']
        fromName:
          description: The author, shortened to 60 characters. From leaves out emoji and counts such as "(2)".
          type: [string, number, 'null']
        replyTo:
          description: One address of at most 500 bytes, with or without a name, and in ASCII before the `@`.
          type: [string, 'null']
        headers:
          description: |
            At most 24 in one reader's e-mail: `List-Id`, `List-Archive`, `List-Post`, and names of up
            to 64 bytes that begin with one of `HERALD_EMAIL_HEADER_PREFIXES`. A value is shortened to
            900 encoded bytes, but a longer `List-Archive` or `List-Post` is left out. The operator's
            and the gateway's own headers win, except for `List-Id`, which locked e-mail never has.
          type: [object, 'null']
          maxProperties: 24
          additionalProperties: { type: [string, number, 'null'] }
    Edit:
      description: |
        It replaces `html`, `text` and `subject` of the publish's `email` together, also readers' own
        subjects, and drops what it omits. Other fields of `email` are ignored, with a warning.
      type: object
      required: [message]
      additionalProperties: false
      properties:
        message: { $ref: '#/components/schemas/Message' }
        email: { $ref: '#/components/schemas/Email' }
    GroupEvent:
      description: >-
        Counts the notification in the user's unread item of this key, workspace and about, which it replaces.
        Not with collapseKey or ephemeral. Lengths are in bytes.

        An event without an actor only adds to `count`. Muted events and idempotent retries are not
        counted, and a scheduled event counts when it is due. If the user marks a read item as
        unread before the next event, its group continues. The gateway never loads `avatar`.
      type: [object, 'null']
      additionalProperties: false
      required: [key]
      properties:
        key: { type: [string, integer], minLength: 1, maxLength: 128, minimum: 0 }
        actor:
          type: [object, 'null']
          additionalProperties: false
          required: [id]
          properties:
            id: { type: [string, integer], minLength: 1, maxLength: 128, minimum: 0 }
            name: { type: [string, 'null'], maxLength: 256 }
            avatar: { type: [string, 'null'], maxLength: 1024 }
    Group:
      description: |
        A group holds the messages of its first event, its last six, and the oldest and newest
        pending event of each kind and fallback, with a few in between if the kind is rare; beyond 16 of those, one for each kind, up to 100.
        It also stores about 20 bytes for each actor. All of that goes away with the
        user's log. In a push's data, it loses the avatars and then actors if space is short.
      type: object
      required: [key, count, actorCount, actors]
      properties:
        key: { type: string }
        count: { type: integer, minimum: 1, description: Events since the group started }
        actorCount: { type: integer, maximum: 1000, description: 'Distinct actors, up to 1,000' }
        actors:
          description: The last distinct actors, newest first
          type: array
          maxItems: 3
          items:
            type: object
            required: [id]
            properties:
              id: { type: string }
              name: { type: string }
              avatar: { type: string }
    Receipt:
      description: |
        What became of a notification. It has `id`, `nodes` and `online`, or `skipped`, or
        `scheduled` and `deliverAt`, or `broadcast`, or with `userIds` the `results` of the users.
      type: object
      required: [ok]
      properties:
        ok: { type: boolean }
        id: { $ref: '#/components/schemas/Id', description: Absent if it is ephemeral }
        nodes: { type: integer, description: Subscriptions that Redis has announced it to }
        online: { type: boolean, description: Whether the user has a connection on any node; may be a few milliseconds old }
        skipped: { $ref: '#/components/schemas/Skipped' }
        scheduled: { $ref: '#/components/schemas/ScheduledId' }
        deliverAt: { type: string, format: date-time }
        broadcast: { $ref: '#/components/schemas/BroadcastId' }
        acknowledged: { type: boolean, description: 'With `?wait=ack`: whether a device has it' }
        failedOpen: { $ref: '#/components/schemas/FailedOpen' }
        warnings: { $ref: '#/components/schemas/Warnings' }
        error: { type: string, description: Why it was rejected }
        results:
          type: array
          items: { $ref: '#/components/schemas/UserReceipt' }
    UserReceipt:
      description: What became of a notification for one user.
      type: object
      required: [userId, ok]
      properties:
        userId: { $ref: '#/components/schemas/UserId' }
        ok: { type: boolean }
        id: { $ref: '#/components/schemas/Id' }
        nodes: { type: integer }
        online: { type: boolean }
        skipped: { $ref: '#/components/schemas/Skipped' }
        scheduled: { $ref: '#/components/schemas/ScheduledId' }
        deliverAt: { type: string, format: date-time }
        failedOpen: { $ref: '#/components/schemas/FailedOpen' }
        error:
          description: 'On a Redis Cluster: the user''s shard is unavailable, or a unique key was reused.'
          type: string
    FailedOpen:
      description: It was delivered without the recipient's preferences, which were not available.
      const: true
    Warnings:
      description: |
        For people: what was accepted but will probably not work as intended, such as a fallback
        to a channel that is not configured, or a filter that the route ignored. Absent if there
        are none. A user id with a comma (except an LDAP name), or with a space or invisible
        character at either end, gets one in a publish, and also when you store its contact,
        preferences, device or session, add it to a topic or erase it. So does a backend's write of
        preferences that turns e-mail on despite an unsubscribe or a spam complaint.
      type: array
      items: { type: string }
    Skipped:
      description: |
        The recipient does not want it: the kind or the thing is `muted`, or it is ephemeral and
        these are `quiet` hours.
      enum: [muted, quiet]

    SessionData:
      description: Fields that backends have set.
      type: object
      additionalProperties: true
    GivenSessionData:
      description: At most 128 fields and 64 KiB.
      type: [object, 'null']
      maxProperties: 128
      additionalProperties: true
    Session:
      type: object
      required: [handle, userId, createdAt, lastUsedAt, expiresAt, absoluteExpiresAt]
      properties:
        handle: { $ref: '#/components/schemas/Handle' }
        userId: { $ref: '#/components/schemas/UserId' }
        createdAt: { type: string, format: date-time }
        lastUsedAt: { type: string, format: date-time }
        expiresAt: { type: string, format: date-time, description: If it is not used again }
        absoluteExpiresAt: { type: string, format: date-time, description: In any case }
        data: { $ref: '#/components/schemas/SessionData' }
        warnings: { $ref: '#/components/schemas/Warnings' }
    CurrentSession:
      type: object
      required: [handle, userId]
      properties:
        handle: { type: string }
        userId: { $ref: '#/components/schemas/UserId' }
        createdAt: { type: string, format: date-time }
        lastUsedAt: { type: string, format: date-time }
        expiresAt: { type: string, format: date-time }
        absoluteExpiresAt: { type: string, format: date-time }
        data: { $ref: '#/components/schemas/SessionData' }
    Revoked:
      type: object
      required: [revoked]
      properties:
        revoked: { type: integer, minimum: 0, description: The number of the gateway's own sessions }
        warnings: { $ref: '#/components/schemas/Warnings' }

    InboxItem:
      description: A stored notification. `read` and `archived` are there if it was marked.
      type: object
      required: [type, id, prev, ts, message]
      properties:
        type: { const: notification }
        id: { $ref: '#/components/schemas/Id' }
        prev: { $ref: '#/components/schemas/Prev' }
        ts: { $ref: '#/components/schemas/Ts' }
        expiresAt: { type: integer, description: 'When its ttl ends, Unix ms' }
        rev: { $ref: '#/components/schemas/Rev' }
        action: { $ref: '#/components/schemas/Action' }
        collapseKey: { type: string }
        emailId: { type: string, description: 'Opaque. It was published with `email`.' }
        unless: { const: never, description: Its fallback is sent even if it is read }
        workspace: { type: string }
        about: { type: string }
        ref: { type: string }
        group: { $ref: '#/components/schemas/Group' }
        kind: { type: string }
        urgency: { enum: [low, high] }
        traceparent: { type: string }
        broadcast: { $ref: '#/components/schemas/BroadcastId' }
        sentAt: { $ref: '#/components/schemas/SentAt' }
        quiet: { const: true, description: It was imported or published in the user's quiet hours }
        message: { description: As it was sent }
        read: { type: boolean }
        archived: { type: boolean }

    Mute:
      type: object
      required: [about, mutedAt]
      properties:
        about: { type: string }
        workspace: { type: string }
        mutedAt: { type: integer, description: Unix ms }
        notification: { $ref: '#/components/schemas/InboxItem', description: The newest one about it that is left }
    MuteState:
      type: object
      required: [about, muted]
      properties:
        about: { type: string }
        workspace: { type: string }
        muted: { type: boolean }
        warnings: { $ref: '#/components/schemas/Warnings' }

    Frame:
      description: |
        What a stream sends. Ignore frames of other types.

        A change has no counts when it is replayed, on a resume or after a node has missed messages
        from Redis, and it may repeat one that you have. Times are by Redis's clock. A `read` frame
        that reports an early deletion has `upTo` 0, the new counts, `room`, and an `expiresIn` of
        0.
      discriminator:
        propertyName: type
        mapping:
          hello: '#/components/schemas/HelloFrame'
          notification: '#/components/schemas/NotificationFrame'
          gap: '#/components/schemas/GapFrame'
          read: '#/components/schemas/PositionFrame'
          seen: '#/components/schemas/PositionFrame'
          state: '#/components/schemas/StateFrame'
          update: '#/components/schemas/UpdateFrame'
          recall: '#/components/schemas/RecallFrame'
          preferences: '#/components/schemas/PreferencesFrame'
          workspace: '#/components/schemas/WorkspaceFrame'
          mute: '#/components/schemas/MuteFrame'
          bye: '#/components/schemas/ByeFrame'
          ticket: '#/components/schemas/TicketFrame'
          pong: '#/components/schemas/PongFrame'
          error: '#/components/schemas/ErrorFrame'
      oneOf:
        - $ref: '#/components/schemas/HelloFrame'
        - $ref: '#/components/schemas/NotificationFrame'
        - $ref: '#/components/schemas/GapFrame'
        - $ref: '#/components/schemas/PositionFrame'
        - $ref: '#/components/schemas/StateFrame'
        - $ref: '#/components/schemas/UpdateFrame'
        - $ref: '#/components/schemas/RecallFrame'
        - $ref: '#/components/schemas/PreferencesFrame'
        - $ref: '#/components/schemas/WorkspaceFrame'
        - $ref: '#/components/schemas/MuteFrame'
        - $ref: '#/components/schemas/ByeFrame'
        - $ref: '#/components/schemas/TicketFrame'
        - $ref: '#/components/schemas/PongFrame'
        - $ref: '#/components/schemas/ErrorFrame'
    HelloFrame:
      description: The first frame of a connection.
      type: object
      required: [type, userId, connectionId, last, read, unread, unseen, ping]
      properties:
        type: { const: hello }
        userId: { $ref: '#/components/schemas/UserId' }
        connectionId: { type: string }
        last: { $ref: '#/components/schemas/Id', description: Where an idle client resumes from }
        read: { $ref: '#/components/schemas/Id', description: Read up to this id }
        unread: { $ref: '#/components/schemas/UnreadCount' }
        unseen: { $ref: '#/components/schemas/UnseenCount' }
        changed: { $ref: '#/components/schemas/Id', description: The `changed` of the next poll }
        oldest: { $ref: '#/components/schemas/Oldest' }
        expiresIn: { $ref: '#/components/schemas/ExpiresIn' }
        room: { $ref: '#/components/schemas/Room' }
        retention: { type: integer, description: 'How long notifications are kept, ms' }
        features:
          description: 'Optional fields that this node accepts: `ack.after`, `ack.hidden`.'
          type: array
          items: { type: string }
        ping: { type: integer, description: Seconds between pings }
        ticket: { type: string, description: 'Replaces the credentials, for up to ten minutes' }
    NotificationFrame:
      description: A notification. An ephemeral one has neither `id` nor `prev`.
      type: object
      required: [type, ts, message]
      properties:
        type: { const: notification }
        id: { $ref: '#/components/schemas/Id' }
        prev: { $ref: '#/components/schemas/Prev' }
        ephemeral: { const: true }
        ts: { $ref: '#/components/schemas/Ts' }
        expiresAt: { type: integer, description: 'When its ttl ends, Unix ms' }
        rev: { $ref: '#/components/schemas/Rev' }
        action: { $ref: '#/components/schemas/Action' }
        collapseKey: { type: string }
        emailId: { type: string, description: 'Opaque. It was published with `email`.' }
        unless: { const: never, description: Its fallback is sent even if it is read }
        workspace: { type: string }
        about: { type: string }
        ref: { type: string }
        group: { $ref: '#/components/schemas/Group' }
        kind: { type: string }
        urgency: { enum: [low, high] }
        traceparent: { type: string }
        broadcast: { $ref: '#/components/schemas/BroadcastId' }
        sentAt: { $ref: '#/components/schemas/SentAt' }
        quiet: { const: true, description: It was imported or published in the user's quiet hours }
        message: { description: As it was sent }
        read: { type: boolean, description: If it was marked; otherwise the read position tells }
        archived: { type: boolean }
    GapFrame:
      description: What came between these ids was trimmed or lost.
      type: object
      required: [type, after, next]
      properties:
        type: { const: gap }
        after: { $ref: '#/components/schemas/Id' }
        next: { $ref: '#/components/schemas/Id', description: '0: nothing retained follows' }
    PositionFrame:
      description: One of the user's devices has read, or seen, everything up to this id.
      type: object
      required: [type, upTo, unread, unseen]
      properties:
        type: { enum: [read, seen] }
        upTo: { $ref: '#/components/schemas/Id' }
        last: { $ref: '#/components/schemas/Id', description: The counts cover ids up to this }
        unread: { $ref: '#/components/schemas/UnreadCount' }
        unseen: { $ref: '#/components/schemas/UnseenCount' }
    StateFrame:
      description: A notification was marked.
      type: object
      required: [type, id, read, archived]
      properties:
        type: { const: state }
        id: { $ref: '#/components/schemas/Id' }
        read: { type: boolean }
        archived: { type: boolean }
        last: { $ref: '#/components/schemas/Id', description: The counts cover ids up to this }
        unread: { $ref: '#/components/schemas/UnreadCount' }
        unseen: { $ref: '#/components/schemas/UnseenCount' }
    UpdateFrame:
      description: A backend has replaced the message or recalled an event of its group, or the user has taken an action.
      type: object
      required: [type, id, rev, ts, message]
      properties:
        type: { const: update }
        id: { $ref: '#/components/schemas/Id' }
        rev: { $ref: '#/components/schemas/Rev' }
        action: { $ref: '#/components/schemas/Action' }
        ts: { $ref: '#/components/schemas/Ts' }
        expiresAt: { type: integer, description: 'When its ttl ends, Unix ms' }
        collapseKey: { type: string }
        emailId: { type: string, description: 'Opaque. It was published with `email`.' }
        unless: { const: never, description: Its fallback is sent even if it is read }
        workspace: { type: string }
        about: { type: string }
        ref: { type: string }
        group: { $ref: '#/components/schemas/Group' }
        kind: { type: string }
        urgency: { enum: [low, high] }
        traceparent: { type: string }
        broadcast: { $ref: '#/components/schemas/BroadcastId' }
        sentAt: { $ref: '#/components/schemas/SentAt' }
        quiet: { const: true, description: It was imported or published in the user's quiet hours }
        message: { description: As it was sent }
    RecallFrame:
      description: A notification was removed.
      type: object
      required: [type, id]
      properties:
        type: { const: recall }
        quiet: { const: true, description: A notification of the user's quiet hours has replaced it }
        id: { $ref: '#/components/schemas/Id' }
        last: { $ref: '#/components/schemas/Id', description: The counts cover ids up to this }
        unread: { $ref: '#/components/schemas/UnreadCount' }
        unseen: { $ref: '#/components/schemas/UnseenCount' }
    PreferencesFrame:
      description: The user's stored preferences changed. It has all of them, and is not replayed.
      type: object
      required: [type]
      properties:
        type: { const: preferences }
        muted: { type: array, items: { $ref: '#/components/schemas/KindPattern' } }
        channels: { type: object, additionalProperties: { $ref: '#/components/schemas/Switches' } }
        quietHours: { $ref: '#/components/schemas/QuietHours' }
        emailSchedule: { $ref: '#/components/schemas/EmailSchedule' }
        digestAt: { type: string }
        unsubscribed: { $ref: '#/components/schemas/Unsubscribed' }
    WorkspaceFrame:
      description: The user's preferences for a workspace changed. It has all of them, and is not replayed.
      type: object
      required: [type, workspace, preferences]
      properties:
        type: { const: workspace }
        workspace: { type: string }
        preferences: { $ref: '#/components/schemas/WorkspacePreferences' }
    MuteFrame:
      description: A thing was muted or unmuted. It is not replayed.
      type: object
      required: [type, about, muted]
      properties:
        type: { const: mute }
        about: { type: string }
        workspace: { type: string }
        muted: { type: boolean }
    ByeFrame:
      description: The connection ends. The range of `code` says whether to come back.
      type: object
      required: [type, code, reason]
      properties:
        type: { const: bye }
        code: { type: integer, description: 'A [close code](protocol.md#close-codes)' }
        reason: { type: string }
        retryAfterMs: { type: integer, minimum: 1 }
    TicketFrame:
      description: Replaces the ticket of `hello`.
      type: object
      required: [type, ticket]
      properties:
        type: { const: ticket }
        ticket: { type: string }
    PongFrame:
      description: The reply to a `ping` frame, on a WebSocket.
      type: object
      required: [type]
      properties:
        type: { const: pong }
    ErrorFrame:
      description: The reply to an invalid frame, on a WebSocket.
      type: object
      required: [type, error]
      properties:
        type: { const: error }
        error: { type: string }

    SickShards:
      description: Parts of a Redis Cluster that do not serve their users.
      type: array
      items:
        type: object
        required: [slots, cause]
        properties:
          slots: { type: string, description: 'The hash slots, such as `0-5460`' }
          cause: { type: string }
    RedisHealth:
      type: object
      required: [status, latencyMs, ageSeconds, slowCommands, warnings]
      properties:
        status: { const: ok }
        latencyMs: { type: number, description: Round trip of this request }
        ageSeconds: { type: number, description: Age of the values below }
        clockDifferenceMs: { type: number, description: Redis's clock minus the node's }
        version: { type: string }
        role: { type: string }
        usedMemory: { type: string }
        usedMemoryBytes: { type: integer }
        maxMemoryBytes: { type: integer, description: '0: no limit' }
        maxMemoryPolicy: { type: string }
        keys: { type: integer }
        evictedKeys: { type: integer }
        expiredKeys: { type: integer }
        connectedClients: { type: integer }
        maxClients: { type: integer }
        hitRatio: { type: number, description: Of ten minutes }
        aofEnabled: { type: boolean }
        lastSaveStatus: { type: string }
        loading: { type: boolean }
        replicas:
          type: array
          items:
            type: object
            required: [state, lagSeconds, lagBytes]
            properties:
              state: { type: string }
              lagSeconds: { type: number }
              lagBytes: { type: integer }
        subscriberBufferBytes: { type: integer, description: Waiting for this node }
        slowCommands: { type: integer, description: Since the start of this node }
        warnings:
          type: array
          items:
            type: object
            required: [check, level, advice]
            properties:
              check: { type: string }
              level: { enum: [warn, fail] }
              advice: { type: string }
        notPermitted:
          description: Commands that Redis does not allow this node.
          type: array
          items: { type: string }

    Problem:
      description: An error (RFC 9457).
      type: object
      required: [type, title, status, detail, error]
      properties:
        type: { const: 'about:blank' }
        title: { type: string }
        status: { type: integer }
        detail: { type: string, description: For people }
        error:
          description: Short and stable, for programs.
          enum:
            - action_taken
            - backlog_full
            - bad_handshake
            - bad_request
            - conflict
            - draining
            - foreign_sessions
            - header_too_large
            - idempotency_in_progress
            - idempotency_mismatch
            - insufficient_scope
            - internal
            - method_not_allowed
            - method_not_implemented
            - needs_consent
            - not_found
            - origin_not_allowed
            - overloaded
            - rate_limited
            - schedule_full
            - outdated_node
            - timeout
            - too_large
            - two_users
            - unauthorized
            - unavailable
            - unconfirmed
            - unsupported_encoding
            - unsupported_media_type
            - upgrade_required
        retryAfter: { type: integer, minimum: 1, description: 'With 429, seconds; absent if waiting cannot help' }
        action: { $ref: '#/components/schemas/Action', description: 'With `action_taken`, the one that was taken' }
