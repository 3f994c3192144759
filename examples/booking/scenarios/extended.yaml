name: an extension moves the first fee
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: { result: {} }
  authorise: { result: { id: A-1 } }
  charge: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 } }
  - after: P1D
  - send: { channel: extensions, body: { bookingId: B-1, until: '2030-01-11T09:00:00Z' } }
  - after: P3DT1H
expect:
  status: running
  path: [say-extended, call-charge]
  variables: { until: '2030-01-11T09:00:00Z', fees: 9000 }
