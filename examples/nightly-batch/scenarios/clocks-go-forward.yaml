name: the night without 02:00 has its run at 03:00
at: 2030-03-29T12:00:00[Europe/Berlin]
workers:
  list-accounts: { result: { accounts: [A, B] } }
  settle: { result: {} }
later:
  - after: P3D
expect:
  instances: 3
  status: completed
  sent:
    - { channel: list-accounts, body: { until: '2030-03-30T01:00:00Z' } }
    - { channel: list-accounts, body: { until: '2030-03-31T01:00:00Z' } }
    - { channel: list-accounts, body: { until: '2030-04-01T00:00:00Z' } }
  not-sent: [alerts]
