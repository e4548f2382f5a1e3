# Tests of alerts.yml: promtool test rules alerts_test.yml. Time begins at 0, with a sample a minute.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy gateway, beside another program that is full
    interval: 1m
    input_series:
      - {series: 'herald_ready', values: 1+0x120}
      - {series: 'herald_redis_up', values: 1+0x120}
      - {series: 'herald_sick_shards', values: 0+0x120}
      - {series: 'herald_redis_unprotected_primaries', values: 0+0x120}
      - {series: 'herald_redis_finding{check="memory"}', values: 0+0x120}
      - {series: 'herald_redis_finding{check="policy"}', values: 1+0x120}
      - {series: 'herald_http_refused_total{status="401"}', values: 0+600x120}
      - {series: 'herald_http_refused_total{status="503"}', values: 0+6x120}
      - {series: 'herald_panics_total', values: 1+0x120}
      - {series: 'herald_redis_data_lost_total', values: 1+0x120}
      - {series: 'herald_redis_evicted_keys_total', values: 5+0x120}
      - {series: 'herald_tls_certificate_expiry_timestamp_seconds', values: 1000000+0x120}
      - {series: 'herald_connections', values: 1000+0x120}
      - {series: 'herald_connections_closed_total{code="4101"}', values: 0+100x120}
      - {series: 'herald_connections_closed_total{code="4102"}', values: 0+1x120}
      - {series: 'herald_delivery_seconds_bucket{transport="sse",le="1"}', values: 0+9x120}
      - {series: 'herald_delivery_seconds_bucket{transport="sse",le="+Inf"}', values: 0+10x120}
      - {series: 'herald_delivery_seconds_bucket{transport="websocket",le="1"}', values: 0+990x120}
      - {series: 'herald_delivery_seconds_bucket{transport="websocket",le="+Inf"}', values: 0+990x120}
      - {series: 'herald_gaps_total', values: 0+1x120}
      - {series: 'herald_subscriptions_lost_total', values: 1+0x120}
      - {series: 'herald_limiter_decisions_total{scope="publish",decision="allowed"}', values: 0+100x120}
      - {series: 'herald_limiter_decisions_total{scope="publish",decision="failed_open"}', values: 5+0x120}
      - {series: 'herald_recipients_total{decision="failed_open"}', values: 5+0x120}
      - {series: 'herald_webhook_disabled', values: 0+0x120}
      - {series: 'herald_sending_paused', values: 0+0x120}
      - {series: 'herald_sending_paused_by_setback', values: 0+0x120}
      - {series: 'herald_delivery_oldest_age_seconds{channel="email"}', values: 290+0x120}
      - {series: 'herald_outbox_items_total{outbox="webhook",outcome="retried"}', values: 0+9x120}
      - {series: 'herald_outbox_items_total{outbox="webhook",outcome="dropped"}', values: 5+0x120}
      - {series: 'herald_fallback_total{outcome="unreached"}', values: 0+9x120}
      - {series: 'herald_fallback_total{outcome="given_up"}', values: 5+0x120}
      - {series: 'herald_fallback_total{outcome="refused"}', values: 5+0x120}
      - {series: 'herald_scheduled_late_seconds_sum', values: 0+9x120}
      - {series: 'herald_scheduled_late_seconds_count', values: 0+10x120}
      - {series: 'herald_broadcast_retries_total', values: 5+0x120}
      - {series: 'herald_janitor_runs_total{result="failed"}', values: 5+0x120}
      - {series: 'herald_settings_refused', values: 0+0x120}
      - {series: 'go_memstats_heap_inuse_bytes', values: 600+0x120}
      - {series: 'go_gc_gomemlimit_bytes', values: 1000+0x120}
      - {series: 'process_open_fds', values: 700+0x120}
      - {series: 'process_max_fds', values: 1000+0x120}
      - {series: 'go_memstats_heap_inuse_bytes{job="other"}', values: 900+0x120}
      - {series: 'go_gc_gomemlimit_bytes{job="other"}', values: 1000+0x120}
      - {series: 'process_open_fds{job="other"}', values: 900+0x120}
      - {series: 'process_max_fds{job="other"}', values: 1000+0x120}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 2h, exp_samples: []}

  - name: a gateway with every fault
    interval: 1m
    input_series:
      - {series: 'herald_ready', values: 0+0x120}
      - {series: 'herald_redis_up', values: 0+0x120}
      - {series: 'herald_sick_shards', values: 1+0x120}
      - {series: 'herald_redis_unprotected_primaries', values: 1+0x120}
      - {series: 'herald_redis_finding{check="memory"}', values: 2+0x120}
      - {series: 'herald_redis_finding{check="policy"}', values: 3+0x120}
      - {series: 'herald_http_refused_total{status="401"}', values: 0+600x120}
      - {series: 'herald_http_refused_total{status="503"}', values: 0+90x120}
      - {series: 'herald_panics_total', values: 0+1x120}
      - {series: 'herald_redis_data_lost_total', values: 0+0x100 1+0x19}
      - {series: 'herald_redis_evicted_keys_total', values: 0+0x100 1+0x19}
      - {series: 'herald_tls_certificate_expiry_timestamp_seconds', values: 600000+0x120}
      - {series: 'herald_connections', values: 1000+0x120}
      - {series: 'herald_connections_closed_total{code="4101"}', values: 0+100x120}
      - {series: 'herald_connections_closed_total{code="4102"}', values: 0+2x120}
      - {series: 'herald_delivery_seconds_bucket{transport="websocket",le="1"}', values: 0+980x120}
      - {series: 'herald_delivery_seconds_bucket{transport="websocket",le="2.5"}', values: 0+1000x120}
      - {series: 'herald_delivery_seconds_bucket{transport="websocket",le="+Inf"}', values: 0+1000x120}
      - {series: 'herald_gaps_total', values: 0+2x120}
      - {series: 'herald_subscriptions_lost_total', values: 0+1x120}
      - {series: 'herald_limiter_decisions_total{scope="publish",decision="allowed"}', values: 0+100x120}
      - {series: 'herald_limiter_decisions_total{scope="publish",decision="failed_open"}', values: 0+1x120}
      - {series: 'herald_recipients_total{decision="failed_open"}', values: 0+1x120}
      - {series: 'herald_webhook_disabled', values: 1+0x120}
      - {series: 'herald_sending_paused', values: 1+0x120}
      - {series: 'herald_sending_paused_by_setback', values: 1+0x120}
      - {series: 'herald_outbox_items_total{outbox="webhook",outcome="retried"}', values: 0+9x120}
      - {series: 'herald_outbox_items_total{outbox="webhook",outcome="dropped"}', values: 0+1x120}
      - {series: 'herald_fallback_total{outcome="unreached"}', values: 0+9x120}
      - {series: 'herald_fallback_total{outcome="given_up"}', values: 0+1x120}
      - {series: 'herald_delivery_failing{channel="mobile"}', values: 1+0x120}
      - {series: 'herald_delivery_failing{channel="email"}', values: 0+0x120}
      - {series: 'herald_email_paused', values: 1+0x120}
      - {series: 'herald_email_attempts_total{result="failed"}', values: 0+1x120}
      - {series: 'herald_delivery_paused{channel="sms"}', values: 1+0x120}
      - {series: 'herald_delivery_queued{channel="sms"}', values: 1+0x120}
      - {series: 'herald_mobile_paused{app="ios"}', values: 1+0x120}
      - {series: 'herald_mobile_attempts_total{app="ios",result="bad_credentials"}', values: 0+1x120}
      - {series: 'herald_mobile_attempts_total{app="ios",result="bad_token"}', values: 0+2x120}
      - {series: 'herald_mobile_attempts_total{app="ios",result="sent"}', values: 0+1x120}
      - {series: 'herald_mobile_attempts_total{app="expo",result="bad_token"}', values: 0+2x120}
      - {series: 'herald_mobile_attempts_total{app="expo",result="sent"}', values: 0+3x120}
      - {series: 'herald_scheduled_late_seconds_sum', values: 0+60x120}
      - {series: 'herald_scheduled_late_seconds_count', values: 0+10x120}
      - {series: 'herald_broadcast_retries_total', values: 0+240x120}
      - {series: 'herald_janitor_runs_total{result="failed"}', values: 0+1x120}
      - {series: 'herald_settings_refused', values: 1+0x120}
      - {series: 'go_memstats_heap_inuse_bytes', values: 800+0x120}
      - {series: 'go_gc_gomemlimit_bytes', values: 1000+0x120}
      - {series: 'process_open_fds', values: 900+0x120}
      - {series: 'process_max_fds', values: 1000+0x120}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="HeraldDeaf"}', value: 1}
          - {labels: '{alertname="HeraldRedisDown"}', value: 1}
          - {labels: '{alertname="HeraldRedisShardDown"}', value: 1}
          - {labels: '{alertname="HeraldRedisUnsafe"}', value: 1}
          - {labels: '{alertname="HeraldWritesUnprotected"}', value: 1}
          - {labels: '{alertname="HeraldRedisDataLost"}', value: 1}
          - {labels: '{alertname="HeraldRedisWentBack"}', value: 1}
          - {labels: '{alertname="HeraldRedisEvicts"}', value: 1}
          - {labels: '{alertname="HeraldErrors"}', value: 1}
          - {labels: '{alertname="HeraldPanic"}', value: 1}
          - {labels: '{alertname="HeraldCertificateExpires"}', value: 1}
          - {labels: '{alertname="HeraldMemory"}', value: 1}
          - {labels: '{alertname="HeraldFull"}', value: 1}
          - {labels: '{alertname="HeraldSlow"}', value: 1}
          - {labels: '{alertname="HeraldSlowConsumers"}', value: 1}
          - {labels: '{alertname="HeraldGaps"}', value: 1}
          - {labels: '{alertname="HeraldSubscriptionLost"}', value: 1}
          - {labels: '{alertname="HeraldLimitsOff"}', value: 1}
          - {labels: '{alertname="HeraldPreferencesUnknown"}', value: 1}
          - {labels: '{alertname="HeraldWebhookDisabled"}', value: 1}
          - {labels: '{alertname="HeraldWebhooksLost"}', value: 1}
          - {labels: '{alertname="HeraldSendingPaused"}', value: 1}
          - {labels: '{alertname="HeraldChannelFails"}', value: 1}
          - {labels: '{alertname="HeraldEmailPaused"}', value: 1}
          - {labels: '{alertname="HeraldCustomChannelPaused"}', value: 1}
          - {labels: '{alertname="HeraldMobilePaused"}', value: 1}
          - {labels: '{alertname="HeraldMobileTokensFail"}', value: 1}
          - {labels: '{alertname="HeraldFallbackFailed"}', value: 1}
          - {labels: '{alertname="HeraldScheduledLate"}', value: 1}
          - {labels: '{alertname="HeraldBroadcastPaused"}', value: 1}
          - {labels: '{alertname="HeraldCleaningFails"}', value: 1}
          - {labels: '{alertname="HeraldSettingsRefused"}', value: 1}
          - {labels: '{alertname="HeraldRedisWarning"}', value: 1}

  - name: push services refuse everything
    interval: 1m
    input_series:
      - {series: 'herald_ready', values: 1+0x120}
      - {series: 'herald_fallback_total{outcome="refused"}', values: 0+1x120}
      - {series: 'herald_fallback_total{outcome="given_up"}', values: 0+0x120}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="HeraldFallbackFailed"}', value: 1}

  - name: another gateway sends the email after one failure
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x60}
      - {series: herald_email_paused, values: 0 1+0x59}
      - {series: 'herald_email_attempts_total{result="failed"}', values: 0 1+0x59}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: []}

  - name: another gateway empties a custom channel's queue after one failure
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x60}
      - {series: 'herald_delivery_paused{channel="sms"}', values: 0 1+0x59}
      - {series: 'herald_delivery_queued{channel="sms"}', values: 0 1 0+0x58}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 1h, exp_samples: []}

  - name: the email queue of two gateways stays old, while push notifications drain in twelve minutes
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x30}
      - {series: 'herald_delivery_oldest_age_seconds{channel="email",instance="a"}', values: 0+60x30}
      - {series: 'herald_delivery_oldest_age_seconds{channel="email",instance="b"}', values: 0+60x30}
      - {series: 'herald_delivery_oldest_age_seconds{channel="webpush",instance="a"}', values: 0+60x12 0+0x17}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HeraldQueueOld"}', value: 1}

  - name: logouts stay late, while a newsletter takes ten minutes
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x30}
      - {series: 'herald_ceiling_reached{pool="login-checks"}', values: 1+0x30}
      - {series: 'herald_ceiling_reached{pool="email"}', values: 1+0x10 0+0x19}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HeraldCeilingReached"}', value: 1}

  - name: a job pauses for five minutes
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x30}
      - {series: herald_broadcast_retries_total, values: 0+240x5 1200+0x24}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: a paused job moves to another gateway
    interval: 1m
    input_series:
      - {series: herald_ready, values: 1+0x20}
      - {series: 'herald_broadcast_retries_total{instance="a"}', values: 0+240x9 2160+0x10}
      - {series: 'herald_broadcast_retries_total{instance="b"}', values: 0+0x9 240+240x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HeraldBroadcastPaused"}', value: 1}

  - name: no gateway
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="HeraldGone"}', value: 1}

  - name: a restart of half a minute, and Redis that comes back
    interval: 30s
    input_series:
      - {series: herald_ready, values: 1 1 0 1 1 1 1 1 1}
      - {series: herald_redis_up, values: 1 1 0 1 1 1 1 1 1}
    promql_expr_test:
      - {expr: 'max_over_time(ALERTS{alertstate="firing"}[4m])', eval_time: 4m, exp_samples: []}

  - name: one of two gateways is down, and so is another program
    interval: 1m
    input_series:
      - {series: 'herald_ready{job="herald",instance="a"}', values: 1+0x10}
      - {series: 'up{job="herald",instance="a"}', values: 1+0x10}
      - {series: 'up{job="herald",instance="b"}', values: 0+0x10}
      - {series: 'up{job="other",instance="c"}', values: 0+0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="HeraldNodeDown"}', value: 1}

  - name: Redis loses data before the first scrape of one gateway, and not at all for another
    interval: 1m
    input_series:
      - {series: 'herald_redis_data_lost_total{instance="a"}', values: 1+0x10}
      - {series: 'herald_redis_data_lost_total{instance="b"}', values: 0+0x10}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="HeraldRedisDataLost",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="a"}', value: 1}

  - name: rebalancing stalls for good on one gateway, and for five minutes on another
    interval: 1m
    input_series:
      - {series: 'herald_rebalance_stalled{instance="a"}', values: 1+0x40}
      - {series: 'herald_rebalance_stalled{instance="b"}', values: 0+0x34 1+0x5}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="HeraldRebalanceStalled"}', value: 1}

  - name: storage runs low, beside a gateway that has room and a recent backup
    interval: 1m
    input_series:
      - {series: 'herald_redis_memory_used_ratio{instance="healthy"}', values: 0.79+0x120}
      - {series: 'herald_redis_memory_used_ratio{instance="low"}', values: 0.81+0x120}
      - {series: 'herald_data_disk_size_bytes{instance="healthy"}', values: 100+0x120}
      - {series: 'herald_data_disk_free_bytes{instance="healthy"}', values: 11+0x120}
      - {series: 'herald_data_size_bytes{instance="healthy"}', values: 5+0x120}
      - {series: 'herald_data_disk_size_bytes{instance="low"}', values: 100+0x120}
      - {series: 'herald_data_disk_free_bytes{instance="low"}', values: 9+0x120}
      - {series: 'herald_data_size_bytes{instance="low"}', values: 5+0x120}
      - {series: 'herald_data_disk_size_bytes{instance="large"}', values: 100+0x120}
      - {series: 'herald_data_disk_free_bytes{instance="large"}', values: 30+0x120}
      - {series: 'herald_data_size_bytes{instance="large"}', values: 40+0x120}
      - {series: 'herald_data_last_backup_timestamp_seconds{instance="healthy"}', values: -86400+0x120}
      - {series: 'herald_data_last_backup_timestamp_seconds{instance="low"}', values: -180000+0x120}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing",instance!=""})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="HeraldRedisMemoryLow"}', value: 1}
          - {labels: '{alertname="HeraldDiskLow"}', value: 2}
          - {labels: '{alertname="HeraldBackupOld"}', value: 1}
