name: each day that begins after the deadline costs a fee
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
  - after: P4DT1H
expect:
  status: running
  variables: { fees: 27000 }
