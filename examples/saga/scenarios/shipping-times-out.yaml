name: when nobody ships in two days, the payment is refunded and then the stock is released
send: { channel: checkout, body: { id: A-1, amount: 120 } }
workers:
  reserve: { result: { id: R-1 } }
  charge: { result: { id: P-1 } }
  refund: { result: {} }
  release: { result: {} }
later:
  - after: P2D
expect:
  status: completed
  path: [end-cancelled]
  variables: { reason: SUTRA.CALL.TIMEOUT }
  sent:
    - { channel: refund, body: { paymentId: P-1 } }
    - { channel: release, body: { reservationId: R-1 } }
