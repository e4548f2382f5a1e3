# Generated from openapi.yaml by `go test ./tests/sdk -run PortableDescriptionIsCurrent -update`.
# Do not edit.
openapi: 3.1.1
info:
  title: Herald HTTP API
  version: '1'
  summary: The HTTP API of Herald, a self-hosted notification gateway.
  license:
    name: MIT
    identifier: MIT
  description: |
    Your backend uses this API to send notifications and to manage users' settings. Browsers and
    mobile apps use it to receive notifications and to show a user's inbox.

    If you are new to Herald, start with the [quickstart](getting-started.md), and then read
    [Send a notification](#tag/Sending/operation/publish). [The manual](README.md) has a guide for
    each feature, and the [glossary](reference/glossary.md) explains Herald's terms. If you are
    writing your own client, the [protocol](protocol.md) explains how to resume a stream and what
    each close code means.

    # Authentication

    Each route lists the credentials and the scopes that it accepts.

    | Caller | Credentials |
    |---|---|
    | Your backend | An API key, in the header `Authorization: Bearer <secret>`. You can also send a JWT that names the route's scope. |
    | A browser or mobile app | The user's JWT, in the header `Authorization: Bearer <JWT>`, or the user's session cookie. |
    | A visitor, who only watches public live resources | None. Add `?visitor` to `/ws`, `/events` or `/poll`. |

    In a JWT, write the scopes `support` and `sending` as `herald:support` and `herald:sending`. See
    [authentication](login.md) for how to set up keys and tokens.

    The routes under "Browser and app API" handle CORS preflight requests. A page can read their
    responses if its origin is in `HERALD_ALLOWED_ORIGINS`.

    # Requests and responses

    Send request bodies as `application/json`, without a `Content-Encoding`. The text can be UTF-8,
    or UTF-16 with a byte order mark.

    Responses can gain new fields at any time, so ignore the fields that you don't know. Every path
    that supports `GET` also supports `HEAD`, except `/ws`, `/events` and `/poll`.

    An error response has the type `application/problem+json`. Use its `error` code in your program,
    and read its `detail` to learn what is wrong. A successful response can have `warnings`, which
    point out things that probably won't work as you intended.

    | Part of a request | Limit |
    |---|---|
    | The body of a request from your backend | 1 MiB |
    | The body of a request that changes a topic's members | 4 MiB |
    | The headers | 32 KiB and 256 lines. A request with more gets a 431. |

    # Data formats

    ## Notification IDs

    A notification ID is an integer that increases with each of a user's notifications. It is
    Redis's current time in milliseconds, or the user's previous ID plus 1 if that is higher.

    When you send an ID, you can write it as `17`, `17.0`, `1.7e1` or `"17"`.

    ## Durations

    You can write a duration in any of these ways:

    | Format | Examples |
    |---|---|
    | Seconds | `600`, `"600"` |
    | Numbers with units | `"10m"`, `"1d 12h"`, `"2 weeks"` |
    | ISO 8601 | `"PT10M"` |
    | Hours, minutes and seconds | `"0:10:00"` |

    A day is always 24 hours, `mo` is 30 days, and `y` is 365 days. A duration in a request body
    must be at least one second, and Herald rounds it up to whole seconds.

    ## Locales

    You can send a `locale` as a language tag, or in the form that an operating system prints.
    Herald stores the language tag that the value begins with, up to 35 characters.

    | You send | Herald stores |
    |---|---|
    | `de_DE.UTF-8` | `de-DE` |
    | `en_US@rg=gbzzzz` | `en-US` |
    | `zh_CN_#Hans` | `zh-Hans-CN` |
    | `sr_RS@latin` | `sr-Latn-RS` |
    | `C`, `POSIX`, `und` or `German_Germany.1252` | No locale |

    # Rate limits

    Herald limits how many notifications a backend sends, and how often users connect and make
    requests. A request over a limit gets a 429. Wait for the number of seconds in `Retry-After`,
    and try again. The [protocol](protocol.md#rate-limits) lists the settings for each limit.

    Every response from `/notify` and `/notify/batch` has rate limit headers if the credentials were
    valid. So does a 429 for a new connection, and other errors on the browser routes may have them
    too. Limits count over a sliding window, and `X-RateLimit-Reset` is the Unix time at which the
    oldest counted request leaves that window.

    ## What a request costs

    | Request | Cost |
    |---|---|
    | Sending a notification to users | One for each recipient. This includes a retry with the same idempotency key, and a request that gets a 409, a 422 or a 429 `backlog_full`. |
    | Sending a broadcast | One. |
    | A live update, append or grant | One for the update, one for an append with any number of messages, or one for each user in `allow`. They count toward `HERALD_LIVE_LIMIT` (`300000/1m` by default), apart from notifications. A denial costs nothing. |
    | A request to send that is invalid or gets a 429 `rate_limited` | Nothing. |
    | A user lists their inbox, polls or resumes a stream | One extra for every 64 KiB that Herald reads. Each notification counts as its size plus 1 KiB. |
    | `POST /inbox/state` | One extra for every 16 IDs. |
    | A WebSocket frame that doesn't need Redis, such as `ping` | Nothing. |

    ## Limits for each workspace

    `HERALD_WORKSPACE_LIMIT` counts the same costs separately for each workspace (tenant).

    - A request that is rejected and stores nothing costs its workspaces nothing.
    - If one workspace in a batch is over its limit, the whole batch gets a 429.
    - A retry of a request that has already succeeded passes the workspace's limit.
    - The rate limit headers describe the API key's limit. They describe the workspace's limit only
      when one request is larger than that whole limit.

    ## Limits on users and connections

    - When a user is over their request limit, a resuming stream slows down, and Herald merges the
      `read` frames that are waiting.
    - A node serves four requests for the same inbox at a time. Further requests wait for up to 2
      seconds, and then get a 429.
    - `HERALD_CONNECT_RATE` allows a burst of a tenth of a second's worth of connections. It gives
      the clients that it rejects different retry times, so that they don't all return at once.

    `HERALD_CONNECT_LIMIT` limits how many rejected credentials one IP address can send. It doesn't
    apply to API keys, and valid credentials keep working from an address that is over the limit.

    The exception is an unsigned session ID from another program (`HERALD_SESSION_FORMAT=json`) that
    has fewer than 22 characters. From an address that is over the limit, such an ID gets a 429 even
    if it is valid. If the request also has stronger credentials, Herald ignores the short ID. To
    avoid this, use longer session IDs.

    # Unknown parameters

    A backend's write gets a 400 and changes nothing if it has
    [a parameter that its route doesn't read](protocol.md#unknown-parameters). That covers the query
    string, and the body of a route that takes none.

    The routes that users call with their own credentials ignore parameters that they don't support.
    The exception is `POST /inbox/read?workspace=`, which gets a 400 because that filter belongs in
    the body.

    A path with an empty ID, such as `/users/ana/devices/`, gets a 404.
servers:
  - url: http://127.0.0.1:3000
    description: A gateway on your machine, with the default settings
tags:
  - name: Sending
    description: |
      [Send notifications](publishing.md) from your backend to one user, to many, or to everyone.
      You need the scope `publish`, or `broadcast` to send to topics or everyone.
  - name: Scheduling
    description: |
      To [schedule a notification](scheduling.md), [send it](#tag/Sending/operation/publish) with
      `delay` or `deliverAt`, and optionally a `scheduleKey`. These routes list and cancel the
      notifications that are still waiting. They need the scope `publish`.
  - name: Editing and deleting
    description: |
      [Change or delete notifications](editing.md) that you have already sent. The API calls
      deleting a *recall*. These routes need the scope `publish`, and those that affect all users
      also need `broadcast`.
  - name: Inboxes and receipts
    description: |
      Read a user's inbox from your backend, mark notifications for them, and
      [check whether a notification has arrived](receipts.md). All of these routes accept the scope
      `publish`.
  - name: Topics
    description: |
      A [topic](topics.md) is a named set of users, such as the people who watch a project. These
      routes manage its members, and need the scope `broadcast`.
  - name: Broadcasts
    description: |
      A broadcast is a notification that you sent to topics or to [everyone](announcements.md).
      These routes follow, edit and delete broadcasts, and need the scope `broadcast`.
  - name: Workspaces
    description: |
      A [workspace](workspaces.md) is a tenant: an organization or team in your app. These routes
      set a workspace's name and branding, and remove users who leave it. They need the scope
      `publish`.
  - name: Live resources
    description: |
      Send [live updates](live.md) of a resource, such as a ticket or a dashboard, to the pages that
      are watching it, append messages to it, and decide who may watch. These routes need the scope
      `live`.
  - name: Contacts
    description: |
      A contact is a user's email address, language and time zone. Herald needs it to
      [send email](email.md). These routes need the scope `publish`.
  - name: User preferences
    description: |
      Read and change a user's [preferences](preferences.md) from your backend: which notifications
      they get, on which channels, and when. These routes need the scope `publish`.
  - name: User mutes
    description: |
      Mute or unmute a [resource](resources.md), such as an issue, on a user's behalf. These routes
      need the scope `publish`.
  - name: User devices
    description: |
      Manage the browsers and mobile devices on which a user gets push notifications. These routes
      need the scope `sessions`.
  - name: Sessions
    description: |
      Log users in and out with [gateway sessions](sessions.md), or
      [log a user out everywhere](login.md#log-a-user-out-everywhere), however they logged in. These
      routes need the scope `sessions`.
  - name: Presence
    description: |
      Find out which users are online. These routes need the scope `online` or `presence`.
  - name: User data
    description: |
      Erase or export everything that Herald stores about a user. Erasing needs the scope
      `sessions`, and exporting needs `support`.
  - name: Streams
    description: |
      Receive the logged-in user's notifications as they arrive. All three routes deliver the same
      JSON messages, called *frames*. The [protocol](protocol.md) explains how to use them. With
      `visitor`, a page without a user can watch public live resources.
  - name: Inbox
    description: |
      List, count and mark the logged-in user's stored notifications. You need these routes only if
      you [build your own UI](custom-ui.md) without Herald's browser client.
  - name: Mutes
    description: |
      Let the logged-in user mute a [resource](resources.md), such as an issue, so that they get no
      more notifications about it.
  - name: Preferences
    description: |
      Let the logged-in user choose which notifications they get, on which channels, and when. See
      [preferences](preferences.md).
  - name: Web Push
    description: |
      Subscribe a browser to [Web Push](push.md), so that the user gets notifications while none of
      your pages is open.
  - name: Mobile push
    description: |
      Register the logged-in user's device for [mobile push](mobile-push.md) through FCM, APNs or
      Expo.
  - name: Current session
    description: Inspect or end the session of the browser that makes the request.
  - name: Bounces
    description: |
      Tell Herald about [bounces and spam complaints](bounces.md), so that it stops emailing those
      addresses.
  - name: Unsubscribe links
    description: |
      The [unsubscribe links](unsubscribes.md) in Herald's emails lead to these routes. The link
      itself is the credential.
  - name: Webhooks
    description: |
      These are the requests that Herald sends to your backend. See [webhooks](webhooks.md) for how
      to choose the events and verify their signatures.
  - name: Support
    description: |
      Look up a user, [find out why they didn't get a notification](troubleshooting.md), and fix it.
      All of these routes accept the scope `support`, which is written `herald:support` in a JWT.
  - name: Pausing and discarding
    description: |
      Spot a flood of emails or push notifications, and [stop it](pause-sending.md). All of these
      routes accept the scope `sending`, which is written `herald:sending` in a JWT.
  - name: Health
    description: |
      Health checks for load balancers and [monitoring](operating.md). These routes need no
      credentials.
x-tagGroups:
  - name: 'Backend API: notifications'
    tags:
      - Sending
      - Scheduling
      - Editing and deleting
      - Inboxes and receipts
      - Topics
      - Broadcasts
      - Workspaces
      - Live resources
  - name: 'Backend API: users'
    tags:
      - Contacts
      - User preferences
      - User mutes
      - User devices
      - Sessions
      - Presence
      - User data
  - name: Browser and app API
    tags:
      - Streams
      - Inbox
      - Mutes
      - Preferences
      - Web Push
      - Mobile push
      - Current session
  - name: Email and webhooks
    tags:
      - Bounces
      - Unsubscribe links
      - Webhooks
  - name: Operations
    tags:
      - Support
      - Pausing and discarding
      - Health
paths:
  /notify:
    post:
      operationId: publish
      tags: [Sending]
      summary: Send a notification
      description: |
        Sends a notification to one user, to a list of up to 1,000 users, to the members of topics,
        or to everyone. Herald stores it in each recipient's inbox and delivers it to their open
        pages. Add a `fallback` to also reach them by email, push notification or webhook. See
        [sending notifications](publishing.md) for a guide.

        When you send to `userId` or `userIds`, a 200 response means that the notification is stored
        for all of those users. Only on a Redis Cluster can it fail for some of them, and their
        entries in `results` then say so.

        Send an `Idempotency-Key` header so that you can retry the request without creating a
        duplicate.

        A request with more than 16 KiB of [attachments](attachments.md) gets 429 `backlog_full`
        while the stored attachments take a tenth of Redis's `maxmemory`, unless its workspace still
        has room in its [reserve](attachments.md#keep-files-from-filling-redis).

        **Broadcasts.** A request with `topics` or `everyone` is a [broadcast](topics.md). It needs
        the scope `broadcast` instead of `publish`, and differs in these ways:

        - You can't use `wait=ack`.
        - `ttl` and `fallback` count from the moment that each member's copy is stored.
        - A scheduled broadcast goes to the users who are members when it is due.
        - You get a warning if a topic is empty, or if an announcement to `everyone` has no `ttl`
          and would last more than 30 days.
        - If too many broadcasts are unfinished (`HERALD_BROADCAST_BACKLOG`), the response is 429
          `backlog_full`. A workspace that has less than 1% of the backlog can still send, until the
          backlog reaches twice its limit. Broadcasts without a workspace count together as one more
          workspace.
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
            Set this to `ack` to delay the response until one of the user's devices acknowledges the
            notification, or until `timeout` has passed. The request must have a single `userId`,
            and the notification can't be scheduled or ephemeral.
          schema: {const: ack}
          examples:
            acknowledged: {value: ack, summary: Wait for an ack}
        - name: timeout
          in: query
          description: |
            How long `wait=ack` waits, in seconds or with a unit. The maximum is 30 seconds.
          schema: {type: string, default: 5s}
          examples:
            acknowledged: {value: 50ms, summary: Wait for up to 50 milliseconds}
      requestBody:
        description: |
          A notification needs a `message`, and one of `userId`, `userIds`, `topics` or `everyone`.

          - Field names are case-sensitive. Unknown and duplicate fields are rejected.
          - `null` counts as absent, but `""`, `[]` and `0` don't.
          - You can't combine `deliverAt` with `delay`, `kind` with `type`, or `ephemeral` with
            `fallback`.
          - Kinds, workspaces and the strings in `group` can't contain control characters.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Notification'}
            examples:
              stored:
                summary: Send to one user
                value: {userId: '42', message: {text: Your parcel is on its way}}
              repeated:
                summary: Retry safely with an Idempotency-Key header
                value: {userId: '42', message: {text: Your parcel is on its way}}
              acknowledged:
                summary: Wait for an ack with ?wait=ack
                value: {userId: '42', message: {text: Your parcel is on its way}}
              everything:
                summary: Set a kind, an expiry and a fallback
                value:
                  userId: '42'
                  message: {text: Your parcel is on its way, url: /orders/17}
                  kind: order.shipped
                  ttl: 86400
                  urgency: high
                  collapseKey: order-17
                  fallback: {after: 60s, unless: seen, via: [webhook]}
              manyUsers:
                summary: Send to several users
                value: {userIds: ['42', '7'], message: {text: The shop is open}}
              ephemeral:
                summary: Send only to open pages
                value: {userId: '42', message: {typing: true}, ephemeral: true}
              scheduled:
                summary: Schedule for later
                value: {userId: '42', message: {text: Your table is ready}, delay: 3600}
              reminder:
                summary: Schedule a reminder, or move it
                value:
                  userId: '42'
                  message: {text: Your haircut is tomorrow}
                  delay: 2d
                  scheduleKey: reminder:booking-17
              topics:
                summary: Send to a topic
                value: {topics: ['project:7'], except: ['42'], message: {text: The build is green}}
      responses:
        '200':
          x-summary: Herald has stored the notification, and then passed it on to open connections.
          description: |
            Which fields the response has depends on what happened:

            | Outcome | Fields |
            |---|---|
            | It was sent to one user. | `id`, `nodes` and `online` |
            | The user doesn't want it. | `skipped` |
            | It was scheduled. | `scheduled` and `deliverAt` |
            | It is a broadcast. | `broadcast` |
            | It was sent to `userIds`. | `results` |
          headers:
            Idempotency-Replay: {$ref: '#/components/headers/Idempotency-Replay'}
            X-RateLimit-Limit: {$ref: '#/components/headers/X-RateLimit-Limit'}
            X-RateLimit-Remaining: {$ref: '#/components/headers/X-RateLimit-Remaining'}
            X-RateLimit-Reset: {$ref: '#/components/headers/X-RateLimit-Reset'}
            RateLimit-Policy: {$ref: '#/components/headers/RateLimit-Policy'}
            RateLimit: {$ref: '#/components/headers/RateLimit'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Receipt'}
              examples:
                stored:
                  summary: Send to one user
                  value: {ok: true, id: 1764000000018, nodes: 1, online: false}
                repeated:
                  summary: Retry safely with an Idempotency-Key header
                  value: {ok: true, id: 1764000000018, nodes: 1, online: false}
                acknowledged:
                  summary: Wait for an ack with ?wait=ack
                  value: {ok: true, id: 1764000000018, nodes: 1, online: false, acknowledged: false}
                everything:
                  summary: Set a kind, an expiry and a fallback
                  value: {ok: true, id: 1764000000018, nodes: 1, online: false}
                manyUsers:
                  summary: Send to several users
                  value:
                    ok: true
                    results:
                      - {userId: '42', ok: true, id: 1764000000018, nodes: 1, online: false}
                      - {userId: '7', ok: true, id: 1764000000018, nodes: 1, online: false}
                ephemeral:
                  summary: Send only to open pages
                  value: {ok: true, nodes: 1, online: false}
                scheduled:
                  summary: Schedule for later
                  value:
                    ok: true
                    scheduled: 1769852100000-1764000000017123456-42
                    deliverAt: '2026-01-31T09:35:00.000Z'
                topics:
                  summary: Send to a topic
                  value: {ok: true, broadcast: 06445a3c2f1e40a1b2c3d4}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/PublishConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '422': {$ref: '#/components/responses/IdempotencyMismatch'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /notify/batch:
    post:
      operationId: publishBatch
      tags: [Sending]
      summary: Send a batch of notifications
      description: |
        Sends up to 1,000 different notifications in one request. Together they can have at most
        1,000 recipients.

        An invalid notification doesn't make the others fail, so check each entry of `results`. A
        batch with more than 40 recipients may be stored in several steps. If it stops partway, it
        gets 503 `unconfirmed`, and a retry sends the rest.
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
                  description: |
                    The notifications to send. Each has the same fields as the body of
                    `POST /notify`, except that it can't be a broadcast.
                  type: array
                  minItems: 1
                  maxItems: 1000
                  items:
                    $ref: '#/components/schemas/Notification'
            examples:
              batch:
                summary: Two notifications, and a third that fails for lack of a message
                value:
                  notifications:
                    - {userId: '42', message: {text: Your parcel is on its way}}
                    - {userIds: ['42', '7'], message: {text: The shop is open}}
                    - {userId: '7'}
      responses:
        '200':
          description: The result of each notification.
          headers:
            Idempotency-Replay: {$ref: '#/components/headers/Idempotency-Replay'}
            X-RateLimit-Limit: {$ref: '#/components/headers/X-RateLimit-Limit'}
            X-RateLimit-Remaining: {$ref: '#/components/headers/X-RateLimit-Remaining'}
            X-RateLimit-Reset: {$ref: '#/components/headers/X-RateLimit-Reset'}
            RateLimit-Policy: {$ref: '#/components/headers/RateLimit-Policy'}
            RateLimit: {$ref: '#/components/headers/RateLimit'}
          content:
            application/json:
              schema:
                type: object
                required: [ok, results]
                properties:
                  ok: {const: true, type: boolean}
                  results:
                    description: One result for each notification, in the order of the request.
                    type: array
                    items: {$ref: '#/components/schemas/Receipt'}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                batch:
                  value:
                    ok: true
                    results:
                      - {ok: true, id: 1764000000018, nodes: 1, online: false}
                      - ok: true
                        results:
                          - {userId: '42', ok: true, id: 1764000000019, nodes: 1, online: false}
                          - {userId: '7', ok: true, id: 1764000000018, nodes: 1, online: false}
                      - {ok: false, error: 'notifications[2].message is required'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/PublishConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '422': {$ref: '#/components/responses/IdempotencyMismatch'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /scheduled/{id}:
    delete:
      operationId: cancelScheduled
      tags: [Scheduling]
      summary: Cancel a scheduled notification
      description: |
        Cancels a notification that you scheduled with `delay` or `deliverAt`. A 404 means that it
        has already been delivered or canceled.

        To cancel a scheduled broadcast, use `DELETE /broadcasts/{id}` instead.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: id
          in: path
          required: true
          description: |
            The value of `scheduled` in the response to your `POST /notify`. You don't need to
            percent-encode it.
          schema: {$ref: '#/components/schemas/ScheduledId'}
          example: 1769852100000-1764000000017123456-42
      responses:
        '200':
          description: The notification is canceled, and won't be delivered.
          content:
            application/json:
              schema:
                type: object
                required: [cancelled]
                properties:
                  cancelled: {const: 1}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                cancelled:
                  value: {cancelled: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: eraseUser
      tags: [User data]
      summary: Erase a user
      description: |
        Permanently deletes a user's data, for example when they close their account. Herald first
        logs the user out: it closes their connections with code 4002, and rejects their JWTs whose
        `iat` is before the erasure. Broadcasts that are still running skip the user. It deletes the
        user's:

        - Notification history, with its read and archived state.
        - Scheduled notifications, and pending fallbacks, digests and webhooks.
        - Preferences, mutes, contact and topic memberships.
        - Push subscriptions, mobile devices and sessions.
        - Timeline, and entries in the list of failures.
        - Access to live resources.

        If you get a 503, retry. After a node has crashed, this route can respond with 503 for up to
        10 seconds. It removes the data all the same, so nothing is sent meanwhile.

        The response can take up to a second, so that
        [a token that you issue afterward works](security.md#erase-a-user).

        Some data remains:

        - If the user is an actor in other users' grouped notifications, their ID, name and avatar
          stay there.
        - The user's JWTs without `iat`, their logins in your app, and sessions that another program
          manages stay valid. If the user returns, their inbox contains only the current
          announcements.
        - The time of the erasure stays under a hash of the user's ID, so that Herald can reject
          their earlier JWTs.
        - The Redis key `revoked` keeps the user's ID for 20 minutes, so that Herald can reject
          the resume tickets of their sessions.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: |
            The user is erased. Their ID stays in the list of revoked sessions for 20 minutes.
          content:
            application/json:
              schema:
                type: object
                required: [erased]
                properties:
                  erased: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                erased:
                  value: {erased: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/contact:
    parameters:
      - $ref: '#/components/parameters/User'
    put:
      operationId: replaceContact
      tags: [Contacts]
      summary: Save a user's email address
      description: |
        Creates or replaces a user's contact: their email address, and optionally the language and
        time zone of their emails. Herald needs a contact before it can [email](email.md) a user.

        - Herald doesn't verify the address, but you get a warning if its domain has no dot.
        - Without `timezone`, emails use [the user's time zone](preferences.md#the-users-time-zone).
          Quiet hours, paused days and digests keep the zone that the contact had.
        - If the user's address is [suppressed](bounces.md) after a bounce, saving a different
          address ends the suppression. Saving the same address again doesn't.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Contact'}
            examples:
              german:
                value: {email: ana@example.com, locale: de}
      responses:
        '200':
          description: The contact that Herald has stored.
          content:
            application/json:
              schema:
                type: object
                required: [email]
                properties:
                  email: {type: string, description: The user's email address.}
                  locale:
                    type: [string, 'null']
                    description: The language tag that Herald has stored.
                    x-omitempty: true
                  timezone:
                    type: string
                    description: The time zone for times in the user's emails.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                german:
                  value: {email: ana@example.com, locale: de}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: getContact
      tags: [Contacts]
      summary: Get a user's email address
      description: |
        Returns the user's contact. If the address is suppressed after a bounce, the contact also
        has `bounced`. A 404 means that the user has no contact.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The user's contact.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Contact'}
              examples:
                german:
                  value: {email: ana@example.com, locale: de}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: deleteContact
      tags: [Contacts]
      summary: Delete a user's email address
      description: Deletes the user's contact. Herald can't email the user until you save a new one.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The user no longer has a contact.
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                deleted:
                  value: {deleted: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /email/events:
    post:
      operationId: reportEmailEvent
      tags: [Bounces]
      summary: Report a bounce or spam complaint
      description: |
        Tells Herald that one of its emails has bounced permanently, or that the recipient has
        reported it as spam. Use this route if Herald doesn't support your email provider's webhook.
        See [bounces](bounces.md).

        Only report events about emails that Herald has sent. This route uses your backend's
        credentials, so you don't need `HERALD_EMAIL_EVENTS_SECRET`.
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
                email: {type: string, description: The address that the email was sent to.}
                type:
                  type: string
                  enum: [bounce, complaint]
                  description: |
                    `bounce` for a permanent bounce, or `complaint` for a spam complaint.
                detail:
                  type: [string, 'null']
                  description: |
                    The reply from the receiving mail server. If it says that the address is at
                    fault, Herald suppresses the address at once. If it says that the domain is at
                    fault, or gives no reason, Herald suppresses the address at the second bounce.
                  x-omitempty: true
            examples:
              accepted:
                value: {email: ana@example.com, type: bounce, detail: 550 5.1.1 no such user}
      responses:
        '200':
          description: |
            Herald has stored the event, or has ignored it because it sent no email to that address
            in the last 7 days, or 90 days for a complaint.
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                accepted:
                  value: {ok: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /email/events/{provider}:
    parameters:
      - name: provider
        in: path
        required: true
        schema: {type: string, enum: [ses, postmark, sendgrid, mailgun, resend]}
        example: postmark
        description: The name of your email provider.
    post:
      operationId: receiveEmailEvents
      tags: [Bounces]
      summary: Receive an email provider's webhook
      description: |
        Point your email provider's webhook at this route, so that Herald learns about
        [bounces and spam complaints](bounces.md). You must set `HERALD_EMAIL_EVENTS_SECRET` first.

        The body is the provider's own JSON, and can have any `Content-Type`. Herald ignores events
        other than bounces and complaints. A provider's test event does count when `gateway doctor`
        reports the last event.

        To try the route without a provider, wait until Herald has sent an email to the address.
        Then post this body to `/email/events/postmark`:

        ```json
        {"RecordType": "Bounce", "Type": "HardBounce",
         "Email": "ana@example.com", "Details": "550 5.1.1"}
        ```

        The secret gives access to nothing but these routes. To rotate it, list both the old and the
        new secret until the provider has the new URL.

        **Statuses in your provider's webhook log**

        | Status | Meaning |
        |---|---|
        | 200 | Herald has stored the event. It also responds with 200 when it ignores a duplicate, or an event about an address that it hasn't emailed in the last 7 days, or 90 days for a complaint. |
        | 400 | The body isn't in this provider's format, or has more than 20,000 events. The gateway logs the reason. |
        | 401 | The secret is missing or wrong. Amazon SNS always gets one 401 before it sends the secret. The gateway logs a wrong secret at most once a minute. |
        | 404 | `HERALD_EMAIL_EVENTS_SECRET` isn't set, or the provider's name in the URL is wrong. |
        | 413 | The body is larger than 1 MiB. |
        | 503 | Redis is unavailable or full. The provider will retry. |

        **When Herald suppresses an address**

        The reason for the bounce decides. The same rules apply to all providers, and to rejections
        during the SMTP session.

        | Reason for the bounce | What Herald does |
        |---|---|
        | The address is at fault: `5.1.1`, a disabled mailbox, Microsoft's `5.4.1 Access denied`, or the provider's own list of bounces. | Suppresses the address at once. |
        | The domain is at fault (`5.1.2`, `5.4.4`), which can be a DNS outage, or the bounce gives no reason. | Suppresses the address when a second email bounces. The first bounce counts for 35 days, or until you resend. |
        | A block, a full mailbox, a rate limit, a mail loop, the sender, the content, a temporary failure, or wording that Herald doesn't recognize. | Never suppresses the address. |
        | A `5.7.x` code. | Never suppresses the address, unless the code is `5.7.0` or `5.7.1` and the text says that the recipient doesn't exist. |

        The provider's own category, such as "blocked" or "transient", matters only if the bounce
        gives no reason or Herald doesn't recognize the reason. Herald skips email to a suppressed
        address with the reason `suppressed`, and doesn't add it to the list of failures.

        **If your other email uses the same provider account**

        Herald treats an event as being about your other email in three cases. Such an event can
        suppress a dead address, but has no other effect.

        - The event names a sender that Herald hasn't used in the last 7 days, or 90 days for a
          complaint.
        - The event is about a SendGrid or Resend campaign.
        - The event is from SendGrid, and has the `smtp-id` of a different email.

        To recognize its own email at SendGrid, a node that has the secret adds the tag
        `herald_sender` to `unique_args` in the `X-SMTPAPI` header. If you use a relay, it must pass
        that header on. If all of Herald's email to an address in the last 90 days had the tag,
        Herald ignores a SendGrid spam report that has neither the tag nor Herald's `smtp-id`.

        Herald treats every other event as being about its own email.
      security:
        - emailEventsSecret: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
            examples:
              accepted:
                value: {RecordType: Bounce, Type: HardBounce, Email: ana@example.com}
      responses:
        '200':
          description: |
            Herald has stored the event, or has ignored it because it sent no email to that address
            in the last 7 days, or 90 days for a complaint.
          content:
            application/json:
              schema: {type: object, required: [ok], properties: {ok: {const: true, type: boolean}}}
              examples:
                accepted:
                  value: {ok: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /email/unsubscribe:
    parameters:
      - name: token
        in: query
        description: The token from the unsubscribe link in an email.
        schema: {type: string}
      - name: scope
        in: query
        description: |
          The signed value from the unsubscribe link. It names the email's resource, kind and
          workspace.
        schema: {type: string}
    get:
      operationId: showUnsubscribe
      tags: [Unsubscribe links]
      summary: Show the unsubscribe page
      description: |
        Returns the page that the [unsubscribe link](unsubscribes.md) in an email opens. This
        request changes nothing. The page offers the user's choices, and shows what is already
        turned off, muted or collected in a digest. Choices from the last ten minutes have an Undo
        button.

        Unsubscribe links never expire, and people forward them. The page therefore shows only what
        concerns that one email. It never shows another workspace, and it shows a notification's
        title only while that notification is still stored.
      security: []
      responses:
        '200':
          description: An HTML page with the choices that apply to the email.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
        '400':
          description: The token isn't valid.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
              examples:
                missing:
                  value: <h1>This link is not valid</h1>
        '503':
          description: Redis is unavailable.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/OtherError'}
    post:
      operationId: unsubscribe
      tags: [Unsubscribe links]
      summary: Unsubscribe from email
      description: |
        Stops some or all of a user's email. The unsubscribe page posts to this route, and so does
        the one-click Unsubscribe button of a mail program (RFC 8058).

        The body is an optional form, either URL-encoded or multipart. With no form and no `only`
        parameter, all email stops.

        | Form field | Effect |
        |---|---|
        | `only` | Stops less than all email. It overrides the query parameter of the same name. |
        | `List-Unsubscribe=One-Click` | Without `only`, stops what `oneClick` in the [kinds file](kinds.md) specified when the email was sent. If that wasn't set, it stops the email's workspace if the workspace is registered, and otherwise all email. |
        | `undo` | Reverses a change within ten minutes. Its value is the token from the page that confirmed the change. |

        The value of `only` must apply to every notification in the email:

        | Value of `only` | Effect |
        |---|---|
        | `about` | Mutes the email's resource. It isn't available if the kind is locked or ignores mutes. |
        | `kind` | Stops email of that kind, in all workspaces. |
        | `entry` | Works like `kind`, but for the closest pattern in the kinds file that covers the kind, such as `comment.*`. The pattern must be a prefix other than `*`. |
        | `workspace` | Stops email from that workspace. |
        | `daily` | Moves the email's unlocked kinds to a daily digest. If the email's workspace is registered, this applies only in that workspace. |
        | `entry_daily` | Works like `daily`, but for the same pattern as `entry`. |

        There are some exceptions:

        - If `oneClick` was set and the email's workspace is registered, `kind` and `entry` apply
          only in that workspace.
        - `daily` never makes a schedule more frequent. It gets a 400 if the email was urgent, or if
          Herald can't make that email daily.
        - `entry` and `entry_daily` don't affect narrower patterns that have their own settings in
          the kinds file. If Ana stops `comment.*`, then `comment.reply` keeps its setting, which
          Herald stores under `comment.reply`. If she later makes a wider choice, such as stopping
          all email, replies follow that choice, unless a write has set `comment.reply` itself in
          the meantime.
        - After `entry_daily`, a narrower pattern that had no schedule appears as `immediate` in the
          preferences, but still uses the digest of its fallback.

        The link works until you delete the user's contact, even if their address changes. The link
        alone can never turn email on.
      security: []
      parameters:
        - name: only
          in: query
          description: What to stop or reduce. It must be one of the choices that this link offers.
          schema: {type: string, enum: [about, kind, entry, workspace, daily, entry_daily]}
      responses:
        '200':
          description: An HTML page that says what was stopped or undone.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
        '303':
          description: |
            A browser has submitted the page's form, and the choice is stored. It is sent on to the
            result, so that a reload doesn't post again. A mail program is never redirected.
          headers:
            Location: {schema: {type: string}}
        '400':
          description: |
            The link isn't valid, the link doesn't offer this choice, or it is too late to undo.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
              examples:
                missing:
                  value: <h1>This link is not valid</h1>
        '503':
          description: Redis is unavailable.
          headers:
            Content-Security-Policy: {schema: {type: string}}
            Referrer-Policy: {schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
        default: {$ref: '#/components/responses/OtherError'}
  /workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/WorkspaceId'
    put:
      operationId: registerWorkspace
      x-codegen-request-body-name: branding # by default, it would share the parameter's name
      tags: [Workspaces]
      summary: Register or update a workspace
      description: |
        Registers a workspace (tenant), or replaces its name and branding.

        A registered workspace gets [its own emails and digests](workspaces.md#send-email-under-each-workspaces-name). Those
        emails have a stable `List-Id` header, unless they are locked so that users can't turn them
        off.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        description: |
          If a field is absent, `null` or empty, Herald uses the deployment's own setting. The
          gateway never fetches either URL.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Workspace'}
            examples:
              acme:
                value: {name: Acme, accent: '#c2410c'}
      responses:
        '200': {$ref: '#/components/responses/WorkspaceResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: getWorkspace
      tags: [Workspaces]
      summary: Get a workspace
      description: |
        Returns a workspace's name and branding. A 404 means that the workspace isn't registered.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200': {$ref: '#/components/responses/WorkspaceResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: deleteWorkspace
      tags: [Workspaces]
      summary: Delete a workspace's name and branding
      description: |
        Removes a workspace's registration. Its notifications, pending messages, broadcasts, topics,
        mutes and preferences all stay, and the response always has a warning that says so.

        To remove those too, follow the steps to
        [close a workspace](workspaces.md#close-a-workspace).
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The workspace is no longer registered.
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                deleted:
                  value: {deleted: true, warnings: ['only the name and look are removed: …']}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/WorkspaceId'
    delete:
      operationId: leaveWorkspace
      tags: [Workspaces]
      summary: Remove a user from a workspace
      description: |
        Call this when a user leaves one of your customers' organizations. Herald deletes the user's
        notifications in that workspace, including scheduled ones, and sends none of their pending
        messages. It also deletes their mutes and preferences for the workspace, but keeps their
        unsubscribes. The user also loses access to the workspace's live resources.

        If you get a 503, retry to finish the removal.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: topics
          in: query
          description: |
            Also removes the user from this topic. End the name with `*` to match a prefix, as in
            `acme:*`. You can repeat the parameter. To use it, you also need the scope `broadcast`.
          schema: {type: string, minLength: 1}
      responses:
        '200':
          description: What this request has removed.
          content:
            application/json:
              schema:
                type: object
                required: [recalled, topicsLeft]
                properties:
                  recalled:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of notifications that were deleted.
                  topicsLeft:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of topics that the user was removed from.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                none:
                  value: {recalled: 0, topicsLeft: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/preferences:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getUserPreferences
      tags: [User preferences]
      summary: Get a user's preferences
      description: |
        Returns the [preferences](preferences.md) that apply to the user in all workspaces.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': {$ref: '#/components/responses/StoredPreferences'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: replaceUserPreferences
      tags: [User preferences]
      summary: Replace a user's preferences
      description: |
        Replaces the stored preferences with the ones in the body. To change only some of them, use
        `PATCH`.

        There are three exceptions:

        - A switch, a muted kind or quiet hours that the user has set stay if the body omits them.
        - An [unsubscribe](unsubscribes.md#reference) stays, and `"email": true` is ignored for the
          kinds that it covers.
        - `emailSchedule`, `digestAt`, `timezone`, `pausedUntil`, `pausedDays` and `linked` keep
          their values unless the body includes them.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/PreferencesBody'}
      responses:
        '200': {$ref: '#/components/responses/PreferencesResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: patchUserPreferences
      tags: [User preferences]
      summary: Update a user's preferences
      description: |
        Changes only the preferences that the body includes. Set a field to `null` to remove it. If
        you send `muted`, it replaces the whole list.

        An [unsubscribe](unsubscribes.md#reference) stays, and `"email": true` is ignored for the
        kinds that it covers. To end one, use `POST /users/{user}/resubscribe`.

        Herald applies concurrent updates one after another, so none of them is lost.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/PreferencesPatchBody'}
      responses:
        '200': {$ref: '#/components/responses/PreferencesResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/preferences/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/WorkspaceId'
    get:
      operationId: getUserWorkspacePreferences
      tags: [User preferences]
      summary: Get a user's workspace preferences
      description: |
        Returns the preferences that the user has for one workspace. They override the user's
        general preferences.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': {$ref: '#/components/responses/StoredWorkspacePreferences'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: replaceUserWorkspacePreferences
      tags: [User preferences]
      summary: Replace a user's workspace preferences
      description: |
        Replaces the stored preferences for one workspace with the ones in the body. To change only
        some of them, use `PATCH`.

        There are three exceptions:

        - A switch or a muted kind that the user has set stays if the body omits it.
        - An [unsubscribe](unsubscribes.md#reference) stays, and `"email": true` is ignored for the
          kinds that it covers.
        - `emailSchedule` keeps its value unless the body includes it.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/WorkspacePreferencesBody'}
      responses:
        '200': {$ref: '#/components/responses/WorkspacePreferencesResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: patchUserWorkspacePreferences
      tags: [User preferences]
      summary: Update a user's workspace preferences
      description: |
        Changes only the preferences for this workspace that the body includes. Set a field to
        `null` to remove it.

        An [unsubscribe](unsubscribes.md#reference) stays, and `"email": true` is ignored for the
        kinds that it covers. To end one, use `POST /users/{user}/resubscribe`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/WorkspacePreferencesPatchBody'}
      responses:
        '200': {$ref: '#/components/responses/WorkspacePreferencesResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/preferences/cache:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: forgetPreferences
      tags: [User preferences]
      summary: Clear a user's cached preferences
      description: |
        If Herald fetches preferences from your app (`HERALD_RECIPIENTS_URL`), call this when a user
        changes theirs. For the next notification, every node fetches them again, even if an earlier
        lookup is still running. Herald also forgets the copy that it uses while your app doesn't
        respond.

        Without this call, a change takes longer to apply:

        - Herald caches the preferences for `HERALD_RECIPIENTS_TTL`.
        - It keeps using them for up to one more minute while it refreshes them.
        - A message that is waiting for quiet hours to end can take 15 minutes to notice the change.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The user's preferences are no longer cached.
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                forgotten:
                  value: {ok: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/scheduled:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: cancelScheduledByKey
      tags: [Scheduling]
      summary: Cancel a scheduled notification by its key
      description: |
        Cancels the user's waiting notification that you scheduled with a `scheduleKey`. A
        notification that has already been delivered stays in the inbox.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: scheduleKey
          in: query
          required: true
          description: The notification's `scheduleKey`.
          schema: {type: string, minLength: 1, maxLength: 128}
          example: reminder:booking-17
        - name: workspace
          in: query
          description: |
            The notification's workspace, which must match exactly. Leave it out only if the
            notification has no workspace.
          schema: {type: string, minLength: 1}
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200':
          description: The user has no waiting notification with this key any more.
          content:
            application/json:
              schema:
                type: object
                required: [cancelled]
                properties:
                  cancelled:
                    type: integer
                    minimum: 0
                    maximum: 1
                    description: It is 1 if a notification was waiting, and otherwise 0.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                cancelled:
                  value: {cancelled: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: listScheduled
      tags: [Scheduling]
      summary: List a user's scheduled notifications
      description: |
        Returns the notifications that are scheduled for a user and haven't been delivered yet. Each
        entry has the fields that you set to something other than their default, and the
        `traceparent` of your request.

        If the messages are long, a page can have fewer entries than `limit`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: after
          in: query
          description: To get the next page, pass the value of `next` from the previous page.
          schema: {$ref: '#/components/schemas/ScheduledId'}
        - $ref: '#/components/parameters/Limit'
      responses:
        '200':
          description: |
            A page of scheduled notifications, in the order in which they will be delivered.
          content:
            application/json:
              schema:
                type: object
                required: [userId, scheduled, next]
                properties:
                  userId: {$ref: '#/components/schemas/UserId'}
                  scheduled:
                    description: The scheduled notifications.
                    type: array
                    maxItems: 100
                    items:
                      type: object
                      required: [id, deliverAt, message]
                      properties:
                        id: {$ref: '#/components/schemas/ScheduledId'}
                        deliverAt:
                          type: string
                          format: date-time
                          description: When the notification will be delivered.
                        kind:
                          type: string
                          description: The notification's kind (type), such as `comment.new`.
                        ttl:
                          type: integer
                          format: int64
                          description: How many seconds after its delivery the notification expires.
                        ephemeral:
                          const: true
                          description: |
                            Present if the notification goes only to open connections and isn't
                            stored.
                          type: boolean
                        collapseKey:
                          type: string
                          description: The key that lets a newer notification replace this one.
                        scheduleKey:
                          type: string
                          description: The key by which you can move or cancel the notification.
                        workspace:
                          type: string
                          description: The workspace (tenant) that the notification belongs to.
                        about:
                          type: string
                          description: |
                            The resource that the notification is about, such as `issue:17`.
                        ref:
                          type: string
                          description: |
                            Your name for the event within the resource, such as `comment:9`.
                        group: {$ref: '#/components/schemas/GroupEvent', x-omitempty: true}
                        urgency:
                          enum: [low, high]
                          description: |
                            The notification's urgency. It is absent if the urgency is normal.
                        fallback:
                          description: |
                            When and how Herald will contact the user outside your app. It is a
                            list, in the order of `after`, only if there are several steps.
                          oneOf:
                            - $ref: '#/components/schemas/ScheduledFallbackStep'
                            - title: Several steps
                              type: array
                              minItems: 2
                              maxItems: 4
                              items: {$ref: '#/components/schemas/ScheduledFallbackStep'}
                        inbox:
                          const: false
                          description: Present if this is an email-only notification.
                          type: boolean
                        traceparent:
                          type: string
                          description: |
                            The W3C trace context of the request that sent the notification.
                        broadcast: {$ref: '#/components/schemas/BroadcastId'}
                        message: {description: 'The message, exactly as you sent it.'}
                  next:
                    description: |
                      Pass this as `after` to get the next page. It is `null` on the last page.
                    type: [string, 'null']
              examples:
                page:
                  value:
                    userId: '42'
                    scheduled:
                      - id: 1769852100000-1764000000017123456-42
                        deliverAt: '2026-01-31T09:35:00.000Z'
                        message: {text: Your table is ready}
                    next: null
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listUserInbox
      tags: [Inboxes and receipts]
      summary: List a user's notifications
      description: |
        Returns a page of a user's inbox. The filters and the response are the same as when the user
        calls `GET /inbox`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - $ref: '#/components/parameters/After'
        - $ref: '#/components/parameters/Before'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Unread'
        - $ref: '#/components/parameters/Archived'
        - $ref: '#/components/parameters/Search'
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/WorkspaceParameter'
        - $ref: '#/components/parameters/About'
        - $ref: '#/components/parameters/Ref'
      responses:
        '200': {$ref: '#/components/responses/Inbox'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: recallWorkspace
      tags: [Editing and deleting]
      summary: Delete a user's notifications in a workspace
      description: |
        Recalls (deletes) all of a user's notifications in one workspace, including archived and
        scheduled ones. Notifications that have no workspace stay.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: workspace
          in: query
          required: true
          description: |
            The workspace whose notifications you want to delete. It must match exactly, and can
            have at most 128 bytes.
          schema: {type: string, minLength: 1}
          examples:
            none: {value: former-employer, summary: A workspace that the user has left}
      responses:
        '200':
          description: The notifications are deleted.
          content:
            application/json:
              schema:
                type: object
                required: [recalled]
                properties:
                  recalled:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of notifications that were deleted.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                none:
                  value: {recalled: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox/counts:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: countUserInbox
      tags: [Inboxes and receipts]
      summary: Count a user's unread notifications
      description: |
        Returns a user's unread counts by kind, workspace and resource. The filters and the response
        are the same as when the user calls `GET /inbox/counts`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/WorkspaceParameter'
        - $ref: '#/components/parameters/CountedThings'
      responses:
        '200': {$ref: '#/components/responses/InboxCounts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox/read:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: markReadForUser
      tags: [Inboxes and receipts]
      summary: Mark a user's notifications as read
      description: |
        Marks notifications as read on a user's behalf, for example when they open an issue in your
        app. It works like `POST /inbox/read`, with two differences:

        - Receipts show `backend` as the device that read the notifications.
        - If Redis has replicas, this request waits for them (`HERALD_WAIT_REPLICAS`). A user's own
          requests don't.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/Read'}
      responses:
        '200': {$ref: '#/components/responses/Counts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox/state:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: markNotificationsForUser
      tags: [Inboxes and receipts]
      summary: Set a user's read or archived state
      description: |
        Marks individual notifications as read, unread, archived or not archived on a user's behalf.
        It works like `POST /inbox/state`.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody: {$ref: '#/components/requestBodies/MarksBody'}
      responses:
        '200': {$ref: '#/components/responses/Counts'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox/mutes:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listMutesForUser
      tags: [User mutes]
      summary: List a user's muted resources
      description: Returns the resources, such as issues or orders, that a user has muted.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - name: after
          in: query
          description: To get the next page, pass the value of `next` from the previous page.
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - name: workspace
          in: query
          description: |
            Returns only the mutes in this workspace, and those without a workspace. If you also
            send `about`, the workspace must match exactly.
          schema: {type: string}
        - name: about
          in: query
          description: |
            Returns only the mutes for these resources, all on one page. Repeat the parameter for up
            to 100 resources.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Mutes'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: muteForUserByQuery
      tags: [User mutes]
      summary: Mute a resource for a user
      description: |
        Mutes a resource, such as an issue, so that Herald
        [skips new notifications about it](resources.md#let-users-mute-a-resource).

        A user can mute up to 10,000 resources. Beyond that, the response is a 400. A mute has no
        end time, so a request with `until` gets a 400 too.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Muted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: unmuteForUserByQuery
      tags: [User mutes]
      summary: Unmute a resource for a user
      description: Removes a mute, so that the user gets new notifications about the resource again.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Unmuted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/inbox/mutes/{about}:
    parameters:
      - $ref: '#/components/parameters/User'
      - $ref: '#/components/parameters/MutedThing'
    put:
      operationId: muteForUser
      tags: [User mutes]
      summary: Mute a resource for a user (by path)
      description: |
        Mutes a resource, so that Herald [skips new notifications about it](resources.md#let-users-mute-a-resource).
        This route takes the resource's name in the path. Prefer the route with `?about=`, which
        also works behind a proxy that decodes slashes.

        A user can mute up to 10,000 resources. Beyond that, the response is a 400. A mute has no
        end time, so a request with `until` gets a 400 too.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Muted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: unmuteForUser
      tags: [User mutes]
      summary: Unmute a resource for a user (by path)
      description: |
        Removes a mute. This route takes the resource's name in the path. Prefer the route with
        `?about=`, which also works behind a proxy that decodes slashes.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Unmuted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /live:
    post:
      operationId: updateLive
      tags: [Live resources]
      summary: Publish or append a live update
      description: |
        Changes a resource's list of messages, and sends the change to the pages that are watching
        the resource. An update is not a notification: it has no badge, toast or fallback, and no
        preference applies to it. Send exactly one of these fields:

        | Field | Effect | Safe to repeat |
        |---|---|---|
        | `message` | Replaces the whole list. | With a `version`. Otherwise the retry could replace a newer update. |
        | `append` | Adds messages to the end of the list, under one `seq`. | With an `id`. Otherwise the retry could add them twice. |

        Appends are stored in the order in which they arrive, so wait for one response before you
        send the next part of a stream. A list keeps its newest 512 KiB, in which each request
        counts as its JSON plus 100 bytes.

        A node from before appends existed rejects `append` with a 400, so start appending only
        after you have [upgraded](upgrades.md) all nodes.
      security:
        - apiKey: [live]
        - jwt: [live]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [about]
              additionalProperties: false
              properties:
                about: {$ref: '#/components/schemas/LiveAbout'}
                workspace: {$ref: '#/components/schemas/LiveWorkspace', x-omitempty: true}
                message: {$ref: '#/components/schemas/LiveMessage'}
                append:
                  description: |
                    The messages to add. Each can be any JSON value, and the array can have up to
                    64 KiB. An append keeps the stored version.
                  type: [array, 'null']
                  minItems: 1
                  items: {$ref: '#/components/schemas/LiveMessage'}
                  x-omitempty: true
                id:
                  description: |
                    Your own ID for this append, of up to 128 bytes. If one of the resource's last
                    1,000 appends had it, Herald adds nothing. IDs outlast a plain update by at
                    least a minute, but not a deletion. You can't combine this with `message`.
                  type: [string, 'null']
                  minLength: 1
                  maxLength: 128
                  x-omitempty: true
                version:
                  description: |
                    Your own number for this update, such as a row's version. Herald drops the
                    update unless this is higher than the stored version, which it forgets when the
                    stored update expires. An update without a version always wins, and keeps the
                    stored version. You can't combine this with `append`.
                  type: [integer, 'null']
                  format: int64
                  minimum: 0
                  maximum: 9007199254740992
                  x-omitempty: true
                ttl:
                  description: |
                    How long Herald keeps the update, in seconds or as a
                    [duration](#section/Data-formats/Durations). The maximum is 30 days. When it
                    ends, open pages get `seq` 0. Without it, the update lasts an hour, and while it
                    is watched, and at least 25 minutes afterwards.

                    An append's `ttl` applies to the whole list. An append without one never
                    shortens the list's life.
                  type: [string, 'null']
                  x-omitempty: true
            examples:
              example:
                value: {about: 'ticket:17', message: {status: closed}}
              append:
                summary: Append to the list
                value: {about: 'thread:17', append: [{text: Thanks!}], id: 'comment:9'}
      responses:
        '200':
          description: The update is stored, unless it is `stale` or a `duplicate`.
          content:
            application/json:
              schema:
                type: object
                required: [ok, seq]
                properties:
                  ok: {const: true, type: boolean}
                  seq: {$ref: '#/components/schemas/LiveSeq'}
                  stale:
                    const: true
                    description: |
                      Present if the update was dropped, because its `version` wasn't higher than
                      the stored one. `seq` is then that of the stored update.
                    type: boolean
                  duplicate:
                    const: true
                    description: |
                      Present if nothing was added, because an earlier append had this `id`. `seq`
                      is then the resource's current one.
                    type: boolean
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                example:
                  value: {ok: true, seq: 1764000000017123}
                append:
                  summary: After an append
                  value: {ok: true, seq: 1764000000017124}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/LiveLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: getLive
      tags: [Live resources]
      summary: Get a resource's messages and viewers
      description: |
        Returns a resource's stored update or its list of messages, and the users who are viewing
        the resource.
      security:
        - apiKey: [live]
        - jwt: [live]
      parameters:
        - $ref: '#/components/parameters/LiveResource'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200':
          description: The resource's current state.
          content:
            application/json:
              schema:
                type: object
                required: [seq, viewers]
                properties:
                  seq: {$ref: '#/components/schemas/LiveSeq'}
                  message:
                    $ref: '#/components/schemas/LiveMessage'
                    description: |
                      The stored update's message. It is absent if nothing is stored, or if the list
                      has appends.
                  messages:
                    description: |
                      The whole list, oldest first. It replaces `message` once the list has appends.
                    type: array
                    items: {$ref: '#/components/schemas/LiveMessage'}
                  trimmed:
                    const: true
                    description: Present if the list has lost its beginning.
                    type: boolean
                  viewers:
                    description: Who is watching, among the users whose grant has `viewers`.
                    type: object
                    required: [count, users]
                    properties:
                      count: {$ref: '#/components/schemas/ViewerCount'}
                      users: {$ref: '#/components/schemas/ViewerIds'}
              examples:
                example:
                  value: {seq: 0, viewers: {count: 0, users: []}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: deleteLive
      tags: [Live resources]
      summary: Delete a live resource
      description: |
        Removes a resource's messages, and denies all users. For ten seconds, Herald also refuses
        new grants for the resource. If you get a 503, retry.

        A public resource only becomes empty, and its pages keep watching.
      security:
        - apiKey: [live]
        - jwt: [live]
      parameters:
        - $ref: '#/components/parameters/LiveResource'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/LiveDenied'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /live/access:
    post:
      operationId: changeLiveAccess
      tags: [Live resources]
      summary: Allow or deny users
      description: |
        Grants users access to a resource's updates, or withdraws it. Allow a user when you serve
        the page, before you read the page's data. `allow` and `deny` must have 1 to 1,000 IDs
        together.

        No update that you publish after a denial has returned reaches that user. For ten seconds,
        Herald also refuses new grants for them, so that a page request that was already under way
        can't undo the denial. For the same reason, repeat a request with `allow` for at most five
        seconds.

        A request with only `deny` is safe to repeat, and is never rejected for a rate limit or a
        full Redis. If a request with both lists gets a 429 or 503, its denial may have taken
        effect. To be sure, send the denial alone.

        A resource that `HERALD_LIVE_PUBLIC` lists needs no grant. A grant or denial of it still
        succeeds, but nobody is denied it.
      security:
        - apiKey: [live]
        - jwt: [live]
      parameters:
        - $ref: '#/components/parameters/NoWorkspace'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [about]
              additionalProperties: false
              properties:
                about: {$ref: '#/components/schemas/LiveAbout'}
                workspace: {$ref: '#/components/schemas/LiveWorkspace', x-omitempty: true}
                noWorkspace:
                  description: The same as the query parameter `noWorkspace`.
                  type: [boolean, 'null']
                  x-omitempty: true
                allow:
                  type: [array, 'null']
                  maxItems: 1000
                  items: {$ref: '#/components/schemas/GivenUserId'}
                  description: The IDs of the users who may watch the resource.
                  x-omitempty: true
                deny:
                  type: [array, 'null']
                  maxItems: 1000
                  items: {$ref: '#/components/schemas/GivenUserId'}
                  description: The IDs of the users who lose access, even if they are in `allow`.
                  x-omitempty: true
                ttl:
                  description: |
                    How long the grants last, in seconds or as a
                    [duration](#section/Data-formats/Durations). The default is an hour, and the
                    maximum is a day. A grant never shortens an earlier one.
                  type: [string, 'null']
                  x-omitempty: true
                viewers:
                  description: |
                    Set this to `true` to list the allowed users as viewers while they watch, and to
                    show them the other viewers. `false` ends that. If you leave it out, a grant
                    that is still running keeps its value.
                  type: [boolean, 'null']
                  x-omitempty: true
            examples:
              example:
                value: {about: 'ticket:17', allow: ['42'], viewers: true}
      responses:
        '200':
          description: The access is changed.
          content:
            application/json:
              schema:
                type: object
                required: [ok, seq, refused]
                properties:
                  ok: {const: true, type: boolean}
                  seq: {$ref: '#/components/schemas/LiveSeq'}
                  refused:
                    type: array
                    items: {$ref: '#/components/schemas/UserId'}
                    description: |
                      The users in `allow` who got no grant, because they were denied in the last
                      ten seconds.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                example:
                  value: {ok: true, seq: 0, refused: []}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '429': {$ref: '#/components/responses/LiveLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/live:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: revokeLiveAccess
      tags: [Live resources]
      summary: Deny a user every resource
      description: |
        Ends all of a user's grants, for example when their role changes. For ten seconds, Herald
        also refuses new grants for the user. If you get a 503, retry.
      security:
        - apiKey: [live]
        - jwt: [live]
      parameters:
        - name: workspace
          in: query
          description: |
            Denies only the resources of this workspace. If you leave it out, the request applies to
            all resources, in every workspace.
          schema: {type: string, minLength: 1}
      responses:
        '200': {$ref: '#/components/responses/LiveDenied'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /notifications:
    patch:
      operationId: updateAbout
      tags: [Editing and deleting]
      summary: Edit notifications about a resource
      description: |
        Replaces the message of one event for all users who got it, for example when someone edits a
        comment. You identify the event by the `about` and `ref` that you sent with it, so you don't
        have to store Herald's IDs.

        This request covers the same notifications as `DELETE /notifications`, and is just as safe
        to retry.
      security:
        - apiKey: [publish, broadcast]
        - jwt: [publish, broadcast]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - name: ref
          in: query
          required: true
          description: |
            The event to edit: the `ref` that you sent with it. It can have at most 128 bytes.
          schema: {type: string, minLength: 1}
          examples:
            none: {value: 'comment:9', summary: One comment}
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      requestBody:
        description: |
          If the notification has its own email content, an edit replaces `html`, `text` and
          `subject` together, including the subjects of individual recipients. **Any of those three
          that you leave out is removed.** Herald ignores the other fields of `email`, and gives you
          a warning.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Edit'}
            examples:
              none:
                value: {message: {text: Shall we launch on Friday}}
      responses:
        '200':
          description: The notifications are edited.
          content:
            application/json:
              schema:
                type: object
                required: [updated]
                properties:
                  updated:
                    type: integer
                    format: int64
                    minimum: 0
                    description: |
                      The number of notifications that were edited. A broadcast counts as one.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                none:
                  value: {updated: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: recallAbout
      tags: [Editing and deleting]
      summary: Delete notifications about a resource
      description: |
        Recalls (deletes) all users' notifications about a resource, for example when someone
        deletes an issue. Add `ref` to delete only one event, such as a comment.

        The request covers
        [every notification that Herald had accepted before it](editing.md#edit-or-recall-an-event-for-all-users),
        whether that notification is stored, scheduled, in a group or in a broadcast. Herald may
        finish deleting a broadcast's copies in the background.

        If you get a 503, retry to finish the deletion.
      security:
        - apiKey: [publish, broadcast]
        - jwt: [publish, broadcast]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - $ref: '#/components/parameters/ThingRef'
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/RecalledAbout'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/notifications:
    parameters:
      - $ref: '#/components/parameters/User'
    delete:
      operationId: recallAboutForUser
      tags: [Editing and deleting]
      summary: Delete a user's notifications about a resource
      description: |
        Recalls (deletes) one user's notifications about a resource, including archived and
        scheduled ones.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/Thing'
        - $ref: '#/components/parameters/ThingRef'
        - $ref: '#/components/parameters/ThingKind'
        - $ref: '#/components/parameters/ThingWorkspace'
        - $ref: '#/components/parameters/NoWorkspace'
      responses:
        '200': {$ref: '#/components/responses/RecalledAbout'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '422': {$ref: '#/components/responses/WorkspaceRequired'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/notifications/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The notification's ID, which is `id` in the response to your `POST /notify`.
        schema: {$ref: '#/components/schemas/Id'}
        example: 1764000000018
    get:
      operationId: getNotification
      tags: [Inboxes and receipts]
      summary: Get a notification and its receipt
      description: |
        Returns one notification with its [receipt](receipts.md): which of the user's devices have
        received or read it, and what happened to its emails, push notifications and webhook.

        - Herald remembers about the last 16 acks and reads for each of up to 32 devices. For older
          notifications, `devices` therefore lacks the times, and doesn't say which device read the
          notification.
        - For each channel, `status` and `detail` come from the last response of the service that
          Herald sent the message to.
        - If quiet hours postponed a message, the entry with the outcome `quiet` stays, and later
          attempts get their own entries.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      responses:
        '200':
          description: The notification in its current state, with its receipt.
          content:
            application/json:
              schema:
                type: object
                required: [type, id, prev, ts, message, read, archived, acknowledged, devices, push, webhook]
                properties:
                  type: {const: notification}
                  id: {$ref: '#/components/schemas/Id'}
                  prev: {$ref: '#/components/schemas/Prev'}
                  ts: {$ref: '#/components/schemas/Ts'}
                  expiresAt:
                    type: integer
                    format: int64
                    description: When the notification's `ttl` ends, in Unix milliseconds.
                  rev: {$ref: '#/components/schemas/Rev'}
                  action: {$ref: '#/components/schemas/Action'}
                  collapseKey:
                    type: string
                    description: The key that lets a newer notification replace this one.
                  emailId:
                    type: string
                    description: |
                      An opaque ID. It is present if you sent the notification with an `email`
                      field.
                  unless:
                    const: never
                    description: |
                      Present if the notification's fallback is sent even when the user has read it.
                  alwaysVia:
                    type: string
                    description: |
                      The channels that are used even when the user has read the notification,
                      joined by `+`, as in `email+sms`. It replaces `unless` if only some steps of
                      the fallback have `"unless": "never"`.
                  inbox:
                    const: false
                    description: Present if this is an email-only notification.
                    type: boolean
                  workspace:
                    type: string
                    description: The workspace (tenant) that the notification belongs to.
                  about:
                    type: string
                    description: The resource that the notification is about, such as `issue:17`.
                  ref:
                    type: string
                    description: Your name for the event within the resource, such as `comment:9`.
                  group: {$ref: '#/components/schemas/Group'}
                  kind:
                    type: string
                    description: The notification's kind (type), such as `comment.new`.
                  urgency:
                    enum: [low, high]
                    description: The notification's urgency. It is absent if the urgency is normal.
                  traceparent:
                    type: string
                    description: The W3C trace context of the request that sent the notification.
                  broadcast: {$ref: '#/components/schemas/BroadcastId'}
                  sentAt: {$ref: '#/components/schemas/SentAt'}
                  quiet:
                    const: true
                    description: |
                      Present if the notification was imported, or was sent during the user's quiet
                      hours or pause.
                    type: boolean
                  paused:
                    const: true
                    description: Present if the notification was stored during the user's pause.
                    type: boolean
                  message: {description: 'The message, exactly as you sent it.'}
                  read: {type: boolean, description: Whether the notification is read.}
                  archived: {type: boolean, description: Whether the notification is archived.}
                  acknowledged:
                    type: boolean
                    description: |
                      Whether at least one of the user's devices has acknowledged the notification.
                  devices:
                    description: |
                      The devices that have received the notification, acknowledged it or marked it
                      as read. A time is absent if Herald doesn't know it.
                    type: array
                    items: {$ref: '#/components/schemas/DeviceReceipt'}
                  push:
                    description: |
                      What happened to the fallback's Web Push notification, with one entry for each
                      browser. The list is empty until Herald sends them.
                    type: array
                    items: {$ref: '#/components/schemas/PushReceipt'}
                  channels: {$ref: '#/components/schemas/ChannelReceipts'}
                  webhook:
                    description: |
                      What happened to the fallback's `notification.unacked` webhook. It is `null`
                      until the webhook is due.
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
                    message: {text: Your parcel is on its way}
                    read: false
                    archived: false
                    acknowledged: false
                    devices: []
                    push: []
                    webhook: null
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: updateNotification
      tags: [Editing and deleting]
      summary: Edit a notification
      description: |
        Replaces the message of one user's notification. The user's open pages get an `update` frame
        and show the new message.

        - The ID can also be that of an earlier event in a [group](groups.md), if the group still
          keeps that event's message. `rev` in the response is then the revision of the group's
          inbox item.
        - A 404 means that the notification has expired, was recalled, or was trimmed from a full
          inbox.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      requestBody:
        description: |
          If the notification has its own email content, an edit replaces `html`, `text` and
          `subject` together, including the subjects of individual recipients. **Any of those three
          that you leave out is removed.** Herald ignores the other fields of `email`, and gives you
          a warning.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Edit'}
            examples:
              replaced:
                value: {message: {text: Your parcel is at the door}}
      responses:
        '200':
          description: The message is replaced.
          content:
            application/json:
              schema:
                type: object
                required: [ok, id, rev]
                properties:
                  ok: {const: true, type: boolean}
                  id: {$ref: '#/components/schemas/Id'}
                  rev: {$ref: '#/components/schemas/Rev'}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                replaced:
                  value: {ok: true, id: 1764000000018, rev: 2}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: recallNotification
      tags: [Editing and deleting]
      summary: Delete a notification
      description: |
        Recalls (deletes) one user's notification. Herald removes it from the inbox, the
        notification history and the counts, and the user's open pages get a `recall` frame.

        A 404 means that the notification has expired, was already recalled, or was trimmed from a
        full inbox.

        **Groups.** If the notification is an event of a [group](groups.md), Herald removes only
        that event.

        - The group's inbox item keeps its ID, its read and archived state, and its lifetime. The
          item is removed once it counts no other event.
        - To remove the whole item, add `only=group`. You can use the ID of the item or of one of
          its events. Herald ignores that parameter for a notification that isn't in a group.
        - A long group keeps the messages of only some of its events. For the others, the response
          is a 404, unless they are among the group's first 1,000.
      security:
        - apiKey: [publish]
        - jwt: [publish]
      parameters:
        - $ref: '#/components/parameters/Only'
      responses:
        '200':
          description: The notification is deleted.
          content:
            application/json:
              schema:
                type: object
                required: [recalled]
                properties:
                  recalled: {const: 1}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                recalled:
                  value: {recalled: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/notifications/{id}/resend:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The notification's ID, which is `id` in the response to your `POST /notify`.
        schema: {$ref: '#/components/schemas/Id'}
        example: 1764000000018
    post:
      operationId: resendNotification
      tags: [Support]
      summary: Resend a notification
      description: |
        Sends a stored notification again on the channels that you name, for example after you have
        corrected a user's email address. It adds nothing to the inbox. The notification can be of
        any age, and doesn't need to have had a fallback. See [resending](pause-sending.md).

        A resend is a separate message with the same urgency, and has a new `Message-ID` or
        `webhook-id`. It follows the user's preferences and quiet hours, and Herald skips it if the
        notification is read. The channel's rate limit, retries and pauses apply as usual.

        If the notification was in a digest that has failed, Herald sends that digest again, as one
        message. It leaves out what has been read, resent or discarded since.

        The user's timeline shows the resend as pending, and then shows its result, together with
        the time of your request and the earlier outcome. The receipt keeps the earlier outcome
        until the first new attempt.

        | Situation | What Herald does |
        |---|---|
        | A resend is already pending on that channel. | Doesn't add a second one. |
        | The notification's fallback is still pending. | Sends the resend, and leaves the fallback in place. |
        | The user gets digests. | Sends the resend by itself. It never joins a digest. |
        | The notification is the newest event of a group. | Sends it, even if the group has already had a message. It also represents the earlier events. |
        | The notification is an earlier event in a group, or no longer exists. | Responds with 404. |
        | One of the channels isn't configured on any node. | Responds with 400, and queues nothing. |
        | You resend by email to a suppressed address. | Ends the suppression, even if it then skips the email. Unless you have the scope `publish`, you must confirm this with `liftSuppression`. |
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
                  description: |
                    The channels to send on. Each must be configured on at least one node.
                  type: array
                  minItems: 1
                  items: {$ref: '#/components/schemas/Channel'}
                liftSuppression:
                  type: boolean
                  default: false
                  description: |
                    Confirms that this resend may end the suppression of the user's email address.
            examples:
              queued:
                value: {via: [webpush]}
      responses:
        '200':
          description: The resend is queued, or was already pending.
          content:
            application/json:
              schema:
                type: object
                required: [ok]
                properties:
                  ok: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                queued:
                  value: {ok: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/NeedsConsent'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /topics/{topic}/members:
    parameters:
      - $ref: '#/components/parameters/Topic'
    post:
      operationId: changeMembers
      tags: [Topics]
      summary: Add or remove topic members
      description: |
        Adds users to a [topic](topics.md), removes users from it, or both. You don't need to create
        the topic first.

        `add` and `remove` can have up to 10,000 IDs together, and the body can have up to 4 MiB. An
        ID can't be in both lists. If you get an error, retry the request.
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
                add:
                  type: [array, 'null']
                  maxItems: 10000
                  items: {$ref: '#/components/schemas/GivenUserId'}
                  description: The IDs of the users to add.
                  x-omitempty: true
                remove:
                  type: [array, 'null']
                  maxItems: 10000
                  items: {$ref: '#/components/schemas/GivenUserId'}
                  description: The IDs of the users to remove.
                  x-omitempty: true
                recall:
                  description: |
                    Set this to `true` to also delete the removed users' copies of this topic's
                    broadcasts. A user keeps a copy if the same broadcast also went to another of
                    their topics.

                    This also works for users who are no longer members, and for deleted topics. If
                    a copy is in a group, the group's other events stay.
                  type: [boolean, 'null']
                  x-omitempty: true
            examples:
              example:
                value: {add: ['42', '7'], remove: ['9']}
      responses:
        '200':
          description: The members are changed.
          content:
            application/json:
              schema:
                type: object
                required: [members]
                properties:
                  members:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of members that the topic has now.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                example:
                  value: {members: 2}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: listMembers
      tags: [Topics]
      summary: List a topic's members
      description: Returns the IDs of a topic's members, sorted by their bytes.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/AfterName'
        - $ref: '#/components/parameters/NameLimit'
      responses:
        '200':
          description: A page of members.
          content:
            application/json:
              schema:
                type: object
                required: [userIds, members, next]
                properties:
                  userIds:
                    type: array
                    items: {$ref: '#/components/schemas/UserId'}
                    description: The IDs of the members on this page.
                  members:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The total number of members.
                  next:
                    type: [string, 'null']
                    description: |
                      Pass this as `after` to get the next page. It is `null` on the last page.
              examples:
                example:
                  value: {userIds: ['42', '7'], members: 2, next: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /topics/{topic}:
    parameters:
      - $ref: '#/components/parameters/Topic'
    delete:
      operationId: deleteTopic
      tags: [Topics]
      summary: Delete a topic
      description: |
        Removes all members from a topic. Herald responds once they are all gone, and the request
        also succeeds if the topic had no members. If you get an error, retry the request.

        - `*` isn't a wildcard here. You get a warning if the name contains `*` and the topic has no
          members.
        - A broadcast that was already accepted and due still reaches the inboxes of the former
          members. It doesn't reach users whom you add afterwards.
        - A broadcast that is scheduled for later reaches whoever is a member at that time.
        - After the deletion, you can still stop one user's copies and fallbacks. To do so, remove
          the user from the topic or the workspace, or erase the user.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - name: pending
          in: query
          description: |
            Set this to `send` to still send the fallbacks of earlier broadcasts, including those
            that are waiting in digests. Without it, Herald skips those fallbacks, except for users
            who are members again when the fallback is due.

            If you delete a topic more than once, the first deletion after a broadcast decides what
            happens to that broadcast's fallbacks.
          schema: {enum: [send]}
      responses:
        '200':
          description: The topic has no members.
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: {const: true, type: boolean}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                example:
                  value: {deleted: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/timeline:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getTimeline
      tags: [Support]
      summary: Get a user's timeline
      description: |
        Use the timeline to find out [why a notification didn't arrive](troubleshooting.md). It
        shows what happened to each of a user's notifications, newest first, including those that
        were muted, recalled or replaced, or that have expired.

        - Herald keeps a user's last 4,000 outcomes for the retention period, even if the
          notification itself is gone.
        - A recalled or canceled notification still shows its `workspace` and `about`. So does an
          earlier event of a group.
        - Entries from the same millisecond stay on one page. A page can therefore be shorter than
          `limit`, or longer if all of its entries are from the same millisecond.
        - Reading the timeline changes nothing. Unlike reading the inbox, it doesn't give the user
          their copy of an announcement.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: notification
          in: query
          description: |
            Returns exactly one entry, even if Herald doesn't know the ID. Pass the ID of a
            notification, a scheduled notification or a broadcast. You can also pass an RFC 3339
            time to get the entry that is nearest to it. You can't combine this with `before`.
          schema: {type: string}
        - name: before
          in: query
          description: |
            Returns older entries. Pass the value of `next` from the previous page, or a
            notification's ID.
          schema: {type: integer, format: int64, minimum: 1}
        - name: limit
          in: query
          description: The maximum number of entries on a page.
          schema: {type: integer, minimum: 1, maximum: 100, default: 20}
      responses:
        '200':
          description: A page of the timeline, with the user's current settings.
          content:
            application/json:
              schema:
                type: object
                required: [notifications, next, contact, storedPreferences, topics, mobileDevices, scheduled]
                properties:
                  summary:
                    description: The user's current situation. It is the same on every page.
                    type: object
                    required: [email]
                    properties:
                      email: {$ref: '#/components/schemas/TimelineFinding'}
                  repairs:
                    description: |
                      The last 20 times that someone resubscribed the user or resent one of their
                      notifications, newest first.
                    type: array
                    items:
                      type: object
                      required: [at, text]
                      properties:
                        at: {type: string, format: date-time, description: When it happened.}
                        text:
                          type: string
                          description: A sentence that says what was done, and by whom.
                  notifications:
                    type: array
                    items: {$ref: '#/components/schemas/TimelineEntry'}
                    description: What happened to each notification, newest first.
                  next:
                    type: [integer, 'null']
                    format: int64
                    description: |
                      Pass this as `before` to get the next page. It is `null` on the last page.
                  contact:
                    oneOf: [{$ref: '#/components/schemas/Contact'}, {type: 'null'}]
                    description: The user's contact, or `null` if they have none.
                  storedPreferences:
                    oneOf: [{$ref: '#/components/schemas/Preferences'}, {type: 'null'}]
                    description: The user's stored preferences, or `null` if they have none.
                  topics:
                    type: array
                    maxItems: 1000
                    items: {$ref: '#/components/schemas/UserId'}
                    description: The topics that the user is a member of.
                  note:
                    type: string
                    description: |
                      Explains what is missing if the timeline is empty or has been trimmed.
                  moreTopics:
                    const: true
                    description: Present if the user has more topics than `topics` lists.
                    type: boolean
                  mobileDevices:
                    description: The user's devices for mobile push.
                    type: array
                    items:
                      type: object
                      required: [id, app, locale, renewedAt]
                      properties:
                        id: {type: string, description: The device's ID.}
                        app:
                          type: string
                          description: The app's name in `HERALD_MOBILE_APPS_FILE`.
                        locale: {type: string, description: The device's language tag.}
                        renewedAt:
                          type: string
                          format: date-time
                          description: When the device was last registered or renewed.
                        suspended:
                          const: true
                          description: |
                            Present if Herald isn't sure that the user is still logged in on the
                            device, and sends it nothing until it is renewed.
                          type: boolean
                  scheduled:
                    description: The user's next 20 scheduled notifications.
                    type: array
                    items:
                      type: object
                      required: [id, deliverAt]
                      properties:
                        id: {$ref: '#/components/schemas/ScheduledId'}
                        deliverAt:
                          type: string
                          format: date-time
                          description: When the notification will be delivered.
                        kind:
                          type: string
                          description: The notification's kind (type), such as `comment.new`.
                        workspace:
                          type: string
                          description: The workspace (tenant) that the notification belongs to.
                        workspaceName:
                          type: string
                          description: The workspace's name, if the workspace is registered.
                        attachments:
                          description: The files of the notification's email.
                          type: array
                          items: {$ref: '#/components/schemas/TimelineAttachment'}
                        about:
                          type: string
                          description: |
                            The resource that the notification is about, such as `issue:17`.
                        ref:
                          type: string
                          description: |
                            Your name for the event within the resource, such as `comment:9`.
                        title:
                          type: string
                          description: The title of the notification's message.
              examples:
                example:
                  value:
                    summary:
                      email: {reason: no_receiver, text: No email address is stored for this user.}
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /failures:
    get:
      operationId: getFailures
      tags: [Support]
      summary: List failed messages
      description: |
        Returns the emails, push notifications and webhooks that have failed permanently, from all
        nodes, newest first. Herald keeps the last 1,000 failures of each channel, for up to the
        retention period.

        - Each browser or mobile device has its own entry. A digest or a group is one message, and
          has one entry.
        - A message that has failed more than once is listed once, with its last failure.
        - Messages that were skipped, or that Herald is still retrying, aren't listed.
        - An entry stays in the list after a successful resend.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: channel
          in: query
          description: Returns only the failures on this channel.
          schema: {$ref: '#/components/schemas/Channel'}
        - name: before
          in: query
          description: |
            Returns older failures. Pass the value of `next` from the previous page, or a time in
            Unix milliseconds.
          schema: {type: string}
        - name: limit
          in: query
          description: The maximum number of entries on a page.
          schema: {type: integer, minimum: 1, maximum: 100, default: 50}
      responses:
        '200':
          description: A page of failures.
          content:
            application/json:
              schema:
                type: object
                required: [failures, next]
                properties:
                  failures:
                    description: The failures, newest first.
                    type: array
                    items:
                      type: object
                      required: [userId, notification, channel, at, reason, detail]
                      properties:
                        userId: {type: string, description: The recipient's user ID.}
                        notification:
                          type: integer
                          format: int64
                          description: |
                            The notification's ID. For a digest, it is one of `notifications`, and
                            resending it resends the digest.
                        notifications:
                          type: array
                          items: {type: integer, format: int64}
                          description: |
                            The IDs of a digest's notifications, newest first. Other messages lack
                            this field.
                        channel:
                          type: string
                          description: The channel on which the message failed.
                        at: {$ref: '#/components/schemas/OutcomeTime'}
                        reason:
                          type: string
                          description: |
                            Why the message failed: `no_receiver` (an email-only notification whose
                            user has no address), `rejected`, `receiver_gone` or `given_up`
                            (retries exhausted). The timeline uses the same values.
                        detail:
                          type: string
                          description: |
                            The service's reply, with email addresses masked. It is empty if there
                            was no reply.
                  next:
                    type: [string, 'null']
                    description: |
                      Pass this as `before` to get the next page. It is `null` on the last page.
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /contacts/search:
    post:
      operationId: searchContacts
      tags: [Support]
      summary: Find users by email address
      description: |
        Returns the IDs of the users whose current contact has an email address. The whole address
        must match. Herald ignores case, Unicode normalization, and whether the domain is written in
        Punycode.

        You can also paste text that contains addresses, such as `Ana <ana@example.com>`, a
        `mailto:` link, a line from a mail log, or a sentence. If no contact has exactly that text
        as its address, Herald searches for the addresses in the text.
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
                email:
                  type: string
                  minLength: 1
                  description: |
                    An email address, or text that contains addresses. It can have at most 4,096
                    bytes and 10 addresses, each of up to 254 bytes. An address that can be read in
                    two ways counts twice. For example, in `to=ana@example.com`, the `to=` may or
                    may not be part of the address.
            examples:
              found:
                value: {email: Ana@Example.com}
      responses:
        '200':
          description: The users who have the address.
          content:
            application/json:
              schema:
                type: object
                required: [userIds, complete]
                properties:
                  userIds:
                    type: array
                    maxItems: 100
                    items: {type: string}
                    description: |
                      The users' IDs, sorted. If more than 100 users match, you get the first 100.
                  complete:
                    type: boolean
                    description: |
                      Whether the search covered every contact. After a node starts or Redis loses
                      data, Herald rebuilds its index in the background, and this is `false` until
                      it has finished.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                found:
                  value: {userIds: ['42'], complete: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/resubscribe:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: resubscribe
      tags: [Support]
      summary: Resubscribe a user to email
      description: |
        Ends a user's [unsubscribes](unsubscribes.md), for example when they ask your support team
        to turn their email back on. Without a body, it ends all of them, and also turns email back
        on if your backend had turned all of it off. To end only one, select it with `workspace` or
        `kind`.

        Herald restores the email choices that the user had before they unsubscribed. It doesn't set
        `email` to `true` for `*`, so kinds that are off by default stay off.

        - Mutes stay, and so does the suppression of an address that has bounced.
        - If the user is still unsubscribed from all email afterwards, you get a warning.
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
                workspace:
                  type: [string, 'null']
                  description: Ends only the unsubscribes in this workspace.
                  x-omitempty: true
                kind:
                  type: [string, 'null']
                  description: |
                    Ends only the unsubscribe from this kind. Use `*` for the unsubscribe from all
                    email. If you also send `workspace`, it ends only the one in that workspace.
                  x-omitempty: true
                userAsked:
                  type: boolean
                  default: false
                  description: |
                    Confirms that the user has asked to get email again. You must set this after a
                    spam complaint, or if Herald doesn't know how an unsubscribe was made.
            examples:
              ended:
                value: {userAsked: true}
      responses:
        '200':
          description: The unsubscribes that this request has ended, if any.
          content:
            application/json:
              schema:
                type: object
                required: [ended]
                properties:
                  ended: {$ref: '#/components/schemas/EndedUnsubscribes'}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                ended:
                  value: {ended: [{kind: '*', at: 1764000000000, how: panel}]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/NeedsConsent'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/export:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: exportUser
      tags: [User data]
      summary: Export a user's data
      description: |
        Returns everything that Herald stores under a user, so that you can answer a data access
        request. The document is meant for people to read, and `gateway import` doesn't accept it.

        It leaves out secrets: session IDs, session `data`, the key of unsubscribe links, undo
        tokens, the keys and endpoints of push subscriptions, and complete device tokens.

        Besides `userId` and `exportedAt`, the document has one field for each section that isn't
        empty, such as `contact`, `preferences` or `notifications`.
      security:
        - apiKey: [support]
        - jwt: ['herald:support']
      responses:
        '200':
          description: The user's data. For an unknown user, it is `{}`.
          content:
            application/json:
              schema:
                description: The user's data, with one field for each section that isn't empty.
                type: object
                additionalProperties: true
                properties:
                  userId: {type: string, description: The user's ID.}
                  exportedAt:
                    type: string
                    format: date-time
                    description: When the export was made.
              examples:
                example:
                  value: {userId: '42', exportedAt: '2026-01-31T09:35:00Z', topics: ['project:7']}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /stats/kinds:
    get:
      operationId: getKindStats
      tags: [Support]
      summary: Get statistics for each kind
      description: |
        Shows which kinds of notification your users read, get by email and turn off. The figures
        come from the stored notification history, and can be up to five minutes old. A group counts
        as one notification, and an announcement counts once for each user who has received it.

        If counting takes a long time, the response is 503 `overloaded`. Herald keeps counting in
        the background, so retry the request.
      security:
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      parameters:
        - name: days
          in: query
          description: Counts the notifications from this many past days.
          schema: {type: integer, minimum: 1, maximum: 365, default: 30}
        - name: workspace
          in: query
          description: Counts only the notifications in this workspace.
          schema: {type: string}
      responses:
        '200':
          description: The statistics.
          content:
            application/json:
              schema:
                type: object
                required: [users, sampled, countedAt, kinds]
                properties:
                  users:
                    type: integer
                    format: int64
                    description: |
                      The number of users who have notifications or preferences. It doesn't depend
                      on `days`.
                  sampled:
                    type: boolean
                    description: |
                      Whether all the numbers are estimates from a sample. This can happen when
                      there are more than 2,000 users.
                  sampleSize:
                    type: integer
                    format: int64
                    description: |
                      The number of users in the sample that the estimates are based on. The sample
                      is taken from the whole deployment.
                  truncated:
                    const: true
                    description: |
                      Present if rare kinds, or the oldest notifications of very large inboxes, were
                      left out.
                    type: boolean
                  usersAllOff:
                    type: integer
                    format: int64
                    description: |
                      The number of users who have turned off all email, possibly with exceptions.
                  countedAt:
                    type: string
                    format: date-time
                    description: When Herald counted these figures.
                  completeSince:
                    type: string
                    format: date-time
                    description: |
                      Present if the figures may cover only a part of `days`. Notifications up to
                      this time may have been removed, by the retention or to make room.
                  kinds:
                    description: |
                      The figures for each kind. The kinds with the most notifications come first.
                    type: array
                    items:
                      type: object
                      required: [kind, stored, read, emailed, failed, usersOff]
                      properties:
                        kind:
                          type: string
                          description: The kind. It is empty for notifications that have no kind.
                        label: {type: string, description: The kind's label from the kinds file.}
                        stored:
                          type: integer
                          format: int64
                          description: The number of stored notifications.
                        emailOnly:
                          type: integer
                          format: int64
                          description: |
                            The number of those notifications that are email-only, and so are never
                            read.
                        read:
                          type: integer
                          format: int64
                          description: The number of those notifications that are read.
                        emailed:
                          type: integer
                          format: int64
                          description: |
                            The number of notifications whose last email was accepted by the mail
                            server and hasn't bounced.
                        failed:
                          type: integer
                          format: int64
                          description: |
                            The number of notifications whose last email was rejected, bounced, or
                            exhausted its retries. It includes email-only notifications whose user
                            has no address, or a blocked one.
                        usersOff:
                          type: integer
                          format: int64
                          description: |
                            The number of users who currently have this kind, or its email, turned
                            off.
                        usersOffByName:
                          type: integer
                          format: int64
                          description: |
                            The number of users in `usersOff` who turned off this kind or a pattern
                            that covers it, rather than only `*`.
                        usersLeft:
                          type: integer
                          format: int64
                          description: |
                            The number of users who used an email of this kind to unsubscribe from
                            all email, or from all of a workspace's email, and are still
                            unsubscribed.
                  workspaces:
                    description: |
                      The workspaces that have figures. It is only present if you didn't send
                      `workspace`.
                    type: array
                    items:
                      type: object
                      required: [id]
                      properties:
                        id: {type: string, description: The workspace's ID.}
                        name:
                          type: string
                          description: The workspace's name, if the workspace is registered.
              examples:
                example:
                  value:
                    users: 120
                    sampled: false
                    countedAt: '2026-01-31T09:35:00Z'
                    kinds: [{kind: order.shipped, stored: 300, read: 210, emailed: 80, failed: 1, usersOff: 4}]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sending:
    get:
      operationId: getSending
      tags: [Pausing and discarding]
      summary: Get the state of the sending queues
      description: |
        Shows whether sending is paused, how many messages are queued on each channel, and
        which sources send the most. A *source* is one kind in one workspace, and the API calls
        sources `flows`. Use this route to find out what to [discard](pause-sending.md).
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
        - apiKey: [timeline]
        - jwt: [timeline]
        - apiKey: [support]
        - jwt: ['herald:support']
      responses:
        '200':
          description: The state of sending across all nodes.
          content:
            application/json:
              schema:
                type: object
                required: [paused, channels, recent]
                properties:
                  paused:
                    type: boolean
                    description: |
                      Whether sending is paused for all nodes. This doesn't reflect a single node's
                      `HERALD_SENDING` setting.
                  detail:
                    type: string
                    description: Why sending is paused, and how to resume it. It is present only during a pause.
                  notDue:
                    description: |
                      The number of fallbacks and digests that are waiting for their due time, or
                      for quiet hours to end. It is an estimate, but 0 means that there are none. A
                      scheduled notification counts only once it has been delivered.
                    type: integer
                    format: int64
                    minimum: 0
                  channels:
                    description: |
                      The queue of each channel, by the channel's name: `email`, `webpush`, `mobile`,
                      `webhook` and your custom channels. The `waiting` of `webhook` includes the events
                      of all types that wait for your endpoint.
                    type: object
                    additionalProperties: {$ref: '#/components/schemas/SendingQueue'}
                  recent:
                    description: |
                      The sources with the most recipients of fallbacks, largest
                      first. The list has the top ten of the last 24 hours, and the top ten of the
                      last ten minutes. Sources that you have discarded give way to the others.

                      Recipients are counted when you send a notification, or when a scheduled one
                      becomes due. The figures are estimates, and can be up to 10 seconds behind.
                    type: array
                    maxItems: 20
                    items: {$ref: '#/components/schemas/RecentFlow'}
                  wide:
                    description: |
                      Up to ten sums of several sources that have a spike or queued messages, spikes
                      first. They show a flood that is spread over many workspaces or kinds. While
                      sending is paused, the largest other sums are listed too.
                    type: array
                    maxItems: 10
                    items: {$ref: '#/components/schemas/WideFlow'}
              examples:
                example:
                  value: {paused: false, notDue: 12, channels: {webpush: {waiting: 0, oldestAgeMs: 0, flows: []}}, recent: []}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sending/pause:
    post:
      operationId: pauseSending
      tags: [Pausing and discarding]
      summary: Pause sending
      description: |
        Holds all emails, push notifications and webhook fallbacks (`notification.unacked`), on all
        nodes, until you resume. You can still send notifications, and inboxes and other webhook
        events keep working.

        The pause takes effect within 2 seconds and survives restarts. It works even if Redis is
        full.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      responses:
        '200':
          description: Sending is paused. You get the same response if it was already paused.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PauseResult'}
              examples:
                paused:
                  value: {paused: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sending/resume:
    post:
      operationId: resumeSending
      tags: [Pausing and discarding]
      summary: Resume sending
      description: |
        Ends the pause, so that the held messages go out.

        It also makes every channel that a failure has paused try again at once, on all nodes, even
        if you haven't paused sending. That includes a pause that your webhook endpoint has asked
        for. If the mail server has rejected your password, email keeps waiting and you get a
        warning, because more attempts could lock the account.

        If the mail server has kept rejecting a workspace's `from`, emails try that address again.

        A node that runs with `HERALD_SENDING=paused` stays paused, and you get a warning about it.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      responses:
        '200':
          description: Sending has resumed. You get the same response if it wasn't paused.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PauseResult'}
              examples:
                resumed:
                  value: {paused: false}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sending/discard:
    post:
      operationId: discardMessages
      tags: [Pausing and discarding]
      summary: Discard unsent messages
      description: |
        Drops the unsent emails, push notifications and webhook fallbacks of a workspace and kind,
        for example after a bug in your backend has sent thousands of notifications. **You can't
        undo a discard.**

        Herald skips the matching messages wherever they are waiting, with the reason `discarded`.
        The notifications stay in users' inboxes, and you can still resend a message.

        - The discard includes the remaining copies of a broadcast that is still running. It doesn't
          include notifications that are scheduled for later.
        - Locked email is still sent, unless you name its kind in `kind`.
        - A discarded message leaves its queue only when it reaches the front, so the queues hardly
          shrink while sending is paused. Only digests that have nothing else leave at once.
        - To retry safely, send `before`. Without it, a second request also discards whatever you
          have sent since the first.
      security:
        - apiKey: [sending]
        - jwt: ['herald:sending']
      requestBody:
        description: |
          Send either `workspace` or `allWorkspaces`, and either `kind` or `allKinds`. You can't use
          `allWorkspaces` and `allKinds` together.
        required: true
        content:
          application/json:
            schema:
              description: The messages to discard.
              type: object
              additionalProperties: false
              properties:
                workspace:
                  type: [string, 'null']
                  minLength: 1
                  description: |
                    The workspace, which must match exactly. Use `null` for notifications that have
                    no workspace.
                  x-omitempty: true
                allWorkspaces: {const: true, description: Discards the kind in every workspace., type: boolean}
                kind:
                  type: [string, 'null']
                  minLength: 1
                  description: |
                    The kind, which must match exactly and can't be a prefix. Use `null` for
                    notifications that have no kind.
                  x-omitempty: true
                allKinds: {const: true, description: Discards every kind in the workspace., type: boolean}
                since:
                  type: integer
                  format: int64
                  minimum: 0
                  description: |
                    Discards only the messages of notifications that were sent at or after this
                    time, in Unix milliseconds. A time in seconds gets a 400.
                before:
                  type: integer
                  format: int64
                  minimum: 1000000000000
                  exclusiveMaximum: 1000000000000000
                  description: |
                    Discards only the messages of notifications that were sent before this time, in
                    Unix milliseconds. The default is now, which is also the latest time that Herald
                    uses.
            examples:
              discarded:
                value: {workspace: acme, kind: assigned}
      responses:
        '200':
          description: The messages are discarded. You get the same response if nothing matched.
          content:
            application/json:
              schema:
                type: object
                required: [before]
                properties:
                  before:
                    type: integer
                    format: int64
                    description: |
                      The end of the discarded period, in Unix milliseconds. Notifications from this
                      time on are sent as usual.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                discarded:
                  value: {before: 1764000000000}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/DiscardConflict'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/topics:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listTopics
      tags: [Topics]
      summary: List a user's topics
      description: |
        Returns the names of the topics that a user is a member of, sorted by their bytes. A page
        can be short without being the last one, so continue until `next` is `null`.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/AfterName'
        - $ref: '#/components/parameters/NameLimit'
      responses:
        '200':
          description: A page of topics.
          content:
            application/json:
              schema:
                type: object
                required: [topics, next]
                properties:
                  topics:
                    type: array
                    items: {$ref: '#/components/schemas/UserId'}
                    description: The names of the topics on this page.
                  next:
                    type: [string, 'null']
                    description: |
                      Pass this as `after` to get the next page. It is `null` on the last page.
              examples:
                example:
                  value: {topics: ['project:7'], next: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /broadcasts:
    get:
      operationId: listBroadcasts
      tags: [Broadcasts]
      summary: List broadcasts
      description: |
        Returns up to 100 unfinished broadcasts. Those that have started come first, followed by
        scheduled ones.

        With `state=all`, you can page through finished broadcasts too. The most recently accepted
        broadcast then comes first.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - name: state
          in: query
          description: |
            Set this to `all` to also list current announcements, and the last 10,000 finished
            broadcasts that are within the retention period.
          schema: {enum: [unfinished, all], default: unfinished}
        - name: before
          in: query
          description: |
            With `state=all`, pass the value of `next` from the previous page. An empty value
            returns the first page.
          schema: {type: string, pattern: '^([0-9a-f]{22})?$'}
        - name: limit
          in: query
          description: With `state=all`, the maximum number of broadcasts on a page.
          schema: {type: integer, minimum: 1, maximum: 100, default: 100}
      responses:
        '200':
          description: A list of broadcasts.
          content:
            application/json:
              schema:
                type: object
                required: [broadcasts, unfinished]
                properties:
                  broadcasts:
                    type: array
                    items: {$ref: '#/components/schemas/Broadcast'}
                    description: The status of each broadcast.
                  unfinished:
                    type: integer
                    format: int64
                    description: The total number of unfinished broadcasts.
                  next:
                    type: [string, 'null']
                    description: |
                      With `state=all`, pass this as `before` to get the next page. It is `null` on
                      the last page.
                    x-omitempty: true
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /broadcasts/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: |
          The broadcast's ID, which is `broadcast` in the response to your `POST /notify`.
        schema: {$ref: '#/components/schemas/BroadcastId'}
        example: 06445a3c2f1e40a1b2c3d4
    get:
      operationId: getBroadcast
      tags: [Broadcasts]
      summary: Get a broadcast's status
      description: |
        Returns the [status of a broadcast](announcements.md#check-a-broadcasts-progress):
        whether it has finished, and how many users have received their copy. After the broadcast
        has finished, Herald keeps its status for the retention period.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      responses:
        '200':
          description: The broadcast's status.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Broadcast'}
              examples:
                scheduled:
                  value:
                    id: 06445a3c2f1e40a1b2c3d4
                    state: scheduled
                    delivered: 0
                    skipped: 0
                    topics: ['project:7']
                    deliverAt: '2026-01-31T09:35:00Z'
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: updateBroadcast
      tags: [Broadcasts]
      summary: Edit a broadcast
      description: |
        Replaces the message in every user's copy of a broadcast. Herald waits up to 3 seconds for
        the copies to change before it responds.

        - For an announcement, the copy of a user who is away changes at their next visit.
        - You can't edit a broadcast that you have recalled.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      requestBody:
        description: |
          If the notification has its own email content, an edit replaces `html`, `text` and
          `subject` together, including the subjects of individual recipients. **Any of those three
          that you leave out is removed.** Herald ignores the other fields of `email`, and gives you
          a warning.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Edit'}
            examples:
              replaced:
                value: {message: {text: The build is red}}
      responses:
        '200':
          description: |
            The message is replaced. If the response has `changing`, Herald is still updating some
            copies.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Broadcast'}
              examples:
                replaced:
                  value:
                    id: 06445a3c2f1e40a1b2c3d4
                    state: scheduled
                    delivered: 0
                    skipped: 0
                    topics: ['project:7']
                    deliverAt: '2026-01-31T09:35:00Z'
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: recallBroadcast
      tags: [Broadcasts]
      summary: Delete a broadcast
      description: |
        Stops a broadcast and recalls (deletes) every user's copy. It also cancels a scheduled
        broadcast. Herald waits up to 3 seconds for the copies to be deleted before it responds.

        - For an announcement, the copy of a user who is away is deleted at their next visit.
        - If a copy is an event of a group, the group keeps its other events. To delete the whole
          group, add `only=group`. Repeating a recall doesn't change that choice.
      security:
        - apiKey: [broadcast]
        - jwt: [broadcast]
      parameters:
        - $ref: '#/components/parameters/Only'
      responses:
        '200':
          description: |
            The broadcast is recalled. If the response has `changing`, Herald is still deleting some
            copies.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Broadcast'}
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sessions:
    post:
      operationId: createSession
      tags: [Sessions]
      summary: Create a session
      description: |
        Logs a user in to Herald with a [gateway session](sessions.md). Call this after your app has
        checked the user's password, and set the `sessionId` from the response as the browser's
        `sid` cookie.

        This response is the only place where Herald shows the `sessionId`.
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
                userId: {$ref: '#/components/schemas/GivenUserId'}
                data: {$ref: '#/components/schemas/GivenSessionData', x-omitempty: true}
            examples:
              created:
                value: {userId: '42', data: {device: phone}}
      responses:
        '201':
          description: The new session, including its secret ID.
          content:
            application/json:
              schema:
                type: object
                required: [sessionId, handle, userId, createdAt, lastUsedAt, expiresAt, absoluteExpiresAt]
                properties:
                  sessionId:
                    description: |
                      The session's secret ID, as 64 hexadecimal digits. Set it as the `sid` cookie.
                    type: string
                    pattern: '^[0-9a-f]{64}$'
                  handle: {$ref: '#/components/schemas/Handle'}
                  userId: {$ref: '#/components/schemas/UserId'}
                  createdAt:
                    type: string
                    format: date-time
                    description: When the session was created.
                  lastUsedAt:
                    type: string
                    format: date-time
                    description: When the session was last used.
                  expiresAt:
                    type: string
                    format: date-time
                    description: When the session expires if it isn't used again.
                  absoluteExpiresAt:
                    type: string
                    format: date-time
                    description: When the session expires even if it is still in use.
                  data: {$ref: '#/components/schemas/SessionData'}
                  warnings: {$ref: '#/components/schemas/Warnings'}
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
                    data: {device: phone}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sessions/{handle}:
    parameters:
      - name: handle
        in: path
        required: true
        description: |
          The session's `handle`, from the response that created the session or from the list of the
          user's sessions. `DELETE` also accepts the value of the session's cookie (its `sessionId`).
        schema: {$ref: '#/components/schemas/Handle'}
        example: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
    patch:
      operationId: updateSession
      tags: [Sessions]
      summary: Update a session's data
      description: |
        Merges the fields that you send into the session's `data`. Each field replaces the stored
        field of the same name, and `null` removes a field.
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
                data: {$ref: '#/components/schemas/GivenSessionData'}
            examples:
              merged:
                value: {data: {theme: dark}}
      responses:
        '200':
          description: The updated session.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
              examples:
                merged:
                  value:
                    handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                    userId: '42'
                    createdAt: '2026-01-30T09:35:00Z'
                    lastUsedAt: '2026-01-30T09:35:00Z'
                    expiresAt: '2026-01-31T09:35:00Z'
                    absoluteExpiresAt: '2026-03-01T09:35:00Z'
                    data: {theme: dark}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: revokeSession
      tags: [Sessions]
      summary: Revoke a session
      description: |
        Logs out one session. Herald closes its connections on every node with code 4002, and ends
        its push subscriptions.

        Put either the session's `handle` or the value of its cookie (the `sessionId`) in the path.
        Herald never stores the cookie's value, and never logs either value in full.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200': {$ref: '#/components/responses/RevokedResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/sessions:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listSessions
      tags: [Sessions]
      summary: List a user's sessions
      description: |
        Returns a user's gateway sessions, for example to show them where they are logged in.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user's sessions, without their secret IDs.
          content:
            application/json:
              schema:
                type: object
                required: [userId, sessions]
                properties:
                  userId: {$ref: '#/components/schemas/UserId'}
                  sessions:
                    description: The sessions, newest first.
                    type: array
                    items: {$ref: '#/components/schemas/Session'}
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: revokeSessions
      tags: [Sessions]
      summary: Revoke a user's sessions
      description: |
        Revokes all of a user's sessions, and closes their connections with code 4002. It also ends
        the user's push subscriptions, except those that were made with a JWT.

        If Herald uses [your app's login](login-cookies.md) (`HERALD_AUTH_URL`), this request also
        clears the user's cached logins and closes their connections. `revoked` doesn't count those
        logins, and the response is never a 409.

        The user's JWTs keep working. To end those too, for example after a password change,
        [log the user out everywhere](#tag/Sessions/operation/logoutUser).
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200': {$ref: '#/components/responses/RevokedResponse'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/logout:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: logoutUser
      tags: [Sessions]
      summary: Log a user out everywhere
      description: |
        [Logs a user out](login.md#log-a-user-out-everywhere) on all of their devices, for example
        after a password change. The request has no body, and Herald records it in the audit log.

        - Herald revokes the user's gateway sessions, and clears their cached logins.
        - It closes all of the user's connections with code 4002.
        - It removes all of the user's push subscriptions and mobile devices.
        - The user's JWTs get a 401 on every route if their `iat` is before the logout. This never
          expires, and continues even if you erase the user.
        - For 30 days, the user's JWTs without `iat` get a 401 on the routes for users.
        - For 20 minutes, Herald neither issues nor accepts resume tickets for the user, so their
          clients reconnect with a token or a cookie.

        For tokens, the logout takes effect at the next whole second. The response waits for that
        moment, which takes up to a second, so a token that you issue after the response works.

        Herald never deletes your app's own sessions. If the response has `appLoginsKept`, end those
        sessions in your app, or their cookies will keep working.

        The route works with every kind of login, so it never responds with a 409. It also works
        when Redis is full.

        If a running node doesn't confirm that it has closed the connections, Herald does everything
        else and responds with a 503 whose `detail` names the cause. It is safe to retry the
        request. A retry also ends any login since the previous attempt.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user has been logged out.
          content:
            application/json:
              schema:
                type: object
                required: [revoked]
                properties:
                  revoked:
                    type: integer
                    format: int64
                    minimum: 0
                    description: |
                      The number of gateway sessions that were revoked. It doesn't count tokens or
                      your app's own sessions.
                  appLoginsKept:
                    const: true
                    description: |
                      Present if Herald accepts your app's own cookies, through `HERALD_AUTH_URL` or
                      because `HERALD_SESSION_FORMAT` is `express` or `json`. Those cookies work
                      until your app ends their sessions.
                    type: boolean
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                one:
                  value: {revoked: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/push/subscriptions:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: listPushSubscriptions
      tags: [User devices]
      summary: List a user's Web Push subscriptions
      description: |
        Returns the browsers in which a user has turned on [Web Push](push.md). The list doesn't
        include the subscriptions' endpoints or keys.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user's subscriptions.
          content:
            application/json:
              schema:
                type: object
                required: [userId, subscriptions]
                properties:
                  userId: {$ref: '#/components/schemas/UserId'}
                  subscriptions:
                    description: The subscriptions, newest first.
                    type: array
                    items:
                      type: object
                      required: [id, host, renewedAt]
                      properties:
                        id:
                          type: string
                          description: The subscription's ID. Receipts show it as `subscription`.
                        host:
                          type: string
                          description: The host name of the browser's push service.
                        origin:
                          type: string
                          description: The origin of the page that subscribed.
                        locale:
                          type: string
                          description: The language tag for this browser's push notifications.
                        session: {$ref: '#/components/schemas/Handle'}
                        renewedAt:
                          type: string
                          format: date-time
                          description: When a page last created or renewed the subscription.
                        suspended:
                          const: true
                          description: |
                            Present if the subscription gets no push notifications until a page
                            renews it.
                          type: boolean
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
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: removePushSubscriptions
      tags: [User devices]
      summary: Delete all of a user's Web Push subscriptions
      description: |
        Stops Web Push in all of a user's browsers. This includes subscriptions that were made with
        a JWT, which logging the user out doesn't end.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user no longer has any subscriptions.
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of subscriptions that were deleted.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                removed:
                  value: {removed: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/push/subscriptions/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The subscription's `id`, from the list of the user's subscriptions.
        schema: {type: string}
        example: BP_ftPf0KP_UAuGS
    delete:
      operationId: removePushSubscription
      tags: [User devices]
      summary: Delete a user's Web Push subscription
      description: Stops Web Push in one of a user's browsers.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The subscription is deleted.
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: {const: 1}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                removed:
                  value: {removed: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /devices:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: registerDevice
      tags: [Mobile push]
      summary: Register a mobile device
      description: |
        Registers the user's device for [mobile push](mobile-push.md) through FCM, APNs or Expo, or
        renews its registration. Have your app call this every time it starts.

        Always send `platform` and `locale`, because a renewal without them clears them. For FCM,
        `token` can also be an installation ID.

        **What the device receives**

        - Herald shortens the title and text so that a push notification fits in 4,096 bytes. It
          leaves out a `url` or picture that doesn't fit.
        - The push notification for a group also names the actors.
        - If you put your own `about` in `push.data`, it replaces Herald's.
        - On iOS, the data fields are next to `aps`. Herald repeats them under `body` for
          expo-notifications.
        - On Android, a notification or group adds 1 to the number on the app's icon, and a digest
          adds its number of notifications.
        - If the device is offline, the push service keeps the push notification for its `ttl`, up
          to 28 days.

        **Retries and receipts**

        - If the push service responds with 429 or 5xx, or doesn't respond, Herald retries for a
          day. The first retry comes after `Retry-After` or 10 seconds, and later ones are up to 15
          minutes apart.
        - Herald asks for Expo's receipts after 3 seconds, and then less and less often for 24
          hours.
        - In a notification's receipt, each entry of `channels.mobile` has the device's ID in
          `subscription`.
        - A push notification that only updates the badge ignores quiet hours and preferences. It is
          recorded only in the metric `herald_mobile_attempts_total`.
      security:
        - jwt: []
        - session: []
      requestBody:
        description: |
          A token belongs to one user at a time. A user can have ten devices, and an eleventh
          replaces the oldest.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DeviceRegistration'}
            examples:
              device:
                value: {app: expo, token: 'ExponentPushToken[xxxxxxxxxxxxxxxxxxxxxx]', locale: de}
      responses:
        '200':
          description: The device is registered or renewed.
          content:
            application/json:
              schema:
                type: object
                required: [id]
                properties:
                  id: {type: string, description: The device's ID.}
              examples:
                device:
                  value: {id: V7Iv0KL8PUAp1G09}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /devices/{id}:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
      - name: id
        in: path
        required: true
        description: The device's `id`, which Herald returned when the device was registered.
        schema: {type: string}
        example: V7Iv0KL8PUAp1G09
    delete:
      operationId: removeDevice
      tags: [Mobile push]
      summary: Unregister a mobile device
      description: |
        Stops mobile push on one of the user's devices. Have your app call this when the user logs
        out.
      security:
        - jwt: []
        - session: []
      responses:
        '200':
          description: The device is removed.
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: {const: 1}
              examples:
                removed:
                  value: {removed: 1}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/devices:
    parameters:
      - $ref: '#/components/parameters/User'
    post:
      operationId: registerUserDevice
      tags: [User devices]
      summary: Register a user's mobile device
      description: |
        Registers or renews a device for [mobile push](mobile-push.md) on a user's behalf. It works
        like `POST /devices`.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      requestBody:
        description: |
          A token belongs to one user at a time. A user can have ten devices, and an eleventh
          replaces the oldest.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DeviceRegistration'}
            examples:
              device:
                value: {app: expo, token: 'ExponentPushToken[xxxxxxxxxxxxxxxxxxxxxx]', locale: de}
      responses:
        '200':
          description: The device is registered or renewed.
          content:
            application/json:
              schema:
                type: object
                required: [id]
                properties:
                  id: {type: string, description: The device's ID.}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                device:
                  value: {id: V7Iv0KL8PUAp1G09}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    get:
      operationId: listUserDevices
      tags: [User devices]
      summary: List a user's mobile devices
      description: |
        Returns the devices that a user has registered for mobile push. The list doesn't include
        their tokens.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user's devices.
          content:
            application/json:
              schema:
                type: object
                required: [devices]
                properties:
                  devices:
                    description: The devices. The most recently renewed one comes first.
                    type: array
                    items:
                      type: object
                      required: [id, app, locale, renewedAt]
                      properties:
                        id: {type: string, description: The device's ID.}
                        app:
                          type: string
                          description: The app's name in `HERALD_MOBILE_APPS_FILE`.
                        locale:
                          type: string
                          description: |
                            The device's language tag. It is empty if the device has none.
                        platform:
                          enum: [ios, android]
                          description: |
                            The device's platform. It is absent if Herald doesn't know it.
                        renewedAt:
                          type: string
                          format: date-time
                          description: When the device was last registered or renewed.
                        suspended:
                          const: true
                          description: |
                            Present if Herald isn't sure that the user is still logged in on the
                            device, and sends it nothing until it is renewed.
                          type: boolean
              examples:
                one:
                  value:
                    devices:
                      - {id: V7Iv0KL8PUAp1G09, app: expo, locale: de, renewedAt: '2026-01-05T09:30:00Z'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: removeUserDevices
      tags: [User devices]
      summary: Delete all of a user's mobile devices
      description: Stops mobile push on all of a user's devices.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The user no longer has any devices.
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of devices that were removed.
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                removed:
                  value: {removed: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/devices/{id}:
    parameters:
      - $ref: '#/components/parameters/User'
      - name: id
        in: path
        required: true
        description: The device's `id`, which Herald returned when the device was registered.
        schema: {type: string}
        example: V7Iv0KL8PUAp1G09
    delete:
      operationId: removeUserDevice
      tags: [User devices]
      summary: Delete a user's mobile device
      description: |
        Stops mobile push on one of a user's devices. If the device was registered with a JWT or by
        your backend, call this when the user logs out.
      security:
        - apiKey: [sessions]
        - jwt: [sessions]
      responses:
        '200':
          description: The device is removed.
          content:
            application/json:
              schema:
                type: object
                required: [removed]
                properties:
                  removed: {const: 1}
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                removed:
                  value: {removed: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /users/{user}/presence:
    parameters:
      - $ref: '#/components/parameters/User'
    get:
      operationId: getPresence
      tags: [Presence]
      summary: Check whether a user is online
      description: Tells you whether a user has an open connection to any node.
      security:
        - apiKey: [online]
        - jwt: [online]
        - apiKey: [presence]
        - jwt: [presence]
      responses:
        '200':
          description: The user's presence across all nodes.
          content:
            application/json:
              schema:
                type: object
                required: [online, connections, nodes]
                properties:
                  online:
                    type: boolean
                    description: Whether the user has at least one open connection.
                  connections:
                    type: integer
                    format: int64
                    minimum: 0
                    description: The number of the user's open connections.
                  nodes:
                    type: integer
                    minimum: 0
                    description: The number of nodes that the user is connected to.
              examples:
                offline:
                  value: {online: false, connections: 0, nodes: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /presence:
    post:
      operationId: queryPresence
      tags: [Presence]
      summary: Check which users are online
      description: Returns the presence of up to 1,000 users in one request.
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
                  description: The IDs of the users to check.
                  type: array
                  minItems: 1
                  maxItems: 1000
                  uniqueItems: true
                  items: {$ref: '#/components/schemas/GivenUserId'}
            examples:
              two:
                value: {userIds: ['42', '7']}
      responses:
        '200':
          description: The presence of each user.
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties:
                  results:
                    description: One result for each user, in the order of the request.
                    type: array
                    items:
                      type: object
                      required: [userId]
                      properties:
                        userId: {$ref: '#/components/schemas/UserId'}
                        online:
                          type: boolean
                          description: Whether the user has at least one open connection.
                        connections:
                          type: integer
                          format: int64
                          minimum: 0
                          description: The number of the user's open connections.
                        nodes:
                          type: integer
                          minimum: 0
                          description: The number of nodes that the user is connected to.
                        error:
                          description: |
                            On a Redis Cluster, this replaces the presence fields if the Redis
                            server that holds this user doesn't respond.
                          const: unavailable
                  warnings: {$ref: '#/components/schemas/Warnings'}
              examples:
                two:
                  value:
                    results:
                      - {userId: '42', online: false, connections: 0, nodes: 0}
                      - {userId: '7', online: false, connections: 0, nodes: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/InsufficientScope'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /ws:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: connectWebSocket
      tags: [Streams]
      summary: Connect with a WebSocket
      description: |
        Opens a WebSocket (RFC 6455) on which the user receives notifications as they arrive. Both
        sides send JSON text messages, called *frames*.

        The gateway sends `hello` first. The response of `GET /poll` documents the fields of every
        frame that the gateway sends, and the protocol lists
        [the frames that a client can send](protocol.md#frames-that-the-client-sends).

        Browsers don't reveal why a WebSocket failed to connect. To find out, `fetch` the same URL.
        Without an `Upgrade` header, the gateway still makes all of its checks, and responds with
        426 if they pass.

        | Status | Cause |
        |---|---|
        | 400 | The request has the credentials of two users, two `Origin` headers, an invalid `since`, `quiet` or handshake, or a protocol other than HTTP/1.x. |
        | 503 | The node is shutting down, is full or is getting too many new connections, or Redis is unavailable. |

        **Frames from the client**

        - A field that is `null` counts as absent.
        - A message must arrive completely within 10 seconds.
        - Each message, ping or pong counts as at least 32 bytes toward the limit on how fast a
          client may send.
        - If the gateway terminates TLS itself, TLS records that carry no data have a second such
          limit. The gateway drops a connection that exceeds it.

        **How acks are stored**

        - A busy node stores acks, and changes to read or archived state, up to 20 milliseconds
          after they arrive.
        - Redis keeps the newest 512 separate ranges of acknowledged IDs for each device.
        - While Redis is unavailable, the gateway keeps trying to store an ack until a minute after
          the connection closes.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - subprotocol: []
        - {}
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/Visitor'
      responses:
        '101':
          description: The WebSocket is open.
          headers:
            Upgrade:
              required: true
              schema: {const: websocket}
            Sec-WebSocket-Accept:
              required: true
              schema: {type: string}
            Sec-WebSocket-Protocol:
              description: Present if the client offered this subprotocol.
              schema: {const: herald.v1}
        '400':
          x-summary: The request or the handshake is invalid.
          description: |
            - `bad_request`: `detail` says what is wrong.
            - `two_users`: the request has the credentials of two different users.
            - `other_user`: the credentials don't belong to the user that `heraldUser` names.
            - `bad_handshake`: the WebSocket handshake doesn't follow RFC 6455.
          headers:
            Sec-WebSocket-Version:
              description: |
                The WebSocket version that the gateway supports. It is present if the client asked
                for a different one.
              schema: {const: '13'}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              examples:
                bad_handshake:
                  value:
                    type: about:blank
                    title: Bad Request
                    status: 400
                    detail: the WebSocket handshake is not valid (RFC 6455, 4.2.1)
                    error: bad_handshake
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/StreamForbidden'}
        '426':
          description: All checks have passed, and only the `Upgrade` header is missing.
          headers:
            Upgrade:
              required: true
              schema: {const: websocket}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              examples:
                upgrade_required:
                  value:
                    type: about:blank
                    title: Upgrade Required
                    status: 426
                    detail: 'this path requires a WebSocket: send Upgrade: websocket'
                    error: upgrade_required
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /events:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: connectEvents
      tags: [Streams]
      summary: Connect with server-sent events
      description: |
        Opens a stream of server-sent events (SSE) on which the user receives notifications as they
        arrive. Each event carries one frame. The response of `GET /poll` documents the frames'
        fields.

        | Line of an event | Content |
        |---|---|
        | `event` | The frame's type. |
        | `data` | The frame, as JSON. |
        | `id` | The position to resume from. It is sent with stored notifications, with `gap`, and with `hello` even if the position is 0. |

        A stream starts with a `retry:` line of 1 to 5 seconds, and a 2 KiB comment that makes
        proxies flush their buffers.

        `EventSource` never reconnects after an error status. So if the request accepts
        `text/event-stream`, the gateway turns a 429 or 503 into a 200 that has a randomized
        `retry:` line and one `bye` event:

        - Its `code` is 4101 if the node is shutting down, and 4103 otherwise. Its `reason` is the
          error code.
        - The gateway may send it before checking the credentials, so it doesn't tell you whether
          they are valid.

        **Raw streams**

        With `raw`, the stream has the text of one live resource instead of frames, for a plain
        `EventSource` or htmx:

        - Each update or append becomes an unnamed event, with its string messages joined. Every
          line break starts a `data` line.
        - The event's `id` is the `seq`, from which `Last-Event-ID` or `since` resumes.
        - An event named `replace` precedes whatever replaces the list. An expiry, deletion or
          denial replaces it with empty text.
        - A new page gets no event for an empty resource.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - {}
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/Visitor'
        - name: watch
          in: query
          description: |
            A live resource to watch, whose name has at most 255 bytes. Repeat the parameter for up
            to 200 resources. Each is answered like a `watch` frame.
          schema:
            type: array
            maxItems: 200
            items: {type: string, minLength: 1}
        - name: workspace
          in: query
          description: The workspace of all resources in `watch`. Such resources are never public.
          schema: {type: string, minLength: 1}
        - name: raw
          in: query
          allowEmptyValue: true
          description: |
            Sends only the text of one resource, as described above. Send it without a value, or set
            it to `1` or `true`. It needs exactly one `watch`, or the request gets a 400.
          schema: {type: boolean}
      responses:
        '200':
          description: The event stream. It lasts until the connection closes.
          headers:
            X-Accel-Buffering:
              description: Stops nginx from buffering the stream.
              required: true
              schema: {const: 'no'}
            Retry-After:
              description: |
                The number of seconds to wait. It is present if a limit was reached and the stream
                contains only a `bye` event.
              schema: {type: integer, minimum: 1}
          content:
            text/event-stream:
              schema: {type: string}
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
          description: The session was revoked while the client was connecting.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/StreamForbidden'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    post:
      operationId: watchWithEvents
      tags: [Streams]
      summary: Watch resources with server-sent events
      description: |
        Opens the same stream as `GET /events`, which also
        [watches the live resources](protocol.md#watch-live-resources) in the body. To change the
        set, or to have the grants checked again, open a new stream and then close the old one.

        The request counts toward the user's request limit, and not toward their connect limit.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - {}
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/Visitor'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Watches'}
            examples:
              resumed:
                value: {watch: [{about: 'ticket:17'}]}
      responses:
        '200':
          description: The event stream. It lasts until the connection closes.
          headers:
            X-Accel-Buffering:
              description: Stops nginx from buffering the stream.
              required: true
              schema: {const: 'no'}
            Retry-After:
              description: The number of seconds to wait, as for `GET /events`.
              schema: {type: integer, minimum: 1}
          content:
            text/event-stream:
              schema: {type: string}
              examples:
                resumed:
                  value: |
                    event: live
                    data: {"type":"live","about":"ticket:17","denied":true}
        '204':
          description: The session was revoked while the client was connecting.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/StreamForbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /poll:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: poll
      tags: [Streams]
      summary: Poll for new notifications
      description: |
        Waits for the next frames and returns them. Use [long polling](protocol.md#long-polling) for
        clients behind a proxy that blocks both WebSockets and event streams.

        The gateway makes the same checks as for `/events`. One response has up to 500
        notifications, or about 128 KiB. A waiting poll counts as an open connection, but polls
        don't count toward the limits on new connections.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - {}
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/Changed'
        - name: wait
          in: query
          description: |
            How long to wait for a frame, in seconds or as a duration with a unit. With 0, the
            gateway responds at once, even if there are no frames.
          schema: {type: string, default: 25}
          examples:
            nothing: {value: 1, summary: Wait for up to a second}
            begin: {value: 0, summary: Respond at once}
        - $ref: '#/components/parameters/Visitor'
      responses:
        '200':
          description: The first frames that arrived.
          content:
            application/json:
              schema:
                type: object
                required: [frames]
                properties:
                  frames:
                    description: |
                      The frames, in order. A frame's `type` says which fields it has. Ignore frames
                      whose type you don't know. All times come from Redis's clock.

                      - Herald replays changes when a client resumes, or after a node has missed
                        messages from Redis. A replayed change has no counts, and may repeat a
                        change that you already have.
                      - When Herald deletes old notifications early to make room, it sends a `read`
                        frame in which `upTo` and `expiresIn` are 0. That frame also has the new
                        counts and `room`.
                    type: array
                    items: {$ref: '#/components/schemas/Frame'}
                  last:
                    description: |
                      Pass this as `since` in the next poll. It is absent if the poll was rejected.
                    $ref: '#/components/schemas/Id'
                  hello: {$ref: '#/components/schemas/HelloFrame'}
              examples:
                begin:
                  summary: First poll, with wait=0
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
                  summary: A poll that returns a notification
                  value:
                    frames:
                      - type: notification
                        id: 1764000000018
                        prev: 1764000000017
                        ts: 1764000000018
                        kind: order.shipped
                        message: {text: Your parcel is on its way}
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
          description: No frame arrived before `wait` ended.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/StreamForbidden'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    post:
      operationId: watchWithPoll
      tags: [Streams]
      summary: Poll and watch resources
      description: |
        Works like `GET /poll`, and also
        [watches the live resources](protocol.md#watch-live-resources) in the body. Set `answered`
        for each resource whose state you already have, or the poll responds at once.

        A response has at most about 256 KiB of `live` frames. To get the rest of a list, poll again
        with the newest `seq` that you have.
      security:
        - jwt: []
        - session: []
        - tokenInUrl: []
        - ticketInUrl: []
        - {}
      parameters:
        - name: since
          in: query
          description: The notification ID after which to resume, as for `GET /poll`.
          schema: {$ref: '#/components/schemas/Id'}
        - $ref: '#/components/parameters/Quiet'
        - $ref: '#/components/parameters/Changed'
        - name: wait
          in: query
          description: How long to wait for a frame, as for `GET /poll`.
          schema: {type: string, default: 25}
        - $ref: '#/components/parameters/Visitor'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Watches'}
            examples:
              denied:
                value: {watch: [{about: 'ticket:17'}]}
      responses:
        '200':
          description: The first frames that arrived.
          content:
            application/json:
              schema:
                type: object
                required: [frames]
                properties:
                  frames:
                    description: The frames, in order.
                    type: array
                    items: {$ref: '#/components/schemas/Frame'}
                  last:
                    description: |
                      Pass this as `since` in the next poll. It is absent if the poll was rejected.
                    $ref: '#/components/schemas/Id'
                  hello: {$ref: '#/components/schemas/HelloFrame'}
              examples:
                denied:
                  summary: A user without a grant
                  value:
                    frames:
                      - {type: live, about: 'ticket:17', denied: true}
                    last: 1764000000018
        '204':
          description: No frame arrived before `wait` ended.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/StreamForbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: listInbox
      tags: [Inbox]
      summary: List notifications
      description: |
        Returns a page of the logged-in user's inbox, with their unread counts. You can filter the
        notifications by state, kind, workspace or resource, or search their text.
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
        - $ref: '#/components/parameters/WorkspaceParameter'
        - $ref: '#/components/parameters/About'
        - $ref: '#/components/parameters/Ref'
      responses:
        '200': {$ref: '#/components/responses/Inbox'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/counts:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: countInbox
      tags: [Inbox]
      summary: Count unread notifications
      description: |
        Returns the user's unread counts by kind, workspace and resource, for example to show badges
        on tabs. Counting is cheap, because it uses a small index, so a page can ask again after
        every change.

        Herald counts the notifications that aren't read, archived, expired or deleted. That is
        exactly as many as `GET /inbox?unread=true` lists with the same filters.

        - A notification without a workspace counts in `unread` whichever workspace you filter by,
          but isn't in any entry of `workspaces`.
        - The kind `*` also matches notifications that have no kind.
        - An empty `kind` or `workspace` is ignored.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/Kind'
        - $ref: '#/components/parameters/WorkspaceParameter'
        - $ref: '#/components/parameters/CountedThings'
      responses:
        '200': {$ref: '#/components/responses/InboxCounts'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/read:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: markRead
      tags: [Inbox]
      summary: Mark notifications as read
      description: |
        Marks many notifications as read at once. You can do this in two ways.

        **Up to an ID.** If you send only `upTo`, Herald moves the user's *read position* to that
        ID, and everything up to it counts as read. The position never moves back, and never moves
        past the newest notification.

        **By filter.** If you send `workspace`, `kind`, `kinds` or `about`, Herald marks each
        matching notification individually, and the read position stays where it is. These filters
        aren't available over the WebSocket.

        - Archived notifications are marked too.
        - A notification without a workspace matches every `workspace`, and is then read in all of
          them.
        - Open pages get a `state` frame for each notification, and your backend gets one
          `notification.read` webhook for every 100.
        - Every 16 notifications count as one more request toward `HERALD_USER_REQUEST_LIMIT`.
        - If you get a 503, retry to mark the rest.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/Read'}
      responses:
        '200': {$ref: '#/components/responses/Counts'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/seen:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: markSeen
      tags: [Inbox]
      summary: Mark notifications as seen
      description: |
        Tells Herald that the user has looked at their inbox. This clears the `unseen` count, and so
        the badge, but doesn't mark anything as read.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/UpToBody'}
      responses:
        '200': {$ref: '#/components/responses/Counts'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/ack:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: acknowledge
      tags: [Inbox]
      summary: Acknowledge notifications
      description: |
        Sends an [ack](protocol.md#acknowledge-notifications), which tells Herald that this device
        has received a range of notifications. By default, an ack cancels their fallbacks.

        An ack never reaches beyond the user's newest notification.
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
                upTo:
                  $ref: '#/components/schemas/Id'
                  description: The highest ID that this device has received.
                after:
                  type: [integer, 'null']
                  format: int64
                  description: Acknowledges only the IDs above this one.
                  x-omitempty: true
                hidden:
                  type: [boolean, 'null']
                  description: |
                    Set this to `true` if the page has received the notifications but isn't showing
                    them. A hidden ack doesn't cancel Web Push or email.
                  x-omitempty: true
            examples:
              upTo:
                value: {upTo: 1764000000018}
      responses:
        '200':
          description: The notifications are acknowledged.
          content:
            application/json:
              schema:
                type: object
                required: [acknowledged]
                properties:
                  acknowledged: {$ref: '#/components/schemas/Id'}
              examples:
                upTo:
                  value: {acknowledged: 1764000000018}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/state:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: markNotifications
      tags: [Inbox]
      summary: Set read or archived state
      description: |
        Marks up to 100 individual notifications as read, unread, archived or not archived. Send
        `read`, `archived` or both. Herald ignores the IDs of notifications that no longer exist.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/MarksBody'}
      responses:
        '200': {$ref: '#/components/responses/Counts'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/action:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: takeAction
      tags: [Inbox]
      summary: Record a click on a button
      description: |
        Records which of a notification's [buttons](buttons.md) the user has chosen. A user can take
        only one action for each notification, and repeating the same action changes nothing.

        The first action marks the notification as read and increases its `rev`. The user's open
        pages get an `update` frame. If the notification was unread, they also get a `state` frame,
        and your backend gets the `notification.read` webhook if you have enabled it.

        From then on, the notification has `action` in frames, lists and receipts. Editing the
        notification or marking it as unread doesn't undo that.

        | Status | Cause |
        |---|---|
        | 400 | The message has no action with this ID. |
        | 404 | The notification is ephemeral, has expired, or was trimmed, recalled or replaced. |
        | 409 | The user has already taken a different action. The response names it, even if an edit has removed the message's buttons since. |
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
                id: {$ref: '#/components/schemas/Id'}
                action: {$ref: '#/components/schemas/Action'}
            examples:
              accepted:
                summary: Take an action
                value: {id: 1764000000018, action: accept}
              action_taken:
                summary: Take a second action (gets a 409)
                value: {id: 1764000000018, action: decline}
      responses:
        '200':
          description: The action is recorded, either by this request or by an earlier one.
          content:
            application/json:
              schema:
                type: object
                required: [id, action, read, unread, unseen]
                properties:
                  id: {$ref: '#/components/schemas/Id'}
                  action: {$ref: '#/components/schemas/Action'}
                  read:
                    $ref: '#/components/schemas/Id'
                    description: |
                      The user's read position. Notifications up to this ID count as read.
                  unread: {$ref: '#/components/schemas/UnreadCount'}
                  unseen: {$ref: '#/components/schemas/UnseenCount'}
              examples:
                accepted:
                  value: {id: 1764000000018, action: accept, read: 0, unread: 1, unseen: 1}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409':
          description: '`action_taken`: the user has already taken a different action.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              examples:
                action_taken:
                  value:
                    type: about:blank
                    title: Conflict
                    status: 409
                    detail: 'another action was taken: "accept"'
                    error: action_taken
                    action: accept
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/mutes:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: listMutes
      tags: [Mutes]
      summary: List muted resources
      description: |
        Returns the resources, such as issues or orders, that the logged-in user has muted.
      security:
        - jwt: []
        - session: []
      parameters:
        - name: after
          in: query
          description: To get the next page, pass the value of `next` from the previous page.
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - name: workspace
          in: query
          description: |
            Returns only the mutes in this workspace, and those without a workspace. If you also
            send `about`, the workspace must match exactly.
          schema: {type: string}
        - name: about
          in: query
          description: |
            Returns only the mutes for these resources, all on one page. Repeat the parameter for up
            to 100 resources.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/Mutes'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: muteByQuery
      tags: [Mutes]
      summary: Mute a resource
      description: |
        Mutes a resource, such as an issue, so that Herald
        [skips new notifications about it](resources.md#let-users-mute-a-resource).

        A user can mute up to 10,000 resources. Beyond that, the response is a 400. A mute has no
        end time, so a request with `until` gets a 400 too.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Muted'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: unmuteByQuery
      tags: [Mutes]
      summary: Unmute a resource
      description: Removes a mute, so that the user gets new notifications about the resource again.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/MutedThingInQuery'
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Unmuted'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /inbox/mutes/{about}:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
      - $ref: '#/components/parameters/MutedThing'
    put:
      operationId: mute
      tags: [Mutes]
      summary: Mute a resource (by path)
      description: |
        Mutes a resource, so that Herald [skips new notifications about it](resources.md#let-users-mute-a-resource).
        This route takes the resource's name in the path. Prefer the route with `?about=`, which
        also works behind a proxy that decodes slashes.

        A user can mute up to 10,000 resources. Beyond that, the response is a 400. A mute has no
        end time, so a request with `until` gets a 400 too.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Muted'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: unmute
      tags: [Mutes]
      summary: Unmute a resource (by path)
      description: |
        Removes a mute. This route takes the resource's name in the path. Prefer the route with
        `?about=`, which also works behind a proxy that decodes slashes.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/ThingWorkspace'
      responses:
        '200': {$ref: '#/components/responses/Unmuted'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /preferences:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: getOwnPreferences
      tags: [Preferences]
      summary: Get preferences
      description: |
        Returns the logged-in user's [preferences](preferences.md), together with what you need to
        build your own preferences panel.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200':
          description: |
            The user's preferences, without empty fields, and the choices that a preferences panel
            can offer.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: '#/components/schemas/Preferences'
                  - type: object
                    properties:
                      extraChannels:
                        description: |
                          The configured channels other than Web Push and email. A custom channel is
                          listed only if the user is linked to it, or if it has `everyone`. Herald
                          ignores this field in a write.
                        type: array
                        items: {type: string}
                      options: {$ref: '#/components/schemas/PreferenceOptions'}
              examples:
                none:
                  value: {}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: replaceOwnPreferences
      tags: [Preferences]
      summary: Replace preferences
      description: |
        Replaces the stored preferences with the ones in the body. To change only some of them, use
        `PATCH`.

        There are two exceptions:

        - An [unsubscribe](unsubscribes.md#reference) stays, even if the body sets `email` to
          `true` for its pattern. Use `PATCH` to end it.
        - `emailSchedule`, `digestAt`, `timezone`, `pausedUntil` and `pausedDays` keep their values
          unless the body includes them.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/PreferencesBody'}
      responses:
        '200': {$ref: '#/components/responses/PreferencesResponse'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: patchOwnPreferences
      tags: [Preferences]
      summary: Update preferences
      description: |
        Changes only the preferences that the body includes. Set a field to `null` to remove it. If
        you send `muted`, it replaces the whole list.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/PreferencesPatchBody'}
      responses:
        '200': {$ref: '#/components/responses/PreferencesResponse'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /preferences/resubscribe:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: endOwnUnsubscribe
      tags: [Preferences]
      summary: Resubscribe to email
      description: |
        Ends one of the logged-in user's unsubscribes, and leaves any others in place. Herald
        restores the email choices that the unsubscribe had replaced, unless they have changed
        since.

        Because the user is making the request, it needs no extra confirmation after a spam
        complaint.
      security:
        - jwt: []
        - session: []
      requestBody:
        description: Send `workspace`, `kind` or both. The body can have at most 4 KiB.
        required: true
        content:
          application/json:
            schema:
              description: The unsubscribe to end.
              type: object
              additionalProperties: false
              properties:
                workspace:
                  type: [string, 'null']
                  description: Ends the unsubscribe in this workspace.
                  x-omitempty: true
                kind:
                  type: [string, 'null']
                  description: |
                    Ends the unsubscribe from this kind or pattern. Use `*` for the unsubscribe from
                    all email.
                  x-omitempty: true
            examples:
              ended:
                value: {kind: '*'}
      responses:
        '200':
          description: The unsubscribe that this request has ended, if there was one.
          content:
            application/json:
              schema:
                type: object
                required: [ended]
                properties:
                  ended: {$ref: '#/components/schemas/EndedUnsubscribes'}
              examples:
                ended:
                  value: {ended: [{kind: '*', at: 1764000000000, how: panel}]}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /preferences/workspaces/{workspace}:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
      - $ref: '#/components/parameters/WorkspaceId'
    get:
      operationId: getOwnWorkspacePreferences
      tags: [Preferences]
      summary: Get workspace preferences
      description: |
        Returns the preferences that the logged-in user has for one workspace. They override the
        user's general preferences.
      security:
        - jwt: []
        - session: []
      parameters:
        - $ref: '#/components/parameters/IncludeOptions'
      responses:
        '200': {$ref: '#/components/responses/StoredWorkspacePreferences'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    put:
      operationId: replaceOwnWorkspacePreferences
      tags: [Preferences]
      summary: Replace workspace preferences
      description: |
        Replaces the stored preferences for one workspace with the ones in the body. To change only
        some of them, use `PATCH`.

        There are two exceptions:

        - An [unsubscribe](unsubscribes.md#reference) stays, even if the body sets `email` to
          `true` for its pattern. Use `PATCH` to end it.
        - `emailSchedule` keeps its value unless the body includes it.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/WorkspacePreferencesBody'}
      responses:
        '200': {$ref: '#/components/responses/WorkspacePreferencesResponse'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    patch:
      operationId: patchOwnWorkspacePreferences
      tags: [Preferences]
      summary: Update workspace preferences
      description: |
        Changes only the preferences for this workspace that the body includes. Set a field to
        `null` to remove it.
      security:
        - jwt: []
        - session: []
      requestBody: {$ref: '#/components/requestBodies/WorkspacePreferencesPatchBody'}
      responses:
        '200': {$ref: '#/components/responses/WorkspacePreferencesResponse'}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /push/key:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: getPushKey
      tags: [Web Push]
      summary: Get the Web Push public key
      description: |
        Returns the key that a page passes to `PushManager.subscribe` as `applicationServerKey`. You
        can also use this route to check whether Herald still has a subscription.
      parameters:
        - name: subscription
          in: query
          description: |
            The ID of a subscription to check. The ID is the first 12 bytes of the SHA-256 hash of
            the subscription's endpoint, in base64url.
          schema: {type: string}
      security:
        - jwt: []
        - session: []
      responses:
        '200':
          description: The public key.
          content:
            application/json:
              schema:
                type: object
                required: [key]
                properties:
                  key:
                    type: string
                    description: 'The `applicationServerKey`: a P-256 public key, in base64url.'
                  subscribed:
                    type: boolean
                    description: |
                      Whether the user still has the subscription. It is only present if you sent
                      `subscription`.
              examples:
                key:
                  value:
                    key: >-
                      BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /push/subscriptions:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    post:
      operationId: subscribePush
      tags: [Web Push]
      summary: Subscribe a browser to Web Push
      description: |
        Saves a browser's subscription, so that Herald can send it [push notifications](push.md).
        Sending the same subscription again renews it. A user can have ten subscriptions, and an
        eleventh replaces the oldest.

        **Which endpoints are allowed**

        The endpoint's host must be in `HERALD_PUSH_HOSTS`. To use a local mock, add `127.0.0.1` to
        that setting. Apart from that, the gateway connects only to public addresses. It doesn't
        follow redirects, and it uses `HTTPS_PROXY` if you have set it.

        **What the browser receives**

        - If the message has no title, the title is "New notification". A digest has a title such as
          "Ana commented (+4)".
        - The text is shortened to about 2,500 bytes.
        - If the push service is busy or down, Herald retries for a day.
        - If the device is offline, the push service keeps the push notification until its `ttl`
          ends, or for a day if it has no `ttl`.
      security:
        - jwt: []
        - session: []
      requestBody:
        description: The browser's `PushSubscription`, as `JSON.stringify` writes it.
        required: true
        content:
          application/json:
            schema:
              description: A push subscription.
              type: object
              required: [endpoint, keys]
              properties:
                endpoint:
                  description: |
                    The subscription's URL at the push service. Its host must be in
                    `HERALD_PUSH_HOSTS`.
                  type: string
                  format: uri
                  maxLength: 2048
                expirationTime:
                  type: [number, 'null']
                  description: When the subscription expires, in Unix milliseconds.
                  x-omitempty: true
                keys:
                  description: |
                    The keys with which Herald encrypts push notifications for this browser.
                  type: object
                  required: [p256dh, auth]
                  properties:
                    p256dh: {type: string, description: 'A P-256 public key, in base64url.'}
                    auth:
                      type: string
                      description: 'The authentication secret: 16 bytes, in base64url.'
                locale:
                  type: [string, 'null']
                  description: |
                    The language of this browser's push notifications, as a language tag or
                    [a system locale](#section/Data-formats/Locales).
                  x-omitempty: true
            examples:
              subscription:
                summary: Subscribe
                value:
                  endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                  expirationTime: null
                  keys:
                    p256dh: >-
                      BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                    auth: BTBZMqHH6r4Tts7J_aSIgg
              ignored:
                summary: Subscribe with an invalid locale (gets a warning)
                value:
                  endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                  keys:
                    p256dh: >-
                      BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                    auth: BTBZMqHH6r4Tts7J_aSIgg
                  locale: not a tag
      responses:
        '200':
          description: |
            The browser is subscribed, but Herald has ignored `locale` because it isn't a language
            tag.
          content:
            application/json:
              schema:
                type: object
                required: [ok, warnings]
                properties:
                  ok: {const: true, type: boolean}
                  warnings:
                    type: array
                    items: {type: string}
                    description: Why Herald ignored `locale`.
              examples:
                ignored:
                  value: {ok: true, warnings: ['locale is ignored: it must be a string']}
        '204':
          description: The browser is subscribed.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: unsubscribePush
      tags: [Web Push]
      summary: Unsubscribe a browser from Web Push
      description: |
        Deletes one of the logged-in user's subscriptions, so that the browser gets no more push
        notifications.
      security:
        - jwt: []
        - session: []
      requestBody:
        description: Only `endpoint` is needed, but you can also send the whole `PushSubscription`.
        required: true
        content:
          application/json:
            schema:
              description: The subscription to delete.
              type: object
              required: [endpoint]
              properties:
                endpoint:
                  type: string
                  minLength: 1
                  description: The endpoint of the subscription to delete.
            examples:
              endpoint:
                value: {endpoint: 'https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk'}
      responses:
        '204':
          description: The subscription no longer exists.
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /push/replacement:
    post:
      operationId: replacePushSubscription
      tags: [Web Push]
      summary: Replace a changed subscription
      description: |
        A service worker calls this when the browser has replaced its push subscription with a new
        one.

        A service worker doesn't have the user's token, so `keys.auth` of the old subscription
        serves as the credential. Like any other rejected credential, a wrong value counts toward
        the limit for the client's IP address.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [userId, old, new]
              properties:
                userId: {type: string, description: The ID of the user who owns the subscription.}
                old: {type: object, description: The `PushSubscription` that Herald has stored.}
                new: {type: object, description: The `PushSubscription` that replaces it.}
                checkLogin:
                  type: boolean
                  description: |
                    Checks that the user is still logged in, if the subscription was made with your
                    app's login (`HERALD_AUTH_URL`). Herald ends the subscription if the request's
                    cookies no longer log that user in, and suspends it if it can't be sure.

                    Herald ignores this field if the request has a token, or doesn't have an allowed
                    `Origin`.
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
          description: The subscription is replaced, but it is suspended or has been ended.
          content:
            application/json:
              schema:
                type: object
                minProperties: 1
                properties:
                  suspended:
                    const: true
                    description: |
                      Present if the subscription gets no push notifications until a page renews it.
                    type: boolean
                  ended:
                    const: true
                    description: Present if `checkLogin` has ended the subscription.
                    type: boolean
        '204':
          description: The subscription is replaced.
        '400': {$ref: '#/components/responses/BadRequest'}
        '404':
          description: |
            `not_found`: the user has no such subscription, or `keys.auth` doesn't match.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              examples:
                unknown:
                  value:
                    type: about:blank
                    title: Not Found
                    status: 404
                    detail: old is not one of this user's push subscriptions
                    error: not_found
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /push/read:
    post:
      operationId: markPushRead
      tags: [Web Push]
      summary: Mark a clicked push notification as read
      description: |
        A service worker calls this when the user has clicked a push notification, and neither an
        open page nor a cookie can mark the notification as read.

        A service worker doesn't have the user's token, so `keys.auth` of the browser's
        subscription serves as the credential. Like any other rejected credential, a wrong value
        counts toward the limit for the client's IP address. A request with the right value counts
        toward the user's request limit.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [userId, subscription, id]
              properties:
                userId: {type: string, description: The ID of the user who owns the subscription.}
                subscription: {type: object, description: The `PushSubscription` that Herald has stored.}
                id:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740992
                  description: The ID of the notification.
            examples:
              unknown:
                value:
                  userId: '42'
                  subscription:
                    endpoint: https://updates.push.services.mozilla.com/wpush/v2/gAAAAABk
                    keys:
                      p256dh: >-
                        BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4
                      auth: BTBZMqHH6r4Tts7J_aSIgg
                  id: 1764000000000
      responses:
        '204':
          description: The notification is read, or the user has no notification with this ID.
        '400': {$ref: '#/components/responses/BadRequest'}
        '404':
          description: |
            `not_found`: the user has no such subscription, `keys.auth` doesn't match, or the
            subscription is suspended.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              examples:
                unknown:
                  value:
                    type: about:blank
                    title: Not Found
                    status: 404
                    detail: subscription is not one of this user's active push subscriptions
                    error: not_found
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/NotJSON'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /sessions/current:
    parameters:
      - $ref: '#/components/parameters/HeraldUser'
    get:
      operationId: getCurrentSession
      tags: [Current session]
      summary: Get the current session
      description: |
        Returns the session that the request's cookie belongs to. A request with a JWT gets a 404.

        If another program manages the sessions, the response has only `handle`, `userId` and
        `expiresAt`. It has no `expiresAt` if the session never expires, or if your app checks the
        login (`HERALD_AUTH_URL`).
      security:
        - session: []
      responses:
        '200':
          description: The current session.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CurrentSession'}
              examples:
                session:
                  value:
                    handle: 6c1f0f9a8b7c6d5e4f3a2b1c0d9e8f7a5f1d0d3b7c1e4a6f9b2c8d7e6f5a4b3c
                    userId: '42'
                    createdAt: '2026-01-30T09:35:00Z'
                    lastUsedAt: '2026-01-30T09:35:00Z'
                    expiresAt: '2026-01-31T09:35:00Z'
                    absoluteExpiresAt: '2026-03-01T09:35:00Z'
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
    delete:
      operationId: logOut
      tags: [Current session]
      summary: Log out
      description: |
        Revokes the session of every session cookie in the request. Herald closes those sessions'
        connections on every node with code 4002, and ends their push subscriptions.

        A request with a JWT gets a 404. If your app checks the login (`HERALD_AUTH_URL`), the
        response is a 409.
      security:
        - session: []
      responses:
        '200':
          description: The user is logged out.
          headers:
            Set-Cookie:
              description: Deletes the session cookie.
              required: true
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Revoked'}
              examples:
                one:
                  value: {revoked: 1}
        '400': {$ref: '#/components/responses/BadBrowserRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/ForeignOrigin'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/ForeignSessions'}
        '429': {$ref: '#/components/responses/RateLimited'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /health:
    get:
      operationId: getHealth
      tags: [Health]
      summary: Get a node's health report
      description: |
        Returns the state of this node, of Redis and of each channel, for people to read. The status
        is 200 as long as the process is running, so point load balancers at `/health/ready`
        instead.
      security: []
      responses:
        '200':
          description: The node's state.
          content:
            application/json:
              schema:
                type: object
                required: [status, version, uptimeSeconds, subscribed, draining, connections, users, redis]
                properties:
                  status:
                    description: |
                      A ready node has `ok` or `memory_full`. Otherwise, this is the `error` code
                      that `/health/ready` returns.
                    enum: [ok, draining, unavailable, memory_full]
                  version: {type: string, description: The gateway's version.}
                  uptimeSeconds:
                    type: integer
                    format: int64
                    description: How many seconds the node has been running.
                  subscribed:
                    type: boolean
                    description: Whether the node is receiving messages on its Redis subscription.
                  draining: {type: boolean, description: Whether the node is shutting down.}
                  connections:
                    type: integer
                    format: int64
                    description: The number of open connections to this node.
                  users:
                    type: integer
                    format: int64
                    description: The number of users who are connected to this node.
                  redis:
                    description: A summary of Redis's health. `/health/redis` has the details.
                    type: object
                    required: [status, ageSeconds, warnings]
                    properties:
                      status:
                        enum: [ok, unavailable, unknown, memory_full]
                        description: The state of Redis.
                      detail:
                        type: string
                        description: What to do if the status is `memory_full`.
                      ageSeconds:
                        type: number
                        description: How many seconds ago the node last checked Redis.
                      warnings:
                        type: integer
                        format: int64
                        description: The number of warnings that `/health/redis` lists.
                      sickShards: {$ref: '#/components/schemas/SickShards'}
                  writes:
                    enum: [protected, unprotected, blocked]
                    description: |
                      Whether requests wait for a Redis replica, so that a failover cannot lose their
                      changes. It is absent with `HERALD_WAIT_REPLICAS=0`, with `HERALD_DATA` and with
                      the embedded Redis. `blocked` means that a replica has dropped out, and that
                      writes get 503 until the Sentinels rule out a failover. The node stays ready in
                      all states.
                  writesCause:
                    type: string
                    description: Why writes are `unprotected` or `blocked`. It is absent otherwise.
                  sessionRedis:
                    enum: [ok, unavailable]
                    description: |
                      Whether the node can read your app's sessions. It is present if you have set
                      `HERALD_SESSION_REDIS_URL`. The node stays ready in both states.
                  sessionRedisCause:
                    type: string
                    description: Why the sessions cannot be read. It is present while `sessionRedis` is `unavailable`.
                  login:
                    description: |
                      The state of the login checks against your app. It is present if you have set
                      `HERALD_AUTH_URL`. The node stays ready in every state.
                    type: object
                    required: [status]
                    properties:
                      status:
                        description: |
                          - `ok`: the checks are keeping up.
                          - `late`: the checks of open connections are behind, so logouts take
                            effect late.
                          - `busy`: new logins have to wait.
                        enum: [ok, late, busy]
                      detail: {type: string, description: What you can change to fix it.}
                  ceilings:
                    description: |
                      The capacity limits that have delayed work on this node for 10 seconds. It is
                      absent if there are none.
                    type: array
                    items:
                      type: object
                      required: [pool, limit, problem, detail, advice]
                      properties:
                        pool:
                          type: string
                          description: |
                            The work that is delayed: `login-checks`, `new-logins`, or the name of a
                            channel.
                        limit:
                          enum: [slots, rate]
                          description: |
                            `slots` means that the node is already doing as much of this work at
                            once as it may. `rate` means that a configured rate is used up.
                        setting:
                          type: string
                          description: The environment variable that raises the limit.
                        suggested:
                          type: integer
                          format: int64
                          description: A value to try for that setting.
                        problem:
                          type: string
                          description: What people notice, such as late logouts.
                        detail:
                          type: string
                          description: More about the limit that was reached.
                        advice: {type: string, description: What you can do about it.}
                  sending:
                    description: |
                      Present only if sending was paused with `POST /sending/pause`, if this node
                      runs with `HERALD_SENDING=paused`, or if the node can't read whether sending
                      is paused.
                    type: object
                    required: [status, detail]
                    properties:
                      status:
                        enum: [paused, failing]
                        description: |
                          `paused` if sending is paused, or `failing` if the node can't read whether
                          it is.
                      detail: {type: string, description: An explanation of the status.}
                  data:
                    description: |
                      The state of the Redis server that the gateway runs itself. It is present if
                      you use `--data`.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [ok, starting, loading, disk_full, restarting, unwritable, missing, rewriting]
                        description: |
                          - `ok`: Redis is working.
                          - `starting`: Redis is starting.
                          - `loading`: Redis is loading its data.
                          - `disk_full`: the data directory's disk is full.
                          - `restarting`: Redis has stopped, and the gateway is restarting it.
                          - `unwritable`: the disk is read-only or failing.
                          - `missing`: the data directory was removed, replaced or made
                            inaccessible.
                          - `rewriting`: Redis is writing its data again, because its files were
                            deleted or changed, or persistence was turned off.
                      detail: {type: string, description: Why the gateway isn't ready.}
                      percent:
                        type: integer
                        description: The percentage of the data that Redis has loaded.
                  webpush:
                    description: The state of the Web Push channel.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [ok, failing, paused]
                        description: Whether the channel is working.
                      reply:
                        type: string
                        description: |
                          The last error from a push service, with sensitive parts masked.
                      at:
                        type: string
                        format: date-time
                        description: When the latest failure happened.
                      nextProbeAt: {$ref: '#/components/schemas/NextProbeAt'}
                      waiting:
                        $ref: '#/components/schemas/QueueLength'
                        description: |
                          The number of messages in the channel's queue on all nodes, including
                          retries and resends. It is absent while the queue is empty.
                      oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
                  webhook:
                    description: The state of webhooks. It is present if webhooks are configured.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [ok, failing, disabled]
                        description: |
                          Whether webhooks are working. `disabled` means that the node sends only
                          one event a minute until your endpoint accepts one.
                      since:
                        type: string
                        format: date-time
                        description: When the first failure happened.
                      pausedUntil:
                        type: string
                        format: date-time
                        description: When the pause that your endpoint asked for ends.
                      reply:
                        type: string
                        description: |
                          The status of your endpoint's last response. It never includes the
                          response's body.
                      at:
                        type: string
                        format: date-time
                        description: When the latest failure happened.
                      nextProbeAt: {$ref: '#/components/schemas/NextProbeAt'}
                      waiting:
                        $ref: '#/components/schemas/QueueLength'
                        description: |
                          The number of messages in the channel's queue on all nodes, including
                          retries and resends. It is absent while the queue is empty.
                      oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
                  mobile:
                    description: |
                      The state of mobile push. It is present if mobile apps are configured.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [ok, failing, paused]
                        description: Whether the channel is working.
                      reply:
                        type: string
                        description: The last error from a push service, with the name of the app.
                      at:
                        type: string
                        format: date-time
                        description: When the latest failure happened.
                      nextProbeAt: {$ref: '#/components/schemas/NextProbeAt'}
                      waiting:
                        $ref: '#/components/schemas/QueueLength'
                        description: |
                          The number of messages in the channel's queue on all nodes, including
                          retries and resends. It is absent while the queue is empty.
                      oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
                      apps:
                        type: object
                        additionalProperties: {type: string}
                        description: The reason why each paused app is paused, by the app's name.
                  email:
                    description: |
                      The state of the email channel. It is present if email is configured.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [ok, failing, paused]
                        description: Whether the channel is working.
                      reply:
                        type: string
                        description: The mail server's reply, with email addresses masked.
                      at:
                        type: string
                        format: date-time
                        description: When the latest failure happened.
                      nextProbeAt: {$ref: '#/components/schemas/NextProbeAt'}
                      waiting:
                        $ref: '#/components/schemas/QueueLength'
                        description: |
                          The number of messages in the channel's queue on all nodes, including
                          retries and resends. It is absent while the queue is empty.
                      oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
                  preferences:
                    description: |
                      Present while messages wait because your app doesn't return their users'
                      preferences from `HERALD_RECIPIENTS_URL`.
                    type: object
                    required: [status]
                    properties:
                      status:
                        enum: [paused]
                        description: These users' messages are paused.
                      reply:
                        type: string
                        description: Why the last request to your app failed.
                      at:
                        type: string
                        format: date-time
                        description: When that request failed.
                  channels:
                    description: |
                      The state of each custom channel, by its name. It is present if you have
                      declared any in `HERALD_CHANNELS_FILE`.
                    type: object
                    additionalProperties:
                      type: object
                      required: [status]
                      properties:
                        status:
                          enum: [ok, failing, paused]
                          description: Whether the channel is working.
                        reply:
                          type: string
                          description: |
                            The last error. It never includes the body of your app's response.
                        at:
                          type: string
                          format: date-time
                          description: When the latest failure happened.
                        nextProbeAt: {$ref: '#/components/schemas/NextProbeAt'}
                        waiting:
                          $ref: '#/components/schemas/QueueLength'
                          description: |
                            The number of messages in the channel's queue on all nodes, including
                            retries and resends. It is absent while the queue is empty.
                        oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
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
                    redis: {status: ok, ageSeconds: 1.5, warnings: 0}
        default: {$ref: '#/components/responses/OtherError'}
  /health/live:
    get:
      operationId: getLiveness
      tags: [Health]
      summary: Check that a node is running
      description: |
        Responds with 200 as long as the process is running. Use it as a liveness probe, to decide
        when to restart a node.
      security: []
      responses:
        '200':
          description: The process is running.
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {const: ok}
              examples:
                alive:
                  value: {status: ok}
        default: {$ref: '#/components/responses/OtherError'}
  /health/ready:
    get:
      operationId: getReadiness
      tags: [Health]
      summary: Check that a node is ready
      description: |
        Tells a load balancer whether to send clients to this node. Use it as a readiness probe. A
        node that is starting becomes ready once it has tried to read the keys for resume tickets.

        If Redis has one of these problems, the node becomes unready, and `detail` and the log name
        the cause within three seconds:

        - Redis is unreachable, has reached `maxclients`, has no primary, or has an untrusted
          certificate.
        - Redis rejects the password, or denies access to keys, channels or essential commands.
        - Redis is a replica, or rejects writes (`MISCONF`, or too few replicas).
        - Redis lacks the commands of Redis 6.2, or doesn't match the scheme of `REDIS_URL`.

        New streams then get a 503 too, unless the node can still read from Redis.

        With `--data`, a node is also unready while its Redis is loading or restarting, and while
        the disk is full.
      security: []
      responses:
        '200':
          description: |
            The node is ready. It is receiving messages from Redis, Redis accepts writes, and the
            node isn't shutting down.
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {const: ok}
                  sickShards: {$ref: '#/components/schemas/SickShards'}
              examples:
                ready:
                  value: {status: ok}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
  /health/redis:
    get:
      operationId: getRedisHealth
      tags: [Health]
      summary: Get Redis's health report
      description: |
        Returns Redis's figures for memory, persistence and replication, with warnings about
        anything that you should change. A field is absent if your Redis server doesn't report that
        value.
      security: []
      responses:
        '200':
          description: Redis is responding.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RedisHealth'}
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
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/OtherError'}
webhooks:
  notification.unacked:
    post:
      operationId: onNotificationUnacked
      tags: [Webhooks]
      summary: A notification's fallback is due
      description: |
        Herald sends this event when a notification's [fallback](fallbacks.md) includes the
        `webhook` channel and becomes due, by default because no device has acknowledged the
        notification in time. Use it to reach the user in a way of your own.

        - Before each attempt, Herald checks again that the event is still needed. At that point, an
          ack alone no longer cancels it.
        - A retry keeps the same `webhook-id`, but has your latest edits. For a group, it also
          includes later events that have no fallback of their own.
        - If a digest's `count` is larger than its list of notifications, read the user's inbox to
          get the rest.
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
                type: {const: notification.unacked}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId, id, notification]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
                    id: {$ref: '#/components/schemas/Id'}
                    notification: {$ref: '#/components/schemas/NotificationFrame'}
                    digest:
                      description: |
                        Present only if the event is a digest. `id` and `notification` then describe
                        the newest notification in the digest.
                      type: object
                      required: [window, count, notifications]
                      properties:
                        window:
                          $ref: '#/components/schemas/Id'
                          description: The digest's ID, which stays the same in a retry.
                        count:
                          type: integer
                          format: int64
                          minimum: 1
                          description: The total number of notifications in the digest.
                        notifications:
                          description: |
                            The notifications in the digest, newest first. The list has as many as
                            fit in 64 KiB, with a minimum of one and a maximum of 50. If they don't
                            all fit, Herald keeps locked and urgent notifications first, and then
                            some of each kind.
                          type: array
                          items: {$ref: '#/components/schemas/NotificationFrame'}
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
                      message: {text: Your parcel is on its way}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  notification.read:
    post:
      operationId: onNotificationRead
      tags: [Webhooks]
      summary: Notifications were read
      description: |
        Herald sends this event once for each request that marks notifications as read. That
        includes your backend's requests, and requests that select by workspace or kind, which cause
        one event for every 100 notifications. Marking a notification as unread sends no event.

        The event has either `ids`, or `upTo` and `count`.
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
                type: {const: notification.read}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
                    ids:
                      description: The IDs of the notifications that were unread and are now read.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items: {$ref: '#/components/schemas/Id'}
                    things:
                      type: array
                      items: {$ref: '#/components/schemas/WebhookThing'}
                      description: |
                        The resources that the notifications in `ids` are about. It leaves out
                        notifications that have no `about`, or that have been trimmed from the
                        inbox. An event with `upTo` doesn't have this field.
                    upTo:
                      $ref: '#/components/schemas/Id'
                      description: All notifications up to this ID are now read.
                    count:
                      type: integer
                      format: int64
                      minimum: 0
                      description: |
                        How many of those notifications were unread and not archived until now. It
                        can be 0.
                  oneOf:
                    - title: Individual notifications
                      required: [ids]
                    - title: Up to an ID
                      required: [upTo, count]
            examples:
              marked:
                summary: Individual notifications
                value:
                  type: notification.read
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42', ids: [1764000000017, 1764000000018]}
              upTo:
                summary: Everything up to an ID
                value:
                  type: notification.read
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42', upTo: 1764000000018, count: 12}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  notification.expired:
    post:
      operationId: onNotificationExpired
      tags: [Webhooks]
      summary: Unread notifications expired
      description: |
        Herald sends this event when notifications expire while they are unread and not archived. It
        comes about 10 seconds after their `ttl` ends, or up to an hour after the retention period
        ends.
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
                type: {const: notification.expired}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId, ids]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
                    ids:
                      description: The IDs of the notifications that have expired.
                      type: array
                      minItems: 1
                      maxItems: 100
                      items: {$ref: '#/components/schemas/Id'}
                    things:
                      type: array
                      items: {$ref: '#/components/schemas/WebhookThing'}
                      description: |
                        The resources that those notifications are about. It leaves out
                        notifications that have no `about`.
            examples:
              expired:
                value:
                  type: notification.expired
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42', ids: [1764000000017]}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  notification.action:
    post:
      operationId: onNotificationAction
      tags: [Webhooks]
      summary: A user clicked a button
      description: |
        Herald sends this event when a user chooses one of a notification's [buttons](buttons.md).
        Before you act on it, check that the user is still allowed to do what they chose.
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
                type: {const: notification.action}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId, id, action, notification]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
                    id: {$ref: '#/components/schemas/Id'}
                    action: {$ref: '#/components/schemas/Action'}
                    notification: {$ref: '#/components/schemas/NotificationFrame'}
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
                      message: {title: Join Roadmap, actions: [{id: accept, label: Accept}]}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  user.online:
    post:
      operationId: onUserOnline
      tags: [Webhooks]
      summary: A user came online
      description: |
        Herald sends this event 5 to 10 seconds after a user opens their first connection, if they
        are still connected then.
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
                type: {const: user.online}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
            examples:
              online:
                value:
                  type: user.online
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42'}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  user.offline:
    post:
      operationId: onUserOffline
      tags: [Webhooks]
      summary: A user went offline
      description: |
        Herald sends this event 5 to 10 seconds after a user's last connection closes, if they
        haven't reconnected by then.

        This covers the connections on all nodes, including a node that crashes. Reloading a page or
        restarting a gateway doesn't cause an event.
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
                type: {const: user.offline}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
            examples:
              offline:
                value:
                  type: user.offline
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42'}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  contact.bounced:
    post:
      operationId: onContactBounced
      tags: [Webhooks]
      summary: An email address was suppressed
      description: |
        Herald sends this event when it [suppresses](bounces.md) a user's email address after a
        permanent bounce. Use it to ask the user for a new address.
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
                type: {const: contact.bounced}
                timestamp: {$ref: '#/components/schemas/EventTime'}
                data:
                  description: The details of the event.
                  type: object
                  required: [userId, email, detail]
                  properties:
                    userId: {$ref: '#/components/schemas/UserId'}
                    email: {type: string, description: The address that bounced.}
                    detail:
                      type: string
                      description: The reason for the bounce, with email addresses masked.
            examples:
              bounced:
                value:
                  type: contact.bounced
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data: {userId: '42', email: ana@example.com, detail: 550 5.1.1 User unknown}
      responses:
        2XX: {$ref: '#/components/responses/EventTaken'}
  channel.message:
    post:
      operationId: onChannelMessage
      tags: [Webhooks]
      summary: A message is due on a custom channel
      description: |
        Herald sends this request when your app should deliver a message on a custom channel, such
        as Slack or SMS. Herald has already applied the user's preferences, mutes and quiet hours.

        The request goes to the channel's `url` in `HERALD_CHANNELS_FILE`, not to your webhook URL.
        It is signed like a webhook, with the channel's `secret`. Respond within 10 seconds.

        | Your response | What Herald does |
        |---|---|
        | 2xx | Records the message as sent. |
        | 410 | Skips the message, because the user has no receiver. The user stays linked. |
        | 413 | Sends each half of a digest as a message of its own. For a single notification, treats it like 422. |
        | 422 | Doesn't retry, and lists the message on the failures page. |
        | 400 | Treats it like 422. After five 400s without a success, it keeps further messages and pauses the channel, unless all belong to one workspace. |
        | 429 | Retries only this message, after `Retry-After` or 10 seconds. The channel doesn't count as failing. |
        | 3xx, another 4xx, 502, 503 or no connection | Pauses the channel for all users, keeps its messages, and probes at least every five minutes until your app accepts one. |
        | Another 5xx, or a timeout | Retries this message with backoff. |

        Respond to a bad signature with 401.
      security: []
      parameters:
        - name: webhook-id
          in: header
          required: true
          description: |
            The message's ID, which is the same in every attempt. Ignore a message whose ID you have
            already delivered. Another channel, a resend and a group's newer event each get a new
            ID.
          schema: {type: string, pattern: '^[A-Za-z0-9_-]+$'}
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
                type: {const: channel.message}
                timestamp:
                  type: string
                  format: date-time
                  description: The time of this attempt.
                data:
                  description: The message and its recipient.
                  type: object
                  required: [channel, userId, urgency, title, text, count, notifications]
                  properties:
                    channel: {type: string, description: The name of the custom channel.}
                    userId: {$ref: '#/components/schemas/UserId'}
                    workspace:
                      type: string
                      description: |
                        The workspace (tenant) that the message belongs to. A digest never
                        covers several workspaces.
                    locale:
                      type: string
                      description: |
                        The user's language, from their link or else from their contact. It is
                        absent if neither has one.
                    urgency:
                      enum: [low, normal, high]
                      description: How urgent the message is.
                    title:
                      type: string
                      description: |
                        The translated title, as in a push notification. It is plain text that can
                        come from your users, so escape it for your provider.
                    text:
                      type: string
                      description: The translated text. Like `title`, it is plain and unescaped.
                    url:
                      type: string
                      description: |
                        The link to open. Herald resolves a relative URL as it does in emails.
                    count:
                      type: integer
                      format: int64
                      minimum: 1
                      description: The number of notifications in a digest, and otherwise 1.
                    notifications:
                      description: |
                        The notifications, newest first. The list has as many as fit in 64 KiB, with
                        a maximum of 50, so it can be shorter than `count` or empty.
                      type: array
                      maxItems: 50
                      items: {$ref: '#/components/schemas/NotificationFrame'}
            examples:
              sms:
                value:
                  type: channel.message
                  timestamp: '2026-05-04T09:30:00.123Z'
                  data:
                    channel: sms
                    userId: '42'
                    locale: en
                    urgency: normal
                    title: Order 17
                    text: Your parcel is on its way
                    count: 1
                    notifications:
                      - type: notification
                        id: 1764000000018
                        prev: 1764000000017
                        ts: 1764000000018
                        kind: order.shipped
                        message: {title: Order 17, text: Your parcel is on its way}
      responses:
        2XX:
          description: Your app has delivered the message. The table above has the other statuses.
components:
  securitySchemes:
    apiKey:
      type: http
      scheme: bearer
      description: |
        For backends. Send the secret of one of the keys in `HERALD_API_KEYS`. That setting can also
        limit a key to certain scopes.
    jwt:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: |
        For users and backends. Every token needs an `exp` claim.

        - A user's token has the user's ID in `sub`.
        - A backend's token names its scopes in `scope`, or in the claim that
          `HERALD_JWT_SCOPE_CLAIM` selects. Write them as a space-separated string or as an array.
          They count only if `HERALD_JWT_BACKENDS` allows it.

        If a token gets a 401, `detail` names the first problem that Herald found.

        **Validation rules**

        | Part | Rule |
        |---|---|
        | The whole token | It can have at most 16 KiB, and can't have `crit` or duplicate fields. |
        | `alg` | It must match the key. Herald supports HS, RS, PS and ES with 256, 384 or 512 bits, and EdDSA. |
        | `kid` | It selects a configured key, or else a key fetched from your identity provider. If `kid` is absent, empty or `null`, Herald tries up to eight keys: the configured ones in order, and then each key set's keys, newest first. |
        | `typ` | It must be absent, `JWT`, `at+jwt` or `okta-internal-at+jwt`. Case doesn't matter, and the value can begin with `application/`. |
        | `exp`, `nbf`, `iat` | They can have fractions, and Herald allows a clock difference of `HERALD_JWT_LEEWAY`. `nbf` and `iat` can be absent or `null`. |
        | `aud` | If `HERALD_JWT_AUDIENCE` is set to anything but `*`, it must be or contain one of those values, whichever key signed the token. |
        | The user ID | It must be a string or an unsigned 64-bit integer. |
        | A claim that you name in a setting | Herald looks for a claim with exactly that name, such as `cognito:username`. If there is none, it reads the name as a path, such as `data.user.id`. |
        | `HERALD_JWT_REQUIRE` | Strings must match exactly. Numbers and booleans are compared as they are written in the token. An array matches if any element does. |
        | A fetched key | It must be a public RSA (2,048 bits or more), P-256, P-384, P-521 or Ed25519 key. Its `use` and `key_ops` must be absent or allow signatures. Herald ignores other keys. |
        | A fetched RSA key without `alg` | It verifies all RS and PS algorithms. |
        | A fetched key without `kid` | It verifies only tokens that have no `kid`. |

        **Which tokens have scopes**

        An identity provider may let a user ask for any scope, so `HERALD_JWT_BACKENDS` decides
        whose scopes count. These rules apply whichever key signed the token. If they take away a
        scope that the route needs, the response is a 403 whose `detail` says why.

        | `HERALD_JWT_BACKENDS` | Tokens whose scopes count |
        |---|---|
        | Not set, or `off` | None. |
        | A list of subjects, separated by commas | Only tokens whose `sub` is in the list, whatever other claims they have. List only subjects that no user can obtain. |
        | `*` | All tokens. |

        **After a logout**

        After you [log a user out everywhere](#tag/Sessions/operation/logoutUser) or erase them,
        their tokens get a 401 on every route if their `iat` is before that time.
        `HERALD_JWT_LEEWAY` doesn't apply to this comparison. Tokens without `iat` get a 401 only on
        the routes for users, for 30 days after a logout. An erasure spares them.

        **Configured keys**

        To configure a public key, write `KID=RS256:@public.pem`, or give the PEM text itself with
        `\n` for line breaks. To read a secret from a file, write `KID=HS256:@secret.txt`. If that
        file has a byte order mark or surrounding whitespace, Herald accepts both the trimmed secret
        and the file's exact bytes.

        **Keys from an identity provider**

        - The URLs of issuers and key sets must use HTTPS, except on localhost, and must not
          redirect.
        - The discovery document must name the issuer that you configured, apart from a trailing
          slash. A token's `iss` must match the document exactly.
        - The nodes share the provider's keys, and refresh them after 5 minutes. When a token has an
          unknown key, they refresh sooner, but at most every 10 seconds.
        - A key that the provider withdraws stops working within 7 minutes. An empty key set
          withdraws all keys.
        - If the gateway can't get any keys, it still starts, and tokens get a 503 instead of a 401.
    session:
      type: apiKey
      in: cookie
      name: sid
      description: |
        For users. The cookie's value is the `sessionId` of a session, and you can rename the cookie
        with `HERALD_SESSION_COOKIE`. A request that changes something must also have an allowed
        `Origin` header.

        A `sessionId` has 256 random bits. The session's `handle` is the SHA-256 hash of the ID's 64
        digits, in hexadecimal.

        **Your app's login**

        If you set `HERALD_AUTH_URL`, any cookies that [your app recognizes](login-cookies.md) count
        as a session. Herald asks your app only if the request has no token and no live session, so
        your app's cookie can also be named `sid`. The user ID that your app returns must be a
        string or an unsigned 64-bit integer, and `0` is a valid ID. All nodes share the cached
        result.

        **Sessions that another program manages**

        If you set `HERALD_SESSION_FORMAT`, Herald reads [another program's sessions](sessions.md)
        from Redis:

        | Format | Cookie | Redis key that holds the JSON | Path of the user ID |
        |---|---|---|---|
        | `express` | `connect.sid`, signed with HMAC-SHA256. It may be percent-encoded. | `sess:<id>` | `passport.user` |
        | `json` | `sid`, containing only the ID. | `session:<id>` | `userId` |

        - A session ID must have 8 to 256 characters from `A-Za-z0-9_-`. The session can have up to
          64 KiB, and its user ID must be a string or an unsigned 64-bit integer. Anything else gets
          a 401.
        - The gateway only reads the Redis key. If you set `HERALD_SESSION_SLIDE=on`, requests also
          extend the key's existing expiry to `HERALD_SESSION_TTL`.
        - If a session is deleted or assigned to another user, its connections close with code 4002
          within `HERALD_SESSION_CHECK`.
        - If a session expires, its connections close with code 4001. Before closing them, the node
          looks the session up again in case it was extended.
        - At most once a minute, the log says why a cookie was rejected, or that a request had
          cookies but none with the expected name.
    emailEventsSecret:
      type: http
      scheme: basic
      description: |
        For your email provider's webhook. The password is `HERALD_EMAIL_EVENTS_SECRET`, and the
        user name can be anything.
    tokenInUrl:
      type: apiKey
      in: query
      name: token
      description: |
        A user's JWT, in the URL of a stream. URLs end up in log files, so use another method if you
        can.
    ticketInUrl:
      type: apiKey
      in: query
      name: ticket
      description: |
        A [resume ticket](protocol.md#resume-tickets): the value of `ticket` from the last `hello`
        frame. It lets a client reconnect for up to ten minutes.

        - A ticket doesn't extend the session or token that it came from, and the same origin rules
          apply as for that credential.
        - For 20 minutes after you [log a user out everywhere](#tag/Sessions/operation/logoutUser),
          Herald neither issues nor accepts tickets for that user.
        - Herald ignores a ticket that it doesn't accept. After a 401, connect with the user's real
          credentials.
        - If the request also has a JWT, or the cookie of a different session, Herald uses that
          instead of the ticket. The exception is a cookie that is no longer valid, which doesn't
          override a ticket that came from a JWT.
    subprotocol:
      type: apiKey
      in: header
      name: Sec-WebSocket-Protocol
      description: |
        A user's JWT or resume ticket, offered as a WebSocket subprotocol so that it stays out of
        the URL. Send `herald.v1, bearer.<JWT>` or `herald.v1, ticket.<ticket>`.
  parameters:
    User:
      name: user
      in: path
      required: true
      description: The user's ID, percent-encoded.
      schema: {$ref: '#/components/schemas/UserId'}
      example: '42'
    Topic:
      name: topic
      in: path
      required: true
      description: The topic's name, percent-encoded. Topic names follow the same rules as user IDs.
      schema: {$ref: '#/components/schemas/UserId'}
      example: 'project:7'
    WorkspaceId:
      name: workspace
      in: path
      required: true
      description: |
        The workspace's ID, percent-encoded. It can have at most 128 bytes. The preference routes
        also accept an ID with single slashes that a proxy has decoded.
      schema: {type: string, minLength: 1}
      example: acme
    HeraldUser:
      name: heraldUser
      in: query
      description: |
        The ID of [the user whom your client shows](protocol.md#name-the-user-whom-your-client-shows).
        If the credentials belong to somebody else, the request gets a 400, and reads and changes nothing.
      schema: {$ref: '#/components/schemas/UserId'}
    IncludeOptions:
      name: include
      in: query
      description: Set this to `options` to also get the choices that a preferences panel can offer.
      schema: {type: string, enum: [options]}
    AfterName:
      name: after
      in: query
      description: To get the next page, pass the value of `next` from the previous page.
      schema: {type: string, maxLength: 128}
    NameLimit:
      name: limit
      in: query
      description: The maximum number of entries on a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        A name for this request, such as `order-17-shipped`, that makes it safe to retry. If you
        repeat the request with the same key within 24 hours (`HERALD_IDEMPOTENCY_TTL`), you get the
        first response again and no duplicate is sent.

        The key has 1 to 255 bytes. You can send it as it is, or as a quoted string (RFC 9651). Each
        API key or token subject has its own set of idempotency keys.

        - If the path or the body differs in any way from the first request, you get a 422.
        - If the first request is still scheduling its notifications, a retry gets a 409 with
          `Retry-After: 1`.
        - The repeated response still has `skipped`, even if the user's preferences have changed
          since.
        - If the request scheduled a notification for a user whom you have since erased, the
          repeated response has `-` in place of that user's ID.
        - Skipped notifications count toward the rate limit. A retry counts only the recipients that
          remain.
      schema: {type: string, minLength: 1, maxLength: 257}
      examples:
        repeated: {value: '"order-17-shipped"', summary: A key made from your own order number}
    IdempotencyUnique:
      name: Idempotency-Unique
      in: header
      description: |
        Set this to `true` to promise that you never use this `Idempotency-Key` for a different
        request. On a Redis Cluster, that saves a round trip. It saves nothing for a request that
        schedules notifications, and with a single Redis server Herald always checks the key.

        Herald recognizes a retry with or without this header. It ignores the header if it has any
        other value, appears more than once, or comes without an `Idempotency-Key`.

        If you do reuse such a key for a different request:

        - Herald may accept the request for users who weren't in the first one.
        - A user who already has a notification with that key doesn't get a second one. The response
          is a 422, or, if the request also has other users, that user's result is
          `idempotency_mismatch`.
        - Herald compares the request only with earlier requests of the same type: immediate,
          scheduled or broadcast.
      schema: {type: string}
      examples:
        repeated: {value: 'true', summary: The key is never reused}
    Traceparent:
      name: traceparent
      in: header
      description: |
        A W3C Trace Context header, which Herald passes along with the notification. If the gateway
        traces the request, it replaces the parent ID with the ID of its own span. An invalid value
        is ignored.
      schema: {type: string}
      examples:
        everything:
          value: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01
          summary: A sampled trace
    Only:
      name: only
      in: query
      description: |
        What to remove if the notification is part of a group. The default, `event`, removes only
        this event. `group` removes the whole inbox item with all of its events.
      schema: {enum: [event, group]}
    Since:
      name: since
      in: query
      description: |
        Resumes after this notification ID. You first get the stored notifications that came after
        it, and then live ones. Use 0 to get the user's whole notification history. Without `since`,
        you only get new notifications.
      schema: {$ref: '#/components/schemas/Id'}
      examples:
        resumed: {value: 1764000000017, summary: The last ID that the client has}
    Quiet:
      name: quiet
      in: query
      description: |
        Set this to `1` or `true` to receive notifications at once during the user's quiet hours,
        marked with `quiet`. Otherwise they arrive when the quiet hours end.
      schema: {type: boolean, minimum: 1, maximum: 1}
    LastEventId:
      name: Last-Event-ID
      in: header
      description: |
        Works like `since`, and takes precedence over it. `EventSource` sends this header when it
        reconnects.
      schema: {$ref: '#/components/schemas/Id'}
    Changed:
      name: changed
      in: query
      description: |
        Also returns the changes that your backend and the user's other devices have made since the
        last poll. Pass `hello.changed` from the previous response, or 0 if it had none. On the
        first poll, pass `since` minus 1.
      schema: {$ref: '#/components/schemas/Id'}
    After:
      name: after
      in: query
      description: |
        Lists the notifications after this ID, oldest first. You can't combine this with `before`.
      schema: {$ref: '#/components/schemas/Id'}
    Before:
      name: before
      in: query
      description: |
        Lists the notifications before this ID, newest first. Send an empty value to start with the
        newest notification.
      allowEmptyValue: true
      schema:
        $ref: '#/components/schemas/Id'
      examples:
        page: {value: '', summary: Start with the newest}
    Limit:
      name: limit
      in: query
      description: The maximum number of entries on a page.
      schema: {type: integer, minimum: 1, maximum: 100, default: 50}
      examples:
        page: {value: 1, summary: One entry on each page}
    Unread:
      name: unread
      in: query
      description: |
        Set this to `true` for only unread notifications, or to `false` for only read ones.
      schema: {type: boolean}
    Search:
      name: q
      in: query
      description: |
        Searches the inbox. A notification matches if every word of the query appears in its title,
        its text, its translations or its actors' names. A part of a word matches too. The query can
        have at most 256 bytes.

        The text is the message's `text` or `body`, or the whole message if it is a string. The
        actors are the last three of a group.

        For one page, Herald reads at most 2,000 notifications or 4 MiB, so a page can be empty and
        still have a `next`. When a user searches, everything that Herald reads counts toward
        `HERALD_USER_REQUEST_LIMIT`, whether it matches or not.

        | The search ignores | Example query | Finds |
        |---|---|---|
        | Case and accents | `cafe strasse` | Café, Straße |
        | Punctuation around a word, unless the query is only punctuation | `"plan," #1234 @ana` | Ana's plan 1234 |
        | Character width | `ｶﾞｲﾄﾞ pdf` | ガイド, ＰＤＦ |
        | Arabic vowel marks, hamza on a letter, and tatweel | `احمد` | أَحْمَـد |
        | The difference between teh marbuta and heh, or between alef maksura and yeh | `فاتوره` | الفاتورة |
        | The difference between Arabic and Western digits | `42` | ٤٢ |

        Japanese voiced marks do matter, so `カイト` doesn't find ガイド. A query in hiragana doesn't find
        katakana.
      schema: {type: string, maxLength: 256}
    Archived:
      name: archived
      in: query
      description: Set this to `true` to list archived notifications instead of the others.
      schema: {type: boolean, default: false}
    Kind:
      name: kind
      in: query
      description: |
        Includes only notifications of this kind. End it with `*` to match a prefix, as in
        `comment.*`. Repeat the parameter for up to 100 kinds.
      schema: {type: string}
      examples:
        page: {value: order.shipped, summary: One kind}
    WorkspaceParameter:
      name: workspace
      in: query
      description: |
        Includes only the notifications in this workspace, and those that have no workspace. It can
        have at most 128 bytes.
      schema: {type: string}
      examples:
        page: {value: acme, summary: One workspace}
    About:
      name: about
      in: query
      description: |
        Includes only the notifications about this resource, such as `issue:17`. It must match
        exactly, and can have at most 128 bytes.
      schema: {type: string}
    Ref:
      name: ref
      in: query
      description: |
        Includes only this event of the resource, such as `comment:9`. It is ignored unless you also
        send `about`.
      schema: {type: string}
    CountedThings:
      name: about
      in: query
      description: |
        Adds an unread count for this resource to the response. It doesn't filter the other counts.
        Repeat the parameter for up to 100 resources.
      schema: {type: string}
    Thing:
      name: about
      in: query
      required: true
      description: |
        The resource, such as `issue:17`. It must exactly match the `about` that you sent, and can
        have at most 128 bytes.
      schema: {type: string, minLength: 1}
      examples:
        none: {value: 'issue:404', summary: One issue}
    ThingRef:
      name: ref
      in: query
      description: |
        Deletes only this event, such as `comment:9`. If the event is in a group, the group's other
        events stay. It can have at most 128 bytes.
      schema: {type: string, minLength: 1}
    ThingKind:
      name: kind
      in: query
      description: |
        Affects only notifications of this kind. End it with `*` to match a prefix, as in
        `comment.*`. Repeat the parameter for up to 100 kinds.
      schema: {type: string, minLength: 1}
    ThingWorkspace:
      name: workspace
      in: query
      description: |
        The workspace that the resource belongs to, which must match exactly. If you leave it out,
        the request applies only to the resource that has no workspace.
      schema: {type: string}
    NoWorkspace:
      name: noWorkspace
      in: query
      description: |
        Set this to `true` if you mean no workspace, so that the request never gets
        [`workspace_required`](workspaces.md#name-the-workspace-when-you-remove-something). It can't
        be combined with `workspace`. On this route, an empty `workspace` gets a 400.
      schema: {type: boolean}
    LiveResource:
      name: about
      in: query
      required: true
      description: The resource's name, such as `ticket:17`. It can have at most 255 bytes.
      schema: {type: string, minLength: 1}
      example: 'ticket:404'
    Visitor:
      name: visitor
      in: query
      allowEmptyValue: true
      description: |
        Connects without a user, to watch the live resources that `HERALD_LIVE_PUBLIC` lists. Send
        it without a value, or set it to `1` or `true`. Herald then ignores credentials, and allows
        any origin. Missing credentials alone never make a visitor.

        A visitor gets no notifications, and can send only `watch`, `unwatch` and `ping` frames. A
        private resource is `denied`. These limits cause a 429 or 503, after which you can retry:

        - A node accepts visitors until it is four fifths full.
        - Visitors have their own allowance of `HERALD_CONNECT_RATE`.
        - An IP address, or an IPv6 /64, can have `HERALD_MAX_CONNECTIONS_PER_ADDRESS` visitors on a
          node, and has one user's request limit.
      schema: {type: boolean}
    MutedThing:
      name: about
      in: path
      required: true
      description: |
        The resource's name, percent-encoded. It can have at most 128 bytes. A proxy may decode a
        `/` in the path, so prefer the route with `?about=`.
      schema: {type: string, minLength: 1}
      example: 'issue:17'
    MutedThingInQuery:
      name: about
      in: query
      required: true
      description: |
        The resource's name, such as `issue:17`. It can have at most 128 bytes.
      schema: {type: string, minLength: 1}
      example: 'issue:17'
    WebhookId:
      name: webhook-id
      in: header
      required: true
      description: |
        The event's ID, which is the same in every attempt. Ignore an event whose ID you have
        already processed.
      schema: {type: string, pattern: '^msg_[A-Za-z0-9_-]+$'}
    WebhookTimestamp:
      name: webhook-timestamp
      in: header
      required: true
      description: |
        The time of this attempt, in Unix seconds. Reject requests whose timestamp is old.
      schema: {type: integer, format: int64}
    WebhookSignature:
      name: webhook-signature
      in: header
      required: true
      description: |
        The signature: `v1,` followed by the base64-encoded HMAC-SHA256 of
        `<id>.<timestamp>.<body>`. If you have configured several secrets, there is one signature
        for each, separated by spaces.
      schema: {type: string, pattern: '^v1,[A-Za-z0-9+/=]+( v1,[A-Za-z0-9+/=]+)*$'}
  requestBodies:
    MarksBody:
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Marks'}
          examples:
            archived:
              value: {ids: [1764000000018], archived: true}
    Read:
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/ReadSelection'}
          examples:
            upTo:
              value: {upTo: 1764000000018}
    PreferencesBody:
      description: |
        A user's [preferences](preferences.md): which notifications they get, on which channels, and
        when. Preferences never expire.

        - `muted` and `channels` can have at most 200 patterns together, and the preferences can
          have at most 48 KiB in total.
        - An invalid write changes nothing.
        - You get a warning for a likely mistake, such as the pattern `a,b` or `billing.`, or a
          channel that is turned on next to `"inbox": false`.
        - After each change, the user's open connections get a `preferences` frame with all of the
          preferences. That frame isn't replayed, so read the preferences again after a reconnect.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Preferences'}
          examples:
            preferences:
              value:
                channels: {'marketing.*': {inbox: false}}
    PreferencesPatchBody:
      description: |
        The changes, as a JSON merge patch (RFC 7396) of the preferences. The `Content-Type` can
        also be `application/merge-patch+json`.

        The same limits and warnings apply as when you replace the preferences, and open connections
        get the same `preferences` frame.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/PreferencesPatch'}
          examples:
            preferences:
              value: {channels: {'marketing.*': {inbox: false}}}
    WorkspacePreferencesBody:
      description: |
        A user's preferences for one workspace. Wherever they match a notification, they
        [override the general preferences](workspaces.md#set-preferences-for-each-workspace). The
        workspace doesn't have to be registered.

        They can have at most 16 KiB, and a user can have preferences for up to 1,000 workspaces.

        When a user turns something off in their general preferences, Herald also turns it off in
        the workspaces where they had turned it on. If a workspace has a wider pattern turned on,
        that pattern stays on and gets an exception. For example, if Ana has `comment.*` on in Acme
        and turns off `comment.new` in general, Acme's other comment kinds stay on.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/WorkspacePreferences'}
          examples:
            daily:
              value:
                emailSchedule: {'comment.*': daily}
    WorkspacePreferencesPatchBody:
      description: |
        The changes, as a JSON merge patch (RFC 7396). It works in the same way as for the general
        preferences.

        The same limits and rules apply as when you replace the preferences for a workspace.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/WorkspacePreferencesPatch'}
          examples:
            daily:
              value: {emailSchedule: {'comment.*': daily}}
    UpToBody:
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/UpTo'}
          examples:
            upTo:
              value: {upTo: 1764000000018}
  headers:
    Retry-After:
      description: The number of seconds to wait before you retry.
      required: true
      schema: {type: integer, minimum: 1}
    WWW-Authenticate:
      description: |
        Says what is wrong with the credentials (RFC 6750). The scheme is `Basic` only on the route
        for email providers' webhooks.
      required: true
      schema: {type: string, pattern: '^(Bearer|Basic) realm="herald"'}
    Idempotency-Replay:
      description: |
        Present if this is the repeated response of an earlier request with the same idempotency
        key.
      schema: {const: 'true'}
    X-RateLimit-Limit:
      description: How much the rate limit allows in one window.
      schema: {type: integer, format: int64}
    X-RateLimit-Remaining:
      description: How much more the rate limit allows right now.
      schema: {type: integer, format: int64}
    X-RateLimit-Reset:
      description: When the oldest counted request leaves the rate limit's window, in Unix seconds.
      schema: {type: integer, format: int64}
    RateLimit-Policy:
      description: The limit's name and size. It allows `q` in every `w` seconds.
      schema: {type: string, pattern: '^"[a-z-]+";q=[0-9]+;w=[0-9]+$'}
    RateLimit:
      description: |
        The limit's current state. It allows `r` more right now, and the full amount again after `t`
        seconds.
      schema: {type: string, pattern: '^"[a-z-]+";r=[0-9]+;t=[0-9]+$'}
  responses:
    EventTaken:
      x-summary: Respond with any 2xx status to confirm that you have received the event.
      description: |
        Respond within 25 seconds. Herald doesn't follow redirects, and after any status other than
        2xx and 413 it sends the event again. The delay between retries grows exponentially from 1
        second to 15 minutes, and the retries end after 24 hours.

        Accept bodies of up to 150 KB. After a 413, Herald
        [splits the event or fails it at once](webhooks.md#accept-large-events).

        Some responses also slow Herald down:

        | Your response | What Herald does | Counts as a failed attempt |
        |---|---|---|
        | 429, 502, 503 or 504 with `Retry-After` (seconds or an HTTP date) | Pauses webhooks for all users on all nodes, for up to six hours. | No |
        | 429 without `Retry-After` | Pauses for 1 second, and doubles the pause each time, up to a minute. | Yes |
        | 502 or 504 without `Retry-After` | Pauses for 1 second. | Yes |
        | Any other status with `Retry-After` | Delays only that user's events. | Yes |

        A pause survives restarts, and `/health` shows it as `webhook.pausedUntil`.
        `POST /sending/resume` ends it. Long pauses and outages of the gateway extend an event's 24
        hours, to at most 7 days.

        After a 410, or after 24 hours of failures, a node disables your endpoint and sends only one
        event a minute to test it. A successful attempt or a restart enables the endpoint again.
        `/health` shows this as `webhook.status`.

        Each node logs failures at most once a minute. Events that are dropped or exhaust their
        retries are logged, and counted in the metric `herald_outbox_items_total`.
    Inbox:
      description: A page of the inbox. A page ends early when it reaches 512 KiB.
      content:
        application/json:
          schema:
            type: object
            required: [items, last, read, unread, unseen, next]
            properties:
              items:
                description: The notifications on this page.
                type: array
                maxItems: 100
                items: {$ref: '#/components/schemas/InboxItem'}
              last:
                $ref: '#/components/schemas/Id'
                description: The ID of the user's newest notification.
              read:
                $ref: '#/components/schemas/Id'
                description: |
                  The user's read position. Notifications up to this ID count as read. The position
                  never moves back, and never moves past the newest ID.
              unread: {$ref: '#/components/schemas/UnreadCount'}
              unseen: {$ref: '#/components/schemas/UnseenCount'}
              oldest: {$ref: '#/components/schemas/Oldest'}
              expiresIn: {$ref: '#/components/schemas/ExpiresIn'}
              room: {$ref: '#/components/schemas/Room'}
              next:
                description: |
                  Pass this as `after` or `before`, whichever you used, to get the next page. It is
                  `null` on the last page.
                type: [integer, 'null']
                format: int64
          examples:
            page:
              value:
                items:
                  - type: notification
                    id: 1764000000018
                    prev: 1764000000017
                    ts: 1764000000018
                    kind: order.shipped
                    message: {text: Your parcel is on its way}
                room: 998
                oldest: 1764000000017
                expiresIn: 604799000
                last: 1764000000018
                read: 0
                unread: 2
                unseen: 2
                next: null
    InboxCounts:
      description: |
        The numbers of unread notifications. Kinds, workspaces and resources whose count is 0 are
        left out.
      content:
        application/json:
          schema:
            type: object
            required: [unread, kinds, workspaces]
            properties:
              unread:
                type: integer
                format: int64
                description: The number of unread notifications that match the filters.
              kinds:
                description: |
                  The number of unread notifications that match the filters, for each kind.
                type: object
                additionalProperties: {type: integer, format: int64}
              workspaces:
                description: |
                  The number of unread notifications in each workspace. The filters don't apply to
                  these counts.
                type: object
                additionalProperties: {type: integer, format: int64}
              about:
                description: |
                  The number of unread notifications that match the filters, for each resource that
                  you named in `about`. It is absent if you named none.
                type: object
                additionalProperties: {type: integer, format: int64}
          examples:
            page:
              value: {unread: 1, kinds: {order.shipped: 1}, workspaces: {}}
    RecalledAbout:
      description: |
        The notifications are deleted. When you delete them for all users, a broadcast counts as one
        in `recalled`.
      content:
        application/json:
          schema:
            type: object
            required: [recalled]
            properties:
              recalled:
                type: integer
                format: int64
                minimum: 0
                description: The number of notifications that were deleted.
              warnings: {$ref: '#/components/schemas/Warnings'}
          examples:
            none:
              value: {recalled: 0}
    Mutes:
      description: A page of mutes.
      content:
        application/json:
          schema:
            type: object
            required: [mutes, next]
            properties:
              mutes:
                type: array
                maxItems: 100
                items: {$ref: '#/components/schemas/Mute'}
                description: The muted resources. The most recently muted one comes first.
              next:
                description: |
                  Pass this as `after` to get the next page. It is `null` on the last page.
                type: [string, 'null']
          examples:
            page:
              value: {mutes: [], next: null}
    Muted:
      description: |
        The resource is muted. If it wasn't muted before, the user's open pages get a `mute` frame.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/MuteState'}
          examples:
            muted:
              value: {about: 'issue:17', muted: true}
    Unmuted:
      description: |
        The resource isn't muted. If it was muted before, the user's open pages get a `mute` frame.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/MuteState'}
          examples:
            unmuted:
              value: {about: 'issue:17', muted: false}
    Counts:
      description: The user's read position and counts after the change.
      content:
        application/json:
          schema:
            type: object
            required: [read, unread, unseen]
            properties:
              read:
                $ref: '#/components/schemas/Id'
                description: The user's read position. Notifications up to this ID count as read.
              unread: {$ref: '#/components/schemas/UnreadCount'}
              unseen: {$ref: '#/components/schemas/UnseenCount'}
              warnings: {$ref: '#/components/schemas/Warnings'}
          examples:
            upTo:
              summary: After marking everything up to an ID
              value: {read: 1764000000018, unread: 0, unseen: 0}
            archived:
              summary: After archiving a notification
              value: {read: 0, unread: 1, unseen: 1}
    LiveDenied:
      description: No update that you publish from now on reaches the denied users.
      content:
        application/json:
          schema:
            type: object
            required: [ok]
            properties:
              ok: {const: true, type: boolean}
              warnings: {$ref: '#/components/schemas/Warnings'}
          examples:
            denied:
              value: {ok: true}
    RevokedResponse:
      description: The number of sessions that were revoked.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Revoked'}
          examples:
            one:
              value: {revoked: 1}
    BadRequest:
      description: '`bad_request`: the request is invalid, and `detail` says what is wrong.'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            bad_request:
              value:
                type: about:blank
                title: Bad Request
                status: 400
                detail: message is required
                error: bad_request
    BadBrowserRequest:
      x-summary: The request is invalid.
      description: |
        - `bad_request`: `detail` says what is wrong.
        - `two_users`: the request has the credentials of two different users.
        - `other_user`: the credentials don't belong to the user that `heraldUser` names.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            two_users:
              value:
                type: about:blank
                title: Bad Request
                status: 400
                detail: the credentials belong to two different users
                error: two_users
    Unauthorized:
      description: '`unauthorized`: the credentials are missing or invalid.'
      headers:
        WWW-Authenticate: {$ref: '#/components/headers/WWW-Authenticate'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            unauthorized:
              value:
                type: about:blank
                title: Unauthorized
                status: 401
                detail: unknown API key
                error: unauthorized
    InsufficientScope:
      description: |
        `insufficient_scope`: the API key or token is valid, but doesn't have the scope that this
        route needs.
      headers:
        WWW-Authenticate: {$ref: '#/components/headers/WWW-Authenticate'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            insufficient_scope:
              value:
                type: about:blank
                title: Forbidden
                status: 403
                detail: the scope publish is required
                error: insufficient_scope
    ForeignOrigin:
      x-summary: "`origin_not_allowed`: the request's origin is missing or isn't allowed."
      description: |
        The request comes from a page on another site, or it uses a cookie and lacks the `Origin`
        header that it needs. The demo's routes also return this error for a request that came
        through a proxy.

        To allow a site, add it to `HERALD_ALLOWED_ORIGINS`. The scheme, host and port must all
        match. The entry `null` allows the origins `null` and `file://`, but only for requests with
        a token. The gateway takes its own origin from the request's scheme and `Host` header, or
        from what a trusted proxy reports.

        A request with a token doesn't need an `Origin` header. For a request with a cookie and no
        `Origin`, these rules apply:

        | Request | When it gets a 403 |
        |---|---|
        | `/ws` or `/events` | `Sec-Fetch-Site` is neither `same-origin` nor `none`. |
        | `/events` without `Sec-Fetch-Site` | `Referer` names another host. |
        | `POST`, `PUT`, `PATCH` or `DELETE` | Always. |

        With `HERALD_REQUIRE_ORIGIN=on`, the gateway also rejects the remaining cases, except for
        `/events` with `Sec-Fetch-Site: same-origin`.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            origin_not_allowed:
              value:
                type: about:blank
                title: Forbidden
                status: 403
                detail: an Origin header is required
                error: origin_not_allowed
    StreamForbidden:
      x-summary: The origin isn't allowed, or a visitor asks for something that isn't public.
      description: |
        - `origin_not_allowed`: a user's request comes from a site that `HERALD_ALLOWED_ORIGINS`
          doesn't list, or it uses a cookie and lacks the `Origin` header that it needs. The 403
          of `GET /inbox` has the rules.
        - `forbidden`: the request has `visitor`, but `HERALD_LIVE_PUBLIC` isn't set, or doesn't
          cover a `watch` in the URL. `detail` then names that resource.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    NotFound:
      description: "`not_found`: what you asked for doesn't exist, or no longer exists."
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            not_found:
              value:
                type: about:blank
                title: Not Found
                status: 404
                detail: this session does not exist, or has ended
                error: not_found
    PublishConflict:
      x-summary: The request conflicts with the current state.
      description: |
        - `idempotency_in_progress`: the first request with this idempotency key is still running.
          Retry after the time in `Retry-After`.
        - `schedule_full`: a user would have more than 1,000 scheduled notifications.
      headers:
        Retry-After:
          description: |
            With `idempotency_in_progress`, the number of seconds to wait before you retry.
          schema: {type: integer}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            idempotency_in_progress:
              summary: The first request is still running
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: the first request with this Idempotency-Key is still running
                error: idempotency_in_progress
            schedule_full:
              summary: Too many scheduled notifications
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: '42 would have more than 1000 scheduled notifications: cancel some, or wait'
                error: schedule_full
    PreferencesResponse:
      description: The user's preferences after the change, without empty fields.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Preferences'}
          examples:
            preferences:
              value:
                channels: {'marketing.*': {inbox: false}}
    StoredPreferences:
      description: |
        The user's preferences, without empty fields. If you have a kinds file, `kinds` has its
        contents.
      content:
        application/json:
          schema:
            allOf:
              - $ref: '#/components/schemas/Preferences'
              - type: object
                properties:
                  options: {$ref: '#/components/schemas/PreferenceOptions'}
          examples:
            none:
              value: {}
    WorkspacePreferencesResponse:
      description: The user's preferences for the workspace after the change, without empty fields.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/WorkspacePreferences'}
          examples:
            daily:
              value:
                emailSchedule: {'comment.*': daily}
    StoredWorkspacePreferences:
      description: |
        The user's preferences for the workspace. Empty fields, and the choices that it inherits
        from the general preferences, are left out.
      content:
        application/json:
          schema:
            allOf:
              - $ref: '#/components/schemas/WorkspacePreferences'
              - type: object
                properties:
                  options: {$ref: '#/components/schemas/PreferenceOptions'}
          examples:
            none:
              value: {}
    WorkspaceResponse:
      description: The workspace, without empty fields.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Workspace'}
          examples:
            acme:
              value: {name: Acme}
    DiscardConflict:
      description: |
        `conflict`: there have already been 1,000 different discards within 90 days.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    NeedsConsent:
      description: |
        `needs_consent`: nothing was changed, because the request needs a confirmation. `detail`
        names the field to add to the body.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    ForeignSessions:
      description: |
        `foreign_sessions`: another program manages the sessions, because you have set
        `HERALD_SESSION_FORMAT` or `HERALD_AUTH_URL`.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            foreign_sessions:
              value:
                type: about:blank
                title: Conflict
                status: 409
                detail: >-
                  sessions are managed by another program (HERALD_SESSION_FORMAT): create, change, list and end them there
                error: foreign_sessions
    TooLarge:
      x-summary: '`too_large`: the body or a message is too large.'
      description: |
        | What is measured | Limit |
        |---|---|
        | The body of a request that sends notifications | 1 MiB |
        | The body of a request that changes preferences | 192 KiB, plus four times the size of the kinds file |
        | The body of a user's request to any other route | 64 KiB |
        | The body of a request without valid credentials | 64 KiB |
        | One message | 64 KiB |
        | The `message` or `append` of a live update | 64 KiB |
        | The size of the messages multiplied by their recipients | 8 MiB |
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            too_large:
              value:
                type: about:blank
                title: Request Entity Too Large
                status: 413
                detail: message is 65537 bytes long; the limit is 65536
                error: too_large
    NotJSON:
      x-summary: The body isn't uncompressed JSON.
      description: |
        - `unsupported_media_type`: the `Content-Type` isn't `application/json`.
        - `unsupported_encoding`: the body is compressed.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            unsupported_media_type:
              summary: Wrong Content-Type
              value:
                type: about:blank
                title: Unsupported Media Type
                status: 415
                detail: Content-Type must be application/json
                error: unsupported_media_type
            unsupported_encoding:
              summary: Compressed body
              value:
                type: about:blank
                title: Unsupported Media Type
                status: 415
                detail: 'Content-Encoding is not supported: send the body uncompressed'
                error: unsupported_encoding
    WorkspaceRequired:
      description: |
        `workspace_required`: the request has no workspace, but its target exists
        [only in workspaces](workspaces.md#name-the-workspace-when-you-remove-something). Add
        `workspace`, or send `noWorkspace=true`. Nothing has changed in any workspace.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            workspace_required:
              value:
                type: about:blank
                title: Unprocessable Entity
                status: 422
                detail: >-
                  only notifications in workspaces have this about, so nothing was changed: add workspace, or send noWorkspace=true if you mean none
                error: workspace_required
    IdempotencyMismatch:
      description: |
        `idempotency_mismatch`: this `Idempotency-Key` was already used for a different request.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            idempotency_mismatch:
              value:
                type: about:blank
                title: Unprocessable Entity
                status: 422
                detail: this Idempotency-Key was already used with a different request
                error: idempotency_mismatch
    RateLimited:
      x-summary: '`rate_limited`: the request is over a rate limit.'
      description: |
        `detail` names the setting of the [limit](protocol.md#rate-limits) that you have reached.
        For `HERALD_WORKSPACE_LIMIT`, it also names the workspace.
      headers:
        Retry-After:
          description: |
            The number of seconds to wait before you retry. It is absent if the request has more
            recipients than the whole limit allows. In that case, split it into requests with at
            most `X-RateLimit-Limit` recipients each.
          schema: {type: integer, minimum: 1}
        X-RateLimit-Limit: {$ref: '#/components/headers/X-RateLimit-Limit'}
        X-RateLimit-Remaining: {$ref: '#/components/headers/X-RateLimit-Remaining'}
        X-RateLimit-Reset: {$ref: '#/components/headers/X-RateLimit-Reset'}
        RateLimit-Policy: {$ref: '#/components/headers/RateLimit-Policy'}
        RateLimit: {$ref: '#/components/headers/RateLimit'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            rate_limited:
              value:
                type: about:blank
                title: Too Many Requests
                status: 429
                detail: too many requests (HERALD_PUBLISH_LIMIT is 1/1h)
                error: rate_limited
                retryAfter: 60
    LiveLimited:
      x-summary: The request is over a limit.
      description: |
        - `rate_limited`: the API key is over `HERALD_LIVE_LIMIT`.
        - `backlog_full`: the resource is new or its list would grow, and live data already takes a
          tenth of Redis's `maxmemory`.
      headers:
        Retry-After:
          description: |
            The number of seconds to wait before you retry. It is absent if the request allows more
            users than the whole limit admits.
          schema: {type: integer, minimum: 1}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unavailable:
      x-summary: Herald can't handle the request right now. Retry it.
      description: |
        | `error` | Meaning |
        |---|---|
        | `unavailable` | Redis isn't responding or can't store data, or the request to `HERALD_AUTH_URL` has failed. |
        | `overloaded` | The node has too many requests or connections. `Retry-After` grows with the load. |
        | `draining` | The node is shutting down. |
        | `unconfirmed` | Too few Redis replicas confirmed the change in time (`HERALD_WAIT_REPLICAS`), or a request with many recipients has stopped partway. The change may have taken effect, so retry it. |

        See [failure behavior](reference/failure-behavior.md) for how to retry safely.

        **When you send notifications**

        - After `unavailable`, `overloaded` or `draining`, nothing was stored, unless Redis stored
          it and only its reply was lost.
        - A request is `overloaded` if it would have to queue for more than 150 milliseconds, or has
          already queued for 300 milliseconds. A request for several users waits for up to 3
          seconds.
        - Requests that wait for Redis's replicas do so together, and can queue longer
          by twice `HERALD_WAIT_TIMEOUT`.
        - If Redis stores a notification but rejects the `PUBLISH` command that passes it on, the
          response is a 200 in which `nodes` is 0. Clients get the notification when they resume, or
          when their node next checks for missed notifications. An ephemeral notification gets a 503
          instead.

        **When you retry after `unconfirmed`**

        - Send a notification again with the same `Idempotency-Key`. Only the recipients who were
          missed get it. If it had no key, the same holds for the next identical request with the
          same API key or token subject within ten minutes.
        - A retried deletion also waits for the replicas, so a 404 means that they have confirmed
          the deletion.
        - An unconfirmed logout doesn't delete the cookie, so that you can retry it. The retry ends
          with a 401.
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            unavailable:
              summary: Redis is unavailable
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: Redis is not available
                error: unavailable
            overloaded:
              summary: The node is overloaded
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: this node has reached its limit of new connections per second
                error: overloaded
            draining:
              summary: The node is shutting down
              value:
                type: about:blank
                title: Service Unavailable
                status: 503
                detail: this node is shutting down
                error: draining
    OtherError:
      x-summary: An error that any route can return.
      description: |
        | Status | `error` | Meaning |
        |---|---|---|
        | 405 | `method_not_allowed` | The path doesn't support this method. |
        | 408 | `timeout` | The request didn't arrive within 10 seconds. |
        | 431 | `header_too_large` | The request's headers are larger than 32 KiB. |
        | 500 | `internal` | The gateway had an unexpected error. |
        | 501 | `method_not_implemented` | The gateway doesn't support this method on any path. |
      headers:
        Allow:
          description: With a 405, the methods that the path supports.
          schema: {type: string}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            method_not_allowed:
              summary: Wrong method for this path
              value:
                type: about:blank
                title: Method Not Allowed
                status: 405
                detail: this path does not support this method; see Allow
                error: method_not_allowed
            header_too_large:
              summary: Headers too large
              value:
                type: about:blank
                title: Request Header Fields Too Large
                status: 431
                detail: the request headers, including cookies and token, are larger than 32 KiB
                error: header_too_large
            method_not_implemented:
              summary: Unknown method
              value:
                type: about:blank
                title: Not Implemented
                status: 501
                detail: this server does not support the method
                error: method_not_implemented
  schemas:
    DeviceRegistration:
      description: A device for mobile push.
      type: object
      required: [app, token]
      additionalProperties: false
      properties:
        app: {type: string, description: The app's name in `HERALD_MOBILE_APPS_FILE`.}
        token:
          type: string
          maxLength: 1000
          description: The device's push token from FCM, APNs (in hexadecimal) or Expo.
        locale:
          type: [string, 'null']
          description: |
            The language of this device's push notifications, as a language tag or
            [a system locale](#section/Data-formats/Locales).
          x-omitempty: true
        platform:
          enum: [ios, android, null]
          description: |
            The device's platform. Only on iOS does [the badge](mobile-push.md#show-the-unread-count-on-the-app-icon) show the inbox's
            unread count. A device that uses APNs is always `ios`.
    UserId:
      description: |
        A user ID: 1 to 128 bytes of UTF-8, without control characters. IDs are compared byte for
        byte.
      type: string
      minLength: 1
      maxLength: 128
    GivenUserId:
      description: |
        A user ID: 1 to 128 bytes of UTF-8, without control characters. The integer `42` and the
        string `"42"` are the same user.
      type: string
      minLength: 1
      maxLength: 128
    Id:
      description: |
        A notification ID. Each of a user's notifications has a higher ID than the one before it.
      type: integer
      format: int64
      minimum: 0
      maximum: 9007199254740992
    Action:
      description: |
        The ID of one of the message's `actions` (buttons), with at most 128 bytes. On a
        notification, it is the action that the user has taken.
      type: string
      minLength: 1
      maxLength: 128
    Prev:
      description: |
        The ID of the user's previous notification, or 0 for their first. You may never receive that
        notification, because it may have been recalled or replaced, or have expired. Only a `gap`
        frame means that you have lost something.
      type: integer
      format: int64
      minimum: 0
      maximum: 9007199254740992
    Ts:
      description: When the notification was sent or changed, in Unix milliseconds.
      type: integer
      format: int64
    SentAt:
      description: |
        For a copy of a broadcast, when the broadcast was sent or became due, in Unix milliseconds.
      type: integer
      format: int64
    Rev:
      description: The revision number of the message. It is absent for the first version.
      type: integer
      format: int64
      minimum: 2
    EventTime:
      description: When the event happened.
      type: string
      format: date-time
    DeviceReceipt:
      description: |
        What one device has done with a notification. A time is absent if Herald doesn't know it.
      type: object
      required: [device, written, acknowledged, read]
      properties:
        device:
          description: |
            Identifies the device:

            - For a session, or a login that your app checks, it is the handle of that session or
              login.
            - `token` stands for all clients that use a JWT, including their HTTP requests.
            - `backend` means that your backend marked the notification as read for the user.
          type: string
        written:
          description: |
            Whether a gateway wrote the notification to one of the device's connections. Herald
            knows this after an ack, and for connections that are open or were recently closed.
          type: boolean
        writtenAt:
          type: integer
          format: int64
          description: |
            When the notification was sent, or when the device resumed and got it, in Unix
            milliseconds.
        acknowledged:
          type: boolean
          description: Whether the device has acknowledged the notification.
        acknowledgedAt:
          type: integer
          format: int64
          description: When the device acknowledged the notification, in Unix milliseconds.
        hidden:
          const: true
          description: Present if only a hidden page has acknowledged the notification.
          type: boolean
        read:
          description: |
            Whether this device marked the notification as read, with a WebSocket frame,
            `POST /inbox/read` or `POST /inbox/state`.
          type: boolean
        readAt:
          type: integer
          format: int64
          description: When the device marked the notification as read, in Unix milliseconds.
    KindPattern:
      description: A kind, such as `comment.new`, or a prefix followed by `*`, such as `comment.*`.
      type: string
      minLength: 1
      maxLength: 128
    Channel:
      description: |
        The name of a built-in channel, or of a custom channel that you have declared in
        `HERALD_CHANNELS_FILE`.
      type: string
    Weekday:
      description: A day of the week.
      enum: [mon, tue, wed, thu, fri, sat, sun]
    ChannelLink:
      description: |
        Says that your app can reach a user on a custom channel. Your app keeps the user's phone
        number or account, and Herald doesn't store it.
      type: object
      additionalProperties: false
      properties:
        locale:
          type: [string, 'null']
          description: |
            The language of the user's messages on this channel, such as `de`. The default is the
            contact's language.
          x-omitempty: true
    Switches:
      description: |
        Turns channels on (`true`) or off (`false`). The keys are `inbox`, `webpush`, `webhook`,
        `email`, `mobile` and the names of your custom channels.
      type: object
      additionalProperties: {type: boolean}
    QuietHours:
      description: |
        The time of day during which the user doesn't want to be alerted. To silence notifications
        all day, set `from` to `00:00` and `to` to `24:00`.

        When you send a notification during quiet hours, `nodes` in the response is 0.
      type: object
      required: [from, to]
      properties:
        from:
          type: string
          description: When the quiet hours start, such as `22:00`. This minute is part of them.
        to:
          type: string
          description: When the quiet hours end, such as `07:00`. This minute isn't part of them.
        timezone:
          type: string
          description: |
            An IANA time zone name, such as `Europe/Berlin`, or an offset. Without it, the quiet
            hours follow [the user's time zone](preferences.md#the-users-time-zone). If Herald knows
            none, it rejects new quiet hours that don't last all day.
    Preferences:
      description: |
        A user's preferences: which notifications they get, on which channels, and when.
      type: object
      properties:
        muted:
          type: array
          maxItems: 200
          items: {$ref: '#/components/schemas/KindPattern'}
          description: |
            The kinds that the user doesn't want at all. Herald neither stores nor sends these
            notifications.
        channels:
          type: object
          additionalProperties: {$ref: '#/components/schemas/Switches'}
          description: The channels that the user has turned on or off, by kind or pattern.
        quietHours: {$ref: '#/components/schemas/QuietHours'}
        emailSchedule: {$ref: '#/components/schemas/EmailSchedule', x-omitempty: true}
        digestAt:
          type: [string, 'null']
          description: |
            The time of day at which daily and weekly digests are sent, in the user's time zone.
            The default is `09:00`.
          x-omitempty: true
        timezone:
          type: [string, 'null']
          description: |
            The time zone of the user's digests and paused days, as an IANA name such as
            `Europe/Berlin`. It applies if neither the contact nor the quiet hours have a time zone.
          x-omitempty: true
        pausedUntil:
          type: [string, 'null']
          description: |
            When the user's [pause](pause-notifications.md) ends, as an RFC 3339 time. Until then,
            pages stay silent, email waits, and push notifications are skipped. `null` or a past
            time resumes. A time that is more than `options.longestPause` ahead gets 400.
          x-omitempty: true
        pausedDays:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Weekday'}
          description: |
            Up to six weekdays on which email waits and push notifications are skipped. They are
            whole days in the time zone of the user's digests.
          x-omitempty: true
        linked:
          type: [object, 'null']
          additionalProperties: {$ref: '#/components/schemas/ChannelLink'}
          description: |
            The custom channels on which your app can reach the user, by name. Without a link, the
            user gets no messages on a channel and sees no switch for it, unless the channel has
            `everyone`.

            Only the backend's routes return and accept this field. A page that sends it gets 400.
          x-omitempty: true
        unsubscribed: {$ref: '#/components/schemas/Unsubscribed'}
        kinds:
          description: |
            The contents of the [kinds file](kinds.md) (`HERALD_KINDS_FILE`). Only `GET` returns
            this field, and Herald ignores it in a write.
          type: array
          items:
            type: object
            required: [kind]
            properties:
              kind: {$ref: '#/components/schemas/KindPattern'}
              label:
                type: string
                description: |
                  The name that users see for this kind. It is a string, or an object with a string
                  for each language.
              locked:
                type: boolean
                description: |
                  Whether users are prevented from muting this kind or turning it off in the inbox.
              lockedChannels:
                type: array
                items: {type: string}
                description: Other channels that users can't turn off for this kind.
              ignoreMutes:
                type: boolean
                description: |
                  Whether this kind still reaches users who have muted the notification's resource.
              channels:
                type: array
                items: {type: string}
                description: The only channels that a preferences panel offers for this kind.
              emailOnly:
                type: boolean
                description: |
                  Whether the kind is only ever emailed. A preferences panel then offers no switch
                  for the inbox, unless the user has muted the kind.
              oneClick:
                enum: [thing, entry]
                description: |
                  What the Unsubscribe button of a mail program stops. `thing` mutes the email's
                  resource, and `entry` stops the email of this kind or pattern.
              default: {$ref: '#/components/schemas/Switches'}
        warnings:
          $ref: '#/components/schemas/Warnings'
          description: |
            Warnings about the write. This field appears only in responses, and Herald ignores it in
            a request.
    WorkspacePreferences:
      description: A user's preferences for one workspace.
      type: object
      properties:
        muted:
          type: array
          maxItems: 200
          items: {$ref: '#/components/schemas/KindPattern'}
          description: |
            The kinds that the user doesn't want at all. Herald neither stores nor sends these
            notifications.
        channels:
          type: object
          additionalProperties: {$ref: '#/components/schemas/Switches'}
          description: The channels that the user has turned on or off, by kind or pattern.
        emailSchedule: {$ref: '#/components/schemas/EmailSchedule', x-omitempty: true}
        unsubscribed: {$ref: '#/components/schemas/Unsubscribed'}
        warnings:
          $ref: '#/components/schemas/Warnings'
          description: |
            Warnings about the write. This field appears only in responses, and Herald ignores it in
            a request.
    EmailSchedule:
      description: |
        [When the user gets email](preferences.md#send-email-daily-or-weekly), for up to 200 kinds or
        patterns. If no pattern matches a notification, its fallback decides.
      type: [object, 'null']
      additionalProperties:
        type: string
        pattern: '^(immediate|daily|weekly|[0-9]{1,2}h|([0-9]{1,2}h)?[0-9]{1,3}m)$'
        description: |
          `immediate`, `daily`, `weekly`, or an interval in whole minutes from `1m` to `12h`.
          Responses use hours where possible, so `60m` becomes `1h`.
    Unsubscribed:
      description: |
        The kinds or patterns that the user has unsubscribed from. Their email stays off until
        the user's own `PATCH` turns it on for exactly that pattern, or until a resubscribe. Herald
        ignores this field in a write.
      type: array
      items: {$ref: '#/components/schemas/KindPattern'}
    EndedUnsubscribes:
      description: The unsubscribes that were ended.
      type: array
      items:
        type: object
        required: [kind, how]
        properties:
          workspace:
            type: string
            description: The workspace that the unsubscribe applied to, if it was limited to one.
          kind:
            type: string
            description: |
              The kind or pattern that the user had unsubscribed from. `*` means all kinds.
          at:
            type: integer
            format: int64
            description: |
              When the user unsubscribed, in Unix milliseconds. It is absent if Herald doesn't know.
          how:
            enum: [link, panel, complaint, backend, import, unknown]
            description: |
              How the unsubscribe was made:

              - `link`: with the link in an email.
              - `panel`: in the preferences panel, or by another request with the user's
                credentials.
              - `complaint`: by a spam complaint.
              - `backend`: by your backend.
              - `import`: by an import.
              - `unknown`: Herald has no record of it.
    PreferenceOptions:
      description: |
        The choices that a preferences panel can offer. It is only present if you sent
        `include=options`, and Herald ignores it in a write.
      type: object
      required: [channels, schedules, timezone]
      properties:
        channels:
          type: array
          items: {type: string}
          description: |
            The channels for which the user gets switches. Custom channels come last, and are listed
            only if the user is linked to them or they have `everyone`.
        labels:
          type: object
          additionalProperties:
            type: string
            additionalProperties: {type: string}
          description: |
            The names that users see, for each of those channels that has a `label`. Each is a
            string, or an object with a string for each language.
        schedules:
          type: array
          items: {type: string}
          description: |
            The values that you can offer for `emailSchedule`. `weekly` requires a retention period
            of at least two weeks.
        intervals:
          type: array
          items: {type: string}
          description: The intervals that you can offer for `emailSchedule`, besides `schedules`.
        timezone: {type: string, description: The time zone of the user's digests and paused days.}
        timezoneSource:
          enum: [contact, quietHours, timezone, default]
          description: |
            Where that time zone is stored: in the contact, in the quiet hours, or in the preference
            `timezone`. The quiet hours may be those that Herald fetches from your app. With
            `default`, none is stored, and Herald uses UTC.
        workspaceName:
          type: string
          description: |
            The workspace's name. It is present if the workspace is registered and the user has a
            notification in it.
        address:
          type: string
          enum: [missing, suppressed]
          description: |
            Present if email can't reach the user, because they have no address or their address is
            suppressed.
        asPublished:
          description: |
            The patterns for which `immediate` in `emailSchedule` only means that a wider schedule
            doesn't apply to them. Their notifications still use the digest of their fallback.

            A `PUT` keeps this state. A `PATCH` that sets the pattern's schedule ends it.
          type: array
          items: {type: string}
        longestPause:
          type: integer
          format: int64
          description: |
            How far ahead `pausedUntil` may be, in seconds. It is 90 days, or 0 if the retention
            period is a day or less. Only the general preferences have this field.
        pauseSummaryEvery:
          type: integer
          format: int64
          description: |
            How long a pause holds an email at most, in seconds. Herald then sends everything that
            it has held as a [summary](pause-notifications.md#long-pauses). Only the general
            preferences have this field.
        browsers:
          type: integer
          description: |
            The number of browsers in which the user has subscribed to Web Push. Only the general
            preferences have this field.
        workspacesOff:
          description: |
            Up to 50 workspaces in which the user's email is turned off. Those in which it is off
            for all kinds come first. Only the general preferences have this field.
          type: array
          items: {$ref: '#/components/schemas/WorkspaceOff'}
        workspacesChanged:
          description: |
            Up to 50 workspaces for which the user has preferences. Only the general preferences
            have this field.
          type: array
          items: {$ref: '#/components/schemas/WorkspaceChanged'}
    WorkspaceChanged:
      description: A workspace for which the user has preferences.
      type: object
      required: [id]
      properties:
        id: {type: string, description: The workspace's ID.}
        name:
          type: string
          description: |
            The workspace's name. It is present if the workspace is registered and the user has a
            notification in it.
        schedules:
          type: array
          items: {type: string}
          description: The different values in this workspace's `emailSchedule`.
        emailSchedule:
          type: object
          additionalProperties: {type: string}
          description: This workspace's email schedules, by kind or pattern.
        switches:
          type: boolean
          description: Whether the preferences for this workspace have `muted` or `channels`.
    WorkspaceOff:
      description: A workspace in which the user's preferences turn email off.
      type: object
      required: [id]
      properties:
        id: {type: string, description: The workspace's ID.}
        name:
          type: string
          description: |
            The workspace's name. It is present if the workspace is registered and the user has a
            notification in it.
        partly: {type: boolean, description: Whether email is off for only some kinds.}
    Workspace:
      description: A workspace's name and branding.
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name:
          type: string
          minLength: 1
          description: |
            The name that the workspace's emails show as their sender. It must be one line of at
            most 256 bytes.
        logoUrl:
          type: [string, 'null']
          description: The logo for the workspace's emails, as an absolute `http` or `https` URL.
          x-omitempty: true
        accent:
          type: [string, 'null']
          description: |
            The accent color for the workspace's emails, as a hex color such as `#2b5fde`.
          x-omitempty: true
        replyTo: {type: [string, 'null'], description: The one email address that replies go to., x-omitempty: true}
        from:
          type: [string, 'null']
          description: |
            The address in the `From` header of the workspace's emails, without a name. Your email
            provider must [allow this sender](senders.md).
          x-omitempty: true
        appUrl:
          type: [string, 'null']
          description: |
            The address of your app for this workspace, as an absolute `http` or `https` URL. Emails
            resolve relative links against it: `posts/9` keeps the URL's path, and `/posts/9`
            replaces the path. The inbox doesn't use this URL, and resolves links against the
            current page.
          x-omitempty: true
        warnings:
          $ref: '#/components/schemas/Warnings'
          description: |
            Warnings about the write. This field appears only in responses, and Herald ignores it in
            a request.
    Contact:
      description: A user's email address, with the language and time zone of their emails.
      type: object
      required: [email]
      additionalProperties: false
      properties:
        email: {type: string, maxLength: 254, description: The user's email address.}
        locale:
          type: [string, 'null']
          description: |
            The language of the user's emails, as a language tag or
            [a system locale](#section/Data-formats/Locales).
          x-omitempty: true
        timezone:
          type: [string, 'null']
          description: |
            The time zone for times in the user's emails, and for quiet hours that have none. It is
            an IANA name or an offset.
          x-omitempty: true
        bounced:
          type: object
          description: |
            Present while the address is suppressed after a bounce. Only `GET /users/{user}/contact`
            and the timeline return this field, and `PUT` ignores it.
          required: [at, detail]
          properties:
            at:
              type: integer
              format: int64
              description: When the 30 days of suppression began, in Unix milliseconds.
            detail:
              type: string
              description: The reason for the bounce, with email addresses masked.
    EmailReceipt:
      description: What happened to a notification's email.
      type: object
      required: [outcome, at]
      properties:
        subscription:
          const: '*'
          description: Present if the user's preferences decided the outcome.
        host: {type: string, description: The host name of the mail server.}
        outcome:
          enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet]
          description: |
            What happened to the email. The values are the same as for Web Push, in `push`.
        status: {type: integer, description: The code of the last SMTP reply.}
        at: {$ref: '#/components/schemas/OutcomeTime'}
        detail: {$ref: '#/components/schemas/OutcomeDetail'}
        retryAt: {$ref: '#/components/schemas/RetryAt'}
        paused: {$ref: '#/components/schemas/Paused'}
    ChannelReceipts:
      description: What happened to the fallback on the other channels.
      type: object
      properties:
        email:
          type: array
          items: {$ref: '#/components/schemas/EmailReceipt'}
          description: What happened to the email.
        mobile:
          type: array
          items: {$ref: '#/components/schemas/MobileReceipt'}
          description: |
            What happened to the mobile push notification, with one entry for each
            device.
      additionalProperties:
        type: array
        items: {$ref: '#/components/schemas/ChannelReceipt'}
        description: What happened on a custom channel, under the channel's name.
    ChannelReceipt:
      description: What happened to a notification's message on a custom channel.
      type: object
      required: [outcome, at]
      properties:
        subscription:
          const: '*'
          description: Present if the user's preferences decided the outcome.
        outcome:
          enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet]
          description: |
            What happened to the message. The values are the same as for Web Push, in `push`.
            `expired` means that your app responded with 410.
        status: {type: integer, description: The HTTP status of your app's last response.}
        at: {$ref: '#/components/schemas/OutcomeTime'}
        detail: {$ref: '#/components/schemas/OutcomeDetail'}
        retryAt: {$ref: '#/components/schemas/RetryAt'}
        paused: {$ref: '#/components/schemas/Paused'}
    MobileReceipt:
      description: What happened to a notification's mobile push on one device.
      type: object
      required: [subscription, outcome, at]
      properties:
        subscription:
          type: string
          description: |
            The device's ID, or `*` if the user's preferences decided the outcome for all devices.
        host: {type: string, description: The host name of the push service.}
        outcome:
          enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet]
          description: |
            What happened to the push notification. The values are the same as for Web Push, in
            `push`.
        status: {type: integer, description: The HTTP status of the push service's last response.}
        at: {$ref: '#/components/schemas/OutcomeTime'}
        detail: {$ref: '#/components/schemas/OutcomeDetail'}
        retryAt: {$ref: '#/components/schemas/RetryAt'}
        paused: {$ref: '#/components/schemas/Paused'}
    PushReceipt:
      description: What happened to a notification's Web Push in one browser.
      type: object
      required: [subscription, host, outcome, at]
      properties:
        subscription:
          description: |
            The ID of the browser's subscription. Herald doesn't show the endpoint, because it is a
            secret. The value is `*` if the user's preferences decided the outcome for all browsers.
          type: string
        host:
          type: string
          description: |
            The host name of the push service, or `*` if the user's preferences decided the outcome
            for all browsers.
        outcome:
          description: |
            - `sent`: the push service has accepted the message.
            - `waiting`: the push service is busy, and Herald will send the message later.
            - `refused`: the push service has rejected the message permanently.
            - `expired`: the browser has unsubscribed.
            - `given_up`: retries are exhausted. The service was busy for a day, or the message
              waited for a week or until the end of the retention.
            - `cancelled`: the message was no longer needed.
            - `muted`: the user's stored preferences mute this kind.
            - `turned_off`: the user's stored preferences turn off this channel.
            - `quiet`: quiet hours postponed the message.
          enum: [sent, waiting, refused, expired, given_up, cancelled, muted, turned_off, quiet]
        status: {$ref: '#/components/schemas/AnswerStatus'}
        at: {$ref: '#/components/schemas/OutcomeTime'}
        detail: {$ref: '#/components/schemas/OutcomeDetail'}
        retryAt: {$ref: '#/components/schemas/RetryAt'}
        paused: {$ref: '#/components/schemas/Paused'}
    WebhookThing:
      description: |
        The resource that one of the notifications in `ids` is about. Notifications without `about`
        have no entry.
      type: object
      required: [id, about]
      properties:
        id: {$ref: '#/components/schemas/Id'}
        workspace:
          type: string
          description: The workspace (tenant) that the notification belongs to.
        about:
          type: string
          description: The resource that the notification is about, such as `issue:17`.
        ref:
          type: string
          description: Your name for the event within the resource, such as `comment:9`.
    WebhookReceipt:
      description: What happened to a notification's webhook.
      type: object
      required: [outcome, at]
      properties:
        outcome:
          description: |
            - `sent`: your backend has accepted the event.
            - `waiting`: Herald keeps sending the event until your backend accepts it.
            - `refused`: your backend has responded with 413, so the event isn't retried.
            - `given_up`: retries are exhausted. The attempts failed for a day, or too many events
              were queued.
            - `cancelled`: the event was no longer needed.
            - `muted`: the user's stored preferences mute this kind.
            - `turned_off`: the user's stored preferences turn off this channel.
          enum: [sent, waiting, refused, given_up, cancelled, muted, turned_off]
        status: {$ref: '#/components/schemas/AnswerStatus'}
        at: {$ref: '#/components/schemas/OutcomeTime'}
        detail: {$ref: '#/components/schemas/OutcomeDetail'}
        retryAt: {$ref: '#/components/schemas/RetryAt'}
        paused: {$ref: '#/components/schemas/Paused'}
    OutcomeDetail:
      type: string
      description: The service's reply, with email addresses masked.
    RetryAt:
      type: integer
      format: int64
      description: |
        While the outcome is `waiting`, the earliest time of the next attempt, in Unix milliseconds.
    Paused:
      const: true
      description: |
        Present while the message is waiting because the service isn't accepting any messages at
        all.
      type: boolean
    TimelineFinding:
      description: |
        Explains why a user isn't getting email. Herald bases this on the user's settings, their
        pending email, their newest 20 notifications and their newest email.
      type: object
      required: [reason, text]
      properties:
        reason:
          description: |
            The first of these reasons that applies:

            - `no_receiver`: the user has no email address.
            - `suppressed`: the user's address has bounced.
            - `turned_off`: the user's email is turned off. A default in the kinds file gives this
              reason only if it explains every recent notification that asked for email.
            - `paused`: sending is paused.
            - `failed`: an email has failed.
            - `scheduled`: the user gets a daily or weekly digest.
            - `no_fallback`: none of the recent notifications asked for email.
            - `seen_in_app`: the newest email wasn't needed, because the user saw the notification
              in your app.
            - `ok`: Herald found nothing wrong.
          enum: [no_receiver, suppressed, turned_off, paused, failed, scheduled, no_fallback, seen_in_app, ok]
        text: {type: string, description: 'The reason, in a sentence.'}
        advice: {type: string, description: What you can do about it.}
        plainText:
          type: string
          description: The same as `text`, in nontechnical words for support staff.
        plainAdvice:
          type: string
          description: The same as `advice`, in nontechnical words for support staff.
    TimelineEntry:
      description: |
        What happened to one notification. Times that are numbers are in Unix milliseconds.
      type: object
      required: [userId, cause, text, sentAt, deliveredAt, readAt, channels]
      properties:
        userId: {$ref: '#/components/schemas/UserId'}
        id:
          type: integer
          format: int64
          description: The notification's ID. It is absent if the notification was never stored.
        kind:
          type: string
          description: The notification's kind (type), such as `comment.new`.
        workspace:
          type: string
          description: The workspace (tenant) that the notification belongs to.
        workspaceName:
          type: string
          description: The workspace's name, if the workspace is registered.
        group:
          type: integer
          format: int64
          description: A number that is the same for all events of one group.
        groupCount:
          type: integer
          format: int64
          description: The number of events that a group's inbox item combines.
        attachments:
          description: The files of the notification's email, as long as Herald stores them.
          type: array
          items: {$ref: '#/components/schemas/TimelineAttachment'}
        about:
          type: string
          description: The resource that the notification is about, such as `issue:17`.
        ref:
          type: string
          description: Your name for the event within the resource, such as `comment:9`.
        title:
          type: string
          maxLength: 200
          description: |
            The message's title, or its text if it has no title. It is present only while the
            message is stored.
        broadcast: {$ref: '#/components/schemas/BroadcastId'}
        sentAt:
          type: integer
          format: int64
          description: |
            When the notification was sent, skipped or canceled, in Unix milliseconds. It is 0 if
            the time is unknown, or if the notification is still scheduled.
        at:
          type: string
          format: date-time
          description: |
            The same time as `sentAt`, or the time that the notification is scheduled for.
        deliveredAt:
          type: [integer, 'null']
          format: int64
          description: |
            When a device first acknowledged the notification, in Unix milliseconds. It is `null` if
            no device has, or if Herald no longer knows the time.
        readAt:
          type: [integer, 'null']
          format: int64
          description: |
            When the user read the notification, in Unix milliseconds. It is `null` if the
            notification is unread, or if Herald no longer knows the time.
        cause:
          type: string
          description: |
            Whether the notification has reached the user's inbox, and if it hasn't, why not.

            **The user has the notification**

            - `delivered`: a device has acknowledged it.
            - `read`: the user has read it.
            - `archived`: the user has archived it.

            **It isn't meant for the inbox**

            - `email_only`: you sent it as an email-only notification.

            **It wasn't stored**

            - `muted`: its kind or resource is muted.
            - `rate_limited`: your request was over a rate limit.
            - `publish_failed`: your request failed.
            - `scheduled`: it is scheduled for later.
            - `cancelled`: it was scheduled, and then canceled.
            - `ephemeral`: it went only to the pages that were open at the time.
            - `other_user`: it was sent to a different user.
            - `never_published`: Herald has no record of it.

            **The user got no copy of a broadcast**

            - `excepted`: you listed the user in `except`.
            - `not_member`: the user isn't a member of its topics.
            - `left_out`: the user is a member now, but joined too late or was listed in `except`.
            - `announcement_ended`: the announcement ended before the user returned.
            - `unknown_broadcast`: Herald has no record of the broadcast.

            **The user has no copy of a broadcast yet**

            - `job_waiting`: the broadcast hasn't started.
            - `job_running`: the broadcast hasn't reached this user yet.
            - `job_paused`: the broadcast is paused.
            - `awaits_contact`: the user gets the announcement when they next connect or their inbox
              is read.

            **It was stored, and is now gone**

            - `expired`: its `ttl` has ended.
            - `trimmed`: newer notifications pushed it out of a full inbox, along with any record
              that it was recalled or replaced.
            - `too_old`: it is older than the retention period.
            - `recalled`: you deleted it.
            - `replaced`: a newer notification replaced it. If it was still scheduled, a request
              with the same `scheduleKey` moved it, and `text` has both times.
            - `erased`: you erased the user.
            - `data_lost`: Redis has lost data.

            **It is stored, and is waiting for the user**

            - `offline`: the user isn't connected.
            - `quiet_hours`: the user's quiet hours are holding it back, or a pause that has ended did.
            - `user_paused`: the user has paused their notifications.
            - `imported`: it was imported, and appears when a page loads the inbox.
            - `token_expired`: the user's token or session has expired.
            - `session_revoked`: the user's session was revoked.
            - `too_many_connections`: a connection was closed because the user had too many.
            - `too_slow`: a connection was closed because the client read too slowly.
            - `connection_lost`: the connection dropped, or the client stopped responding.
            - `protocol_misuse`: the client sent invalid frames, or sent too much.
            - `gateway_restarted`: the gateway was stopped, or moved the client to another node.
            - `connect_refused`: the gateway rejected the user's connection.

            **The user is connected, but hasn't received it**

            - `opened_later`: the page connected after it was sent, and didn't ask for missed
              notifications.
            - `unacknowledged`: the client hasn't acknowledged it.
            - `node_deaf`: the user's node isn't ready, or hasn't heard about it from Redis yet.
            - `redis_down`: Redis isn't responding.
        text: {type: string, description: 'The cause, in a sentence.'}
        advice: {type: string, description: What you can do about it.}
        plainText:
          type: string
          description: The same as `text`, in nontechnical words for support staff.
        plainNote:
          type: string
          description: The same as `note`, in nontechnical words for support staff.
        plainAdvice:
          type: string
          description: The same as `advice`, but without HTTP requests, for support staff.
        note:
          type: string
          description: Anything else that Herald knows, or can't know, about the notification.
        also:
          type: string
          description: The contents of `note` and `channels` together, in sentences.
        channels:
          description: |
            What happened on each channel of the notification's fallback, by the channel's name.
          type: object
          additionalProperties: {$ref: '#/components/schemas/TimelineStep'}
    TimelineStep:
      description: |
        What happened to a notification on one channel, or on one of the user's browsers or devices.
      type: object
      required: [state, at, reason, detail]
      properties:
        state:
          enum: [pending, sent, skipped, failed]
          description: |
            How far the message has got. If the user has several browsers or devices, this is the
            best state that any of them has reached.
        at:
          type: [integer, 'null']
          format: int64
          description: |
            For a pending message, the time until which it waits. Otherwise, when it was sent,
            skipped or failed. The time is in Unix milliseconds, or `null` if it is unknown.
        reason:
          type: string
          description: |
            Why the message is in this state. The possible values depend on `state`:

            | `state` | Values of `reason` |
            |---|---|
            | `pending` | `planned`, `digest`, `quiet_hours`, `user_paused`, `no_preferences`, `queued`, `retrying`, `paused` |
            | `sent` | `sent` |
            | `skipped` | `acked`, `seen`, `read`, `archived`, `muted`, `turned_off`, `user_paused`, `no_receiver`, `suppressed`, `not_configured`, `left_topic`, `expired`, `recalled`, `replaced`, `gone`, `cancelled`, `discarded` |
            | `failed` | `rejected`, `receiver_gone`, `given_up` (retries exhausted) |

            - `sent` means that the message went to at least one address, browser or device.
            - `skipped` also covers a message that isn't due yet, but that Herald will skip unless
              something changes.
            - An email that is waiting for the user's daily or weekly digest is `planned` or
              `digest`, and `at` is when that digest is due.
            - If quiet hours will hold a pending message when it is due, `at` is the end of those
              quiet hours.
            - `user_paused` means that the user has paused their notifications. `paused` means that
              the channel is paused for everyone.
        detail:
          type: string
          description: |
            The reason, in sentences. It says what was true when the message was sent or skipped,
            and what has changed since, such as a new email address or a removed device.
        plainDetail:
          type: string
          description: The same as `detail`, in nontechnical words for support staff.
        messageId:
          type: string
          description: |
            The `Message-ID` of the email or digest, including its angle brackets. Herald keeps it
            for 7 days after the mail server has accepted the email.
        receivers:
          description: The same fields for each of the user's browsers or mobile devices, by its ID.
          type: object
          additionalProperties: {$ref: '#/components/schemas/TimelineStep'}
    SendingQueue:
      description: The queue of one channel.
      type: object
      required: [waiting, oldestAgeMs, flows]
      properties:
        waiting: {$ref: '#/components/schemas/QueueLength'}
        oldestAgeMs: {$ref: '#/components/schemas/QueueAge'}
        discarded:
          description: |
            How many of the waiting messages you have discarded, at least. They won't go out. It is
            absent if there are none.
          type: integer
          format: int64
        flows:
          description: |
            The ten sources that have the most queued messages, largest first. Sources that you have
            discarded come last, and give way to the others. The counts can add up to less than
            `waiting`.
          type: array
          maxItems: 10
          items: {$ref: '#/components/schemas/Flow'}
    QueueLength:
      description: |
        The number of messages in the channel's queue on all nodes, including retries and resends.
      type: integer
      format: int64
      minimum: 0
    NextProbeAt:
      description: |
        When this node next tries a message on the paused channel. If no message is waiting, this is
        the earliest time for a new one. It is absent unless the channel is paused.
      type: string
      format: date-time
    QueueAge:
      description: |
        How long the oldest queued message has been ready to send, in milliseconds. Time spent
        waiting for quiet hours to end doesn't count.
      type: integer
      format: int64
      minimum: 0
    Flow:
      description: The queued messages from one source, which is one kind in one workspace.
      type: object
      required: [workspace, kind, waiting]
      properties:
        workspace:
          type: [string, 'null']
          description: |
            The source's workspace. It is `null` for notifications that have no workspace.
        kind:
          type: [string, 'null']
          description: |
            The source's kind. It is `null` for notifications that have no kind, and for digests.
        waiting:
          type: integer
          format: int64
          description: The number of queued messages from this source. It may be an estimate.
        digest:
          const: true
          description: |
            Present if these messages are the workspace's digests. You can't discard them as one
            source.
          type: boolean
        discarded:
          const: true
          description: Present if a discard covers both the oldest and the newest of these messages.
          type: boolean
        locked:
          const: true
          description: |
            Present if this kind's email is locked. To discard it, you must name the kind.
          type: boolean
        since:
          type: integer
          format: int64
          description: |
            When the notification at the front of this source's queue was sent, in Unix
            milliseconds.
    WideFlow:
      description: |
        The sum of several sources: one kind in all workspaces, or all kinds in one workspace.
        It leaves out what you have discarded.
      type: object
      required: [workspace, kind, count, course, burst, waiting]
      properties:
        workspace:
          description: The workspace. It is `null` with `allWorkspaces`, and for notifications without one.
          type: [string, 'null']
        kind:
          description: The kind. It is `null` with `allKinds`, and for notifications without one.
          type: [string, 'null']
        allWorkspaces:
          description: Whether this is the sum of one kind in all workspaces.
          type: boolean
        allKinds:
          description: Whether this is the sum of all kinds in one workspace.
          type: boolean
        count:
          description: The number of recipients in the last 24 hours.
          type: integer
          format: int64
        course:
          description: The volume over time, oldest period first.
          type: array
          maxItems: 32
          items: {$ref: '#/components/schemas/FlowSpan'}
        burst:
          $ref: '#/components/schemas/FlowSpan'
        surge:
          description: Whether that period is a spike that doesn't come mostly from one source.
          type: boolean
        waiting:
          description: |
            The number of queued messages on each channel. It is too low if a queue has more than
            150 sources.
          type: object
          additionalProperties: {type: integer, format: int64}
        since:
          description: When the oldest queued message was sent to Herald, in Unix milliseconds.
          type: integer
          format: int64
    RecentFlow:
      description: The recent activity of one source, which is one kind in one workspace.
      type: object
      required: [workspace, kind, count, course, burst]
      properties:
        workspace:
          type: [string, 'null']
          description: |
            The source's workspace. It is `null` for notifications that have no workspace.
        kind:
          type: [string, 'null']
          description: The source's kind. It is `null` for notifications that have no kind.
        count:
          type: integer
          format: int64
          description: The number of recipients in the last 24 hours.
        course:
          description: |
            The source's activity over time, oldest period first. A new period starts wherever the
            rate changes.
          type: array
          maxItems: 32
          items: {$ref: '#/components/schemas/FlowSpan'}
        burst:
          $ref: '#/components/schemas/FlowSpan'
          description: |
            The period of the spike, if there is one. Otherwise, it is the period that stands out
            most since the source was last silent for ten minutes.
        surge:
          const: true
          description: |
            Present if `burst` is a spike. That means all of the following:

            - It has at least 500 recipients.
            - Its rate is at least 500 an hour, and at least ten times the rate of the rest of the
              day.
            - It lasted less than four hours, and ended less than two hours ago.
            - It hasn't been discarded.
          type: boolean
        discarded: {const: true, description: Present if a discard covers the period in `burst`., type: boolean}
        discards:
          description: |
            The periods of the discards that apply to this source, in the order in which they
            begin. They may overlap. Discards that ended before `course` begins are left out.
          type: array
          items: {$ref: '#/components/schemas/FlowSpan'}
        locked: {const: true, description: Present if this kind's email is locked., type: boolean}
    FlowSpan:
      description: A period of a source's activity.
      type: object
      required: [from, to, count]
      properties:
        from:
          type: integer
          format: int64
          description: The period's first millisecond, in Unix time.
        to:
          type: integer
          format: int64
          description: The period's last millisecond, in Unix time.
        count:
          type: integer
          format: int64
          description: The number of recipients in the period.
    PauseResult:
      type: object
      required: [paused]
      properties:
        paused: {type: boolean, description: Whether sending is now paused.}
        warnings: {$ref: '#/components/schemas/Warnings'}
    AnswerStatus:
      description: The HTTP status of the last response, if there was one.
      type: integer
    OutcomeTime:
      description: When this outcome was reached, in Unix milliseconds.
      type: integer
      format: int64
    UnreadCount:
      description: |
        The number of the user's stored notifications that aren't read, archived or expired.
      type: integer
      format: int64
      minimum: 0
    Oldest:
      description: |
        The ID below which all of the user's notifications are gone. It is absent if none are left.
      type: integer
      format: int64
    ExpiresIn:
      description: |
        The number of milliseconds until the next notification expires, because of either its `ttl`
        or the retention period.
      type: integer
      format: int64
    Room:
      description: |
        The inbox has room for at least this many more notifications before Herald trims the oldest.
      type: integer
      format: int64
      minimum: 0
    UnseenCount:
      description: |
        The number of unread notifications that have arrived since the user last looked at their
        inbox.
      type: integer
      format: int64
      minimum: 0
    Handle:
      description: The session's handle. It identifies the session, but can't be used to log in.
      type: string
      pattern: '^[0-9a-f]{64}$'
    BroadcastId:
      description: The ID of a broadcast.
      type: string
      pattern: '^[0-9a-f]{22}$'
    Broadcast:
      description: The status of a broadcast.
      type: object
      required: [id, state, delivered, skipped, deliverAt]
      properties:
        id: {$ref: '#/components/schemas/BroadcastId'}
        state:
          enum: [scheduled, running, paused, done, recalled]
          description: |
            How far the broadcast has got. An announcement is `done` as soon as it is stored, and
            its counts keep growing until `expiresAt`.
        delivered:
          type: integer
          format: int64
          description: |
            The number of copies that have been stored. While a broadcast to topics is running,
            Herald updates this after every 1,000 members.
        skipped:
          type: integer
          format: int64
          description: |
            The number of members who were skipped because their preferences mute the notification.
            It doesn't include the users in `except`.
        failed:
          type: integer
          format: int64
          description: |
            The number of members who got no copy because another program has stored its own data
            under their Redis keys.
        workspace: {type: string, description: The `workspace` that you sent.}
        kind: {type: string, description: The `kind` that you sent.}
        about: {type: string, description: The `about` that you sent.}
        ref: {type: string, description: The `ref` that you sent.}
        topics:
          type: array
          items: {type: string}
          description: The topics that the broadcast was sent to.
        everyone:
          const: true
          description: Present if the broadcast is an announcement to everyone.
          type: boolean
        members:
          type: integer
          format: int64
          description: |
            The sum of the topics' sizes when the broadcast started. A user who is in two of the
            topics counts twice.
        reason: {type: string, description: Why the broadcast is paused.}
        changing:
          enum: [edit, recall]
          description: Present while an edit or a recall hasn't reached every copy yet.
        deliverAt:
          type: string
          format: date-time
          description: When the broadcast is or was due.
        finishedAt: {type: string, format: date-time, description: When the broadcast finished.}
        expiresAt:
          type: string
          format: date-time
          description: For an announcement, when it ends.
        warnings: {$ref: '#/components/schemas/Warnings'}
    TimelineAttachment:
      description: A file of a notification's email, as the timeline lists it.
      type: object
      required: [bytes]
      properties:
        name:
          type: string
          description: The file's name. It is left out wherever titles are hidden.
        bytes:
          type: integer
          format: int64
          description: The file's size in bytes.
    ScheduledId:
      description: The ID of a scheduled notification. It contains the user's ID.
      type: string
      pattern: '^[0-9]{13}-[0-9]{19}-.+$'
    Message:
      description: |
        The content of the notification. It is usually a string, or an object with fields such as
        `title`, `text` and `url`, which the inbox, emails and push notifications display. See
        [sending notifications](publishing.md) for those fields.

        It can be any JSON value of up to 64 KiB, nested at most 100 levels deep, and it reaches the
        browser byte for byte. In an object, Herald also reads these fields:

        - `translations` has the message in other languages, and `push` has options for push
          notifications. If a part of either has the wrong shape, Herald ignores that part and gives
          you a warning.
        - `actions` is a list of [buttons](buttons.md). Each has an `id`, a `label` and optionally a
          `url`. The `id` is a case-sensitive string of 1 to 128 bytes. Any other `id`, such as an
          integer, gets a warning.
      # Some generators build a class from these alone. They have no type, because any value is
      # accepted.
      properties:
        title: {}
        text: {}
        body: {}
        url: {}
        avatar: {}
        icon: {}
        severity: {}
        progress: {}
        actions: {}
        lang: {}
        translations: {}
        push: {}
      unevaluatedProperties: true
    MessageFields:
      description: The fields of a message that Herald displays. You can add your own.
      type: object
      properties:
        title: {type: string, description: 'The title, as plain text.'}
        text: {type: string, description: 'The text below the title, as plain text.'}
        body: {type: string, description: Another name for `text`.}
        url:
          type: string
          description: |
            Where a click leads: an `http`, `https` or `mailto` URL, or one that is relative to your
            app.
        avatar: {type: string, description: The URL of a round picture.}
        icon:
          type: string
          description: |
            The URL of a square picture, which is shown if there is no avatar. In the inbox, it can
            also be an emoji.
        severity:
          type: string
          description: One of `info`, `success`, `warning` and `error`.
        progress:
          type: number
          description: A number from 0 to 1, which is shown as a progress bar.
        actions:
          type: array
          items: {$ref: '#/components/schemas/Button'}
          description: The notification's [buttons](buttons.md).
        lang:
          type: string
          description: The language tag of the message's own text, such as `en`.
        translations:
          type: object
          additionalProperties: {$ref: '#/components/schemas/Translation'}
          description: The message in other languages, by language tag.
        push: {$ref: '#/components/schemas/PushOptions'}
    Button:
      description: A button of a notification.
      type: object
      properties:
        id: {type: string, description: Your name for the action.}
        label: {type: string, description: The text on the button.}
        url: {type: string, description: Where a click on the button leads.}
    PushOptions:
      description: |
        Extra [options for this message's push notifications](mobile-push.md#add-data-a-sound-or-an-android-channel).
      type: object
      properties:
        data:
          description: |
            Your own data for the app that receives the push notification, on mobile devices and in
            Web Push. Values can be strings, numbers or booleans, and all of them arrive as strings.

            The data can have at most 1,024 bytes as compact JSON, and Herald shortens the push
            notification's text to make room for it. Herald leaves out the following, and gives you
            a warning:

            - The longest fields, if the data is over the limit.
            - Values of any other type.
            - The reserved keys `id`, `kind`, `url`, `workspace`, `broadcast`, `group`, `digest`,
              `navigate`, `aps`, `body`, `from`, `notification`, `message_type`, `collapse_key` and
              `fcm_options`.
            - Keys that begin with `google` or `gcm`.
          type: object
          additionalProperties: {type: string}
        sound:
          description: The name of the sound file that an iPhone plays, or `false` for no sound.
          oneOf:
            - {type: string, minLength: 1, maxLength: 128}
            - {type: boolean, enum: [false]}
        androidChannel:
          type: string
          minLength: 1
          maxLength: 128
          description: The ID of a notification channel that your Android app has created.
    Translation:
      description: |
        A message's text in one language. See [translations](translations.md).

        - In language tags, case doesn't matter and `_` counts as `-`. Equivalent tags match each
          other, such as `uk-Cyrl-UA` and `uk-UA`, `iw` and `he`, or `no` and `nb`.
        - A field that is `null` or `""` counts as not translated.
        - If a message has no text of its own, its default is the translation for `lang`, then
          English, and then the first translation in alphabetical order.

        You get a warning about:

        - The first part of `translations` that has the wrong shape.
        - A title that is an object of languages, such as `{"en": …, "de": …}`.
        - A `lang` that is neither a two-letter code nor in the Unicode CLDR, if the message has
          translations.
      type: object
      properties:
        title: {type: string, description: The translated title.}
        text: {type: string, description: The translated text.}
        body: {type: string, description: Another name for `text`.}
        url: {type: string, description: The link for users of this language.}
        actions:
          description: |
            The translated buttons, by action ID. Each value is a label, or an object with a `label`
            and a `url`.
          type: object
          additionalProperties:
            oneOf:
              - type: string
              - {type: object, properties: {label: {type: string}, url: {type: string}}}
    Notification:
      description: A notification to send.
      type: object
      additionalProperties: false
      required: [message]
      properties:
        userId:
          description: |
            The ID of the user to notify: 1 to 128 bytes of UTF-8, without control characters. The
            integer `42` and the string `"42"` are the same user.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
        userIds:
          description: The IDs of several users to notify. Use this instead of `userId`.
          type: [array, 'null']
          minItems: 1
          maxItems: 1000
          uniqueItems: true
          items: {$ref: '#/components/schemas/GivenUserId'}
          x-omitempty: true
        topics:
          description: |
            Notifies the members of these [topics](topics.md). Use this instead of `userId`. Topic
            names follow the same rules as user IDs. You can't use `topics` in a batch.
          type: [array, 'null']
          minItems: 1
          maxItems: 100
          items: {$ref: '#/components/schemas/GivenUserId'}
          x-omitempty: true
        everyone:
          description: |
            Set this to `true` to send an [announcement](announcements.md) to all users, instead of
            naming a `userId`. You can't use it in a batch, or together with `fallback`, `workspace`
            or `about`.
          type: [boolean, 'null']
          x-omitempty: true
        except:
          description: |
            The users to leave out when you send to `topics` or `everyone`, such as the author of a
            comment.
          type: [array, 'null']
          maxItems: 1000
          items: {$ref: '#/components/schemas/GivenUserId'}
          x-omitempty: true
        message: {$ref: '#/components/schemas/Message'}
        kind:
          description: |
            Your name for this type of notification, such as `order.shipped`. Users set their
            preferences by kind. It can have at most 128 bytes.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
        type:
          description: Another name for `kind`.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
        ttl:
          description: |
            How long the notification lasts before it expires, in seconds or as a
            [duration](#section/Data-formats/Durations) such as `10m` or `1d`.
          type: [string, 'null']
          x-omitempty: true
        ephemeral:
          description: |
            Set this to `true` to deliver the notification only to connections that are open right
            now, without storing it.
          type: [boolean, 'null']
          x-omitempty: true
        workspace:
          description: |
            The [workspace](workspaces.md) (tenant) that the notification belongs to. Inboxes can
            filter and count by workspace. It can have at most 128 bytes, and an integer is treated
            as a string of its digits.
          type: [string, 'null']
          minLength: 1
          x-omitempty: true
        about:
          description: |
            Your name for the [resource](resources.md) that the notification is about, such as
            `issue:17`. You can use it later to edit, delete or mute the resource's notifications.
            It can have at most 128 bytes.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
        ref:
          description: |
            Your name for this event within the resource, such as `comment:9`. It requires `about`,
            and can have at most 128 bytes.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
        collapseKey:
          description: |
            Makes this notification replace the user's unread notification that has the same key
            and the same `workspace`. Use it for a status where only the latest value matters. It
            can have at most 64 bytes.

            Open connections first get a `recall` frame for the old notification. If both have the
            same `fallback`, a message that is waiting
            [keeps its time](reference/delivery-rules.md#when-a-notification-replaces-another), and
            gets the new content.
          type: [string, 'null']
          minLength: 1
          maxLength: 64
          x-omitempty: true
        group: {$ref: '#/components/schemas/GroupEvent', x-omitempty: true}
        email: {$ref: '#/components/schemas/Email', x-omitempty: true}
        inbox:
          description: |
            Set this to `false` to send [only an email](fallbacks.md#send-only-an-email),
            with nothing in the inbox. You can't combine that with `group`, `collapseKey`,
            `ephemeral`, `everyone`, `wait=ack`, or a channel other than `email` in `fallback.via`.
          type: [boolean, 'null']
          x-omitempty: true
        fallback:
          description: |
            The rule that tells Herald when to contact the user outside your app, by email, push
            notification, webhook or a custom channel. See [fallbacks](fallbacks.md).

            Send one step, or a list of up to four in any order, for example to send a push
            notification now and an email later.

            - With several steps, each needs `via`, and a channel can be in only one of them.
            - Steps are independent. Every `after` counts from when the notification is sent, and a
              step that fails or is skipped doesn't bring another one forward.
            - You can't combine several steps with `"inbox": false`.
          oneOf:
            - $ref: '#/components/schemas/FallbackStep'
            - title: A list of steps
              type: array
              minItems: 1
              maxItems: 4
              items: {$ref: '#/components/schemas/FallbackStep'}
            - type: 'null'
          x-omitempty: true
        urgency:
          description: |
            How urgent the notification is. The default is `normal`. A notification with `high`
            urgency alerts the user even during their quiet hours.
          enum: [low, normal, high, null]
        deliverAt:
          description: |
            [Schedules the notification](scheduling.md) for this time, which can be at most 366 days
            ahead. A time in the past means now.

            Send an RFC 3339 time or an HTTP date, with `Z`, `UTC` or an offset. Herald also accepts
            a space instead of `T`, a time without seconds, and a short offset such as `+01`. It
            rounds the time up to the millisecond.

            - A user's scheduled notifications arrive in the order of their due times. Those with
              the same due time arrive in the order in which Herald accepted them.
            - A scheduled ephemeral notification goes to the connections that are open when it is
              due.
            - The rate limit applies when you schedule the notification.
            - A user can have 1,000 scheduled notifications. If a request would exceed that for any
              user, the whole request fails.
          type: [string, 'null']
          format: date-time
          x-omitempty: true
        delay:
          description: |
            Schedules the notification for this long from now, in seconds or as a
            [duration](#section/Data-formats/Durations) such as `10m`.
          type: [string, 'null']
          x-omitempty: true
        scheduleKey:
          description: |
            Your name for a scheduled notification, such as `reminder:booking-17`. The request
            [replaces](scheduling.md#move-or-cancel-a-reminder) each recipient's waiting
            notification that has the same key and workspace. It can have at most 128 bytes.

            It needs `delay` or `deliverAt`, and you can't combine it with `topics` or `everyone`.
          type: [string, 'null']
          minLength: 1
          maxLength: 128
          x-omitempty: true
    FallbackStep:
      description: When to contact the user, and on which channels.
      type: object
      additionalProperties: false
      required: [after]
      properties:
        after:
          type: string
          description: |
            How long to wait before contacting the user, in seconds or with a unit. It can be
            from `1s` to `7d`.
        digest:
          type: [string, 'null']
          description: |
            Collects notifications for this long, and then sends them together as one
            [digest](digests.md). It can be from `1s` to `7d`.
          x-omitempty: true
        digestBy:
          description: |
            Set this to `about` to send
            [a separate email for each resource](digests.md#send-a-separate-digest-for-each-issue). It
            requires `digest`.
          enum: [about, null]
        unless:
          description: |
            What the user must do to cancel the fallback:

            - `acked` (the default): a device acknowledges the notification, or the user sees,
              reads or archives it.
            - `seen`: the user opens their inbox, or reads or archives the notification.
            - `read`: the user reads or archives the notification.
            - `never`: Herald sends the message even if the notification is acknowledged, seen,
              read or archived.
          enum: [acked, seen, read, never, null]
        via:
          description: |
            The channels to use. The default is `webpush` and `webhook`, and also `mobile` if
            you have configured mobile apps. It never includes a custom channel.
          type: [array, 'null']
          minItems: 1
          items: {$ref: '#/components/schemas/Channel'}
          x-omitempty: true
    ScheduledFallbackStep:
      description: A step of a scheduled notification's fallback.
      type: object
      required: [after, unless, via]
      properties:
        after:
          type: string
          description: |
            How long Herald waits before it sends the fallback, in seconds with
            a unit, such as `600s`.
        unless:
          enum: [acked, seen, read, never]
          description: What the user must do to cancel the fallback.
        via:
          type: array
          items: {$ref: '#/components/schemas/Channel'}
          description: The channels that the fallback uses.
        digest:
          type: string
          description: |
            The length of the digest window, in the same format as `after`.
        digestBy:
          const: about
          description: Present if each resource gets its own digest.
    Email:
      description: |
        [Your own content for the notification's email](email-content.md), such as an HTML body and
        a subject. No route ever returns this content.

        You can't combine it with `everyone` or `ephemeral`. It counts toward the request's limit of
        1 MiB, including its JSON escapes.
      type: [object, 'null']
      additionalProperties: false
      properties:
        html:
          description: |
            The email's body, as an HTML fragment. Only the size of the request limits it. Herald
            empties the `data:` URLs in its attributes before it stores it. It cuts the body, and
            gives you a warning, where it exceeds one of these limits:

            - 80 KB for the HTML and plain text parts together, after encoding.
            - 512 levels of nested elements, or 48 levels of nested blocks.
            - About 8,000 blocks, runs of text, line breaks and URLs in total.
            - 50,000 elements, or 512 KiB in a single tag or comment.
          type: [string, 'null']
          x-omitempty: true
        text:
          description: |
            The email's plain text part, with at most 64 KiB. If you don't send `html`, Herald also
            uses this text for the HTML part.
          type: [string, 'null']
          x-omitempty: true
        subject: {$ref: '#/components/schemas/EmailSubject', x-omitempty: true}
        fromName: {$ref: '#/components/schemas/EmailFromName', x-omitempty: true}
        replyTo: {$ref: '#/components/schemas/EmailReplyTo', x-omitempty: true}
        headers: {$ref: '#/components/schemas/EmailHeaders', x-omitempty: true}
        readers:
          $ref: '#/components/schemas/EmailReaders'
          x-omitempty: true
        attachments:
          description: |
            [Files to attach](attachments.md), with at most 512 KiB together after decoding. The
            notification then always gets an email of its own. At most one file can be a calendar
            invitation. You can't combine this with `group`, or use it in an edit.
          type: [array, 'null']
          maxItems: 10
          items: {$ref: '#/components/schemas/Attachment'}
          x-omitempty: true
    Attachment:
      description: A file that is attached to an email.
      type: object
      required: [name, content]
      additionalProperties: false
      properties:
        name:
          description: |
            The file's name. Herald replaces control characters, direction marks and `/\:*?"<>|`
            with `_`, and shortens the name to 200 bytes, keeping its extension.
          type: string
          minLength: 1
        type:
          description: |
            The file's media type, such as `application/pdf`, of at most 255 bytes. The default is
            the type in a `data:` URL, or else `application/octet-stream`. Herald reads no
            parameters except `charset`, and the `method` of a calendar file.
          type: [string, 'null']
          x-omitempty: true
        content:
          description: The file's bytes, in standard or URL-safe Base64, or as a Base64 `data:` URL.
          type: string
    EmailReader:
      description: The email values for one recipient, which override the shared ones.
      type: [object, 'null']
      additionalProperties: false
      properties:
        subject: {$ref: '#/components/schemas/EmailSubject', x-omitempty: true}
        fromName: {$ref: '#/components/schemas/EmailFromName', x-omitempty: true}
        replyTo: {$ref: '#/components/schemas/EmailReplyTo', x-omitempty: true}
        headers: {$ref: '#/components/schemas/EmailHeaders', x-omitempty: true}
    EmailSubject:
      description: The email's subject. Herald shortens it to one line of 150 characters.
      type: [string, 'null']
    EmailFromName:
      description: |
        The author's name for the `From` header. Herald shortens it to 60 characters, and leaves
        out emoji and counts such as "(2)".
      type: [string, 'null']
    EmailReplyTo:
      description: |
        The address that replies go to, with or without a name, or a list of up to 10. Each can
        have at most 500 bytes, and the part before the `@` must be ASCII.
      type: [string, 'null']
      maxItems: 10
      items: {type: string}
    EmailHeaders:
      description: |
        Extra email headers, by name. One recipient's email can have at most 24.

        You can set `List-Id`, `List-Archive`, `List-Post`, and any name of up to 64 bytes that
        begins with one of `HERALD_EMAIL_HEADER_PREFIXES`.

        - Herald shortens a value to 900 bytes after encoding. If `List-Archive` or `List-Post`
          is longer than that, Herald leaves it out instead.
        - The headers that are configured on the gateway, and Herald's own headers, take
          precedence over yours. The exception is `List-Id`, where yours is used.
        - Locked email never has a `List-Id`.
      type: [object, 'null']
      maxProperties: 24
      additionalProperties: {type: [string, 'null']}
    Marks:
      description: The notifications to mark, and their new state.
      type: object
      required: [ids]
      additionalProperties: false
      properties:
        ids:
          description: The IDs of the notifications to change.
          type: array
          minItems: 1
          maxItems: 100
          items: {$ref: '#/components/schemas/Id'}
        read:
          type: [boolean, 'null']
          description: |
            `true` marks the notifications as read, and `false` marks them as unread.
          x-omitempty: true
        archived:
          type: [boolean, 'null']
          description: |
            `true` archives the notifications, and `false` moves them back to the inbox.
          x-omitempty: true
    ReadSelection:
      description: The notifications to mark as read.
      type: object
      additionalProperties: false
      properties:
        upTo:
          $ref: '#/components/schemas/Id'
          description: |
            Marks notifications up to and including this ID. With a filter, send the newest ID
            that the user has seen, so that later notifications stay unread.
        workspace:
          description: |
            Marks only the notifications in this workspace, and those that have no workspace.
            It can have at most 128 bytes.
          type: [string, 'null']
          minLength: 1
          x-omitempty: true
        kind:
          description: |
            Marks only notifications of this kind, or of a kind in `kinds`. End it with `*` to
            match a prefix.
          type: string
          minLength: 1
        kinds:
          description: |
            Marks only notifications of these kinds. End a kind with `*` to match a prefix.
          type: [array, 'null']
          minItems: 1
          maxItems: 100
          items: {type: string, minLength: 1}
          x-omitempty: true
        about:
          description: |
            Marks only the notifications about this resource. It must match exactly, and can
            have at most 128 bytes.
          type: string
          minLength: 1
        ref:
          description: |
            Marks only this event of the resource. It requires `about`, and can have at most
            128 bytes.
          type: string
          minLength: 1
        shownKinds:
          description: |
            Use this when the user reads a *stack*, the single inbox row for all notifications
            about a resource. List the kinds whose labels the row showed. It requires `about`,
            and `workspace` must then match exactly.

            These notifications stay unread:

            - Archived notifications.
            - Notifications whose buttons the user hasn't answered.
            - Notifications of a kind that isn't in this list, if that kind is locked or
              ignores mutes.
          type: array
          maxItems: 100
          items: {type: string, minLength: 1}
    UpTo:
      description: A position in the inbox.
      type: object
      required: [upTo]
      additionalProperties: false
      properties:
        upTo:
          $ref: '#/components/schemas/Id'
          description: The newest ID that the user has seen.
    PreferencesPatch:
      description: Changes to a user's preferences.
      type: object
      properties:
        muted:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/KindPattern'}
          description: |
            The kinds that the user doesn't want at all. This replaces the whole list.
          x-omitempty: true
        channels:
          type: [object, 'null']
          description: The channels to turn on or off, by kind or pattern.
          x-omitempty: true
        quietHours:
          type: [object, 'null']
          description: The changes to the user's quiet hours.
          x-omitempty: true
        emailSchedule:
          type: [object, 'null']
          description: The email schedules to change, by kind or pattern.
          x-omitempty: true
        digestAt:
          type: [string, 'null']
          description: The time of day for daily and weekly digests, such as `17:00`.
          x-omitempty: true
        timezone:
          type: [string, 'null']
          description: The time zone of the user's digests and paused days.
          x-omitempty: true
        pausedUntil:
          type: [string, 'null']
          description: When the user's pause ends, as an RFC 3339 time. `null` resumes.
          x-omitempty: true
        pausedDays:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Weekday'}
          description: The weekdays on which notifications are paused. This replaces the list.
          x-omitempty: true
        linked:
          type: [object, 'null']
          description: |
            The links to change, by custom channel. `{"sms": {}}` links the user, and
            `{"sms": null}` unlinks them. Only your backend can send this field, and a page
            that sends it gets 400.
          additionalProperties:
            oneOf:
              - $ref: '#/components/schemas/ChannelLink'
              - type: 'null'
          x-omitempty: true
    WorkspacePreferencesPatch:
      description: Changes to a user's preferences for one workspace.
      type: object
      properties:
        muted:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/KindPattern'}
          description: |
            The kinds that the user doesn't want at all. This replaces the whole list.
          x-omitempty: true
        channels:
          type: [object, 'null']
          description: The channels to turn on or off, by kind or pattern.
          x-omitempty: true
        emailSchedule:
          type: [object, 'null']
          description: The email schedules to change, by kind or pattern.
          x-omitempty: true
    Edit:
      description: The new content of a notification.
      type: object
      required: [message]
      additionalProperties: false
      properties:
        message: {$ref: '#/components/schemas/Message'}
        email: {$ref: '#/components/schemas/Email', x-omitempty: true}
    GroupEvent:
      description: |
        Combines similar notifications into one inbox item, such as "Ana and 4 others liked this".
        See [groups](groups.md).

        If the user has an unread item with the same `key`, `kind`, `workspace` and `about`, this
        notification replaces that item and increases its count. You can't combine `group` with
        `collapseKey` or `ephemeral`. The length limits of these fields are in bytes.

        - Muted events and retries with the same idempotency key aren't counted.
        - A scheduled event is counted when it is due.
        - If the user reads the item, but marks it as unread again before the next event, the group
          continues.
      type: [object, 'null']
      additionalProperties: false
      required: [key]
      properties:
        key:
          type: string
          minLength: 1
          maxLength: 128
          description: Your name for the group, such as `post:9`.
        actor:
          $ref: '#/components/schemas/GroupEventActor'
          x-omitempty: true
    Group:
      description: |
        Present if this inbox item combines several events in a [group](groups.md).

        To save memory, a group keeps the messages of only some of its events:

        - Its first event, and its last six.
        - For each combination of fallback and urgency, the oldest and the newest event whose
          fallback is still pending. If the combination is rare in the group, it also keeps a few in
          between. An event that would add a 101st combination starts a new group.

        A group also stores about 20 bytes for each actor. It keeps a small record of each of its
        first 1,000 events, with the actor's ID, so that you can recall them. All of this is deleted
        with the user's notification history.

        If the group doesn't fit in a push notification's data, Herald leaves out the avatars first,
        and then actors.
      type: object
      required: [key, count, actorCount, actors]
      properties:
        key: {type: string, description: "The group's key, as you sent it."}
        count:
          type: integer
          format: int64
          minimum: 1
          description: The number of events since the group started.
        actorCount:
          type: integer
          maximum: 1000
          description: The number of different actors, counted up to 1,000.
        actors:
          description: The most recent different actors, newest first.
          type: array
          maxItems: 3
          items:
            type: object
            required: [id]
            properties:
              id: {type: string, description: The actor's ID.}
              name: {type: string, description: The actor's name.}
              avatar: {type: string, description: The URL of the actor's picture.}
    Receipt:
      description: The result of sending a notification.
      type: object
      required: [ok]
      properties:
        ok: {type: boolean, description: Whether Herald accepted the notification.}
        id:
          $ref: '#/components/schemas/Id'
          description: |
            The notification's ID, which you can use to edit or delete it. It is absent if the
            notification is ephemeral.
        nodes:
          type: integer
          description: |
            The number of Redis subscriptions, such as those of gateway nodes, that the notification
            was passed on to. To learn whether the user is connected, use `online`.
        online:
          type: boolean
          description: |
            Whether the user has a connection to any node. The value can be a few milliseconds old.
        skipped: {$ref: '#/components/schemas/Skipped'}
        scheduled: {$ref: '#/components/schemas/ScheduledId'}
        deliverAt:
          type: string
          format: date-time
          description: When the scheduled notification will be delivered.
        broadcast: {$ref: '#/components/schemas/BroadcastId'}
        acknowledged:
          type: boolean
          description: |
            Whether one of the user's devices acknowledged the notification in time. It is only
            present if you sent `?wait=ack`.
        failedOpen: {$ref: '#/components/schemas/FailedOpen'}
        warnings: {$ref: '#/components/schemas/Warnings'}
        error: {type: string, description: Why Herald rejected the notification.}
        results:
          description: The result for each user, if you sent `userIds`.
          type: array
          items: {$ref: '#/components/schemas/UserReceipt'}
    UserReceipt:
      description: The result of sending a notification to one of several users.
      type: object
      required: [userId, ok]
      properties:
        userId: {$ref: '#/components/schemas/UserId'}
        ok: {type: boolean, description: Whether Herald accepted the notification for this user.}
        id: {$ref: '#/components/schemas/Id'}
        nodes:
          type: integer
          description: |
            The number of Redis subscriptions, such as those of gateway nodes, that the notification
            was passed on to.
        online: {type: boolean, description: Whether the user has a connection to any node.}
        skipped: {$ref: '#/components/schemas/Skipped'}
        scheduled: {$ref: '#/components/schemas/ScheduledId'}
        deliverAt:
          type: string
          format: date-time
          description: When the scheduled notification will be delivered.
        failedOpen: {$ref: '#/components/schemas/FailedOpen'}
        error:
          description: |
            Why the notification failed for this user. This happens only on a Redis Cluster, if the
            user's shard is unavailable, or if you reused a key that you sent with
            `Idempotency-Unique`.
          type: string
    FailedOpen:
      description: |
        Present if the recipient's preferences weren't available, and Herald had none from the last
        seven days, so the notification reached the inbox without a check. Its emails and push
        notifications wait for the preferences.
      const: true
      type: boolean
    Warnings:
      description: |
        Messages about things that Herald accepted, but that probably won't work as you intended.
        They are written for people, so log them. The field is absent if there are none.

        For example, you get a warning in these cases:

        - A fallback uses a channel that isn't configured.
        - A resource's name or a workspace begins or ends with a space.
        - A user ID contains a comma and isn't an LDAP name, or it begins or ends with a space or an
          invisible character. Herald checks this when you send a notification, save a contact,
          preferences, device or session, add a user to a topic, allow or deny a user, or erase a
          user.
        - Your backend's `PATCH` or `PUT` tries to turn on email from which the user has
          unsubscribed.
      type: array
      items: {type: string}
    Skipped:
      description: |
        Why Herald didn't send the notification to this user:

        - `muted`: the user has muted its kind or its resource.
        - `quiet`: a node of an older release has skipped an ephemeral notification in quiet hours.
      enum: [muted, quiet]
    SessionData:
      description: The data that your backend has stored in the session.
      type: object
      additionalProperties: true
    GivenSessionData:
      description: Your own data to store in the session. It can have at most 128 fields and 64 KiB.
      type: [object, 'null']
      maxProperties: 128
      additionalProperties: true
    Session:
      description: A gateway session.
      type: object
      required: [handle, userId, createdAt, lastUsedAt, expiresAt, absoluteExpiresAt]
      properties:
        handle: {$ref: '#/components/schemas/Handle'}
        userId: {$ref: '#/components/schemas/UserId'}
        createdAt: {type: string, format: date-time, description: When the session was created.}
        lastUsedAt:
          type: string
          format: date-time
          description: When the session was last used.
        expiresAt:
          type: string
          format: date-time
          description: When the session expires if it isn't used again.
        absoluteExpiresAt:
          type: string
          format: date-time
          description: When the session expires even if it is still in use.
        data: {$ref: '#/components/schemas/SessionData'}
        warnings: {$ref: '#/components/schemas/Warnings'}
    CurrentSession:
      description: The session that a request's cookie belongs to.
      type: object
      required: [handle, userId]
      properties:
        handle:
          type: string
          description: The session's handle. It identifies the session, but can't be used to log in.
        userId: {$ref: '#/components/schemas/UserId'}
        createdAt: {type: string, format: date-time, description: When the session was created.}
        lastUsedAt:
          type: string
          format: date-time
          description: When the session was last used.
        expiresAt:
          type: string
          format: date-time
          description: When the session expires if it isn't used again.
        absoluteExpiresAt:
          type: string
          format: date-time
          description: When the session expires even if it is still in use.
        data: {$ref: '#/components/schemas/SessionData'}
    Revoked:
      type: object
      required: [revoked]
      properties:
        revoked:
          type: integer
          format: int64
          minimum: 0
          description: The number of gateway sessions that were revoked.
        warnings: {$ref: '#/components/schemas/Warnings'}
    InboxItem:
      description: A stored notification.
      type: object
      required: [type, id, prev, ts, message]
      properties:
        type: {const: notification}
        id: {$ref: '#/components/schemas/Id'}
        prev: {$ref: '#/components/schemas/Prev'}
        ts: {$ref: '#/components/schemas/Ts'}
        expiresAt:
          type: integer
          format: int64
          description: When the notification's `ttl` ends, in Unix milliseconds.
        rev: {$ref: '#/components/schemas/Rev'}
        action: {$ref: '#/components/schemas/Action'}
        collapseKey:
          type: string
          description: The key that lets a newer notification replace this one.
        emailId:
          type: string
          description: |
            An opaque ID. It is present if you sent the notification with an `email` field.
        unless:
          const: never
          description: |
            Present if the notification's fallback is sent even when the user has read it.
        alwaysVia:
          type: string
          description: |
            The channels that are used even when the user has read the notification,
            joined by `+`, as in `email+sms`. It replaces `unless` if only some steps of
            the fallback have `"unless": "never"`.
        workspace:
          type: string
          description: The workspace (tenant) that the notification belongs to.
        about:
          type: string
          description: The resource that the notification is about, such as `issue:17`.
        ref:
          type: string
          description: Your name for the event within the resource, such as `comment:9`.
        group: {$ref: '#/components/schemas/Group'}
        kind:
          type: string
          description: The notification's kind (type), such as `comment.new`.
        urgency:
          enum: [low, high]
          description: The notification's urgency. It is absent if the urgency is normal.
        traceparent:
          type: string
          description: The W3C trace context of the request that sent the notification.
        broadcast: {$ref: '#/components/schemas/BroadcastId'}
        sentAt: {$ref: '#/components/schemas/SentAt'}
        quiet:
          const: true
          description: |
            Present if the notification was imported, or was sent during the user's quiet hours or
            pause.
          type: boolean
        paused:
          const: true
          description: Present if the notification was stored during the user's pause.
          type: boolean
        message: {description: 'The message, exactly as you sent it.'}
        read:
          type: boolean
          description: |
            Whether the notification is read. It is only present if the notification was marked
            individually. Otherwise, the read position decides.
        archived:
          type: boolean
          description: |
            Whether the notification is archived. It is only present if the notification was marked
            individually.
    Mute:
      description: A resource that the user has muted.
      type: object
      required: [about, mutedAt]
      properties:
        about: {type: string, description: "The resource's name, such as `issue:17`."}
        workspace:
          type: string
          description: The workspace that the resource belongs to, if it has one.
        mutedAt:
          type: integer
          format: int64
          description: When the resource was muted, in Unix milliseconds.
        notification:
          $ref: '#/components/schemas/InboxItem'
          description: The newest notification about the resource that the user still has.
    MuteState:
      type: object
      required: [about, muted]
      properties:
        about: {type: string, description: "The resource's name, such as `issue:17`."}
        workspace:
          type: string
          description: The workspace that the resource belongs to, if it has one.
        muted: {type: boolean, description: Whether the resource is now muted.}
        warnings: {$ref: '#/components/schemas/Warnings'}
    LiveAbout:
      description: |
        Your name for the resource, such as `ticket:17`. It can have at most 255 bytes, and an
        integer is treated as a string of its digits.
      type: string
      minLength: 1
      maxLength: 255
    LiveWorkspace:
      description: |
        The resource's workspace. The same name in another workspace, or in none, is another
        resource.
      type: [string, 'null']
      minLength: 1
      maxLength: 128
    LiveMessage:
      description: The content of a live update. It can be any JSON value of up to 64 KiB.
    LiveSeq:
      description: |
        The number of an update or append, or 0 while the resource has nothing stored. Compare it
        only for equality, because a failover of Redis can take it back.
      type: integer
      format: int64
      minimum: 0
    ViewerCount:
      description: The number of viewers. A user counts once for all of their connections.
      type: integer
      minimum: 0
    ViewerIds:
      description: The IDs of up to 100 of the viewers.
      type: array
      maxItems: 100
      items: {$ref: '#/components/schemas/UserId'}
    Watches:
      description: The live resources that a stream or a poll watches.
      type: object
      required: [watch]
      properties:
        watch:
          description: The resources. Each is answered like a `watch` frame.
          type: array
          maxItems: 200
          items:
            type: object
            required: [about]
            properties:
              about: {$ref: '#/components/schemas/LiveAbout'}
              workspace: {$ref: '#/components/schemas/LiveWorkspace', x-omitempty: true}
              seq:
                $ref: '#/components/schemas/LiveSeq'
                description: |
                  The newest `seq` that the client has. It gets what follows, if the list has all of
                  that, and otherwise the whole list.
              answered:
                type: boolean
                description: |
                  Set this to `true` if the client already has the answer. It then gets only a newer
                  update, a denial or a change of the viewers. Leave it out after a failed request,
                  and after renewing the grant.
              viewers:
                type: integer
                format: int64
                description: In a poll, the `digest` of the last `viewers` frame.
    Frame:
      description: One message that the gateway sends on a stream.
      type: object
      required: [type]
      properties: {type: {type: string}}
      additionalProperties: true
    HelloFrame:
      description: |
        The first frame of every connection. It has the current state of the user's inbox. A visitor
        has no inbox, so their frame has `visitor`, no `userId` or `ticket`, and 0 for the positions
        and counts.
      type: object
      required: [type, connectionId, last, read, unread, unseen, ping]
      properties:
        type: {const: hello}
        userId: {$ref: '#/components/schemas/UserId'}
        visitor:
          const: true
          description: |
            Present if the connection is a visitor's. An older node ignores `?visitor`, so a visitor
            must close a connection whose `hello` lacks this field.
          type: boolean
        connectionId: {type: string, description: The ID of this connection.}
        last:
          $ref: '#/components/schemas/Id'
          description: |
            The ID to resume from if the client receives no notification on this connection.
        read:
          $ref: '#/components/schemas/Id'
          description: The user's read position. Notifications up to this ID count as read.
        unread: {$ref: '#/components/schemas/UnreadCount'}
        unseen: {$ref: '#/components/schemas/UnseenCount'}
        changed:
          $ref: '#/components/schemas/Id'
          description: When you poll, pass this as `changed` in the next request.
        oldest: {$ref: '#/components/schemas/Oldest'}
        expiresIn: {$ref: '#/components/schemas/ExpiresIn'}
        room: {$ref: '#/components/schemas/Room'}
        retention:
          type: integer
          format: int64
          description: How long Herald keeps notifications, in milliseconds.
        pausedUntil:
          type: string
          description: When the user's pause ends, as an RFC 3339 time. It is absent without a pause.
        features:
          description: |
            What this node accepts from a client: `ack.after` and `ack.hidden` are optional fields
            of an ack, and `live` means that the client can watch live resources. `live.append`
            means that the node has appends, and lets a connection watch 200 resources with names of
            up to 255 bytes, instead of 50 with 128.
          type: array
          items: {type: string}
        ping: {type: integer, description: The number of seconds between the gateway's pings.}
        ticket:
          type: string
          description: |
            A resume ticket. For up to ten minutes, the client can reconnect with it instead of the
            user's credentials.
    NotificationFrame:
      description: A notification. An ephemeral notification has no `id` and no `prev`.
      type: object
      required: [type, ts, message]
      properties:
        type: {const: notification}
        id: {$ref: '#/components/schemas/Id'}
        prev: {$ref: '#/components/schemas/Prev'}
        ephemeral:
          const: true
          description: Present if the notification goes only to open connections and isn't stored.
          type: boolean
        ts: {$ref: '#/components/schemas/Ts'}
        expiresAt:
          type: integer
          format: int64
          description: When the notification's `ttl` ends, in Unix milliseconds.
        rev: {$ref: '#/components/schemas/Rev'}
        action: {$ref: '#/components/schemas/Action'}
        collapseKey:
          type: string
          description: The key that lets a newer notification replace this one.
        emailId:
          type: string
          description: |
            An opaque ID. It is present if you sent the notification with an `email` field.
        unless:
          const: never
          description: |
            Present if the notification's fallback is sent even when the user has read it.
        alwaysVia:
          type: string
          description: |
            The channels that are used even when the user has read the notification,
            joined by `+`, as in `email+sms`. It replaces `unless` if only some steps of
            the fallback have `"unless": "never"`.
        workspace:
          type: string
          description: The workspace (tenant) that the notification belongs to.
        about:
          type: string
          description: The resource that the notification is about, such as `issue:17`.
        ref:
          type: string
          description: Your name for the event within the resource, such as `comment:9`.
        group: {$ref: '#/components/schemas/Group'}
        kind:
          type: string
          description: The notification's kind (type), such as `comment.new`.
        urgency:
          enum: [low, high]
          description: The notification's urgency. It is absent if the urgency is normal.
        traceparent:
          type: string
          description: The W3C trace context of the request that sent the notification.
        broadcast: {$ref: '#/components/schemas/BroadcastId'}
        sentAt: {$ref: '#/components/schemas/SentAt'}
        quiet:
          const: true
          description: |
            Present if the notification was imported, or was sent during the user's quiet hours or
            pause.
          type: boolean
        paused:
          const: true
          description: Present if the notification was stored during the user's pause.
          type: boolean
        message: {description: 'The message, exactly as you sent it.'}
        read:
          type: boolean
          description: |
            Whether the notification is read. It is only present if the notification was marked
            individually. Otherwise, the read position decides.
        archived:
          type: boolean
          description: |
            Whether the notification is archived. It is only present if the notification was marked
            individually.
    GapFrame:
      description: |
        Tells the client that it has missed notifications. Those between `after` and `next` were
        trimmed or lost.
      type: object
      required: [type, after, next]
      properties:
        type: {const: gap}
        after:
          $ref: '#/components/schemas/Id'
          description: The missing notifications come after this ID.
        next:
          $ref: '#/components/schemas/Id'
          description: |
            The missing notifications come before this ID. It is 0 if no stored notification follows
            the gap.
    PositionFrame:
      description: |
        One of the user's devices has read (`read`) or seen (`seen`) all notifications up to the ID
        in `upTo`.
      type: object
      required: [type, upTo, unread, unseen]
      properties:
        type: {enum: [read, seen]}
        upTo: {$ref: '#/components/schemas/Id'}
        last:
          $ref: '#/components/schemas/Id'
          description: The counts in this frame include all notifications up to this ID.
        unread: {$ref: '#/components/schemas/UnreadCount'}
        unseen: {$ref: '#/components/schemas/UnseenCount'}
    StateFrame:
      description: A notification's read or archived state has changed.
      type: object
      required: [type, id, read, archived]
      properties:
        type: {const: state}
        id: {$ref: '#/components/schemas/Id'}
        read: {type: boolean, description: Whether the notification is read.}
        archived: {type: boolean, description: Whether the notification is archived.}
        last:
          $ref: '#/components/schemas/Id'
          description: The counts in this frame include all notifications up to this ID.
        unread: {$ref: '#/components/schemas/UnreadCount'}
        unseen: {$ref: '#/components/schemas/UnseenCount'}
    UpdateFrame:
      description: |
        A notification has changed. Your backend has edited its message or recalled one event of its
        group, or the user has clicked one of its buttons.
      type: object
      required: [type, id, rev, ts, message]
      properties:
        type: {const: update}
        id: {$ref: '#/components/schemas/Id'}
        rev: {$ref: '#/components/schemas/Rev'}
        action: {$ref: '#/components/schemas/Action'}
        ts: {$ref: '#/components/schemas/Ts'}
        expiresAt:
          type: integer
          format: int64
          description: When the notification's `ttl` ends, in Unix milliseconds.
        collapseKey:
          type: string
          description: The key that lets a newer notification replace this one.
        emailId:
          type: string
          description: |
            An opaque ID. It is present if you sent the notification with an `email` field.
        unless:
          const: never
          description: |
            Present if the notification's fallback is sent even when the user has read it.
        alwaysVia:
          type: string
          description: |
            The channels that are used even when the user has read the notification,
            joined by `+`, as in `email+sms`. It replaces `unless` if only some steps of
            the fallback have `"unless": "never"`.
        workspace:
          type: string
          description: The workspace (tenant) that the notification belongs to.
        about:
          type: string
          description: The resource that the notification is about, such as `issue:17`.
        ref:
          type: string
          description: Your name for the event within the resource, such as `comment:9`.
        group: {$ref: '#/components/schemas/Group'}
        kind:
          type: string
          description: The notification's kind (type), such as `comment.new`.
        urgency:
          enum: [low, high]
          description: The notification's urgency. It is absent if the urgency is normal.
        traceparent:
          type: string
          description: The W3C trace context of the request that sent the notification.
        broadcast: {$ref: '#/components/schemas/BroadcastId'}
        sentAt: {$ref: '#/components/schemas/SentAt'}
        quiet:
          const: true
          description: |
            Present if the notification was imported, or was sent during the user's quiet hours or
            pause.
          type: boolean
        paused:
          const: true
          description: Present if the notification was stored during the user's pause.
          type: boolean
        message: {description: 'The message, exactly as you sent it.'}
    RecallFrame:
      description: A notification was removed from the inbox.
      type: object
      required: [type, id]
      properties:
        type: {const: recall}
        quiet:
          const: true
          description: |
            Present if the notification was replaced by one that was sent during the user's quiet
            hours.
          type: boolean
        id: {$ref: '#/components/schemas/Id'}
        last:
          $ref: '#/components/schemas/Id'
          description: The counts in this frame include all notifications up to this ID.
        unread: {$ref: '#/components/schemas/UnreadCount'}
        unseen: {$ref: '#/components/schemas/UnseenCount'}
    PreferencesFrame:
      description: |
        The user's stored preferences have changed. The frame has all of them. It isn't replayed
        after a reconnect.
      type: object
      required: [type]
      properties:
        type: {const: preferences}
        muted:
          type: array
          items: {$ref: '#/components/schemas/KindPattern'}
          description: |
            The kinds that the user doesn't want at all. Herald neither stores nor sends these
            notifications.
        channels:
          type: object
          additionalProperties: {$ref: '#/components/schemas/Switches'}
          description: The channels that the user has turned on or off, by kind or pattern.
        quietHours: {$ref: '#/components/schemas/QuietHours'}
        emailSchedule: {$ref: '#/components/schemas/EmailSchedule', x-omitempty: true}
        digestAt:
          type: string
          description: The time of day at which daily and weekly digests are sent.
        timezone:
          type: string
          description: The time zone of the user's digests and paused days.
        linkedChannels:
          type: array
          items: {type: string}
          description: The custom channels to which your backend has linked the user.
        pausedUntil:
          type: string
          description: When the user's pause ends, as an RFC 3339 time.
        pausedDays:
          type: array
          items: {$ref: '#/components/schemas/Weekday'}
          description: The weekdays on which notifications are paused.
        unsubscribed: {$ref: '#/components/schemas/Unsubscribed'}
    WorkspaceFrame:
      description: |
        The user's preferences for a workspace have changed. The frame has all of them. It isn't
        replayed after a reconnect.
      type: object
      required: [type, workspace, preferences]
      properties:
        type: {const: workspace}
        workspace: {type: string, description: The workspace's ID.}
        preferences: {$ref: '#/components/schemas/WorkspacePreferences'}
    MuteFrame:
      description: A resource was muted or unmuted. This frame isn't replayed after a reconnect.
      type: object
      required: [type, about, muted]
      properties:
        type: {const: mute}
        about: {type: string, description: "The resource's name, such as `issue:17`."}
        workspace:
          type: string
          description: The workspace that the resource belongs to, if it has one.
        muted: {type: boolean, description: Whether the resource is now muted.}
    LiveFrame:
      description: |
        The answer to a `watch`, a later update or append, or the end of the user's access. An
        answer that has a list takes one frame for each of the list's requests.
      type: object
      required: [type, about]
      properties:
        type: {const: live}
        about: {type: string, description: "The resource's name, such as `ticket:17`."}
        workspace:
          type: string
          description: The workspace that the resource belongs to, if it has one.
        seq: {$ref: '#/components/schemas/LiveSeq'}
        prev:
          $ref: '#/components/schemas/LiveSeq'
          description: The `seq` of the update or append before this one, or 0.
        message:
          $ref: '#/components/schemas/LiveMessage'
          description: |
            The update's message, which replaces the list. It is absent in an append and if nothing
            is stored, and may be absent if the client has this `seq`.
        append:
          type: array
          minItems: 1
          items: {$ref: '#/components/schemas/LiveMessage'}
          description: The messages that one request has added to the list.
        reset:
          const: true
          description: |
            Present if this frame starts the whole list, unless that is one plain update. Collect
            the frames up to `last`. A later `reset` or `message` starts over.
          type: boolean
        last:
          $ref: '#/components/schemas/LiveSeq'
          description: With `reset`, the newest `seq` of the list.
        trimmed:
          const: true
          description: With `reset`, present if the list has lost its beginning.
          type: boolean
        expiresIn:
          type: integer
          format: int64
          description: |
            In the first frame of the answer to a `watch`, the milliseconds until the grant ends. It
            is a day for a public resource without a grant.
        viewers:
          const: false
          description: In the answer to a `watch`, present if the grant has no `viewers`.
          type: boolean
        missed:
          const: true
          description: Present if an update may have come and expired before this one, whose `prev` is 0.
          type: boolean
        denied:
          const: true
          description: Present if the user has no access. The watch has then ended.
          type: boolean
        retryIn:
          type: integer
          format: int64
          description: With `denied`, the milliseconds for which Herald still refuses new grants.
    ViewersFrame:
      description: |
        The viewers of a live resource. Only users whose grant has `viewers` get this frame. If the
        grant loses that, they get an empty list.
      type: object
      required: [type, about, count, users]
      properties:
        type: {const: viewers}
        about: {type: string, description: "The resource's name, such as `ticket:17`."}
        workspace:
          type: string
          description: The workspace that the resource belongs to, if it has one.
        count: {$ref: '#/components/schemas/ViewerCount'}
        users: {$ref: '#/components/schemas/ViewerIds'}
        digest:
          type: integer
          format: int64
          description: Only in a poll. Pass this as the resource's `viewers` in the next poll.
    MissedFrame:
      description: |
        The node had lost its subscription to Redis, so the connection may have missed ephemeral
        notifications.
      type: object
      required: [type]
      properties:
        type: {const: missed}
    ByeFrame:
      description: |
        The gateway is about to close the connection. The range that `code` is in tells the client
        whether to reconnect.
      type: object
      required: [type, code, reason]
      properties:
        type: {const: bye}
        code: {type: integer, description: 'The [close code](protocol.md#close-codes).'}
        reason: {type: string, description: Why the connection is closing.}
        retryAfterMs:
          type: integer
          format: int64
          minimum: 1
          description: |
            The number of milliseconds to wait before you reconnect. With the code 4001, it means that
            [your app has rejected the gateway's copy of a cookie](protocol.md#when-your-app-rejects-a-cookie).
    TicketFrame:
      description: A new resume ticket, which replaces the one from `hello`.
      type: object
      required: [type, ticket]
      properties:
        type: {const: ticket}
        ticket: {type: string, description: The new ticket.}
    PongFrame:
      description: The reply to a client's `ping` frame. It is only sent on a WebSocket.
      type: object
      required: [type]
      properties:
        type: {const: pong}
    ErrorFrame:
      description: |
        The reply to an invalid frame from the client, or to a `watch` beyond the limit of 200. It
        is only sent on a WebSocket.
      type: object
      required: [type, error]
      properties:
        type: {const: error}
        error: {type: string, description: What is wrong with the client's frame.}
        about: {type: string, description: The resource of a `watch` that was rejected.}
        workspace: {type: string, description: "That resource's workspace, if it has one."}
    SickShards:
      description: The shards of a Redis Cluster that currently can't serve their users.
      type: array
      items:
        type: object
        required: [slots, cause]
        properties:
          slots: {type: string, description: "The shard's hash slots, such as `0-5460`."}
          cause: {type: string, description: What is wrong with the shard.}
    RedisHealth:
      type: object
      required: [status, latencyMs, ageSeconds, slowCommands, warnings]
      properties:
        status: {const: ok}
        latencyMs:
          type: number
          description: How long the round trip to Redis took for this request, in milliseconds.
        ageSeconds:
          type: number
          description: How many seconds ago the node collected the other values.
        clockDifferenceMs:
          type: number
          description: Redis's clock minus the node's clock, in milliseconds.
        version: {type: string, description: The Redis server's version.}
        role: {type: string, description: "The server's replication role, such as `master`."}
        usedMemory:
          type: string
          description: The memory in use, in a form for people, such as `1.2M`.
        usedMemoryBytes:
          type: integer
          format: int64
          description: 'The memory in use, in bytes.'
        maxMemoryBytes:
          type: integer
          format: int64
          description: Redis's memory limit, in bytes. It is 0 if there is no limit.
        maxMemoryPolicy: {type: string, description: Redis's `maxmemory-policy` setting.}
        keys: {type: integer, format: int64, description: The number of keys.}
        evictedKeys:
          type: integer
          format: int64
          description: The number of keys that Redis has evicted to make room.
        expiredKeys:
          type: integer
          format: int64
          description: The number of keys that have expired.
        connectedClients:
          type: integer
          format: int64
          description: The number of open connections to Redis.
        maxClients:
          type: integer
          format: int64
          description: The maximum number of connections that Redis allows.
        hitRatio:
          type: number
          description: The share of key lookups that found their key, over the last ten minutes.
        aofEnabled: {type: boolean, description: Whether Redis writes an append-only file.}
        lastSaveStatus: {type: string, description: Whether Redis's last save to disk succeeded.}
        loading: {type: boolean, description: Whether Redis is loading its data.}
        replicas:
          description: The state of each replica, and how far it is behind.
          type: array
          items:
            type: object
            required: [state, lagSeconds, lagBytes]
            properties:
              state: {type: string}
              lagSeconds: {type: number}
              lagBytes: {type: integer, format: int64}
        subscriberBufferBytes:
          type: integer
          format: int64
          description: The number of bytes that Redis has waiting for this node's subscription.
        slowCommands:
          type: integer
          format: int64
          description: The number of slow Redis commands since this node started.
        warnings:
          description: The problems that Herald has found with this Redis server.
          type: array
          items:
            type: object
            required: [check, level, advice]
            properties:
              check: {type: string, description: The name of the check that found the problem.}
              level: {enum: [warn, fail], description: How serious the problem is.}
              advice: {type: string, description: What you can do about it.}
        notPermitted:
          description: The commands that Redis doesn't allow this node to run.
          type: array
          items: {type: string}
    Problem:
      description: An error, in the problem details format of RFC 9457.
      type: object
      required: [type, title, status, detail, error]
      properties:
        type: {const: 'about:blank'}
        title: {type: string, description: The name of the HTTP status.}
        status: {type: integer, description: The HTTP status code.}
        detail:
          type: string
          description: An explanation of what is wrong, for people to read.
        error:
          description: A short, stable error code. Use this in your program.
          enum:
            - action_taken
            - backlog_full
            - bad_handshake
            - bad_request
            - conflict
            - draining
            - forbidden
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
            - other_user
            - overloaded
            - rate_limited
            - schedule_full
            - timeout
            - too_large
            - two_users
            - unauthorized
            - unavailable
            - unconfirmed
            - unsupported_encoding
            - unsupported_media_type
            - upgrade_required
            - workspace_required
        retryAfter:
          type: integer
          format: int64
          minimum: 1
          description: |
            With a 429, the number of seconds to wait before you retry. It is absent if waiting
            can't help.
        action:
          $ref: '#/components/schemas/Action'
          description: With `action_taken`, the action that the user has already taken.
    GroupEventActor:
      description: |
        The person who caused this event. An event without an actor only adds to the group's
        `count`.
      type: [object, 'null']
      additionalProperties: false
      required: [id]
      properties:
        id:
          type: string
          minLength: 1
          maxLength: 128
          description: The actor's ID.
        name: {type: [string, 'null'], maxLength: 256, description: The actor's name., x-omitempty: true}
        avatar:
          type: [string, 'null']
          maxLength: 1024
          description: The URL of the actor's picture. The gateway never fetches it.
          x-omitempty: true
    EmailReaders:
      description: |
        Values for individual recipients, by user ID. A recipient's header replaces the shared
        header of the same name. You can't combine this with `topics`.
      type: [object, 'null']
      additionalProperties: {$ref: '#/components/schemas/EmailReader'}
