# Alert rules for Prometheus, to be named in rule_files. docs/reference/alerts.md is generated from them:
# after a change run go test ./internal/testing/rules -run Generated -update.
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
            The `detail` field of `/health/ready` names the cause. Do not restart the gateway,
            because its connections stay open and catch up when it recovers.

      - alert: HeraldGone
        expr: absent(herald_ready)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape any gateway
          description: >-
            Either no gateway is running, or Prometheus cannot reach `HERALD_ADMIN_LISTEN`. No other
            alert can fire until you fix this.

      - alert: HeraldNodeDown
        expr: up == 0 and on (job) herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: One of several gateways is down
          description: >-
            The gateway has crashed, hangs or cannot start. Check its log.

      - alert: HeraldRedisDown
        expr: herald_redis_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Redis does not respond to a gateway
          description: >-
            Requests to send notifications get a 503 response. Run `gateway doctor` on that
            gateway's machine.

      - alert: HeraldRedisShardDown
        expr: herald_sick_shards > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A Cluster shard is down
          description: >-
            `sickShards` in `/health` tells you which one. Repair its primary, or promote its
            replica.

      - alert: HeraldRedisUnsafe
        expr: herald_redis_finding == 3
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Redis is losing or rejecting data, or soon will
          description: >-
            The `check` label names the check that failed, and `/health/redis` tells you what to do.

      - alert: HeraldWritesUnprotected
        expr: herald_redis_unprotected_primaries > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A failover of Redis could lose accepted writes
          description: >-
            A primary has no replica that keeps up, or its replicas differ in priority. `writesCause` in
            `/health` tells you more, and whether writes are blocked. Repair the replica. If you have
            removed it for good, reset any Sentinels, and restart the gateways.

      - alert: HeraldRedisDataLost
        # The second part covers a loss before the first scrape of a gateway.
        expr: >-
          increase(herald_redis_data_lost_total[1h]) > 0
          or (herald_redis_data_lost_total > 0 unless herald_redis_data_lost_total offset 1h)
        labels: {severity: critical}
        annotations:
          summary: Redis has lost data
          description: >-
            Redis was emptied, restarted from an older state, or failed over to a replica that was
            behind. Unsubscribes, mutes and topics may be missing. On a Cluster, the gateway's log
            names the shard. Restore a backup if needed.

      - alert: HeraldRedisWentBack
        expr: herald_sending_paused_by_setback == 1
        labels: {severity: critical}
        annotations:
          summary: Sending is paused because Redis went back by more than 30 seconds
          description: >-
            No email, push notification or webhook goes out. Repeat the unsubscribes and erasures
            that were lost, and discard the messages that were already sent. Then run
            `gateway sending resume`.

      - alert: HeraldRedisEvicts
        expr: increase(herald_redis_evicted_keys_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: Redis has evicted keys
          description: >-
            Notifications, sessions or preferences may be lost. `gateway doctor` says how to set
            `noeviction` and more memory. If Redis forbids `INFO`, use the provider's alert instead.

      - alert: HeraldErrors
        expr: sum without (status) (rate(herald_http_refused_total{status=~"5.."}[5m])) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Over one request a second gets 500 or 503
          description: >-
            The `detail` field of a 503 response says whether Redis is down or the gateway is
            overloaded. The gateway logs every 500 response.

      - alert: HeraldPanic
        expr: increase(herald_panics_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: A gateway recovered from a panic
          description: >-
            Please report it with the stack trace from the log.

      - alert: HeraldCertificateExpires
        expr: herald_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The TLS certificate expires within a week
          description: >-
            Renew `HERALD_TLS_CERT`. If you already have, look for HeraldSettingsRefused.

      - alert: HeraldMemory
        expr: min_over_time(go_memstats_heap_inuse_bytes[10m]) > 0.7 * go_gc_gomemlimit_bytes and herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A gateway uses over 70% of `GOMEMLIMIT`
          description: >-
            Add gateways, or add memory and raise the limit. This alert works only if you have set
            `GOMEMLIMIT`.

      - alert: HeraldFull
        expr: process_open_fds / process_max_fds > 0.8 and herald_ready
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A gateway uses 80% of its file descriptors
          description: >-
            Add gateways or raise the limit on open files.

      - alert: HeraldSlow
        expr: >-
          histogram_quantile(0.99, sum without (transport) (rate(herald_delivery_seconds[5m]))) > 1
          or histogram_quantile(0.99, sum without (transport) (rate(herald_delivery_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 delivery time is over a second
          description: >-
            If `herald_queue_bytes` is high, clients are reading slowly. If
            `herald_redis_call_seconds` is high, Redis is slow. Otherwise, the gateway needs more
            CPU.

      - alert: HeraldSlowConsumers
        expr: sum without (code) (increase(herald_connections_closed_total{code="4102"}[15m])) > 10 + 0.01 * herald_connections
        labels: {severity: warning}
        annotations:
          summary: Many clients are closed for reading too slowly
          description: >-
            Publish fewer or smaller notifications per user, or look for a buffering proxy.

      - alert: HeraldGaps
        expr: increase(herald_gaps_total[15m]) > 10 + 0.01 * herald_connections
        labels: {severity: warning}
        annotations:
          summary: Many clients miss notifications that are no longer in their history
          description: >-
            Keep more notification history by raising `HERALD_LOG_LENGTH` or `HERALD_LOG_RETENTION`.

      - alert: HeraldSubscriptionLost
        expr: increase(herald_subscriptions_lost_total[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: The Redis subscription keeps breaking
          description: >-
            Notifications arrive late, but are not lost. Check the network, and what `gateway
            doctor` reports under "subscriber buffer".

      - alert: HeraldLimitsOff
        expr: sum without (scope, decision) (rate(herald_limiter_decisions_total{decision="failed_open"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Rate limits are not being enforced
          description: >-
            The gateway lets requests through when it cannot check a limit in Redis. Check Redis's
            load and its slow commands.

      - alert: HeraldPreferencesUnknown
        expr: rate(herald_recipients_total{decision=~"failed_open|last_fetched"}[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Your app does not return users' preferences
          description: >-
            `HERALD_RECIPIENTS_URL` does not respond in time. Inboxes use the last fetched
            preferences or none, and emails and push notifications wait.

      - alert: HeraldWebhookDisabled
        expr: herald_webhook_disabled == 1
        labels: {severity: warning}
        annotations:
          summary: Webhooks are disabled
          description: >-
            Your endpoint failed for a day, or responded with 410. The gateway keeps probing it, and
            turns webhooks back on as soon as a probe succeeds.

      - alert: HeraldWebhooksLost
        expr: sum without (outcome) (increase(herald_outbox_items_total{outcome=~"given_up|dropped"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Webhooks were dropped, or their retries were exhausted
          description: >-
            Your endpoint is down or too slow, or has responded with 413. The gateway's log has the
            last error.

      - alert: HeraldSendingPaused
        expr: herald_sending_paused == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A gateway has had sending paused for an hour
          description: >-
            Click Resume sending on the dashboard, or run `gateway sending resume`. If the gateway
            has `HERALD_SENDING=paused`, restart it without that setting. Queued messages are kept
            for 7 days.

      - alert: HeraldQueueOld
        # The queues are shared, so every gateway reports the same age.
        expr: max without (instance, pod) (herald_delivery_oldest_age_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Emails or push notifications have been waiting for over 5 minutes
          description: >-
            The dashboard and `gateway sending` show which sources the messages come from, and let
            you discard a flood. If there is no flood, then sending is paused, the service is
            failing, or the channel's rate limit is too low.

      - alert: HeraldCeilingReached
        expr: herald_ceiling_reached == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A gateway has reached a capacity limit
          description: >-
            Logins, logouts or messages are waiting because all of the gateway's slots for them are
            busy. Raise the setting that the `setting` label names, or add a gateway. The dashboard
            and `gateway doctor` suggest a value.

      - alert: HeraldChannelFails
        expr: herald_delivery_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: All recent messages of a channel have failed
          description: >-
            `/health` and `gateway doctor` show the service's error, and `GET /failures` lists the
            users who missed a message. The alert ends when that gateway sends one message
            successfully.

      - alert: HeraldEmailPaused
        # The gauge alone would stay at 1 after another gateway has sent everything.
        expr: herald_email_paused == 1 and ignoring (result) increase(herald_email_attempts_total{result="failed"}[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Email cannot be sent
          description: >-
            The mail server is down, rejects the login or the sender, or reports that you have
            reached a quota. The gateway's log has the server's error. Emails wait for up to 7 days.

      - alert: HeraldCustomChannelPaused
        # The gauge alone would stay at 1 after another gateway has sent everything.
        expr: herald_delivery_paused == 1 and herald_delivery_queued > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A custom channel is paused
          description: >-
            Your app is down, rejects the signature, or responds with a status that pauses the
            channel. `channels` in `/health` has the response. Messages wait for up to 7 days.

      - alert: HeraldMobilePaused
        # The gauge alone would stay at 1 after another gateway has sent everything.
        expr: herald_mobile_paused == 1 and ignoring (result) increase(herald_mobile_attempts_total{result="bad_credentials"}[30m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A mobile app's credentials are rejected
          description: >-
            The gateway's log and `gateway doctor` name the app and the cause. The app's push
            notifications wait for up to 7 days.

      - alert: HeraldMobileTokensFail
        expr: >-
          sum without (result) (increase(herald_mobile_attempts_total{result="bad_token"}[1h])) >
          clamp_min(sum without (result) (increase(herald_mobile_attempts_total{result="sent"}[1h])), 5)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Most of a mobile app's tokens are rejected
          description: >-
            The device tokens belong to another project, bundle or environment, or your project
            lacks the key for one platform.

      - alert: HeraldFallbackFailed
        expr: sum without (outcome) (increase(herald_fallback_total{outcome=~"given_up|refused"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Users got neither a notification nor its fallback
          description: >-
            The fallback was rejected, for example because `HERALD_VAPID_KEY` has changed, or its
            retries were exhausted after a day of failures. Check the gateway's log.

      - alert: HeraldScheduledLate
        expr: rate(herald_scheduled_late_seconds_sum[10m]) / rate(herald_scheduled_late_seconds_count[10m]) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Scheduled notifications are over 5 s late on average
          description: >-
            Redis is slow or was down, or too many notifications are due at once.

      - alert: HeraldBroadcastPaused
        expr: sum without (instance) (rate(herald_broadcast_retries_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A broadcast job stays paused
          description: >-
            The broadcast's remaining copies would take Redis beyond 90% of `maxmemory`, or a shard
            is down. Later broadcasts to the same topics wait for it. The dashboard shows the
            reason. Make room in Redis, or recall the broadcast.

      - alert: HeraldCleaningFails
        expr: increase(herald_janitor_runs_total{result="failed"}[1h]) > 5
        labels: {severity: warning}
        annotations:
          summary: The daily cleanup does not run
          description: >-
            The cleanup needs a majority of the servers in `HERALD_LOCK_REDIS_URLS` to respond.
            Check the gateway's log.

      - alert: HeraldSettingsRefused
        expr: herald_settings_refused > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A changed settings file is invalid
          description: >-
            The gateway keeps using the old values. Its log names the file and the error.

      - alert: HeraldRedisMemoryLow
        expr: herald_redis_memory_used_ratio >= 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A Redis primary uses 80% of its maxmemory
          description: >-
            When Redis is full, requests to publish or log in get a 503 response. Raise `maxmemory`.
            You can also lower `HERALD_LOG_RETENTION` or `HERALD_LOG_LENGTH`, but that deletes older
            notifications.

      - alert: HeraldDiskLow
        expr: >-
          herald_data_disk_free_bytes < herald_data_disk_size_bytes / 10
          or herald_data_disk_free_bytes < herald_data_size_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk of the data directory is nearly full
          description: >-
            Less than 10% of the disk is free, or there is too little room for Redis to compact its
            file. Free some space.

      - alert: HeraldBackupOld
        expr: time() - herald_data_last_backup_timestamp_seconds > 50 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The data directory has no backup from the last 50 hours
          description: >-
            Run `gateway backup`, and check the timer that should run it every day.

      - alert: HeraldRebalanceStalled
        expr: herald_rebalance_stalled == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Moving clients does not even out the nodes
          description: >-
            Give every node `HERALD_REBALANCE=on` and the same weight in the load balancer, and turn
            off the load balancer's session affinity. Or set `HERALD_REBALANCE=off` on all nodes.

      - alert: HeraldRedisWarning
        expr: herald_redis_finding == 2
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Redis's configuration or load needs attention
          description: >-
            The `check` label names the check that found a problem, and `/health/redis` tells you
            what to do.
