name: when the card is declined, the stock is released and nothing is refunded
send: { channel: checkout, body: { id: A-1, amount: 120 } }
workers:
  reserve: { result: { id: R-1 } }
  charge: { bpmn-error: { code: CARD_DECLINED } }
  release: { result: {} }
expect:
  status: completed
  path: [end-cancelled]
  variables: { reason: CARD_DECLINED }
  sent:
    - { channel: release, body: { reservationId: R-1 } }
  not-sent: [refund, ship]
