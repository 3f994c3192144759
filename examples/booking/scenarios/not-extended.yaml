name: an extension that is out of stock leaves the deadline where it was
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: [{ result: {} }, { bpmn-error: { code: OUT_OF_STOCK } }]
  authorise: { result: { id: A-1 } }
  charge: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 } }
  - send: { channel: extensions, body: { bookingId: B-1, until: '2030-01-11T09:00:00Z' } }
  - after: P2DT1H
expect:
  status: running
  path: [say-not-extended, call-charge]
  variables: { until: '2030-01-09T09:00:00Z', fees: 9000 }
