name: an extension to a day that has been charged does not stop the fees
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
  - after: P2DT1H
  - send: { channel: extensions, body: { bookingId: B-1, until: '2030-01-09T09:00:00Z' } }
  - after: P1D
expect:
  status: running
  variables: { fees: 18000 }
