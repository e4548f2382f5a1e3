# Alert rules for Prometheus, to be named in rule_files. docs/operations.md lists them from here: after
# a change run go test ./internal/testing/rules -run Generated -update.
groups:
  - name: herald
    rules:
      - alert: HeraldDeaf
        expr: herald_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A gateway receives no notifications
          description: >-
            Its subscription to Redis is broken, or a drain hangs. `detail` of `/health/ready` names
            the cause. Do not restart the gateway: its connections survive, and clients get what
            they missed.

      - alert: HeraldGone
        expr: absent(herald_ready)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus reads no gateway
          description: >-
            No gateway runs, or Prometheus does not reach `HERALD_ADMIN_LISTEN`. Until that is
            repaired, no other alert can fire.

      - alert: HeraldNodeDown
        expr: up == 0 and on (job) herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: One of several gateways does not answer Prometheus
          description: >-
            It has crashed, hangs or cannot start. Its log has the cause.

      - alert: HeraldRedisDown
        expr: herald_redis_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Redis does not answer a gateway
          description: >-
            Publishing gets 503. `gateway doctor`, run beside the gateway, says why.

      - alert: HeraldRedisShardDown
        expr: herald_sick_shards > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A shard of the Redis Cluster does not serve its users
          description: >-
            `sickShards` in `/health` names the slots and the cause. Repair the primary, or promote
            its replica.

      - alert: HeraldRedisUnsafe
        expr: herald_redis_finding == 3
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Redis loses or refuses something, or soon will
          description: >-
            The label `check` names the finding, and `/health/redis` says what to change.

      - alert: HeraldErrors
        expr: sum without (status) (rate(herald_http_refused_total{status=~"5.."}[5m])) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A gateway answers more than one request a second with 500 or 503
          description: >-
            With 503, Redis is away or the gateway is overloaded: `detail` of the answers says which.
            The log has the cause of each 500.

      - alert: HeraldPanic
        expr: increase(herald_panics_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: A gateway recovered from a panic
          description: >-
            This is a bug. Please report it, with the stack from the log.

      - alert: HeraldCertificateExpires
        expr: herald_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The certificate of a gateway expires within a week
          description: >-
            Renew the file that `HERALD_TLS_CERT` names. The gateway reads it again by itself. If it
            is new already, look for HeraldSettingsRefused.

      - alert: HeraldMemory
        expr: min_over_time(go_memstats_heap_inuse_bytes[10m]) > 0.7 * go_gc_gomemlimit_bytes and herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A gateway needs more than 70 % of its memory
          description: >-
            Add gateways, or memory and raise `GOMEMLIMIT`, which says how much a gateway has. Without
            that variable there is no alert.

      - alert: HeraldFull
        expr: process_open_fds / process_max_fds > 0.8 and herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A gateway has used 80 % of its file descriptors
          description: >-
            Each connection needs one, and a full gateway answers 503. Add gateways, or raise the
            limit of open files.

      - alert: HeraldSlow
        expr: >-
          histogram_quantile(0.99, sum without (transport) (rate(herald_delivery_seconds[5m]))) > 1
          or histogram_quantile(0.99, sum without (transport) (rate(herald_delivery_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One of a hundred notifications takes more than a second from publish to connection
          description: >-
            If `herald_queue_bytes` is high, clients read slowly. If `herald_redis_call_seconds` is
            high, Redis does. Otherwise the gateway lacks processor time.

      - alert: HeraldSlowConsumers
        expr: sum without (code) (increase(herald_connections_closed_total{code="4102"}[15m])) > 10 + 0.01 * herald_connections
        labels: {severity: warning}
        annotations:
          summary: Many clients do not read fast enough
          description: >-
            Their connections were closed with 4102, and they resume. Publish less or smaller
            notifications to one user, or look for a proxy that holds data back.

      - alert: HeraldGaps
        expr: increase(herald_gaps_total[15m]) > 10 + 0.01 * herald_connections
        labels: {severity: warning}
        annotations:
          summary: Many clients ask for more than the log retains
          description: >-
            They missed notifications. Raise `HERALD_LOG_LENGTH` or `HERALD_LOG_RETENTION`, or
            publish less to one user.

      - alert: HeraldSubscriptionLost
        expr: increase(herald_subscriptions_lost_total[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: The connection to Redis breaks again and again
          description: >-
            The log fills the holes, so notifications are late but not lost. Look at the network,
            and at the finding "subscriber buffer".

      - alert: HeraldLimitsOff
        expr: sum without (scope, decision) (rate(herald_limiter_decisions_total{decision="failed_open"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Rate limits are not applied
          description: >-
            Redis does not answer in time, so requests pass. Look at its load and slow commands.

      - alert: HeraldPreferencesUnknown
        expr: rate(herald_recipients_total{decision="failed_open"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Notifications are delivered without the recipients' preferences
          description: >-
            `HERALD_RECIPIENTS_URL` does not answer in time. Look at your backend.

      - alert: HeraldWebhookDisabled
        expr: herald_webhook_disabled == 1
        labels: {severity: warning}
        annotations:
          summary: Webhooks are disabled
          description: >-
            Your backend has refused all attempts of a day, or answered 410. Events wait, and the
            gateway tries one a minute until the first succeeds.

      - alert: HeraldWebhooksLost
        expr: sum without (outcome) (increase(herald_outbox_items_total{outcome=~"given_up|dropped"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Webhooks were given up after a day, or dropped because too many wait
          description: >-
            Your backend is away or too slow. The log names the last error.

      - alert: HeraldFallbackFailed
        expr: sum without (outcome) (increase(herald_fallback_total{outcome=~"given_up|refused"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Users got neither a notification nor its fallback
          description: >-
            Push services refuse the messages, for example after a change of `HERALD_VAPID_KEY`. Or
            messages or events could not be sent for a day. Look at the log, and at
            HeraldWebhookDisabled.

      - alert: HeraldScheduledLate
        expr: rate(herald_scheduled_late_seconds_sum[10m]) / rate(herald_scheduled_late_seconds_count[10m]) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Scheduled notifications are more than 5 s late on average
          description: >-
            Redis is slow or was away, or too many are due at the same time.

      - alert: HeraldCleaningFails
        expr: increase(herald_janitor_runs_total{result="failed"}[1h]) > 5
        labels: {severity: warning}
        annotations:
          summary: The daily cleaning of Redis does not run
          description: >-
            It needs a quorum of `HERALD_LOCK_REDIS_URLS`. The log has the error.

      - alert: HeraldSettingsRefused
        expr: herald_settings_refused > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The changed file of a setting is wrong
          description: >-
            The gateway keeps the old values. The log names the file and the error.

      - alert: HeraldRedisWarning
        expr: herald_redis_finding == 2
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Something about Redis should be changed
          description: >-
            The label `check` names the finding, and `/health/redis` says what to change.
