name: an order is reserved, charged and shipped
send: { channel: checkout, body: { id: A-1, amount: 120 } }
workers:
  reserve: { result: { id: R-1 } }
  charge: { result: { id: P-1 } }
  ship: { result: {} }
expect:
  status: completed
  path: [call-reserve, call-charge, call-ship, end-shipped]
  not-sent: [refund, release]
