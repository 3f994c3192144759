# Prometheus alert rules; see docs/reference/monitoring.md. They expect the scrape job to be called "sutra".
# Every replica reports the queues of the whole database, so those rules take the maximum and not the sum.
groups:
  - name: sutra
    rules:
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
      - alert: SutraOverloaded
        expr: sum(rate(sutra_turns_refused_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The engine keeps refusing work with 429. See docs/reference/performance.md.'
