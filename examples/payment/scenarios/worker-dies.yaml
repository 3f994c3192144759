name: when the worker dies during the charge, nobody charges again and nothing is shipped
send: { channel: payments, body: { id: A-1, amount: 120, card: '4242424242424242' } }
workers:
  charge@1.0.0:
    - { lost-lock: true }
    - { result: { id: P-2 } }
  reserve@1.0.0: { result: { id: R-1 } }
later:
  - after: P1D
expect:
  failure: SUTRA.CORE.SUSPENDED
  not-sent: [ship]
