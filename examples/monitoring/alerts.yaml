# Prometheus alert rules; see docs/reference/monitoring.md. They expect the scrape job to be called "sutra".
# Every replica reports the incidents and queues of the whole database, so those rules take the maximum and not the sum.
groups:
  - name: sutra
    rules:
      - alert: SutraIncidents
        expr: max by (kind, tenant, module, process) (sutra_incidents_open{kind!~"dead-letter|delivery-poisoned"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Work of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.process }} waits for a person. Run: sutra incident list --kind {{ $labels.kind }}'
      - alert: SutraIncidentOld
        expr: max by (kind, tenant, module) (sutra_incidents_oldest_age_seconds) > 86400
        labels: { severity: critical }
        annotations:
          summary: 'An incident of {{ $labels.tenant }}/{{ $labels.module }} has been open for over a day. Run: sutra incident list --kind {{ $labels.kind }}'
      - alert: SutraDeadLetters
        expr: max by (tenant, module) (sutra_incidents_open{kind="dead-letter"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Inputs of {{ $labels.tenant }}/{{ $labels.module }} were refused and are kept. Run: sutra dead-letter list'
      - alert: SutraDeliveriesPoisoned
        expr: max by (tenant, module) (sutra_incidents_open{kind="delivery-poisoned"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Outgoing messages of {{ $labels.tenant }}/{{ $labels.module }} are out of attempts. Run: sutra delivery list --state poisoned'
      - alert: SutraDeliveriesFailing
        expr: max by (tenant, module, channel) (sutra_outbox_failing_seconds) > 600
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'A delivery to {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }} has been failing for over ten minutes. Run: sutra delivery list --failing'
      - alert: SutraCircuitOpen
        expr: max by (tenant, module, service) (sutra_service_circuit_open) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The circuit of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.service }} has been open for over ten minutes. Run: sutra service list'
      - alert: SutraServicePaused
        expr: max by (tenant, module, service) (sutra_service_paused) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The service {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.service }} has been paused for over an hour. Run: sutra service list'
      - alert: SutraStartsSkipped
        expr: max by (tenant, module, process) (sutra_start_timer_skips) >= 2
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'An instance of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.process }} keeps its timer from starting the next. Run: sutra timer-start list --skipping'
      - alert: SutraJobsSkipped
        expr: max by (tenant, module, channel) (sutra_schedule_skips) >= 2
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A schedule of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }} adds no jobs. Run: sutra schedule list --skipping'
      - alert: SutraWorkOverdue
        expr: max by (work) (sutra_overdue_seconds{work!="upgrade"}) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Due work ({{ $labels.work }}) has waited for over 15 minutes. See "Work that waits" in docs/reference/monitoring.md.'
      - alert: SutraUpgradeUnfinished
        expr: max(sutra_overdue_seconds{work="upgrade"}) > 21600
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'An index or a backfill of an upgrade is unfinished after six hours. Run: sutra db status'
      - alert: SutraReplicaDown
        expr: up{job="sutra"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Replica {{ $labels.instance }} does not answer.'
      - alert: SutraDatabaseUnreadable
        expr: up{job="sutra"} == 1 unless on (instance) sutra_task_queues_unserved
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Replica {{ $labels.instance }} cannot count the tasks in its database.'
      # Each route is judged by itself, so that reads and empty fetches cannot hide the failure of all writes.
      - alert: SutraRequestsFailing
        expr: >-
          sum by (instance, method, route) (rate(sutra_http_requests_total{status=~"500|503"}[5m]))
          / sum by (instance, method, route) (rate(sutra_http_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Replica {{ $labels.instance }} answers over 5% of {{ $labels.method }} {{ $labels.route }} with 500 or 503. The answers and its log have the cause.'
      # Streams, brokers and the items of a list fail without such a status.
      - alert: SutraDatabaseRefusesWrites
        expr: sum by (reason) (rate(sutra_database_refused_writes_total[3m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The database refuses writes ({{ $labels.reason }}). Run: sutra db status'
      - alert: SutraQueueUnserved
        expr: max by (reason) (sutra_task_queues_unserved) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Tasks wait that no worker can take ({{ $labels.reason }}). GET /sutra/backlog names the queues.'
      - alert: SutraQueueOld
        expr: max by (tenant, module, channel) (sutra_task_queue_oldest_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A task of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }} has waited for over five minutes.'
      # The gauge misses a task between two attempts, so its recent maximum counts.
      - alert: SutraTaskRepeating
        expr: max by (tenant, module, channel) (max_over_time(sutra_task_queue_most_attempts[5m])) >= 25
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A task of {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }} has had 25 attempts or more. Run: sutra task list --channel {{ $labels.channel }}'
      - alert: SutraOverloaded
        expr: sum(rate(sutra_turns_refused_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The engine keeps refusing work with 429. See docs/reference/performance.md.'
      - alert: SutraBrokerDown
        expr: min by (transport, tenant, module, channel) (sutra_broker_up) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'A replica has no {{ $labels.transport }} connection for {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }}. Its log has the cause.'
      - alert: SutraBrokerPaused
        expr: max by (transport, tenant, module, channel) (sutra_broker_paused) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A replica takes no more messages for {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }}. GET /sutra/connections has the cause.'
      - alert: SutraMessagesWaiting
        expr: max by (tenant, module, channel) (sutra_broker_waiting_oldest_age_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A message for {{ $labels.tenant }}/{{ $labels.module }}/{{ $labels.channel }} has waited for room for over 15 minutes.'
      - alert: SutraCertificateExpiring
        expr: min by (instance) (sutra_http_tls_expiry_seconds) < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of replica {{ $labels.instance }} expires within 14 days.'
      - alert: SutraDeploymentsHeapHigh
        expr: max by (instance) (sutra_deployments_heap_bytes / sutra_deployments_heap_limit_bytes) > 0.8
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The live versions of packages nearly fill their share of the heap on {{ $labels.instance }}. Migrate the instances of old versions, or raise --max-old-space-size.'
      - alert: SutraSnapshotOld
        expr: max by (holder) (sutra_database_oldest_snapshot_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'An old snapshot ({{ $labels.holder }}) keeps PostgreSQL from removing dead rows. Run: sutra db status'
      - alert: SutraDeadRows
        expr: max by (table) (sutra_database_dead_rows) > 100000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Dead rows pile up in the table {{ $labels.table }}. Run: sutra db status'
      - alert: SutraPurgeLate
        expr: max by (table) (sutra_purge_lag_seconds) > 10800
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Rows of the table {{ $labels.table }} outlive their retention by over three hours. Run: sutra db status'
