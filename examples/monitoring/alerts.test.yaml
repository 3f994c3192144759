# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="sutra", instance="a"}', values: 1x20 }
      - { series: 'up{job="sutra", instance="b"}', values: 1x20 }
      - { series: 'up{job="sutra", instance="blind"}', values: 1x20 }
      - { series: 'up{job="sutra", instance="dead"}', values: 0x20 }
      - { series: 'sutra_task_queues_unserved{instance="a", reason="no_worker"}', values: 1x20 }
      - { series: 'sutra_task_queues_unserved{instance="b", reason="no_worker"}', values: 1x20 }
      - { series: 'sutra_task_queues_unserved{instance="a", reason="no_supporting_worker"}', values: 0x20 }
      - series: 'sutra_task_queue_oldest_age_seconds{instance="a", tenant="acme", module="shop", channel="mail"}'
        values: 0+60x20
      - series: 'sutra_task_queue_oldest_age_seconds{instance="b", tenant="acme", module="shop", channel="mail"}'
        values: 0+60x20
      - { series: 'sutra_turns_refused_total{instance="a"}', values: 0+5x20 }
    alert_rule_test:
      - { eval_time: 4m, alertname: SutraQueueUnserved, exp_alerts: [] }
      - { eval_time: 10m, alertname: SutraQueueOld, exp_alerts: [] }
      - eval_time: 15m
        alertname: SutraReplicaDown
        exp_alerts:
          - exp_labels: { severity: critical, job: sutra, instance: dead }
            exp_annotations: { summary: Replica dead does not answer. }
      - eval_time: 15m
        alertname: SutraDatabaseUnreadable
        exp_alerts:
          - exp_labels: { severity: critical, job: sutra, instance: blind }
            exp_annotations: { summary: Replica blind cannot count the tasks in its database. }
      - eval_time: 15m
        alertname: SutraQueueUnserved
        exp_alerts:
          - exp_labels: { severity: critical, reason: no_worker }
            exp_annotations:
              summary: Tasks wait that no worker can take (no_worker). GET /sutra/backlog names the queues.
      - eval_time: 15m
        alertname: SutraQueueOld
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, channel: mail }
            exp_annotations: { summary: A task of acme/shop/mail has waited for over five minutes. }
      - eval_time: 15m
        alertname: SutraOverloaded
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              { summary: The engine keeps refusing work with 429. See docs/reference/performance.md. }
  - interval: 1m
    input_series:
      - series: 'sutra_incidents_oldest_age_seconds{kind="dead-letter", tenant="acme", module="shop"}'
        values: 84000+60x60
      - { series: 'sutra_deployments_heap_bytes{instance="a"}', values: 90x60 }
      - { series: 'sutra_deployments_heap_limit_bytes{instance="a"}', values: 100x60 }
      - { series: 'sutra_database_oldest_snapshot_seconds{holder="slot"}', values: 0+60x60 }
      - { series: 'sutra_database_dead_rows{table="external_task"}', values: 0+10000x60 }
      - { series: 'sutra_purge_lag_seconds{table="inbox"}', values: 10000+60x60 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: [] }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="SutraIncidentOld"}', value: 1 }
          - { labels: '{alertname="SutraDeploymentsHeapHigh"}', value: 1 }
          - { labels: '{alertname="SutraSnapshotOld"}', value: 1 }
          - { labels: '{alertname="SutraDeadRows"}', value: 1 }
          - { labels: '{alertname="SutraPurgeLate"}', value: 1 }
  # Replica a refuses every job beside many reads. Replica b has one bad minute, and a few failures on a busy route.
  - interval: 1m
    input_series:
      - series: 'sutra_http_requests_total{instance="a", method="POST", route="/sutra/jobs", status="503"}'
        values: 0+2x20
      - series: 'sutra_http_requests_total{instance="a", method="GET", route="/sutra/jobs", status="200"}'
        values: 0+1000x20
      - { series: 'sutra_database_refused_writes_total{instance="a", reason="disk-full"}', values: 0+2x20 }
      - series: 'sutra_http_requests_total{instance="b", method="POST", route="/sutra/jobs", status="503"}'
        values: 0 0 500+1x18
      - series: 'sutra_http_requests_total{instance="b", method="POST", route="/sutra/jobs", status="201"}'
        values: 0+500x20
      - {
          series: 'sutra_database_refused_writes_total{instance="b", reason="read-only"}',
          values: 0 0 500x18,
        }
    promql_expr_test:
      - expr: group by (alertname, instance, reason) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="SutraRequestsFailing", instance="a"}', value: 1 }
          - { labels: '{alertname="SutraDatabaseRefusesWrites", reason="disk-full"}', value: 1 }
  - interval: 1m
    input_series:
      - series: 'sutra_outbox_failing_seconds{instance="a", tenant="acme", module="shop", channel="bank"}'
        values: 0+60x30
      - series: 'sutra_outbox_failing_seconds{instance="b", tenant="acme", module="shop", channel="bank"}'
        values: 0+60x30
      - series: 'sutra_outbox_failing_seconds{instance="a", tenant="acme", module="shop", channel="flaky"}'
        values: 5x30
    alert_rule_test:
      - { eval_time: 9m, alertname: SutraDeliveriesFailing, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraDeliveriesFailing
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, channel: bank }
            exp_annotations:
              summary: 'A delivery to acme/shop/bank has been failing for over ten minutes. Run: sutra delivery list --failing'
  - interval: 1m
    input_series:
      - series: 'sutra_service_circuit_open{instance="a", tenant="acme", module="shop", service="bank"}'
        values: 1x70
      - series: 'sutra_service_circuit_open{instance="a", tenant="acme", module="shop", service="flaky"}'
        values: 1x3 stale
      - series: 'sutra_service_paused{instance="a", tenant="acme", module="shop", service="mail"}'
        values: 1x70
    alert_rule_test:
      - { eval_time: 9m, alertname: SutraCircuitOpen, exp_alerts: [] }
      - eval_time: 11m
        alertname: SutraCircuitOpen
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, service: bank }
            exp_annotations:
              summary: 'The circuit of acme/shop/bank has been open for over ten minutes. Run: sutra service list'
      - { eval_time: 59m, alertname: SutraServicePaused, exp_alerts: [] }
      - eval_time: 61m
        alertname: SutraServicePaused
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, service: mail }
            exp_annotations:
              summary: 'The service acme/shop/mail has been paused for over an hour. Run: sutra service list'
  - interval: 1m
    input_series:
      - series: 'sutra_start_timer_skips{tenant="acme", module="shop", process="payout"}'
        values: 1x10 2x20
      - series: 'sutra_start_timer_skips{tenant="acme", module="shop", process="slow"}'
        values: 1x30
    alert_rule_test:
      - { eval_time: 20m, alertname: SutraStartsSkipped, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraStartsSkipped
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, process: payout }
            exp_annotations:
              summary: 'An instance of acme/shop/payout keeps its timer from starting the next. Run: sutra timer-start list --skipping'
  - interval: 1m
    input_series:
      - series: 'sutra_schedule_skips{instance="a", tenant="acme", module="shop", channel="bank"}'
        values: 1x10 2x20
      - series: 'sutra_schedule_skips{instance="a", tenant="acme", module="shop", channel="slow"}'
        values: 1x30
    alert_rule_test:
      - { eval_time: 20m, alertname: SutraJobsSkipped, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraJobsSkipped
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, channel: bank }
            exp_annotations:
              summary: 'A schedule of acme/shop/bank adds no jobs. Run: sutra schedule list --skipping'
  - interval: 1m
    input_series:
      - series: 'sutra_overdue_seconds{work="timers"}'
        values: 0+60x30
      - series: 'sutra_overdue_seconds{work="signals"}'
        values: 0x30
      - series: 'sutra_overdue_seconds{work="upgrade"}'
        values: 0+60x30
    alert_rule_test:
      - { eval_time: 15m, alertname: SutraWorkOverdue, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraWorkOverdue
        exp_alerts:
          - exp_labels: { severity: warning, work: timers }
            exp_annotations:
              summary: 'Due work (timers) has waited for over 15 minutes. See "Work that waits" in docs/reference/monitoring.md.'
  - interval: 1m
    input_series:
      - series: 'sutra_overdue_seconds{work="upgrade"}'
        values: 21600+60x40
    alert_rule_test:
      - { eval_time: 20m, alertname: SutraUpgradeUnfinished, exp_alerts: [] }
      - eval_time: 40m
        alertname: SutraUpgradeUnfinished
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'An index or a backfill of an upgrade is unfinished after six hours. Run: sutra db status'
  - interval: 1m
    input_series:
      - series: 'sutra_task_queue_most_attempts{instance="a", tenant="acme", module="shop", channel="bank"}'
        values: 25x9 0 26x9 0 27x9
      - series: 'sutra_task_queue_most_attempts{instance="a", tenant="acme", module="shop", channel="mail"}'
        values: 3x30
    alert_rule_test:
      - { eval_time: 10m, alertname: SutraTaskRepeating, exp_alerts: [] }
      - eval_time: 20m
        alertname: SutraTaskRepeating
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, channel: bank }
            exp_annotations:
              summary: 'A task of acme/shop/bank has had 25 attempts or more. Run: sutra task list --channel bank'
  - interval: 1m
    input_series:
      - series: 'sutra_broker_paused{instance="a", transport="nats", tenant="acme", module="shop", channel="bank"}'
        values: 1x30
    alert_rule_test:
      - { eval_time: 10m, alertname: SutraBrokerPaused, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraBrokerPaused
        exp_alerts:
          - exp_labels: { severity: warning, transport: nats, tenant: acme, module: shop, channel: bank }
            exp_annotations:
              summary: 'A replica takes no more messages for acme/shop/bank. GET /sutra/connections has the cause.'
  - interval: 1m
    input_series:
      - series: 'sutra_broker_waiting_oldest_age_seconds{instance="a", tenant="acme", module="shop", channel="bank"}'
        values: 0+60x30
    alert_rule_test:
      - { eval_time: 15m, alertname: SutraMessagesWaiting, exp_alerts: [] }
      - eval_time: 30m
        alertname: SutraMessagesWaiting
        exp_alerts:
          - exp_labels: { severity: warning, tenant: acme, module: shop, channel: bank }
            exp_annotations:
              summary: 'A message for acme/shop/bank has waited for room for over 15 minutes.'
