name: a charge that takes longer than its timeout waits for a person
send: { channel: payments, body: { id: A-1, amount: 120, card: '4242424242424242' } }
workers:
  charge@1.0.0: { left-open: true }
  reserve@1.0.0: { result: { id: R-1 } }
later:
  - after: PT3M
expect:
  failure: SUTRA.CORE.SUSPENDED
