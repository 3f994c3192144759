name: a charge that never reached the bank is tried again
send: { channel: payments, body: { id: A-1, amount: 120, card: '4242424242424242' } }
workers:
  charge@1.0.0:
    - { failure: connection refused, outcome: not_started, retry-after: PT5S }
    - { result: { id: P-1 } }
  reserve@1.0.0: { result: { id: R-1 } }
  ship: { result: {} }
later:
  - after: PT5S
expect:
  status: completed
  sent:
    - { channel: ship, body: { orderId: A-1, paymentId: P-1 } }
