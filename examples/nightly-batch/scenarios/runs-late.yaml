name: a batch that still runs at 06:00 raises an alert
at: 2030-01-07T00:00:00[Europe/Berlin]
workers:
  list-accounts: { result: { accounts: [A, B] } }
  settle:
    - { result: {} }
    - { left-open: true }
later:
  - after: PT6H
expect:
  status: running
  sent:
    - { channel: alerts, body: { problem: settlement is still running } }
