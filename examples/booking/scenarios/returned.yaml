name: a machine that comes back in time and undamaged costs no fee
send:
  {
    channel: bookings,
    body: { id: B-1, sku: digger, until: '2030-01-09T09:00:00Z', deposit: 50000, dayRate: 9000 },
  }
workers:
  reserve: { result: {} }
  authorise: { result: { id: A-1 } }
  assess: { result: { cents: 0 } }
  void: { result: {} }
  release: { result: {} }
later:
  - send: { channel: deposits, body: { bookingId: B-1 } }
  - send: { channel: pickups, body: { bookingId: B-1 } }
  - after: P1D
  - send: { channel: returns, body: { bookingId: B-1 } }
expect:
  status: completed
  path: [confirm, release-deposit, restock, end-closed]
  not-sent: [charge]
