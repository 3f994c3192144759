name: the night with 02:00 twice has one run
at: 2030-10-26T12:00:00[Europe/Berlin]
workers:
  list-accounts: { result: { accounts: [A, B] } }
  settle: { result: {} }
later:
  - after: P2D
expect:
  instances: 2
  status: completed
  sent:
    - { channel: list-accounts, body: { until: '2030-10-27T00:00:00Z' } }
    - { channel: list-accounts, body: { until: '2030-10-28T01:00:00Z' } }
